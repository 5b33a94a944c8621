# declarations.pl - however a table is declared, statements give the results of a local twin, and no internal error.
#
# Each random declaration is loaded, may then lose columns, and meets random reads, writes, EXPLAIN and ALTER TABLE,
# before and after ANALYZE.  A failure shows all its statements, and how to repeat it alone.
#
#	HTABLE_TEST_SEED			decides the declarations and statements
#	HTABLE_TEST_DECLARATIONS	how many declarations
#	HTABLE_TEST_FIRST			the number of the first
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBulk;
use HTableDeclarations qw(random_declaration random_cell column_definition create_foreign create_parent
	create_twin);
use HTableTest qw(how_many release_is_before wait_for);
use HTableTwinStatements qw(names cells random_query random_write load_statements);
use HTableUtils qw(chance outcome pick state_of);
use JSON::PP qw(encode_json);
use List::Util qw(shuffle uniq);
use Test::More;

use constant { STATEMENTS => 24, DECLARATIONS_PER_HBASE_TABLE => 60, MAX_FAILURES => 5 };

my $seed = $ENV{HTABLE_TEST_SEED} // 1;
my $first = $ENV{HTABLE_TEST_FIRST} // 1;
my $declarations = how_many('HTABLE_TEST_DECLARATIONS', 60, 1500);
my $t = HTableTest->begin("declarations$seed");
my @endpoints = qw(aggregate multirow);
my ($local, $foreign, @log, %seen, %uses);

sub open_sessions
{
	($local, $foreign) = map { $t->connect } 1, 2;
	$_->do("SET client_min_messages = error; SET timezone = 'UTC'; SET jit = off") for $local, $foreign;
	$local->do('CREATE SCHEMA IF NOT EXISTS twin; SET search_path = twin, public');
	return $foreign->do("LOAD 'htable_fdw'; SET plan_cache_mode = force_generic_plan");
}

# ---- running statements ----

# Runs a statement on the foreign table, and returns false if it fails with one of the permitted SQLSTATEs.
sub only_foreign
{
	my ($sql, @permitted) = @_;
	push @log, $sql;
	my ($state) = outcome($foreign, $sql) =~ /^SQLSTATE (.*)/ or return 1;
	return 0 if grep { $_ eq $state } @permitted;
	die 'foreign: ', $foreign->errstr, "\n";
}

