# mixed_keys.pl - row keys whose parts mix encodings are read as they were written, and different
# keys never get the same bytes: random declarations against a local table, and pinned bytes.
#
#	HTABLE_TEST_SEED		decides the declarations, rows and statements
#	HTABLE_TEST_ROUNDS		how many declarations
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many);
use HTableUtils qw(chance outcome pick);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_226;
my $rounds = how_many('HTABLE_TEST_ROUNDS', 60, 2000);
my $most_shown = 5;
srand $seed;
note("seed $seed");

# The first two values of each type fit every key part.  The others may be refused, or be confused with each other.
my @strings = ('ab', 'bc', q{}, 'a', 'b', 'c', 'abc', 'a:', ':b', 'a::b', 'a#', "\x01", "a\x01", "\xC3\xA9", '\N');
my %values = (
	text => \@strings,
	'char(3)' => [ 'ab', 'bc', q{}, 'a', 'abc', 'a:', 'a#' ],
	bytea => [qw(\x616263 \x626364 \x \x00 \x0000 \x61 \x6100 \x610000 \x0061 \xff \x61ff \x3a \x23)],
	int2 => [qw(1 2 0 -1 255 256 -32768 32767)],
	int4 => [qw(1 2 0 -1 12 256 14906 -2147483648)],
	int8 => [qw(1 2 0 -1 16777215 -9223372036854775808 9223372036854775807)],
	time => [qw(12:00 00:00 24:00 00:00:00.000001)],
	mood => [ 'sad', 'glad', q{}, 'gladder' ],
	inet => [qw(10.0.0.1 9.0.0.1 10.0.0.1/8 ::1)],
	float8 => [qw(1.5 2 0 -1.5 Infinity NaN)],
	numeric => [qw(1.5 2 0 -1 -1.5 100 0.01 1e125 -1e125 1.00000000000000000000000000000001
		1.00000000000000000000000000000002)],
	bool => [qw(false true)],
	uuid => [ map { $_ x 32 } qw(1 a 0 f) ],
	date => [qw(2024-02-29 2000-01-01 1970-01-01 1969-12-31)],
	'timestamp(3)' => [ '2024-02-29 12:00:00.001', '2000-01-01', '1970-01-01', '1969-12-31 23:59:59.999' ],
	timestamp => [ '2024-02-29 12:00:00.001', '2000-01-01', '2000-01-01 00:00:00.000001', '1969-12-31 23:59:59.999' ],
	'int4[]' => [ '{1}', '{1,2}', '{}', '{0}', '{-1}' ],
	'text[]' => [ '{a}', '{a,b}', '{}', '{ab}', '{a,NULL}', '{a,""}', '{NULL}', '{""}' ]);

# Kinds of row key parts: the encoding, how a value ends, types, and further options.  "itself": the encoding marks the
# end; "key": the value runs to the end of the row key; "open": an option marks the end, or else as for "key".
my @kinds = (
	([ 'phoenix', 'itself', [qw(text text numeric)] ]) x 4,
	([ 'phoenix', 'itself', [qw(int2 int4 float8 char(3) date timestamp timestamp(3))] ]) x 2,
	[ 'phoenix', 'itself', ['timestamp(3)'], q{phoenix_type 'DATE'} ],
	[ 'phoenix', 'itself', ['bytea'], q{phoenix_type 'BINARY', length '3'} ],
	[ 'phoenix', 'key', [ 'bytea', 'int4[]', 'text[]' ] ],
	([ 'binary', 'itself', [qw(int2 int4 float8 bool uuid timestamp(3))] ]) x 2,
	([ 'ordered', 'itself', [qw(int4 float8 numeric text text bytea timestamp)] ]) x 2,
	([ 'text', 'open', [qw(text text text bytea char(3) int4)] ]) x 3,
	[ 'binary', 'open', [qw(text bytea)] ],
	[ 'binary', 'itself', [qw(int8 timestamp(3))], q{"order" 'desc'} ],
	[ 'binary', 'itself', [qw(int4 int8)], q{unsigned 'true', length '3'} ],
	(map { [ 'text', 'itself', [qw(text text bytea)], "length_prefix '$_'" ] } qw(2 zigzag)),
	([ 'postgres', 'itself',
		[qw(text char(3) bytea int2 int8 float8 numeric bool uuid date time timestamp mood inet int4[])] ]) x 5,
	[ 'hive', 'open', [qw(text int4)] ],
	[ 'hive', 'itself', ['date'] ],
	[ 'json', 'open', ['int4'] ]);
