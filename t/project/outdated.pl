# outdated.pl - with objects that are older than the library needs, foreign tables are refused until ALTER EXTENSION
# UPDATE, while all else works, and no statement crashes the server.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use HTableTest qw(put);
use HTableUtils qw(outcome state_of);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('outdated', bare => 1);
my $table = $t->table('rows');
$t->htool("create\t$table\tcf", put($table, 'a', 'cf', 'v', 'old'));

my $NEEDED = '1.11';
my $REFUSED = qr/^55000 .*too old.*HINT: +Run ALTER EXTENSION htable_fdw UPDATE/s;
my @outdated = map {"1.$_"} 0 .. 10;
my $pg;

sub install
{
	my ($version) = @_;
	$pg->run('SET client_min_messages = error; DROP SCHEMA public CASCADE; CREATE SCHEMA public',
		"CREATE EXTENSION htable_fdw VERSION '$version'");
	$t->make_server($pg->db, 'hbase', truncatable => 'on');
	my $options = "SERVER hbase OPTIONS (table_name '$table', family 'cf', key 'k'";
	$pg->run("CREATE FOREIGN TABLE f (k text, v text) $options, exclusive 'true')",
		'CREATE TABLE parent (k text, v text) PARTITION BY LIST (k)',
		"CREATE FOREIGN TABLE part PARTITION OF parent FOR VALUES IN ('a') $options)",
		q{CREATE SERVER disk FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file:///')},
		'CREATE USER MAPPING FOR PUBLIC SERVER disk',
		"CREATE FOREIGN TABLE file (v text) SERVER disk OPTIONS (path 'none/*.jsonl', format 'json')",
		'CREATE TABLE l (k text PRIMARY KEY, v text)');
	return;
}

# Runs a statement as the first of a session, and returns its SQLSTATE and error.
sub answer
{
	my ($sql) = @_;
	my $db = $pg->session;
	return state_of($db, $sql) . ' ' . ($db->errstr // '');
}

my @uses = ('TABLE f', 'TABLE parent', 'TABLE file', 'EXPLAIN TABLE f', 'ANALYZE f', 'ANALYZE file',
	q{INSERT INTO parent VALUES ('a')}, q{SELECT htable_list_tables('hbase')},
	'IMPORT FOREIGN SCHEMA "default" FROM SERVER hbase INTO public',
	qq{SELECT htable_drop_table('hbase', '$table', true)});

# Without preloading, the exclusive table "f" has a second reason to refuse writes, so the shared "part" gets them.
sub writes_of
{
	my ($name) = @_;
	return "TRUNCATE $name", "INSERT INTO $name VALUES ('a')", "UPDATE $name SET v = 'new' WHERE k = 'a'",
		"DELETE FROM $name", "COPY $name FROM PROGRAM 'echo a,b' CSV";
}

# Event triggers see these from version 1.2 on.
my @alterations = (map({"ALTER TABLE $_"} 'f RENAME v TO u', 'f RENAME TO g', 'f ADD n int DEFAULT 1', 'f DROP v',
	'f ALTER v TYPE varchar(9)', 'f ALTER v SET NOT NULL', q{f ADD CHECK (v <> '')}, 'parent RENAME v TO u',
	'parent ADD n int', 'file RENAME v TO u'),
	map({"ALTER FOREIGN TABLE f $_"} q{OPTIONS (mvcc 'on')}, 'OPTIONS (DROP exclusive)', 'RENAME v TO u',
		q{ALTER v OPTIONS (column 'w')}));

# Without preloading, PostgreSQL itself may refuse these.
my @hooked = ('CREATE INDEX ON f (v)', 'CREATE UNIQUE INDEX CONCURRENTLY ON f (lower(v))',
	'ALTER TABLE f ADD UNIQUE (v)', 'ALTER VIEW f RENAME v TO u', 'ALTER INDEX f RENAME TO g');

my @others = ('ALTER TABLE l ADD FOREIGN KEY (v) REFERENCES f', 'CREATE TABLE r (k text REFERENCES f)',
	'ALTER TABLE f ADD FOREIGN KEY (v) REFERENCES l', 'ALTER TABLE f ADD PRIMARY KEY (k)', 'REINDEX TABLE f',
	q{ALTER SERVER hbase OPTIONS (mvcc 'on')}, 'TABLE f', 'ALTER TABLE parent DETACH PARTITION part',
	q{ALTER TABLE parent ATTACH PARTITION part FOR VALUES IN ('a')}, 'CREATE TABLE copied (LIKE f INCLUDING ALL)',
	'CREATE PUBLICATION everything FOR ALL TABLES; DROP PUBLICATION everything', 'ALTER TABLE f OWNER TO postgres',
	'GRANT ALL ON ALL ROUTINES IN SCHEMA public TO postgres', 'VACUUM ANALYZE');

my @local = ('CREATE TABLE a (id int PRIMARY KEY, k text REFERENCES l)', 'ALTER TABLE a ADD n int DEFAULT 1',
	'ALTER TABLE a RENAME n TO m', 'ALTER TABLE a ALTER m TYPE bigint USING m + 1', 'CREATE UNIQUE INDEX i ON a (m)',
	'INSERT INTO a VALUES (1)', 'REINDEX TABLE a', 'DROP INDEX i', 'ALTER TABLE a RENAME TO b', 'TRUNCATE b',
	q{CREATE TYPE mood AS ENUM ('x'); ALTER TABLE b ADD o mood; ALTER TYPE mood RENAME VALUE 'x' TO 'y'},
	'DROP TYPE mood CASCADE', 'GRANT SELECT ON b TO PUBLIC', 'DROP TABLE b CASCADE',
	q{CREATE TABLE p (LIKE parent); ALTER TABLE parent ATTACH PARTITION p FOR VALUES IN ('p')},
	'ALTER TABLE parent DETACH PARTITION p', q{CREATE TABLE q PARTITION OF parent FOR VALUES IN ('q')},
	q{ALTER SERVER hbase OPTIONS (ADD fetch_bytes '100000')}, 'DROP FOREIGN TABLE file');

# Returns a statement for each routine and view of the extension, on the local and on the foreign table.
sub calls
{
	return map { my $relation = $_; @{ $pg->db->selectcol_arrayref(<<"SQL") } } qw(l f);
SELECT coalesce('TABLE ' || relname, format('%s %s(%s)', CASE prokind WHEN 'p' THEN 'CALL' ELSE 'SELECT' END, proname,
	(SELECT string_agg(format('%L::%s', CASE type::regtype::text WHEN 'regclass' THEN '$relation'
		WHEN 'text' THEN 'hbase' WHEN 'interval' THEN '1s' WHEN 'bigint' THEN '1' WHEN 'integer' THEN '1'
		WHEN 'boolean' THEN 'f' END, type::regtype), ', ')
	 FROM unnest(proargtypes[0:pronargs - pronargdefaults - 1]) type)))
FROM pg_depend LEFT JOIN pg_proc p ON p.oid = objid LEFT JOIN pg_class c ON c.oid = objid AND relkind = 'v'
WHERE refclassid = 'pg_extension'::regclass AND deptype = 'e' AND (relname IS NOT NULL OR proname ~ '^htable_')
SQL
}

sub failing { return [ map { my $said = answer($_); $said =~ $_[0] ? () : "$_: $said" } @_[ 1 .. $#_ ] ] }

for my $preload ('', 'htable_fdw')
{
	$pg->finish if $pg;
	$pg = HTableNode->new('app', shared_preload_libraries => $preload, wal_level => 'logical');
	for my $version ($preload ? @outdated : qw(1.2 1.5 1.9))
	{
		subtest "version $version" . ($preload ? ', preloaded' : '') => sub {
			install($version);
			is_deeply(failing($REFUSED, @uses, writes_of($preload ? 'f' : 'part')), [],
				'foreign tables and clusters are not used');
			is_deeply(failing($REFUSED, @alterations, $preload ? @hooked : ()), [], 'foreign tables are not altered');
			is_deeply(failing(qr/^ $/, @local), [], 'local DDL works');
			is_deeply(failing(qr/^(?!08|XX|57P|S1)/, $preload ? @others : (@others, @hooked[ 0 .. 2 ]), calls()), [],
				'all other statements work, or fail cleanly');
			ok($pg->shell('pg_dump -U postgres -f dump app'), 'pg_dump works');
			is(answer('BEGIN; DROP EXTENSION htable_fdw CASCADE; ROLLBACK'), ' ', '... and DROP EXTENSION');
			$pg->run('ALTER EXTENSION htable_fdw UPDATE', 'ALTER SERVER hbase OPTIONS (DROP mvcc)',
				'ALTER TABLE f RENAME v TO u');
			is(outcome($pg->db, 'SELECT k, u FROM f'), 'a,old', 'after the update a renamed column keeps its values');
		};
	}
	unlike($pg->logged, qr/terminated by signal/, 'no process has crashed');
}

subtest 'a session follows the version of its database' => sub {
	install('1.10');
	$pg->run('BEGIN; ALTER EXTENSION htable_fdw UPDATE; PREPARE kept AS TABLE f');
	is(outcome($pg->db, 'EXECUTE kept'), 'a,old', 'an update counts in its own transaction');
	$pg->run('ROLLBACK');
	like($pg->refusal($_), $REFUSED, "... but not after its ROLLBACK: $_") for 'TABLE f', 'EXECUTE kept';
	$pg->session->do("ALTER EXTENSION htable_fdw UPDATE TO '$NEEDED'");
	is(outcome($pg->db, 'EXECUTE kept'), 'a,old', "another session's update to $NEEDED is enough");
	install('1.10');
	like($pg->refusal('TABLE f'), $REFUSED, 'an old version that is installed anew is refused');
};

subtest "sessions that are at work notice nothing of the update from $NEEDED" => sub {
	install($NEEDED);
	my ($busy, $watcher) = map { $pg->session } 1, 2;
	$busy->do(q{BEGIN; INSERT INTO f VALUES ('b', 'new')});
	$watcher->do('PREPARE watch AS SELECT count(*) >= 0 FROM htable_stat_servers, htable_incomplete_commits');
	$pg->run('ALTER EXTENSION htable_fdw UPDATE');
	is(state_of($busy, 'COMMIT') . outcome($watcher, 'EXECUTE watch'), 1, 'a transaction commits, and a view is read');
	is(outcome($busy, q{DELETE FROM f WHERE k = 'b' RETURNING v}), 'new', 'the row has been written');
};

for my $version (qw(1.0 1.5 1.10))
{
	install($version);
	my $standby = $pg->standby;
	$standby->run('SET htable_fdw.allow_current_rows = on');
	is(outcome($standby->db, 'TABLE f'), 'a,old', "a standby reads with version $version");
	$standby->run('SELECT pg_promote()');
	like($standby->refusal('TABLE f'), $REFUSED, '... until it is promoted');
	$standby->finish;
}

subtest 'pg_upgrade keeps the version, and the tables work after the update' => sub {
	install('1.9');
	$pg->stop;
	my $upgraded = $pg->sibling(q{initdb -D data -U postgres --auth=trust --locale=C.UTF-8 --no-sync});
	ok($upgraded->shell(qq{bin=\$(dirname "\$(command -v pg_upgrade)"); unset PGHOST PGPORT
		pg_upgrade -N -U postgres -b "\$bin" -d $pg->{home}/data -D data ||
			{ cat data/pg_upgrade_output.d/*/log/pg_upgrade_server.log; false; }}), 'pg_upgrade works')
		or diag $upgraded->printed;
	$upgraded->start;
	like($upgraded->refusal('TABLE f'), $REFUSED, 'the table is refused');
	$upgraded->run('ALTER EXTENSION htable_fdw UPDATE');
	is(outcome($upgraded->db, 'TABLE f'), 'a,old', '... and then read');
	$upgraded->finish;
};

$pg->finish;
$t->finish;
done_testing();
