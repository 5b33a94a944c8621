# counter_upserts.pl - in mode through, an upsert adds to a counter as on a local table, or is refused with the reason.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(put release_is_before);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('counter_upserts');
my $db = $t->connect;
my $hbase = $t->table('all');
$t->htool("create\t$hbase\tc;d,TTL=3600;r");

my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $table = "SERVER hbase OPTIONS (table_name '$hbase', write_mode 'through', encoding 'binary'";
my $value = q{q text OPTIONS (column ':qualifier'), n bigint OPTIONS (column ':value')};
$db->do(<<~"END");
	CREATE FOREIGN TABLE daily ($key, $value) $table, family 'd', shape 'cells');
	CREATE FOREIGN TABLE versioned ($key, $value) $table, family 'd', shape 'cells', max_versions '2');
	CREATE FOREIGN TABLE anywhere ($key, f text OPTIONS (column ':family'), $value) $table, shape 'cells');
	CREATE FOREIGN TABLE page ($key, n bigint, m bigint, title text, small int) $table, family 'r');
	CREATE FOREIGN TABLE marked ($key, n bigint NOT NULL) $table, family 'c', row_marker 'c:_');
	CREATE FOREIGN TABLE checked ($key, n bigint NOT NULL CHECK (n < 5)) $table, family 'c');
	CREATE FOREIGN TABLE stamped ($key, $value, at bigint OPTIONS (column ':timestamp'))
		$table, shape 'cells', family 'd');
	CREATE VIEW positive AS SELECT * FROM daily WHERE n > 0 WITH CHECK OPTION;
	SET client_min_messages = error
	END

