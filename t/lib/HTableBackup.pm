# HTableBackup - a private PostgreSQL server with moved tables and their local twins, for the tests of backups.
#
#	$app = HTableBackup->new($t, %settings)	the node $app->{pg}, with the server "hbase" in database "app"
#	$app->name($word)						a name for an HBase table or namespace, which is dropped at the end
#	$app->move($table, $columns, @sql)		creates a table and its twin, runs SQL on both, and moves the table
#	$app->both(@sql)						runs each statement in one transaction for a table and its twin
#	$app->backup($arguments)				calls htable_backup, and returns the backup's name
#	$app->renewed($db)						waits until the worker has closed the gaps, and returns the backup's name
#	$app->use_up_renewals					lets gaps stay open for an hour
#	$app->age($interval)					makes the backups older
#	$app->template							returns a session in a new copy of the database
#	$app->dumped(@options)					likewise by pg_dump and pg_restore
#	$app->restore($db, $arguments)			restores into a new namespace, and returns the warnings or the error
#	faults($db, @tables)					describes the rows and indexes that differ from the twins'
#	$app->obstacle($db)						returns that of the newest backup, or ''
#
# In SQL for both tables, "@" follows the table's name.
package HTableBackup;

use strict;
use warnings;

use Exporter 'import';
use HTableNode qw(eventually);
use HTableTest qw(messages_of);

our @EXPORT_OK = qw(faults said);

use constant SETTINGS => ('htable_fdw.mirror_database' => undef, 'htable_fdw.mirror_address' => undef);

sub new
{
	my ($class, $t, %settings) = @_;
	my $self = bless { t => $t, prefix => "tap_$t->{name}_$$" . '_', copies => 0 }, $class;
	$self->{pg} = HTableNode->new('app', SETTINGS, %settings);
	$self->{keeper} = $t->connect;
	$t->make_server($self->{pg}->db, 'hbase');
	return $self;
}

sub name { my ($self, $word) = @_; return $self->{prefix} . $word }

