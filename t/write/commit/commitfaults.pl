# commitfaults.pl - however a server answers or ignores COMMIT's writes, the transaction ends with success and each row
# written once; or with 40001 and nothing written; or with 40003, and htable_last_commit() tells each row's true
# outcome.  It ends within the timeouts, and the session stays usable.
#
# The server is regionclient/tests/liar.c.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableTest qw(sqlstate_of now_ms);
use Test::More;

use constant ROWS => 5;
use constant OPERATION_TIMEOUT_MS => 900;
use constant HANG_MS => 3 * OPERATION_TIMEOUT_MS + 3000;

# How often the server may apply a row's write, and the seconds until the test cancels COMMIT.
use constant { MAX_WRITES_PER_ROW => 1, CANCEL_AFTER_S => 0.5 };

my $t = HTableTest->begin('commitfaults');
my $db = $t->connect;
my $liar = HTableLiar->new($t);
$liar->server($db, 'fake', operation_timeout => OPERATION_TIMEOUT_MS . 'ms', rpc_timeout => '250ms');
$db->do("CREATE FOREIGN TABLE exact (k text OPTIONS (column ':key') COLLATE \"C\", q text,"
	. " n bigint OPTIONS (encoding 'binary')) SERVER fake OPTIONS (table_name 't', family 'f', row_marker 'f:_')");

my %statements = (
	INSERT => { sql => "INSERT INTO exact (k, q) SELECT 'r' || lpad(i::text, 4, '0'), 'new' FROM generate_series(0, "
		. (ROWS - 1) . ') AS i',
		made => sub { $_[0][2] eq 'new' } },
	UPDATE => { sql => "UPDATE exact SET q = 'new'", there => 1, made => sub { $_[0][2] eq 'new' } },
	DELETE => { sql => 'DELETE FROM exact', there => 1, made => sub { $_[0][2] eq '-' && $_[0][1] == -1 } },
);

sub commit_state
{
	my ($statement) = @_;
	return sqlstate_of($db, sub { $db->do($_) for 'BEGIN', $statement->{sql}, 'COMMIT' }) || 'ok';
}

# Returns whether the outcomes in htable_last_commit() agree with the rows that the fake server has stored.
sub told
{
	my ($statement) = @_;
	my %stored = $liar->stored;
	my $rows = $db->selectall_arrayref("SELECT convert_from(row_key, 'UTF8'), outcome FROM htable_last_commit()");
	return 0 if @$rows != ROWS;
	for (@$rows)
	{
		my ($key, $outcome) = @$_;
		my $made = $stored{$key} ? $statement->{made}->($stored{$key}) : 0;
		return 0 if $outcome eq 'written' && !$made || $outcome eq 'not written' && $made;
	}
	return 1;
}

