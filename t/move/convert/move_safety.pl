# move_safety.pl - a move tells what it costs and how to remove its obstacles,
# and a move back risks neither rows nor privileges.
use strict;
use warnings;

use Cwd qw(abs_path);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of value);
use HTableTest qw(messages_of);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('move_safety');
my ($db, $other) = map { $t->connect } 1 .. 2;
my %hbase = map { $_ => $t->table($_) } qw(cold indexed);
my @messages;
local $SIG{__WARN__} = sub { push @messages, @_ };
$db->{PrintWarn} = 1;

sub move
{
	my ($name, $more) = @_;
	return "SELECT htable_move('$name', 'hbase', '$hbase{$name}'" . ($more ? ", $more)" : ')');
}

sub said { my ($sql) = @_; @messages = (); $db->do($sql); return "@messages" }

# Returns the SQLSTATE of statements, and rolls them back.
sub trial
{
	my ($sql) = @_;
	my $state = state_of($db, "BEGIN; $sql");
	note $db->errstr if $state;
	$db->do('ROLLBACK');
	return $state;
}

my ($owner, $member, $admin) = map { "$t->{database}_$_" } qw(owner member admin);
$db->do('CREATE COLLATION other_order FROM ' . ($t->has_icu ? '"und-x-icu"' : '"C.utf8"'));
$db->do(<<"SQL");
DROP ROLE IF EXISTS $owner, $member, $admin;
CREATE ROLE $owner; CREATE ROLE $member IN ROLE $owner; CREATE ROLE $admin SUPERUSER;
GRANT USAGE ON FOREIGN SERVER hbase TO $owner;
CREATE USER MAPPING FOR $owner SERVER hbase;
CREATE FUNCTION tell(text) RETURNS bool IMMUTABLE LANGUAGE plpgsql
  AS 'BEGIN RAISE WARNING ''runs as %'', current_user; RETURN true; END';
CREATE DOMAIN tag AS text CHECK (tell(VALUE));
CREATE TABLE event (gone int, id text COLLATE other_order, tags tag[]) PARTITION BY RANGE (id);
ALTER TABLE event DROP gone;
CREATE INDEX by_tag ON event (id) WHERE tags @> '{a}' AND tell('index');
CREATE TABLE cold PARTITION OF event (PRIMARY KEY (id), CHECK (tell('check'))) FOR VALUES FROM ('a') TO ('n');
INSERT INTO event VALUES ('b', '{a}');
ALTER TABLE cold OWNER TO $owner;
GRANT SELECT ON event TO pg_monitor;
SQL

# ---- what a move tells ----

my $move = move('cold', 'drop_indexes => true');
is(state_of($db, $move), '55000', 'a move is refused while roles could no longer use the table');
my ($remedy) = $db->errstr =~ /HINT: .*(CREATE USER MAPPING [^;]*);/;
like($db->errstr, qr/user mapping.*pg_monitor.*$member/s, '... such as readers of the parent and members of a group');
unlike($db->errstr, qr/$admin/, '... but not a superuser without privileges of its own');
is(trial("$remedy; $move"), '', "the hint's user mapping is enough");
$db->do("CREATE USER MAPPING FOR $_ SERVER hbase") for 'pg_monitor', $member;
my $said = said($move);
unlike($said, qr/user mapping/, '... and so is one for each of them');
like($said, qr/sort key column "id" .* collation/, 'a move tells that a text key loses its order') if $t->has_icu;

my $restore = q{BEGIN; ALTER TABLE event DETACH PARTITION cold; SELECT set_config('search_path', '', true);}
	. q{ SET LOCAL check_function_bodies = off; %s;}
	. q{ALTER TABLE public.event ATTACH PARTITION public.cold FOR VALUES FROM ('a') TO ('n'); ROLLBACK};
like(value($db, 'SELECT ftoptions::text FROM pg_foreign_table'), qr/locale/, 'the locale is recorded');
unlike(said(sprintf $restore, q{}), qr/may violate/, 'a restore in the same locale trusts the bound');
like(said(sprintf $restore, q{ALTER TABLE public.cold OPTIONS (SET local_definition '{"locale": "LATIN1 sv_SE"}')}),
	qr/may violate/, '... and one in another warns');

# ---- the move back ----

my $back = q{SELECT htable_move_back('cold')};
for my $change ('ALTER TABLE cold ALTER id DROP NOT NULL',
	'ALTER TABLE cold ALTER id DROP NOT NULL, OPTIONS (DROP local_definition)', "ALTER TABLE event OWNER TO $owner")
{
	$db->do("BEGIN; $change");
	my %roles = map { $_ => 1 } said($back) =~ /runs as (\w+)/g;
	is(join(q{ }, keys %roles), $owner, "only the owner runs the table's functions after $change");
	is(value($db, q{SELECT count(*) FROM pg_partition_tree('by_tag')}), 2, '... and the index is attached');
	$db->do('ROLLBACK');
}

