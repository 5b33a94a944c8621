# trusted_declarations.pl - no declaration hides rows in silence: ALTER TABLE refuses one that the rows contradict,
# htable_check_table names such a row, and ANALYZE warns.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put messages_of);
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('trusted_declarations');
my $db = $t->connect;
my ($table, $index) = map { $t->table($_) } qw(rows index);
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $findings = q{SELECT bad, encode(row_key, 'escape') FROM htable_check_table('t') WHERE reason IS NOT NULL};

# The row b#02 lacks the marker, the cell n and its index entry.
$t->htool("create\t$table\tcf;other", "create\t$index\tcf", put($index, 'x|a#1', 'cf', '_', 'x'),
	put($index, 'stale|b#02', 'cf', '_', 'x'),
	map { put($table, @$_) } [ 'a#1', qw(cf _ x) ], [ 'a#1', qw(cf n 1) ], [ 'a#1', qw(cf v x) ],
	[ 'b#02', qw(cf v y) ], [ 'b#02', qw(cf customerId 7) ], [ 'b#02', qw(other note z) ]);
$db->do($_) for 'CREATE DOMAIN required AS int NOT NULL', 'CREATE DOMAIN small AS int CHECK (VALUE < 9)',
	"CREATE FOREIGN TABLE by_v (v text OPTIONS (column ':key', terminator '|'), $key, _ text)"
		. " SERVER hbase OPTIONS (table_name '$index', family 'cf')";

sub declare
{
	my ($columns, @options) = @_;
	return $db->do("DROP FOREIGN TABLE IF EXISTS t; CREATE FOREIGN TABLE t ($columns) SERVER hbase OPTIONS ("
			. join(', ', "table_name '$table'", "family 'cf'", @options) . ')');
}

# ---- a row marker that other writers omit ----

for my $mode (qw(through transaction))
{
	declare(join(', ', $key, 'n int', map { "c$_ text" } 1 .. 20), "row_marker 'cf:_'", "write_mode '$mode'");
	is(outcome($db, 'SELECT count(*), count(n), (SELECT count(*) FROM t) FROM t'), '2,1,2',
		"$mode: queries find rows without the marker");
	is(outcome($db, "INSERT INTO t (k) VALUES ('b#02')"), 'SQLSTATE 23505', "$mode: so does INSERT");
}

# ---- what only the second row contradicts ----

my $parts = q{OPTIONS (column ':key', terminator '#')};
my $restore = q{SET LOCAL check_function_bodies = off; SELECT set_config('search_path', '', true)};
my $empty = $t->table('empty');
$t->htool("create\t$empty\tcf");
for my $case (
	[ 'row_marker', 23502, "$key, v text", "row_marker 'cf:_', row_ttl '100000'" ],
	[ 'NOT NULL constraint of column "n"', 23502, "$key, n int NOT NULL" ],
	[ 'domain required', 23514, "$key, n required" ],
	[ 'check constraint "c"', 23514, "$key, v text CONSTRAINT c CHECK (v = 'x')" ],
	[ 'check constraint "e"', 23514, "$key, v text CONSTRAINT e CHECK (1 / (ascii('y') - ascii(v)) > 0)" ],
	[ 'generation expression', 23514,
		"h text $parts GENERATED ALWAYS AS (chr(96 + length(k) * length(k))) STORED, $key" ],
	[ 'index "by_v"', 23514, "$key, v text", "indexes 'by_v'" ])
{
	my ($subject, $state, @declaration) = @$case;
	my $alter = "TABLE public.t OPTIONS (SET table_name '$table')";
	declare(@declaration);
	like(messages_of($db, 'ANALYZE t') =~ s/public\.//r, qr/^WARNING: .* contradict .*\Q$subject/,
		"ANALYZE warns: $subject");
	is(outcome($db, $findings), '1,b#02', '... htable_check_table finds the row');
	is(messages_of($db, "ALTER TABLE t OPTIONS (ADD cache_blocks 'on')"), '',
		'... an unrelated option verifies nothing');
	is(messages_of($db, "ALTER TABLE t OPTIONS (SET table_name '$empty')"), '', '... an empty table passes');
	is(outcome($db, "ALTER $alter"), "SQLSTATE $state", '... ALTER TABLE fails');
	is(messages_of($db, "$restore; ALTER $alter"), '', '... a restore does not');
	like(messages_of($db, "ALTER FOREIGN $alter"), qr/^NOTICE: .*not verified.*htable_check_table/s,
		'... ALTER FOREIGN TABLE says that it verifies nothing');
}

