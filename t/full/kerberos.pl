# kerberos.pl - where HBase has Kerberos but checks no permissions, tables are read and written without any message
# about hidden data.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use Test::More;

my $t = HTableTest->begin('kerberos');
my $db = $t->connect;
my $table = $t->table('rows');
my @said;
$t->htool("create\t$table\tcf");
$db->do("CREATE FOREIGN TABLE rows (k text OPTIONS (column ':key') COLLATE \"C\", v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf')");
local $SIG{__WARN__} = sub { push @said, @_ };
$db->{PrintWarn} = 1;

is($db->do("INSERT INTO rows VALUES ('a', '1'), ('b', '2')"), 2, 'INSERT');
is_deeply($db->selectall_arrayref('SELECT * FROM rows ORDER BY k'), [ [ 'a', 1 ], [ 'b', 2 ] ], 'SELECT');
is($db->selectrow_array('SELECT count(*) FROM rows'), 2, 'count(*)');
is($db->do("UPDATE rows SET v = '3' WHERE k = 'a'"), 1, 'UPDATE');
is($db->do("DELETE FROM rows WHERE v = '2'"), 1, 'DELETE');
ok($db->do('ANALYZE rows'), 'ANALYZE');
is($db->selectrow_array(q{SELECT sum(good) FROM htable_check_table('rows')}), 2, 'htable_check_table()');
is("@said", '', '... and nothing is said');

$db->disconnect;
$t->finish;
done_testing();
