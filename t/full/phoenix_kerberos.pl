# phoenix_kerberos.pl - Phoenix's indexes stay exact with Kerberos and ACLs, and users without privileges on an
# index or on the catalog get right results.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTablePhoenixLoad;
use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

use constant TRANSACTIONS => 800;

BAIL_OUT('HBase has no Kerberos: run ./sandbox test full/phoenix_kerberos') unless $ENV{HTABLE_KEYTABS};
my $t = HTableTest->begin('phoenix_kerberos');
my $db = $t->connect;
$t->make_server($db, 'limited');
$db->do(q{ALTER USER MAPPING FOR CURRENT_USER SERVER limited OPTIONS (ADD user 'admin')});
my $load = HTablePhoenixLoad->new($t, 'TAPACL', 'limited');
my @tables = map { $load->hbase_name($_) } qw(PLAIN ATOMIC BARE);
my @indexes = map { $load->hbase_name($_) } map { ("${_}_COVERED", "${_}_UNCOVERED") } qw(PLAIN ATOMIC);
my @catalog = qw(SYSTEM.CATALOG SYSTEM.CHILD_LINK);

sub may_read
{
	my ($table) = @_;
	$db->do('DROP FOREIGN TABLE IF EXISTS probe');
	$db->do("CREATE FOREIGN TABLE probe (k bytea OPTIONS (column ':key'), v bytea)"
		. " SERVER limited OPTIONS (table_name '$table', family '0')");
	my $state = state_of($db, 'SELECT * FROM probe LIMIT 1');
	die $db->errstr if $state && $state ne '42501';
	return !$state;
}

# Returns a new session whose schema "writer" acts for a user who may write the tables, and read @readable.
sub become
{
	my ($user, @readable) = @_;
	$t->htool((map { "grant\t$user\t$_\t-\t-\tRW" } @tables), map { "grant\t$user\t$_\t-\t-\tR" } @readable);
	$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER limited OPTIONS (SET user '$user')");
	for my $table (@tables, @readable)
	{
		wait_for(60, sub { may_read($table) }) or die "the privilege on $table has not arrived\n";
	}
	return $t->connect(PrintWarn => 1);
}

sub reads_right
{
	my ($session, $who) = @_;
	for my $predicate ("s = 'z1001'", "s IN ('a1', 'a2', 'z1002')", 'm BETWEEN 0 AND 1003')
	{
		is_deeply($session->selectall_arrayref("SELECT k FROM writer.plain WHERE $predicate ORDER BY k"),
			$load->phoenix->run("SELECT /*+ NO_INDEX */ k FROM TAPACL.PLAIN WHERE $predicate ORDER BY k"),
			"$who finds the rows with $predicate");
	}
	return;
}

my @warnings;
local $SIG{__WARN__} = sub { push @warnings, @_ };

# alice needs no write permission on the indexes: the region server writes index entries with its own privileges.
my $session = become('alice', @catalog, @indexes);
$load->round('a user who may not write the indexes', TRANSACTIONS / 2);
reads_right($session, 'that user');

$session = become('bob', $catalog[0]);
ok(!may_read($indexes[0]), 'HBase refuses another user the index');
$load->round('a user who may not read the indexes', TRANSACTIONS / 2, sub {
	$load->create_index('PLAIN', 'PLAIN_LATE', 'composite');
	$load->split_table('PLAIN');
	$load->drop_index('ATOMIC', 'ATOMIC_UNCOVERED');
});
reads_right($session, 'that user');
$session->do('UPDATE writer.plain SET d = 1 WHERE k = 1000');
is_deeply([ splice @warnings ], [], 'neither user gets a warning');

for my $mode (qw(through transaction))
{
	$session = become('carol');
	ok(!may_read($catalog[0]), 'HBase refuses a third user the catalog');
	reads_right($session, 'that user');
	is_deeply([ splice @warnings ], [], '... without a warning');
	$session->do("SET htable_fdw.write_mode = '$mode'");
	$session->do("UPDATE writer.bare SET s = '$mode' WHERE k = 1000");
	like("@warnings", qr/^WARNING: .*catalog/, "the first write of a session in mode $mode warns");
	sleep 2;    # After this pause the session reads Phoenix's catalog again.
	$session->do($_) for 'DELETE FROM writer.bare WHERE k = 1001', "INSERT INTO writer.bare VALUES (1001, '$mode')";
	is(scalar @warnings, 1, '... and later ones do not');
	is_deeply($load->phoenix->run("SELECT k FROM TAPACL.BARE WHERE s = '$mode'"), [ [1000], [1001] ],
		'... and Phoenix sees the rows');
	@warnings = ();
}

$load->finish('40003');
$_->disconnect for $session, $db;
$t->finish;
done_testing;
