# packed_filters.pl - random predicates on a packed table select the rows of a local twin, on the region servers.
#
# Each round first changes both tables, so the rows are of different ages.  HTABLE_TEST_SEED decides the rest.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many release_is_before);
use HTableUtils qw(chance outcome pick plan_of plan_values);
use List::Util qw(shuffle sum0);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('packed_filters');
my $db = $t->connect;

# The least value of most types has the bytes of a NULL's padding.
my @times = ('-infinity', '4713-01-01 BC', '1999-12-31 23:59:59.999999', '2000-01-01', '294276-12-31', 'infinity');
my @floats = qw(-Infinity -1.5 -0 0 1e-30 2.5 Infinity NaN);
my %values = (
	bool => [qw(false true)], int2 => [ -32768, -1, 0, 1, 256, 32767 ], int4 => [ -2147483648, -1, 0, 7, 2147483647 ],
	int8 => [qw(-9223372036854775808 -1 0 1 4294967296 9223372036854775807)], float4 => \@floats, float8 => \@floats,
	date => [ '-infinity', '4713-01-01 BC', '1999-12-31', '2000-01-01', '2026-06-30', 'infinity' ],
	time => [qw(00:00 00:00:00.000001 12:00 24:00)], timestamp => \@times, timestamptz => \@times,
	money => [qw(-92233720368547758.08 0 0.01 92233720368547758.07)], pg_lsn => [qw(0/0 0/1 FFFFFFFF/FFFFFFFF)],
	uuid => [ map { $_ x 32 } qw(0 1 8 f) ], interval => [ '-1 day', '1 day', '24 hours' ],
	text => [ '', 'a', 'x' ], numeric => [qw(-1 0 1.5 1.50 NaN)]);
my %type = map { ("c_$_" => $_) } keys %values;
my @columns = shuffle sort keys %type;
my ($rows, $added) = (0, 0);

sub constant { my ($column) = @_; return "'" . pick(@{ $values{ $type{$column} } }) . "'::$type{$column}" }
sub value { my ($column) = @_; return chance(0.25) ? 'NULL' : constant($column) }

# In a statement, # stands for either table.
sub both { my ($sql) = @_; return $db->do(join '; ', map { $sql =~ s/#/$_/gr } qw(packed twin)) }

sub insert
{
	my $list = join ', ', @columns;
	return both("INSERT INTO # (id, $list) VALUES "
		. join ', ', map { '(' . join(', ', ++$rows, map { value($_) } @columns) . ')' } 1 .. 40);
}

sub predicate
{
	my ($depth) = @_;
	return '(' . join(pick(' AND ', ' OR '), map { predicate($depth - 1) } 1, 2) . ')' if $depth > 0 && chance(0.5);
	my $c = pick(@columns);
	my ($x, $y) = map { constant($c) } 1, 2;
	return pick('', '', '', 'NOT ') . pick((map {"$c $_ $x"} qw(= = <> < <= > >=)), "$c BETWEEN $x AND $y",
		"$c IN ($x, $y)", "$c NOT IN ($x, $y)", "$c IS NULL", "$c IS NOT NULL", "$c IS DISTINCT FROM $x",
		"$c = (SELECT $x)", $type{$c} =~ /^int\d/ ? "$c " . pick(qw(< = >)) . pick(' 0.5', ' -5000000000') : ());
}

sub statement
{
	my $where = 'WHERE ' . pick('', '', '', 'id > 20 AND ', 'id = 7 AND ', 'id IN (1, 2, 45) AND ') . predicate(2);
	my $c = pick(@columns);
	return pick(("SELECT id FROM # $where") x 4, "SELECT r::text FROM # r $where", "SELECT count(*) FROM # $where",
		"SELECT id FROM # $where ORDER BY id DESC LIMIT 3", "SELECT id FROM # $where FOR UPDATE",
		"UPDATE # SET $c = " . value($c) . " $where AND id % 5 = 0" . pick('', ' RETURNING *'),
		"DELETE FROM # $where AND id % 29 = 0");
}

sub differences
{
	my @statements = @_;
	return join "\n", grep {
		my ($found, $expected) = (outcome($db, s/#/packed/gr), outcome($db, s/#/twin/gr));
		$found ne $expected || $found =~ /^SQLSTATE/;
	} @statements;
}

sub change_columns
{
	my $new = 'added' . ++$added;
	$type{$new} = pick(sort keys %values);
	both('ALTER TABLE # DROP ' . shift(@columns) . ", ADD $new $type{$new}");
	return push @columns, $new;
}

my $hbase_table = $t->table($$);
both('CREATE TABLE # (id int PRIMARY KEY, ' . join(', ', map {"$_ $type{$_}"} @columns) . ')');
insert();
$db->do('SET client_min_messages = error');
$db->do("SELECT htable_move('packed', 'hbase', '$hbase_table')");

my $selective = 'SELECT * FROM packed WHERE c_int4 = 7 AND c_uuid > \'' . '1' x 32 . q{' AND c_bool IS NULL};
my ($filtered, $all) = map { sum0(plan_values(plan_of($db, $_), 'HBase Bytes')) } $selective, 'TABLE packed';
ok(release_is_before('2.3') ? $filtered >= $all : $filtered < $all / 4, 'region servers filter from HBase 2.3 on');
is(differences(map { ("SELECT id FROM # WHERE $_ IS NULL", "SELECT id FROM # WHERE $_ <= '$values{ $type{$_} }[0]'") }
	@columns), '', 'NULL differs from the least value of each type');

for my $round (1 .. how_many('HTABLE_TEST_ROUNDS', 8, 40))
{
	$db->do(qq{SELECT htable_alter_family('hbase', '$hbase_table', 'alter', 'd',}
		. q{ '{"IS_MOB": true, "MOB_THRESHOLD": 20}')}) if $round == 7;
	$db->do("SELECT htable_flush('hbase', '$hbase_table')") if $round == 4 || $round == 7;
	$db->do('SET htable_fdw.enable_value_filter = ' . ($round % 8 == 5 ? 'off' : 'on'));
	$db->do('BEGIN') if $round % 3 == 0;
	is(differences(map { statement() } 1 .. 120), '', "round $round" . ($round >= 7 ? ', with MOB' : ''));
	$db->do('COMMIT') if $round % 3 == 0;
	change_columns();
	insert();
}
done_testing();
