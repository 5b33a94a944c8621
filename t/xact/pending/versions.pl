# versions.pl - with write_mode 'transaction' rows of shapes versions and cells wait for
# COMMIT, too: the same random statements leave the same rows as in a local table, for
# the transaction itself and after its end, and other foreign tables of the HBase table see them.
#
#	HTABLE_TEST_SEED		decides which statements
#	HTABLE_TEST_STATEMENTS	how many, on two tables
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put how_many);
use HTableUtils qw(pick state_of);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 7;
my $statements = how_many('HTABLE_TEST_STATEMENTS', 150, 400);
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('versions');
my $db = $t->connect;
my $other = $t->connect;
my $table = $t->table('history');
$_->do('SET client_min_messages = error') for $db, $other;
$t->htool("create\t$table\ta,VERSIONS=100000");
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $at = q{at bigint OPTIONS (column ':timestamp')};

sub declare
{
	my ($name, $columns, $shape) = @_;
	$db->do("CREATE FOREIGN TABLE f_$name ($columns)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'a', shape '$shape')");
}
declare('versions', "$key, $at, p text, q int", 'versions');
declare('cells', "$key, $at, n text OPTIONS (column ':qualifier'), v text OPTIONS (column ':value')", 'cells');
$db->do("CREATE FOREIGN TABLE newest ($key, p text, q int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'a', row_marker 'a:_')");
$db->do('CREATE TABLE l_versions (k text COLLATE "C", at bigint, p text, q int, PRIMARY KEY (k, at))');
$db->do('CREATE TABLE l_cells (k text COLLATE "C", at bigint, n text, v text, PRIMARY KEY (k, at, n))');

# ---- the same statements ----

# A version whose deletion was committed cannot be written again with its timestamp.  So rows are new, or among those
# that existed when the transaction began.
my ($clock, @old) = (1000);
my %new_of = (versions => sub { return (pick(qw(a b c)), ++$clock) },
	cells => sub { return (pick(qw(a b c)), ++$clock, pick('p', 's')) });
my %values_of = (versions => sub { return pick("'x'", "'y'", 'NULL') . ', ' . int rand 4 },
	cells => sub { return pick("'x'", "'y'") });

# Timestamps of the row versions in which column p has been non-NULL.  Once p is NULL there, the test no longer writes
# that version.
my %had_cell;

sub old_rows
{
	my ($name) = @_;
	return @{ $db->selectall_arrayref('SELECT k, at, n FROM l_cells') } if $name eq 'cells';
	my $rows = $db->selectall_arrayref('SELECT k, at, p IS NOT NULL FROM l_versions');
	$had_cell{ $_->[1] } ||= $_->[2] for @$rows;
	return map { [ @$_[ 0, 1 ] ] } grep { $_->[2] || !$had_cell{ $_->[1] } } @$rows;
}

sub row_of
{
	my ($name) = @_;
	my @row = @old && rand() < 0.4 ? @{ pick(@old) } : $new_of{$name}->();
	return '(' . join(', ', map { "'$_'" } @row) . ', ' . $values_of{$name}->() . ')';
}
my %conditions = (
	versions => [ 'q = 1', "p = 'x'", 'p IS NULL', "k = 'b' AND q > 1", 'q + length(k) = 3' ],
	cells => [ "v = 'x'", "n = 's'", "k = 'b' AND n = 'p'", "length(v) = 1 AND k > 'b'" ],
);

sub statement
{
	my ($name) = @_;
	my $rows = join ', ', map { row_of($name) } 1 .. pick(1, 1, 3);
	return "INSERT INTO TABLE_$name VALUES $rows" . pick('', '', ' ON CONFLICT DO NOTHING') if rand() < 0.6;
	my $condition = pick(@{ $conditions{$name} }, sprintf('at = %d', @old ? pick(@old)->[1] : $clock),
		sprintf('at > %d', $clock - 3));
	return "DELETE FROM TABLE_$name WHERE $condition";
}

sub run
{
	my ($sql, $prefix, $name) = @_;
	$sql =~ s/TABLE_/${prefix}_/g;
	$db->do('SAVEPOINT statement');
	my $rows = eval { $db->do($sql) };
	my $result = defined $rows ? $rows + 0 : $db->state;
	$db->do('ROLLBACK TO statement') if !defined $rows;
	return $result;
}

