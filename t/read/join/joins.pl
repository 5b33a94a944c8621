# joins.pl - random joins of foreign and local tables give the rows that copies of the
# tables give, with look-up joins and without them.
#
# Two to four tables are joined by keys, parts of keys or other columns, in all kinds of
# joins, below other nodes, with little memory and in parallel; some while changes of the
# foreign tables wait for COMMIT.
#
#	HTABLE_TEST_SEED		decides which joins
#	HTABLE_TEST_JOINS		how many
#	HTABLE_TEST_ALL			more, each with look-up joins and without
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many);
use HTableUtils qw(chance pick);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_220;
my $joins = how_many('HTABLE_TEST_JOINS', 80, 2000);
my $most_shown = 5;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('joins');
my $db = $t->connect;
$db->do('SET client_min_messages = error');
$db->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");

# ---- tables: foreign ones in schema far, and local copies in schema near ----

$db->do("CREATE SCHEMA $_") for 'far', 'near';
my $ascii = 'COLLATE "C"';
my %tables = (
	numbers => { columns => [ 'id int', 'a int', 'b text' ], key => ['id'],
		splits => [ "\x80\0\0\x40", "\x80\0\0\x80" ], options => '' },
	pairs => { columns => [ "p text $ascii", 'q int', 'c int', 'd text' ], key => [ 'p', 'q' ],
		splits => [ 'k2', 'k5' ], options => '' },
	salted => { columns => [ "s text $ascii", 'e int', 'f text' ], key => ['s'], splits => [ "\1", "\2" ],
		options => ", salt_buckets '3'" },
);

sub make_table
{
	my ($name) = @_;
	my $table = $tables{$name};
	my $far = $t->table($name);
	my @declared;
	for my $column (@{ $table->{columns} })
	{
		my ($column_name) = split / /, $column;
		my $is_key = grep { $_ eq $column_name } @{ $table->{key} };
		my $options = $is_key ? "column ':key', encoding 'phoenix'"
			: "encoding '" . ($column =~ / int/ ? 'binary' : 'text') . "'";
		push @declared, $column =~ s/( COLLATE .*|$)/ OPTIONS ($options)$1/r;
	}
	$t->htool(join "\t", 'create', $far, 'a', map { HTableTest::escape($_) } @{ $table->{splits} });
	$db->do("CREATE FOREIGN TABLE far.$name (" . join(', ', @declared)
		. ") SERVER hbase OPTIONS (table_name '$far', family 'a', row_marker 'a:_'$table->{options})");
	$db->do("CREATE TABLE near.$name (" . join(', ', @{ $table->{columns} }) . ')');
}
make_table($_) for sort keys %tables;

my $text = q{'k' || (i * 7919 % 9) || CASE WHEN i % 5 > 1 THEN '-' || i % 40 ELSE '' END};
$db->do("INSERT INTO near.numbers SELECT i, nullif(i * 31 % 50, 7), 'k' || i % 60"
	. " FROM generate_series(-100, 400) AS i");
$db->do("INSERT INTO near.pairs SELECT 'k' || i % 60, i / 7, nullif(i % 90, 3), $text"
	. " FROM generate_series(1, 700) AS i");
$db->do("INSERT INTO near.salted SELECT DISTINCT ON (1) $text, i % 70, repeat('long', i % 30)"
	. " FROM generate_series(1, 600) AS i");
$db->do("INSERT INTO far.$_ TABLE near.$_") for sort keys %tables;

# A partitioned table, one of whose partitions is empty.
$db->do("CREATE TABLE $_.parts (id int, a int, b text) PARTITION BY RANGE (id)") for 'far', 'near';
for my $part (0 .. 2)
{
	my ($from, $to) = ($part * 100, $part * 100 + 100);
	my $far = $t->table("part$part");
	$t->htool("create\t$far\ta");
	$db->do("CREATE FOREIGN TABLE far.part$part (id int OPTIONS (column ':key', encoding 'binary'),"
		. " a int OPTIONS (encoding 'binary'), b text)"
		. " SERVER hbase OPTIONS (table_name '$far', family 'a', row_marker 'a:_')");
	$db->do("ALTER TABLE far.parts ATTACH PARTITION far.part$part FOR VALUES FROM ($from) TO ($to)");
	$db->do("CREATE TABLE near.part$part PARTITION OF near.parts FOR VALUES FROM ($from) TO ($to)");
}
$db->do("INSERT INTO near.parts SELECT i, i % 9, 'k' || i % 30 FROM generate_series(0, 199, 2) AS i");
$db->do('INSERT INTO far.parts TABLE near.parts');

