# HTableConcurrentMove - helps the tests of htable_move_concurrently to stop a move, and to see what it has left.
package HTableConcurrentMove;

use strict;
use warnings;

use DBD::Pg qw(:async);
use Exporter 'import';
use HTableNode qw(eventually);

our @EXPORT_OK = qw(await_switch differences hbase_tables leftovers result_of stop_before_switch streaming_standby);

# Begins a call in $mover, and returns once its switch waits for the transaction that this begins in $holder.
sub await_switch
{
	my ($holder, $mover, $table, $call) = @_;
	$holder->do("BEGIN; SELECT FROM $table LIMIT 0");
	$mover->do($call, { pg_async => PG_ASYNC });
	my $waits = "SELECT pg_backend_pid() = ANY (pg_blocking_pids($mover->{pg_pid}))";
	eventually(sub { $mover->pg_ready || $holder->selectrow_array($waits) }, $ENV{HTABLE_VALGRIND} ? 900 : ());
	die "$call has ended early: ", result_of($mover), "\n" if $mover->pg_ready;
	return;
}

# Waits for an asynchronous statement, and returns 'done', or its SQLSTATE and message.
sub result_of
{
	my ($db) = @_;
	return eval { $db->pg_result; 1 } ? 'done' : $db->state . ' ' . $db->errstr;
}

# Leaves a verified move unfinished.
sub stop_before_switch
{
	my ($holder, $mover, @call) = @_;
	await_switch($holder, $mover, @call);
	$holder->do("SELECT pg_cancel_backend($mover->{pg_pid})");
	result_of($mover) =~ /^57014/ or die "the move was not canceled\n";
	return $holder->do('COMMIT');
}

sub differences
{
	my ($db, $one, $other) = @_;
	return scalar $db->selectrow_array("SELECT count(*) FROM ((TABLE $one EXCEPT ALL TABLE $other)"
		. " UNION ALL (TABLE $other EXCEPT ALL TABLE $one)) AS d");
}

# Returns the number of copies, logs and triggers of moves.
sub leftovers
{
	my ($db) = @_;
	return scalar $db->selectrow_array(q{SELECT (SELECT count(*) FROM pg_trigger WHERE tgname ~ '^htable_move_')}
		. q{ + count(*) FROM pg_class WHERE relnamespace = 'pg_catalog'::regnamespace AND oid >= 16384});
}

# Returns the number of HBase tables whose names begin like this, after which `drops` drops them.
sub hbase_tables
{
	my ($db, $prefix, $drops) = @_;
	my $action = $drops ? q{htable_drop_table('hbase', table_name, disable => true)} : 1;
	return scalar $db->selectrow_array("SELECT count($action) FROM htable_list_tables('hbase')"
		. " WHERE starts_with(table_name, '$prefix')");
}

# Returns a standby of an HTableNode that has streamed all its WAL.
sub streaming_standby
{
	my ($primary) = @_;
	my $standby = $primary->sibling("pg_basebackup -D data -R --no-sync --checkpoint=fast -h $primary->{home}");
	$standby->start;
	$primary->run('CREATE TABLE streamed (); DROP TABLE streamed');
	my $lsn = $primary->value('SELECT pg_current_wal_lsn()');
	eventually(sub { $primary->value("SELECT bool_and(flush_lsn >= '$lsn') FROM pg_stat_replication") })
		or die "the standby does not stream\n";
	return $standby;
}

1;