my @terminators = ('\x00', '\x00', '#', '::', '\x00\x01', '\xFF');

my $t = HTableTest->begin('mixed_keys');
my $db = $t->connect;
my ($shared, $own) = map { $t->table($_) } qw(prefixed whole);
$db->do($_) for 'SET client_min_messages = error', 'SET synchronous_commit = off',
	'SET plan_cache_mode = force_generic_plan', q{CREATE TYPE mood AS ENUM ('sad', 'gladder', '', 'glad')};
foreach my $table ($shared, $own)
{
	$db->do(qq{SELECT htable_create_table('hbase', '$table', '"f"')});
	$db->do("CREATE FOREIGN TABLE $table (k bytea OPTIONS (column ':key'), n int) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'f', write_mode 'transaction')");
}

my %count = (refused_declarations => 0, rows => 0, refused_rows => 0, statements => 0);

sub column_of
{
	my ($name, $type, $options, $not_null) = @_;
	return "$name $type OPTIONS (column ':key', $options)" . ($type =~ /text|char/ ? ' COLLATE "C"' : q{})
		. ($not_null ? ' NOT NULL' : q{});
}

sub declare
{
	my ($columns, $options) = @_;
	$db->do("DROP FOREIGN TABLE IF EXISTS far; CREATE FOREIGN TABLE far ($columns, n int) SERVER hbase"
		. " OPTIONS (family 'f', use_remote_estimate 'off', $options)");
	return;
}

# ---- random declarations ----

