# HTableRaces - the known races in which a statement of mode "through" succeeds without lasting effect.
#
#	allow_race($name, \@transactions)	changes a history so that HTableHistory accepts the race $name of @RACES
#
# The history check excuses a write for one of these races only if it overlaps in time with writes that can cause it.
#
# hidden INSERT: HBase's conditions cannot see delete markers.  If the row is inserted and deleted
# between the lookup and the write, that marker may hide the write.
#
# hidden UPDATE, before HBase 2.3: the condition cannot test the timestamp of a column that is set but
# not read.  A cell or marker that comes after the lookup may hide the write.  If the write is resent,
# it may also replace a later value that has the same timestamp.
package HTableRaces;

use strict;
use warnings;

use Exporter 'import';
use List::Util qw(any);

our @EXPORT_OK = qw(allow_race @RACES);

my %ALLOW = ('hidden INSERT' => \&_allow_hidden_insert, 'hidden UPDATE' => \&_allow_hidden_update);
our @RACES = sort keys %ALLOW;

# Each _allow_* function excuses one known race.  It gets a recorded write and the concurrent writes of the same row,
# may mark the write as unsure, and returns any further changes that the race can cause.
sub _allow_hidden_insert
{
	my ($transaction, $step, @others) = @_;
	$step->{unsure} = 1
		if $step->{do} eq 'insert' && (any { $_->{do} eq 'insert' } @others) && (any { $_->{do} eq 'delete' } @others);
	return;
}

sub _writes
{
	my ($step, $column) = @_;
	return any { $_ && exists $_->{$column} } @$step{qw(row set chain add)};
}

sub _allow_hidden_update
{
	my ($transaction, $step, @others) = @_;
	return if $step->{do} ne 'update' || !$step->{set};
	my @further;
	$_ = { %{ $_ // {} } } for @$step{qw(set shows)};    # Copied, since the steps of a statement share these hashes.
	for my $column (sort keys %{ $step->{set} })
	{
		next if $column eq 'g' && $step->{group} || !any { _writes($_, $column) } @others;
		delete $step->{shows}{$column};
		my $write = { key => $step->{key}, do => 'update', set => { $column => delete $step->{set}{$column} },
			unsure => 1 };
		push @further, ($write) x (1 + ($transaction->{lost_calls} // 0));
	}
	return @further;
}

sub allow_race
{
	my ($name, $transactions) = @_;
	my %writes;
	for my $transaction (grep { $_->{outcome} ne 'aborted' } @$transactions)
	{
		push @{ $writes{ $_->{key} } },
			{ %$transaction{qw(from to)}, transaction => $transaction, step => $_, original => {%$_} }
			for @{ $transaction->{statements}[0]{steps} // [] };
	}
	for my $write (grep { $_->{transaction}{who} ne 'Java' } map { @$_ } values %writes)
	{
		my ($transaction, $step) = @$write{qw(transaction step)};
		my @others = grep { $_ != $write && $_->{from} <= $write->{to} && $write->{from} <= $_->{to} }
			@{ $writes{ $step->{key} } };
		push @$transactions,
			{ %$transaction, statements => [ { %{ $transaction->{statements}[0] }{qw(text from to)}, steps => [$_] } ] }
			for $ALLOW{$name}->($transaction, $step, map { $_->{original} } @others);
	}
	return;
}

1;
