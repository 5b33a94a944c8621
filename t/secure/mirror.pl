# mirror.pl - region servers log in to the sink of mirrors by Kerberos, and speak TLS with it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest;
use IO::Socket::INET;
use Test::More;

my $keytabs = $ENV{HTABLE_KEYTABS} // plan(skip_all => 'this sandbox is open');
my $t = HTableTest->begin('mirror', bare => 1);
my $pg = HTableNode->new('secured');
my $mirror = "SELECT htable_mirror('f', 'l')";
$t->make_server($pg->db, 'hbase', protection => 'privacy');
$pg->run(q{SELECT htable_create_table('hbase', 'tap_mirror', '"a"')},
	"CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), s text)"
		. " SERVER hbase OPTIONS (table_name 'tap_mirror', family 'a', insert_mode 'upsert')");

# Checks that changes reach the mirror; they are larger than one Kerberos message or TLS record.
sub changes_arrive
{
	my ($how) = @_;
	$pg->run($mirror);
	my $compared = $pg->mirror('l', 'last_comparison');
	$pg->run("INSERT INTO f SELECT i, repeat('$how', 30) FROM generate_series(1, 1000) AS i");
	return ok($pg->follows('f', 'l') && $pg->mirror('l', 'last_comparison') eq $compared, "changes arrive $how");
}

# Checks that the peer's master answers the requests that a region server of HBase 3.0.0 makes before it ships.
sub master_answers
{
	my ($how) = @_;
	my $answers = join "\n", $t->htool("peer\task\t" . $pg->mirror('l', 'peer')), '';
	return like($answers, qr/^([-0-9a-f]{36}\t\[127\.0\.0\.1,$pg->{port},1\]\n){2}\z/,
		"the peer's master answers $how");
}

sub turns_away
{
	my ($reason) = @_;
	my $caller = IO::Socket::INET->new(PeerAddr => '127.0.0.1', PeerPort => $pg->{port});
	print {$caller} "HBas\0\x50";
	return ok(eventually(sub { $pg->logged =~ /connection from .*$reason/ }), "a caller is turned away who $reason");
}

like($pg->refusal($mirror), qr/^55000 .*mirror_principal/, 'the sink needs the principal of a service');
$pg->set(mirror_principal => "other/localhost\@$ENV{HTABLE_REALM}");
like($pg->refusal($mirror), qr/^55000 .*could not read the principal's key/s, '... and its key');
$pg->set(mirror_keytab => "$keytabs/other.keytab");
eventually(sub { !$pg->has_peer });
like($pg->refusal("ALTER USER MAPPING FOR CURRENT_USER SERVER hbase OPTIONS (user 'bob'); $mirror"),
	qr/^42501 .*ADMIN/s, 'a peer needs ADMIN in HBase');

changes_arrive('encrypted by Kerberos');
master_answers('encrypted by Kerberos');
turns_away("does not speak HBase's RPC with Kerberos");
$pg->run("SELECT htable_mirror_end('l')");

SKIP:
{
	skip('this HBase has no TLS', 4) unless $ENV{HTABLE_CA};
	$pg->run("ALTER SERVER hbase OPTIONS (SET protection 'authentication', tls 'on', tls_ca '$ENV{HTABLE_CA}')");
	like($pg->refusal($mirror), qr/^55000 .*mirror_tls_cert/, 'with TLS the sink needs a certificate');
	$pg->set(mirror_tls_cert => "$keytabs/client.pem");
	$pg->set(mirror_tls_key => "$keytabs/client.key");
	changes_arrive('over TLS');
	master_answers('over TLS');
	turns_away('does not speak TLS');
}

$pg->run("SELECT htable_drop_table('hbase', 'tap_mirror', disable => true)", 'DROP SERVER hbase CASCADE');
ok(eventually(sub { !$pg->has_peer }), 'the peer is removed by the login of a server that is dropped');

$t->finish;
done_testing();
