# storage_faults.pl - a silent, refusing, truncating or lying storage server gives a clear error or the right
# rows, never fewer.
use strict;
use warnings;

use File::Path qw(remove_tree);
use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableFakeStorage;
use HTableSnapshots;
use HTableTest qw(sqlstate_of explain_text now_ms descriptors);
use HTableUtils qw(plan_values);
use IO::Socket::INET;
use Test::More;

my $t = HTableTest->begin('faults');
my $db = $t->connect;
my $snapshots = HTableSnapshots->new($t, $db, 'tap_faults');
my $table = $t->table('rows');
my $other = $t->table('other');
my $files = $snapshots->directory;
my $pid = $db->selectrow_array('SELECT pg_backend_pid()');
my $scan = q{SELECT count(*) || ' ' || sum(hashtext(k || v)) FROM };

$snapshots->make_large_table($table, 6);
my $right = $db->selectrow_array("$scan live");
my $fake = HTableFakeStorage->start($files);

sub libraries
{
	local (@ARGV, $/) = "/proc/$pid/maps";
	return -r $ARGV[0] ? scalar <> : $db->selectrow_array(q{SELECT pg_read_file('/proc/self/maps')});
}

sub use_storage
{
	my ($options, $mapping) = @_;
	$snapshots->use_storage($options, $mapping);
	$snapshots->declare($table, "$HTableSnapshots::KEY, v text", "family 'a'");
	$fake->command('heal');
	return $fake->requests;
}

