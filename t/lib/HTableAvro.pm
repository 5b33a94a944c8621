# HTableAvro - lets another library write Avro files, and checks what foreign tables read from them.
#
# A writer is a command that takes a JSON file with an array of jobs.  A job has `path`, `codec`, `schema` (its text)
# and `blocks`, which are arrays of records.  With `sized`, arrays and maps state their size if the writer can do that.
# Values have no logical types, and are spelled so that no parser of JSON rounds them:
#
#	boolean, int, long		a decimal number, also as a string
#	float, double			the big-endian bytes in hexadecimal
#	bytes, fixed			hexadecimal
#	record					an array of the fields' values
#	union					an array of the branch's index and its value
package HTableAvro;

use strict;
use warnings;

use Encode qw(encode_utf8);
use File::Basename qw(dirname);
use File::Path qw(make_path);
use File::Temp;
use JSON::PP;
use Test::More;

use HTableAvroValues qw(random_record);
use HTableTest qw(how_many sqlstate_of);

our @CODECS = qw(null deflate snappy zstandard);

my $JSON = JSON::PP->new->canonical->allow_nonref;

# Makes a database with the server "lake", whose storage is an empty directory.
sub begin
{
	my ($class, $name) = @_;
	my $t = HTableTest->begin($name, bare => 1);
	my $self = bless { t => $t, db => $t->connect, dir => File::Temp->newdir, jobs => [] }, $class;
	my $seed = $ENV{HTABLE_TEST_SEED} // 1;
	note "seed $seed";
	srand $seed;
	umask 022;
	chmod 0755, $self->{dir} or die "$self->{dir}: $!\n";			# PostgreSQL's OS user must read the directory.
	$self->{db}->do($_) for 'CREATE EXTENSION htable_fdw', "SET timezone = 'UTC'", "SET client_encoding = 'UTF8'",
		"CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$self->{dir}')",
		'CREATE USER MAPPING FOR CURRENT_USER SERVER lake';
	return $self;
}

sub path
{
	my ($self, $name) = @_;
	make_path(dirname("$self->{dir}/$name"));
	return "$self->{dir}/$name";
}

sub put
{
	my ($self, $name, $bytes) = @_;
	open my $file, '>:raw', $self->path($name) or die "$name: $!\n";
	print {$file} $bytes;
	close $file or die "$name: $!\n";
	return;
}

sub get
{
	my ($self, $name) = @_;
	open my $file, '<:raw', $self->path($name) or die "$name: $!\n";
	return do { local $/; readline $file };
}

# Queues the job for one Avro file, which write_with() will write.
sub order
{
	my ($self, $name, $codec, $schema, $blocks, %more) = @_;
	push @{ $self->{jobs} },
		{ path => $self->path($name), codec => $codec, schema => $JSON->encode($schema), blocks => $blocks, %more };
	return;
}

sub write_with
{
	my ($self, @command) = @_;
	$self->put('jobs.json', encode_utf8($JSON->encode($self->{jobs})));
	system(@command, $self->path('jobs.json')) == 0 or die "the Avro files were not written\n";
	return;
}

# Drops and recreates the foreign table t over the Avro files at $path.
sub declare
{
	my ($self, $path, $columns, $options) = @_;
	$self->{db}->do("DROP FOREIGN TABLE IF EXISTS t; CREATE FOREIGN TABLE t ($columns)"
		. " SERVER lake OPTIONS (path '$path', format 'avro'" . ($options ? ", $options)" : ')'));
	return;
}

