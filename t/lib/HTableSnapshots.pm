# HTableSnapshots - takes snapshots of tables with random cells, and compares their files with HBase's own scans.
#
# The foreign table "live" is on the server "hbase", and "kept" shows its snapshot on the server "files".
package HTableSnapshots;

use strict;
use warnings;

use File::Temp;
use HTableStore qw(family row_key changes bulk_load @QUALIFIERS @TIMES);
use HTableTest qw(how_many release_is_before);
use Test::More;

use constant FAMILIES => 25;

our $KEY = q{k text OPTIONS (column ':key') COLLATE "C"};
my $TIME = q{at bigint OPTIONS (column ':timestamp')};

# Returns a tester for the snapshot $name.  The names of its HBase tables must begin with $name.
sub new
{
	my ($class, $t, $db, $name) = @_;
	my $changes = how_many('SNAPSHOT_CHANGES', 3000, 40_000);
	my $self = bless { t => $t, db => $db, name => $name, copy => File::Temp->newdir,
		changes => $changes, rows => $changes / 30 }, $class;
	$db->do('SET client_min_messages = error');
	$self->use_storage("storage 'file://$self->{copy}'");
	return $self;
}

# Returns the directory into which take() copies a snapshot's files.
sub directory { return "$_[0]{copy}" }

sub use_storage
{
	my ($self, $options, $mapping) = @_;
	return $self->{db}->do("DROP SERVER IF EXISTS files CASCADE;"
		. " CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS ($options);"
		. ($mapping ? "CREATE USER MAPPING FOR PUBLIC SERVER files OPTIONS ($mapping)" : ''));
}

sub declare
{
	my ($self, $of, $columns, $options) = @_;
	return $self->{db}->do("DROP FOREIGN TABLE IF EXISTS live, kept;"
		. " CREATE FOREIGN TABLE live ($columns) SERVER hbase OPTIONS (table_name '$of', $options);"
		. " CREATE FOREIGN TABLE kept ($columns)"
		. " SERVER files OPTIONS (table_name '$of', snapshot '$self->{name}', $options)");
}

sub declare_cells
{
	my ($self, $of, $raw) = @_;
	return $self->declare($of, "$KEY, f text OPTIONS (column ':family'), q text OPTIONS (column ':qualifier'), $TIME,"
		. " type text OPTIONS (column ':type'), v text OPTIONS (column ':value')", "shape 'cells', raw '$raw'");
}

our $CELLS = "SELECT k, f, q, at, translate(lower(type), ' _', ''), CASE"
	. " WHEN type ~* 'put' THEN v ELSE '' END FROM kept";

# Takes the snapshot of the table $of.  The standalone HBase's files are copied, since PostgreSQL's OS user may not be
# able to enter the sandbox.
sub take
{
	my ($self, $of) = @_;
	$self->{t}->htool("drop-snapshot\t$self->{name}");
	$self->declare($of, $KEY, "shape 'row'");
	$self->{db}->do("SELECT htable_snapshot('live', '$self->{name}', "
		. (release_is_before('2.3') ? 'NULL' : "'1 hour'") . ')');
	return $ENV{HTABLE_WEBHDFS} ? 0 : copy_files($self->{name}, $self->{name}, $self->directory);
}

# Copies a snapshot and its tables' files to $directory.  The archive comes last, since files move there meanwhile.
sub copy_files
{
	my ($snapshot, $tables, $directory) = @_;
	return system('sh', '-c',
		'cd "$0/hbase/data/root" && cp -ru --parents .hbase-snapshot/$1 data/default/$2* mobdir/data/default/$2*'
			. ' archive/data/default/$2* "$3" 2>/dev/null; chmod -R a+rX "$3"',
		$ENV{HTABLE_SANDBOX}, $snapshot, $tables, $directory);
}

