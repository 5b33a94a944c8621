# HTableSimulator - a simulated cluster of many servers (tools/simulator.py), and foreign tables of it.
#
#	my $sim = HTableSimulator->new($t, $name, $servers, $regions, @arguments);
#
# makes the foreign server $name, with a user mapping for PUBLIC, and a schema of that name with the tables big, thin
# and small.  The header of tools/simulator.py describes the tables and the commands.
package HTableSimulator;

use strict;
use warnings;

use File::Basename qw(dirname);
use IPC::Open2 ();
use JSON::PP qw(decode_json);

use constant REGION_KEYS => 10_000_000;

sub new
{
	my ($class, $t, $name, $servers, $regions, @arguments) = @_;
	my $tools = dirname(__FILE__) . '/../../tools';
	my $pid = IPC::Open2::open2(my $out, my $in, "$tools/python", "$tools/simulator.py",
		"--servers=$servers", "--regions=$regions", @arguments);
	$in->autoflush(1);
	chomp(my $address = readline($out) // die "the simulator did not start\n");
	my $self = bless { t => $t, name => $name, regions => $regions, pid => $pid, in => $in, out => $out }, $class;
	my $db = $self->{db} = $t->connect;
	$db->do('SET client_min_messages = warning');
	$db->do('CREATE EXTENSION IF NOT EXISTS htable_fdw');
	HTableTest::decide_backups($db);
	$db->do("CREATE SERVER $name FOREIGN DATA WRAPPER htable_fdw OPTIONS (bootstrap '$address', hosts 'a=127.0.0.1')");
	$db->do("CREATE USER MAPPING FOR PUBLIC SERVER $name");
	$db->do("CREATE SCHEMA $name; GRANT USAGE ON SCHEMA $name TO PUBLIC; SET search_path = $name, public");
	$self->declare($_, $_) for qw(big thin small);
	$self->empty_caches;
	return $self;
}

sub declare
{
	my ($self, $name, $table, $options) = @_;
	$self->command("where $table 0");
	$self->{db}->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", v text)"
		. " SERVER $self->{name} OPTIONS (table_name '$table', family 'f'" . ($options ? ", $options" : '')
		. "); GRANT ALL ON $name TO PUBLIC");
	return;
}

sub set_options
{
	my ($self, $options) = @_;
	$self->{db}->do("ALTER SERVER $self->{name} OPTIONS ($options)");
	return;
}

# Makes sessions start with empty shared caches.  These are keyed by the server's options, so it changes "hosts".
sub empty_caches
{
	my ($self) = @_;
	$self->set_options("SET hosts 'unused-$$-" . ++$self->{aliases} . "=127.0.0.1'");
	return;
}

# Returns a new session, in which these statements have run.
sub session
{
	my ($self, @statements) = @_;
	my $db = $self->{t}->connect;
	$db->do($_) for "SET search_path = $self->{name}, public; SET max_parallel_workers_per_gather = 0;"
		. " SET statement_timeout = '30s'",
		@statements;
	return $db;
}

sub command
{
	my ($self, $command) = @_;
	print { $self->{in} } "$command\n";
	chomp(my $answer = readline($self->{out}) // die "the simulator has ended\n");
	die "$command: $answer\n" if $answer =~ /^error/;
	return $answer;
}

# Runs $code, and returns the simulator's counters for that time, with the code's return value as "result".
sub count
{
	my ($self, $code) = @_;
	$self->command('reset');
	my $result = $code->();
	return { %{ decode_json($self->command('counts')) }, result => $result };
}

# Runs SQL like count(); "result" is the first value of a SELECT, or the row count of another statement.
sub count_sql
{
	my ($self, $db, $sql) = @_;
	return $self->count(sub { $sql =~ /^SELECT/ ? scalar $db->selectrow_array($sql) : $db->do($sql) });
}

# Runs a statement like count_sql(), in lockstep with its backend, and so also counts "steps" and "busiest".
sub count_steps
{
	my ($self, $db, $sql) = @_;
	$self->command("lockstep $db->{pg_pid}");
	my $counts = $self->count_sql($db, $sql);
	$self->command('lockstep off');
	return $counts;
}

# Returns the key of a row of the table big, as a literal.
sub key
{
	my ($self, $region, $row) = @_;
	return sprintf "'%012d'", $region * REGION_KEYS + ($row // 0) * 10;
}

# Returns a query for $n unordered keys k from all over the table big: of existing rows, or with $new of absent ones.
sub scattered
{
	my ($self, $n, $new) = @_;
	return "SELECT lpad(((i * 2654435761 % 4294967296 * $self->{regions} * 1000000::numeric /"
		. " 4294967296)::bigint * 10 + "
		. ($new ? 5 : 0) . ")::text, 12, '0') COLLATE \"C\" AS k FROM generate_series(1::bigint, $n) AS i";
}

sub list_query
{
	my ($self, $n) = @_;
	return 'SELECT count(v) FROM big WHERE k = ANY (ARRAY(' . $self->scattered($n) . '))';
}

sub DESTROY
{
	my ($self) = @_;
	local ($?, $@);
	close $self->{in};
	waitpid $self->{pid}, 0;
	return;
}

1;
