# other_columns.pl - writers of other columns never make a COMMIT fail, and writers of the same ones cost an UPDATE
# little.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(release_is_before);
use HTableUtils qw(outcome);
use Test::More;

plan skip_all => 'guards need HBase 2.3' if release_is_before('2.3');

my $t = HTableTest->begin('other_columns');
my ($db, $other) = map { $t->connect } 1, 2;
my $gate = HTableGate->for_sandbox;
my ($key, $time) = (q{k text OPTIONS (column ':key') COLLATE "C"}, q{at bigint OPTIONS (column ':timestamp')});
my $case = 0;
$t->make_server($db, 'gated', hosts => $gate->hosts);
$gate->watch(qw(ExecService Multi Mutate Get));

# Runs SQL, in which "@" is the key of a new row, and "#" that of a row in another region.  Before each attempt to write
# row "@", another session runs $beside.  Returns the SQLSTATE, the number of attempts, and both rows.
sub disturbed
{
	my ($sql, $beside, $most) = @_;
	my ($hot, $cold, $attempts) = ('z' . ++$case . '.', "a$case.", 0);
	$other->do("INSERT INTO seen (k, n, a, m)"
		. " VALUES ('$hot', 1, 'old', '{\"m1\": \"old\"}'), ('$cold', 1, 'old', NULL)");
	my ($state) = $gate->run($db, $sql =~ s/@/$hot/gr =~ s/#/$cold/gr, sub {
		return if index($_[3], $hot) < 0 || $_[3] !~ /Comparator|FirstKey/ || ++$attempts > ($most // $attempts);
		$other->do($beside =~ s/@/$hot/gr);
		return;
	});
	return ($state, $attempts, outcome($other, "SELECT n, a, b, m FROM seen WHERE k IN ('$hot', '$cold')"), $hot);
}

sub versions
{
	my ($row, $column) = @_;
	return outcome($other, "SELECT $column FROM history WHERE k = '$row' AND $column IS NOT NULL");
}

