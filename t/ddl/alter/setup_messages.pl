# setup_messages.pl - the usual mistakes in setting up a server or table get a message with the remedy, also as the
# first statement of a session.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put messages_of);
use IO::Socket::INET;
use Test::More;

my $t = HTableTest->begin('setup_messages');
my $table = $t->table('rows');
my $key = q{k bytea OPTIONS (column ':key')};
$t->htool("create\t$table\tcf", put($table, "\0\1a", 'cf', 'n', 'x'));

# Returns the messages of the last statement, in a new session that changes nothing.
sub said
{
	my (@statements) = @_;
	my $db = $t->connect;
	my @messages = map { messages_of($db, $_) } 'BEGIN', @statements, 'ROLLBACK';
	$db->disconnect;
	return $messages[-2];
}

sub server { my ($options) = @_; return "CREATE SERVER s FOREIGN DATA WRAPPER htable_fdw OPTIONS ($options)" }

sub table
{
	my ($columns, $name) = @_;
	return "CREATE FOREIGN TABLE public.t ($columns) SERVER hbase OPTIONS (family 'cf', table_name '"
		. ($name // $table) . "')";
}

# ---- servers ----

my $quorum = $ENV{HTABLE_QUORUM};
like(said(server(qq{"$_" '1'})), qr/HINT: .*option "quorum"/, "the option $_")
	for qw(host port hbase.zookeeper.quorum hbase.zookeeper.property.clientPort);
like(said(server(q{"zookeeper.znode.parent" '/h'})), qr/HINT: .*"znode_parent"/, 'the znode');
is(said("ALTER SERVER hbase OPTIONS (SET quorum '$quorum, $quorum ')", table($key), 'TABLE t'), '',
	'a quorum may have spaces');
unlike(said(server("quorum '$quorum'")), qr/ROLLBACK|ERROR|WARNING/, 'the default write mode needs no warning');
unlike(said(server("quorum '$quorum'")), qr/preload/, '... and a preloaded library no notice');
like(said(server("quorum '$quorum'"), "SELECT htable_list_tables('s')"), qr/HINT: .*CREATE USER MAPPING/,
	'a missing user mapping');

my $closed = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Proto => 'tcp');
like(said(server("bootstrap 'master:" . $closed->sockport . "', hosts 'master=127.0.0.1', connect_timeout '1s'"),
		'CREATE USER MAPPING FOR PUBLIC SERVER s',
		"SELECT htable_list_tables('s')"), qr/at address 127\.0\.0\.1/, 'a refused connection shows the address');

# ---- names ----

like(said(table($key, $_), 'TABLE t'), qr/HINT: +htable_list_tables/, "the missing table $_")
	for "${table}_no", "no:$table";
like(said('IMPORT FOREIGN SCHEMA tap_none FROM SERVER hbase INTO public'), qr/HINT: .*"default"/,
	'a missing namespace');
like(said(table("$key, v text OPTIONS (column 'no:v')"), 'TABLE t'), qr/HINT: +htable_describe/, 'a missing family');
like(said(table("$key, n int"), 'TABLE t'), qr/\Qbytea '\E\\x000161'/, 'a binary key is shown as a literal');

for my $case ([ 'cf:n#b', "'cf:n', encoding 'hive_binary'" ], [ 'cf:n#string', "'cf:n', encoding 'hive'" ],
	[ 'cf:p.*', "'cf:p*'" ], [ 'cf:#s:b', "'cf:', map_encoding 'hex'" ], [ ':key#b', "':key', encoding 'hive_binary'" ])
{
	like(said(table("$key, n int OPTIONS (column '$case->[0]')")), qr/\QOPTIONS (column $case->[1])/,
		"Hive's $case->[0]");
}
like(said(table($key), 'ALTER TABLE t ADD "n#b" int'), qr/column 'n', encoding/,
	'... also as the name of a new column');
is(said(table(qq{$key, "n#1" int, "#b" int})), '', 'other qualifiers may have a #');

# ---- keys ----

my $decimal = table(q{k int OPTIONS (column ':key'), v text});
like(said($decimal), qr/^NOTICE: .*cannot be looked up.*format 'canonical'/s, 'a key with several spellings');
like(said(table($key), 'ALTER FOREIGN TABLE t ALTER k TYPE uuid'), qr/cannot be looked up/,
	'... also after a change of its type');
is(said($decimal, "ALTER TABLE t $_"), '', "... but not after $_")
	for 'ADD w text', 'DROP v', "OPTIONS (ADD full_scan 'warn')";
is(said($_, $decimal), '', "... nor after $_") for 'SET htable_fdw.ddl_notices = off',
	q{SET check_function_bodies = off; SELECT set_config('search_path', '', true)};
is(said(table(qq{k int OPTIONS (column ':key', $_)})), '', "... nor with $_")
	for "format 'canonical'", "encoding 'binary'";