# Returns the rows of a query as lines, or its SQLSTATE and message.
sub answer
{
	my ($self, $sql) = @_;
	my ($db, $rows) = ($self->{db});
	my $state = sqlstate_of($db, sub { $rows = $db->selectall_arrayref($sql // 'TABLE t') });
	return "$state " . $db->errstr if $state;
	return join "\n", map { join '|', map { $_ // 'NULL' } @$_ } @$rows;
}

# ---- random schemas ----

sub order_random
{
	my ($self) = @_;
	for my $case (1 .. how_many('HTABLE_TEST_ROUNDS', 30, 400))
	{
		my $type = random_record();
		my @blocks = map { [ map { [ $type->{make_row}->(0) ] } 0 .. rand 5 ] } 1 .. 3;
		my @values = map { [ map { $_->[0] } @$_ ] } @blocks;
		$self->order("random/$case/$_.avro", $_, $type->{schema}, \@values, sized => int rand 2) for @CODECS;
		push @{ $self->{cases} }, { path => "random/$case/*.avro", type => $type, rows => [ map { @$_ } @blocks ] };
	}
	return;
}

sub check_random
{
	my ($self) = @_;
	for my $case (@{ $self->{cases} })
	{
		my @fields = @{ $case->{type}{fields} };
		my @rows = map { '(' . encode_utf8(join ', ', @$_[ 2 .. $#$_ ], $_->[1]) . ')' } @{ $case->{rows} };
		my $expected = $self->answer('VALUES ' . join ', ', @rows);
		$self->{db}->do("DROP FOREIGN TABLE IF EXISTS t;"
			. " IMPORT FOREIGN SCHEMA t FROM SERVER lake INTO public"
			. " OPTIONS (path '$case->{path}', union_branch 'unnamed')");
		my $good = is($self->answer("SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute"
			. " WHERE attrelid = 't'::regclass AND attname ~ '^f[0-9]' ORDER BY attnum"),
			join("\n", map { "$_->[0]|" . $_->[1]{column} =~ s/^numeric\K.*//r } @fields),
			"$case->{path}: each field gets the type that suits it");
		$self->{db}->do("ALTER FOREIGN TABLE t ADD whole jsonb OPTIONS (column ':record')");
		$good &= is_deeply([ split /\n/,
			$self->answer('SELECT ' . join(', ', map { $_->[0] } @fields) . ', whole FROM t') ],
			[ split /\n/, join "\n", ($expected) x @CODECS ],
			'... all values read as they were written, with each codec');
		$good &= is($self->answer("SELECT $fields[-1][0] FROM t"),
			$self->answer('SELECT column' . @fields . ' FROM (VALUES ' . join(', ', (@rows) x @CODECS) . ') v'),
			'... and so does the last field when the others are passed over');
		diag encode_utf8($JSON->encode($case->{type}{schema})) unless $good;
	}
	return;
}

# ---- small files that are cut or changed, and large blocks ----

my %PAIR = (type => 'record', name => 'r',
	fields => [ { name => 'n', type => 'long' }, { name => 's', type => 'string' } ]);

use constant SYNC_SIZE => 16;
use constant LARGE_ROWS => 3;
use constant LARGE_REPEATS => 100_000;

sub order_fixed
{
	my ($self) = @_;
	for my $codec (@CODECS)
	{
		$self->order("small/$codec.avro", $codec, \%PAIR,
			[ [ [ 1, 'one' ], [ 2, 'two' ] ], [ map { [ $_, 'many' ] } 3 .. 70 ] ]);
		$self->order("large/$codec.avro", $codec, \%PAIR,
			[ [ map { [ $_, "row $_" x LARGE_REPEATS ] } 1 .. LARGE_ROWS ] ]);
		$self->order("none/$codec.avro", $codec, \%PAIR, []);
	}
	return;
}

sub check_cuts
{
	my ($self, $codec) = @_;
	my $whole = $self->get("small/$codec.avro");
	my @counts = (0, 0, 2, 70);
	my @wrong;
	for my $size (0 .. length $whole)
	{
		my $cut = substr $whole, 0, $size;
		my $expected = $size == 0 || substr($cut, -SYNC_SIZE) eq substr($whole, -SYNC_SIZE) ? shift @counts : '22P04 ';
		$self->put('one.avro', $cut);
		my $answer = $self->answer('SELECT count(*) FROM t');
		push @wrong, "$size bytes: $answer" if $answer =~ s/(?<= ).*//sr ne $expected;
	}
	return is(join("\n", @wrong, @counts), '', "$codec: each cut is an error, unless it falls between blocks");
}

# Checks how a small file reads after random changes.  Only snappy's checksum detects every change of the data.
sub check_changes
{
	my ($self, $codec) = @_;
	my $whole = $self->get("small/$codec.avro");
	my $header = index($whole, substr $whole, -SYNC_SIZE) + SYNC_SIZE;
	my @wrong;
	$self->put('one.avro', $whole);
	my $rows = $self->answer;
	for (1 .. how_many('HTABLE_TEST_CHANGES', 60, 2000))
	{
		my ($changed, $place) = ($whole, int rand length $whole);
		vec($changed, $place, 8) ^= 1 + int rand 255;
		$self->put('one.avro', $changed);
		my $answer = $self->answer;
		next if $answer =~ /^(?:22...|54000|0A000) / || $answer eq $rows;
		push @wrong, "byte $place: $answer" if $answer =~ /^\w{5} / || ($codec eq 'snappy' && $place >= $header);
	}
	return is(join("\n", @wrong), '', "$codec: a changed byte is an error of the data wherever the format can tell");
}

sub check_fixed
{
	my ($self) = @_;
	$self->declare('one.avro', 'n bigint, s text', "on_bad_value 'null'");
	$self->check_cuts($_) for @CODECS;
	$self->declare('one.avro', 'n bigint, s text');
	$self->check_changes($_) for @CODECS;
	$self->declare('large/*.avro', 'n bigint, s text');
	is($self->answer("SELECT count(*) FROM t WHERE s = repeat('row ' || n, " . LARGE_REPEATS . ')'),
		LARGE_ROWS * @CODECS, 'blocks of megabytes are read with each codec');
	$self->declare('none/*.avro', 'n bigint');
	is($self->answer('SELECT count(*) FROM t'), 0, 'a file may have no records');
	return;
}

1;
