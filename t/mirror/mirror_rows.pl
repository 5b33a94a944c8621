# mirror_rows.pl - a mirror loses no row that HBase has, and one bad row stops no other.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBulk;
use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_rows', bare => 1);
my $pg = HTableNode->new('mirrored_rows');
my $table = $t->table('rows');
$t->htool("create\t$table\ta,REPLICATION_SCOPE=1");
$t->make_server($pg->db, 'hbase');

# Creates a foreign table over the rows whose keys begin with its name and a colon.
sub declare
{
	my ($name, $key, $columns, $options) = @_;
	return $pg->run("CREATE FOREIGN TABLE $name (k $key OPTIONS (column ':key'), $columns) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'a', key_prefix '$name:', write_mode 'transaction'"
		. ($options ? ", $options)" : ')'));
}

# The foreign table "raw" shows all rows of the HBase table, with their whole keys as text.
$pg->run("CREATE FOREIGN TABLE raw (k text OPTIONS (column ':key'), v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a', insert_mode 'upsert')");

sub rows_of { return $pg->value("SELECT string_agg(concat_ws('=', k, v), ' ' ORDER BY k) FROM $_[0]") // '' }

# ---- row keys that are spelled in more than one way ----

declare('numbers', 'int', 'v text');
$pg->run("INSERT INTO raw VALUES ('numbers:7', 'seven'), ('numbers:008', 'eight'), ('numbers:9', 'nine')",
	"SELECT htable_mirror('numbers', 'numbers_here')");
$t->htool(map({ "delete\t$table\tnumbers:$_\t-\t-\t-" } '007', '8', '+8', 'no number'),
	put($table, 'numbers:100', 'a', 'v', 'later'));
eventually(sub { $pg->value('SELECT count(*) FROM numbers_here WHERE k = 100') });
is(rows_of('numbers_here'), '7=seven 8=eight 9=nine 100=later',
	'the delete of a key that HBase lacks leaves the row of another spelling');
$pg->in_one_batch('numbers_here', "INSERT INTO raw VALUES ('numbers:09', 'second')");
$pg->run("SELECT htable_mirror_wait('numbers_here')", "DELETE FROM raw WHERE k = 'numbers:09'");
ok($pg->arrives('numbers', 'numbers_here'), 'of two spellings the one that stays gives the row');
$pg->run("DELETE FROM raw WHERE k IN ('numbers:7', 'numbers:008')");
ok($pg->arrives('numbers', 'numbers_here'), 'a row goes with its last spelling');
is($pg->value('SELECT count(*) FROM htable_mirror_spellings'), 0, '... which is then forgotten');
$pg->run("INSERT INTO raw VALUES ('numbers:0010', 'ten')", "SELECT htable_mirror_wait('numbers_here')",
	'INSERT INTO numbers_here VALUES (11)');
is($pg->value("SELECT htable_mirror_compare('numbers_here')") . ' ' . rows_of('numbers_here'),
	'1 9=nine 10=ten 100=later', 'a comparison deletes only what HBase has in no spelling');

$pg->run("CREATE FOREIGN TABLE padded (k int OPTIONS (column ':key', format '000'), v int) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'a', key_prefix 'padded:', null '')",
	'INSERT INTO padded VALUES (7, 1), (8, 2)', "SELECT htable_mirror('padded', 'padded_here')");
$pg->run("INSERT INTO raw VALUES ('padded:007', '')", "DELETE FROM raw WHERE k = 'padded:008'",
	"SELECT htable_mirror_wait('padded_here')");
is(rows_of('padded_here'), '7', 'a mirror follows the options format and null');

declare('decimals', 'numeric', 'v text');
$pg->run("INSERT INTO raw VALUES ('decimals:1.0', 'first')", "SELECT htable_mirror('decimals', 'decimals_here')");
$pg->in_one_batch('decimals_here', "INSERT INTO raw VALUES ('decimals:1.00', 'x')",
	"DELETE FROM raw WHERE k = 'decimals:1.00'");
$pg->run("SELECT htable_mirror_wait('decimals_here')");
is(rows_of('decimals_here'), '1.0=first', 'the delete of an equal key in other bytes leaves the row');
$pg->run("INSERT INTO raw VALUES ('decimals:1.000', 'second')", "SELECT htable_mirror_wait('decimals_here')",
	"DELETE FROM raw WHERE k = 'decimals:1.000'", "SELECT htable_mirror_wait('decimals_here')");
is(rows_of('decimals_here'), '1.0=first', '... also after that key has replaced it');
$pg->run("INSERT INTO raw VALUES ('decimals:1.00', 'third')", "SELECT htable_mirror_wait('decimals_here')",
	'BEGIN', "SELECT htable_mirror_retry('decimals_here')",
	'DELETE FROM htable_mirror_spellings', 'UPDATE htable_mirror_list SET spellings_of = NULL', 'COMMIT',
	"DELETE FROM raw WHERE k = 'decimals:1.00'", "SELECT htable_mirror_wait('decimals_here')");
is(rows_of('decimals_here'), '1.0=first',
	'... and where the spellings are not known, as after an update from version 1.2');

$pg->run('CREATE DOMAIN small AS int');
declare('checked', 'small', 'v int');
$pg->run("INSERT INTO raw VALUES ('checked:008', '8'), ('checked:500', '5')",
	"SELECT htable_mirror('checked', 'checked_here')",
	'ALTER DOMAIN small ADD CHECK (VALUE < 100) NOT VALID', "DELETE FROM raw WHERE k = 'checked:500'");
ok($pg->arrives('checked', 'checked_here'), 'a row is deleted whose key its domain would refuse by now');
$pg->run("UPDATE raw SET v = 'bad' WHERE k = 'checked:008'",
	"ALTER FOREIGN TABLE checked OPTIONS (ADD cache_blocks 'off')", "SELECT htable_mirror_wait('checked_here')");
is(rows_of('checked_here'), '8=8', 'a comparison keeps a row in another spelling whose cell does not decode');
$pg->run('DROP TABLE checked_here');

# ---- unique values that move ----

declare('users', 'text', 'v text');
$pg->run("INSERT INTO users SELECT chr(96 + i), i FROM generate_series(1, 9) AS i",
	"SELECT htable_mirror('users', 'users_here')", 'CREATE UNIQUE INDEX one_value ON users_here (v)',
	'ALTER TABLE users_here ADD own int', 'UPDATE users_here SET own = ascii(k)');
for my $direct ('off', 'on')
{
	$pg->set(enable_mirror_direct_delete => $direct);
	$pg->in_one_batch('users_here', "DELETE FROM users WHERE v = '9'", "INSERT INTO users VALUES ('A $direct', '9')");
	ok($pg->arrives('users', 'users_here', 'k, v'),
		"a row takes the value of one that is deleted (direct delete $direct)");
}
$pg->in_one_batch('users_here', "UPDATE users SET v = 'other' WHERE k = 'b'", "UPDATE users SET v = '2' WHERE k = 'a'");
ok($pg->arrives('users', 'users_here', 'k, v'), 'a row takes the value that another has given up');
my $rotate = "UPDATE users SET v = (v::int - 2) % 6 + 3 WHERE k BETWEEN 'c' AND 'h'";
$pg->in_one_batch('users_here', $rotate);
ok($pg->arrives('users', 'users_here', 'k, v'), 'six rows pass their values around');
is($pg->value('SELECT count(*) FROM users_here WHERE own = ascii(k)'), 8, '... and keep their own columns');
$pg->in_one_batch('users_here', $rotate, "UPDATE users SET v = 'other' WHERE k = 'a'");
is($pg->value("SELECT htable_mirror_wait('users_here')") . ' ' . $pg->set_aside('users_here'), '0 users:a 23505',
	'a true duplicate is set aside');
is($pg->differences('users', 'users_here', 'k, v'), 2, '... and keeps no other row from its exchange');
$pg->run("DELETE FROM users WHERE k = 'b'");
ok($pg->follows('users', 'users_here', 'k, v'), '... and arrives by itself when the value is free');
$pg->run('ALTER TABLE users_here DROP own, ALTER v SET NOT NULL');
$pg->in_one_batch('users_here', $rotate);
ok($pg->arrives('users', 'users_here'), 'values that may not be NULL are exchanged too');
$pg->run("UPDATE users_here SET k = 'stray' WHERE k = 'c'");
is($pg->value("SELECT htable_mirror_compare('users_here')") . ' ' . $pg->differences('users', 'users_here'), '2 0',
	'a comparison replaces a row by another with the same value');

$pg->run('DROP INDEX one_value', 'ALTER TABLE users_here ALTER v DROP NOT NULL, ADD CONSTRAINT one_value UNIQUE (v)',
	'CREATE TABLE child (v text REFERENCES users_here (v) ON UPDATE CASCADE)', "INSERT INTO child VALUES ('3')");
$pg->in_one_batch('users_here', $rotate);
is($pg->value("SELECT htable_mirror_wait('users_here')") . ' ' . $pg->value('TABLE child'), '0 3',
	'no exchange passes NULL on to rows that refer to the values');
$pg->run(q{SELECT htable_move('child', 'hbase', '} . $t->table("child$$") . q{')});
$pg->run(q{SELECT htable_mirror_retry('users_here')}, q{SELECT htable_move_back('child')});
is($pg->value('TABLE child'), 3, '... nor to such rows in HBase');

declare('seats', 'int', 'v int, w int');
$pg->run('DROP TABLE child, users_here', 'INSERT INTO seats SELECT i, i, 0 FROM generate_series(1, 9) AS i',
	'CREATE TABLE seats_here (k int PRIMARY KEY, v int NOT NULL, w int, own int)',
	"SELECT htable_mirror('seats', 'seats_here')",
	'ALTER TABLE seats_here ADD UNIQUE (v) DEFERRABLE', 'CREATE TABLE fired (what text)',
	q{CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO fired}
		. q{ VALUES (TG_NAME || ':' || NEW.k); RETURN NULL; END$$},
	'CREATE TRIGGER of_w AFTER UPDATE OF w ON seats_here FOR EACH ROW EXECUTE FUNCTION note()');
$pg->in_one_batch('seats_here', 'UPDATE seats SET v = 8 - v WHERE k IN (1, 7)', 'UPDATE seats SET w = 1 WHERE k = 1',
	'UPDATE seats SET v = 9 WHERE k = 4');
$pg->run("SELECT htable_mirror_wait('seats_here')");
is($pg->set_aside('seats_here') . ', ' . $pg->value("SELECT string_agg(what, ' ') FROM fired"), 'seats:4 23505, of_w:1',
	'a deferrable constraint takes an exchange beside a true duplicate, and beside a trigger with UPDATE OF');
$pg->run('DROP TABLE seats_here', 'DELETE FROM fired', 'DELETE FROM seats',
	'INSERT INTO seats SELECT i, i, 0 FROM generate_series(1, 300) AS i',
	"SELECT htable_mirror('seats', 'seats_here')", 'CREATE UNIQUE INDEX ON seats_here (v)');
$pg->run('UPDATE seats SET v = v % 300 + 1 WHERE k % 2 = 0', "SELECT htable_mirror_compare('seats_here')",
	'UPDATE seats SET v = v % 300 + 1 WHERE k % 2 = 1');
ok($pg->follows('seats', 'seats_here'), 'hundreds of rows exchange their values, although their changes arrive apart');
$pg->run('DROP TABLE seats_here');

# ---- foreign keys ----

declare('customer', 'text', 'v text');
declare('sale', 'text', 'v text');
$pg->run("INSERT INTO customer VALUES ('old', 'x')", "INSERT INTO sale VALUES ('a', 'old')",
	"SELECT htable_mirror('customer', 'customer_here'), htable_mirror('sale', 'sale_here')",
	'ALTER TABLE sale_here ADD FOREIGN KEY (v) REFERENCES customer_here');
$pg->in_one_batch('customer_here, sale_here', "INSERT INTO customer VALUES ('new', 'x')", "UPDATE sale SET v = 'new'",
	"DELETE FROM customer WHERE k = 'old'");
ok($pg->follows('sale', 'sale_here') && $pg->follows('customer', 'customer_here'),
	'two mirrors with a foreign key do not wait for each other');

# ---- rows that are set aside ----

declare('items', 'text', 'v int');
$pg->run("SELECT htable_mirror('items', 'items_here')", 'ALTER TABLE items_here ADD CONSTRAINT positive CHECK (v > 0)',
	"INSERT INTO raw SELECT 'items:' || i, CASE i WHEN 17 THEN 'none' WHEN 400 THEN '-1' ELSE i::text END"
		. " FROM generate_series(1, 1000) AS i",
	"INSERT INTO items SELECT 'long' || string_agg(md5(i::text), ''), 1 FROM generate_series(1, 100) AS i");
is($pg->value("SELECT htable_mirror_wait('items_here')"), 0, 'the wait tells that rows are set aside');
is($pg->set_aside('items_here'), 'items:17 22P02, items:400 23514, items:long 54000',
	'a bad cell, a violated check and a long key are shown with their errors');
is($pg->value('SELECT count(*) FROM items_here') . ' ' . $pg->awaited('items_here', 'state', qr/incomplete/),
	'998 incomplete', '... while all other rows have arrived');
$pg->run("UPDATE raw SET v = '17' WHERE k = 'items:17'", "DELETE FROM raw WHERE k LIKE 'items:long%'",
	'ALTER TABLE items_here DROP CONSTRAINT positive', "SELECT htable_mirror_wait('items_here')");
is($pg->value("SELECT count(*) FROM htable_mirror_errors WHERE row_key <> 'items:400'"), 0,
	'a row that changes is tried again');
is($pg->value("SELECT htable_mirror_retry('items_here')") . ' ' . $pg->differences('items', 'items_here'),
	'0 0', '... and so is one on request');
is($pg->awaited('items_here', "state || ' ' || coalesce(last_error, 'well')", qr/following well/), 'following well',
	'... after which the view is clean');

$pg->run("UPDATE raw SET v = 'none' WHERE k = 'items:5'");
is($pg->value("SELECT htable_mirror('items', 'second')") . ' ' . $pg->set_aside('second'), '999 items:5 22P02',
	'a first copy sets a bad row aside');
$pg->run('DROP TABLE second', "DELETE FROM raw WHERE k = 'items:5'");
declare('wrong', 'text', 'v date');
$pg->run("INSERT INTO raw VALUES ('wrong:a', 'x'), ('wrong:b', 'y')");
like($pg->refusal("SELECT htable_mirror('wrong', 'second')"), qr/^22007/, '... but fails if no row is good');
$pg->run("INSERT INTO raw VALUES ('numbers:09', 'x')");
like($pg->refusal("SELECT htable_mirror('numbers', 'second')"), qr/^23505/, '... or two keys have one value');
ok(eventually(sub {
	$pg->value("SELECT count(*) FROM htable_mirror_failures WHERE local_table <> 'items_here'::regclass") == 0;
}),
	'the errors of a mirror end with it');

$pg->run("ALTER SERVER hbase OPTIONS (ADD max_response_size '1MB', ADD fetch_bytes '64kB')");
$pg->in_one_batch('items_here',
	"INSERT INTO raw VALUES ('items:huge', repeat('1', 3000000)), ('items:g', '1'), ('items:i', '1')");
$pg->run("SELECT htable_mirror_wait('items_here')");
is($pg->set_aside('items_here') . ' ' . $pg->value("SELECT count(*) FROM items_here WHERE k IN ('g', 'i')"),
	'items:huge 54000 2', 'a row that is too large to be read keeps no other out');
$pg->run("INSERT INTO items_here VALUES ('stray')", 'ALTER TABLE items_here OWNER TO pg_monitor',
	'GRANT SELECT ON items TO pg_monitor', 'CREATE USER MAPPING FOR pg_monitor SERVER hbase');
ok(eventually(sub { !$pg->value("SELECT count(*) FROM items_here WHERE k = 'stray'") }),
	'... nor does it stop a comparison');
$pg->run('DROP TABLE items_here', 'ALTER SERVER hbase OPTIONS (DROP max_response_size, DROP fetch_bytes)');

declare('log', 'text', 'v text', "unique_check 'commit'");
$pg->run("INSERT INTO log VALUES ('bad', 'is there')",
	'CREATE FUNCTION pass_on() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO log VALUES (NEW.k, NEW.v);'
		. ' RETURN NULL; END$$',
	'CREATE TRIGGER pass_on AFTER INSERT ON customer_here FOR EACH ROW EXECUTE FUNCTION pass_on()');
$pg->in_one_batch('customer_here', "INSERT INTO customer VALUES ('a', 'x'), ('bad', 'x'), ('c', 'x')");
$pg->run("SELECT htable_mirror_wait('customer_here')");
is(rows_of('customer_here') . ', ' . $pg->set_aside('customer_here'), 'a=x c=x new=x, customer:b 23505',
	'a row that fails only at COMMIT keeps no other out');

# A trigger counts the listed rows whenever the worker tries the bad one, also between a failed batch and its retries.
$pg->run("INSERT INTO customer SELECT chr(i), 'x' FROM generate_series(100, 119) AS i",
	"SELECT htable_mirror_wait('customer_here')", 'CREATE SEQUENCE listed MINVALUE 0',
	'CREATE FUNCTION count_listed() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN'
		. q{ PERFORM setval('listed', greatest(last_value, (SELECT count(*) FROM htable_mirror_errors}
		. q{ WHERE local_table = TG_RELID))) FROM listed; RETURN NULL; END$$},
	'CREATE TRIGGER count_listed AFTER INSERT ON customer_here FOR EACH ROW EXECUTE FUNCTION count_listed()');
$pg->in_one_batch('customer_here', "UPDATE customer SET v = 'x'",
	"INSERT INTO customer VALUES ('gone', 'x'), ('gone too', 'x')", "DELETE FROM customer WHERE k LIKE 'gone%'");
$pg->run("SELECT htable_mirror_wait('customer_here')", 'DROP TRIGGER count_listed ON customer_here');
is($pg->value('SELECT last_value FROM listed'), 1, '... and rows that are current are never listed with its error');
$pg->in_one_batch('customer_here', "UPDATE customer SET v = 'y'", "DELETE FROM customer WHERE k ~ '^[d-w]\$'");
$pg->run("SELECT htable_mirror_wait('customer_here')");
is(rows_of('customer_here') . ', ' . $pg->set_aside('customer_here'), 'a=y c=y new=y, customer:b 23505',
	'... while updates and deletes arrive beside it');

$pg->run('DROP TRIGGER pass_on ON customer_here',
	"ALTER FOREIGN TABLE log OPTIONS (SET write_mode 'through', DROP unique_check)",
	q{CREATE FUNCTION pass_some() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
	  IF NEW.k = 'z' THEN RAISE 'refused' USING ERRCODE = '53400'; END IF;
	  INSERT INTO log VALUES (NEW.k, NEW.v); RETURN NULL; END$$},
	'CREATE TRIGGER pass_some AFTER INSERT ON customer_here FOR EACH ROW EXECUTE FUNCTION pass_some()');
$pg->in_one_batch('customer_here', "DELETE FROM customer WHERE k = 'bad'",
	"INSERT INTO customer VALUES ('x', 'x'), ('y', 'x'), ('z', 'x')");
$pg->run("SELECT htable_mirror_wait('customer_here')");
is($pg->set_aside('customer_here') . ' ' . $pg->value("SELECT count(*) FROM log WHERE k IN ('x', 'y')"),
	'customer:z 53400 2', 'a trigger writes to HBase once for each row, although it refuses another with any SQLSTATE');

declare('words', 'text', 'v tsvector');
$pg->run("INSERT INTO raw VALUES ('words:good', 'a'), ('words:bad', chr(39))");
is($pg->value("SELECT htable_mirror('words', 'words_here')") . ' ' . $pg->set_aside('words_here'), '1 words:bad 42601',
	'a first copy sets a bad cell aside, whatever SQLSTATE its type has for it');

# ---- UPDATE OF ----

declare('prices', 'text', 'price int, views int');
$pg->run("INSERT INTO prices VALUES ('a', 10, 0), ('b', 10, 0), ('c', 10, 0)",
	'CREATE TABLE prices_here (views int, k text PRIMARY KEY, price int) PARTITION BY HASH (k)',
	'CREATE TABLE prices_part PARTITION OF prices_here FOR VALUES WITH (MODULUS 1, REMAINDER 0)',
	"SELECT htable_mirror('prices', 'prices_here')",
	map { "CREATE TRIGGER of_$_ AFTER UPDATE OF $_ ON prices_part FOR EACH ROW EXECUTE FUNCTION note()" } qw(price k));
$pg->in_one_batch('prices_here', "UPDATE prices SET views = 1 WHERE k IN ('a', 'b')",
	"UPDATE prices SET price = NULL WHERE k = 'b'",
	"UPDATE prices SET price = 10 WHERE k = 'c'", "INSERT INTO prices VALUES ('d', 1, 1)");
ok($pg->arrives('prices', 'prices_here', 'k, price, views'), 'rows that differ in different columns arrive together');
is($pg->value("SELECT string_agg(what, ' ') FROM fired"), 'of_price:b',
	'UPDATE OF fires only for a column that has changed');

# ---- records in cells ----

declare('events', 'text', q(v jsonb OPTIONS (encoding 'avro', schema '{"type": "map", "values": "int"}'),)
	. q( bytes bytea OPTIONS (column 'v')));
$pg->run(q(INSERT INTO events (k, bytes) VALUES ('a', '\x02026e0200')), "SELECT htable_mirror('events', 'events_here')",
	"CREATE INDEX ON events_here ((v->>'n'))", q(INSERT INTO events (k, bytes) VALUES ('b', '\x02026e0400')),
	q(UPDATE events SET bytes = '\x00' WHERE k = 'a'), "SELECT htable_mirror_wait('events_here')");
is(rows_of('events_here'), 'a={} b={"n": 2}', 'a mirror holds the JSON of records');

# ---- bulk loads, which HBase does not ship ----

HTableBulk::use_staging($pg->db, 'hbase');
$pg->run("BEGIN; SET LOCAL htable_fdw.write_mode = 'bulk'; INSERT INTO prices SELECT 'n' || i, i, 0"
	. " FROM generate_series(1, 3000) i; INSERT INTO prices VALUES ('a', NULL, 5); COMMIT");
ok(eventually(sub { $pg->differences('prices', 'prices_here', 'k, price, views') == 0 }, 25),
	'the rows of a bulk load arrive, without an option and without a wait');

unlike($pg->logged, qr/terminated by signal|leak|was not closed|still active/, 'nothing has crashed or leaked');

$t->finish;
done_testing();
