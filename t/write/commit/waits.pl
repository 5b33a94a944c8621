# waits.pl - ordinary statements and COMMITs wait for HBase no more often than they must, in both layouts.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(create_extension now_ms release_is_before);
use HTableUtils qw(outcome);
use HTableWaits;
use Test::More;

use constant { MANY_TABLES => 16, RUNS => 2, LONGEST_RESEND_MS => 4000 };

plan skip_all => 'the numbers are those of region servers that test filters' if release_is_before('2.4');
my $t = HTableTest->begin('waits', bare => 1);
my $db = $t->connect;
my $meter = HTableWaits->for_sandbox;
create_extension($db);
$db->do('SET client_min_messages = warning');
$t->make_server($db, 'hbase', move_layout => 'cells');

for my $layout (qw(cells packed))
{
	$db->do("ALTER SERVER hbase OPTIONS (SET move_layout '$layout'); CREATE SCHEMA $layout;"
		. " SET search_path = $layout, public;"
		. ' CREATE TABLE book (id int PRIMARY KEY, year int, sold int, title text); CREATE INDEX ON book (year);'
		. q{ INSERT INTO book SELECT i, i, 0, 'title' FROM generate_series(1, 300) i; ANALYZE book});
	$db->do("SELECT htable_move('book', 'hbase', '@{[ $t->table($layout) ]}')");
}

my @many = map {"t$_"} 1 .. MANY_TABLES;
$t->htool(map { "create\t" . $t->table($_) . "\tcf" } @many);
$t->htool("load\t" . $t->table($_) . "\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint") for qw(t2 t3);
$db->do('SET search_path = public');
$db->do("CREATE FOREIGN TABLE $_ (id int, n int, m int) SERVER hbase OPTIONS (table_name '@{[ $t->table($_) ]}',"
	. q{ family 'cf', key 'id', row_marker 'cf:_', encoding 'postgres', write_mode 'transaction', exclusive 'on'}
	. ($_ eq 't4' ? q{, salt_buckets '4'} : '') . "); INSERT INTO $_ SELECT i, 0, 0 FROM generate_series(1, 300) i")
	for @many;
$db->do("CREATE INDEX ON $_ (m)") for qw(t5 t6 t7);
$db->do("ALTER SERVER hbase OPTIONS (hosts '@{[ $meter->hosts ]}')");

my $number = 0;

