# OwnIndexes.pm - writes, searches and builds with the indexes of CREATE INDEX, beside Phoenix's global indexes.
#
# Every round has new tables, because old cell versions and delete markers would slow the later rounds.
package Bench::OwnIndexes;
use strict;
use warnings;

use List::Util qw(pairs uniq);

use Bench::Harness qw(head row setting write_results);
use Bench::Measure qw(median now);
use Bench::PhoenixSql;
use Bench::Report;
use HTableTest;

use constant {
	ROWS => 40_000,
	ROUNDS => 5,
	MATCHES => 10,
	STATEMENTS => 100,       # one-row statements in one sample
	SEARCHES => 25,          # fewer, since each scans the table if there is no index
	STRIDE => 15_485_863,    # a prime above the number of rows: multiplying by it permutes them
	TIMEOUT_MS => 120_000,   # far beyond any one statement of Phoenix
};

# "base" is the side without an index, to which the ratios refer.
my @SIDES = (
	{ name => 'no index', table => 'bare' },
	{ name => 'plain index', table => 'plain', index => 'INDEX', base => 'no index' },
	{ name => 'unique index', table => 'uniq', index => 'UNIQUE INDEX', base => 'no index' },
	{ name => 'Phoenix', table => 'own.bare', phoenix => 1 },
	{ name => 'Phoenix, global index', table => 'own.plain', phoenix => 1, index => 'INDEX', base => 'Phoenix' });
my $COLUMNS = '(k integer PRIMARY KEY, n integer, other integer, note varchar)';

my ($t, $db, $phoenix, $rows);

# Runs a statement, in which # stands for the side's table and @ for its index.  Returns the rows of a query.
sub ask
{
	my ($side, $sql) = @_;
	my $index = $side->{table} =~ s/.*\.//r . '_n';
	$sql = $sql =~ s/#/$side->{table}/gr =~ s/@/$index/r;
	return $phoenix->must($sql) if $side->{phoenix};
	return $db->selectall_arrayref($sql) if $sql =~ /^(?:SELECT|EXPLAIN)/;
	$db->do($sql);
	return [];
}

sub create_index { return "CREATE $_[0]{index} @ ON # (n)" }
sub drop_index { return 'DROP INDEX @' . ($_[0]{phoenix} ? ' ON #' : q{}) }
sub insert { return ($_[0]{phoenix} ? 'UPSERT' : 'INSERT') . " INTO # $_[1]" }

sub search
{
	my ($side, $first) = @_;
	return 'SELECT ' . ($side->{phoenix} && $side->{index} ? '/*+ INDEX(# @) */' : q{})
		. " k, n, other, note FROM # WHERE n BETWEEN $first AND " . ($first + MATCHES - 1);
}

sub update_one
{
	my ($side, $column, $key) = @_;
	return $side->{phoenix} ? "UPSERT INTO # (k, $column) VALUES ($key, -$key)"
		: "UPDATE # SET $column = -$key WHERE k = $key";
}

sub update_all
{
	my ($side, $column) = @_;
	return $side->{phoenix} ? "UPSERT INTO # (k, $column) SELECT /*+ NO_INDEX */ k, $column + $rows FROM #"
		: "UPDATE # SET $column = $column + $rows";
}

# Returns pairs, in the order in which they run: a line's name, and a function that prepares a side and returns the
# statements to time.
sub lines
{
	my @keys = map { $rows + $_ } 1 .. STATEMENTS;
	my @firsts = map { int(($rows - MATCHES) * $_ / SEARCHES) } 1 .. SEARCHES;
	return pairs(
		'INSERT, all rows' => sub { insert($_[0], 'SELECT * FROM own.source') },
		build => sub { return if !$_[0]{index}; ask($_[0], drop_index($_[0])); create_index($_[0]) },
		search => sub { check_plan($_[0]); map { search($_[0], $_) } @firsts },
		'INSERT, one row' => sub { map { insert($_[0], "VALUES ($_, $_, 0, 'note')") } @keys },
		'UPDATE of the indexed column, one row' => sub { map { update_one($_[0], 'n', $_) } @keys },
		'UPDATE of another column, one row' => sub { map { update_one($_[0], 'other', $_) } @keys },
		'DELETE, one row' => sub { map { "DELETE FROM # WHERE k = $_" } @keys },
		'UPDATE of the indexed column, all rows' => sub { update_all($_[0], 'n') },
		'UPDATE of another column, all rows' => sub { update_all($_[0], 'other') },
		'DELETE, all rows' => sub { 'DELETE FROM #' });
}

# Analyzes a foreign table, and dies if the side's search ignores its index.
sub check_plan
{
	my ($side) = @_;
	ask($side, 'ANALYZE #') if !$side->{phoenix};
	my $plan = join "\n", map { $_->[0] } @{ ask($side, 'EXPLAIN ' . search($side, 0)) };
	die "$side->{name}: the search does not use the index:\n$plan\n" if $side->{index} && $plan !~ /_n\b/i;
	return;
}

