# key_privileges.pl - a foreign key runs no function of its caller as the tables' owner, and reads all values right.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('key_privileges');
my $db = $t->connect;
my $user = 'key_privileges_user';

# The CHECK of "member" makes its UPDATEs read all columns.  The type cache keeps the inlined body of is_word.
$db->do(<<"SQL");
DROP ROLE IF EXISTS $user; CREATE ROLE $user; CREATE SCHEMA own AUTHORIZATION $user;
CREATE FUNCTION helper(v text) RETURNS text IMMUTABLE RETURN v;
CREATE FUNCTION is_mail(v text) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower(v) = v; END';
CREATE FUNCTION is_word(v text) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT lower(v) = v';
CREATE FUNCTION hash(v text) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN length(lower(helper(v))); END';
CREATE FUNCTION compare(a text, b text) RETURNS int IMMUTABLE LANGUAGE sql
	AS 'SELECT bttextcmp(lower(a), lower(b))';
CREATE OPERATOR CLASS folded FOR TYPE text USING btree AS FUNCTION 1 compare(text, text);
CREATE TYPE letters AS RANGE (subtype = text, subtype_opclass = folded);
CREATE TYPE shelf AS RANGE (subtype = letters);
CREATE DOMAIN mail AS varchar(20) CHECK (is_mail(VALUE));
CREATE DOMAIN word AS text CHECK (is_word(VALUE));
CREATE DOMAIN mails AS mail[]; CREATE DOMAIN area AS box CHECK (is_mail(VALUE::text));
CREATE DOMAIN areas AS area[];
CREATE TYPE card AS (gone int, address mail, at timestamp(0), others mail[]); ALTER TYPE card DROP ATTRIBUTE gone;
CREATE TYPE span AS RANGE (subtype = mail);
CREATE TABLE club (id int PRIMARY KEY);
CREATE TABLE member (address mail PRIMARY KEY, club int REFERENCES club ON DELETE SET NULL CHECK (club > 0), w word,
	words word[], lists mails[], c card, cards card[], spans span[], areas area[], maps areas[],
	l letters_multirange, s shelf);
CREATE TABLE topic (name word PRIMARY KEY);
CREATE TABLE post (id int PRIMARY KEY, topic word REFERENCES topic ON UPDATE CASCADE);
INSERT INTO topic VALUES ('a'); INSERT INTO post VALUES (1, 'a');
CREATE TABLE note (member varchar REFERENCES member ON DELETE CASCADE);
CREATE TABLE tag (name text PRIMARY KEY);
CREATE TABLE tagged (bucket int GENERATED ALWAYS AS (hash(tag)) STORED, tag text REFERENCES tag ON DELETE CASCADE,
	PRIMARY KEY (bucket, tag));
CREATE TABLE rota (id int PRIMARY KEY, club int REFERENCES club ON DELETE SET NULL CHECK (club > 0), s span_multirange);
INSERT INTO club VALUES (1), (2); INSERT INTO tag VALUES ('a'), ('bb'); INSERT INTO tagged (tag) TABLE tag;
INSERT INTO member VALUES ('a', 1, 'w', '[0:1][2:3]={{a,NULL},{"","b c"}}', '{"{a,b}",NULL,"{}"}',
	('x"\\,', '2020-01-01 10:00', '{a}'), ARRAY[NULL, ('', NULL, NULL)::card, (NULL, NULL, '{}')::card],
	ARRAY['empty', '(,)', span('', 'a"\\)', '(]'), span('a', NULL)], '{(1,1),(0,0);(3,3),(2,2)}',
	'{"{(1,1),(0,0);(3,3),(2,2)}";"{}"}', '{[a,B),[c,c],(D,)}', shelf('[a,b)', '[c,d)')),
	('b', 1, NULL, '{}', NULL, NULL, '{}', NULL, NULL, NULL, NULL, NULL);
