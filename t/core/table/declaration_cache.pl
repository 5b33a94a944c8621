# declaration_cache.pl - a statement that begins after a committed ALTER uses the new declaration of foreign tables,
# columns, servers, user mappings and types, also in sessions that have cached the old one, and in prepared plans,
# functions and partitioned tables.  The cache of declarations stays small.
use strict;
use warnings;

use FindBin;
use IO::Handle;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many put);
use POSIX ();
use Test::More;

my $t = HTableTest->begin('declared');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\ta;b",
	put($table, 'k', 'a', 'v', 'of a'), put($table, 'k', 'a', 'w', 'other'), put($table, 'k', 'b', 'v', 'of b'),
	put($table, 'k', 'a', 'n', '7'), put($table, 'k', 'a', 'row', '(1)'), put($table, 'k', 'a', 'mood', 'sad'),
	put($table, 'l', 'a', 'w', 'only'));

$db->do($_) for 'SET client_min_messages = error', 'CREATE DOMAIN small AS int',
	q{CREATE TYPE mood AS ENUM ('sad', 'glad')}, 'CREATE TYPE pair AS (x int)', 'CREATE DOMAIN pairs AS pair[]',
	q{CREATE TABLE everything (id text COLLATE "C", v text) PARTITION BY LIST (id)},
	qq{CREATE FOREIGN TABLE part (id text OPTIONS (column ':key') COLLATE "C", v text)}
		. qq{ SERVER hbase OPTIONS (table_name '$table', family 'a')},
	q{ALTER TABLE everything ATTACH PARTITION part FOR VALUES IN ('k', 'l')},
	'DROP ROLE IF EXISTS tap_declared_other', 'CREATE ROLE tap_declared_other',
	q{CREATE USER MAPPING FOR tap_declared_other SERVER hbase OPTIONS (user 'somebody')};

sub declare
{
	$db->do('DROP FOREIGN TABLE IF EXISTS f CASCADE');
	$db->do(qq{CREATE FOREIGN TABLE f (id text OPTIONS (column ':key') COLLATE "C", v text, n small, mood mood,
		"row" pair, w text)
		SERVER hbase OPTIONS (table_name '$table', family 'a')});
	$db->do('GRANT SELECT ON f TO tap_declared_other');
	return;
}

