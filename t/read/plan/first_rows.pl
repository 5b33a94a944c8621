# first_rows.pl - plans that read only some rows, for LIMIT, EXISTS, min and max or an unused join, give the results of
# local tables.
#
# The statements are random; HTABLE_TEST_STATEMENTS sets their number.  The indexes have stale entries, and some
# statements run after uncommitted changes, or from generic plans.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many);
use HTableUtils qw(pick);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
srand $seed;
my $t = HTableTest->begin("first_rows$seed");
my $statements = how_many('HTABLE_TEST_STATEMENTS', 200, 5000);
my %db = map { $_ => $t->connect } qw(far near);

sub between { my ($low, $high) = @_; return $low + int rand $high - $low + 1 }

# ---- tables ----

# Column a has groups of very different sizes, b has ties, NULLs and negative values, and s has NULLs.
my $columns = 'k int NOT NULL, a int NOT NULL, b int, s text COLLATE "C"';
my $rows = q{SELECT i - 700 AS k, CASE WHEN i % 2 = 0 THEN 1 ELSE i % 23 - 3 END AS a,}
	. q{ nullif(i * 37 % 701 - 200, 50) AS b, nullif('s' || i * 11 % 97, 's5') AS s FROM generate_series(1, 1400) AS i};
my $hbase = $t->table('all');
my %layouts = (
	signed => "table_name '$hbase', encoding 'binary'",
	ordered => "table_name '$hbase', encoding 'ordered'",
	salted => "encoding 'phoenix', salt_buckets '3'");
my @indexed = sort keys %layouts;
my %indexes = (a_b => 'a, b, k', b => 'b, k', s => 's, k');
my %definitions = (k => 'k int NOT NULL', a => 'a int NOT NULL', b => 'b int NOT NULL', s => 's text NOT NULL');

sub foreign_table
{
	my ($name, $layout, $definition, $key, $more, $stored_as) = @_;
	my $place = $layout ne 'salted' ? "key_prefix '$stored_as.'" : "table_name '" . $t->table($stored_as) . "'";
	$t->htool("create\t" . $t->table($name) . "\tf\t\\x01") if $layout eq 'salted' && $name eq $stored_as;
	return $db{far}->do("CREATE FOREIGN TABLE $name ($definition) SERVER hbase"
		. " OPTIONS (key '$key', family 'f', row_marker 'f:m', $layouts{$layout}, $place$more)");
}

$t->htool("create\t$hbase\tf\tordered.\\x2B\\x80\tsigned_b.\\x00\\x00\\x01");
$db{far}->do("ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')");
$db{$_}->do("CREATE SCHEMA $_; SET search_path = $_, public; SET jit = off; SET client_min_messages = error")
	for keys %db;
for my $name (@indexed)
{
	foreign_table($name, $name, $columns, 'k',
		", indexes '" . join(', ', map { "${name}_$_" } sort keys %indexes) . "'", $name);
	foreign_table("${name}_writer", $name, $columns, 'k', '', $name);
	foreign_table("${name}_groups", $name, $columns, 'a, k', '', "${name}_groups");
	for my $index (sort keys %indexes)
	{
		my @parts = split /, /, $indexes{$index};
		my %definition = %definitions;
		$definition{s} = q{s text OPTIONS (column ':key', terminator '\x00') NOT NULL} if $name eq 'signed';
		$definition{b} = q{b int OPTIONS (column ':key', "order" 'desc') NOT NULL}
			if $name ne 'signed' && $index eq 'a_b';
		foreign_table("${name}_$index", $name, join(', ', @definition{@parts}), $indexes{$index},
			q{, insert_mode 'upsert'}, "${name}_$index");
		# Every seventh row also has a stale entry, and so have some rows that do not exist.
		$db{far}->do("INSERT INTO ${name}_$index SELECT $indexes{$index} FROM (SELECT * FROM ($rows) AS r UNION ALL"
			. " SELECT k * 3, a, 400 - b, s || 'x' FROM ($rows) AS r WHERE k % 7 = 0) AS r"
			. " WHERE ROW(@{[ join ', ', @parts ]})"
			. ' IS NOT NULL');
	}
	$db{far}->do("INSERT INTO ${name}_$_ $rows") for qw(writer groups);
	$db{near}->do($_) for "CREATE TABLE $name ($columns)", "INSERT INTO $name $rows",
		map { "CREATE VIEW ${name}_$_ AS TABLE $name" } qw(writer);
	$db{near}->do("CREATE TABLE ${name}_groups AS TABLE $name");
}
for my $db (values %db)
{
	$db->do($_) for 'CREATE TABLE few AS SELECT i AS n FROM generate_series(-4, 24, 2) AS i', 'ANALYZE few, ordered',
		'ANALYZE signed_groups', "CREATE TABLE local ($columns)",
		"INSERT INTO local SELECT k + 5000, a, b, s FROM ($rows) r", 'CREATE INDEX ON local (a)', 'ANALYZE local',
		'CREATE VIEW unioned AS TABLE ordered UNION ALL TABLE local',
		'CREATE VIEW unioned_groups AS TABLE local UNION ALL TABLE signed_groups';
}

