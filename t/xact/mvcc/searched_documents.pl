# searched_documents.pl - a search of a table with "mvcc" fetches only the documents of its matches, and its two reads
# show one snapshot.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome plan_of);
use Test::More;

use constant { ROWS => 400, DOCUMENT_BYTES => 6400 };

my $t = HTableTest->begin('searched_documents');
my ($db, $writer) = map { $t->connect } 1, 2;
$_->do('SET client_min_messages = error') for $db, $writer;
$db->do(q{CREATE FUNCTION document(text) RETURNS text IMMUTABLE
	RETURN (SELECT string_agg(md5($1 || j), '') FROM generate_series(1, 200) j)});
for my $name (qw(post twin))
{
	$db->do("CREATE TABLE $name (id int PRIMARY KEY, title text, price numeric, body text)");
	$db->do("INSERT INTO $name SELECT i, 'title ' || i, i / 10.0, document(i::text)"
		. " FROM generate_series(1, ${\ ROWS}) i");
}
$db->do("SELECT htable_move('post', 'hbase', '${\ $t->table('post')}')");

sub on { my ($name, $sql) = @_; return $sql =~ s/@/$name/gr }
sub has_two_steps { my ($sql) = @_; return plan_of($db, on('post', $sql)) =~ /Row Search: found by the columns/ }

sub is_like_twin
{
	my ($sql, $promise) = @_;
	my $expected = outcome($db, on('twin', $sql));
	return is(outcome($db, on('post', $sql)), $expected =~ /SQLSTATE/ ? 'no error' : $expected, $promise);
}

# Returns the bytes that a query receives, in documents.  Its first run may also sample the table.
sub documents_received
{
	my ($sql) = @_;
	my $bytes = 'SELECT sum(bytes_received) FROM htable_get_connections()';
	$db->do(on('post', $sql));
	my $before = $db->selectrow_array($bytes);
	$db->do(on('post', $sql));
	return ($db->selectrow_array($bytes) - $before) / DOCUMENT_BYTES;
}

# ---- what is fetched ----

my $select = 'SELECT id, title, md5(body) FROM @ WHERE';
my $search = "$select title LIKE '%77'";
for my $sql ($search, "$select title = 'title 7'", "$select price = 7.5",
	"$select lower(title) = 'title 9' OR price = 3", "$select title LIKE '%77' AND id > 100 ORDER BY id DESC",
	q{SELECT md5(p::text) FROM @ p WHERE title = 'title 7'})
{
	is_like_twin($sql, "the rows are right: $sql");
	cmp_ok(documents_received($sql), '<', ROWS / 10, '... and few documents are received');
}
ok(!has_two_steps(q{SELECT id, price FROM @ WHERE title = 'title 7'}), 'a query without documents reads once');
ok(!has_two_steps("$select title <> 'title 7'"), '... and so does one that most rows pass');
ok(!has_two_steps("$select body LIKE 'abc%'"), '... or that tests the documents');

$db->do('SET htable_fdw.enable_projection = off');
cmp_ok(documents_received($search), '>', ROWS, 'without "enable_projection" all documents are received');
is_like_twin($search, '... for the same rows');
$db->do('RESET htable_fdw.enable_projection');

my $misjudged = "$select length(title) / 100 = 0";
$db->do("SET htable_fdw.examined_rows_limit = ${\ (ROWS + 50)}");
ok(has_two_steps($misjudged), 'a condition that all rows meet may be misjudged');
is_like_twin($misjudged, '... but a budget that suffices for one read does so for two');
$db->do('RESET htable_fdw.examined_rows_limit');

# ---- one snapshot ----

# The first read calls this function for each row, so the COMMIT comes before any document is fetched.
$db->do(q{CREATE FUNCTION matches(title text) RETURNS bool STABLE LANGUAGE plpgsql AS
	$$BEGIN PERFORM pg_advisory_xact_lock_shared(1); RETURN title LIKE '%7'; END$$});

sub change_matches
{
	my ($session, $round) = @_;
	for my $name (qw(post twin))
	{
		$session->do(on($name, $_)) for
			"UPDATE @ SET body = document('new $round') WHERE id = ${round}07",
			"UPDATE @ SET title = 'gone', body = document('gone') WHERE id = ${round}17",
			"UPDATE @ SET title = 'now 7' WHERE id = ${round}18", "DELETE FROM @ WHERE id = ${round}27",
			"INSERT INTO @ VALUES (1000 + $round, 'new 7', 0, document('inserted'))";
	}
	return;
}

my $paused = "$select matches(title) AND length(title) / 100 = 0";
my $round = 0;
ok(has_two_steps($paused), 'the paused search takes two steps');
for my $order ('ORDER BY id', 'ORDER BY id DESC', '')
{
	my $expected = outcome($db, on('twin', $paused));
	$writer->do('SELECT pg_advisory_lock(1)');
	my $query = $db->prepare(on('post', "$paused $order"), { pg_async => PG_ASYNC });
	$query->execute;
	wait_for(30, sub { $writer->selectrow_array("SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
	$writer->do('BEGIN');
	change_matches($writer, $round++);
	$writer->do($_) for 'COMMIT', 'SELECT pg_advisory_unlock(1)';
	$db->pg_result;
	is(join('; ', sort map { join ',', @$_ } @{ $query->fetchall_arrayref }), $expected,
		"a COMMIT between the two reads is not seen: $order");
}

$db->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1');
change_matches($writer, $round);
is_like_twin($paused, 'an old snapshot finds the old matches, with their old documents');
for my $name (qw(post twin))
{
	$db->do(on($name, $_)) for q{UPDATE @ SET title = 'own 7' WHERE id = 50}, q{UPDATE @ SET title = '' WHERE id = 57},
		q{UPDATE @ SET body = 'own' WHERE id = 67}, 'DELETE FROM @ WHERE id = 87';
}
is_like_twin($paused, "... and the transaction's own changes");
$db->do('ROLLBACK');

$db->do(q{ALTER FOREIGN TABLE post OPTIONS (ADD mvcc 'off')});
ok(!has_two_steps($search), 'without "mvcc" a search reads once');

$t->finish;
done_testing();
