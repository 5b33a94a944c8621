# like_local.pl - the same steps on local tables and on foreign ones with write_mode
# 'transaction': where several changes meet in one statement or one transaction, and one
# of them fails, both end alike.
#
# Each case runs in a schema of local tables and in one of foreign tables.  What its
# statements return, their SQLSTATEs and the rows afterwards are compared.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableTwins qw(make_twins drop_twins look);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('like_local');
my %db = make_twins($t, 'tap_alike', 'UNIQUE DEFERRABLE INITIALLY DEFERRED');

# ---- cases ----

sub fill
{
	my ($db) = @_;
	$db->do($_) for 'ROLLBACK', 'RESET ROLE', (map { "DELETE FROM $_" } qw(one two here p)),
		"INSERT INTO one VALUES (1, 10, 'a'), (2, 20, 'b'), (3, 30, 'c')",
		"INSERT INTO two VALUES (2, 0, 'in the way')", "INSERT INTO here VALUES (2, 0, 'in the way')",
		"INSERT INTO p VALUES (1, 1, 'x'), (101, 1, 'y'), (201, 1, 'z')";
}

# Checks that the statements have the same outcomes on local tables (schema "near") and foreign ones (schema "far").  A
# single statement is also tried in a transaction block.
sub alike
{
	my ($name, @statements) = @_;
	my %seen;
	for my $schema (qw(near far))
	{
		my $db = $db{$schema};
		fill($db);
		$seen{$schema} = [ map { "$_ -> " . outcome($db, $_) } @statements ];
		$db->do($_) for 'ROLLBACK', 'RESET ROLE';
		push @{ $seen{$schema} }, look($db);
	}
	is_deeply($seen{far}, $seen{near}, $name);
	alike("... in a block", 'BEGIN', @statements, 'COMMIT') if @statements == 1;
}

# ---- a statement that changes several tables, and fails in one of them ----

alike('rows that are moved to where one of them is', 'WITH copied AS (INSERT INTO two SELECT * FROM one'
	. ' RETURNING id) DELETE FROM one USING copied WHERE one.id = copied.id');
alike('rows that are removed first', 'WITH gone AS (DELETE FROM one RETURNING *) INSERT INTO two TABLE gone');
alike('a deferred constraint of a local table',
	'WITH gone AS (DELETE FROM one RETURNING *) INSERT INTO here TABLE gone');
alike('an INSERT beside one that a deferred constraint refuses',
	"WITH new AS (INSERT INTO one VALUES (9, 9, 'new') RETURNING *) INSERT INTO here SELECT 2, n, s FROM new");
alike('two partitions, the second of which has the row', "INSERT INTO p VALUES (50, 0, 'new'), (101, 0, 'new')");
alike('... and the first', "INSERT INTO p VALUES (101, 0, 'new'), (50, 0, 'new')");
alike('an UPDATE that moves rows to a foreign partition', 'UPDATE p SET id = id - 100 WHERE id = 201');

# ---- one command changes a row once ----

alike('a row that is deleted and inserted by one statement',
	'WITH gone AS (DELETE FROM one WHERE id = 1 RETURNING *) INSERT INTO one SELECT id, n + 1, s FROM gone');
alike('... unless it is there', 'WITH gone AS (DELETE FROM one WHERE id = 1 RETURNING *) INSERT INTO one'
	. ' SELECT id, n + 1, s FROM gone ON CONFLICT DO NOTHING');
alike('an UPDATE beside a DELETE of the same row', 'WITH u AS (UPDATE one SET n = n + 1) DELETE FROM one WHERE id = 2');
alike('an UPDATE of a row that the statement has updated',
	"WITH u AS (UPDATE one SET n = n + 1 WHERE id = 1 RETURNING *) UPDATE one SET s = 'z' FROM u WHERE one.id = u.id");
alike('a DELETE of such a row',
	'WITH u AS (UPDATE one SET n = n + 1 WHERE id = 1 RETURNING *) DELETE FROM one USING u WHERE one.id = u.id');
alike('two DELETEs of one row', 'WITH d AS (DELETE FROM one WHERE id = 1) DELETE FROM one WHERE id = 1');
alike('an INSERT of a row that the statement has inserted',
	"WITH i AS (INSERT INTO one VALUES (7, 70, 'g') RETURNING *) INSERT INTO one SELECT * FROM i");
alike('... unless it is there', "WITH i AS (INSERT INTO one VALUES (7, 70, 'g') RETURNING *) INSERT INTO one"
	. " SELECT * FROM i ON CONFLICT DO NOTHING");

# ---- rules, triggers, functions ----