# Runs a statement on both tables, and returns whether it has succeeded.  The twin may need another form of it.
sub both
{
	my ($sql, $for_twin) = @_;
	push @log, $sql;
	my ($expected, $found) = (outcome($local, $for_twin // $sql), outcome($foreign, $sql));
	die join("\n", "local: $expected", $local->errstr // (), "foreign: $found", $foreign->errstr // ()), "\n"
		if $found ne $expected || $found =~ /^SQLSTATE (?:XX|42|08)/;
	$seen{ $found =~ /^SQLSTATE/ ? $found : $found =~ /^0?$/ ? 'no rows' : 'rows' }++;
	return $found !~ /^SQLSTATE/;
}

sub compare_tables
{
	my ($d) = @_;
	return both('SELECT ' . names(grep { !$_->{varies} } @{ $d->{columns} }) . ' FROM t');
}

# ---- tables ----

# Returns an empty HBase table.  Creating one takes a second, so they are reused.  Explicit timestamps would be hidden
# by the delete markers of current ones, so they have a table of their own.
sub empty_hbase_table
{
	my ($d) = @_;
	my $kind = (grep { $_->{is_clock} } @{ $d->{columns} }) ? 'stamped' : 'current';
	my $name = $t->table($kind);
	if ($uses{$kind}++ % DECLARATIONS_PER_HBASE_TABLE == 0)
	{
		my %families = map { $_ => { VERSIONS => HTableDeclarations::FAMILIES->{$_} } } qw(a b c d);
		$families{c}{KEEP_DELETED_CELLS} = 'true' if $kind eq 'current';
		$t->htool("drop\t$name");
		$foreign->do("SELECT htable_create_table('hbase', '$name', '" . encode_json(\%families) . q{', '{\\\\x02,b}')});
		my $has_endpoints = $uses{$kind} % (2 * DECLARATIONS_PER_HBASE_TABLE) > 1 && !release_is_before('2.5');
		$foreign->do("SELECT htable_set_endpoint('hbase', '$name', '$_')") for $has_endpoints ? @endpoints : ();
	}
	$foreign->do("CREATE FOREIGN TABLE whole (k bytea OPTIONS (column ':key')) SERVER hbase"
		. " OPTIONS (table_name '$name', extra_families 'a,b,c,d'); DELETE FROM whole; DROP FOREIGN TABLE whole");
	return $name;
}

sub load
{
	my ($d) = @_;
	my $is_bulk = $d->{shape} eq 'row' && !grep({ $_->{type} eq 'map' } @{ $d->{columns} }) && chance(0.1);
	only_foreign("SET htable_fdw.write_mode = 'bulk'") if $is_bulk;
	both(@$_) for load_statements($d);
	only_foreign('RESET htable_fdw.write_mode') if $is_bulk;
	$local->do('UPDATE t SET c0 = NULL WHERE at % 10 < 3') if $d->{has_surplus};
	$seen{'bulk load'}++ if $is_bulk;
	only_foreign("SELECT htable_flush('hbase', '$d->{hbase_table}')") if chance(0.04);
	return;
}

# Removes columns from the twin and the description.  Returns their names, in an order in which they can be dropped.
sub forget_columns
{
	my ($d, @columns) = @_;
	my %is_gone = map { $_ => 1 } @columns;
	my @names = map { $_->{name} }
		sort { !($a->{generated} || $a->{fixed}) <=> !($b->{generated} || $b->{fixed}) } @columns;
	$d->{$_} = [ grep { !$is_gone{$_} } @{ $d->{$_} } ] for qw(columns key);
	$local->do("ALTER TABLE t DROP $_") for @names;
	return @names;
}

# Leaves a table with only its key, or without it, by DROP COLUMN or by a new declaration.
sub reduce
{
	my ($d) = @_;
	my @cells = cells($d);
	my @virtual = grep { $_->{is_virtual} } @{ $d->{columns} };
	my $families = join ',', uniq $d->{options}{extra_families} // (),
		map { $_->{options}{column} =~ /^(\w+):/ } @cells;
	if ($d->{shape} eq 'row' && @cells && chance(0.6))
	{
		my @names = forget_columns($d, @cells);
		$seen{'only keys'}++;
		return only_foreign('ALTER TABLE t ' . join ', ', map {"DROP $_"} @names) if chance(0.5);
		$d->{options}{extra_families} = $families;
	}
	else
	{
		return if @{ $d->{key} } + @virtual == @{ $d->{columns} };
		forget_columns($d, @{ $d->{key} }, @virtual);
		delete @{ $d->{options} }{qw(key key_prefix salt_buckets)};
		$seen{'no key'}++;
	}
	only_foreign($_) for 'DROP FOREIGN TABLE t', create_foreign($d, 't', $d->{hbase_table});
	return;
}

# Row triggers make a write read all columns.
sub create_triggers
{
	return only_foreign('CREATE TRIGGER nothing ' . pick('BEFORE', 'AFTER')
		. ' INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION keep_row()');
}

sub create_index
{
	my ($d) = @_;
	my @columns = shuffle grep { $_->{name} =~ /^[ckg]/ && $_->{type} !~ /json|\[|interval/ } @{ $d->{columns} };
	return if !@columns || !$d->{options}{exclusive} || $d->{options}{write_mode} ne 'transaction'
		|| grep { $_->{is_clock} } @{ $d->{columns} };
	splice @columns, pick(1, 1, 2);
	return $seen{index} += only_foreign("CREATE INDEX by_some ON $d->{name} (" . names(@columns) . ')', '0A000');
}

# ---- statements ----

# Runs an ALTER TABLE, unless the foreign table refuses it.
sub alter_both
{
	my ($subcommand) = @_;
	return 0 unless only_foreign("ALTER TABLE t $subcommand", qw(0A000 55000));
	$seen{'ALTER TABLE'}++;
	return $local->do("ALTER TABLE t $subcommand");
}

sub alter
{
	my ($d) = @_;
	my $name = 'n' . ++$d->{names};
	my $any = pick(grep { $_->{name} =~ /^[cn]/ && !$_->{is_surplus} } @{ $d->{columns} });
	my $kind = pick('add', 'default', $any ? qw(drop rename null type) : ());
	if ($kind =~ /add|default/)
	{
		return if $d->{shape} eq 'cells';
		my $column = random_cell($name,
			$kind eq 'default' ? (type => 'int4', collate => 0, needed => 1, not_null => 1) : ());
		return unless alter_both('ADD ' . column_definition($column, 0) . ($kind eq 'default' ? ' DEFAULT 7' : ''));
		return push @{ $d->{columns} }, { %$column, options => { column => "a:$name" } };
	}
	return if grep { ($_->{generated} // '') =~ /\b$any->{name}\b/ } @{ $d->{columns} };
	forget_columns($d, $any) if $kind eq 'drop' && only_foreign("ALTER TABLE t DROP $any->{name}", '0A000');
	$any->{name} = $name if $kind eq 'rename' && alter_both("RENAME $any->{name} TO $name");
	alter_both("ALTER $any->{name} " . ($any->{needed} ? pick('SET', 'DROP') : 'DROP') . ' NOT NULL')
		if $kind eq 'null';
	alter_both("ALTER $any->{name} TYPE varchar") if $kind eq 'type' && $any->{type} eq 'text';
	return;
}

# Statistics of a far larger table make the planner choose seeks, skip scans, lookup joins and indexes.
sub analyze
{
	my ($d) = @_;
	only_foreign('ANALYZE t');
	only_foreign("UPDATE pg_class SET reltuples = 1e6 WHERE oid = '$d->{name}'::regclass") if chance(0.5);
	return;
}

sub vary_settings
{
	my @off = (qw(enable_hashjoin enable_mergejoin enable_sort enable_hashagg), map {"htable_fdw.enable_$_"}
		qw(key_range projection value_filter overwrite increment keep_rows lookup_join limit key_order
			single_row_commit));
	my @parallel = map {"SET $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);
	return only_foreign(join '; ', (map {"RESET $_"} @off, qw(parallel_setup_cost)),
		(map { chance(0.1) ? "SET $_ = off" : () } @off), chance(0.1) ? @parallel : ());
}

# Prepares a query with parameters in place of its constants, and returns the statement that executes it.
sub with_generic_plan
{
	my ($sql) = @_;
	my @values;
	$sql =~ s{(?<!\w)\(('[^']*'|[-+.\w]+)\)::(\w+(?:\([\d,]+\)|\[\])?)}
		{push @values, "($1)::$2"; '$' . @values . "::$2"}ge;
	push @log, "DEALLOCATE ALL; PREPARE q AS $sql";
	$foreign->do($log[-1]);
	return 'EXECUTE q' . (@values ? '(' . join(', ', @values) . ')' : '');
}

sub query
{
	my ($d) = @_;
	my $sql = random_query($d);
	only_foreign('EXPLAIN (' . pick('VERBOSE', 'ANALYZE, VERBOSE', 'FORMAT JSON') . ") $sql") if chance(0.2);
	return both($sql) if chance(0.85);
	return both(with_generic_plan($sql), $sql);
}

sub write_rows
{
	my ($d) = @_;
	my ($sql, $for_twin) = random_write($d) or return 1;
	only_foreign("EXPLAIN (VERBOSE) $sql") if chance(0.2);
	$seen{ $sql =~ s/ .*//sr }++;
	return both($sql, $for_twin);
}

sub transaction
{
	my ($d) = @_;
	both($_) for 'BEGIN', 'SAVEPOINT s';
	for (0 .. rand 3)
	{
		both(write_rows($d) && query($d) && chance(0.9) ? 'SAVEPOINT s' : 'ROLLBACK TO s');
	}
	return both(chance(0.8) ? 'COMMIT' : 'ROLLBACK');
}

sub inspect
{
	my ($d) = @_;
	return only_foreign("SELECT * FROM htable_key_ranges('$d->{name}', 3)", '0A000') if chance(0.3);
	return only_foreign('EXPLAIN (ANALYZE, VERBOSE) SELECT t, tableoid FROM t') if chance(0.3);
	return both("SELECT reason FROM htable_check_table('$d->{name}') WHERE bad > 0", 'SELECT 1 WHERE false');
}

sub try_declaration
{
	my ($number) = @_;
	my $d = random_declaration($foreign->{pg_server_version} >= 180_000);
	my $is_partition = !$d->{constraints} && !grep({ $_->{generated} } @{ $d->{columns} }) && chance(0.15);
	$d->{hbase_table} = empty_hbase_table($d);
	$d->{clock} = 1_000_000 * $number;
	$seen{"shape $d->{shape}"}++;
	$seen{partition}++ if $is_partition;
	$d->{name} = $is_partition ? 'part' : 't';
	only_foreign($_) for $is_partition ? create_parent($d, 't', 'part', $d->{hbase_table})
		: create_foreign($d, 't', $d->{hbase_table});
	$local->do(create_twin($d, 't'));
	load($d);
	reduce($d) if !$is_partition && !$d->{constraints} && chance(0.25);
	create_triggers() if chance(0.08);
	create_index($d) if chance(0.3);
	my $analyzed_at = int rand STATEMENTS * 0.8;
	for my $step (0 .. STATEMENTS - 1)
	{
		analyze($d) if $step == $analyzed_at;
		vary_settings() if $step % 8 == 0;
		alter($d) if chance(0.04);
		inspect($d) if chance(0.04);
		query($d) and next if chance(0.6);
		$d->{options}{write_mode} eq 'transaction' && chance(0.25) ? transaction($d) : write_rows($d);
		compare_tables($d);
	}
	return;
}

sub clean_up
{
	$_->do('ROLLBACK') for grep { $_->ping > 1 } $local, $foreign;
	wait_for(60, sub { eval { open_sessions() } }) if grep { !$_->ping } $local, $foreign;
	$local->do('DROP TABLE IF EXISTS twin.t');
	$foreign->do('RESET htable_fdw.write_mode; DROP FOREIGN TABLE IF EXISTS part');
	state_of($foreign, "DROP $_ t") for 'TABLE', 'FOREIGN TABLE';
	return $foreign->do('SELECT htable_drop_table(server_name, table_name, disable => true) FROM htable_indexes');
}

open_sessions();
HTableBulk::use_staging($foreign, 'hbase');
$foreign->do($_) for HTableDeclarations::CREATE_DOMAIN,
	'CREATE FUNCTION keep_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN coalesce(NEW, OLD); END $$';
my $failures = 0;
for my $number ($first .. $first + $declarations - 1)
{
	srand $seed * 100_003 + $number;
	@log = ();
	unless (eval { try_declaration($number); 1 })
	{
		diag(join ";\n", "HTABLE_TEST_SEED=$seed HTABLE_TEST_FIRST=$number HTABLE_TEST_DECLARATIONS=1", @log, $@);
		$failures++;
	}
	clean_up();
	last if $failures == ($ENV{HTABLE_TEST_FAILURES} // MAX_FAILURES);
}
is($failures, 0, "$declarations declarations behave like their twins");
note explain \%seen;
# A short run with another seed may miss a rare feature by chance.
my $is_representative = $declarations >= ($seed == 1 && $first == 1 ? 60 : 500);
cmp_ok($seen{$_} // 0, '>', 0, "the run has met: $_") for !$is_representative ? () :
	(map({"shape $_"} qw(row versions cells)), 'only keys', 'no key', 'partition', 'index', 'bulk load', 'ALTER TABLE',
		qw(INSERT UPDATE DELETE), 'SQLSTATE 23505');
cmp_ok($seen{rows}, '>', $seen{'no rows'} // 0, 'most statements have found rows') if $is_representative;
$_->disconnect for $local, $foreign;
done_testing();
