# canceled_lookups.pl - a COMMIT that has begun to write obeys a cancel in each of its waits for a silent HBase.
#
# A proxy lets one request go wrong, and then answers no more requests of a kind.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableGate;
use HTableTest;
use HTableUtils qw(outcome);
use Test::More;
use Time::HiRes qw(time);

# Far below the timeouts, which are what ends a wait that ignores the cancel.
use constant MAX_SECONDS => 20;

my $t = HTableTest->begin('canceled_lookups');
my $other = $t->connect;
my $gate = HTableGate->for_sandbox;
my $table = $t->table('item');
$gate->watch(qw(Multi Mutate Get Scan CleanupBulkLoad BulkLoadHFile));
$t->htool("create\t$table\tcf");
$t->make_server($other, 'gated', hosts => $gate->hosts, rpc_timeout => '60s');
HTableBulk::use_staging($other, 'gated');
$other->do(qq{CREATE FOREIGN TABLE $_->[0] (k text OPTIONS (column ':key'), v text, w text) SERVER $_->[1]}
	. " OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', write_mode 'transaction')")
	for [qw(item gated)], [qw(direct hbase)];
$other->do(q{INSERT INTO direct SELECT 'k' || g, 'old' FROM generate_series(1, 5) g});

# $begins sees each request until it returns a verdict.  The requests that match $silent then hang, and the first of
# them makes another session call $function.  Returns the SQLSTATE and the messages, if the statement ends in time.
sub interrupted
{
	my ($function, $sql, $begins, $silent) = @_;
	my ($db, $warnings, $has_begun, $since) = ($t->connect(PrintWarn => 1), '');
	local $SIG{__WARN__} = sub { $warnings .= shift };
	my ($state, $error) = $gate->run($db, $sql, sub {
		return $has_begun = $begins->(@_) if !$has_begun;
		return if $_[0] !~ $silent;
		$other->do("SELECT $function($db->{pg_pid})") if !$since;
		$since //= time;
		return 'hang';
	});
	return !$since ? 'no request has hung' : time - $since > MAX_SECONDS ? 'too late' : "$state $error$warnings";
}

my $reads = qr/Multi|Get|Scan/;
my $update = q{UPDATE item SET v = v || 'poison'};
my $loses = sub { $_[3] =~ /poison/ && 'request' };
my $rejects = sub { $_[3] =~ /poison/ && $other->do(q{SET LOCAL htable_fdw.write_mode = through;}
	. q{ UPDATE direct SET v = v || '.' WHERE k = 'k1'}) };
like(interrupted('pg_cancel_backend', $update, $loses, $reads), qr/^40003 .*canceling statement/s,
	'a cancel ends the lookup after a lost response');
like(interrupted('pg_terminate_backend', $update, $loses, $reads), qr/terminating connection|server closed/,
	'... as does a termination');
is(outcome($other, 'SELECT DISTINCT v FROM direct'), 'old', '... and nothing is sent again');
like(interrupted('pg_cancel_backend', $update, $rejects, $reads), qr/^40003 .*canceling statement/s,
	'a cancel ends the lookup of a rejected row');

my $load = q{SET htable_fdw.write_mode = bulk; INSERT INTO item VALUES ('loaded', 'new')};
like(interrupted('pg_cancel_backend', $load, sub { $_[0] eq 'BulkLoadHFile' }, qr/CleanupBulkLoad/),
	qr/^ WARNING: +could not remove the staged files.*canceled/s, 'a cancel ends the removal of staged files');
is(outcome($other, q{SELECT v FROM direct WHERE k = 'loaded'}), 'new', '... and the load is committed');

$other->do('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
$other->disconnect;
$t->finish;
done_testing();
