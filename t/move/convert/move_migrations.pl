# move_migrations.pl - no change of a moved table or of its types hides or alters a stored value.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(value);
use HTableTest qw(sqlstate_of wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('move_migrations');
my ($db, $other) = map { $t->connect } 1 .. 2;
my %hbase = map { $_ => $t->table($_) } qw(item typed);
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

# ---- ALTER FOREIGN TABLE ----

$db->do(<<'SQL');
CREATE TABLE item (id int PRIMARY KEY, gone int, note varchar(20) NOT NULL, n int);
INSERT INTO item VALUES (1, 0, 'abc', 5), (2, 0, 'b', NULL);
ALTER TABLE item DROP gone;
SQL
$db->do(move('item'));
$other->do('ALTER TABLE item ADD late int');
is(value($other, 'SELECT count(*) FROM htable_get_connections()'), 0,
	'ADD COLUMN reads no rows, although a column was dropped before the move');
$db->do('ALTER FOREIGN TABLE item RENAME note TO remark; ALTER FOREIGN TABLE item RENAME id TO k');
is(value($db, 'SELECT k, remark FROM item ORDER BY k'), '1 abc 2 b', 'RENAME keeps the values');
my %states = (
	'ALTER n TYPE float4' => '0A000', 'ALTER n SET NOT NULL' => '23502', 'ADD CHECK (n < 0)' => '23514',
	'DROP k' => '0A000', q{ALTER n TYPE bytea, ALTER n OPTIONS (SET encoding 'binary')} => q{},
	q{ADD CHECK (n < 0), OPTIONS (ADD truncatable 'true')} => q{},
	'ALTER remark TYPE text USING remark' => q{}, 'ALTER remark TYPE varchar(2) USING remark::varchar(2)' => '22001',
	'ALTER remark TYPE text USING upper(remark)' => '42809', 'ALTER remark TYPE text USING n::text' => '42809',
	'ALTER remark TYPE varchar USING remark::varchar(1)' => '42809', 'ALTER n TYPE bigint USING n::bigint' => '0A000');
is(trial("ALTER FOREIGN TABLE item $_"), $states{$_}, "$_: " . ($states{$_} || 'works')) for sort keys %states;
for ([ 'GENERATED ALWAYS AS (k * 2) STORED', 'k = k', '2 4' ], [ 'DEFAULT 1', 'x = DEFAULT', '1 1' ],
	[ 'DEFAULT 3 + 0 * random()', 'x = DEFAULT', '3 3' ])
{
	my ($definition, $set, $filled) = @$_;
	is(trial("ALTER TABLE item ADD x int $definition"), $definition eq 'DEFAULT 1' ? '' : '0A000',
		"ALTER TABLE fills a column only with a constant: $definition");
	like(said("SET LOCAL client_min_messages = notice; ALTER FOREIGN TABLE item ADD x int $definition"),
		qr/existing rows/, '... but ALTER FOREIGN TABLE adds it with a notice');
	$db->do("UPDATE item SET $set");
	is(value($db, 'SELECT x FROM item ORDER BY k'), $filled, '... and UPDATE fills it');
	$db->do('ALTER TABLE item DROP x');
}
is(trial('ALTER FOREIGN TABLE item ADD x int NOT NULL DEFAULT 3 + 0 * random()'), '0A000',
	'a NOT NULL column is not left without values');
$db->do('ALTER FOREIGN TABLE item DROP n; ALTER FOREIGN TABLE item ADD n int');
$t->connect->do('ALTER TABLE item ALTER remark TYPE text USING remark::text');
is(value($db, 'SELECT n, remark, pg_typeof(remark) FROM item WHERE k = 1'), '~ abc text',
	'dropped values stay away, and a new session accepts a cast in USING');
like(said('ALTER TABLE item ADD body oid, ADD source regclass[]'), qr/large objects.*by name/s,
	'new columns that refer to objects get warnings');

# ---- enums, row types and domains ----

$db->do(<<'SQL');
CREATE TYPE state AS ENUM ('key', 'cell', 'array', 'domain', 'range', 'multi range', 'field', 'a"b', 'missing', 'ran');
CREATE DOMAIN known AS state;
CREATE TYPE staterange AS RANGE (subtype = state);
CREATE DOMAIN word AS text;
CREATE TYPE pair AS (w word, s state);
CREATE TYPE unused AS (a int);
CREATE TABLE base (a int);
CREATE TABLE derived () INHERITS (base);
CREATE VIEW shown AS SELECT 1 AS a;
CREATE DOMAIN amount AS bigint;
CREATE DOMAIN price AS amount;
CREATE FUNCTION tell(int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'told'; RETURN true; END $$;
CREATE DOMAIN told AS int CHECK (tell(VALUE));
CREATE TABLE typed (id told, k state, c state, a state[], d known, r staterange, m statemultirange, p pair[],
  u unused, t derived, v shown, n price, PRIMARY KEY (id, k));
INSERT INTO typed VALUES (1, 'key', 'cell', '{array,"a\"b"}', 'domain', '[range,)', '{["multi range",)}',
  '{"(w,field)"}', NULL, '(1)', '(1)', 7);
INSERT INTO typed VALUES (2, 'key');
SQL
like(said('BEGIN; ' . move('typed')), qr/sort key column "k" .* type/, 'the move warns that an enum loses its order');
$other->do(q{ALTER TYPE state RENAME VALUE 'field' TO 'x'}, { pg_async => PG_ASYNC });
ok(wait_for(60, sub { value($t->{guard}, "SELECT 1 WHERE pg_blocking_pids($other->{pg_pid}) <> '{}'") }),
	'the change of a type waits for a move');
$db->do('COMMIT');
is(sqlstate_of($other, sub { $other->pg_result }), '0A000', '... and then finds its values');
$db->do(q{ALTER TABLE typed ADD late state NOT NULL DEFAULT 'missing'; UPDATE typed SET late = 'cell'});
%states = (
	(map { ("ALTER TYPE state RENAME VALUE '$_' TO 'x'" => '0A000') } qw(key cell array domain range field a"b missing),
		'multi range'),
	(map { $_ => '0A000' } 'ALTER TYPE pair ADD ATTRIBUTE x int',
		'ALTER TYPE pair DROP ATTRIBUTE w, ADD ATTRIBUTE w text',
		'ALTER TYPE pair ALTER ATTRIBUTE w TYPE int', 'DROP DOMAIN word CASCADE', 'ALTER TABLE base ADD b int',
		'CREATE OR REPLACE VIEW shown AS SELECT 1 AS a, 2 AS b', q{ALTER DOMAIN word ADD CHECK (VALUE = '')},
		q{UPDATE typed SET c = 'ran'; ALTER TYPE state RENAME VALUE 'ran' TO 'x'}),
	(map { $_ => '23514' } 'ALTER DOMAIN amount ADD CHECK (VALUE < 5)',
		'ALTER DOMAIN price ADD CHECK (VALUE < 5) NOT VALID', q{ALTER DOMAIN known ADD CHECK (VALUE = 'key')}),
	'ALTER DOMAIN amount SET NOT NULL' => '23502');
is(trial($_), $states{$_}, "$_: $states{$_}") for sort keys %states;
my $rows = value($db, 'SELECT typed FROM typed ORDER BY id');
is(said(<<'SQL'), q{}, 'harmless changes work, and run no constraint of another domain');
ALTER TYPE state RENAME VALUE 'ran' TO 'x'; ALTER TYPE state ADD VALUE 'first' BEFORE 'key';
ALTER TYPE pair RENAME ATTRIBUTE w TO x;
ALTER TYPE unused ADD ATTRIBUTE b int; ALTER TABLE base ADD CHECK (a > 0);
CREATE OR REPLACE VIEW shown AS SELECT 2 AS a;
ALTER DOMAIN amount ADD CHECK (VALUE > 5); ALTER TYPE pair RENAME TO couple;
SQL
is(value($db, 'SELECT typed FROM typed ORDER BY id'), $rows, '... and keep the rows');

state_of($db, q{ALTER TYPE state RENAME VALUE 'missing' TO 'z'});
like($db->errstr, qr/HINT: .*DROP NOT NULL/, 'a label in the option "missing" has its own hint');
is(trial(q{ALTER TABLE typed ALTER late DROP NOT NULL; ALTER TABLE typed ALTER late SET NOT NULL;}
	. q{ ALTER TYPE state RENAME VALUE 'missing' TO 'z'}),
	q{}, '... which works');

$db->do(q{CREATE TYPE phase AS ENUM ('new'); CREATE TYPE grade AS ENUM ('new'); CREATE TYPE spot AS (x int, y int)});
for my $case (
	[ q{ALTER TABLE typed ADD phases phase[] NOT NULL DEFAULT '{new}'}, q{phase RENAME VALUE 'new' TO 'x'} ],
	[ 'ALTER TABLE typed ADD spot spot; UPDATE typed SET spot = (1, 2)', 'spot DROP ATTRIBUTE x, ADD ATTRIBUTE z int' ],
	[ q{ALTER TYPE unused ADD ATTRIBUTE g grade; UPDATE typed SET u = '(1,2,new)'},
		q{grade RENAME VALUE 'new' TO 'x'} ])
{
	my ($use, $change) = @$case;
	$db->do("BEGIN; $use");
	$other->do("ALTER TYPE $change", { pg_async => PG_ASYNC });
	wait_for(60,
		sub { $other->pg_ready || value($t->{guard}, "SELECT 1 WHERE pg_blocking_pids($other->{pg_pid}) <> '{}'") });
	$db->do('COMMIT');
	is(sqlstate_of($other, sub { $other->pg_result }), '0A000', "ALTER TYPE $change waits for an uncommitted use");
}

# ---- tables that no move has made ----

$db->do(q{CREATE FOREIGN TABLE declared (k text, s state, v text OPTIONS (column 'v'))}
	. q{ SERVER hbase OPTIONS (family 'd', key 'k')});
like(said(q{ALTER TYPE state RENAME VALUE 'x' TO 'y'}), qr/"declared" may have values/,
	'the change of a type warns of other tables');
is(said(join '; ', map {"ALTER FOREIGN TABLE declared RENAME $_"} 's TO z', 'k TO id', 'v TO w'), q{},
	'a rename has nothing to warn of');
if ($db->{pg_server_version} >= 180_000)
{
	is(trial("ALTER FOREIGN TABLE item ADD h int OPTIONS (column '$_') GENERATED ALWAYS AS (k % 4); TABLE item"),
		'22023', "a virtual column cannot be $_") for qw(:key d:h);
	is(trial(q{ALTER FOREIGN TABLE item ADD h int OPTIONS (column 'old') GENERATED ALWAYS AS (k % 4); TABLE item}),
		q{}, '... but one that version 1.3 has renamed works');
}

$_->disconnect for $db, $other;
done_testing;
