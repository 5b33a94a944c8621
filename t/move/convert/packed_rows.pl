# packed_rows.pl - a packed table stores the documented bytes, and does what a table of cells does.
#
# The other scripts of moves, indexes and keys run on tables of cells with HTABLE_TEST_LAYOUT=cells.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableSnapshots;
use HTableTest qw(messages_of put);
use HTableUtils qw(outcome plan_of plan_values state_of);
use List::Util qw(sum0);
use Test::More;

my $t = HTableTest->begin('packed_rows');
my ($db, $other) = map { $t->connect } 1, 2;
HTableBulk::use_staging($db, 'hbase');

sub stored { my ($name) = @_; return $t->table("$name$$") }
sub move { my ($name) = @_; return messages_of($db, "SELECT htable_move('$name', 'hbase', '" . stored($name) . q{')}) }

# Returns the outcome of statements that are rolled back.
sub tried
{
	my ($sql) = @_;
	my $result = outcome($db, "BEGIN; $sql");
	$db->do('ROLLBACK');
	return $result;
}

sub places
{
	my ($table) = @_;
	return outcome($db, qq{SELECT attname, substring(attfdwoptions::text, 'element=(\\d+)'),
		substring(attfdwoptions::text, 'position=(\\d+)') FROM pg_attribute
		WHERE attrelid = '$table'::regclass AND attnum > 1 AND NOT attisdropped});
}

# ---- the stored bytes ----

$db->do(<<'SQL');
CREATE TABLE book (id int PRIMARY KEY, title text, year int, sold bigint, price numeric);
INSERT INTO book VALUES (1, 'Emma', 1815, NULL, 1.50), (2, '', NULL, 3, NULL)
SQL
unlike(move('book'), qr/took/, 'a move does not tell the sizes of a tiny table');
is(places('book'), 'price,4,NULL; sold,2,5; title,3,NULL; year,1,1', 'columns of fixed width come first');
$db->do("CREATE FOREIGN TABLE cells (k bytea OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'),"
	. " v bytea OPTIONS (column ':value')) SERVER hbase OPTIONS (shape 'cells', family 'd', max_versions '1',"
	. " updatable 'false', table_name '" . stored('book') . q{')});
sub cell_of { return outcome($db, "SELECT q, encode(v, 'hex') FROM cells WHERE k = '\\x8000000$_[0]'") }
is(cell_of(1), '_,' . '78 80000717 0000000000000000 456d6d61 1803640002 0000 0001 fffb 000d 0011 00000016 00000005 03'
	=~ s/ //gr, 'a row is one cell');
is(cell_of(2), '_,' . '78 00000000 8000000000000003 0000 ffff 0005 000d fff3 0000000d 00000005 03' =~ s/ //gr,
	'... in which an empty string is not NULL');
$db->do(q{ALTER TABLE book DROP year; INSERT INTO book VALUES (3, NULL, 3)});
is(cell_of(3), '_,' . '78 00000000 8000000000000003 0000 ffff 0005 fff3 fff3 0000000d 00000005 03' =~ s/ //gr,
	'a dropped column keeps its place');
like(messages_of($db, 'BEGIN; CREATE SCHEMA imported; IMPORT FOREIGN SCHEMA "default" LIMIT TO (' . stored('book')
	. ") FROM SERVER hbase INTO imported OPTIONS (types 'detect'); ROLLBACK"), qr/has packed rows/,
	'an import says that it cannot unpack them');

# ---- declarations and migrations ----

my $declare = "CREATE FOREIGN TABLE again (id int, sold %s OPTIONS (column '_', element '%d', position '%d'))"
	. " SERVER hbase OPTIONS (key 'id', family 'd', encoding 'postgres', table_name '" . stored('book') . q{');}
	. ' SELECT sum(id) FROM again WHERE sold %s';
is(tried(sprintf $declare, 'bigint', 2, 5, '= 3'), 5, 'a packed table can be declared by hand');
like(messages_of($db, 'BEGIN;' . sprintf($declare, 'bigint', 2, 5, '= 3')
		. q{; SELECT htable_move_back('again'); ROLLBACK}),
	qr/copied in part: 2\..*\(element 3\)/, '... and moving it back warns of undeclared elements');
is(tried(sprintf $declare, 'bigint', 2, 6, '::text = $$3$$'), 'SQLSTATE 22P03', 'a wrong position is an error');
is(tried(sprintf $declare, 'bigint', 1, 5, '= 3'), 'SQLSTATE 22023', '... and so is an impossible one');
is(tried(sprintf $declare, 'text', 2, 5, 'IS NULL'), 'SQLSTATE 22023', '... or one of a varying width');
my $second = "CREATE FOREIGN TABLE second (id int, %s) SERVER hbase OPTIONS (key 'id', family 'd', encoding 'postgres',"
	. " row_marker 'd:_', write_mode 'transaction', table_name '" . stored('book') . q{'); %s};
is(tried(sprintf $second, 'note text', q{UPDATE second SET note = 'n'}), 'SQLSTATE 0A000',
	'a second table cannot write its marker over the packed cell');
is(tried(sprintf $second, q{title text OPTIONS (column '_', element '3')}, 'INSERT INTO second VALUES (9)'),
	'SQLSTATE 0A000', '... nor only some elements');
is(tried(sprintf $second, q{sold bigint OPTIONS (column '_', element '2')}, 'UPDATE second SET sold = NULL'),
	'SQLSTATE 0A000', '... nor an element without its position');
is(tried(sprintf $second, q{m jsonb OPTIONS (column 'd:')}, q{INSERT INTO second VALUES (9, '{}')}), 'SQLSTATE 0A000',
	'... nor a map');
is(tried(sprintf $second, q{title text OPTIONS (column '_', element '3')},
	q{UPDATE second SET title = 't'; DELETE FROM second WHERE id > 1; TABLE book}), '1,t,NULL,1.50',
	'... but it can update an element, and delete rows');
is(tried(sprintf $second, q{year bigint OPTIONS (column '_', element '1', position '1')},
	'UPDATE second SET year = NULL'), 'SQLSTATE 0A000', '... unless it misdeclares a dropped one');

$db->do('CREATE TABLE four (id int PRIMARY KEY, a int, b smallint, c bigint, d boolean)');
move('four');
$db->do(q{ALTER FOREIGN TABLE four OPTIONS (mvcc 'off')});
my $id = 0;
for my $dropped (qw(d a,b a,b,c,d))
{
	$id++;
	$db->do(q{BEGIN; SET LOCAL client_min_messages = error; SET LOCAL htable_fdw.write_mode = through; ALTER TABLE four}
		. $dropped =~ s/(\w)/ DROP $1/gr . "; INSERT INTO four VALUES ($id); ROLLBACK");
	is(outcome($db, "SELECT * FROM four WHERE id >= $id AND b IS NULL AND d IS NULL"), "$id,NULL,NULL,NULL,NULL",
		"an earlier declaration finds a row that was written without $dropped");
}
$db->do('UPDATE four SET a = id, d = true');
is(outcome($db, 'SELECT sum(a) FROM four WHERE d'), 6, '... and changes it');
my $with_widths = sprintf $second =~ s/book/four/r =~ s/row_marker/element_widths '4,2,8,1', row_marker/r,
	q{d boolean OPTIONS (column '_', element '4', position '15')}, 'INSERT INTO second VALUES (9)';
is(tried("ALTER TABLE four DROP a, DROP b, DROP c; $with_widths"), 1, 'a second table with the widths can insert');
is(tried($with_widths), 'SQLSTATE 0A000', '... but only if the columns that it lacks are dropped');
$db->do('CREATE TABLE words (id int PRIMARY KEY, word text)');
move('words');
$db->do(q{ALTER FOREIGN TABLE words OPTIONS (mvcc 'off')});
$db->do(q{BEGIN; SET LOCAL client_min_messages = error; SET LOCAL htable_fdw.write_mode = through;}
	. ' ALTER TABLE words DROP word; INSERT INTO words VALUES (1); ROLLBACK');
is(outcome($db, 'TABLE words'), '1,NULL', 'a cell without declared elements is still a packed one');
is(tried("ALTER FOREIGN TABLE four OPTIONS ($_)"), 'SQLSTATE 22023', "invalid widths are refused: $_")
	for q{SET element_widths '4,0'}, q{SET element_widths '4,x'}, 'DROP row_marker';
my $add = q{ALTER TABLE book ADD late int OPTIONS (column '_', element '5'%s); SELECT count(late) FROM book};
is(tried(sprintf $add, ''), 0, 'an element can be added');
is(tried(sprintf $add, q{, position '40'}), 'SQLSTATE 22P03', '... but no position that stored rows lack');
is(tried('ALTER TABLE book ALTER sold TYPE int'), 'SQLSTATE 0A000', 'a stored value keeps its width');
is(tried('UPDATE book SET sold = NULL; ALTER TABLE book ALTER sold TYPE int; UPDATE book SET sold = id;'
	. ' SELECT title, sold FROM book WHERE sold < 2'), 'Emma,1', 'a column without values can change it');

$db->do(<<'SQL');
CREATE TABLE page (id int PRIMARY KEY, n int, short text, long text, squeezed text, rare bytea);
INSERT INTO page SELECT g, g, 's', repeat(md5(g::text), 10), repeat('z', 4000 * (g % 4 / 3))
	FROM generate_series(1, 2000) g;
UPDATE page SET rare = repeat('r', 300000)::bytea WHERE id = 1
SQL
move('page');
$db->do('ALTER TABLE page ADD later int NOT NULL DEFAULT 5');
is(places('page'), 'later,NULL,NULL; long,NULL,NULL; n,1,1; rare,NULL,NULL; short,2,NULL; squeezed,NULL,NULL',
	'large and later columns have their own cells');
my %bytes = map { $_ => sum0(plan_values(plan_of($db, "SELECT $_ FROM page"), 'HBase Bytes')) } 'id', 'n', 'n, short';
cmp_ok($bytes{'n, short'}, '<', 2000 * 80, '... which reads of the others omit');
cmp_ok($bytes{id}, '<=', $bytes{n} - 2000 * 20, 'a read of the key fetches no values');

# ---- writes ----

$db->do(<<'SQL');
CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, a int CHECK (a > 0), b text,
	twice int GENERATED ALWAYS AS (a * 2) STORED);
INSERT INTO item VALUES (1, 1, 1, 'one'), (2, 2, NULL, 'two')
SQL
move('item');
my $upserts = q{ALTER FOREIGN TABLE item OPTIONS (insert_mode 'upsert')};
is(tried("$upserts; INSERT INTO item (id, b) VALUES (1, 'x'), (3, 'y'); INSERT INTO item (id, a) VALUES (2, 4), (2, 5);"
	. ' TABLE item'), '1,1,1,x,2; 2,2,5,two,10; 3,NULL,NULL,y,NULL', 'an upsert keeps the columns that it omits');
is(tried("$upserts; INSERT INTO item (id, code) VALUES (1, 2)"), 'SQLSTATE 23505', '... and checks unique values');
$db->do(q{BEGIN; UPDATE item SET b = 'new' WHERE id = 1});
is(outcome($other, q{SET lock_timeout = '2s'; INSERT INTO item VALUES (9, 1)}), 'SQLSTATE 23505',
	'an UPDATE of another column locks no unique value');
my $written = 'SELECT sum(rows_written) FROM htable_stat_servers';
my $before = outcome($db, $written);
$db->do('COMMIT');
is(outcome($db, $written) - $before, 1, '... and writes no index entry');

my $bulk = q{SET LOCAL htable_fdw.write_mode = bulk; INSERT INTO book (id, title) VALUES};
$db->do(q{ALTER FOREIGN TABLE book OPTIONS (insert_mode 'upsert', mvcc 'off')});
is(state_of($db, "$bulk (4, 'Ulysses')") . outcome($db, 'SELECT * FROM book WHERE id = 4'), '4,Ulysses,NULL,NULL',
	'a bulk load may omit columns of new rows');
is(state_of($db, "$bulk (1, 'lost')") . outcome($db, 'SELECT price FROM book WHERE id = 1'), '0A0001.50',
	'... but loses no value of existing ones');
$db->do("SELECT htable_alter_family('hbase', '" . stored('book')
	. q{', 'alter', 'd', '{"VERSIONS": 2147483647, "KEEP_DELETED_CELLS": "TRUE"}')});
my $past = outcome($db, q{SELECT now() + '10 ms' FROM pg_sleep(0.02)});
$db->do(q{SET client_min_messages = error; UPDATE book SET sold = 8 WHERE id = 1});
is(tried("SET LOCAL htable_fdw.as_of = '$past'; SELECT id FROM book WHERE sold IS NULL"), '1; 4',
	'the past can be read');

my $snapshots = HTableSnapshots->new($t, $db, stored('book'));
$snapshots->take(stored('book'));
$snapshots->declare(stored('book'), q{id int, sold bigint OPTIONS (column '_', element '2', position '5')},
	q{key 'id', family 'd', encoding 'postgres'});
is(outcome($db, 'SELECT id FROM kept WHERE sold = 3 OR sold IS NULL'), '2; 3; 4', '... and so can a snapshot');
$t->htool("drop-snapshot\t" . stored('book'));
$db->do('SET client_min_messages = notice');

$db->do('BEGIN; INSERT INTO page (id) SELECT generate_series(2001, 12000); COMMIT;'
	. ' BEGIN; SET LOCAL htable_fdw.shared_row_locks = 0; UPDATE page SET n = 0');
$other->do(q{UPDATE page SET short = 't' WHERE id = 11990});
like(messages_of($db, 'COMMIT'), qr/concurrent update.*htable_in_batches/s, 'a backfill without locks gets a hint');

# ---- privileges ----

my $role = 'packed_rows_reader';
$t->htool(put(stored('page'), "\x80\0\0\0", 'd', '_', 'secret'));
$db->do("DROP ROLE IF EXISTS $role; CREATE ROLE $role; CREATE USER MAPPING FOR $role SERVER hbase;"
	. " GRANT SELECT (id, n) ON page TO $role");
like(messages_of($db, 'SELECT n FROM page'), qr/secret/, 'an error shows a malformed cell');
like(messages_of($db, "SET LOCAL ROLE $role; SELECT n FROM page"), qr/^(?!.*secret).*several columns/s,
	'... only to a role that may read all columns');
$db->do("DROP OWNED BY $role; DROP ROLE $role");

# ---- compression and size ----

$db->do("CREATE TABLE $_ (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int, g text); INSERT INTO $_"
	. q{ SELECT i, 1, 2, 3, 4, 5, 6, repeat('g', 200) FROM generate_series(1, 33000) i}) for qw(loose tight);
is(state_of($db, q{ALTER SERVER hbase OPTIONS (compression 'zip')}), 22023, 'an unknown codec is refused');
$db->do(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')});
like(move('loose'), qr/takes about \d+ MB in HBase.*HINT: .*move_layout.*compression/s, 'growth gets a hint');
$db->do(q{ALTER SERVER hbase OPTIONS (DROP move_layout, compression 'lzo', DROP bulk_storage)});
like(move('tight'), qr/^ERROR: .*lzo/is, 'a codec that the cluster lacks fails the move');
$db->do(q{ALTER SERVER hbase OPTIONS (SET compression 'gz'); CREATE INDEX ON tight (a)});
like(move('tight'), qr/takes about [1-3]0\d\d kB in HBase\n[^\n]*\n(?!HINT)/, 'a compressed table is small');
is(outcome($db, q{SELECT count(*) FROM htable_list_tables('hbase'), htable_describe('hbase', table_name) d}
	. " WHERE starts_with(table_name, '" . stored('tight') . q{') AND d.attributes::text ~ 'GZ'}), 2,
	'... and so is its index');
$db->do('SET client_min_messages = error; DROP INDEX tight_a_idx; ALTER TABLE item DROP CONSTRAINT item_code_key');
done_testing();