# ---- statements ----

sub filter
{
	my @filters = ('k % 3 = 0', 'k > ' . between(-700, 700), 'k BETWEEN 10 AND ' . between(0, 300), q{s < 's3'},
		'b > ' . between(-200, 500), 'b BETWEEN -100 AND ' . between(-100, 500), q{s = 's} . between(0, 99) . q{'},
		'abs(k) < ' . between(0, 60));
	return join '', map { ' AND ' . pick(@filters) } 1 .. pick(0, 0, 1, 1, 2);
}

# Returns a query whose rows are determined although it has a LIMIT, which is the parameter $1.
sub random_query
{
	my $table = pick(@indexed, @indexed, 'unioned');
	my $groups = "${table}_groups";
	my $group = 'a = ' . pick(1, 1, between(-4, 20));
	my ($way, $extreme, $not) = (pick('', 'DESC'), pick(qw(min max)), pick('', 'NOT'));
	my $limit = 'LIMIT $1' . pick('', '', ' OFFSET ' . between(0, 30));
	my $sorted = pick('b IS NOT NULL', "b IS NOT NULL AND $group", 'b < ' . between(-200, 500)) . filter();
	return pick(
		"SELECT b FROM $table WHERE $sorted ORDER BY b $way $limit",
		"SELECT * FROM $table WHERE $sorted ORDER BY b $way, k " . pick('', 'DESC') . " $limit",
		"SELECT * FROM $table WHERE $sorted ORDER BY b $way, s, k $limit",
		"SELECT a, b FROM $table WHERE b IS NOT NULL" . filter() . " ORDER BY a $way, b "
			. pick('', 'DESC') . " $limit",
		"SELECT * FROM $table WHERE s > 's' " . filter() . " ORDER BY s $way, k $way $limit",
		"SELECT * FROM $table WHERE $group" . filter() . " ORDER BY b $way NULLS " . pick(qw(FIRST LAST))
			. ", k $limit",
		"SELECT * FROM $table WHERE $group AND b IS NOT NULL" . filter() . " ORDER BY k $way $limit",
		"SELECT * FROM $table " . pick('', 'LEFT') . " JOIN few ON n " . pick('=', '>') . " a WHERE $sorted"
			. " ORDER BY b $way, " . pick('k, n', 'n, k', 'k + 1, n') . " $limit",
		"SELECT b FROM $table WHERE $sorted AND ($not EXISTS (SELECT FROM few WHERE n = a)" . pick('', ' OR k < 0')
			. ") ORDER BY b $way $limit",
		"SELECT t.*, u.s FROM (SELECT * FROM $table WHERE $sorted) t JOIN ordered u ON u.k = t." . pick(qw(a a b))
			. " ORDER BY t.b $way, t.k $limit",
		"SELECT count(*), count(DISTINCT k) FROM (SELECT k FROM $table WHERE $sorted $limit) AS page",
		"SELECT count(*), sum(k) FROM $table WHERE $group AND b BETWEEN -200 AND 500" . filter(),
		"SELECT $extreme(b) FROM $table WHERE " . pick('true', $group) . filter(),
		"SELECT n, t.* FROM few, LATERAL (SELECT b FROM $table WHERE a = n AND b IS NOT NULL ORDER BY b $way $limit) t"
			. ' ORDER BY 1, 2',
		"SELECT n FROM few WHERE $not EXISTS (SELECT FROM $table WHERE a = n AND b IS NOT NULL" . filter()
			. ') ORDER BY 1',
		"SELECT n FROM few WHERE $not EXISTS (SELECT FROM $groups WHERE a = n" . filter() . ') ORDER BY 1',
		"SELECT count(*), count(DISTINCT (n, k)) FROM (SELECT n, k FROM few JOIN $groups ON a = n"
			. filter() . " $limit) p",
		"SELECT a, $extreme(k) FROM $groups WHERE true" . filter() . " GROUP BY a ORDER BY a $way",
		"SELECT a, $extreme(k) + 1 FROM $groups GROUP BY a HAVING " . pick(qw(min max)) . '(k) <> 0 ORDER BY 2, 1',
		'SELECT count(*), sum(n) FROM few LEFT JOIN '
			. pick("$table ON k = n", "$groups ON a = n", "$groups ON a = n AND k = n * 2", "$table ON k >= n * 30"));
}