$t->make_server($db, 'second');
$db->do("CREATE FOREIGN TABLE raw (k text) SERVER second"
	. " OPTIONS (table_name 'default:$hbase{cold}', family 'd', key 'k', truncatable 'true', write_mode 'through')");
my $drop = "SELECT htable_drop_table('second', 'default:$hbase{cold}', true)";
is(trial("SAVEPOINT s; $back; RELEASE s; $_"), '55006', "an uncommitted move back refuses $_")
	for $drop, 'TRUNCATE raw', 'DELETE FROM raw',
	qq{SELECT htable_alter_family('hbase', '$hbase{cold}', 'alter', 'd', '{"TTL": 1}')};
is(trial("SAVEPOINT s; $back; ROLLBACK TO s; DELETE FROM raw WHERE k = 'none'"), q{}, '... unless it was rolled back');
$db->do("BEGIN; $back");
is(state_of($other, $drop), '55006', 'nor may another session drop the HBase table');
$db->do('COMMIT');
is(state_of($db, $drop) . value($db, 'SELECT id FROM cold'), 'b', 'after COMMIT it can be dropped');
$db->do("DROP TABLE event; DROP OWNED BY $owner, $member; DROP ROLE $owner, $member, $admin");

my $example = abs_path("$FindBin::RealBin/../../../examples/snapshot");
is(trial(<<"SQL"), '55006', 'a snapshot is protected likewise');
CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$example');
CREATE FOREIGN TABLE people (id text, nama text) SERVER files OPTIONS (key 'id', family 'cf', snapshot 'monday');
SELECT htable_move_back('people'); SELECT htable_drop_snapshot('hbase', 'monday')
SQL

# ---- unique indexes ----

$db->do(q{CREATE TYPE kind AS ENUM ('a'); CREATE TABLE indexed (a int NOT NULL, b kind NOT NULL)});
is(trial("CREATE UNIQUE INDEX ON indexed $_; " . move('indexed', q{'{a,b}', drop_indexes => true})), '0A000',
	"the row key does not replace an index $_")
	for '(a, a)', '(a, b) WHERE a > 0', '(abs(a), b)', '(a) INCLUDE (b)';
$db->do('CREATE UNIQUE INDEX once ON indexed (b DESC, a NULLS FIRST) NULLS NOT DISTINCT WITH (fillfactor = 70);'
	. ' ALTER TABLE indexed REPLICA IDENTITY USING INDEX once');
state_of($db, "SELECT htable_move('indexed', 'hbase', '$hbase{indexed}')");
like($db->errstr, qr/key => '\{b,a\}'(?!.*DROP)/s, 'a unique index that could be the key is proposed, and not dropped');
my $before = dump_of($t);
$db->do(move('indexed', q{'{a,b}'}));
is(trial('CREATE TABLE p (LIKE indexed) PARTITION BY HASH (b);'
	. ' ALTER TABLE p ATTACH PARTITION indexed FOR VALUES WITH (modulus 1, remainder 0)'),
	'0A000', 'a moved table does not become a hash partition on an enum');
$db->do(q{SELECT htable_move_back('indexed')});
is_deeply(dump_of($t), $before, 'a unique index on the columns of the row key returns with the move back');

# ---- the statements that remove obstacles ----

