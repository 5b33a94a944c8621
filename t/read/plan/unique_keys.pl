# unique_keys.pl - ON CONFLICT (key) and MERGE never make a second row with an equal key: they
# are refused where the row key is not unique.  Planning them for local tables reads no partitions.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMerge qw(begin_merging make_table same refused);
use HTableNode;
use HTableTest;
use HTableUtils qw(outcome);
use List::Util qw(min);
use Test::More;

my $t = HTableTest->begin('unique_keys');
my $db = begin_merging($t);
my $version = $db->{pg_server_version};
$db->do(<<'SQL');
CREATE DOMAIN price AS numeric(10,2);
CREATE DOMAIN amount AS numeric;
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TYPE fixed_pair AS (a int, b numeric(5,1));
CREATE TYPE loose_pair AS (a int, b float8);
SQL
$db->do(<<'SQL') if $t->has_icu;
CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TYPE named_pair AS (a int, b text COLLATE any_case);
CREATE TYPE any_case_range AS RANGE (subtype = text, collation = any_case);
SQL

my $has_citext = $db->selectrow_array(q{SELECT count(*) FROM pg_available_extensions WHERE name = 'citext'});
$db->do('CREATE EXTENSION citext') if $has_citext;

# Returns the three kinds of statements that rely on a unique key, by name; each proposes a row with these values.
sub statements
{
	my ($key, $more_columns, $more_values) = (@_, '', '');
	return (
		'DO UPDATE' => "INSERT INTO t (k, n$more_columns) VALUES ($key, 2$more_values)"
			. " ON CONFLICT (k) DO UPDATE SET n = t.n + EXCLUDED.n",
		'DO NOTHING' => "INSERT INTO t (k, n$more_columns) VALUES ($key, 2$more_values) ON CONFLICT (k) DO NOTHING",
		MERGE => "MERGE INTO t USING (SELECT $key AS k) AS s ON t.k = s.k WHEN MATCHED THEN UPDATE SET n = t.n + 2"
			. " WHEN NOT MATCHED THEN INSERT (k, n$more_columns) VALUES (s.k, 2$more_values)");
}

# ---- equal values ----

