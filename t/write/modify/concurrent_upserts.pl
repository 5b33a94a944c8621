# concurrent_upserts.pl - upserts of many sessions at once lose no sum; one may be the first statement
# of a session; MERGE works through a view from PostgreSQL 17 on.
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(state_of);
use Test::More;

my $clients = 8;
my $transactions = 40;

my $t = HTableTest->begin('concurrent_upserts');
my $db = $t->connect;
my $version = $db->{pg_server_version};
my $table = $t->table('counter');
$db->do('SET client_min_messages = error');
$t->htool("create\t$table\tcf");
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
$db->do(qq{CREATE FOREIGN TABLE counter (k int OPTIONS (column ':key', encoding 'binary') NOT NULL, n int)
	SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')});

sub rows
{
	my ($sql) = @_;
	return join '; ', map { join ',', map { $_ // 'NULL' } @$_ } @{ $db->selectall_arrayref($sql) };
}

# ---- the library ----

my $upsert = 'INSERT INTO counter VALUES (0, 1) ON CONFLICT (k) DO UPDATE SET n = counter.n + 1';

# Returns the SQLSTATE of a statement in a new session, which has not used a foreign table yet.
sub fresh
{
	my ($sql) = @_;
	my $new = $t->connect;
	my $state = state_of($new, $sql);
	$new->disconnect;
	return $state;
}

# Returns the notices of htable_check_table, except those on what older releases of HBase lack.
sub told
{
	my $new = $t->connect;
	my $said = '';
	local $SIG{__WARN__} = sub { $said .= join '', grep { !/before HBase|one by one/ } @_ };
	$new->{PrintWarn} = 1;
	$new->do(q{SELECT htable_check_table('counter')});
	$new->disconnect;
	return $said;
}

is(fresh($upsert), '', 'an upsert may be the first statement of a session');
is(told(), '', '... and htable_check_table has no objection');

# ---- sessions ----

# Runs the statements in many sessions by pgbench, and returns how many transactions have succeeded.
sub count_up
{
	my ($isolation, @sql) = @_;
	my $script = File::Temp->new;
	print $script map { "$_\n" } @sql;
	close $script or die "$!\n";
	local $ENV{PGOPTIONS} = "-c default_transaction_isolation=$isolation";
	my $said = `pgbench -n -c $clients -j 2 -t $transactions --max-tries 1000 -f $script $db->{pg_db} 2>&1`;
	my ($done) = $said =~ /actually processed: (\d+)/ or diag($said);
	return $done // -1;
}

for my $isolation ('read\\ committed', 'repeatable\\ read')
{
	$db->do('DELETE FROM counter');
	my $done = count_up($isolation, '\set a random(1, 10)', '\set b random(1, 10)', 'BEGIN;',
		(map { "INSERT INTO counter VALUES (:$_, 1) ON CONFLICT (k) DO UPDATE SET n = counter.n + EXCLUDED.n;" }
			qw(a b)), 'COMMIT;');
	is($done, $clients * $transactions, "$clients sessions that count up ten keys all come to an end ($isolation)");
	is(rows('SELECT sum(n) FROM counter'), 2 * $done, '... and each has counted once');
}

# ---- what later versions have ----

$db->do('DELETE FROM counter');
SKIP:
{
	skip 'MERGE takes views from PostgreSQL 17 on', 5 if $version < 170000;
	my $merge = 'USING (VALUES (1, 5), (2, 6)) AS s (k, n) ON t.k = s.k WHEN MATCHED THEN UPDATE SET n = t.n + s.n'
		. ' WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.n)';
	$db->do('CREATE VIEW v AS SELECT k, n FROM counter');
	$db->do("MERGE INTO v AS t $merge") for 1, 2;
	is(rows('SELECT * FROM counter'), '1,10; 2,12', 'MERGE into a view');
	is(rows("MERGE INTO v AS t $merge RETURNING s.n, t.*"), '5,1,15; 6,2,18', '... returns rows of both sides');
	is(state_of($db, "MERGE INTO v AS t $merge RETURNING merge_action()"), '0A000', '... but not what was done');
	$db->do('CREATE VIEW few AS SELECT k, n FROM counter WHERE n < 100');
	is(state_of($db, "MERGE INTO few AS t $merge"), '0A000', '... nor into a view that hides rows');
	$db->do(q{CREATE FUNCTION instead() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
		CASE TG_OP WHEN 'INSERT' THEN INSERT INTO counter VALUES (NEW.*);
		WHEN 'UPDATE' THEN UPDATE counter SET n = NEW.n WHERE k = OLD.k;
		ELSE DELETE FROM counter WHERE k = OLD.k; RETURN OLD; END CASE; RETURN NEW; END $$});
	$db->do('CREATE TRIGGER instead INSTEAD OF INSERT OR UPDATE OR DELETE ON few FOR EACH ROW'
		. ' EXECUTE FUNCTION instead()');
	$db->do('MERGE INTO few AS t USING (VALUES (1, 1), (3, 3)) AS s (k, n) ON t.k = s.k'
		. ' WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (s.k, s.n)');
	is(rows('SELECT * FROM counter'), '2,18; 3,3', 'triggers of a view do what a MERGE says, whatever it is');
}
SKIP:
{
	skip 'RETURNING knows the old row from PostgreSQL 18 on', 2 if $version < 180000;
	is(state_of($db, "$upsert RETURNING old.n"), '0A000', 'RETURNING does not show what a row was before an upsert');
	is(state_of($db, "$upsert RETURNING new.n"), '', '... but what it is');
}

$db->disconnect;
$t->finish;
done_testing();
