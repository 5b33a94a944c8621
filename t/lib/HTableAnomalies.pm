# HTableAnomalies - tests HTableHistory on small made-up histories: it must find each kind of anomaly, and none in a
# similar history that the transaction guarantees allow.
package HTableAnomalies;

use strict;
use warnings;

use Exporter 'import';
use HTableHistory qw(anomalies);
use Test::More;

our @EXPORT_OK = qw(test_checker);

sub _row
{
	my ($name, %changed) = @_;
	return { id => "id$name", g => "x$name", a => "a$name", b => "b$name", c => undef, n => 0, %changed };
}

# Returns a transaction of one statement.  $outcome is 'committed' or 'aborted', or for an unknown outcome a hash with
# the outcome of each key.
sub _write
{
	my ($from, $to, $outcome, @steps) = @_;
	my @values = grep { defined && /^[a-z]/ }
		map { values %{ $_ // {} } } map { $_->{moved} ? () : @$_{qw(row set chain)} } @steps;
	return { who => 'a writer', from => $from, to => $to,
		ref $outcome ? (outcome => 'unknown', rows => $outcome) : (outcome => $outcome),
		statements => [ { text => join(', ', map { $_->{do} } @steps), from => $from, to => $to, values => \@values,
			steps => [ map { +{ key => 'k', %$_ } } @steps ] } ] };
}

sub _commit { return _write($_[0], $_[1], 'committed', @_[ 2 .. $#_ ]) }

sub _read
{
	my ($from, $to, $row, $key) = @_;
	return { who => 'a reader', from => $from, to => $to, outcome => 'committed',
		statements => [ { text => 'select', from => $from, to => $to,
			reads => [ { key => $key // 'k', row => $row } ] } ] };
}

# Returns a transaction block that runs the statements of the transactions @parts, and then commits.
sub _block
{
	my ($from, $to, @parts) = @_;
	return { who => 'a block', from => $from, to => $to, outcome => 'committed',
		statements => [ map { @{ $_->{statements} } } @parts ] };
}

sub _undone
{
	my ($transaction) = @_;
	$_->{undone} = $_->{to} for @{ $transaction->{statements} };
	return $transaction;
}

sub _cut { return { %{ $_[0] }, cut => 1 } }
sub _inside { return { %{ $_[0] }, database => 'd' } }
sub _set { return { do => 'update', set => {@_} } }
sub _add { return { do => 'update', add => { n => $_[0] } } }
sub _insert { return { do => 'insert', row => _row($_[0]) } }

sub _move
{
	return ({ do => 'delete', needs => _row(1), moved => 1 },
		{ key => $_[0], do => 'insert', row => _row(1), moved => 1 });
}

# Returns the cases: the expected anomaly, if any, a name, and the transactions after the INSERT of row 1 at key k.
sub _cases
{
	my ($delete, $new) = ({ do => 'delete' }, _set(a => 'new'));
	my ($lost, $aborted, $half, $duplicate) = ('lost change', 'aborted change seen', 'half row', 'duplicate key');
	my $changed = _row(1, a => 'new');
	return (
		[ '', 'two additions', _commit(10, 20, _add(1)), _commit(11, 21, _add(2)), _read(30, 31, _row(1, n => 3)) ],
		[ $lost, 'one of two additions', _commit(10, 20, _add(1)), _commit(11, 21, _add(2)),
			_read(30, 31, _row(1, n => 2)) ],
		[ $lost, 'an addition made twice', _commit(10, 20, _add(1)), _read(30, 31, _row(1, n => 2)) ],
		[ $lost, 'two values computed from the same one',
			map { _commit(10, 20, { do => 'update', chain => { a => $_ }, shows => { a => "$_<a1" } }) } qw(p q) ],
		[ '', 'an old value during COMMIT', _commit(10, 20, $new), _read(19, 21, _row(1)) ],
		[ $lost, 'an old value after COMMIT', _commit(10, 20, $new), _read(21, 22, _row(1)) ],
		[ $lost, 'an old value after the new one', _commit(10, 20, $new), _read(11, 12, $changed),
			_read(13, 14, _row(1)) ],
		[ '', 'an old value in a snapshot after an outsider has seen the new one', _inside(_commit(10, 20, $new)),
			_read(11, 12, $changed), _inside(_read(13, 14, _row(1))) ],
		[ $lost, 'an old value in a snapshot after another has shown the new one', _inside(_commit(10, 20, $new)),
			_inside(_read(11, 12, $changed)), _inside(_read(13, 14, _row(1))) ],
		[ $lost, 'an old value in a snapshot after COMMIT', _inside(_commit(10, 20, $new)), _read(11, 12, $changed),
			_inside(_read(21, 22, _row(1))) ],
		[ $lost, 'a new value before COMMIT', _block(20, 21, _commit(10, 11, $new)), _read(12, 13, $changed) ],
		[ '', 'writes of different columns', _block(20, 21, _commit(10, 11, $new)), _commit(12, 13, _set(b => 'other')),
			_read(30, 31, _row(1, a => 'new', b => 'other')) ],
		[ $lost, 'a change of a locked row', _block(20, 21, _commit(10, 11, { do => 'lock', needs => { a => 'a1' } })),
			_commit(12, 13, $new) ],
		[ $lost, 'an UPDATE of a row that has left the predicate', _commit(10, 11, _set(g => 'y')),
			_commit(12, 13, { %$new, group => 'x' }) ],
		[ $lost, 'an INSERT under a delete marker', _commit(10, 11, $delete), _commit(12, 13, _insert(2)),
			_read(14, 15, undef) ],
		[ $lost, 'a row that survives its DELETE', _commit(10, 11, $delete), _read(12, 13, _row(1)) ],
		[ $lost, 'two DELETEs of one row', _commit(10, 20, $delete), _commit(11, 12, $delete) ],
		[ '', 'two DELETEs of one row, one of which has lost a call', _cut(_commit(10, 20, $delete)),
			_commit(11, 12, $delete) ],
		[ $lost, 'a key change that has lost a call and undoes a DELETE', _cut(_commit(10, 20, _move('l'))),
			_commit(8, 9, $delete) ],
		[ $lost, 'a key change that drops an UPDATE', _block(20, 21, _commit(10, 11, _move('l'))),
			_commit(12, 13, $new) ],
		[ '', 'a change seen by its transaction', _block(20, 21, _commit(10, 11, $new), _read(12, 13, $changed)) ],
		[ $lost, 'a change that its transaction misses',
			_block(20, 21, _commit(10, 11, $new), _read(12, 13, _row(1))) ],

		[ '', 'an aborted change that nobody sees', _write(10, 20, 'aborted', $new), _read(21, 22, _row(1)) ],
		[ $aborted, 'a value of an aborted transaction', _write(10, 20, 'aborted', $new), _read(11, 12, $changed) ],
		[ $aborted, 'a value that was rolled back to a savepoint', _block(20, 21, _undone(_commit(10, 11, $new))),
			_read(22, 23, $changed) ],
		[ $aborted, 'such a value in its own transaction',
			_block(20, 21, _commit(8, 9, _add(0)), _undone(_commit(10, 11, $new)), _read(12, 13, $changed)) ],
		[ $aborted, 'a row reported as not written', _write(10, 20, { k => 'not written' }, $new),
			_read(21, 22, $changed) ],
		[ $lost, 'a row reported as written', _write(10, 20, { k => 'written' }, $new), _read(21, 22, _row(1)) ],
		[ '', 'an unknown change that has happened', _write(10, 20, { k => 'unknown' }, $new),
			_read(21, 22, $changed) ],
		[ '', 'an unknown change that has not', _write(10, 20, { k => 'unknown' }, $new), _read(21, 22, _row(1)) ],
		[ $lost, 'an unknown change that comes and goes', _write(10, 20, { k => 'unknown' }, $new),
			_read(21, 22, $changed), _read(23, 24, _row(1)) ],

		[ $half, 'a cell that survives a DELETE', _commit(10, 20, $delete), _commit(11, 12, $new),
			_read(21, 22, { id => undef, g => undef, a => 'new', b => undef, c => undef, n => undef }) ],
		[ $lost, 'one of two columns of an UPDATE', _commit(10, 20, _set(a => 'new', b => 'other')),
			_read(11, 12, $changed) ],

		[ $duplicate, 'two INSERTs', _commit(10, 20, _insert(2)) ],
		[ '', 'two INSERTs and a DELETE that may be between them', _commit(10, 20, _insert(2)),
			_commit(19, 30, $delete) ],
		[ '', 'a row under both keys during COMMIT', _commit(10, 20, _move('l')), _read(11, 12, _row(1), 'l'),
			_read(13, 14, _row(1)) ],
		[ $duplicate, 'a row under both keys afterwards', _commit(10, 20, _move('l')), _read(21, 22, _row(1), 'l'),
			_read(23, 24, _row(1)) ],
		[ $duplicate, 'a row that moves to two keys', _commit(10, 20, _move('l')), _commit(11, 21, _move('m')) ],
	);
}

sub test_checker
{
	my $kinds = sub { join ', ', map { $_->{kind} } anomalies([ _commit(0, 1, _insert(1)), @{ shift() } ], @_) };
	for my $case (_cases())
	{
		my ($kind, $name, @history) = @$case;
		is($kinds->(\@history), $kind, "the checker finds " . ($kind || 'nothing') . " in $name");
	}
	my $partial = [ _write(10, 20, { k => 'not written', l => 'written' }, _move('l')), _read(21, 22, _row(1)),
		_read(21, 22, _row(1), 'l') ];
	is($kinds->($partial), '', 'the checker allows a transaction that is reported as written in part');
	is($kinds->($partial, atomic => 1), 'half transaction', '... but not in an atomic region');
	return;
}

1;
