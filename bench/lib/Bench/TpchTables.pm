# TpchTables.pm - the eight tables of TPC-H, four times: local ones in schema tpch_local,
# foreign ones in tpch_foreign, moved and packed ones in tpch_packed, and tables of Phoenix.
package Bench::TpchTables;
use strict;
use warnings;

use File::Temp;
use FindBin qw($Bin);

use Bench::Backups;
use Bench::Servers qw(create_server drop_tables);

use constant REGIONS => 4;			# number of regions of orders and of lineitem

my $money = 'numeric(15,2)';

# The columns of each table, in the data generator's order.  A star marks the key columns.
my %COLUMNS = (
	region => '*r_regionkey integer; r_name char(25); r_comment varchar(152)',
	nation => '*n_nationkey integer; n_name char(25); n_regionkey integer; n_comment varchar(152)',
	supplier => '*s_suppkey integer; s_name char(25); s_address varchar(40); s_nationkey integer; s_phone char(15);'
		. " s_acctbal $money; s_comment varchar(101)",
	customer => '*c_custkey integer; c_name varchar(25); c_address varchar(40); c_nationkey integer; c_phone char(15);'
		. " c_acctbal $money; c_mktsegment char(10); c_comment varchar(117)",
	part => '*p_partkey integer; p_name varchar(55); p_mfgr char(25); p_brand char(10); p_type varchar(25);'
		. ' p_size integer;'
		. " p_container char(10); p_retailprice $money; p_comment varchar(23)",
	partsupp => "*ps_partkey integer; *ps_suppkey integer; ps_availqty integer; ps_supplycost $money;"
		. " ps_comment varchar(199)",
	orders => "*o_orderkey integer; o_custkey integer; o_orderstatus char(1); o_totalprice $money; o_orderdate date;"
		. ' o_orderpriority char(15); o_clerk char(15); o_shippriority integer; o_comment varchar(79)',
	lineitem => "*l_orderkey integer; l_partkey integer; l_suppkey integer; *l_linenumber integer; l_quantity $money;"
		. " l_extendedprice $money; l_discount $money; l_tax $money; l_returnflag char(1); l_linestatus char(1);"
		. " l_shipdate date;"
		. ' l_commitdate date; l_receiptdate date; l_shipinstruct char(25); l_shipmode char(10);'
		. ' l_comment varchar(44)');

# Returns the number and the text of each query.
sub queries
{
	my ($scale) = @_;
	my $text = do { local (@ARGV, $/) = "$Bin/tpch-queries.sql"; <> };
	return $text =~ s/:fraction/sprintf '%.10f', 0.0001 \/ $scale/er =~ /^-- (\d+) [^\n]*\n(.*?);/msg;
}

sub names
{
	my @names = sort keys %COLUMNS;
	return @names;
}

sub columns
{
	my ($table) = @_;
	return map { /^([*]?)(\w+) (.*)/ ? { key => $1, name => $2, type => $3 } : () } split /; /, $COLUMNS{$table};
}

sub key_of
{
	my ($table) = @_;
	return join ', ', map { $_->{name} } grep { $_->{key} } columns($table);
}

sub declared
{
	my ($table, $of_key) = @_;
	return join ', ', map {
		"$_->{name} $_->{type}" . ($_->{key} ? $of_key : '') . ($_->{type} =~ /char/ ? ' COLLATE "C"' : '')
			. ' NOT NULL'
	} columns($table);
}

# Returns the table's split points, which are order keys.
sub splits
{
	my ($table, $scale) = @_;
	return $table =~ /^(?:orders|lineitem)$/ ? map { int(6_000_000 * $scale * $_ / REGIONS) } 1 .. REGIONS - 1 : ();
}

