# HTableUtils - small helpers that many tests share: random choices, files, statements and plans.
package HTableUtils;

use strict;
use warnings;

use Carp qw(croak);
use Exporter 'import';
use File::Basename qw(dirname);
use HTableTest qw(explain_text explain_values sqlstate_of);

our @EXPORT_OK = qw(build chance pick text_of state_of outcome plan_of plan_values);

# Builds programs of the tests, such as build-unit/rc_files, unless they are up to date.
sub build
{
	my @targets = @_;
	return system(qw(make -s -j2 -C), dirname(__FILE__) . '/../..', @targets) == 0 || croak "@targets cannot be built";
}

sub chance { my ($probability) = @_; return rand() < $probability }

sub pick { my @choices = @_; return $choices[ rand @choices ] }

sub text_of
{
	my ($path) = @_;
	open my $file, '<', $path or croak "$path: $!";
	local $/;
	return scalar readline $file;
}

# Runs a statement, and returns its SQLSTATE if it fails, else ''.
sub state_of { my ($db, $sql) = @_; return sqlstate_of($db, sub { $db->do($sql) }) }

# Runs a statement, and returns its SQLSTATE if it fails, else its sorted rows or the number of changed rows.
sub outcome
{
	my ($db, $sql) = @_;
	my $result = eval {
		my $statement = $db->prepare($sql);
		my $count = $statement->execute;
		$statement->{NUM_OF_FIELDS} ? join '; ',
			sort map { join ',', map { $_ // 'NULL' } @$_ } @{ $statement->fetchall_arrayref } : $count + 0;
	};
	return $result // 'SQLSTATE ' . $db->state;
}

# Returns the plan of a statement.  By default it executes the statement, and shows all counters.
sub plan_of { my ($db, $sql, $options) = @_; return explain_text($db, $sql, $options // 'ANALYZE, VERBOSE') }

# Returns the values of a label in a plan.  It dies if there are none, since an empty sum would pass every limit.
sub plan_values
{
	my ($plan, $label) = @_;
	my @values = explain_values($plan, $label) or croak "the plan has no label \"$label\":\n$plan\n";
	return @values;
}

1;
