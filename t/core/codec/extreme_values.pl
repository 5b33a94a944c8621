# extreme_values.pl - the least, greatest, infinite and neighbouring values of each type, in each encoding,
# are stored and read back or are refused, and conditions on them find what they find in a local table.
#
# t/lib/HTableEdges.pm has the table of types, encodings and values.
#
#	HTABLE_TEST_SEED		decides which comparisons are tried
#	HTABLE_TEST_COMPARISONS	how many of them for each way to declare a column
#	HTABLE_TEST_LAYOUTS		for which declarations: a pattern of type and options
#	HTABLE_TEST_ALL			each value of each comparable type with each operator, and more of the other forms
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableEdges qw(layouts values_of comparands foreign_bytes);
use HTableTest qw(how_many);
use HTableUtils qw(outcome pick);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_226;
my $comparisons = how_many('HTABLE_TEST_COMPARISONS', 20, 300);
my $wanted = $ENV{HTABLE_TEST_LAYOUTS} // q{.};
my $most_shown = 5;
srand $seed;
note("seed $seed");

my @operators = qw(< <= = >= > <>);
my @zones = ('UTC', 'Pacific/Kiritimati', 'America/Los_Angeles', '<+167>-167', '<-167>+167');

my $t = HTableTest->begin('extreme_values');
my $db = $t->connect;
my $table = $t->table('values');
$db->do($_) for 'SET client_min_messages = error', 'SET timezone = UTC', 'SET synchronous_commit = off',
	'SET plan_cache_mode = force_generic_plan', qq{SELECT htable_create_table('hbase', '$table', '"f"')},
	map { "CREATE DOMAIN ${_}_domain AS $_" } qw(int8 float4 timestamp);

# store() inserts the rows of table "offered" into the foreign table one by one, and copies each accepted row to the
# local table "near".
$db->do(<<'SQL');
CREATE FUNCTION store(target text) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	number int;
BEGIN
	FOR number IN SELECT n FROM offered LOOP
		BEGIN
			EXECUTE format('INSERT INTO %s SELECT v, n, v FROM offered WHERE n = $1', target) USING number;
			INSERT INTO near SELECT v, n, v FROM offered WHERE n = number;
		EXCEPTION WHEN data_exception OR not_null_violation THEN NULL;
		END;
	END LOOP;
END $$
SQL

my $tables = 0;
my $compared = 0;

