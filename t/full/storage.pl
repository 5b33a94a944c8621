# storage.pl - snapshots in a real HDFS with two NameNodes and in a real S3 server give HBase's own cells,
# and landing files their records.
#
# In the secured sandbox, HDFS requires Kerberos and TLS.
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableFakeStorage;
use HTableFiles;
use HTableLanding;
use HTableSnapshots;
use HTableTest qw(wait_for);
use HTableYear;
use HTableUtils qw(state_of);
use Test::More;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('storage');
my $db = $t->connect;
my $secure = $ENV{HTABLE_KEYTABS};

# Use smaller tables with Kerberos: their tiny HFile blocks take thousands of requests, which are slow over TLS.  The
# sandbox without Kerberos compares the large tables.
$ENV{SNAPSHOT_CHANGES} //= 3000 if $secure;
my $snapshots = HTableSnapshots->new($t, $db, 'tap_storage');
my $ca = $secure && "$secure/ca.pem";
my %servers = (
	hdfs => [ "storage '$ENV{HTABLE_HDFS}/back up'"
		. ($secure ? ", auth 'kerberos', keytab '$secure/pgsvc.keytab', principal 'pgsvc', tls_ca '$ca'" : '') ],
	$secure ? () :
		(s3 => [ "storage 's3://$ENV{HTABLE_S3_BUCKET}/back up', endpoint '$ENV{HTABLE_S3_ENDPOINT}'",
			"credentials_file '$ENV{HTABLE_S3_CREDENTIALS}'" ]));

sub storage { return system($ENV{HTABLE_STORAGE}, 'storage', @_) == 0 || die "sandbox storage @_ failed" }

sub read_state
{
	my ($session) = @_;
	return state_of($session, 'SELECT count(*) FROM kept') || 'read';
}

# ---- cells ----

$snapshots->each_stage(
	sub {
		my ($table, $when) = @_;
		for my $kind (sort keys %servers)
		{
			storage('put', $kind, $snapshots->directory, 'back up');
			$snapshots->use_storage(@{ $servers{$kind} });
			$snapshots->compare($table, "$kind, $when");
		}
	});

# ---- failover ----

my $large = $t->table('large');
$snapshots->use_storage(@{ $servers{hdfs} });
$snapshots->make_large_table($large, 40);
storage('put', 'hdfs', $snapshots->directory, 'back up', $ENV{PGUSER}, '700');
ok($snapshots->scan_survives(sub { storage('failover') }), "a scan goes on after failover number $_") for 1, 2;
$db->do('BEGIN; SET LOCAL parallel_setup_cost = 0; SET LOCAL min_parallel_table_scan_size = 0');
is(join('', $snapshots->differing('SELECT count(*), sum(hashtext(v)) FROM TABLE')), '', 'parallel workers read HDFS');
$db->do('COMMIT');

# ---- the user that HDFS sees ----

$db->do('DROP ROLE IF EXISTS tap_stranger; CREATE ROLE tap_stranger; GRANT SELECT ON kept TO tap_stranger;'
	. ' SET ROLE tap_stranger');
is(read_state($db), '42501', 'HDFS checks the permissions of the role, although the session has read the files');
$db->do('RESET ROLE; CREATE VIEW shown AS TABLE kept; GRANT SELECT ON shown TO tap_stranger; SET ROLE tap_stranger');
is($db->selectrow_array('SELECT count(*) FROM shown'), 20_000, '... or those of the owner of a view');
$db->do("RESET ROLE; CREATE USER MAPPING FOR tap_stranger SERVER files OPTIONS (user '$ENV{PGUSER}');"
	. " SET ROLE tap_stranger");
is(read_state($db), 'read', '... or those of the user that a mapping names');
$db->do('RESET ROLE; DROP VIEW shown; DROP USER MAPPING FOR tap_stranger SERVER files; DROP OWNED BY tap_stranger;'
	. ' DROP ROLE tap_stranger');

# Returns how many tokens HDFS has issued and canceled.
sub tokens
{
	my $log = do { local (@ARGV, $/) = $ENV{HTABLE_HDFS_LOG}; <> };
	return map { scalar(() = $log =~ /$_/g) } 'cmd=getDelegationToken', 'cmd=cancelDelegationToken';
}