sub typed
{
	my ($type, $encoding, $stored, $equal) = @_;
	my $cast = $type =~ s/ COLLATE.*//r;
	return ({ columns => "k $type NOT NULL, n int", encoding => $encoding,
		setup => "INSERT INTO t VALUES ('$stored', 1)" },
		statements("'" . ($equal // $stored) . "'::$cast"));
}

for ([ 'int', 'text', '7', '007' ], [ 'bigint', 'json', '7' ], [ 'boolean', 'binary', 'yes', 't' ],
	($t->has_icu ? [ 'text COLLATE "und-x-icu"', 'text', 'a' ] : ()),
	[ 'varchar(5)', 'hive', 'a' ], [ 'char(5)', 'text', 'a', 'a  ' ],
	[ 'bytea', 'ordered', 'a' ], [ 'name', 'text', 'a' ], [ 'mood', 'text', 'glad' ],
	[ 'uuid', 'text', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 'A0EEBC999C0B4EF8BB6D6BB9BD380A11' ],
	[ 'inet', 'text', '10.0.0.1', '10.0.0.1/32' ], [ 'date', 'text', '2020-01-02' ], [ 'timetz', 'text', '12:00+01' ],
	[ 'timestamptz', 'text', '2020-01-01 12:00+00', '2020-01-01 13:00+01' ],
	[ 'numeric(10,2)', 'text', '1.5', '1.500' ], [ 'numeric(10,2)', 'binary', '1.5', '1.500' ],
	[ 'price', 'text', '1.5', '1.500' ], [ 'numeric(10,2)', 'ordered', '1.5', '1.500' ],
	[ 'numeric', 'ordered', '1.5', '1.500' ], [ 'numeric', 'phoenix', '1.5', '1.500' ],
	[ 'int[]', 'text', '{1,2}', '{01, 2}' ], [ 'numeric(5,1)[]', 'text', '{1}', '{1.0}' ],
	[ 'price[]', 'text', '{1}', '{1.0}' ], [ 'int4range', 'text', '[1,2]', '[1,3)' ],
	[ 'int4multirange', 'text', '{[1,2],[3,4]}', '{[1,5)}' ], [ 'fixed_pair', 'text', '(1,2)', '(1,2.0)' ],
	map { ([ 'float8', $_, '1.5' ], [ 'float8', $_, '0' ], [ 'real', $_, '0' ], [ 'real', $_, 'NaN' ]) }
		qw(text binary ordered phoenix))
{
	my ($table, %sql) = typed(@$_);
	for my $form (sort keys %sql)
	{
		same("$form finds an equal $_->[0] in encoding $_->[1]", $table, $sql{$form});
	}
}
for ((map { [ 'numeric', $_, '1.5' ] } qw(text binary hive json)),
	[ 'amount', 'text', '1.5' ], [ 'interval', 'text', '1 day' ], [ 'jsonb', 'text', '1.0' ],
	[ 'jsonb', 'json', '1.0' ], [ 'bpchar', 'text', 'a' ], ($has_citext ? [ 'citext', 'text', 'a' ] : ()),
	[ 'text COLLATE any_case', 'text', 'a' ], [ 'char(3) COLLATE any_case', 'text', 'a' ],
	[ 'numeric[]', 'text', '{1}' ], [ 'text[] COLLATE any_case', 'text', '{a}' ], [ 'numrange', 'text', '[1,2]' ],
	[ 'nummultirange', 'text', '{[1,2]}' ],
	[ 'any_case_range', 'text', '[a,b]' ], [ 'loose_pair', 'text', '(1,0)' ], [ 'named_pair', 'text', '(1,a)' ])
{
	next if !$t->has_icu && $_->[0] =~ /any_case|named_pair/;
	my ($table, %sql) = typed(@$_);
	for my $form (sort keys %sql)
	{
		refused("$form by a key of $_->[0] in encoding $_->[1]", $table, $sql{$form}, 'Equal values of column "k"');
	}
}

for ((map { ([ 'float8', $_, '-0', '0' ], [ 'real', $_, '0', '-0' ]) } qw(text binary ordered phoenix)))
{
	my ($table, %sql) = typed(@$_);
	for my $form (sort keys %sql)
	{
		refused("$form of $_->[3] over $_->[2] as $_->[0] in encoding $_->[1]", $table, $sql{$form}, 'negative zero');
	}
}
refused("a negative NaN as $_",
	{ columns => "k $_ NOT NULL, n int", encoding => 'binary', setup => "INSERT INTO t VALUES (-'NaN'::$_, 1)" },
	q{INSERT INTO t VALUES ('NaN', 2) ON CONFLICT (k) DO UPDATE SET n = 2}, 'negative zero or NaN') for qw(real float8);
refused('a negative zero in one of two parts of a key',
	{ columns => 'k float8 NOT NULL, l real NOT NULL, n int', key => 'k, l', encoding => 'binary',
		setup => q{INSERT INTO t VALUES (0, '-0', 1)} },
	'INSERT INTO t VALUES (0, 0, 2) ON CONFLICT (k, l) DO UPDATE SET n = EXCLUDED.n', 'negative zero');

# ---- partitions ----

my %years = (columns => 'k int NOT NULL, n int, year int', setup => 'INSERT INTO t VALUES (1, 1, 2025)');
my %sql = statements(1, ', year', ', 2026');
my $two_years = sub { "LEAF(a, $_[0], FOR VALUES IN (2025)); LEAF(b, $_[0], DEFAULT)" };
my $below = sub { "CREATE TABLE below PARTITION OF t DEFAULT PARTITION BY $_[0]; " };
for my $form (sort keys %sql)
{
	my $elsewhere = 'column that is not in the row key';
	refused("$form with partitions by another column", { %years, by => 'LIST (year)', layout => $two_years->('t') },
		$sql{$form}, $elsewhere);
	refused('... two levels down', { %years, layout => $below->('LIST (year)') . $two_years->('below') },
		$sql{$form}, $elsewhere);
	refused('... in an expression', { %years, by => 'LIST ((year * k))', layout => $two_years->('t') },
		$sql{$form}, $elsewhere);
	refused('... beside the key', { %years, by => 'RANGE (k, year)',
		layout => 'LEAF(a, t, FOR VALUES FROM (1, 0) TO (1, 2026)); LEAF(b, t, DEFAULT)' },
		$sql{$form}, $elsewhere);
	same("$form with partitions by the key at two levels",
		{ %years, layout => $below->('LIST (k)') . $two_years->('below') }, $sql{$form});
}
my %decimal = statements('1.50');
refused('partitions by an expression that tells equal keys apart',
	{ columns => 'k numeric, n int', encoding => 'phoenix', by => 'LIST (scale(k))', layout => $two_years->('t') },
	$decimal{'DO UPDATE'}, 'by an expression');

# With these partition keys a local table cannot have a unique index on k, but MERGE into it needs none.
for ([ 'an expression of the key', by => 'LIST ((k + 2024))', layout => $two_years->('t') ],
	[ 'a single partition by another column', by => 'LIST (year)' ])
{
	my ($name, %layout) = @$_;
	same("MERGE with $name", { %years, %layout, no_index => 1 }, $sql{MERGE});
	$db->do('BEGIN');
	make_table({ %years, %layout }, 1);
	$db->do($sql{'DO UPDATE'});
	is(outcome($db, 'SELECT * FROM t'), '1,3,2025', '... and DO UPDATE');
	$db->do('ROLLBACK');
}

# ---- inheritance ----

SKIP:
{
	skip 'MERGE takes views from PostgreSQL 17 on', 2 if $version < 170000;
	my $parent = sub {
		return { %years, show => 'SELECT * FROM leaf',
			setup => 'ALTER TABLE t DETACH PARTITION leaf; CREATE TABLE child () INHERITS (leaf);'
				. " INSERT INTO child VALUES (1, 1); CREATE VIEW v AS SELECT * FROM $_[0] leaf" };
	};
	my $merge = $sql{MERGE} =~ s/INTO t/INTO v AS t/r;
	refused('MERGE into a view of an inheritance parent', $parent->(''), $merge, 'inheritance children');
	same('... unless the view has ONLY', $parent->('ONLY'), $merge);
}
same('ON CONFLICT looks only at the parent of inheritance', { %years, show => 'SELECT * FROM leaf',
		setup => 'ALTER TABLE t DETACH PARTITION leaf; CREATE TABLE child () INHERITS (leaf);'
			. ' INSERT INTO child VALUES (1, 1)' },
	$sql{'DO UPDATE'} =~ s/INTO t/INTO leaf AS t/r);

# ---- the conflict target ----

my %texts = (columns => 'k text COLLATE "C" NOT NULL, n int', setup => q{INSERT INTO t VALUES ('a', 1)});
for my $target ('(k) WHERE n > 5', '(k) WHERE k IS NOT NULL', '(k COLLATE "C")', '(k, k)')
{
	same("ON CONFLICT $target DO $_", \%texts, "INSERT INTO t VALUES ('a', 2), ('b', 3) ON CONFLICT $target DO $_")
		for 'NOTHING', 'UPDATE SET n = 7';
}
same("ON CONFLICT $_ names no key", \%texts, "INSERT INTO t VALUES ('a', 2) ON CONFLICT $_ DO NOTHING", '42P10')
	for '(n) WHERE n > 5', '(k COLLATE "POSIX")', '(lower(k))', '(ctid)';

# ---- prepared statements ----

my %deep = (%years, layout => $below->('LIST (k)')
	. 'CREATE TABLE lowest PARTITION OF below DEFAULT PARTITION BY LIST (year); LEAF(a, lowest, FOR VALUES IN (2025))');
my %prepared = statements(1, ', year', ', 2025');
$prepared{'an upsert in WITH'} = "WITH w AS ($prepared{'DO UPDATE'}) SELECT";
for my $form (sort keys %prepared)
{
	for ([ 'a local partition three levels down', 'CREATE TABLE near PARTITION OF lowest FOR VALUES IN (2026)',
		$form eq 'MERGE' ? '0A000' : '42P10' ],
		[ 'another row key of a partition',
			q{ALTER FOREIGN TABLE a ALTER n OPTIONS (column ':key'), ALTER k OPTIONS (SET encoding 'binary')},
			$form eq 'MERGE' ? '0A000' : '42P10' ],
		$form eq 'MERGE' ? [ 'a trigger of a partition',
			'CREATE TRIGGER b BEFORE INSERT ON a FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()',
			'0A000' ] : ())
	{
		my ($change, $ddl, $sqlstate) = @$_;
		$db->do('BEGIN');
		make_table({ %deep, setup => undef }, 1);
		$db->do("PREPARE p AS $prepared{$form}; EXPLAIN EXECUTE p; $ddl");
		is(outcome($db, 'EXECUTE p'), "SQLSTATE $sqlstate", "$form is planned anew after $change");
		$db->do($_) for 'ROLLBACK', 'DEALLOCATE p';
	}
}

# ---- local tables ----

my $pg = HTableNode->without_preloading('app');
$pg->run(<<'SQL');
CREATE TABLE many (k int PRIMARY KEY, n int) PARTITION BY LIST (k);
DO $$ BEGIN FOR i IN 1 .. 300 LOOP
	EXECUTE format('CREATE TABLE many%s PARTITION OF many FOR VALUES IN (%1$s)', i); END LOOP; END $$;
SQL

# Returns how many catalog rows a new session fetches to plan the statement.
sub catalog_rows
{
	my ($sql, $load) = @_;
	my $new = $pg->session;
	my $count = q{SELECT sum(pg_stat_get_xact_tuples_fetched(r) + pg_stat_get_xact_tuples_returned(r))
		FROM unnest('{pg_class,pg_inherits,pg_class_oid_index,pg_inherits_parent_index}'::regclass[]) AS r};
	$new->do($_) for $load ? q{LOAD 'htable_fdw'} : (), 'BEGIN', $count;
	my $before = $new->selectrow_array($count);
	$new->do("EXPLAIN $sql");
	my $rows = $new->selectrow_array($count) - $before;
	$new->disconnect;
	return $rows;
}

my %local = statements(1);
for my $form (sort keys %local)
{
	my $sql = $local{$form} =~ s/INTO t/INTO many AS t/r;

	# Autovacuum can reset a session's caches, which adds rows to one count.
	my ($plain, $loaded) = map { my $load = $_; min(map { catalog_rows($sql, $load) } 1 .. 3) } 0, 1;
	cmp_ok($loaded - $plain, '<', 20, "planning $form reads no more than the first of 300 local partitions");
}

$db->disconnect;
$t->finish;
done_testing();
