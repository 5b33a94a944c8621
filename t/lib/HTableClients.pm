# HTableClients - clients that run random transactions and record them for HTableHistory.
#
#	run_sql($db, $maker, \@forms, $count, $mode)		runs $count transactions in an SQL session
#	run_java($ask, $maker, \@forms, $skew, $goes_on)	runs operations of the Java client (tools/java/Rows.java)
#
# Both clients return the transactions that they ran.  $maker is an HTableStatements, which generates the statements.
# Each statement has its kind in the field "form".  A statement or transaction that failed has its SQLSTATE in the field
# "error".
package HTableClients;

use strict;
use warnings;

use Exporter 'import';
use HTableHistory qw(@COLUMNS);
use HTableStatements qw(pick weighted);
use HTableTest qw(escape now_ms release_is_before);
use Time::HiRes ();

our @EXPORT_OK = qw(run_sql run_java java_forms);

my @SWITCHES = qw(increment overwrite blind_upsert deferred_unique_check insert_buffer early_lock single_row_commit);

# Pauses let other clients change a row between a statement and its COMMIT.
use constant LONGEST_PAUSE_MS => 12;

sub _pause { return Time::HiRes::sleep(rand() * LONGEST_PAUSE_MS / 1000) }

# ---- SQL: single statements ----

# Runs SQL.  Returns its record for the history, and its result: row count, returned rows and last notice.
sub _execute
{
	my ($self, $sql, $data) = @_;
	my (%result, %record);
	local $SIG{__WARN__} = sub { $result{notice} = $_[0] };
	my $handle = $self->{db}->prepare($sql);
	%record = (text => $sql, from => now_ms());
	$result{count} = $handle->execute;
	if (defined $data && defined $result{count})
	{
		$handle = $self->{db};
		$record{text} .= " -- $data";
		$handle->pg_putcopydata("$data\n");
		$result{count} = $handle->pg_putcopyend || undef;
	}
	$record{to} = now_ms();
	if (!defined $result{count})
	{
		@record{qw(error message)} = ($handle->state, $handle->errstr);
		$record{text} .= " -- $record{error}";
	}
	elsif (!defined $data && $handle->{NUM_OF_FIELDS})
	{
		$result{rows} = $handle->fetchall_arrayref({});
	}
	return (\%record, \%result);
}

sub _must
{
	my ($self, $sql) = @_;
	my ($record, $result) = $self->_execute($sql);
	die "$sql: $record->{message}\n" if $record->{error};
	return ($record, $result);
}

# Returns the keys that a statement has found or changed, each with the other columns returned.
sub _found
{
	my ($statement, $result) = @_;

	# Older versions of DBD::Pg do not count the rows of a MERGE, which always changes one here.
	return $result->{count} > 0 || $statement->{form} =~ /merge/ ? ($statement->{key} => {}) : () if !$result->{rows};
	my %found = map { delete $_->{k} => $_ } @{ $result->{rows} };
	die "a key came twice from $statement->{sql}\n" if keys %found != @{ $result->{rows} };
	return %found;
}

sub _possible_keys
{
	my ($self, $statement) = @_;
	return $statement->{key} // @{ $statement->{keys} // $self->{maker}{keys} };
}

# Records what a statement that succeeded has read and changed.
sub _interpret
{
	my ($self, $statement, $record, %found) = @_;
	my @missed = grep { !$found{$_} } $self->_possible_keys($statement);
	$record->{reads} = [ $statement->{reads} ? (map { +{ key => $_, row => $found{$_} } } sort keys %found) : (),
		$statement->{missed} ? (map { $statement->{missed}->($_) } @missed) : () ];
	$record->{steps} = [ map { $statement->{steps}->($_, $found{$_}) } sort keys %found ] if $statement->{steps};
	$self->{maker}->learn($_) for @{ $record->{reads} };
	return;
}