if ($secure)
{
	my @before = tokens();
	my $since = sub { my @now = tokens(); return join ' ', map { $now[$_] - $before[$_] } 0, 1 };
	my $other = $t->connect;
	$other->do('SET max_parallel_workers_per_gather = 0');
	is(read_state($other) . read_state($other) . ' ' . $since->(), 'readread 1 0',
		'a session gets one delegation token for all its requests');
	$other->disconnect;
	ok(wait_for(10, sub { $since->() eq '1 1' }), '... and cancels it at its end');
	$snapshots->use_storage("storage '$ENV{HTABLE_HDFS}/back up', tls_ca '$ca'");
	$snapshots->declare($large, $HTableSnapshots::KEY, "family 'a'");
	is(read_state($db), '28000', 'without Kerberos HDFS refuses the login');
}
else
{
	my $wrong = File::Temp->new;
	print {$wrong} do { local (@ARGV, $/) = $ENV{HTABLE_S3_CREDENTIALS}; <> =~ s/(secret_access_key = )/$1x/r };
	$wrong->flush;
	chmod 0644, "$wrong";
	for ([ '28000', 'a wrong key', "credentials_file '$wrong'" ], [ '42501', 'an anonymous request' ])
	{
		$snapshots->use_storage($servers{s3}[0], $_->[2]);
		$snapshots->declare($large, $HTableSnapshots::KEY, "family 'a'");
		is(read_state($db), $_->[0], "S3 refuses $_->[1]");
	}
}

# ---- landing files ----

my $lake = HTableLanding->new($db);
$lake->put("in/a b/$_.jsonl", qq({"id": $_}\n)) for 1 .. 30;
$lake->put("in/$_", '') for qw(empty.jsonl _SUCCESS);
$lake->put('in/x/y/large.jsonl', join '', map { qq({"id": $_}\n) } 1 .. 700_000);
for my $kind (sort keys %servers)
{
	storage('put', $kind, $lake->directory, 'back up');
	$snapshots->use_storage(@{ $servers{$kind} });
	for my $path ('in', 'in/**/*.jsonl', 'in/*/1?.jsonl', 'in/x/y/large.jsonl', 'in/empty.jsonl', 'in/empty.jsonl/*',
		'in/none', 'none/*', 'in/none.jsonl')
	{
		my ($local, $remote) = map {
			$lake->declare("id int, file text OPTIONS (column ':file'), size int OPTIONS (column ':size'),"
				. " at timestamptz OPTIONS (column ':modified')",
				"path '$path', format 'jsonl'", $_);
			$lake->outcome("SELECT file, size, age(now(), at) BETWEEN '-1 min' AND '1 h', count(*), sum(id)"
				. " FROM arrived GROUP BY 1, 2, 3 ORDER BY 1") =~ s/^(58P01).*/$1/r;
		} qw(lake files);
		is($remote, $local, "$kind: path $path has the records of the local files");
	}
}

# ---- listing requests ----

if (!$secure)
{
	my $relay = HTableFakeStorage->start($lake->directory);
	$relay->command('upstream', $ENV{HTABLE_S3_ENDPOINT} =~ s{^http://}{}r);
	my $relayed = 0;
	my %listings = (
		s3 => sub { return $relayed += grep { /list-type/ } $relay->requests },
		hdfs => sub { local (@ARGV, $/) = $ENV{HTABLE_HDFS_LOG}; return scalar(() = <> =~ /cmd=listStatus/g) });
	HTableYear::put($lake, 'days');
	for my $kind (sort keys %servers)
	{
		storage('put', $kind, $lake->directory . '/days', 'back up/days');
		$snapshots->use_storage(map { s/\Q$ENV{HTABLE_S3_ENDPOINT}\E/'http:\/\/' . $relay->address/er }
			@{ $servers{$kind} });
		HTableYear::check($lake, 'days', $kind, 'files', $listings{$kind});
	}
}

# ---- the other operations ----

my %programs = (
	hdfs => [ "$ENV{HTABLE_HDFS}/written", '--user', 'alice',
		$secure ? ('--keytab', "$secure/pgsvc.keytab", '--principal', 'pgsvc', '--ticket-program',
			'regionclient/htable_ticket', '--tls-ca', $ca) : () ],
	s3 => [ "s3://$ENV{HTABLE_S3_BUCKET}/written", '--endpoint', $ENV{HTABLE_S3_ENDPOINT}, '--credentials',
		$ENV{HTABLE_S3_CREDENTIALS} ]);
my $many = File::Temp->newdir;
my @names = map { sprintf 'file %04d', $_ } 1 .. 1100;
mkdir "$many/many";
for (@names) { open my $out, '>', "$many/many/$_" or die $!; close $out }
for my $kind (sort keys %servers)
{
	my ($url, @options) = @{ $programs{$kind} };
	storage('put', $kind, $many, 'written', $kind eq 'hdfs' ? 'alice' : ());
	my $run = HTableFiles::check_operations($kind, $url, 40, @options);
	is(join("\n", map { (split /\t/)[0] } split /\n/, $run->('list', 'many')), join("\n", @names),
		"$kind: a listing of several pages is whole");
}

$db->disconnect;
$t->finish;
done_testing();
