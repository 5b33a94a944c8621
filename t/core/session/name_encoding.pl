# name_encoding.pl - databases of different encodings take the same lock for an HBase table whose name is not ASCII.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('name_encoding');
my $db = $t->connect;
my %lock;

for my $encoding (qw(utf8 latin1))
{
	my $name = "tap_name_encoding_$encoding";
	$db->do($_) for "DROP DATABASE IF EXISTS $name",
		"CREATE DATABASE $name TEMPLATE template0 ENCODING $encoding LOCALE 'C'";
	my $reader = $t->connect(database => $name);
	$reader->do('CREATE EXTENSION htable_fdw');
	$t->make_server($reader, 'hbase');
	$reader->do($_) for q{CREATE FOREIGN TABLE t (k int) SERVER hbase OPTIONS (table_name U&'caf\00E9', key 'k')},
		'SET htable_fdw.consistent_reads = on';
	$lock{$encoding} = outcome($reader, q{SELECT classid, objid, EXISTS (SELECT FROM t WHERE false) FROM pg_locks
		WHERE locktype = 'advisory' AND pid = pg_backend_pid()});
	$reader->disconnect;
	$db->do("DROP DATABASE $name");
}
like($lock{utf8}, qr/^\d+,\d+,/, 'a consistent read locks the table');
is($lock{latin1}, $lock{utf8}, '... by its name in UTF-8, as COMMIT does');

$t->finish;
done_testing();
