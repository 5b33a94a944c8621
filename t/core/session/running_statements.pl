# running_statements.pl - htable_stat_activity shows the load and the progress of each running statement, with its
# workers and its COMMIT, to those who may see its query.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableBulk ();
use HTableGate;
use HTableTest qw(wait_for);
use HTableUtils qw(plan_of);
use List::Util qw(all any uniq);
use Test::More;

plan skip_all => 'the proxy cannot read the RPCs of a secured cluster' if $ENV{HTABLE_KEYTABS};

# A COMMIT of WRITTEN_ROWS needs several batches.
use constant { ROWS => 3000, WRITTEN_ROWS => 25_000, WAIT_S => 60 };

# Waits until the viewer releases its lock.
use constant HOLD => 'pg_advisory_xact_lock_shared(1)';

my $t = HTableTest->begin('running_statements');
my ($db, $viewer) = ($t->connect, $t->connect);
my $gate = HTableGate->for_sandbox;
$t->make_server($db, 'gated', hosts => $gate->hosts);

sub declare
{
	my ($name, $server, $options) = @_;
	my $table = $t->table($name);
	$t->htool("create\t$table\tcf\t1\t4");
	return $db->do(qq{CREATE FOREIGN TABLE "${\ substr $name, 0, 20}" (id text OPTIONS (column ':key') COLLATE "C",}
		. " v text) SERVER $server OPTIONS (table_name '$table', family 'cf'" . ($options ? ", $options)" : ')'));
}

sub insert { my ($table, $rows) = @_; return "INSERT INTO $table SELECT n, 'v' FROM generate_series(1, $rows) n" }

# Returns the rows of a session's statement.  The tables are sorted, and lack the test's prefix.
sub shown
{
	my ($session, $onlooker) = @_;
	return @{ ($onlooker // $viewer)->selectall_arrayref(<<'SQL', { Slice => {} }, $session->{pg_pid}, $t->table('')) };
SELECT *, (SELECT string_agg(replace(name, $2, ''), ' ' ORDER BY name COLLATE "C") FROM unnest(tables) name) AS names
FROM htable_stat_activity WHERE pid = $1
SQL
}

# Runs SQL that contains HOLD, and returns what $look returns meanwhile; by default the statement's row.
sub while_held
{
	my ($sql, $session, $look) = @_;
	$session //= $db;
	$viewer->do('SELECT pg_advisory_lock(1)');
	$session->do($sql, { pg_async => PG_ASYNC });
	wait_for(WAIT_S, sub { $viewer->selectrow_array("SELECT pg_blocking_pids($session->{pg_pid}) <> '{}'") });
	my ($seen) = $look ? $look->() : shown($session);
	$viewer->do('SELECT pg_advisory_unlock(1)');
	$session->pg_result;
	return $seen;
}

sub counts { my ($row) = @_; return "@$row{qw(rows_examined rows_read rows_written rows_to_write)}" }

# Runs SQL through the gate, and returns the statement's row at each RPC of the watched methods.
sub at_each_rpc
{
	my ($sql) = @_;
	my @rows;
	my ($state, $error) = $gate->run($db, $sql, sub { push @rows, shown($db); return });
	die "$sql: $error\n" if $state;
	return @rows;
}

declare('one', 'hbase');
declare('two', 'hbase', q{parallel_workers '2'});
$db->do(insert($_, ROWS)) for qw(one two);
$db->do('ANALYZE one, two');
my $filtered = q{(SELECT count(*) FROM one WHERE v = 'none') AS one (n)};
my $whole = '(SELECT count(v) FROM two) AS two (n)';
my $both = 'SELECT ' . HOLD . ", one.n + two.n FROM $filtered, $whole";

subtest 'reads' => sub {
	my $row = while_held($both);
	is($row->{names}, 'one two', 'a statement shows all its tables');
	is(counts($row), join(' ', 2 * ROWS, ROWS, 0, 0), '... and the rows that it has examined and received');
	is("@$row{qw(datname query)}", "$t->{database} $both", '... and its database and text');
	is(scalar shown($db), 0, 'a finished statement does not show');
	is(while_held('SELECT ' . HOLD), undef, '... also while the session runs one that does not use HBase');
	is(counts(while_held($both)), counts($row), 'the next statement counts from zero');

	$db->do("BEGIN; SELECT FROM $whole");
	is(scalar shown($db), 0, 'a session that is idle in a transaction does not show');
	$db->do('ROLLBACK');

	$row = while_held("SELECT FROM $whole; SELECT " . HOLD . ", n FROM $filtered");
	is("$row->{names} $row->{rows_examined}", 'one ' . ROWS, 'the statements of a query string are kept apart');
	is(while_held("SELECT n FROM $whole; SELECT " . HOLD), undef, '... also from one that does not use HBase');
	is(while_held("DO 'BEGIN PERFORM n FROM $whole; PERFORM n FROM $whole; PERFORM " . HOLD . "; END'")->{rows_read},
		2 * ROWS, 'a statement includes those that it runs');
	is($viewer->selectrow_array('SELECT count(*) FROM htable_get_connections()'), 0, 'the view makes no RPC');
};

subtest 'parallel workers' => sub {
	my $session = $t->connect;
	$session->do("SET $_") for 'parallel_setup_cost = 0', 'parallel_tuple_cost = 0', 'min_parallel_table_scan_size = 0',
		'parallel_leader_participation = off';
	my $query = 'SELECT ' . HOLD . ", n FROM $whole";
	like(plan_of($session, $query), qr/Workers Launched: [1-9]/, 'a scan runs in workers');
	$db->do('SELECT htable_stat_reset()');
	my $row = while_held($query, $session);
	cmp_ok($row->{rows_read}, '>=', ROWS, 'their rows count for the leader');
	is($row->{rows_read}, $db->selectrow_array('SELECT sum(rows_read) FROM htable_stat_servers'), '... each once');
};

subtest 'privileges' => sub {
	my ($owner, $other, $monitor) = map {"$t->{database}_$_"} qw(owner other monitor);
	$db->do("DROP ROLE IF EXISTS $_; CREATE ROLE $_ LOGIN") for $owner, $other, $monitor;
	$db->do("GRANT pg_read_all_stats TO $monitor; GRANT SELECT ON one, two TO $owner;"
		. " CREATE USER MAPPING FOR $owner SERVER hbase");
	my $session = $t->connect(user => $owner);
	my $seen_by = sub {
		my $onlooker = $t->connect(user => $_[0]);
		return shown($session, $onlooker) . $onlooker->selectrow_array(
			"SELECT count(*) FROM htable_statement_counters() WHERE pid = $session->{pg_pid}");
	};
	is(while_held($both, $session, sub { join ' ', map { $seen_by->($_) } $owner, $monitor, $other }), '11 11 00',
		"only the session's role and members of pg_read_all_stats see a statement");
	$session->disconnect;
	$db->do("DROP OWNED BY $owner; DROP ROLE $owner, $other, $monitor");
};

subtest 'COMMIT' => sub {
	$gate->watch('Multi');
	for my $kind (qw(shared exclusive))
	{
		declare($kind, 'gated', $kind eq 'exclusive' ? q{exclusive 'true'} : undef);
		at_each_rpc('BEGIN; ' . insert($kind, WRITTEN_ROWS));
		my @rows = at_each_rpc('COMMIT');
		is(join(' ', uniq map { "$_->{names} " . ($_->{rows_written} + $_->{rows_to_write}) } @rows),
			"$kind " . WRITTEN_ROWS, "in the COMMIT of a $kind table, each row is either written or to be written");
		cmp_ok(scalar(uniq map { $_->{rows_written} } @rows), '>=', 3, '... and the written ones grow');
	}

	declare('indexed', 'gated', q{exclusive 'true'});
	at_each_rpc('CREATE INDEX ON indexed (v)');
	ok((any { $_->{rows_written} >= ROWS && $_->{rows_to_write} == ROWS } at_each_rpc(insert('indexed', ROWS))),
		'the entries of an index do not lessen the rows to write');

	my $update = q{UPDATE one SET v = 'w' WHERE id < '2'};
	my $changed = $db->selectrow_array(q{SELECT count(*) FROM one WHERE id < '2'});
	like(counts(while_held("DO \$\$ BEGIN $update; PERFORM " . HOLD . '; END $$')), qr/ 0 $changed\z/,
		'buffered rows are to be written');
	my $procedure = "$update; COMMIT; $update; PERFORM FROM two WHERE id = '1' FOR UPDATE; COMMIT; PERFORM " . HOLD;
	like(counts(while_held("DO \$\$ BEGIN $procedure; END \$\$")), qr/ ${\ (2 * $changed)} 0\z/,
		'a procedure counts over all its transactions');
};

subtest 'steps' => sub {
	HTableBulk::use_staging($db, 'gated');
	declare('loaded', 'gated', q{insert_mode 'upsert', write_mode 'bulk'});
	$gate->watch('BulkLoadHFile');
	my @rows = at_each_rpc(insert('loaded', ROWS));
	is($rows[0]{step}, 'handing over ' . $t->table('loaded'), 'a bulk load shows its step');
	ok((all { $_->{step_done} < $_->{step_total} && $_->{rows_to_write} == ROWS } @rows), '... and what is left');

	my $load = 'DO $$ BEGIN ' . insert('loaded', ROWS) . '; COMMIT; PERFORM ' . HOLD . '; END $$';
	$db->do(q{ALTER SERVER gated OPTIONS (DROP hosts)});
	my $row = while_held($load);
	like(counts($row), qr/ ${\ ROWS} 0\z/, 'its rows count as written');
	is($row->{step}, undef, '... and its step ends with it');

	$db->do('CREATE FUNCTION held(i int) RETURNS boolean LANGUAGE plpgsql AS'
		. " 'BEGIN PERFORM ${\ HOLD} WHERE i = 2500; RETURN true; END'");
	$db->do('CREATE DOMAIN held AS int CHECK (held(VALUE)); CREATE TABLE moved (i int PRIMARY KEY, v held);'
		. ' INSERT INTO moved SELECT i, i FROM generate_series(1, 3000) i');
	$db->do("SELECT htable_move('moved', 'hbase', '" . $t->table('moved') . q{')});
	$row = while_held(q{SELECT htable_move_back('moved')});
	is("@$row{qw(step step_done)}", 'reading from HBase 2000', 'a move shows its step');
};

subtest 'more tables than there is room for' => sub {
	my @names = map { "long$_" . 'x' x 200 } 10 .. 24;
	declare($_, 'hbase') for @names;
	my $union = join ' UNION ALL ', map { 'TABLE ' . substr $_, 0, 20 } @names;
	like(while_held('SELECT ' . HOLD . ", count(*) FROM ($union) AS u")->{names}, qr/\A[.]{3}( long\d+x{200}){13}\z/,
		'the list says that it is incomplete');
};

$_->disconnect for $db, $viewer;
$t->finish;
done_testing();
