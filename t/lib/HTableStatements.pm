# HTableStatements - random statements of every form on a few rows, and what each means for HTableHistory.
#
#	$maker = HTableStatements->new(table => ..., keys => [...], name => ..., number => ...)
#	$maker->statement($form)	one of sql_forms($mode)
#
# A statement is a hash:
#
#	sql			its text; if it returns rows, their first column is k
#	data		the input of a COPY
#	values		the unique values that it writes
#	key			the only key that it can find, if it names one
#	keys		the keys that it can change, if it names several
#	steps		code that returns the steps for a changed key; it also gets the other columns returned, if any
#	missed		code that returns the read implied by a key that the statement has not found or changed
#	reads		true if the rows that it returns are reads
#	duplicate	true if 23505 means that the row of its key exists
#	locks_more	true if it may lock rows that it does not change
#	target		the new key, if it is a key change
#
# RETURNING makes a statement rely on the columns returned and rules out some shortcuts, so only
# some statements have it.
package HTableStatements;

use strict;
use warnings;

use Exporter 'import';
use HTableHistory qw(@COLUMNS);
use HTableUtils qw(pick);
use List::Util qw(pairkeys);

our @EXPORT_OK = qw(sql_forms pick weighted);

my $ALL = join ', ', @COLUMNS;

# The forms of statements: each name with its weight in random choices, and the code that makes the statement.
my @FORMS = (
	read_key => [ 4, sub { $_[0]->read_key(pick(@{ $_[0]{keys} })) } ],
	read_predicate => [ 2, \&_read_predicate ],
	read_all => [ 3, \&read_all ],
	update_given => [ 5, sub { $_[0]->_update_key($_[0]->_given) } ],
	update_computed => [ 4, sub { $_[0]->_update_key($_[0]->_computed) } ],
	update_counter => [ 4, sub { $_[0]->_update_key($_[0]->_counter) } ],
	update_null => [ 2, sub { $_[0]->_update_key('c = NULL', set => { c => undef }) } ],
	update_predicate => [ 3, \&_update_predicate ],
	for_update => [ 4, \&_for_update ],
	locked_in => [ 2, sub { $_[0]->_update_locked('UPDATE %1$s t SET %2$s WHERE t.k IN (%3$s) AND %4$s') } ],
	locked_from => [ 2,
		sub { $_[0]->_update_locked('UPDATE %1$s t SET %2$s FROM (%3$s) s WHERE t.k = s.k AND %4$s') } ],
	locked_with => [ 2,
		sub { $_[0]->_update_locked('WITH s AS (%3$s) UPDATE %1$s t SET %2$s FROM s WHERE t.k = s.k AND %4$s') } ],
	upsert_overwrite => [ 3, \&_upsert_overwrite ],
	upsert_computed => [ 3, \&_upsert_computed ],
	upsert_nothing => [ 2, sub { $_[0]->_insert(' ON CONFLICT (k) DO NOTHING') } ],
	merge => [ 3, \&_merge ],
	move_key => [ 3, sub { $_[0]->_move(0) } ],
	move_predicate => [ 4, sub { $_[0]->_move(1) } ],
	delete_key => [ 5, sub { $_[0]->_delete_key } ],
	delete_predicate => [ 5, \&_delete_predicate ],
	insert => [ 4, sub { $_[0]->_insert('') } ],
	insert_rows => [ 2, sub { $_[0]->_insert_rows('') } ],
	insert_held => [ 2, sub {
		$_[0]->_insert_rows(" WHERE (SELECT count(*) FROM $_[0]{table} t WHERE " . $_[0]->_range . ') >= 0');
	} ],
	copy => [ 2, \&_copy ],
	update_if => [ 3, \&_update_if ],
	update_held => [ 2, \&_update_held ],
	blind_upsert => [ 2, sub { $_[0]->_upsert_overwrite(1) } ],
	blind_merge => [ 2, sub { $_[0]->_merge(1) } ],
	blind_insert => [ 2, \&_insert_in_upsert_mode ],
);
my %FORMS = @FORMS;

# The forms that each write mode does not run.  Mode "through" refuses row locks, key changes, and upserts that read.
# The forms that mode "transaction" leaves out take the same path at COMMIT as others.
my %LEFT_OUT = (
	through => qr/^(?:for_update|locked_|move_|merge|upsert_overwrite|upsert_computed)/,
	transaction => qr/^(?:blind_|insert_|copy|update_if|update_held)/,
);

sub sql_forms
{
	my ($mode) = @_;
	my $left_out = $LEFT_OUT{$mode} // die "there is no write mode $mode\n";
	return grep { !/$left_out/ } pairkeys @FORMS;
}

# Returns each form as many times as its weight says.
sub weighted { return map { ($_) x $FORMS{$_}[0] } @_ }

