# application_keys.pl - Django and MLflow keep their foreign keys on moved tables, through migrations and deletions.
#
# Each step also runs in a database with local tables, and must print the same and leave as many rows and keys.
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my ($python, $older) = map { $ENV{$_} // BAIL_OUT("$_ is not set: run ./sandbox test full/application_keys") }
	qw(TEST_PYTHON TEST_OLDER_PYTHON);
my ($t, $twin) = map { HTableTest->begin($_) } qw(application_keys application_keys_twin);
my $dir = File::Temp->newdir;
local @ENV{qw(MLFLOW_DISABLE_TELEMETRY MLFLOW_ENABLE_ASYNC_TRACE_LOGGING)} = qw(true false);

my $contents = <<'SQL';
SELECT relname, query_to_xml('SELECT count(*) FROM ' || oid::regclass, false, true, '')::text FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND relname !~ '^htable'
UNION ALL SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'f'
UNION ALL SELECT key_name, replace(definition, 'public.', '') FROM htable_foreign_keys
SQL

sub step
{
	my ($interpreter, $program, $step, $pattern) = @_;
	my @results;
	for my $test ($t, $twin)
	{
		my $printed = `cd $dir && $interpreter '$FindBin::RealBin/../clients/$program.py' $test->{database} $step`;
		die "$program $step has failed in $test->{database}\n" if $?;
		push @results, [ $printed, split /; /, outcome($test->connect, $contents) ];
	}
	like($results[0][0], $pattern, "$program $step deletes rows and meets a key") if $pattern;
	return is_deeply($results[0], $results[1], "$program $step is as with local tables");
}

sub move
{
	my @tables = @_;
	$t->connect->do("SELECT htable_move('$_', 'hbase', '" . $t->table("$_$$") . "'); SELECT htable_add_parent('$_')")
		for @tables;
	return;
}

step($python, django_keys => 'migrate auth 0001');
move(qw(auth_user auth_user_groups));
step($python, django_keys => 'migrate');
step($python, django_keys => 'use', qr/violates foreign key.*^8 2 3$/ms);
step($python, django_keys => 'migrate admin zero');

step($older, mlflow_keys => 'first');
move(qw(metrics params trace_info spans));
step($python, mlflow_keys => $_) for qw(upgrade second);
step($python, mlflow_keys => 'delete', qr/^2 traces\n2 traces\n.*violates foreign key/);
done_testing();
