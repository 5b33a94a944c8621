# mixed_shapes.pl - writes to one HBase row through several declarations give the same cells in both write modes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('mixed_shapes');
my $db = $t->connect;
my $hbase = $t->table('all');
$t->htool("create\t$hbase\tf,VERSIONS=5");

my ($key, $time) = (q{k text OPTIONS (column ':key')}, q{ts bigint OPTIONS (column ':timestamp')});
my %tables = (
	plain => [ row => "$key, a text, b text" ],
	timed => [ row => "$key, $time, a text, b text" ],
	upserted => [ row => "$key, a text, b text", q{insert_mode 'upsert'} ],
	version => [ versions => "$key, $time, a text, b text" ],
	marked => [ versions => "$key, $time", q{row_marker 'f:m'} ],
	counter => [ row => "$key, n bigint OPTIONS (encoding 'binary', null '" . '\x00' x 8 . q{')} ]);

# Each case begins with the row ('k', 100, 'a', 'b').  It has statements, and their SQLSTATE or the resulting versions.
my @cases = (
	[ 'without cell columns, any cell makes a version a duplicate', q{INSERT INTO marked VALUES ('k', 100)}, '23505' ],
	[ '... unless it is deleted', q{DELETE FROM version; INSERT INTO marked VALUES ('k', 100)}, '' ],
	[ 'a deleted row hides an older version',
		q{DELETE FROM plain; INSERT INTO version VALUES ('k', 50, 'x')}, '55000' ],
	[ 'a NULL hides an older version',
		q{UPDATE plain SET a = NULL; INSERT INTO version VALUES ('k', 50, 'x')}, '55000' ],
	[ 'an updated row has a new version',
		q{UPDATE timed SET ts = 200, a = 'x'; INSERT INTO version VALUES ('k', 200, 'y')}, '23505' ],
	[ 'a row whose versions are deleted can be inserted',
		q{DELETE FROM version; INSERT INTO timed VALUES ('k', 200, 'x')}, 'k,200,x,NULL' ]);

# Only mode "transaction" can change a row key.
my @key_changes = (
	[ 'a new key takes no time before the old cells', q{UPDATE timed SET k = 'l', ts = 50, a = 'x'}, '55000' ],
	[ 'a new key needs a cell', q{UPDATE plain SET k = 'l', a = NULL, b = NULL}, '23502' ]);

# COMMIT writes one version of a cell, so mode "transaction" refuses a second one.
sub upsert_at { return "INSERT INTO timed VALUES ('k', $_[0], 'x') ON CONFLICT (k) DO UPDATE SET ts = $_[0], a = 'x'" }
my $future = 1000 * (time + 3600);
my @second_versions = (
	[ 'two upserts do not merge their versions', upsert_at(200) . '; ' . upsert_at(300), '0A000' ],
	[ '... nor do an INSERT and an UPDATE',
		q{INSERT INTO timed VALUES ('l', 200, 'x'); UPDATE timed SET ts = 300, a = 'y' WHERE k = 'l'}, '0A000' ],
	[ '... also in the future', join('; ', map {"UPDATE timed SET ts = $future + $_, a = 'x'"} 1, 2), '0A000' ],
	[ '... nor does an upsert without a timestamp',
		upsert_at(200) . q{; INSERT INTO upserted VALUES ('k', 'y')}, '0A000' ],
	[ 'other cells may have other timestamps',
		q{UPDATE timed SET ts = 200, a = 'x'; UPDATE timed SET ts = 300, b = 'y'},
		'k,100,a,b; k,200,x,NULL; k,300,NULL,y' ],
	[ 'a value without a timestamp may be replaced', "UPDATE plain SET a = 'x'; UPDATE timed SET ts = $future, a = 'y'",
		"k,100,a,b; k,$future,y,NULL" ]);

my $number = 0;

sub declare_tables
{
	my ($mode) = @_;
	my $schema = 's' . ++$number;
	$db->do("CREATE SCHEMA $schema; SET search_path = $schema");
	for my $name (keys %tables)
	{
		my ($shape, $columns, @options) = @{ $tables{$name} };
		push @options, "table_name '$hbase', family 'f', key_prefix '$schema.', shape '$shape', write_mode '$mode'";
		$db->do("CREATE FOREIGN TABLE $name ($columns) SERVER hbase OPTIONS (" . join(', ', @options) . ')');
	}
	return;
}

for my $mode (qw(through transaction))
{
	for (@cases, $mode eq 'transaction' ? (@key_changes, @second_versions) : ())
	{
		my ($promise, $sql, $expected) = @$_;
		declare_tables($mode);
		$db->do(q{INSERT INTO timed VALUES ('k', 100, 'a', 'b'); SET client_min_messages = error});
		is(state_of($db, $sql) || outcome($db, 'TABLE version'), $expected, "$mode: $promise");
	}
	declare_tables($mode);
	$db->do(q{INSERT INTO counter VALUES ('m', 5), ('n', NULL)});
	$db->do("UPDATE counter SET n = n + (-2)::smallint WHERE k = '$_'") for qw(m n);
	is(outcome($db, 'TABLE counter'), 'm,3; n,NULL', "$mode: adding a smallint leaves a stored NULL alone");
}
$t->finish;
done_testing();
