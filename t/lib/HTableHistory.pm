# HTableHistory - finds anomalies in the recorded history of concurrent transactions.
#
#	@anomalies = anomalies(\@transactions, %options)	each is { kind, key, text }
#
# The check is that each row is linearizable.  All changes of a transaction to one row take effect at one instant of its
# COMMIT, at which the row has the values that its statements relied on.  Each read shows the row as it is at one
# instant of the statement.  The order between rows is not checked.  The search tries every order that the recorded
# times allow (G. Lowe's just-in-time linearization), so an anomaly is never a matter of timing.  Rows are absent at
# first.
#
# A transaction is a hash:
#
#	who			the name of its client
#	outcome		committed, aborted or unknown
#	rows		if the outcome is unknown, that of each key: written, not written or unknown
#	from, to	when its COMMIT, or its only statement, was sent and answered (ms)
#	database	if it reads by snapshots ("mvcc"), the database whose COMMITs they hide until these end
#	cut			true if a call to HBase was lost between these times
#	statements	each with text, from, to, and optionally:
#		values		the unique values that it tried to write
#		failed		true if it ended with an error and did nothing
#		undone		the time at which it was rolled back to a savepoint
#		reads		each { key } with one of: row (the columns seen, or undef if there is no row),
#					exists (true), outside (a group that the row is not in)
#		steps		each { key, do }, where "do" is insert, update, upsert, delete or lock, and optionally:
#			row			the inserted row
#			set			columns that get these values
#			chain		columns that get this value, "<", and their old value up to its "<"
#			add			columns that grow by these amounts
#			group		the first letter that column g had
#			needs		values that the row had before
#			shows		values that the row had afterwards
#			moved		true if it is half of a key change
#			unsure		true if the statement may have left this row alone
#
# With the option "atomic" the rows of a transaction must also be written all or none.
package HTableHistory;

use strict;
use warnings;

use Exporter 'import';
use List::Util qw(any first max min);

our @EXPORT_OK = qw(anomalies @COLUMNS);

# The columns of a row, besides its key.  Only c may be NULL in a completely written row.
our @COLUMNS = qw(id g a b c n);

# Number of earlier changes that the report of an anomaly shows, besides the changes that overlap it in time.
use constant EARLIER_CHANGES_SHOWN => 3;

# ---- what a step does to a row, which is a hash, or undef if it is absent ----