sub random_change
{
	my $table = pick(@indexed) . '_writer';
	my $some = 'k % ' . pick(5, 50, 200) . ' = ' . between(0, 4);
	return pick("UPDATE $table SET b = " . pick('-b', 'NULL', 1000, -1000) . ", a = 1 WHERE $some",
		"DELETE FROM $table WHERE " . pick($some, 'b > 450', 'b < -150'),
		"INSERT INTO $table SELECT 9000 + i, 1, 600 - i * 100, 's' || i FROM generate_series(1, 10) AS i");
}

sub random_settings
{
	my $off = sub { rand() < $_[0] ? 'off' : 'on' };
	my %settings = ((map { ("enable_$_" => $off->(0.6)) } qw(hashjoin mergejoin material memoize)),
		(map { ("htable_fdw.enable_$_" => $off->(0.07)) } qw(index_batches unique_key lookup_join limit value_filter)),
		work_mem => pick(q{'64kB'}, ('DEFAULT') x 4), plan_cache_mode => pick(qw(auto force_generic_plan)));
	return join '; ', map { "SET LOCAL $_ = $settings{$_}" } sort keys %settings;
}

sub rows_in_order
{
	my ($db, $sql) = @_;
	return eval { join '; ', map { join ',', map { $_ // 'NULL' } @$_ } @{ $db->selectall_arrayref($sql) } }
		// 'failed: ' . $db->errstr;
}

my %shapes = (
	'the order of an index' => qr/Index Batches: in/, 'batches of an index' => qr/Index Batches: until/,
	'seeks for min or max' => qr/Group Key.*HBase Distinct/s, 'lookup joins' => qr/Lookup Join/,
	'the order of an index below a join' => qr/Limit.*Limit.*Nested Loop.*Index Batches: in/s,
	'removed joins' => qr/^(?!.*Foreign Scan)/s);
my ($differences, %seen) = (0);
for my $number (1 .. $statements)
{
	my ($sql, $settings) = (random_query(), random_settings());
	my @changes = map { random_change() } rand() < 0.25 ? (1, 2) : ();
	@changes = ($changes[0]) if grep({ /^INSERT/ } @changes) == 2;
	my @limits = map { pick(1, 3, 10, 10, 50, 150, 600, 0, 'NULL') } 1, 2;
	my %results;
	for my $side (keys %db)
	{
		$db{$side}->do($_) for "BEGIN; $settings", @changes, "PREPARE query (bigint) AS $sql";
		$results{$side} = join "\n", map { rows_in_order($db{$side}, "EXECUTE query ($_)") } @limits;
	}
	my $plan = rows_in_order($db{far}, "EXPLAIN (VERBOSE, COSTS OFF) EXECUTE query ($limits[0])");
	$seen{$_} += $plan =~ $shapes{$_} for keys %shapes;
	$_->do('ROLLBACK; DEALLOCATE query') for values %db;
	next if $results{far} eq $results{near} && $results{far} !~ /failed/;
	diag sprintf "statement $number, limits @limits: %s\nforeign: %.400s\nlocal: %.400s\n%s",
		join(";\n", $settings, @changes, $sql), @results{qw(far near)}, $plan if ++$differences <= 5;
}
is($differences, 0, "each of $statements statements gives the rows of local tables");
cmp_ok($seen{$_}, '>', 0, "the plans have $_ ($seen{$_})") for sort keys %shapes;
$t->finish;
done_testing();
