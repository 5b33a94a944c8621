# shared_counter.pl - sessions and a Java client increment a new counter at once; none fails, and the sum is exact.
# A session that drains the counter meanwhile neither loses an increment nor gets one twice.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableTest qw(sqlstate_of);
use List::Util qw(any sum0);
use Test::More;

# Only a counter's first increments race to create it, so there are many short rounds.
use constant { SESSIONS => 8, ROUNDS => 50, INCREMENTS => 4, JAVA_INCREMENTS => 20 };

# Most DELETEs conflict, so their rounds go on until one has come between increments.
use constant MAX_ROUNDS => 200;

# Sessions add 1, so a wrong sum shows whose increment it lacks.
use constant JAVA_AMOUNT => 1000;

my $t = HTableTest->begin('shared_counter');
my ($db, @sessions) = map { $t->connect } 0 .. SESSIONS;
my $table = $t->table('counter');
$t->htool("create\t$table\tcf");
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $options = "table_name '$table', family 'cf', write_mode 'through'";
$db->do(qq{CREATE FOREIGN TABLE by_cells ($key, q text OPTIONS (column ':qualifier') COLLATE "C",}
	. " n bigint OPTIONS (column ':value', encoding 'binary')) SERVER hbase OPTIONS ($options, shape 'cells')");
$db->do("CREATE FOREIGN TABLE by_row ($key, n bigint OPTIONS (encoding 'binary')) SERVER hbase OPTIONS ($options)");

# In both shapes the counter is the cell cf:n of the row that %s stands for.
my %upsert = (
	cells => q{INSERT INTO by_cells AS t VALUES ('%s', 'n', 1) ON CONFLICT (k, q) DO UPDATE SET n = t.n + EXCLUDED.n},
	row => q{INSERT INTO by_row AS t VALUES ('%s', 1) ON CONFLICT (k) DO UPDATE SET n = coalesce(t.n, 0) + EXCLUDED.n});
my %counter = (cells => q{by_cells WHERE k = '%s' AND q = 'n'}, row => q{by_row WHERE k = '%s'});

sub begin_increments
{
	my ($shape, $row) = @_;
	my $upsert = sprintf $upsert{$shape}, $row;
	$_->do("DO \$\$BEGIN FOR i IN 1 .. @{[INCREMENTS]} LOOP $upsert; COMMIT; END LOOP; END\$\$",
		{ pg_async => PG_ASYNC }) for @sessions;
	return;
}

# Waits for the sessions, and returns their errors.
sub end_increments
{
	return map { my $session = $_; eval { $session->pg_result; 1 } ? () : $session->errstr } @sessions;
}

sub value_of
{
	my ($shape, $row) = @_;
	return $db->selectrow_array(sprintf "SELECT n FROM $counter{$shape}", $row) // 0;
}

sub check_beside_java
{
	my ($shape, $name) = @_;
	my (@errors, @sums);
	for my $round (1 .. ROUNDS)
	{
		my $row = "$name, $round";
		# The sides take turns at being first.  htool_wait dies if an Increment has failed.
		my @starts = (sub { begin_increments($shape, $row) },
			sub { $t->htool_send(join "\t", 'increment', $table, $row, 'cf', 'n', JAVA_AMOUNT, JAVA_INCREMENTS) });
		$_->() for $round % 2 ? @starts : reverse @starts;
		push @errors, end_increments();
		$t->htool_wait;
		push @sums, value_of($shape, $row);
	}
	is(join("\n", @errors), '', "$name: no session fails beside a Java client");
	my $expected = SESSIONS * INCREMENTS + JAVA_AMOUNT * JAVA_INCREMENTS;
	return is("@sums", join(' ', ($expected) x ROUNDS), '... and each sum is exact');
}

# Deletes the counter, again after each conflict.  Returns its value, or nothing if it was missing.
sub drain
{
	my ($shape, $row) = @_;
	my ($state, $values);
	do
	{
		$state = sqlstate_of($db,
			sub { $values = $db->selectcol_arrayref(sprintf "DELETE FROM $counter{$shape} RETURNING n", $row) });
	} while ($state eq '40001');
	die 'the DELETE has failed: ' . $db->errstr . "\n" if $state;
	return @$values;
}

sub check_beside_drain
{
	my ($shape, $name) = @_;
	my (@errors, @sums);
	my $drains = 0;
	for my $round (1 .. MAX_ROUNDS)
	{
		last if $round > ROUNDS && $drains > 0;
		my $row = "$name, drained, $round";
		my @drained;
		begin_increments($shape, $row);
		push @drained, drain($shape, $row) while any { !$_->pg_ready } @sessions;
		push @errors, end_increments();
		push @sums, sum0(@drained, value_of($shape, $row));
		$drains += grep { $_ < SESSIONS * INCREMENTS } @drained;
	}
	note("$drains DELETEs came between increments");
	is(join("\n", @errors), '', "$name: no session fails beside DELETEs");
	cmp_ok($drains, '>', 0, '... some of which come between the increments');
	return is("@sums", join(' ', (SESSIONS * INCREMENTS) x @sums), '... and drained plus remaining is exact');
}

# Without Increments, the sessions do what they must on servers before HBase 2.4.
for my $setting (qw(on off))
{
	$_->do("SET htable_fdw.enable_increment = $setting") for @sessions;
	for my $shape (qw(cells row))
	{
		my $name = "shape $shape, enable_increment $setting";
		check_beside_java($shape, $name);
		check_beside_drain($shape, $name);
	}
}

$_->disconnect for $db, @sessions;
$t->finish;
done_testing;
