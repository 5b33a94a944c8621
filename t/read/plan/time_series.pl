# time_series.pl - expressions of time, range operators and the newest rows of groups give the results of local tables.
#
# The statements are random; HTABLE_TEST_STATEMENTS sets their number.  The rows lie around clock changes, the ends of
# months and the epochs.  Predicates compare an expression with its value in some row, so every bound has rows near it.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick plan_of);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
srand $seed;
my $t = HTableTest->begin("time_series$seed");
my $statements = how_many('HTABLE_TEST_STATEMENTS', 250, 5000);
my %db = map { $_ => $t->connect } qw(far near);

# ---- tables ----

# Lord Howe shifts by half an hour, Apia has skipped a day, and the last two have changed at or just after midnight.
my %changes = (
	'America/New_York' => [ '2024-03-10 07:00', '2024-11-03 06:00', '1967-10-29 06:00' ],
	'Australia/Lord_Howe' => [ '2024-04-06 15:00', '2024-10-05 15:30' ],
	'Pacific/Apia' => ['2011-12-30 10:00'],
	'America/Sao_Paulo' => [ '2017-10-15 03:00', '2018-02-18 02:00' ],
	'America/St_Johns' => ['2006-10-29 02:31']);
my @zones = sort keys %changes;
my @others = qw(1970-01-01 2000-01-01 2024-01-30);
my $centers = join ',', @others, map { @{ $changes{$_} } } @zones;

# Device 1 has every instant twice, and the devices from 10 on have about three rows each.
my $instants = <<"SQL";
SELECT center, device, at, (row_number() OVER ())::int AS id
FROM unnest('{$centers}'::timestamptz[]) WITH ORDINALITY AS c(center, number), unnest('{-31,-1,0,1,30}'::int[]) AS day,
	generate_series(-4, 4) AS i,
	LATERAL (SELECT center + make_interval(days => day, mins => i * 20, secs => i % 2 / 1000.0)) AS a(at),
	unnest(ARRAY[1, 1, (i + day) % 3 * 2, CASE WHEN i = 0 AND abs(day) < 2 THEN 9 + number::int END]) AS device
WHERE device IS NOT NULL
SQL
my %value_of = (
	timestamptz => 'at', timestamp => q{at AT TIME ZONE 'America/New_York'}, date => 'at::date',
	bigint => '(extract(epoch FROM at) * 1000)::bigint', int => 'extract(epoch FROM at)::int');

# Each table has the type of its column x, that column's options, its key and its encoding.
my $descending = q{OPTIONS (column ':key', "order" 'desc')};
my %tables = (
	plain => [ 'timestamptz', '', 'device, x, id', 'postgres' ],
	endless => [ 'timestamptz', '', 'x, id', 'postgres' ],
	descending => [ 'timestamptz', $descending, 'device, x, id', 'ordered' ],
	signed => [ 'timestamptz', '', 'device, x, id', 'binary' ],
	salted => [ 'timestamptz', '', 'device, x, id', 'postgres' ],
	local_times => [ 'timestamp', '', 'device, x, id', 'postgres' ],
	days => [ 'date', '', 'device, x, id', 'postgres' ],
	milliseconds => [ 'bigint', '', 'device, x, id', 'binary' ],
	seconds => [ 'int', $descending, 'x, id', 'phoenix' ],
	stamped => [ 'timestamptz', q{OPTIONS (column ':timestamp')}, 'id', 'postgres' ],
	indexed => [ 'timestamptz', '', 'id', 'postgres' ]);
my @grouped = grep { $tables{$_}[2] =~ /device/ } sort keys %tables;
my ($shared, $salted) = map { $t->table($_) } qw(shared salted);

$t->htool("create\t$shared\tf\tplain.\\x80\tsigned.\\x00\\x00\\x00\\x01\\x00\\x00\\x01", "create\t$salted\tf\t\\x01");
$db{$_}->do("CREATE SCHEMA $_; SET search_path = $_, public; SET jit = off; SET timezone = 'UTC'") for keys %db;
$db{far}->do($_) for "ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')",
	'SET client_min_messages = error', "CREATE TABLE public.instant AS $instants";
