# bad_cells.pl - a bad cell fails only the statements that read its value, so that an UPDATE can repair it.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of put sqlstate_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('bad_cells');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('visitor');
$t->htool("create\t$table\td;e");
$db->do(q{CREATE TABLE wanted AS SELECT 'Ana' AS who, 30 AS years});

my $BAD = 'SQLSTATE 22P02';
my $key = q{id text OPTIONS (column ':key') COLLATE "C"};
my $cells = 'name text, age int, score int';
my $prefix = 0;

# Declares the table t with a row whose age is bad and a good one, and the table stored, which shows their cells.
sub declare
{
	my (%given) = @_;
	my ($keys, $columns) = ($given{key} // $key, $given{columns} // $cells);
	my $server = "SERVER hbase OPTIONS (table_name '$table', family 'd', key_prefix '@{[ ++$prefix ]}.'";
	$db->do($_) for 'SET client_min_messages = error', 'DROP FOREIGN TABLE IF EXISTS t, stored CASCADE',
		"CREATE FOREIGN TABLE stored ($keys, name text, age text, score text) $server)",
		q{INSERT INTO stored (id, name, age, score) VALUES ('a', 'Ana', 'n/a', 1), ('b', 'Budi', 20, 2)},
		"CREATE FOREIGN TABLE t ($keys, $columns) $server@{[ $given{options} // '' ]})", 'RESET client_min_messages';
	return;
}

sub stored { return outcome($db, 'SELECT id, name, age, score FROM stored') }

# Returns the outcome of each statement.  They are rolled back.
sub tried
{
	my @statements = @_;
	$db->do('BEGIN');
	my @outcomes = map { outcome($db, $_) } @statements;
	$db->do('ROLLBACK');
	return join ' | ', @outcomes;
}

# ---- statements that do not read the cell ----

my %tables = (
	'a plain table' => {},
	'a hash prefix' => {
		key => "hash text OPTIONS (column ':key', length '2') GENERATED ALWAYS AS (left(md5(id), 2)) STORED, $key" },
	'a CHECK on other columns' => { columns => "$cells, CHECK (name <> '' AND score > 0)" },
	'a second family' => { columns => "$cells, note text OPTIONS (column 'e:note')" },
	'a row marker' => { columns => 'name text NOT NULL, age int, score int', options => ", row_marker 'd:name'" });
my @searches = (q{name = 'Ana'}, q{upper(name) = 'ANA'}, q{id IN ('a', 'z')});
for my $mode (qw(through transaction))
{
	$db->do("SET htable_fdw.write_mode = '$mode'");
	for my $name (sort keys %tables)
	{
		declare(%{ $tables{$name} });
		is(join('', map { outcome($db, "UPDATE t SET score = score + 1 WHERE $_") } @searches) . stored(),
			'111a,Ana,n/a,4; b,Budi,20,2', "$mode, $name: an UPDATE of another column keeps the bad cell");
		for my $rest ((map {"30 WHERE $_"} @searches), 'years FROM wanted WHERE name = who')
		{
			$db->do(q{UPDATE stored SET age = 'n/a' WHERE id = 'a'});
			is(outcome($db, "UPDATE t SET age = $rest RETURNING name, age, score") . ' ' . stored(),
				'Ana,30,4 a,Ana,30,4; b,Budi,20,2', "... and SET age = $rest repairs it");
		}
		$db->do(q{UPDATE stored SET age = 'n/a' WHERE id = 'a'});
		is(outcome($db, q{DELETE FROM t WHERE name = 'Ana' RETURNING score}) . ' ' . stored(), '4 b,Budi,20,2',
			'... and a DELETE returns the other columns');
	}
}

declare(columns => "$cells, CHECK (score > 0)");
is(messages_of($db, 'UPDATE t SET score = 5'), '', 'there is no warning of a cell that the statement does not read');
is(outcome($db, 'CALL htable_in_batches($$UPDATE t SET score = score + 1$$)') . ' ' . stored(),
	'2 a,Ana,n/a,6; b,Budi,20,6', 'htable_in_batches passes the bad cell');
my $upsert = q{INSERT INTO t (id, score) VALUES ('a', 7) ON CONFLICT (id) DO UPDATE SET};
is(tried("$upsert score = t.score + 1 RETURNING name, score", "$upsert age = t.score RETURNING *"),
	'Ana,7 | a,Ana,7,7', 'an upsert passes the bad cell, or repairs it');
my @parent = (qq{CREATE TABLE parent (id text COLLATE "C", $cells) PARTITION BY LIST (id)},
	'ALTER TABLE parent ATTACH PARTITION t DEFAULT');
my $merge = q{MERGE INTO parent AS t USING (VALUES ('a', 8)) AS s (id, age) ON t.id = s.id}
	. ' WHEN MATCHED THEN UPDATE SET age = s.age WHEN NOT MATCHED THEN INSERT (id, age) VALUES (s.id, s.age)';
like(tried(@parent, $merge, 'SELECT age FROM t'), qr/\| 20; 8$/, 'so does MERGE');
is(tried(q{UPDATE t SET id = 'c' WHERE name = 'Ana'}, 'TABLE stored'), '1 | b,Budi,20,6; c,Ana,n/a,6',
	'a row takes its bad cell to a new key');
is(tried(q{UPDATE t SET name = name || '!'}, q{UPDATE t SET age = length(name) WHERE name = 'Ana!'}, 'TABLE t'),
	'2 | 1 | a,Ana!,4,6; b,Budi!,20,6', "a statement sees the transaction's earlier changes");
is(tried(q{UPDATE t SET name = NULL, score = NULL WHERE name = 'Ana'}, q{UPDATE t SET age = NULL WHERE name IS NULL}),
	'1 | SQLSTATE 23502', 'a bad cell counts as the last cell of its row');

# ---- statements that read it ----

declare();
for my $sql ('UPDATE t SET age = age + 1', 'UPDATE t SET score = 0 WHERE age + 1 > 0',
	'UPDATE t SET name = t::text', 'UPDATE t SET score = 0 RETURNING age', 'UPDATE t SET score = 0 RETURNING t',
	'UPDATE t SET (score, name) = (SELECT t.age, who FROM wanted)',
	'UPDATE t SET score = 0 FROM wanted WHERE years > age', 'DELETE FROM t RETURNING *', "$upsert score = t.age",
	"$upsert score = 0 WHERE t.age IS NULL", "$upsert score = 0 RETURNING age")
{
	like(outcome($db, $sql) . ($db->errstr // ''), qr/^$BAD.*HINT: .* repair .* column "age" .* on_bad_value 'null'/s,
		"$sql fails, and names the way out");
}

$t->htool(put($table, "$prefix.c", 'd', 'age', pack 'N', 30));
like(messages_of($db, q{UPDATE t SET age = age + 1 WHERE id = 'c'}), qr/HINT: +The bytes .*encoding 'binary'/,
	'a cell that looks like another type gets that hint, and is not to be overwritten');
$db->do(q{DELETE FROM t WHERE id = 'c'});

if ($db->{pg_server_version} >= 180_000)
{
	is(tried(map {"UPDATE t SET age = 1 WHERE name = '$_' RETURNING old.age, new.age"} qw(Budi Ana)), "20,1 | $BAD",
		'RETURNING old gets the value or an error');
}

$db->do(q{CREATE FUNCTION copy_age() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.name = OLD.age; RETURN NEW; END'});
my $trigger = 'CREATE TRIGGER copy_age BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION copy_age()';
my %readers = (
	'NOT NULL' => [ 'ALTER TABLE t ALTER age SET NOT NULL', 't', 'Budi' ],
	'a CHECK' => [ 'ALTER TABLE t ADD CHECK (age IS NOT NULL) NOT VALID', 't', 'Budi' ],
	'a CHECK of the whole row' => [ 'ALTER TABLE t ADD CHECK (t IS NOT NULL) NOT VALID', 't', 'Budi' ],
	'a trigger' => [ $trigger, 't', 20 ],
	"a view's CHECK OPTION" => [ 'CREATE VIEW v AS SELECT * FROM t WHERE age + 1 > 0 WITH CHECK OPTION', 'v', 'Budi' ]);
for my $name (sort keys %readers)
{
	my ($ddl, $target, $expected) = @{ $readers{$name} };
	declare();
	$db->do($_) for q{UPDATE stored SET age = 1 WHERE id = 'a'}, $ddl, q{UPDATE stored SET age = 'n/a' WHERE id = 'a'};
	is(tried(map {"UPDATE $target SET score = score + 1 WHERE id = '$_' RETURNING name"} qw(b a)), "$expected | $BAD",
		"$name gets the value or an error, and never NULL");
}

declare();
$db->do($_) for 'SET client_min_messages = error', $trigger, q{ALTER TABLE t ALTER age OPTIONS (on_bad_value 'null')};
is(tried(q{UPDATE t SET age = 3 WHERE name = 'Ana' RETURNING age}), 3, 'the hint leads past a trigger');

declare(columns => 'name text, age int NOT NULL CHECK (age > score), score int');
is(tried(map {"UPDATE t SET age = $_ WHERE name = 'Ana'"} 2, 1), '1 | SQLSTATE 23514',
	'constraints test the new value of a repaired cell');

declare(columns => "$cells, total int GENERATED ALWAYS AS (age + score) STORED");
is(tried(q{UPDATE t SET score = 3 WHERE id = 'b' RETURNING total}, q{UPDATE t SET age = 3 RETURNING total}),
	'23 | 4; 6', 'a generated column gets its values');
is(tried('UPDATE t SET score = 3'), $BAD, '... or an error');
is(tried(map {"$_ WHERE id = 'b'"} 'UPDATE t SET age = age', 'UPDATE t SET total = DEFAULT', 'SELECT total FROM t'),
	'1 | 1 | 22', '... and SET DEFAULT keeps its value');

declare(columns => "$cells, CHECK (score > 0)");
state_of($db, q{UPDATE t SET score = 0 WHERE id = 'b'});
like($db->errstr, qr/contains \(b, Budi, 20, 0\)/, 'the error about a new row shows the columns that nothing reads');

$db->do('CREATE DOMAIN adult AS int NOT NULL CHECK (VALUE > 20)');
declare(columns => 'name text, age adult, score int CHECK (score > 0)');
is(tried('UPDATE t SET score = 3', 'UPDATE t SET age = 21', 'UPDATE t SET age = 20'), '2 | 2 | SQLSTATE 23514',
	'a domain tests only the values that are read or written');

# ---- partitions and row security ----

declare();
$db->do($_) for q{CREATE TABLE parted (score int, age int, name text, id text COLLATE "C") PARTITION BY RANGE (score)},
	'ALTER TABLE parted ATTACH PARTITION t FOR VALUES FROM (0) TO (10)';
is(tried(q{UPDATE parted SET name = 'x'}, 'UPDATE parted SET age = score RETURNING *', 'UPDATE parted SET score = 10'),
	'2 | 1,1,x,a; 2,2,x,b | SQLSTATE 0A000', 'a partition bound gets its values');
my $role = 'tap_bad_cells_clerk';
my @policy = ("CREATE ROLE $role", "GRANT ALL ON parted TO $role", 'ALTER TABLE parted ENABLE ROW LEVEL SECURITY',
	'CREATE POLICY known ON parted USING (true) WITH CHECK (age IS NOT NULL)',
	"CREATE USER MAPPING FOR $role SERVER hbase", "SET LOCAL ROLE $role");
like(tried(@policy, map {"UPDATE parted SET name = 'x' WHERE id = '$_'"} qw(b a)), qr/\| 1 \| $BAD$/,
	'so does a policy');

# ---- locks ----

declare();
is(tried('SELECT name FROM t WHERE score > 0 FOR UPDATE', 'SELECT age FROM t FOR UPDATE'), "Ana; Budi | $BAD",
	'FOR UPDATE fails only if the query reads the bad cell');
$db->do('BEGIN; SELECT name FROM t FOR UPDATE');
$t->htool(put($table, "$prefix.a", 'd', 'age', 'unknown'));
is(state_of($db, 'COMMIT'), '40001', '... and COMMIT still compares that cell');

for my $sql ('UPDATE t SET score = score * 10 WHERE score < 100 RETURNING score', 'SELECT score FROM t FOR UPDATE')
{
	declare();
	$other->do('BEGIN; UPDATE t SET score = score + 1');
	my $waiting = $db->prepare($sql, { pg_async => PG_ASYNC });
	$waiting->execute;
	wait_for(60, sub { $other->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
	$other->do('COMMIT');
	my $state = sqlstate_of($db, sub { $waiting->pg_result });
	is($state || join(' ', map {@$_} @{ $waiting->fetchall_arrayref }), $sql =~ /^UPDATE/ ? '20 30' : '2 3',
		"$sql passes the bad cell after a wait");
}

# ---- maps ----

declare(columns => "$cells, counts jsonb OPTIONS (column 'e:*', map_encoding 'bigint'), CHECK (score > 0)");
$t->htool(put($table, "$prefix.b", 'e', 'visits', 'n/a'));
is(messages_of($db, 'UPDATE t SET score = 3') . stored(), 'a,Ana,n/a,3; b,Budi,20,3', 'an UPDATE passes a bad map');
like(outcome($db, 'UPDATE t SET counts = NULL') . $db->errstr, qr/^SQLSTATE 22.*HINT: .* With on_bad_value 'null'/s,
	'... unless it sets the map');
$db->do($_) for 'SET client_min_messages = error', 'UPDATE t SET age = 1',
	q{ALTER TABLE t ALTER counts OPTIONS (on_bad_value 'null')},
	q{UPDATE t SET counts = counts || '{"visits": 5}' WHERE id = 'b'};
is(outcome($db, q{SELECT counts->>'visits' FROM t WHERE id = 'b'}), 5, '... which the hint makes possible');

# ---- an exclusive table with images, indexes and a packed cell ----

my $own = $t->table('own');
$t->htool("create\t$own\td");
my $server = "SERVER hbase OPTIONS (table_name '$own', family 'd'";
my $packed = join ', ', map {"$_->[0] OPTIONS (column 'd:p', element '$_->[1]')"} [ 'age TYPE', 1 ], [ 'score int', 2 ];
$db->do($_) for "CREATE FOREIGN TABLE own ($key, name text, code text, @{[ $packed =~ s/TYPE/text/r ]}) $server)",
	q{INSERT INTO own VALUES ('a', 'Ana', 'n/a', 'n/a', 1), ('b', 'Budi', '7', '20', 2)}, 'DROP FOREIGN TABLE own',
	qq{CREATE FOREIGN TABLE own ($key, name text COLLATE "C", code int, @{[ $packed =~ s/TYPE/int/r ]}) $server,}
		. q{ exclusive 'true', row_marker 'd:name')},
	'CREATE UNIQUE INDEX ON own (name, score)';
$other->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
is(join(' ', map { outcome($db, "UPDATE own SET $_ WHERE name = 'Ana'") } 'score = score + 2', 'age = 30, code = 8')
		. ' ' . outcome($db, q{SELECT * FROM own WHERE name = 'Ana' AND score = 3}), '1 1 a,Ana,8,30,3',
	'an UPDATE keeps or repairs a bad element of a packed cell, and maintains an index');
is(join(' ', map { outcome($other, "SELECT $_ FROM own") } qw(score age)), "1; 2 $BAD",
	'... and an older snapshot still has the old cells');
$other->do('ROLLBACK');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
