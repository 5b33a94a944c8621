# idle_connections.pl - a quiet session does not depend on connections that a firewall may have forgotten.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use Test::More;

my $t = HTableTest->begin('idle_connections');
my $table = $t->table('rows');
my %sessions = map { $_ => $t->connect } 'between transactions', 'in a transaction';
$t->htool("create\t$table\tcf");
$sessions{'in a transaction'}->do($_) for "CREATE FOREIGN TABLE t (k text OPTIONS (column ':key'), n int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf', write_mode 'transaction')",
	"BEGIN; INSERT INTO t VALUES ('a', 1)";

# Returns a session's sockets to the region server: for each inode, the seconds until its keepalive, or 0.
sub sockets
{
	my ($db) = @_;
	my %own = map { (readlink($_) // '') => 1 } glob "/proc/$db->{pg_pid}/fd/*";
	my $port = sprintf ':%04X', $ENV{HTABLE_RS_ADDRESS} =~ s/.*://r;
	open my $file, '<', '/proc/net/tcp' or die "/proc/net/tcp: $!\n";
	return { map { $_->[9] => $_->[5] =~ /^02:(\w+)/ ? hex($1) / 100 : 0 }
		grep { $_->[2] =~ /$port$/ && $own{"socket:[$_->[9]]"} } map { [split] } readline $file };
}

my $query = "SELECT FROM t WHERE k = 'b'";
my %before;
$_->do($query) for values %sessions;
plan skip_all => "a backend's descriptors are hidden"
	unless readlink "/proc/$sessions{'in a transaction'}{pg_pid}/fd/0";
for my $state (sort keys %sessions)
{
	ok(wait_for(5, sub { scalar grep { $_ > 0 && $_ <= 60 } values %{ $before{$state} = sockets($sessions{$state}) } }),
		"$state, a keepalive is due within a minute");
}
if ($ENV{HTABLE_TEST_ALL})
{
	sleep 122;
	for my $state (sort keys %sessions)
	{
		$sessions{$state}->do($query);
		is_deeply([ grep { exists $before{$state}{$_} } keys %{ sockets($sessions{$state}) } ], [],
			"$state, a connection is replaced after two idle minutes");
	}
}

$_->disconnect for values %sessions;
$t->finish;
done_testing();