# Returns a statement maker.  The field "keys" must be sorted.  "name" and "number", which is below 10, make its values
# distinct from those of other makers.  With "without_nulls", new rows have a value in every column.
sub new
{
	my ($class, %fields) = @_;
	return bless { %fields, count => 0, known => {}, values => [] }, $class;
}

sub statement
{
	my ($self, $form) = @_;
	return { %{ $FORMS{$form}[1]->($self) }, form => $form, values => $self->take_values };
}

# ---- values ----

sub value
{
	my ($self, $column) = @_;
	push @{ $self->{values} }, ($column eq 'g' ? pick(qw(x y)) : '') . $self->{name} . ++$self->{count};
	return $self->{values}[-1];
}

sub amount { return ++$_[0]{count} * 10 + $_[0]{number} }

sub row
{
	my ($self) = @_;
	return { (map { $_ => $self->value($_) } qw(id g a b)),
		c => $self->{without_nulls} || rand() < 0.5 ? $self->value('c') : undef, n => $self->amount };
}

# Returns the values that were made since the last call.
sub take_values { return [ splice @{ $_[0]{values} } ] }

sub _literals
{
	my ($key, $row) = @_;
	return join ', ', "'$key'",
		map { !defined $row->{$_} ? 'NULL' : $_ eq 'n' ? "$row->{$_}::bigint" : "'$row->{$_}'" } @COLUMNS;
}

# ---- keys: they are chosen by the last reads, so that a statement likely finds its row present or absent ----

sub learn
{
	my ($self, $read) = @_;
	$self->{known}{ $read->{key} } = $read->{row} && $read->{row}{id} if exists $read->{row};
	return;
}

