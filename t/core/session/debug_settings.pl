# debug_settings.pl - statements give the results of local tables when PostgreSQL discards its caches at every chance,
# and runs all it can in a worker.
#
# debug_discard_caches needs a PostgreSQL with assertions: ./sandbox test --assert.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTablePlans qw(make_tables);
use HTableTest;
use Test::More;

plan skip_all => 'needs ./sandbox test --assert' unless $ENV{HTABLE_SANDBOX} =~ m{-assert[^/]*$};

my $t = HTableTest->begin('debug_settings');
my ($far, $near) = make_tables($t);
my $moved = $t->table('moved');
HTableBulk::use_staging($far, 'hbase');
is($far->selectrow_array("SHOW $_"), 'on', "$_ is on")
	for 'debug_assertions',
	$far->{pg_server_version} >= 180_000 ? qw(debug_copy_parse_plan_trees debug_write_read_parse_plan_trees) : ();
$_->do('CREATE TABLE movable (k int PRIMARY KEY, n int); INSERT INTO movable VALUES (1, 2)') for $far, $near;

sub outcome
{
	my ($db, $sql) = @_;
	my $statement = $db->prepare($sql);
	my $count = $statement->execute + 0;
	return [ $count, sort map { join '|', map { $_ // '~' } @$_ }
		$statement->{NUM_OF_FIELDS} ? @{ $statement->fetchall_arrayref } : () ];
}

# The statements to compare; each can be run twice.  One that begins with "far:" runs only on the foreign tables.
my $merge = 'MERGE INTO parted p USING (VALUES (20, 5)) v (k, n) ON p.k = v.k'
	. ' WHEN MATCHED THEN UPDATE SET n = v.n WHEN NOT MATCHED THEN INSERT (k, n) VALUES (v.k, v.n)';
my @statements = split /\n/, <<"SQL";
SELECT * FROM plain WHERE k = 7
SELECT k, s FROM salted WHERE k > 5 AND n < 30 ORDER BY k DESC LIMIT 4
SELECT count(*), max(n) FROM composite WHERE k = 12
SELECT * FROM parted WHERE k IN (3, 20)
SELECT small.k, large.s FROM small JOIN large ON large.k = small.n
SELECT (SELECT sum(n) FROM plain WHERE m = i) FROM generate_series(1, 4) i
SELECT * FROM landed WHERE k < 4
far: EXPLAIN (ANALYZE, VERBOSE) SELECT (SELECT n FROM plain WHERE k = i) FROM generate_series(1, 2) i
BEGIN
INSERT INTO small VALUES (100, 1, 2, 'new') RETURNING *
SAVEPOINT s
DELETE FROM small WHERE k < 10 RETURNING k
ROLLBACK TO s
INSERT INTO small VALUES (6, 1), (101, 1) ON CONFLICT (k) DO UPDATE SET n = small.n + excluded.n
UPDATE small SET k = 102 WHERE k = 100
SELECT * FROM small WHERE k = 12 FOR UPDATE
$merge
COMMIT
far: SET htable_fdw.write_mode = 'bulk'
INSERT INTO small VALUES (103, 1, 2, 'loaded')
far: SET htable_fdw.write_mode = 'through'
INSERT INTO small VALUES (104, 1, 2, 'sent')
UPDATE small SET n = 5 WHERE k = 18
UPDATE parted w SET n = large.n FROM large WHERE large.k = w.n AND w.k IN (3, 20)
DELETE FROM small WHERE k > 99 RETURNING *
far: RESET htable_fdw.write_mode
ALTER TABLE small RENAME s TO renamed
SELECT * FROM small
ALTER TABLE small RENAME renamed TO s
ANALYZE small
far: SELECT * FROM htable_check_table('small')
far: SELECT htable_move('movable', 'hbase', '$moved')
SELECT * FROM movable
far: SELECT htable_move_back('movable')
far: SELECT htable_drop_table('hbase', '$moved', disable => true)
SELECT * FROM parted
SQL
for my $setting ($far->{pg_server_version} >= 160_000 ? 'debug_parallel_query' : 'force_parallel_mode',
	'debug_discard_caches')
{
	$far->do("SET $setting = 1");
	for my $sql (@statements)
	{
		my $got = eval { outcome($far, $sql =~ s/^far: //r) } // $@;
		$sql =~ /^far: / ? is(ref $got || $got, 'ARRAY', "$setting: $sql")
			: is_deeply($got, outcome($near, $sql), "$setting: $sql");
	}
	$far->do("RESET $setting");
}

$t->finish;
done_testing();
