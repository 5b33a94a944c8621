# HTableUnsent - a private PostgreSQL server whose COMMITs of exclusive tables can be left unsent.
#
#	$u = HTableUnsent->new($t, %settings)	the node $u->{pg} with the tables "debit" and "credit" in database "app"
#	$u->declare($db)			declares the extension, the server "hbase" and both tables in another database
#	$u->refuse($on)				makes HBase refuse each write to "credit", in a way that COMMIT cannot foresee
#	$u->transfer($db)			commits a new row in each table, and returns the warnings
#	$u->stored					returns which tables have that row, as HBase's Java client reads them
#	$u->entries($database)		returns the number of incomplete commits
package HTableUnsent;

use strict;
use warnings;

use HTableNode;
use HTableTest qw(decide_backups messages_of);

use constant TIMESTAMP_LIMIT => 'hbase.hregion.keyvalue.timestamp.slop.millisecs';

# The server has no mirrors.
use constant SETTINGS => ('htable_fdw.mirror_database' => undef, 'htable_fdw.mirror_address' => undef);

sub new
{
	my ($class, $t, %settings) = @_;
	my $self = bless { t => $t, key => 100, hbase => { map { $_ => $t->table($_) } qw(debit credit) } }, $class;
	$self->{pg} = HTableNode->new('app', SETTINGS, %settings);
	$t->htool(map { "create\t$_\tcf" } values %{ $self->{hbase} });
	$self->declare($self->{pg}->db);
	return $self;
}

sub declare
{
	my ($self, $db) = @_;
	$db->do('CREATE EXTENSION IF NOT EXISTS htable_fdw');
	decide_backups($db);
	$self->{t}->make_server($db, 'hbase');
	$db->do(qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C", note text) SERVER hbase}
		. " OPTIONS (table_name '$self->{hbase}{$_}', family 'cf', row_marker 'cf:_', exclusive 'on')")
		for qw(debit credit);
	return $db;
}

# With a negative limit, even the present is too far in the future.
sub refuse
{
	my ($self, $on) = @_;
	return $self->{t}->htool(join "\t", 'attribute', $self->{hbase}{credit}, TIMESTAMP_LIMIT, ($on ? -1 : 1) * 10**9);
}

sub transfer_sql
{
	my $key = ++$_[0]{key};
	return "INSERT INTO debit VALUES ('$key'); INSERT INTO credit VALUES ('$key', 'cut here')";
}

sub transfer { my ($self, $db) = @_; return messages_of($db // $self->{pg}->db, $self->transfer_sql) }

sub stored
{
	my ($self) = @_;
	return join ' ', grep { grep { /^$self->{key}\t/ } $self->{t}->htool("dump\t$self->{hbase}{$_}") } qw(debit credit);
}

sub entries
{
	my ($self, $database) = @_;
	return scalar $self->{pg}->session($database)->selectrow_array('SELECT count(*) FROM htable_incomplete_commits');
}

1;
