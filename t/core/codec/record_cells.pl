# record_cells.pl - Avro and Protobuf cells read as JSON in every shape, are never misread, and keep their bytes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use Compress::Raw::Zlib ();
use HTableLanding;
use HTableRecords qw(avro_container avro_string bytes_field descriptor_set message_descriptor number_field varint
	zigzag);
use HTableSnapshots;
use HTableTest qw(messages_of put);
use List::Util qw(pairmap);
use MIME::Base64 qw(decode_base64 encode_base64);
use Test::More;

my $t = HTableTest->begin('record_cells');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf,VERSIONS=3;mob,IS_MOB=true,MOB_THRESHOLD=2");
$db->do("SET client_min_messages = warning");
my $lake = HTableLanding->new($db);
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $prefix = 0;

sub rows { my ($query) = @_; return $lake->outcome($query // 'SELECT e FROM t') =~ tr/\n/ /r }

# Declares the foreign table t over new rows 1, 2, ... with these cells.  Its column e has the options.
sub declare
{
	my ($column, $options, @cells) = @_;
	my ($type, $list) = $column =~ /^(\w+) (.*)/s;
	my $family = $options =~ s/mob//  ? 'mob' : 'cf';
	$prefix++;
	my $outcome = rows("DROP FOREIGN TABLE IF EXISTS t CASCADE; CREATE FOREIGN TABLE t ($key, e $type OPTIONS ($list),"
		. " raw bytea OPTIONS (column 'e'), n int) SERVER hbase OPTIONS (table_name '$table', family '$family',"
		. " key_prefix '$prefix:'" . ($options ? ", $options)" : ')') . '; SELECT');
	$db->do('INSERT INTO t (k, raw) VALUES '
		. join ', ', map { "('$_', '\\x" . unpack('H*', $cells[ $_ - 1 ]) . "')" } 1 .. @cells) if @cells;
	return $outcome;
}

sub read_cells { my ($column, @cells) = @_; declare($column, '', @cells); return rows() }

# ---- Avro ----

my $schema = '{"type": "record", "name": "Sale", "namespace": "shop", "fields": [{"name": "id", "type": "long"},'
	. ' {"name": "note", "type": ["null", "string"]},'
	. ' {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}}]}';
my $avro = "encoding 'avro', schema '$schema'";
my $sale = zigzag(-7) . zigzag(1) . avro_string("a\"\xC3\xA9") . zigzag(1500);
my $text = qq({"id":-7,"note":"a\\"\xC3\xA9","at":"1970-01-01T00:00:01.5+00:00"});
my $jsonb = rows("SELECT '$text'::jsonb");

is(read_cells("$_ $avro", $sale), $_ eq 'jsonb' ? $jsonb : $text, "an Avro record reads as $_") for qw(json text jsonb);
$lake->declare("r text OPTIONS (column ':record')",
	"path '" . $lake->put('sale.avro', avro_container($schema, 'null', 1, $sale)) . "'");
is(rows('TABLE arrived'), $text, '... and as in a landing file');
is(read_cells(qq(jsonb encoding 'avro', schema '["null", "double"]'), "\0", "\2" . pack('d<', 9**9**9)),
	'null "Infinity"', 'a schema need not be a record');

# The fingerprint of "int" in the specification's test data is 8247732601305521295.
my $fingerprint = pack 'Q<', 8_247_732_601_305_521_295;
my $int = q(jsonb encoding 'avro', schema '{"type": "int"}');
my $container = "jsonb encoding 'avro', framing 'container'";
for (
	[ 'Confluent framing', "jsonb $avro, framing 'confluent'", "\0\0\0\1\2$sale", $jsonb ],
	[ '... with a listed ID', "$int, framing 'confluent', schema_id '7, 258'", "\0\0\0\1\2\2", 1 ],
	[ 'a single object', "$int, framing 'single_object'", "\xC3\x01$fingerprint\2", 1 ],
	[ 'a container', $container, avro_container($schema, 'null', 1, $sale), $jsonb ],
	[ 'an unlisted ID', "$int, framing 'confluent', schema_id '7'", "\0\0\0\1\2\2", qr/^22P03 .*ID 258/ ],
	[ 'another fingerprint', "jsonb $avro, framing 'single_object'", "\xC3\x01$fingerprint$sale",
		qr/^22P03 .*fingerprint/ ],
	[ 'bytes left over', "jsonb $avro", "$sale\0", qr/^22P03 .*left over.*column "e".*key "\d+:1"/ ],
	[ 'a cut record', "jsonb $avro", substr($sale, 0, -1), qr/^22P03 .*too short/ ],
	[ 'an empty cell', "jsonb $avro", '', qr/^22P03 / ],
	[ 'a missing framing', "$int, framing 'confluent'", "\2", qr/^22P03 .*zero byte/ ],
	[ 'an undeclared framing', "jsonb $avro", "\0\0\0\1\2$sale", qr/^22P03 .*framing 'confluent'/ ],
	[ 'a container of two records', $container, avro_container($schema, 'null', 2, $sale x 2),
		qr/^22P03 .*exactly one/ ],
	[ 'invalid UTF-8', q(text encoding 'avro', schema '"string"'), avro_string("\xFF"), qr/^22021 / ],
	[ 'a zero character in jsonb', q(jsonb encoding 'avro', schema '"string"'), avro_string("\0"), qr/^22P05 / ],
	[ '... and in json', q(json encoding 'avro', schema '"string"'), avro_string("\0"), '"\u0000"' ])
{
	my ($what, $column, $cell, $expected) = @$_;
	my $got = read_cells($column, $cell);
	ref $expected ? like($got, $expected, "refused: $what") : is($got, $expected, "read: $what");
}

my @mixed = ("\0\0\0\0\7\2", "\0\0\0\0\x0C\4", "\0\0\0\0\x0D\4");
for my $options ('', "on_bad_value 'null'")
{
	declare("$int, framing 'confluent'", $options, @mixed);
	like(rows('TABLE t'), qr/^22P03 .*IDs 7 and 12 as one HINT: .*"schema_id"/, "several IDs are refused ($options)");
}
declare("$int, framing 'confluent'", "on_bad_value 'null'", $mixed[0], "\0garbage garbage", $mixed[0]);
like(messages_of($db, 'TABLE t'), qr/^WARNING: +1 cell/, '... but a corrupt cell is only a bad value');
declare("$int, framing 'confluent', schema_id '7, 12, 13, 1000000001'", '', @mixed);
is(messages_of($db, 'TABLE t') . rows(), '1 2 2', '... unless they are listed');

# ---- several Avro schemas ----

# Returns the schema of a record, whose fields are given as names and types in JSON.
sub record
{
	my ($name, @fields) = @_;
	return qq({"type": "record", "name": "$name", "fields": [)
		. join(', ', pairmap { qq({"name": "$a", "type": $b}) } @fields) . ']}';
}

sub confluent { my ($id, $bytes) = @_; return pack('CN', 0, $id) . $bytes }

my ($old, $new) = (record('Sale', cents => '"long"'), record('Sale', cents => '"long"', note => '["null", "string"]'));
my $numbered = qq({"42": $new, "41": $old, "0": "int"});
my $topic = "text encoding 'avro', framing 'confluent'";
my @sales = (confluent(41, "\x0A"), confluent(42, "\x0C\2\2x"), confluent(0, "\2"));
for ([ column => "schema '$numbered'", '' ], [ table => "schema ':table'", "schema '$numbered'" ])
{
	declare("$topic, $_->[1]", $_->[2], @sales);
	is(rows(), '{"cents":5} {"cents":6,"note":"x"} 1', "each ID is read with its schema in the $_->[0]'s option");
	is(messages_of($db, 'TABLE t; ANALYZE t; UPDATE t SET n = length(e)'), '', '... without a warning');
}
like(read_cells("$topic, schema '$_->[0]'", @sales), qr/^22P03 .*$_->[1] HINT: .*schema of each ID/,
	"the error names the ID and the remedy: $_->[1]") for
	[ $new, 'too short.*ID 41' ], [ $old, 'left over.*ID 42' ], [ qq({"41": $old}), 'unlisted ID 42' ];
like(read_cells("text encoding 'avro', schema '$new'", "\x0A"), qr/HINT: .*each version/, '... or that without IDs');
like(read_cells("text encoding 'avro', schema '[$old, $schema]'", "\x0A"), qr/HINT: .*array of schemas is a union/,
	'... or that for an array of schemas');

my $objects = "text encoding 'avro', framing 'single_object'";
my $node = record('Node', next => '["null", "Node"]');
my ($of_node) = read_cells("$objects, schema '$node'", "\xC3\x01$fingerprint") =~ /not (\w{16}) HINT: .*all schemas/;
is(read_cells(qq($objects, schema '{"1": $old, "2": $node, "3": "int"}'),
		map { "\xC3\x01$_\0" } $fingerprint, scalar reverse pack 'H*', $of_node),
	'0 {"next":null}', 'each fingerprint is read with its schema');
like(read_cells("$objects, schema '$numbered'", "\xC3\x01" . "\x11" x 8), qr/^22P03 .*fingerprint 1{16}.*HINT/,
	'... and another one is named');
like(declare("$_->[0], schema '$_->[1]'", ''), qr/^22023 .*$_->[2]/, "DDL refuses: $_->[2]") for
	[ "text encoding 'avro'", $numbered, 'need framing' ], [ "$topic, schema_id '41'", $numbered, 'exclude each' ],
	[ $topic, '{"1": "int", "01": "long"}', 'schema 1 is given twice' ], [ $topic, qq({"v1": $old}), 'key "v1"' ],
	[ $topic, '{"4294967297": "int"}', 'not a number from' ], [ $topic, '{"name": "a"}', '"type" is missing' ],
	[ $topic, qq({"1": $old, "2": "Sale"}), 'in schema 2, type "Sale" is not defined; inline' ],
	[ $topic, "[$old, $new]", 'defined twice HINT: .*number the versions' ],
	[ $objects, '{"1": "int", "2": {"type": "int", "logicalType": "date"}}', 'same fingerprint' ];
like(declare("$topic, schema '{" . join(',', map { qq("$_": "int") } 0 .. 1000) . "}'", ''), qr/^54000 .*1000 schemas/,
	'the number of schemas is limited');

# ---- Avro unions ----

sub notices_of
{
	my ($sql) = @_;
	return messages_of($db, "SET client_min_messages = notice; $sql; SET client_min_messages = warning");
}

sub notices_of_column
{
	my ($options) = @_;
	return notices_of("CREATE FOREIGN TABLE u ($key, e jsonb OPTIONS (encoding 'avro', $options))"
		. " SERVER hbase OPTIONS (family 'cf'); DROP FOREIGN TABLE u");
}

my ($deposit, $withdrawal) = map { record($_, cents => '"long"') } qw(bank.Deposit Withdrawal);
my $event = record('Event', what => qq([$deposit, $withdrawal, "null", "long"]), n => '["null", "int"]');
my @events = ("\0\2\0", "\2\2\2\2", "\4\0", "\6\2\0");
my $named = '{"what":{"bank.Deposit":{"cents":1}},"n":null} {"what":{"Withdrawal":{"cents":1}},"n":1}'
	. ' {"what":null,"n":null} {"what":{"long":1},"n":null}';
my $once = qr/ [^\n]*union whose branches(?!.*union whose).*HINT: [^\n]*union_branch 'named'/s;
is(read_cells("text encoding 'avro', schema '$event', union_branch 'named'", @events), $named,
	'branches are named, except null and optional values');
is(read_cells("text encoding 'avro', schema '$event'$_", $events[0]), '{"what":{"cents":1},"n":null}',
	"... only on request$_") for '', ", union_branch 'unnamed'";
is(read_cells("jsonb encoding 'avro', schema '[$deposit]', union_branch 'named'", "\0\2"),
	'{"bank.Deposit": {"cents": 1}}', '... also that of a whole record');

my ($color, $fruit) = map { qq({"type": "enum", "name": "$_", "symbols": ["ORANGE"]}) } qw(Color Fruit);
my $add = record('Add', l => '["int", "Add", ' . record('Mul', r => '"int"', l => '"int"') . ']', r => '"int"');
for ([ 1, 'records with the same fields', $event ], [ 1, 'recursive records', $add ],
	[ 1, 'enums', "[$color, $fruit]" ], [ 1, 'a record and a map', qq([$deposit, {"type": "map", "values": "long"}]) ],
	[ 0, 'records with other fields', "[$deposit, $new]" ], [ 0, 'scalars', '["null", "int", "long", "string"]' ])
{
	my ($is_alike, $what, $type) = @$_;
	like(notices_of_column(qq(schema '{"type": "array", "items": $type}')), $is_alike ? qr/\ANOTICE:$once/ : qr/\A\z/,
		'DDL gives ' . ($is_alike ? 'a' : 'no') . " notice for a union of $what");
}
is(notices_of_column("schema '$event', union_branch '$_'"), '', "... and none with '$_'") for qw(named unnamed);
like(notices_of_column("schema '[$color, " . record('Car', color => '"Color"') . "]'"), qr/union of its types.*inline/s,
	'an array of types gets a notice');
declare("$topic, schema ':table'", "schema '$old'");
like(notices_of(qq(ALTER FOREIGN TABLE t OPTIONS (SET schema '{"1": $old, "2": $event, "3": $event}'))),
	qr/NOTICE:$once/, "a union in a new version of the table's schema gets one");
declare($container, '', map { avro_container($event, 'null', 1, $_) } @events);
like(messages_of($db, 'TABLE t'), qr/\AWARNING:$once/, 'a scan of containers warns once');
like(declare("text union_branch 'named'", ''), qr/^22023 .*"union_branch" needs/, 'other encodings lack the option');

$lake->put("events/$_.avro", avro_container($event, 'null', 2, join '', @events[ $_, $_ + 1 ])) for 0, 2;
$lake->put('event.avsc', $event);
$lake->put('union.avro', avro_container("[$deposit, $withdrawal]", 'null', 1, "\2\2"));
my $whole = "r text OPTIONS (column ':record')";
$lake->declare("what jsonb, n int, $whole", "path 'events/*.avro'");
like(messages_of($db, "SELECT $_ FROM arrived"), qr/\AERROR:$once/, "a scan of files is refused: $_") for qw(what r);
is(messages_of($db, 'SELECT n FROM arrived'), '', '... unless it reads no such union');
$db->do("ALTER FOREIGN TABLE arrived OPTIONS (union_branch 'named')");
is(messages_of($db, 'TABLE arrived') . rows('SELECT r FROM arrived'), $named, '... or names the branches');
is(rows('SELECT jsonb_object_keys(what) FROM arrived'), 'bank.Deposit Withdrawal long', '... also in a field');
$lake->declare("cents int, $whole", "path 'union.avro'");
like(messages_of($db, 'SELECT cents FROM arrived'), qr/\AERROR:$once/, 'so is a file whose schema is such a union');
$db->do("ALTER FOREIGN TABLE arrived OPTIONS (union_branch 'named')");
is(rows('TABLE arrived'), '1|{"Withdrawal":{"cents":1}}', '... and its record names the branch');
like(rows("ALTER FOREIGN TABLE arrived OPTIONS (format 'json')"), qr/^22023 .*"union_branch" needs/,
	'other formats lack the option');
for my $options (map { ($_, "$_, union_branch 'named'") } '', ", schema_file 'event.avsc'")
{
	like(notices_of("IMPORT FOREIGN SCHEMA u FROM SERVER lake INTO public OPTIONS (path 'events/*.avro'$options);"
		. ' DROP FOREIGN TABLE u'), $options =~ /named/ ? qr/\A\z/ : qr/\AERROR:$once/,
		"an import is refused unless it has the option$options");
}
like(notices_of("IMPORT FOREIGN SCHEMA u FROM SERVER lake INTO public OPTIONS (path 'union.avro',"
	. " union_branch 'named')"), qr/\AERROR:.*':record'/s, '... but also then if no column would name the branch');

# ---- Protobuf ----

my $order = message_descriptor('Order', [ order_id => 1, 'uint64' ], [ name => 2, 'string' ],
	[ counts => 3, 'int32', 3 ], [ at => 4, '.google.protobuf.Timestamp' ], [ part => 5, '.shop.Order' ],
	[ parts => 6, '.shop.Order', 3 ], [ blob => 7, 'bytes' ]);
my $descriptors = descriptor_set('proto3', $order);
my $protobuf = "encoding 'protobuf', schema '$descriptors', message 'shop.Order'";
my $defaults = '"name":"","counts":[],"parts":[],"blob":"\\\\x"}';

is(read_cells("text $protobuf", ''), qq({"order_id":0,$defaults), 'an empty cell is a message of defaults');
is(read_cells("text $protobuf", number_field(1, ~0) . number_field(99, 1)),
	qq({"order_id":18446744073709551615,$defaults), 'integers are exact, and unknown fields are skipped');
declare("jsonb $protobuf", '', number_field(3, -1) . bytes_field(3, "\1\2") . bytes_field(5, number_field(1, 5))
	. bytes_field(4, number_field(1, 86_400) . number_field(2, 5000)) . bytes_field(5, bytes_field(7, "\xFF")));
is(rows(q(SELECT e->'counts', e->>'at', e->'part'->'order_id', (e->'part'->>'blob')::bytea::text FROM t)),
	'[-1, 1, 2]|1970-01-02T00:00:00.000005Z|5|\xff', 'packed and single items are joined, and messages merged');
like(read_cells("jsonb $protobuf", $_->[1]), $_->[2], "refused: $_->[0]") for
	[ 'a cut message', substr(bytes_field(2, 'abc'), 0, -1), qr/^22P03 .*cut short.*column "e"/ ],
	[ 'a group without an end', varint(9 << 3 | 3), qr/^22P03 / ],
	[ 'a timestamp after 9999', bytes_field(4, number_field(1, 1 << 40)), qr/^22008 / ];
my $required = descriptor_set('proto2', message_descriptor('Order', [ a => 1, 'int32', 2 ], [ b => 2, 'int32' ]));
is(read_cells("json encoding 'protobuf', schema '$required', message 'shop.Order'", number_field(1, 0)), '{"a":0}',
	'an absent optional field is left out');
like(read_cells("json encoding 'protobuf', schema '$required', message 'shop.Order'", ''),
	qr/^22P03 .*required field "a"/, 'refused: a message without a required field');

# ---- Confluent's framing of Protobuf ----

# The second message has three nested types, of which the first is the entry of a map.  Another file comes before.
my @id = ([ id => 1, 'int32' ]);
my $entry = message_descriptor('Entry', [ key => 1, 'int32' ], [ value => 2, 'int32' ]) . bytes_field(7, "\x38\1");
my $outer = message_descriptor('Outer', @id)
	. join '', map { bytes_field(3, $_) } $entry, message_descriptor('A', @id), message_descriptor('B', @id);
my $files = encode_base64(join '', map { decode_base64(descriptor_set('proto3', @$_)) }
	[ map { message_descriptor("Imported$_") } 0 .. 2 ], [ message_descriptor('First', @id), $outer ]);
my $framed = "text encoding 'protobuf', framing 'confluent', schema '$files'";
for ([ First => [0] ], [ First => [ 1, 0 ] ], [ Outer => [ 1, 1 ] ], [ 'Outer.B' => [ 2, 1, 2 ] ],
	[ 'Outer.A' => [ 2, 1, 1 ] ], [ 'Outer.A' => [ 2, 1, 0 ] ], [ 'Outer.B' => [ 2, 1, 1 ], 'type "A"' ],
	[ Outer => [0], 'type "First"' ], [ Outer => [ 2, 1, 2 ], 'type "B"' ], [ First => [ 1, 2 ], 'schema lacks' ],
	[ First => [-1], 'malformed' ], [ First => [ 1 << 60 ], 'cut short' ])
{
	my ($message, $list, $error) = @$_;
	like(read_cells("$framed, message 'shop.$message'", confluent(7, join('', map { zigzag($_) } @$list) . "\x08\5")),
		$error ? qr/^22P03 .*ID 7: .*$error.*HINT: .*"message"/ : qr/^\{"id":5\}$/,
		"the count and indexes @$list are " . ($error ? 'refused' : 'read') . " as $message");
}
$framed .= ", message 'shop.First'";
declare($framed, '', confluent(7, "\0"), confluent(8, "\0\x08\1"));
is(messages_of($db, 'TABLE t') . rows(), '{"id":0} {"id":1}', 'all IDs of Protobuf are read, without a warning');
like(read_cells($_->[0], $_->[1]), qr/^22P03 .*$_->[2]/, "refused: $_->[2]") for
	[ "$framed, schema_id '7'", confluent(8, "\0"), 'unlisted ID 8' ], [ $framed, "\x08\1", 'zero byte' ],
	[ $framed, confluent(7, ''), 'cut short' ], [ "text $protobuf", confluent(7, "\0"), "framing 'confluent'" ];

# ---- Protobuf messages of another type ----

for ([ 'another wire type', bytes_field(1, 'a') . bytes_field(2, 'b'), 'field "order_id"', 2 ],
	[ '... in a nested message', bytes_field(6, number_field(2, 1)), 'field "name"', 2 ],
	[ '... in a timestamp', bytes_field(4, bytes_field(1, 'a')), 'field "at"', 2 ],
	[ 'only unknown fields', number_field(99, 1), 'none of', 0 ],
	[ 'a length prefix', varint(65) . number_field(1, 1 << 45) . bytes_field(2, 'a' x 55), 'its length', 0 ],
	[ 'added fields', number_field(1, 1) . bytes_field(5, number_field(9, 1)) . number_field(99, 1), undef, 0 ],
	[ 'packed and single numbers', bytes_field(3, "\1") . number_field(3, 1), undef, 0 ])
{
	my ($what, $cell, $detail, $bad) = @$_;
	declare("jsonb $protobuf", '', '', $cell, $cell);
	is(rows(q{SELECT bad FROM htable_check_table('t') WHERE column_name = 'e'}), $bad, "$what: $bad bad cells");
	if ($bad)
	{
		like(rows('TABLE t'), qr/^22P03 .*$detail has another wire type.*key "\d+:2"/, '... which a scan refuses');
		$db->do("ALTER FOREIGN TABLE t OPTIONS (on_bad_value 'null')");
		is(rows('SELECT count(*), count(e) FROM t'), '3|1', '... or on_bad_value makes NULL');
		next;
	}
	like(messages_of($db, 'TABLE t'),
		$detail ? qr/\AWARNING: [^\n]*another type\n[^\n]*$detail(?!.*WARNING)/s : qr/\A\z/,
		'... and ' . ($detail ? 'one' : 'no') . ' warning');
	is(rows('SELECT count(e) FROM t'), 3, '... and a scan reads them all');
}

# ---- limits ----

my $deep = '';
$deep = bytes_field(5, $deep) for 1 .. 200;
my $deflater = Compress::Raw::Zlib::Deflate->new(-WindowBits => -15, -AppendOutput => 1);
my $bomb = '';
$deflater->deflate("\0" x 1_000_000, $bomb) for 1 .. 70;
$deflater->flush($bomb);
my $list = q({"type": "record", "name": "L", "fields": [{"name": "next", "type": ["null", "L"]}]});
my $long_names = qq({"type": "array", "items": {"type": "enum", "name": "E", "symbols": ["@{[ 'A' x 1000 ]}"]}});
$db->do("SET statement_timeout = '30s'");
for my $type (qw(jsonb text))
{
	like(read_cells("$type $_->[1]", $_->[2]), qr/^54000 /, "$type: $_->[0] exceeds a limit") for
		[ 'a deep message', $protobuf, $deep ],
		[ 'a nest of unknown groups', $protobuf, varint(9 << 3 | 3) x 100_000 ],
		[ 'a flood of defaults', $protobuf, bytes_field(6, '') x 1_000_000 ],
		[ 'a deep record', "encoding 'avro', schema '$list'", "\2" x 100_000 . "\0" ],
		[ 'an array of nulls', q(encoding 'avro', schema '{"type": "array", "items": "null"}'),
			zigzag(1 << 50) . "\0" ],
		[ 'a repeated long symbol', "encoding 'avro', schema '$long_names'", zigzag(100_000) . "\0" x 100_001 ],
		[ 'a compressed container', "encoding 'avro', framing 'container'",
			avro_container('"int"', 'deflate', 1, $bomb) ];
}

# ---- bad cells ----

declare("jsonb $protobuf", '', '', "\xFF", $deep);
is(rows('SELECT count(*), count(raw) FROM t'), '3|3', 'a query that does not need the column decodes no cell');
is(rows(q{SELECT good, bad FROM htable_check_table('t') WHERE column_name = 'e'}), '1|2', 'a check counts bad cells');
$db->do("ALTER FOREIGN TABLE t OPTIONS (on_bad_value 'null')");
is(rows('SELECT k FROM t WHERE e IS NULL ORDER BY k'), '2 3', 'on_bad_value makes them NULL');

# ---- declarations ----

like(declare("jsonb $_->[0]", ''), qr/^22023 .*$_->[1]/, "DDL refuses: $_->[1]") for
	[ "encoding 'avro'", 'need "schema"' ], [ q(encoding 'avro', schema '{"type": "nothing"}'), 'not defined' ],
	[ "schema '$schema'", 'needs "encoding"' ], [ "$avro, message 'm'", 'need each other' ],
	[ "$avro, schema_id '1'", '"confluent"' ], [ "$avro, framing 'confluent', schema_id '1,'", 'schema_id' ],
	[ "$avro, framing 'container'", 'has its own' ], [ "$avro, format 'canonical'", 'no meaning' ],
	[ "$protobuf, framing 'none'", '"framing" needs' ], [ $protobuf =~ s/shop\.Order/Order/r, 'no message "Order"' ],
	[ "encoding 'protobuf', schema 'syntax = \"proto3\";', message 'm'", 'not in base64' ],
	[ "encoding 'protobuf', schema '////', message 'm'", 'no FileDescriptorSet' ],
	map { [ "encoding 'protobuf', schema '$_->[0]', message 'shop.Order'", $_->[1] ] }
		[ descriptor_set('editions', $order), 'neither in proto2' ],
		[ descriptor_set('proto3', message_descriptor('Order', [ a => 1, '.x.Y' ])), 'include_imports' ];
like(declare("jsonb $avro", "encoding 'avro'"), qr/^22023 /, "a table's default encoding cannot be a record");
like(declare("jsonb encoding 'avro', schema ':table'", q(schema '"nothing"')), qr/^22023 /,
	"DDL checks a table's schema");
like(declare("jsonb $avro", "schema 'myns'"), qr/^22023 .*no FileDescriptorSet/, '... also one of Protobuf');
like(declare("int $avro", '') . rows(), qr/HV004 .*jsonb, json or text/, 'the column must have a type for JSON');
like(declare("jsonb column ':key', $avro", '') . rows(), qr/22023 /, 'a row key is no record');
like(declare("jsonb encoding 'avro', schema ':table'", '') . rows(), qr/22023 .*to have the option "schema"/,
	"a reference to the table's schema needs one");
my $large = $schema =~ s/\{/'{"doc": "' . join('', map { chr 97 + rand 26 } 1 .. 30_000) . '", '/er;
declare("jsonb encoding 'avro', schema ':table'", "schema '$large'", $sale);
is(rows(), $jsonb, "... which may exceed the size of a column's options");
like(declare("jsonb encoding 'avro', schema '$large'", ''), qr/^54000 .*HINT: .*schema ':table'/, '... as a hint says');

# A wrapper without a validator shows what PostgreSQL itself can store.
$db->do('CREATE FOREIGN DATA WRAPPER unchecked; CREATE SERVER unchecked FOREIGN DATA WRAPPER unchecked');
for my $padding (0, 20_000)
{
	my $noise = join '', map { chr 97 + rand 26 } 1 .. 16_000;
	my $create = sub {
		my ($server, $length) = @_;
		my $doc = ' ' x $padding . substr $noise, 0, $length;
		return qq(CREATE FOREIGN TABLE big (e text OPTIONS (encoding 'avro', schema '{"doc": "$doc", "type": "int"}')))
			. " SERVER $server; DROP FOREIGN TABLE big; SELECT";
	};
	my ($fits, $warnings) = (0, '');
	local $SIG{__WARN__} = sub { $warnings .= shift };
	local $db->{PrintWarn} = 1;
	for my $step (map { 8192 >> $_ } 0 .. 13) { $fits += $step if rows($create->('unchecked', $fits + $step)) eq '' }
	my $outcome = rows($create->('hbase', $fits + 1));
	like($outcome . $warnings, qr/^54000 .*':table'/s, "a schema just above the limit gets it, with $padding blanks");
	is(rows($create->('hbase', $fits)), '', '... and the largest that PostgreSQL stores is accepted');
}

# ---- writing ----

for my $type (qw(jsonb text))
{
	my $odd = "\x08\x81\x00" . number_field(99, 1);
	declare("$type $protobuf", "on_bad_value 'null'", $odd, "\xFF", '');
	like(rows("$_; SELECT"), qr/^0A000 .*column "e".*HINT: .*bytea/, "$type: refused: $_") for
		"INSERT INTO t (k, e) VALUES ('9', '{}')", "UPDATE t SET e = '{}' WHERE k = '1'", "UPDATE t SET e = '{}'",
		"INSERT INTO t (k, n) VALUES ('1', 1) ON CONFLICT (k) DO UPDATE SET e = '{}'";
	$db->do($_) for 'UPDATE t SET n = 1', "UPDATE t SET k = 'x' || k", "UPDATE t SET e = e WHERE k <> 'x2'",
		'UPDATE t SET e = e, raw = raw',
		"INSERT INTO t (k, n) VALUES ('x1', 2) ON CONFLICT (k) DO UPDATE SET n = EXCLUDED.n";
	is(rows('SELECT k, raw::text, n FROM t ORDER BY k'), 'x1|\x' . unpack('H*', $odd) . '|2 x2|\xff|1 x3|\x|1',
		'... and other changes, also of the row key, keep the bytes');
	$db->do(q(UPDATE t SET raw = '\x0805' WHERE k = 'x2'; DELETE FROM t WHERE e::jsonb->>'order_id' <> '5'));
	is(rows('SELECT k FROM t'), 'x2', '... which a bytea column writes, and a predicate on a field sees');
}

for ([ '', ' RETURNING e' ], [ "ALTER FOREIGN TABLE t ADD CHECK (e->>'name' <> 'x');", '' ],
	[ "ALTER FOREIGN TABLE t ADD g text GENERATED ALWAYS AS (e->>'name') STORED;", '' ])
{
	my ($before, $after) = @$_;
	declare("jsonb $protobuf", '', '');
	like(rows("$before $_$after; SELECT"), qr/^0A000 .*old record/, "refused: $before $_$after") for
		"INSERT INTO t (k, raw) VALUES ('2', '')", "UPDATE t SET raw = '' WHERE k = '1'",
		"INSERT INTO t (k, n) VALUES ('1', 1) ON CONFLICT (k) DO UPDATE SET raw = ''";
	is(rows("$before UPDATE t SET n = 1$after; SELECT n FROM t"), 1, '... but other columns stay writable');
}

# ---- shapes, MOB families, snapshots and imports ----

declare("text $avro, framing 'confluent'", 'mob', "\0\0\0\0\1$sale");
$t->htool("flush\t$table");
is(rows("SELECT k FROM t WHERE e = '$text' AND e LIKE '{%' AND e IS NOT NULL"), 1, 'predicates see the JSON of a MOB');
my $history = $t->table('history');
$t->htool("create\t$history\tcf,VERSIONS=3",
	map { put($history, "k$_", 'cf', 'e', number_field(1, 10**$_) . bytes_field(2, 'n'), $_), } 1, 3);
$t->htool(put($history, 'k1', 'cf', 'e', number_field(1, 20), 2));
my $snapshots = HTableSnapshots->new($t, $db, $history);
$snapshots->take($history);
my $at = "at bigint OPTIONS (column ':timestamp')";
for ([ 'row', "e jsonb OPTIONS ($protobuf)", '20 1000' ],
	[ 'versions', "$at, e jsonb OPTIONS ($protobuf)", '10 20 1000' ],
	[ 'cells', "$at, e jsonb OPTIONS (column ':value', $protobuf)", '10 20 1000' ])
{
	my ($shape, $columns, $expected) = @$_;
	$snapshots->declare($history, "$key, $columns", "family 'cf', shape '$shape'");
	is(rows("SELECT e->'order_id' FROM $_ ORDER BY 1"), $expected, "shape $shape of the $_ table") for qw(live kept);
}
$db->do('SET client_min_messages = notice');
like(messages_of($db, qq(IMPORT FOREIGN SCHEMA "default" LIMIT TO ("$history") FROM SERVER hbase INTO public)
	. " OPTIONS (types 'detect')"), qr/e bytea: .*encoding avro or protobuf/,
	'an import names the encodings of records');

$db->disconnect;
$t->finish;
done_testing();
