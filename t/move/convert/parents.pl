# parents.pl - a parent of htable_add_parent shows the primary key, takes over what belongs to the table or refuses,
# and htable_remove_parent undoes it exactly.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of value);
use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('parents');
my $admin = $t->connect;
my %hbase = map { $_ => $t->table($_) } qw(book pair plain counter);
$t->htool("create\t$hbase{plain}\tcf");
my ($owner, $reader, $other) = map {"$t->{database}_$_"} qw(owner reader other);
$admin->do("DROP ROLE IF EXISTS $_; CREATE ROLE $_; CREATE USER MAPPING FOR $_ SERVER hbase")
	for $owner, $reader, $other;
$admin->do(<<"SQL");
ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction');
GRANT CREATE ON SCHEMA public TO $owner;
GRANT USAGE ON FOREIGN SERVER hbase TO $owner;
GRANT EXECUTE ON FUNCTION htable_move TO $owner
SQL
my $db = $t->connect;

sub works { my ($sql, $promise) = @_; return is(state_of($db, $sql), q{}, $promise) || diag $db->errstr }
sub schema { return join q{}, @{ dump_of($t, '--schema-only') } }

# Returns the names of the indexes in HBase, and those that tools see.
sub indexes
{
	return join ' / ', map { value($db, "SELECT $_ ORDER BY 1") }
		q{index_name FROM htable_indexes WHERE state = 'valid'}, q{indexname FROM pg_indexes WHERE tablename = 'book'};
}

$db->do(<<"SQL");
SET ROLE $owner;
CREATE TABLE book (id bigint GENERATED ALWAYS AS IDENTITY (START 10 INCREMENT 5) CONSTRAINT book_key PRIMARY KEY,
  gone int, isbn text UNIQUE, title varchar(40) DEFAULT 'none' CONSTRAINT titled CHECK (title IN ('none', 'Emma', 'x')),
  shelf serial, year int, century int GENERATED ALWAYS AS (year / 100) STORED);
ALTER TABLE book DROP gone;
CREATE INDEX book_year ON book (year DESC) INCLUDE (title) WHERE year > 0;
INSERT INTO book (isbn, title, year) VALUES ('a', 'Emma', 1815), ('b', DEFAULT, 1897);
CREATE TABLE log (entry text);
CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
  'BEGIN INSERT INTO log VALUES (TG_NAME); RETURN NULL; END';
CREATE TRIGGER each_statement AFTER INSERT OR UPDATE OF year ON book EXECUTE FUNCTION note();
CREATE TRIGGER each_row AFTER INSERT ON book FOR EACH ROW WHEN (NEW.year > 0) EXECUTE FUNCTION note();
CREATE TRIGGER never AFTER INSERT ON book FOR EACH ROW EXECUTE FUNCTION note();
ALTER TABLE book DISABLE TRIGGER never, ENABLE ALWAYS TRIGGER each_statement;
CREATE VIEW old_book WITH (security_barrier) AS SELECT id, year, timestamptz '2020-01-02 00:00Z' AS at FROM book
  WHERE year < 1900 WITH CHECK OPTION;
COMMENT ON TABLE book IS 'it''s a table'; COMMENT ON COLUMN book.year IS 'a column';
COMMENT ON CONSTRAINT titled ON book IS 'a check'; COMMENT ON CONSTRAINT book_key ON book IS 'a key';
COMMENT ON TRIGGER never ON book IS 'a trigger'; COMMENT ON SEQUENCE book_id_seq IS 'a sequence';
COMMENT ON INDEX book_year IS 'an index';
GRANT SELECT ON book TO $reader WITH GRANT OPTION; GRANT UPDATE (year), INSERT (isbn) ON book TO $reader;
GRANT USAGE ON book_id_seq, book_shelf_seq TO $reader; REVOKE TRUNCATE ON book FROM $owner;
SELECT htable_move('book', 'hbase', '$hbase{book}');
CREATE TABLE "A ""pair""" (b text COLLATE "C", "a,\\" int, PRIMARY KEY (b, "a,\\"));
SELECT htable_move('"A ""pair"""', 'hbase', '$hbase{pair}', key => ARRAY['a,\\', 'b']);
CREATE FOREIGN TABLE $hbase{plain} (id text OPTIONS (column ':key') NOT NULL, n bigint OPTIONS (encoding 'binary'))
  SERVER hbase OPTIONS (family 'cf');
