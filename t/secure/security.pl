# security.pl - with Kerberos, ACLs and TLS in HBase: which roles can log in, as which user, what they see, and what
# errors say.
#
# Needs a sandbox made with --secure.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(child_processes create_extension descriptors explain_text memory_kb now_ms put
	release_is_alpha sqlstate_of wait_for);
use HTableUtils qw(plan_values);
use IO::Socket::INET;
use Test::More;
use Time::HiRes ();

my $keytabs = $ENV{HTABLE_KEYTABS} // plan(skip_all => 'this sandbox is open');
my $realm = $ENV{HTABLE_REALM};
my $t = HTableTest->begin('security', bare => 1);
my $db = $t->connect;
create_extension($db);

my $table = $t->table('rows');
$t->htool("create\t$table\ta;b",
	map { my $k = "k$_"; (put($table, $k, 'a', 'x', "a$_"), put($table, $k, 'b', 'y', "b$_")) } 1 .. 100);

# Resume the suspended KDC, however the test ends.
END { kill CONT => $ENV{HTABLE_KDC_PID} if $ENV{HTABLE_KDC_PID} }

my @service = (auth => 'kerberos', keytab => "$keytabs/pgsvc.keytab", principal => "pgsvc\@$realm");
my $columns = "(k text OPTIONS (column ':key'), x text OPTIONS (column 'a:x'), y text OPTIONS (column 'b:y'))";

# Recreates the foreign server $name with these options, and the foreign table ${name}_t on it.
sub declare
{
	my ($name, %options) = @_;
	my %server = (quorum => $ENV{HTABLE_QUORUM}, %options);
	delete $server{quorum} if $server{bootstrap};
	$db->do("DROP SERVER IF EXISTS $name CASCADE");
	$db->do("CREATE SERVER $name FOREIGN DATA WRAPPER htable_fdw OPTIONS ("
		. join(', ', map { "$_ " . $db->quote($server{$_}) } sort keys %server) . ')');
	$db->do("CREATE USER MAPPING FOR PUBLIC SERVER $name");
	$db->do("CREATE FOREIGN TABLE ${name}_t $columns SERVER $name OPTIONS (table_name '$table')");
	$db->do("GRANT SELECT ON ${name}_t TO PUBLIC");
}

# Runs SQL, and returns the SQLSTATE, message, DETAIL and HINT of its error, or 'no error'.
sub complaint
{
	my ($handle, $sql) = @_;
	local $handle->{pg_errorlevel} = 2;
	return 'no error' if eval { $handle->do($sql); 1 };
	return $handle->state . ' ' . $handle->errstr;
}

$db->{PrintWarn} = 0;
$db->do('SET client_min_messages = error');

# ---- logging in ----

declare('good', @service);
is($db->selectrow_array('SELECT count(*) FROM good_t'), 100, 'a service logs in by its keytab');
my ($security) = plan_values(explain_text($db, 'SELECT * FROM good_t', 'ANALYZE, VERBOSE'), 'HBase Security');
like($security // '', qr/^user postgres by pgsvc\@\Q$realm\E, Kerberos \(authentication\), ticket until \d{4}-/,
	'EXPLAIN says who the session is to HBase');

sub fails
{
	my ($name, $pattern, %options) = @_;
	declare('bad', quorum => $ENV{HTABLE_QUORUM}, connect_timeout => '3s', operation_timeout => '5s', %options);
	like(complaint($db, 'SELECT count(*) FROM bad_t'), $pattern, $name);
	is($db->selectrow_array('SELECT 1'), 1, '... and the session is of use after that');
}

# HBase 3.0.0-alpha-4 sends no response if it rejects the beginning of a connection.
my $is_mute = release_is_alpha();

fails('no Kerberos towards a server that wants it',
	$is_mute ? qr/^08001 .*closes connections after the connection header.*"auth"/s
		: qr/^28000 .*could not log in.*Authentication is required.*"auth"/s);