like(said(table('k text')), qr/column ':key'/, 'a table without a key');
is(said(table(q{k text OPTIONS (column ':key') COLLATE "C.utf8"})), '', 'a collation with byte order gets no notice');
SKIP:
{
	skip 'PostgreSQL has no ICU', 1 unless $t->has_icu;
	like(said(table(q{k text OPTIONS (column ':key') COLLATE "en-x-icu"})), qr/^NOTICE: .*COLLATE "C"/s,
		'a collation that prevents ranges');
}

# ---- declarations that no query can use ----

my $unsigned = table(q{k int OPTIONS (column ':key', unsigned 'true', length '3')});
my $endless = table(qq{a bytea OPTIONS (column ':key'), $key});
my $restore = q{SET check_function_bodies = off; SELECT set_config('search_path', '', true)};
like(said($unsigned), qr/^WARNING: .*"t" cannot be queried yet: "unsigned" needs.*DETAIL: +Column "k".*HINT: .*ALTER/s,
	'CREATE says why no query can use a declaration');
like(said($endless), qr/^WARNING: .*has no end.*HINT: .*"terminator"/s, '... with the hint that a query would get');
for my $change ('OPTIONS (DROP family)', q{ALTER v OPTIONS (ADD unsigned 'true', ADD length '3')}, 'ALTER at TYPE text')
{
	like(said(table("$key, v int, at bigint OPTIONS (column ':timestamp')"), "ALTER FOREIGN TABLE t $change"),
		qr/\AWARNING: +foreign table "t" cannot be queried yet: (?!.*NOTICE)/s, "... and so does $change");
}
like(said(q{CREATE FOREIGN TABLE t (n text OPTIONS (column ':size')) SERVER hbase OPTIONS (path 'x.json')}),
	qr/^WARNING: .*cannot show ":size"/, '... also for a table of files');
my @repair = ($endless, q{ALTER FOREIGN TABLE t ALTER a OPTIONS (ADD length '2')});
unlike(said(@repair), qr/WARNING|ERROR/, 'a later statement may complete the declaration');
is(said(@repair, 'TABLE t'), '', '... after which queries work');
is(said($restore, $endless), '', 'a restore passes through such a state quietly');
is(said($restore, table("a text, $key"), q{ALTER FOREIGN TABLE public.t ALTER a OPTIONS (column ':key')}), '',
	'... also when it sets the options of columns');

# ---- rows that were not verified ----

my $checked = table("$key, n int");
for my $change (q{OPTIONS (ADD on_bad_value 'null')}, q{OPTIONS (ADD on_bad_key 'skip', ADD cache_blocks 'on')},
	q{ALTER n OPTIONS (ADD on_bad_value 'null')})
{
	is(said($checked, "ALTER FOREIGN TABLE t $change"), '', "no row can become wrong by $change");
}
for my $change (q{OPTIONS (ADD on_bad_value 'null', ADD salt_buckets '4')},
	q{ALTER n OPTIONS (ADD on_bad_value 'null', ADD format 'canonical')})
{
	like(said($checked, "ALTER FOREIGN TABLE t $change"), qr/not verified/, "rows can become wrong by $change");
}
for my $constraint ('NOT NULL', 'CHECK (n IS NOT NULL)')
{
	like(said(table("$key, n int $constraint"), "ALTER FOREIGN TABLE t $_ OPTIONS (ADD on_bad_value 'null')"),
		qr/not verified/, "... and by a NULL for a bad value beside $constraint") for q{}, 'ALTER n';
}
like(said($checked, q{ALTER TABLE t ALTER n OPTIONS (ADD on_bad_value 'error')}), qr/^ERROR/,
	'ALTER TABLE still verifies that the rows can be read');

# ---- hints that are whole statements ----

my $db = $t->connect;
my $moved = $t->table('moved');
my $move = "CREATE TABLE m (k int PRIMARY KEY); SELECT htable_move('m', 'hbase', '$moved')";
$db->do($_) for 'SET client_min_messages = error', $move, 'DROP FOREIGN TABLE m';
my @drops = map { said($_) =~ /HINT: .*(SELECT .*;)/ } $move, "SELECT htable_drop_table('hbase', '$moved')";
is($drops[1], $drops[0], 'a repeated move and the drop of an enabled table have the same hint');
is(messages_of($db, "$drops[0] $move"), '', '... after which the move works');

my @owner = ('CREATE ROLE tap_setup_owner', 'CREATE TABLE o (k int PRIMARY KEY)',
	'ALTER TABLE o OWNER TO tap_setup_owner');
my $move_owned = "SELECT htable_move('o', 'hbase', '$moved')";
my ($grants) = said(@owner, $move_owned) =~ /HINT: .*?(GRANT .*;)/;
like(said(@owner, $grants, $move_owned), qr/already exists/, "one hint lets a table's owner reach HBase");
like(said(server(q{config 'hbase-site.xml'})), qr/HINT: .*CREATE SERVER .*quorum/, 'the option config');
$db->disconnect;

$t->finish;
done_testing();