sub differing
{
	my ($handle, $name) = @_;
	return $handle->selectrow_array("WITH f AS MATERIALIZED (TABLE f_$name)"
		. " SELECT count(*) FROM ((TABLE f EXCEPT ALL TABLE l_$name)"
		. " UNION ALL (TABLE l_$name EXCEPT ALL TABLE f)) AS d");
}

# A query for the newest version of each column in the local table.
my $newest = q{SELECT k, (array_agg(p ORDER BY at DESC) FILTER (WHERE p IS NOT NULL))[1],
	(array_agg(q ORDER BY at DESC) FILTER (WHERE q IS NOT NULL))[1] FROM l_versions GROUP BY k ORDER BY k};

sub compare
{
	my ($name) = @_;
	my $wrong = 0;
	my $changed = 0;
	$db->do("DELETE FROM f_$name");
	$db->do("DELETE FROM l_$name");
	$db->do('BEGIN');
	@old = ();
	for my $number (1 .. $statements / 2)
	{
		if (rand() < 0.08)
		{
			$db->do($_) for pick('COMMIT', 'COMMIT', 'ROLLBACK'), 'BEGIN';
			@old = old_rows($name);
			$wrong += differing($other, $name) > 0;
		}
		$db->do('SAVEPOINT one') if rand() < 0.1;
		my $sql = statement($name);
		my ($local, $foreign) = map { run($sql, $_, $name) } 'l', 'f';
		$changed += $local =~ /^[1-9]\d?$/;
		my $differing = differing($db, $name);
		my $shown = $name eq 'versions' ? $db->selectall_arrayref('SELECT * FROM newest ORDER BY k') : [];
		my $wanted = $name eq 'versions' ? $db->selectall_arrayref($newest) : [];
		next if $local eq $foreign && !$differing && join('|', map { join ',', map { $_ // '' } @$_ } @$shown) eq
			join('|', map { join ',', map { $_ // '' } @$_ } @$wanted);
		diag("statement $number: $sql\nlocal: $local, foreign: $foreign, rows that differ: $differing") if !$wrong++;
		last;
	}
	$db->do('COMMIT');
	is($wrong, 0, "$name: foreign and local table are the same after each of " . int($statements / 2) . ' statements');
	is(differing($other, $name), 0, '... and for others after COMMIT');
	cmp_ok($changed, '>', $statements / 8, '... which changed rows');
}
compare('versions');
compare('cells');

# ---- other foreign tables of the same HBase table ----

sub fill
{
	$db->do('ROLLBACK');
	$db->do('DELETE FROM f_cells');
	$db->do(sprintf q{INSERT INTO f_versions VALUES ('a', %d, 'x', 1)}, ++$clock);
	$db->do('BEGIN');
}
fill();
$db->do("DELETE FROM f_versions WHERE p = 'x'");
$t->htool(put($table, 'a', 'a', 'p', 'z', $clock));
is(state_of($db, 'COMMIT'), '40001', 'a version that another program has changed ends the transaction');
fill();
my $new = ++$clock;
$db->do("INSERT INTO f_versions VALUES ('a', $new, 'x', 2)");
$t->htool(put($table, 'a', 'a', 'p', 'z', $new));
is(state_of($db, 'COMMIT'), '40001', '... and so does one that is there meanwhile');
is_deeply($db->selectall_arrayref("SELECT p, q FROM f_versions WHERE at = $new"), [ [ 'z', undef ] ],
	'... of which nothing is overwritten');
fill();
$db->do("UPDATE newest SET q = 5 WHERE k = 'a'");
is($db->selectrow_array("SELECT count(*) FROM f_versions WHERE k = 'a'"), 2,
	'a row that is updated has one version more');
$db->do('DELETE FROM f_versions WHERE q = 5');
is($db->selectrow_array("SELECT q FROM newest WHERE k = 'a'"), 1, '... and without it what it had before');
$db->do('COMMIT');
is($other->selectrow_array("SELECT q FROM newest WHERE k = 'a'"), 1, '... also after COMMIT');

$_->disconnect for $db, $other;
$t->finish;
done_testing();
