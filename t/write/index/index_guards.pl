# index_guards.pl - no DDL and no other foreign table leaves an index incomplete, and commands find the right index.
#
# The table is in cells and has no mvcc, since either default would refuse the other writers by itself.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(value);
use HTableTest qw(messages_of wait_for);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('index_guards');
my ($db, $other) = map { $t->connect } 1, 2;
my %hbase = map { $_ => $t->table($_) } qw(member successor);
my ($owner, $stranger) = map {"tap_index_guards_$_"} qw(owner stranger);
my $restoring = q{SET LOCAL check_function_bodies = off; SELECT set_config('search_path', '', true)};

$_->do(q{SET client_min_messages = warning}) for $db, $other;
$t->make_server($db, 'second', HTableTest::other_address());
$db->do("DROP ROLE IF EXISTS $_; CREATE ROLE $_; GRANT USAGE ON FOREIGN SERVER hbase TO $_;"
	. " CREATE USER MAPPING FOR $_ SERVER hbase") for $owner, $stranger;
$db->do(<<"SQL");
ALTER SERVER hbase OPTIONS (move_layout 'cells', mvcc 'off');
CREATE SCHEMA own AUTHORIZATION $stranger;
CREATE TABLE member (id int PRIMARY KEY, "eMail" text CONSTRAINT by_mail UNIQUE, n int);
CREATE INDEX by_n ON member (n);
INSERT INTO member SELECT i, 'm' || i, i FROM generate_series(1, 2000) i;
SELECT htable_move('member', 'hbase', '$hbase{member}');
ANALYZE member
SQL

sub missing_entries { return value($db, q{SELECT sum(bad) FROM htable_check_table('member')}) }
sub tables_with { return outcome($db, "SELECT foreign_table::text FROM htable_indexes WHERE index_name = '$_[0]'") }

sub index_definitions
{
	return value($db, q{SELECT quote_literal(option_value) FROM pg_foreign_table,}
		. q{ pg_options_to_table(ftoptions) WHERE option_name = 'index_definitions'});
}