# Runs a query, by default a scan of the snapshot.  Returns "right", "wrong rows", or the SQLSTATE and message.
sub verdict
{
	my ($sql) = @_;
	my $got;
	my $state = sqlstate_of($db, sub { $got = $db->selectrow_array($sql // "$scan kept") });
	return $state ne '' ? "$state " . $db->errstr : $sql || $got eq $right ? 'right' : "wrong rows: $got";
}

sub counter { my ($sql, $name) = @_; return (plan_values(explain_text($db, $sql, 'ANALYZE'), $name))[0] }

is(verdict(), 'right', 'local files are read');
unlike(libraries(), qr/libcurl/, '... without libcurl');

# ---- faults ----

# For each storage, a pattern for the requests that read the bytes of store files.
my %reads = (s3 => '/data/default/', hdfs => '/datanode/v1.*/data/default/');

for my $kind (qw(s3 hdfs))
{
	my $quick = $fake->options($kind) . ", use_remote_estimate 'off', rpc_timeout '400ms', operation_timeout '1500ms'";
	use_storage($fake->options($kind));
	my $open = verdict() && descriptors($pid);
	for my $fault (qw(cut short empty reset 500 503 429 silent stall))
	{
		use_storage($fake->options($kind) . ", rpc_timeout '400ms', use_remote_estimate 'off'");
		$fake->command('fault', $fault, 2, $reads{$kind});
		is(verdict(), 'right', "$kind: a passing fault '$fault' is retried");
	}
	for (
		[ cut => qr/^(right|08006)/ ], [ short => qr/^right/ ], [ empty => qr/^08006.*none of the requested bytes/ ],
		[ 500 => qr/^08006.*HTTP 500/ ], [ silent => qr/^08006.*did not respond/ ],
		[ denied => qr/^42501.*Permission denied/ ], [ 404 => qr/^58P01/ ], [ garbage => qr/^08P01/ ],
		[ page => qr/^(08P01|XX001)/ ], [ whole => qr/^08P01/ ], [ flip => qr/^XX001/ ], [ 'from=0' => qr/^XX001/ ],
		$kind eq 'hdfs' ? [ redirect => qr/^08P01.*redirect/ ] : [ 301 => qr/^08P01/ ])
	{
		my ($fault, $expected) = @$_;
		use_storage($quick);
		$fake->command('fault', $fault, 1e6, $reads{$kind});
		like(verdict(), qr/$expected/, "$kind: a lasting fault '$fault' gives no wrong rows");
	}
	like(verdict(), qr{file "\w+://[^"]*/data/default/$table/}, "$kind: the error names the file");
	$fake->command('heal');
	is(verdict(), 'right', '... and the session goes on');

	# A file's blocks have the same size, so that the server can send whole, valid blocks from a wrong offset.
	my ($block) = map { 33 + unpack 'x8 N', do { local (@ARGV, $/) = $_; <> } } glob "$files/data/default/$table/*/a/*";
	for my $from (0, 2 * $block)
	{
		$fake->command('fault', "from=$from", 1e6, $reads{$kind});
		like(verdict("SELECT 1 / (count(*) = (SELECT count(*) FROM live WHERE k BETWEEN '1' AND '2'))::int"
			. " FROM kept WHERE k BETWEEN '1' AND '2'"),
			qr/^XX001/, "$kind: valid blocks of offset $from in place of others are noticed");
		$fake->command('heal');
	}

	use_storage($fake->options($kind));
	$fake->command('fault', 'silent', 1e6, '.');
	my $begin = now_ms();
	like(verdict("SET LOCAL statement_timeout = 200; $scan kept"), qr/^57014/,
		"$kind: a wait for a silent server is canceled");
	cmp_ok(now_ms() - $begin, '<', 1200, '... within a second');
	$fake->command('heal');
	$fake->command('fault', 'silent', 1e6, '/data/default/');
	is(verdict('EXPLAIN TABLE kept'), 'right', "$kind: planning does without silent files");
	$db->do('SELECT htable_disconnect_all()');
	cmp_ok(descriptors($pid) // 0, '<=', $open // 0, "$kind: the failures leave no descriptor behind");
}

use_storage($fake->options('s3') . ", use_remote_estimate 'off'");
$fake->command('fault', 'replaced', 1e6, '/data/default/.* bytes=0-');
like(verdict(), qr/^40001.*replaced while it was read/, 'an object that changes between two requests is an error');

# ---- interrupts and moves ----

use_storage($fake->options('hdfs') . ", use_remote_estimate 'off'");
$fake->command('delay', 3);
$fake->command('fault', 'short', 1e6, $reads{hdfs});
$db->do('SET client_connection_check_interval = 1');
is(verdict(), 'right', 'a scan that is interrupted in every wait loses no row');
use_storage($fake->options('hdfs'));
is(verdict('SET LOCAL statement_timeout = 30000; ANALYZE kept; SELECT 1'), 'right', '... and ANALYZE comes to an end');
$db->do('RESET client_connection_check_interval');
$fake->command('delay', 0);

for my $kind (qw(s3 hdfs))
{
	use_storage($fake->options($kind));
	remove_tree("$files/archive");
	mkdir "$files/archive";
	ok($snapshots->scan_survives(sub { rename "$files/data", "$files/archive/data" or die $! }),
		"$kind: files may move to the archive during a scan");
	rename "$files/archive/data", "$files/data" or die $!;
}

# ---- NameNodes, proxies and TLS ----

my $standby = HTableFakeStorage->start($files);
my $dead = '127.0.0.1:' . IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 1)->sockport;
$standby->command('fault', 'standby', 1e6, '.');
use_storage("storage 'webhdfs://$dead," . $standby->address . ',' . $fake->address . "'");
is(verdict(), 'right', 'the active NameNode is found behind a dead one and a standby');
like(($fake->requests)[0], qr/&user\.name=\Q$ENV{PGUSER}\E /, '... and is told the name of the role');
use_storage("storage 'webhdfs://$dead', connect_timeout '200ms'");
like(verdict(), qr/^08001.*\Q$dead\E/, 'a server that refuses connections is named');

# Each attempt leaves a socket that has never connected.  There are more than PostgreSQL allows descriptors.
use_storage("storage 'webhdfs://" . join(',', ($dead) x 8) . "', connect_timeout '1ms', operation_timeout '1s'");
my %states = map { substr(verdict(), 0, 5) => 1 } 1 .. 50;
is(join(' ', keys %states), '08001', '... however often, without using up the descriptors');

$fake->command('datanode', 'http://' . $dead =~ s/127.0.0.1/datanode.invalid/r);
use_storage($fake->options('hdfs') . ", hosts 'datanode.invalid=127.0.0.1', operation_timeout '300ms'");
like(join(' ', verdict(), $fake->requests), qr/^08001.*datanode\.invalid.*&excludedatanodes=127\.0\.0\.1&/s,
	'the NameNode is told the address of a DataNode that has failed');
$fake->command('datanode', 'http://' . $fake->address);

use_storage("storage 'webhdfs://namenode.invalid:9870', proxy 'http://" . $fake->address . "'");
is(verdict(), 'right', 'a proxy is used');
like(($fake->requests)[0], qr{^http://namenode\.invalid:9870/webhdfs/}, '... and resolves the names');
use_storage("storage 'webhdfs://" . ($fake->address =~ s/127.0.0.1/namenode.invalid/r)
	. "', hosts 'namenode.invalid=127.0.0.1'");
is(verdict(), 'right', 'the option "hosts" replaces name resolution');

my $secrets = File::Temp->newdir;
system('sh', '-c', 'cd "$0" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
	. ' -keyout key -out certificate -subj /CN=fake'
	. ' -addext subjectAltName=IP:127.0.0.1 2>/dev/null && chmod a+rX . certificate', $secrets) == 0
	or die 'openssl failed';
my $tls = HTableFakeStorage->start($files, "$secrets/certificate", "$secrets/key");
use_storage($tls->options('hdfs'));
like(verdict(), qr/^08001.*certificate/, 'an unknown certificate is refused');
use_storage($tls->options('hdfs') . ", tls_ca '$secrets/certificate'");
is(verdict(), 'right', '... and accepted with "tls_ca"');
$tls->command('datanode', 'http://' . $fake->address);
like(verdict(), qr/^08001.*from TLS to plain HTTP/, 'a redirect from TLS to plain HTTP is refused');
is($fake->command('log'), '', '... before anything is sent');

# ---- credentials ----

sub write_credentials
{
	open my $out, '>', "$secrets/credentials" or die $!;
	print {$out} @_;
	close $out;
	return chmod 0644, "$secrets/credentials";
}

sub key_ids
{
	my %ids = map { (m{Credential=(\w+)/} ? $1 : 'none') => 1 } $fake->requests;
	return join ' ', sort keys %ids;
}

use_storage($fake->options('s3'));
is(verdict() . ' ' . key_ids(), 'right none', 'without a credentials file, requests are anonymous');
use_storage($fake->options('s3'), "credentials_file '$secrets/credentials', profile 'backup'");
like(verdict(), qr/^28000.*could not read credentials file/, 'a missing credentials file is an error');
for my $id (qw(FIRST SECOND))
{
	write_credentials("[default]\naws_access_key_id = OTHER\naws_secret_access_key = x\n",
		"[backup]\r\naws_access_key_id=$id\r\naws_secret_access_key = hush1\r\naws_session_token = hush2\r\n");
	is(verdict() . ' ' . key_ids(), "right $id", "each statement reads the credentials anew: $id");
}
$fake->command('fault', 'expired', 1, '/data/default/');
is(verdict(), 'right', 'a scan whose keys have expired tries once more');
$fake->command('fault', 'expired', 2, 'data.manifest');
like(verdict(), qr/^28000.*ExpiredToken/, '... and only once');
$fake->command('fault', 'echo', 1, '.');
like(verdict(), qr/^28000(?!.*(hush|Signature=\w))/s,
	'a server that repeats a secret does not bring it into the message');
write_credentials("[backup]\naws_secret_access_key = hush1\n");
like(verdict(), qr/^28000(?!.*hush).*profile "backup"/s, 'nor does a file that lacks a key');

# ---- numbers of requests ----

for my $kind (qw(s3 hdfs))
{
	my $lookup = q{SELECT v FROM kept WHERE k = md5('77')};
	use_storage($fake->options($kind));
	verdict($lookup);
	$fake->requests;
	is(counter($lookup, 'Storage Requests'), 2, "$kind: a warm lookup takes two requests");
	is(join(' ', map { m{data\.manifest} ? 'manifest' : 'file' } $fake->requests), 'manifest file',
		'... the check of the manifest, and a read of the one of two files that has the key');
	$db->do('SET htable_fdw.enable_bloom_filter = off');
	verdict($lookup);
	is(counter($lookup, 'Storage Requests'), 3, '... and both without Bloom filters');
	$db->do('RESET htable_fdw.enable_bloom_filter; SET htable_fdw.enable_file_cache = off');
	cmp_ok(counter($lookup, 'Storage Requests'), '>=', 6,
		'... and the manifest and the ends of both without the cache');
	$db->do('RESET htable_fdw.enable_file_cache');
	cmp_ok(counter('TABLE kept', 'Storage Requests'), '<=', 1 + 16,
		"$kind: a full scan takes at most two requests for each of 8 files");
	cmp_ok(abs(counter('TABLE kept', 'Storage Bytes') / counter('TABLE kept', 'HBase Bytes') - 1), '<',
		0.05, '... and fetches each byte once');
	cmp_ok(counter('SELECT v FROM kept ORDER BY k LIMIT 1', 'Storage Bytes'), '<', 1_100_000,
		"$kind: LIMIT 1 fetches little");
}

my $join = 'SELECT v FROM generate_series(1, 100) AS i JOIN kept ON k = md5(i::text)';
like(explain_text($db, $join), qr/Hash Join|Merge Join/, 'a remote snapshot is scanned in place of 100 lookups');
$db->do("BEGIN; ALTER FOREIGN TABLE kept OPTIONS (salt_buckets '256', use_remote_estimate 'off')");
like(explain_text($db, 'SELECT k FROM kept ORDER BY k LIMIT 10'), qr/Sort/,
	'... and sorted in place of a seek in each salt bucket');
$db->do('ROLLBACK');

is(verdict(q{SET LOCAL statement_timeout = 900;
	SELECT count(*) FROM kept WHERE k = 'a'; SELECT count(*) FROM live WHERE k = 'a';
	SET LOCAL statement_timeout = 0; SELECT pg_sleep(2); SELECT count(*) FROM kept; SELECT count(*) FROM live}),
	'right', 'a later statement of a query string does not have the timeout of an earlier one');
is(verdict(qq{BEGIN; SELECT count(*) FROM kept WHERE k = 'a';
	ALTER SERVER files OPTIONS (DROP storage, ADD quorum '$ENV{HTABLE_QUORUM}');
	CREATE USER MAPPING FOR PUBLIC SERVER files; SELECT htable_create_table('files', '$other', '"a"')}), 'right',
	'a server that had a storage can be used for a cluster at once');
$db->do('ROLLBACK');

# ---- the cache ----

verdict();
$fake->requests;
$db->do(q{DO $$ BEGIN PERFORM FROM kept WHERE k = 'a'; PERFORM FROM kept WHERE k = 'b'; END $$});
is(scalar(grep { /data\.manifest/ } $fake->requests), 2, 'each statement of a function checks the manifest');

$db->do("INSERT INTO live VALUES ('new', 'row')");
$snapshots->take($table);
$snapshots->declare($table, "$HTableSnapshots::KEY, v text", "family 'a'");
$right = $db->selectrow_array("$scan live");
is(verdict(), 'right', 'the next statement sees a snapshot that was replaced under its name');
unlink glob "$files/.hbase-snapshot/tap_faults/{.snapshotinfo,data.manifest}";
like(verdict(), qr/^42704/, '... and one that was deleted');

$db->disconnect;
$t->finish;
done_testing();