sub _key
{
	my ($self, $exists, $except) = @_;
	my @keys = grep { $_ ne ($except // '') } @{ $self->{keys} };
	my @likely = grep { !$self->{known}{$_} == !$exists } @keys;
	return pick(@likely && rand() < 0.85 ? @likely : @keys);
}

# Returns a predicate for this round's keys; the HBase table also has the rows of earlier rounds.
sub _range { return "t.k BETWEEN '$_[0]{keys}[0]' AND '$_[0]{keys}[-1]'" }

sub _group
{
	my ($self) = @_;
	my $group = pick(qw(x y));
	return ($group, $self->_range . " AND g LIKE '$group%'");
}

sub _absent { return { key => $_[0], row => undef } }

# ---- SELECT ----

sub read_key
{
	my ($self, $key) = @_;
	return { sql => "SELECT k, $ALL FROM $self->{table} WHERE k = '$key'", form => 'read_key', key => $key,
		reads => 1, missed => \&_absent };
}

sub read_all
{
	my ($self) = @_;
	return { sql => "SELECT k, $ALL FROM $self->{table} t WHERE " . $self->_range, form => 'read_all',
		reads => 1, missed => \&_absent };
}

sub _read_predicate
{
	my ($self) = @_;
	my ($group, $where) = $self->_group;
	return { sql => "SELECT k, $ALL FROM $self->{table} t WHERE $where", reads => 1,
		missed => sub { +{ key => $_[0], outside => $group } } };
}

sub _for_update
{
	my ($self) = @_;
	my ($key, $columns) = ($self->_key(1), pick('a', 'b', $ALL));
	return { sql => "SELECT k, $columns FROM $self->{table} WHERE k = '$key' FOR " . pick('UPDATE', 'NO KEY UPDATE'),
		key => $key, reads => 1, missed => \&_absent,
		steps => sub { +{ key => $_[0], do => 'lock', needs => $_[1] } } };
}

# Returns the UPDATE that writes back what the client has computed from a row that it has locked.
sub write_back
{
	my ($self, $key, $row) = @_;
	my $column = pick(grep { exists $row->{$_} } qw(a b));
	my $value = $self->value($column) . '<' . ($row->{$column} // '') =~ s/<.*//r;
	return { sql => "UPDATE $self->{table} SET $column = '$value' WHERE k = '$key'", key => $key, form => 'for_update',
		values => $self->take_values, missed => \&_absent,
		steps => sub { +{ key => $key, do => 'update', set => { $column => $value } } } };
}

# ---- UPDATE: an assignment is its text, followed by the fields of its step ----

sub _given
{
	my ($self) = @_;
	my %set = map { $_ => $self->value($_) } @{ pick(['a'], ['b'], ['c'], ['g'], [qw(a b)]) };
	return (join(', ', map { "$_ = '$set{$_}'" } sort keys %set), set => \%set);
}

sub _computed
{
	my ($self) = @_;
	my $column = pick(qw(a b));
	my $value = $self->value($column);
	return ("$column = '$value<' || split_part(t.$column, '<', 1)", chain => { $column => $value });
}

sub _counter
{
	my ($self) = @_;
	my $amount = $self->amount;
	return ("n = t.n + $amount", add => { n => $amount });
}

# Picks the columns for RETURNING at random: none, those that the change %step modifies, or all.
sub _returned
{
	my (%step) = @_;
	my @changed = sort map { keys %{ $_ // {} } } @step{qw(set chain add)};
	return @{ pick([], [], \@changed, \@COLUMNS) };
}

sub _returning { return ' RETURNING ' . join ', ', map { "t.$_" } 'k', @_ }

# Returns a statement that names its key, and so needs no RETURNING to tell which row it has changed.
sub _by_key
{
	my ($sql, $key, $returned, %step) = @_;
	my $field = $step{do} eq 'delete' ? 'needs' : 'shows';
	return { sql => $sql . (@$returned ? _returning(@$returned) : ''), key => $key, missed => \&_absent,
		steps => sub { +{ %step, key => $key, $field => $_[1] } } };
}

sub _by_predicate
{
	my ($sql, $returned, %step) = @_;
	my $field = $step{do} eq 'delete' ? 'needs' : 'shows';
	return { sql => $sql . _returning(@$returned),
		steps => sub { +{ %step, key => $_[0], $field => { %{ $step{$field} // {} }, %{ $_[1] // {} } } } },
		$step{group} ? (missed => sub { +{ key => $_[0], outside => $step{group} } }) : () };
}

sub _update_key
{
	my ($self, $assignment, %step) = @_;
	my $key = $self->_key(1);
	return _by_key("UPDATE $self->{table} t SET $assignment WHERE k = '$key'", $key, [ _returned(%step) ],
		%step, do => 'update');
}

sub _update_predicate
{
	my ($self) = @_;
	my ($assignment, %step) = pick(\&_given, \&_computed, \&_counter)->($self);
	my ($group, $where) = $self->_group;
	return _by_predicate("UPDATE $self->{table} t SET $assignment WHERE $where", [ _returned(%step) ],
		%step, do => 'update', group => $group);
}

sub _update_if
{
	my ($self) = @_;
	my ($assignment, %step) = $self->_given;
	my $key = $self->_key(1);
	my $id = $self->{known}{$key} // 'none';
	my $sql = "UPDATE $self->{table} t SET $assignment WHERE k = '$key' AND id = '$id'";
	return { %{ _by_key($sql, $key, [], %step, do => 'update', needs => { id => $id }) }, missed => undef };
}

# Returns an UPDATE that also reads its table, and so writes only when it ends.  The sub-select's reads are not checked.
sub _update_held
{
	my ($self) = @_;
	my ($assignment, %step) = pick(\&_computed, \&_counter)->($self);
	my ($range, undef, $where) = ($self->_range, $self->_group);
	return _by_predicate("UPDATE $self->{table} t SET $assignment WHERE $range AND k IN"
		. " (SELECT k FROM $self->{table} t WHERE $where)",
		[ _returned(%step) ], %step, do => 'update');
}

sub _update_locked
{
	my ($self, $format) = @_;
	my ($assignment, %step) = pick(\&_computed, \&_counter)->($self);
	my ($group, $where) = $self->_group;
	my $sql = sprintf $format, $self->{table}, $assignment,
		"SELECT k FROM $self->{table} t WHERE $where ORDER BY k FOR UPDATE", $self->_range;
	return { %{ _by_predicate($sql, [ _returned(%step) ], %step, do => 'update', group => $group) }, locks_more => 1 };
}

# Returns an UPDATE that changes a row key.  The caller passes the whole moved row to the statement's "steps" callback.
# RETURNING cannot show the old key, so with $by_predicate the WHERE clause fixes that key too, through reverse(), which
# the planner cannot turn into a key lookup.
sub _move
{
	my ($self, $by_predicate) = @_;
	my $key = $self->_key(1);
	my $target = $self->_key(0, $key);
	my $id = $self->{known}{$key} // 'none';
	my $where = $by_predicate ? $self->_range . " AND id = '$id' AND reverse(k) = reverse('$key')" : "k = '$key'";
	my @found = $by_predicate ? { key => $key, do => 'lock', needs => { id => $id } } : ();
	return { sql => "UPDATE $self->{table} t SET k = '$target' WHERE $where", key => $key, target => $target,
		$by_predicate ? () : (missed => \&_absent),
		steps => sub {
			 (@found, { key => $key, do => 'delete', needs => $_[1], moved => 1 },
				{ key => $target, do => 'insert', row => $_[1], moved => 1 });
		} };
}

# ---- DELETE ----

sub _delete_key
{
	my ($self) = @_;
	my $key = $self->_key(1);
	return _by_key("DELETE FROM $self->{table} t WHERE k = '$key'", $key, pick([], [], \@COLUMNS), do => 'delete');
}

sub _delete_predicate
{
	my ($self) = @_;
	my ($group, $where) = $self->_group;
	my $id = $self->{known}{ $self->_key(1) };
	my %step = $id && rand() < 0.6 ? (needs => { id => $id }) : (group => $group);
	$where = $self->_range . " AND id = '$id'" if $step{needs};
	return _by_predicate("DELETE FROM $self->{table} t WHERE $where", pick([], [], \@COLUMNS), %step, do => 'delete');
}

# ---- INSERT, upserts and MERGE ----

sub _insert_into { return "INSERT INTO $_[0]{table} AS t VALUES (" . _literals($_[1], $_[2]) . ')' }

sub _insert
{
	my ($self, $clause) = @_;
	my ($key, $row) = ($self->_key(0), $self->row);
	return { %{ _by_key($self->_insert_into($key, $row) . $clause, $key, [], do => 'insert', row => $row) },
		missed => sub { +{ key => $key, exists => 1 } }, duplicate => !$clause };
}

sub _insert_rows
{
	my ($self, $where) = @_;
	my $first = $self->_key(0);
	my @keys = ($first, $self->_key(0, $first));
	my %rows = map { $_ => $self->row } @keys;
	my $values = join ', ', map { '(' . _literals($_, $rows{$_}) . ')' } @keys;
	return { sql => "INSERT INTO $self->{table} SELECT * FROM (VALUES $values) v$where"
		. pick('', ' ON CONFLICT DO NOTHING') . ' RETURNING k',
		keys => \@keys, missed => sub { +{ key => $_[0], exists => 1 } },
		steps => sub { +{ key => $_[0], do => 'insert', row => $rows{ $_[0] } } } };
}

sub _copy
{
	my ($self) = @_;
	my ($key, $row) = ($self->_key(0), $self->row);
	return { %{ _by_key("COPY $self->{table} FROM STDIN (FORMAT csv)", $key, [], do => 'insert', row => $row) },
		data => join(',', $key, map { $_ // '' } @$row{@COLUMNS}), duplicate => 1 };
}

# Returns an upsert statement.  An upsert always changes its row, so the test dies if it reports no changed row.
sub _upsert
{
	my ($sql, $key, $returned, %step) = @_;
	return { %{ _by_key($sql, $key, $returned, %step, do => 'upsert') },
		missed => sub { die "no row was changed by $sql\n" } };
}

sub _insert_in_upsert_mode
{
	my ($self) = @_;
	my ($key, $row) = (pick(@{ $self->{keys} }), $self->row);
	return _upsert("INSERT INTO $self->{table}_upsert VALUES (" . _literals($key, $row) . ')', $key,
		[], row => $row, set => $row);
}

sub _upsert_overwrite
{
	my ($self, $is_blind) = @_;
	my ($key, $row) = (pick(@{ $self->{keys} }), $self->row);
	my @columns = $is_blind ? @COLUMNS : @{ pick(\@COLUMNS, \@COLUMNS, [qw(a c)]) };
	return _upsert($self->_insert_into($key, $row) . ' ON CONFLICT (k) DO UPDATE SET '
		. join(', ', map { "$_ = EXCLUDED.$_" } @columns),
		$key, [], row => $row, set => { %$row{@columns} });
}

# Returns an assignment that computes from the old row and the proposed one.
sub _combined
{
	my ($source, $row) = @_;
	return ("n = t.n + $source.n", add => { n => $row->{n} }) if rand() < 0.5;
	return ("a = $source.a || '<' || split_part(t.a, '<', 1)", chain => { a => $row->{a} });
}

sub _upsert_computed
{
	my ($self) = @_;
	my ($key, $row) = (pick(@{ $self->{keys} }), $self->row);
	my ($assignment, %step) = _combined('EXCLUDED', $row);
	return _upsert($self->_insert_into($key, $row) . " ON CONFLICT (k) DO UPDATE SET $assignment", $key,
		[ _returned(%step) ], %step, row => $row);
}

sub _merge
{
	my ($self, $is_blind) = @_;
	my ($key, $row) = (pick(@{ $self->{keys} }), $self->row);
	my ($assignment, %step) = $is_blind || rand() < 0.3 ? (join(', ', map { "$_ = s.$_" } @COLUMNS), set => $row)
		: _combined('s', $row);
	return _upsert("MERGE INTO $self->{table}_parent t USING (VALUES (" . _literals($key, $row)
		. ")) s (k, $ALL) ON t.k = s.k WHEN MATCHED THEN UPDATE SET $assignment WHEN NOT MATCHED THEN INSERT VALUES ("
		. join(', ', map { "s.$_" } 'k', @COLUMNS) . ')',
		$key, [], %step, row => $row);
}

1;
