# bulk_rights.pl - a bulk load works with Kerberos, and needs HBase's permission CREATE on the table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBulk;
use HTableHandOver;
use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $t = HTableTest->begin('bulk_rights');
my $db = $t->connect;
$t->make_server($db, 'as_alice');
$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER as_alice OPTIONS (ADD user 'alice')");
HTableBulk::use_staging($db, 'as_alice');
my $pair = HTableHandOver->new($t, $db, 'as_alice');
my $table = $pair->table;
my $load = $pair->next_load;

$t->htool("grant\talice\t$table\t-\t-\tRW");
is(state_of($db, $load), '42501', 'a user who may only read and write does not load in bulk');
is_deeply([ $t->htool("dump\t$table") ], [], '... and the table stays empty');

$t->htool("grant\talice\t$table\t-\t-\tRWC");
is(state_of($db, $load), '', 'a user with CREATE does') or diag $db->errstr;
$pair->is_loaded('... with the right cells');
is_deeply([ HTableBulk::leftovers($table) ], [], '... and nothing stays staged');

$db->disconnect;
$t->finish;
done_testing();