sub check
{
	my ($name, $expected, $made, $tell) = @_;
	for my $of (sort keys %statements)
	{
		my $statement = $statements{$of};
		$liar->store(ROWS, 1, $statement->{there} ? ROWS : 0);
		commit_state($statement);				# This caches the region locations.
		$liar->store(ROWS, 1, $statement->{there} ? ROWS : 0);
		$tell->();
		my $began = now_ms();
		my $got = commit_state($statement);
		my $ms = now_ms() - $began;
		my $error = $db->errstr // '';
		my @stored = values %{ { $liar->stored } };
		my $there = grep { $statement->{made}->($_) } @stored;
		my ($most) = sort { $b <=> $a } map { $_->[0] } @stored;
		ok($got =~ /^(?:$expected)$/ && (!defined $made || $there == $made) && ($most // 0) <= MAX_WRITES_PER_ROW
			&& ($got ne '40003' || told($statement)),
			"$of, $name: $got; $there rows are so, written " . ($most // 0) . ' times at most') or diag($error);
		$db->do('ROLLBACK');
		$liar->store(ROWS, 1, $statement->{there} ? ROWS : 0);
		my $after = commit_state($statement);
		ok($ms <= HANG_MS && $after eq 'ok', sprintf '... after %.0f ms, and the session goes on', $ms)
			or diag("$after " . ($db->errstr // ''));
	}
}

$db->do('SET client_min_messages = error');
my $JAVA = 'org.apache.hadoop.hbase';
my $fault = sub { my @words = @_; return sub { $liar->fault(@words) } };

check('no fault', 'ok', ROWS, sub {});
check('a full queue', 'ok', ROWS, $fault->('exception', 1, 0, "$JAVA.CallQueueTooBigException", 'fake'));
check('a cut before anything', 'ok', ROWS, $fault->('cut', 1));
check('a cut before the answer', 'ok', ROWS, $fault->('cut_applied', 1));
check('a cut in the answer', 'ok', ROWS, $fault->('cut_answer', 1, 9));
check('no answer', 'ok', ROWS, $fault->('silence', 1));
check('no answer to what was done', 'ok', ROWS, $fault->('silence_applied', 1));
check('a missing result', 'ok', ROWS, $fault->('missing', 1));
check('cuts before anything, always', '40003', 0, $fault->('cut', -1));
check('a final exception', 'HV000', 0, $fault->('exception', 1, 0, "$JAVA.DoNotRetryIOException", 'no'));
check('a final exception of some rows', '40003', 3,
	$fault->('odd_exception', -1, 0, "$JAVA.DoNotRetryIOException", 'no'));

# ---- COMMIT is cancelled ----

sub check_cancel
{
	my ($name) = @_;
	my $other = $t->connect;
	my $statement = $statements{INSERT};
	$db->do("ALTER SERVER fake OPTIONS (SET operation_timeout '60s')");
	$liar->store(ROWS, 1, 0);
	$liar->fault('cut', -1);
	# Cancel soon after COMMIT has begun, however long the statements before it take.
	$other->do("SET statement_timeout = '60s'");
	$other->do(<<"SQL", { pg_async => 1 });
DO 'BEGIN
  WHILE NOT EXISTS (SELECT FROM pg_stat_activity
    WHERE pid = $db->{pg_pid} AND state = ''active'' AND query ILIKE ''commit%'') LOOP
    PERFORM pg_sleep(0.01), pg_stat_clear_snapshot();
  END LOOP;
  PERFORM pg_sleep(@{[CANCEL_AFTER_S]});
  PERFORM pg_cancel_backend($db->{pg_pid});
END'
SQL
	my $began = now_ms();
	my $got = commit_state($statement);
	my $ms = now_ms() - $began;
	ok($got eq '40003' && $ms < 5000 && told($statement), sprintf '%s: %s after %.0f ms', $name, $got, $ms);
	$other->pg_result;
	$other->disconnect;
	$db->do('ROLLBACK');
	$db->do("ALTER SERVER fake OPTIONS (SET operation_timeout '" . OPERATION_TIMEOUT_MS . "ms')");
}
check_cancel('a cancel while all is cut');

# ---- all rows by one call ----

$liar->order('endpoint');
$db->do('SELECT htable_disconnect_all()');
check('all or none', 'ok', ROWS, sub {});
check('all or none, a full queue', 'ok', ROWS, $fault->('exception', 1, 0, "$JAVA.CallQueueTooBigException", 'fake'));
check('all or none, a cut before anything', 'ok', ROWS, $fault->('cut', 1));
check('all or none, a cut before the answer', 'ok', ROWS, $fault->('cut_applied', 1));
check('all or none, a cut in the answer', 'ok', ROWS, $fault->('cut_answer', 1, 9));
check('all or none, no answer', 'ok', ROWS, $fault->('silence', 1));
check('all or none, no answer to what was done', 'ok', ROWS, $fault->('silence_applied', 1));
check('all or none, cuts before anything, always', '40003', 0, $fault->('cut', -1));
check('all or none, a final exception', 'HV000', 0, $fault->('exception', 1, 0, "$JAVA.DoNotRetryIOException", 'no'));
check_cancel('all or none, a cancel while all is cut');
my %asked = $liar->asked;
cmp_ok($asked{endpoint}, '>', 0, 'so it was one call');

$liar->end;
$db->disconnect;
$t->finish;
done_testing();
