# own_tables.pl - importing a table that htable_move or the safe recipe has made gives no wrong value, and the hints
# of an import restore the types that it has not chosen.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('own_tables');
my $db = $t->connect;
my %table = map { $_ => $t->table($_) } qw(packed moved recipe java digits);
$t->htool(map { "create\t$table{$_}\tcf" } qw(recipe java digits));

# Imports a table into the schema s, and returns the import's messages.
sub import_table
{
	my ($name, $options) = @_;
	$db->do('DROP SCHEMA IF EXISTS s CASCADE; CREATE SCHEMA s');
	return messages_of($db,
		qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table{$name}) FROM SERVER hbase INTO s OPTIONS ($options)});
}

sub typed_columns
{
	my ($name) = @_;
	return outcome($db, "SELECT string_agg(attname || ' ' || atttypid::regtype, ', ' ORDER BY attname)"
		. " FROM pg_attribute WHERE attrelid = 's.$table{$name}'::regclass"
		. " AND attnum > 0 AND atttypid <> 'bytea'::regtype");
}

sub declare
{
	my ($name, $key, $columns, $encoding) = @_;
	return $db->do("CREATE FOREIGN TABLE $name (id $key OPTIONS (column ':key'), $columns) SERVER hbase"
		. " OPTIONS (table_name '$table{$name}', family 'cf', row_marker 'cf:_', encoding '$encoding')");
}

my @values = (
	(map { ("(i * 7.5)::$_", "(-i * 7.5)::$_", "((i - 150) * 0.01)::$_", "(-sqrt(i))::$_", "sin(i)::$_",
		"(ARRAY['NaN', 'Infinity', '-Infinity'])[i % 3 + 1]::$_") } qw(float4 float8 numeric)),
	(map { ("i::$_", "(-i)::$_", "(i * 200 - 30000)::$_") } qw(int2 int4 int8 money)),
	'i % 2 = 0', "date '1999-06-01' + i", "timestamptz '2024-01-01' + i * interval '1 h'", "i * interval '1 s'",
	"(ARRAY['infinity', '-infinity'])[i % 2 + 1]::timestamp");
$db->do("CREATE TABLE moved AS SELECT i AS id, 'n' || i AS name, "
	. join(', ', map { "$values[$_] AS c$_" } 0 .. $#values) . ' FROM generate_series(1, 300) i');
declare('recipe', 'int', outcome($db, "SELECT string_agg(attname || ' ' || atttypid::regtype, ', ' ORDER BY attnum)"
	. " FROM pg_attribute WHERE attrelid = 'moved'::regclass AND attnum > 1"), 'postgres');
$db->do($_) for 'INSERT INTO recipe TABLE moved', 'ALTER TABLE moved ADD PRIMARY KEY (id), ADD b bytea, ADD t text',
	'UPDATE moved SET b = int8send(id), t = 1700000000000 + id * 1000',
	'CREATE TABLE packed (LIKE moved INCLUDING ALL); INSERT INTO packed TABLE moved',
	"SELECT htable_move('packed', 'hbase', '$table{packed}')", q{ALTER SERVER hbase OPTIONS (move_layout 'cells')},
	"SELECT htable_move('moved', 'hbase', '$table{moved}')";

for my $types (qw(safe guess detect))
{
	like(import_table('packed', "types '$types'"), qr/has packed rows.*pg_dump --schema-only/s,
		"packed, types '$types': a notice names the layout");
	is(typed_columns('packed'), 'NULL', '... and no column gets a type');
}

for my $case ([ 'moved', 'name text, t text' ], [ 'recipe', 'name text' ])
{
	my ($name, $typed) = @$case;
	my $hint;
	for my $types (qw(safe guess detect))
	{
		my $messages = import_table($name, "types '$types'");
		($hint) = $messages =~ /in encoding postgres.*?(ALTER FOREIGN TABLE [^;]*)/s;
		ok($hint, "$name, types '$types': a notice names the encoding") or diag($messages);
		is(typed_columns($name), $typed, '... and only text gets a type');
	}
	$db->do($_) for $hint, $hint =~ s/ALTER id/ALTER c6/gr =~ s/integer/float8/r;
	is(outcome($db, "SELECT c6 FROM s.$table{$name} WHERE id = 1"), 7.5, "$name: the hint restores the values");
}

declare('java', 'uuid', 'n int8, price float8, sold bool', 'binary');
$db->do('INSERT INTO java SELECT md5(i::text)::uuid, i, i * 19.99, i % 2 = 0 FROM generate_series(1, 300) i');
import_table('java', "types 'detect'");
is(typed_columns('java'), 'n bigint, price double precision, sold boolean', "Java's types stay beside the row marker");

declare('digits', 'text', 'doc text, log text', 'text');
$db->do("INSERT INTO digits SELECT i, json_build_object('a', i), '[INFO] x [ok]' FROM generate_series(1, 200) i");
my $said = import_table('digits', "types 'detect'");
unlike($said, qr/encoding postgres/, 'a key of text rules the encoding out');
is(typed_columns('digits'), 'doc text, id text, log text', 'JSON and a key of digits stay text');
$db->do($said =~ /(ALTER FOREIGN TABLE .*;)/);
is(outcome($db, "SELECT count(log), max((doc ->> 'a')::int) FROM s.$table{digits} WHERE id <= '20'"), '20,20',
	'... and the hint gives them their types');

$db->disconnect;
$t->finish;
done_testing();
