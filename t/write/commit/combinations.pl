# combinations.pl - random transactions over foreign tables, local ones and partitions of
# both kinds end as over local tables alone: at every isolation level, in functions, rules,
# triggers, cursors and WITH, by two roles, with savepoints, and when they are cancelled or
# HBase's answer is lost.
#
# After each transaction the rows of all tables are compared.  A change whose response was lost may or may not be
# applied, but each row must be whole.
#
#	HTABLE_TEST_SEED	chooses the statements
#	HTABLE_TEST_STEPS	how many statements
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many wait_for sqlstate_of);
use HTableTwins qw(make_twins drop_twins look);
use HTableValues qw(pick chance rnd);
use HTableUtils qw(outcome);
use Test::More;
use Time::HiRes ();

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_221;
my $steps = how_many('HTABLE_TEST_STEPS', 400, 10_000);
my $most_shown = 5;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('combinations');
my %db = make_twins($t, 'tap_judge', 'PRIMARY KEY');
$t->connect->do(q{ALTER SERVER hbase OPTIONS (ADD mvcc 'off')});    # Some transactions are SERIALIZABLE.
my ($near, $far) = @db{qw(near far)};
my $control = $t->connect;

for my $db ($near, $far)
{
	$db->do($_) for 'ALTER TABLE p3 ADD PRIMARY KEY (id)', 'CREATE TABLE seen (id int, n int, s text)',
		'CREATE VIEW v AS SELECT * FROM one',
		q{CREATE RULE both_tables AS ON UPDATE TO v DO INSTEAD (UPDATE one SET n = NEW.n WHERE id = OLD.id;}
			. q{ UPDATE two SET s = 'rule' WHERE id = OLD.id)},
		q{CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.s := left(NEW.s || 'm', 9);}
			. q{ RETURN NEW; END $$},
		q{CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen}
			. q{ VALUES (NEW.id, NEW.n, NEW.s); RETURN NULL; END $$},
		'CREATE TRIGGER mark BEFORE INSERT OR UPDATE ON two FOR EACH ROW EXECUTE FUNCTION mark()',
		'CREATE TRIGGER tell AFTER INSERT OR UPDATE ON p2 FOR EACH ROW EXECUTE FUNCTION tell()',
		q{CREATE FUNCTION try_insert(i int) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO one VALUES (i, i, 'tried'); INSERT INTO two VALUES (i, i, 'tried'); RETURN 'both';
			EXCEPTION WHEN unique_violation THEN UPDATE one SET n = n + 1 WHERE id = i; RETURN 'neither'; END $$},
		q{CREATE FUNCTION walk(lowest int) RETURNS bigint LANGUAGE plpgsql AS $$
			DECLARE r record; sum bigint := 0; BEGIN
			FOR r IN SELECT * FROM one WHERE id >= lowest ORDER BY id LOOP
				sum := sum + coalesce(r.n, 0); UPDATE one SET n = sum % 1000 WHERE id = r.id;
				DELETE FROM two WHERE id = r.id AND n > 900; END LOOP;
			RETURN sum; END $$},
		'GRANT SELECT, INSERT, UPDATE, DELETE ON one, here, p, seen TO tap_judge',
		'GRANT SELECT, UPDATE (n) ON two TO tap_judge',
		'ALTER TABLE p ENABLE ROW LEVEL SECURITY', 'CREATE POLICY small ON p USING (n IS NULL OR n < 500)';
}

# ---- statements ----

my @tables = qw(one one two two here p p);

sub id { my ($table) = @_; return $table eq 'p' ? pick(0, 100, 200) + 1 + rnd(8) : 1 + rnd(12) }

sub value { return pick(rnd(1000), rnd(1000), rnd(10), 'NULL') }

sub text { return pick("'a'", "'b'", "'longer text'", "''", 'NULL') }

sub where
{
	my ($table) = @_;
	my $id = id($table);
	return pick("id = $id", "id = $id", "id IN ($id, " . id($table) . ')', "id BETWEEN $id AND $id + 4",
		"n > " . rnd(1000), "s = 'a'", 's IS NULL', "n % 2 = 0 AND id > $id", "id = $id OR n < 100",
		"id IN (SELECT id FROM here WHERE n > " . rnd(1000) . ')', 'true');
}

