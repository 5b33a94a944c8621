# HTableTwinRun - runs random statements on a declaration of HTableDeclarations, and compares them with its twin.
#
# The table is loaded, may then lose columns, and meets reads, writes, EXPLAIN and ALTER TABLE, before and after
# ANALYZE.  With mvcc, its queries also run in an old snapshot.  Only the seed of rand() and the outcomes decide the
# statements.  A process has one pair of sessions.
package HTableTwinRun;

use strict;
use warnings;

use Exporter 'import';
use HTableBulk;
use HTableDeclarations qw(random_cell column_definition create_foreign create_parent create_twin);
use HTableOldSnapshot;
use HTableTest qw(release_is_before wait_for);
use HTableTimelines qw(has_timeline timeline_indexes);
use HTableTwinStatements qw(names cells random_query random_write load_statements column_sweep);
use HTableUtils qw(chance outcome pick state_of);
use JSON::PP qw(encode_json);
use List::Util qw(shuffle uniq);

our @EXPORT_OK = qw(prepare_database open_sessions foreign_session is_stamped families_of create_hbase_table
	try_declaration clean_up statements_run features_seen);

# A failure shows this many characters of each result.
use constant SHOWN_LENGTH => 4000;

my ($connect, $local, $foreign, $old, $meter, @log, %seen);

sub foreign_session { return $foreign }
sub statements_run { return @log }
sub features_seen { return %seen }

sub prepare_database
{
	my ($db) = @_;
	HTableBulk::use_staging($db, 'hbase');
	$db->do($_) for 'CREATE SCHEMA twin', HTableDeclarations::CREATE_DOMAIN, HTableTimelines::CREATE_OWNERS,
		'CREATE FUNCTION keep_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN coalesce(NEW, OLD); END $$';
	return;
}

# Takes a function that returns a new session.
sub open_sessions
{
	($connect) = @_;
	($local, $foreign) = map { $connect->() } 1, 2;
	$_->do("SET client_min_messages = error; SET timezone = 'UTC'; SET jit = off") for $local, $foreign;
	$local->do('SET search_path = twin, public');
	$old = HTableOldSnapshot->new($connect, $local, $foreign, \%seen);
	return $foreign->do("LOAD 'htable_fdw'; SET plan_cache_mode = force_generic_plan");
}

# ---- running statements ----

sub foreign_outcome
{
	my ($sql) = @_;
	push @log, $sql;
	return $meter ? $meter->($sql) : outcome($foreign, $sql);
}

# Runs a statement on the foreign table, and returns false if it fails with one of the permitted SQLSTATEs.
sub only_foreign
{
	my ($sql, @permitted) = @_;
	my ($state) = foreign_outcome($sql) =~ /^SQLSTATE (.*)/ or return 1;
	return 0 if grep { $_ eq $state } @permitted;
	die 'foreign: ', $foreign->errstr, "\n";
}

# Has the foreign table refused to lose a TTL or versions, which the twin lacks?  Only families a and c have several.
sub keeps_history
{
	my $error = $foreign->state eq '0A000' ? $foreign->errstr : '';
	return $error =~ /would lose its (?:TTL|older versions.*family "[ac]")/s
		|| ($error =~ /cannot write two versions/ && $local->ping > 1);
}

