# upgrade_twins.pl - random migrations of a moved table, and the statements after them, act as on a local table.
#
# The migrations add columns with defaults, drop NOT NULL, change types, and create indexes that HBase cannot build.
# The packed table has a document and a sparse column, and its serial key becomes a bigint halfway.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(hbase_tables);
use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick plan_of);
use Test::More;

my $rounds = how_many('HTABLE_TEST_MIGRATIONS', 12, 300);
note 'HTABLE_TEST_SEED=', srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('upgrade_twins');
my ($local, $foreign) = map { $t->connect } 1, 2;
my $name = $t->table('t');
my %values = (
	int => [ 0, 1, -1, 255 ], bigint => [ 0, -1, 7 ], bool => [qw(true false)], text => [ map {"'$_'"} '', 'a', 'b' ],
	'varchar(3)' => [ map {"'$_'"} '', 'a' ], numeric => [qw(0 1.5 -2)], float8 => [qw(0 1.5 -1)],
	timestamp => [ map {"'$_'"} '2020-01-01', 'infinity' ], 'text[]' => [ map {"'$_'"} '{}', '{a}' ],
	jsonb => [ map {"'$_'"} '{}', 'null' ], mood => [ map {"'$_'"} qw(good bad) ],
	uuid => [ map {"'$_'"} '0' x 32, 'f' x 32 ]);
my %retyped = (timestamp => 'timestamptz', 'varchar(3)' => 'text', mood => 'text');
my (%seen, @log, $type);

sub value_of { return chance(0.3) ? 'NULL' : pick(@{ $values{$type} }) }
sub id { return 1 + int rand 30 }