my @statements = (
	sub {
		my $table = pick(@tables);
		return "INSERT INTO $table VALUES (" . join(', ', id($table), value(), text()) . ') RETURNING *';
	},
	sub {
		my $table = pick(@tables);
		return "INSERT INTO $table VALUES "
			. join ', ', map { '(' . join(', ', id($table), value(), text()) . ')' } 1 .. 1 + rnd(3);
	},
	sub {
		my $table = pick(qw(one two here));
		return "INSERT INTO $table VALUES (" . join(', ', id($table), value(), text()) . ') ON CONFLICT DO NOTHING';
	},
	sub {
		my $table = pick(@tables);
		return "UPDATE $table SET n = n + " . rnd(5) . ' WHERE ' . where($table) . pick('', ' RETURNING id, n');
	},
	sub {
		my $table = pick(@tables);
		return "UPDATE $table SET s = " . text() . ', n = ' . value() . ' WHERE ' . where($table)
			. pick('', ' RETURNING *');
	},
	sub {
		my $table = pick(@tables);
		return "UPDATE $table SET n = (SELECT max(n) FROM " . pick(@tables) . ') WHERE ' . where($table);
	},
	sub { my $table = pick(@tables); return "DELETE FROM $table WHERE " . where($table) . pick('', ' RETURNING *') },
	sub {
		my ($to, $from) = (pick(qw(one two here)), pick(qw(one two here)));
		return "INSERT INTO $to SELECT id + " . rnd(3) . ", n, s FROM $from WHERE " . where($from)
			. pick('', ' ON CONFLICT DO NOTHING');
	},
	sub {
		return 'WITH gone AS (DELETE FROM one WHERE ' . where('one') . ' RETURNING *) INSERT INTO ' . pick(qw(two here))
			. ' TABLE gone';
	},
	sub {
		return 'WITH u AS (UPDATE two SET n = n + 1 WHERE ' . where('two')
			. ' RETURNING *) UPDATE one SET s = u.s FROM u WHERE one.id = u.id';
	},
	sub { return 'UPDATE v SET n = ' . rnd(1000) . ' WHERE id = ' . id('one') },
	sub { return 'UPDATE p SET id = id - ' . pick(100, 200) . ' WHERE id = ' . (201 + rnd(8)) },
	sub { return 'SELECT try_insert(' . id('one') . ')' },
	sub { return 'SELECT walk(' . id('one') . ')' },
	sub {
		my $table = pick(@tables);
		return "SELECT count(*), sum(n), min(s), max(id) FROM $table WHERE " . where($table);
	},
	sub {
		return 'SELECT a.id, a.n, b.s FROM one AS a ' . pick('LEFT JOIN', 'JOIN', 'FULL JOIN') . ' '
			. pick(qw(two here)) . ' AS b ON a.id = b.id';
	},
	sub {
		my $table = pick(@tables);
		return "SELECT * FROM $table WHERE " . where($table) . ' ORDER BY id LIMIT 3 '
			. pick('', 'FOR UPDATE', 'FOR SHARE');
	},
);

# ---- running ----

my (@log, %count);
my $wrong = 0;

sub differs
{
	my ($what, $here, $there) = @_;
	return 0 if $here eq $there;
	diag("$what\n" . join("\n", @log) . "\nlocal:   $here\nforeign: $there") if $wrong++ < $most_shown;
	return 1;
}

# Runs a statement in both schemas and compares the outcomes.  Returns the local SQLSTATE, or '' on success.
sub both
{
	my ($sql) = @_;
	my ($here, $there) = map { outcome($_, $sql) } $near, $far;
	push @log, "$sql -> $here";
	# If a multi-row INSERT has several errors, the foreign table finds a duplicate key last, by a batched lookup.
	my $tells_another = $here eq 'SQLSTATE 23505' && $there =~ /^SQLSTATE/ && $sql =~ /^INSERT .*\), \(/;
	differs('a statement', $here, $there) if !$tells_another;
	return '' if $here !~ /^SQLSTATE (.*)/;
	$count{failed}++;
	$count{$1}++;
	return $1;
}

# Copies the tables of schema "far" (partly foreign) to schema "near" (all local), so that both are equal again.
sub follow
{
	$_->do('ROLLBACK'), $_->do('RESET ROLE') for $near, $far;
	for my $table (qw(one two here p seen))
	{
		$near->do("ALTER TABLE near.$table DISABLE TRIGGER USER") if $table ne 'here' && $table ne 'seen';
		$near->do("DELETE FROM near.$table");
		$near->do("INSERT INTO near.$table TABLE far.$table");
		$near->do("ALTER TABLE near.$table ENABLE TRIGGER USER") if $table ne 'here' && $table ne 'seen';
	}
	return;
}