sub load_local
{
	my ($db, $table, $file) = @_;
	$db->do("CREATE TABLE tpch_local.$table (" . declared($table, '') . ', PRIMARY KEY (' . key_of($table) . '))');
	$db->do("COPY tpch_local.$table FROM STDIN (DELIMITER '|')");
	open my $in, '<', $file or die "$file: $!\n";
	while (my $line = readline $in) { $db->pg_putcopydata($line =~ s/[|]$//r) }
	close $in;
	$db->pg_putcopyend;
	$db->do("VACUUM ANALYZE tpch_local.$table");
	return;
}

sub fill
{
	my ($db, $schema, $table, $remote) = @_;
	my $columns = join ', ', map { $_->{name} } columns($table);
	$db->do("ALTER FOREIGN TABLE $schema.$table OPTIONS (ADD insert_mode 'upsert')");
	$db->do("INSERT INTO $schema.$table ($columns) TABLE tpch_local.$table");
	$db->do("SELECT htable_flush('tpch', '$remote')");
	return;
}

sub load_foreign
{
	my ($db, $table, $scale) = @_;
	my $splits = join ', ', map { sprintf q('\x%08X'), 0x8000_0000 + $_ } splits($table, $scale);
	drop_tables($db, 'tpch', "tpch_$table");
	$db->do(qq{SELECT htable_create_table('tpch', 'tpch_$table', '"f"', split_keys => ARRAY[$splits]::bytea[])});
	$db->do("CREATE FOREIGN TABLE tpch_foreign.$table (" . declared($table, " OPTIONS (column ':key')") . ')'
		. " SERVER tpch OPTIONS (table_name 'tpch_$table', family 'f', encoding 'phoenix', cache_blocks 'on')");
	fill($db, 'tpch_foreign', $table, "tpch_$table");
	return;
}

sub load_packed
{
	my ($db, $table) = @_;
	drop_tables($db, 'tpch', "tpch_packed_$table");
	$db->do("CREATE TABLE tpch_packed.$table (LIKE tpch_local.$table INCLUDING ALL);"
		. " INSERT INTO tpch_packed.$table TABLE tpch_local.$table");
	$db->do($_) for "SELECT htable_move('tpch_packed.$table', 'tpch', 'tpch_packed_$table')",
		"ALTER FOREIGN TABLE tpch_packed.$table OPTIONS (cache_blocks 'on')",
		"SELECT htable_flush('tpch', 'tpch_packed_$table')";
	return;
}

# Creates the table in Phoenix with default options, and fills it through an imported foreign table.
sub load_phoenix
{
	my ($db, $phoenix, $table, $scale) = @_;
	my $columns = join ', ',
		map { "$_->{name} $_->{type}" =~ s/numeric/decimal/r . ($_->{key} ? ' NOT NULL' : '') } columns($table);
	my $splits = join ', ', splits($table, $scale);
	$phoenix->must("DROP TABLE IF EXISTS $table");
	$phoenix->must("CREATE TABLE $table ($columns CONSTRAINT pk PRIMARY KEY (" . key_of($table) . '))'
		. ($splits ? " SPLIT ON ($splits)" : ''));
	$db->do(qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table)}
		. qq{ FROM SERVER tpch INTO tpch_phoenix OPTIONS (case 'lower', source 'phoenix')});
	fill($db, 'tpch_phoenix', $table, uc $table);
	return;
}

# Loads all tables.  With $option{keep}, the tables of the last run are reused if they have this scale.
sub load
{
	my ($db, $phoenix, $scale, %option) = @_;
	my $loaded = $db->selectrow_array("SELECT obj_description(to_regnamespace('tpch_local'), 'pg_namespace')");
	return if $option{keep} && ($loaded // '') eq $scale;

	my $folder = File::Temp->newdir;
	system($ENV{TPCH_GENERATOR}, '--scale-factor', $scale, '--output-dir', "$folder") == 0
		or die "the generator failed\n";
	create_server($db, 'tpch');
	$db->do("DROP SCHEMA IF EXISTS tpch_$_ CASCADE; CREATE SCHEMA tpch_$_") for qw(local foreign packed phoenix);
	Bench::Backups::take($db) if $option{packed};
	foreach my $table (names())
	{
		print {*STDERR} "loading $table\n";
		load_local($db, $table, "$folder/$table.tbl");
		load_foreign($db, $table, $scale);
		load_packed($db, $table) if $option{packed};
		load_phoenix($db, $phoenix, $table, $scale) if $phoenix;
	}
	# The subqueries of queries 17 and 20 search by these columns.
	$db->do('CREATE INDEX ON tpch_local.lineitem (l_partkey, l_suppkey)');
	$db->do("COMMENT ON SCHEMA tpch_local IS '$scale'");
	return;
}

1;
