# bulk_kerberos.pl - a bulk load hands the role's delegation token to an HBase whose HDFS requires Kerberos and
# has two NameNodes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Temp qw(tempdir);
use HTableHandOver;
use HTableHttpFS;
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

BAIL_OUT('HBase has no HDFS: run ./sandbox test full/bulk_kerberos') unless $ENV{HTABLE_HDFS};
my $t = HTableTest->begin('bulk_kerberos');
my $db = $t->connect;
my $login = "auth 'kerberos', keytab '$ENV{HTABLE_KEYTABS}/pgsvc.keytab', principal 'pgsvc',"
	. " tls_ca '$ENV{HTABLE_KEYTABS}/ca.pem'";
my $directory = tempdir(CLEANUP => 1);
chmod 0777, $directory;

sub make_storage
{
	my ($name, $path, $user) = @_;
	$db->do("CREATE SERVER $name FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage '$ENV{HTABLE_HDFS}$path', $login)");
	return $db->do("CREATE USER MAPPING FOR CURRENT_USER SERVER $name OPTIONS (user '$user')");
}

make_storage('lake', '/', 'alice');
make_storage('scratch', '/tmp', 'alice');
make_storage('as_owner', '/', 'hbase');
$db->do("CREATE SERVER local FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$directory')");
$db->do("CREATE FOREIGN TABLE staged_$_->[0] (file text OPTIONS (column ':file'))"
	. " SERVER as_owner OPTIONS (path '$_->[1]', format 'list')")
	for [ 1, 'hbase/staging/*/*' ], [ 2, 'hbase/staging/*/*/*' ], [ 3, 'tmp/_*/*' ];
$t->make_server($db, 'as_alice', bulk_storage => 'lake');
$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER as_alice OPTIONS (ADD user 'alice')");
my $pair = HTableHandOver->new($t, $db, 'as_alice');
$t->htool("grant\talice\t" . $pair->table . "\t-\t-\tRWC");

sub loads
{
	my ($promise) = @_;
	my $load = $pair->next_load;
	is(state_of($db, $load), '', $promise) or diag $db->errstr;
	$pair->is_loaded('... with the right cells');
	my $staged = $db->selectcol_arrayref('TABLE staged_1 UNION ALL TABLE staged_2 UNION ALL TABLE staged_3');
	return is_deeply([ @$staged, glob "$directory/*" ], [], '... and nothing stays staged');
}

loads('a load goes through the staging directory');
loads('the same session loads again');
system("$FindBin::RealBin/../../sandbox", 'storage', 'failover') == 0 or die "the NameNodes did not fail over\n";
loads('a load works after a failover');

$db->do("ALTER SERVER as_alice OPTIONS (SET bulk_storage 'scratch', ADD bulk_url 'hdfs://sandbox/tmp')");
loads('a load goes through another directory of HDFS');
$db->do("ALTER SERVER as_alice OPTIONS (SET bulk_storage 'local', SET bulk_url 'file://$directory')");
loads('a load goes through a local directory, for which there is no token');
loads('the same session loads again');

my $httpfs = HTableHttpFS->start;
$db->do("ALTER SERVER $_->[0] OPTIONS (SET storage '" . $httpfs->url . "$_->[1]', DROP tls_ca)")
	for [ lake => '/' ], [ scratch => '/tmp' ];
$db->do("ALTER SERVER as_alice OPTIONS (SET bulk_storage 'scratch', SET bulk_url 'hdfs://sandbox/tmp')");
loads('a load goes through HttpFS, whose tokens the NameNodes do not know');
$db->do("ALTER SERVER as_alice OPTIONS (SET bulk_storage 'lake', DROP bulk_url)");
loads('a load goes through HttpFS into the staging directory');
$db->do('SELECT htable_disconnect_all()');
undef $httpfs;

$db->disconnect;
$t->finish;
done_testing();
