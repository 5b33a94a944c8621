# undeclared_families.pl - the COMMIT of one column of one row names that column in its condition, since a filter would
# make HBase read all families.  Other programs' writes still cannot hide it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(put release_is_before);
use HTableUtils qw(outcome);
use Test::More;

plan skip_all => 'guards need HBase 2.3' if release_is_before('2.3');

my $t = HTableTest->begin('undeclared_families');
my ($db, $other) = map { $t->connect } 1, 2;
my $gate = HTableGate->for_sandbox;
my $table = $t->table('t');
my $columns = q{k text OPTIONS (column ':key') COLLATE "C", n int, a text};
my $options = "table_name '$table', family 'f'";
my $row = 'r00';

# Java creates the table, so that no statement has counted its families.
$t->htool("create\t$table\td;f");
$t->make_server($db, 'gated', hosts => $gate->hosts);
$gate->watch(qw(ExecService Multi Mutate));
$db->do(<<~"END");
	CREATE FOREIGN TABLE marked ($columns) SERVER gated OPTIONS ($options, row_marker 'f:_');
	CREATE FOREIGN TABLE unmarked ($columns) SERVER gated OPTIONS ($options);
	CREATE FOREIGN TABLE seen ($columns) SERVER hbase OPTIONS ($options)
	END

# Runs SQL, in which "@" is the key of a new row with old cells.  $beside runs before the first attempt to write.
# Returns the conditions of the attempts, the SQLSTATE if any, and the row.
sub attempts
{
	my ($sql, $beside) = @_;
	my @conditions;
	$row++;
	$t->htool(map { put($table, $row, @$_, 1000) } [qw(d body text)], [qw(f _ x)], [qw(f n 1)], [qw(f a old)]);
	my ($state) = $gate->run($db, $sql =~ s/@/'$row'/gr, sub {
		my $request = $_[3];
		return if index($request, $row) < 0 || $request !~ /Comparator|FirstKey/;
		$beside->() if $beside && !@conditions;
		push @conditions, $request =~ /hbase\.filter\.\w*Filter/ ? 'filter' : 'column';
		return;
	});
	return join ' ', @conditions, $state || (), outcome($other, "SELECT n, a FROM seen WHERE k = '$row'") || 'no row';
}

sub put_ahead
{
	my ($column, $value) = @_;
	return sub { $t->htool(put($table, $row, 'f', $column, $value, (time + 600) * 1000)) };
}

sub change { my ($sql) = @_; return sub { $other->do("$sql WHERE k = '$row'") } }

for my $name (qw(marked unmarked))
{
	my $add = "UPDATE $name SET n = n + 1 WHERE k = @";
	my $assign = "UPDATE $name SET a = 'new' WHERE k = @";
	my $upsert = "INSERT INTO $name VALUES (@, 5) ON CONFLICT (k) DO UPDATE SET n = $name.n + 1";
	is(attempts($add), 'column 2,old', "$name: an UPDATE that reads its column sends no filter");
	is(attempts($assign), 'column 1,new', '... nor does one that only sets it');
	is(attempts($upsert), 'column 2,old', '... nor an upsert');
	is(attempts("$add; $assign"), 'column 2,new', '... nor a COMMIT that looks the row up');

	is(attempts($add, put_ahead('n', 1)), 'column 2,old', 'an equal cell from the future does not hide the UPDATE');
	is(attempts($assign, put_ahead('a', 'theirs')), 'column 1,new', '... nor does another value hide an assignment');
	is(attempts($add, put_ahead('n', 7)), 'column 40001 7,old', 'a changed value is a conflict');
}

# The statement has locked the row against other sessions, but not against mode "through".
$other->do(q{ALTER FOREIGN TABLE seen OPTIONS (ADD write_mode 'through')});
my $assign = q{UPDATE marked SET a = 'new' WHERE k = @};
like(attempts($assign, change('UPDATE seen SET a = NULL')), qr/^column \w+ 1,new$/, 'a deleted cell is set again');
like(attempts($assign, change('DELETE FROM seen')), qr/^column (?:40001 )?no row$/, 'a deleted row stays deleted');

is(attempts(q{UPDATE marked SET n = 2, a = 'new' WHERE k = @}, put_ahead('a', 'theirs')) =~ s/ .* / /r, 'filter 2,new',
	'two columns need a filter, which keeps both from being hidden');
$db->do('SET htable_fdw.enable_projection = off');
is(attempts($assign), 'filter 1,new', 'so does one without "enable_projection"');

$t->finish;
done_testing();
