# lossless.pl - encoding postgres gives back every value of every built-in type, whatever the settings of the writer and
# the reader are; its bytes are stable, and equal keys are one row key.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('lossless');
my $db = $t->connect;
my $table = $t->table('values');
$db->do($_) for 'SET client_min_messages = error', 'SET synchronous_commit = off',
	qq{SELECT htable_create_table('hbase', '$table', '"f"')},
	q{CREATE TYPE mood AS ENUM ('sad', 'now', '', 'glad')}, 'CREATE DOMAIN price AS numeric CHECK (VALUE <> 7)',
	'CREATE TYPE mixed AS (t text, at timestamptz, m money, r regclass, f float8[], i interval, b bytea)',
	'CREATE SCHEMA other', 'CREATE TABLE other.twin ()', 'CREATE TABLE twin ()',
	"CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'), c bytea)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'f', row_marker 'f:_')";

my $prefixes = 0;

# Recreates the foreign table "far" with an unused key prefix, and returns that prefix.
sub declare
{
	my ($columns) = @_;
	my $prefix = sprintf '%03d', ++$prefixes;
	$db->do("DROP FOREIGN TABLE IF EXISTS far; CREATE FOREIGN TABLE far ($columns)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'f', encoding 'postgres', row_marker 'f:_',"
		. " key_prefix '$prefix', write_mode 'transaction', use_remote_estimate 'off')");
	return $prefix;
}

# ---- every type ----

my @floats = qw(-Infinity -0 0 0.1 1e-45 Infinity NaN);
my @strings = (q{}, q{ }, 'a ', '\N', 'NULL', "\xC3\xA9\xE2\x82\xAC", "\x01\n", '"{,}');
my @moments = ('-infinity', '4714-11-24 00:00:00+00 BC', '1883-01-01 00:00:00.000001+00',
	'294276-12-31 23:59:59.999999+00', 'infinity');