# Fills own.source, from which the large INSERT reads: a local table for us, and a table of its own for Phoenix.
sub load
{
	$phoenix->must("DROP TABLE IF EXISTS own.$_") for qw(source bare plain);
	$phoenix->must("CREATE TABLE own.source $COLUMNS");
	$db->do($_) for 'SET statement_timeout = 0', 'CREATE SCHEMA own', "CREATE TABLE own.source $COLUMNS",
		"INSERT INTO own.source SELECT i, i::bigint * @{[STRIDE]} % $rows, i % 997, md5(i::text)"
			. " FROM generate_series(1, $rows) AS i",
		q{IMPORT FOREIGN SCHEMA own FROM SERVER hbase INTO public OPTIONS (case 'lower')},
		'INSERT INTO public.source TABLE own.source';
	return $t->htool(map { "drop\t" . $t->table($_->{table}) } grep { !$_->{phoenix} } @SIDES);
}

sub create_table
{
	my ($side) = @_;
	ask($side, "CREATE TABLE # $COLUMNS");
	ask($side, "SELECT htable_move('#', 'hbase', '" . $t->table($side->{table}) . "')") if !$side->{phoenix};
	return $side->{index} && ask($side, create_index($side));
}

sub drop_table
{
	my ($side) = @_;
	return ask($side, 'DROP TABLE #') if $side->{phoenix};
	ask($side, drop_index($side)) if $side->{index};
	ask($side, 'DROP FOREIGN TABLE #');
	return ask($side, "SELECT htable_drop_table('hbase', '@{[ $t->table($side->{table}) ]}', true)");
}

# Returns the median ms of the statements, and a text of their results and of the table's totals afterwards.
sub sample
{
	my ($side, @statements) = @_;
	my (@ms, @found);
	for my $sql (@statements)
	{
		my $begin = now();
		my $result = ask($side, $sql);
		push @ms, now() - $begin;
		next if $sql !~ /^SELECT/;
		@$result == MATCHES or die "$side->{name} does not find @{[MATCHES]} rows\n";
		push @found, sort map { "@$_" } @$result;
	}
	my $totals = ask($side, 'SELECT count(*), sum(n), sum(other) FROM #')->[0];
	return (median(@ms), join "\n", @found, map { $_ // 0 } @$totals);
}

# Returns the ms by line and side.
sub round
{
	my (@sides) = @_;
	my %ms;
	create_table($_) for @sides;
	for my $line (lines())
	{
		my ($name, $prepare) = @$line;
		my %result;
		for my $side (@sides)
		{
			my @statements = $prepare->($side) or next;
			($ms{$name}{ $side->{name} }, $result{ $side->{name} }) = sample($side, @statements);
		}
		uniq(values %result) == 1 or die "$name: the results differ\n";
	}
	drop_table($_) for @sides;
	return \%ms;
}

# Returns at least one measured round.  No further one begins that would probably end after $deadline, in ms.
sub rounds
{
	my ($wanted, $deadline) = @_;
	my @rounds;
	for my $number (0 .. $wanted)
	{
		my $begin = now();
		my $ms = round($number % 2 ? @SIDES : reverse @SIDES);
		my $took = now() - $begin;
		printf {*STDERR} "%s: %.0f s\n", $number ? "round $number" : 'warm-up', $took / 1000;
		push @rounds, $ms if $number;
		last if @rounds && now() + $took > $deadline;
	}
	return @rounds;
}

sub cell
{
	my ($line, $side, @rounds) = @_;
	my ($name, $base) = @$side{qw(name base)};
	my @samples = map { $_->{$line} } @rounds;
	return q{} if !$samples[0]{$name};
	my $time = Bench::Report::milliseconds(median(map { $_->{$name} } @samples));
	return $time if !$base || !$samples[0]{$base};
	return sprintf '%s (%.2f)', $time, median(map { $_->{$name} / $_->{$base} } @samples);
}

# Measures, and writes own-indexes.md.  The options are rows and rounds, which may be undefined, and seconds.
sub run
{
	my (%option) = @_;
	my $deadline = now() + 1000 * $option{seconds};
	$rows = $option{rows} // ROWS;
	$t = HTableTest->begin('bench_own_indexes', backups => 'take');
	$db = $t->connect;
	$phoenix = Bench::PhoenixSql->start(TIMEOUT_MS, 'phoenix.index.population.wait.time=0');
	load();
	my @rounds = rounds($option{rounds} // ROUNDS, $deadline);
	$phoenix->must('DROP TABLE own.source');
	$phoenix->stop;
	$db->disconnect;
	$t->finish;
	my @lines = map { my $line = $_; row($line, map { cell($line, $_, @rounds) } @SIDES) } sort keys %{ $rounds[0] };
	return write_results(name => 'own-indexes', method => 'own-indexes',
		about => "Each table has $rows rows, of which a search finds @{[MATCHES]}. Figures are ms per statement, and in"
			. ' parentheses multiples of the same system without an index.'
			. " They are medians of @{[scalar @rounds]} alternating rounds, after one that warms the servers."
			. " Phoenix has version @{[ setting()->{phoenix} ]}.",
		lines => [ head('statement', map { $_->{name} } @SIDES), @lines ]);
}

1;
