# HTableLanding - a directory of landing files with a foreign server `lake`, for the tests of tables of files.
package HTableLanding;

use strict;
use warnings;

use File::Basename qw(dirname);
use File::Path qw(make_path);
use File::Temp;

sub new
{
	my ($class, $db) = @_;
	my $self = bless { db => $db, directory => File::Temp->newdir }, $class;
	umask 022;
	chmod 0755, $self->{directory} or die "$self->{directory}: $!\n";
	$db->do("CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$self->{directory}')");
	return $self;
}

sub directory { return "$_[0]{directory}" }

# Writes bytes to a file below the directory, and returns its name.
sub put
{
	my ($self, $name, $bytes) = @_;
	make_path(dirname("$self->{directory}/$name"));
	open my $file, '>:raw', "$self->{directory}/$name" or die "$name: $!\n";
	print {$file} $bytes;
	close $file or die "$name: $!\n";
	return $name;
}

# Drops and recreates the foreign table `arrived`.
sub declare
{
	my ($self, $columns, $options, $server) = @_;
	return $self->{db}->do("DROP FOREIGN TABLE IF EXISTS arrived; CREATE FOREIGN TABLE arrived ($columns) SERVER "
		. ($server // 'lake') . " OPTIONS ($options)");
}

# Returns the rows of a query as lines, in which ~ is NULL, or the SQLSTATE with the whole error on one line.
sub outcome
{
	my ($self, $query, $db) = @_;
	$db //= $self->{db};
	my $rows = eval { $db->selectall_arrayref($query // 'TABLE arrived') };
	return $db->state . ' ' . $db->errstr =~ s/\s+/ /gr if !$rows;
	return join "\n", map { join '|', map { $_ // '~' } @$_ } @$rows;
}

1;
