# late_entries.pl - htable_commit_finish keeps indexes right after a failed COMMIT of an indexed and a shared table.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('late_entries');
my $db = $t->connect;
$db->do('SET client_min_messages = warning');
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate));
$db->do(q{ALTER SERVER hbase OPTIONS (write_mode 'transaction', hosts '} . $gate->hosts . "')");

# Runs a statement through the proxy, and returns its warnings.
sub run
{
	my ($sql) = @_;
	my $said = '';
	local $SIG{__WARN__} = sub { $said .= shift };
	local $db->{PrintWarn} = 1;
	my ($state, $error) = $gate->run($db, $sql, sub { });
	die "$error\n" if $state;
	return $said;
}
sub query { run($_) for 'DISCARD TEMP', "CREATE TEMP TABLE result AS $_[0]"; return outcome($db, 'TABLE result') }
sub finish { return run('SELECT htable_commit_finish(id) FROM htable_incomplete_commits WHERE obstacle IS NULL') }

# Loses the writes that contain 'cut here', and cancels their COMMIT.
sub cut
{
	my ($sql) = @_;
	run($_) for 'BEGIN', split /;/, $sql;
	my ($state) = $gate->run($db, 'COMMIT',
		sub { $_[3] =~ /cut here/ && kill(INT => $db->{pg_pid}) ? 'request' : undef });
	return $state eq '40003' || die "the COMMIT has ended with '$state'\n";
}

for ([ shared => 'off' ], [ t => 'on' ])
{
	my ($name, $exclusive) = @$_;
	my $table = $t->table($name);
	$t->htool("create\t$table\tc");
	run("CREATE FOREIGN TABLE $name (k text, u text, a int, b int) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'c', key 'k', row_marker 'c:_', exclusive '$exclusive')");
}
run($_) for 'ALTER TABLE t ADD note text, ADD UNIQUE (u)', 'CREATE INDEX ON t (a, b)',
	q{INSERT INTO t VALUES ('1', 'x', 0, 0)};

cut(q{INSERT INTO shared VALUES ('1', 'cut here'); INSERT INTO t VALUES ('2', 'y')});
run(q{INSERT INTO t VALUES ('3', 'y')});
like(finish(), qr/WARNING: .*"t_u_key"/, 'a unique value that has been taken gives a warning');
is(query('SELECT k FROM shared UNION ALL SELECT k FROM t'), '1; 3', '... and nothing is written');
run(q{DELETE FROM t WHERE k = '3'});
is(finish() . query('SELECT k FROM shared UNION ALL SELECT k FROM t'), '1; 1; 2', '... until it is free');

# Only a table that is written under conditions is sent before the commit record, and so can arrive late.
run('SET htable_fdw.enable_exclusive = off');
cut(q{INSERT INTO shared VALUES ('2'); UPDATE t SET a = 1, note = 'cut here' WHERE k = '1'});
run('REINDEX INDEX t_a_b_idx');    # The new index lacks the entry that the COMMIT had written.
$gate->deliver_lost_request;
my $missing = q{SELECT sum(bad) FROM htable_check_table('t')};
is(query($missing) . finish() . query($missing), '10', 'a row that has arrived late gets its entry');

cut(q{INSERT INTO shared VALUES ('3'); INSERT INTO t VALUES ('4', 'z', 0, 0, 'cut here')});
run(q{INSERT INTO t VALUES ('5', 'z')});
$gate->deliver_lost_request;
like(finish(), qr/WARNING: .*\(u\)=\(z\)/s, 'a duplicate that has arrived late is reported');

run('ALTER TABLE t DROP CONSTRAINT t_u_key; DROP INDEX t_a_b_idx');
$db->disconnect;
$t->finish;
done_testing();
