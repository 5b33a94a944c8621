# HTableSpread - a private PostgreSQL server with large loads, whose writes pass a gate.
#
#	$s = HTableSpread->new($t, $gate, %settings)	the node $s->{pg}
#	$s->declare($name, $options, @splits)	makes an HBase table, and declares it as "t" behind the gate, and as "seen"
#	$s->load($at_write)						loads ROWS shuffled rows into "t", and returns the SQLSTATE and the message
#	$s->crash_load							crashes the server in the middle of a load
#	$s->rows_by_outcome						compares the journal's key ranges with the table, and forgets the entry
package HTableSpread;

use strict;
use warnings;

use HTableNode;
use HTableUnsent;
use HTableUtils qw(outcome);

use constant ROWS => 36_000;

sub new
{
	my ($class, $t, $gate, %settings) = @_;
	my $pg = HTableNode->new('app', HTableUnsent::SETTINGS, %settings);
	$gate->watch(qw(Multi Mutate ExecService Scan));
	$t->make_server($pg->db, 'hbase', operation_timeout => '180s');
	$t->make_server($pg->db, 'gated', operation_timeout => '180s', hosts => $gate->hosts);
	return bless { t => $t, gate => $gate, pg => $pg }, $class;
}

sub declare
{
	my ($self, $name, $options, @splits) = @_;
	my $table = $self->{t}->table($name);
	$self->{t}->htool(join "\t", 'create', $table, 'd', map { sprintf '%05d', $_ } @splits);
	$self->{pg}->run('SET client_min_messages = warning', 'DROP FOREIGN TABLE IF EXISTS t, seen');
	for ([ t => 'gated', $options ], [ seen => 'hbase', '' ])
	{
		my ($foreign, $server, $more) = @$_;
		$self->{pg}->run(qq{CREATE FOREIGN TABLE $foreign (id text COLLATE "C", v text) SERVER $server}
			. " OPTIONS (table_name '$table', family 'd', key 'id' $more)");
	}
	return $table;
}

# $at_write gets the session, the server's port, the keys of a write, the number of rows before it, and its method.
# Its result is the gate's decision.  Afterwards $self->{lookups} has the number of keys that reads have named.
sub load
{
	my ($self, $at_write) = @_;
	my $db = $self->{pg}->session;
	my $written = 0;
	$self->{gate}->run($db, "BEGIN; INSERT INTO t SELECT to_char(i * 7919 % @{[ROWS]}, 'FM00000'), 'new value'"
		. " FROM generate_series(1, @{[ROWS]}) i", sub { });
	$self->{lookups} = 0;
	return $self->{gate}->run($db, 'COMMIT', sub {
		my ($method, undef, $port, $request) = @_;
		my %keys = map { $_ => 1 } $request =~ /\x05(\d{5})/g;
		if ($request !~ /new value/)
		{
			$self->{lookups} += keys %keys;
			return;
		}
		$written += keys %keys;
		return $at_write && $at_write->($db, $port, [ sort keys %keys ], $written - keys %keys, $method);
	});
}

sub crash_load
{
	my ($self) = @_;
	my $has_crashed;
	return $self->load(sub {
		my ($db, undef, undef, $written) = @_;
		return if $written < ROWS / 3;
		$self->{pg}->crash($db->{pg_pid}) if !$has_crashed++;
		return 'request';
	});
}

# Returns for each outcome whether the table has all, some or none of the rows in its ranges, and then whether the
# ranges cover each row once.
sub rows_by_outcome
{
	my ($self) = @_;
	my $db = $self->{pg}->db;
	$db->do(q{CREATE TEMP TABLE covered AS SELECT outcome, to_char(i, 'FM00000') COLLATE "C" AS id
		FROM htable_incomplete_commits, htable_commit_rows(id),
			generate_series(encode(row_key, 'escape')::int, encode(last_row_key, 'escape')::int) i; ANALYZE covered});
	my $result = outcome($db, q{SELECT outcome,
		CASE count(v) WHEN 0 THEN 'none' WHEN count(*) THEN 'all' ELSE 'some' END
		FROM covered LEFT JOIN seen USING (id) GROUP BY 1});
	$result .= '; ' . outcome($db, "SELECT count(*) = @{[ROWS]} AND count(DISTINCT id) = count(*) FROM covered");
	$db->do('DROP TABLE covered; SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
	return $result;
}

sub values_of { return outcome($_[0]{pg}->db, 'SELECT v, count(*) FROM seen GROUP BY 1') }

1;