for my $db (values %db)
{
	$db->do($_) for 'CREATE VIEW v AS SELECT * FROM one',
		'CREATE RULE both_tables AS ON UPDATE TO v DO INSTEAD (UPDATE one SET n = NEW.n WHERE id = OLD.id;'
			. ' INSERT INTO two VALUES (OLD.id, 0, OLD.s))',
		q{CREATE FUNCTION replace_row() RETURNS trigger LANGUAGE plpgsql AS $$
			BEGIN EXECUTE format('DELETE FROM %I WHERE id = $1', TG_TABLE_NAME) USING NEW.id; RETURN NEW; END $$},
		'CREATE FUNCTION archive(one) RETURNS boolean LANGUAGE plpgsql AS $$ BEGIN INSERT INTO two'
			. ' VALUES ($1.id, $1.n, $1.s); RETURN true; END $$',
		q{CREATE FUNCTION keep_trying() RETURNS text LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO one VALUES (4, 4, 'd');
			BEGIN INSERT INTO one VALUES (1, 0, 'again'); EXCEPTION WHEN unique_violation THEN RETURN 'is there'; END;
			RETURN 'inserted'; END $$};
}
alike('a rule with two actions, the second of which fails', 'UPDATE v SET n = 0 WHERE id = 2');
alike('... and the same where neither does', 'UPDATE v SET n = 0 WHERE id = 1');
alike('a function that inserts while rows are deleted', 'DELETE FROM one WHERE archive(one)');
alike('a function that catches an error', 'SELECT keep_trying()');
$_->do('CREATE TRIGGER replace_row BEFORE INSERT ON two FOR EACH ROW EXECUTE FUNCTION replace_row()') for values %db;
alike('a BEFORE INSERT trigger that deletes the row, so that INSERT replaces it',
	"INSERT INTO two VALUES (2, 2, 'new'), (3, 3, 'new')");
$_->do('DROP TRIGGER replace_row ON two') for values %db;

# ---- row security ----

for my $db (values %db)
{
	$db->do($_) for 'GRANT ALL ON p TO tap_alike', 'ALTER TABLE p ENABLE ROW LEVEL SECURITY',
		'CREATE POLICY own ON p USING (s = current_user)';
}
for my $change ("INSERT INTO p VALUES (2, 0, 'tap_alike')", "INSERT INTO p VALUES (2, 0, 'other')",
	"INSERT INTO p VALUES (202, 0, 'other')")
{
	alike("with a policy: $change", 'SET ROLE tap_alike', $change);
}
alike('... and rows that an UPDATE moves', 'SET ROLE tap_alike',
	"INSERT INTO p VALUES (202, 0, 'tap_alike'), (203, 0, 'tap_alike')",
	"UPDATE p SET id = 3, s = 'other' WHERE id = 202", 'UPDATE p SET id = 4 WHERE id = 203',
	"UPDATE p SET s = 'other' WHERE id = 4");

# ---- parents and children ----

$_->do('CREATE TABLE child () INHERITS (one)'), $_->do("INSERT INTO child VALUES (8, 80, 'h')") for values %db;
alike('aggregates of a table that another inherits from', 'SELECT count(*), max(n), min(id) FROM one');
$_->do('DROP TABLE child') for values %db;
alike('... and when that is gone', 'SELECT count(*), max(n), min(id) FROM one');

# ---- what PostgreSQL refuses at COMMIT ----

{
	my %other = map { $_ => $t->connect } qw(near far);
	$other{far}->do(q{ALTER SERVER hbase OPTIONS (ADD mvcc 'off')});
	for my $schema (qw(near far))
	{
		$other{$schema}->do("SET search_path = $schema");
		$db{$schema}->do('CREATE TABLE dots (class int, v int)');
	}
	my %seen;
	for my $schema (qw(near far))
	{
		my ($db, $other) = ($db{$schema}, $other{$schema});
		fill($db);
		for my $try (1, 2)
		{
			$db->do($_) for 'BEGIN ISOLATION LEVEL SERIALIZABLE', 'SELECT sum(v) FROM dots WHERE class = 1',
				'INSERT INTO dots VALUES (2, 10)', 'UPDATE one SET n = n + 1 WHERE id = 1',
				"INSERT INTO two VALUES ($try, 1, 'new') ON CONFLICT DO NOTHING", 'DELETE FROM one WHERE id = 2';
			if ($try == 1)
			{
				$other->do($_) for 'BEGIN ISOLATION LEVEL SERIALIZABLE', 'SELECT sum(v) FROM dots WHERE class = 2',
					'INSERT INTO dots VALUES (1, 10)', 'COMMIT';
			}
			push @{ $seen{$schema} }, outcome($db, 'COMMIT'), look($db);
		}
	}
	is_deeply($seen{far}, $seen{near}, 'a SERIALIZABLE transaction that is refused, and run again, is written once');
	is($seen{far}[0], 'SQLSTATE 40001', '... the first time with 40001');
	$_->disconnect for values %other;
}

drop_twins($t, 'tap_alike', %db);
done_testing();