my $fire = 'EXECUTE FUNCTION suppress_redundant_updates_trigger()';
my %schemas = (
	'a table' => <<"SQL",
CREATE TABLE "A b" (id int PRIMARY KEY, u int UNIQUE, up int REFERENCES "A b", z text COMPRESSION pglz, r int4range,
  EXCLUDE USING gist (r WITH &&));
CREATE INDEX plain ON "A b" (up); CREATE UNIQUE INDEX ON "A b" (lower(z));
CREATE TABLE referring (u int REFERENCES "A b" (u)) PARTITION BY LIST (u);
CREATE TABLE below PARTITION OF referring DEFAULT;
ALTER TABLE "A b" ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY mine ON "A b" USING (xmin <> 0);
CREATE TRIGGER emptied AFTER TRUNCATE ON "A b" $fire;
CREATE VIEW grouped AS SELECT id, u FROM "A b" GROUP BY id;
CREATE VIEW sized AS SELECT pg_relation_size('plain') FROM grouped;
CREATE MATERIALIZED VIEW sampled AS SELECT id FROM "A b" TABLESAMPLE bernoulli (1);
CREATE PROCEDURE merged(int) BEGIN ATOMIC MERGE INTO "A b" USING below ON false WHEN MATCHED THEN DO NOTHING; END;
CREATE RULE quiet AS ON DELETE TO "A b" DO INSTEAD NOTHING;
CREATE PUBLICATION every FOR ALL TABLES; CREATE PUBLICATION most FOR TABLES IN SCHEMA public;
ALTER EXTENSION htable_fdw ADD TABLE "A b"
SQL
	'a partition' => <<"SQL",
CREATE TABLE top (id int PRIMARY KEY, v int, UNIQUE (id, v)) PARTITION BY LIST (id); CREATE UNIQUE INDEX ON top (v, id);
CREATE TABLE middle PARTITION OF top DEFAULT PARTITION BY LIST (id); CREATE TABLE "A b" PARTITION OF middle DEFAULT;
CREATE TABLE sibling PARTITION OF top FOR VALUES IN (1); CREATE TABLE referring (id int REFERENCES top);
ALTER INDEX sibling_pkey RENAME TO own; ALTER TABLE sibling REPLICA IDENTITY USING INDEX own, CLUSTER ON own;
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON top FOR EACH ROW $fire;
CREATE TRIGGER batch AFTER INSERT ON top REFERENCING NEW TABLE AS n $fire;
CREATE VIEW grouped AS SELECT id, v FROM top GROUP BY id; CREATE PUBLICATION news FOR TABLE top
SQL
	'a typed table' => 'CREATE TYPE pair AS (a interval);'
		. ' CREATE UNLOGGED TABLE "A b" OF pair (PRIMARY KEY (a) DEFERRABLE)',
	'large objects' => q{CREATE DOMAIN lo AS oid; CREATE TABLE "A b" (id int PRIMARY KEY, body lo NOT NULL DEFAULT 0);
		INSERT INTO "A b" VALUES (1, lo_from_bytea(0, 'x')), (2, 0); CREATE VIEW bodies AS TABLE "A b"},
	'a hash partition on enums' => <<'SQL');
CREATE TABLE top (id int, k kind[]) PARTITION BY HASH (k);
CREATE TABLE middle PARTITION OF top FOR VALUES WITH (modulus 1, remainder 0) PARTITION BY LIST (id);
CREATE TABLE "A b" PARTITION OF middle (PRIMARY KEY (id)) DEFAULT
SQL

# Once its obstacles are removed, the move fails only because its HBase table exists.
my $call = qq{SELECT htable_move('"A b"', 'hbase', '$hbase{indexed}')};
for my $name (sort keys %schemas)
{
	$db->do("BEGIN; $schemas{$name}; SAVEPOINT s");
	is(state_of($db, $call), '0A000', "$name: the move is refused");
	my ($script) = $db->errstr =~ /^HINT: [^\n]*\n(.*)/ms;
	note $db->errstr;
	like($db->errstr, qr/no longer shows/, '... with the consequence of DETACH') if $name =~ /hash/;
	$db->do("ROLLBACK TO s; $script");
	is(value($db, q{SELECT count(*) FROM pg_index WHERE indrelid = 'sibling'::regclass}),
		3, '... its sibling stays unique')
		if $name eq 'a partition';
	is(value($db, q{SELECT indisreplident, indisclustered FROM pg_index WHERE indexrelid = 'own'::regclass}),
		'1 1', '... and keeps its replica identity')
		if $name eq 'a partition';
	is(value($db, q{SELECT count(*) FROM pg_index WHERE indisprimary AND indrelid = '"A b"'::regclass}), 1,
		'... the statements of the hint leave a primary key');
	is(state_of($db, $call), '42P07', '... and no obstacle') or diag $db->errstr;
	$db->do('ROLLBACK');
}

$db->do(q{CREATE TABLE document (id int PRIMARY KEY, title text, attachment text);
	INSERT INTO document VALUES (1, 'short', 'short'), (2, 'long', repeat('x', 11000000))});
for my $layout (qw(cells packed))
{
	my $table = $t->table($layout);
	$t->htool("drop\t$table");
	my $action = $ENV{HTABLE_TEST_LAYOUT} ? 'SET' : 'ADD';
	$db->do("BEGIN; ALTER SERVER hbase OPTIONS ($action move_layout '$layout')");
	like(messages_of($db, "SELECT htable_move('document', 'hbase', '$table')"), qr/too large for column "attachment"/,
		"a move into layout $layout names the column of a value that HBase cannot store");
	$db->do('ROLLBACK');
}

$_->disconnect for $db, $other;
done_testing;
