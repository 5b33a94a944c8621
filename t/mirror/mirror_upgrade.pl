# mirror_upgrade.pl - mirrors in the tables of version 1.2 go on before and after ALTER EXTENSION
# UPDATE, without a comparison.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('mirror_upgrade', bare => 1);
my $pg = HTableNode->new('upgraded');
my $table = $t->table('rows');
$t->htool("create\t$table\ta,REPLICATION_SCOPE=1", map { put($table, $_, 'a', 'v', "v$_") } qw(1 2 003 004));
$pg->run('DROP EXTENSION htable_fdw', "CREATE EXTENSION htable_fdw VERSION '1.2'");
$t->make_server($pg->db, 'hbase');
$pg->run("CREATE FOREIGN TABLE f (k int OPTIONS (column ':key'), v text)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a')",
	'CREATE TABLE l (k int PRIMARY KEY, v text UNIQUE CHECK (v <> \'bad\'), path text)',
	q{CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.path := current_setting('search_path');}
		. q{ RETURN NEW; END$$},
	'CREATE TRIGGER fill BEFORE INSERT ON l FOR EACH ROW EXECUTE FUNCTION fill()', "SELECT htable_mirror('f', 'l')",
	'ALTER DATABASE upgraded SET search_path = pg_catalog, public',
	'CREATE VIEW watching AS SELECT * FROM htable_mirrors');
my $identity = $pg->mirror('l', "peer || ' ' || last_comparison");
my $row = 10;
$pg->stop;
$pg->start;

sub check_following
{
	my ($when, $spelled) = @_;
	$row++;
	$t->htool("delete\t$table\t$spelled\t-\t-\t-", put($table, $row, 'a', 'v', "v$row"));
	eventually(sub { $pg->value("SELECT count(*) FROM public.l WHERE k = $row") });
	is($pg->differences('public.f', 'public.l', 'k, v'), 0,
		"changes arrive $when the update, and a row in another spelling stays");
	is($pg->value("SELECT path FROM l WHERE k = $row"), '"$user", public', '... with the built-in search_path');
	$pg->run("UPDATE f SET v = CASE v WHEN 'v1' THEN 'v2' ELSE 'v1' END WHERE k IN (1, 2)");
	return ok($pg->follows('f', 'l', 'k, v'), '... and unique values are exchanged');
}

check_following('before', 3);
$t->htool(put($table, 5, 'a', 'v', 'bad'));
like($pg->awaited('l', 'last_error', qr/./), qr/^23514.*ALTER EXTENSION/s,
	'before the update a bad row stops the mirror, which tells the way out');
$pg->run('ALTER EXTENSION htable_fdw UPDATE');
is(eventually(sub { $pg->set_aside('l') }), '5 23514', 'after it the row is set aside');
$t->htool("delete\t$table\t5\t-\t-\t-");
check_following('after', 4);
$pg->run('DELETE FROM f WHERE k = 3');
ok($pg->arrives('f', 'l', 'k, v'), 'a session can wait for it');
is($pg->mirror('l', "peer || ' ' || last_comparison"), $identity,
	'all that took neither another peer nor a comparison');
unlike($pg->logged, qr/compared with HBase/, '... not even of a range');
is($pg->value('SELECT count(*) FROM watching'), 1, "a user's view of htable_mirrors has outlived the update");

$t->finish;
done_testing();
