# Rows.pm - the comparisons: what each side does.
#
# Each has a name; "per", how many of the thing a sample does; and "sides", in the order
# in which they are taken: htable_fdw first, then Java with one scanner or thread,
# Java with four threads, Phoenix, a local table.
# "before" is done before the time of each sample begins,
# "least_rounds" overrides fewer --rounds, "warm_up" the rounds that do not count, "answer"
# what is compared in place of what the work gave.  bench/README.md explains them.
package Bench::Rows;
use strict;
use warnings;

use Bench::Rounds qw(must_agree);

use constant {
	AGE => 42,				# one of a hundred
	KEYS => 5000,
	LIMITS => 50,			# LIMIT queries in a sample
	POINT_ROUNDS => 15,		# samples of the point query scatter by half
};

my $ALL = 'SELECT count(name), sum(age), max(city), sum(score) FROM';

# For one place (near or far); KEYS is what "id = ANY" asks for.
sub comparisons
{
	my ($place, $rows, $keys) = @_;
	my $near = $place eq 'near';
	my $points = $near ? KEYS : KEYS / 5;		# each is at least two delays
	my ($from, $to) = map { sprintf('r%09d', $_) } $rows * 0.4, $rows * 0.41;
	return (
		{ name => 'full scan', per => 1,
			sides => [ fdw => { sql => "$ALL t" }, java => '1 scan', java4 => '1 scan4',
				phoenix => '1 scan' ] },
		{ name => 'count(*)', per => 1,
			sides => [ fdw => { sql => 'SELECT count(*) FROM t' }, java => '1 count',
				phoenix => '1 count' ] },
		{ name => 'one column of four', per => 1,
			sides => [ fdw => { sql => 'SELECT count(age), sum(age) FROM t' }, java => '1 column',
				phoenix => '1 column' ] },
		{ name => 'GROUP BY city', per => 1,
			sides => [ fdw => { sql => 'SELECT city, count(*), sum(age) FROM t GROUP BY city' },
				phoenix => '1 group' ] },
		{ name => 'filter keeping 1 %', per => 1,
			sides => [ fdw => { sql => "$ALL t WHERE age = " . AGE }, java => '1 filter ' . AGE,
				java4 => '1 filter4 ' . AGE, phoenix => '1 filter ' . AGE ] },
		{ name => 'range of 1 % in one region', per => 1,
			sides => [ fdw => { sql => "$ALL t WHERE id >= '$from' AND id < '$to'" },
				java => "1 range $from $to", phoenix => "1 range $from $to" ] },
		{ name => 'descending range of 1 %', per => 1,
			sides => [ fdw => { sql => "$ALL (SELECT * FROM t WHERE id >= '$from' AND id < '$to' ORDER BY id DESC) r" },
				java => "1 range $from $to" ] },
		{ name => 'point query, prepared', per => $points, least_rounds => POINT_ROUNDS,
			sides => [ fdw => { pgbench => point_script('t', $rows), transactions => $points },
				java => "1 get $points", phoenix => "1 get $points",
				local => { pgbench => point_script('local_copy', $rows), transactions => $points } ],
			check => sub { check_points(@_); make_local_copy(@_) } },
		{ name => 'id = ANY of 5 000 keys', per => 1,
			sides => [ fdw => { sql => "$ALL t WHERE id = ANY (\$1)", bind => [$keys] },
				java => '1 keys ' . KEYS, phoenix => '1 keys ' . KEYS ] },
		{ name => 'join of 5 000 rows by key', per => 1,
			check => sub { Bench::Joins::want($_[0]{fdw}->db, $keys) },
			sides => [ fdw => { sql => "$ALL wanted JOIN t USING (id)" }, phoenix => '1 join ' . KEYS ] },
		{ name => 'LIMIT 10', per => LIMITS,
			sides => [ fdw => { sql => "$ALL (SELECT * FROM t LIMIT 10) first", times => LIMITS },
				java => LIMITS . ' limit 10', phoenix => LIMITS . ' limit 10' ] });
}

# Random numbers of pgbench have no leading zeros: it takes them above 10^9.
sub point_script
{
	my ($table, $rows) = @_;
	return sprintf("\\set n random(1000000000, %d)\n", 999_999_999 + $rows)
		. "SELECT name, age, city, score FROM $table WHERE id = 'r' || substr(:n::text, 2);\n";
}

# pgbench does not look at rows: some are looked at here.
sub check_points
{
	my ($side) = @_;
	my (undef, $keys) = $side->{java}->perform('1 print-keys 100');
	my (undef, $theirs) = $side->{java}->perform('1 get 100');
	must_agree('point query', [ fdw => $side->{fdw}->get(split(' ', $keys)) ], [ java => $theirs ]);
}

# Copies the rows to a local table, and leaves no work for autovacuum or the checkpointer during the samples.
sub make_local_copy
{
	my ($side) = @_;
	return if !$side->{local};
	$side->{local}->db->do($_) for 'CREATE TABLE local_copy AS TABLE t', 'ALTER TABLE local_copy ADD PRIMARY KEY (id)',
		'VACUUM ANALYZE local_copy', 'CHECKPOINT';
}

1;
