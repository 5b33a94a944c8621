# declarations.pl - however a table is declared, statements give the results of a local twin, and no internal error.
#
# HTableTwinRun runs each random declaration.  A failure shows all its statements, and how to repeat it alone.
#
#	HTABLE_TEST_SEED			decides the database's collation, the declarations and statements
#	HTABLE_TEST_DECLARATIONS	how many declarations
#	HTABLE_TEST_FIRST			the number of the first
#	HTABLE_TEST_LAYOUT			"packed" packs all tables that can be, and not only every fourth
#	HTABLE_TEST_MVCC			"on" also runs the queries of packed tables in an old snapshot (HTableOldSnapshot)
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableDeclarations qw(locale_of_seed pack_cells random_declaration);
use HTableLargeTables qw(enlarge);
use HTableTest qw(how_many);
use HTableTwinRun qw(prepare_database open_sessions foreign_session is_stamped families_of create_hbase_table
	try_declaration clean_up statements_run features_seen);
use Test::More;

use constant { STATEMENTS => 24, DECLARATIONS_PER_HBASE_TABLE => 60, MAX_FAILURES => 5, PACKED_EVERY => 4 };

# Few tables are large, and they have a part of their full size, since each write is followed by a comparison.
# With the default seed, they have all shapes and traits.
use constant { LARGE_EVERY => 11, LARGE_SCALE => 0.2 };

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
my $first = $ENV{HTABLE_TEST_FIRST} // 1;
my $declarations = how_many('HTABLE_TEST_DECLARATIONS', 60, 1500);
my $t = HTableTest->begin("declarations$seed", locale => locale_of_seed($seed));
my %uses;

# Returns an empty HBase table.  Creating one takes a second, so they are reused.  Explicit timestamps would be hidden
# by the delete markers of current ones, so they have a table of their own.  The markers of large tables would slow
# down the small ones.
sub empty_hbase_table
{
	my ($d) = @_;
	my $kind = (is_stamped($d) ? 'stamped' : 'current') . ($d->{rows} ? '_large' : '');
	my $name = $t->table($kind);
	if ($uses{$kind}++ % DECLARATIONS_PER_HBASE_TABLE == 0)
	{
		$t->htool("drop\t$name");
		create_hbase_table($d, $name, $uses{$kind} % (2 * DECLARATIONS_PER_HBASE_TABLE) > 1);
	}
	my $families = join ',', families_of($d);
	foreign_session()->do("CREATE FOREIGN TABLE whole (k bytea OPTIONS (column ':key')) SERVER hbase"
		. " OPTIONS (table_name '$name', extra_families '$families'); DELETE FROM whole; DROP FOREIGN TABLE whole");
	return $name;
}

# A table whose rows expire cannot have the option.  With element_widths, one keeps it without packed columns.
sub use_mvcc
{
	my ($d) = @_;
	my $options = $d->{options};
	return $options->{mvcc} = '0' if !grep({ $_ eq 'packed' } @{ $d->{traits} }) || $options->{row_ttl}
		|| !$options->{row_marker}
		|| grep { $_->{name} eq 'ttl' } @{ $d->{columns} };
	return @$options{qw(mvcc exclusive write_mode element_widths)} = (qw(on on transaction), '');
}

# For partial images, two of three tables leave some of their columns in cells of their own.
sub own_cells
{
	my ($d, $number) = @_;
	my @names = map { $_->{name} } @{ $d->{columns} };
	return $ENV{HTABLE_TEST_MVCC} && $number % 3 ? @names[ grep { ($_ + $number) % 2 } keys @names ] : ();
}

open_sessions(sub { $t->connect });
prepare_database(foreign_session());
my $failures = 0;
for my $number ($first .. $first + $declarations - 1)
{
	srand $seed * 100_003 + $number;
	my $d = random_declaration(foreign_session()->{pg_server_version} >= 180_000);
	enlarge($d, LARGE_SCALE) if $number % LARGE_EVERY == 2;
	push @{ $d->{traits} }, 'packed' if ($number % PACKED_EVERY == 0 || ($ENV{HTABLE_TEST_LAYOUT} // '') eq 'packed')
		&& pack_cells($d, own_cells($d, $number));
	use_mvcc($d) if $ENV{HTABLE_TEST_MVCC};
	@$d{qw(hbase_table clock)} = (empty_hbase_table($d), 1_000_000 * $number);
	unless (eval { try_declaration($d, STATEMENTS); 1 })
	{
		diag(join ";\n", "HTABLE_TEST_SEED=$seed HTABLE_TEST_FIRST=$number HTABLE_TEST_DECLARATIONS=1",
			statements_run(), $@);
		$failures++;
	}
	clean_up();
	last if $failures == ($ENV{HTABLE_TEST_FAILURES} // MAX_FAILURES);
}
is($failures, 0, "$declarations declarations behave like their twins");
my %seen = features_seen();
note explain \%seen;
# A short run with another seed may miss a rare feature by chance.
my $is_representative = $declarations >= ($seed == 1 && $first == 1 ? 60 : 500);
cmp_ok($seen{$_} // 0, '>', 0, "the run has met: $_") for !$is_representative ? () :
	(map({"shape $_"} qw(row versions cells)), 'only keys', 'no key', 'partition', 'index', 'bulk load', 'ALTER TABLE',
		'RENAME by ALTER FOREIGN TABLE', 'ADD of a former name',
		qw(INSERT UPDATE DELETE), 'SQLSTATE 23505', 'large values', 'wide rows', 'sparse columns', 'packed');
ok($seen{'old rows'}, 'queries in old snapshots have differed from the current rows') if $ENV{HTABLE_TEST_MVCC};
cmp_ok($seen{rows}, '>', $seen{'no rows'} // 0, 'most statements have found rows') if $is_representative;
done_testing();
