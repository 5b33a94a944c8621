# phoenix.pl - foreign tables that IMPORT FOREIGN SCHEMA makes of Apache Phoenix's
# tables show what Phoenix shows, and Phoenix shows what is written through them.
#
# Real tables, made and filled by Phoenix's own driver, random rows and queries.
# Runs in a sandbox whose HBase has Phoenix (tools/sandbox/suites-full.sh).
use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTablePhoenix qw(random_value shown pick is_end);
use HTableSnapshots;
use HTableTest;
use Test::More;

use constant SCHEMA => 'TAPPHX';
use constant ROWS => 60;				# a table
use constant WRITTEN => 25;				# a table, through the foreign one
use constant QUERIES => 40;				# a table
use constant TTL => 30;					# s

my $seed = $ENV{HTABLE_TEST_SEED} // 1_798_224_370;
srand $seed;
diag("HTABLE_TEST_SEED=$seed");

# Parts of the key are [name, type, 'DESC' or '']; columns [name, type, family].
my @all_types = map { my $name = $_; $name =~ s/\W+/_/g; [ "C_$name", $_, '' ] } HTablePhoenix::types();
my @tables = (
	{ name => 'SCALARS', keys => [ [ 'K', 'BIGINT', '' ] ], columns => \@all_types },
	{ name => 'NAMES', keys => [ [ 'K', 'VARCHAR', '' ] ], options => 'COLUMN_ENCODED_BYTES=0',
		columns => [ [ 'V', 'VARCHAR', '' ], [ 'N', 'UNSIGNED_INT', 'B' ], [ 'D', 'DECIMAL', 'A' ] ] },
	{ name => 'SALTED', keys => [ [ 'K1', 'INTEGER', '' ], [ 'K2', 'VARCHAR', 'DESC' ], [ 'K3', 'TIMESTAMP', 'DESC' ] ],
		options => 'SALT_BUCKETS=4', columns => [ [ 'V', 'VARCHAR(8)', '' ], [ 'N', 'SMALLINT', '' ] ] },
	{ name => 'ONECELL', keys => [ [ 'K', 'INTEGER', 'DESC' ] ], immutable => 1,
		columns => [ map { [ $_->[0], $_->[1], $_->[0] =~ /D/ ? 'B' : '' ] } @all_types ] },
	{ name => 'ARRAYS', keys => [ [ 'K', 'VARCHAR', '' ], [ 'L', 'INTEGER', '' ] ],
		columns => [ map { my $name = $_; $name =~ s/\W+/_/g; [ "C_$name", "$_ ARRAY", '' ] }
				qw(VARCHAR INTEGER UNSIGNED_LONG DECIMAL DOUBLE BOOLEAN TIMESTAMP CHAR(4)) ] },
	{ name => 'TEXTS', keys => [ [ 'K1', 'VARCHAR', '' ], [ 'K2', 'VARCHAR', 'DESC' ], [ 'K3', 'VARCHAR', '' ] ],
		columns => [ [ 'V', 'VARCHAR', '' ] ] },
	{ name => 'NUMBERS', keys => [ [ 'K1', 'DECIMAL', '' ], [ 'K2', 'DOUBLE', 'DESC' ], [ 'K3', 'DECIMAL', 'DESC' ] ],
		columns => [ [ 'V', 'INTEGER', '' ] ] },
	{ name => 'FIXED', keys => [ [ 'K1', 'CHAR(4)', 'DESC' ], [ 'K2', 'UNSIGNED_SMALLINT', '' ], [ 'K3', 'DATE', 'DESC' ],
			[ 'K4', 'BINARY(3)', '' ] ], options => 'SALT_BUCKETS=3, DEFAULT_COLUMN_FAMILY=\'q\'',
		columns => [ [ 'V', 'DATE', '' ] ] },
	{ name => 'BYTES', keys => [ [ 'K1', 'FLOAT', '' ], [ 'K2', 'TINYINT', 'DESC' ], [ 'K3', 'VARBINARY', '' ] ], columns => [] },
);

# ---- tables ----

sub full_name { return SCHEMA . '.' . $_[0]{name} }

# How conditions and SELECT name a column.
sub ours { return lc $_[0][0] }

