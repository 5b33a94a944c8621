# storage_access.pl - S3 gets the credentials of credential_process and the configured headers, uploads survive faults,
# and files that are still being written are noticed.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableFakeStorage;
use HTableLanding;
use HTableTest qw(descriptors wait_for);
use POSIX qw(strftime);
use HTableUtils qw(build);
use Test::More;

my $t = HTableTest->begin('storage_access');
my $db = $t->connect;
my $lake = HTableLanding->new($db);
my $home = $lake->directory;
my $fake = HTableFakeStorage->start($home);
$db->do("CREATE SERVER $_ FOREIGN DATA WRAPPER htable_fdw OPTIONS (" . $fake->options($_) . ')') for qw(s3 hdfs);

sub content { local (@ARGV, $/) = "$home/$_[0]"; return scalar <> }

# ---- open files ----

# File sizes below, at and above the amount that one read request fetches.
for my $size (100, (4 << 20) + 1, 5 << 20)
{
	$lake->declare('v text', "header 'off', path '" . $lake->put('open.csv', 'x' x $size) . "'", 'hdfs');
	is($lake->outcome('SELECT length(v) FROM arrived'), $size, "a closed file of $size bytes is read");
	$fake->command('fault', 'open', 1e6, 'GETFILESTATUS');
	like($lake->outcome('SELECT length(v) FROM arrived'), qr/^40001 /,
		'... and one that is longer than the NameNode says is an error');
	$fake->command('heal');
}

# ---- credential_process ----

$db->do("CREATE USER MAPPING FOR PUBLIC SERVER s3 OPTIONS (credentials_file '$home/keys')");
$lake->declare('n int', "path '" . $lake->put('a.jsonl', '{"n": 7}') . "'", 's3');
my $programs = 0;

# Makes a shell script the credential_process.  Its command line differs each time, so no cached credentials apply.
sub program
{
	chmod 0666, "$home/" . $lake->put('pids', '');
	$lake->put('my script', "echo \$\$ >>$home/pids\n$_[0]\n");
	return $lake->put('keys', qq([default]\ncredential_process = sh "$home/my script" ) . $programs++);
}

