# no_shared_memory.pl - without room in shared memory, statements fail where they would lose a guarantee.
#
# A limit on file sizes stands in for a small /dev/shm.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of);
use HTableUnsent;
use Test::More;

my $t = HTableTest->begin('no_shared_memory', bare => 1);
plan skip_all => 'PostgreSQL itself raises an error for a missing segment'
	if $t->connect->{pg_server_version} >= 170_000;
my $u = HTableUnsent->new($t, max_connections => 2000);
my $pg = $u->{pg};
my $refused = qr/^53200 .*Enlarge \/dev\/shm/s;

# The switch makes the server write at the beginning of a WAL segment, below the limit.
sub restart_with_limit
{
	my ($bytes) = @_;
	$pg->run('SELECT pg_switch_wal()') if $bytes ne 'unlimited';
	$pg->stop;
	return $pg->shell("prlimit --fsize=$bytes pg_ctl -l limited.log -w start") || die $pg->printed;
}

$u->refuse(1);
$u->transfer;
restart_with_limit(8_000_000);
like($pg->refusal('TABLE credit'), $refused, 'a query does not ignore an unsent COMMIT');
like(messages_of($pg->session, q{SELECT FROM credit WHERE k = 'other'}), qr/^WARNING.*other databases/,
	'a query of other rows only warns');
like($pg->refusal("DROP $_ CASCADE"), $refused, "DROP $_ does not lose it") for 'SERVER hbase', 'EXTENSION htable_fdw';
like($pg->refusal($u->transfer_sql), $refused, 'a COMMIT fails');
is($u->stored, '', '... as a whole');

$u->refuse(0);
restart_with_limit('unlimited');
is($pg->value('SELECT count(*) FROM debit JOIN credit USING (k)'), 1, 'with room, the first COMMIT arrives');
restart_with_limit(8_000_000);
is($pg->refusal('DROP EXTENSION htable_fdw CASCADE'), 'no error', 'without unsent COMMITs, DROP needs no room');
done_testing();