INSERT INTO rota VALUES (1, 2, span_multirange(span('a', 'b"]\\'), span('c', NULL)));
CREATE TABLE original AS TABLE member; UPDATE original SET club = NULL;
CREATE TABLE seen (whole text); GRANT INSERT ON seen TO $user;
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO seen SELECT NEW::text; RETURN NEW; END';
GRANT INSERT ON note TO $user; GRANT SELECT, DELETE ON club, tag TO $user; GRANT ALL ON topic TO $user
SQL
$db->do("SELECT htable_move('$_', 'hbase', '" . $t->table("$_$$") . q{')}) for qw(member tagged rota post);
# From PostgreSQL 17 on, the moves' ANALYZE would not have found "helper".
$db->do(<<"SQL");
CREATE OR REPLACE FUNCTION compare(a text, b text) RETURNS int IMMUTABLE LANGUAGE sql
	AS 'SELECT bttextcmp(lower(helper(a)), lower(b))';
SET ROLE $user;
CREATE FUNCTION own.lower(v text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS
	'BEGIN IF current_user <> ''$user'' THEN RAISE SQLSTATE ''OWNER''; END IF; RETURN v; END';
RESET ROLE
SQL

# Runs a statement as the user in a new session, and then returns the result of the owner's query.
sub as_user
{
	my ($sql, $query, $first) = @_;
	my $session = $t->connect;
	$session->do(join ';', 'BEGIN', $first // (), "SET ROLE $user", 'SET search_path = own, pg_catalog, public',
		q{SELECT 'a'::word});
	my $result = state_of($session, $sql) || outcome($session, "RESET ROLE; RESET search_path; $query");
	$session->do('ROLLBACK');
	return $result;
}

is(as_user(q{INSERT INTO note VALUES ('a'), ('b')}, 'TABLE note'), 'a; b', 'a check reads a key of a domain');
is(as_user(q{INSERT INTO note VALUES ('c')}), 23503, '... and finds a violation');
is(as_user('DELETE FROM club WHERE id = 1', 'SELECT count(club) FROM member'), 0, 'a cascade reads nested domains');
is(as_user('DELETE FROM club WHERE id = 1', 'TABLE seen',
		'CREATE TRIGGER keep AFTER UPDATE ON member FOR EACH ROW EXECUTE FUNCTION keep()'),
	outcome($db, 'SELECT o::text FROM original o'), '... and gives triggers their values');
is(as_user(q{UPDATE topic SET name = 'b'}, 'SELECT count(*) FROM post'), 1, 'a cascade checks no new value again');
my @untag = (q{DELETE FROM tag WHERE name = 'a'}, 'SELECT tag FROM tagged WHERE bucket > 0');
is(as_user(@untag), 'bb', 'a cascade computes no key part with the search_path of its caller');
my $no_scan = q{SET htable_fdw.enable_skip_scan = off; ALTER FOREIGN TABLE tagged OPTIONS (full_scan 'error')};
is(as_user(@untag, "$no_scan; ALTER FUNCTION hash SET search_path = public, pg_temp"), '0A000', '... nor with another');
is(as_user(@untag, "$no_scan; CREATE OR REPLACE FUNCTION hash(v text) RETURNS int IMMUTABLE RETURN length(helper(v))"),
	'bb', '... but with names that are already resolved');
is(as_user(@untag, q{CREATE FUNCTION seed() RETURNS int IMMUTABLE LANGUAGE plpgsql
	AS 'BEGIN RETURN length(lower('''')); END';
	CREATE FUNCTION sum(v text, n int DEFAULT seed()) RETURNS int IMMUTABLE RETURN length(v) + n;
	CREATE OR REPLACE FUNCTION hash(v text) RETURNS int IMMUTABLE RETURN sum(v)}),
	'bb', '... except those of defaults');
is(as_user('DELETE FROM club WHERE id = 2', 'TABLE seen',
		'CREATE TRIGGER keep AFTER UPDATE ON rota FOR EACH ROW EXECUTE FUNCTION keep()'),
	outcome($db, 'SELECT (id, NULL, s)::text FROM rota'), 'a cascade reads a multirange of a domain');
$db->do(q{CREATE OR REPLACE FUNCTION is_word(v text) RETURNS bool IMMUTABLE RETURN v <> 'w'});
is(outcome($t->connect, 'SELECT w FROM member'), 'SQLSTATE 23514', 'queries still check domains');

$db->do($_) for "DROP OWNED BY $user CASCADE", "DROP ROLE $user";
done_testing();