fails('a keytab that is not there', qr/^28000 .*no-such.*klist -kt/s, @service, keytab => "$keytabs/no-such.keytab");
fails('a keytab of somebody else', qr/^28000 .*"principal"/s, @service, keytab => "$keytabs/bob.keytab");
fails('a principal that the KDC does not know', qr/^28000 .*"principal"/s, @service, principal => 'nobody');
fails('an unknown service', qr/^28000 .*Server .*not found.*"service_principal"/s, @service,
	service_principal => 'hbse/_HOST');
fails('a ticket for another service', qr/^28000 .*log of the HBase server/s, @service,
	service_principal => 'other/_HOST');
fails('somebody who may act for nobody', qr/^42501 .*not allowed to impersonate.*hadoop\.proxyuser/s, @service,
	keytab => "$keytabs/lonely.keytab", principal => 'lonely');

# ---- protection ----

for my $protection (qw(authentication integrity privacy))
{
	for my $tls ('off', $ENV{HTABLE_CA} ? 'on' : ())
	{
		declare('kept', @service, protection => $protection, tls => $tls,
			$tls eq 'on' ? (tls_ca => "$keytabs/ca.pem") : ());
		is($db->selectrow_array('SELECT count(x || y) FROM kept_t'), 100, "rows come with $protection, TLS $tls");
		my ($shown) = plan_values(explain_text($db, 'SELECT * FROM kept_t', 'ANALYZE, VERBOSE'), 'HBase Security');
		like($shown, $tls eq 'on' ? qr/\($protection\).*TLSv1\.[23] \(/ : qr/\($protection\), ticket until [^,]*$/,
			'... as EXPLAIN says');
	}
}
fails('an authority that is not trusted', qr/^08001 .*certificate is not accepted.*"tls_ca"/s, @service, tls => 'on',
	tls_ca => "$keytabs/other-ca.pem") if $ENV{HTABLE_CA};

if ($ENV{HTABLE_CA})
{
	my @tls = (@service, tls => 'on', tls_ca => "$keytabs/ca.pem");
	declare('shown', @tls, tls_cert => "$keytabs/client.pem", tls_key => "$keytabs/client.key");
	is($db->selectrow_array('SELECT count(*) FROM shown_t'), 100, 'a certificate of ours is shown to HBase');
	fails('... and one of another authority refused', qr/^08001 .*certificate.*"tls_cert"/s, @tls,
		tls_cert => "$keytabs/stranger.pem", tls_key => "$keytabs/stranger.key");
	fails('a key of another certificate', qr/^22023 .*could not load the private key/s, @tls,
		tls_cert => "$keytabs/client.pem", tls_key => "$keytabs/server.key");
	fails('an authority that is not there', qr/^22023 .*could not load the authorities.*no-such/s, @service,
		tls => 'on', tls_ca => '/no-such.pem');
}

# Forks a server that speaks TLS and nothing else; only the first bytes of a connection matter here.
sub tls_server
{
	my ($port, $certificate) = @_;
	my $pid = fork // die "fork: $!";
	return $pid if $pid;
	open STDIN, '<', '/dev/null';
	open STDOUT, '>', '/dev/null';
	open STDERR, '>&', \*STDOUT;
	exec qw(openssl s_server -quiet -accept), "127.0.0.1:$port", '-cert', "$keytabs/$certificate.pem",
		'-key', "$keytabs/$certificate.key";
}

{
	my $port = 20000 + $$ % 10000;
	my @there = (bootstrap => "localhost:$port", tls => 'on', tls_ca => "$keytabs/ca.pem");
	for my $case (
		[ 'a certificate of another name', 'elsewhere',
			qr/^08001 .*not accepted: hostname mismatch.*"tls_ca"/s, @there ],
		[ 'a certificate that is out of date', 'expired', qr/^08001 .*not accepted: certificate has expired/s, @there ],
		[ 'plain bytes towards a server that wants TLS', 'server', qr/^08\w+ .*"tls"/s,
			bootstrap => "localhost:$port" ])
	{
		my ($name, $certificate, $pattern, @options) = @$case;
		my $pid = tls_server($port, $certificate);
		wait_for(5, sub { IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $port) });
		fails($name, $pattern, @options);
		kill TERM => $pid;
		waitpid $pid, 0;
	}
}
if (my $open = $ENV{HTABLE_OPEN_QUORUM})
{
	fails('Kerberos towards a server without it',
		$is_mute ? qr/^08001 .*did not finish the login/s : qr/^08001 .*"auth"/s,
		@service, quorum => $open, service_principal => 'hbase/localhost');
	fails('TLS towards a server without it',
		$is_mute ? qr/^08001 .*closed the connection when TLS began.*"tls"/s : qr/^08001 .*does not speak TLS.*"tls"/s,
		quorum => $open, tls => 'on', tls_ca => "$keytabs/ca.pem");
}