INSERT INTO $hbase{plain} SELECT i, i FROM generate_series(1, 2000) i;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO $other;
ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO $other;
RESET ROLE;
CREATE SCHEMA imported;
IMPORT FOREIGN SCHEMA "default" LIMIT TO ($hbase{plain}) FROM SERVER hbase INTO imported
SQL

# ---- adding and removing ----

my $before = schema();
$db->do(q{SET datestyle = 'SQL, DMY'; SET timezone = 'Asia/Kolkata'});
my @tables = ('book', '"A ""pair"""', $hbase{plain}, "imported.$hbase{plain}");
like(messages_of($db, q{SELECT htable_add_parent('book')}), qr/^NOTICE: +row triggers .*book_hbase.*\n\z/,
	'a notice says that row triggers see another name');
is(messages_of($db, "SELECT htable_add_parent('$_')"), q{}, "$_ gets a parent") for @tables[ 1 .. 3 ];
is(value($db, q{SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'p' AND conrelid = $$}
	. qq{$tables[1]\$\$::regclass}), 'PRIMARY KEY (b, "a,\\")', 'the key keeps its column order');
is(value($db, "SELECT count(*) FROM $_"), 2000, "$_ still shows its HBase table") for @tables[ 2, 3 ];
works("SELECT htable_remove_parent('$_')", "$_ loses its parent") for @tables;
is(schema(), $before, '... and the dump is as before');

$db->do(q{SELECT htable_add_parent('book', 'stored')});
is(value($db, q{SELECT relname, relowner::regrole, obj_description(oid), col_description(oid, 5) FROM pg_class}
	. q{ WHERE oid = 'book'::regclass}), "book $owner it's a table a column", 'the parent has the owner and comments');
is(value($db, q{SELECT conname, obj_description(oid) FROM pg_constraint WHERE conrelid = 'book'::regclass}
	. q{ AND contype <> 'n' ORDER BY 1}), 'book_key a key titled a check', '... the constraints');
is(indexes() . value($db, q{SELECT obj_description('book_year'::regclass)}),
	'book_isbn_key book_year / book_key book_yearan index', '... and the plain indexes');
is(value($db, q{INSERT INTO book (isbn, year) VALUES ('c', 1851) RETURNING id, title, shelf, century}), '20 none 3 18',
	'the identity, the sequence and the defaults go on');
$db->do('UPDATE old_book SET year = 1852 WHERE id = 20');
is(value($db, 'SELECT * FROM log'), 'each_row each_statement each_statement',
	'the enabled triggers fire once, also through a view');
is(value($db, "SELECT has_table_privilege('$reader', 'book', 'SELECT WITH GRANT OPTION'),"
	. " has_column_privilege('$reader', 'book', 'year', 'UPDATE'), has_sequence_privilege('$reader', 'book_id_seq',"
	. " 'USAGE'), has_any_column_privilege('$reader', 'stored', 'SELECT, UPDATE'),"
	. " has_table_privilege('$other', 'book', 'SELECT'), has_sequence_privilege('$other', 'book_id_seq', 'USAGE')"),
	'1 1 1 0 0 0', 'privileges move to the parent, and nobody gains one');
is(outcome($db, "SET ROLE $reader; INSERT INTO book (isbn) VALUES ('c') ON CONFLICT (isbn) DO UPDATE SET year = 1853;"
	. ' RESET ROLE; SELECT year FROM book WHERE id = 20'), 1853, 'they suffice for an upsert by a unique column');
is(value($db, 'SELECT count(*) > 0 FROM pg_stats WHERE tablename = \'book\' AND inherited'), 1,
	'the parent of an analyzed table has statistics');

# ---- the key ----

$db->do('CREATE VIEW titles AS SELECT id, title, count(*) FROM book GROUP BY id');
my $upsert = 'INSERT INTO book (id, year) OVERRIDING SYSTEM VALUE VALUES (10, 1) ON CONFLICT ON CONSTRAINT book_key'
	. ' DO UPDATE SET year = book.year + 1 RETURNING year';
is(outcome($db, $upsert), 1816, 'ON CONFLICT may name the key');
foreach my $table ('book', 'stored')
{
	is(state_of($db, "INSERT INTO $table (id) OVERRIDING SYSTEM VALUE VALUES (10)") . $db->pg_error_field('constraint'),
		'23505book_key', "a duplicate key in $table names the constraint");
}

