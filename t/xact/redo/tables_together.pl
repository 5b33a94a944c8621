# tables_together.pl - a COMMIT writes its tables together, yet whoever sees an order's line finds the order, and a
# failure of one table loses nothing.
#
# Each transaction inserts an order, a line and a note.  The tables are moved in both layouts, have indexes, and are on
# a server that leads through a proxy.  Readers use other foreign tables, which do not.  With mvcc, they would wait
# for the whole COMMIT.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

use constant TIMESTAMP_LIMIT => 'hbase.hregion.keyvalue.timestamp.slop.millisecs';

my $t = HTableTest->begin('tables_together', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', autovacuum => 'off', wal_writer_delay => '10ms');
my $gate = HTableGate->for_sandbox;
my @tables = qw(orders line note);
my @layouts = qw(cells packed);
$gate->watch(qw(Multi Mutate));
$t->make_server($pg->db, $_, move_layout => 'cells', mvcc => 'off') for qw(gated direct);
for my $layout (@layouts)
{
	$pg->run("ALTER SERVER gated OPTIONS (SET move_layout '$layout')", "CREATE SCHEMA $layout");
	for my $name (map {"$layout.$_"} @tables)
	{
		$pg->run("CREATE TABLE $name (id int PRIMARY KEY, n int, remark text)", "CREATE INDEX ON $name (n)",
			"SELECT htable_move('$name', 'gated', '@{[ $t->table($name =~ tr/./_/r) ]}')",
			"CREATE FOREIGN TABLE ${name}_seen (id int) SERVER direct OPTIONS (table_name '"
				. $t->table($name =~ tr/./_/r) . "', family 'd', key 'id', encoding 'postgres',"
				. q{ write_mode 'transaction', updatable 'false')});
	}
}

# The background worker is read-only, so that the test decides when a COMMIT is finished.
$ENV{PGOPTIONS} .= ' -c htable_fdw.read_only=off';
$pg->run('ALTER DATABASE app SET htable_fdw.read_only = on',
	"ALTER SERVER gated OPTIONS (hosts '@{[ $gate->hosts ]}', rpc_timeout '1s')");
my $standby = $pg->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $pg->{home}",
	'htable_fdw.mirror_database' => '', wal_retrieve_retry_interval => '100ms');
$standby->start;

my ($id, $layout, $committer) = (0);
sub entries { return $pg->value('SELECT count(*) FROM htable_incomplete_commits') }
sub reading { my ($table) = @_; return "SELECT FROM $layout.${table}_seen WHERE id = $id" }

# Returns the tables that have the row, as HBase's Java client reads them.
sub stored
{
	return join ' ', grep { grep {/remark $id\./} $t->htool("dump\t" . $t->table("${layout}_$_")) } @tables;
}

