# phoenix_writes.pl - writes keep Phoenix's indexes as Phoenix itself would, or are refused before a row is written.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use DBD::Pg qw(:async);
use HTableBulk;
use HTableGate;
use HTablePhoenix qw(random_value pick);
use HTableTest qw(put);
use HTableUtils qw(state_of);
use Test::More;
use Time::HiRes qw(sleep time);

use constant { SCHEMA => 'TAPWRITE', CACHE_SECONDS => 1.2 };

srand($ENV{HTABLE_TEST_SEED} // 1);
my $phoenix = HTablePhoenix->new('phoenix.index.population.wait.time=0');
my $t = HTableTest->begin('phoenix_writes');
my $db = $t->connect;
my $other = $t->connect;
my @modes = qw(transaction through);
$db->do(q{ALTER SERVER hbase OPTIONS (ADD truncatable 'on')});
HTableBulk::use_staging($db, 'hbase');

# In Phoenix's statements and HTool's commands, "@" stands for the schema.
sub in_schema { return map { s/@/@{[SCHEMA]}./gr } @_ }
sub theirs { return join ' ', map { join '|', @$_ } map { @{ $phoenix->run($_) } } in_schema(@_) }
sub error_of { my ($sql) = @_; return state_of($db, $sql) ? $db->state . ' ' . $db->errstr : '' }
sub in_mode { my ($mode, $sql) = @_; return error_of("SET LOCAL htable_fdw.write_mode = '$mode'; $sql") }

sub make_table
{
	my ($name, $definition, @more) = @_;
	theirs("DROP TABLE IF EXISTS \@$name CASCADE", "CREATE TABLE \@$name $definition", @more);
	return $db->do('IMPORT FOREIGN SCHEMA ' . SCHEMA
		. " LIMIT TO ($name) FROM SERVER hbase INTO public OPTIONS (case 'lower')");
}

sub is_valid
{
	my ($table, $index, $promise) = @_;
	my $found = $phoenix->verify_index(SCHEMA, $table, $index);
	return is("$found->{invalid} $found->{missing} " . theirs("SELECT COUNT(*) FROM \@$index"),
		'0 0 ' . theirs("SELECT /*+ NO_INDEX */ COUNT(*) FROM \@$table"), $promise);
}

# ---- layouts: IndexTool derives each entry from its row, and compares the bytes ----

my @types = HTablePhoenix::types();
my @indexable = map { "C$_" } grep { $types[$_] !~ /BINARY/ } 0 .. $#types;
my ($varbinary) = grep { $types[$_] eq 'VARBINARY' } 0 .. $#types;
my $cells = join ', ', map { ($_ % 3 ? '' : 'B.') . "C$_ $types[$_]" } 0 .. $#types;
my @layouts = (
	[ 'PLAIN', ['BIGINT'], 'K0', '',
		'(' . join(', ', map { $_ . pick('', ' DESC') } @indexable) . ") INCLUDE (C1, C$varbinary)" ],
	[ 'SALTED', [ 'CHAR(4)', 'VARCHAR', 'TIMESTAMP', 'DECIMAL' ], 'K0 DESC, K1, K2 DESC, K3',
		'SALT_BUCKETS=3, COLUMN_ENCODED_BYTES=0', '(K1 DESC, C5, K2) INCLUDE (C3, C4) SALT_BUCKETS=2' ],
	[ 'TENANT', [ 'VARCHAR', 'BINARY(3)', 'VARCHAR' ], 'K0, K1, K2 DESC',
		"MULTI_TENANT=true, SALT_BUCKETS=2, DEFAULT_COLUMN_FAMILY='q'", '(C3 DESC, K2)' ],
	[ 'KEYS', [ grep { !/VARBINARY/ } @types ], join(', ', map { "K$_" } 0 .. $#types - 1), 'COLUMN_ENCODED_BYTES=1',
		'(K9 DESC, K3)' ]);
for (@layouts)
{
	my ($name, $key_types, $key, $options, $index) = @$_;
	my $parts = join ', ',
		map { "K$_ $key_types->[$_]" . ($_ > 0 && $key_types->[$_] =~ /^(?:VAR|DEC)/ ? '' : ' NOT NULL') }
			0 .. $#$key_types;
	my $names = join ', ', map { "k$_" } 0 .. $#$key_types;
	my $value = sub { rand() < 0.25 ? 'NULL' : random_value($types[ $_[0] ])->[1] };
	make_table($name, "($parts, $cells CONSTRAINT PK PRIMARY KEY ($key)) $options",
		"CREATE INDEX ${name}_I ON \@$name $index");
	for my $mode ((@modes) x 15)
	{
		my $values = join ', ', map { random_value($_)->[1] } @$key_types;
		my $insert = sub {
			"INSERT INTO $name VALUES ($values, " . join(', ', map { $value->($_) } 0 .. $#types)
				. ') ON CONFLICT DO NOTHING';
		};
		my $row = "WHERE ($names) = ($values)";
		for my $sql ($insert->(), pick("DELETE FROM $name $row", "DELETE FROM $name $row; " . $insert->(),
			("UPDATE $name SET " . join(', ',
				map { "c$_ = " . $value->($_) } grep { $_ == 3 || rand() < 0.3 } 0 .. $#types) . " $row") x 2))
		{
			$db->do("SET LOCAL htable_fdw.write_mode = '$mode'; $sql");
		}
	}
	is_valid($name, "${name}_I", "the index of table $name has the entries that Phoenix expects");
}

# ---- DELETE ----

make_table('WHOLE', "(K INTEGER PRIMARY KEY, S VARCHAR, B.U VARCHAR, C.D DATE DEFAULT TO_DATE('2020-01-01'))",
	map { "UPSERT INTO \@WHOLE (K, S, D) VALUES ($_, 'a', TO_DATE('2021-01-01'))" } 0 .. 2);
$t->htool(map { put(in_schema('@WHOLE'), "\x80\0\0" . chr, 'C', 'other', 'newer than the row marker') } 0 .. 2);
is(in_mode($modes[$_], "DELETE FROM whole WHERE k = $_"), '', "a row is deleted in mode $modes[$_]") for 0, 1;
$db->do(q{DELETE FROM whole WHERE k = 2; INSERT INTO whole VALUES (2, 'again')});
is(theirs('SELECT K, S, YEAR(D) FROM @WHOLE'), '2|again|2020', '... also in the family that the foreign table lacks');
my %marked;
$marked{"@$_[0, 3]"} .= $_->[1]
	for grep { $_->[4] =~ /DeleteFamily/ } map { [ split /\t/ ] } $t->htool(in_schema("dump-raw\t\@WHOLE"));
is(join(' ', values %marked), '0BC 0BC', '... by markers for all families at one timestamp');
$db->do($_) for q{INSERT INTO whole VALUES (3, 'a', 'u'), (4, 'a', 'u')}, q{UPDATE whole SET s = 'z'},
	'UPDATE whole SET u = NULL WHERE k = 4', 'DELETE FROM whole WHERE k = 3';
is(theirs('CREATE INDEX WHOLE_I ON @WHOLE (S) INCLUDE (U)', 'SELECT K, S, U FROM @WHOLE'), '2|z|~ 4|z|~',
	'an index that is built later revives nothing');

# ---- the rules for indexed tables ----

make_table('T', '(K INTEGER PRIMARY KEY, N BIGINT, B.S VARCHAR) COLUMN_ENCODED_BYTES=0');
my $columns = q{k int OPTIONS (column ':key'), n bigint OPTIONS (column '0:N'), s text OPTIONS (column 'B:S')};
my $timed = qq{$columns, ts bigint OPTIONS (column ':timestamp')};

sub declare
{
	my ($name, $declared, $options, $server) = @_;
	return $db->do(in_schema("CREATE FOREIGN TABLE $name ($declared)"
		. " SERVER @{[ $server // 'hbase' ]} OPTIONS (table_name '\@T', encoding 'phoenix', $options)"));
}

sub indexed { return theirs('SELECT ":K", "0:N", "B:S" FROM @T_I ORDER BY 1') }

declare('upserted', $columns, q{row_marker '0:_0', insert_mode 'upsert'});
declare('timed', "$timed, ttl interval OPTIONS (column ':ttl')", q{row_marker '0:_0'});
declare('version', $timed, q{shape 'versions'});

# Create an index while sessions have rows that are not yet sent to HBase: in an open transaction, or in a running
# statement.
my $slow = $t->connect;
$db->do(q{BEGIN; INSERT INTO t VALUES (1, 1, 'a'); SELECT FROM t FOR UPDATE; SELECT pg_advisory_xact_lock(1)});
$other->do(q{BEGIN; INSERT INTO t VALUES (8, 8);}
	. q{ INSERT INTO timed VALUES (9, 9, 'a', 5)});
$slow->do(q{INSERT INTO upserted SELECT i, i, 'a' FROM generate_series(2, 3) i}
	. q{ WHERE i = 2 OR pg_advisory_xact_lock(1) IS NULL}, { pg_async => PG_ASYNC });
my $create = 'CREATE INDEX T_I ON @T (N) INCLUDE (S)';
theirs($create);
sleep CACHE_SECONDS;
$db->do('COMMIT');
$slow->pg_result;
is(indexed(), '1|1|a 2|2|a', 'rows that have waited reach an index that was created meanwhile');
like(state_of($other, 'COMMIT') . $other->errstr, qr/^0A000.*T_I/,
	'... or their COMMIT is refused');

for my $mode (@modes)
{
	is(in_mode($mode, q{DELETE FROM t; INSERT INTO t VALUES (1, 5, 'a'), (2, 2, NULL)}) . indexed(),
		'1|5|a 2|2|~', "$mode: a row is deleted and inserted again");
	is(in_mode($mode, q{UPDATE t SET n = n + 1 WHERE k = 1; UPDATE t SET s = 'b' WHERE k = 2}) . indexed(),
		'1|6|a 2|2|b', "$mode: updates by key");
	for my $sql ('INSERT INTO timed VALUES (7, 7, NULL, 5)', q{INSERT INTO timed (k, ttl) VALUES (7, '1 h')},
		'INSERT INTO timed VALUES (7) RETURNING ts',
		'UPDATE timed SET n = 0 RETURNING ts', q{UPDATE timed SET n = 0, ttl = '1 h'},
		q{UPDATE timed SET n = 0, ts = ts + 1}, 'DELETE FROM version', 'TRUNCATE t')
	{
		like(in_mode($mode, $sql), qr/^0A000.*T_I/, "$mode: refused with the index's name: $sql");
	}
}
like(in_mode('bulk', 'INSERT INTO upserted VALUES (7, 7)'), qr/^0A000.*T_I/, 'so is a bulk load');
like(error_of(in_schema(q{SELECT htable_alter_family('hbase', '@T', 'drop', 'B')})), qr/^0A000.*T_I/,
	'... and the removal of a family');
like(error_of(in_schema(q{SELECT htable_alter_family('hbase', '@T', 'alter', 'B', '{"ttl": 3600}')})),
	qr/^0A000.*T_I/, '... or a change of its TTL');
like(error_of(in_schema(q{SELECT htable_drop_table('hbase', '@T', disable => true)})), qr/^0A000.*T_I/,
	'... and the removal of the table');
is(error_of('UPDATE t SET k = 3 - k') . indexed(), '1|2|b 2|6|a', 'rows swap their keys');
is_valid('T', 'T_I', 'the index is valid');

for my $mode (@modes)
{
	$t->htool(put(in_schema('@T'), "\x80\0\0\1", 'B', 'S', 'soon', int(time * 1000) + 900));
	is(in_mode($mode, "UPDATE t SET s = '$mode' WHERE k = 1") . $db->selectrow_array('SELECT s FROM t WHERE k = 1'),
		$mode, "$mode: a write waits for a cell of the next second");
	$t->htool(in_schema("delete\t\@T\t\\x80\\x00\\x00\\x63\t0\t-\t4000000000000"));
	like(in_mode($mode, "INSERT INTO $_ VALUES (99, 1, 'a')"), qr/^55000.*T_I/s,
		"$mode: ... and fails beneath a later marker, by table $_")
		for qw(t upserted);
}

# ---- lost responses, the commit journal, and an index that is dropped under a write ----

my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi ExecService));
$t->make_server($db, 'gated', hosts => $gate->hosts);
declare('gated', $columns, q{row_marker '0:_0'}, 'gated');

sub at_write
{
	my ($session, $sql, $code) = @_;
	my $calls = 0;
	return join('', $gate->run($session, $sql, sub { $_[3] =~ /IdxUUID/ && !$calls++ ? $code->() : undef }))
		. ($calls ? '' : 'nothing was sent');
}

for my $lost (qw(request answer))
{
	$db->do(q{DELETE FROM t; INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b')});
	is(at_write($db, 'DELETE FROM gated WHERE k = 1; UPDATE gated SET n = n + 1, s = NULL;'
		. ' INSERT INTO gated VALUES (3, 3)', sub { $lost }) . indexed(),
		'2|3|~ 3|3|~', "COMMIT survives a lost $lost");
}
at_write($slow, q{DELETE FROM gated; INSERT INTO gated VALUES (3, 4), (5, 5)},
	sub { $other->do("SELECT pg_terminate_backend($slow->{pg_pid}, 60000)"); 'request' });
is(at_write($db, 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits WHERE obstacle IS NULL', sub { })
	. indexed(), '3|4|~ 5|5|~', 'htable_commit_finish maintains the index');
is(at_write($db, 'UPDATE gated SET n = n + 1', sub { theirs('DROP INDEX T_I ON @T'); return })
	. theirs('SELECT SUM(N) FROM @T'), '11', 'a write survives DROP INDEX');
my $built;
$db->do($_) for 'INSERT INTO t VALUES (7, 1)', q{UPDATE t SET s = 'b' WHERE k = 7};
$gate->run($db,
	q{DELETE FROM gated WHERE k = 3; UPDATE gated SET n = nullif(7, k); INSERT INTO gated VALUES (6, 6, 'late')},
	sub { theirs($create) if $_[3] =~ /late/ && !$built++; return });
is(indexed(), '5|7|~ 6|6|late 7|~|b', 'rows that arrive after an index was built are added to it');
$t->htool(in_schema("load\t\@T\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint"));
sleep CACHE_SECONDS;
is(at_write($other, 'DELETE FROM gated; INSERT INTO gated VALUES (3, 1), (4, 1)', sub { }) . indexed(),
	'3|1|~ 4|1|~', 'rows that are written together are indexed');
is(at_write($other, 'UPDATE gated SET n = n + 1', sub { theirs('DROP INDEX T_I ON @T'); return })
	. theirs('SELECT SUM(N) FROM @T'), '4', '... and survive DROP INDEX');

# ---- values and declarations ----

make_table('V', '(K VARCHAR PRIMARY KEY, F.D DOUBLE, F.S VARCHAR, F.C CHAR(4)) COLUMN_ENCODED_BYTES=0',
	'CREATE INDEX V_I ON @V (S, D, C)');
$db->do(in_schema(q{CREATE FOREIGN TABLE bare (k text OPTIONS (column ':key'), s text OPTIONS (column 'F:S'),}
	. q{ c text OPTIONS (column 'F:C')) SERVER hbase OPTIONS (table_name '@V')}));
for ([ 22003, q{v (k, d) VALUES ('b', 'NaN')} ], [ 54000, q{v (k, s) VALUES ('b', repeat('x', 32760))} ],
	[ 22026, q{bare (k, c) VALUES ('b', 'q')} ])
{
	like(error_of("INSERT INTO v VALUES ('a'); INSERT INTO $_->[1]") . theirs('SELECT COUNT(*) FROM @V'),
		qr/^$_->[0].*V_I.*0$/s, "nothing is written with $_->[1]");
}
make_table('L', '(K VARCHAR PRIMARY KEY, A VARCHAR, B VARCHAR) SPLIT ON (\'m\')', 'CREATE INDEX L_I ON @L (A, B)');
error_of(q{INSERT INTO l VALUES ('a', 'x', 'x'), ('z', repeat('x', 20000), 'x')});
like(error_of(q{UPDATE l SET b = repeat('y', 20000)}) . theirs(q{SELECT COUNT(*) FROM @L WHERE B = 'x'}),
	qr/^54000.*L_I.*2$/s, 'nothing is written if an entry is too long with the value that its row keeps');
$db->do($_) for q{INSERT INTO v VALUES ('a', 1, repeat('x', 32700)), ('b', 1, 'old')},
	q{UPDATE bare SET s = 'new'; DELETE FROM bare WHERE k = 'b'};
is(theirs('SELECT K, S FROM @V'), 'a|new', 'a declaration in encoding text maintains the index');

# ---- other kinds of indexes ----

make_table('R', '(K INTEGER PRIMARY KEY, S VARCHAR, N INTEGER DEFAULT 7)', 'CREATE VIEW @RV AS SELECT * FROM @R');

# Runs a statement that index R_I refuses, with the steps around it that the error's hint names.
sub follow_hint
{
	my ($sql, $table, $definition) = @_;
	my ($hint) = error_of($sql) =~ /HINT: (.*)/;
	my $drops = $hint =~ /DROP INDEX.*CREATE INDEX/;
	theirs($drops ? "DROP INDEX R_I ON $table" : "ALTER INDEX R_I ON $table DISABLE");
	$db->do($sql);
	return theirs($drops ? "CREATE $definition" : "ALTER INDEX R_I ON $table REBUILD");
}

for my $definition ('INDEX R_I ON @R (UPPER(S))', 'INDEX R_I ON @R (N)', q{INDEX R_I ON @R (S) WHERE S > 'a'},
	'INDEX R_I ON @RV (S)', 'LOCAL INDEX R_I ON @R (S)')
{
	my ($table) = $definition =~ /ON (\S+)/;
	theirs('DELETE FROM @R', (map { "UPSERT INTO \@R VALUES ($_, 'old$_')" } 1 .. 3), "CREATE $definition");
	sleep CACHE_SECONDS;
	like(in_mode(pick(@modes), q{INSERT INTO r VALUES (4, 'new')}) . theirs('SELECT /*+ NO_INDEX */ COUNT(*) FROM @R'),
		qr/^0A000.*R_I.*3$/s, "a write is refused with $definition");
	follow_hint(q{DELETE FROM r WHERE k = 2; INSERT INTO r VALUES (4, 'new')}, $table, $definition);
	is(theirs('SELECT ":K" FROM @R_I ORDER BY 1'), '1 3 4', '... and after the hint the index has old and new rows');
	theirs("DROP INDEX R_I ON $table");
}
theirs('CREATE UNCOVERED INDEX PHOENIX_CDC_INDEX_R ON @R (S)');
sleep CACHE_SECONDS;
like(error_of(q{INSERT INTO r VALUES (5, 'new')}),
	qr/^0A000.*change data capture.*HINT: +Make this change in Phoenix\.$/s,
	'the hint does not advise dropping an index with the name of a CDC index');
make_table('FIXED', '(K INTEGER PRIMARY KEY, S VARCHAR) IMMUTABLE_ROWS=true', 'CREATE INDEX FIXED_I ON @FIXED (S)');
like(error_of(q{INSERT INTO fixed VALUES (1, 'a')}), qr/^0A000.*FIXED_I/s,
	'a write to an indexed immutable table is refused');

$t->finish;
done_testing;
