# time_units.pl - times in microseconds or nanoseconds are read rightly with a format, and refused without one.
# Each hint about them, and about thousands separators, gives a declaration that works.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLanding;
use HTableTest qw(messages_of);
use HTableUtils qw(outcome);
use Test::More;

use constant { NOON => '2025-01-01 12:00:00+00', NOON_S => 1_735_732_800 };

my $t = HTableTest->begin('time_units');
my $db = $t->connect;
my $table = $t->table('rows');
my $prefix = 0;
$t->htool("create\t$table\tcf,VERSIONS=3");
$db->do("SET timezone = 'UTC'; SET client_min_messages = warning");

# Stores two rows through a column v of type $written, and declares it as $read in the table t.
sub declare
{
	my ($written, $value, $read, $options) = @_;
	my $server = "SERVER hbase OPTIONS (table_name '$table', family 'cf', key 'k', key_prefix '" . ++$prefix . "#'";
	return $db->do("DROP FOREIGN TABLE IF EXISTS raw, t; CREATE FOREIGN TABLE raw (k text, n int, v $written) $server);"
		. " INSERT INTO raw VALUES ('a', 1, $value), ('b', 2, $value);"
		. " CREATE FOREIGN TABLE t (k text, n int, v $read) $server" . ($options // '') . ')');
}

# Returns the levels of a statement's messages about the unit, and any other message in full.
sub reports_of
{
	my ($sql) = @_;
	return join ' ', map { /^(\w+):.*times after the year 9999/ ? $1 : $_ }
		messages_of($db, $sql) =~ /^(?:WARNING|ERROR):.*/mg;
}

# Runs the statement in the hint of the error, and returns the expression that then gives the time.
sub follow_hint
{
	my $message = messages_of($db, 'TABLE t');
	$db->do($message =~ /(ALTER FOREIGN TABLE [^,.]*)/ ? $1 : die "no hint: $message\n");
	return $message =~ /(to_timestamp\(.*\))/ ? $1 : 'v';
}

# ---- a finer unit than the declared one ----

my ($stamp, $binary) = (q{OPTIONS (column ':timestamp')}, q{OPTIONS (encoding 'binary')});
my $workers = join '', map {"SET LOCAL $_; "} 'parallel_setup_cost = 0', 'parallel_tuple_cost = 0',
	'parallel_leader_participation = off';
for my $case ([ $stamp, 6, $stamp ], [ $stamp, 9, $stamp ], [ $binary, 6, $binary ],
	[ q{OPTIONS (encoding 'ordered')}, 6, q{OPTIONS (encoding 'ordered')} ],
	map { [ '', $_->[0], "OPTIONS (format 'epoch_$_->[1]')" ] } [ 3, 'seconds' ], [ 6, 'milliseconds' ],
	[ 9, 'microseconds' ])
{
	my ($written, $digits, $read) = @$case;
	declare("bigint $written", NOON_S . '0' x $digits, "timestamptz $read", ", parallel_workers '2'");
	is(reports_of($_) . ' ' . $db->state, 'ERROR 22008', "$digits digits of a second with $read: an error for $_")
		for 'TABLE t', 'SELECT v FROM t LIMIT 1', 'SELECT count(*) FROM t WHERE v > now()',
		'SELECT a.v, (SELECT max(v) FROM t WHERE n > a.n) FROM t a', "$workers SELECT max(v) FROM t";
	is(reports_of($_), 'WARNING', "... one warning for $_") for 'ANALYZE t', "SELECT htable_check_table('t')";
	is(reports_of('SELECT n FROM t'), '', '... and neither if the column is not used');
	my $time = follow_hint();
	is(outcome($db, "SELECT DISTINCT $time FROM t") . reports_of('TABLE t'), NOON, '... or after the hint');
}
for my $shape ('versions', 'row')
{
	declare("bigint $stamp", NOON_S . '000000', "timestamptz $stamp", ", shape '$shape'");
	is(reports_of('SELECT n FROM t WHERE v >= now()'), 'ERROR', "a time range in shape $shape is refused");
}
for my $ms (NOON_S * 1000, 253_402_318_799_000, '9223372036854775806')
{
	declare("bigint $stamp", $ms, "timestamptz $stamp");
	is(reports_of('TABLE t'), '', "the timestamp $ms gives no message");
	declare("bigint $binary", $ms, "timestamptz $binary");
	like(reports_of('TABLE t'), $ms < 1e18 ? qr/\A\z/ : qr/\AERROR: +timestamp out of range: $ms ms\z/,
		'... nor does that value, if PostgreSQL has such a time');
}

# ---- nanoseconds ----

declare("bigint $binary", NOON_S . '123456789', "timestamptz $binary");
like(messages_of($db, 'TABLE t'), qr/out of range.*HINT: .*'epoch_nanoseconds'/s,
	'the error for nanoseconds has a hint');
$db->do("ALTER FOREIGN TABLE t ALTER v OPTIONS (ADD format 'epoch_nanoseconds')");
my $rounded = '2025-01-01 12:00:00.123457+00';
is(outcome($db, "SELECT v FROM t WHERE k = 'a' AND v $_ '$rounded'"), $rounded, "they are rounded, also for $_")
	for qw(= <= >=);
$db->do("UPDATE t SET v = '$rounded'");
is(outcome($db, 'SELECT DISTINCT v FROM raw'), NOON_S . '123456789', '... and an UPDATE to that value keeps them');
$db->do("CREATE FOREIGN TABLE by_time (k bigint $binary, n int) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'cf', key 'k', key_prefix 'key');"
	. ' INSERT INTO by_time VALUES (' . NOON_S . '123456789, 1);'
	. " ALTER FOREIGN TABLE by_time ALTER k TYPE timestamptz, ALTER k OPTIONS (ADD format 'epoch_nanoseconds')");
is(outcome($db, 'TABLE by_time'), 'SQLSTATE 22007', 'a row key is never rounded');

# ---- files ----

my $lake = HTableLanding->new($db);
$lake->put('a.csv', join "\n", 'us,ns', NOON_S . '123457,' . NOON_S . '123456789', NOON_S . '000000.0,', '');
$lake->put('a.jsonl', sprintf qq({"us": %s123457, "ns": "%s123456789"}\n{"us": %s000000}\n), (NOON_S) x 3);
for my $path (qw(a.csv a.jsonl))
{
	$lake->declare(q{us timestamptz OPTIONS (format 'epoch_microseconds'),}
		. q{ ns timestamptz OPTIONS (format 'epoch_nanoseconds')}, "path '$path'");
	is($lake->outcome, "$rounded|$rounded\n" . NOON . '|~', "$path has both units");
}
my $schema = '{"type": "record", "name": "R", "fields": [{"name": "us", "type": "long"}]}';
$lake->put('a.avro', "Obj\x01\x02\x16avro.schema" . pack('C2', 2 * length($schema) % 128 + 128, length($schema) >> 6)
	. "$schema\0" . 'S' x 16 . "\x02\x04\xD0\x0F" . 'S' x 16);
$lake->declare(q{us timestamptz OPTIONS (format 'epoch_microseconds')}, "path 'a.avro'");
is($lake->outcome, '1970-01-01 00:00:00.001+00', 'a plain long of Avro has the unit of the format');
$lake->declare(q{us timestamptz OPTIONS (format 'epoch_milliseconds')}, "path 'a.csv'");
like($lake->outcome, qr/^22008 .*after the year 9999.*'epoch_microseconds'/, 'a file with a finer unit is refused');
$lake->declare('us timestamptz', "path 'a.csv'");
like($lake->outcome, qr/^22007 .*HINT: .*'epoch_microseconds'/, 'a number without a unit has a hint');
$lake->declare(q{us int OPTIONS (format 'epoch_seconds')}, "path 'a.csv'");
like($lake->outcome, qr/^22023 /, 'only dates and times have such a format');
$lake->put("at=$_/b.csv", "n\n$_\n") for 20_250_101, NOON_S;
$lake->declare(q{n int, at timestamptz OPTIONS (format 'epoch_seconds')}, "path 'at=*/b.csv'");
is($lake->outcome("SELECT n FROM arrived WHERE at < '1971-01-01'"), 20_250_101, 'partition directories have it too');

# ---- thousands separators ----

declare('text', "'12,500'", 'int');
my ($expression) = messages_of($db, 'TABLE t') =~ /HINT: .*as text.* as in (.*)\.$/m;
is(outcome($db, "ALTER FOREIGN TABLE t ALTER v TYPE text; SELECT sum($expression) FROM t"), 25_000,
	'the hint for 12,500 reads it');

$db->disconnect;
done_testing();