sub through_gate
{
	my ($sql, $db, $decide) = @_;
	return ($gate->run($db // $pg->session, $sql, $decide // sub { }))[0];
}

sub begin_order
{
	my ($setting) = @_;
	$id++;
	return through_gate(join('; ', 'BEGIN', $setting // (),
		map {"INSERT INTO $layout.$_ VALUES ($id, $id, '$_ remark $id.')"} @tables), $committer = $pg->session)
		&& die $committer->errstr, "\n";
}

# Commits, and returns the SQLSTATE and the warnings.  The first write of one table gets no response.  When it is
# repeated, the other tables have had a second, and $then decides.
sub commit_with_stalled
{
	my ($table, $then) = @_;
	my ($attempts, $warnings) = (0, '');
	local $SIG{__WARN__} = sub { $warnings .= shift };
	$committer->{PrintWarn} = 1;
	my $state = through_gate('COMMIT', $committer,
		sub { $_[3] !~ /$table remark/ ? undef : $attempts++ == 0 ? 'hang' : $then->() });
	return "$state$warnings";
}

# Returns whether the table has each of its rows in its index, after all COMMITs are finished.
sub is_whole
{
	my ($name) = @_;
	my $db = $pg->session;
	through_gate('CREATE TEMP TABLE result AS ' . join(' UNION ALL ',
		map {"SELECT (SELECT count(*) FROM $layout.$_ WHERE n = $id), sum(bad) FROM htable_check_table('$layout.$_')"}
			@tables), $db);
	return is(join(', ', outcome($db, 'SELECT DISTINCT * FROM result'), stored(), entries()), "1,0, @tables, 0",
		"$layout: $name");
}

my $delayed = qr/^WARNING:  the transaction has committed, but/;
for (@layouts)
{
	$layout = $_;

	# ---- readers ----

	my @readers = ($pg->session, $standby->session);
	my @seen;
	begin_order();
	commit_with_stalled('orders', sub {
		return if @seen;
		my $lsn = $pg->value('SELECT pg_current_wal_flush_lsn()');
		eventually(sub { $standby->value("SELECT pg_last_wal_replay_lsn() >= '$lsn'") });
		@seen = (stored(), map { $readers[0]->do(reading($_)) } qw(line note));
		push @seen, map { state_of($_, q{SET LOCAL statement_timeout = '50ms'; } . reading('orders')) } @readers;
		push @seen, map { state_of($readers[0], q{SET LOCAL lock_timeout = '50ms'; } . reading('orders') . $_) }
			'', " AND id = ANY (ARRAY(SELECT id FROM $layout.orders_seen)) FOR UPDATE SKIP LOCKED";
		$_->do(reading('orders'), { pg_async => PG_ASYNC }) for @readers;
		return;
	});
	is("@seen[ 0 .. 2 ]", 'line note 1 1', "$layout: a stalled table delays neither the others nor their readers");
	is("@seen[ 3 .. 5 ]", '57014 57014 55P03', '... and its own readers obey their timeouts');
	is($seen[6], '', '... unless they skip locked rows');
	is(join(' ', map { $_->pg_result } @readers), '1 1', '... or find the order, on the primary and on a standby');

	begin_order();
	commit_with_stalled('note', sub { @seen = map { $readers[0]->do(reading($_)) + 0 } @tables; return });
	is("@seen", '1 1 0', "$layout: nobody waits for the last table");

	begin_order('SET LOCAL htable_fdw.enable_commit_overlap = off');
	commit_with_stalled('line', sub { @seen = map { $readers[0]->do(reading($_)) + 0 } @tables; return });
	is("@seen", '1 0 0', "$layout: with the switch off, the tables are written in turn");

	# ---- failures between the responses ----

	for my $table (qw(orders line))
	{
		begin_order();
		like(commit_with_stalled($table, sub { kill INT => $committer->{pg_pid}; 'hang' }), qr/$delayed.*_$table"/s,
			"$layout: a cancel gives a warning that names $table");
		is(stored(), join(' ', grep { $_ ne $table } @tables), '... with the others written');
		is_whole('... and readers finish the COMMIT');
	}

	$pg->run(q{ALTER SERVER gated OPTIONS (operation_timeout '2s')});
	begin_order();
	like(commit_with_stalled('orders', sub {'hang'}), $delayed, "$layout: so does a table that stays unavailable");
	$pg->run('ALTER SERVER gated OPTIONS (DROP operation_timeout)');
	is_whole('... until it is back');

	my $refuse = sub { $t->htool(join "\t", 'attribute', $t->table("${layout}_orders"), TIMESTAMP_LIMIT, $_[0]) };
	$refuse->(-10**9);
	begin_order();
	like(commit_with_stalled('none'), qr/$delayed.*except those that HBase refuses/s,
		"$layout: or that refuses its row");
	is(join(' ', stored(), map { through_gate(reading($_)) } qw(line orders)), 'line note  HV000',
		'... whose readers fail, and only these');
	$refuse->(10**9);
	is_whole('... until it accepts the row');

	begin_order();
	commit_with_stalled('orders', sub { $pg->crash($committer->{pg_pid}); 'request' });
	is(stored(), 'line note', "$layout: a crash between the responses leaves the line without its order");
	is(through_gate(reading('orders')) . stored(), "@tables", '... which the first reader writes');
	is_whole('... and nothing is lost');
}

$standby->finish;
$pg->finish;
$t->finish;
done_testing;