# Tables that are local for both schemas, with NULLs and duplicates.
$db->do("CREATE TABLE public.mixed (x int, y bigint, z text $ascii)");
$db->do("INSERT INTO mixed SELECT nullif(i % 130, 5), CASE WHEN i % 3 > 0 THEN i % 77 - 20 END, $text"
	. " FROM generate_series(1, 300) AS i");
$db->do("CREATE TABLE public.few (x int, z text $ascii)");
$db->do("INSERT INTO few VALUES (1, 'k1'), (NULL, 'k2'), (3, NULL), (3, 'k3-8'), (1000000, 'none')");
# Plans must not depend on the sizes that a busy region server has reported so far.
$db->do("ANALYZE $_") for 'mixed', 'few', map { ("near.$_", "far.$_") } 'parts', sort keys %tables;

# ---- joins ----

my %numbers = (numbers => [qw(id a)], pairs => [qw(q c)], salted => ['e'], parts => [qw(id a)],
	mixed => [qw(x y)], few => ['x']);
my %texts = (numbers => ['b'], pairs => [qw(p d)], salted => [qw(s f)], parts => ['b'], mixed => ['z'], few => ['z']);
my %keys = (numbers => 'id', pairs => 'p', salted => 's', parts => 'id');

# Returns a join condition "A = B" between a new table and an earlier one, mostly on a key.
sub equality
{
	my ($new, @others) = @_;
	my $other = pick(@others);
	my $key = $keys{ $new->{table} };
	my $is_text = defined $key && chance(0.8) ? !!grep({ $_ eq $key } @{ $texts{ $new->{table} } }) : chance(0.4);
	my $columns = $is_text ? \%texts : \%numbers;
	my ($mine) = defined $key && grep({ $_ eq $key } @{ $columns->{ $new->{table} } }) && chance(0.9) ? $key
		: pick(@{ $columns->{ $new->{table} } });
	my $theirs = "$other->{name}." . pick(@{ $columns->{ $other->{table} } });
	$theirs = pick("$theirs + 1", "abs($theirs)", "$theirs * 2") if !$is_text && chance(0.15);
	my $sql = "$new->{name}.$mine = $theirs";
	$sql .= " AND $new->{name}.q = " . pick("$other->{name}." . pick(@{ $numbers{ $other->{table} } }), int rand 60)
		if $new->{table} eq 'pairs' && $mine eq 'p' && chance(0.4);
	return $sql;
}

sub condition
{
	my ($table) = @_;
	my $number = "$table->{name}." . pick(@{ $numbers{ $table->{table} } });
	my $string = "$table->{name}." . pick(@{ $texts{ $table->{table} } });
	return pick("$number > " . int rand 60, "$number IS NOT NULL", "$string < 'k5'", "$string LIKE 'k1%'",
		"$number % 3 = 1", "length($string) > 2", "$number IN (1, 2, 3, 5, 8, 13, 21)");
}

sub new_table { return { table => pick(sort keys %numbers), name => "t$_[0]" } }

# Returns a correlated sub-select with a join, which runs again for each outer row.
sub subselect
{
	my ($outer, $number) = @_;
	my ($one, $two) = map { new_table($number + $_) } 1, 2;
	return "(SELECT count(*) FROM $one->{table} $one->{name} JOIN $two->{table} $two->{name} ON " . equality($two, $one)
		. ' WHERE ' . equality($one, $outer) . ')';
}