sub _has
{
	my ($row, $values) = @_;
	for my $column (keys %{ $values // {} })
	{
		return 0 if ($row->{$column} // '') ne ($values->{$column} // '');
	}
	return 1;
}

sub _in_group { return $_[0] && index($_[0]{g} // '', $_[1]) == 0 }

sub _updated
{
	my ($row, $step) = @_;
	my %new = (%$row, %{ $step->{set} // {} });
	$new{$_} = "$step->{chain}{$_}<" . ($row->{$_} // '') =~ s/<.*//r for keys %{ $step->{chain} // {} };
	$new{$_} += $step->{add}{$_} for keys %{ $step->{add} // {} };
	return \%new;
}

# Applies a transaction's steps (inserts, updates, deletes) to a row.  Returns the new row as a list of one, or an empty
# list if the row does not meet a step's precondition.
sub _after
{
	my ($row, $steps) = @_;
	for my $step (@$steps)
	{
		my $do = $step->{do};
		return if $row ? $do eq 'insert' : $do ne 'insert' && $do ne 'upsert';
		return if $step->{group} && !_in_group($row, $step->{group}) || $row && !_has($row, $step->{needs});
		$row = !$row ? $step->{row} : $do eq 'delete' ? undef : _updated($row, $step);
		return if $row && !_has($row, $step->{shows});
	}
	return ($row);
}

# Returns whether a change may have been reported as written without taking effect.  After a lost RPC, COMMIT reads the
# row, and counts it as written if it has the intended values.  These are unique, unless the change only removed the row
# or cells, which another client may have done too.  That loses no change, except in a key change, whose copy would undo
# a DELETE.
sub _is_needless
{
	my ($row, $change) = @_;
	my @steps = @{ $change->{steps} };
	return 0 if !$change->{transaction}{cut} || any { $_->{moved} } @steps;
	return !$row if $steps[-1]{do} eq 'delete';
	return $row && $change->{writes}
		&& !any { $_->{row} || $_->{chain} || $_->{add} || !_is_null($row, $_->{set} // {}) } @steps;
}

sub _is_null { return _has($_[0], $_[1]) && !any { defined } values %{ $_[1] } }

sub _can_read
{
	my ($row, $read) = @_;
	return !_in_group($row, $read->{outside}) if $read->{outside};
	return $row if $read->{exists};
	return $read->{row} ? $row && _has($row, $read->{row}) : !$row;
}

sub _show_row
{
	my ($row) = @_;
	return $row ? '(' . join(' ', map { "$_=" . ($row->{$_} // 'NULL') } grep { exists $row->{$_} } @COLUMNS) . ')'
		: 'no row';
}

sub _show_read
{
	my ($read) = @_;
	return $read->{outside} ? "no row in group $read->{outside}" : $read->{exists} ? 'a row' : _show_row($read->{row});
}

# ---- operations: a read of one row, or all that a transaction does to one row ----

sub _fate
{
	my ($transaction, $key) = @_;
	return $transaction->{rows}{$key} // 'not written' if $transaction->{outcome} eq 'unknown';
	return $transaction->{outcome} eq 'committed' ? 'written' : 'not written';
}

sub _steps_on { return grep { $_->{key} eq $_[1] } @{ $_[0]{steps} // [] } }

sub _changes
{
	my ($transaction) = @_;
	my %changes;
	for my $statement (grep { !$_->{undone} } @{ $transaction->{statements} })
	{
		for my $step (@{ $statement->{steps} // [] })
		{
			my $change = $changes{ $step->{key} } //= { %$transaction{qw(from to)}, key => $step->{key},
				transaction => $transaction, fate => _fate($transaction, $step->{key}), began => $statement->{from} };
			push @{ $change->{steps} }, $step;
			$change->{writes} ||= $step->{do} ne 'lock';
			$change->{optional} ||= $step->{unsure} || $change->{fate} eq 'unknown';
		}
	}
	for my $change (values %changes)
	{
		# COMMIT may have nothing to do for a row that the transaction both made and deleted.
		my $is_transient = $change->{steps}[0]{row} && $change->{steps}[-1]{do} eq 'delete';
		$change->{from} = $change->{began} if $is_transient;

		# After a failed COMMIT, a change that needed no write to HBase may or may not count as applied.
		$change->{optional} ||= ($is_transient || !$change->{writes}) && $transaction->{outcome} ne 'committed';
	}
	return @changes{ sort keys %changes };
}

# Returns a transaction's reads.  If it has changed a row before reading it, the read lists those changes in "own".
sub _reads
{
	my ($transaction) = @_;
	my (@reads, @earlier);
	for my $statement (@{ $transaction->{statements} })
	{
		@earlier = grep { !$_->{undone} || $_->{undone} > $statement->{from} } @earlier;
		for my $read (@{ $statement->{reads} // [] })
		{
			my @own = grep { $_->{do} ne 'lock' } map { _steps_on($_, $read->{key}) } @earlier;
			push @reads, { %$statement{qw(from to)}, key => $read->{key}, read => $read, transaction => $transaction,
				statement => $statement, @own ? (own => \@own) : () };
		}
		push @earlier, $statement;
	}
	return @reads;
}

# A COMMIT may send a row before it ends.  An outsider then sees the row, while a later snapshot in the writer's
# database still does not.  Only such a read may take effect earlier: at the beginning of that COMMIT.
sub _as_of_snapshot
{
	my ($read, $changes, $operations) = @_;
	my $database = $read->{transaction}{database} // return $read;
	my $is_inside = sub { ($_[0]{transaction}{database} // '') eq $database };
	my $from = $read->{from};
	for my $hidden (grep { $_->{writes} && $_->{from} < $read->{from} && $read->{from} < $_->{to} } @$changes)
	{
		$from = min($from, $hidden->{from}) if $is_inside->($hidden)
			&& any { !$is_inside->($_) && $hidden->{from} < $_->{to} && $_->{from} < $read->{to} } @$operations;
	}
	return { %$read, from => $from };
}

# ---- the search ----
#
# A state is one possibility at a point in time: the row, and in the bit mask "done" the running operations that have
# taken effect already.

sub _name { return join "\t", $_[0]{done}, $_[0]{row} ? map { $_ // '' } @{ $_[0]{row} }{@COLUMNS} : () }

# Returns the states that a row can have when the operation $ending ends.  Concurrent changes are applied only where
# they may have to precede $ending.  A read is applied as soon as it matches the row, which rules out no order.
sub _states_after
{
	my ($ending, $running, @states) = @_;
	my @reads = grep { $_->{read} } @$running;
	my @changes = grep { !$_->{read} } @$running;
	my (%tried, %after);
	while (my $state = pop @states)
	{
		my ($row, $done) = @$state{qw(row done)};
		$done |= $_->{bit} for grep { !($done & $_->{bit}) && _can_read($row, $_->{read}) } @reads;
		if ($done & $ending->{bit} || $ending->{optional})
		{
			my $next = { row => $row, done => $done & ~$ending->{bit} };
			$after{ _name($next) } = $next;
		}
		next if $done & $ending->{bit} || $tried{ _name({ row => $row, done => $done }) }++;
		for my $change (grep { !($done & $_->{bit}) } @changes)
		{
			push @states, map { +{ row => $_, done => $done | $change->{bit} } } _after($row, $change->{steps}),
				_is_needless($row, $change) ? $row : ();
		}
	}
	return values %after;
}

# Returns the first operation on a row that no order explains, and the possible values of the row at that time.
sub _first_impossible
{
	my (@operations) = @_;
	my @events = sort { $a->[0] <=> $b->[0] || $a->[1] <=> $b->[1] }
		map { ([ $_->{from}, 0, $_ ], [ $_->{to}, 1, $_ ]) } @operations;
	my @states = ({ row => undef, done => 0 });
	my @free = map { 1 << $_ } 0 .. 62;
	my @running;
	for my $event (@events)
	{
		my (undef, $ends, $operation) = @$event;
		if (!$ends)
		{
			$operation->{bit} = pop @free // die "too many operations overlap\n";
			push @running, $operation;
			next;
		}
		my @after = _states_after($operation, \@running, @states) or return ($operation, map { $_->{row} } @states);
		@states = @after;
		@running = grep { $_ != $operation } @running;
		push @free, $operation->{bit};
	}
	return;
}

# ---- naming and explaining an anomaly ----

# Returns the rows, or parts of rows, that an operation saw.
sub _seen
{
	my ($operation) = @_;
	return $operation->{read}{row} // () if $operation->{read};
	return grep { defined } map { @$_{qw(needs shows)} } @{ $operation->{steps} };
}

sub _wrote_nothing
{
	my ($transaction) = @_;
	return $transaction->{outcome} ne 'committed'
		&& !any { $_ ne 'not written' } values %{ $transaction->{rows} // {} };
}

# Returns the transactions that tried and failed to write a value that the operation saw.
sub _aborted_writers
{
	my ($operation, $writers) = @_;
	my @aborted;
	for my $value (map { split /</ } grep { defined } map { values %$_ } _seen($operation))
	{
		my ($transaction, $statement) = @{ $writers->{$value} // next };
		my $is_own = $transaction == $operation->{transaction};
		my $is_undone = $statement->{undone} && (!$is_own || $statement->{undone} <= $operation->{from});
		push @aborted, $transaction if $statement->{failed} || $is_undone || !$is_own && _wrote_nothing($transaction);
	}
	return @aborted;
}

sub _is_half
{
	my ($row) = @_;
	return any { $_ ne 'c' && !defined $row->{$_} } keys %$row;
}

# Returns whether a read fails to show the values that its own transaction has given to the row.
sub _misses_own_change
{
	my ($operation) = @_;
	my ($read, %given) = $operation->{read};
	for my $step (@{ $operation->{own} })
	{
		%given = $step->{do} eq 'delete' ? () : (%given, %{ $step->{ $step->{do} eq 'insert' ? 'row' : 'set' } // {} });
		delete @given{ map { keys %{ $_ // {} } } @$step{qw(chain add)} };
	}
	return exists $read->{row} && $operation->{own}[-1]{row} if !$read->{row};
	return any { defined $given{$_} && $given{$_} ne ($read->{row}{$_} // '') } keys %{ $read->{row} };
}

sub _kind
{
	my ($operation, $changes, @rows) = @_;
	return 'half row' if any { _is_half($_) } _seen($operation);
	return 'duplicate key' if $operation->{steps} && $operation->{steps}[0]{do} eq 'insert' && any { defined } @rows;

	# A duplicate key means that a row is seen, or moved again, under a key that it has been moved away from.
	my %ids = map { $_->{id} ? ($_->{id} => 1) : () } _seen($operation);
	delete @ids{ map { $_->{id} // () } grep { defined } @rows };
	my @moves = grep { $_->{moved} && $_->{do} eq 'delete' } map { @{ $_->{steps} } }
		grep { $_ != $operation && $_->{fate} eq 'written' && $_->{from} <= $operation->{to} } @$changes;
	return (any { $ids{ $_->{needs}{id} // '' } } @moves) ? 'duplicate key' : 'lost change';
}

# Returns a text that shows a row as a statement saw it.
sub _show_seen
{
	my ($statement, $key) = @_;
	my ($read) = grep { $_->{key} eq $key } @{ $statement->{reads} // [] };
	return '=> ' . _show_read($read) if $read;
	my @rows = grep { defined && %$_ }
		map { $_->{moved} && $_->{row} || $_->{shows} || $_->{needs} } _steps_on($statement, $key);
	return @rows ? '=> ' . _show_row($rows[-1]) : ();
}

sub _anomaly
{
	my ($kind, $operation, $headline, @others) = @_;
	my ($key, %shown) = $operation->{key};
	my @transactions = sort { $a->{to} <=> $b->{to} } grep { !$shown{$_}++ } @others, $operation->{transaction};
	my $origin = min map { $_->{statements}[0]{from} } @transactions;
	my $line = sub { sprintf '  %8.1f ..%8.1f  %s', (map { $_ - $origin } @{ shift() }{qw(from to)}), "@_" };
	my @lines = "$kind at key $key: $operation->{transaction}{who} $headline";
	for my $transaction (@transactions)
	{
		# Statements that do not concern the row are left out, unless they are the source of an aborted value.
		my @statements =
			grep { _steps_on($_, $key) || $_ == ($operation->{statement} // 0) || $kind =~ /^aborted/ && $_->{values} }
				@{ $transaction->{statements} };
		push @lines, "  $transaction->{who}" . ($transaction->{note} ? " ($transaction->{note})" : ''),
			(map { $line->($_, $_->{text}, _show_seen($_, $key), $_->{undone} ? '[rolled back]' : ()) } @statements);
		push @lines, $line->($transaction, $transaction->{outcome},
			$transaction->{rows} ? '- this row: ' . _fate($transaction, $key) : (),
			$transaction->{cut} ? '[a call was lost meanwhile]' : ())
			if any { _steps_on($_, $key) || $_->{failed} } @statements;
	}
	return { kind => $kind, key => $key, text => join "\n", @lines, '' };
}

# Describes an impossible operation, with the changes that overlap it in time and the last ones before it.
sub _explain
{
	my ($operation, $changes, $writers, @rows) = @_;
	my @aborted = _aborted_writers($operation, $writers);
	my @near = sort { $a->{to} <=> $b->{to} } grep { $_->{writes} && $_->{from} <= $operation->{to} } @$changes;
	my @earlier = grep { $_->{fate} ne 'not written' && $_->{to} < $operation->{from} } @near;
	my $since = @earlier ? $earlier[ max(0, @earlier - EARLIER_CHANGES_SHOWN) ]{to} : $operation->{from};
	@near = grep { $_->{to} >= $since && ($_->{fate} ne 'not written' || $_->{transaction}{outcome} eq 'unknown') }
		@near;

	my %rows = map { _show_row($_) => 1 } @rows;
	my @possible = sort keys %rows;
	splice @possible, EARLIER_CHANGES_SHOWN, @possible, '...' if @possible > EARLIER_CHANGES_SHOWN;
	my $what = $operation->{read} ? 'saw ' . _show_read($operation->{read}) : 'committed a change that does not fit';
	return _anomaly(@aborted ? 'aborted change seen' : _kind($operation, $changes, @rows), $operation,
		"$what; there was " . join(' or ', @possible), @aborted ? @aborted : map { $_->{transaction} } @near);
}

# ---- all checks ----

sub _own_read_anomaly
{
	my ($operation, $writers) = @_;
	my @aborted = _aborted_writers($operation, $writers);
	return if !@aborted && !_misses_own_change($operation);
	return _anomaly(@aborted ? 'aborted change seen' : 'lost change', $operation,
		'saw ' . _show_read($operation->{read}) . ' after its own change', @aborted);
}

sub _atomicity_anomaly
{
	my (@changes) = @_;
	@changes = grep { $_->{writes} && !$_->{optional} } @changes;
	my $missing = first { $_->{fate} eq 'not written' } @changes;
	return if !$missing || !any { $_->{fate} eq 'written' } @changes;
	return _anomaly('half transaction', $missing, 'wrote other rows of the region, but not this one');
}

# Returns a history's anomalies.  The search in a row ends at its first, since later ones may be consequences.
sub anomalies
{
	my ($transactions, %options) = @_;
	my (%writers, %changes, %reads, @found);
	for my $transaction (@$transactions)
	{
		for my $statement (@{ $transaction->{statements} })
		{
			$writers{$_} = [ $transaction, $statement ] for @{ $statement->{values} // [] };
		}
	}
	for my $transaction (@$transactions)
	{
		my @changes = _changes($transaction);
		push @{ $changes{ $_->{key} } }, $_ for @changes;
		push @found, _atomicity_anomaly(@changes) if $options{atomic};
		for my $read (_reads($transaction))
		{
			if   ($read->{own}) { push @found, _own_read_anomaly($read, \%writers) }
			else                { push @{ $reads{ $read->{key} } }, $read }
		}
	}
	my @first;
	for my $key (sort keys %{ { %changes, %reads } })
	{
		my $changes = $changes{$key} // [];
		my @reads = @{ $reads{$key} // [] };
		my @written = grep { $_->{fate} ne 'not written' } @$changes;
		my $all = [ @reads, @written ];
		my ($operation, @rows) = _first_impossible((map { _as_of_snapshot($_, \@written, $all) } @reads), @written)
			or next;
		push @first, [ $operation->{to}, _explain($operation, $changes, \%writers, @rows) ];
	}
	return (map { $_->[1] } sort { $a->[0] <=> $b->[0] } @first), @found;
}

1;
