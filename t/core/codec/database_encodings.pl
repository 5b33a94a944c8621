# database_encodings.pl - in a WIN1252 database, text is looked up, keeps the database's order, and names are converted.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use DBD::Pg qw(:async);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome plan_of plan_values state_of);
use IO::Socket::INET;
use List::Util qw(sum);
use Test::More;

# The euro sign precedes the accented letter, unlike in UTF-8.  Unicode lacks the code 129.
my ($euro, $acute) = ("\x80", "\xE9");
my $t = HTableTest->begin('database_encodings', encoding => 'WIN1252');
my $db = $t->connect;
my $hbase = $t->table('words');
$t->htool("create\t$hbase\tcf");
$db->do($_) for q{SET client_encoding = 'WIN1252'},
	"CREATE TABLE twin AS SELECT k, 1 AS n, k AS v FROM unnest(ARRAY['$euro', '$acute']"
	. q{ || ARRAY(SELECT 'p' || generate_series(1000, 1999))) k}, 'CREATE TABLE wanted (w text)',
	"INSERT INTO wanted VALUES ('$euro'), (chr(129)), ('p1007')", 'ANALYZE wanted';

for my $encoding (qw(text postgres ordered phoenix))
{
	my $end = $encoding eq 'text' ? q{, terminator '/'} : '';
	$db->do("CREATE FOREIGN TABLE t (k text OPTIONS (column ':key'$end) NOT NULL,"
		. " n int OPTIONS (column ':key'), v text)"
		. " SERVER hbase OPTIONS (table_name '$hbase', family 'cf', encoding '$encoding', key_prefix '$encoding');"
		. ' INSERT INTO t TABLE twin; ANALYZE t');
	my @lookups = map {"SELECT v FROM t WHERE $_"} "k = '$euro'", "k IN ('$acute', chr(129), 'p1500') AND n = 1";
	for my $sql (@lookups, 'SELECT max(k), min(k) FROM t', 'SELECT k FROM t ORDER BY k DESC LIMIT 1',
		'SELECT v FROM wanted JOIN t ON k = w', 'UPDATE t SET v = 0 WHERE k = chr(129) AND n = 1',
		map {"SELECT count(*), max(v) FROM t WHERE $_"} "k > '$euro'", "(k, n) > ('$euro', 1)", "k LIKE 'p150%'",
		"v > '$euro'", "v = '$acute'",
		map { ("$_ = chr(129)", "$_ <> chr(129)", "$_ NOT IN (chr(129), '$euro')") } qw(k v))
	{
		is(outcome($db, $sql), outcome($db, $sql =~ s/\bt\b/twin/r), "$encoding: " . $sql =~ tr/\x80-\xFF/?/r);
	}
	cmp_ok(sum(plan_values(plan_of($db, $_), 'HBase Rows Examined')), '<', 10, "$encoding: a lookup reads its rows")
		for @lookups;
	$db->do('DROP FOREIGN TABLE t');
}

# ---- names ----

my $space = "tap_database_encodings_$acute";
my $name = "$space:caf$acute";

sub drop_namespace
{
	state_of($db, "SELECT htable_drop_table('hbase', table_name, true) FROM htable_list_tables('hbase', '$space')");
	return state_of($db, "SELECT htable_drop_namespace('hbase', '$space')");
}

$db->do($_) for "SELECT htable_create_namespace('hbase', '$space')",
	'ALTER TABLE twin ADD PRIMARY KEY (k), ADD UNIQUE (v)',
	"SELECT htable_move('twin', 'hbase', '$name')";
is(state_of($db, "INSERT INTO twin VALUES ('x', 1, '$euro')"), '23505', 'text can be unique');
is(outcome($db, 'SELECT count(*) FROM twin WHERE v IN (TABLE wanted)'), 2, '... and is found by its index');
is(outcome($db, 'SELECT max(v) FROM twin'), $acute, '... which gives no order');
like(outcome($db, "SELECT table_name FROM htable_list_tables('hbase', '$space')"), qr/^$name;/, 'a name is listed');
$db->do('DROP FOREIGN TABLE twin');
$db->do("IMPORT FOREIGN SCHEMA $space LIMIT TO (caf$acute) FROM SERVER hbase INTO public");
like(plan_of($db, "SELECT FROM caf$acute"), qr/rows=1002.*HBase Table: $name$/sm, '... imported and explained');
is(drop_namespace(), '', 'the namespace is dropped');
like(messages_of($db, "TABLE caf$acute"), qr/"$name" does not exist/, 'an error has the name');

# Returns the first bytes that a user sends to a server.
sub greeting_of
{
	my ($user) = @_;
	my $listener = IO::Socket::INET->new(LocalAddr => '127.0.0.1', Listen => 5, Timeout => 60) or die "listen: $!\n";
	my $bytes = '';
	$db->do("CREATE SERVER fake FOREIGN DATA WRAPPER htable_fdw OPTIONS (bootstrap '127.0.0.1:" . $listener->sockport
		. "', operation_timeout '3s');"
		. " CREATE USER MAPPING FOR PUBLIC SERVER fake OPTIONS (user '$user'); SELECT htable_list_tables('fake')",
		{ pg_async => PG_ASYNC });
	while ($bytes !~ /Service/ and my $peer = $listener->accept)
	{
		1 while $bytes !~ /Service/ && sysread $peer, $bytes, 4096, length $bytes;
	}
	$listener->close;
	note $db->errstr unless eval { $db->pg_result };
	return $bytes;
}
like(greeting_of("ren$acute"), qr/ren\xC3\xA9/, "the user's name is sent in UTF-8");
like(greeting_of("ren\xC3\xA9"), qr/ren\xC3\xA9/, '... and is kept if it comes from a UTF8 database');
done_testing();
