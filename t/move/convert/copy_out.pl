# copy_out.pl - the manual's recipes copy a table out of HBase completely, and moves tell what they do and leave.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use Digest::MD5 qw(md5_hex);
use DBD::Pg qw(:async);
use HTableNode qw(eventually);
use HTableTest qw(how_many messages_of put wait_for);
use HTableUtils qw(text_of);
use Test::More;

my $ROWS = how_many('HTABLE_TEST_ROWS', 40_000, 1_000_000);

my $t = HTableTest->begin('copy_out', bare => 1);
my $pg = HTableNode->new('copy_out');
my %table = map { $_ => $t->table($_) } qw(person left moved large);
$t->htool(join("\t", 'create', $table{person}, 'd', map { sprintf 'p%07d', $_ * $ROWS / 4 } 1 .. 3),
	"fill\t$table{person}\td\t1000\t0\t$ROWS\tp%07d\tn/1\tc%97", "create\t$table{left}\td;e");
$t->make_server($pg->db, 'hbase');
$pg->run("CREATE FOREIGN TABLE person (id text OPTIONS (column ':key') COLLATE \"C\", n int, c int)"
	. " SERVER hbase OPTIONS (table_name '$table{person}', family 'd')");

my @blocks = text_of("$FindBin::RealBin/../../../docs/guide/leaving.md") =~ /```sql\n(.*?)```/sg;

# Returns the only block of the page that has this text.
sub recipe
{
	my ($text) = @_;
	my @found = grep { index($_, $text) >= 0 } @blocks;
	return @found == 1 ? $found[0] : die @found . " blocks have \"$text\"\n";
}

# Compares a local table with what the Java client reads.
sub equals_hbase
{
	my ($local, $what) = @_;
	my $cells = join '', map { join(' ', (split /\t/)[ 0, 2, 5 ]) . ';' } $t->htool("dump\t$table{person}");
	my $sql = "SELECT md5(string_agg(concat(id, ' c ', c, ';', id, ' n ', n, ';'), '' ORDER BY id)) FROM $local";
	return is($pg->value($sql), md5_hex($cells), $what);
}

# ---- by key ranges ----

# A trigger holds each session within a range, once some ranges are done.
$pg->run(recipe('CREATE PROCEDURE'), <<'SQL');
CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS
	'BEGIN PERFORM pg_advisory_xact_lock_shared(1) FROM copy_range HAVING count(copied) >= 10; RETURN NULL; END';
CREATE TRIGGER hold AFTER INSERT ON person_copy EXECUTE FUNCTION hold();
SELECT pg_advisory_lock(1)
SQL
my ($killed, $survivor) = map { $pg->session } 1, 2;
$_->do(recipe('CALL'), { pg_async => PG_ASYNC }) for $killed, $survivor;
eventually(sub { $pg->value('SELECT count(*) = 2 FROM pg_locks WHERE NOT granted') });
my ($done, $ranges) = $pg->db->selectrow_array(recipe('AS done'));
ok($done >= 10 && $done < $ranges, "the progress is visible: $done of $ranges ranges");
$pg->run("SELECT pg_terminate_backend($killed->{pg_pid}, 60000)");
is($pg->value(recipe('is_equal')), 0, 'the verification notices an incomplete copy');
$pg->run('SELECT pg_advisory_unlock(1)');
$survivor->pg_result;
$pg->run(recipe('CALL'));
is(join(' ', $pg->db->selectrow_array(recipe('AS done'))), "$ranges $ranges $ROWS", 'all ranges are copied once');
is($pg->value(recipe('is_equal')), 1, 'the verification passes');
equals_hbase('person_copy', 'the copy equals the source, although a session was killed within a range');

# ---- through a mirror ----

# The Java client updates, inserts and deletes rows from before the mirror's start until after it.
my $round = 0;
sub write_round
{
	my $first = ++$round * 7919 % ($ROWS - 300);
	return $t->htool(
		join("\t", 'fill', $table{person}, 'd', 1000 + $round, $first, $first + 200, 'p%07d', "n/$round", 'c%5'),
		"fill\t$table{person}\td\t1000\t0\t20\tq$round-%d\tn/1\tc%3",
		"delete\t$table{person}\t" . sprintf('p%07d', $first + 250) . "\t-\t-\t-");
}
write_round();
$survivor->do(recipe('htable_mirror('), { pg_async => PG_ASYNC });
write_round() until $survivor->pg_ready;
$survivor->pg_result;
cmp_ok($round, '>', 2, 'rows were written during the copy');
write_round() for 1 .. 5;
ok($pg->follows('person', 'person_here'), 'the mirror catches up when the writer pauses');
ok(eventually(sub { join(' ', ($pg->db->selectrow_array(recipe('rows_waiting')))[ 0, 1 ]) eq 'following 0' }),
	'... and says so');
is($pg->value(recipe('htable_mirror_compare')), 0, 'the comparison has nothing to repair');
ok(eventually(sub { HTableTest::messages_of($pg->db, 'BEGIN;' . recipe('htable_mirror_end') . 'ROLLBACK') eq '' }),
	'a complete mirror ends without a warning');

