# permissions.pl - without Kerberos, too, a query does not read a part of a table silently.  A cluster without
# permissions hardly pays for that, and a master that is down delays a query by at most connect_timeout.
#
# The cluster is simulated.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSimulator;
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;
use Time::HiRes qw(time);

# In seconds.  The allowance is for a busy machine, and less than a second wait would take.
use constant { CONNECT_TIMEOUT => 1.5, ALLOWANCE => 0.9 };

my $t = HTableTest->begin('permissions', bare => 1);
my $sim = HTableSimulator->new($t, 'guarded', 2, 2);
$sim->set_options("ADD connect_timeout '@{[ CONNECT_TIMEOUT * 1000 ]}ms'");
my $where = 'WHERE k = ' . $sim->key(0);
my $query = "SELECT count(v) FROM small $where";
my $insert = q{INSERT INTO small VALUES ('new', 'v')};

sub calls_of { return $sim->count_sql($sim->session, $_[0]) }

# Returns the SQLSTATE and messages of a statement in a new session, unless it has taken too long.
sub in_time
{
	my ($sql, @before) = @_;
	my $db = $sim->session('SET client_min_messages = warning', @before);
	my $began = time;
	my $messages = messages_of($db, $sql);
	my $seconds = time - $began;
	note(sprintf '%.2f s: %s', $seconds, $sql);
	return $seconds > CONNECT_TIMEOUT + ALLOWANCE ? "$seconds seconds" : $db->state . $messages;
}

subtest 'a cluster without permissions' => sub {
	is(calls_of($query)->{acl}, 1, 'one call to hbase:meta tells that');
	is_deeply([ @{ calls_of($query) }{qw(acl meta master calls)} ], [ 0, 0, 0, 1 ],
		'... so the query of another session takes only its Get');
	is(calls_of($insert)->{acl}, 0, '... and no INSERT asks');

	$sim->empty_caches;
	my $calls = calls_of("UPDATE small SET v = v || '.' $where");
	is($calls->{acl} + $calls->{meta}, 3, 'without any answer, an UPDATE takes two calls besides that for its region');

	$sim->command('server master silent');
	is_deeply([ @{ calls_of($query) }{qw(result master)} ], [ 1, 0 ], 'a query needs no master');
	$sim->command('server master up');
};

subtest 'a master that reports no permission' => sub {
	$sim->command('grant none');
	$sim->empty_caches;
	my $db = $sim->session;
	like(state_of($db, $_) . $db->errstr, qr/^42501.*foreign server the option partial_reads 'allow'/s, "refused: $_")
		for $query, $insert;
	$sim->declare('partial', 'small', q{partial_reads 'allow'});
	is(outcome($db, "SELECT count(v) FROM partial $where"), 1, "the table's option allows queries");
	is(state_of($db, $insert =~ s/small/partial/r), '42501', '... but no write that could destroy hidden cells');
	$sim->set_options(q{ADD partial_reads 'allow'});
	is(state_of($db, $_), '', "the server's option allows $_")
		for $query, $insert, "UPDATE small SET v = v || '.' $where", "$insert ON CONFLICT DO NOTHING";
	is(state_of($db, q{BEGIN; ALTER FOREIGN TABLE small OPTIONS (exclusive 'true'); ALTER FOREIGN TABLE small ALTER k}
		. ' SET NOT NULL; CREATE TABLE child (k text COLLATE "C" REFERENCES small (k))'), '', '... and foreign keys');
	$db->do('ROLLBACK');
	$sim->set_options('DROP partial_reads');
};

$sim->command('grant all');
$sim->declare("warns_$_", $_, q{partial_reads 'warn'}) for qw(big thin);
my $union = "SELECT v FROM warns_big $where UNION ALL SELECT v FROM warns_thin $where";
my $other_user = 'SET ROLE pg_monitor';
for my $state (qw(silent dead))
{
	subtest "a master that is $state" => sub {
		$sim->empty_caches;
		is(in_time($query) . in_time($union), '', 'queries ask it beforehand');
		$sim->command("server master $state");
		like(in_time($query), qr/^WARNING: +could not confirm/, 'another session uses that answer');
		like(in_time($query, $other_user), qr/^08.*"partial_reads" is "allow"/s,
			'another HBase user has none, and fails in time');
		like(in_time('SELECT count(*) FROM small', $other_user), qr/^08/, '... also if the planner has asked before');
		like(in_time($union, $other_user), qr/^(WARNING: +it is not known.*){2}/s,
			'the tables of a query share that time');
		$sim->command('server master up');
		is(in_time($query, $other_user), '', 'queries work when it is back');
	};
}

done_testing();
