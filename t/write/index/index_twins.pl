# index_twins.pl - random transactions with indexes, savepoints and DDL give the rows and SQLSTATEs of a local table.
#
# A foreign table of a second server has the same rows.  It may write them only while there is no index.
# In one layout the statements go through a parent of htable_add_parent.  The last one has packed rows, and so have all
# with HTABLE_TEST_LAYOUT=packed.  If HTABLE_TEST_MVCC is also "on", statements run in an old snapshot as well.
# No statement's outcome depends on the order of its rows, since HBase's indexes are checked when a statement ends.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableDeclarations qw(create_foreign create_twin pack_cells store_randomly);
use HTableOldSnapshot;
use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick plan_of state_of);
use List::Util qw(shuffle);
use Test::More;

my $transactions = how_many('HTABLE_TEST_TRANSACTIONS', 150, 5000);
note 'HTABLE_TEST_SEED=', srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('index_twins');
my ($local, $foreign) = map { $t->connect } 1, 2;
my %values = (
	id => [ -5 .. 40 ], a => [ -3 .. 8 ], u => [ map {"'$_'"} '', 'a b', 'A', map { ($_, "a$_") } 'a' .. 'm' ],
	d => [ qw(0 1.5 1.50 -2 100 1e2 0.01), q{'NaN'::numeric} ], f => [ map {"'$_'::float8"} qw(0 -0 1 -1 NaN inf) ],
	s => [ map {"'$_'"} '', 'x', 'x ', 'xy', 'y' ], n => [ 0 .. 3 ]);
my @columns = qw(id a u d f s n);
my %types = (a => 'int4', u => 'text', d => 'numeric', f => 'float8', s => 'char(2)', n => 'int4');
my (%seen, @log, $has_run_ddl, $redeclaration, $stored, $drop, $old);

# Unique indexes with a predicate or expressions, which are also conflict targets.
my @computed = ('(lower(u)) WHERE f > 0', q{(a) WHERE s IN ('x', 'xy') AND d IS NOT NULL},
	'((a % 5), s) WHERE f IS NULL',
	q{((d + 1), (u || 'x')) WHERE s <> 'y'}, '(a) WHERE f = 1');

