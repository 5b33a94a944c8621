# HTablePhoenixLoad - SQL sessions and Apache Phoenix change the same rows of indexed tables at random.
#
#	$load = HTablePhoenixLoad->new($t, $schema, $server)	creates the tables in Phoenix, and imports them
#	$load->round($name, $count, $event)		runs at least $count transactions, and more until the code $event
#											has returned; then compares all readers and runs IndexTool
#	$load->create_index($table, $name, $layout), drop_index($table, $name), split_table($name, $key)
#	$load->finish(@sqlstates)				checks what has happened; these errors are expected besides conflicts
#
# The table ATOMIC has MultiRowMutationEndpoint, and BARE begins without an index.  Readers would also agree on
# a row that was lost.  So each session has some rows of its own, which must equal those of a local table.
package HTablePhoenixLoad;

use strict;
use warnings;

use Fcntl qw(:flock);
use File::Temp ();
use HTablePhoenix qw(pick);
use HTableTest qw(escape explain_text sqlstate_of);
use IO::Select;
use POSIX ();
use Storable ();
use Test::More;

use constant {
	SESSIONS => 4,
	KEYS => 16,              # Number of shared row keys; each session also has this many private ones.
	VALUES => 6,             # Distinct values of a column; few, so that index entries are often deleted and rewritten.
	OWN_SHARE => 0.3,
	NULL_SHARE => 0.25,
	ROLLBACK_SHARE => 0.05,
	PAUSE_S => 0.02,         # Pause between Phoenix's changes, and between transactions that only await the event.
	BALLAST_ROWS => 3000,    # Number of unchanging rows, which make the planner prefer an index.
	FIRST_BALLAST_KEY => 1000,
};

# Table option that keeps a day of old cell versions.  Phoenix's IndexTool compares these too, and without the option a
# flush drops different versions from the table and from its index.
my $HISTORY = '"phoenix.max.lookback.age.seconds"=86400';
my %TABLES = (PLAIN => '', ATOMIC => ', COLUMN_ENCODED_BYTES=0', BARE => '');
my @COLUMNS = qw(s n u m d);

# Kinds of indexes.  "shows" lists the columns that Phoenix can answer from the index, the leading one first.
my %LAYOUTS = (
	covered => { columns => '(S) INCLUDE (N, B.U)', shows => 's, n, u' },
	composite => { columns => '(N DESC, B.U)', shows => 'n, u' },
	uncovered => { columns => '(B.M)', shows => 'm, s, d', kind => 'UNCOVERED' },
	salted => { columns => '(B.U) INCLUDE (C.D) SALT_BUCKETS=2,', shows => 'u, d' },
);

sub _literal { my ($column, $n) = @_; return $column =~ /[su]/ ? "'a$n'" : $n }
sub _value { return rand() < NULL_SHARE ? 'NULL' : _literal($_[0], int rand VALUES) }
sub _row { return '(' . join(', ', $_[0], map { _value($_) } @COLUMNS) . ')' }