sub random_join
{
	my @tables = new_table(1);
	my $from = "$tables[0]{table} t1";
	my @where;
	for my $number (2 .. 2 + int rand 3)
	{
		my $table = new_table($number);
		my $on = equality($table, @tables);
		$on .= ' AND ' . condition(pick($table, @tables)) if chance(0.3);
		my $kind = pick('JOIN', 'JOIN', 'LEFT JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'FULL JOIN', 'EXISTS',
			'NOT EXISTS', 'IN');
		$kind = 'JOIN' if $kind eq 'FULL JOIN' && $on =~ / AND |[+*]|abs/;
		if ($kind =~ /EXISTS/)
		{
			push @where, "$kind (SELECT FROM $table->{table} $table->{name} WHERE $on)";
			next;
		}
		if ($kind eq 'IN')
		{
			my ($column) = grep { $_ ne ($keys{ $table->{table} } // '') || chance(0.5) }
				@{ $numbers{ $table->{table} } };
			push @where, sprintf '%s IN (SELECT %s FROM %s)', "t1." . pick(@{ $numbers{ $tables[0]{table} } }),
				$column // $numbers{ $table->{table} }[0], $table->{table};
			next;
		}
		$from .= " $kind $table->{table} $table->{name} ON $on";
		push @tables, $table;
	}
	push @where, condition(pick(@tables)) if chance(0.5);
	my @shown = map {
		my $table = $_;
		map { "$table->{name}.$_" } @{ $numbers{ $table->{table} } }, @{ $texts{ $table->{table} } };
	} @tables;
	@shown = grep { chance(0.5) } @shown if chance(0.7);
	push @shown, subselect(pick(@tables), 10) if chance(0.1);
	return 'SELECT ' . (join(', ', @shown) || '1') . " FROM $from" . (@where ? ' WHERE ' . join ' AND ', @where : '');
}

# Returns a query's row count and a checksum of its sorted rows, or its SQLSTATE.
sub result_of
{
	my ($schema, $sql, @settings) = @_;
	my $result = eval {
		$db->do("SET LOCAL $_") for "search_path = $schema, public", @settings;
		$db->selectrow_array("SELECT count(*) || ' ' || coalesce(md5(string_agg(r::text, '|' ORDER BY r::text)), '')"
			. " FROM ($sql) AS r");
	};
	return $result // 'failed with ' . $db->state;
}

my ($wrong, $looked_up, $full, $failed) = (0, 0, 0, 0);
my $waits = 0;
my $slow = 0;			# Joins that timed out; without lookup joins they can take millions of RPCs.

sub compare
{
	my ($number) = @_;
	my $sql = random_join();
	# A correlated sub-select must not start parallel workers for each outer row.
	my @settings = chance(0.3) && $sql !~ /\(SELECT count/
		? map { "$_ = 0" } qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size)
		: map { "$_ = off" } grep { chance(0.6) } qw(enable_hashjoin enable_mergejoin enable_material enable_memoize);
	push @settings, "work_mem = '64kB'" if chance(0.3);
	$sql = 'SELECT count(*) FROM (' . $sql . ' LIMIT ' . (1 + int rand 50) . ') AS those' if chance(0.15);
	$db->do('SAVEPOINT one');
	$db->do("SET LOCAL statement_timeout = '60s'");
	my $near = result_of('near', $sql);
	$db->do('ROLLBACK TO one');
	diag("join $number fails: $sql: $near") if $near =~ /failed/ && !$failed++;
	# Without lookup joins each outer row takes an RPC, which is slow if the plan expects one row of hundreds.
	for my $switch ('on', $ENV{HTABLE_TEST_ALL} || $number % 4 == 0 ? 'off' : ())
	{
		my @all = (@settings, "htable_fdw.enable_lookup_join = $switch",
			'statement_timeout = ' . ($switch eq 'off' ? "'5s'" : "'15s'"));
		my $far = result_of('far', $sql, @all);
		$db->do('ROLLBACK TO one');
		if ($far eq 'failed with 57014') { $slow++; next }
		next if $far eq $near;
		diag("join $number ($switch, changes wait: $waits): $sql\n" . join('; ', @all) . "\nfar: $far\nnear: $near")
			if $wrong++ < $most_shown;
	}
	$db->do("SET LOCAL $_") for 'search_path = far, public', @settings;
	$looked_up++ if HTableTest::explain_text($db, $sql) =~ /HBase Lookup Join/;
	$full++ if $near !~ m{^(?:0 |failed)};
	$db->do('ROLLBACK TO one');
}

# Makes the same uncommitted changes in both schemas.
sub change
{
	for my $schema ('far', 'near')
	{
		$db->do("UPDATE $schema.numbers SET a = 11 WHERE id % 7 = 3");
		$db->do("DELETE FROM $schema.numbers WHERE id BETWEEN 20 AND 30");
		$db->do("INSERT INTO $schema.numbers VALUES (25, 1, 'k1'), (1000, 2, 'k2')");
		$db->do("DELETE FROM $schema.salted WHERE e = 5");
		$db->do("INSERT INTO $schema.salted VALUES ('k77', 1, 'new')");
		$db->do("UPDATE $schema.pairs SET c = 1 WHERE p = 'k3'");
	}
	$waits = 1;
}

$db->do('BEGIN');
for my $number (1 .. $joins)
{
	change() if $number == int($joins * 0.8);
	compare($number);
	note("$number joins") if $number % 200 == 0;
}
$db->do('ROLLBACK');
is($wrong, 0, "$joins joins give the rows of local tables, with look-up joins and without");
is($failed, 0, '... and none fails');
cmp_ok($slow, '<', $joins / 10, "... but $slow that take too long one key at a time");
cmp_ok($looked_up, '>', $joins / 5, "$looked_up of them looked up keys");
cmp_ok($full, '>', $joins / 2, "$full of them had rows");

$db->disconnect;
$t->finish;
done_testing();
