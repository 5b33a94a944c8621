# window_histories.pl - a time window gives the same rows with its switch on and off, and without pushdown, on random
# histories of cells, delete markers, flushes and compactions, and beside writers and splits.
#
#	HTABLE_TEST_SEED		decides the histories and statements
#	HTABLE_TEST_HISTORIES	how many there are; each takes the next kind of column family
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many put);
use HTableUtils qw(chance outcome pick plan_of);
use Test::More;

use constant { DAY_MS => 86_400_000, ALL => 2_147_483_647, STEPS => 1200, STATEMENTS => 40 };

# More rows than a search for keys may find before it is given up.
use constant FILLER_ROWS => 2900;

my $t = HTableTest->begin('window_histories');
my $db = $t->connect;
my $seed = $ENV{HTABLE_TEST_SEED} // 20_270_104;
note "HTABLE_TEST_SEED=$seed";

# Cells have the times of 100 days, the last of which is 100 days ago.  A TTL ends in the middle of day 30.
my $first_ms = time * 1000 - 200 * DAY_MS;
my $ttl = 'TTL=' . 169.5 * DAY_MS / 1000;
sub at { return $first_ms + $_[0] * DAY_MS }

my $all = 'VERSIONS=' . ALL;
my @kinds = ('VERSIONS=1', 'VERSIONS=3', $all, "$all,KEEP_DELETED_CELLS=TRUE", "$all,MIN_VERSIONS=1,$ttl",
	'VERSIONS=1,NEW_VERSION_BEHAVIOR=true', "$all,$ttl", "VERSIONS=3,MIN_VERSIONS=2,$ttl,KEEP_DELETED_CELLS=TTL",
	'VERSIONS=2,KEEP_DELETED_CELLS=TRUE');

