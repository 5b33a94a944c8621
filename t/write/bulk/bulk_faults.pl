# bulk_faults.pl - the hand-over of a bulk load survives lost answers, splits and moves,
# and leaves no staged files however it ends.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use File::Temp qw(tempdir);
use HTableBulk;
use HTableFakeStorage;
use HTableGate;
use HTableHandOver;
use HTableTest qw(wait_for);
use Test::More;

my $t = HTableTest->begin('bulk_faults');
my $db = $t->connect;
my $other = $t->connect;
my $gate = HTableGate->for_sandbox;
$t->make_server($db, 'gated', hosts => $gate->hosts);
HTableBulk::use_staging($db, 'gated');
my $pair = HTableHandOver->new($t, $db, 'gated');
my $table = $pair->table;

my $outside = tempdir(CLEANUP => 1);
chmod 0777, $outside;

sub leftovers { return join ' ', HTableBulk::leftovers($table), glob "$outside/*" }

# Returns a callback for the proxy that runs $code while it holds the n-th RPC of $method.
sub at_call
{
	my ($method, $n, $code) = @_;
	return sub { return $_[0] eq $method && $_[1] == $n ? $code->() : undef };
}

sub survives
{
	my ($promise, $decide, $sql) = @_;
	my ($state, $error) = $gate->run($db, $sql // $pair->next_load, $decide);
	is("$state$error", '', $promise);
	$pair->is_loaded('... with the right cells');
	return is(leftovers(), '', '... and nothing stays staged');
}

# Cancels the running bulk load, and returns once its backend has the signal; the backend then still waits for the RPC
# that the proxy is holding back.
sub cancel
{
	$other->do("SELECT pg_cancel_backend($db->{pg_pid})");
	wait_for(5, sub {
		open my $in, '<', "/proc/$db->{pg_pid}/status" or return 1;
		my $pending = grep { /^(?:Shd|Sig)Pnd:\s*0*[1-9a-f]/ } <$in>;
		close $in;
		!$pending;
	});
	return;
}

survives('a load survives a lost answer', at_call('BulkLoadHFile', 2, sub { 'answer' }));
cmp_ok($gate->calls('BulkLoadHFile'), '>', 4, '... by handing the files over again');
survives('a load survives a lost request, and a lost answer of the cleanup',
	sub { +{ 'BulkLoadHFile 1' => 'request', 'CleanupBulkLoad 2' => 'answer' }->{"@_[0, 1]"} });
survives('a load survives that a region is reopened',
	at_call('BulkLoadHFile', 1, sub { $t->htool("move\t$table\tk350") }));

survives('a load survives a split after its files were staged',
	at_call('BulkLoadHFile', 1, sub { $t->htool("split\t$table\tk350") }));
cmp_ok($gate->calls('BulkLoadHFile'), '>=', 6, '... by cutting the files anew');

my $load = $pair->next_load;
my ($state, $error) = $gate->run($db, $load, at_call('BulkLoadHFile', 3, \&cancel));
is($state, '40003', 'a cancel during the hand-over leaves the outcome unknown');
like($error, qr/"k\d+" to "k\d+" loaded.*canceling statement/s, '... and the error lists what was loaded');
like($error, qr/"k\d+" to "k\d+" unknown.*"k\d+" to "k399" not loaded/s, '... what may have been, and what was not');
is(leftovers(), '', '... and nothing stays staged');
survives('the same rows can be loaded again', sub { }, $load);

my $unwanted = "INSERT INTO loaded VALUES ('k000', 'unwanted', 0)";
for my $call (1, 2)    # The first row makes the first call, and COMMIT the second.
{
	($state) = $gate->run($db, $unwanted, at_call('PrepareBulkLoad', $call, \&cancel));
	is($state, '57014', 'a cancel while HBase makes the staging directory is an ordinary one');
	is(leftovers(), '', '... and that directory is removed');
}

$db->do("ALTER SERVER staging OPTIONS (SET storage 'file://$outside')");
($state, $error) = $gate->run($db, $unwanted, sub { });
is($state, '22023', 'a storage that does not contain the staging directory is refused');
like($error, qr{staging directory "file:\S*/staging/\S+" does not lie below}, '... and the error names that directory');
is(leftovers(), '', '... which is removed');

$db->do("ALTER SERVER gated OPTIONS (ADD bulk_url 'file://$outside/elsewhere')");
($state, $error) = $gate->run($db, $unwanted, sub { });
like($error, qr/did not load the files.*did not load its files/s,
	'files that the region server does not find are reported');
is(leftovers(), '', '... and removed');

$db->do("ALTER SERVER gated OPTIONS (SET bulk_url 'file://$outside')");
survives('files outside of the staging directory survive a lost answer', at_call('BulkLoadHFile', 1, sub { 'answer' }));

umask 0;    # The fake storage has no file owners, and HBase demands that the role may write the files.
my $fake = HTableFakeStorage->start($outside);
$db->do('ALTER SERVER staging OPTIONS (SET ' . $fake->options('hdfs') . ')');
$fake->command('fault', 'lost', 3, $_) for 'MKDIRS', 'datanode.*CREATE', 'DELETE';
survives('a load survives lost responses of HDFS', sub { });
like(($fake->requests)[0], qr/op=MKDIRS&permission=711/,
	'... where it begins with a directory that others cannot list');
$fake->command('fault', 'denied', 1, 'CREATE');
is(($gate->run($db, "BEGIN; $unwanted", sub { }))[0], '42501',
	'a storage that may not be written fails the first row, not COMMIT');
$db->do('ROLLBACK');
($state) = $gate->run($db, "BEGIN; $unwanted; ROLLBACK", sub { });
is($state . leftovers(), '', '... and a rollback leaves nothing staged');

$db->do("ALTER SERVER gated OPTIONS (ADD operation_timeout '1000')");
($state, $error) = $gate->run($db, $unwanted, sub { $_[0] eq 'BulkLoadHFile' ? 'request' : undef });
is($state, '40003', 'a load ends if no call is ever answered');
is(leftovers(), '', '... and nothing stays staged');
$pair->is_loaded('the loads that failed have changed nothing');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