my $copy = "$t->{database}_copy";
$admin->do($_) for "DROP DATABASE IF EXISTS $copy", "CREATE DATABASE $copy TEMPLATE template0";
my $restore = "psql -Xq -v ON_ERROR_STOP=1 -o /dev/null $copy";
is(system("pg_dump $t->{database} | $restore"), 0, 'a dump with a view that groups by the key restores');
my $restored = $t->connect(database => $copy);
is(outcome($restored, 'SELECT * FROM titles WHERE id = 10'), '10,Emma,1', '... with its rows');
$restored->disconnect;
$admin->do("DROP DATABASE $copy");
$db->do(q{BEGIN; SET LOCAL check_function_bodies = off; SELECT set_config('search_path', '', true);}
	. ' DROP INDEX public.book_year');
is(value($db, q{SELECT count(*) FROM public.htable_indexes WHERE index_name = 'book_year'}), 1,
	'the DROP INDEX of a restore with --clean keeps the index in HBase');
$db->do('ROLLBACK');

# ---- indexes ----

foreach my $case (
	[ 'CREATE INDEX ON book (title)', 'book_title_idx', 'book_title_idx' ],
	[ 'CREATE INDEX book_title_idx ON book (title)', 'book_title_idx', 'book_title_idx' ],
	[ 'ALTER INDEX book_title_idx RENAME TO c', 'c', 'c' ],
	[ q{REINDEX INDEX c; REINDEX TABLE book; COMMENT ON INDEX c IS 'new'}, 'c', 'c' ],
	[ 'DROP INDEX c', q{}, q{} ],
	[ 'CREATE INDEX CONCURRENTLY c ON book (title) WHERE year > 0', 'c', 'c' ],
	[ 'DROP INDEX CONCURRENTLY c', q{}, q{} ],
	[ 'BEGIN; CREATE INDEX c ON book (title); DROP INDEX book_year; ROLLBACK', q{}, q{} ],
	[ 'CREATE UNIQUE INDEX c ON book (shelf)', 'c', q{} ],
	[ 'DROP INDEX c; CREATE UNIQUE INDEX c ON ONLY book (id, shelf)', 'c', q{} ],
	[ 'DROP INDEX c; ALTER TABLE ONLY book ADD UNIQUE (shelf)', 'book_shelf_key', q{} ],
	[ 'ALTER TABLE ONLY book DROP CONSTRAINT book_shelf_key; CREATE INDEX c ON ONLY book (title)', q{}, 'c' ],
	[ 'DROP INDEX c', q{}, q{} ])
{
	my ($sql, $in_hbase, $shown) = @{$case};
	is(state_of($db, $sql) . indexes(), join(q{ }, sort(qw(book_isbn_key book_year), $in_hbase || ()), q{/},
		sort qw(book_key book_year), $shown || ()), $sql) or diag $db->errstr;
}
is(state_of($db, 'CREATE INDEX book_year ON book (title)'), '42P07', 'another definition under a taken name fails');
is(state_of($db, 'CREATE INDEX ON book (lower(title))'), '0A000', 'an index that HBase cannot have is refused');

