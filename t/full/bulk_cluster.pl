# bulk_cluster.pl - bulk loads reach a cluster through HDFS, a directory and S3,
# while regions split and move and a server dies.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use DBD::Pg qw(:async);
use File::Temp qw(tempdir);
use HTableCluster;
use HTableGate;
use HTableHandOver;
use HTableTest qw(how_many sqlstate_of wait_for);
use Test::More;

my $cluster = HTableCluster->new;
my $t = HTableTest->begin('bulk_cluster');
my $db = $t->connect;
my %port = reverse %{ $cluster->{parts} };
my $gate = HTableGate->new('127.0.0.1', [ @port{qw(rs1 rs2)} ], @port{qw(master1 master2 zookeeper)});

# The user "loader" is no superuser of HDFS, and does not own HBase's files.
$t->make_server($db, 'gated', hosts => $gate->hosts);
$db->do($_)
	for "CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'webhdfs://$ENV{HTABLE_WEBHDFS}/')",
	"CREATE USER MAPPING FOR CURRENT_USER SERVER lake OPTIONS (user 'loader')",
	"ALTER USER MAPPING FOR CURRENT_USER SERVER gated OPTIONS (ADD user 'loader')",
	"ALTER SERVER gated OPTIONS (ADD bulk_storage 'lake')";
my $pair = HTableHandOver->new($t, $db, 'gated');
my $table = $pair->table;
$t->htool("compactions\t$table\toff");
$cluster->watch_table($table, "$ENV{HTABLE_SANDBOX}/logs/bulk_cluster-faults.log");
$cluster->faults('balance');

sub webhdfs
{
	my ($method, $request) = @_;
	open my $in, '-|', 'curl', '--disable', '--noproxy', '*', '--silent', '--request', $method,
		"http://$ENV{HTABLE_WEBHDFS}/webhdfs/v1$request&user.name=hbase" or die $!;
	my $response = do { local $/ = undef; <$in> };
	close $in;
	return $response;
}

sub names_in { return webhdfs('GET', "$_[0]?op=LISTSTATUS") =~ /"pathSuffix":"([^"]+)"/g }

sub archived
{
	return webhdfs('GET', "/hbase/archive/data/default/$table?op=GETCONTENTSUMMARY") =~ /"fileCount":(\d+)/ ? $1 : 0;
}

# Code that lists the files in the bulk storage; it returns none while that is HBase's staging directory.
my $outside = sub { () };

# Runs and checks a bulk load.  $code runs while the first BulkLoadHFile RPC is held, and gets its server's port.
sub loads
{
	my ($promise, $code) = @_;
	my ($state, $error) = $gate->run($db, $pair->next_load,
		sub { $code && $_[0] eq 'BulkLoadHFile' && $_[1] == 1 ? $code->($_[2]) : undef });
	is("$state$error", '', $promise);
	$pair->is_loaded('... with the right cells');
	return is(join(' ', names_in('/hbase/staging'), $outside->()), '', '... and nothing stays staged');
}

# Checks that a major compaction archives $files more files.  A region archives its compacted files at the latest when
# it is closed, which altering the table brings about.
sub archives
{
	my ($files) = @_;
	my $wanted = archived() + $files;
	$t->htool("compactions\t$table\ton", "compact\t$table", "compactions\t$table\toff");
	return ok(wait_for(60, sub { archived() >= $wanted }), 'HBase archives the loaded files after a major compaction');
}

sub use_storage
{
	my ($url, $options, $mapping) = @_;
	$db->do($_) for 'DROP SERVER lake CASCADE', "CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS ($options)",
		'CREATE USER MAPPING FOR CURRENT_USER SERVER lake' . ($mapping ? " OPTIONS ($mapping)" : '');
	my $has_url =
		$db->selectrow_array("SELECT srvoptions::text ~ 'bulk_url' FROM pg_foreign_server WHERE srvname = 'gated'");
	return $db->do('ALTER SERVER gated OPTIONS (' . ($has_url ? 'SET' : 'ADD') . " bulk_url '$url')");
}

# ---- HBase's staging directory ----

loads('a load goes through the staging directory in HDFS');
$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER lake OPTIONS (SET user 'uploader')");
loads('a load works if HDFS and HBase know the role by different names');
$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER lake OPTIONS (SET user 'loader')");
archives(16);