# Runs a statement on both tables, and returns whether it has succeeded.  The twin may need another form of it.
sub both
{
	my ($sql, $for_twin) = @_;
	my $found = foreign_outcome($sql);
	$for_twin = 'DO $$ BEGIN RAISE feature_not_supported; END $$' if keeps_history();
	my $expected = outcome($local, $for_twin // $sql);
	die join("\n", map { substr $_, 0, SHOWN_LENGTH }
		"local: $expected", $local->errstr // (), "foreign: $found", $foreign->errstr // ()), "\n"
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

sub is_stamped { my ($d) = @_; return scalar grep { $_->{is_clock} } @{ $d->{columns} } }

sub families_of { my ($d) = @_; return qw(a b c d), $d->{rows} ? 'e' : () }

sub create_hbase_table
{
	my ($d, $name, $has_endpoints) = @_;
	my %families = map { $_ => { VERSIONS => HTableDeclarations::FAMILIES->{$_} } } families_of($d);
	$families{c}{KEEP_DELETED_CELLS} = 'true' unless is_stamped($d);
	$families{':multirow'} = JSON::PP::false;
	$foreign->do("SELECT htable_create_table('hbase', '$name', '" . encode_json(\%families) . q{', '{\\\\x02,b}')});
	return if !$has_endpoints || release_is_before('2.5');
	$foreign->do("SELECT htable_set_endpoint('hbase', '$name', '$_')") for qw(aggregate multirow);
	return;
}

# Returns whether the table keeps snapshots, by its option or by default.
sub has_mvcc
{
	my ($d) = @_;
	my $options = $d->{options};
	my $expires = $options->{row_ttl} || grep { $_->{name} eq 'ttl' } @{ $d->{columns} };
	return $options->{mvcc}
		// ($d->{shape} eq 'row' && $options->{exclusive} && $options->{write_mode} eq 'transaction' && !$expires);
}

sub load
{
	my ($d) = @_;
	my $is_bulk = $d->{shape} eq 'row' && !grep({ $_->{type} eq 'map' } @{ $d->{columns} }) && chance(0.1)
		&& !$d->{options}{mvcc};
	my $suspends_mvcc = $is_bulk && has_mvcc($d);
	only_foreign("ALTER FOREIGN TABLE $d->{name} OPTIONS (mvcc 'off')") if $suspends_mvcc;
	only_foreign("SET htable_fdw.write_mode = 'bulk'") if $is_bulk;
	both(@$_) for load_statements($d);
	only_foreign('RESET htable_fdw.write_mode') if $is_bulk;
	only_foreign("ALTER FOREIGN TABLE $d->{name} OPTIONS (DROP mvcc)") if $suspends_mvcc;
	$local->do('UPDATE t SET c0 = NULL WHERE at % 10 < 3') if $d->{has_surplus};
	$seen{'bulk load'}++ if $is_bulk;
	only_foreign("ALTER TABLE t DROP $_") for forget_columns($d, grep { $_->{is_undeclared} } @{ $d->{columns} });
	only_foreign("SELECT htable_flush('hbase', '$d->{hbase_table}')") if chance($d->{rows} ? 0.4 : 0.04);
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
	return if !@columns || !$d->{options}{exclusive} || $d->{options}{write_mode} ne 'transaction' || is_stamped($d);
	splice @columns, pick(1, 1, 2);
	return $seen{index} += only_foreign("CREATE INDEX by_some ON $d->{name} (" . names(@columns) . ')', '0A000');
}

# ---- statements ----

# Runs an ALTER TABLE, unless the foreign table refuses it.  That table may get another $statement.
sub alter_both
{
	my ($subcommand, $statement) = @_;
	return 0 unless only_foreign(($statement // 'ALTER TABLE') . " t $subcommand", qw(0A000 55000));
	$seen{'ALTER TABLE'}++;
	$local->do("ALTER TABLE t $subcommand");
	# A new type or a domain rewrites the twin, which older snapshots then see empty.  NOT NULL does not hold for them.
	$old->renew if $subcommand =~ /TYPE|NOT NULL|small/ && $old->{is_open};
	return 1;
}

# Renames a column, whose cell only its name may give.  A new column may then take that name.
sub rename_column
{
	my ($d) = @_;
	my @columns = grep { $_->{name} =~ /^[cn]/ && !$_->{is_surplus} } @{ $d->{columns} };
	my @by_name = grep { ($_->{options}{column} // '') eq "a:$_->{name}" && !$_->{options}{element} } @columns;
	my $column = pick(@by_name ? @by_name : @columns) or return;
	my ($old_name, $new_name) = ($column->{name}, 'n' . ++$d->{names});
	return if grep { ($_->{generated} // '') =~ /\b$old_name\b/ } @{ $d->{columns} };
	# The previous release, which a meter may run, loses the values with ALTER FOREIGN TABLE.
	my $statement = $d->{name} eq 't' && !$meter && chance(0.7) ? 'ALTER FOREIGN TABLE' : 'ALTER TABLE';
	only_foreign("ALTER FOREIGN TABLE $d->{name} ALTER $old_name OPTIONS (DROP column)", qw(42704 0A000 55000))
		if @by_name && $old_name =~ /^c/ && !$meter;
	return unless alter_both("RENAME $old_name TO $new_name", $statement);
	$column->{name} = $new_name;
	$seen{"RENAME by $statement"}++;
	return if !@by_name || chance(0.5);
	my $added = random_cell($old_name, type => 'int4', collate => 0);
	return unless alter_both('ADD ' . column_definition($added, 0), $statement);
	$seen{'ADD of a former name'}++;
	return push @{ $d->{columns} }, { %$added, options => { column => 'a:unknown' } };
}

sub alter
{
	my ($d) = @_;
	my $name = 'n' . ++$d->{names};
	my $any = pick(grep { $_->{name} =~ /^[cn]/ && !$_->{is_surplus} } @{ $d->{columns} });
	my $kind = pick('add', 'default', $any ? qw(drop null type) : ());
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
	only_foreign("UPDATE pg_class SET reltuples = 1e6 WHERE oid = '$d->{name}'::regclass") if !$meter && chance(0.5);
	return;
}

sub vary_settings
{
	my @off = (qw(enable_hashjoin enable_mergejoin enable_sort enable_hashagg), map {"htable_fdw.enable_$_"}
		qw(key_range projection value_filter overwrite increment keep_rows lookup_join limit key_order
			single_row_commit));
	my @parallel = map {"SET $_ = 0"} qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size);
	$old->{settings} = join '; ', (map {"RESET $_"} @off, qw(parallel_setup_cost)),
		(map { chance(0.1) ? "SET $_ = off" : () } @off), chance(0.1) ? @parallel : ();
	return only_foreign($old->{settings});
}

# Prepares a query with parameters in place of its constants, and returns the statement that executes it.
sub with_generic_plan
{
	my ($sql) = @_;
	my @values;
	$sql =~ s{(?<!\w)\(('[^']*'|true|false|-?\d[-+.\w]*)\)::(\w+(?:\([\d,]+\)|\[\])?)}
		{push @values, "($1)::$2"; '$' . @values . "::$2"}ge;
	push @log, "DEALLOCATE ALL; PREPARE q AS $sql";
	$foreign->do($log[-1]);
	return 'EXECUTE q' . (@values ? '(' . join(', ', @values) . ')' : '');
}

sub query
{
	my ($d) = @_;
	my $sql = random_query($d);
	only_foreign('EXPLAIN (' . pick('VERBOSE', 'ANALYZE, VERBOSE', 'FORMAT JSON') . ") $sql")
		if !$meter && chance(0.2);
	# A locking clause would wait for this script's own transaction.
	$old->compare($sql, \@log) if $sql !~ / FOR / || $local->ping == 1;
	return both($sql) if chance(0.85);
	return both(with_generic_plan($sql), $sql);
}

sub write_rows
{
	my ($d) = @_;
	my ($sql, $for_twin) = random_write($d) or return 1;
	only_foreign("EXPLAIN (VERBOSE) $sql") if !$meter && chance(0.2);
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

sub create_tables
{
	my ($d) = @_;
	my $is_partition = !$d->{constraints} && !grep({ $_->{generated} } @{ $d->{columns} }) && chance(0.15);
	$seen{$_}++ for "shape $d->{shape}", @{ $d->{traits} // [] };
	$seen{partition}++ if $is_partition;
	$d->{name} = $is_partition ? 'part' : 't';
	only_foreign($_) for $is_partition ? create_parent($d, 't', 'part', $d->{hbase_table})
		: create_foreign($d, 't', $d->{hbase_table});
	$local->do(create_twin($d, 't'));
	load($d);
	reduce($d) if !$is_partition && !$d->{constraints} && chance($d->{rows} ? 0.08 : 0.25);
	create_triggers() if chance(0.08);
	create_index($d) if chance(0.3);
	only_foreign($_, '0A000') for has_timeline($d) ? timeline_indexes($d) : ();
	return;
}

# Runs $steps queries, writes or transactions, and dies at the first wrong result.  The declaration needs an empty
# `hbase_table` and a `clock`.
#
# $measure, if given, runs each statement of the foreign session and returns its outcome.  The planner then keeps its
# default settings and true statistics, without which it promises no costs.
sub try_declaration
{
	my ($d, $steps, $measure) = @_;
	($meter, @log) = ($measure);
	create_tables($d);
	$old->renew if !$meter && has_mvcc($d);
	both($_) for $d->{rows} && chance(0.25) ? column_sweep($d) : ();
	my $analyzed_at = int rand $steps * 0.8;
	for my $step (0 .. $steps - 1)
	{
		analyze($d) if $step == $analyzed_at;
		both($_) for $step == $analyzed_at ? column_sweep($d) : ();
		vary_settings() if !$meter && $step % 8 == 0;
		alter($d) if chance(0.04);
		rename_column($d) if chance(0.02);
		inspect($d) if chance(0.04);
		query($d) and next if chance(0.6);
		$d->{options}{write_mode} eq 'transaction' && chance(0.25) ? transaction($d) : write_rows($d);
		compare_tables($d) unless $meter;
	}
	compare_tables($d) if $d->{rows};
	return;
}

sub clean_up
{
	$old->end;
	$_->do('ROLLBACK') for grep { $_->ping > 1 } $local, $foreign;
	wait_for(60, sub { eval { open_sessions($connect) } }) if grep { !$_->ping } $local, $foreign;
	$local->do('DROP TABLE IF EXISTS twin.t');
	$foreign->do('RESET htable_fdw.write_mode; DROP FOREIGN TABLE IF EXISTS part');
	state_of($foreign, "DROP $_ t") for 'TABLE', 'FOREIGN TABLE';
	return $foreign->do('SELECT htable_drop_table(server_name, table_name, disable => true) FROM htable_indexes');
}

1;