sub is_variable { return $_[0] =~ /^(VARCHAR|DECIMAL|VARBINARY)/ }

sub create_table
{
	my ($table) = @_;
	my @keys = @{ $table->{keys} };
	my @columns = map { "$_->[0] $_->[1]" . (is_variable($_->[1]) && @keys > 1 ? '' : ' NOT NULL') } @keys;
	push @columns, map { ($_->[2] ? "$_->[2]." : '') . "$_->[0] $_->[1]" } @{ $table->{columns} };
	return sprintf 'CREATE %s TABLE %s (%s CONSTRAINT PK PRIMARY KEY (%s)) %s', $table->{immutable} ? 'IMMUTABLE' : '',
		full_name($table), join(', ', @columns), join(', ', map { "$_->[0] $_->[2]" } @keys), $table->{options} // '';
}

sub random_cell
{
	my ($type) = @_;
	return random_value($type) unless $type =~ /^(.*) ARRAY$/;
	my ($element, @values) = $1;
	push @values, random_value($element) for 1 .. 1 + int rand 4;
	@values = map { rand() < 0.2 ? undef : $_ } @values if $element =~ /^(VARCHAR|DECIMAL)$/;
	my $cast = { VARCHAR => '::text[]', DECIMAL => '::numeric[]' }->{$element} // '';
	return [ join('|', "a" . ($element =~ s{\(.*}{}r), map { $_ ? $_->[0] : 'n' } @values), 'ARRAY[' . join(', ', map { literal($_) } @values) . "]$cast" ];
}

sub random_row
{
	my ($table) = @_;
	my @keys = map { is_variable($_->[1]) && @{ $table->{keys} } > 1 && rand() < 0.2 ? undef : random_value($_->[1]) } @{ $table->{keys} };
	# nobody can write a row without a key
	return random_row($table) unless grep { defined } @keys;
	return (@keys, map { rand() < 0.25 ? undef : random_cell($_->[1]) } @{ $table->{columns} });
}

sub literal { return $_[0] ? $_[0][1] : 'NULL' }

sub upsert
{
	my ($phoenix, $table) = @_;
	my @row = random_row($table);
	$phoenix->run(sprintf('UPSERT INTO %s VALUES (%s)', full_name($table), join ', ', ('?') x @row), map { $_ ? $_->[0] : 'n' } @row);
}

# ---- comparing ----

sub all_columns { return (@{ $_[0]{keys} }, @{ $_[0]{columns} }) }

sub our_columns { return join ', ', map { shown(ours($_), $_->[1]) } all_columns($_[0]) }

sub their_columns { return join ', ', map { $_->[2] && $_->[2] ne 'DESC' ? "$_->[2].$_->[0]" : $_->[0] } all_columns($_[0]) }

sub lines { return map { join "\t", @$_ } @{ $_[0] } }

# A query whose results differ, and where they begin to.
sub show_difference
{
	my ($db, $query, $ours, $theirs) = @_;
	my $i = 0;
	$i++ while $i < @$ours && $i < @$theirs && $ours->[$i] eq $theirs->[$i];
	diag("ours, @{[ scalar @$ours ]} rows: ", $query->{ours} // '', "\ntheirs, @{[ scalar @$theirs ]} rows: ", $query->{theirs} // '',
		" with @{ $query->{parameters} // [] }\nrow $i: ", $ours->[$i] // 'none', "\nand:   ", $theirs->[$i] // 'none');
}

sub same_rows
{
	my ($db, $phoenix, $table, $name, %query) = @_;
	my $from = $query{from} // lc($query{view} // $table->{name});
	my $ours = eval { $db->selectall_arrayref('SELECT ' . our_columns($table) . " FROM $from " . ($query{ours} // '')) };
	my $error = $@;
	my @theirs = lines($phoenix->run('SELECT ' . their_columns($table) . ' FROM ' . SCHEMA . '.' . ($query{view} // $table->{name}) . ' ' . ($query{theirs} // ''),
		@{ $query{parameters} // [] }));
	my @ours = $ours ? lines($ours) : "error: $error";
	if (!$query{ordered})
	{
		@$_ = sort @$_ for \@ours, \@theirs;
	}
	ok(join("\n", @ours) eq join("\n", @theirs), $name) or show_difference($db, \%query, \@ours, \@theirs);
	return scalar @theirs;
}

# ---- queries ----

# What may be asked of a type; `order` is that of a part of the key.  Left out is what
# Phoenix answers wrongly: ranges of a part that begin where its NULLs are have these,
# too, and those of VARBINARY lose values with zero bytes.
sub operators
{
	my ($type, $order) = @_;
	return ('=') if $type eq 'BOOLEAN' || defined $order && $type eq 'VARBINARY';
	return $order eq 'DESC' ? ('=', '<', '<=') : ('=', '>', '>=') if defined $order && is_variable($type);
	return ('=', '<', '<=', '>', '>=', '<>');
}

# A condition as both sides write it, and Phoenix's parameters.
sub random_condition
{
	my ($table, $known) = @_;
	my @columns = all_columns($table);
	# those of the key count most
	my $i = rand() < 0.6 ? int rand @{ $table->{keys} } : int rand @columns;
	my ($name, $type, $family) = @{ $columns[$i] };
	my $theirs = $family && $family ne 'DESC' ? "$family.$name" : $name;
	my $value = sub {
		my $value = rand() < 0.6 ? pick(@$known)->[$i] : undef;
		return $value // random_value($type);
	};
	$name = lc $name;
	# Phoenix's key ranges for IS NULL can miss a key that ends in several NULLs, so it gets an expression.
	return ("$name IS NULL", $i < @{ $table->{keys} } ? "(CASE WHEN $theirs IS NULL THEN 1 ELSE 0 END) = 1" : "$theirs IS NULL")
		if $type =~ /ARRAY/ || rand() < 0.05;
	return ("$name IS NOT NULL", "$theirs IS NOT NULL") if rand() < 0.05;
	if (rand() < 0.2)
	{
		my @values = map { $value->() } 1 .. 2 + int rand 4;
		return ("$name IN (" . join(', ', map { literal($_) } @values) . ')',
			"$theirs IN (" . join(', ', ('?') x @values) . ')', map { $_->[0] } @values);
	}
	my $is_key = $i < @{ $table->{keys} };
	my $operator = pick(operators($type, $is_key ? $family : undef));
	my $one = $value->();
	# an end of the type's range has no next value, which Phoenix looks for in keys
	$one = random_value($type) while $is_key && is_end($one);
	# Phoenix takes NULL <> ? for true in some types
	my $also = $operator eq '<>' || $family eq 'DESC' ? 'IS NOT NULL AND' : '';
	return map({ $also ? "($_->[0] $also $_->[0] $_->[1])" : "$_->[0] $_->[1]" }
			[ $name, "$operator " . literal($one) ], [ $theirs, "$operator ?" ]), $one->[0];
}

sub random_query
{
	my ($table, $known) = @_;
	my (@ours, @theirs, @parameters);
	for (1 .. 1 + int rand 3)
	{
		my ($ours, $theirs, @more) = random_condition($table, $known);
		push @ours, $ours;
		push @theirs, $theirs;
		push @parameters, @more;
	}
	# with OR Phoenix misses rows that have no cell in a family of the condition, and takes
	# NULLs of the key for anything
	my $joint = rand() < 0.8 || grep({ $_->[2] } @{ $table->{columns} }) ? ' AND ' : ' OR ';
	my $also = $joint eq ' OR ' ? join '', map { " AND $_->[0] IS NOT NULL" } @{ $table->{keys} } : '';
	my %query = (
		ours => 'WHERE (' . join($joint, @ours) . ")$also",
		theirs => 'WHERE (' . join($joint, @theirs) . ")$also",
		parameters => \@parameters,
	);
	return %query if rand() < 0.6;
	# of texts of which one begins the other Phoenix then gives the longer first
	my $backwards = rand() < 0.4 && !(($table->{options} // '') =~ /SALT/ && grep { is_variable($_->[1]) } @{ $table->{keys} });
	my @order = map {
		my $down = ($_->[2] eq 'DESC') != $backwards;
		"$_->[0] " . ($down ? 'DESC' : 'ASC') . ' NULLS ' . ($backwards ? 'LAST' : 'FIRST')
	} @{ $table->{keys} };
	my $limit = rand() < 0.5 ? ' LIMIT ' . (1 + int rand 10) : '';
	$query{$_} .= ' ORDER BY ' . join(', ', @order) . $limit for qw(ours theirs);
	$query{ordered} = 1;
	return %query;
}

# ---- changes ----

# The same statement on the foreign table and on a local copy; not where the key is there.
sub change
{
	my ($db, $table, $sql) = @_;
	my $name = lc $table->{name};
	local $@;
	if (!eval { $db->do($sql =~ s/\{T\}/$name/r); 1 })
	{
		return 0 if $db->state eq '23505';
		diag("$sql: $@");
		return 0;
	}
	$db->do($sql =~ s/\{T\}/copy_$name/r);
	return 1;
}

sub insert_rows
{
	my ($db, $table) = @_;
	my $n = 0;
	$n += change($db, $table, 'INSERT INTO {T} VALUES (' . join(', ', map { literal($_) } random_row($table)) . ')') for 1 .. WRITTEN;
	return $n;
}

sub change_rows
{
	my ($db, $table, $known) = @_;
	my $n = 0;
	for (1 .. 6)
	{
		my ($condition) = random_condition($table, $known);
		my $column = pick(@{ $table->{columns} });
		$n += change($db, $table, $column && rand() < 0.7
			? 'UPDATE {T} SET ' . lc($column->[0]) . ' = ' . (rand() < 0.2 ? 'NULL' : literal(random_cell($column->[1]))) . " WHERE $condition"
			: "DELETE FROM {T} WHERE $condition AND " . lc($table->{keys}[0][0]) . ' > ' . literal(random_value($table->{keys}[0][1])));
	}
	return $n;
}

# ---- the test ----

my $phoenix = HTablePhoenix->new;
my $t = HTableTest->begin('phoenix');
my $db = $t->connect;

my $old = $phoenix->run('SELECT TABLE_NAME, TABLE_TYPE FROM SYSTEM.CATALOG WHERE TABLE_SCHEM = ? AND COLUMN_NAME IS NULL AND COLUMN_FAMILY IS NULL', 's' . SCHEMA);
$phoenix->run("DROP VIEW " . SCHEMA . ".$_->[0]") for grep { $_->[1] eq 'v' } @$old;
$phoenix->run("DROP TABLE " . SCHEMA . ".$_->[0]") for grep { $_->[1] eq 'u' } @$old;

for my $table (@tables)
{
	$phoenix->run(create_table($table));
	upsert($phoenix, $table) for 1 .. ROWS;
}

# Each line has a type and a default in Phoenix, and what that is in PostgreSQL.
my @constants = (
	[ 'INTEGER', '5', '5' ], [ 'BIGINT', '-5', '-5' ], [ 'BIGINT', '-9223372036854775808', '-9223372036854775808' ], [ 'UNSIGNED_TINYINT', '127', '127' ],
	[ 'FLOAT', '1.5', '1.5' ], [ 'DOUBLE', '1.5E-7', '1.5e-07' ], [ 'DOUBLE', '-0.25', '-0.25' ], [ 'DOUBLE', '3', '3' ],
	[ 'DECIMAL(5,2)', '-1.5', '-1.50' ], [ 'DECIMAL', '12345678901234567890123.5', '12345678901234567890123.5' ], [ 'BOOLEAN', 'false', 'false' ],
	[ 'VARCHAR', q{'it''s "so"'}, q{it's "so"} ], [ 'CHAR(3)', q{'a'}, 'a' ], [ 'VARBINARY', q{x'000a'}, '\x000a' ],
	[ 'DATE', q{DATE '2020-01-02 03:04:05.678'}, '2020-01-02 03:04:05.678+00' ],
	[ 'TIMESTAMP', q{TIMESTAMP '2020-01-02 03:04:05.678'}, '2020-01-02 03:04:05.678+00' ],
	[ 'INTEGER ARRAY', 'ARRAY[1,2]', '{1,2}' ], [ 'VARCHAR ARRAY', q{ARRAY['a','b,"']}, '{a,"b,\""}' ]);
for my $sql (
	'CREATE VIEW {S}.SALTED_ALL (MORE VARCHAR) AS SELECT * FROM {S}.SALTED',
	'CREATE VIEW {S}.SALTED_SOME AS SELECT * FROM {S}.SALTED WHERE K1 = 1',
	'CREATE TABLE {S}.INDEXED (K VARCHAR PRIMARY KEY, V VARCHAR)',
	'CREATE INDEX BY_V ON {S}.INDEXED (V)',
	'CREATE TABLE {S}.DEFAULTS (K VARCHAR PRIMARY KEY, V INTEGER DEFAULT 1 + 4, W INTEGER)',
	'CREATE TABLE {S}.CONSTANTS (K INTEGER NOT NULL, L VARCHAR DEFAULT \'l\', ' . join(', ', map { "C$_ $constants[$_][0] DEFAULT $constants[$_][1]" } 0 .. $#constants)
		. ' CONSTRAINT PK PRIMARY KEY (K, L))',
	'UPSERT INTO {S}.CONSTANTS (K) VALUES (1)',
	'UPSERT INTO {S}.CONSTANTS (K, C0, C1) VALUES (2, NULL, 7)',
	"UPSERT INTO {S}.INDEXED VALUES ('a', 'b')",
	"UPSERT INTO {S}.DEFAULTS (K, W) VALUES ('a', 1)",
	)
{
	$phoenix->run($sql =~ s/\{S\}/SCHEMA/ger);
}

# rows of which something is written in time live on, others end as a whole
$phoenix->run($_ =~ s/\{T\}/SCHEMA . '.ENDING'/er) for "CREATE TABLE {T} (K VARCHAR PRIMARY KEY, V VARCHAR, W INTEGER) TTL=" . TTL,
	map { "UPSERT INTO {T} VALUES ('$_', 'old', 0)" } qw(anew ended kept taken);
for my $w (1, 2)
{
	sleep 0.6 * TTL;
	$phoenix->run('UPSERT INTO ' . SCHEMA . ".ENDING (K, W) VALUES ('kept', $w)");
}
$phoenix->run('UPSERT INTO ' . SCHEMA . ".ENDING (K, W) VALUES ('anew', 3)");

my @notices;
{
	local $SIG{__WARN__} = sub { push @notices, @_ };
	$db->do('SET client_min_messages = notice');
	$db->{PrintWarn} = 1;
	$db->do('IMPORT FOREIGN SCHEMA ' . lc(SCHEMA) . " FROM SERVER $HTableTest::SERVER INTO public OPTIONS (case 'lower')");
	$db->{PrintWarn} = 0;
}
my $notices = join '', @notices;
like($notices, qr/skipped Phoenix view "TAPPHX.SALTED_SOME"/, 'a view with a condition is left out, and a notice says so');
like($notices, qr/"V": its default, \(1 \+ 4\), is no plain literal/, 'so is a column whose default is computed');
HTablePhoenix::define_escaped($db);

# Row 1 has no cells.  Row 3 gets them from the defaults of the foreign table, so Phoenix can compare both.
$db->do($_) for 'INSERT INTO constants (k) VALUES (3)', 'INSERT INTO constants (k, c0, c1) VALUES (4, NULL, 7), (5, 6, 7)',
	'UPDATE constants SET c0 = NULL WHERE k = 5';
is_deeply($db->selectrow_arrayref('SELECT ' . join(', ', map { "c$_ = " . $db->quote($constants[$_][2]) } 0 .. $#constants) . ' FROM constants WHERE k = 1'),
	[ (1) x @constants ], 'a row without cells has the constant defaults');
my @defaulted = map { $phoenix->run('SELECT L, ' . join(', ', map { "C$_" } 0 .. $#constants) . ' FROM ' . SCHEMA . ".CONSTANTS WHERE K = $_")->[0] } 1 .. 5;
is_deeply($defaulted[2], $defaulted[0], '... which are those of Phoenix');
is($db->selectrow_array(q{SELECT string_agg(k::text, ' ' ORDER BY k) FROM constants WHERE c0 IS NULL}), '2 4 5', 'a NULL is not the default');
is($db->selectrow_array(q{SELECT string_agg(k::text, ' ' ORDER BY k) FROM constants WHERE c0 = 5}), '1 3', '... also to a filter');
is_deeply([ @defaulted[ 3, 4 ] ], [ @defaulted[ 1, 1 ] ], '... and to Phoenix');

sub ending
{
	my $theirs = $phoenix->run('SELECT K, V, W FROM ' . SCHEMA . '.ENDING ORDER BY K');
	my $ours = $db->selectall_arrayref('SELECT k, v, w FROM ending ORDER BY k');
	return map { join ', ', map { join ':', map { $_ // '~' } @$_ } @$_ } $ours, $theirs;
}
my ($ours, $theirs) = ending();
is($ours, 'anew:~:3, kept:old:2', 'rows end by the TTL, and nothing of them comes back');
is($theirs, $ours, '... as in Phoenix');

# The foreign table is declared once more, on the files of a snapshot.
my $files = File::Temp->newdir;
my ($columns) = $db->selectrow_array(q{SELECT string_agg(format('%I %s OPTIONS (%s)', attname, atttypid::regtype, (SELECT string_agg(format('%I %L',
	option_name, option_value), ', ') FROM pg_options_to_table(attfdwoptions))), ', ') FROM pg_attribute WHERE attrelid = 'ending'::regclass AND attnum > 0});
my ($options) = $db->selectrow_array(q{SELECT string_agg(format('%I %L', option_name, option_value), ', ')
	FROM pg_foreign_table, pg_options_to_table(ftoptions) WHERE ftrelid = 'ending'::regclass});
$t->htool("drop-snapshot\ttap_ending");
$db->do("SELECT htable_snapshot('ending', 'tap_ending', '1 hour')");
HTableSnapshots::copy_files('tap_ending', SCHEMA . '.ENDING', "$files");
$db->do("CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$files');"
	. " CREATE FOREIGN TABLE ended ($columns) SERVER files OPTIONS ($options, snapshot 'tap_ending')");
is($db->selectrow_array(q{SELECT string_agg(concat_ws(':', k, coalesce(v, '~'), w), ', ' ORDER BY k) FROM ended}), $theirs, '... also in a snapshot');
is($db->selectrow_array("SELECT string_agg(k, ' ') FROM ending WHERE v IS NULL"), 'anew', '... whatever asks for them');
is($db->do("INSERT INTO ending (k, w) VALUES ('taken', 4)"), 1, 'the key of one that has ended is free');
($ours, $theirs) = ending();
like($ours, qr/taken:~:4/, '... for a new row');
is($theirs, $ours, '... also to Phoenix');

for my $table (@tables)
{
	my $name = $table->{name};
	my $rows = same_rows($db, $phoenix, $table, "$name: all rows are those of Phoenix");
	cmp_ok($rows, '>', 1, "$name: there are rows");
	is($db->selectrow_array("SELECT count(*) FROM $name"), $rows, "$name: so many are counted");
	my $known = [ map { [ random_row($table) ] } 1 .. 5 ];
	same_rows($db, $phoenix, $table, "$name: query $_", random_query($table, $known)) for 1 .. QUERIES;

	my $copy = 'copy_' . lc $name;
	$db->do("CREATE TABLE $copy AS SELECT * FROM $name");
	cmp_ok(insert_rows($db, $table), '>', 0, "$name: rows are written through the foreign table");
	same_rows($db, $phoenix, $table, "$name: Phoenix reads the rows that were written", from => $copy);
	is($phoenix->run('SELECT COUNT(*) FROM ' . full_name($table))->[0][0], $db->selectrow_array("SELECT count(*) FROM $copy"),
		"$name: and counts them");
	is(change_rows($db, $table, $known), 6, "$name: rows are changed and deleted");
	same_rows($db, $phoenix, $table, "$name: Phoenix reads what was changed", from => $copy);
	same_rows($db, $phoenix, $table, "$name: and so does the foreign table");
}

# what the view adds is NULL in rows of the table
my ($salted) = grep { $_->{name} eq 'SALTED' } @tables;
same_rows($db, $phoenix, { %$salted, columns => [ @{ $salted->{columns} }, [ 'MORE', 'VARCHAR', '' ] ] },
	'a view shows the rows of its table, with what it adds', view => 'SALTED_ALL');

is($db->selectrow_array(q{SELECT is_insertable_into FROM information_schema.tables WHERE table_name = 'indexed'}), 'YES',
	'the import leaves an indexed table writable');

$phoenix->finish;
$db->disconnect;
$t->finish;
done_testing();