# Runs COMMIT while another session cancels it; it must write all or nothing.
sub commit_cancelled
{
	$far->do('COMMIT', { pg_async => PG_ASYNC });
	Time::HiRes::sleep(rand 0.004);
	$control->do("SELECT pg_cancel_backend($far->{pg_pid})");
	my $state = sqlstate_of($far, sub { $far->pg_result });
	push @log, "COMMIT, cancelled -> $state";
	$count{cancelled}++ if $state eq '57014';
	differs('a COMMIT that is cancelled', 'done, or 57014', $state) if $state !~ /^(?:57014)?$/;
	$near->do($state eq '57014' ? 'ROLLBACK' : 'COMMIT');
	return;
}

# Checks that after a lost response each row is either as before or as the transaction would leave it.
sub check_rows
{
	my ($before, $after) = @_;
	my %now = map { $_ => 1 } split /; /, look($far);
	my %allowed = map { $_ => 1 } map { split /; / } $before, $after;
	my @strange = grep { !$allowed{$_} } keys %now;
	differs('rows after a lost answer', '', join '; ', @strange);
	return;
}

# Runs COMMIT while HBase is suspended for longer than the timeout.
sub commit_unheard
{
	my $before = $_[0];
	kill 'STOP', $ENV{HBASE_PID};
	my $there = outcome($far, 'COMMIT');
	kill 'CONT', $ENV{HBASE_PID};
	push @log, "COMMIT without an answer -> $there";
	$count{unheard}++ if $there =~ /SQLSTATE/;
	$near->do('COMMIT');
	my $after = look($near);
	differs('a COMMIT without an answer', '40003, 08006, 57014 or done', $there)
		if $there !~ /^(?:SQLSTATE (?:40003|08006|08001|HV00N|57014)|-?\d+)$/;
	# RPCs that were in flight may still be applied, so wait until the rows stop changing.
	my $last = '';
	wait_for(10, sub { my $seen = $last; Time::HiRes::sleep(0.3); $last = look($far); return $seen eq $last });
	check_rows($before, $after);
	follow();
	return;
}

my $done = 0;
my $stops = defined $ENV{HBASE_PID} && $ENV{HBASE_PID} ne '';

sub transaction
{
	my $before = look($near);
	my $savepoints = 0;
	my $failed = '';
	@log = ();
	both('SET ROLE tap_judge') if chance(0.2);
	my $block = chance(0.7);
	both('BEGIN ISOLATION LEVEL ' . pick('READ COMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'))
		if $block;
	my $cursor = $block && chance(0.1);
	both('DECLARE c CURSOR FOR SELECT * FROM ' . pick(qw(one two)) . ' ORDER BY id') if $cursor;
	for (1 .. ($block ? 1 + rnd(6) : 1))
	{
		$done++;
		$failed = both(pick(@statements)->());
		both('FETCH 2 FROM c') if $cursor && !$failed;
		if ($failed && $savepoints)
		{
			both('ROLLBACK TO s');
			$failed = '';
		}
		last if $failed;
		if ($block && chance(0.3))
		{
			both($savepoints && chance(0.3) ? 'RELEASE s' : 'SAVEPOINT s');
			$savepoints += $log[-1] =~ /^SAVEPOINT/ ? 1 : -1;
		}
	}
	if ($block && !$failed && chance(0.1)) { commit_cancelled() }
	elsif ($block && !$failed && $stops && chance(0.01)) { commit_unheard($before) }
	elsif ($block) { both(chance(0.2) ? 'ROLLBACK' : 'COMMIT') }
	both('RESET ROLE');
	follow() if differs('the rows afterwards', map { look($_) . outcome($_, 'SELECT * FROM seen') } $near, $far);
	return;
}

$far->do("ALTER SERVER hbase OPTIONS (ADD operation_timeout '1500ms', ADD rpc_timeout '700ms')");
transaction() while $done < $steps && $wrong < 50;
note(join ', ', map { "$_: $count{$_}" } sort keys %count);
is($wrong, 0, "$done statements on foreign tables do what they do on local ones");
cmp_ok($count{cancelled} // 0, '>=', 1, '... of which some COMMITs were cancelled') if $steps >= 3000;
cmp_ok($count{unheard} // 0, '>=', 1, '... and some had no answer') if $stops && $steps >= 5000;

$control->disconnect;
drop_twins($t, 'tap_judge', %db);
done_testing();
