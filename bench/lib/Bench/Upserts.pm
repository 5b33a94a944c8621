# Upserts.pm - INSERT … ON CONFLICT DO UPDATE where half of the rows exist, compared with insert_mode 'upsert',
# which writes without checking for an existing row.
#
# Each kind of statement has its own table.  A statement writes the second half of the previous statement's keys,
# and an equal number of new keys.
package Bench::Upserts;
use strict;
use warnings;

use Bench::Rounds qw(take_turns timed);
use Bench::Servers qw(drop_tables);

use constant ROWS => 100_000;

my %conflict = (
	upsert => '',
	replacing => 'ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n, name = EXCLUDED.name',
	adding => 'ON CONFLICT (id) DO UPDATE SET n = t.n + EXCLUDED.n',
);

sub checks
{
	return { name => '100 000 upserts, half of them new', tables => [], work => \&compare };
}

sub declare
{
	my ($db, $place, $kind) = @_;
	my $table = "bench_$kind";
	drop_tables($db, $place, $table);
	$db->do(q{SELECT public.htable_create_table(?, ?, '"cf"')}, undef, $place, $table);
	my $mode = $kind eq 'upsert' ? 'upsert' : 'insert';
	$db->do("CREATE FOREIGN TABLE $table (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, n int, name text)"
		. " SERVER $place OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode '$mode')");
	return;
}

sub compare
{
	my ($run, $place) = @_;
	my $db = $run->{$place}->db;
	my @kinds = sort keys %conflict;
	declare($db, $place, $_) for @kinds;
	my $turns = take_turns(name => 'upserts', sides => \@kinds, rounds => $run->{rounds}, sample => sub {
		my ($kind, $round) = @_;
		my $first = $round * ROWS / 2;
		return timed($db, "INSERT INTO bench_$kind AS t SELECT i, 1, 'name ' || i"
			. " FROM generate_series($first + 1, $first + @{[ROWS]}) AS i $conflict{$kind}");
	});
	my $sums = join ' ', map { $db->selectrow_array("SELECT sum(n) FROM bench_$_") } @kinds;
	my $rows = ($run->{rounds} + 2) * ROWS / 2;
	my $expected = join ' ', ($run->{rounds} + 1) * ROWS, $rows, $rows;
	die "different answers: $sums in place of $expected\n" if $sums ne $expected;
	for my $kind (@kinds)
	{
		$db->do("DROP FOREIGN TABLE bench_$kind");
		drop_tables($db, $place, "bench_$kind");
	}
	return map {
		{ name => "100 000 upserts, $_", value => $turns->ratio($_, 'upsert'),
			unit => "x the time of insert_mode 'upsert'",
			detail => { "${_}_ms" => $turns->spread($_), upsert_ms => $turns->spread('upsert') } }
	} qw(adding replacing);
}

1;
