# spilled.pl - a transaction whose changes have spilled to large temporary files reads and commits like a local one.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of);
use Test::More;

my $t = HTableTest->begin('spilled');
my $db = $t->connect;
my $hbase = $t->table('all');
$t->htool("create\t$hbase\tf");

sub change { my ($sql) = @_; $db->do($sql =~ s/\bT\b/$_/gr) for qw(far near); return }

sub reads_alike
{
	my ($when) = @_;
	for my $rest ('ORDER BY k', 'ORDER BY k DESC LIMIT 1000', 'WHERE k < 9000 ORDER BY k DESC LIMIT 1000',
		'WHERE k BETWEEN 700 AND 1400 ORDER BY k DESC LIMIT 900', 'WHERE k IN (0, 7, 4999, 20000, 99999) ORDER BY k')
	{
		my ($far, $near) = map { outcome($db, "SELECT md5(array_agg(s)::text) FROM (SELECT * FROM $_ $rest) AS s") }
			qw(far near);
		ok($far eq $near && $far =~ /^[0-9a-f]+$/, "$when: $rest");
	}
	return;
}

# Little memory gives many files, which are merged.  More gives one that is large enough for a Bloom filter.
for ([ '256kB', 10_000 ], [ '4MB', 30_000 ])
{
	my ($memory, $rows) = @$_;
	$db->do("CREATE TABLE near (k int PRIMARY KEY, v text); CREATE FOREIGN TABLE far (k int, v text) SERVER hbase"
		. " OPTIONS (table_name '$hbase', key_prefix '$memory', key 'k', family 'f', encoding 'postgres',"
		. " write_mode 'transaction', use_remote_estimate 'off')");
	change("INSERT INTO T SELECT i, 'old' FROM generate_series(0, $rows, 50) AS i");
	$db->do("BEGIN; SET LOCAL htable_fdw.pending_memory = '$memory'");
	$db->do("SAVEPOINT s; INSERT INTO far SELECT -i, md5(i::text) FROM generate_series(1, $rows) AS i; ROLLBACK TO s");
	is(outcome($db, 'SELECT count(*) FROM far WHERE k < 0'), 0, "$memory: ROLLBACK TO undoes the first command");
	change("INSERT INTO T SELECT i, md5(i::text) FROM generate_series(1, $rows) AS i WHERE i % 50 > 0 ORDER BY 2");
	change(q{UPDATE T SET v = v || '+' WHERE k % 7 = 0; DELETE FROM T WHERE k % 11 = 0});
	cmp_ok(outcome($db, 'SELECT sum(size) FROM pg_ls_tmpdir() WHERE name ~ pg_backend_pid()::text'), '>', 500_000,
		"$memory: the changes have spilled");
	like(plan_of($db, 'SELECT * FROM far ORDER BY k DESC LIMIT 1000'), qr/Direction: reversed/, 'pages run backward');
	reads_alike("$memory, before COMMIT");
	$db->do('SAVEPOINT s');
	change('DELETE FROM T WHERE k % 3 = 0');
	is(outcome($db, q{INSERT INTO far VALUES (4999, 'again')}), 'SQLSTATE 23505', 'a spilled key is a duplicate');
	$db->do('ROLLBACK TO s');
	reads_alike("$memory, after ROLLBACK TO");
	$db->do('COMMIT');
	reads_alike("$memory, after COMMIT");
	$db->do('DROP TABLE near; DROP FOREIGN TABLE far');
}
$t->finish;
done_testing();
