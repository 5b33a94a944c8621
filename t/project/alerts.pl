# alerts.pl - the queries of docs/operate/monitoring.md run for a monitoring role, are silent on the default set-up,
# and report each fault.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use HTableTest;
use HTableUnsent;
use HTableUtils qw(text_of);
use Test::More;

plan skip_all => 'the monitoring role has no Kerberos principal' if $ENV{HTABLE_KEYTABS};

my (undef, %sections) = split /^## (.*)\n/m, text_of("$FindBin::RealBin/../../docs/operate/monitoring.md");
my ($block, $statistics) = map { $sections{$_} =~ /^```sql\n(.*?)^```/ms } 'Alerts', 'Region server statistics';
my %alerts = map { /\A-- ([\w ]+).*\n((?s:.+))/ ? ($1, $2) : die "an alert has no name: $_\n" } split /\n\n/, $block;

my $t = HTableTest->begin('alerts', bare => 1);
my $pg = HTableNode->new('app', backups => 'undecided', 'htable_fdw.mirror_database' => undef,
	'htable_fdw.mirror_address' => undef);

# Returns the rows that the monitoring role gets in a new session.
sub rows_of
{
	my ($query, $database) = @_;
	my $db = $pg->session($database // 'app');
	$db->do('SET ROLE monitor');
	my $rows = $db->selectall_arrayref($query);
	$db->disconnect;
	return @$rows;
}

sub raised { return join ', ', grep { rows_of($alerts{$_}, $_[0]) } sort keys %alerts }

sub move
{
	my ($table) = @_;
	return $pg->run("CREATE TABLE $table (id int PRIMARY KEY, n int)", "INSERT INTO $table VALUES (1, 1)",
		"SELECT htable_move('$table', 'hbase', '" . $t->table($table) . q{')});
}

cmp_ok(scalar keys %alerts, '>=', 10, 'the alerts are found');
is(join(', ', grep { !$alerts{$_} } map { split /, / } $sections{Alerts} =~ /^\| ([a-z ,]+) \|[^|\n]*\|$/mg), 'alert',
	'each alert that the table explains has a query');

# ---- the default set-up ----

$t->make_server($pg->db, 'hbase');
$pg->run('CREATE ROLE monitor IN ROLE pg_monitor', 'GRANT USAGE ON FOREIGN SERVER hbase TO monitor',
	'CREATE USER MAPPING FOR monitor SERVER hbase');
is(raised(), 'no backup', 'a database that never had a backup raises that alert');

$pg->run(q{CALL htable_backup(ttl => '14 days')});
move('packed');
my $shared = $t->table('shared');
$pg->run(qq{SELECT htable_create_table('hbase', '$shared', '"d"')},
	"CREATE FOREIGN TABLE shared (id text, n text) SERVER hbase OPTIONS (table_name '$shared', family 'd', key 'id')");
is($pg->value('SELECT sum(errors) FROM htable_stat_servers'), 0, 'a move counts no error');
# New regions can cause retries.
$pg->run('SELECT htable_stat_reset()', 'UPDATE packed SET n = 2');
is(scalar rows_of($alerts{$_}), 0, "the set-up does not raise the alert \"$_\"") for sort keys %alerts;
ok(scalar rows_of($statistics), 'the statistics show the region server');

# ---- drift ----

my $reader = $pg->session('app');
$reader->do('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE packed');
$pg->run('UPDATE packed SET n = 3');
ok((grep { $_->[0] == $reader->{pg_pid} } rows_of($alerts{'old snapshots'} =~ s/1 GB/1 kB/r)),
	'beyond its threshold, "old snapshots" names the session');
$reader->do('ROLLBACK');
$reader->disconnect;

ok(scalar rows_of($alerts{'large log'} =~ s/10 GB/1 kB/r), 'beyond its threshold, the log raises "large log"');

# The trigger would record this change as a gap.
$pg->run('ALTER TABLE htable_backup.base DISABLE TRIGGER log_gap',
	q{UPDATE htable_backup.base SET logged_at = logged_at - interval '5 days'},
	'ALTER TABLE htable_backup.base ENABLE ALWAYS TRIGGER log_gap');
is($pg->value(q{SELECT max(finished_at) < now() - interval '4 days' FROM htable_backups}) . raised(), 1,
	'an old backup raises nothing in a database without writes');

$pg->db->disconnect;
$pg->session('postgres')->do('CREATE DATABASE staging TEMPLATE app');
like(raised('staging'), qr/\bfence\b/, 'a copy raises "fence"');

$pg->run(q{ALTER FOREIGN TABLE packed OPTIONS (ADD mvcc 'off')});
$pg->run('SET client_min_messages = error', q{SET htable_fdw.write_mode = 'through'}, 'UPDATE packed SET n = 4');
like(raised(), qr/no backup/, 'a gap raises "no backup"');

$pg->run(q{ALTER FOREIGN TABLE shared OPTIONS (SET family 'absent')});
$pg->refusal('TABLE shared');
like(raised(), qr/failed RPCs/, 'a scan that HBase refuses raises "failed RPCs"');

$pg->finish;

my $unsent = HTableUnsent->new($t);
$unsent->refuse(1);
$unsent->transfer($unsent->{pg}->db);
ok($unsent->{pg}->value($alerts{'unsent commits'} =~ s/5 minutes/0/r), 'a refused row raises "unsent commits"');
$unsent->{pg}->finish;
$t->finish;
done_testing();
