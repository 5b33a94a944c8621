# labels.pl - on a cluster with visibility labels, no statement reveals a labelled cell or pretends to delete it.
#
# The test starts an HBase of its own, with the coprocessor for labels.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use File::Temp;
use HTableNode qw(eventually free_port);
use HTableRpcs qw(rpcs_of);
use HTableTest qw(release_is_before);
use HTableUtils qw(outcome state_of text_of);
use Test::More;

plan skip_all => 'the private HBase needs Java 25, and has no Kerberos'
	if release_is_before('2.5') || $ENV{HTABLE_KEYTABS};

my $tools = "$FindBin::RealBin/../../../tools/sandbox";
my $t = HTableTest->begin('labels');
my $db = $t->connect;
my $home = File::Temp->newdir('htable_labels.XXXXXX', TMPDIR => 1);
my %port = map { ("HTABLE_${_}_PORT" => free_port()) } qw(ZK MASTER RS);
my ($classes) = split /:/, $ENV{HBASE_CLASSPATH};
my $hbase;

END { local $? = 0; kill(KILL => $hbase) && waitpid $hbase, 0 if $hbase }

sub start_hbase_with_labels
{
	local @ENV{ keys %port } = values %port;
	local $ENV{HTABLE_JVM} = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC';
	my $controller = 'org.apache.hadoop.hbase.security.visibility.VisibilityController';
	my %property = ('hbase.security.authorization' => 'true',
		map { ("hbase.coprocessor.$_.classes" => $controller) } qw(master region));
	my $properties = join '', map {"<property><name>$_</name><value>$property{$_}</value></property>"} keys %property;
	system("$tools/hbase-conf.sh", "$home/conf", "$home/data") == 0
		&& system('sed', '-i', "s|</configuration>|$properties&|", "$home/conf/hbase-site.xml") == 0
		or die "no configuration was written\n";
	$hbase = fork // die "fork: $!\n";
	exec 'sh', '-c', 'exec "$@" >"$0" 2>&1', "$home/log", 'bash', "$tools/hbase-run.sh", $ENV{HBASE_JARS},
		"$home/conf", "$home/pid" if $hbase == 0;
	eventually(sub { -e "$home/log" && text_of("$home/log") =~ /Master has completed initialization/ }, 180)
		or die "HBase has not started\n";
	return;
}

sub declare
{
	my ($name, $server, $table, $more) = @_;
	return $db->do("CREATE FOREIGN TABLE $name (k text, name text, secret text) SERVER $server"
		. " OPTIONS (table_name '$table', family 'd', key 'k'" . ($more ? ", $more)" : ')'));
}

subtest 'a cluster without labels is not asked for each statement' => sub {
	my $table = $t->table('plain');
	$t->htool("create\t$table\td");
	declare('asks', 'hbase', $table);
	declare('vouches', 'hbase', $table, q{visibility_labels 'none'});
	$db->do(q{INSERT INTO asks VALUES ('r', 'name')});
	for my $sql (q{UPDATE %s SET name = name || '.' WHERE k = 'r'}, q{DELETE FROM %s WHERE k = 'absent'})
	{
		my $expected = rpcs_of($db, sprintf $sql, 'vouches');
		is(rpcs_of($db, sprintf($sql, 'asks'), enough => $expected), $expected, $sql);
	}
};

start_hbase_with_labels();
system('java', split(' ', $ENV{JAVA_OPTS}), '-cp', "$classes:$home/conf:$ENV{HBASE_JARS}/*",
	qw(HTool labels labelled holder)) == 0 or die "no labelled table was made\n";
for my $user (qw(holder other))
{
	$t->make_server($db, $user, quorum => "127.0.0.1:$port{HTABLE_ZK_PORT}");
	$db->do("ALTER USER MAPPING FOR CURRENT_USER SERVER $user OPTIONS (user '$user')");
	declare("of_$user", $user, 'labelled');
}
declare('upserted', 'holder', 'labelled', q{insert_mode 'upsert'});

sub rows { return join ' / ', map { outcome($db, "TABLE of_$_") } qw(holder other) }
my $rows = 'r,name,secret / r,name,NULL';
is(rows(), $rows, 'only the holder of the label sees the cell');

for my $mode (qw(options through))
{
	$db->do("SET htable_fdw.write_mode = $mode");
	like(state_of($db, $_) . $db->errstr, qr/^0A000.*visibility labels.*visibility_labels 'none'/s, "$mode: $_")
		for 'UPDATE of_holder SET secret = secret', q{UPDATE of_holder SET secret = NULL WHERE k = 'r'},
		q{UPDATE of_holder SET k = 's'}, 'DELETE FROM of_holder', 'DELETE FROM of_other',
		q{INSERT INTO of_holder AS t VALUES ('r') ON CONFLICT (k) DO UPDATE SET name = t.secret},
		q{INSERT INTO upserted VALUES ('r', 'name', NULL)};
}
$db->do('RESET htable_fdw.write_mode');
is(rows(), $rows, 'nothing was revealed or changed');

is(outcome($db, q{INSERT INTO of_holder VALUES ('new', 'name') ON CONFLICT DO NOTHING}), 1,
	'a new row can be inserted');
is(state_of($db, 'EXPLAIN DELETE FROM of_holder'), '', '... and a statement explained');
declare('vouching', 'holder', 'labelled', q{visibility_labels 'none'});
is(outcome($db, q{DELETE FROM vouching WHERE k = 'new'}), 1, 'a table can vouch that it has no labels');

$db->do(q{CREATE TABLE moved (id int PRIMARY KEY, n int); INSERT INTO moved VALUES (1, 1);}
	. q{ SELECT htable_move('moved', 'holder')});
is(outcome($db, 'UPDATE moved SET n = 2 RETURNING n'), 2, 'a table is moved to that cluster, and then changed');

$t->finish;
done_testing();