sub daily
{
	my ($rows, $rest) = @_;
	return "INSERT INTO daily $rows ON CONFLICT (k, q) DO UPDATE SET n = daily.n + EXCLUDED.n " . ($rest // '');
}

sub page
{
	my ($row, $set) = @_;
	return "INSERT INTO page (k, n) VALUES ($row) ON CONFLICT (k) DO UPDATE SET $set";
}

for my $switch (qw(on off))
{
	my $k = "'$switch'";
	my $add = sub { outcome($db, daily("VALUES ($k, '$_[0]', $_[1])", 'RETURNING n')) };
	$db->do("SET htable_fdw.enable_increment = $switch");
	is(join(' ', map { $add->('a', $_) } 2, 3, -9, 0, 4), '2 5 -4 -4 0', "$switch: a counter is created and added to");
	is(outcome($db, daily("SELECT $k, i, i FROM generate_series(1, 2500) i")), 2500, 'a row takes many') for 1, 2;
	is(outcome($db, "SELECT count(*), sum(n) FROM daily WHERE k = $k"), '2501,6252500', '... which count once each');
	is(outcome($db, daily("SELECT k, q, n FROM daily WHERE k = $k AND q = '7'")) . ' ' . $add->(7, 0), '1 28',
		'the statement may read the table');
	is(join(' ', map { $add->('big', $_) } 9223372036854775806, 2, 1), '9223372036854775806 SQLSTATE 22003 '
		. '9223372036854775807', 'an overflow is an error, and changes nothing');
	is(outcome($db, daily("VALUES ($k, 'beside', 1), ($k, 'big', 1)"))
		. outcome($db, "SELECT n FROM daily WHERE k = $k AND q = 'beside'"), 'SQLSTATE 22003', '... nor creates one');
	is(outcome($db, daily("VALUES ($k, 'x', 1), ($k, 'y', 1), ($k, 'x', 1)")) . ' ' . $add->('x', 0),
		'SQLSTATE 21000 0', 'so is a counter that is named twice');

	$t->htool(put($hbase, $switch, 'd', 'ahead', "\0" x 8, (time + 3600) * 1000),
		put($hbase, $switch, 'd', 'short', 'x'));
	is($add->('ahead', 5), 5, 'a counter may be ahead of the clock');
	$db->do("DELETE FROM daily WHERE k = $k AND q = 'ahead'");
	is(join(' ', map { $add->('ahead', 1) } 1, 2), '1 2', '... and its delete marker hides no later increment');
	$t->htool(put($hbase, $switch, 'd', 'expired', "\1" x 8, (time - 7200) * 1000));
	is($add->('expired', 1), 1, 'an expired counter begins again');
	like($add->('short', 1), qr/^SQLSTATE/, 'a cell of another length is an error');
	$t->htool("delete\t$hbase\t$switch\td\tshort\t-");

	$db->do("INSERT INTO page (k, title) VALUES ($k, 'kept')");
	$db->do(page("$k, 1", $_)) for 'n = coalesce(page.n, 0) + 1', 'n = EXCLUDED.n + coalesce(page.n, 0)';
	$db->do(page("'new $switch', -1", 'n = coalesce(page.n, 0) - 1'));
	is(outcome($db, "SELECT n, title FROM page WHERE k LIKE '%$switch'"), '-1,NULL; 2,kept',
		'a declared column is created in a new row, and in one that lacks it');
	$db->do("INSERT INTO marked VALUES ($k, 4) ON CONFLICT (k) DO UPDATE SET n = marked.n + 4") for 1, 2;
	is(outcome($db, "SELECT q FROM anywhere WHERE k = $k AND f = 'c'")
		. outcome($db, "SELECT n FROM marked WHERE k = $k"), '_; n8', 'a new row gets its marker');
	is(outcome($db, "INSERT INTO anywhere VALUES ($k, 'c', 'n', 1), ($k, 'r', 'n', 1) ON CONFLICT (k, f, q)"
		. ' DO UPDATE SET n = anywhere.n + EXCLUDED.n RETURNING f, n'), 'c,9; r,3', 'the family may be a column');
}
$db->do('RESET htable_fdw.enable_increment');
is(rpcs_of($db, daily(q{VALUES ('on', 'a', 1)}), enough => 1), 1, 'an existing counter takes one RPC')
	unless release_is_before('2.4');

my $sum = 'coalesce(page.n, 0) + EXCLUDED.n';
my $cell = q{VALUES ('z', 'a', 1) ON CONFLICT (k, q) DO};
for ([ page(q{'z', 1}, 'n = page.n + 1'), qr/coalesce/ ],
	[ page(q{'z', 0}, 'n = coalesce(page.n, 0) + 1'), qr/must add the inserted value/ ],
	[ page(q{'z', NULL}, "n = $sum"), qr/must not be NULL|no value/ ],
	[ page(q{'z', 1}, "n = $sum, m = 1"), qr/only add to one column/ ],
	[ page(q{'z', 1}, 'n = coalesce(page.n, 1) + 1'), qr/only add to one column/ ],
	[ page(q{'z', 1}, 'n = coalesce(page.n, 0) + page.m'), qr/only add to one column/ ],
	[ page(q{'z', 1}, 'small = coalesce(page.small, 0) + 1'), qr/only add|not a bigint/ ],
	[ page(q{'z', 1}, "n = $sum WHERE page.n < 5"), qr/WHERE clause/ ],
	[ page(q{'z', 1}, "n = $sum RETURNING title"), qr/"title" is inserted or returned/ ],
	[ "INSERT INTO page VALUES ('z', 1, 1) ON CONFLICT (k) DO UPDATE SET n = $sum", qr/"m" is inserted/ ],
	[ q{INSERT INTO checked VALUES ('z', 1) ON CONFLICT (k) DO UPDATE SET n = checked.n + 1}, qr/CHECK constraint/ ],
	[ "INSERT INTO positive $cell UPDATE SET n = positive.n + 1", qr/check option/ ],
	[ "INSERT INTO daily $cell UPDATE SET n = daily.n * 2", qr/only add to one column/ ],
	[ "INSERT INTO versioned $cell UPDATE SET n = versioned.n + EXCLUDED.n", qr/max_versions '1'/ ],
	[ "INSERT INTO stamped $cell NOTHING", qr/no unique or exclusion constraint/ ],
	[ "INSERT INTO stamped $cell UPDATE SET n = stamped.n + 1", qr/no unique or exclusion constraint/ ],
	[ q{INSERT INTO daily VALUES ('z', 'a', 1) ON CONFLICT (k) DO UPDATE SET n = 1}, qr/ON CONFLICT \(k, q\)/ ],
	[ 'SET LOCAL htable_fdw.write_mode = transaction; ' . daily(q{VALUES ('z', 'a', 1)}), qr/not "through"/ ])
{
	like(HTableTest::messages_of($db, $_->[0]), $_->[1], "refused: $_->[0]");
}
is(outcome($db, q{SELECT q FROM anywhere WHERE k = 'z'}), '', '... and none of these has written');

$t->finish;
done_testing();
