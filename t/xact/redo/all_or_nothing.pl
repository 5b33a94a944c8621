# all_or_nothing.pl - a COMMIT of exclusive tables is all or nothing, whatever fails after its commit record.
#
# Each transaction takes an amount from table "debit", adds it to "credit", and inserts a local row.  The second write
# passes a proxy, where the COMMIT is cut.  The background worker is read-only, so that statements finish the COMMITs.
# With HTABLE_TEST_LAYOUT=packed, the amounts are packed into the row marker.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(create_extension messages_of put);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('all_or_nothing', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off', wal_level => 'logical');
my $gate = HTableGate->for_sandbox;
my %hbase = map { $_ => $t->table($_) } qw(debit credit large);
$gate->watch(qw(Multi Mutate));
$t->htool(map { "create\t$_\tcf" } values %hbase);
$t->make_server($pg->db, 'direct');
$t->make_server($pg->db, 'gated', hosts => $gate->hosts);

my $is_packed = ($ENV{HTABLE_TEST_LAYOUT} // '') eq 'packed';

sub declare
{
	my ($db, $name, $table, $server, $options) = @_;
	my $packs = $is_packed && $table ne 'large' && $name ne 'blind';
	return $db->do(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", n int}
		. ($packs ? q{ OPTIONS (column '_', encoding 'postgres', element '1')} : '')
		. ", note text) SERVER $server OPTIONS (table_name '$hbase{$table}', family 'cf', "
		. ($is_packed && $name eq 'blind' ? '' : q{row_marker 'cf:_', }) . ($options // q{exclusive 'on'}) . ')');
}
declare($pg->db, @$_) for [qw(debit debit direct)], [qw(credit credit gated)], [qw(seen credit direct)],
	[qw(large large direct)], [ qw(blind credit direct), q{write_mode 'through', insert_mode 'upsert'} ],
	[ qw(shared large gated), q{exclusive 'off'} ];
$pg->run('CREATE TABLE audit (n int)', 'CREATE DATABASE neighbor', 'CREATE ROLE reader', 'CREATE ROLE clerk',
	'CREATE ROLE mighty BYPASSRLS IN ROLE pg_write_all_data', 'GRANT ALL ON debit, credit, audit TO PUBLIC',
	map { "CREATE USER MAPPING FOR PUBLIC SERVER $_" } qw(direct gated));
create_extension($pg->session('neighbor'));
$t->make_server($pg->session('neighbor'), 'hbase');
declare($pg->session('neighbor'), qw(theirs credit hbase));

$ENV{PGOPTIONS} .= ' -c htable_fdw.read_only=off';
sub let_workers_write { return $pg->run('ALTER DATABASE app SET htable_fdw.read_only = ' . ($_[0] ? 'off' : 'on')) }
let_workers_write(0);

sub with_mvcc
{
	my $change = $_[0] ? 'DROP mvcc' : q{ADD mvcc 'off'};
	return $pg->run(map {"ALTER SERVER $_ OPTIONS ($change)"} qw(direct gated));
}

my ($round, $committer) = (0);
sub entries { return $pg->value('SELECT count(*) FROM htable_incomplete_commits') }
sub through_gate { my ($sql, $db) = @_; return ($gate->run($db // $pg->db, $sql =~ s/#/$round/gr, sub { }))[0] }

# Returns this round's values as HBase's Java client reads them, its local rows, and the number of unsent COMMITs.
sub stored
{
	my @cells = map { $t->htool("dump\t$hbase{$_}") } qw(debit credit);
	return join ' ', (map { /^$round\tcf\tn\t.*\t(.*)$/ } @cells),
		(map { ord } map { /^$round\tcf\t_\t.*\t.*\\x80(?:\\x00){2}(.)/ } @cells),
		$pg->value("SELECT count(*) FROM audit WHERE n = $round"), entries();
}

sub begin_transfer
{
	my ($before, $after) = map { $_ // '' } @_[ 0, 1 ];
	$committer = $pg->session;
	$round++;
	if ($is_packed) { $pg->run(map {"INSERT INTO $_ VALUES ('$round', 100)"} qw(debit seen)) }
	else            { $t->htool(map { put($hbase{$_}, $round, 'cf', 'n', 100) } qw(debit credit)) }
	return through_gate("BEGIN; $before; UPDATE debit SET n = n - 1 WHERE k = '#'; INSERT INTO audit VALUES (#);"
		. " UPDATE credit SET n = n + 1, note = 'cut here' WHERE k = '#'; $after", $committer)
		&& die $committer->errstr, "\n";
}

# Commits, and lets $fault decide on each write of the credit.  Returns the SQLSTATE and the warnings.
sub commit_with
{
	my ($fault) = @_;
	my ($pid, $warnings) = ($committer->{pg_pid}, '');
	local $SIG{__WARN__} = sub { $warnings .= shift };
	$committer->{PrintWarn} = 1;
	my ($state) = $gate->run($committer, 'COMMIT', sub { $_[3] =~ /cut here/ ? $fault->($pid) : undef });
	return "$state$warnings";
}

sub cancel { my ($pid) = @_; kill INT => $pid; return 'hang' }
sub crash { my ($pid) = @_; $pg->crash($pid); return 'request' }

# The debit is sent beside the credit, and HBase drops a queued request whose connection has closed.
sub after_debit
{
	my ($fault) = @_;
	return sub { eventually(sub { stored() =~ /^99 / }); $fault->(@_) };
}

sub cut { my @sql = @_; begin_transfer(@sql); return commit_with(after_debit(\&crash)) }

sub waits
{
	my ($db, $sql) = @_;
	$db->do($sql =~ s/#/$round/gr, { pg_async => PG_ASYNC });
	eventually(sub { $db->pg_ready || $pg->value("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
	return !$db->pg_ready;
}

sub is_finished_by
{
	my ($sql, $name, $db) = @_;
	return is(stored() . ',' . through_gate($sql, $db) . stored(), '99 100 1 1,99 101 1 0', $name);
}

# ---- failures after the commit record ----

my $delayed = qr/^WARNING:  the transaction has committed, but/;
for ([ 'a crash', \&crash ], [ "the postmaster's death", sub { crash('postmaster') } ],
	[ 'a termination', sub { kill TERM => $_[0]; 'hang' } ], [ 'a cancel', \&cancel, $delayed ],
	[ 'a cancel while requests are lost', sub { cancel(@_); 'request' }, $delayed ],
	[ 'a fast shutdown', sub { $pg->stop('fast'); $pg->start; 'request' } ])
{
	my ($name, $fault, $message) = @$_;
	begin_transfer('SET log_min_duration_statement = 0');
	my $said = commit_with(after_debit($fault));
	like($said, $message, "$name gives success with a warning") if $message;
	is_finished_by('BEGIN READ ONLY; SET LOCAL ROLE reader; TABLE debit; ROLLBACK', "any reader finishes after $name");
}

# The table "blind" is written in mode through, which mvcc refuses.
with_mvcc(0);
$pg->run(q{ALTER SERVER gated OPTIONS (operation_timeout '3s')});
begin_transfer();
like(commit_with(sub { 'request' }), $delayed, 'so does an outage');
$pg->run('ALTER SERVER gated OPTIONS (DROP operation_timeout)');
is(outcome($pg->db, q{SELECT operation, outcome, cell_names::text FROM htable_incomplete_commits,}
	. ' htable_commit_rows(id)'),
	'UPDATE,unknown,{cf:_,cf:n,cf:note}; UPDATE,unknown,{cf:_,cf:n}' =~ s/,cf:n\b/$is_packed ? '' : ',cf:n'/ger,
	'htable_commit_rows shows its rows');
is(state_of($pg->db, q{UPDATE seen SET n = 0 WHERE k < '3'; UPDATE debit SET n = 0 WHERE k = '1'}) . entries(), 1,
	'statements on other keys do not wait for it');
is(state_of($pg->db, 'SET LOCAL ROLE reader; SELECT htable_commit_forget('
	. $pg->value('SELECT id FROM htable_incomplete_commits') . ')'), '42501', 'an ordinary role cannot forget it');
is(state_of($pg->db, 'TRUNCATE htable_redo'), '55006', 'a superuser cannot remove it by accident');
is(state_of($pg->session, "DROP INDEX $_ htable_redo_index"), '2BP01', "... nor its index: DROP INDEX $_")
	for '', 'CONCURRENTLY';
like(messages_of($pg->session, 'SET htable_fdw.read_only = on; TABLE debit'), qr/may lack rows/,
	'a session with read_only warns instead of finishing it');
is_finished_by(q{INSERT INTO blind (k, note) VALUES ('#', 'later')}, 'a write without a read finishes it first');
with_mvcc(1);

my $many = q{SET LOCAL work_mem = '64kB';
	INSERT INTO large SELECT '#.' || i, 1, md5('') FROM generate_series(1, 10500) i};
cut('', $many);
eventually(sub { $pg->value('SELECT attempts FROM htable_incomplete_commits') });
let_workers_write(1);
is_finished_by('TABLE theirs', 'another database finishes a large COMMIT', $pg->session('neighbor'));
let_workers_write(0);
begin_transfer('', $many);
like(commit_with(sub { truncate $_, 0 for glob "$pg->{home}/data/base/pgsql_tmp/*"; return }),
	qr/$delayed.*temporary file/s, 'an unreadable temporary file leaves the rest to the replay');
is(through_gate('SELECT count(*) FROM large') . $pg->value('SELECT sum(n) FROM large'), 21_000, 'no row is missing');

my ($holder, $indexer) = map { $pg->session } 1, 2;
$holder->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
waits($indexer, 'REINDEX TABLE CONCURRENTLY htable_redo');
begin_transfer();
commit_with(\&cancel);
$holder->do('COMMIT');
$indexer->pg_result;
is_finished_by('TABLE debit', 'an entry survives REINDEX CONCURRENTLY');
$_->disconnect for $holder, $indexer;

cut('SET ROLE clerk');
$pg->run('DROP ROLE clerk');
is_finished_by('SELECT htable_commit_finish(id) FROM htable_incomplete_commits',
	'a superuser finishes for a dropped role');
cut('SET ROLE reader');
$pg->run(q{CREATE USER MAPPING FOR reader SERVER gated OPTIONS (user 'somebody')});
is(through_gate('SET LOCAL ROLE reader; TABLE credit'), '55000', 'a replay does not write as another HBase user');
$pg->run('DROP USER MAPPING FOR reader SERVER gated');
$pg->db->disconnect;
$pg->session('neighbor')->do('CREATE DATABASE copied TEMPLATE app');
is(outcome($pg->session('copied'), 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits'), 'SQLSTATE 55000',
	'a copied database sends nothing');
$pg->run('DROP DATABASE copied WITH (FORCE)', 'SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
is(through_gate('TABLE debit') . stored(), '99 100 1 0', 'a forgotten COMMIT is not sent');

# ---- other sessions while a COMMIT sends ----

my ($other, $has_waited) = $pg->session;
begin_transfer();
commit_with(sub { $has_waited = waits($other, q{SELECT FROM audit a, seen s WHERE a.n = # AND k = '#' AND s.n = 101});
	return });
is("$has_waited " . $other->pg_result, '1 1', 'whoever sees the local row finds the rows in HBase');

my ($listener, $unrelated) = ($pg->session, $pg->session('postgres'));
through_gate(q{BEGIN; INSERT INTO credit VALUES ('job#', 0, 'cut here'), ('other#', 0, NULL); NOTIFY jobs}, $committer);
commit_with(sub { $has_waited = join ' ', map { waits(@$_) + 0 } [ $unrelated, 'NOTIFY news' ],
	[ $listener, q{SELECT FROM seen WHERE k = 'job#'} ]; return });
is(join(' ', $has_waited, map { $_->pg_result + 0 } $unrelated, $listener), '0 1 0 1',
	'a COMMIT with NOTIFY holds up no other NOTIFY, and queries wait for its rows');

my $debit = 99;
for ([ 1, 'off' ], [ 0, 'off' ], [ 0, 'on' ])
{
	my ($has_mvcc, $setting) = @$_;
	$debit--;
	with_mvcc(0) if !$has_mvcc && $setting eq 'off';
	$other->do("SET htable_fdw.consistent_reads = $setting");
	through_gate(q{BEGIN; UPDATE debit SET n = n - 1 WHERE k = '#';}
		. q{ UPDATE credit SET n = n + 1, note = 'cut here' WHERE k = '#'}, $committer);
	commit_with(sub {
		eventually(sub { stored() =~ /^$debit / });
		waits($other, q{SELECT FROM debit d JOIN seen c USING (k) WHERE k = '#' AND d.n + c.n = 200});
		return;
	});
	is($other->pg_result + 0, $has_mvcc || $setting eq 'on' ? 1 : 0,
		"a query sees a whole transfer only with mvcc ($has_mvcc) or consistent_reads ($setting)");
}
$other->do('BEGIN; DECLARE open CURSOR FOR TABLE debit');
ok(waits($committer, q{UPDATE debit SET n = 0 WHERE k = '1'}), 'a COMMIT waits for a consistent read');
$other->do('CLOSE open');
is($committer->pg_result, 1, '... until the statement ends');
$other->do('CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS $$SELECT sum(n) FROM debit$$');
my $locks = q{SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'};
is(outcome($other, "SELECT total() * 0, ($locks)"), '0,1', "a function's lock lasts as long as the statement");
$other->do('DECLARE ended CURSOR FOR TABLE debit; FETCH ALL FROM ended');
is($pg->value($locks), 0, '... which ends with its last row');
$other->do('COMMIT');
with_mvcc(1);

# ---- standbys ----

my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}",
	'htable_fdw.mirror_database' => '', wal_level => 'logical');
$pg->run(q{ALTER SYSTEM SET synchronous_standby_names = '*'}, 'SELECT pg_reload_conf()');
eventually(sub { $pg->value('SHOW synchronous_standby_names') });
$pg->run('CHECKPOINT');
$round++;
$committer = $pg->session;
$committer->do("INSERT INTO debit VALUES ('$round', 99); INSERT INTO seen VALUES ('$round', 101)",
	{ pg_async => PG_ASYNC });
eventually(sub { $pg->value(q{SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'}) });
$committer->pg_result;
is(stored(), '0 1', 'nothing is sent before a synchronous standby has the COMMIT');
$standby->start;
is(through_gate('TABLE debit') . stored(), '99 101 0 0', '... and all afterwards');

$other = $standby->session;
$other->do('SET htable_fdw.allow_current_rows = on');
begin_transfer('SET LOCAL synchronous_commit = remote_apply');
commit_with(sub {
	$other->do("SELECT FROM seen WHERE k = '$round' AND n = 101", { pg_async => PG_ASYNC });
	eventually(sub { $other->pg_ready || $standby->value('SELECT wait_event_type = $$Extension$$ AND'
		. " now() - query_start > '0.5 s' FROM pg_stat_activity WHERE pid = $other->{pg_pid}") });
	return;
});
is($other->pg_result, 1, 'a standby waits until the primary has sent the rows');
begin_transfer();
commit_with(sub { $pg->stop('immediate'); 'request' });
$pg->finish;
$pg = $standby;
$pg->run('SELECT pg_promote()');
is_finished_by('TABLE debit', 'a promoted standby finishes the COMMIT');

# ---- the table htable_redo ----

is(state_of($pg->db, "SET LOCAL ROLE $_"), '42501', "permission is denied: $_")
	for 'reader; TABLE htable_redo', 'mighty; UPDATE htable_redo SET unsent = 1', 'mighty; DELETE FROM htable_redo';
# A large entry stays until a later COMMIT removes it.
$pg->run(q{INSERT INTO debit SELECT 'confidential' || repeat('x', 9000) || i FROM generate_series(1, 2) i},
	'GRANT SELECT ON ALL TABLES IN SCHEMA public TO mighty');
$pg->run('CREATE ROLE backup LOGIN BYPASSRLS IN ROLE pg_read_all_data', 'CREATE ROLE copier BYPASSRLS REPLICATION',
	'CREATE VIEW window_on_redo AS TABLE htable_redo', 'ALTER VIEW window_on_redo OWNER TO mighty',
	'GRANT SELECT ON htable_redo, window_on_redo TO copier, reader');
my $search = q{SELECT count(*) FROM htable_redo WHERE position('confidential' IN items) > 0};
is(join('', map { $pg->value("SET LOCAL ROLE $_; $search") } qw(NONE copier reader)), '110',
	'only superusers and replication see the values');
is(state_of($pg->db, "SET LOCAL ROLE $_"), '42501', "BYPASSRLS shows nothing: $_")
	for "backup; $search", 'reader; TABLE window_on_redo', 'mighty; COPY htable_redo TO STDOUT',
	map {"mighty; SELECT $_ FROM htable_redo r"} qw(keys items r);
cmp_ok($pg->value('SET LOCAL ROLE mighty; SELECT count(id) FROM htable_redo'), '>', 0, '... but the other columns');
$pg->run('DROP VIEW window_on_redo');
is(state_of($pg->session, "SET LOCAL ROLE backup; $search"), '42501', 'a query loads the library for that');
$pg->run('CREATE SCHEMA tools', 'ALTER EXTENSION htable_fdw SET SCHEMA tools');
is(state_of($pg->session, "SET LOCAL ROLE backup; SET LOCAL search_path = tools; $search"), '42501',
	'... also after the extension has moved');
$pg->run('ALTER EXTENSION htable_fdw SET SCHEMA public');
$pg->run('REVOKE EXECUTE ON FUNCTION htable_fdw_version FROM PUBLIC');
is(state_of($pg->session, q{SET ROLE reader; INSERT INTO debit VALUES ('p1'), ('p2')}), '',
	'COMMIT needs no privilege for the function that loads it');
$pg->run('GRANT EXECUTE ON FUNCTION htable_fdw_version TO PUBLIC');
ok($pg->shell('PGOPTIONS= pg_dump -U backup app >/dev/null'), 'a backup role can run pg_dump');
$pg->run('CREATE PUBLICATION everything FOR ALL TABLES', q{SELECT pg_create_logical_replication_slot('s', 'pgoutput')});
my @sessions = map { $pg->session } 1, 2;
for my $number (1 .. 20)
{
	$sessions[$_]->do("BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO debit VALUES ('a$number.$_'), ('b$number.$_')")
		for 0, 1;
	$_->do('COMMIT') for @sessions;
}
cmp_ok($pg->value('SELECT count(*) FROM htable_redo'), '<=', 17, 'later COMMITs delete the sent entries');
is($pg->value(q{SELECT count(*) FROM pg_logical_slot_get_binary_changes('s', NULL, NULL, 'proto_version', '1',}
	. q{ 'publication_names', 'everything') WHERE chr(get_byte(data, 0)) IN ('I', 'U', 'D')}), 0, 'none is published');

# ---- shared tables, and refusals ----

through_gate("BEGIN; INSERT INTO shared SELECT 's' || i, 1, CASE i WHEN 1 THEN 'cut here' END"
	. ' FROM generate_series(1, 10100) AS i', $committer = $pg->session);
is(commit_with(sub { cancel(@_); return }) . $pg->value(q{SELECT count(*) FROM large WHERE k > 's'}), 10_100,
	'a cancel does not halve the COMMIT of a shared table while HBase responds');

begin_transfer('', q{SELECT FROM shared WHERE k = 's2' FOR SHARE});
like(commit_with(\&cancel), $delayed, 'a row lock on a shared table does not halve a COMMIT');
is_finished_by('TABLE debit', '... which is finished like any other');
begin_transfer('', q{SELECT FROM shared WHERE k = 's2' FOR SHARE});
$t->htool(put($hbase{large}, 's2', 'cf', 'n', 2));
is(commit_with(sub { }) . ' ' . stored(), '40001 100 100 0 0', '... and the locked row is still checked');

begin_transfer();
$t->htool("read-only\t$hbase{debit}\ton");
is(commit_with(sub { }) . ' ' . stored(), 'HV000 100 100 0 0', 'a read-only table fails the COMMIT, and blocks nobody');

$pg->finish;
$t->finish;
done_testing;
