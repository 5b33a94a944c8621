# null_bytes.pl - cells with the bytes of the option null are NULL in every query and write, as in a local table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableSwitches qw(shuffle_switches);
use HTableTest qw(explain_text how_many wait_for);
use HTableUtils qw(outcome pick plan_values);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $rounds = how_many('HTABLE_TEST_ROUNDS', 40, 1000);
my $t = HTableTest->begin('null_bytes');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf;mob,IS_MOB=true,MOB_THRESHOLD=2");
$db->do(q{SET client_min_messages = error});
HTableBulk::use_staging($db, 'hbase');

my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $columns = qq{$key, n bigint, m bigint OPTIONS (null 'null'),}
	. qq{ z bigint OPTIONS (null '\\x80\\x00\\x00\\x00\\x00\\x00\\x00\\x00'), f float8, b boolean,}
	. q{ s text OPTIONS (null 'null') COLLATE "C", e text COLLATE "C", d date OPTIONS (format 'epoch_days')};
my %values = ((map { $_ => [ -1, 0, 5 ] } qw(n m z f)),
	b => [qw(true false)], s => [ '', qw(a nul nulls z) ], e => [qw(a null)], d => [qw(1969-12-31 2024-01-08)]);
my @names = qw(n m z f b s e d);
my ($prefix, $family) = (0, 'cf');

sub declare
{
	my ($name, $list, $options) = @_;
	return outcome($db, "DROP FOREIGN TABLE IF EXISTS $name; CREATE FOREIGN TABLE $name ($list) SERVER hbase"
		. " OPTIONS (table_name '$table', family '$family', key_prefix '$prefix:', $options);"
		. " SELECT FROM $name LIMIT 0");
}

sub value { return rand() < 0.4 ? 'NULL' : "'" . pick(@{ $values{ $_[0] } }) . "'" }
sub row { return "('$_[0]', " . join(', ', map { value($_) } @names) . ')' }

sub predicate
{
	my $c = pick(@names);
	my $x = "'" . pick(@{ $values{$c} }, $c =~ /[se]/ ? ('', 'null') : $c eq 'z' ? '-9223372036854775808' : ()) . "'";
	return pick("$c IS NULL", "$c IS NOT NULL", "$c = $x", "$c " . pick(qw(< <= > >= <>)) . " $x",
		"$c IN ($x, " . value($c) . ')',
		pick("$c IS DISTINCT FROM $x", "$c <> ALL ('{}')", "s LIKE 'nu%'", "e LIKE '%'", 'NOT b'));
}

sub statements
{
	my ($c, $counter, $k) = (pick(@names), pick(qw(n m z)), int rand 20);
	my $where = pick(predicate(), '(' . predicate() . pick(' AND ', ' OR ') . predicate() . ')');
	my $by_key = "WHERE k = '$k'" . pick('', " AND $where");
	return ('SELECT ' . pick('*', 'k', 'count(*)', "count($c)", "sum($counter), min($counter), avg($counter)")
		. " FROM @ WHERE $where",
		pick("UPDATE @ SET $c = " . value($c) . " $by_key", "UPDATE @ SET $c = " . value($c) . " WHERE $where",
			"DELETE FROM @ $by_key",
			"UPDATE @ SET $counter = $counter + (SELECT " . value('n') . "::int) WHERE k = '$k' RETURNING $counter",
			'INSERT INTO @ VALUES ' . row($k) . ' ON CONFLICT DO NOTHING',
			"INSERT INTO @ (k, $c) VALUES ('$k', " . value($c) . ") ON CONFLICT (k) DO UPDATE SET $c = excluded.$c"),
		"SELECT * FROM @ WHERE k = '$k'");
}

for my $case ([qw(mob through)], [qw(cf through)], [qw(cf transaction)])
{
	my @wrong;
	($family, my $mode) = @$case;
	$prefix++;
	declare('typed', $columns, "encoding 'binary', null '', write_mode '$mode'");
	declare('raw', join(', ', $key, map { "$_ bytea" } @names), "write_mode '$mode'");
	$db->do('DROP TABLE IF EXISTS twin; CREATE TABLE twin (LIKE typed, PRIMARY KEY (k)); INSERT INTO twin VALUES '
		. join ', ', map { row($_) } 3 .. 19);
	$db->do(q{INSERT INTO typed TABLE twin; INSERT INTO twin VALUES ('1'), ('2');}
		. q{ INSERT INTO raw (k, n, s) VALUES ('1', '', NULL), ('2', NULL, 'null')});
	$t->htool("flush\t$table") if $family eq 'mob';
	is(outcome($db, "SELECT k FROM typed WHERE $_ IS NULL"),
		outcome($db, "SELECT k FROM twin WHERE $_ IS NULL"), "family $family: $_ IS NULL")
		for qw(m z s);
	for my $where ($family eq 'cf' ? ('n IS NULL', 's IS NULL', 's IS NOT NULL', 'm > 0') : ())
	{
		is(join('',
			plan_values(explain_text($db, "SELECT * FROM typed WHERE $where", 'ANALYZE, VERBOSE'), 'HBase Rows')),
			outcome($db, "SELECT count(*) FROM twin WHERE $where"), "HBase sends only the rows with $where");
	}
	for (1 .. $rounds)
	{
		shuffle_switches($db);
		$db->do('RESET htable_fdw.enable_blind_upsert') if $mode eq 'through';
		$db->begin_work;
		for my $sql (statements(), statements())
		{
			my ($got, $expected) = map { outcome($db, $sql =~ s/@/$_/r) } qw(typed twin);
			push @wrong, "$sql: $got, not $expected" if $got ne $expected;
		}
		$db->commit;
	}
	is(join("\n", @wrong), '', "family $family, mode $mode: random statements equal those on a local table");
	is(outcome($db, 'TABLE typed'), outcome($db, 'TABLE twin'), '... and leave the same rows');
}