# ---- what ACLs hide ----

$db->do("DROP ROLE IF EXISTS $_"), $db->do("CREATE ROLE $_ LOGIN") for qw(alice bob);
$t->htool("grant\talice\t$table\ta\t-\tR");
$t->htool("grant\tbob\t$table\ta\tx\tR");
my $alice = $t->connect(user => 'alice');
like(complaint($alice, 'SELECT * FROM good_t'), qr/^42501 .*does not show the user all.*column family "b"/s,
	'who may read one family of two gets an error, not a half');
$db->do("ALTER SERVER good OPTIONS (ADD partial_reads 'allow')");
is_deeply($alice->selectrow_arrayref('SELECT count(*), count(x), count(y) FROM good_t'), [ 100, 100, 0 ],
	'... and with partial_reads what he may read');
$db->do("CREATE FOREIGN TABLE good_a (k text OPTIONS (column ':key'), x text OPTIONS (column 'a:x'))"
	. " SERVER good OPTIONS (table_name '$table', partial_reads 'error')");
$db->do('GRANT SELECT ON good_a TO PUBLIC');
is($alice->selectrow_array('SELECT count(x) FROM good_a'), 100, '... and all of a table that declares no more');
my $bob = $t->connect(user => 'bob');
like(complaint($bob, 'SELECT * FROM good_a'), qr/^42501 .*column family "a"/s,
	'who may read one column does not know all rows');
$db->do("ALTER FOREIGN TABLE good_a OPTIONS (ADD row_marker 'a:x')");
is($bob->selectrow_array('SELECT count(x) FROM good_a'), 100, '... unless each row has it');
$db->do('ALTER FOREIGN TABLE good_a OPTIONS (DROP row_marker)');
like(complaint($bob, 'SELECT * FROM good_a'), qr/^42501 .*column family "a"/s,
	'... and what changes the table is noticed');
$db->do("ALTER FOREIGN TABLE good_a OPTIONS (SET partial_reads 'warn')");
{
	my @warnings;
	local $SIG{__WARN__} = sub { push @warnings, @_ };
	local $bob->{PrintWarn} = 1;
	is($bob->selectrow_array('SELECT count(x) FROM generate_series(1, 5) g,'
		. " LATERAL (SELECT x FROM good_a WHERE k > g::text LIMIT 1) a"), 5, 'partial_reads can also warn');
	is(scalar(grep { /does not show the user all/ } @warnings), 1, '... once for each statement');
}
$db->do("ALTER SERVER good OPTIONS (SET partial_reads 'error')");

# ---- the HBase user of each role ----

$db->do('SET ROLE alice');
like(complaint($db, 'SELECT * FROM good_t'), qr/^42501 /, 'SET ROLE changes who the session is to HBase');
$db->do('RESET ROLE');
is($db->selectrow_array('SELECT count(*) FROM good_t'), 100, '... and back');
$db->do("CREATE USER MAPPING FOR alice SERVER good OPTIONS (user 'pgsvc')");
like(complaint($alice, 'SELECT * FROM good_t'), qr/^42501 /,
	'the service itself has its own rights, which are none here');
$db->do('DROP USER MAPPING FOR alice SERVER good');
$db->do("CREATE USER MAPPING FOR alice SERVER good OPTIONS (keytab '$keytabs/admin.keytab', principal 'admin')");
is($alice->selectrow_array('SELECT count(y) FROM good_t'), 100, 'a mapping may log in by a keytab of its own');

# ---- what connections leave behind ----

