# self_finishing.pl - before ALTER EXTENSION UPDATE, a crashed COMMIT to exclusive tables is finished from the
# journal before anybody uses them; others stay for the operator.
#
# Each transaction takes an amount from table "debit" and adds it to "credit".
# The second write passes a proxy, where the COMMIT is cut.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(messages_of put);
use Test::More;

my $t = HTableTest->begin('self_finishing', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off',
	max_prepared_transactions => 1);
$pg->run('DROP EXTENSION htable_fdw', q{CREATE EXTENSION htable_fdw VERSION '1.5'});
my $gate = HTableGate->for_sandbox;
my %hbase = map { $_ => $t->table($_) } qw(debit credit);
$gate->watch(qw(Multi Mutate));
$t->htool(map { "create\t$_\tcf" } values %hbase);
$t->make_server($pg->db, 'direct', write_mode => 'transaction');
$t->make_server($pg->db, 'gated', write_mode => 'transaction', hosts => $gate->hosts);

sub declare
{
	my ($db, $name, $table, $server, $is_exclusive) = @_;
	return $db->do(qq{CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE "C", n int, note text)}
		. qq{ SERVER $server}
		. " OPTIONS (table_name '$hbase{$table}', family 'cf', row_marker 'cf:_', exclusive '$is_exclusive')");
}
declare($pg->db, @$_) for [qw(debit debit direct on)], [qw(credit credit gated on)],
	[qw(shared_credit credit gated off)];
