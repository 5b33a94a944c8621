# mirror_copies.pl - copies and read-only servers leave the peer alone, and a successor reports an abandoned one.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually free_port);
use HTableTest qw(put);
use IO::Socket::INET;
use Test::More;

my $t = HTableTest->begin('mirror_copies', bare => 1);
my $pg = HTableNode->new('copies');
my $table = $t->table('rows');
my $declare = "CREATE FOREIGN TABLE f (k text OPTIONS (column ':key'), n int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a')";
my $changes = 0;
$t->htool("create\t$table\ta");
$t->make_server($pg->db, 'hbase');
$pg->run($declare, "SELECT htable_mirror('f', 'l')");

sub change { return $t->htool(put($table, 'k' . ++$changes, 'a', 'n', $changes)) }
sub peers { return join ' ', map { /^(htable_copies_\w+)/ } $t->htool("peer\tlist") }
sub orders { return scalar(() = $_[0]->logged =~ /has (?:added|updated|removed) peer/g) }

my $peer = $pg->mirror('l', 'peer');
my $compared = $pg->mirror('l', 'last_comparison');
my $address = "127.0.0.1:$pg->{port}";

# ---- copies beside their original ----

my %copies = (
	'its own address' => {},
	'the same address' => { 'htable_fdw.mirror_address' => $address },
	'the same address and a sink' => { 'htable_fdw.mirror_address' => $address,
		'htable_fdw.mirror_listen' => '127.0.0.1:' . free_port() },
	'read_only' => { 'htable_fdw.read_only' => 'on' });
for my $kind (sort keys %copies)
{
	my $copy = $pg->copy(%{ $copies{$kind} });
	like($copy->awaited('l', 'warning', qr/answers/), qr/still answers at \Q$address/,
		"a copy with $kind names the original");
	is($copy->mirror('l', 'state'), 'lagging', '... does not claim to follow');
	like($copy->refusal("SELECT htable_mirror('f', 'other')"), $kind eq 'read_only' ? qr/^25006/ : qr/^55006/,
		'... begins no mirror');
	$copy->run('DROP EXTENSION htable_fdw CASCADE');
	ok(eventually(sub { !$copy->has_peer }) && orders($copy) == 0, '... and forgets the peer without changing it');
	$copy->finish;
}
my $prepared = $pg->copy('htable_fdw.mirror_database' => '');
unlike($prepared->mirror('l', 'warning'), qr/remove_peer/, 'a copy without workers does not advise removing the peer');
unlink "$prepared->{home}/data/htable_fdw.peer";
$prepared->finish;
change();
ok($pg->follows('f', 'l') && orders($pg) == 1, 'the original has kept its peer');
is($pg->mirror('l', 'last_comparison'), $compared, '... and needed no comparison');

# ---- htable_fdw.read_only ----

$pg->run('SET htable_fdw.read_only = on');
like($pg->refusal($_), qr/^25006/, "a read-only session cannot change the peer by $_")
	for "SELECT htable_mirror_end('l')", 'DROP TABLE l', 'DROP FOREIGN TABLE f', 'DROP SERVER hbase CASCADE',
	'DROP EXTENSION htable_fdw CASCADE';
is($pg->refusal("SELECT htable_mirror_$_('l')"), 'no error', "... but can call htable_mirror_$_")
	for qw(compare retry wait);
$pg->run('RESET htable_fdw.read_only');
$pg->set(read_only => 'on');
like($pg->awaited('l', 'warning', qr/read_only/), qr/no changes arrive/, 'a read-only server warns of its mirrors');
ok(eventually(sub { !$pg->listens }), '... and takes no changes from HBase');
change();
$pg->set(read_only => undef);
ok($pg->follows('f', 'l'), '... until the setting is off');

# ---- successors ----

my $successor = $pg->copy;
$successor->awaited('l', 'warning', qr/answers/);
change();
$pg->follows('f', 'l');
$successor->stop;
$pg->stop;
my $proxy =
	eventually(sub { IO::Socket::INET->new(LocalAddr => $address, Listen => 99, ReuseAddr => 1, Blocking => 0) })
	or die "listen: $!\n";
$successor->start;
ok(eventually(sub { 1 while $proxy->accept; orders($successor) }), 'a proxy that hangs up is not taken for a server');
close $proxy;
is($successor->awaited('l', 'state', qr/following/) . $successor->differences('f', 'l'), 'following0',
	'a copy takes over from a server that has stopped');
$pg->start;
like($pg->awaited('l', 'warning', qr/answers/), qr/:$successor->{port}/,
	'... which leaves it the peer when it is back');
$pg->run("SELECT htable_mirror_end('l')", "SELECT htable_mirror('f', 'l')");
isnt($pg->mirror('l', 'peer'), $peer, '... and can get a peer of its own');
unlike($pg->logged, qr/abandoned/, 'a peer whose server runs is not abandoned');
$successor->stop;
like($pg->awaited('l', 'warning', qr/abandoned/), qr/remove_peer '$peer'/, 'one whose server is gone is reported');
$successor->finish;
is($pg->awaited('l', 'warning', qr/^$/), '', '... until it is removed');

$peer = $pg->mirror('l', 'peer');
$pg->set(read_only => 'on');
$pg->awaited('l', 'warning', qr/read_only/);
$pg->run('DROP TABLE l');
ok(eventually(sub { $pg->logged =~ /stays in HBase while/ }) && peers() eq $peer,
	'a read-only server keeps the peer of a dropped mirror');
$pg->set(read_only => undef);
ok(eventually(sub { peers() eq '' }), '... until the setting is off');

$t->finish;
done_testing();
