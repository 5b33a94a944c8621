# stranded.pl - no DROP loses a committed row, and a copy of the data directory sends none by itself.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(messages_of now_ms);
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('stranded', bare => 1);
my $u = HTableUnsent->new($t);
my $pg = $u->{pg};
my %settings = HTableUnsent::SETTINGS;

# ---- DROP ----

$pg->run('CREATE DATABASE doomed');
for my $drop ('SERVER hbase CASCADE', 'EXTENSION htable_fdw CASCADE', 'SCHEMA public CASCADE', 'DATABASE doomed')
{
	my $db = $pg->session('doomed');
	$db->do('CREATE SCHEMA IF NOT EXISTS public');
	$u->declare($db);
	$u->refuse(1);
	$u->transfer($db);
	$t->make_server($db, 'unused');
	is(state_of($db, 'DROP SERVER unused CASCADE'), '', 'a DROP that strands nothing succeeds');
	$db = $pg->db if $drop =~ /DATABASE/;
	like(messages_of($db, "DROP $drop") . $db->state, qr/out of range.*htable_commit_forget\(\d+\).*"doomed".*55006$/s,
		"DROP $drop fails with the reason and the remedy");
	$u->refuse(0);
	is(state_of($db, "DROP $drop") . $u->stored, 'debit credit', '... or first sends the rows');
}

$pg->run('CREATE DATABASE doomed', q{ALTER DATABASE doomed SET session_preload_libraries = plpgsql});
$u->refuse(1);
$u->transfer($u->declare($pg->session('doomed')));
is(state_of($pg->session('doomed'), 'DROP SERVER hbase CASCADE'), '55006', 'DROP SERVER loads the library by itself');
$pg->session('doomed')->do('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
is(state_of($pg->db, 'DROP DATABASE doomed'), '', 'the worker does not hold up DROP DATABASE');

# ---- copies ----

my $older = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}", %settings);
$older->start;
$u->transfer for 1 .. 3;
my $lsn = $pg->value('SELECT pg_current_wal_flush_lsn()');
eventually(sub { $older->value("SELECT pg_last_wal_replay_lsn() >= '$lsn'") });
# A standby does not wait for an entry in its first second.
eventually(sub { $older->value(q{SELECT min(age) > '1 s' FROM htable_incomplete_commits}) });
my $began = now_ms();
like(messages_of($older->db, 'TABLE credit UNION ALL TABLE credit'), qr/may lack rows/, 'a standby warns');
cmp_ok(now_ms() - $began, '<', 20_000, '... after one wait for all entries');

my %copies = ('a base backup' => $pg->base_backup(%settings));
$pg->save;
$pg->stop;
$copies{'a copied directory'} = $pg->sibling("cp -a $pg->{home}/data data", %settings);
$pg->set_back;
$copies{'a restore in place'} = $pg;
$u->refuse(0);
for my $name (sort keys %copies)
{
	my $copy = $copies{$name};
	$copy->start;
	is(outcome($copy->db, 'SELECT count(*) FROM credit WHERE k > $$104$$') . ' ' . $u->stored, '0 debit',
		"$name sends nothing, and blocks no read");
	is($copy->value(q{SELECT count(*) FROM htable_incomplete_commits WHERE obstacle ~ 'copied or restored'}), 3,
		'... and lists the entries');
	$copy->session->do('TABLE credit');
	is(scalar(() = $copy->logged =~ /not sent, because the data directory/g), 3, '... and logs each once');
}
like(messages_of($copies{'a base backup'}->db, 'DROP SERVER hbase CASCADE') . $u->stored,
	qr/^(?!.*ERROR).*can no longer be finished.*debit$/s, 'a copy may drop its server, with a warning');
$pg->run('SELECT htable_commit_finish((SELECT min(id) FROM htable_incomplete_commits))',
	'SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
is($pg->value(q{SELECT count(*) FROM credit WHERE k > '104'}) . $u->entries, '10',
	'an operator finishes or forgets them');

$older->run('SELECT pg_promote()');
$older->session;
ok(eventually(sub { $u->stored eq 'debit credit' }), 'a promoted standby sends them by itself');

$u->refuse(1);
$u->transfer;
$pg->stop('immediate');
$u->refuse(0);
$pg->shell('chmod -R u+r data') or die "chmod has failed\n";
$pg->start;
$pg->session;
ok(eventually(sub { $u->stored eq 'debit credit' }), 'a restored server finishes its own COMMITs, also after chmod');

$_->finish for $older, values %copies;
$t->finish;
done_testing;
