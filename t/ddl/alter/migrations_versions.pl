# migrations_versions.pl - the sub-commands of ALTER TABLE that PostgreSQL 17 and 18 added verify
# the rows of a foreign table, or are refused.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('migrations_versions');
my $db = $t->connect;
if ($db->{pg_server_version} < 170_000)
{
	$db->disconnect;
	$t->finish;
	plan skip_all => 'needs PostgreSQL 17';
}
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");
$db->do(<<"SQL");
CREATE FOREIGN TABLE t (id int OPTIONS (column ':key') NOT NULL, n int, g int GENERATED ALWAYS AS (id + 1) STORED)
  SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_');
INSERT INTO t VALUES (1, 5), (2, NULL);
SQL

# Each case has the least version, the SQLSTATE of its last sub-command ('' for success), and its sub-commands.
for my $case (
	[ 17, '0A000', 'ALTER g SET EXPRESSION AS (id + 2)' ],
	[ 18, '23502', 'ADD CONSTRAINT k NOT NULL n' ],
	[ 18, '', 'ADD CONSTRAINT k NOT NULL n NOT VALID', 'ALTER n TYPE bigint' ],
	[ 18, '23502', 'ADD CONSTRAINT k NOT NULL n NOT VALID', 'VALIDATE CONSTRAINT k' ],
	[ 18, '23502', 'ADD CONSTRAINT k NOT NULL n NOT VALID', 'ALTER n SET NOT NULL' ],
	[ 18, '55000', 'ADD m int CONSTRAINT k NOT NULL DEFAULT 1', 'DROP CONSTRAINT k' ],
	[ 18, '', 'ADD CHECK (n < 0) NOT ENFORCED' ],
	[ 18, '', 'ADD v int GENERATED ALWAYS AS (id * 2) VIRTUAL NOT NULL CHECK (v > 1)',
		'ALTER v TYPE bigint', 'DROP v' ],
	[ 18, '23502', 'ADD v int GENERATED ALWAYS AS (n * 2) VIRTUAL NOT NULL' ],
	[ 18, '23514', 'ADD v int GENERATED ALWAYS AS (n * 2) VIRTUAL', 'ADD CHECK (v < 10)' ],
	[ 18, '23514', q{ADD x int OPTIONS (column 'cf:x'), ADD v int GENERATED ALWAYS AS (coalesce(x, 0)) VIRTUAL,}
		. ' ADD CHECK (v > 0)' ],
	[ 18, '23502', 'ADD v int GENERATED ALWAYS AS (id * 2) VIRTUAL NOT NULL', 'ALTER v SET EXPRESSION AS (n)' ])
{
	my ($version, $sqlstate, @changes) = @$case;
	next if $db->{pg_server_version} < $version * 10_000;
	$db->do('BEGIN');
	my @outcomes = map { outcome($db, "ALTER TABLE t $_") } @changes;
	is_deeply(\@outcomes, [ (0) x $#changes, $sqlstate ? "SQLSTATE $sqlstate" : 0 ], join '; ', @changes);
	$db->do('ROLLBACK');
}

if ($db->{pg_server_version} >= 180_000)
{
	$db->do('CREATE TABLE parent (id int NOT NULL, n int, CONSTRAINT k NOT NULL n NO INHERIT);'
		. ' ALTER TABLE t INHERIT parent');
	is(outcome($db, 'ALTER TABLE ONLY parent ALTER CONSTRAINT k INHERIT'), 'SQLSTATE 23502',
		'a constraint that children inherit in spite of ONLY is verified');
}

$db->disconnect;
$t->finish;
done_testing();