sub lines
{
	my ($self, $sql) = @_;
	return [ map { join "\t", map { $_ // '-' } @$_ } @{ $self->{db}->selectall_arrayref($sql) } ];
}

# Returns the queries whose results differ between "live" and "kept"; the word TABLE in a query stands for either.
sub differing
{
	my ($self, @queries) = @_;
	return grep { "@{ $self->lines(s/TABLE/live/gr) }" ne "@{ $self->lines(s/TABLE/kept/gr) }" } @queries;
}

sub _random_queries
{
	my ($self) = @_;
	my @k = sort map { "'" . row_key($self->{rows}) . "'" } 1 .. 6;
	my ($from, $to) = map { $TIMES[ rand @TIMES ] } 1, 2;
	return map { "SELECT k, at, p, q, qq FROM TABLE WHERE $_ ORDER BY k, at DESC" } 'true',
		"k > $k[1] AND k <= $k[3] OR k >= $k[5]", 'k IN (' . join(', ', @k) . ')', "at >= $from", "past = $to",
		"past = $to AND at >= $from AND k < $k[4]", "p = 'same'";
}

sub java_cells
{
	my ($self, $of, $raw) = @_;
	return [ map { lc } $self->{t}->htool(($raw ? 'dump-raw' : 'dump') . "\t$of") ];
}

sub same_cells
{
	my ($ours, $theirs, $name) = @_;
	my ($first) = grep { ($ours->[$_] // '') ne ($theirs->[$_] // '') } 0 .. @$theirs;
	return ok(@$theirs && !defined $first, $name)
		|| diag('ours: ' . ($ours->[ $first // 0 ] // '') . "\ntheirs: " . ($theirs->[ $first // 0 ] // ''));
}

# Compares the snapshot that was taken last with its table.
sub compare
{
	my ($self, $of, $when) = @_;
	for my $raw (0, 1)
	{
		$self->declare_cells($of, $raw);
		my $theirs = $self->java_cells($of, $raw);
		same_cells($self->lines($CELLS), $theirs,
			"$when: " . @$theirs . ' cells are those of Java\'s ' . ($raw ? 'raw scan' : 'scan'));
	}
	for my $shape (qw(row versions))
	{
		# The families discard cells.  Their files must give the same incomplete past as HBase.
		my @wrong;
		for my $family (map { sprintf 'f%02d', $_ } grep { $ENV{HTABLE_TEST_ALL} || rand() < 0.25 } 0 .. FAMILIES - 1)
		{
			$self->declare($of,
				join(', ', $KEY, $TIME, "past bigint OPTIONS (column ':as_of')", map { "$_ text" } @QUALIFIERS),
				"family '$family', shape '$shape', past_reads 'allow'");
			push @wrong, map { "$family: $_" } $self->differing($self->_random_queries);
		}
		is(join("\n", @wrong), '', "$when: shape $shape gives the same by keys and times");
	}
	return;
}

sub some_changes
{
	my ($self, $table) = @_;
	return changes($table, $self->{rows}, FAMILIES, $self->{changes});
}

# Makes a table of flushed files, and of bulk loads unless the files are in HDFS.
sub make_table
{
	my ($self, $table, $lacks_mob) = @_;
	return $self->{t}->htool(join("\t", 'create', $table, join(';', map { family($_, $lacks_mob) } 0 .. FAMILIES - 1)),
		"compactions\t$table\toff", $self->some_changes($table), "flush\t$table", $self->some_changes($table),
		(map { bulk_load($table, $self->{rows}, $_, $self->{rows}) } $ENV{HTABLE_WEBHDFS} ? () : 0 .. 4),
		$self->some_changes($table));
}

# Takes snapshots after flushes, of a clone, and after a compaction.  After each snapshot it calls $each with the table
# and the name of the stage.
sub each_stage
{
	my ($self, $each) = @_;
	my ($table, $clone) = map { $self->{t}->table($_) } qw(rows clone);
	$self->{t}->htool("drop\t$clone");
	$self->make_table($table);
	$self->take($table);
	$each->($table, 'flushes and bulk loads');

	# HBase 2.5 fails to take a snapshot of a clone with MOB files.
	if (release_is_before('2.6') && !release_is_before('2.5'))
	{
		my $plain = $self->{t}->table('plain');
		$self->make_table($plain, 1);
		$self->take($plain);
	}
	$self->{t}->htool("restore\t$clone\t$self->{name}", "split\t$clone\tr4", $self->some_changes($clone));
	$self->take($clone);
	$each->($clone, 'a clone that was split');
	$self->{t}->htool("compactions\t$table\ton", "compact\t$table", "compactions\t$table\toff",
		$self->some_changes($table), "split\t$table\tr6");
	$self->take($table);
	$each->($table, 'a compaction and a split');
	return;
}

# Makes a table of about $mb MB in one family and several regions.  Its HFile indexes have several levels, which a scan
# cannot have fetched after its first row.
sub make_large_table
{
	my ($self, $table, $mb) = @_;
	$self->{t}->htool(
		"create\t$table\ta,VERSIONS=2,hfile.index.block.max.size=200,hfile.index.block.min.entries=2\t4\t8\tc",
		"compactions\t$table\toff");
	$self->declare($table, "$KEY, v text", "family 'a'");
	$self->{db}->do("ALTER FOREIGN TABLE live OPTIONS (insert_mode 'upsert')");
	for my $half (0, 1)
	{
		$self->{db}->do("INSERT INTO live SELECT md5(i::text), repeat(md5(i::text), 60)"
			. " FROM generate_series(1 + $half, $mb * 500, 2) AS i");
		$self->{t}->htool("flush\t$table");
	}
	$self->take($table);
	return $self->declare($table, "$KEY, v text", "family 'a'");
}

# Reads "kept" of a large table by a cursor, and calls $between after the first rows.  Returns whether the rows equal
# those of "live".
sub scan_survives
{
	my ($self, $between) = @_;
	my $db = $self->{db};
	my $live = $self->lines('SELECT k, md5(v) FROM live ORDER BY k');
	$db->do('BEGIN; DECLARE rows CURSOR FOR SELECT k, md5(v) FROM kept ORDER BY k');
	my $first = $self->lines('FETCH 10 rows');
	$between->();
	my $rest = $self->lines('FETCH ALL rows');
	$db->do('COMMIT');
	return @$live > 10 && "@$first @$rest" eq "@$live";
}

1;