# Returns the statement that declares another foreign table on the rows of "member".
sub declaration
{
	my ($name, $server, @options) = @_;
	return qq{CREATE FOREIGN TABLE $name (id int, "eMail" text, n int) SERVER $server OPTIONS (} . join(', ',
		"table_name '$hbase{member}', family 'd', key 'id', encoding 'postgres', row_marker 'd:_'", @options) . ')';
}

# Returns the SQLSTATE of a statement that waits until the first session has committed.
sub after_waiting_for
{
	my ($first, $second) = @_;
	$db->do("BEGIN; $first");
	$other->do($second, { pg_async => PG_ASYNC });
	wait_for(60, sub { value($db, "SELECT cardinality(pg_blocking_pids($other->{pg_pid}))") });
	$db->do('COMMIT');
	return eval { $other->pg_result; 1 } ? '' : $other->state;
}

# ---- other foreign tables ----

$db->do(declaration('twin', 'second'));
is(value($db, 'SELECT count(*) FROM twin'), 2000, 'a table of a second server can be read');
is(state_of($db, "SET LOCAL htable_fdw.write_mode = transaction; SELECT FROM $_ WHERE id = 1 FOR UPDATE"), '',
	"a row of $_ can be locked") for qw(member twin);
is(state_of($db, "SET LOCAL htable_fdw.write_mode = '$_'; INSERT INTO twin VALUES (-1)"), '0A000',
	"a second server cannot write in mode $_") for qw(through transaction bulk);
is(state_of($db, qq{SELECT htable_alter_family('second', '$hbase{member}', 'alter', 'd', '{"TTL": 60}')}), '0A000',
	'... nor set a TTL');
my $restore = "$restoring; " . declaration('public.member', 'hbase', 'index_definitions ' . index_definitions());
$db->do("BEGIN; DROP FOREIGN TABLE member; INSERT INTO twin VALUES (-1, 'm1'); $restore");
like(messages_of($db, 'COMMIT') . $db->state, qr/cannot bypass the indexes.*0A000$/s,
	'COMMIT refuses its changes that precede a restore of the indexes');
my $drop = 'DROP INDEX by_n; ALTER TABLE member DROP CONSTRAINT by_mail';
my $create = 'CREATE INDEX by_n ON member (n); ALTER TABLE member ADD CONSTRAINT by_mail UNIQUE ("eMail")';
$db->do($drop);
is(state_of($db, "INSERT INTO twin VALUES (-1, 'm1'); $create"), '55006', 'a build cannot follow its changes');
$db->do($_) for 'DROP FOREIGN TABLE twin', "BEGIN; $create";
$other->do(declaration('twin', 'second') . '; INSERT INTO twin VALUES (-1)');
is(state_of($db, 'COMMIT'), '0A000', 'a build fails if a writer has been declared meanwhile');
is(after_waiting_for('INSERT INTO twin VALUES (-2)', $create) . missing_entries(), 0, 'a build waits for its writes');
$db->do($drop);
is(after_waiting_for('SET LOCAL htable_fdw.write_mode = through; INSERT INTO twin VALUES (-6)', $create)
	. missing_entries(), 0, '... also in mode through');

my $definitions = index_definitions();
$db->do('DROP FOREIGN TABLE twin');
for ([ copied => $definitions ], [ invented => $definitions =~ s/"id": "\K\w{8}/00000000/gr ])
{
	my ($kind, $forged) = @$_;
	$db->do("SET LOCAL ROLE $stranger; $restoring; " . declaration('own.forged', 'hbase', "index_definitions $forged"));
	# The catalog now lists the real table after the other.
	$db->do(q{ALTER TABLE member OPTIONS (ADD truncatable 'off'); ALTER TABLE member OPTIONS (DROP truncatable)});
	is(state_of($db, "INSERT INTO member VALUES (-10 - length('$kind'), '$kind', 1)") . missing_entries(), 0,
		"another role's $kind definitions neither stop a write nor replace the indexes");
	is(state_of($db, 'BEGIN; DROP FOREIGN TABLE member; ' . declaration('member', 'hbase') . '; ROLLBACK'), '',
		'... nor stop a declaration') if $kind eq 'invented';
	$db->do($_) for "$restoring; ALTER FOREIGN TABLE own.forged OPTIONS (updatable 'off')", 'REINDEX TABLE member';
	is(state_of($db, 'UPDATE member SET n = n + 1 WHERE id = 2; ANALYZE own.forged') . missing_entries(), 0,
		'... nor a write after REINDEX');
	$db->do('DROP FOREIGN TABLE own.forged');
}

# ---- DDL ----

$db->do('ALTER TABLE member ADD rank int NOT NULL DEFAULT 0; CREATE INDEX by_rank ON member (rank)');
$db->do('UPDATE member SET rank = rank; ALTER TABLE member ALTER rank DROP NOT NULL;'
	. ' UPDATE member SET rank = NULL WHERE id = 1');
is(missing_entries(), 0, 'DROP NOT NULL between two writes loses no entry');
$db->do('ALTER TABLE member DROP rank');

# These writes are buffered although their table has mode through.
my $redeclare = 'DROP FOREIGN TABLE member; ' . declaration('member', 'hbase', q{write_mode 'through'})
	. '; INSERT INTO member VALUES (-3)';
for ([ ROLLBACK => "$redeclare; ROLLBACK" ], [ 'ROLLBACK TO' => "SAVEPOINT s; $redeclare; ROLLBACK TO s; COMMIT" ])
{
	my $fresh = $t->connect;
	$fresh->do("BEGIN; $_->[1]");
	$fresh->disconnect;
	is(missing_entries() . value($db, 'SELECT count(*) FROM member WHERE id = -3'), '00',
		"$_->[0] undoes the writes that follow DROP FOREIGN TABLE");
}
like(messages_of($db, qq{BEGIN; DROP FOREIGN TABLE member;
	SELECT htable_alter_family('hbase', '$hbase{member}', 'alter', 'd', '{"TTL": 1000000}'); ROLLBACK}),
	qr/WARNING.*ROLLBACK would restore indexes.*REINDEX/s, 'a change that it cannot undo gives a warning');
$db->do(qq{SELECT htable_alter_family('hbase', '$hbase{member}', 'alter', 'd', '{"TTL": 2147483647}')});

# REINDEX leaves an index's table in place if this database has not created it.
my $old_table = value($db, q{SELECT table_name FROM htable_indexes WHERE index_name = 'by_n'});
$t->htool("drop\t$old_table", "create\t$old_table\ti");
$other->do('SET plan_cache_mode = force_generic_plan; PREPARE find (int) AS SELECT id FROM member WHERE n = $1; BEGIN');
like(plan_of($other, 'EXECUTE find (-4)'), qr/found by index by_n/, 'an open transaction has a plan with an index');
$db->do($_) for 'REINDEX INDEX by_n', 'INSERT INTO member VALUES (-4, NULL, -4)';
is(outcome($other, 'EXECUTE find (-4)'), -4, '... and finds a row that follows REINDEX');
$other->do('COMMIT');
$t->htool("drop\t$old_table");

# ---- names ----

$db->do('CREATE TABLE successor (id int PRIMARY KEY, n int); CREATE INDEX by_n ON successor (n);'
	. ' CREATE INDEX ON successor (n)');
like(messages_of($db, q{COMMENT ON INDEX by_n IS 'local'}), qr/WARNING.*applies to relation "by_n"/,
	'a command warns if a local index hides another');
$db->do('SET client_min_messages = notice');
like(messages_of($db, "SELECT htable_move('successor', 'hbase', '$hbase{successor}')"),
	qr/^(?!.*WARNING).*"by_n" is taken, so the index is named "successor_n_idx1"/s,
	'a move gives an index whose name is taken one that no other has');
$db->do('DROP INDEX successor_n_idx1; ALTER TABLE successor SET SCHEMA own;'
	. ' ALTER INDEX own.successor_n_idx RENAME TO by_n');
like(messages_of($db, 'ALTER TABLE own.successor SET SCHEMA public'), qr/named "successor_n_idx"/,
	'so does SET SCHEMA');
$db->do(q{SET client_min_messages = warning; UPDATE pg_foreign_table SET ftoptions =}
	. q{ replace(ftoptions::text, 'successor_n_idx', 'by_n')::text[] WHERE ftrelid = 'successor'::regclass});
is(state_of($db, $_), '42P09', "a name that two tables have is refused: $_")
	for 'DROP INDEX by_n', 'REINDEX INDEX by_n';
$db->do('ALTER TABLE successor SET SCHEMA public');
is(tables_with('by_n'), 'member', 'the hint resolves that');
is(after_waiting_for('CREATE INDEX raced ON successor (n)', 'CREATE INDEX raced ON member (n)'), '42P07',
	'two transactions cannot take one name');

my $swap = 'ALTER TABLE member RENAME TO x; ALTER TABLE successor RENAME TO member; ALTER TABLE x RENAME TO successor';
is(after_waiting_for($swap, 'CREATE INDEX late ON member (n)') . tables_with('late'), 'member',
	'CREATE INDEX follows the name of its table');
is(after_waiting_for($swap, 'ALTER TABLE successor ADD CONSTRAINT later UNIQUE (n)') . tables_with('later'),
	'successor', 'so does ADD CONSTRAINT');
is(after_waiting_for('ALTER INDEX late RENAME TO kept; CREATE INDEX late ON member (n)', 'DROP INDEX late')
	. tables_with('late') . tables_with('kept'), 'successor', 'DROP INDEX follows the name of its index');
is(after_waiting_for('DROP FOREIGN TABLE successor; CREATE TABLE successor (n int)',
	'CREATE INDEX local ON successor (n)') . value($db, q{SELECT 'local'::regclass}), 'local',
	'a local table that takes the name gets a local index');
$other->do('BEGIN; SELECT FROM member LIMIT 0');
$db->do('ALTER INDEX by_n RENAME TO renamed');
is(state_of($other, 'ALTER INDEX renamed RENAME TO by_n; COMMIT'), '', 'an open transaction sees a new name');

# ---- privileges ----

$db->do(qq{ALTER TABLE member OWNER TO $owner; GRANT INSERT, SELECT (id) ON member TO $stranger});
my $duplicate = "SET LOCAL ROLE $stranger; INSERT INTO member VALUES (-5, 'm1')";
like(messages_of($db, $duplicate) . $db->state, qr/^(?!.*\(m1\)).*23505$/s, 'a duplicate in a quoted column is hidden');
$db->do(qq{GRANT SELECT ("eMail") ON member TO $stranger});
like(messages_of($db, $duplicate), qr/Key \("eMail"\)=\(m1\)/, '... unless the role may read that column');
$db->do("ALTER TABLE member SET SCHEMA own; GRANT USAGE ON SCHEMA own TO $owner");
for (   [ $owner, 'ALTER TABLE own.member RENAME CONSTRAINT by_mail TO by_address', '' ],
	[ $owner, 'ALTER INDEX own.by_n RENAME TO other', '42501' ],
	[ $stranger, 'ALTER TABLE own.member DROP CONSTRAINT by_address', '42501' ],
	[ $stranger, q{COMMENT ON INDEX own.by_n IS 'x'}, '42501' ], [ $stranger, 'DROP INDEX own.by_n', '' ])
{
	my ($role, $sql, $state) = @$_;
	is(state_of($db, "SET LOCAL ROLE $role; $sql"), $state,
		($role eq $owner ? "the table's" : "the schema's") . ' owner ' . ($state ? 'may not' : 'may') . " $sql");
}
$db->do("GRANT EXECUTE ON FUNCTION htable_move TO $stranger");
my $reindex = "SET LOCAL ROLE $stranger; REINDEX INDEX own.by_address";
is(state_of($db, $reindex), '42501', 'REINDEX needs a privilege on the table');
is(state_of($db, "GRANT MAINTAIN ON own.member TO $stranger; $reindex"), '', '... and MAINTAIN suffices')
	if $db->{pg_server_version} >= 170_000;

$db->do('ALTER TABLE own.member SET SCHEMA public');
is(state_of($db, $redeclare) . value($db, 'SELECT count(*) FROM member WHERE id = -3'), 1,
	'COMMIT writes the rows that follow DROP FOREIGN TABLE');

$db->do("DROP OWNED BY $_ CASCADE; DROP ROLE $_") for $owner, $stranger;
$_->disconnect for $db, $other;
done_testing();
