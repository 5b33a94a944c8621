# single_user.pl - a backend in single-user mode, which has no postmaster, writes and reads foreign tables.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSkewed;
use HTableTest;
use Test::More;

plan skip_all => 'the statements do not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('single_user', bare => 1);
my $table = $t->table('rows');
$t->htool("create\t$table\ta");

my $output = HTableSkewed->new->single_user(<<"SQL");
CREATE EXTENSION htable_fdw
CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '$ENV{HTABLE_QUORUM}')
CREATE USER MAPPING FOR PUBLIC SERVER hbase
CREATE FOREIGN TABLE f (id text OPTIONS (column ':key'), v int) SERVER hbase OPTIONS (table_name '$table', family 'a')
INSERT INTO f VALUES ('k', 42)
SELECT id || ' is ' || v AS answer FROM f
CREATE FOREIGN TABLE child () INHERITS (f) SERVER hbase OPTIONS (table_name '$table', family 'a')
ALTER FOREIGN TABLE child ALTER id OPTIONS (column ':key')
SELECT sum(v) AS total FROM f
SQL
like($output, qr/answer = "k is 42"/, 'a row that is inserted is read back');
like($output, qr/total = "84"/, 'an Append reads several foreign tables');

$t->finish;
done_testing();
