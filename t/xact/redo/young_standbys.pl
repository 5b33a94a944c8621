# young_standbys.pl - a standby that has streamed finishes the COMMITs that are older than itself, and a copy does not.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUnsent;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('young_standbys', bare => 1);
my $u = HTableUnsent->new($t, wal_keep_size => '1GB', wal_log_hints => 'on');
my $pg = $u->{pg};
my %settings = HTableUnsent::SETTINGS;
my $backup = 'pg_basebackup -D data --no-sync --checkpoint=fast -h';

sub run_shell { my ($node, $commands) = @_; return $node->shell($commands) || die $node->printed }
sub restart { my ($node) = @_; $node->stop; return $node->start }
sub disconnect { return run_shell($_[0], q{echo "primary_conninfo = ''" >>data/postgresql.auto.conf}) }
sub promote { return run_shell($_[0], 'pg_ctl -w promote') }
sub inherited { return $_[0]->value(q{SELECT count(obstacle) || ' of ' || count(*) FROM htable_incomplete_commits}) }

# Lets a standby stream, without a session on it.
sub stream
{
	my ($standby, $primary) = @_;
	$standby->start;
	$primary->run('CREATE TABLE streamed (); DROP TABLE streamed');
	my $lsn = $primary->value('SELECT pg_current_wal_lsn()');
	eventually(sub { $primary->value("SELECT bool_and(flush_lsn >= '$lsn') FROM pg_stat_replication") })
		or die "the standby does not stream\n";
	return $standby;
}

sub standby_of { my ($node) = @_; return stream($node->sibling("$backup $node->{home} -R", %settings), $node) }

$pg->run('ALTER FOREIGN TABLE credit ADD other text',
	q{INSERT INTO credit SELECT chr(i), 'old' FROM generate_series(ascii('a'), ascii('h')) i});
$u->refuse(1);
messages_of($pg->db, q{UPDATE credit SET note = CASE WHEN k <= 'd' THEN 'unsent' END WHERE k <= 'f';}
	. q{ DELETE FROM credit WHERE k >= 'g'; INSERT INTO credit VALUES ('g'), ('h')});

# ---- standbys ----

my $standby;
for my $case ([ 'at once', \&promote ], [ 'after a restart', \&disconnect, \&restart, \&promote ],
	[ 'and then restarted', \&promote, \&restart ],
	[ 'after a session, chmod and a restart',
		sub { $_[0]->session; run_shell($_[0], 'chmod u+r data/backup_label.old') },
		\&disconnect, \&restart, \&promote ])
{
	my ($when, @steps) = @$case;
	$standby->finish if $standby;
	$standby = standby_of($pg);
	$_->($standby) for @steps;
	is(inherited($standby), '0 of 1', "a standby that is promoted $when inherits nothing");
}

$standby->stop;
for my $command ('cp -a', 'cp -r')
{
	my $copy = $standby->sibling("$command $standby->{home}/data data", %settings);
	$copy->start;
	is(inherited($copy), '1 of 1', "its copy by $command does");
	$copy->finish;
}

run_shell($standby, "cp data/postgresql.conf .; pg_rewind -D data -R --no-sync --source-server='host=$pg->{home}';"
	. ' cp postgresql.conf data');
$_->($standby) for sub { stream($standby, $pg) }, \&disconnect, \&restart, \&promote;
is(inherited($standby), '0 of 1', 'a standby made by pg_rewind inherits nothing');
$standby->finish;

# ---- restores ----

my $restored = $pg->sibling("$backup $pg->{home}; touch data/recovery.signal", %settings,
	restore_command => "cp $pg->{home}/data/pg_wal/%f %p", hot_standby => 'off');
$pg->run('CREATE TABLE archived ()');
$restored->start;
is(inherited($restored), '1 of 1', 'WAL from an archive does not count as streamed');
$restored->finish;

$restored = $pg->sibling("$backup $pg->{home} -R", %settings);
$pg->finish;
$restored->start;
promote($restored);
$standby = $restored->sibling("$backup $restored->{home} -R", %settings);
is(inherited($restored), '1 of 1', 'a standby that has never reached its primary is a copy');
stream($standby, $restored);
promote($standby);
is(inherited($standby), '1 of 1', '... and its own standby leaves the decision to the operator, too');
$standby->finish;

# ---- rows that have changed since ----

$u->refuse(0);
messages_of($restored->db, $_) for q{UPDATE credit SET note = 'newer' WHERE k IN ('a', 'e')},
	q{UPDATE credit SET other = 'newer' WHERE k IN ('b', 'f')},
	q{UPDATE credit SET note = 'newer' WHERE k = 'c'}, q{DELETE FROM credit WHERE k = 'c'},
	q{UPDATE credit SET note = 'newer' WHERE k = 'g'};
like(messages_of($restored->db,
		'CREATE TABLE report AS SELECT r.* FROM htable_incomplete_commits, htable_commit_finish(id) r'),
	qr/^WARNING: .* has changed since.*\n.*row key is \W?a\b/, 'htable_commit_finish warns of changed rows');
is(outcome($restored->db, q{SELECT string_agg(encode(row_key, 'escape'), '' ORDER BY row_key), outcome FROM report}
	. ' GROUP BY 2'), 'aceg,changed since', '... and returns those in which a newer change hides its own');
is($restored->value(q{SELECT string_agg(concat(k, ':', note), ' ' ORDER BY k) FROM credit}),
	'a:newer b:unsent d:unsent e:newer f: g:newer h:', '... and writes the others');

$restored->finish;
$t->finish;
done_testing;
