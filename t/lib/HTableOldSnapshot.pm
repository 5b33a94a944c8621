# HTableOldSnapshot - compares a table that has mvcc with its twin in an old snapshot.
#
#	$old = HTableOldSnapshot->new($connect, $local, $foreign, \%seen)
#								the two sessions write the twins, and lend their paths
#	$old->renew					takes a new snapshot; both twins must have the same committed rows
#	$old->compare($sql, \@log)	runs a statement in the snapshot, undoes it, and dies if the outcomes differ
#	$old->end					releases the snapshot; compare() then does nothing
#	$old->{settings}			SQL that precedes each statement on the foreign table
#
# No lock outlasts a statement, so the writers can run DDL.  VACUUM runs between the statements.
package HTableOldSnapshot;

use strict;
use warnings;

use HTableUtils qw(outcome);
use List::Util qw(tail);

use constant VACUUM_EVERY => 5;

sub new
{
	my ($class, $connect, $local, $foreign, $seen) = @_;
	return bless { connect => $connect, writers => [ $local, $foreign ], seen => $seen, settings => '' }, $class;
}

sub _session_like
{
	my ($self, $writer) = @_;
	my $db = $self->{connect}->();
	$db->do('SET client_min_messages = error; SET jit = off');
	$db->do('SELECT set_config($1, $2, false)', undef, $_, $writer->selectrow_array("SHOW $_"))
		for qw(search_path timezone);
	return $db;
}

sub renew
{
	my ($self) = @_;
	$self->end;
	$self->{readers} //= [ map { $self->_session_like($_) } @{ $self->{writers} }[ 0, 1, 0 ] ];
	$_->do('BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1; SAVEPOINT s') for @{ $self->{readers} }[ 0, 1 ];
	return $self->{is_open} = 1;
}

sub end
{
	my ($self) = @_;
	$_->do('ROLLBACK') for $self->{is_open} ? @{ $self->{readers} }[ 0, 1 ] : ();
	return $self->{is_open} = 0;
}

# Which of several errors comes first depends on the order of the rows and of the checks.
sub _agree
{
	my ($expected, $found) = @_;
	return $found eq $expected || ("$expected $found" =~ /^(?:SQLSTATE (?:40001|23\d+) ?){2}$/);
}

sub compare
{
	my ($self, $sql, $log) = @_;
	return if !$self->{is_open};
	my ($local, $foreign, $current) = @{ $self->{readers} };
	$current->do('VACUUM public.htable_undo') if ++$self->{statements} % VACUUM_EVERY == 0;
	$foreign->do($self->{settings}) if $self->{settings};
	my ($expected, $found) = map { outcome($_, $sql) } $local, $foreign;
	my $error = $foreign->errstr // '';
	$_->do('ROLLBACK TO s') for $local, $foreign;
	return $self->{seen}{'outdated snapshots'} += $self->renew if $error =~ /concurrent change of its columns/;
	push @$log, "in an old snapshot: $sql";
	die join("\n", tail(10, @$log), "local: $expected", "foreign: $found", $error), "\n"
		if !_agree($expected, $found);
	$self->{seen}{'old 40001'}++ if $found =~ /^SQLSTATE 40001/;
	$self->{seen}{'old rows'}++ if $sql =~ /^(?:SELECT|TABLE)(?!.* FOR )/s && $found ne outcome($current, $sql);
	return;
}

1;
