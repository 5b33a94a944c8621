# last_cell.pl - setting columns to NULL takes no RPC for each row, and never removes a row with its last cell.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

use constant { ROWS => 60, BODY_BYTES => 3000 };

my $t = HTableTest->begin('last_cell');
my $db = $t->connect;
my $table = $t->table('page');
$t->htool("create\t$table\tcontent;mark");
$db->do(q{SET client_min_messages = error});

my $body = q{body text OPTIONS (column 'content:body')};
my $document = q{repeat('x', } . BODY_BYTES . ')';
my %layouts = (
	'another family' => [ $body, $document ],
	'a sparse neighbor' => [ "$body, unused int", $document ],
	'a wide row' => [ q{body jsonb OPTIONS (column 'mark:m*')},
		q{(SELECT jsonb_object_agg('m' || j, repeat('x', 100)) FROM generate_series(1, 80) j)} ]);
my $keys = join ', ', map {"'$_'"} 0 .. ROWS;
my @statements = (
	q{UPDATE page SET todo = NULL WHERE todo = 'parse'}, "UPDATE page SET todo = NULL WHERE k IN ($keys)",
	"UPDATE page SET todo = nullif(todo, 'parse') WHERE k IN ($keys)",
	"INSERT INTO page SELECT unnest(ARRAY[$keys]), 'new' ON CONFLICT (k) DO UPDATE SET todo = NULL");
my $bare = q{INSERT INTO page VALUES ('0', 'parse')};
my $reset = q{DELETE FROM page WHERE k = '0'; UPDATE page SET todo = 'parse'};

for my $layout (sort keys %layouts)
{
	my ($columns, $value) = @{ $layouts{$layout} };
	$db->do($_) for qq{CREATE FOREIGN TABLE page (k text OPTIONS (column ':key') COLLATE "C", todo text, $columns)
			SERVER hbase OPTIONS (table_name '$table', family 'mark', batch_size '40')},
		"INSERT INTO page SELECT i, 'parse', $value FROM generate_series(1, @{[ ROWS ]}) i", 'ANALYZE page';
	for my $mode (qw(through transaction))
	{
		$db->do("SET htable_fdw.write_mode = '$mode'");
		for my $sql (grep { $mode ne 'through' || !/ON CONFLICT/ } @statements)
		{
			cmp_ok(rpcs_of($db, $sql, before => $reset, enough => ROWS / 3 - 1), '<', ROWS / 3,
				"$layout, $mode: " . $sql =~ s/\Q$keys/.../r);
			is(outcome($db, q{SELECT count(*), count(todo) FROM page WHERE k > '0'}), ROWS . ',0', '... clears all');
			$db->do("$reset; $bare");
			is(state_of($db, $sql) . outcome($db, q{SELECT todo FROM page WHERE k = '0'}), '23502parse',
				'... and is refused for a row without other cells');
			next if $mode eq 'through';
			is(state_of($db, "UPDATE page SET body = $value WHERE k = '0'; $sql"), '',
				'... unless the transaction has added one');
			$db->do($reset);
			is(state_of($db, "$_; $sql"), '23502', "... also after $_")
				for $bare, q{UPDATE page SET body = NULL WHERE k = '9'};
		}
	}
	$db->do($_) for 'DELETE FROM page', 'DROP FOREIGN TABLE page';
}

$db->disconnect;
$t->finish;
done_testing();