my %values = (
	bool => [qw(t f)], int2 => [qw(-32768 32767)], int4 => [qw(-2147483648 0)],
	int8 => [qw(-9223372036854775808 9223372036854775807)],
	float4 => \@floats, float8 => [ @floats, qw(5e-324 0.30000000000000004) ],
	numeric => [ qw(1.50 1.5 0.000 -100 NaN Infinity -Infinity 1e-16383), '9' x 131_072 . q{.} . '9' x 16_382 . '0' ],
	'numeric(5,2)' => [qw(1.5 -999.99 NaN)], 'numeric(3,-2)' => [qw(0 99900 NaN)], price => [qw(1.50)],
	money => [qw(-92233720368547758.08 0.01 92233720368547758.07)],
	(map { $_ => \@strings } qw(text varchar varchar(4) bpchar char(4) name refcursor)),
	'"char"' => [ q{}, 'a', '\\', '\377' ], bytea => [qw(\x \x00 \x0001ff)], uuid => [ '0' x 32, 'f' x 32 ],
	date => [ '-infinity', '4714-11-24 BC', '0001-02-03', '5874897-12-31', 'infinity' ], timestamp => \@moments,
	timestamptz => \@moments, 'timestamp(0)' => ['1999-12-31 23:59:59.5'], time => [qw(00:00 23:59:59.999999 24:00)],
	timetz => [qw(24:00-15:59:59 00:00:00.000001+15:59)],
	interval => [ '0', '1 day', '24 hours', '-1 mon +30 days -0.000001 s', '-178956970 years -8 mons',
		'2147483647 days', '-2562047788:00:54.775807', '2562047788:00:54.775807' ],
	'interval day to second(1)' => ['1 day 1.25 s'],
	json => [ ' {"b": 1.0,  "b" : null} ', 'null', '"\u0000"' ], jsonb => [ '{"a": 1.50}', 'null' ],
	jsonpath => ['strict $.a[*] ? (@ > 1.50)'],
	xml => [ q{}, 'a<b/>', '<?xml version="1.1" standalone="yes"?><a/>', '<!DOCTYPE a><a/>' ],
	bit => [1], 'bit(3)' => ['010'], varbit => [ q{}, '00' ],
	inet => [qw(10.0.0.1 10.0.0.1/8 ::ffff:1.2.3.4)], cidr => [qw(10.0.0.0/8)], macaddr => ['08:00:2b:01:02:03'],
	macaddr8 => ['08:00:2b:01:02:03:04:05'], point => ['(-0,0.30000000000000004)', '(NaN,Infinity)'],
	line => ['{1,-0,1e-300}'], lseg => ['[(0,0),(0.1,1)]'], box => ['(0.1,1),(0,0)'],
	path => [ '[(0,0),(1,0.1)]', '((0,0))' ], polygon => ['((0,0),(1,0.1),(2,0))'], circle => ['<(0,0.1),0>'],
	tsvector => [ q{}, q{'a b':1A,2 'it''s'} ], tsquery => [ q{}, q{!a & (b:*A | c) <2> d} ],
	int4range => [ 'empty', '(,)', '(1,3]' ], int8range => ['[1,)'], numrange => ['(1.50,NaN]'],
	daterange => ['[0001-01-01 BC,infinity]'],
	(map { $_ => ['[-infinity,"2000-01-02 03:04:05.678901"]'] } qw(tsrange tstzrange)),
	(map { ("${_}multirange" => [ '{}', '{[1,2),[5,)}' ]) } qw(int4 int8 num)),
	(map { ("${_}multirange" => ['{[2000-01-02,)}']) } qw(date ts tstz)),
	oid => [qw(0 4294967295)], tid => ['(4294967295,65535)'], xid => ['4294967295'], xid8 => ['18446744073709551615'],
	cid => [7], pg_lsn => ['FFFFFFFF/0'], (map { $_ => ['10:20:11,15'] } qw(pg_snapshot txid_snapshot)),
	int2vector => [ q{}, '1 2' ], oidvector => ['1 2'], aclitem => ['pg_monitor=r*/pg_monitor'],
	regclass => [qw(public.twin other.twin pg_class - 4000000000)], regtype => [ 'mood', 'integer[]' ],
	regproc => [qw(now -)], regprocedure => ['abs(int)'], regoper => [qw(||/ 0)], regoperator => ['+(int,int)'],
	regconfig => ['english'], regdictionary => ['simple'],
	regnamespace => ['other'], regrole => ['pg_monitor'], regcollation => ['"C"'], mood => [ 'now', q{} ],
	mixed => [ '(,,,,,,)', '(today,"2000-01-02 03:04+05",1.25,public.twin,"{-0,NULL}","-1 day +1 hour","\\\\x00")',
		'("",,,,,,)' ],
	'int4[]' => [ '{}', '{NULL}', '[-1:0][5:6]={{1,NULL},{3,4}}' ], 'text[]' => ['{NULL,"NULL",""}']);

push @{ $values{interval} }, qw(infinity -infinity) if $db->{pg_server_version} >= 170_000;

my $types = join ', ', map { $db->quote($_) } keys %values;
is(outcome($db, "SELECT typname FROM pg_type WHERE typnamespace = 'pg_catalog'::regnamespace AND typtype IN ('b', 'r',"
	. " 'm') AND typname !~ '^_' AND oid <> ALL (ARRAY[$types]::regtype[]) AND typname NOT IN ('oid8', 'regdatabase')"),
	'gtsvector; pg_brin_bloom_summary; pg_brin_minmax_multi_summary; pg_dependencies; pg_mcv_list;'
		. ' pg_ndistinct; pg_node_tree',
	'only the types without an input function are not tried');

# A server that is built without libxml has no values of xml.
my $has_xml = outcome($db, q{SELECT 'a'::xml}) eq 'a';
$values{xml} = [] if !$has_xml;