for my $kind (qw(plain atomic))
{
	my $table = $t->table($kind);
	my $options = "table_name '$table', family 'cf'";
	my $columns = "$key, n int, a text, b text, m jsonb OPTIONS (column 'cf:m*')";
	$t->htool("create\t$table\tcf,VERSIONS=100\tm",
		$kind eq 'atomic' ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	$db->do("CREATE FOREIGN TABLE $_->[0] ($_->[1]) SERVER $_->[2] OPTIONS ($options, $_->[3])") for
		[ 't', "$columns, $time", 'gated', "row_marker 'cf:_', write_mode 'transaction'" ],
		[ 'through', "$columns, $time", 'gated', "row_marker 'cf:_', write_mode 'through'" ],
		[ 'seen', $columns, 'hbase', "row_marker 'cf:_'" ],
		[ 'stream', "$key, $time, other text, m9 text, n int, a text", 'hbase',
			"row_marker 'cf:_', insert_mode 'upsert', write_mode 'through'" ],
		[ 'history', "$key, $time, n int, a text, b text", 'hbase', "shape 'versions'" ];

	my $neighbor = q{SELECT pg_sleep(0.002); INSERT INTO stream (k, other) VALUES ('@', random())};
	my ($first, $map) = (q{UPDATE t SET n = n - 1 WHERE k = '#'}, '{"m1": "old"}');
	for ([ q{UPDATE t SET n = n + 1 WHERE k = '@'}, 1, "2,old,NULL,$map" ],
		[ q{UPDATE t SET a = 'new' WHERE k = '@' RETURNING at}, 1, "1,new,NULL,$map" ],
		[ q{UPDATE t SET a = NULL WHERE k = '@'}, 1, "1,NULL,NULL,$map" ],
		[ q{INSERT INTO t (k, a, b) VALUES ('@', 'new', NULL)}
			. q{ ON CONFLICT (k) DO UPDATE SET a = EXCLUDED.a, b = EXCLUDED.b}, 1, "1,new,NULL,$map" ],
		[ q{UPDATE t SET b = 'new' WHERE k = '@'}, 9, "1,old,new,$map" ],
		[ q{UPDATE t SET b = 'new' WHERE k = '@' RETURNING at}, 9, "1,old,new,$map" ],
		[ q{UPDATE t SET m = '{"m2": "new"}' WHERE k = '@'}, 9, '1,old,NULL,{"m2": "new"}' ],
		[ q{DELETE FROM t WHERE k = '@'}, 9 ],
		[ q{DELETE FROM t WHERE k = '@' RETURNING m}, 9 ],
		[ q{DELETE FROM t WHERE k = '@'; INSERT INTO t (k, n) VALUES ('@', 5)}, 9, '5,NULL,NULL,NULL' ])
	{
		my ($sql, $most_attempts, $row) = @$_;
		my ($state, $attempts, $rows, $hot) = disturbed("$first; $sql", $neighbor);
		is($state . $rows =~ s/\{\}/NULL/gr, join('; ', '0,old,NULL,NULL', $row // ()),
			"$kind table: a writer of another column does not fail $sql");
		ok($attempts >= 1 && $attempts <= $most_attempts, "... which takes at most $most_attempts attempts")
			or diag $attempts;
		is(versions($hot, 'b'), 'new', '... and stores its value once') if $sql =~ /SET b/;
	}

	# COMMIT writes a row with the origin of its last lock, which must know the row marker, too.
	$db->do("CREATE FOREIGN TABLE narrow ($key, n int, a text, $time) SERVER gated"
		. " OPTIONS ($options, row_marker 'cf:_', write_mode 'transaction')");
	$gate->watch(qw(ExecService Multi Mutate));
	for my $strength ('UPDATE', 'KEY SHARE')
	{
		my $sql = "UPDATE narrow SET a = NULL WHERE k = '\@'; SELECT FROM narrow WHERE k = '\@' FOR $strength";
		my ($state, $attempts) = disturbed($sql, $neighbor);
		is("$state $attempts", ' 1', "$kind table: FOR $strength after UPDATE costs COMMIT no further attempt");
	}
	$gate->watch(qw(ExecService Multi Mutate Get));

	# The other session rewrites a value before each attempt of COMMIT.  At the ninth, when COMMIT's condition no longer
	# tests timestamps, it also adds a column to the map m.
	for my $sql (q{UPDATE t SET k = k || '+' WHERE k = '@'}, q[DELETE FROM t WHERE k = '@' AND m <> '{}'])
	{
		$other->do('CREATE TEMP SEQUENCE attempt');
		my ($state, undef, $rows) = disturbed($sql, q{SELECT pg_sleep(0.002); INSERT INTO stream (k, n) VALUES ('@', 1);
			INSERT INTO stream (k, m9) SELECT '@', 'theirs' WHERE nextval('attempt') = 9});
		like("$state $rows", qr/^4000[13] .*"m9": "theirs"/, "$kind table: a new column is never lost by $sql");
		$other->do('DROP SEQUENCE attempt');
	}
	is((disturbed("$first; UPDATE t SET n = n + 1 WHERE k = '\@'", q{INSERT INTO stream (k, n) VALUES ('@', 7)}))[0],
		'40003', "$kind table: a writer of a column that was read is still a conflict");

	# $rival imitates a writer that has read the row at the same time, and writes just above the row's newest timestamp.
	my $rival = q{INSERT INTO stream (k, at, n, a) SELECT k, max(at) + %d, 7, 'theirs' FROM history}
		. q{ WHERE k = '@' GROUP BY k};
	for my $set ('n = 5', "n = 5, a = 'mine'", "a = 'mine' WHERE k = '\@' RETURNING at --")
	{
		my ($state, $attempts, $rows, $hot) = disturbed("UPDATE through SET $set WHERE k = '\@'", sprintf $rival, 1);
		like("$state $attempts $rows", $set =~ /n = / ? qr/^ [12] .*5,/ : qr/^ 1 /,
			"$kind table: a concurrent write neither fails nor delays SET $set") ;
		is(scalar(() = versions($hot, $set =~ /n = / ? 'n' : 'a') =~ /5|mine/g), 1, '... which stores its value once');
	}
	like(join(' ', disturbed(q{UPDATE through SET n = 5, a = 'mine' WHERE k = '@'}, sprintf($rival, 60_000), 1)),
		qr/^ 2 .*5,mine/, "$kind table: a concurrent write that would hide an UPDATE still makes it try again");
	$db->do('DROP FOREIGN TABLE t, narrow, through, seen, stream, history');
}

$_->disconnect for $db, $other;
$t->finish;
done_testing();
