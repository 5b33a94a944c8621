# Upserts.pm - INSERT … ON CONFLICT DO UPDATE where half of the rows exist, compared with insert_mode 'upsert',
# which writes without checking for an existing row.
#
# Each kind of statement has its own table.  A statement writes the second half of the previous statement's keys,
# and an equal number of new keys.
package Bench::Upserts;
use strict;
use warnings;

use Bench::Measure qw(median now spread);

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
	my ($there) = $db->selectrow_array('SELECT count(*) FROM public.htable_list_tables(?) WHERE table_name = ?',
		undef, $place, $table);
	$db->do('SELECT public.htable_drop_table(?, ?, disable => true)', undef, $place, $table) if $there;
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
	my %ms;
	declare($db, $place, $_) for sort keys %conflict;
	for my $round (0 .. $run->{rounds})
	{
		my $first = $round * ROWS / 2;
		for my $kind (sort keys %conflict)
		{
			my $begin = now();
			$db->do("INSERT INTO bench_$kind AS t SELECT i, 1, 'name ' || i"
				. " FROM generate_series(?::int, ?::int) AS i $conflict{$kind}",
				undef, $first + 1, $first + ROWS);
			push @{ $ms{$kind} }, now() - $begin if $round > 0;
		}
	}
	my $sums = join ' ', map { $db->selectrow_array("SELECT sum(n) FROM bench_$_") } sort keys %conflict;
	my $rows = ($run->{rounds} + 2) * ROWS / 2;
	my $expected = join ' ', ($run->{rounds} + 1) * ROWS, $rows, $rows;
	die "different answers: $sums in place of $expected\n" if $sums ne $expected;
	for my $kind (sort keys %conflict)
	{
		$db->do("DROP FOREIGN TABLE bench_$kind");
		$db->do('SELECT public.htable_drop_table(?, ?, disable => true)', undef, $place, "bench_$kind");
	}
	return map {
		{ name => "100 000 upserts, $_", value => median(@{ $ms{$_} }) / median(@{ $ms{upsert} }),
			unit => "x the time of insert_mode 'upsert'",
			detail => { "${_}_ms" => spread(@{ $ms{$_} }), upsert_ms => spread(@{ $ms{upsert} }) } }
	} qw(adding replacing);
}

1;
