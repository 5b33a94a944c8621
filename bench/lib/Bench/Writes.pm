# Writes.pm - loading: COPY beside the same file loaded by the Java client and by
# Phoenix.
#
# Every sample begins with an empty table, made anew before its time begins.
package Bench::Writes;
use strict;
use warnings;

use List::Util qw(max shuffle);

use Bench::Jvm;
use Bench::Measure qw(peak_kb);
use Bench::Rounds qw(take_turns);

use constant {
	TABLE => 'bench_write',
	PHOENIX_TABLE => 'bench_upsert',	# one of its own: it adds a cell to each row
	IN_FLIGHT => 4,				# lists of the Java client at a time, as htable_fdw's Multis
	INSERTS => 5,				# insert mode has one row of so many
};

# Files of rows: all, the same shuffled, and those for INSERT's promise.
sub files
{
	my ($rows) = @_;
	my %file = (all => $rows, some => int($rows / INSERTS));
	for my $name (keys %file)
	{
		my $path = "$ENV{HTABLE_SANDBOX}/bench-$name.tsv";
		Bench::Jvm::run('bench-file', $path, $file{$name});
		$file{$name} = $path;
	}
	return { %file, shuffled => shuffled($file{all}) };
}

# Writes the lines of a file in an order that is the same in every run, and returns the new file's name.
sub shuffled
{
	my ($sorted) = @_;
	my $path = $sorted =~ s/\.tsv\z/-shuffled.tsv/r;
	open my $in, '<', $sorted or die "$sorted: $!\n";
	open my $out, '>', $path or die "$path: $!\n";
	srand 1;
	print {$out} shuffle readline $in;
	close $out or die "$path: $!\n";
	return $path;
}

sub declare
{
	my ($db) = @_;
	for my $mode (qw(upsert insert))
	{
		$db->do("CREATE FOREIGN TABLE w_$mode (id text OPTIONS (column ':key') COLLATE \"C\" NOT NULL,"
			. " name text NOT NULL, age int OPTIONS (encoding 'binary') NOT NULL, city text,"
			. " score float8 OPTIONS (encoding 'binary')) SERVER near"
			. " OPTIONS (table_name '@{[TABLE]}', family 'cf', insert_mode '$mode')");
	}
	$db->do(q{CREATE FOREIGN TABLE w_recommended (id text OPTIONS (column ':key') COLLATE "C", name text, age int, city text, score float8)}
		. " SERVER near OPTIONS (table_name '@{[TABLE]}', family 'cf', encoding 'postgres', row_marker 'cf:_')");
}

# The sides: this machine's htable_fdw, and JVMs of their own.
sub start_sides
{
	my ($run, $phoenix) = @_;
	my %side = (fdw => $run->{near},
		java => Bench::Jvm->start('bench-write', TABLE, $run->{rows}, undef, $run->{regions}));
	$side{phoenix} = Bench::Jvm->start('bench-phoenix', PHOENIX_TABLE, $run->{rows}, undef) if $phoenix;
	return \%side;
}

# Before each sample.
sub empty
{
	my ($side, $name, $regions) = @_;
	if ($name eq 'phoenix') { $side->{phoenix}->perform("1 empty $regions") }
	else { $side->{java}->perform('1 empty') }
}

# After it: what is in the table.
sub contents
{
	my ($side, $name, $table) = @_;
	my (undef, $answer) = $name eq 'phoenix' ? $side->{phoenix}->perform('1 scan')
		: $side->{fdw}->perform({ sql => 'SELECT count(name), sum(age), max(city), sum(score) FROM ' . ($table // 'w_upsert') });
	return $answer;
}

my @NAMES = ('COPY, upsert mode', 'COPY, insert mode', 'COPY, recommended configuration',
	'COPY, upsert mode, shuffled keys');

sub names { return @NAMES }

sub comparisons
{
	my ($regions, $file) = @_;
	my $before = sub { empty(@_, $regions) };
	my %both = (per => 1, before => $before, answer => \&contents);
	return (
		{ name => $NAMES[0], %both,
			sides => [ fdw => { copy => "COPY w_upsert FROM '$file->{all}'" }, java => "1 load $file->{all}",
				phoenix => "1 upsert $file->{all}" ] },
		{ name => $NAMES[3], %both,
			sides => [ fdw => { copy => "COPY w_upsert FROM '$file->{shuffled}'" },
				java => "1 load $file->{shuffled}" ] },
		{ name => $NAMES[1], %both,
			sides => [ fdw => { copy => "COPY w_insert FROM '$file->{some}'" },
				java => "1 insert $file->{some} @{[IN_FLIGHT]}" ] },
		{ name => $NAMES[2], %both,
			before => sub {
				my ($side, $name) = @_;
				empty($side, $name, $regions);
				$side->{fdw}->db->do("SELECT public.htable_set_endpoint('near', '@{[TABLE]}', 'multirow')") if $name eq 'fdw';
			},
			answer => sub { contents(@_, $_[1] eq 'fdw' ? 'w_recommended' : ()) },
			sides => [ fdw => { copy => "COPY w_recommended FROM '$file->{some}'" },
				java => "1 insert $file->{some} @{[IN_FLIGHT]}" ] });
}

# htable_fdw alone, in mode "through": what the promise of INSERT costs, and what a COPY that streams holds in memory.
sub checks
{
	my ($run, $side, $file) = @_;
	my @modes = qw(upsert insert);
	my $turns = take_turns(sides => \@modes, rounds => $run->{rounds}, sample => sub {
		my ($mode) = @_;
		empty($side, 'fdw');
		my $fdw = Bench::Fdw->connect('near');
		$fdw->db->selectall_arrayref('SELECT * FROM w_upsert LIMIT 1');
		$fdw->db->do(q{SET htable_fdw.write_mode = 'through'});
		my $before = peak_kb($fdw->client_pid);
		my ($ms) = $fdw->perform({ copy => "COPY w_$mode FROM '$file->{some}'" });
		my $mb = (peak_kb($fdw->client_pid) - $before) / 1024;
		$fdw->db->disconnect;
		return { ms => $ms, mb => $mb };
	});
	return ({ name => 'insert mode against upsert mode', value => $turns->ratio('insert', 'upsert'), unit => 'x the time',
			detail => { map { ("${_}_ms" => $turns->spread($_)) } @modes } },
		{ name => 'memory of a COPY', value => max(map { $turns->figures($_, 'mb') } @modes), unit => 'MB above its start' });
}

1;
