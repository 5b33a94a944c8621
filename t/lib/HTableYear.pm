# HTableYear - a year of hourly partition directories, and the listing requests that queries of it may take.
package HTableYear;

use strict;
use warnings;

use POSIX qw(ceil strftime);
use Test::More;

use constant HOURS => 365 * 24;
use constant NEW_YEAR => 1_767_225_600;    # 2026-01-01

my %layouts = (
	days => { form => 'dt=%F/hour=%H', columns => 'dt date', day => "dt = '2026-07-15'", all => "dt >= '2026-01-01'" },
	months => { form => 'year=%Y/month=%m/day=%d/hour=%H', columns => 'year int, month int, day int',
		day => 'year = 2026 AND month = 7 AND day = 15', all => 'year = 2026' });

# Writes a file into each hourly directory of the year.  Only the files of one day have records.
sub put
{
	my ($lake, $layout) = @_;
	for my $hour (0 .. HOURS - 1)
	{
		my @time = gmtime NEW_YEAR + 3600 * $hour;
		$lake->put(strftime("$layout/$layouts{$layout}{form}/part", @time),
			strftime('%F', @time) eq '2026-07-15' ? qq({"id": 1}\n) : '');
	}
	return;
}

# Checks the rows and the number of listing requests of queries.  The code $listings returns the server's total of such
# requests, including those of planning.
sub check
{
	my ($lake, $layout, $kind, $server, $listings) = @_;
	my $about = $layouts{$layout};
	my $check = sub {
		my ($condition, $expected, $most) = @_;
		my $before = $listings->();
		is($lake->outcome("SELECT count(*), count(DISTINCT hour) FROM arrived WHERE $condition"), $expected,
			"$kind, $layout: $condition gives its rows");
		my $requests = $listings->() - $before;
		ok($requests > 0 && $requests <= $most, "... with $requests listing requests, of at most $most");
	};
	$lake->declare("id int, $about->{columns}, hour int", "path '$layout', format 'jsonl'", $server);
	$check->($about->{day}, '24|24', 40);
	return if $kind ne 's3';
	$lake->declare("$about->{columns}, hour int" =~ s/(\w+) \w+/$& OPTIONS (column '$1=')/gr,
		"path '$layout', format 'list'", $server);
	$check->($_, HOURS . '|24', ceil(HOURS / 1000) + 5) for 'true', $about->{all};
	$check->('hour = 3', '365|1', 40);
	return;
}

1;