# These costs make the planner push aggregates down.  After a slow response, a session avoids that for a minute.
$db->do('SET cpu_tuple_cost = 1000; SET cpu_operator_cost = 1000');
for my $list ('count(n), sum(n), min(n), max(n), avg(n)', 'count(m), sum(m), min(m), avg(m)',
	'count(s), count(e), count(z)', 'min(z)')
{
	ok(wait_for(90, sub { explain_text($db, "SELECT $list FROM typed", 'ANALYZE') =~ /Computed by: HBase/ }),
		"HBase computes $list")
		if $list =~ /count/;
	is(outcome($db, "SELECT $list FROM typed"), outcome($db, "SELECT $list FROM twin"), "NULL does not count in $list");
}

($prefix, $family) = (1, 'mob');
declare('raw', "$key, s bytea, t text OPTIONS (column 's')", "null 'null'");
is(outcome($db, "SELECT count($_) FROM raw"), outcome($db, 'SELECT count(length(s)) FROM raw'),
	"... nor in a MOB family: count($_)") for qw(s t);
($prefix, $family) = (10, 'cf');

# ---- what is written ----

$db->do('RESET ALL; SET client_min_messages = error');
my $few = qq{$key DEFAULT 'a', n int, s text OPTIONS (null 'null')};
for my $options ("write_mode 'bulk'", "insert_mode 'upsert'", "insert_mode 'upsert', write_mode 'through'")
{
	$prefix++;
	declare('typed', "$few, v text DEFAULT 'x'", "null '', $options");
	declare('raw', "$key, n text, s text", "encoding 'text'");
	$db->do($_) for q{INSERT INTO typed VALUES ('a', 1, ''), ('b', 2, 'x')}, 'INSERT INTO typed DEFAULT VALUES',
		q{INSERT INTO typed VALUES ('b', NULL, NULL)};
	is(outcome($db, 'TABLE raw'), 'a,1,; b,,null', "$options: NULL is written as the bytes, and omitted columns stay");
	is(outcome($db, $_), 'SQLSTATE 22023', "... a value with these bytes is refused: $_")
		for q{INSERT INTO typed VALUES ('c', 1, 'null')}, q{UPDATE typed SET v = '' WHERE k = 'a'};
}
is(outcome($db, "ALTER TABLE typed ALTER $_ SET NOT NULL"), 'SQLSTATE 23502', "SET NOT NULL finds the NULL in $_")
	for qw(n s);
is(outcome($db, 'ALTER TABLE typed ALTER n TYPE text, ALTER s TYPE varchar(2); SELECT k, n, s FROM typed'),
	'a,1,; b,NULL,NULL', 'ALTER TYPE keeps NULL');
declare('typed', "$few, w int OPTIONS (missing '5', null '-')", "null ''");
is(outcome($db, q{UPDATE typed SET w = NULL WHERE k = 'a'; SELECT k FROM typed WHERE w IS NULL}), 'a',
	'a column with the option missing can be NULL');
declare('typed', $few, "null '', shape 'versions'");
is(outcome($db, 'SELECT DISTINCT k FROM typed WHERE n IS NOT NULL OR s = $$null$$'), 'a', 'shape versions reads NULL');
declare('typed', "$key, q text OPTIONS (column ':qualifier'), v text OPTIONS (column ':value')",
	"null 'null', shape 'cells'");
is(outcome($db, q{INSERT INTO typed VALUES ('null', 'null', NULL); SELECT k, q FROM typed WHERE v IS NULL}),
	'b,s; null,null', 'shape cells has NULL only in values');
declare('typed', "$key, map jsonb OPTIONS (column 'cf:')", "null 'null'");
is(outcome($db, q{SELECT k FROM typed WHERE map->>'s' = 'null'}), 'b', 'a map shows the stored bytes');
declare('typed', "$key, s text[]", "null '-', encoding 'hive'");
is(outcome($db, q{INSERT INTO typed VALUES ('h', ARRAY['\N', NULL]); SELECT s[1], s[2] FROM typed WHERE k = 'h'}),
	'\N,NULL', q{the option replaces Hive's \N});

is(declare('refused', "v jsonb OPTIONS (null '', $_)", "shape 'row'"), 'SQLSTATE 22023', "refused with $_")
	for "column ':key'", "column 'cf:'", "column ':timestamp'", "encoding 'json'";
is(declare('refused', $key, "null '', encoding 'phoenix'"), 'SQLSTATE 22023', 'refused on a table in encoding phoenix');

$db->disconnect;
$t->finish;
done_testing();
