# preloading.pl - moves, backups and writes of exclusive tables need the library in shared_preload_libraries, and all
# else works without it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode;
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('preloading', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => undef, 'htable_fdw.mirror_address' => undef);
my %hbase = map { $_ => $t->table($_) } qw(moved declared shared staying);
$t->htool(map {"create\t$hbase{$_}\tcf"} qw(declared shared));
$t->make_server($pg->db, 'hbase', truncatable => 'on');
$pg->run(map({"CREATE TABLE $_ (k int PRIMARY KEY, n int); INSERT INTO $_ VALUES (1, 1)"} qw(moved staying)),
	"SELECT htable_move('moved', 'hbase', '$hbase{moved}')");
$pg->run("CREATE FOREIGN TABLE $_->[0] (k int, n int) SERVER hbase OPTIONS (table_name '$hbase{$_->[0]}', family 'cf',"
	. " key 'k', encoding 'binary'$_->[1]); INSERT INTO $_->[0] VALUES (1, 1)")
	for [ declared => q{, exclusive 'true'} ], [ shared => '' ];
$pg->run("CALL htable_backup(ttl => '1 day')");

# Returns how many warnings on preloading a new session of a standby gives for these queries.
sub standby_warnings
{
	my ($standby, @queries) = @_;
	my $db = $standby->session;
	my $messages = join '', map { messages_of($db, $_) } @queries;
	return scalar(() = $messages =~ /^WARNING: .*\n(?:DETAIL: .*\n)?HINT: .*preload/mg);
}

$pg->run('ALTER DATABASE app SET htable_fdw.allow_current_rows = on');
my $standby = $pg->standby;
is(standby_warnings($standby, 'TABLE moved'), 0, 'a standby that preloads does not warn');
$standby->preload(0);
is(standby_warnings($standby, 'TABLE moved', 'TABLE declared'), 1, 'one that does not warns once in each session');
is(standby_warnings($standby, 'TABLE shared'), 0, '... but not of a shared table');
is(outcome($standby->db, 'TABLE moved'), '1,1', '... and returns the rows');
$standby->finish;

# ---- refusals ----

$pg->preload(0);
my @writes = map { ("INSERT INTO $_ VALUES (2, 2)", "UPDATE $_ SET n = 2", "UPDATE $_ SET n = 2 WHERE k = 1",
	"DELETE FROM $_", "COPY $_ FROM PROGRAM 'echo 2,2' CSV", "TRUNCATE $_") } qw(moved declared);
my $move = "('staying', 'hbase', '$hbase{staying}')";
for my $sql ("SELECT htable_move$move", "CALL htable_move_concurrently$move", "CALL htable_backup(ttl => '1 day')",
	"CALL htable_restore('@{[ $t->table('copy') ]}', force => true)", @writes)
{
	my $db = $pg->session;
	like(state_of($db, $sql) . $db->errstr, qr/^55000.*shared_preload_libraries/s, "refused: $sql");
}
for my $mode (qw(through bulk))
{
	like($pg->refusal("SET LOCAL htable_fdw.write_mode = $mode; $writes[0]"), qr/^55000.*shared_preload_libraries/s,
		"... also in mode $mode");
}
$pg->run('ALTER ROLE postgres SET session_preload_libraries = htable_fdw');
is(state_of($pg->session, $writes[0]), '55000', 'session_preload_libraries is not enough');
$pg->run('ALTER ROLE postgres RESET ALL');

# ---- what works ----

is(outcome($pg->session, "TABLE $_"), '1,1', "table $_ is read, and unchanged") for qw(moved declared staying);
is(messages_of($pg->session, 'TABLE moved'), '', 'a primary does not warn of reads');
is(state_of($pg->session, $_), '', "works: $_")
	for 'INSERT INTO shared VALUES (2, 2)', 'UPDATE shared SET n = 3', 'DELETE FROM shared', 'TRUNCATE shared',
	'ANALYZE moved', 'TABLE htable_backups', q{SELECT htable_move_back('moved')}, 'UPDATE moved SET n = n + 1',
	'SELECT htable_backup_end()', 'DROP FOREIGN TABLE declared', 'DROP EXTENSION htable_fdw CASCADE';
is(outcome($pg->db, 'TABLE moved'), '1,2', 'the table that has moved back has its row');

$pg->finish;
$t->finish;
done_testing();