# The table has a column for each type, and one for an array of that type.  Row n has each type's nth test value.
my @types = sort keys %values;
my @columns = map { ("c$_ $types[$_]", $types[$_] =~ /\[/ ? () : "a$_ $types[$_]\[]") } 0 .. $#types;
declare(join ', ', q{n int OPTIONS (column ':key')}, @columns);
$db->do('CREATE TABLE near (LIKE far); SET lc_monetary = "C"');
foreach my $n (0 .. 9)
{
	my @row = map { $db->quote($values{$_}[$n]) . "::$_" } @types;
	$db->do("INSERT INTO near VALUES ($n, " . join(', ',
		map { ($row[$_], $types[$_] =~ /\[/ ? () : "array_fill($row[$_], '{2}', '{0}')") } 0 .. $#types) . ')');
}

my @settings = (
	q{SET datestyle = 'SQL, DMY'; SET timezone = 'Asia/Kolkata'; SET intervalstyle = sql_standard;}
		. q{ SET extra_float_digits = -15;}
		. ' SET bytea_output = escape; SET array_nulls = off; SET xmloption = document; SET quote_all_identifiers = on;'
		. ' SET search_path = public, other',
	q{SET datestyle = 'Postgres, MDY'; SET timezone = 'America/New_York'; SET array_nulls = off;}
		. q{ SET xmloption = document; SET search_path = other, public});
my $reset = 'RESET ALL; SET client_min_messages = error; SET synchronous_commit = off';
$db->do($_) for $settings[0], 'INSERT INTO far TABLE near', $reset, $settings[1],
	'CREATE TABLE public.back AS TABLE far';
is(outcome($db, 'SHOW search_path'), 'other, public', 'the settings of the session stay');
$db->do($reset);
my $differs = join ', ',
	map { /^(\S+) (.*)/ && "CASE WHEN format('%L', near.$1) <> format('%L', back.$1) THEN '$2' END" } @columns;
is(outcome($db, "SELECT array_agg(DISTINCT d) FILTER (WHERE d IS NOT NULL), count(DISTINCT n) FROM near"
	. " JOIN back USING (n), unnest(ARRAY[$differs]) AS d"),
	'NULL,10', 'all values and their arrays come back as they were');

declare(q{n int OPTIONS (column ':key'), f regproc, fs regproc[], x xml, o regoper});
$db->do(q{INSERT INTO far VALUES (1, 'abs(int)'::regprocedure::oid, NULL, NULL, '+(int,int)'::regoperator::oid)});
is(outcome($db, 'SELECT f::regprocedure, o::regoperator FROM far'), 'abs(integer),+(integer,integer)',
	'overloaded names are kept');
is(outcome($db, q{UPDATE far SET fs = ARRAY[f]}), 'SQLSTATE 42725', '... or refused inside another type');
SKIP:
{
	skip('the server lacks libxml', 1) if !$has_xml;
	$db->do(q{UPDATE far SET x = e'<?xml version="1.0"?>\n\n<a/>'});
	is(outcome($db, 'SELECT length(x::text) FROM far'), 27, 'the declaration of xml is kept');
}
declare(q{n int OPTIONS (column ':key'), r regclass});
$db->do(q{INSERT INTO far VALUES (1, 'other.twin'); DROP TABLE other.twin});
is(outcome($db, 'TABLE far'), 'SQLSTATE 42P01', 'the name of a dropped object is an error');
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (ADD on_bad_value 'null')});
is(outcome($db, 'TABLE far'), '1,NULL', '... and a bad value');
declare(q{n int OPTIONS (column ':key'), c pg_node_tree});
is(outcome($db, 'TABLE far'), 'SQLSTATE HV004', 'a type that PostgreSQL cannot read is refused');

# ---- bytes that must never change ----

# Each line has a type, a value, its bytes in a key, and those in a cell if they differ.
my @pinned = (
	[ 'bool', 't', '01' ], [ 'pg_lsn', 'FFFFFFFF/1A', 'ffffffff0000001a' ], [ 'int2', -2, '7ffe' ],
	[ 'int4', 1, '80000001' ], [ 'int8', 256, '8000000000000100' ], [ 'money', '0.02', '8000000000000002' ],
	[ 'float4', 1.5, 'bfc00000' ], [ 'float8', -2, '3fffffffffffffff' ], [ 'float8', 'NaN', 'fff8000000000000' ],
	[ 'numeric', '12.345', '18194564', '181945640003' ], [ 'numeric(4,2)', '1.5', '180364', '1803640002' ],
	[ 'numeric', 'NaN', '26', '260000' ], [ 'date', '2000-01-03', '80000002' ], [ 'date', 'infinity', 'ffffffff' ],
	[ 'time', '00:00:01', '80000000000f4240' ], [ 'timestamp', '1999-12-31 23:59:59.999999', '7fffffffffffffff' ],
	[ 'timestamptz', '-infinity', '0000000000000000' ],
	[ 'interval', '1 mon 2 days 24:00:00.000003', '8000000000000021' . '0000000000000003' . '00000001' . '00000002' ],
	[ 'uuid', '0123456789abcdef' x 2, '0123456789abcdef' x 2 ], [ 'text', q{}, '00', q{} ],
	[ 'char(3)', "\xC3\xA9", 'c3a900', 'c3a9' ], [ 'bytea', '\x000102', '010101020200', '000102' ],
	[ 'mood', 'sad', '73616400', '736164' ], [ 'int4[]', '{1}', '7b317d00', '7b317d' ],
	[ 'regclass', 'twin', unpack('H*', "public.twin\0"), unpack 'H*', 'public.twin' ],
	[ 'regproc', 'now', unpack('H*', "now()\0"), unpack 'H*', 'now()' ],
	[ 'money[]', '{1}', unpack('H*', "{\$1.00}\0"), unpack 'H*', '{$1.00}' ]);
$db->do('SET lc_monetary = "C"');
foreach my $case (@pinned)
{
	my ($type, $value, $key, $cell) = @{$case};
	my $prefix = declare("k $type OPTIONS (column ':key'), c $type");
	$db->do("INSERT INTO far VALUES ('$value', '$value')");
	is(outcome($db, "SELECT encode(substr(k, 4), 'hex'), encode(c, 'hex') FROM raw WHERE k > '$prefix'"),
		"$key," . ($cell // $key), "$type '$value' has its bytes");
}

# Each line has a type, and bytes that the encoding does not write in a key and in a cell.
foreach my $case ([ 'numeric', '18', '1803640000' ], [ 'numeric', '1803', '260001' ], [ 'char(3)', '612000', '6120' ],
	[ 'inet', '3a3a303100', '3a3a3031' ], [ 'float4', '7fffffff', '00' ], [ 'interval', ('0' x 48) x 2 ],
	[ 'bytea', '010300' ], [ 'bytea', '0100' ], [ 'text', '61' ])
{
	my ($type, $key, $cell) = @{$case};
	my $prefix = declare("k $type OPTIONS (column ':key'), c $type");
	$db->do("INSERT INTO raw VALUES ('$prefix'::bytea || '\\x$key', '\\x" . ($cell // q{}) . q{')});
	is(outcome($db, "SELECT $_ FROM far"), 'SQLSTATE 22P03', "malformed bytes of $type are an error in $_")
		for 'k', $cell ? 'c' : ();
}

# ---- values that compare equal but are not identical ----

foreach my $case ([qw(numeric 1.5 1.50)], [qw(float8 0 -0)], [ 'bpchar', 'a', 'a ' ])
{
	my ($type, $plain, $twin) = @{$case};
	declare("k $type OPTIONS (column ':key'), c $type");
	is(outcome($db, "INSERT INTO far VALUES ('$twin', NULL)"), 'SQLSTATE 22023', "a key refuses $type '$twin'");
	$db->do("INSERT INTO far VALUES ('$plain', '$plain') ON CONFLICT (k) DO UPDATE SET c = '$twin'") for 1, 2;
	is(outcome($db, "SELECT concat(k, ',', c) FROM far WHERE k = '$twin' AND c = '$plain'"), "$plain,$twin",
		'... which finds the equal key, and stays in a cell');
}

# ---- pushdown ----

# Each line has a type, whether its bytes have its order, and values from the least to the greatest.
my @sorted = (
	($t->has_icu ? [ 'text COLLATE "und-x-icu"', 0, q{}, 'a', 'b' ] : ()),
	[ 'varchar(2) COLLATE "C"', 1, q{}, 'a', "a\x01" ],
	[ 'char(2) COLLATE "C"', 1, 'a', "a\x01", "\xC3\xA9" ],
	[ 'bytea', 1, qw(\x \x00 \x0000) ], [ 'bool', 1, qw(f t) ], [ 'int4', 1, -1, 0, 1 ], [ 'float4', 1, qw(-1 0 NaN) ],
	[ 'money', 1, -1, 0, 1 ], [ 'numeric', 1, qw(-0.01 1 1.01) ], [ 'date', 1, qw(-infinity 2000-01-01 infinity) ],
	[ 'time', 1, qw(00:00 12:00 24:00) ], [ 'timestamptz(0)', 1, qw(1999-01-01 2000-01-01 infinity) ],
	[ 'uuid', 1, map { $_ x 32 } qw(0 8 f) ], [ 'mood', 0, 'sad', q{}, 'glad' ], [ 'varbit', 0, q{}, '0', '1' ]);
foreach my $case (@sorted)
{
	my ($declared, $has_order, @values) = @{$case};
	my ($type, $collation) = $declared =~ /^(\S+)(.*)/;
	declare("k $type OPTIONS (column ':key') $collation, n int, c $declared");
	$db->do('INSERT INTO far VALUES ' . join ', ', map { "('$values[$_]', $_, '$values[$_]')" } 0 .. $#values);
	my @queries = map { "SELECT n FROM far $_" }
		(map { ("WHERE $_ IN ('$values[0]', '$values[1]')", "WHERE $_ < '$values[1]'") } qw(k c)), 'ORDER BY k';
	is(join(' / ', map { join q{ }, sort @{ $db->selectcol_arrayref($_) } } @queries[ 0 .. 3 ])
		. " / @{ $db->selectcol_arrayref($queries[4]) }",
		'0 1 / 0 / 0 1 / 0 / ' . join(q{ }, 0 .. $#values), "$declared is compared and sorted");
	is(join(q{}, map { explain_text($db, $_) =~ /^\s*(?:Filter|Sort Key):/m ? 0 : 1 } @queries),
		$has_order ? '11111' : '10100', '... by its bytes where they allow it');
}

declare(q{n int OPTIONS (column ':key'), i interval, d numeric});
$db->do(q{INSERT INTO far VALUES (1, '1 day', 1.5), (2, '24 hours', 1.50), (3, '1 mon -29 days -1 us', 1.499),}
	. q{ (4, '25 hours', 1.501)});
foreach my $case ([ q{=}, '1; 2' ], [ '<>', '3; 4' ], [ '<=', '1; 2; 3' ], [ '>', '4' ])
{
	my ($op, $rows) = @{$case};
	is(outcome($db, "SELECT n FROM far WHERE $_"), $rows, "a filter on $_ finds all equal values")
		for "i $op '1 day'", "d $op 1.500";
}

# ---- ALTER TABLE ----

is(outcome($db, 'ALTER TABLE far ALTER d TYPE numeric(5,2)'), 'SQLSTATE 0A000',
	'a scale that would round stored values is refused');
$db->do($_) for 'ALTER TABLE far ALTER d TYPE numeric(5,3)', q{ALTER TABLE far ADD s char(2) NOT NULL DEFAULT ''};
is(outcome($db, q{SELECT d, s FROM far WHERE d = 1.5 AND s = ''}), '1.500,  ; 1.500,  ',
	'... and one that keeps them works, as does an empty default');

$db->disconnect;
$t->finish;
done_testing();