# Statement generators.  Each gets two keys and a column, and returns statements in which "@" is the table.
my %FORMS = (
	insert => sub { 'INSERT INTO @ VALUES ' . _row($_[0]) },
	insert_missing => sub { 'INSERT INTO @ VALUES ' . _row($_[0]) . ', ' . _row($_[1]) . ' ON CONFLICT DO NOTHING' },
	insert_key => sub { "INSERT INTO @ (k) VALUES ($_[0]) ON CONFLICT DO NOTHING" },
	blind_upsert => sub {
		'INSERT INTO @ VALUES ' . _row($_[0]) . ' ON CONFLICT (k) DO UPDATE SET '
			. join ', ', map { "$_ = excluded.$_" } @COLUMNS;
	},
	upsert => sub {
		'INSERT INTO @ AS t VALUES ' . _row($_[0]) . ' ON CONFLICT (k) DO UPDATE SET n = t.n + 1, u = excluded.u';
	},
	update => sub { "UPDATE @ SET $_[2] = " . _value($_[2]) . " WHERE k IN ($_[0], $_[1])" },
	empty_family => sub { "UPDATE @ SET u = NULL, m = NULL, s = u WHERE k = $_[0]" },
	counter => sub { "UPDATE @ SET n = n + 1 WHERE k = $_[0]" },
	change_key => sub { "UPDATE @ SET k = $_[1] WHERE k = $_[0]" },
	delete => sub { "DELETE FROM @ WHERE k IN ($_[0], $_[1])" },
	replace => sub { ("DELETE FROM @ WHERE k = $_[0]", 'INSERT INTO @ VALUES ' . _row($_[0])) },
	update_by_value => sub {
		sprintf 'UPDATE @ SET %s = %s WHERE %1$s = %s AND k / %d = %d', $_[2], _value($_[2]),
			_literal($_[2], int rand VALUES), KEYS, $_[0] / KEYS;
	},
);
my $WHOLE_ROWS = qr/^(?:insert|blind_upsert|delete|replace)/;
my %MODES = (transaction => [ sort keys %FORMS ], through => [ grep { !/^(?:upsert|change_key)$/ } sort keys %FORMS ]);

# ---- tables and indexes ----

sub new
{
	my ($class, $t, $schema, $server) = @_;
	my $self = bless { t => $t, db => $t->connect, schema => $schema, seed => $ENV{HTABLE_TEST_SEED} // 1,
		locks => File::Temp->newdir,
		map { $_ => HTablePhoenix->new('phoenix.index.population.wait.time=0') } qw(phoenix rival) }, $class;
	my ($db, $phoenix) = @$self{qw(db phoenix)};
	$phoenix->run("CREATE SCHEMA IF NOT EXISTS $schema") if $ENV{HTABLE_PHOENIX_NAMESPACES};
	for my $table (sort keys %TABLES)
	{
		$phoenix->run("DROP TABLE IF EXISTS $schema.$table");
		$phoenix->run("CREATE TABLE $schema.$table (K INTEGER PRIMARY KEY, S VARCHAR, N BIGINT, B.U VARCHAR,"
			. " B.M INTEGER, C.D SMALLINT) $HISTORY$TABLES{$table}");
	}
	$t->htool("load\t" . $self->hbase_name('ATOMIC')
		. "\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint");
	$db->do("IMPORT FOREIGN SCHEMA $schema FROM SERVER $HTableTest::SERVER INTO public OPTIONS (case 'lower')");
	$db->do("CREATE SCHEMA writer; IMPORT FOREIGN SCHEMA $schema"
		. " FROM SERVER $server INTO writer OPTIONS (case 'lower')");
	for my $table (sort keys %TABLES)
	{
		$self->create_index($table, uc "${table}_$_", $_) for $table eq 'BARE' ? () : qw(covered uncovered);
		$db->do("INSERT INTO $table SELECT k, 'z' || k, k, 'z' || k, k, k"
			. " FROM generate_series(@{[FIRST_BALLAST_KEY]}, @{[FIRST_BALLAST_KEY + BALLAST_ROWS - 1]}) AS k");
		$db->do("ANALYZE $table, writer.$table");
	}
	$self->{rival}->run('SELECT 1');
	return $self;
}

sub phoenix { return $_[0]{phoenix} }
sub hbase_name { return join $ENV{HTABLE_PHOENIX_NAMESPACES} ? ':' : '.', $_[0]{schema}, $_[1] }

# Phoenix's own write can miss an index that is created while it is under way (PHOENIX-4092), so a file lock keeps the
# two apart.  Returns a handle that holds the table's lock, or nothing if it was not acquired.
sub _lock
{
	my ($self, $table, $mode) = @_;
	open my $file, '>', "$self->{locks}/$table" or die "$self->{locks}/$table: $!\n";
	return flock($file, $mode) ? $file : ();
}

