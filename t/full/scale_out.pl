# scale_out.pl - examples/scale-out gives the report of one server on three, by postgres_fdw and by Spark's JDBC source.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Temp;
use HTableSkewed;
use HTableTest qw(explain_values);
use IO::Socket::INET;
use List::Util qw(sum0);
use Test::More;

use constant ROWS => 200_000;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run this test with ./sandbox test full/scale_out');
my $root = "$FindBin::RealBin/../..";
my $example = "$root/examples/scale-out";
my $t = HTableTest->begin('scale_out', bare => 1);

sub output_of
{
	my @command = @_;
	open my $pipe, '-|', @command or die "$command[0]: $!\n";
	my $output = join q{}, readline $pipe;
	close $pipe or die "@command failed\n";
	return $output;
}

sub psql
{
	my ($server, @arguments) = @_;
	return output_of(qw(psql -XAtq -h 127.0.0.1 -U postgres -d postgres -p), $server->{port}, @arguments);
}

# Starts a PostgreSQL server that logs how many rows each scan has received from HBase.
sub start_server
{
	my %settings = @_;
	my $port = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)->sockport;
	my $pg = HTableSkewed->new(%settings, listen_addresses => '127.0.0.1', port => $port,
		max_parallel_workers_per_gather => 0, session_preload_libraries => 'auto_explain',
		'auto_explain.log_min_duration' => 0, map { ("auto_explain.log_$_" => 'on') } qw(analyze verbose));
	$pg->start(0);
	return { pg => $pg, port => $port };
}

my @servers = (start_server(timezone => 'Asia/Kolkata', datestyle => 'SQL,DMY'),
	start_server(timezone => 'America/Lima'), start_server(datestyle => 'German'));
my $first = $servers[0];

sub rows_received { return map { sum0(explain_values($_->{pg}->logged, 'HBase Rows')) } @servers }

sub check_report
{
	my ($name, $run) = @_;
	my $expected = psql($first, '-c', 'SELECT product, sum(cents) FROM sale GROUP BY 1 ORDER BY 1');
	my @before = rows_received();
	is($run->(), $expected, "$name gives the report of one server");
	my @rows = map { $_ - shift @before } rows_received();
	is(sum0(@rows), ROWS, '... HBase sends each row once');
	is(scalar(grep { $_ > 0.3 * ROWS } @rows), 3, "... a third to each server: @rows");
	return;
}

# Spark must not use the configuration of a cluster that this machine belongs to.
sub spark_report
{
	my $scratch = File::Temp->newdir;
	my @settings = map { "--conf spark.$_" }
		qw(driver.bindAddress=127.0.0.1 ui.enabled=false ui.showConsoleProgress=false), "sql.warehouse.dir=$scratch";
	local %ENV = (%ENV{ grep { !/^(SPARK|PYSPARK|HADOOP|YARN)_/ } keys %ENV }, TZ => 'Pacific/Auckland',
		SPARK_LOCAL_IP => '127.0.0.1', SPARK_LOCAL_HOSTNAME => 'localhost', SPARK_LOCAL_DIRS => "$scratch",
		PYSPARK_PYTHON => $python,
		PYSPARK_SUBMIT_ARGS => "--master local[3] --jars $ENV{TEST_JDBC_JAR} @settings pyspark-shell");
	return output_of($python, '-B', "$example/report.py",
		map { "jdbc:postgresql://127.0.0.1:$_->{port}/postgres?user=postgres" } @servers);
}

$t->htool("drop\tscale_out_sale");
psql($_, '-v', "quorum=$ENV{HTABLE_QUORUM}", '-f', "$example/worker.sql") for @servers;
psql($first, '-f', "$example/load.sql");
psql($first, "-vname=worker$_", '-vhost=127.0.0.1', "-vport=$servers[$_ - 1]{port}",
	'-vdbname=postgres', '-f', "$example/coordinator.sql")
	for 1 .. 3;

check_report('postgres_fdw', sub { psql($first, '-f', "$example/report.sql") });
is(join(q{ }, $first->{pg}->logged =~ /Async Foreign Scan .*actual .*rows=(\d+)/g), '100 100 100',
	'... the servers work concurrently, and send only their groups');
check_report('Spark', \&spark_report);

psql($first, '-c', q{ALTER FOREIGN TABLE sale OPTIONS (key_prefix 'none')});
is(spark_report() . psql($first, '-f', "$example/report.sql"), q{},
	'with fewer ranges than servers, the others read nothing');

my @recipes = output_of('cat', "$root/docs/operate/tuning.md") =~ /^```\w+\n(.*?)^```/gms;
my $reports = output_of('cat', map { "$example/report.$_" } qw(sql py));
is(scalar(grep { index($reports, $_) >= 0 } @recipes), 2, 'both recipes of the manual are those of the example');

$t->htool("drop\tscale_out_sale");
$t->finish;
done_testing();