{
	declare('many', @service, protection => 'privacy',
		$ENV{HTABLE_CA} ? (tls => 'on', tls_ca => "$keytabs/ca.pem") : ());
	my $session = $t->connect;
	my $connect = sub {
		$session->do('SELECT count(*) FROM many_t'), $session->do("SELECT htable_disconnect('many')") for 1 .. $_[0];
	};
	$connect->(20);
	my ($kb, $open) = (memory_kb($session->{pg_pid}, 'VmRSS'), descriptors($session->{pg_pid}));
	$connect->(100);
	cmp_ok(memory_kb($session->{pg_pid}, 'VmRSS') - $kb, '<', 1500, 'a hundred connections leave no memory behind');
	is(descriptors($session->{pg_pid}), $open, '... and no descriptor');
	$session->disconnect;
}

# ---- what only superusers may do ----

$db->do('CREATE ROLE owner_of_servers LOGIN')
	unless $db->selectrow_array("SELECT 1 FROM pg_roles WHERE rolname = 'owner_of_servers'");
$db->do('GRANT USAGE ON FOREIGN DATA WRAPPER htable_fdw TO owner_of_servers');
$db->do('ALTER SERVER good OWNER TO owner_of_servers');
my $owner = $t->connect(user => 'owner_of_servers');
like(complaint($owner, "ALTER SERVER good OPTIONS ($_)"), qr/^42501 .*only superuser/,
	"an owner who is none cannot: $_")
	for "SET quorum '127.0.0.1:1'", "ADD hosts 'localhost=127.0.0.2'", "SET keytab '$keytabs/admin.keytab'",
	"SET principal 'admin'", "ADD tls 'on', ADD tls_cert '/x', ADD tls_key '/x'";
like(complaint($owner, "CREATE SERVER own FOREIGN DATA WRAPPER htable_fdw"
	. " OPTIONS (quorum 'x', auth 'kerberos', keytab '$keytabs/admin.keytab', principal 'admin')"),
	qr/^42501 /, '... nor make a server that logs in');
like(complaint($alice, 'SELECT * FROM good_t'), qr/^42501 .*owner is not a superuser/s,
	'a login of a role goes to no server that others lead');
$db->do('ALTER SERVER good OWNER TO postgres');
$db->do('DROP USER MAPPING FOR alice SERVER good');
$owner->do("CREATE SERVER own FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '$ENV{HTABLE_QUORUM}', auth 'kerberos')");
$owner->do('CREATE USER MAPPING FOR PUBLIC SERVER own');
$db->do('CREATE SCHEMA owned AUTHORIZATION owner_of_servers');
$owner->do("CREATE FOREIGN TABLE owned.t $columns SERVER own OPTIONS (table_name '$table')");
# The sandbox has started PostgreSQL with the Kerberos credentials of HBase's superuser.
like(complaint($owner, 'SELECT * FROM owned.t'), qr/^HV\w+ .*"keytab"/s,
	'tickets and keys of the server process are nobody\'s');

$db->do('GRANT EXECUTE ON FUNCTION htable_servers(text) TO alice');
like(complaint($alice, "SELECT * FROM htable_servers('good')"), qr/^42501 .*foreign server good/s,
	'without USAGE on the server a role gets nowhere');

# ---- tickets ----

{
	declare('brief', @service, keytab => "$keytabs/brief.keytab", principal => 'brief');
	is($db->selectrow_array('SELECT count(*) FROM brief_t'), 100, 'a ticket of 10 s');
	my $standing = $t->connect;
	$standing->selectrow_array('SELECT count(*) FROM brief_t');
	Time::HiRes::sleep(11);
	is($standing->selectrow_array('SELECT count(*) FROM brief_t'), 100, 'a connection lives on after its ticket');
	$db->do("SELECT htable_disconnect('brief')");
	is($db->selectrow_array('SELECT count(*) FROM brief_t'), 100, '... and the next one gets another');
}

# ---- a KDC that does not answer ----

