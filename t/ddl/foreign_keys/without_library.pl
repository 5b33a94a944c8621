# without_library.pl - on a server that no longer preloads the library, a session's first statement bypasses neither a
# foreign key nor an index of a moved table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode;
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('without_library', bare => 1);
my $pg = HTableNode->without_preloading('app');
my ($entry, $log) = map { $t->table($_) } qw(entry log);
$pg->preload(1);
$t->make_server($pg->db, 'hbase');
$pg->run(<<"SQL");
CREATE TABLE feed (id int PRIMARY KEY); CREATE TABLE pin (); INSERT INTO feed VALUES (1);
CREATE TABLE entry (id int PRIMARY KEY, feed int REFERENCES feed); CREATE INDEX by_feed ON entry (feed);
CREATE TABLE file (entry int REFERENCES entry); INSERT INTO entry VALUES (1, 1);
SELECT htable_move('entry', 'hbase', '$entry'), htable_create_table('hbase', '$log', '["d"]');
CREATE FOREIGN TABLE log (id int, n int) SERVER hbase
	OPTIONS (table_name '$log', key 'id', family 'd', truncatable 'true');
CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN TRUNCATE pin; RETURN NULL; END';
CREATE TRIGGER t BEFORE TRUNCATE ON feed EXECUTE FUNCTION f(); INSERT INTO log VALUES (1, 1)
SQL
$pg->preload(0);

is(state_of($pg->session, $_), '23503', "the keys hold: $_") for 'INSERT INTO file VALUES (9)', 'DELETE FROM feed',
	'CREATE TABLE x (e int REFERENCES entry); INSERT INTO x VALUES (9)';
is(state_of($pg->session, 'TRUNCATE feed, log') . ' ' . outcome($pg->db, 'TABLE log'), '0A000 1,1',
	'a refused TRUNCATE empties nothing, even if it loads the library, and a trigger runs another');
my $session = $pg->session;
is(state_of($session, 'DROP INDEX IF EXISTS by_feed'), '0A000', 'DROP INDEX does not skip an index');
is(state_of($session, 'DROP INDEX by_feed'), '', '... and can be repeated in the session');

$pg->finish;
done_testing();