# A lock on the parent alone stands for a transaction that begins after the command's waits for the partition.
foreach my $sql ('CREATE INDEX CONCURRENTLY c ON book (title)', 'DROP INDEX CONCURRENTLY c')
{
	my $open = $t->connect;
	$open->do('BEGIN; LOCK ONLY book IN ROW EXCLUSIVE MODE');
	$db->do($sql, { pg_async => PG_ASYNC });
	eventually(sub { value($admin, "SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
	is(state_of($admin, 'LOCK ONLY book IN ROW EXCLUSIVE MODE NOWAIT; SELECT'), q{}, "$sql holds up no writer");
	$open->do('COMMIT');
	$db->pg_result;
	$open->disconnect;
}

# A writer of the partition stops a concurrent command at another step than a writer of the parent.
foreach my $held ('DELETE FROM stored WHERE false', 'LOCK ONLY book IN ROW EXCLUSIVE MODE')
{
	my $interrupted = sub {
		my ($sql) = @_;
		my $open = $t->connect;
		$open->do("BEGIN; $held");
		$db->do('SET lock_timeout = 500');
		is(state_of($db, $sql), '55P03', "$held stops $sql");
		$open->disconnect;
		$db->do('RESET lock_timeout');
	};
	$interrupted->('CREATE INDEX CONCURRENTLY c ON book (title)');
	like(messages_of($db, 'SET LOCAL client_min_messages = notice; REINDEX INDEX c'), qr/does not show.*ON ONLY/s,
		'... and REINDEX says how to show the index');
	$db->do('CREATE INDEX c ON ONLY book (title)');
	$interrupted->('DROP INDEX CONCURRENTLY c');
	is(state_of($db, 'DROP INDEX CONCURRENTLY c') . indexes(), 'book_isbn_key book_year / book_key book_year',
		'... which can be repeated');
}

# ---- aggregates ----

$db->do("SELECT htable_add_parent('$hbase{plain}'); SET plan_cache_mode = force_generic_plan;"
	. " PREPARE total (text) AS SELECT count(*), sum(n) FROM $hbase{plain} WHERE id COLLATE \"C\" >= \$1");
foreach my $setting ('max_parallel_workers_per_gather = 0', 'enable_partitionwise_aggregate = on',
	'parallel_setup_cost = 0; SET LOCAL min_parallel_table_scan_size = 0; SET LOCAL enable_parallel_append = off')
{
	$db->do("BEGIN; SET LOCAL $setting; DISCARD PLANS");
	like(plan_of($db, "SELECT count(*) FROM $hbase{plain}"), qr/Computed by: HBase/,
		"count(*) is pushed down: $setting");
	is(join(q{ }, map { outcome($db, "EXECUTE total($_)") } q{'999'}, 'NULL'), '1,999 0,NULL',
		'... with right results');
	$db->do('ROLLBACK');
}

# ---- options of the partition ----

my $alter = "ALTER FOREIGN TABLE $hbase{plain}_hbase";
is(state_of($db, "$alter $_"), '0A000', "the key forbids $_") for q{ALTER id OPTIONS (SET column 'id')},
	q{OPTIONS (shape 'versions')}, q{ALTER id OPTIONS (SET column 'id'), ALTER n OPTIONS (column ':key')};
$db->do("GRANT ALL ON $hbase{plain} TO $reader; ALTER TABLE $hbase{plain} ENABLE ROW LEVEL SECURITY;"
	. " CREATE POLICY p ON $hbase{plain} USING (n = 0)");
my $insert = "SET LOCAL ROLE $reader; INSERT INTO $hbase{plain} VALUES ('1', 0)";
is(state_of($db, "$alter OPTIONS (insert_mode 'upsert'); $insert"), '42501', 'INSERT overwrites no hidden row');
is(state_of($db, $insert), '23505', '... and is checked as usual without that option');

# ---- concurrent upserts ----

$db->do("CREATE TABLE counter (id int PRIMARY KEY, name text UNIQUE, n int); SELECT htable_move('counter', 'hbase',"
	. " '$hbase{counter}'), htable_add_parent('counter')");
my @sessions = map { $t->connect } 1 .. 4;
my @targets = ('(id)', 'ON CONSTRAINT counter_pkey', '(name)', '(name)');
foreach my $first (map { 10 * $_ } 1 .. 15)
{
	# Two sessions insert the rows, with the same key or with the same name.  Then all four update them.
	my @now = $first % 20 ? (0, 1) : (2, 3);
	$sessions[$_]->do("INSERT INTO counter SELECT i + $_ / 3 * 1000, i, 1 FROM generate_series($first, $first + 4) i"
		. " ON CONFLICT $targets[$_] DO UPDATE SET n = counter.n + 1", { pg_async => 1 }) for @now;
	$sessions[$_]->pg_result for @now;
	$sessions[$_]->do("INSERT INTO counter SELECT id, name, 1 FROM counter WHERE name::int >= $first ORDER BY id"
		. " ON CONFLICT $targets[$_] DO UPDATE SET n = counter.n + 1", { pg_async => 1 }) for 0 .. 3;
	$_->pg_result for @sessions;
}
is(value($db, 'SELECT count(*), min(n), max(n) FROM counter'), '75 6 6', 'concurrent upserts lose no update');
$_->disconnect for @sessions;

# ---- refusals ----

sub is_refused
{
	my ($function, $table, $sql, $reason) = @_;
	$db->do("BEGIN; SET LOCAL ROLE $owner; $sql");
	like(state_of($db, "SELECT htable_${function}_parent('$table')") . $db->errstr, qr/^0A000.*$reason/s,
		"$function is refused after $sql");
	return $db->do('ROLLBACK');
}

sub declare { return "CREATE FOREIGN TABLE f ($_[0], v text) SERVER hbase OPTIONS (family 'cf' @{[ $_[1] // q{} ]})" }

is_refused('add', 'f', declare(@{$_}[ 1, 2 ]), $_->[0]) for
	[ 'no row key', 'id text' ], [ 'NOT NULL', q{id text OPTIONS (column ':key')} ],
	[ 'several rows', q{id text OPTIONS (column ':key') NOT NULL}, q{, shape 'versions'} ],
	[ 'Other programs', q{id int OPTIONS (column ':key') NOT NULL} ],
	[ 'Equal values', q{id numeric OPTIONS (column ':key') NOT NULL}, q{, exclusive 'on'} ];
is_refused('add', 'f', declare(q{id text OPTIONS (column ':key') NOT NULL}) . "; $_->[1]", $_->[0]) for
	[ 'materialized view public.m', 'CREATE MATERIALIZED VIEW m AS TABLE f WITH NO DATA' ],
	[ 'view public.v', 'CREATE VIEW v AS SELECT id FROM ONLY f' ],
	[ 'view public.v', 'CREATE VIEW v AS SELECT f FROM f' ],
	[ 'view public.v', q{CREATE VIEW v AS SELECT id FROM f WHERE tableoid = 'f'::regclass} ],
	[ 'view v', 'CREATE TEMP VIEW v AS TABLE f' ], [ 'view public.v', 'RESET ROLE; CREATE VIEW v AS TABLE f' ],
	[ 'function public.g', q{CREATE FUNCTION g(f) RETURNS int RETURN 1; CREATE VIEW v AS SELECT g(NULL)} ],
	[ 'function public.g', q{CREATE FUNCTION g() RETURNS bigint RETURN (SELECT count(*) FROM ONLY f)} ],
	[ 'children', 'CREATE TABLE child () INHERITS (f)' ],
	[ 'NOT VALID', q{ALTER TABLE f ADD CHECK (v > '') NOT VALID} ],
	[ 'has granted', "GRANT SELECT ON f TO $reader WITH GRANT OPTION; SET LOCAL ROLE $reader;"
		. " GRANT SELECT (v) ON f TO $other; RESET ROLE" ],
	[ 'option "indexes"', q{CREATE FOREIGN TABLE g (id text OPTIONS (column ':key')) SERVER hbase}
		. q{ OPTIONS (family 'cf', indexes 'f')} ];
is_refused('add', 'stored', 'SELECT', 'has a parent');
is_refused('remove', 'book', 'SELECT', 'view public.titles');
$db->do('DROP VIEW titles');
is_refused('remove', 'book', $_->[1], $_->[0]) for
	[ 'row security', 'ALTER TABLE book ENABLE ROW LEVEL SECURITY' ], [ 'policy p', 'CREATE POLICY p ON book' ],
	[ 'statistics object public.s', 'CREATE STATISTICS s ON year, title FROM book' ],
	[ 'rule r', 'CREATE RULE r AS ON DELETE TO book DO INSTEAD NOTHING' ],
	[ 'another owner', "RESET ROLE; ALTER TABLE book OWNER TO $other" ];
is(state_of($db, "SELECT htable_$_"), '42809', "htable_$_ fails") for q{add_parent('log')}, q{remove_parent('log')};
is(state_of($db, "SET ROLE $reader; SELECT htable_remove_parent('book')"), '42501', 'only the owner may call them');

# ---- changes through the parent, and moving back ----

$db->do(<<"SQL");
ALTER TABLE book ADD pages int; ALTER TABLE ONLY book ALTER pages SET DEFAULT 7;
COMMENT ON COLUMN book.pages IS 'added'; REVOKE SELECT ON book FROM $reader;
CREATE TRIGGER added AFTER INSERT ON book FOR EACH ROW EXECUTE FUNCTION note();
DELETE FROM log;
SELECT htable_remove_parent('book')
SQL
is(value($db, q{INSERT INTO book (isbn) VALUES ('d') RETURNING id > 20, pages, col_description(tableoid, 8),}
	. " has_table_privilege('$reader', 'book', 'SELECT')") . value($db, 'SELECT * FROM log'),
	'1 7 added 0added each_statement', 'the table keeps what was changed on its parent');
works(q{SELECT htable_add_parent('book'); SELECT htable_move_back('book_hbase')}, 'a partition moves back');
is(outcome($db, $upsert), 1817, '... and the key of its parent serves upserts');
works('CREATE TABLE loan (book bigint REFERENCES book); DROP TABLE loan', '... and foreign keys');
works(q{SELECT htable_remove_parent('book')}, 'the parent of a local table is removed, too');
is(indexes(), 'counter_name_key / book_isbn_key book_key book_year', '... and the indexes have their names');

$db->do("DROP OWNED BY $_ CASCADE; DROP ROLE $_") for $owner, $reader, $other;
$_->disconnect for $db, $admin;
done_testing;
