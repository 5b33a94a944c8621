# false_responses.pl - the client withstands servers that send false responses during a Kerberos login, or afterwards.
#
# The fake servers are in regionclient/tests/secure_check.c, which needs the sandbox's KDC.
use strict;
use warnings;

use FindBin;

my $root = "$FindBin::RealBin/../..";
my $keytabs = $ENV{HTABLE_KEYTABS} or print("1..0 # SKIP this sandbox is open\n"), exit;

system('make', '-sj2', '-C', $root, 'build-unit/secure_check', 'regionclient/htable_ticket',
	"PG_CONFIG=$ENV{PG_CONFIG}") == 0
	or die "secure_check could not be built\n";
exec "$root/build-unit/secure_check", $keytabs, "$root/regionclient/htable_ticket";