my $key = q{k text OPTIONS (column ':key') COLLATE "C", at bigint OPTIONS (column ':timestamp')};
my $named = q{x text OPTIONS (column 'a:x'), y text OPTIONS (column 'a:y'), z text OPTIONS (column 'b:x')};
my $cell = q{f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'), x text OPTIONS (column ':value')};
my %declared = (r => [ $named, q{shape 'row'} ], v => [ $named, q{shape 'versions'} ],
	v2 => [ 'x text, y text', q{shape 'versions', family 'a', max_versions '2'} ],
	va => [ 'x text, y text', q{shape 'versions', family 'a'} ], c => [ $cell, q{shape 'cells'} ],
	ca => [ $cell, q{shape 'cells', family 'a'} ]);

$db->do(q{ALTER SERVER hbase OPTIONS (write_mode 'transaction', past_reads 'allow'); SET jit = off});
$db->do('CREATE FUNCTION hide(n bigint) RETURNS bigint STABLE PARALLEL SAFE LANGUAGE plpgsql'
	. q{ AS 'BEGIN RETURN n; END'});

sub line { return join "\t", @_ }

sub random_step
{
	my ($table, $step) = @_;
	my ($row, $family, $column) = (sprintf('k%03d', 25 * int rand 40), pick(qw(a a b)), pick(qw(x y)));
	my $day = chance(0.8) ? int($step * 100 / STEPS) + int(rand 17) - 8 : int rand 100;
	my $time = at($day < 0 ? 0 : $day > 99 ? 99 : $day);
	my $p = rand;
	return put($table, $row, $family, $column, int rand 4, $time) if $p < 0.86;
	return line('delete-version', $table, $row, $family, $column, '-') if $p < 0.9;
	return line('delete-version', $table, $row, $family, pick($column, '-'), $time) if $p < 0.95;
	return line('delete', $table, $row, @{ pick([ $family, $column ], [ $family, '-' ], [ '-', '-' ]) }, $time)
		if $p < 0.994;
	return line('flush', $table);
}

# The filler's keys lie between those of the history.  In row "masked", a marker in a file of its own has deleted a
# version that is newer than the visible one; under NEW_VERSION_BEHAVIOR a time range that skips that file loses both.
sub write_history
{
	my ($table, @families) = @_;
	my @lines = (line('create', $table, "a,$families[0];b,$families[1]", 'k300', 'k600'),
		line('compactions', $table, 'off'), line('fill', $table, 'a', at(50), 0, FILLER_ROWS, 'k%3$03d.%2$d', 'x%4'));
	for my $step (0 .. STEPS - 1)
	{
		push @lines, random_step($table, $step);
		push @lines, line('compactions', $table, 'on'), line('flush', $table), line('compact', $table),
			line('compactions', $table, 'off') if $step == STEPS / 3 && chance(0.5);
	}
	$t->htool(@lines, put($table, 'masked', 'a', 'x', 'deleted', at(90)), put($table, 'n', 'a', 'x', 1, at(40)),
		line('flush', $table), line('delete-version', $table, 'masked', 'a', 'x', at(90)), line('flush', $table),
		put($table, 'masked', 'a', 'x', 'visible', at(40)));
	for my $name (sort keys %declared)
	{
		$db->do("DROP FOREIGN TABLE IF EXISTS $name; CREATE FOREIGN TABLE $name ($key, $declared{$name}[0])"
			. " SERVER hbase OPTIONS (table_name '$table', $declared{$name}[1])");
	}
	$db->do('ANALYZE ' . join ', ', sort keys %declared) if chance(0.5);
	return;
}

# Returns a predicate in which "@" stands for the timestamp.
sub random_window
{
	my $first = int(rand 102) - 2;
	my ($from, $to) = (at($first), at($first + pick(0, 1, 3, 10, 40)));
	my $day = "(@ - $first_ms) / " . DAY_MS;
	return pick("@ >= $from AND @ < $to", "@ BETWEEN $from AND $to", "@ = $from", "@ < $from", "@ <= $from.5",
		"$day = $first", "@ > $from AND 0 - @ > -$to", "$day IN ($first, $first + 7)", "CAST(@ AS float8) <= $to")
		. pick('', '', '', q{ AND k >= 'k150' AND k < 'k950'}, q{ AND k IN ('k025', 'k325', 'k700')},
			q{ AND x = '1'}, ' AND x IS NULL', q{ AND k = 'k075'}, q{ AND k LIKE ANY ('{k0%,k2%,k4%,k5%,k9%}')});
}

# Returns a statement, and what precedes it in its transaction.
sub random_statement
{
	my ($only_reads) = @_;
	my $name = pick('r', sort keys %declared);
	my $rows = "FROM $name WHERE " . random_window();
	my $query = pick("SELECT * $rows", "SELECT * $rows", "SELECT count(*) $rows", "SELECT k, x $rows",
		map {"SELECT array_agg(k) FROM (SELECT k $rows ORDER BY k $_) page"} '', 'DESC', 'DESC LIMIT 5', 'LIMIT 5');
	my $p = $only_reads ? 1 : rand;
	return ($query, 'SET LOCAL htable_fdw.as_of = ' . at(int rand 100)) if $p < 0.15;
	return ("DELETE $rows AND k !~ '[.]' RETURNING *") if $p < 0.25;
	return ($query, "DELETE FROM $name WHERE k IN ('k025', 'k325') AND hide(at) % 7 < 3; INSERT INTO $name (k, at, x"
		. ($name =~ /^c/ ? ', f, q' : '') . ") SELECT 'k' || g || 'new', " . at(35) . ' + g * 7::int8 * ' . DAY_MS
		. q{, '1'} . ($name =~ /^c/ ? q{, 'a', 'x'} : '') . ' FROM generate_series(0, 9) g') if $p < 0.35;
	return ($query, 'SET LOCAL parallel_setup_cost = 0; SET LOCAL parallel_tuple_cost = 0;'
		. " ALTER FOREIGN TABLE $name OPTIONS (parallel_workers '2')") if $p < 0.45;
	return ($query);
}

my %ways;

sub result_of
{
	my ($sql, $before, $switch, $time) = @_;
	$sql =~ s/@/$time/g;
	$db->do("BEGIN; SET LOCAL htable_fdw.enable_time_window = $switch; " . ($before // ''));
	my $result = outcome($db, $sql);
	if ($switch eq 'on' && $sql =~ /^SELECT/ && $result !~ /^SQLSTATE/ && keys %ways < 3)
	{
		$ways{$_}++ for plan_of($db, $sql) =~ /(sent with the read|sent with a search|Given Up)/g;
	}
	$db->do('ROLLBACK');
	return $result;
}

sub difference
{
	my ($sql, $before) = @_;
	my $expected = result_of($sql, $before, 'off', 'hide(at)');
	return "$expected: $sql" if $expected =~ /^SQLSTATE/;
	return map { result_of($sql, $before, $_, 'at') eq $expected ? () : "$_: " . ($before // '') . "; $sql" }
		qw(on off);
}

for my $number (0 .. how_many('HTABLE_TEST_HISTORIES', scalar @kinds, 4 * @kinds) - 1)
{
	srand $seed + $number;
	my @families = ($kinds[ $number % @kinds ], pick(grep { !/NEW_/ } @kinds));
	write_history($t->table("h$number"), @families);
	my @statements = ((map { ["SELECT * FROM $_ WHERE @ < " . at(45)] } sort keys %declared),
		[ 'SELECT * FROM ' . pick(sort keys %declared) . ' WHERE @ < ' . at(60) ],
		map { [ random_statement() ] } 1 .. STATEMENTS);
	is(join("\n", map { difference(@$_) } @statements), '', "history $number: $families[0]" =~ s/TTL=\d+/TTL/r);
}

# The writer adds rows after all windows, so the results must stay as they are.  HBase 2.6 can fail any reverse scan
# of a split region whose files have not been compacted (HalfStoreFileReader.seekTo), so there is none.
subtest 'beside a writer and splits' => sub {
	my $table = $t->table('busy');
	write_history($table, 'VERSIONS=3', $all);
	my @statements = grep { !/DESC/ } map { random_statement('only reads') } 1 .. STATEMENTS;
	my %expected = map { $_ => result_of($_, '', 'off', 'hide(at)') } @statements;
	my ($rounds, %wrong) = (0);
	$t->htool_send((map { (line('fill', $table, 'a', at(190), 0, 1000, "k%3\$03d.w$_", 'x%4'),
		line('split', $table, "k${_}50")) } 1, 4, 7), put($table, 'done', 'a', 'x', 1, at(190)), line('flush', $table));
	until (outcome($db, q{SELECT count(*) FROM r WHERE k = 'done'}))
	{
		for my $sql (@statements)
		{
			my $result = result_of($sql, '', 'on', 'at');
			$wrong{ "$sql: " . substr($result, 0, 200) . ', not ' . substr($expected{$sql}, 0, 200) } = 1
				if $result ne $expected{$sql};
		}
		$rounds++;
	}
	$t->htool_wait;
	ok($rounds > 0, 'the statements have run meanwhile');
	is(join("\n", sort keys %wrong), '', 'their results are unchanged');
};

is(join(', ', sort keys %ways), 'Given Up, sent with a search, sent with the read', 'each way has been taken');

$db->disconnect;
$t->finish;
done_testing();
