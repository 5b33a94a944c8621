# phoenix_catalog.pl - after DDL in Apache Phoenix, an outdated foreign table fails with 55000 and a new import works.
# Harmless changes and deliberate manual declarations keep working.  Plain tables do not depend on the catalog, and a
# slow catalog costs no index.  Cells that other programs write read as in Phoenix.
#
# Runs in a sandbox whose HBase has Phoenix (tools/sandbox/suites-full.sh).
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableGate;
use HTableNode;
use HTablePhoenix;
use HTableTest qw(now_ms put wait_for);
use Test::More;
use Time::HiRes qw(sleep);

use constant { SCHEMA => 'TAPCAT', CACHE_SECONDS => 1.2, OPERATION_TIMEOUT_MS => 4000 };

my $phoenix = HTablePhoenix->new('phoenix.index.population.wait.time=0');
my $t = HTableTest->begin('phoenix_catalog');
my $db = $t->connect;
my $server = $HTableTest::SERVER;

sub phoenix { $phoenix->run(s/\@/SCHEMA . '.'/ger) for @_ }

# Returns the rows of a statement, or its SQLSTATE and message.
sub answer
{
	my ($sql) = @_;
	my $rows = eval { $db->selectall_arrayref($sql) } or return $db->state . ' ' . $db->errstr;
	return join ' ', map { join '|', map { $_ // '' } @$_ } @$rows;
}

sub import_again
{
	$db->do('DROP FOREIGN TABLE IF EXISTS t, v; IMPORT FOREIGN SCHEMA ' . SCHEMA
		. " FROM SERVER $server INTO public OPTIONS (case 'lower')");
	return answer('TABLE t');
}

sub recreation { return ('DROP TABLE IF EXISTS @T CASCADE', "CREATE TABLE \@T $_[0]") }

sub refusal { return wait_for(30, sub { my $answer = answer('TABLE t'); $answer =~ /^55000/ && $answer }) }

sub is_noticed
{
	my ($name, $detail, @ddl) = @_;
	phoenix(@ddl);
	like(refusal(), $detail, "$name is noticed");
	unlike(import_again(), qr/ERROR/, '... and a new import fits');
}

# ---- manual declarations ----

phoenix(recreation('(K INTEGER NOT NULL, L VARCHAR, S VARCHAR, B.C CHAR(2),'
	. ' B.N INTEGER DEFAULT 5 CONSTRAINT PK PRIMARY KEY (K, L)) SALT_BUCKETS=1, TTL=86400'),
	'CREATE VIEW @V (B.M VARCHAR) AS SELECT * FROM @T', 'CREATE INDEX I ON @T (S)',
	q{UPSERT INTO @T (K, L, S, C, DY VARCHAR) VALUES (1, 'l', 's', 'cc', 'd')});
my $key = q{k int OPTIONS (column ':key'), l text OPTIONS (column ':key')};
my $salt = q{, salt_buckets '1'};
for (
	[ 'a bytea key with the salt', q{x bytea OPTIONS (column ':key')}, '', '\x00800000016c' ],
	[ 'the salt as a column', qq{x bytea OPTIONS (column ':key', phoenix_type 'BINARY', length '1'), $key},
		'', '\x00' ],
	[ 'a bytea cell', qq{$key, x bytea OPTIONS (column '0:\\x80\\x0B')}, $salt, '\x73' ],
	[ 'a CHAR as text', qq{$key, x text OPTIONS (column 'B:\\x80\\x0C')}, $salt, 'cc' ],
	[ 'no default and no row_ttl', qq{$key, x int OPTIONS (column 'B:\\x80\\x0D')},
		qq{$salt, row_marker '0:\\x00\\x00\\x00\\x00'}, '' ],
	[ q{a view's column}, qq{$key, x text OPTIONS (column 'B:\\x80\\x0E')}, $salt, '' ],
	[ 'a dynamic column', qq{$key, x text OPTIONS (column '0:DY')}, $salt, 'd' ],
	[ 'a map', qq{$key, x jsonb OPTIONS (column '0:D*')}, $salt, '{"DY": "d"}' ],
	[ 'shape cells', qq{$key, x bytea OPTIONS (column ':value')}, "$salt, shape 'cells', family 'B'", '\x6363' ],
	[ 'an index table', qq{x text OPTIONS (column ':key'), $key}, $salt, 's', 'I' ])
{
	my ($name, $columns, $options, $value, $table) = @$_;
	$db->do("CREATE FOREIGN TABLE manual ($columns) SERVER $server OPTIONS (table_name '" . SCHEMA . '.'
		. ($table // 'T') . "', encoding 'phoenix'$options)");
	is(answer('SELECT x::text FROM manual'), $value, "a manual declaration works: $name");
	$db->do('DROP FOREIGN TABLE manual');
}

my $tenant = HTablePhoenix->new('TenantId=acme');
phoenix('DROP TABLE IF EXISTS @SHARED CASCADE',
	'CREATE TABLE @SHARED (T VARCHAR NOT NULL, K INTEGER NOT NULL CONSTRAINT PK PRIMARY KEY (T, K)) MULTI_TENANT=true');
$tenant->run($_) for 'CREATE VIEW TAPCAT2.A AS SELECT * FROM ' . SCHEMA . '.SHARED',
	'CREATE VIEW TAPCAT2.B (X VARCHAR) AS SELECT * FROM TAPCAT2.A', q{UPSERT INTO TAPCAT2.B VALUES (1, 'x')};
$db->do(qq{CREATE FOREIGN TABLE manual (k bytea OPTIONS (column ':key'), x text OPTIONS (column '0:\\x80\\x0B'))}
	. qq{ SERVER $server OPTIONS (table_name '} . SCHEMA . ".SHARED')");
is(answer('SELECT x FROM manual'), 'x', q{the column of a tenant's nested view in another schema is known});
$tenant->run("DROP VIEW TAPCAT2.$_") for qw(B A);
$tenant->finish;
ok(wait_for(30, sub { answer('SELECT x FROM manual') =~ /^55000/ }), '... until the view is dropped');
phoenix('DROP TABLE @SHARED');

# ---- ALTER TABLE ----

is(import_again(), '1|l|s|cc|5', 'the imported table is read');
is(answer('TABLE v'), '1|l|s|cc|5|', '... and so is its view');
is_noticed('a raised TTL', qr/TTL of 90000 s.* is 86400 s/, 'ALTER TABLE @T SET TTL=90000');
is_noticed('a lowered TTL', qr/TTL of 80000 s/, 'ALTER TABLE @T SET TTL=80000');
is_noticed('a removed TTL', qr/no TTL/, 'ALTER TABLE @T SET TTL=2147483647');
is_noticed('an added TTL', qr/is not set/, 'ALTER TABLE @T SET TTL=70000');
is_noticed('a lost salt', qr/0 salt buckets/,
	recreation('(K INTEGER PRIMARY KEY, S VARCHAR, B.U VARCHAR, B.W VARCHAR)'),
	q{UPSERT INTO @T VALUES (1, 's', 'u', 'w')});

$db->do('ALTER FOREIGN TABLE t RENAME w TO added');
phoenix('ALTER TABLE @T ADD B.ADDED VARCHAR');
$db->disconnect;
$db = $t->connect;
is(answer('TABLE t'), '1|s|u|w', 'an added column is harmless, even with the name of a renamed one');

$db->do('SET plan_cache_mode = force_generic_plan; PREPARE cached (int) AS SELECT u FROM t WHERE k = $1;'
	. ' EXECUTE cached (1)');
my $pg = HTableNode->new('phoenix_catalog');
$t->make_server($pg->db, $server);
$pg->run('IMPORT FOREIGN SCHEMA ' . SCHEMA . " FROM SERVER $server INTO public OPTIONS (case 'lower')");
my $before = answer('SELECT clock_timestamp()');
phoenix('ALTER TABLE @T DROP COLUMN B.U', 'ALTER TABLE @T ADD B.U VARCHAR');
like(refusal(), qr/replaced its column "U"/, 'a replaced column is noticed');
like(answer($_), qr/^55000 .*does not match/, "... by $_")
	for 'EXECUTE cached (1)', 'SELECT count(*) FROM t', 'SELECT u FROM generate_series(1, 3) g JOIN t ON k = g',
	'SELECT u FROM t WHERE k = 5000000000',
	'ANALYZE t', q{SELECT htable_check_table('t')}, q{SELECT htable_move_back('t')},
	'INSERT INTO t VALUES (2)', q{UPDATE t SET u = 'x'}, 'DELETE FROM t WHERE k = 1';
like($pg->refusal(q{SELECT htable_mirror('t', 'mirrored')}), qr/^55000 .*does not match/, '... by a mirror');
$pg->finish;
$db->do("ALTER FOREIGN TABLE t OPTIONS (as_of '$before', past_reads 'allow')");
is(answer('SELECT s FROM t'), 's', '... but the old declaration reads the time before');
import_again();

is_noticed('a dropped column', qr/"w" was dropped/, 'ALTER TABLE @T DROP COLUMN B.W');
$db->do('ALTER FOREIGN TABLE t DROP s');
is_noticed('a moved row marker', qr/row marker is "B:/, 'ALTER TABLE @T DROP COLUMN S');
is_noticed('a longer key', qr/further column "K2"/, 'ALTER TABLE @T ADD K2 VARCHAR PRIMARY KEY');

# ---- recreated tables ----

is_noticed('another key order', qr/INTEGER DESC/, recreation('(K INTEGER PRIMARY KEY DESC, A INTEGER, B INTEGER)'));
is_noticed('another order of columns', qr/"B" instead of "A"/,
	recreation('(K INTEGER PRIMARY KEY DESC, B INTEGER, A INTEGER)'));
is_noticed('another naming of cells', qr/replaced its column "B"/,
	recreation('(K INTEGER PRIMARY KEY DESC, B INTEGER, A INTEGER) COLUMN_ENCODED_BYTES=0'));
is_noticed($_->[0], $_->[1], 'ALTER TABLE @T DROP COLUMN A', "ALTER TABLE \@T ADD A $_->[2]")
	for [ 'an added default', qr/default 1/, 'INTEGER DEFAULT 1' ],
	[ 'a changed default', qr/default 2/, 'INTEGER DEFAULT 2' ],
	[ 'a removed default', qr/default NULL/, 'INTEGER' ], [ 'another type in the same cell', qr/type FLOAT/, 'FLOAT' ];
is_noticed('a dropped column whose cell has its name', qr/"a" was dropped/, 'ALTER TABLE @T DROP COLUMN A');

# ---- a slow or unreachable catalog or master ----

my $gate = HTableGate->for_sandbox(holds_master => 1);
$gate->watch(qw(Scan Get));
$t->make_server($db, 'gated', hosts => $gate->hosts, use_remote_estimate => 'off', truncatable => 'on',
	operation_timeout => OPERATION_TIMEOUT_MS);

# Runs SQL through the proxy.  The functions "catalog" and "master" in %fault get the number of each request to these,
# and return the proxy's verdict.  Returns the error text, the time in ms, and the numbers of those requests.
sub gated
{
	my ($session, $sql, %fault) = @_;
	my %seen = (catalog => 0, master => 0);
	my $start = now_ms();
	my (undef, $error) = $gate->run($session, $sql, sub {
		my $asked = $_[3] =~ /GetTableDescriptors/ ? 'master' : $_[3] =~ /SYSTEM[.:]CATALOG/ ? 'catalog' : return;
		$seen{$asked}++;
		return $fault{$asked} && $fault{$asked}->($seen{$asked});
	});
	return { %seen, error => $error, ms => now_ms() - $start };
}

sub hang { return 'hang' }

# Returns a new session that is connected to the master, which a loaded machine may take too long for otherwise.
sub session_with_master
{
	my $session = $t->connect;
	gated($session, q{SELECT htable_list_tables('gated')});
	return $session;
}

phoenix('DROP TABLE IF EXISTS @PLAIN');
$t->htool("create\t" . SCHEMA . ".PLAIN\t0", put(SCHEMA . '.PLAIN', 'a', '0', 'V', 'old'));
$db->do(q{CREATE FOREIGN TABLE plain (k text OPTIONS (column ':key'), v text OPTIONS (column '0:V')) SERVER gated}
	. q{ OPTIONS (table_name '} . SCHEMA . q{.PLAIN', encoding 'phoenix')});
my $lookup = q{SELECT * FROM plain WHERE v = 'old'};
for my $sql ($lookup, q{UPDATE plain SET v = 'new'}, q{TRUNCATE plain; INSERT INTO plain VALUES ('a', 'old')})
{
	is_deeply([ @{ gated(session_with_master(), $sql, catalog => \&hang) }{qw(error catalog)} ], [ '', 0 ],
		"a plain table needs no catalog: $sql");
}

my $session = $t->connect;
my $silent = gated($session, $lookup, master => \&hang);
ok($silent->{error} eq '' && $silent->{catalog} > 0, 'without the master, the catalog is asked instead');
cmp_ok($silent->{ms}, '<', 1900, '... after a short wait');
sleep CACHE_SECONDS;
is(gated($session, $lookup, master => \&hang)->{master}, 0, '... which the next statement does not repeat');
sleep CACHE_SECONDS;
my $recovered = gated($session, $lookup, catalog => \&hang);
is($recovered->{error}, '', 'the master is asked again if the catalog fails too');
cmp_ok($recovered->{ms}, '<', OPERATION_TIMEOUT_MS, '... before operation_timeout');

$session = session_with_master();
my $get = q{SELECT * FROM plain WHERE k = 'a'};
gated($session, $get);
sleep CACHE_SECONDS;
is(gated($session, $get)->{master}, 0, 'a reader still knows after a second that a table is plain');
is(gated($session, q{INSERT INTO plain VALUES ('b', 'first')})->{master}, 1, '... but a writer asks again');
sleep CACHE_SECONDS;
is(gated($session, q{INSERT INTO plain VALUES ('c', 'second')})->{master}, 1, '... every second');
phoenix('CREATE TABLE @PLAIN (K VARCHAR PRIMARY KEY, V VARCHAR) COLUMN_ENCODED_BYTES=0',
	'CREATE INDEX P ON @PLAIN (V)');
gated($session, q{INSERT INTO plain VALUES ('d', 'indexed')});
is_deeply($phoenix->run('SELECT ":K" FROM ' . SCHEMA . q{.P WHERE "0:V" = 'indexed'}), [ ['d'] ],
	'... and maintains the index once Phoenix has taken the table over');

$session = $t->connect;
$session->do(q{CREATE FUNCTION plan_of(query text) RETURNS SETOF text LANGUAGE plpgsql}
	. q{ AS 'BEGIN RETURN QUERY EXECUTE ''EXPLAIN ANALYZE '' || query; END'});
gated($session, 'CREATE TABLE slow AS SELECT plan_of(' . $db->quote($lookup) . ')',
	catalog => sub { sleep 2.5 if $_[0] == 1; return });
like(answer('TABLE slow'), qr/found by index/, 'a slow catalog does not turn a lookup into a scan');

$session = session_with_master();
my $failed = gated($session, $lookup, catalog => \&hang);
like($failed->{error}, qr/timed out/, 'an unreachable catalog fails a query on a table of Phoenix');
cmp_ok($failed->{ms}, '<', 1.5 * OPERATION_TIMEOUT_MS, '... after one timeout for planning and execution');
is(gated($session, $lookup)->{error}, '', '... and the next query tries again');
$session->disconnect;

# ---- what other programs write ----

my $columns = '(K VARCHAR PRIMARY KEY, D.OK BOOLEAN, D.S VARCHAR(3), D.C CHAR(4), W.A DECIMAL(6,2) ARRAY,'
	. ' W.B VARCHAR(1) ARRAY)';
my ($mapped, $named) = map { SCHEMA . ".$_" } qw(MAPPED NAMED);
phoenix('DROP VIEW IF EXISTS @MAPPED', 'DROP TABLE IF EXISTS @NAMED');
$t->htool(map { "create\t$_\tD;W" } $mapped, $named);
phoenix("CREATE VIEW \@MAPPED $columns", "CREATE TABLE \@NAMED $columns COLUMN_ENCODED_BYTES=0",
	q{UPSERT INTO @NAMED (K, OK, A, B) VALUES ('phoenix', false, ARRAY[1.255], ARRAY['long'])});
$t->htool(put($_, 'java', 'D', 'OK', "\xFF"), put($_, 'java', 'D', 'S', 'longer'), put($_, 'short', 'D', 'C', 'ab'))
	for $mapped, $named;
$db->do('IMPORT FOREIGN SCHEMA ' . SCHEMA . " LIMIT TO (mapped, named) FROM SERVER $server INTO public"
		. q{ OPTIONS (case 'lower')});

sub answers_as_phoenix
{
	my ($sql) = @_;
	my $rows = $phoenix->run($sql =~ s/FROM /FROM @{[SCHEMA]}./r);
	return is(answer($sql), join(' ', map { join '|', @$_ } @$rows) || 'some rows', "as in Phoenix: $sql");
}

answers_as_phoenix($_) for map { ("SELECT K, S FROM $_ WHERE OK", "SELECT K FROM $_ WHERE C = 'ab'") } qw(MAPPED NAMED);
answers_as_phoenix('SELECT A[1], B[1] FROM NAMED WHERE NOT OK');
is(answer('SELECT count(*) FROM named'), 3, 'rows without the marker are counted');
$db->do("INSERT INTO $_ VALUES ('ours', true, 'abc', 'x', '{2.125}', '{b}')") for qw(mapped named);
answers_as_phoenix("SELECT K, S, A[1], B[1] FROM $_ WHERE OK = true AND C = 'x'") for qw(MAPPED NAMED);
$db->do(q{UPDATE named SET c = 'y' WHERE k = 'java'});
phoenix('CREATE INDEX BY_OK ON @NAMED (OK)');
sleep CACHE_SECONDS;
is(answer('SELECT k FROM named WHERE ok ORDER BY k'), 'java ours', "Java's true is found in an indexed column");
$db->do(q{UPDATE named SET ok = false WHERE ok AND k = 'java'});
answers_as_phoenix('SELECT K FROM NAMED WHERE OK = false ORDER BY K');
phoenix('DROP VIEW @MAPPED', 'DROP TABLE @NAMED');
$t->htool("drop\t$mapped");

phoenix('DROP TABLE @T', 'DROP TABLE @PLAIN');
$phoenix->finish;
$db->disconnect;
$t->finish;
done_testing();
