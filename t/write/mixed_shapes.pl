# mixed_shapes.pl - writes to one HBase row through several declarations give the same cells in both write modes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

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
	version => [ versions => "$key, $time, a text, b text" ],
	mapped => [ versions => "$key, $time, m jsonb OPTIONS (column 'f:')" ],
	counter => [ row => "$key, n bigint OPTIONS (encoding 'binary', null '\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00')" ]);

# Each case begins with the row ('k', 100, 'a', 'b').  It has statements, and their SQLSTATE or the resulting versions.
my @cases = (
	[ 'a map finds a duplicate version', q{INSERT INTO mapped VALUES ('k', 100, '{"c": "c"}')}, '23505' ],
	[ 'a map adds a version', q{INSERT INTO mapped VALUES ('k', 101, '{"a": "x"}')}, 'k,100,a,b; k,101,x,NULL' ],
	[ 'a version is deleted by the value of its map',
		q{DELETE FROM mapped WHERE m->>'a' = 'a'; INSERT INTO mapped VALUES ('k', 101, '{"b": "x"}')}, 'k,101,NULL,x' ],
	[ 'a deleted row hides an older version', q{DELETE FROM plain; INSERT INTO version VALUES ('k', 50, 'x')}, '55000' ],
	[ 'a NULL hides an older version',
		q{UPDATE plain SET a = NULL; INSERT INTO version VALUES ('k', 50, 'x')}, '55000' ],
	[ 'an updated row has a new version',
		q{UPDATE timed SET ts = 200, a = 'x'; INSERT INTO version VALUES ('k', 200, 'y')}, '23505' ],
	[ 'a row whose versions are deleted can be inserted',
		q{DELETE FROM version; INSERT INTO timed VALUES ('k', 200, 'x')}, 'k,200,x,NULL' ],
	[ 'a new key takes no time before the old cells', q{UPDATE timed SET k = 'l', ts = 50, a = 'x'}, '55000' ],
	[ 'a new key needs a cell', q{UPDATE plain SET k = 'l', a = NULL, b = NULL}, '23502' ]);

my $number = 0;

sub declare_tables
{
	my ($mode) = @_;
	my $schema = 's' . ++$number;
	$db->do("CREATE SCHEMA $schema; SET search_path = $schema");
	$db->do("CREATE FOREIGN TABLE $_ ($tables{$_}[1]) SERVER hbase OPTIONS (table_name '$hbase', family 'f',"
		. " key_prefix '$schema.', shape '$tables{$_}[0]', write_mode '$mode')") for keys %tables;
	return;
}

for my $mode (qw(through transaction))
{
	for (@cases)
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
