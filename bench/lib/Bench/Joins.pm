# Joins.pm - joins local rows with a foreign table by row key, compared with a query for a list of the same keys.
package Bench::Joins;
use strict;
use warnings;

use Bench::Measure qw(now);
use Bench::Rounds qw(take_turns);

use constant KEYS => 10_000;

my $ALL = 'SELECT count(name), sum(age), max(city), sum(score) FROM';

my %query = (
	inner => "$ALL wanted AS w JOIN t USING (id)",
	left => "$ALL wanted AS w LEFT JOIN t USING (id)",
	semi => 'SELECT count(*) FROM wanted AS w WHERE EXISTS (SELECT FROM t WHERE t.id = w.id)',
	anti => 'SELECT count(*) FROM wanted AS w WHERE NOT EXISTS (SELECT FROM t WHERE t.id = w.id)',
);

sub checks
{
	return { name => '10 000 rows joined by key', tables => ['bench'], far => 1, work => \&compare };
}

# Recreates the local table "wanted", with one row for each row key in @$keys.
sub want
{
	my ($db, $keys) = @_;
	$db->do('DROP TABLE IF EXISTS wanted');
	$db->do('CREATE TABLE wanted (id text COLLATE "C")');
	$db->do('INSERT INTO wanted SELECT unnest(?::text[])', undef, $keys);
	$db->do('ANALYZE wanted');
	return;
}

sub compare
{
	my ($run, $place) = @_;
	my $db = $run->{$place}->db;
	my @keys = map { sprintf 'r%09d', $_ * 7919 % $run->{rows} } 1 .. KEYS;
	want($db, \@keys);
	my $list = $db->prepare("$ALL t WHERE id = ANY (\$1)");
	my $turns = take_turns(sides => [ 'list', sort keys %query ], rounds => $run->{rounds}, sample => sub {
		my ($kind) = @_;
		my $begin = now();
		$db->selectall_arrayref($kind eq 'list' ? ($list, undef, \@keys) : $query{$kind});
		return { ms => now() - $begin };
	});
	my $plan = join "\n", @{ $db->selectcol_arrayref("EXPLAIN $query{inner}") };
	# A small table is rightly scanned.
	die "the join looks nothing up: $plan\n" if $plan !~ /HBase Lookup Join/ && $run->{rows} >= 100 * KEYS;
	return map {
		my $kind = $_;
		{ name => KEYS =~ s/(?=...$)/ /r . " rows joined by key, $kind",
			value => $turns->ratio($kind, 'list'), unit => 'x the time of a list of the keys',
			detail => { "${kind}_ms" => $turns->spread($kind), list_ms => $turns->spread('list') } }
	} sort keys %query;
}

1;
