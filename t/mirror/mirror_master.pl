# mirror_master.pl - the peer of mirrors has a master that answers as HBase 3.0.0 needs it.
#
# A region server of that release sends nothing until the master has told it the peer's id and
# region servers.  HBase's Java client asks the same questions here.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually free_port);
use HTableTest;
use Test::More;

my $t = HTableTest->begin('mirror_master', bare => 1);
my $pg = HTableNode->new('masters');
my $table = $t->table('rows');
$t->htool("create\t$table\ta");
$t->make_server($pg->db, 'hbase');
$pg->run("CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a')",
	"SELECT htable_mirror('f', 'l')");
my $peer = $pg->mirror('l', 'peer');

sub answers { return join "\n", $t->htool("peer\task\t$peer") }
sub naming { return join "\n", ("68746162-6c65-4664-b700-000000000001\t[$_[0],1]") x 2 }

sub comes_to_name
{
	my ($server, $promise) = @_;
	my $seen;
	eventually(sub { ($seen = answers()) eq naming($server) });
	return is($seen, naming($server), $promise);
}

is(answers(), naming("127.0.0.1,$pg->{port}"),
	"the master tells the cluster's id, and the sink as its only region server");

$pg->stop;
$t->htool("drop-znode\t/htable_fdw/$peer/master");
$pg->start;
comes_to_name("127.0.0.1,$pg->{port}", 'a peer that has no master, as release 1.2 made it, gets one');
is(scalar(() = $pg->logged =~ /has (?:added|updated) peer/g), 1, '... and is not changed for that');

# Change the peer's configuration, as HBase's master does for hbase.replication.peer.base.config.
my $tuning = 'replication.source.maxretriesmultiplier';
$t->htool("peer\tset\t$peer\t$tuning\t4");

my $port = free_port();
$pg->set(mirror_listen => "127.0.0.1:$port");
$pg->set(mirror_address => "localhost:$port");
comes_to_name("localhost,$port", 'the master moves with the sink, and tells its address, not where it listens');
eventually(sub { $pg->logged =~ /has updated peer/ || $pg->logged =~ /has added peer.*has added peer/s });
is(scalar(() = $pg->logged =~ /has added peer/g), 1, 'a peer whose tuning was overridden is not added again');
is(join(' ', $t->htool(map { "peer\tget\t$peer\t$_" } $tuning, 'hbase.security.authentication')), '4 simple',
	'... and its update keeps all settings');

$t->finish;
done_testing();
