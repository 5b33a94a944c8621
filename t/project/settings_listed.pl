# settings_listed.pl - the generated text about options, settings and functions in the manual is up to date.
#
# The server is the test's own, since only a preloaded library has the settings of mirrors.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use Test::More;

my $pg = HTableNode->new('listed');
{
	local @ENV{qw(PGHOST PGPORT PGUSER PGDATABASE)} = ("$pg->{home}", 5432, 'postgres', 'listed');
	open my $check, '-|', "$FindBin::RealBin/../../tools/gen-options", '--check' or die "gen-options: $!\n";
	my @differences = readline $check;
	ok(close $check, 'tools/gen-options would change nothing') or diag @differences;
}
$pg->finish;
done_testing();
