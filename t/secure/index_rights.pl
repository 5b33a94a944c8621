# index_rights.pl - indexes work with Kerberos, and a user who lacks permissions on an index's HBase table gets right
# results, and writes neither a duplicate nor a row without its entry.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

my $t = HTableTest->begin('index_rights');
my $db = $t->connect;
my $table = $t->table('member');

# All may read and write the table.  These are their permissions on the tables of its indexes.
my %permissions = (alice => '', clara => 'R', dora => 'W');
my @users = sort keys %permissions;

# With C, alice may describe the table, so her builds get as far as creating one.
$t->htool("create\t$table\tc", map { "grant\t$_\t$table\t-\t-\t" . ($_ eq 'alice' ? 'RWC' : 'RW') } @users);
$db->do(<<"SQL");
CREATE FOREIGN TABLE member (id int, email text, city text, visits int) SERVER hbase
	OPTIONS (table_name '$table', family 'c', key 'id', row_marker 'c:_', exclusive 'on');
INSERT INTO member SELECT i, 'm' || i, 'c' || i / 2, 0 FROM generate_series(1, 1000) AS i
SQL

# The roles are superusers, so that only HBase can refuse them.
sub session_of
{
	my ($user) = @_;
	my ($session, $role) = ($t->connect, "tap_index_rights_$user");
	$session->do("DROP ROLE IF EXISTS $role; CREATE ROLE $role SUPERUSER;"
		. " CREATE USER MAPPING FOR $role SERVER hbase OPTIONS (user '$user'); SET ROLE $role");
	return $session;
}
my %as = map { $_ => session_of($_) } @users;

sub contents { return outcome($db, 'SELECT md5(array_agg(member ORDER BY id)::text) FROM member') }
sub index_tables
{
	return @{ $db->selectcol_arrayref("SELECT table_name FROM htable_list_tables('hbase')"
		. " WHERE starts_with(table_name, '$table.')") };
}
$t->htool(map { "drop\t$_" } index_tables());

# ---- builds ----

$db->do('ALTER TABLE member OWNER TO tap_index_rights_alice');
for ('CREATE INDEX ON member (city)', 'CREATE INDEX CONCURRENTLY ON member (city)',
	'ALTER TABLE member ADD UNIQUE (email)')
{
	is(state_of($as{alice}, $_), '42501', "refused if the owner may not create HBase tables: $_");
}
like($as{alice}->errstr, qr/permission denied by HBase.*\.index_.*action=CREATE/s, '... with the missing permission');
is(outcome($db, 'TABLE htable_indexes') . index_tables(), 0, '... and nothing is left');
is(outcome($as{alice}, q{INSERT INTO member VALUES (1001, 'm1001')}), 1, '... and the session still writes');

$db->do('ALTER TABLE member OWNER TO CURRENT_USER');
is(state_of($db, 'ALTER TABLE member ADD CONSTRAINT by_email UNIQUE (email); CREATE INDEX by_city ON member (city)')
	. index_tables(), 2, 'a permitted user builds indexes');
is(outcome($db, q{INSERT INTO member VALUES (1002, 'm1002', 'c1')}), 1, '... writes');
my $search = q{SELECT id FROM member WHERE city = 'c1'};
my $uses_index = qr/found by index by_city(?!.*Not Used)/s;
is(outcome($db, $search), '1002; 2; 3', '... finds old and new rows');
like(plan_of($db, $search), $uses_index, '... by the index');
my $duplicate = q{INSERT INTO member VALUES (2000, 'm1', 'c1')};
is(state_of($db, $duplicate), '23505', '... and cannot write a duplicate');

# ---- missing permissions ----

sub grant_on_indexes
{
	my ($user, $actions) = @_;
	return $t->htool(map { "grant\t$user\t$_\t-\t-\t$actions" } index_tables());
}
grant_on_indexes($_, $permissions{$_}) for grep { $permissions{$_} } @users;

# Region servers learn of a grant asynchronously.
ok(wait_for(10, sub { state_of($as{clara}, $duplicate) eq '23505' }), 'R suffices to notice a duplicate');
ok(wait_for(10, sub { outcome($as{dora}, q{UPDATE member SET city = 'd' WHERE id = 20}) eq '1' }),
	'W suffices to maintain a plain index');

my $before = contents();
for my $user (@users)
{
	my ($session, $actions) = ($as{$user}, $permissions{$user} || 'no permission');
	is(outcome($session, $search) . '/' . outcome($session, q{SELECT id FROM member WHERE email = 'm7'}),
		'1002; 2; 3/7', "with $actions on the indexes, queries find their rows");
	for my $sql (
		$actions eq 'R' ? () : ($duplicate, "$duplicate ON CONFLICT (email) DO NOTHING",
			q{UPDATE member SET email = 'm1' WHERE id = 5}),
		$actions eq 'W' ? () : q{UPDATE member SET city = 'new' WHERE id = 5},
		q{UPDATE member SET id = 2000 WHERE id = 5},
		q{UPDATE member SET visits = 1 WHERE id < 9; UPDATE member SET email = 'new' WHERE id = 5},
		q{INSERT INTO member VALUES (2000, 'new', 'new')})
	{
		is(state_of($session, $sql), '42501', "... refused: $sql");
	}
	like($session->errstr, qr/DETAIL: .*"\Q$table\E\.index_\w+".*HINT: .*grant RW on that table/s,
		'... the error names the table and the grant');
	is(contents() . outcome($db, 'TABLE htable_incomplete_commits'), $before, '... and nothing is written');
}

is(outcome($as{alice}, 'UPDATE member SET visits = 1 WHERE id = 30') . outcome($as{alice},
	'DELETE FROM member WHERE id = 30'), '11', 'writes that add no entry need no permission on the indexes');
is(outcome($db, q{INSERT INTO member VALUES (1030, 'm30')}), 1, '... and a surplus entry does not block its value');

# ---- the hint's grant ----

my $id = 3000;
for my $user (@users)
{
	my $insert = sprintf q{INSERT INTO member VALUES (%d, '%s', 'granted')}, ++$id, $user;
	grant_on_indexes($user, 'RW');
	ok(wait_for(5, sub { state_of($as{$user}, $insert) eq '' }), "after the grant, the same session of $user writes")
		or diag($as{$user}->errstr);
	is(state_of($as{$user}, $duplicate), '23505', '... but no duplicate');
}
is(outcome($db, q{SELECT email FROM member WHERE city = 'granted'}), join('; ', @users), 'their rows are found');
is(outcome($db, q{SELECT sum(bad) FROM htable_check_table('member')}), 0, 'no entry is missing');

is(state_of($db, 'DROP INDEX by_city; ALTER TABLE member DROP CONSTRAINT by_email') . index_tables(), 0,
	'a permitted user drops the indexes with their tables');

$_->disconnect for values %as;
$db->do("DROP OWNED BY $_; DROP ROLE $_") for map { "tap_index_rights_$_" } @users;
$db->disconnect;
$t->finish;
done_testing();