$db->do($_) for 'DROP FOREIGN TABLE t', 'CREATE TABLE parent (k text COLLATE "C", v text) PARTITION BY LIST (v)',
	"CREATE FOREIGN TABLE t PARTITION OF parent FOR VALUES IN ('x')"
		. " SERVER hbase OPTIONS (table_name '$table', family 'cf', key 'k')";
like(messages_of($db, 'ANALYZE parent'), qr/contradict the partition constraint/, 'ANALYZE tests a partition bound');
is(outcome($db, $findings), '1,b#02', '... as does htable_check_table');

declare("h text $parts, n int OPTIONS (column ':key'), v text", "encoding 'hive'");
like(messages_of($db, 'ANALYZE t'), qr/spelling of key column "n".*"format"/s,
	'ANALYZE warns of a key that INSERT would not find');
is(outcome($db, $findings), '0,b#02', '... which is not bad');

declare("$key, v text", "salt_buckets '4'");
is(outcome($db, $findings), '2,a#1', 'htable_check_table counts keys with a wrong salt');

# ---- single options ----

declare("$key, v text NOT NULL CHECK (v > 'a'), n small");
for my $case ([ "OPTIONS (ADD salt_buckets '4')", '22P03' ], [ "ALTER k OPTIONS (ADD length '3')", '22P03' ],
	[ "ALTER v OPTIONS (ADD column 'none')", 23502 ],
	[ "ALTER n OPTIONS (ADD encoding 'binary')", '22P03' ], [ "OPTIONS (ADD indexes 'by_v')", 23514 ])
{
	is(outcome($db, "ALTER TABLE t $case->[0]"), "SQLSTATE $case->[1]", "ALTER TABLE verifies $case->[0]");
}
$t->htool(put($index, 'y|b#02', 'cf', '_', 'x'));
is(messages_of($db, "ALTER TABLE t OPTIONS (ADD indexes 'by_v'), ADD CHECK (v = 'x') NOT VALID; ANALYZE t"),
	'', 'a true declaration gets no message');
is(outcome($db, "SELECT count(*) FROM ($findings) f"), 0, '... and no finding');
$db->do("ALTER FOREIGN TABLE by_v OPTIONS (SET table_name '${index}_gone')");
like(messages_of($db, 'ANALYZE t'), qr/^WARNING: +could not verify index/, 'a missing index does not fail ANALYZE');

declare("$key, note text OPTIONS (column 'other:note') NOT NULL, w text OPTIONS (column 'other:w')");
is(outcome($db, "ALTER TABLE t $_"), 'SQLSTATE 23502', "the rows of a new family are verified: $_")
	for "ALTER w OPTIONS (SET column 'cf:v')", "ADD v text OPTIONS (column 'cf:v')";
like(messages_of($db, "ALTER TABLE t OPTIONS (ADD encoding 'binary'), ADD j jsonb OPTIONS (column 'other:j')"),
	qr/not verified/, 'an invalid declaration is not verified, and says so');

# ---- the owner's code ----

declare("$key, v text CHECK (current_user = 'pg_database_owner')");
$db->do('ALTER TABLE t OWNER TO pg_database_owner');
is(outcome($db, "SELECT count(*) FROM ($findings) f"), 0, "constraints run as the table's owner");

# ---- constraints beside a change of options ----

declare("$key, v text");
is(outcome($db, q{ALTER TABLE t ADD x text OPTIONS (column 'cf:x'), ADD CHECK (v = 'x' OR x IS NOT NULL)}),
	'SQLSTATE 23514', 'a constraint on an existing column and an added one is verified');
$db->do("CREATE FOREIGN TABLE above ($key, v text) SERVER hbase OPTIONS (table_name '$empty', family 'cf');"
	. ' ALTER TABLE t INHERIT above');
is(outcome($db, q{ALTER TABLE above ALTER v OPTIONS (column 'cf:v'), ADD CHECK (v = 'x')}), 'SQLSTATE 23514',
	"so is a child's, whose options do not change");

# ---- columns that are always absent ----

declare('id text, customerId int, note text, v text');
my %reason = map { @$_ } @{ $db->selectall_arrayref("SELECT column_name, reason FROM htable_check_table('t')") };
like($reason{customerid}, qr/"cf:customerId"/, 'a qualifier in another case is named');
like($reason{note}, qr/"other:note"/, 'so is one in another family');
like($reason{id}, qr/":key"/, 'a forgotten :key is suggested');

$db->disconnect;
$t->finish;
done_testing();