sub pids { return split ' ', content('pids') // '' }

sub answer
{
	return qq(printf '%s' '{"Version": 1, "AccessKeyId": "ID'\$\$'", "SecretAccessKey": "hush",)
		. qq( "SessionToken": "hush"@_}');
}

sub expiring { return answer(strftime(qq(, "Expiration": "%FT%T$_[1]"), gmtime time + $_[0])) }
sub rows_and_runs { my $rows = $lake->outcome; my @pids = pids(); return "$rows " . @pids }
sub survivors { return grep { open my $in, '<', "/proc/$_/cmdline"; $in->opened && <$in> } pids() }

program(expiring(-3600, '.123456-02:00'));
is(rows_and_runs(), '7 1', "statement $_ uses the keys of the program's first run") for 1, 2;
like(($fake->requests)[-1], qr{Credential=ID@{[ pids() ]}/.*x-amz-security-token}, '... which sign the requests');
$fake->command('fault', $_, 1, '.') for 500, 'expired';
is(rows_and_runs(), '7 2', 'keys that S3 calls expired are replaced, also after another failure');
program(answer(q(, "Expiration": "'$(date -u -d '4 seconds' +%FT%TZ)'")));
ok(wait_for(20, sub { rows_and_runs() =~ /^7 (?!1$)/ }), 'keys are replaced before their Expiration');
$db->do('SELECT htable_disconnect_all()');
my $open = descriptors($db->{pg_pid});

for my $case ([ answer() . '; exit 3', 'exit code 3' ], [ 'echo hush', 'no JSON' ],
	[ 'echo end', 'no JSON' ], [ 'yes hush', 'too long' ], [ expiring(3600, '+02:00'), 'have expired' ],
	[ answer(', "Expiration": 1'), 'RFC 3339' ], [ answer() =~ s/ID/\\r\\n/r, 'no valid' ])
{
	program($case->[0]);
	like($lake->outcome, qr/^28000 (?!.*hush).*credential_process.*$case->[1]/,
		"a program's failure is reported without its output: $case->[1]");
}

my $child = "sleep 100 & echo \$! >>$home/pids;";
program($child . answer());
is($lake->outcome, 7, 'a child that keeps the output open delays nothing');
ok(wait_for(10, sub { !survivors() }), '... and is ended');
program("$child kill -INT $db->{pg_pid}; wait");
like($lake->outcome, qr/^57014 /, 'the wait for a program can be canceled');
ok(wait_for(10, sub { !survivors() }), '... which ends it and its children');
program("$child wait");
for my $option (qw(rpc_timeout operation_timeout))
{
	like($lake->outcome("ALTER SERVER s3 OPTIONS ($option '200ms'); TABLE arrived"), qr/^28000 .*no answer in time/,
		"$option ends a silent program");
}
$db->do('SELECT htable_disconnect_all()');
is(descriptors($db->{pg_pid}), $open, 'no descriptor is left');

program(answer());
chmod 0664, "$home/keys";
like(rows_and_runs(), qr/^28000 .*only root.* 0$/, 'no program is run from a file that others can change');
$lake->put('keys', content('keys') . "\naws_access_key_id = a\naws_secret_access_key = b\n");
is(rows_and_runs(), '7 0', '... nor if the profile has keys');

# ---- headers and host names ----

my $headers = 'x-amz-server-side-encryption-aws-kms-key-id: arn:a/b, X-Amz-Server-Side-Encryption:aws:kms,'
	. ' x-amz-request-payer: requester';
like($lake->outcome("ALTER SERVER s3 OPTIONS (s3_headers '$_')"), qr/^22023 /,
	'malformed, repeated and other headers are refused')
	for '', 'x-amz-acl', 'x-amz-acl:', "x-amz-acl: a\r\nHost: b", 'x-amz-copy-source: a', 'x-amz-acl: a, x-amz-acl: b';
$db->do("ALTER SERVER s3 OPTIONS (s3_headers '$headers', bucket_in_host 'on',"
	. " SET endpoint 'http://s3.invalid', proxy 'http://" . $fake->address . "')");
is($lake->outcome, 7, 'the bucket may be in the host name');
like(($fake->requests)[-1], qr{^http://bucket\.s3\.invalid/a\.jsonl .*x-amz-date;x-amz-request-payer,},
	'... and a read has only the headers of all requests');

# ---- uploads ----

my $root = "$FindBin::RealBin/../..";
build('build-unit/rc_files');

sub upload
{
	my ($size) = @_;
	$lake->put('source', pack 'N*', 1 .. $size / 4);
	unlink "$home/copy";
	return system('sh', '-c', '"$@" <"$0"', "$home/source", "$root/build-unit/rc_files", 's3://bucket', 'write', 'copy',
		'--endpoint', 'http://' . $fake->address, '--credentials', "$home/keys", '--headers', $headers) == 0
		&& content('copy') eq content('source');
}

sub encrypted
{
	return join '',
		map { /payer;x-amz-server-side-encryption;x-amz-server-side-encryption-aws/ ? 1 : 0 } $fake->requests;
}

is(upload(100) . ' ' . encrypted(), '1 1', 'an upload requests encryption');
is(upload(17 << 20) . ' ' . encrypted(), '1 1000', '... and one in parts does so in its first request');
$fake->command('fault', @$_) for [ 'late', 1, 'uploads=' ], [ 'late', 1, 'POST.*uploadId' ],
	[ 'lost', 1, 'POST.*uploadId' ];
ok(upload(17 << 20), 'an upload survives errors behind the code 200, and a lost response to its completion');

$db->disconnect;
$t->finish;
done_testing();