sub value_of { my ($column) = @_; return $column ne 'id' && chance(0.15) ? 'NULL' : pick(@{ $values{$column} }) }
sub row { my %given = @_; return '(' . join(', ', map { $given{$_} // value_of($_) } @columns) . ')' }
sub rows { return join ', ', map { row() } 0 .. rand 4 }
sub assignment { my ($column) = @_; return "$column = " . value_of($column) }

sub predicate
{
	return '(' . join(' OR ', map { chance(0.3) ? assignment('id') : predicate() } 0 .. 1 + rand 2) . ')'
		if chance(0.2);
	my $c = pick(qw(a a u u d f s n));
	my ($x, $y) = map { pick(@{ $values{$c} }) } 1, 2;
	return pick("$c = $x", "$c = $x", "$c IN ($x, $y)", "$c BETWEEN $x AND $y", "$c > $x AND $c < $y", "$c IS NULL",
		"($c = $x OR $c IS NULL)", "$c = $x AND id > 10", "a = 1 AND $c <= $x", "a IS NULL AND $c = $x", "u LIKE 'a%'");
}

sub query
{
	my $order = pick(qw(a u d f s)) . pick(', id', ' DESC, id DESC', ' NULLS FIRST, id');
	return pick(('SELECT * FROM t WHERE ' . predicate()) x 4, "SELECT * FROM t ORDER BY $order LIMIT 3",
		"SELECT * FROM t WHERE a IN (@{[ join ', ', map { value_of('a') } 0 .. 2 ]}) ORDER BY $order LIMIT 2"
		. pick('', ' FOR UPDATE'),
		'SELECT * FROM t WHERE ' . predicate() . " ORDER BY $order LIMIT 2", 'SELECT min(a), max(u) FROM t',
		"SELECT * FROM t JOIN (VALUES (0), (2)) v (m) ON m = id % 3 ORDER BY $order LIMIT 2 OFFSET 1",
		'SELECT * FROM t WHERE ' . assignment('id') . ' FOR ' . pick('UPDATE', 'KEY SHARE'),
		'SELECT t.* FROM t JOIN (VALUES (1), (2), (NULL)) v (x) ON a = x');
}

sub write_statement
{
	my $target = pick('(id)', '(u)', '(u)', '(d, a)', @computed[ 0, 1 ], pick(@computed));
	my $one = pick(map { assignment($_) } qw(id u));
	my $distinct = join ', ', map { row(u => $_) } (shuffle @{ $values{u} })[ 0 .. 3 ];
	return pick('INSERT INTO t VALUES ' . row(), 'INSERT INTO t VALUES ' . rows(),
		'INSERT INTO t VALUES ' . rows() . ' ON CONFLICT DO NOTHING' . pick('', ' RETURNING *'),
		'INSERT INTO t VALUES ' . rows() . " ON CONFLICT $target DO NOTHING",
		"INSERT INTO t VALUES $distinct ON CONFLICT (u) DO UPDATE SET n = t.n + 1",
		'INSERT INTO t VALUES ' . row() . " ON CONFLICT $target DO UPDATE SET "
		. pick(map {"$_ = excluded.$_"} @columns) . pick('', ' WHERE t.a > 0', ' RETURNING *'),
		$foreign->{pg_server_version} < 170_000 ? () :
		'MERGE INTO shown USING (VALUES (' . value_of('id') . ')) v (k) ON id = k WHEN MATCHED THEN UPDATE SET '
		. assignment('u') . ' WHEN NOT MATCHED THEN INSERT (id, a) VALUES (k, 1)',
		'UPDATE t SET ' . assignment(pick(@columns)) . ' WHERE ' . assignment('id'),
		'UPDATE t SET ' . assignment(pick(@columns[ 1 .. 6 ])) . ' WHERE ' . pick($one, predicate()),
		'DELETE FROM t WHERE ' . pick($one, $one, predicate()));
}

sub ddl
{
	my ($name, $other) = map { 'i' . int rand 4 } 1, 2;
	my $list = join ', ', map { $_ . pick('', '', ' DESC') } (shuffle @columns)[ 0 .. rand 2 ];
	return pick(("CREATE INDEX $name ON t ($list)") x 3, "CREATE UNIQUE INDEX IF NOT EXISTS $name ON t (a, d)",
		("CREATE INDEX $name ON t ($list) WHERE " . predicate()) x 2,
		("CREATE UNIQUE INDEX $name ON t " . pick(@computed)) x 2,
		"DROP INDEX $name", "REINDEX INDEX $name", "ALTER INDEX $name RENAME TO $other",
		'ALTER TABLE t DROP CONSTRAINT by_u, ADD CONSTRAINT by_u UNIQUE (u)',
		'ALTER TABLE t RENAME a TO z; ALTER TABLE t RENAME z TO a', 'ALTER TABLE t DROP n, ADD n int',
		'REINDEX TABLE t', "COMMENT ON INDEX $name IS 'x'", 'ALTER TABLE t RENAME TO z; ALTER TABLE z RENAME TO t',
		'ALTER TABLE t RENAME CONSTRAINT by_u TO z; ALTER TABLE t RENAME CONSTRAINT z TO by_u',
		q{DO $$ DECLARE s text = current_schema; BEGIN EXECUTE format('ALTER TABLE t SET SCHEMA %1$s_away;}
		. q{ ALTER TABLE %1$s_away.t SET SCHEMA %1$s', s); END $$},
		("ALTER TABLE t DROP n, ADD n int NOT NULL DEFAULT 2; CREATE INDEX $name ON t (n); UPDATE t SET n = n;"
			. ' ALTER TABLE t ALTER n DROP NOT NULL, ALTER n DROP DEFAULT; UPDATE t SET n = NULL WHERE id < 20') x 2);
}

sub write_of_second_table
{
	return pick('INSERT INTO second (id, a) VALUES (' . value_of('id') . ', NULL) ON CONFLICT DO NOTHING',
		'UPDATE second SET ' . assignment(pick(qw(f s))) . ' WHERE id < 20',
		'DELETE FROM second WHERE ' . assignment('id'));
}

# Runs statements that must leave the rows of the foreign table as they are.
sub only_foreign
{
	my ($sql, $expected) = @_;
	my $found = outcome($foreign, $sql);
	push @log, "foreign only: $sql";
	die join("\n", @log, "expected: $expected", "foreign: $found", $foreign->errstr // ''), "\n" if $found ne $expected;
	return $has_run_ddl = 1;
}

# While the first server has uncommitted changes, the second cannot even read.  A transaction without an ID has none.
sub refusal_of_second_server
{
	return 'SQLSTATE 0A000' if !$local->selectrow_array('SELECT pg_current_xact_id_if_assigned()');
	my $state = state_of($foreign, 'SAVEPOINT probe; SELECT FROM second LIMIT 0');
	$foreign->do('ROLLBACK TO probe');
	return $state eq '55006' ? 'SQLSTATE 55006' : 'SQLSTATE 0A000';
}

sub attempt_to_bypass_indexes
{
	my $mode = pick(qw(through transaction));
	$foreign->do("SAVEPOINT bypass; SET LOCAL htable_fdw.write_mode = $mode");
	my $write = write_of_second_table();
	# The redeclared table has the first server, so it may write beside that server's uncommitted changes.
	my ($sql, $expected) = chance(0.5) ? ($write, refusal_of_second_server()) :
		("$drop; $redeclaration; $write; SELECT 1", 1);
	only_foreign($sql, $expected);
	$seen{"bypass: $expected"}++;
	return $foreign->do('ROLLBACK TO bypass; RELEASE bypass');
}

sub write_without_indexes
{
	my $indexes = $local->selectcol_arrayref(q{SELECT indexname FROM pg_indexes WHERE schemaname = 'twin'}
		. q{ AND indexname ~ '^i'});
	$seen{second}++;
	both($_) for 'ALTER TABLE t DROP CONSTRAINT by_u', map {"DROP INDEX $_"} @$indexes;
	both(write_of_second_table()) for 1 .. 3;
	both($_) for first_indexes();
	return $has_run_ddl = 1;
}

sub first_indexes
{
	return 'ALTER TABLE t ADD CONSTRAINT by_u UNIQUE (u)', 'CREATE UNIQUE INDEX i0 ON t (a, d)',
		'CREATE INDEX i1 ON t (' . pick('f, s', 's, f') . ')', 'CREATE INDEX i4 ON t (d) WHERE a IS NULL',
		map {"CREATE UNIQUE INDEX i5$_ ON t $computed[$_]"} 0, 1;
}

# Runs a statement on both tables, and returns whether it has succeeded.
sub both
{
	my ($sql) = @_;
	my ($expected, $found) = map { outcome($_, $sql) } $local, $foreign;
	push @log, $sql;
	die join("\n", @log, "local: $expected", "foreign: $found", $foreign->errstr // ''), "\n" if $found ne $expected;
	$seen{$found}++ if $found =~ /^SQLSTATE/;
	$seen{index}++ if $sql =~ /^SELECT/ && chance(0.2) && plan_of($foreign, $sql, 'COSTS OFF') =~ /found by index/;
	return $found !~ /^SQLSTATE/;
}

sub statement
{
	return chance(0.4) ? query() : write_statement() if chance(0.97);
	$has_run_ddl = 1;
	return ddl();
}

# A later build would repair a missing entry, so the indexes are checked after each transaction with DDL.
sub check_entries
{
	only_foreign("SELECT reason FROM htable_check_table('$stored') WHERE bad > 0", '') if $has_run_ddl;
	return $has_run_ddl = 0;
}

# The snapshot outlives several transactions, and their indexes.  A statement's locks are gone when the next begins.
sub compare_in_old_snapshot
{
	return if !$ENV{HTABLE_TEST_MVCC};
	$old->renew if !$old->{is_open} || chance(0.05);
	$old->compare($_, \@log) for query(), query(), grep { !/^MERGE|\), \(/ } write_statement();
	return;
}

sub transaction
{
	check_entries();
	@log = ();
	compare_in_old_snapshot();
	return write_without_indexes() if ++$seen{transactions} % 70 == 35;
	return both(statement()) if chance(0.3);
	both($_) for 'BEGIN' . ($ENV{HTABLE_TEST_MVCC} ? pick('', ' ISOLATION LEVEL SERIALIZABLE') : ''), 'SAVEPOINT s';
	$foreign->do(q{SET LOCAL htable_fdw.pending_memory = '16kB'}) if chance(0.2);
	for (0 .. rand 7)
	{
		attempt_to_bypass_indexes() if chance(0.04);
		both(both(statement()) && chance(0.9)
			? pick('SAVEPOINT s', 'RELEASE s; SAVEPOINT s', query()) : 'ROLLBACK TO s');
	}
	return both(chance(0.85) ? 'COMMIT' : 'ROLLBACK');
}

$_->do('SET client_min_messages = warning') for $local, $foreign;
$local->do('CREATE SCHEMA twin; CREATE SCHEMA twin_away; CREATE SCHEMA public_away; SET search_path = twin');
$old = HTableOldSnapshot->new(sub { $t->connect }, $local, $foreign, \%seen);
$t->make_server($foreign, 'second', HTableTest::other_address());
for my $layout ('plain', 'salted', 'parent', 'packed')
{
	my $name = $t->table($layout);
	my $salt = $layout eq 'salted';
	my $declaration = store_randomly([
		{ name => 'id', type => 'int4', is_key => 1, not_null => 1,
			ways => [ 'postgres', $salt ? qw(binary ordered) : () ] },
		map { { name => $_, type => $types{$_}, collate => $_ eq 'u', ways => [qw(postgres postgres text)] } }
			@columns[ 1 .. 6 ] ], is_salted => $salt, $salt ? (families => [qw(a b)]) : ());
	my $options = $declaration->{options};
	delete @$options{qw(salt_buckets key_prefix)} unless $salt;
	@$options{qw(row_marker exclusive write_mode)} = ("$declaration->{columns}[1]{family}:_", 'on', 'transaction');
	pack_cells($declaration, 'n', $ENV{HTABLE_TEST_MVCC} ? qw(u s) : ())
		if grep { $_ eq 'packed' } $layout, $ENV{HTABLE_TEST_LAYOUT} // ();
	$t->htool("drop\t$name");
	$local->do(create_twin($declaration, 't'));
	$foreign->do($_) for qq{SELECT htable_create_table('hbase', '$name', '["a", "b", "c"]')},
		create_foreign($declaration, 't', $name);
	# The second table lacks the column that the DDL replaces.
	my $without_n = { %$declaration, columns => [ grep { $_->{name} ne 'n' } @{ $declaration->{columns} } ] };
	$redeclaration = join '; ', create_foreign($without_n, 'second', $name);
	$foreign->do($redeclaration =~ s/SERVER hbase/SERVER second/r);
	$local->do('CREATE VIEW second AS SELECT id, a, u, d, f, s FROM t');
	($stored, $drop) = $layout eq 'parent' ? ('t_hbase', 'DROP TABLE t CASCADE; DROP FOREIGN TABLE second') :
		('t', 'DROP FOREIGN TABLE t, second CASCADE');
	$foreign->do(q{SELECT htable_add_parent('t')}) if $layout eq 'parent';
	# Rows that few predicates match make the indexes worth using.
	both($_) for q{INSERT INTO t SELECT i, i, 'z' || i, -i, -i, 'z', 0 FROM generate_series(1000, 2500) i},
		first_indexes(), 'ANALYZE t', 'CREATE VIEW shown AS SELECT id, a, u FROM t';
	is(eval { transaction() for 1 .. $transactions / 2; both('TABLE t'); '' } // $@, '',
		"$layout: equal outcomes");
	$old->end;
	$_->do('ROLLBACK') for grep { $_->ping > 1 } $local, $foreign;
	is(outcome($foreign, "SELECT reason FROM htable_check_table('$stored') WHERE bad > 0"), '', 'no entry is missing');
	$foreign->do($drop);
	$local->do('DROP TABLE t CASCADE');
}
cmp_ok($seen{index}, '>', $transactions / 20, 'queries have used the indexes');
cmp_ok($seen{'SQLSTATE 23505'}, '>', $transactions / 20, 'writes have met duplicates');
ok($seen{'old rows'} && $seen{'old 40001'}, 'old snapshots have met changed rows') if $ENV{HTABLE_TEST_MVCC};
ok($seen{'bypass: SQLSTATE 0A000'}, 'the second server has been refused because of the indexes');
ok($seen{second}, '... and has written without them');
ok($seen{'bypass: 1'}, 'a redeclared table has written');
note explain \%seen;
$_->disconnect for $local, $foreign;
done_testing();