sub both
{
	my ($self, @statements) = @_;
	return $self->{pg}->run(map { s/@/_twin/gr . '; ' . s/@//gr } @statements);
}

sub move
{
	my ($self, $table, $columns, @statements) = @_;
	$self->both("CREATE TABLE $table@ ($columns)", @statements);
	return $self->{pg}->run("SELECT htable_move('$table', 'hbase', '" . $self->name($table) . q{')});
}

# Notes the snapshots that a database knows of, as the keys of $app->{snapshots}.
sub note_snapshots
{
	my ($self, $db) = @_;
	$db //= $self->{pg}->db;
	$self->{snapshots}{$_} = 1
		for @{ $db->selectcol_arrayref('SELECT snapshot FROM htable_backup.base WHERE snapshot IS NOT NULL') };
	return;
}

sub backup
{
	my ($self, $arguments, $db) = @_;
	$db //= $self->{pg}->db;
	$db->do('CALL htable_backup(' . ($arguments // q{ttl => '1 day'}) . ')');
	$self->note_snapshots($db);
	return scalar $db->selectrow_array(q{SELECT backup FROM htable_backup.base WHERE kind = 'backup'}
		. ' ORDER BY logged_at DESC');
}

sub workers
{
	my ($self) = @_;
	return $self->{pg}->value(q{SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'htable_fdw finisher'});
}

sub renewed
{
	my ($self, $db) = @_;
	$db //= $self->{pg}->db;
	my $newest = q{SELECT backup FROM (SELECT * FROM htable_backups ORDER BY started_at DESC LIMIT 1) b}
		. q{ WHERE obstacle IS NULL AND finished_at > now() - interval '1 hour'};
	my $name = eventually(sub { $db->selectrow_array($newest) }) or die "no renewal:\n", $self->{pg}->logged;
	eventually(sub { !$self->workers });
	return $name;
}

sub use_up_renewals
{
	my ($self) = @_;
	for (1 .. 3)
	{
		said($self->{pg}->db, 'DELETE FROM htable_backup.log WHERE false');
		$self->renewed;
	}
	return;
}

# The pause lets the next writer look at the backups.
sub age
{
	my ($self, $interval) = @_;
	my $shifts = join ', ', map {"$_ = $_ - interval '$interval'"} qw(logged_at expires_at keeps_log_until);
	return $self->{pg}->run("ALTER TABLE htable_backup.base DISABLE TRIGGER log_gap; UPDATE htable_backup.base SET"
		. " $shifts; ALTER TABLE htable_backup.base ENABLE ALWAYS TRIGGER log_gap", 'SELECT pg_sleep(0.25)');
}

sub template
{
	my ($self) = @_;
	my ($pg, $name) = ($self->{pg}, 'copy' . ++$self->{copies});
	$pg->db->disconnect;
	$pg->session('postgres')->do("CREATE DATABASE $name TEMPLATE app");
	return $pg->session($name);
}

sub dumped
{
	my ($self, @options) = @_;
	my ($pg, $name) = ($self->{pg}, 'copy' . ++$self->{copies});
	$pg->shell("createdb -U postgres $name; pg_dump -U postgres -Fc -f dump @options app;"
		. " pg_restore -U postgres --exit-on-error -d $name dump") or die "no dump was restored:\n", $pg->printed;
	return $pg->session($name);
}

# Returns the SQLSTATE, if there is an error, and all warnings and errors of a statement.
sub said
{
	my ($db, $sql) = @_;
	$db->do('SET client_min_messages = warning');
	my $text = messages_of($db, $sql);
	return $text =~ /ERROR/ ? $db->state . " $text" : $text;
}

sub new_namespace
{
	my ($self) = @_;
	push @{ $self->{namespaces} }, $self->name('n' . @{ $self->{namespaces} //= [] });
	return $self->{namespaces}[-1];
}

sub restore
{
	my ($self, $db, @arguments) = @_;
	return said($db, 'CALL htable_restore(' . join(', ', $db->quote($self->new_namespace), @arguments) . ')');
}

sub faults
{
	my ($db, @tables) = @_;
	my @faults;
	for my $table (@tables)
	{
		my %queries = (
			'rows differ' => "SELECT count(*) FROM $table t FULL JOIN ${table}_twin w USING (id)"
				. ' WHERE ROW(t.*)::text IS DISTINCT FROM ROW(w.*)::text',
			'rows lack entries' => "SELECT coalesce(sum(bad), 0) FROM htable_check_table(coalesce("
				. "(SELECT relid FROM pg_partition_tree('$table') WHERE isleaf), '$table'), NULL)");
		for my $what (sort keys %queries)
		{
			my $count = $db->selectrow_array($queries{$what});
			push @faults, "$table: $count $what" if $count;
		}
	}
	return join '; ', @faults;
}

sub obstacle
{
	my ($self, $db) = @_;
	return scalar(($db // $self->{pg}->db)
		->selectrow_array(q{SELECT coalesce(obstacle, '') FROM htable_backups ORDER BY started_at DESC LIMIT 1}));
}

# Returns the HBase tables whose names begin so.
sub tables
{
	my ($self, $prefix) = @_;
	return @{ $self->{keeper}->selectcol_arrayref("SELECT table_name FROM htable_list_tables('hbase')"
		. " WHERE starts_with(table_name, '$prefix') ORDER BY 1") };
}

sub drop_tables
{
	my ($self, $prefix) = @_;
	return $self->{keeper}->do("SELECT htable_drop_table('hbase', table_name, disable => true)"
		. " FROM htable_list_tables('hbase') WHERE starts_with(table_name, '$prefix')");
}

sub drop_snapshots
{
	my ($self, @names) = @_;
	said($self->{keeper}, "SELECT htable_drop_snapshot('hbase', '$_')") for @names;
	return;
}

sub finish
{
	my ($self) = @_;
	$self->{pg}->finish;
	$self->{keeper}->disconnect;
	return $self->{t}->finish;
}

1;