# Returns the rows of a query as text, or its SQLSTATE.
sub found
{
	my ($handle, $sql) = @_;
	my $rows = eval { $handle->selectall_arrayref($sql) } // return $handle->state;
	return join ' ', map { join ',', map { $_ // 'NULL' } @$_ } @$rows;
}

# Ways to run a query.  Each returns the statements that prepare a session, and the statement to execute.
my %ways = (
	'a query' => sub { my ($sql) = @_; return ([], $sql) },
	'a generic plan' => sub {
		my ($sql) = @_;
		return (['SET plan_cache_mode = force_generic_plan', "PREPARE q AS $sql"], 'EXECUTE q');
	},
	'a plan of its own' => sub {
		my ($sql) = @_;
		return (['SET plan_cache_mode = force_custom_plan', "PREPARE q AS $sql"], 'EXECUTE q');
	},
	'a function' => sub {
		my ($sql) = @_;
		return (["CREATE FUNCTION pg_temp.q() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN ($sql); END'"],
			'SELECT pg_temp.q()');
	});

# Checks a query in each of %ways: before $alter, after it, and after $back has undone it.
sub check
{
	my ($what, $alter, $back, $sql, $before, $after) = @_;
	my %sessions;
	for my $way (sort keys %ways)
	{
		my $session = $t->connect;
		my ($prepare, $query) = $ways{$way}->($sql);
		$session->do($_) for 'SET client_min_messages = error', @$prepare;
		$sessions{$way} = [$session, $query];
	}
	my $all = sub { return join ' | ', map { found(@{ $sessions{$_} }) } sort keys %sessions };
	my $each = sub { my ($expected) = @_; return join ' | ', ($expected) x keys %sessions };
	is($all->(), $each->($before), "$what: before");
	$db->do($_) for ref $alter ? @$alter : $alter;
	is($all->(), $each->($after), '... after it');
	$db->do($_) for ref $back ? @$back : $back;
	is($all->(), $each->($before), '... and when it was taken back');
	$_->[0]->disconnect for values %sessions;
	return;
}

# ---- each kind of object ----

declare();
my $of_k = 'WHERE id = $$k$$';
check('an option of the table', q{ALTER FOREIGN TABLE f OPTIONS (SET family 'b')},
	q{ALTER FOREIGN TABLE f OPTIONS (SET family 'a')}, "SELECT v FROM f $of_k", 'of a', 'of b');
check('an option of a column', q{ALTER FOREIGN TABLE f ALTER v OPTIONS (ADD column 'b:v')},
	'ALTER FOREIGN TABLE f ALTER v OPTIONS (DROP column)', "SELECT v FROM f $of_k", 'of a', 'of b');
check('the type of a column', 'ALTER FOREIGN TABLE f ALTER v TYPE varchar(2)',
	'ALTER FOREIGN TABLE f ALTER v TYPE text', "SELECT v::text FROM f $of_k", 'of a', '22001');
check('NOT NULL, which says where rows are', 'ALTER FOREIGN TABLE f ALTER n SET NOT NULL',
	'ALTER FOREIGN TABLE f ALTER n DROP NOT NULL', 'SELECT count((id, n)) FROM f', '2', '1');
check('the columns', 'ALTER FOREIGN TABLE f DROP w', 'ALTER FOREIGN TABLE f ADD w text',
	'SELECT length(f::text) FROM f ' . $of_k, '28', '22');
check('the server', q{ALTER SERVER hbase OPTIONS (ADD full_scan 'error')},
	'ALTER SERVER hbase OPTIONS (DROP full_scan)', 'SELECT count(*) FROM f', '2', '0A000');
check('a domain', 'ALTER DOMAIN small ADD CONSTRAINT tiny CHECK (value < 5) NOT VALID',
	'ALTER DOMAIN small DROP CONSTRAINT tiny', "SELECT n FROM f $of_k", '7', '23514');
check('an enum', q{ALTER TYPE mood RENAME VALUE 'sad' TO 'low'}, q{ALTER TYPE mood RENAME VALUE 'low' TO 'sad'},
	"SELECT mood FROM f $of_k", 'sad', '22P02');
check('a row type', 'ALTER TYPE pair ADD ATTRIBUTE price money', 'ALTER TYPE pair DROP ATTRIBUTE price',
	"SELECT v FROM f $of_k", 'of a', 'HV004');
check('a partition', q{ALTER FOREIGN TABLE part OPTIONS (SET family 'b')},
	q{ALTER FOREIGN TABLE part OPTIONS (SET family 'a')}, "SELECT v FROM everything $of_k", 'of a', 'of b');
check('a table of the same name',
	['ALTER FOREIGN TABLE f RENAME TO g', q{CREATE FOREIGN TABLE f (id text OPTIONS (column ':key'), v text)
	SERVER hbase OPTIONS (table_name '} . $table . q{', family 'b')}],
	['DROP FOREIGN TABLE f', 'ALTER FOREIGN TABLE g RENAME TO f'], "SELECT v FROM f $of_k", 'of a', 'of b');

# ---- roles ----

{
	my $session = $t->connect;
	my $user = sub {
		my ($role) = @_;
		return found($session, "SELECT hbase_user FROM htable_get_connections() WHERE user_name = '$role' AND valid");
	};
	my $me = $session->selectrow_array('SELECT current_user');
	found($session, 'SELECT v FROM f');
	is($user->('tap_declared_other'), '', 'a session that has read as its own role');
	$session->do('SET ROLE tap_declared_other');
	is(found($session, "SELECT v FROM f $of_k"), 'of a', '... reads as another');
	is($user->('tap_declared_other'), 'somebody', '... by the mapping of that role');
	$db->do(q{ALTER USER MAPPING FOR tap_declared_other SERVER hbase OPTIONS (SET user 'another')});
	is(found($session, "SELECT v FROM f $of_k"), 'of a', '... and once more');
	is($user->('tap_declared_other'), 'another', '... by the mapping as it is then');
	$db->do('DROP USER MAPPING FOR tap_declared_other SERVER hbase');
	is(found($session, "SELECT v FROM f $of_k"), '42704', '... which it needs');
	$session->do('RESET ROLE');
	is(found($session, "SELECT v FROM f $of_k"), 'of a', 'the first role does not');
	$session->do(q{CREATE FUNCTION as_other() RETURNS text LANGUAGE sql SECURITY DEFINER AS $$ SELECT v}
		. q{ FROM f WHERE id = 'k' $$});
	$session->do('ALTER FUNCTION as_other() OWNER TO tap_declared_other');
	is(found($session, 'SELECT as_other()'), '42704', '... but does in a function of the other');
	$session->disconnect;
}

{
	my $session = $t->connect;
	my $users = q{SELECT hbase_user FROM htable_get_connections() WHERE valid};
	$db->do(q{CREATE USER MAPPING FOR PUBLIC SERVER hbase OPTIONS (user 'anybody')});
	$session->do('SET ROLE tap_declared_other');
	found($session, 'SELECT v FROM f');
	$db->do(q{ALTER USER MAPPING FOR CURRENT_USER SERVER hbase OPTIONS (ADD user 'me')});
	is(found($session, $users), 'anybody',
		"a connection by the mapping of PUBLIC stays when another role's mapping changes");
	$db->do(q{CREATE USER MAPPING FOR tap_declared_other SERVER hbase OPTIONS (user 'somebody')});
	is(found($session, $users), '', '... but not when its role gets a mapping');
	$db->do($_) for 'ALTER USER MAPPING FOR CURRENT_USER SERVER hbase OPTIONS (DROP user)',
		map { "DROP USER MAPPING FOR $_ SERVER hbase" } qw(PUBLIC tap_declared_other);
	$session->disconnect;
}

# ---- sessions that fall behind ----

{
	my $session = $t->connect;
	my $calls = q{SELECT rpcs FROM htable_get_connections() WHERE valid};
	# One commit overflows PostgreSQL's invalidation queue, so a session that waits for it resets all its caches.
	my $behind = sub {
		my (@also) = @_;
		$db->do($_) for 'BEGIN', 'SELECT pg_advisory_xact_lock(1)', @also,
			q{DO $$ BEGIN FOR i IN 1 .. 300 LOOP CREATE TABLE churn (a int, b int); DROP TABLE churn; END LOOP; END $$};
		$session->do('SELECT pg_advisory_xact_lock(1)', { pg_async => 1 });
		$db->do('COMMIT');
		return $session->pg_result;
	};
	found($session, 'SELECT v FROM f');
	my $before = found($session, $calls);
	$behind->();
	is(found($session, $calls), $before, 'a session keeps its connection when others change much of the catalogue');
	$behind->(q{ALTER SERVER hbase OPTIONS (ADD fetch_bytes '1MB')});
	is(found($session, $calls), '', '... unless its server is among that');
	$session->disconnect;
}

# ---- the session's own changes ----

$db->do('BEGIN');
is(found($db, "SELECT v FROM f $of_k"), 'of a', 'in a transaction');
$db->do(q{ALTER FOREIGN TABLE f OPTIONS (SET family 'b')});
is(found($db, "SELECT v FROM f $of_k"), 'of b', '... its own change counts');
$db->do('SAVEPOINT s');
$db->do(q{ALTER FOREIGN TABLE f ALTER v OPTIONS (ADD column 'a:w')});
is(found($db, "SELECT v FROM f $of_k"), 'other', '... and one after a savepoint');
$db->do('ROLLBACK TO s');
is(found($db, "SELECT v FROM f $of_k"), 'of b', '... until that is rolled back');
$db->do('ROLLBACK');
is(found($db, "SELECT v FROM f $of_k"), 'of a', '... as the transaction is');

$db->do('BEGIN');
$db->do("DECLARE c CURSOR FOR SELECT id, v FROM f ORDER BY id");
is(found($db, 'FETCH 1 FROM c'), 'k,of a', 'a scan that runs');
$db->do(q{ALTER SERVER hbase OPTIONS (ADD full_scan 'error')});
is(found($db, 'FETCH 1 FROM c'), 'l,NULL', '... goes on with what it began with');
is(found($db, 'SELECT count(*) FROM f'), '0A000', '... and the next does not');
$db->do('ROLLBACK');

# ---- while others run ----

# Queries until the table `declared` signals the end.  Each result must match the declaration recorded there, if that is
# the same before and after the query.  Its counter is odd while a change is under way.
sub read_on
{
	my ($out, $generic) = @_;
	my $session = $t->connect;
	$session->do($_) for 'SET plan_cache_mode = ' . ($generic ? 'force_generic_plan' : 'auto'),
		"PREPARE one AS SELECT v FROM f $of_k", 'PREPARE every AS SELECT count(*) FROM f';
	while (1)
	{
		my ($changes, $family, $full) = $session->selectrow_array('SELECT changes, family, full_scan FROM declared');
		return if $family eq 'over';
		my $is = join ' ', map { found($session, $_) }
			$generic ? ('EXECUTE one', 'EXECUTE every') : ("SELECT v FROM f $of_k", 'SELECT count(*) FROM f');
		next if $changes % 2 || $changes != $session->selectrow_array('SELECT changes FROM declared');
		my $should = "of $family " . ($full eq 'error' ? '0A000' : $family eq 'a' ? 2 : 1);
		print {$out} $is eq $should ? "$changes\n" : "$changes $is, not $should\n";
		$out->flush;
	}
	return;
}

{
	my $rounds = how_many('HTABLE_DECLARED_ROUNDS', 25, 500);
	my @readers;
	$db->do('CREATE TABLE declared AS SELECT 0 AS changes, $$a$$ AS family, $$allow$$ AS full_scan');
	$db->do(q{ALTER SERVER hbase OPTIONS (ADD full_scan 'allow')});
	for my $generic (0, 0, 1, 1)
	{
		pipe my $in, my $out or BAIL_OUT("no pipe: $!");
		my $pid = fork() // BAIL_OUT("cannot fork: $!");
		if ($pid == 0)
		{
			eval { read_on($out, $generic); 1 } or print {$out} "ended: $@\n";
			$out->flush;
			POSIX::_exit(0);
		}
		close $out;
		push @readers, [$pid, $in];
	}
	my @wrong;
	for my $round (1 .. $rounds)
	{
		my ($family, $full) = ((qw(a b))[int rand 2], (qw(allow error))[int rand 2]);
		$db->do('UPDATE declared SET changes = changes + 1');
		$db->do("ALTER FOREIGN TABLE f OPTIONS (SET family '$family')");
		$db->do("ALTER SERVER hbase OPTIONS (SET full_scan '$full')");
		$db->do("UPDATE declared SET changes = changes + 1, family = '$family', full_scan = '$full'");
		for my $reader (@readers)
		{
			my $line;
			do
			{
				$line = readline($reader->[1]) // 'ended early';
				push @wrong, $line if $line !~ /^\d+$/;
			} while ($line =~ /^(\d+)/ && $1 < 2 * $round);
		}
	}
	$db->do(q{UPDATE declared SET family = 'over'});
	for my $reader (@readers)
	{
		push @wrong, grep { !/^\d+$/ } readline $reader->[1];
		waitpid $reader->[0], 0;
	}
	is(join('', @wrong), '', "no query runs with what is declared no more, in $rounds changes");
	$db->do(q{ALTER FOREIGN TABLE f OPTIONS (SET family 'a')});
	$db->do('ALTER SERVER hbase OPTIONS (DROP full_scan)');
}

$db->do($_) for 'DROP OWNED BY tap_declared_other CASCADE', 'DROP ROLE tap_declared_other';

# ---- memory ----

# Returns the bytes and the number of the declarations that a session has cached.
sub kept
{
	my ($session) = @_;
	return $session->selectrow_array(q{SELECT coalesce(sum(total_bytes), 0), count(*) FROM pg_backend_memory_contexts}
		. q{ WHERE name = 'htable_fdw declaration'});
}

{
	my $many = how_many('HTABLE_DECLARED_TABLES', 3000, 10000);
	my $session = $t->connect;
	$session->do('SET client_min_messages = error');
	found($session, "SELECT v FROM f $of_k");
	my ($bytes, $n) = kept($session);
	for (1 .. $many / 10)
	{
		$session->do("ALTER FOREIGN TABLE f OPTIONS (SET family '" . ($_ % 2 ? 'b' : 'a') . "')");
		found($session, "EXPLAIN SELECT v FROM f $of_k");
	}
	$session->do(q{ALTER FOREIGN TABLE f OPTIONS (SET family 'a')});
	found($session, "SELECT v FROM f $of_k");
	my ($after, $kept) = kept($session);
	cmp_ok($after, '<=', $bytes, 'many ALTERs leave no more memory than none');
	is("$n $kept", '1 1', '... and one declaration');

	$session->do(qq{DO \$\$ BEGIN FOR i IN 1 .. $many LOOP
		EXECUTE format('CREATE FOREIGN TABLE many_%s (id text OPTIONS (column '':key''), a text, b int, c date,'
			' d numeric) SERVER hbase OPTIONS (table_name ''x'', family ''a'', use_remote_estimate ''off'')', i);
		IF i % 500 = 0 THEN COMMIT; END IF;
		END LOOP; END \$\$});
	for my $round (1, 2)
	{
		$session->do(qq{DO \$\$ BEGIN FOR i IN 1 .. $many LOOP EXECUTE format('EXPLAIN SELECT * FROM many_%s', i);}
			. qq{ END LOOP; END \$\$});
	}
	($bytes, $n) = kept($session);
	cmp_ok($bytes, '<=', 17 * 1024 * 1024, "the declarations of $many tables take $bytes bytes, of $n");
	cmp_ok($n, '>', 500, '... and are kept');
	$session->do(qq{DO \$\$ BEGIN FOR i IN 1 .. $many LOOP EXECUTE format('DROP FOREIGN TABLE many_%s', i);
		IF i % 500 = 0 THEN COMMIT; END IF; END LOOP; END \$\$});
	cmp_ok((kept($session))[1], '<=', 1, 'nothing is kept of tables that are gone');
}

done_testing();