# Returns a random row key part for position $place.  It is marked "ambiguous" if nothing shows where its bytes end.
sub random_part
{
	my ($place, $is_last) = @_;
	my ($encoding, $ends, $types, @options) = @{ pick(@kinds) };
	return random_part($place, $is_last) if $ends eq 'key' && !$is_last && chance(0.9);
	my $type = pick(@{$types});
	my %part = (name => "k$place", type => $type, ambiguous => !$is_last && $ends ne 'itself');
	if ($ends eq 'open' && chance($is_last ? 0.3 : 0.95))
	{
		push @options, pick(q{length '3'}, map { "terminator '$_'" } @terminators);
		$part{ambiguous} = 0;
	}
	push @options, q{terminator '} . pick(@terminators) . q{'}
		if $ends eq 'itself' && $encoding !~ /phoenix|postgres/ && chance(0.2);
	push @options, q{"order" 'desc'} if $encoding =~ /phoenix|ordered/ && "$ends $type" ne 'key bytea' && chance(0.35);
	$part{descending} = grep { /desc/ } @options;
	$part{not_null} = chance(0.4);
	$part{nulls_last} = $encoding eq 'ordered' && $part{descending};
	$part{column} = column_of($part{name}, $type, join(', ', "encoding '$encoding'", @options), $part{not_null});

	# Rows are drawn from few values, so that they share parts.
	# In encoding phoenix an empty value is NULL, which a local table does not know.
	my @all = map { "'$_'::$type" } grep { $encoding ne 'phoenix' || !/^(\\x|\{\})?\z|""/ } @{ $values{$type} };
	$part{plain} = [ @all[ 0, 1 ] ];
	my $has_null = $encoding eq 'ordered' || ($encoding eq 'phoenix' && $type =~ /text|numeric|\[/);
	$part{values} = [ $all[0], pick(@all), pick(@all), $encoding eq 'phoenix' ? pick(@all) : $all[2] // () ];
	push @{ $part{values} }, "NULL::$type" if !$part{not_null} && ($has_null || chance(0.1));
	return \%part;
}

sub names_of { my @parts = @_; return join ', ', map { $_->{name} } @parts }
sub equality { my ($part, $value) = @_; return $value =~ /^NULL/ ? "$part->{name} IS NULL" : "$part->{name} = $value" }
sub random_key { my @parts = @_; return [ map { pick(@{ $_->{values} }) } @parts ] }

sub key_condition
{
	my ($parts, $key, $length) = @_;
	return join ' AND ', 'true', map { equality($parts->[$_], $key->[$_]) } 0 .. ($length // @{$parts}) - 1;
}

# Runs a statement on both tables.  Returns a description if they differ.
sub difference
{
	my ($sql) = @_;
	my ($far, $near) = map { outcome($db, $sql =~ s/\{T\}/$_/gr) } qw(far near);
	$count{statements}++;
	return $far eq $near && $near !~ /SQLSTATE/ ? () : "$sql: $far, not $near";
}

# Writes a new key to both tables.  The foreign table may refuse only an unusual key, and never as a duplicate.
sub write_row
{
	my ($parts, $key, $number, $is_plain, $stored) = @_;
	my ($row, $names) = (join(', ', @{$key}, $number), names_of(@{$parts}));
	return if outcome($db, 'SELECT n FROM near WHERE ' . key_condition($parts, $key)) ne q{};
	my ($sql, $moved) = ("INSERT INTO far VALUES ($row)");
	if (!$is_plain && chance(0.3))
	{
		$sql .= " ON CONFLICT ($names) DO UPDATE SET n = EXCLUDED.n";
	}
	elsif (!$is_plain && @{$stored} > 2 && chance(0.2))
	{
		$moved = key_condition($parts, $stored->[-1]);
		$sql = "UPDATE far SET ($names, n) = ROW($row) WHERE $moved";
	}
	my $outcome = outcome($db, $sql);
	$outcome = outcome($db, $sql = "INSERT INTO far VALUES ($row)") if $outcome eq 'SQLSTATE 0A000' && !$moved;
	if ($outcome ne '1')
	{
		$count{refused_rows}++;
		return !$is_plain && $outcome =~ /^SQLSTATE (?:22|23502)/ ? () : "$sql: $outcome";
	}
	pop @{$stored} if $moved;
	push @{$stored}, $key;
	$count{rows}++;
	$db->do(($moved ? "DELETE FROM near WHERE $moved; " : q{}) . "INSERT INTO near VALUES ($row)");
	return;
}

# Returns a predicate with equalities on the first parts of a stored key, and a random condition on the next part.
sub random_condition
{
	my ($parts, $stored) = @_;
	my $fixed = int rand @{$parts};
	my ($key, $other, $part) = (pick(@{$stored}), random_key(@{$parts}), $parts->[$fixed]);
	my ($name, $x, $y, $op) = ($part->{name}, $key->[$fixed], $other->[$fixed], pick(qw(< <= > >=)));
	my $row = '(' . names_of(@{$parts}) . ") $op (" . join(', ', @{ pick($key, $other) }) . ')';
	my @next = ('true', "$name $op $x", "$name $op $y", equality($part, $y), "$name IN ($x, $y)",
		"$name BETWEEN $x AND $y", "$name IS NOT NULL", "($name IS NULL OR $name $op $x)");
	push @next, "$name ^@ left($x, " . pick(0, 1) . ')' if $part->{type} eq 'text';
	return $row if chance(0.2);
	return key_condition($parts, $key, $fixed) . ' AND ' . pick(@next);
}

# Returns an ORDER BY list in the order of the row keys or its reverse, now and then with one part the other way.
sub random_order
{
	my @parts = @_;
	my $back = chance(0.5);
	return join ', ', map { $_->{name} . (($_->{descending} xor $back xor chance(0.05)) ? ' DESC' : q{})
		. (($_->{nulls_last} xor $back xor chance(0.05)) ? ' NULLS LAST' : ' NULLS FIRST') } @parts;
}

sub random_statements
{
	my ($parts, $stored) = @_;
	my $names = names_of(@{$parts});
	my $joined = names_of(@{$parts}[ 0 .. rand @{$parts} ]);
	return (
		"SELECT $names, n FROM {T}",
		join(' UNION ALL ',
			map { "SELECT $_, n FROM {T} WHERE " . key_condition($parts, $stored->[$_]) } 0 .. $#{$stored}),
		(map { 'SELECT n FROM {T} WHERE ' . random_condition($parts, $stored) } 1 .. 6),
		(map { "SELECT array_agg(n) FROM (SELECT n FROM {T} WHERE $_ ORDER BY " . random_order(@{$parts}) . ') AS s' }
			'true', random_condition($parts, $stored)),
		"SELECT o.n, t.n FROM near AS o JOIN {T} AS t USING ($joined)",
		'UPDATE {T} SET n = -1 WHERE ' . key_condition($parts, pick(@{$stored})),
		'DELETE FROM {T} WHERE ' . random_condition($parts, $stored) . ' RETURNING n',
		"SELECT $names, n FROM {T}");
}

sub try_declaration
{
	my @parts = @_;
	my (@stored, @wrong);
	if (grep { $_->{ambiguous} } @parts)
	{
		$count{refused_declarations}++;
		my $outcome = outcome($db, 'SELECT * FROM far');
		return $outcome eq 'SQLSTATE 22023' ? () : "an ambiguous key is not refused: $outcome";
	}
	$db->do('DROP TABLE IF EXISTS near; CREATE TEMP TABLE near (LIKE far)');
	push @wrong, write_row(\@parts, [ map { $_->{plain}[0] } @parts ], 1, 1, \@stored);
	push @wrong, write_row(\@parts, [ map { pick(@{ $_->{plain} }) } @parts ], 2, 1, \@stored);
	push @wrong, write_row(\@parts, random_key(@parts), $_, 0, \@stored) for 3 .. 14;
	return @wrong ? @wrong : map { difference($_) } random_statements(\@parts, \@stored);
}

my @failures;
foreach my $round (1 .. $rounds)
{
	my $n = pick(1, 2, 2, 3, 3, 3, 4);
	my @parts = map { random_part($_, $_ == $n) } 1 .. $n;
	my $columns = join ', ', map { $_->{column} } @parts;
	my $options = pick(("table_name '$shared', key_prefix '$round#'") x 4, "table_name '$own'",
		"table_name '$own', salt_buckets '3'");
	declare($columns, "$options, write_mode 'transaction'");
	my ($wrong) = try_declaration(@parts);
	push @failures, "round $round: ($columns) ($options): $wrong" if $wrong;
	$db->do("DELETE FROM $own") if $options !~ /key_prefix/;
}
note(scalar(@failures) . ' declarations differ; ' . join ', ', map { "$count{$_} " . tr/_/ /r } sort keys %count);
is(join("\n", grep { defined } @failures[ 0 .. $most_shown - 1 ]), q{},
	"$rounds random declarations behave as local tables");

# ---- bytes that must never change ----

my $uuid = '0123456789abcdef0123456789abcdef';
my %part = (
	uuid => [ 'uuid', q{encoding 'binary'} ],
	int => [ 'int', q{encoding 'binary'} ],
	ordered => [ 'int', q{encoding 'ordered'} ],
	rounded => [ 'numeric', q{encoding 'ordered'} ],
	rest => [ 'text', q{encoding 'text'} ],
	ended => [ 'text', q{terminator '\x00'} ],
	colons => [ 'text', q{terminator '::'} ],
	padded => [ 'text', q{length '3'} ],
	bytes => [ 'bytea', q{length '3'} ],
	newest => [ 'timestamp(3)', q{encoding 'phoenix', phoenix_type 'DATE', "order" 'desc'} ],
	INTEGER => [ 'int', q{encoding 'phoenix'} ],
	CHAR => [ 'char(2)', q{encoding 'phoenix'} ],
	DECIMAL => [ 'numeric', q{encoding 'phoenix'} ],
	ARRAY => [ 'text[]', q{encoding 'phoenix'} ],
	VARCHAR => [ 'text', q{encoding 'phoenix'} ],
	DESC => [ 'text', q{encoding 'phoenix', "order" 'desc'} ]);
my $prefixes = 0;

# Declares "far" with these parts.  Returns the prefix of its keys, and the parts.
sub declare_named
{
	my ($names, $not_null) = @_;
	my @kinds = map { $part{$_} } split q{ }, $names;
	my $prefix = 'p' . ++$prefixes . q{#};
	declare(join(', ', map { column_of("k$_", @{ $kinds[$_] }, $not_null) } 0 .. $#kinds),
		"table_name '$shared', key_prefix '$prefix', write_mode 'transaction'");
	return ($prefix, map { { name => "k$_" } } 0 .. $#kinds);
}

sub stored_bytes
{
	my ($prefix) = @_;
	return outcome($db, "SELECT encode(substr(k, length('$prefix') + 1), 'hex') FROM $shared"
		. " WHERE k >= '$prefix' AND k < '" . ($prefix =~ tr/#/$/r) . q{'});
}

# Each case: key parts, values, and the bytes of the row key, which release 1.2 also wrote.
my @old = (
	[ 'ended newest', q{'ab', '1970-01-01 00:00:00.001'}, '6162007ffffffffffffffe' ],
	[ 'colons newest padded', q{'a', '1970-01-01', 'b'}, '613a3a7fffffffffffffff620000' ],
	[ 'uuid INTEGER rest', "'$uuid', -1, 'x'", "${uuid}7fffffff78" ],
	[ 'ordered CHAR int', q{NULL, 'a', 1}, '05612000000001' ],
	[ 'uuid VARCHAR', "'$uuid', 'ab'", "${uuid}6162" ],
	[ 'ended DECIMAL', q{'a', 1.5}, '6100c10233' ],
	[ 'ended VARCHAR', q{'a', NULL}, '6100' ],
	[ 'int DESC', '1, NULL', '00000001' ],
	[ 'int VARCHAR VARCHAR', q{1, 'ab', NULL}, '000000016162' ],
	[ 'int VARCHAR DECIMAL', '1, NULL, NULL', '00000001' ],
	[ 'int VARCHAR rest', q{1, 'ab', ''}, '000000016162' ],
	[ 'int VARCHAR rest', q{1, NULL, ''}, '00000001' ],
	[ 'VARCHAR DESC DECIMAL', q{'a', 'b', NULL}, '61009dff' ]);
my @new = (
	[ 'uuid VARCHAR VARCHAR', "'$uuid', 'ab', 'c'", "${uuid}61620063" ],
	[ 'uuid VARCHAR VARCHAR', "'$uuid', NULL, 'c'", "${uuid}0063" ],
	[ 'int DESC', q{1, 'a'}, '000000019eff' ],
	[ 'VARCHAR uuid', "'a', '$uuid'", "6100$uuid" ],
	[ 'VARCHAR ordered', q{'a', NULL}, '610005' ],
	[ 'INTEGER ended DESC rest', q{1, 'a', 'b', 'c'}, '8000000161009dff63' ]);
foreach my $case (@old, @new)
{
	my ($names, $values, $bytes) = @{$case};
	my ($prefix, @parts) = declare_named($names);
	my @key = split /, /, $values;
	outcome($db, "INSERT INTO far VALUES ($values, 7)");
	is(stored_bytes($prefix), $bytes, "($names) = ($values) has its bytes");
	is(join(q{ }, map { outcome($db, 'SELECT n FROM far WHERE ' . key_condition(\@parts, \@key, $_)) } 1 .. @parts),
		join(q{ }, (7) x @parts), '... and is found by its first parts and by all');
}

my ($prefix) = declare_named('int VARCHAR rest');
$db->do("INSERT INTO $shared VALUES ('${prefix}1234ab\\000', 7)");
is(outcome($db, q{SELECT n FROM far WHERE k0 = x'31323334'::int AND k1 = 'ab' AND k2 = ''}), 7,
	'a key with a separator before its empty last part is found too');

# ---- every way to write ----

my @writers = (
	[ 'INSERT', q{INSERT INTO far VALUES (1, 'a', 'bc', 2)} ],
	[ 'ON CONFLICT',
		q{INSERT INTO far VALUES (1, 'a', 'bc', 2) ON CONFLICT (k0, k1, k2) DO UPDATE SET n = EXCLUDED.n} ],
	[ 'MERGE',
		'CREATE TABLE parent (LIKE far) PARTITION BY RANGE (k0); ALTER TABLE parent ATTACH PARTITION far DEFAULT;'
			. q{ MERGE INTO parent USING (VALUES (1, 'a', 'bc', 2)) AS s (a, b, c, n) ON k0 = a AND k1 = b AND k2 = c}
			. ' WHEN MATCHED THEN UPDATE SET n = s.n WHEN NOT MATCHED THEN INSERT VALUES (a, b, c, s.n)' ],
	[ 'UPDATE of the key',
		q{INSERT INTO far VALUES (1, 'x', 'y', 2); UPDATE far SET k1 = 'a', k2 = 'bc' WHERE k1 = 'x'} ],
	[ 'COPY' ]);
foreach my $writer (@writers)
{
	my ($name, $sql) = @{$writer};
	($prefix) = declare_named('int VARCHAR VARCHAR', 'NOT NULL');
	$db->do(q{INSERT INTO far VALUES (1, 'ab', 'c', 1)});
	eval { $sql ? $db->do($sql) : $t->copy_rows($db, 'far', [ [ 1, 'a', 'bc', 2 ] ]); 1 } or diag($@);
	is(stored_bytes($prefix), '0000000161006263; 0000000161620063', "$name keeps (a, bc) apart from (ab, c)");
}

# ---- values that would get the bytes of others ----

foreach my $case (
	[ 'colons rest', q{'a:', 'b'}, '22023' ],
	[ 'colons rest', q{'a::', 'b'}, '22023' ],
	[ 'bytes rest', q{'\x61', 'b'}, '22026' ],
	[ 'padded rest', q{'abcd', ''}, '22001' ],
	[ 'int DECIMAL int', '1, -1e125, 1', '22023' ],
	[ 'rounded', '1 + 1e-31', '22003' ])
{
	my ($names, $values, $sqlstate) = @{$case};
	declare_named($names);
	is(outcome($db, "INSERT INTO far VALUES ($values, 1)"), "SQLSTATE $sqlstate", "($names) = ($values) is refused");
}

# EUC_JP has two codes for U+2252.
my $japanese = "$t->{database}_euc";
$db->do($_) for "DROP DATABASE IF EXISTS $japanese",
	"CREATE DATABASE $japanese TEMPLATE template0 ENCODING 'EUC_JP' LOCALE 'C'";
my $euc = $t->connect(database => $japanese);
$euc->do('CREATE EXTENSION htable_fdw');
$t->make_server($euc, 'hbase');
foreach my $case ([ 'text', 'text', '%s' ], [ 'text', 'json', '%s' ], [ 'text[]', 'hive', 'ARRAY[%s]' ])
{
	my ($type, $encoding, $form) = @{$case};
	$euc->do("CREATE FOREIGN TABLE in_$encoding (k $type OPTIONS (column ':key', encoding '$encoding'),"
		. " n int) SERVER hbase OPTIONS (table_name '$shared', family 'f', key_prefix '$encoding#')");
	is(join(q{ }, map { outcome($euc, "INSERT INTO in_$encoding VALUES ("
		. sprintf($form, "convert_from('\\x$_', 'EUC_JP')") . ', 1)') } qw(a2e2 adf0)),
		'1 SQLSTATE 22P05', "of two characters with the same UTF-8 only one is a key in encoding $encoding");
}
$euc->disconnect;
$db->do("DROP DATABASE $japanese WITH (FORCE)");

$db->disconnect;
$t->finish;
done_testing();