# In the statements, # is a new key in each run.  Returns the waits of $sql, in the run with the fewest.
sub waits_of
{
	my ($before, $sql, $after) = @_;
	my @fewest;
	for my $run (1 .. RUNS)
	{
		$number++;
		my (undef, $waits) = map { [ $_ ? $meter->waits($db, s/#/$number/gr) : () ] } $before, $sql, $after;
		@fewest = @$waits if $run == 1 || @$waits <= @fewest;
	}
	return @fewest;
}
sub waits { my @sql = @_; return scalar(() = waits_of(@sql)) }

sub with_switch_off
{
	my ($switch, @sql) = @_;
	$db->do("SET htable_fdw.enable_$switch = off");
	my $waits = waits(@sql);
	$db->do("RESET htable_fdw.enable_$switch");
	return $waits;
}

sub query
{
	my ($sql) = @_;
	$meter->waits($db, "DROP TABLE IF EXISTS result; CREATE TEMP TABLE result AS $sql" =~ s/#/$number/gr);
	return outcome($db, 'TABLE result');
}

# ---- unchanged entries, and the transaction's own rows ----

my $sell = 'UPDATE book SET sold = sold + 1 WHERE id = #';
for my $layout (qw(cells packed))
{
	$db->do("SET search_path = $layout, public");

	# The statement reads the row, and COMMIT looks it up and writes it.
	is(waits('', $_), 3, "$layout: 3 waits for $_") for $sell,
		q{UPDATE book SET year = #, sold = sold + 1, title = 'saved' WHERE id = #},
		q{INSERT INTO book VALUES (#) ON CONFLICT (id) DO UPDATE SET sold = book.sold + 1};
	is(with_switch_off('unchanged_entries', '', 'UPDATE book SET year = year WHERE id = #'), 3,
		'... also if the lookup reads the indexed values');
	is(waits('', 'UPDATE book SET year = -year WHERE id = #'), 5, "$layout: a changed value moves its entry");
	is(query('SELECT id FROM book WHERE year IN (#, -#) AND year < 0'), $number, '... where the index finds it');
	is(waits('', 'DELETE FROM book WHERE id = #'), 4, "$layout: the probe of a DELETE goes with its lookup");

	for my $change ($sell, 'SELECT FROM book WHERE id = # FOR UPDATE')
	{
		is(waits("BEGIN; $change", 'SELECT * FROM book WHERE id = #', 'ROLLBACK'), 1,
			"$layout: one read after $change");
		is(waits("BEGIN; $change", 'SELECT * FROM book WHERE year = #', 'ROLLBACK'), 2, '... and two by an index');
	}
	is(with_switch_off('own_rows', "BEGIN; $sell", 'SELECT * FROM book WHERE id = #', 'ROLLBACK'), 2,
		'... unless turned off');
	is(waits('BEGIN; INSERT INTO book VALUES (-#)', 'SELECT * FROM book WHERE id = -#', 'ROLLBACK'), 0,
		"$layout: an inserted row is not read");

	# The canceled COMMIT stays committed, and the DELETE sends it first.
	$number++;
	$meter->waits($db, s/#/$number/gr) for 'BEGIN; SELECT FROM book WHERE id = # FOR UPDATE',
		q{UPDATE book SET title = 'late' WHERE id = #};
	my ($state) = $meter->run($db, 'COMMIT', sub { $_[3] =~ /late/ && kill(INT => $db->{pg_pid}) ? 'request' : undef });
	$meter->waits($db, "DELETE FROM book WHERE id = $number");
	$meter->deliver_lost_request;
	is("$state " . query('SELECT count(*) FROM book WHERE id = #'), ' 0',
		"$layout: a late UPDATE revives no row without its entry");

	# An index that is built in between has only the transaction's first value.
	$number++;
	$meter->waits($db, s/#/$number/gr) for 'ALTER SERVER hbase OPTIONS (DROP hosts)',
		'BEGIN; UPDATE book SET sold = sold + 1000 WHERE id = #; CREATE INDEX rebuilt ON book (sold);'
		. ' UPDATE book SET sold = sold - 1000 WHERE id = #; COMMIT';
	is(query(q{SELECT sum(bad) FROM htable_check_table('book')}), 0, "$layout: the indexes are complete");
	$db->do($_) for 'DROP INDEX rebuilt', "ALTER SERVER hbase OPTIONS (hosts '@{[ $meter->hosts ]}')";
}
$db->do('SET search_path = public');

my $listed = 'SELECT id - #, n FROM t4 WHERE id IN (#, # + 100) ORDER BY id';
for my $sql ('SELECT * FROM t4 WHERE id = #', $listed)
{
	is(waits('BEGIN; UPDATE t4 SET n = n + 1 WHERE id IN (#, # + 100)', $sql, 'ROLLBACK'), 1, "salted keys: $sql");
}
$meter->waits($db, "BEGIN; UPDATE t4 SET n = 7 WHERE id = $number + 100");
is(query($listed), '0,0; 100,7', 'a list of changed and unchanged rows gives both');
$meter->waits($db, 'ROLLBACK');

# ---- COMMIT ----

sub in_tables { my ($count, $sql) = @_; return join '; ', 'BEGIN', map { $sql =~ s/@/$_/gr } @many[ 0 .. $count - 1 ] }

my $add = 'UPDATE @ SET n = n + 1 WHERE id = #';
for ([ $add, 2 ], [ 'INSERT INTO @ VALUES (-#, 1, 1)', 3 ], [ 'DELETE FROM @ WHERE id = #', 3 ],
	[ 'UPDATE @ SET n = n + 1 WHERE id IN (#, # + 100)', 2 ], [ 'UPDATE @ SET m = m + 1 WHERE id = #', 4 ],
	[ 'INSERT INTO @ (id, n) VALUES (#, 5) ON CONFLICT (id) DO UPDATE SET n = excluded.n', 4 ])
{
	my ($sql, $most) = @$_;
	cmp_ok(waits(in_tables(MANY_TABLES, $sql), 'COMMIT'), '<=', $most, "16 tables, $most waits at COMMIT: $sql");
}

$number++;
$meter->waits($db, in_tables(MANY_TABLES, $add) =~ s/#/$number/gr);
my @sent;
$meter->run($db, 'COMMIT',
	sub { $_[3] =~ /\x02cf_/ && $_[3] !~ /may this be/ && push(@sent, now_ms()) == 1 ? 'request' : 0 });
cmp_ok($sent[-1] - $sent[0], '<', LONGEST_RESEND_MS, 'after a lost connection, the pauses of the tables do not add up');
cmp_ok(with_switch_off('commit_overlap', in_tables(3, $add), 'COMMIT'), '>=', 6, '... unless turned off');

my @waits = waits_of('', join '; ', in_tables(1, $add), 'SELECT n FROM t1 WHERE id = #',
	(map { $add =~ s/@/$_/r } qw(t2 t3)), 'INSERT INTO t8 VALUES (-#, 1)', 'COMMIT');
is(scalar @waits, 7, "pgbench's script waits seven times");
is(scalar(grep { /\x02cf_/ && !/may this be written/ } @{ $waits[-1] }), 4,
	'... and only the last time for its writes');

$db->do('ALTER SERVER hbase OPTIONS (DROP hosts)');
$db->do("DROP INDEX $_") for qw(cells.book_year_idx packed.book_year_idx t5_m_idx t6_m_idx t7_m_idx);
$db->disconnect;
$t->finish;
done_testing();