sub both
{
	my ($sql) = @_;
	my ($expected, $found) = map { outcome($_, $sql) } $local, $foreign;
	push @log, $sql;
	die join("\n", @log, "local: $expected", "foreign: $found", $foreign->errstr // ''), "\n" if $found ne $expected;
	$seen{union}++
		if $sql =~ /^SELECT.* OR / && $found !~ /^SQL/ && plan_of($foreign, $sql, 'COSTS OFF') =~ /index \w+ or/;
	return $found !~ /^SQLSTATE/;
}

sub predicate
{
	my ($x, $y) = map { pick(@{ $values{$type} }) } 1, 2;
	return pick("c = $x", "c <> $x", "c > $x", "c <= $x", "c IN ($x, $y)", 'c IS NULL', 'c IS NOT NULL',
		"c IS DISTINCT FROM $x", "c IS NULL OR c = $x", 'c IS NULL OR id = ' . id(), "c = $x AND a = 2 OR a = " . id(),
		'a = ' . id() . ' OR id IN (' . id() . ', ' . id() . ')');
}

sub statement
{
	my $row = '(' . id() . ', ' . id() . ', ' . value_of() . ')';
	return pick(('SELECT id, c FROM t WHERE id < 50 AND (' . predicate() . ')') x 2,
		'SELECT count(*), count(c) FROM t WHERE ' . predicate(), 'SELECT count(c) FROM t',
		'SELECT c, count(*) FROM t GROUP BY c', 'SELECT id, c FROM t ORDER BY c ' . pick('', 'DESC') . ', id LIMIT 3',
		'SELECT c FROM t WHERE id = ' . id(), 'INSERT INTO t (id) VALUES (' . id() . ') RETURNING c',
		"INSERT INTO t (id, a, c) VALUES $row ON CONFLICT DO NOTHING RETURNING id",
		"INSERT INTO t (id, a, c) VALUES $row ON CONFLICT (id) DO UPDATE SET c = excluded.c",
		"INSERT INTO t (id, a, c) VALUES $row ON CONFLICT (id) DO UPDATE SET a = 0 WHERE t.c IS NULL RETURNING c",
		"INSERT INTO t (id, a, c) VALUES $row ON CONFLICT (a, c) DO UPDATE SET c = NULL RETURNING id",
		"INSERT INTO t (id, a, c) VALUES $row ON CONFLICT (a) WHERE c IS NULL DO NOTHING RETURNING id",
		'UPDATE t SET c = ' . value_of() . ' WHERE id = ' . id(), 'UPDATE t SET c = DEFAULT WHERE id = ' . id(),
		'UPDATE t SET c = NULL WHERE id < 30 AND (' . predicate() . ')',
		'UPDATE t SET id = ' . id() . ' WHERE id = ' . id() . ' RETURNING c',
		'UPDATE t SET document = ' . pick('NULL', q{'[1]'}) . ', rare = ' . pick('NULL', 1) . ' WHERE id = ' . id(),
		'SELECT id, document FROM t WHERE rare ' . pick('= 1', 'IS NOT NULL') . ' AND id < ' . pick(id(), 3 * 10**9),
		'SELECT min(id), max(id) FROM t', 'DELETE FROM t WHERE id = ' . id() . ' AND (' . predicate() . ')');
}

sub migration
{
	return pick('CREATE INDEX ON t (c)', 'CREATE INDEX ON t ((c IS NULL), a)', 'ALTER TABLE t ALTER c DROP DEFAULT',
		$type =~ /\[|json/ ? 'CREATE INDEX ON t USING gin (c)' : ('CREATE UNIQUE INDEX ON t (a, c)') x 2,
		'ALTER TABLE t ALTER c SET DEFAULT ' . value_of(), 'ALTER TABLE t ADD CHECK (c IS NOT NULL OR id < 20)',
		'ALTER TABLE t RENAME c TO z; ALTER TABLE t RENAME z TO c', 'DROP INDEX t_c_idx', 'DROP INDEX t_expr_a_idx',
		'ALTER TABLE t ALTER c SET NOT NULL', 'ANALYZE t', 'CREATE INDEX ON t (a) WHERE ' . predicate(),
		('CREATE UNIQUE INDEX ON t (a) WHERE c IS NULL', 'CREATE UNIQUE INDEX ON t ((-a)) WHERE c <> ' . value_of()),
		$retyped{$type} ? ("ALTER TABLE t ALTER c TYPE $retyped{$type}") x 3 : ());
}

sub round
{
	my $is_in_block = chance(0.3);
	$type = pick(sort keys %values);
	@log = ();
	both('BEGIN') if $is_in_block;
	my $add = "ALTER TABLE t ADD c $type DEFAULT " . pick(@{ $values{$type} });
	both(pick($add, "$add NOT NULL; ALTER TABLE t ALTER c DROP NOT NULL")) or die "$log[-1] has failed\n";
	for (1 .. 40)
	{
		both('SAVEPOINT s') if $is_in_block;
		both('ROLLBACK TO s') if !both(chance(0.15) ? migration() : statement()) && $is_in_block;
	}
	both('COMMIT') if $is_in_block;
	both('TABLE t');
	return both('ALTER TABLE t DROP c');
}

sub widen_key
{
	both($_) or die "$_ has failed\n" for 'ALTER TABLE t ALTER id TYPE bigint', 'INSERT INTO t VALUES (2 ^ 40, 1)';
	return;
}

$_->do(q{SET client_min_messages = error; SET timezone = 'UTC'}) for $local, $foreign;
$local->do(q{CREATE TYPE mood AS ENUM ('good', 'bad'); CREATE SCHEMA twin; SET search_path = twin, public});
$foreign->do(q{ALTER SERVER hbase OPTIONS (unbuilt_indexes 'on')});
$foreign->do(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}) if !$ENV{HTABLE_TEST_LAYOUT};
for my $layout (qw(cells packed))
{
	hbase_tables($foreign, $name, 'drops');
	both('CREATE TABLE t (id ' . pick(qw(serial smallserial)) . ' PRIMARY KEY, a int, document jsonb, rare int);'
		. ' CREATE INDEX by_a ON t (a); CREATE INDEX by_rare ON t (rare, id); INSERT INTO t (id, a, rare)'
		. ' SELECT g, g, CASE WHEN g % 20 = 0 THEN g % 3 END FROM generate_series(1, 1500) g WHERE g % 3 > 0');
	$foreign->do("ALTER SERVER hbase OPTIONS (SET move_layout '$layout'); SELECT htable_move('t', 'hbase', '$name')");
	$foreign->do(q{SELECT htable_add_parent('t')}) if $layout eq 'packed';
	is(eval { round() for 1 .. $rounds / 2; '' } // $@, '', "$layout: equal outcomes");
	is(eval { widen_key() if $layout eq 'packed'; round() for 1 .. $rounds / 2; '' } // $@, '', '... also later');
	$_->do('ROLLBACK') for grep { $_->ping > 1 } $local, $foreign;
	$foreign->do($layout eq 'packed' ? 'DROP TABLE t' : 'DROP FOREIGN TABLE t');
	$local->do('DROP TABLE t');
}
cmp_ok($seen{union}, '>', 0, 'queries have used unions');
done_testing();