for my $name (sort keys %tables)
{
	my ($type, $options, $key, $encoding) = @{ $tables{$name} };
	my $place = $name eq 'salted' ? "table_name '$salted', salt_buckets '3'" :
		"table_name '$shared', key_prefix '$name.'";
	$db{far}->do("CREATE FOREIGN TABLE $name (device int NOT NULL, x $type $options NOT NULL, id int NOT NULL, v int)"
		. " SERVER hbase OPTIONS ($place, key '$key', family 'f', row_marker 'f:m', encoding '$encoding')");
	$db{near}->do("CREATE TABLE $name (device int, x $type, id int, v int)");
	$_->do("INSERT INTO $name SELECT device, $value_of{$type}, id, nullif(id * 7 % 10, 9) FROM instant"
		. ($name eq 'stamped' ? q{ WHERE at >= 'epoch'} : '')) for values %db;
}
$db{far}->do($_) for 'CREATE FOREIGN TABLE by_x (x timestamptz, id int) SERVER hbase OPTIONS (key \'x, id\','
	. " table_name '$shared', key_prefix 'by_x.', family 'f', row_marker 'f:m', encoding 'postgres')",
	'INSERT INTO by_x SELECT x, id FROM indexed', q{ALTER TABLE indexed OPTIONS (indexes 'by_x')};
$_->do(q{INSERT INTO endless VALUES (1, 'infinity', -1), (1, '-infinity', -2), (1, '3000-01-01 BC', -3),}
	. q{ (1, '200000-01-01', -4); ANALYZE plain, signed, days, seconds, indexed}) for values %db;

# ---- expressions ----

my $zone;

sub interval
{
	return sprintf q{interval '%s'},
		pick('7 h', '-30 min', '1 day', '-1 day', '1 mon', '-1 mon', '1 mon 1 day -1 h', '31 days', '1 year');
}

