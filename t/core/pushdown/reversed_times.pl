# reversed_times.pl - the decimal digits of Long.MAX_VALUE minus a time are a timestamp, in row keys and qualifiers,
# with ranges and ORDER BY.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('reversed_times');
my $db = $t->connect;
my $table = $t->table('all');
$db->do($_) for 'SET client_min_messages = error', q{SET timezone = 'UTC'},
	qq{SELECT htable_create_table('hbase', '$table', '["f"]')};

sub declare
{
	my ($name, $columns, $options) = @_;
	$db->do("CREATE FOREIGN TABLE $name ($columns) SERVER hbase OPTIONS (table_name '$table', family 'f', $options)");
	return;
}

my $reversed = q{format 'epoch_milliseconds', "order" 'desc'};
my $digits = '9223372036854775807 - (1767225600000 + n * 60000::bigint)';
my $hour = q{at >= '2026-01-01 01:00' AND at < '2026-01-01 02:00'};

declare('stored', q{k text OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'),}
	. q{ v text OPTIONS (column ':value')}, q{shape 'cells'});
$db->do("INSERT INTO stored SELECT 'call#' || n % 2 || '_' || $digits, 'n', n FROM generate_series(1, 500) AS n");
$db->do("INSERT INTO stored SELECT 'box#a', $digits, n FROM generate_series(1, 500) AS n");

# ---- row keys ----

declare('call', qq{phone text OPTIONS (column ':key', terminator '_') COLLATE "C",}
	. qq{ at timestamptz(3) OPTIONS (column ':key', $reversed), n int}, q{key_prefix 'call#'});
my $newest = q{SELECT at, n FROM call WHERE phone = '1' ORDER BY at DESC LIMIT 1};
is(outcome($db, $newest), '2026-01-01 08:19:00+00,499', 'a key part shows the real time');
like(plan_of($db, $newest), qr/Direction: forward.*Rows Examined: 1\n|Rows Examined: 1\n.*Direction: forward/s,
	'... and the newest row is read alone');
is(outcome($db, q{SELECT n FROM call WHERE phone = '1' ORDER BY at LIMIT 1}), 1, 'the oldest row comes first too');
is(outcome($db, "SELECT min(n), max(n) FROM call WHERE phone = '0' AND $hour"), '60,118', 'a range finds its rows');
like(plan_of($db, "SELECT n FROM call WHERE phone = '0' AND $hour"), qr/Rows Examined: 30\n/,
	'... and reads no others');
is(outcome($db, q{SELECT count(*) FROM call WHERE phone = '0' AND at BETWEEN '-infinity' AND 'infinity'}), 250,
	'bounds beyond all times find all rows');

$db->do(q{INSERT INTO call VALUES ('2', '2026-01-01', 1), ('2', 'epoch', 2)});
is(outcome($db, q{SELECT k FROM stored WHERE k LIKE 'call#2%'}),
	'call#2_9223370269629175807; call#2_9223372036854775807', 'INSERT writes the digits that Java does');
is(state_of($db, q{INSERT INTO call VALUES ('2', '1969-12-31', 1)}), '22008', 'a time before 1970 is refused');

foreach my $bad (qw(9999999999999999999 9223372036854775808 922337026962917580x 0000000000000000001))
{
	$db->do("INSERT INTO stored VALUES ('call#3_$bad', 'n', '1')");
	like(eval { $db->do(q{SELECT at FROM call WHERE phone = '3'}) } // $db->errstr, qr/"$bad" is not a value/,
		"$bad is reported as it is stored");
	$db->do(q{DELETE FROM stored WHERE k LIKE 'call#3%'});
}

# ---- qualifiers ----

declare('box', qq{k text OPTIONS (column ':key'), at timestamp(3) OPTIONS (column ':qualifier', $reversed),}
	. q{ n int OPTIONS (column ':value')}, q{shape 'cells', key_prefix 'box#'});
$newest = q{SELECT at, n FROM box WHERE k = 'a' ORDER BY at DESC LIMIT 1};
is(outcome($db, $newest), '2026-01-01 08:20:00,500', 'a qualifier shows the real time');
unlike(plan_of($db, $newest), qr/Sort/, '... and the newest cell needs no sort');
is(outcome($db, "SELECT min(n), max(n) FROM box WHERE k = 'a' AND $hour"), '60,119', 'a range finds its cells');
unlike(plan_of($db, "SELECT n FROM box WHERE k = 'a' AND $hour"), qr/Rows Removed/, '... and receives no others');

# ---- what is no such time ----

my $tables = 0;
foreach my $options (q{format 'YYYYMMDD', "order" 'desc'}, q{"order" 'desc'}, "$reversed, length '13'")
{
	my $name = 'refused' . ++$tables;
	declare($name, "at timestamptz OPTIONS (column ':key', $options)", q{key_prefix 'none#'});
	is(state_of($db, "TABLE $name"), '22023', "a key with $options is refused");
}

done_testing();
