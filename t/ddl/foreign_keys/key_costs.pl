# key_costs.pl - with a foreign key on either side, a statement takes at most twice the RPCs plus ten, and twice the
# bytes.  On a packed table it takes no more RPCs than on one of cells.
#
# The statements are the forms of footprints.txt that a table with keys can have, on 1000 rows with large values.
# Their COMMIT counts too.  The other table of each key is local, so all RPCs concern the measured table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(least_of rpcs_so_far);
use HTableTest;
use HTableUtils qw(outcome);
use List::Util qw(max);
use Test::More;

use constant {
	ROWS => 1000,
	MORE_RPCS => 10,
	MORE_BYTES => 1000,    # For a statement that receives next to nothing without a key.
};

my $t = HTableTest->begin('key_costs');
my $db = $t->connect;
my @tables = qw(plain referring referenced packed);
my $all = 'FROM generate_series(1, ' . ROWS . ') g';
$db->do('CREATE TABLE feed (id int PRIMARY KEY); INSERT INTO feed VALUES (1), (2)');
for my $table (@tables)
{
	$t->make_server($db, $table, move_layout => $table eq 'packed' ? 'packed' : 'cells');
	$db->do("CREATE TABLE $table (k int PRIMARY KEY, v text, w text, n bigint, feed int, body text);"
		. " INSERT INTO $table SELECT g, 'v', 'w', 1, 1, repeat(md5(g::text), 125) $all; ANALYZE $table;"
		. " SELECT htable_move('$table', '$table', '" . $t->table("$table$$") . q{')});
}
$db->do('ALTER TABLE referring ADD FOREIGN KEY (feed) REFERENCES feed;'
	. ' CREATE TABLE link (k int REFERENCES referenced ON DELETE CASCADE ON UPDATE CASCADE)');

# Each form leaves the rows 1 to 1000, or has a second statement that restores them.  The last form has a third,
# which does so only for a repetition.  @ is the table.
my $columns = '@ (k, v, feed)';
my ($old, $new) = ('k BETWEEN 1 AND 1000', 'k > 1000');
my $listed = "k = ANY (ARRAY(SELECT g $all))";
my $set = 'ON CONFLICT (k) DO UPDATE SET';
my $remove = "DELETE FROM @ WHERE $new";
my $refill = "INSERT INTO @ SELECT g, 'v', 'w', 1, 1, repeat(md5(g::text), 125) $all ON CONFLICT DO NOTHING";
my @forms = (
	[ 'INSERT', "INSERT INTO $columns VALUES (1001, '1', 1)", $remove ],
	[ 'INSERT in a block', "BEGIN; INSERT INTO $columns SELECT g + 1000, '1', 1 $all; COMMIT", $remove ],
	[ 'INSERT of several rows', "INSERT INTO $columns SELECT g + 1000, '1', 1 $all", $remove ],
	[ 'INSERT with RETURNING', "INSERT INTO $columns SELECT g + 1000, '1', 1 $all RETURNING k", $remove ],
	[ 'DO NOTHING', "INSERT INTO $columns SELECT g + 500, '1', 1 $all ON CONFLICT DO NOTHING", $remove ],
	[ 'COPY', "COPY $columns FROM PROGRAM 'seq -f %g,1,1 1001 2000' CSV", $remove ],
	[ 'blind DO UPDATE', "INSERT INTO $columns SELECT g + 500, '1', 2 $all $set v = excluded.v, feed = excluded.feed",
		$remove ],
	[ 'blind DO UPDATE with NULL', "INSERT INTO @ (k, w) SELECT g, NULL $all $set w = excluded.w" ],
	[ 'blind DO UPDATE of all small columns', "INSERT INTO @ SELECT g, 'v', 'w', 1, 1 $all $set v = excluded.v,"
		. ' w = excluded.w, n = excluded.n, feed = excluded.feed' ],
	[ 'DO UPDATE that reads', "INSERT INTO $columns SELECT g + 500, '1', 1 $all $set v = left(@.v || excluded.v, 3)",
		$remove ],
	[ 'UPDATE by scan', "UPDATE @ SET v = left(v || '1', 3) WHERE $old" ],
	[ 'UPDATE that compares two cells', "UPDATE @ SET w = v || n WHERE $old" ],
	[ 'UPDATE by key, computed', q{UPDATE @ SET v = v || '1' WHERE k = 7} ],
	[ 'UPDATE by key, given', q{UPDATE @ SET v = '1' WHERE k = 8} ],
	[ 'UPDATE by key, two columns', q{UPDATE @ SET v = '1', w = '2' WHERE k = 9} ],
	[ 'UPDATE by keys', "UPDATE @ SET v = '2' WHERE $listed" ],
	[ 'UPDATE by key and predicate', q{UPDATE @ SET v = '1' WHERE k = 10 AND n = 1} ],
	[ 'UPDATE of a missing row', q{UPDATE @ SET v = '1' WHERE k = 0} ],
	[ 'UPDATE to NULL by key', 'UPDATE @ SET v = NULL WHERE k = 11' ],
	[ 'UPDATE to NULL by scan', "UPDATE @ SET w = NULL WHERE $old" ],
	[ 'UPDATE of a missing cell by scan', "UPDATE @ SET w = n WHERE $old" ],
	[ 'UPDATE of the reference', "UPDATE @ SET feed = 3 - feed WHERE $old" ],
	[ 'UPDATE of the key', "UPDATE @ SET k = k + 1000 WHERE $old", "UPDATE @ SET k = k - 1000 WHERE $new" ],
	[ 'increment', 'UPDATE @ SET n = n + 1 WHERE k = 12' ],
	[ 'increment of several rows', "UPDATE @ SET n = n + 1 WHERE $listed" ],
	[ 'INSERT that reads its table', "INSERT INTO $columns SELECT k + 1000, v, 1 FROM @ WHERE $old", $remove ],
	[ 'upsert that reads its table', "INSERT INTO $columns SELECT k, w, 1 FROM @ WHERE $old $set v = excluded.v" ],
	[ 'UPDATE that reads its table', "UPDATE @ SET v = (SELECT w FROM @ WHERE k = 1) WHERE $old" ],
	[ 'DELETE by key', 'DELETE FROM @ WHERE k = 13', $refill ],
	[ 'DELETE of a missing row', 'DELETE FROM @ WHERE k = 0' ],
	[ 'DELETE by keys', "DELETE FROM @ WHERE $listed", $refill ],
	[ 'DELETE by scan', "DELETE FROM @ WHERE $old AND v = 'v'", $refill ],
	[ 'DELETE that reads its table', "DELETE FROM @ WHERE $old AND v = (SELECT v FROM @ WHERE k = 1)", $refill ],
	[ 'DELETE and INSERT in one statement',
		"WITH gone AS (DELETE FROM @ WHERE $old RETURNING k, v) INSERT INTO $columns SELECT k + 1000, v, 1 FROM gone",
		undef, "$remove; $refill" ],
);

# The forms that may receive more, with the permitted multiple of the bytes without a key.
my %bytes_factor = (
	# The key checks a reference only if it changes, so the upsert must read the rows.
	'blind DO UPDATE, referring' => 3, 'blind DO UPDATE of all small columns, referring' => 3.5,
);

# The forms that may take more RPCs on a packed table, with their number.
my %more_packed_rpcs = (
	# The cell is written whole, so an upsert of some columns must read the others.
	'blind DO UPDATE' => 4, 'blind DO UPDATE with NULL' => 4,
);

# Returns the RPCs and the received bytes.
sub cost_of
{
	my ($sql) = @_;
	my $received = 'SELECT sum(bytes_received) FROM htable_get_connections()';
	my @before = (rpcs_so_far($db), outcome($db, $received));
	$db->do($_) for split /; /, $sql;
	return (rpcs_so_far($db) - $before[0], outcome($db, $received) - $before[1]);
}

# Runs a form on a table, and returns its cost.
sub run_form
{
	my ($table, $run, @statements) = @_;
	my ($sql, $restore, $reset) = map { $_ && s/@/$table/gr } @statements;
	$db->do($reset) if $reset && $run > 1;
	my @cost = cost_of($sql);
	$db->do($restore) if $restore;
	return @cost;
}

# The first statements also locate the regions.
$db->do("UPDATE $_ SET n = 1 WHERE k IN (1, 2)") for @tables;
for my $form (@forms)
{
	my ($name, @statements) = @$form;
	my %best;

	# Each deletion of a row makes later statements dearer, so a form is repeated on all tables or on none.
	least_of(sub {
		my ($run) = @_;
		my @plain = run_form('plain', $run, @statements);
		note "$name without a key: $plain[0] RPCs, $plain[1] bytes";
		for my $table (grep { $_ ne 'plain' } @tables)
		{
			my ($rpcs, $bytes) = run_form($table, $run, @statements);

			# A statement of many rows may be the one that renews a cached answer of the master.
			my $limit = $table eq 'packed' ? $plain[0] + ($plain[0] > 4) + ($more_packed_rpcs{$name} // 0)
				: 2 * $plain[0] + MORE_RPCS;
			$best{$table} = { rpcs => $rpcs, excess => $rpcs - $limit, bytes => $bytes, plain_bytes => $plain[1] }
				if !$best{$table} || $best{$table}{excess} > max(0, $rpcs - $limit);
		}
		return max map { $_->{excess} } values %best;
	}, enough => 0);
	for my $table (qw(referring referenced))
	{
		my ($rpcs, $excess, $bytes, $plain_bytes) = @{ $best{$table} }{qw(rpcs excess bytes plain_bytes)};
		my $most_bytes = ($bytes_factor{"$name, $table"} // 2) * $plain_bytes + MORE_BYTES;
		ok($excess <= 0 && $bytes <= $most_bytes, "$name, $table: $rpcs RPCs, $bytes bytes");
	}
	cmp_ok($best{packed}{excess}, '<=', 0, "$name takes no more RPCs if packed");
}

# A check of new references fetches no value of 4000 bytes, whether it finds its rows by the row key or by an index.
$db->do($_) for q{UPDATE referenced SET w = k, body = repeat(md5(k::text), 125)},
	'CREATE UNIQUE INDEX ON referenced (w)', 'ALTER TABLE link ADD w text REFERENCES referenced (w)';
for my $column (qw(k w))
{
	cmp_ok((cost_of("INSERT INTO link ($column) SELECT g + 1000 $all"))[1], '<', 1000 * ROWS, "references to $column");
	cmp_ok((cost_of("INSERT INTO link ($column) VALUES (1001)"))[1], '<', 2000, '... and a single one');
}
done_testing();