# Runs a statement of the transaction, and returns its record and result.
sub _run
{
	my ($self, $statement, $suffix) = @_;
	my ($record, $result) = $self->_execute($statement->{sql} . ($suffix // ''), $statement->{data});
	@$record{qw(form values)} = @$statement{qw(form values)};
	push @{ $self->{transaction}{statements} }, $record;
	$record->{failed} = 1 if $record->{error} && $record->{error} ne '40003';
	$record->{reads} = [ { key => $statement->{key}, exists => 1 } ]
		if $statement->{duplicate} && ($record->{error} // '') eq '23505';
	$self->_interpret($statement, $record, _found($statement, $result)) if !$record->{error};
	return ($record, $result);
}

# Sets the transaction's outcome (committed, aborted or unknown) from the SQLSTATE of its COMMIT.  If it is unknown,
# also records each row's outcome from htable_last_commit().
sub _ended
{
	my ($self, $commit) = @_;
	my $transaction = $self->{transaction};
	@$transaction{qw(from to error message)} = @$commit{qw(from to error message)};
	$transaction->{outcome} = !$commit->{error} ? 'committed' : $commit->{error} eq '40003' ? 'unknown' : 'aborted';
	return if $transaction->{outcome} ne 'unknown';
	my $rows = $self->{db}->selectall_arrayref('SELECT * FROM htable_last_commit()') // die $self->{db}->errstr;
	$transaction->{rows} = { map { @$_[ 2, 3 ] } @$rows };
	return;
}

# ---- SQL: transactions ----

# Runs a statement in autocommit.  The rows of RETURNING are lost if COMMIT fails, so a key change reports its row by a
# notice, and the keys of other statements come from htable_last_commit().
sub _without_begin
{
	my ($self, $statement) = @_;
	my $moves = $statement->{target};
	my ($record, $result) = $self->_run($statement, $moves ? " RETURNING '$statement->{key}' AS k, tell(t)" : '');
	$self->_ended($record);
	my $rows = $self->{transaction}{rows};
	if ($moves && ($rows || $record->{steps} && @{ $record->{steps} }))
	{
		my %row;
		(undef, @row{@COLUMNS}) = map { length ? $_ : undef } split /,/, ($result->{notice} =~ /\((.*)\)/)[0], -1;
		$record->{steps} = [ $statement->{steps}->($statement->{key}, \%row) ];
	}
	elsif ($rows)
	{
		$record->{steps} = [ map { $statement->{steps}->($_, {}) } sort keys %$rows ];
		$_->{unsure} = $statement->{locks_more} for @{ $record->{steps} };
	}
	return;
}

# Runs a statement in mode "through".  If it fails, it has written nothing, unless it warns of that or fails with 40003.
# It does not report which rows it wrote, but the row of a conflict is not among them.
sub _write_through
{
	my ($self, $statement) = @_;
	my ($record, $result) = $self->_run($statement);
	my $transaction = $self->{transaction};
	@$transaction{qw(from to error message)} = @$record{qw(from to error message)};
	$transaction->{outcome} = $record->{error} ? 'aborted' : 'committed';
	return if !$record->{error} || $record->{error} ne '40003' && ($result->{notice} // '') !~ /has written to HBase/;

	my @keys = grep { $record->{error} eq '40003' || index($record->{message}, $_) < 0 }
		$self->_possible_keys($statement);
	@$record{qw(failed steps)} = (0, [ map { $statement->{steps}->($_, {}) } @keys ]);
	@$transaction{qw(outcome rows)} = ('unknown', { map { $_ => 'unknown' } @keys });
	return;
}

# Runs a statement and its follow-up statements in a transaction block; returns whether all succeeded.
sub _in_block
{
	my ($self, $statement) = @_;
	my ($record, $result) = $self->_run($statement);
	return 0 if $record->{error};
	return 1 if $result->{count} == 0;
	if ($statement->{target})
	{
		# A plain SELECT shows the moved row without adding a condition to the transaction's COMMIT.
		$record->{steps} = [];
		my ($read, $moved) = $self->_run($self->{maker}->read_key($statement->{target}));
		return 0 if $read->{error};
		my $row = $moved->{rows}[0] // die "the row is gone after $statement->{sql}\n";
		$record->{steps} = [ $statement->{steps}->($statement->{key}, $row) ];
	}
	elsif ($statement->{form} eq 'for_update')
	{
		_pause();
		my ($update) = $self->_run($self->{maker}->write_back($statement->{key}, $result->{rows}[0]));
		return !$update->{error};
	}
	return 1;
}

sub _under_savepoint
{
	my ($self, $statement) = @_;
	my $statements = $self->{transaction}{statements};
	push @$statements, ($self->_must('SAVEPOINT s'))[0];
	my $first = @$statements;
	my $keeps = $self->_in_block($statement) && rand() < 0.5;
	my ($end) = $self->_must($keeps ? 'RELEASE s' : 'ROLLBACK TO s');
	$_->{undone} = $end->{to} for $keeps ? () : @$statements[ $first .. $#$statements ];
	push @$statements, $end;
	return 1;
}

sub _with_begin
{
	my ($self, $form, $forms) = @_;
	push @{ $self->{transaction}{statements} }, ($self->_must('BEGIN'))[0];
	my $good = 1;
	for my $next ($form, map { pick(@$forms) } 1 .. pick(0, 0, 0, 1, 1, 2, 3))
	{
		my $statement = $self->{maker}->statement($next);
		$good = rand() < 0.15 ? $self->_under_savepoint($statement) : $self->_in_block($statement) or last;
		_pause() if rand() < 0.6;
	}
	my $commits = $good && rand() < 0.9;
	my $error = $good ? undef : $self->{transaction}{statements}[-1]{error};
	my ($end) = $commits ? $self->_execute('COMMIT') : $self->_must('ROLLBACK');
	push @{ $self->{transaction}{statements} }, $end;
	$self->_ended($end);
	@{ $self->{transaction} }{qw(outcome error)} = ('aborted', $error) if !$commits;
	return;
}

# Turns each htable_fdw.enable_* switch on or off at random, and returns a text that lists those that are off.
sub _switch
{
	my ($self, $mode) = @_;
	my $share_off = pick(0, 0.25, 0.5);
	my %off = map { $_ => rand() < $share_off } @SWITCHES;
	$off{blind_upsert} = 0 if $mode eq 'through';    # Mode "through" has only blind upserts.
	$self->_must(join '; ', map { "SET htable_fdw.enable_$_ = " . ($off{$_} ? 'off' : 'on') } @SWITCHES);
	return join ', ', map { "$_ off" } grep { $off{$_} } @SWITCHES;
}

sub run_sql
{
	my ($db, $maker, $forms, $count, $mode) = @_;
	my $self = bless { db => $db, maker => $maker }, __PACKAGE__;
	local @$db{qw(RaiseError PrintWarn)} = (0, 1);
	$self->_must("SET htable_fdw.write_mode = '$mode'");
	my @forms = weighted(@$forms);
	my (@transactions, $note);
	my $begin = sub {
		push @transactions, $self->{transaction} = { who => "session $maker->{name}", note => $note, statements => [] };
	};
	for my $number (0 .. $count - 1)
	{
		$note = $self->_switch($mode) if $number % 5 == 0;
		my $form = pick(@forms);

		# Read all rows first: these kinds of statements seldom match a row unless the session knows its current values.
		if ($form =~ /^move_|^delete_predicate|^update_if/ || rand() < 0.1)
		{
			$begin->();
			$self->{transaction}{is_extra} = 1;
			$self->_without_begin($maker->read_all);
		}
		$begin->();
		if    ($mode eq 'through')                     { $self->_write_through($maker->statement($form)) }
		elsif ($form eq 'for_update' || rand() < 0.55) { $self->_with_begin($form, \@forms) }
		else                                           { $self->_without_begin($maker->statement($form)) }
	}
	return @transactions;
}

# ---- the Java client ----

# Returns the Java client's forms.  Its delete has a filter as condition, which needs HBase 2.3 or later.
sub java_forms { return qw(java_update java_insert), release_is_before('2.3') ? () : 'java_delete' }

# Column n is in the encoding "binary", and all others are text.
sub _to_java { return escape($_[0] eq 'n' ? pack 'q>', $_[1] : $_[1]) }

sub _unescape { return $_[0] =~ s/\\x(..)/chr hex $1/ger }

sub _from_java
{
	my ($answer) = @_;
	my %cells = map { _unescape($_) } split /\t/, $answer, -1;
	$cells{n} = unpack 'q>', $cells{n} if defined $cells{n};
	return %cells ? { map { $_ => $cells{$_} } @COLUMNS } : undef;
}

# Returns a command for the Java client that changes the row if it is still as it was read, followed by the change as
# HTableHistory records it.  A column without a cell is left alone, since a delete marker in the future may hide a cell
# with the region server's time.
sub _java_change
{
	my ($maker, $form, $row, $skew) = @_;
	if ($form eq 'java_insert')
	{
		# The Java client stamps the new row by the region server's clock or by PostgreSQL's, at random.
		my $new = { %{ $maker->row }, c => undef };
		my @cells = map { $_ => _to_java($_, $new->{$_}) } grep { $_ ne 'c' } @COLUMNS;
		return ([ 'insert', pick(0, $skew), @cells, _ => 'x' ], do => 'insert', row => $new);
	}
	return ([ 'delete', id => $row->{id} ], do => 'delete', needs => { id => $row->{id} }) if $form eq 'java_delete';
	my $column = pick(grep { defined $row->{$_} } qw(g a b c n)) // return;
	my $old = $row->{$column};

	# The factor keeps the Java client's values of n distinct from an SQL session's.  After a lost response, a session
	# could otherwise mistake Java's write for its own.
	my $new = $column eq 'n' ? $old + $maker->amount * 1_000_000 : $maker->value($column);
	return ([ 'swap', $column, map { _to_java($column, $_) } $old, $new ],
		do => 'update', needs => { $column => $old }, set => { $column => $new });
}

# Sends one command to the Java client, and returns the answer and a transaction of this one statement.
sub _java_call
{
	my ($ask, $key, $command, @arguments) = @_;
	my $from = now_ms();
	my $answer = $ask->($command, $key, @arguments);
	my %times = (from => $from, to => now_ms());
	my $text = join ' ', $command, $key, map { /^\0/ ? unpack('q>', $_) : $_ } map { _unescape($_) } @arguments;
	return ($answer, { who => 'Java', outcome => 'committed', %times, statements => [ { %times, text => $text } ] });
}

sub run_java
{
	my ($ask, $maker, $forms, $skew, $goes_on) = @_;
	my %allowed = map { $_ => 1 } @$forms;
	my @transactions;
	while ($goes_on->())
	{
		_pause();
		my $key = pick(@{ $maker->{keys} });
		my ($answer, $get) = _java_call($ask, $key, 'get');
		my $row = _from_java($answer);
		$get->{statements}[0]{reads} = [ { key => $key, row => $row } ];
		push @transactions, $get;

		# No condition detects a row that is inserted and deleted between COMMIT's lookup and its write, so Java deletes
		# no row that it has inserted itself.
		my $form = !$row ? 'java_insert' : rand() < 0.2 && ($row->{id} // 'J') !~ /J/ ? 'java_delete' : 'java_update';
		next if !$allowed{$form} || rand() < ($row ? 0.4 : 0.8);
		my ($command, %step) = _java_change($maker, $form, $row, $skew) or next;
		($answer, my $change) = _java_call($ask, $key, @$command);
		@{ $change->{statements}[0] }{qw(form values steps)} = ($form, $maker->take_values, [ { %step, key => $key } ]);
		$change->{outcome} = { written => 'committed', refused => 'aborted', unknown => 'unknown' }->{$answer}
			// die "Java says: $answer\n";
		$change->{rows} = { $key => 'unknown' } if $answer eq 'unknown';
		push @transactions, $change;
	}
	return @transactions;
}

1;