# Ends the mirror, and rolls that back, when a write of this database has arrived but is still listed in the outbox.
# The late COMMIT hides the entry from the receiver until then.  Returns the messages.
sub end_after_own_write
{
	my $writer = $pg->session;
	my $n = ++$round;
	$writer->do("BEGIN; SET LOCAL htable_fdw.write_mode = 'through'; INSERT INTO person VALUES ('own$n', 1, 1)");
	eventually(sub { $pg->value("SELECT count(*) FROM person_here WHERE id = 'own$n'") }) or return 'has not arrived';
	return HTableTest::messages_of($writer, <<'SQL');
COMMIT; BEGIN;
DO $$ BEGIN
	PERFORM htable_mirror_end('person_here') WHERE EXISTS (SELECT FROM htable_mirror_outbox);
	IF NOT FOUND THEN RAISE WARNING 'the outbox is empty already'; END IF;
END $$;
ROLLBACK
SQL
}
ok(eventually(sub { end_after_own_write() eq '' }), '... also just after a write of this database has arrived');
{
	my $ender = $pg->session;
	$ender->do('BEGIN; LOCK person_here');
	$pg->run(q{INSERT INTO person VALUES ('own', 1, 1)});
	like(HTableTest::messages_of($ender, recipe('htable_mirror_end') . 'ROLLBACK'), qr/waiting changes/,
		'... but not before');
}
$pg->run(q{SELECT htable_mirror_wait('person_here')}, recipe('htable_mirror_end'));
equals_hbase('person_here', 'the former mirror equals the source');
is($pg->refusal(q{INSERT INTO person_here VALUES ('new', 1, 1)}), 'no error', '... and takes writes');

$pg->run(q{SELECT htable_mirror('person', 'second')});
my $session = $pg->session;
$session->do('BEGIN; LOCK second');
$t->htool(put($table{person}, 'bad', 'd', 'n', 'no number'));
my $end = q{SELECT htable_mirror_end('second')};
ok(eventually(sub { HTableTest::messages_of($session, "SAVEPOINT s; $end; ROLLBACK TO s") =~ /waiting changes/ }),
	'ending a mirror warns of waiting changes');
$session->do('ROLLBACK');
eventually(sub { $pg->value('SELECT count(*) FROM htable_mirror_errors') });
like(HTableTest::messages_of($session, $end), qr/ends with failed rows/, '... and of failed rows');

# ---- what htable_move_back leaves ----

$t->htool((map { put($table{left}, "k$_", 'd', 'name', 'n') } 1 .. 5),
	(map { put($table{left}, "k$_", 'd', 'phone', 1) } 1, 2),
	put($table{left}, 'k3', 'e', 'note', 1), put($table{left}, 'only', 'e', 'note', 1));
sub moved_back
{
	my ($name, $columns) = @_;
	$pg->run("CREATE FOREIGN TABLE $name (id text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS (table_name '$table{left}', family 'd')");
	return messages_of($pg->db, "SELECT htable_move_back('$name')");
}
like(moved_back('partly', 'name text'),
	qr/WARNING: .*not copied.*Rows copied in part: 3\. Rows not copied: 1\. Cells: "d:phone" "e:note"\n/s,
	'htable_move_back warns of the cells and rows that it leaves');
is(moved_back('wholly', q{d jsonb OPTIONS (column 'd:'), note text OPTIONS (column 'e:note')}), '',
	'... and is silent if it copies all');

# ---- progress ----

# The domain holds each move at a late row.
$pg->run(<<'SQL');
CREATE FUNCTION held(i int) RETURNS boolean LANGUAGE plpgsql AS
	'BEGIN PERFORM pg_advisory_xact_lock_shared(2) WHERE i = 9500; RETURN true; END';
CREATE DOMAIN held AS int CHECK (held(VALUE));
CREATE TABLE moved (i int PRIMARY KEY, v held);
INSERT INTO moved SELECT i, i FROM generate_series(1, 10000) AS i
SQL
sub title { return text_of("/proc/$survivor->{pg_pid}/cmdline") =~ tr/\0/ /r }
for my $move ([ "htable_move('moved', 'hbase', '$table{moved}')", qr/ - verifying/ ],
	[ q{htable_move_back('moved')}, qr/ - reading from HBase: 9000 rows/ ])
{
	my ($call, $title) = @$move;
	$pg->run('SELECT pg_advisory_lock(2)');
	$survivor->do("SELECT $call", { pg_async => PG_ASYNC });
	eventually(sub { $pg->value('SELECT count(*) FROM pg_locks WHERE NOT granted') });
	like(title(), $title, "the process title shows the progress of $call");
	$pg->run('SELECT pg_advisory_unlock(2)');
	$survivor->pg_result;
}

$pg->run('ALTER TABLE person_copy ADD PRIMARY KEY (id)', 'DROP TRIGGER hold ON person_copy',
	q{DELETE FROM person_copy WHERE id >= 'p0040000'});
$survivor->do("SELECT htable_move('person_copy', 'hbase', '$table{large}')", { pg_async => PG_ASYNC });
my $titles = '';
wait_for(300, sub { $titles .= title() . "\n"; $survivor->pg_ready }, 0.002);
$survivor->pg_result;
like($titles, qr/ - writing to HBase: \d+ rows/, 'htable_move counts the rows that it has written');

$_->disconnect for $killed, $survivor;
$pg->finish;
$t->finish;
done_testing();
