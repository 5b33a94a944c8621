# key_ranges.pl - each row satisfies exactly one predicate of htable_key_ranges and is sent once: for random key
# designs, in a session with other settings, through postgres_fdw, in snapshots, and after inserts and splits.
#
#	HTABLE_TEST_SEED		decides the designs and rows
#	HTABLE_TEST_ROUNDS		how many designs; the first ones begin with each kind of part in turn
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSnapshots;
use HTableTest qw(explain_text how_many messages_of);
use HTableUtils qw(pick plan_values state_of);
use List::Util qw(max sum0);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_228;
srand $seed;
note("seed $seed");

my @moments = ('2024-02-03 12:00:00.001', '2024-03-02', '2024-10-27 00:30', '2024-10-27 01:30', '2003-01-02',
	'0001-02-03', '1969-12-31 23:59:59.999');
my @strings = (q{}, qw(a ab abc B b a: a:b a! a~ it's a\b ? {d} %s $1), 'a b', "a\n", "\xC3\xA9", "\xF0\x9F\x98\x80",
	'x' x 40, 'x' x 41);
my %values = (
	(map { $_ => \@strings } qw(text varchar(50) char(3) label)),
	(map { $_ => [qw(0 1 -1 2 10 255 256 -32768 32767)] } qw(int2 int4 money)),
	(map { $_ => [qw(0 -0 0.1 0.30000000000000004 0.3 1.0000001 -1.5 1e-30 Infinity -Infinity NaN)] }
		qw(float4 float8)),
	(map { $_ => [ @moments, '2024-03-02 00:00:00.000001', '0044-03-15 BC', 'infinity' ] }
		qw(date timestamp timestamptz timestamptz(3) timestamp(0))),
	int8 => [qw(0 1 -1 7 16777215 -9223372036854775808 9223372036854775807)],
	numeric => [qw(0 1.5 -1.5 100 0.01 1e100 NaN)],
	bytea => [qw(\x \x00 \x0000 \x61 \x6100 \x6162 \x0127 \x5c \xff \xffff)],
	time => [qw(00:00 12:00 24:00 00:00:00.000001)],
	bool => [qw(false true)],
	uuid => [ map { $_ x 32 } qw(0 1 8 f) ],
	pg_lsn => [qw(0/0 0/A F0000000/1)],
	inet => [qw(10.0.0.1 9.0.0.1 ::1)]);

sub kinds { my ($options, @types) = @_; return map { { type => $_, options => $options } } @types }

my @sorted = (
	kinds(q{encoding 'postgres'}, grep { !/money|inet/ } sort keys %values),
	kinds(q{encoding 'binary'}, qw(int2 int4 int8 float4 float8 uuid timestamptz)),
	kinds(q{encoding 'binary', "order" 'desc'}, qw(int8 timestamptz(3))),
	kinds(q{encoding 'binary', unsigned 'true', length '3'}, 'int4'),
	kinds(q{encoding 'binary', format 'epoch_days'}, 'date'),
	kinds(q{encoding 'hive'}, 'date'),
	kinds(q{format '0000'}, 'int4'),
	kinds(q{format 'YYYYMMDD'}, 'date'),
	kinds(q{format 'epoch_milliseconds'}, 'timestamptz(3)'),
	kinds(q{format 'canonical'}, 'uuid'),
	(map { kinds($_, qw(text bytea)) } q{length '2'}, map { "terminator '$_'" } '\x00', q{#}, q{::}, q{|}, '\xFF'),
	(map { kinds("encoding 'ordered', \"order\" '$_'", qw(int4 float8 numeric text timestamptz)) } qw(asc desc)),
	(map { kinds("encoding 'phoenix', \"order\" '$_'",
		qw(int8 float4 numeric text char(3) date timestamp timestamp(0))) } qw(asc desc)));
my @unsorted = (
	kinds(q{encoding 'postgres'}, qw(money inet)), kinds(q{encoding 'binary'}, 'bool'),
	kinds(q{encoding 'ordered'}, 'bytea'),
	kinds(q{terminator '#'}, 'int4'), kinds(q{length_prefix '2'}, 'text'), kinds(q{format 'DDMMYYYY'}, 'date'));
my @endless = kinds(q{encoding 'text'}, qw(text bytea));
my $rounds = how_many('HTABLE_TEST_ROUNDS', scalar @sorted, 1500);

my $t = HTableTest->begin('key_ranges');
my ($db, $other) = ($t->connect, $t->connect);
my ($table, $salted) = map { $t->table($_) } qw(prefixed salted);
$t->htool(map { "create\t$_\tf,VERSIONS=3" } $table, $salted);
$db->do(<<"SQL");
SET synchronous_commit = off;
ALTER SERVER hbase OPTIONS (use_remote_estimate 'off');
CREATE DOMAIN label AS text CHECK (VALUE <> 'z');
CREATE FOREIGN TABLE all_salted (k bytea, n int)
	SERVER hbase OPTIONS (table_name '$salted', family 'f', key 'k', write_mode 'transaction');
CREATE EXTENSION postgres_fdw;
CREATE SERVER loopback FOREIGN DATA WRAPPER postgres_fdw
	OPTIONS (host '$ENV{PGHOST}', port '$ENV{PGPORT}', dbname 'tap_key_ranges');
CREATE USER MAPPING FOR CURRENT_USER SERVER loopback;
CREATE SCHEMA remote;
SET datestyle = 'SQL, DMY'; SET timezone = 'Europe/Berlin'; SET extra_float_digits = -10; SET bytea_output = escape;
SQL
$other->do("SET $_") for q{datestyle = 'SQL, MDY'}, q{timezone = 'Asia/Kolkata'}, q{client_encoding = 'LATIN1'},
	q{search_path = ''}, 'backslash_quote = off',
	$db->{pg_server_version} < 190_000 ? 'standard_conforming_strings = off' : ();

my @collations = qw(C default);
if ($t->has_icu)
{
	$db->do(q{CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)});
	push @collations, qw(en-x-icu caseless);
}

sub ranges { my ($name, $n) = @_; return @{ $db->selectcol_arrayref("SELECT htable_key_ranges('$name', $n)") } }

sub sizes
{
	my ($name, $n) = @_;
	return map { $db->selectrow_array("SELECT count(*) FROM $name WHERE $_") } ranges($name, $n);
}

sub failure { my ($arguments) = @_; return state_of($db, "SELECT htable_key_ranges($arguments)") }

sub query_of
{
	my ($name, @predicates) = @_;
	return join ' UNION ALL ', map { "SELECT n, $_ FROM $name WHERE $predicates[$_]" } 0 .. $#predicates;
}

# Returns each row with the number of the predicate that it satisfies.
sub division
{
	my ($session, @query) = @_;
	return join q{ }, map { "$_->[0]:$_->[1]" } @{ $session->selectall_arrayref(query_of(@query) . ' ORDER BY 1') };
}

sub rows_sent
{
	my @query = @_;
	return sum0(plan_values(explain_text($db, query_of(@query), 'ANALYZE, VERBOSE'), 'HBase Rows'));
}

sub declare
{
	my ($name, $columns, $options, $server) = @_;
	return $db->do("DROP FOREIGN TABLE IF EXISTS $name;"
		. " CREATE FOREIGN TABLE $name ($columns) SERVER @{[ $server // 'hbase' ]} OPTIONS (family 'f', $options)");
}

# ---- random designs ----

my $last_row = 0;

sub random_part
{
	my ($kind, $place) = @_;
	my $all = $values{ $kind->{type} };
	my $not_null = rand() < 0.3;
	my @some = map { $db->quote($_) . "::$kind->{type}" } rand() < 0.5 ? @{$all} : map { pick(@{$all}) } 1 .. 3;
	push @some, ('NULL') x (1 + @some / 5) if !$not_null && $kind->{options} =~ /ordered|phoenix/;
	return {
		values => \@some,
		column => qq{"Part $place" $kind->{type} OPTIONS (column ':key', $kind->{options})}
			. ($all == \@strings ? ' COLLATE "' . pick(@collations) . q{"} : q{}) . ($not_null ? ' NOT NULL' : q{}) };
}

# Inserts up to 20 random rows; it skips those with a value that a key part refuses, or with a duplicate key.
sub insert_rows
{
	my @parts = @_;
	my @rows = map { join ', ', (map { pick(@{ $_->{values} }) } @parts), ++$last_row } 1 .. 20;
	my @attempts = map { "BEGIN INSERT INTO written VALUES ($_);"
		. " EXCEPTION WHEN data_exception OR integrity_constraint_violation THEN END;" } @rows;
	return $db->do('DO ' . $db->quote("BEGIN @attempts END"));
}

# Returns what is wrong with the predicates of "far", if anything.  postgres_fdw sends none with COLLATE or on a domain.
sub fault_of
{
	my ($may_stay_local, @predicates) = @_;
	$db->do('DROP TABLE IF EXISTS near; CREATE UNLOGGED TABLE near AS TABLE far;'
		. ' DROP FOREIGN TABLE IF EXISTS remote.far; IMPORT FOREIGN SCHEMA public LIMIT TO (far)'
		. ' FROM SERVER loopback INTO remote');
	my $expected = division($db, 'near', @predicates);
	return 'the rows do not add up' if $expected =~ s/:\d+/:0/gr ne division($db, 'near', 'true');
	return 'a range is empty' if $expected ne q{} && grep { $expected !~ /:$_\b/ } 0 .. $#predicates;
	return "$_ differs" for grep { division($other, $_, @predicates) ne $expected } qw(public.far remote.far);
	return 'HBase sends rows twice' if rows_sent('public.far', @predicates) != rows_sent('public.far', 'true');
	return 'postgres_fdw filters'
		if !$may_stay_local && explain_text($db, query_of('remote.far', @predicates)) =~ /Filter:/;
	return;
}

my %shapes = (
	row => 'n int',
	versions => q{n int, at bigint OPTIONS (column ':timestamp')},
	cells => q{n int OPTIONS (column ':value'), q text OPTIONS (column ':qualifier')});
my (@faults, @designs);
my $divided = 0;
for my $round (0 .. $rounds - 1)
{
	my @kinds = ($sorted[ $round % @sorted ], (map { pick(@sorted, @unsorted) } 1 .. pick(0, 1, 1, 2, 3)),
		rand() < 0.2 ? pick(@endless) : ());
	my @parts = map { random_part($kinds[$_], $_) } 0 .. $#kinds;
	my $key = join ', ', map { $_->{column} } @parts;
	my $place = rand() < 0.2 ? "table_name '$salted', salt_buckets '3'" : "table_name '$table', key_prefix '$round#'";
	my ($shape, $n) = (pick(qw(row row versions cells)), pick(2, 3, 5, 8, 20));
	my @declaration = ("$key, $shapes{$shape}", "$place, shape '$shape'");
	declare('written', "$key, n int", "$place, write_mode 'transaction'");
	declare('far', @declaration);
	insert_rows(@parts);
	my @predicates = ranges('far', $n);
	insert_rows(@parts);
	my $fault = @predicates > $n ? 'too many ranges' : fault_of(scalar($key =~ /label|caseless| char\(/), @predicates);
	push @faults, join "\n  ", "round $round: $fault", @declaration, @predicates if $fault;
	$divided++ if @predicates > 1;
	if ($place =~ /salt/) { $db->do('DELETE FROM all_salted') }
	elsif ($round % 3 == 0) { push @designs, [ \@declaration, \@predicates, division($db, 'far', @predicates) ] }
}
is(join("\n", grep { defined } @faults[ 0 .. 4 ]), q{},
	"the ranges of $rounds designs have each row once, also those inserted later");
cmp_ok($divided, '>', $rounds / 2, "... and $divided of them have several");

# ---- splits and snapshots ----

my $snapshots = HTableSnapshots->new($t, $db, $table);
$snapshots->take($table);
$db->do('RESET client_min_messages');
$t->htool("drop-snapshot\t$table", "split\t$table\t3#\\x80");
my (@split, @kept);
for my $design (@designs)
{
	my ($declaration, $predicates, $expected) = @{$design};
	declare('far', @{$declaration});
	declare('kept', $declaration->[0], "$declaration->[1], snapshot '$table'", 'files');
	push @split, "@{$declaration}" if division($db, 'far', @{$predicates}) ne $expected;
	push @kept, "@{$declaration}" if division($db, 'kept', ranges('kept', 4)) ne division($db, 'far', ranges('far', 4));
}
is("@split", q{}, 'a split changes no range');
is("@kept", q{}, 'a snapshot is divided as its table is');

# ---- sizes ----

my $plain = "table_name '$table', key_prefix 'plain#', encoding 'binary', key 'a, b'";
declare('plain', 'a int, b int, n int', $plain);
is_deeply([ ranges('plain', 4) ], ['true'], 'an empty table has one range');
$db->do('INSERT INTO plain SELECT least(i - 10, 0), i, i FROM generate_series(1, 100) AS i');
is_deeply([ ranges('plain', 1) ], ['true'], 'so has any table on request');
is("@{[ sizes('plain', 4) ]}", '25 25 25 25', 'a frequent value of the first part is divided by the second');
is(scalar ranges('plain', 2**31 - 1), 100, 'there are no more ranges than rows');
is($db->selectrow_array('SHOW timezone'), 'Europe/Berlin', 'the settings of the session stay');

$db->do('CREATE TABLE child () INHERITS (plain); INSERT INTO child VALUES (NULL, 1), (0, NULL)');
is(sum0(sizes('plain', 4)), 102, 'NULLs in a child table are in a range');
$db->do('DROP TABLE child');

declare('far', 'a int, b int, n uuid', $plain);
is(scalar ranges('far', 4), 4, 'bad cells do not matter');
declare('far', 'a int, b int8', $plain);
is(failure(q{'far', 4}), '22P03', 'bad keys are reported');
declare('far', 'a int, b int8', "$plain, on_bad_key 'skip'");
is(failure(q{'far', 4}), q{}, '... unless they are skipped');

declare('far',
	q{k text OPTIONS (column ':key'), q text OPTIONS (column ':qualifier'), v text OPTIONS (column ':value')},
	"table_name '$table', key_prefix 'wide#', shape 'cells'");
$db->do(q{INSERT INTO far SELECT chr(65 + greatest(i - 20, 0)), i, 'v' FROM generate_series(1, 40) AS i});
is("@{[ sizes('far', 2) ]}", '20 20', 'a wide row counts as its cells');

declare('far', 'k int, n int', "table_name '$salted', encoding 'binary', key 'k', salt_buckets '7'");
$db->do('INSERT INTO far SELECT i * abs(i), i FROM generate_series(-2000, 7999) AS i');
cmp_ok(max(sizes('far', 8)), '<', 1300, 'ranges are of similar size if there are more keys than the sample holds');

declare('far', q{a int, b text OPTIONS (column ':key', terminator '|') COLLATE "C", c int, n int},
	"table_name '$table', key_prefix 'lists#', encoding 'binary', key 'a, b, c'");
$db->do(q{INSERT INTO far SELECT a, repeat(b, 40), 1, 1}
	. q{ FROM generate_series(1, 400) AS a, unnest(ARRAY['a', 'c']) AS b});
is(rows_sent('far', 'a IN (' . join(', ', 1 .. 400) . q{) AND b >= repeat('b', 40)}), 400,
	'a long bound of a terminated part still applies beside a list');

# ---- refusals ----

for my $kind (@unsorted)
{
	declare('far', "k $kind->{type} OPTIONS (column ':key', $kind->{options})", "table_name '$table'");
	like(failure(q{'far', 2}) . $db->errstr, qr/^0A000.*DETAIL: .*column "k"/s,
		"$kind->{type} with $kind->{options} is refused with the reason");
}
for my $type ('uuid', 'date', 'timestamptz(0)')
{
	declare('far', "k $type OPTIONS (column ':key')", "table_name '$table', encoding 'text'");
	like(failure(q{'far', 1}) . $db->errstr, qr/^0A000.*HINT: .*format 'canonical'/s,
		"the hint for $type names a format");
	$db->do("ALTER FOREIGN TABLE far ALTER k OPTIONS (format 'canonical')");
	is($db->selectrow_array(q{SELECT htable_key_ranges('far', 1)}), 'true', '... which suffices');
}
declare('far', 'n int', "table_name '$table'");
like(failure(q{'far', 2}) . $db->errstr, qr/^0A000.*no key column/s, 'so is a table without a key column');
declare('far', q{a int, b int OPTIONS (encoding 'text'), n int}, $plain =~ s/plain#/text#/r);
$db->do('INSERT INTO far TABLE plain');
like(messages_of($db, q{SELECT htable_key_ranges('far', 4)}), qr/WARNING: +about 91%.*column "b"/s,
	'a later part that prevents similar sizes gets a warning');
like(messages_of($db, q{SELECT htable_key_ranges('far', 2)}), qr/WARNING: +about 91%/, '... also for two ranges');
declare('far', 'k text', q{table_name 'tap_key_ranges_missing', key 'k'});
my %states = (q{'plain', 0} => '22023', q{'plain', NULL} => '22004', 'NULL, 2' => '22004', q{'near', 2} => '42809',
	q{'remote.far', 2} => '42809', '1, 2' => '42P01', q{'far', 2} => 'HV00R');
is(failure($_), $states{$_}, "htable_key_ranges($_) is refused") for sort keys %states;

{
	my $latin_name = 'tap_key_ranges_latin';
	$db->do($_) for "DROP DATABASE IF EXISTS $latin_name",
		"CREATE DATABASE $latin_name TEMPLATE template0 ENCODING LATIN1 LOCALE 'C'";
	my $latin = $t->connect(database => $latin_name);
	$latin->do('CREATE EXTENSION htable_fdw');
	$t->make_server($latin, 'hbase');
	$latin->do("CREATE FOREIGN TABLE far (k text) SERVER hbase OPTIONS (table_name '$table', key 'k')");
	like(messages_of($latin, q{SELECT htable_key_ranges('far', 2)}), qr/cannot divide.*UTF8/s,
		'text is refused in a database that is not UTF8');
	$latin->disconnect;
	$db->do("DROP DATABASE $latin_name");
}

# ---- privileges ----

my $role = "tap_key_ranges_$$";
my $mapping = "CREATE USER MAPPING FOR $role SERVER hbase;";
my $parent = "CREATE TABLE parent (LIKE plain) PARTITION BY RANGE (a);"
	. " ALTER TABLE parent ATTACH PARTITION plain DEFAULT; GRANT SELECT ON parent TO $role;";
for my $case (
	[ '42501', 'without privileges', $mapping ],
	[ '42501', 'with a part of the key', "$mapping GRANT SELECT (a, n) ON plain TO $role" ],
	[ q{}, 'with the key', "$mapping GRANT SELECT (a, b) ON plain TO $role" ],
	[ '42704', 'without a user mapping', "GRANT SELECT ON plain TO $role" ],
	[ q{}, 'with the parent', "$mapping $parent" ],
	[ '42501', 'under row security', "$mapping $parent ALTER TABLE parent ENABLE ROW LEVEL SECURITY" ])
{
	my ($state, $name, $grants) = @{$case};
	$db->begin_work;
	$db->do("CREATE ROLE $role; $grants; SET LOCAL ROLE $role");
	is(failure(q{'plain', 2}), $state, "a role $name " . ($state ? 'is refused' : 'gets ranges'));
	$db->rollback;
}

$_->disconnect for $db, $other;
$t->finish;
done_testing();
