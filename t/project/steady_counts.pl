# steady_counts.pl - neither a pause nor an expired cache changes the tests' counts of RPCs, and no real RPC is hidden.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableRpcs qw(rpcs_of rpcs_so_far);
use HTableTest;
use Test::More;

# Exceeds PLAIN_TABLE_CACHE_TTL_MS and MISSING_CATALOG_CACHE_TTL_MS of fdw/core/phoenix/definition_cache.c.
use constant PAUSE_S => 6;

my $t = HTableTest->begin('steady_counts');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tf");

# This row marker is Phoenix's, so statements check whether the table has become one of Phoenix.
$db->do(qq{CREATE FOREIGN TABLE t (k text OPTIONS (column ':key') COLLATE "C", v text)
	SERVER hbase OPTIONS (table_name '$table', family 'f', row_marker 'f:_0'); INSERT INTO t VALUES ('a', 'x')});
my $get = q{SELECT * FROM t WHERE k = 'a'};
$db->do($get);

my @sent;
my $paused = sub {
	my ($run) = @_;
	my $before = rpcs_so_far($db);
	sleep PAUSE_S if $run == 1;
	$db->do($get);
	push @sent, rpcs_so_far($db) - $before;
};
is(rpcs_of($db, $paused, enough => 1), 1, 'a pause does not change the count');
cmp_ok($sent[0], '>', 1, '... although it has caused RPCs');
is(rpcs_of($db, "$get; $get", enough => 1), 2, 'an RPC too many is counted');
is(rpcs_of($db, $get, server => 'hbase', map { $_ => $get } qw(reset before after)), 1,
	'the steps around the work are not');

done_testing();