loads('a load survives that its regions move', sub { $cluster->faults('move', $_) for qw(k000 k350) });
loads('a load survives a split', sub { $t->htool("compactions\t$table\ton"); $cluster->faults('split', 'k350') });

# A region that closes during the RPC reports no error; it only answers that it has not loaded the files.
my $rounds = how_many('HTABLE_TEST_ROUNDS', 20, 40);
my $series = "DO \$\$ BEGIN FOR n IN 1 .. $rounds LOOP INSERT INTO %s SELECT 'k' || to_char(i, 'FM000') || n, 'x', n"
	. " FROM generate_series(0, 399, 10) i; COMMIT; END LOOP; END \$\$";
$db->do($_) for 'ALTER SERVER gated OPTIONS (DROP hosts)', sprintf $series, 'twin';
$db->do(sprintf($series, 'loaded'), { pg_async => PG_ASYNC });
for (my $i = 0; !$db->pg_ready; $i++) { $cluster->faults('move', 'k' . $i % 4 . '00') }
is(sqlstate_of($db, sub { $db->pg_result }), '', 'loads survive that regions move all the time') or diag $db->errstr;
$pair->is_loaded('... with the right cells');
is(join(' ', names_in('/hbase/staging')), '', '... and nothing stays staged');
$db->do("ALTER SERVER gated OPTIONS (ADD hosts '" . $gate->hosts . "')");
$t->htool("compactions\t$table\toff");

# ---- other directories ----

my $directory = tempdir(CLEANUP => 1);
chmod 0777, $directory;
use_storage("file://$directory", "storage 'file://$directory'");
$outside = sub { glob "$directory/*" };
loads('a load goes through a local directory');

webhdfs('PUT', '/tmp/bulk?op=MKDIRS&permission=777');
use_storage("hdfs://127.0.0.1:$port{namenode}/tmp/bulk", "storage 'webhdfs://$ENV{HTABLE_WEBHDFS}/tmp/bulk'",
	"user 'loader'");
$outside = sub { names_in('/tmp/bulk') };
loads('a load goes through another directory of HDFS',
	sub {
		like(webhdfs('GET', '/tmp/bulk?op=LISTSTATUS'), qr/"permission":"711"/,
			'other users can neither list nor replace staged files');
	});

my $bucket = $ENV{HTABLE_S3_BUCKET} // BAIL_OUT('the cluster cannot read S3: run ./sandbox test full/bulk_cluster');
use_storage("s3a://$bucket/bulk", "storage 's3://$bucket/bulk', endpoint '$ENV{HTABLE_S3_ENDPOINT}',"
	. " s3_headers 'x-amz-tagging: a=b, x-amz-request-payer: requester'",
	"credentials_file '$ENV{HTABLE_S3_CREDENTIALS}'");
$db->do("CREATE SERVER bucket FOREIGN DATA WRAPPER htable_fdw"
	. " OPTIONS (storage 's3://$bucket', endpoint '$ENV{HTABLE_S3_ENDPOINT}')");
$db->do("CREATE USER MAPPING FOR CURRENT_USER SERVER bucket OPTIONS (credentials_file '$ENV{HTABLE_S3_CREDENTIALS}')");
$db->do("CREATE FOREIGN TABLE objects (file text OPTIONS (column ':file'))"
	. " SERVER bucket OPTIONS (path 'bulk/_*/*', format 'list')");
my $other = $t->connect;
$outside = sub { @{ $other->selectcol_arrayref('SELECT file FROM objects') } };
loads('a load goes through S3',
	sub { is(scalar(() = $outside->()), 10, 'the bucket has a file for each region and family') });
archives(30);

# ---- a server dies ----

$db->do($_) for 'DROP SERVER lake CASCADE',
	"CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'webhdfs://$ENV{HTABLE_WEBHDFS}/hbase')",
	"CREATE USER MAPPING FOR CURRENT_USER SERVER lake OPTIONS (user 'loader')",
	"ALTER SERVER gated OPTIONS (DROP bulk_url, ADD operation_timeout '180s')";
$outside = sub { () };
my $killed;
loads('a load survives that a region server is killed',
	sub { $gate->stop_listening($_[0]); $cluster->kill_part($killed = $cluster->part_at($_[0])) });
$cluster->start_part($killed);

$cluster->finish;
$_->disconnect for $db, $other;
$t->finish;
done_testing();