# Recreates the foreign table "far" with the key prefix $prefix, by default an unused one.
sub declare
{
	my ($columns, $options, $prefix) = @_;
	$prefix //= ++$tables;
	$db->do("DROP FOREIGN TABLE IF EXISTS far; CREATE FOREIGN TABLE far ($columns)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'f', key_prefix '$prefix#', use_remote_estimate 'off', "
		. ($options // q{write_mode 'transaction'}) . ')');
	return;
}

sub collated { my ($type) = @_; return $type =~ /text|char/ ? 'COLLATE "C"' : q{} }

# Creates the foreign table "far" and the local table "near", with a type's edge values both as row key k and as cell c.
# With $paired, the row number n is a second part of the key.
sub load
{
	my ($layout, $paired) = @_;
	my ($type, $options, $collation) = (@{$layout}{qw(type options)}, collated($layout->{type}));
	my $number = $paired ? q{column ':key', encoding 'phoenix'} : q{encoding 'binary'};
	my $i = 0;
	$number = q{column ':key', encoding 'ordered'} if $paired && $layout->{encoding} ne 'phoenix';
	declare("k $type OPTIONS (column ':key', $options) $collation NOT NULL, n int OPTIONS ($number) NOT NULL,"
		. " c $type OPTIONS ($options) $collation NOT NULL");
	$db->do('DROP TABLE IF EXISTS near, offered; CREATE TEMP TABLE near (LIKE far); CREATE TEMP TABLE offered AS'
		. " SELECT DISTINCT ON (v) v $collation AS v, n FROM (VALUES "
		. join(', ', map { "($_, " . $i++ . ')' } values_of($type))
		. q{) AS listed (v, n) ORDER BY v, n; SELECT store('far')});
	return;
}

# Runs a statement, as a prepared one if it has parameters, and rolls its changes back.
sub answer
{
	my ($name, $zone, $sql, @parameters) = @_;
	$sql =~ s/\{T\}/$name/g;
	$db->do("BEGIN; SET LOCAL timezone = '$zone'" . (@parameters ? "; PREPARE asked AS $sql" : q{}));
	my $answer = outcome($db, @parameters ? 'EXECUTE asked (' . join(', ', @parameters) . ')' : $sql);
	$db->do('ROLLBACK; DEALLOCATE ALL');
	return $answer;
}

# Returns a description if a statement's results differ between "near" and "far".  A statement whose casts overflow on
# the local table is skipped.
sub difference
{
	my @statement = @_;
	my $near = answer('near', @statement);
	return if $near =~ /^SQLSTATE 2200[38]$/;
	my $far = answer('far', @statement);
	$compared++;
	return $far eq $near && $near !~ /SQLSTATE/ ? () : "@statement: $far, not $near";
}

sub none_of
{
	my ($name, @wrong) = @_;
	return is(join("\n", grep { defined } @wrong[ 0 .. $most_shown - 1 ]), q{}, $name);
}

# Returns a time zone, a statement that compares a column with values of one type, and its parameters.
sub random_statement
{
	my ($type, @columns) = @_;
	my $values = pick(comparands($type));
	my ($x, $y, $column, $op) = (pick(@{$values}), pick(@{$values}), pick(@columns), pick(@operators));
	my $as = $x =~ s/.*:://sr;
	my @conditions = (("$column $op $x") x 4, "$x $op $column", "$column BETWEEN $x AND $y",
		"$column NOT BETWEEN $x AND $y",
		"$column IN ($x, $y)", "($column, n) $op ($x, 5)", "($column $op $x OR $column = $y)");
	push @conditions, "$column = ANY (ARRAY[$x, $y])",
		"$column $op ANY (ARRAY[$x, $y])", "$column <> ALL (ARRAY[$x, $y])"
		if $as !~ /\[/;
	my $where = pick(@conditions);
	my @forms = (
		([ "SELECT n FROM {T} WHERE $where" ]) x 4,
		[ "SELECT count(*) FROM {T} WHERE $where" ],
		[ "SELECT array_agg(n) FROM (SELECT n FROM {T} WHERE $where ORDER BY k " . pick('ASC', 'DESC')
			. ' LIMIT 3) AS s' ],
		[ "SELECT n FROM {T} WHERE $column $op \$1::$as", $x ],
		[ "SELECT i, n FROM (VALUES (1, $x), (2, $y)) AS o (i, x) JOIN {T} ON $column = x" ],
		[ "SELECT i, (SELECT array_agg(n ORDER BY n) FROM {T} WHERE $column $op x)"
			. " FROM (VALUES (1, $x), (2, $y)) AS o (i, x)" ],
		[ "UPDATE {T} SET c = k WHERE $where RETURNING n" ],
		[ "DELETE FROM {T} WHERE $where RETURNING n" ]);
	return [ pick(@zones), @{ pick(@forms) } ];
}

# Returns one statement for each comparable value: all operators on the key and on the cell.
sub every_comparison
{
	my ($type) = @_;
	my @statements;
	foreach my $x (map { @{$_} } comparands($type))
	{
		push @statements, [ pick(@zones), join ' UNION ALL ',
			map { ("SELECT 'k $_', n FROM {T} WHERE k $_ $x", "SELECT 'c $_', n FROM {T} WHERE c $_ $x") } @operators ];
	}
	return @statements;
}

# Returns whether another row key part can follow one of this layout.  Phoenix's greatest DECIMALs must come last.
sub can_precede_key_part
{
	my ($layout) = @_;
	return $layout->{type} !~ /\[|bytea|^numeric$/ if $layout->{encoding} eq 'phoenix';
	return $layout->{encoding} =~ /ordered|postgres/
		|| ($layout->{encoding} =~ /binary/ && $layout->{type} !~ /numeric|text|char|bytea/);
}

# ---- each type in each encoding ----

# Few comparisons are pushed down in these encodings, so the short run tries fewer of them.
my $unordered = qr/^(?:text|hive|json)$/;

foreach my $layout (grep { "$_->{type} $_->{options}" =~ /$wanted/ } layouts())
{
	my ($type, $name) = ($layout->{type}, "$layout->{type} ($layout->{options})");
	load($layout, can_precede_key_part($layout) && rand() < 0.5);
	is(outcome($db, "SELECT v FROM offered WHERE ($layout->{stores}) <> (n IN (SELECT n FROM near))"), q{},
		"$name stores what it can hold, and refuses the rest");
	is(outcome($db, 'WITH stored AS MATERIALIZED (TABLE far) (TABLE stored EXCEPT ALL TABLE near)'
		. ' UNION ALL (TABLE near EXCEPT ALL TABLE stored)'),
		q{}, '... reads it back');
	my @statements = map { random_statement($type, qw(k c)) }
		1 .. $comparisons / ($layout->{encoding} =~ $unordered ? 5 : 1);
	push @statements, every_comparison($type) if $ENV{HTABLE_TEST_ALL};
	none_of('... and compares it as a local table does', map { difference(@{$_}) } @statements);
}

# ---- comparisons that every run tries ----

my $last = q{'294276-12-31 23:00+00'::timestamptz};
my @certain = (
	[ 'timestamp(3)', 'phoenix', 'UTC', q{< '294276-12-31'}, q{> '294276-12-30'},
		q{BETWEEN '2000-01-01' AND date '5874897-12-31'} ],
	[ 'timestamptz', 'phoenix', 'UTC', "< $last", q{>= date '294247-01-11'}, q{= '294247-01-10 04:00:54.775808+00'} ],
	[ 'date', 'phoenix', 'Pacific/Kiritimati', "> $last", ">= $last" ],
	[ 'int8', 'binary', 'UTC', map { ("$_ 9007199254740992::real", "$_ -9223372036854775808::real") } @operators ],
	[ 'int8', 'phoenix', 'UTC', map { "$_ 18014398509481984::real" } @operators ],
	[ 'numeric', 'phoenix', 'UTC', '< 1e130', q{>= 'Infinity'}, q{< 'NaN'} ]);
foreach my $case (@certain)
{
	my ($type, $encoding, $zone, @conditions) = @{$case};
	load({ type => $type, encoding => $encoding, options => "encoding '$encoding'" }, 0);
	none_of("$type in encoding $encoding: $conditions[0] and the like",
		map { difference($zone, $_) }
			map { ("SELECT n FROM {T} WHERE c $_", "DELETE FROM {T} WHERE k $_ RETURNING n") } @conditions);
}

# The planner encodes the values in the statistics as row keys.
foreach my $type (qw(int8_domain float4_domain timestamp_domain))
{
	load({ type => $type, encoding => 'phoenix', options => q{encoding 'phoenix'} }, 0);
	$db->do('ANALYZE far');
	none_of("a key of type $type is compared after ANALYZE",
		map { difference('UTC', "SELECT n FROM {T} WHERE k < $_") } values_of($type));
}

# ---- bytes that other programs have written ----

foreach my $case (foreign_bytes())
{
	my ($type, $options, $sqlstate, @bytes) = @{$case};
	my ($name, $prefix) = ("$type ($options)", ++$tables);
	my $columns = "k $type OPTIONS (column ':key', $options), n int, c $type OPTIONS ($options, on_bad_value '%s')";
	my @read;
	foreach my $i (0 .. $#bytes)
	{
		declare(q{k bytea OPTIONS (column ':key'), n int, c bytea}, undef, "$prefix.$i");
		$db->do("INSERT INTO far VALUES ('\\x$bytes[$i]', $i, '\\x$bytes[$i]')");
		declare(sprintf($columns, 'error'), undef, "$prefix.$i");
		push @read, map { outcome($db, "SELECT $_ FROM far") } qw(k c);
	}
	is("@read", join(q{ }, ("SQLSTATE $sqlstate") x @read), "$name raises an error for bytes beyond its range");

	declare(q{k bytea OPTIONS (column ':key'), n int, c bytea}, undef, $prefix);
	$db->do('INSERT INTO far VALUES ' . join ', ', map { "('\\x$bytes[$_]', $_, '\\x$bytes[$_]')" } 0 .. $#bytes);
	my @conditions = map { "{C} = $_" } map { @{$_} } comparands($type);
	@conditions = map { pick(@conditions) =~ s/=/pick(@operators)/er } 1 .. $comparisons if !$ENV{HTABLE_TEST_ALL};
	push @conditions, map { "{C} = $_" } values_of($type);
	declare(sprintf($columns, 'null'), q{on_bad_key 'skip'}, $prefix);
	my @found = grep { outcome($db, 'SELECT n FROM far WHERE ' . s/\{C\}/k/r) ne q{} } @conditions;
	declare(sprintf($columns =~ s/^.*?\), n/k bytea OPTIONS (column ':key'), n/r, 'null'), undef, $prefix);
	push @found, grep { outcome($db, 'SELECT n FROM far WHERE ' . s/\{C\}/c/r) ne q{} } @conditions;
	none_of('... and no condition finds them where they are skipped or NULL', @found);
}

# Old versions of Phoenix stored a TIMESTAMP's whole fraction of a second in its nanoseconds field.
declare(q{k int OPTIONS (column ':key'), c bytea OPTIONS (column 'f:c'),}
	. q{ at timestamp OPTIONS (column 'f:c', encoding 'phoenix')});
$db->do(q{INSERT INTO far (k, c) VALUES (1, '\x80000000000001f41dcd6500'), (2, '\x80000000000000001dcd6500')});
is(outcome($db, q{SELECT k FROM far WHERE at = '1970-01-01 00:00:00.5'}), '1; 2',
	'a condition finds the timestamps of old versions of Phoenix');

# ---- numbers with more digits than OrderedBytes keeps ----

declare(q{k numeric OPTIONS (column ':key', encoding 'ordered'), c numeric OPTIONS (encoding 'ordered')});
is(outcome($db, 'INSERT INTO far VALUES (1, repeat(\'9\', 131072)::numeric)'), 'SQLSTATE 22003',
	'a number that would be rounded out of range is refused');
$db->do('INSERT INTO far VALUES (1e131071, 1e-16383), (-1e-16383, -1e131071), (1, 1 + 1e-30)');
is(outcome($db, 'INSERT INTO far VALUES (2, 1 + 1e-31)'), 'SQLSTATE 22003',
	'... and so is any cell of more than 31 digits');
is(outcome($db,
	'SELECT count(*) FROM far WHERE (k, c) IN ((1e131071, 1e-16383), (-1e-16383, -1e131071), (1, 1 + 1e-30))'),
	3, 'the ends of numeric are stored');

# ---- the times of cells ----

my @times = qw(0 1 9007199254740991 9007199254740992 9007199254740993 9224318015999999 9224318016000000
	18014398509481985 9223372036854775806);
foreach my $shape (qw(row versions))
{
	my ($prefix, $options) = (++$tables, "shape '$shape', write_mode 'through'");
	my $columns = q{k int OPTIONS (column ':key'), n int, c %s OPTIONS (column ':timestamp')};
	declare(sprintf($columns, 'int8'), $options, $prefix);
	is(outcome($db, "INSERT INTO far VALUES (0, 0, $_)"), 'SQLSTATE 22008', "no cell has the time $_")
		for qw(-1 9223372036854775807);
	$db->do('INSERT INTO far VALUES ' . join ', ', map { "($_, $_, $times[$_])" } 0 .. $#times);
	is(outcome($db, 'SELECT array_agg(c ORDER BY n) FROM far'), '{' . join(q{,}, @times) . '}',
		"shape $shape keeps all other times");
	foreach my $type (qw(int8 timestamptz))
	{
		declare(sprintf($columns, $type), $options, $prefix);
		$db->do('DROP TABLE near; CREATE TEMP TABLE near AS TABLE far');
		my @statements = grep { $_->[1] =~ /^SELECT/ } map { random_statement($type, 'c') } 1 .. 3 * $comparisons;
		push @statements, map { [ 'UTC', "SELECT n FROM {T} WHERE c $_ 18014398509481984::real" ] } @operators
			if $type eq 'int8';
		none_of("... and compares them as $type", map { difference(@{$_}) } @statements);
	}
}

declare(q{k int OPTIONS (column ':key'), n int, at int8 OPTIONS (column ':timestamp'),}
	. q{ past int8 OPTIONS (column ':as_of')});
$db->do('INSERT INTO far VALUES (1, 1, 0), (2, 2, 9223372036854775806)');
is(join(q{|}, map { outcome($db, "SELECT n FROM far WHERE past = $_") }
	qw(-9223372036854775808 -1 0 9223372036854775805 9223372036854775806 9223372036854775807)),
	'||1|1|1; 2|1; 2', 'a table is read as of the first and the last times');

# There is no timestamp above the greatest one, so a row that was deleted at that time cannot be written again.
foreach my $mode (qw(through transaction))
{
	foreach my $shape (qw(row versions))
	{
		declare(q{k int OPTIONS (column ':key'), n int, at int8 OPTIONS (column ':timestamp')},
			"shape '$shape', write_mode '$mode'");
		$db->do($_) for 'INSERT INTO far VALUES (1, 1, 9223372036854775806)', 'DELETE FROM far';
		is(outcome($db, 'INSERT INTO far VALUES (1, 2)') . q{ } . outcome($db, 'SELECT n FROM far'), 'SQLSTATE 55000 ',
			"a row that the last time would hide is refused in shape $shape and mode $mode");
	}
}

foreach my $case ([ 'int8', 9223372036854775807 ], [ 'int8', 9223372036854775806 ],
	[ 'int8', 1000, 9223372036854775806 ],
	[ 'interval', '2147483647 days 2562047788 hours' ], [ 'interval', '1 day -1 hour' ])
{
	my ($type, $ttl, $time) = @{$case};
	declare("k int OPTIONS (column ':key'), n int, ttl $type OPTIONS (column ':ttl'),"
		. " at int8 OPTIONS (column ':timestamp')");
	is(outcome($db, "INSERT INTO far VALUES (1, 1, '$ttl', " . ($time // 'NULL') . ')') . q{ }
		. outcome($db, 'SELECT n FROM far'), '1 1',
		"a row with the TTL $ttl is there" . ($time ? ' at the last time' : q{}));
}

declare("k int OPTIONS (column ':key'), n int, ttl interval OPTIONS (column ':ttl'),"
	. " at int8 OPTIONS (column ':timestamp')");
$db->do($_) for 'INSERT INTO far VALUES (1, 1, NULL, 9223372036854775807 - 1798000000000)',
	"UPDATE far SET n = n + 1, ttl = '36500 days'";
is(outcome($db, 'SELECT n FROM far'), 2, 'an UPDATE with a TTL is there, also above a cell with a reversed timestamp');

$db->do('CREATE TYPE note AS (words text, at timestamp)');
declare("k int OPTIONS (column ':key', encoding 'binary'), v note OPTIONS (encoding 'text'),"
	. " raw text OPTIONS (column 'v', encoding 'text')");
$db->do("INSERT INTO far (k, raw) VALUES (1, ROW('call me now', '2020-01-01')::note), (2, '(later,now)')");
is(outcome($db, 'SELECT (v).words FROM far WHERE k = 1'), 'call me now',
	'a text field of a composite value may hold the word "now"');
is(outcome($db, 'SELECT v FROM far WHERE k = 2'), 'SQLSTATE 22007', '... and a timestamp may not');

# ---- counters ----

my @counts = qw(-9223372036854775808 -9223372036854775807 -1 0 1 9223372036854775806 9223372036854775807);
foreach my $options (q{encoding 'binary'}, q{encoding 'phoenix'}, q{encoding 'phoenix', phoenix_type 'UNSIGNED_LONG'})
{
	my $unsigned = $options =~ /UNSIGNED/;
	my @sums = map { my $start = $_; map { ([ $start, "+ ($_)" ], [ $start, "- ($_)" ]) } @counts }
		grep { !$unsigned || !/-/ } @counts;
	my @wrong;
	@sums = map { pick(@sums) } 1 .. $comparisons if !$ENV{HTABLE_TEST_ALL};
	declare("k int OPTIONS (column ':key', encoding 'binary'), c int8 OPTIONS ($options)", q{write_mode 'through'});
	$db->do('INSERT INTO far VALUES ' . join ', ', map { "($_, $sums[$_][0])" } 0 .. $#sums);
	foreach my $i (0 .. $#sums)
	{
		my ($start, $change) = @{ $sums[$i] };
		my $near = outcome($db, "SELECT '$start'::int8 $change");
		my $far = outcome($db, "UPDATE far SET c = c $change WHERE k = $i RETURNING c");
		$near = 'SQLSTATE 22003' if $unsigned && $near =~ /^-/;
		push @wrong, "$start $change: $far, not $near" if $far ne $near;
	}
	none_of("a counter ($options) is added to up to the ends of its range", @wrong);
}

note("$compared statements were compared");
$db->disconnect;
$t->finish;
done_testing();
