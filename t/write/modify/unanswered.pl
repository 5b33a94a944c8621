# unanswered.pl - an INSERT of mode "through" that HBase does not answer says whether its row may be written.
#
# HBase is suspended while a row is in flight, so the client cannot know whether the row will be written.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('unanswered');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");

$t->make_server($db, 'hasty', rpc_timeout => '500ms', operation_timeout => '2s', write_mode => 'through');
foreach my $mode ('insert', 'upsert')
{
	$db->do("CREATE FOREIGN TABLE by_$mode (k text OPTIONS (column ':key') COLLATE \"C\", a text) SERVER hasty"
		. " OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode '$mode')");
	$db->do("INSERT INTO by_$mode VALUES ('$mode', 'x')");
}

my $not_sent = "INSERT INTO by_insert VALUES ('not sent', 'x')";
kill 'STOP', $ENV{HBASE_PID};
my $upsert = state_of($db, "INSERT INTO by_upsert VALUES ('unknown', 'x')");
my $message = $db->errstr;
my $insert = state_of($db, $not_sent);
kill 'CONT', $ENV{HBASE_PID};

is($upsert, '40003', 'a row that has no answer is unknown');
like($message, qr/Rows acknowledged: 0, unknown: 1, not written: 0\./, '... and counted so');
is($insert, '08006', 'a row that could not be looked up is not written');
ok(wait_for(10, sub { state_of($db, $not_sent) eq '' }), '... nor there');

$db->disconnect;
$t->finish;
done_testing();