sub create_index
{
	my ($self, $table, $name, $layout_name) = @_;
	my $layout = $self->{indexes}{$table}{$name} = $LAYOUTS{$layout_name};
	my $lock = $self->_lock($table, LOCK_EX);
	return $self->{phoenix}->run('CREATE ' . ($layout->{kind} // '')
		. " INDEX $name ON $self->{schema}.$table $layout->{columns} $HISTORY");
}

sub drop_index
{
	my ($self, $table, $name) = @_;
	delete $self->{indexes}{$table}{$name};
	return $self->{phoenix}->run("DROP INDEX $name ON $self->{schema}.$table");
}

# Splits an HBase table at $key, by default in the middle of the shared rows.
sub split_table
{
	my ($self, $name, $key) = @_;
	return $self->{t}->htool(join "\t", 'split', $self->hbase_name($name), escape($key // pack 'N', 2**31 + KEYS / 2));
}

# ---- the writers ----

# Returns rows as sorted lines, with NULL as Phoenix's client shows it.
sub _lines { return [ sort map { join ' ', map { $_ // '~' } @$_ } @{ $_[0] } ] }

# Runs one random transaction on the keys from $first on, and counts its events in %$seen.
sub _transaction
{
	my ($db, $mode, $forms, $first, $seen) = @_;
	my $table = pick(sort keys %TABLES);
	my $own_rows = "SELECT * FROM writer.$table WHERE k >= $first AND k < $first + " . KEYS;
	my @forms = map { pick(@$forms) } 0 .. ($mode eq 'through' ? 0 : rand 3);
	my $end = $mode eq 'transaction' && rand() < ROLLBACK_SHARE ? 'ROLLBACK' : 'COMMIT';
	my (@done, @effective);
	$db->do("DELETE FROM twin; INSERT INTO twin $own_rows") if $first;
	my $state = sqlstate_of($db, sub {
		$db->do('BEGIN');
		for my $form (@forms)
		{
			my $n = int rand KEYS;
			for my $sql ($FORMS{$form}->($first + $n, $first + ($n + 1 + int rand KEYS - 1) % KEYS, pick(@COLUMNS)))
			{
				push @done, $sql =~ s/@/writer.$table/r;
				push @effective, "$mode $form" if $db->do($done[-1]) > 0;
				$db->do($sql =~ s/@/twin/r) if $first;
			}
		}
		$db->do($end);
	});
	my $story = join '; ', "mode $mode", @done, $state ? $db->errstr : $end;
	$db->do('ROLLBACK') if $state;
	$seen->{counts}{$_}++ for 'transactions', $state || $end, $state || $end ne 'COMMIT' ? () : @effective;
	$seen->{errors}{$state} //= $story
		if $state && $story !~ /The index was created while the statement was incrementing/;
	return if !$first || $state eq '40003' || ($state && $mode eq 'through');

	my ($got, $expected) = map { join ', ', @{ _lines($db->selectall_arrayref($_)) } } $own_rows, 'TABLE twin';
	push @{ $seen->{wrong} }, "$story\n     got $got\nexpected $expected" if $got ne $expected;
	return;
}

sub _session
{
	my ($self, $number, $count, $event) = @_;
	my $db = $self->{t}->connect(PrintWarn => 1);
	my $mode = $number % 2 ? 'transaction' : 'through';
	my %seen;
	local $SIG{__WARN__} = sub { $seen{errors}{'01000'} //= $_[0] if $_[0] =~ /Phoenix/ };
	$db->do("SET htable_fdw.write_mode = '$mode'; SET deadlock_timeout = '20ms';"
		. " SET statement_timeout = '120s'");
	$db->do('CREATE TEMPORARY TABLE twin (LIKE plain, PRIMARY KEY (k))');
	my @forms = grep { !$self->{whole_rows} || /$WHOLE_ROWS/ } @{ $MODES{$mode} };
	_transaction($db, $mode, \@forms, rand() < OWN_SHARE ? $number * KEYS : 0, \%seen)
		while $count-- > 0 || !$event->can_read(PAUSE_S);
	$db->disconnect;
	return \%seen;
}

# Writes random rows through Phoenix until the sessions end.  Errors are only counted, since these writes may fail while
# an index is dropped.
sub _rival
{
	my ($self, $sessions) = @_;
	my %counts;
	until ($sessions->can_read(PAUSE_S))
	{
		my $name = pick(sort keys %TABLES);
		my $lock = $self->_lock($name, LOCK_EX | LOCK_NB) or next;
		my ($table, $key, $column) = ("$self->{schema}.$name", int rand KEYS, pick(@COLUMNS));
		my $error = $self->{rival}->refusal(pick("UPSERT INTO $table VALUES " . _row($key),
			"DELETE FROM $table WHERE k = $key",
			$self->{whole_rows} ? () : "UPSERT INTO $table (k, $column) VALUES ($key, " . _value($column) . ')'));
		$counts{ $error ? 'Phoenix fails with ' . substr($error, 0, 60) : 'Phoenix writes' }++;
	}
	return { counts => \%counts };
}

# Runs a method in a child process, which closes the handle $unwanted.  Returns a function that waits for the result.
sub _start
{
	my ($self, $unwanted, $method, @arguments) = @_;
	my $file = File::Temp::tempfile();
	my $seed = ($self->{seed} * 7919 + $self->{started}++) % 2**31;
	my $pid = fork // die "fork: $!\n";
	if (!$pid)
	{
		close $unwanted;
		srand $seed;
		eval { Storable::store_fd($self->$method(@arguments), $file) && close $file } or print {*STDERR} "# $@";
		POSIX::_exit($@ ? 1 : 0);
	}
	return sub {
		waitpid $pid, 0;
		die "a writer has failed\n" if $?;
		seek $file, 0, 0;
		return Storable::fd_retrieve($file);
	};
}

# Runs the SQL sessions, Phoenix's writer and the code $event concurrently.  EOF on one pipe tells the sessions that
# $event has ended; EOF on the other tells Phoenix's writer that the sessions have.
sub round
{
	my ($self, $name, $count, $event) = @_;
	pipe my $event_ended, my $event_runs or die "pipe: $!\n";
	pipe my $sessions_ended, my $sessions_run or die "pipe: $!\n";
	my @writers = map { $self->_start($event_runs, \&_session, $_, $count / SESSIONS, IO::Select->new($event_ended)) }
		1 .. SESSIONS;
	close $sessions_run;
	push @writers, $self->_start($event_runs, \&_rival, IO::Select->new($sessions_ended));
	if ($event)
	{
		sleep 1;    # Let the sessions cache the old definitions and regions first.
		$event->();
	}
	close $event_runs;
	my @wrong;
	for my $seen (map { $_->() } @writers)
	{
		$self->{counts}{$_} += $seen->{counts}{$_} for keys %{ $seen->{counts} };
		$self->{errors}{$_} //= "$name: $seen->{errors}{$_}" for keys %{ $seen->{errors} };
		push @wrong, @{ $seen->{wrong} // [] };
	}
	is(scalar @wrong, 0, "$name: rows with a single writer change as in a local table") or diag $wrong[0];
	$self->check($name, $_) for sort keys %TABLES;
	return;
}

# By default CREATE INDEX makes a second pass after five seconds, over only the cells that were written just before
# the first.  It takes these for whole rows, so a partial UPSERT of Phoenix's own leaves a false entry, too.
# Therefore only this round has that pass.  Its writers write whole rows, and it must come before the others.
sub round_with_second_pass
{
	my ($self, @round) = @_;
	local @$self{qw(whole_rows phoenix)} = (1, HTablePhoenix->new);
	$self->{phoenix}->run('SELECT 1');
	return $self->round(@round);
}

# ---- the checks ----

# Returns the rows on which four readers disagree: Phoenix with $hint and without indexes, and htable_fdw with and
# without indexes.
sub _disagreements
{
	my ($self, $table, $hint, $columns, $predicate) = @_;
	my %readers_of;
	for my $way ($hint, 'NO_INDEX')
	{
		my $rows = $self->{phoenix}->run("SELECT /*+ $way */ $columns FROM $self->{schema}.$table WHERE $predicate");
		$readers_of{$_} .= "[Phoenix $way]" for @{ _lines($rows) };
	}
	for my $way (qw(off on))
	{
		$self->{db}->do("SET htable_fdw.enable_index = $way");
		$readers_of{$_} .= "[index $way]"
			for @{ _lines($self->{db}->selectall_arrayref("SELECT $columns FROM $table WHERE $predicate")) };
	}
	return map { "$predicate: ($_) is seen by $readers_of{$_}" }
		grep { $readers_of{$_} ne "[Phoenix $hint][Phoenix NO_INDEX][index off][index on]" } sort keys %readers_of;
}

# Verifies a table's indexes, and compares all readers.  IndexTool runs first, because Phoenix's queries repair entries.
sub check
{
	my ($self, $name, $table) = @_;
	my ($phoenix, $schema, $indexes) = (@$self{qw(phoenix schema)}, $self->{indexes}{$table});
	for my $index (sort keys %$indexes)
	{
	SKIP:
		{
			skip "with Kerberos, IndexTool needs Hadoop's native library", 1 if $ENV{HTABLE_KEYTABS};
			my $counts = $phoenix->verify_index($schema, $table, $index);
			ok($counts->{valid} >= BALLAST_ROWS && !$counts->{invalid} && !$counts->{missing},
				"$name: IndexTool finds no invalid or missing entry in $index")
				or diag explain $counts;
		}
		my ($hint, $columns) = ("INDEX($schema.$table $index)", "k, $indexes->{$index}{shows}");
		my ($leading) = $indexes->{$index}{shows} =~ /^(\w+)/;
		my @predicates = ((map { "$leading = " . _literal($leading, $_) } 0 .. VALUES - 1), "$leading IS NULL",
			"$leading < " . _literal($leading, FIRST_BALLAST_KEY - 1));
		is(join("\n", map { $self->_disagreements($table, $hint, $columns, $_) } @predicates), '',
			"... and all readers agree, with and without it");
		my $plan = $phoenix->run("EXPLAIN SELECT /*+ $hint */ $columns FROM $schema.$table WHERE $predicates[0]");
		like("@{ _lines($plan) }", qr/OVER \S+$index\b/, '... Phoenix uses it');
		like(explain_text($self->{db}, "SELECT $columns FROM $table WHERE $predicates[0]"), qr/\b$index\b/i,
			'... and so does htable_fdw');
	}
	return is(join("\n", $self->_disagreements($table, 'NO_CACHE', '*', 'k >= 0')), '',
		"$name: Phoenix and htable_fdw show the same rows of $table");
}

sub finish
{
	my ($self, @sqlstates) = @_;
	my ($counts, $errors) = @$self{qw(counts errors)};
	note "seed $self->{seed}: ", join ', ', map { "$_: $counts->{$_}" } sort keys %$counts;
	delete @$errors{ qw(40001 40P01 23505), @sqlstates };
	is(join("\n", map { "$_ in $errors->{$_}" } sort keys %$errors), '',
		'transactions fail only with the expected SQLSTATEs');
	my @forms = map { my $mode = $_; map { "$mode $_" } @{ $MODES{$mode} } } sort keys %MODES;
	is(join(', ', grep { !$counts->{$_} } @forms, 'Phoenix writes'), '', 'each form of statement has taken effect');
	$self->{phoenix}->run("DROP TABLE $self->{schema}.$_") for sort keys %TABLES;
	$self->{$_}->finish for qw(phoenix rival);
	return $self->{db}->disconnect;
}

1;
