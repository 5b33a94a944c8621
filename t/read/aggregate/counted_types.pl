# counted_types.pl - HBase counts rows with keys and cells of every type that has a proof, and never
# counts one that does not decode.  Where there is no proof, the planner does not try.
#
#	HTABLE_TEST_SEED		decides how values are damaged
#	HTABLE_TEST_MUTANTS		damaged values for each declaration
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text how_many wait_for);
use Test::More;

my $mutants = how_many('HTABLE_TEST_MUTANTS', 6, 200);
srand($ENV{HTABLE_TEST_SEED} // 1);

my $t = HTableTest->begin('counted_types');
my $db = $t->connect;
my $table = $t->table('values');
$t->htool("create\t$table\tcf");

# These costs make the planner push counts down, however few the rows are.
$db->do($_) for 'SET client_min_messages = error', 'SET cpu_tuple_cost = 1000', 'SET jit = off', "SET timezone = 'UTC'";
$db->do("CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'), v bytea)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode 'upsert')");

my @moments = ('1970-01-01', '2024-02-29 12:34:56.789', '9999-12-31');
my @strings = ('a', 'abc', "\xC3\xA9\xE2\x82\xAC", "\xF0\x9F\x98\x80z");

# Each case: a type, its options, and values.
my @phoenix = (
	[ 'smallint', '', -32768, 0, 32767 ],
	[ 'smallint', "phoenix_type 'UNSIGNED_TINYINT'", 0, 127 ],
	[ 'int', '', -2147483648, 7, 2147483647 ],
	[ 'bigint', '', '-9223372036854775808', '9223372036854775807' ],
	[ 'bigint', "phoenix_type 'UNSIGNED_LONG'", 0, '9223372036854775807' ],
	[ 'real', '', '-Infinity', -1.5, 0, 'Infinity', 'NaN' ],
	[ 'float8', "phoenix_type 'UNSIGNED_DOUBLE'", 0, 1e300, 'Infinity', 'NaN' ],
	[ 'numeric', '', 0, 1, -1, '1e100', '-0.000001', '12345678901234567890.123456789' ],
	[ 'numeric(5,2)', '', 0, 0.01, -0.1, 999.99, -999.99, 100 ],
	[ 'numeric(4,1)', '', 0.1, -0.9, 999.9, -10.5 ],
	[ 'numeric(3,3)', '', 0.001, -0.999, 0.01 ],
	[ 'date', '', '4713-01-01 BC', '2024-02-29', '5874897-12-31' ],
	[ 'time', '', '00:00', '23:59:59.999' ],
	[ 'timestamptz', '', '4713-01-01 BC', '2024-02-29 12:34:56.789123', @moments ],
	[ 'timestamp(3)', '', @moments ],
	[ 'timestamp', "phoenix_type 'UNSIGNED_DATE'", @moments ],
	[ 'text', '', @strings ],
	[ 'varchar(3)', '', @strings ],
	[ 'char(3)', '', 'a', 'a~z' ],
	[ 'bytea', "phoenix_type 'BINARY', length '2'", '\x0000', '\xffff' ]);
my @binary = (
	[ 'boolean', '', 't', 'f' ], [ 'int', '', -1, 1 ], [ 'float8', '', 'NaN', 1 ], [ 'uuid', '', '0' x 32, 'f' x 32 ],
	[ 'timestamp', '', '4713-01-01 BC', @moments ], [ 'text', '', '', @strings ], [ 'bytea', '', '', '\x00ff' ]);

my @postgres = (
	[ 'timestamptz', '-infinity', '4713-01-01 BC', 'infinity', @moments ], [ 'char(3)', '', 'a', "\xC3\xA9 b" ],
	[ 'bytea', '', '\x000102ff' ], [ 'float8', '-Infinity', -1.5, 0, 'NaN' ], [ 'real', -1.5, 0, 'Infinity', 'NaN' ],
	[ 'date', '-infinity', '4713-01-01 BC', '5874897-12-31' ], [ 'time', '00:00', '24:00' ], [ 'boolean', 't', 'f' ],
	[ 'smallint', -32768, 1 ], [ 'money', -1, 1 ], [ 'varchar(3)', '', @strings ]);

my $declared = 0;

# Recreates the foreign table t with an unused key prefix.  Its first key part is the integer i.
sub declare
{
	my ($encoding, $columns, $options) = @_;
	my $prefix = sprintf '%03d', ++$declared;
	$db->do("DROP FOREIGN TABLE IF EXISTS t;"
		. " CREATE FOREIGN TABLE t (i int OPTIONS (column ':key'), $columns) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_', insert_mode 'upsert', encoding '$encoding', "
		. ($options // "key_prefix '$prefix', on_bad_key 'skip', on_bad_value 'null'") . ')');
	return $prefix;
}

sub counted_by
{
	my ($sql) = @_;
	return explain_text($db, $sql, 'ANALYZE') =~ /Computed by: (\w+)/ ? $1 : 'no endpoint';
}

sub answer
{
	my ($sql, $switch) = @_;
	return eval { $db->selectrow_array("SET htable_fdw.enable_aggregate = $switch; $sql") }
		// 'failed with ' . $db->state;
}

sub damaged
{
	my ($bytes) = @_;
	my @edges = (0, 1, 2, 0x1F, 0x64, 0x65, 0x66, 0x7F, 0x80, 0xBF, 0xC0, 0xFE, 0xFF);
	my $place = int rand length $bytes;
	my $byte = (rand() < 0.4 ? $edges[ rand @edges ] : rand() < 0.6
		? ord(substr $bytes, $place, 1) + (-1, 1, 2)[ rand 3 ] : rand 256) % 256;
	my $how = rand;
	substr $bytes, $place, $how < 0.85 ? 1 : 0, $how < 0.7 || $how >= 0.85 ? chr $byte : '';
	return $bytes;
}

my ($bad, $good) = (0, 0);

# Writes copies of the table's rows with corrupted bytes, each under a new value of the key part i.  Returns the
# aggregate queries whose results then differ with and without pushdown.
sub differing_on_damage
{
	my ($prefix, $aggregate, $flips_sign) = @_;
	my $rows = $db->selectall_arrayref("SELECT encode(substr(k, 8), 'hex'), encode(v, 'hex') FROM raw"
		. " WHERE k > '$prefix' AND k < '$prefix\\377'");
	my @values;
	for my $i (101 .. 100 + $mutants)
	{
		my ($key, $cell) = map { defined ? pack 'H*', $_ : undef } @{ $rows->[ rand @$rows ] };
		$aggregate eq 'count(*)' ? ($key = damaged($key)) : ($cell = damaged($cell // ''));
		push @values, sprintf "('\\x%s', %s)", unpack('H*', $prefix . pack('N', $i ^ $flips_sign << 31) . $key),
			defined $cell ? "'\\x" . unpack('H*', $cell) . "'::bytea" : 'NULL::bytea';
	}
	$db->do('INSERT INTO raw VALUES ' . join ', ', @values);
	return grep {
		my $read = answer($_, 'off');
		$read eq '1' ? $good++ : $bad++;
		answer($_, 'on') ne $read;
	} map { "SELECT $aggregate FROM t WHERE i >= $_ AND i < $_ + 1" } 101 .. 100 + $mutants;
}

sub check
{
	my ($encoding, $columns, $aggregate, @values) = @_;
	my $prefix = declare($encoding, $columns);
	my $more = $columns =~ /, j / ? ', j' : '';
	$db->do("INSERT INTO t (i, v$more) VALUES "
		. join ', ', map { "($_, " . $db->quote($values[$_]) . ($more ? ", '5')" : ')') } 0 .. $#values);
	$db->do('SET htable_fdw.enable_aggregate = on');
	ok(wait_for(30, sub { counted_by("SELECT $aggregate FROM t") eq 'HBase' }), "HBase counts $encoding: $columns");
	is(answer("SELECT $aggregate FROM t", 'on'), answer("SELECT $aggregate FROM t", 'off'), '... all of them');
	return is(join("\n", differing_on_damage($prefix, $aggregate, $encoding ne 'binary')), '',
		'... and no damaged value');
}

sub column { return "v $_[0] OPTIONS (" . join(', ', grep { $_ ne '' } @_[ 1 .. $#_ ]) . ')' }

my $key = "column ':key'";
for (@phoenix)
{
	my ($type, $options, @values) = @$_;
	my @nulls = $type =~ /^(text|varchar|numeric)/ ? undef : ();
	check('phoenix', column($type, "column 'v'", $options), 'count(v)', @values, undef);
	for my $order (qw(asc desc))
	{
		my $part = column($type, $key, $options, qq{"order" '$order'});
		check('phoenix', $part, 'count(*)', @values, @nulls) if @nulls || $order eq 'desc' || $ENV{HTABLE_TEST_ALL};
		check('phoenix', "$part, j text OPTIONS ($key)", 'count(*)', @values, @nulls)
			if @nulls || $ENV{HTABLE_TEST_ALL};
	}
}
check('phoenix', column('boolean', $key), 'count(*)', 't', 'f');
check('phoenix', column('bytea', $key), 'count(*)', '\x00', '\xff00', undef);
check('binary', column($_->[0], "column 'v'"), 'count(v)', @$_[ 2 .. $#$_ ]) for @binary;
check('binary', column('text', $key, "terminator '$_'") . ", j smallint OPTIONS ($key)", 'count(*)', '', @strings)
	for '\x00', '::';
check('binary', column('timestamp', $key, q{"order" 'desc'}), 'count(*)', '4713-01-01 BC', @moments);
for ($ENV{HTABLE_TEST_ALL} ? @postgres : @postgres[ 0 .. 2 ])
{
	my ($type, @values) = @$_;
	check('postgres', column($type, $key), 'count(*)', @values);
	check('postgres', column($type, "column 'v'"), 'count(v)', @values, undef) if $ENV{HTABLE_TEST_ALL};
}
cmp_ok($_->[0], '>', $declared * $mutants / 10, "$_->[0] damaged values $_->[1]")
	for [ $bad, 'did not decode' ], [ $good, 'still decoded' ];

# ---- more of encoding phoenix ----

$db->do('SET htable_fdw.enable_aggregate = on');
declare('phoenix', 'v text, n int', "key_prefix 'more'");
$db->do("INSERT INTO t VALUES (1, repeat(chr(233) || 'a', 300000), 1), (2, 'b', 2), (3, NULL, 3)");
$db->do("UPDATE raw SET v = '' WHERE k = 'more'::bytea || '\\x80000002'");
is(counted_by('SELECT count(v) FROM t'), 'HBase', 'a long string does not overflow the stack of a region server');
is(answer('SELECT count(v) FROM t', 'on'), 1, 'an empty cell is NULL, and is not counted');
is(counted_by("SELECT count(*) FROM t WHERE $_"), 'HBase', "HBase counts WHERE $_")
	for 'i > 1', 'n > 1', 'i < 3 AND n > 1';

# ---- where the rows would be read in any case ----

$db->do('CREATE DOMAIN positive AS int CHECK (VALUE > 0)');
for ([ 'phoenix', 'v positive', 'count(*) FROM t WHERE v > 1' ],
	[ 'phoenix', 'v timestamp(0)', "count(*) FROM t WHERE v > '2024-01-01'" ],
	[ 'ordered', 'v int', 'count(*) FROM t WHERE i > 1' ],
	[ 'phoenix', 'v int', 'count(*) FROM t WHERE i > 1', "salt_buckets '4'" ],
	[ 'binary', "v jsonb OPTIONS (column 'cf:')", "count(*) FROM t WHERE v->>'q' = 'a'" ])
{
	my ($encoding, $columns, $query, $options) = @$_;
	declare($encoding, $columns, $options // "key_prefix 'none'");
	unlike(explain_text($db, "SELECT $query"), qr/HBase Aggregates/,
		"the planner reads the rows for $query, with $columns in $encoding");
}
declare('binary', 'v bigint');
$db->do('INSERT INTO t SELECT i, 1::bigint << i FROM generate_series(1, 40) AS i');
like(explain_text($db, 'SELECT sum(v) FROM t'), qr/HBase Aggregates/, 'a sum is tried in HBase');
$db->do('ANALYZE t');
unlike(explain_text($db, 'SELECT sum(v) FROM t'), qr/HBase Aggregates/,
	'... unless ANALYZE has seen numbers that are too great for it');

$db->disconnect;
$t->finish;
done_testing();
