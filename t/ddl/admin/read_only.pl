# read_only.pl - with htable_fdw.read_only nothing changes HBase, and everything else works.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk ();
use HTableTest;
use Test::More;

my $t = HTableTest->begin('read_only');
my $db = $t->connect(PrintWarn => 0);
my ($table, $moved, $new) = map { $t->table($_) } qw(rows moved new);
$t->htool("create\t$table\ta");
HTableBulk::use_staging($db, 'hbase');
$db->do($_) for
	"CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n bigint OPTIONS (encoding 'binary')) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'a', truncatable 'on')",
	"INSERT INTO f VALUES ('a', 1)", 'CREATE TABLE l (k int PRIMARY KEY)', 'CREATE TABLE m (k int PRIMARY KEY, n int)',
	'INSERT INTO m VALUES (1, 1)', "SELECT htable_move('m', 'hbase', '$moved')";

sub refusal
{
	my ($sql, $session) = @_;
	$session //= $db;
	return 'done' if eval { $session->do($sql); $session->pg_putcopyend if $sql =~ /^COPY/; 1 };
	return $session->errstr =~ /"htable_fdw.read_only" is on/ ? $session->state : $session->errstr;
}

# ---- COMMIT ----

for my $mode (qw(transaction bulk))
{
	$db->do("SET htable_fdw.write_mode = '$mode'");
	my $insert = "INSERT INTO f VALUES ('b', 2)";
	is(refusal("BEGIN; $insert; SET LOCAL htable_fdw.read_only = on; COMMIT"), '25006',
		"COMMIT refuses what mode $mode has buffered");
	is(refusal("BEGIN; SAVEPOINT s; $insert; ROLLBACK TO s; SET LOCAL htable_fdw.read_only = on; COMMIT"),
		'done', '... unless that was rolled back');
}

# ---- statements ----

$db->do('SET htable_fdw.read_only = on');
my @writes = ("INSERT INTO f VALUES ('c', 3)",
	"INSERT INTO f VALUES ('a', 3) ON CONFLICT (k) DO UPDATE SET n = excluded.n", 'UPDATE f SET n = n * 2',
	"UPDATE f SET n = n + 1 WHERE k = 'a'", "UPDATE f SET n = 5 WHERE k = 'a'", 'DELETE FROM f');
for my $mode (qw(bulk through transaction))
{
	$db->do("SET htable_fdw.write_mode = '$mode'");
	is(refusal($_), '25006', "mode $mode refuses $_") for @writes, 'COPY f FROM STDIN';
}
is(refusal('TRUNCATE f'), '25006', 'TRUNCATE is refused');
is(refusal($_), 'done', "$_ works") for 'ANALYZE f', 'EXPLAIN ANALYZE TABLE f', 'TABLE f FOR UPDATE',
	'SELECT * FROM f, m FOR SHARE', 'ALTER TABLE m ADD d int NOT NULL DEFAULT 1', map { "EXPLAIN $_" } @writes;

# ---- functions ----

my %changes = (
	create_namespace => "'hbase', '$new'", drop_namespace => "'hbase', '$new'",
	create_table => qq{'hbase', '$new', '"a"'},
	drop_table => "'hbase', '$table', true", alter_family => qq{'hbase', '$table', 'add', '"b"'},
	split => "'hbase', '$table', 'm'", flush => "'hbase', '$table'", compact => "'hbase', '$table'",
	snapshot => "'f', '$new'", drop_snapshot => "'hbase', '$new'", move => "'l', 'hbase', '$new'",
	mirror => "'f', 'here'", commit_finish => '1', set_endpoint => "'hbase', '$table', 'multirow'",
	backup_end => '', backup_take_over => '');
my %reads = (
	(map { $_ => '' } qw(fdw_version fdw_options get_connections disconnect_all last_commit incomplete_commits
		stat_servers stat_servers_2_1 statement_counters mirrors mirror_errors moves backups backup_health)),
	(map { $_ => "'hbase'" } qw(disconnect list_snapshots list_tables servers)),
	(map { $_ => "'hbase', '$table'" } qw(describe regions)),
	defined_indexes => "'f'", unused_indexes => "(SELECT oid FROM pg_foreign_server WHERE srvname = 'hbase')",
	check_table => "'f'", key_ranges => "'f', 2", split_keys => '2', move_back => "'m'", defined_foreign_keys => '');

# Functions that do not change HBase and are not called here.  mirror_copies.pl calls those of mirrors.
my @local = qw(fdw_handler fdw_validator keep_cells stat_reset stat_servers_1_7 commit_attempts
	commit_rows commit_forget mirror_compare
	mirror_retry mirror_wait mirror_end refuse_change check_index_command check_foreign_key
	add_parent remove_parent parent_obstacles parent_statements log_moved_key guard_backup_table move_blocking_pids);

is_deeply([ sort @{ $db->selectcol_arrayref("SELECT DISTINCT substr(proname, 8) FROM pg_proc"
	. " WHERE starts_with(proname, 'htable_')") } ],
	[ sort(keys %changes, keys %reads, @local, qw(move_concurrently move_abandon backup restore in_batches
		load_new_files)) ],
	'every function of the extension is in one of these lists');
is(refusal("SELECT htable_$_($changes{$_})"), '25006', "htable_$_ is refused") for sort keys %changes;
is(refusal("CALL htable_move_concurrently($changes{move})"), '25006', 'htable_move_concurrently is refused');
is(refusal("CALL htable_$_()"), '25006', "htable_$_ is refused") for qw(backup restore);
$db->do(q{CREATE FOREIGN TABLE arrived (k text) SERVER staging OPTIONS (path 'absent/*.csv')});
is(refusal("CALL htable_$_"), '25006', "htable_$_ is refused")
	for q{in_batches('DELETE FROM f')}, q{load_new_files('INSERT INTO f TABLE arrived')};
like(refusal("CALL htable_move_abandon('l')"), qr/no unfinished move/, 'htable_move_abandon runs, as a copy needs it');
is(refusal("SELECT htable_$_($reads{$_})"), 'done', "htable_$_ works") for sort keys %reads;

# ---- other roles ----

$db->do($_) for 'DROP ROLE IF EXISTS tap_read_only', 'CREATE ROLE tap_read_only LOGIN',
	'GRANT ALL ON f TO tap_read_only', 'ALTER ROLE tap_read_only SET htable_fdw.read_only = on';
for my $options ('', '-c htable_fdw.read_only=off')
{
	local $ENV{PGOPTIONS} = $options;
	my $user = eval { $t->connect(user => 'tap_read_only') };
	like($user ? refusal('SET htable_fdw.read_only = off', $user) : $@, qr/permission denied to set parameter/,
		"a user cannot turn it off (options '$options')");
	is(refusal($writes[0], $user), '25006', '... and does not write') if $user;
}
$db->do('DROP OWNED BY tap_read_only; DROP ROLE tap_read_only');

is($db->selectrow_array('SELECT string_agg(f::text, NULL) FROM f'), '(a,1)', 'HBase is as it was');
is(refusal("RESET htable_fdw.read_only; $writes[0]"), 'done', 'the session writes again when the setting is off');

$t->finish;
done_testing();