$pg->run('CREATE TABLE audit (n int)', 'CREATE SEQUENCE ids', 'CREATE DATABASE neighbor', 'CREATE ROLE reader',
	'CREATE USER MAPPING FOR reader SERVER direct', 'GRANT SELECT ON debit TO reader',
	'CREATE TABLE parent (LIKE debit) PARTITION BY LIST (k)',
	q{CREATE TABLE here PARTITION OF parent FOR VALUES IN ('here')},
	q{CREATE FUNCTION nested() RETURNS bigint PARALLEL SAFE STABLE}
		. q{ LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT count(*) FROM debit); END'});
$pg->run('CREATE EXTENSION postgres_fdw',
	"CREATE SERVER own FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '$pg->{home}', port '5432', dbname 'app')",
	'CREATE USER MAPPING FOR postgres SERVER own',
	"CREATE FOREIGN TABLE remote (n int) SERVER own OPTIONS (table_name 'audit')");
declare($pg->db, qw(part debit direct on));
$pg->run('ALTER TABLE parent ATTACH PARTITION part DEFAULT');
$pg->session('neighbor')->do('CREATE EXTENSION htable_fdw');
$t->make_server($pg->session('neighbor'), 'hbase', quorum => "$ENV{HTABLE_QUORUM},$ENV{HTABLE_QUORUM}");
declare($pg->session('neighbor'), qw(theirs credit hbase off));

my $round = 0;
sub entries { return $pg->value('SELECT count(*) FROM htable_incomplete_commits') }
sub through_gate { my ($sql, $db) = @_; return join ' ', $gate->run($db // $pg->db, $sql, sub { }) }

# Returns this round's values in both tables, as HBase's Java client reads them.
sub stored
{
	return join ' ',
		map { (map { /^$round\tcf\tn\t.*\t(.*)$/ } $t->htool("dump\t$hbase{$_}"))[0] // '-' } qw(debit credit);
}

# Runs a transaction that moves an amount between two tables and runs the SQL $more, and kills its session before
# COMMIT's write to the second table reaches HBase.
sub cut
{
	my ($more, %how) = @_;
	my ($db, $ended) = $pg->session;
	my $pid = $db->{pg_pid};
	my $end = $how{end} // sub { $pg->crash($pid) };
	$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
	$round++;
	$t->htool(map { put($_, $round, 'cf', 'n', 100) } values %hbase);
	my $failure = through_gate("BEGIN; UPDATE debit SET n = n - 1 WHERE k = '$round';"
			. " UPDATE @{[ $how{table} // 'credit' ]} SET n = n + 1, note = 'cut here' WHERE k = '$round'; $more", $db);
	die "$failure\n" if $failure ne ' ';
	$gate->run($db, 'COMMIT', sub {
		return if $_[3] !~ /cut here/;
		$end->($pid) if !$ended++;
		return $how{lost} // 'request';
	});
	return $ended || die "the COMMIT was not cut\n";
}

# ---- which statements finish the COMMIT ----

cut('');
is(entries() . ' ' . stored(), '1 99 100', 'a crash leaves half of a transfer');
my $id = $pg->value('SELECT id FROM htable_incomplete_commits');
is(through_gate('EXPLAIN TABLE debit') . entries(), ' 1', 'EXPLAIN does not finish it');
is(through_gate('BEGIN READ ONLY; SET LOCAL ROLE reader; TABLE debit') . stored(), ' 99 101',
	'the first reader of either table does, even with no privilege on the other');
is(messages_of($pg->db, "PREPARE TRANSACTION 'reader'") . messages_of($pg->db, "ROLLBACK PREPARED 'reader'"),
	'', '... and has not written anything itself');
is(entries(), 0, '... and the entry leaves the view');
like($pg->refusal("SELECT htable_commit_forget($id)"), qr/^55000 .*has finished itself/,
	'... so that it is too late to forget and repeat it');
like($pg->logged, qr/commit (\d+) in database \d+ is incomplete.*will finish it.*commit \1 was finished automatically/s,
	'... and the log says so');

my $parallel = $pg->db->{pg_server_version} < 160000 ? 'force_parallel_mode' : 'debug_parallel_query';
for ([ 'a writer', q{UPDATE credit SET n = n + 10 WHERE k = '#'}, '99 111' ],
	[ 'a writer in mode through',
		q{SET LOCAL htable_fdw.write_mode = through; UPDATE shared_credit SET n = n + 10 WHERE k = '#'}, '99 111' ],
	[ 'ANALYZE', 'ANALYZE debit', '99 101' ],
	[ 'a data check', q{SELECT htable_check_table('debit')}, '99 101' ],
	[ 'the verification of a constraint', 'BEGIN; ALTER TABLE debit ADD CHECK (n > 0); ROLLBACK', '99 101' ],
	[ 'a parallel worker', "SET LOCAL $parallel = on; SELECT nested()", '99 101' ],
	[ 'another database with another spelling of quorum', q{UPDATE theirs SET n = n + 10 WHERE k = '#'},
		'99 111', 'neighbor' ])
{
	my ($who, $sql, $wanted, $database) = @$_;
	cut('');
	is(through_gate($sql =~ s/#/$round/r, $pg->session($database)) . stored() . ' ' . entries(), " $wanted 0",
		"$who finishes it first");
}

cut('', lost => 'answer', end => sub { $pg->crash('postmaster') });
is(through_gate('TABLE debit') . stored() . ' ' . entries(), ' 99 101 0', "the postmaster's death counts as a crash");

cut(q{INSERT INTO credit VALUES ('new', 1)});
through_gate('TABLE debit');
cut(q{UPDATE credit SET k = 'moved' WHERE k = 'new'; DELETE FROM credit WHERE k = '1';}
	. q{ UPDATE credit SET note = NULL WHERE k = '2'});
is(through_gate(q{SELECT set_config('test.rows', string_agg(c::text, ' ' ORDER BY k), false) FROM credit c}
	. q{ WHERE k IN ('1', '2', 'new', 'moved')})
	. $pg->value('SHOW test.rows'), ' (2,111,) (moved,1,)', 'inserted, moved, deleted and nulled rows are finished');

cut(q{SET LOCAL htable_fdw.pending_memory = '64kB'; SAVEPOINT s;
	INSERT INTO debit SELECT 'gone' || i FROM generate_series(1, 10000) i;
	SAVEPOINT t; UPDATE debit SET n = 1 WHERE k = 'gone1'; ROLLBACK TO s});
is(through_gate('TABLE debit') . stored(), ' 99 101',
	'rows that were rolled back do not make a COMMIT too large for that');

# ---- what counts as a local change ----

my $draw = q{SELECT count(nextval('ids')) FROM generate_series(1, 40)};
cut(qq{$draw; INSERT INTO parent VALUES ('id' || nextval('ids')); SELECT FROM debit WHERE k = 'none' FOR UPDATE;}
	. qq{ COPY parent (k) FROM PROGRAM 'echo copied'});
is(through_gate('TABLE debit') . stored() . ' ' . entries(), ' 99 101 0', 'drawing from a sequence is no local change');

for ([ 'a local row', 'INSERT INTO audit VALUES (1)' ],
	[ 'a row of a local partition', q{INSERT INTO parent VALUES ('here'), ('there')} ],
	[ 'a local row in WITH', q{WITH a AS (INSERT INTO audit VALUES (1)) DELETE FROM debit WHERE k = 'none'} ],
	[ 'DDL', q{COMMENT ON TABLE audit IS 'changed'} ],
	[ 'a large object', q{UPDATE debit SET note = lo_create(0) WHERE k = '1'} ],
	[ 'a logical message', q{SELECT pg_logical_emit_message(true, 'outbox', 'paid')} ],
	[ 'a row of postgres_fdw', 'INSERT INTO remote VALUES (1)' ])
{
	cut($_->[1]);
	is(through_gate('TABLE debit') . stored() . ' ' . entries(), ' 99 100 1', "a transaction with $_->[0] stays");
}

# ---- other journal entries that are not finished automatically ----

cut('', table => 'shared_credit');
is(through_gate('TABLE debit') . stored() . ' ' . entries(), ' 99 100 1',
	'so does one with a table that is not exclusive');
cut('', end => sub { $pg->run("SELECT pg_terminate_backend($_[0], 60000)") });
$pg->crash($pg->db->{pg_pid});
is(through_gate('TABLE debit') . stored() . ' ' . entries(), ' 99 100 1',
	'... and one whose session was terminated, after which others have gone on');

cut('');
$t->htool(put($hbase{credit}, $round, 'cf', 'n', 7));
my $warnings = '';
{
	local $SIG{__WARN__} = sub { $warnings .= shift };
	local $pg->db->{PrintWarn} = 1;
	through_gate('TABLE debit') for 1, 2;
}
is(stored() . ' ' . entries() . ' ' . (() = $warnings =~ /could not finish incomplete commit/g), '99 7 1 1',
	"another program's later value stays, with one warning");

# ---- servers that finish nothing ----

cut('');
# PostgreSQL can hang if a fast shutdown meets the start of crash recovery.
$pg->db;
$pg->stop;
my $copy = $pg->sibling("cp -a $pg->{home}/data data");
$copy->start;
is(through_gate('TABLE debit', $copy->db) . stored(), ' 99 100', 'a copy of the data directory finishes nothing');
$copy->finish;
$pg->start;
like(messages_of($pg->db, 'SET htable_fdw.read_only = on; TABLE debit') . stored(),
	qr/may lack rows of incomplete commit.*99 100$/s, 'a read-only session warns instead');
is(through_gate('SET htable_fdw.read_only = off; TABLE debit') . stored(), ' 99 101',
	'... and finishes it once it may write');

# ---- HBase fails ----

cut('');
$pg->run('ALTER EXTENSION htable_fdw UPDATE');
$t->htool("drop\t$hbase{credit}");
like(through_gate('TABLE debit'), qr/htable_commit_forget\(\d+\).*which a crash has interrupted/s,
	'if HBase fails, so does the statement')
	for 1, 2;
like(through_gate('TABLE theirs', $pg->session('neighbor')), qr/^55000 .*could not finish incomplete commit/s,
	'... also in another database');
$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
is(through_gate('TABLE debit'), ' ', '... until the entry is forgotten');

$pg->finish;
$t->finish;
done_testing;