{
	my $kdc = $ENV{HTABLE_KDC_PID};
	# Sessions share tickets only for the same keytab file, so a copy forces a new login.
	my $keytab = "$keytabs/copy.keytab";
	system('cp', '-p', "$keytabs/pgsvc.keytab", $keytab) == 0 or BAIL_OUT('no copy of a keytab');
	declare('silent', @service, keytab => $keytab, connect_timeout => '20s');
	my $session = $t->connect;
	my $pid = $session->{pg_pid};
	$db->selectrow_array('SELECT count(*) FROM good_t');
	kill STOP => $kdc;
	$session->do('SELECT count(*) FROM silent_t', { pg_async => PG_ASYNC });
	my $waits = wait_for(5, sub {
		 ($db->selectrow_array('SELECT wait_event FROM pg_stat_activity WHERE pid = $1', undef, $pid)
			// '') =~ /^(HtableTicket|Extension)$/;
	});
	ok($waits, 'a session that waits for the KDC says so');
	Time::HiRes::sleep(0.5);
	is($db->selectrow_array('SELECT count(*) FROM good_t'), 100, '... others notice nothing');
	my ($program) = child_processes($pid, 'htable_ticket');
	my ($words, $environment) =
		map { open(my $f, '<', "/proc/$program/$_") or die; local $/; join ' ', split /\0/, <$f> } qw(cmdline environ);
	is($words, "htable_ticket $keytab pgsvc\@$realm 20000", '... who looks at processes sees no secret');
	unlike($environment, qr/KRB5CCNAME|KRB5_KTNAME/, '... and the program none of the server\'s tickets and keys');
	my $begun = now_ms();
	$db->do('SELECT pg_cancel_backend($1)', undef, $pid);
	my $state = sqlstate_of($session, sub { $session->pg_result });
	my $took = now_ms() - $begun;
	is($state, '57014', '... and it can be cancelled');
	cmp_ok($took, '<', 250, sprintf '... within 250 ms (%d)', $took);
	declare('bad', @service, keytab => $keytab, connect_timeout => '2s');
	like(complaint($db, 'SELECT count(*) FROM bad_t'), qr/^08001 .*KDC.*krb5\.conf/s,
		'without a cancel it is an error in time');
	kill CONT => $kdc;
	is($session->selectrow_array('SELECT count(*) FROM silent_t'), 100,
		'the KDC answers again, and the session goes on');
	is(scalar(child_processes($pid, 'htable_ticket', zombies => 1)), 0, '... and no program is left');
	$session->disconnect;
	unlink $keytab;
}

# ---- many sessions at once ----

# Returns how many logins of a principal the KDC has logged.
sub logins_of
{
	my ($principal) = @_;
	open my $log, '<', "$keytabs/kdc.log" or BAIL_OUT("no log of the KDC: $!");
	return scalar grep { /AS_REQ .*ISSUE: .*\b\Q$principal\E\@/ } readline $log;
}

{
	my $keytab = "$keytabs/crowd.keytab";
	system('cp', '-p', "$keytabs/pgsvc.keytab", $keytab) == 0 or BAIL_OUT('no copy of a keytab');
	declare('crowd', @service, keytab => $keytab);
	my $before = logins_of('pgsvc');
	my @crowd = map { $t->connect } 1 .. 40;
	$_->do('SELECT * FROM crowd_t', { pg_async => PG_ASYNC }) for @crowd;
	is(scalar(grep { $_->pg_result == 100 } @crowd), 40, 'sessions that begin at once all log in');
	is(logins_of('pgsvc') - $before, 1, '... and the KDC is asked once');
	$_->disconnect for @crowd;
	unlink $keytab;
	my $late = $t->connect;
	like(complaint($late, 'SELECT * FROM crowd_t'), qr/^28000 .*crowd\.keytab/s,
		'without its keytab nobody has the tickets of others');
	$late->disconnect;
}

$_->disconnect for $alice, $bob, $owner;
$db->do('DROP SERVER IF EXISTS own CASCADE');
$db->do('DROP OWNED BY alice, bob, owner_of_servers');
$db->do("DROP ROLE $_") for qw(alice bob owner_of_servers);
$db->disconnect;
$t->finish;
done_testing();
