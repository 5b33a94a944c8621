# slow_log.pl - HBase's logs of slow and large calls name the PostgreSQL session, and have no query text.
#
# The sandbox's HBase logs the calls that read more than 32 MB.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(release_is_before wait_for);
use HTableUtils qw(text_of);
use Test::More;

my $t = HTableTest->begin('slow_log');
my $db = $t->connect;
my $table = $t->table('large');
$t->htool("create\t$table\td");
$db->do("CREATE FOREIGN TABLE large (k text OPTIONS (column ':key') COLLATE \"C\", a text, b text, c text, d text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'd')");
$db->do(q{INSERT INTO large SELECT 'k', v, v, v, v FROM repeat('v', 9000000) AS v});

my $session = "postgresql pid=$db->{pg_pid} database=$t->{database} role=$ENV{PGUSER} application_name=";
my $lengths = 'length(a) + length(b) + length(c) + length(d) AS secret_text';
$db->do("SELECT $lengths FROM large WHERE k = 'k'");

# A filter on a cell keeps the row in one response.
my $scan = "SELECT $lengths FROM large WHERE d IS NOT NULL";
$db->do($_) for q{SET application_name = 'renamed'}, $scan, q{SET application_name = 'parallel'},
	q{SELECT set_config(name, 'on', false) FROM pg_settings WHERE name ~ '^(force_parallel_mode|debug_parallel_query)'},
	$scan;

sub logged_calls { return grep { index($_, $session) >= 0 } $t->htool('large-log') }
sub log_lines { return grep { /responseTooLarge.*$table/ } split /\n/, text_of("$ENV{HTABLE_SANDBOX}/logs/hbase.log") }

SKIP:
{
	skip 'connection attributes need HBase 2.6', 1 if release_is_before('2.6');
	wait_for(10, sub { logged_calls() >= 3 });
	is(join("\n", sort(logged_calls())),
		join("\n", map { s/ /\tsession\t$session/r } 'Get tap_slow_log', 'Scan parallel', 'Scan tap_slow_log'),
		'the online log names the session of a Get, of a scan and of a parallel worker');
}
SKIP:
{
	skip 'this release logs no operation ID', 1 if release_is_before('2.5');
	ok(wait_for(10, sub { grep { /operation_id: \Q$session\Erenamed"/ } map { s/\\u003d/=/gr } log_lines() }),
		"the server's log has the current application name of a scan");
}
is(scalar(grep { /secret_text/ } log_lines()), 0, 'no query text is sent');

$db->disconnect;
$t->finish;
done_testing();
