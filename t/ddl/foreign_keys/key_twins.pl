# key_twins.pl - random foreign keys between local and moved tables give the rows and errors of PostgreSQL's own.
#
# Each of HTABLE_TEST_ROUNDS rounds moves a table or changes its parent, draws new keys, and runs transactions with
# DML, savepoints and DDL.  Every third round runs without batches.  The moves take turns in the two layouts.
# With HTABLE_TEST_MVCC=on, statements also run in the snapshot from the start of their round.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of);
use HTableOldSnapshot;
use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('key_twins');
my ($db, $twin) = map { $t->connect } 1, 2;
$db->do('CREATE SCHEMA app; SET search_path = app, public');
$db->do(q{ALTER SERVER hbase OPTIONS (move_layout 'cells')}) if !$ENV{HTABLE_TEST_LAYOUT};
$twin->do('CREATE SCHEMA twin; SET search_path = twin');
my @tables = map {"t$_"} 0 .. 3;
my (%is_moved, %has_parent, %seen, @log, $moves);
my $old = HTableOldSnapshot->new(sub { $t->connect }, $twin, $db, \%seen);

# Returns whether the statement has succeeded.  Which of several violations comes first depends on the rows' order.
sub both
{
	my ($sql) = @_;
	my ($found, $expected) = map { outcome($_, $sql) =~ s/SQLSTATE 23001/SQLSTATE 23503/r } $db, $twin;
	# For a missing constraint, a foreign table has always given this SQLSTATE.
	$found =~ s/42809/42704/ if $sql =~ /ALTER CONSTRAINT/;
	# HBase finds a duplicate of a changed key only when the statement ends, after the checks of foreign keys.
	$found =~ s/23503/23505/ if $sql =~ /^UPDATE/ && $expected =~ /23505/;
	push @log, $sql;
	$seen{ $expected =~ /^SQLSTATE (.*)/ ? $1 : $sql =~ s/ .*//sr }++;
	return $found !~ /^SQLSTATE/ if $found eq $expected;
	die join("\n", @log[ -20 .. -1 ], "$found, not $expected", map({ $_->errstr // '' } $db, $twin),
		'moved: ' . join(' ', grep { $is_moved{$_} } @tables)) . "\n";
}

sub value { return 1 + int rand 8 }
sub reference { return chance(0.3) ? 'NULL' : value() }
sub rows { return pick('id = ' . value(), 'id = ' . value(), 'id % 3 = ' . int rand 3, 'a = ' . value()) }

# A key is named after its table and its first column.
sub new_key
{
	my ($table, $column, $validity) = @_;
	my @actions = ('CASCADE', 'CASCADE', 'SET NULL', 'NO ACTION', 'RESTRICT');
	my $target = $column eq 'c' ? '(c, b) REFERENCES t0 (u, id)'
		: "($column) REFERENCES " . pick(@tables, 't1 (u)');
	return "ALTER TABLE $table ADD CONSTRAINT $table$column FOREIGN KEY $target ON DELETE " . pick(@actions)
		. ' ON UPDATE ' . pick(@actions) . pick('', '', ' DEFERRABLE', ' INITIALLY DEFERRED') . " $validity";
}

sub dml
{
	my ($table, $id) = (pick(@tables), value());
	my $insert = "INSERT INTO $table (id, a, b) VALUES " . join ', ',
		map { "($_, " . reference() . ', ' . reference() . ')' } $id .. $id + rand 3;
	return pick($insert, "$insert ON CONFLICT DO NOTHING", "$insert ON CONFLICT (id) DO UPDATE SET a = excluded.a",
		("DELETE FROM $table WHERE " . rows()) x 2, "UPDATE $table SET c = b WHERE " . rows(),
		map({ "UPDATE $table SET $_ = " . reference() . ' WHERE ' . rows() } qw(a b)),
		map({ "UPDATE $table SET $_ = " . (value() + 4) . " WHERE id = $id" } qw(id u)),
		"WITH gone AS (DELETE FROM t0 WHERE id = $id) DELETE FROM t2 WHERE a = $id");
}

sub ddl
{
	my ($table, $column) = (pick(@tables), pick(qw(a b)));
	my $alter = "ALTER TABLE $table";
	return pick(new_key($table, $column, ''), new_key($table, $column, ''), "$alter DROP CONSTRAINT $table$column",
		"$alter VALIDATE CONSTRAINT $table$column", "$alter ALTER CONSTRAINT $table$column DEFERRABLE",
		"$alter RENAME a TO z; DELETE FROM t0 WHERE id = 1; SET CONSTRAINTS ALL IMMEDIATE; $alter RENAME z TO a",
		"$alter DROP b; $alter ADD b int", "COMMENT ON CONSTRAINT $table$column ON $table IS 'it''s a key'");
}

# Keys in HBase fire after PostgreSQL's own, so the twin adds its keys again in that order.
sub align_twin
{
	my $names = $db->selectcol_arrayref(q{SELECT coalesce(conname, split_part(encode(tgargs, 'escape'), '\000', 2))
		FROM pg_trigger LEFT JOIN pg_constraint c ON c.oid = tgconstraint
		WHERE tgrelid::regclass::text ~ '^t.$' AND tgtype & 5 = 5 ORDER BY tgname});
	for my $name (@$names)
	{
		my ($table, $definition, $comment) = $twin->selectrow_array('SELECT conrelid::regclass,'
			. ' pg_get_constraintdef(oid), quote_nullable(obj_description(oid)) FROM pg_constraint'
			. " WHERE connamespace = 'twin'::regnamespace AND conname = '$name'");
		$twin->do("ALTER TABLE $table DROP CONSTRAINT $name, ADD CONSTRAINT $name $definition;"
			. " COMMENT ON CONSTRAINT $name ON $table IS $comment");
	}
	return;
}

sub transaction
{
	align_twin();
	both('BEGIN ISOLATION LEVEL ' . pick('READ COMMITTED', 'REPEATABLE READ'));
	for my $sql (chance(0.3) ? ddl() : (), map { chance(0.85) ? dml() : 'SET CONSTRAINTS '
		. pick('ALL', pick(@tables) . 'a') . pick(' DEFERRED', ' IMMEDIATE') } 0 .. rand 6)
	{
		both('SAVEPOINT s');
		both(both($sql) && chance(0.85) ? 'RELEASE s' : 'ROLLBACK TO s');
	}
	both('COMMIT');
	$old->compare($_, \@log) for $old->{is_open} ? (map({"TABLE $_"} @tables), map { dml() } 1 .. 4) : ();
	return both(join ' UNION ALL ', map {"SELECT '$_', id, u, a, b, c FROM $_"} @tables);
}

sub toggle
{
	my ($table) = @_;
	my $call = $has_parent{$table} ? "remove_parent('$table')"
		: !$is_moved{$table} ? "move('$table', 'hbase', '" . $t->table($$ . '_' . ++$moves) . q{')}
		: chance(0.6) ? "add_parent('$table')" : "move_back('$table')";
	($has_parent{$table}, $is_moved{$table}) = (scalar($call =~ /add/), scalar($call !~ /back/));
	$db->do("ALTER SERVER hbase OPTIONS (SET move_layout '@{[ $moves % 2 ? 'packed' : 'cells' ]}')");
	return $db->do("SELECT htable_$call");
}

both("CREATE TABLE $_ (id int PRIMARY KEY, u int, a bigint, b int, c int)") for @tables;
both('ALTER TABLE t0 ADD UNIQUE (u, id); ALTER TABLE t1 ADD UNIQUE (u); CREATE INDEX ON t2 (a)');
for my $round (1 .. how_many('HTABLE_TEST_ROUNDS', 9, 60))
{
	$db->do('SET htable_fdw.enable_key_batches = ' . ($round % 3 ? 'on' : 'off'));
	both("ALTER TABLE $_ " . join ', ', map {"DROP CONSTRAINT IF EXISTS $_"} "${_}a", "${_}b", "${_}c") for @tables;
	both("DELETE FROM $_; INSERT INTO $_ (id, u, a, b) VALUES "
		. join ', ', map { "($_, $_, " . reference() . ', ' . reference() . ')' } 1 .. 8) for @tables;
	both(new_key(pick(@tables), pick(qw(a a b b c)), pick('', '', 'NOT VALID'))) for 1 .. 6;
	toggle(pick(@tables));
	$old->renew if $ENV{HTABLE_TEST_MVCC};
	transaction() for 1 .. 20;
	$old->end;
	pass("round $round equals the twin");
}
cmp_ok($seen{$_}, '>', 10, "$seen{$_} statements have ended as $_") for qw(23503 INSERT UPDATE DELETE ALTER);
ok($seen{'old rows'} && $seen{'old 40001'}, 'old snapshots have met changed rows') if $ENV{HTABLE_TEST_MVCC};
for my $table (@tables)
{
	toggle($table) while $is_moved{$table};
}
my @schemas = map { my $name = $_; join '', map {s/\b$name\b/s/gr} @{ dump_of($t, '-s', '-n', $name) } } qw(app twin);
is($schemas[0], $schemas[1], 'moving back restores the constraints');
done_testing();
