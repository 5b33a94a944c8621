# part_forms.pl - reversed times, unsigned integers and strings with their length in front have
# the bytes that Java programs write, are pushed down as far as they sort, and refuse the rest.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(explain_text);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('part_forms');
my $db = $t->connect;
my $table = $t->table('keys');
$db->do($_) for 'SET client_min_messages = error', 'SET synchronous_commit = off',
	qq{SELECT htable_create_table('hbase', '$table', '"f"')},
	"CREATE FOREIGN TABLE raw (k bytea OPTIONS (column ':key'))"
		. " SERVER hbase OPTIONS (table_name '$table', family 'f', row_marker 'f:_')";

my $prefixes = 0;

# Recreates the foreign table "far" with an unused key prefix, and returns that prefix.
sub declare
{
	my ($columns, $mode) = @_;
	my $prefix = sprintf '%03d', ++$prefixes;
	$db->do("DROP FOREIGN TABLE IF EXISTS far; CREATE FOREIGN TABLE far ($columns)"
		. " SERVER hbase OPTIONS (table_name '$table', family 'f', encoding 'binary',"
		. " row_marker 'f:_', key_prefix '$prefix', write_mode '" . ($mode // 'transaction')
		. q{', use_remote_estimate 'off')});
	return $prefix;
}

sub declare_key
{
	my ($type, $options) = @_;
	return declare("k $type OPTIONS (column ':key', $options)" . ($type eq 'text' ? ' COLLATE "C"' : q{}));
}

sub is_local { my ($sql) = @_; return explain_text($db, $sql) =~ /^\s*(?:Filter|Sort Key):/m ? 1 : 0 }
sub unsigned { my ($length) = @_; return "unsigned 'true', length '$length'" }

my $desc = q{"order" 'desc'};

# ---- bytes ----

# Each line has a type, options, a value and its bytes.
my @pinned = (
	[ 'int8', $desc, 0, '7fffffffffffffff' ], [ 'int8', $desc, '9223372036854775807', '0000000000000000' ],
	[ 'int8', $desc, -1, '8000000000000000' ], [ 'int8', $desc, '-9223372036854775808', 'ffffffffffffffff' ],
	[ 'timestamptz', $desc, '2023-11-14 22:13:20+00',
		unpack 'H*', pack 'q>', 9_223_372_036_854_775_807 - 1_700_000_000_000 ],
	[ 'int8', q{"order" 'asc'}, -2, 'fffffffffffffffe' ],
	[ 'int2', unsigned(1), 255, 'ff' ], [ 'int4', unsigned(3), 66_051, '010203' ],
	[ 'int8', unsigned(4), 4_294_967_295, 'ffffffff' ],
	[ 'int8', unsigned(7), '72057594037927935', 'ff' x 7 ], [ 'int4', unsigned(2) . ", $desc", 1, 'fffe' ],
	[ 'bytea', q{length_prefix '1', terminator '#'}, '\x0023', '02002323' ],
	[ 'text', q{length_prefix '2'}, "\xC3\xA9", '0002c3a9' ]);
my %lengths = (
	1 => { 0 => '00', 255 => 'ff' }, 2 => { 300 => '012c' }, 4 => { 300 => '0000012c' },
	varint => { 0 => '00', 127 => '7f', 300 => 'ac02', 16_384 => '808001' },
	zigzag => { 1 => '02', 63 => '7e', 64 => '8001' },
	vint => { 127 => '7f', 128 => '8f80', 300 => '8e012c' });
foreach my $form (sort keys %lengths)
{
	push @pinned, map { [ 'text', "length_prefix '$form'", 'a' x $_, $lengths{$form}{$_} . '61' x $_ ] }
		sort keys %{ $lengths{$form} };
}
foreach my $case (@pinned)
{
	my ($type, $options, $value, $bytes) = @{$case};
	my $prefix = declare_key($type, $options);
	$db->do("INSERT INTO far VALUES ('$value')");
	is(outcome($db, "SELECT encode(substr(raw.k, 4), 'hex'), far.k = '$value' FROM raw, far"
		. " WHERE raw.k > '$prefix' AND far.k IN ('$value', '$value')"),
		"$bytes,1", "$type ($options) writes and finds " . substr $bytes, 0, 16);
}

# ---- refusals ----

foreach my $case ([ 'int2', unsigned(1), 256, '22003' ], [ 'int8', unsigned(7), -1, '22003' ],
	[ 'text', q{length_prefix '1'}, 'a' x 256, '22001' ], [ 'timestamp', $desc, 'infinity', '22008' ])
{
	my ($type, $options, $value, $sqlstate) = @{$case};
	declare_key($type, $options);
	is(outcome($db, "INSERT INTO far VALUES ('$value')"), "SQLSTATE $sqlstate",
		"$type ($options) refuses a value that it cannot hold");
	is(outcome($db, "SELECT k FROM far WHERE k = '$value'"), q{}, '... which matches no key');
}

# Invalid keys for each length_prefix: the lengths are truncated, too great, negative, or not in their shortest form.
my %bad = (2 => [qw(00 000261 000061)], 4 => ['ffffffff'], varint => [qw(80 810061 ffffffffff01)],
	zigzag => [qw(01 0361)], vint => [qw(ff 8f 8f0161 8700 80)]);
foreach my $form (sort keys %bad)
{
	foreach my $bytes (@{ $bad{$form} })
	{
		my $prefix = declare_key('text', "length_prefix '$form'");
		$db->do("INSERT INTO raw VALUES ('$prefix'::bytea || '\\x$bytes')");
		is(outcome($db, 'TABLE far'), 'SQLSTATE 22P03', "$bytes is a bad key with length_prefix $form");
	}
}

my $key = q{column ':key'};
foreach my $case (
	[ 'int4', "$key, $desc" ], [ 'int4', "$key, unsigned 'true'" ], [ 'int4', "$key, " . unsigned(4) ],
	[ 'int8', "$key, " . unsigned(8) ], [ 'text', "$key, " . unsigned(1), 'HV004' ],
	[ 'int4', "$key, encoding 'text', " . unsigned(1) ], [ 'int4', q{unsigned 'false', length '2'} ],
	[ 'int4', "$key, length_prefix '1'" ], [ 'text', q{length_prefix '1'} ], [ 'text', "$key, length_prefix '3'" ],
	[ 'text', "$key, length_prefix '1', length '2'" ], [ 'text', "$key, length_prefix '1', encoding 'ordered'" ],
	map { [ 'text', "$key, encoding 'postgres', $_" ] } $desc, q{length '2'}, q{terminator '#'})
{
	my ($type, $options, $sqlstate) = @{$case};
	is(eval { declare("k $type OPTIONS ($options)"); outcome($db, 'TABLE far') } // 'SQLSTATE ' . $db->state,
		'SQLSTATE ' . ($sqlstate // '22023'), "$type ($options) is refused");
}

# ---- pushdown ----

foreach my $case ([ 'int8', $desc ], [ 'int4', unsigned(3) ])
{
	declare_key(@{$case});
	is(is_local("SELECT k FROM far $_"), 0, "@{$case}: HBase does $_")
		for 'WHERE k > 1 ORDER BY k', 'WHERE k <= 1 ORDER BY k DESC';
}
declare_key('text', q{length_prefix 'vint'});
$db->do(q{INSERT INTO far VALUES ('b'), ('ab'), ('')});
is(join(q{}, map { is_local("SELECT k FROM far $_") } q{WHERE k = 'b'}, q{WHERE k < 'b'}, q{WHERE k LIKE 'a%'},
	'ORDER BY k'), '0111', 'of a string with its length in front only equality is pushed down');
is(outcome($db, q{SELECT k FROM far WHERE k < 'b'}), '; ab', '... and a range finds longer strings');

# HBase adds to and aggregates only the bytes of a Java long.
$db->do('SET cpu_tuple_cost = 1000; SET jit = off');
foreach my $options ($desc, unsigned(7), q{encoding 'postgres'})
{
	declare("k int OPTIONS ($key), n int8 OPTIONS ($options)", 'through');
	$db->do($_) for 'INSERT INTO far VALUES (1, 1), (2, 20)', 'UPDATE far SET n = n + 2 WHERE k = 1';
	is(outcome($db, 'SELECT min(n), max(n), sum(n) FROM far'), '3,20,23',
		"a bigint cell ($options) is added to and aggregated");
	unlike(explain_text($db, 'SELECT min(n) FROM far'), qr/HBase Aggregates/, '... by PostgreSQL');
	is(outcome($db, 'SELECT k FROM far WHERE n > 3'), '2', '... and compared');
}

# ---- the defaults of Phoenix ----

declare("k int OPTIONS ($key), v int OPTIONS (encoding 'phoenix', missing '\\x80\\x00\\x00\\x05')");
$db->do($_) for sprintf(q{INSERT INTO raw VALUES ('%03d'::bytea || '\x00000001')}, $prefixes),
	'INSERT INTO far VALUES (2, NULL), (3, 7)', 'UPDATE far SET v = NULL WHERE k = 3';
is(outcome($db, 'TABLE far'), '1,5; 2,NULL; 3,NULL',
	'in encoding phoenix a column with the option missing can be NULL');
is(outcome($db, 'SELECT k FROM far WHERE v IS NULL'), '2; 3', '... also to a filter');
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (ADD insert_mode 'upsert')});
is(outcome($db, 'INSERT INTO far (k) VALUES (1)'), 'SQLSTATE 23502', '... but not by an upsert that does not name it');

$db->disconnect;
$t->finish;
done_testing();