# Returns the steps that apply to a type.  Each has the type of its result and its text, where # is the input.
sub steps_of
{
	my ($type) = @_;
	my ($unit, $sign) = (pick(qw(minute hour hour day day week month year)), pick(qw(+ -)));
	my $place = pick($zone, $zone, qw(UTC CET LHDT EST5EDT));
	my $factor = pick(1000, 1000, 3600, 86_400_000, 7, -60);
	my $field = pick(qw(epoch epoch year isoyear hour));
	my $stride = pick('15 min', '1 h', '1 day');
	my @fields = ([ numeric => "extract($field FROM #)" ], [ float8 => "date_part('$field', #)" ]);
	my @times = (@fields, [ date => '#::date' ], [ $type => "date_trunc('$unit', #)" ],
		[ $type => "(# $sign " . interval() . ')' ], [ $type => '(' . interval() . ' + #)' ],
		[ $type => "date_bin('$stride', #, $type '2001-01-01')" ],
		[ interval => pick("($type '2024-01-01' - #)", "(# - $type '2010-01-01')") ]);
	my @numbers = ([ $type => "(# / $factor)" ], [ $type => "(# $sign $factor)" ], [ $type => "($factor - #)" ],
		[ $type => '(-#)' ], [ timestamptz => 'to_timestamp(# / 1000.0)' ], [ timestamptz => 'to_timestamp(#)' ]);
	return @times, [ timestamp => "(# AT TIME ZONE '$place')" ], [ timestamp => '#::timestamp' ],
		[ $type => "date_trunc('$unit', #, '$place')" ] if $type eq 'timestamptz';
	return @times, [ timestamptz => "(# AT TIME ZONE '$place')" ], [ timestamptz => '#::timestamptz' ]
		if $type eq 'timestamp';
	return [ date => "(# $sign 3)" ], [ int => q{(# - date '2020-01-01')} ], [ timestamptz => '#::timestamptz' ],
		[ timestamp => "(# $sign " . interval() . ')' ], [ numeric => 'extract(year FROM #)' ] if $type eq 'date';
	return [ numeric => 'extract(epoch FROM #)' ], [ timestamptz => q{(timestamptz '2024-01-01' + #)} ]
		if $type eq 'interval';
	return @numbers, [ $type => pick(qw(floor ceil round trunc)) . "(# / $factor)" ], [ bigint => '#::bigint' ],
		[ $type => '(# * 1000)' ] if $type =~ /numeric|float8/;
	return @numbers, [ bigint => '(# * 1000::bigint)' ], [ numeric => '(# / 7.0)' ],
		[ timestamptz => q{(timestamptz 'epoch' + # * interval '1 ms')} ];
}

# Returns an expression of x, its type, and its values in two rows near one instant, in ascending order.
sub random_expression
{
	my ($table) = @_;
	my ($type, $expression) = ($tables{$table}[0], 'x');
	for (1 .. pick(0, 1, 1, 1, 2, 2, 3, 4))
	{
		($type, my $text) = @{ pick(steps_of($type)) };
		$expression = $text =~ s/#/$expression/r;
	}
	my ($center, $shuffle) = (pick(@{ $changes{$zone} }, @{ $changes{$zone} }, pick(@others)), rand);
	# PostgreSQL converts between these types when it compares them.
	my $as = $type =~ /^(date|timestamp)/ && chance(0.15) ? pick(qw(date timestamp timestamptz)) : $type;
	my $values = $db{near}->selectcol_arrayref("SELECT ($expression)::$as FROM (SELECT x FROM $table JOIN instant"
		. " USING (id) ORDER BY center <> '$center UTC', md5(id || '$shuffle') LIMIT 2) AS s ORDER BY 1");
	return $expression, $as, $as eq $type, @$values;
}

my %range_of = (timestamptz => 'tstz', timestamp => 'ts', date => 'date', bigint => 'int8', int => 'int4',
	numeric => 'num');

# ---- statements ----

sub filter
{
	my @filters = ('v = 3', 'v < 8', 'v IS NULL', 'id % 7 = 0', 'device = 1', 'device IN (-2, 1, 12)', 'device > 0');
	return join ' AND ', 'true', map { pick(@filters) } 1 .. pick(0, 0, 1, 1, 2);
}

# Returns a predicate on an expression of x, the type of its parameters $1 and $2, and their values.
sub random_predicate
{
	my ($table) = @_;
	my ($e, $type, $is_same_type, @values) = eval { random_expression($table) } or return random_predicate($table);
	my ($op, $kind, $ends) = (pick(qw(= = < <= > >=)), $range_of{$type}, pick('[)', '[]', '()', '(]'));
	my @forms = ("$e $op \$1", "$e $op \$1", "\$2 $op $e", "$e BETWEEN \$1 AND \$2", "$e IN (\$1, \$2)",
		"($e < \$1 OR $e = \$2)");
	push @forms, "$e <\@ ${kind}range(\$1, \$2, '$ends')", "${kind}range(\$1, NULL, '$ends') \@> $e",
		"$e <\@ ${kind}multirange(${kind}range(NULL, \$1), ${kind}range(\$2, \$2, '[]'))" if $kind && $is_same_type;
	$values[1] = $type =~ /int/ ? undef : pick(undef, 'infinity') if chance(0.05);
	return pick(@forms), $type, map { $db{near}->quote($_) } @values;
}

sub query_on_expression
{
	my ($table, $predicate) = @_;
	my $where = join ' AND ', filter(), $tables{$table}[2] =~ /device/ && chance(0.7) ? 'device = 1' : ();
	my $joined = $predicate =~ s/\$1/low/gr =~ s/\$2/high/gr;
	return pick(("SELECT count(*), sum(id) FROM $table WHERE $where AND $predicate") x 2,
		"SELECT count(*), sum(id) FROM (VALUES (\$1, \$2), (\$2, \$2)) AS b(low, high) "
			. pick('', 'LEFT') . " JOIN $table ON $where AND $joined");
}

# Returns a query whose rows are determined although it needs only $3 rows of each group.
sub query_on_groups
{
	my ($table, $predicate) = @_;
	my $from = "FROM $table WHERE " . filter() . (chance(0.3) ? " AND $predicate" : '');
	my ($way, $other) = map { pick('', 'DESC') } 1, 2;
	my $extremes = pick('min(x), max(x)', 'max(x), min(x), count(DISTINCT device)', 'max(x)', 'min(x)');
	my $window = pick(('PARTITION BY device') x 4, 'PARTITION BY device % 2', 'PARTITION BY v', '')
		. " ORDER BY x $way";
	my $first = pick('n <= $3', 'n <= $3', 'n < $3', 'n = $3', '$3 >= n', 'n BETWEEN 2 AND $3');
	my $limit = 'LIMIT $3' . pick('', '', ' OFFSET 4');
	return pick(
		"SELECT device, $extremes $from GROUP BY device" . pick('', " ORDER BY device $way $limit"),
		"SELECT $extremes $from",
		"SELECT x $from ORDER BY x $way $limit",
		"SELECT * $from ORDER BY x $way, " . pick('', 'v, ', 'device, ') . "id $other $limit",
		"SELECT * $from ORDER BY x $way FETCH FIRST 5 ROWS WITH TIES",
		"SELECT * FROM (SELECT x, row_number() OVER ($window) AS n $from) AS s WHERE $first",
		"SELECT * FROM (SELECT *, row_number() OVER ($window, id $other) AS n $from) AS s WHERE $first AND v > 2",
		'SELECT * FROM (SELECT *, ' . pick(qw(rank rank rank dense_rank)) . '() OVER w AS n'
			. pick('', '', ', dense_rank() OVER w', ', count(*) OVER (PARTITION BY device)')
			. " $from WINDOW w AS ($window" . pick('', '', ', v') . ")) AS s WHERE $first");
}

sub random_change
{
	my ($table) = @_;
	my $some = 'id % ' . pick(20, 100) . ' = ' . int rand 20;
	return pick("DELETE FROM $table WHERE " . pick($some, "x = (SELECT max(x) FROM $table)"),
		$table eq 'indexed' ? () : "INSERT INTO $table SELECT device + id % 3, x, id + 9000, 3 FROM $table WHERE $some",
		$table eq 'stamped' ? () : "UPDATE $table SET v = 3 WHERE $some");
}

sub random_settings
{
	my %settings = ((map { ("enable_$_" => pick(qw(on off))) } qw(hashjoin mergejoin material hashagg)),
		'htable_fdw.enable_skip_scan' => chance(0.05) ? 'off' : 'on',
		plan_cache_mode => pick(qw(auto force_generic_plan)));
	return join '; ', map { "SET LOCAL $_ = $settings{$_}" } sort keys %settings;
}

my %shapes = (
	'key ranges from expressions' => qr/date_bin.*: key range/, 'ranges from range operators' => qr/<@.*: key range/,
	'key ranges from joins' => qr/VALUES.*: key range/, 'time ranges' => qr/: time range/, indexes => qr/by_x/,
	'seeks to both ends' => qr/Group Limit: the first/, 'seeks with ties' => qr/Group Limit: .*ties/,
	'seeks for windows' => qr/WindowAgg.*Group Limit/s);
my ($compared, $differences, %seen) = (0, 0);
while ($compared < $statements)
{
	my $on_groups = chance(0.35);
	my $table = pick($on_groups ? @grouped : sort keys %tables);
	$zone = pick(@zones);
	$_->do("SET timezone = '$zone'") for values %db;
	my ($predicate, $type, @values) = random_predicate($table);
	my $sql = $on_groups ? query_on_groups($table, $predicate) : query_on_expression($table, $predicate);
	my @before = ('BEGIN', random_settings(), chance(0.2) ? random_change($table) : (),
		"PREPARE query ($type, $type, bigint) AS $sql");
	my $execute = 'EXECUTE query (' . join(', ', @values, pick(1, 2, 3, 3, 5, 20, 150, 0, 'NULL')) . ')';
	$_->do(join ';', @before) for values %db;
	my ($local, $foreign) = map { outcome($db{$_}, $execute) } qw(near far);
	my $plan = $foreign =~ /^SQLSTATE/ ? $db{far}->errstr : plan_of($db{far}, $execute, 'VERBOSE, COSTS OFF');
	$_->do('ROLLBACK; DEALLOCATE query') for values %db;
	# The expression fails for some row, which a scan with a range need not read.
	next if $local =~ /^SQLSTATE (22|0A)/;
	$compared++;
	$seen{$_} += $plan =~ $shapes{$_} for keys %shapes;
	next if $foreign eq $local && $local !~ /^SQLSTATE/;
	diag sprintf "statement $compared in $zone: %s\nforeign: %.400s\nlocal: %.400s\n%s",
		join(";\n", @before, $execute), $foreign, $local, $plan if ++$differences <= 8;
}
is($differences, 0, "each of $statements statements gives the rows of local tables");
cmp_ok($seen{$_}, '>', 0, "the plans have $_ ($seen{$_})") for sort keys %shapes;

# A parallel worker does not get the parameters of an outer query.
$_->do(<<'SQL') for values %db;
CREATE TABLE late AS SELECT 1 AS device, timestamptz '2100-01-01' AS x FROM generate_series(1, 1000);
ANALYZE late;
SET parallel_setup_cost = 0; SET parallel_tuple_cost = 0; SET min_parallel_table_scan_size = 0;
SET enable_async_append = off
SQL
$db{far}->do(q{ALTER TABLE plain OPTIONS (async_capable 'false')});
for my $order ('ORDER BY x', '')
{
	my $sql = 'SELECT (SELECT min(x) FROM (SELECT x FROM (SELECT x FROM plain UNION ALL SELECT x FROM late) AS u'
		. " $order LIMIT n) AS s) FROM unnest(array_fill(" . ($order ? 3 : 5000) . ', ARRAY[4])) AS n';
	is(outcome($db{far}, $sql), outcome($db{near}, $sql), "an outer LIMIT loses no rows in a parallel plan $order");
}
$t->finish;
done_testing();
