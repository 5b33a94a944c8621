# prolonged_families.pl - a time window does not trust a description of the column families that has expired, even if a
# DELETE goes on using it while the master is silent.  The test waits a minute for the expiry.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(put);
use HTableUtils qw(outcome);
use Test::More;

use constant ANSWER_TTL_S => 60;

my $t = HTableTest->begin('prolonged_families');
my $db = $t->connect;
my $table = $t->table('t');
my $gate = HTableGate->for_sandbox(holds_master => 1);
$gate->watch('GetTableDescriptors');
$t->htool("create\t$table\td,VERSIONS=2147483647", map { put($table, $_, 'd', 'v', 'x', 1000) } qw(a b));
$t->make_server($db, 'gated', hosts => $gate->hosts, use_remote_estimate => 'off');
$db->do("CREATE FOREIGN TABLE by_$_ (k text OPTIONS (column ':key'), at bigint OPTIONS (column ':timestamp'), v text)"
	. " SERVER gated OPTIONS (table_name '$table', family 'd', shape '$_')") for qw(row versions);
$db->do(<<'SQL');
CREATE FUNCTION upper_bound() RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	plan json;
BEGIN
	EXECUTE 'EXPLAIN (ANALYZE, VERBOSE, FORMAT JSON) SELECT * FROM by_versions WHERE at < 2000' INTO plan;
	RETURN plan->0->'Plan'->>'Upper Time Bound';
END $$
SQL

sub upper_bound_in_new_session
{
	my $session = $t->connect;
	$gate->run($session, 'CREATE TEMP TABLE way AS SELECT upper_bound()', sub {''});
	return outcome($session, 'TABLE way');
}

is(upper_bound_in_new_session(), 'sent with the read', 'a current description is trusted');
sleep ANSWER_TTL_S + 1;
is(($gate->run($t->connect, q{DELETE FROM by_row WHERE k = 'b'}, sub {'hang'}))[0], '', 'a DELETE needs no master');
is(upper_bound_in_new_session(), 'not sent', 'the description that it has used is not trusted');
done_testing();
