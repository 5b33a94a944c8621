# ddl.pl - whoever gives up a change of a table is free within 250 ms, and told
# how HBase may have the table then.
#
# The master is a liar's (HTableLiar), whose procedures run as long as the test
# likes, or which does not answer at all.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableTest qw(now_ms wait_for);
use Test::More;
use Time::HiRes ();

use constant LIMIT_MS => 250;
use constant TIMEOUT_MS => 500;		# statement_timeout
use constant FOR_EVER => 1_000_000_000;
use constant { ENABLED => 0, DISABLED => 1, MISSING => -1 };	# TableState

my $t = HTableTest->begin('ddl');
my $control = $t->connect;
my $liar = HTableLiar->new($t);
$t->make_server($control, 'liar', bootstrap => "127.0.0.1:$liar->{port}");
# the same, but no other session has found out where its master is
$t->make_server($control, 'unheard', bootstrap => "localhost:$liar->{port}");

my @warnings;
$SIG{__WARN__} = sub { push @warnings, @_ };

sub new_session { return $t->connect(PrintWarn => 1) }

# Waits for the end of the statement: (ms since then, SQLSTATE).
sub end_of
{
	my ($db, $since) = @_;
	wait_for(10, sub { my $ready = eval { $db->pg_ready }; !defined $ready || $ready });
	my $ms = now_ms() - $since;
	return ($ms, eval { $db->pg_result; 1 } ? 'no error' : $db->state);
}

sub check_end
{
	my ($what, $ms, $state, $wanted, $detail) = @_;
	ok($ms <= LIMIT_MS && $state eq $wanted, sprintf '%s answered with %s after %.0f ms', $what, $state, $ms);
	my $said = join '', @warnings;
	if ($detail) { like($said, $detail, "$what: the WARNING tells what has become of the table") }
	else { is($said, '', "$what: there is nothing to warn of") }
}

# Begins the statement, and waits until the master has been asked so often; when it began.
sub begin_change
{
	my ($case, $db) = @_;
	$liar->table(100, 4);
	$liar->order('procedures', FOR_EVER, $case->{before} // ENABLED);
	$liar->lie('silence', $case->{silent}, -1) if $case->{silent};
	@warnings = ();
	my $began = now_ms();
	$db->do("SELECT $case->{sql}", { pg_async => PG_ASYNC });
	my $kind = $case->{kind} // 'master';
	wait_for(5, sub { my %asked = $liar->asked; $asked{$kind} >= $case->{asked} });
	return $began;
}

sub check_change
{
	my (%case) = @_;
	my $what = $case{what};
	my $db = new_session();

	begin_change(\%case, $db);
	my $since = now_ms();
	$control->do("SELECT pg_cancel_backend($db->{pg_pid})");
	check_end("$what: cancel", end_of($db, $since), '57014', $case{warning});
	my $after = $case{after} // ENABLED;
	wait_for(2, sub { $liar->say('state') == $after });
	is($liar->say('state'), $after, "$what: the table is as it should be then");

	$db->do('SET statement_timeout = ' . TIMEOUT_MS);
	$since = begin_change(\%case, $db) + TIMEOUT_MS;
	check_end("$what: statement_timeout", end_of($db, $since), '57014', $case{warning});

	$db->do('SET statement_timeout = 0');
	begin_change(\%case, $db);
	$since = now_ms();
	$control->do("SELECT pg_terminate_backend($db->{pg_pid})");
	my $gone = wait_for(5, sub { !kill 0, $db->{pg_pid} });
	my $ms = now_ms() - $since;
	ok($gone && $ms <= LIMIT_MS, sprintf '%s: the terminated process is gone after %.0f ms', $what, $ms);
	wait_for(2, sub { $liar->say('state') == $after });
	is($liar->say('state'), $after, "$what: ... and the table as it should be");
}

my $create = q{htable_create_table('liar', 't', '{"f": {}, ":multirow": false}')};

check_change(what => 'a table is being made', sql => $create, before => MISSING, asked => 2,
	warning => qr/HBase table "t" was left in an intermediate state.*asked to create it/s);
check_change(what => 'the master does not answer', sql => $create, before => MISSING, asked => 1, silent => 'master',
	warning => qr/asked to create it/);
check_change(what => 'the master does not tell its version', sql => $create, before => MISSING, after => MISSING, asked => 1,
	kind => 'version', silent => 'version');
check_change(what => 'nobody says where the master is', sql => $create =~ s/liar/unheard/r, before => MISSING, after => MISSING, asked => 1,
	kind => 'registry', silent => 'registry');
check_change(what => 'a table is being disabled to be deleted', sql => q{htable_drop_table('liar', 't', true)}, asked => 3,
	warning => qr/has its rows, but may be disabled/);
check_change(what => 'a table is being deleted', sql => q{htable_drop_table('liar', 't')}, before => DISABLED, after => MISSING,
	asked => 3, warning => qr/asked to delete it/);
check_change(what => 'a family is being added', sql => q{htable_alter_family('liar', 't', 'add', 'h')}, asked => 3,
	warning => qr/asked to change its column families/);
check_change(what => 'a region is being split', sql => q{htable_split('liar', 't', 'r0030')}, asked => 2,
	warning => qr/asked to split a region/);
check_change(what => 'regions are being flushed', sql => q{htable_flush('liar', 't')}, asked => 1, kind => 'chore', silent => 'chore');
check_change(what => 'regions are being compacted', sql => q{htable_compact('liar', 't')}, asked => 1, kind => 'chore', silent => 'chore',
	warning => qr/HBase goes on compacting/);

# The session that gave up goes on.
{
	my $db = new_session();
	my %case = (what => 'again', sql => $create, before => MISSING, asked => 2);
	begin_change(\%case, $db);
	$db->pg_cancel;
	$liar->order('procedures', 2, MISSING);
	is(eval { $db->do("SELECT $create"); 'made' } // $@, 'made', 'after a cancel the next change is done');
	$db->disconnect;
}

# What began under a statement_timeout ends nothing later.
{
	my $db = new_session();
	$liar->table(100, 4);
	$db->do('SET statement_timeout = 1000');
	$db->selectall_arrayref(q{SELECT * FROM htable_list_tables('liar')});
	$db->do('SET statement_timeout = 0');
	Time::HiRes::sleep(2.2);
	my ($regions) = eval { $db->selectrow_array(q{SELECT count(*) FROM htable_regions('liar', 't')}) };
	is($regions, 4, 'the time of an earlier statement is not that of a later one') or diag($@);
	$db->disconnect;
}

$liar->end;
$control->disconnect;
$t->finish;
done_testing();
