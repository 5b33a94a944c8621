# HTablePlans - random joins, sub-selects and writes, and the planner settings under which they run.
#
#	make_tables($t)		two sessions (far, near); the same names are foreign tables in far and local ones in near
#	random_settings()	SET statements
#	random_query()		a SELECT whose rows do not depend on its plan
#	random_write()		the statement, its table, and whether it may be committed without thinning out the data
#
# All tables have the columns k (unique), n, m and s.
package HTablePlans;

use strict;
use warnings;

use Exporter 'import';
use File::Temp;

our @EXPORT_OK = qw(make_tables random_settings random_query random_write);

my @targets = qw(small plain salted parted parted mixed mixed local local_parted local_parted parent);
my @sources = (@targets, qw(small plain local composite landed unioned));

sub _pick { my @choices = @_; return $choices[ rand @choices ] }
sub _number { return int rand 45 }

# ---- tables ----

sub _rows
{
	my ($from, $to, $step) = @_;
	return "SELECT i AS k, nullif(i * 7 % 47, 2) AS n, i % 9 AS m, nullif('s' || i % 13, 's5') AS s"
		. " FROM generate_series($from, $to, $step) AS i";
}

# All foreign tables share one HBase table, under prefixes, except the one that is salted.
sub _leaf
{
	my ($t, $is_foreign, $name, @order) = @_;
	my %type = (k => 'int', n => 'int', m => 'int', s => 'text');
	my %is_key = (k => 1, m => $name eq 'composite');
	my $columns = join ', ', map {
		"$_ $type{$_}" . ($is_foreign && $is_key{$_} ? " OPTIONS (column ':key')" : '')
			. ({ k => ' NOT NULL', s => ' COLLATE "C"' }->{$_} // '')
	} @order ? @order : qw(k n m s);
	return "CREATE TABLE $name ($columns, UNIQUE (k))" unless $is_foreign;
	my $place = $name eq 'salted'
		? "table_name '" . $t->table('salted') . "', encoding 'phoenix', salt_buckets '3', row_marker 'cf:_0'"
		: "table_name '" . $t->table('all') . "', encoding 'ordered', key_prefix '$name.', row_marker 'cf:_'";
	return "CREATE FOREIGN TABLE $name ($columns) SERVER hbase OPTIONS (family 'cf', $place)";
}

sub _schema
{
	my ($t, $is_foreign) = @_;
	my $attach = sub { "ALTER TABLE $_[0] ATTACH PARTITION $_[1] FOR VALUES FROM ($_[2]) TO ($_[3])" };
	return (
		(map { _leaf($t, $is_foreign, $_) } qw(small plain large salted parted1 parted3 mixed1 child)),
		(map { _leaf($t, $is_foreign, $_, qw(s m k n)) } qw(composite parted2 mixed2b)),
		(map { _leaf($t, 0, $_) } qw(local parent mixed2a mixed3 local_parted1 local_parted2 local_parted3)),
		(map { "CREATE TABLE $_ (LIKE local) PARTITION BY RANGE (k)" } qw(parted mixed mixed2 local_parted)),
		$attach->(qw(mixed2 mixed2a 15 22)), $attach->(qw(mixed2 mixed2b 22 30)),
		(map { ($attach->($_, "${_}1", 'MINVALUE', 15), $attach->($_, "${_}2", 15, 30),
			$attach->($_, "${_}3", 30, 'MAXVALUE')) }
			qw(parted mixed local_parted)),
		$is_foreign ? () : 'ALTER TABLE parted ADD UNIQUE (k)',
		'ALTER TABLE child INHERIT parent', 'ALTER TABLE local SET (parallel_workers = 2)',
		'CREATE VIEW unioned AS SELECT * FROM plain WHERE k < 20 UNION ALL SELECT * FROM salted WHERE k >= 20');
}

sub make_tables
{
	my ($t) = @_;
	my %rows = (small => [ 0, 44, 6 ], large => [ 0, 1500, 1 ], parent => [ 0, 20, 1 ], child => [ 21, 44, 1 ],
		local_parted => [ 0, 44, 3 ], map { $_ => [ 1, 40, 1 ] } qw(plain salted composite parted mixed local));
	my %db = map { $_ => $t->connect } qw(far near);
	my $files = $t->{files} = File::Temp->newdir;
	chmod 0777, "$files";
	$db{far}->do($_) for "ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')",
		"CREATE SERVER files FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$files')",
		map { 'COPY (' . _rows($_, 40, 2) . ") TO '$files/$_.csv' (FORMAT csv, HEADER)" } 0, 1;
	$t->htool(join("\t", 'create', $t->table('all'), 'cf', 'large.\x2B\x80\x00\x02', 'plain.\x2B\x80\x00\x00\x14'),
		join "\t", 'create', $t->table('salted'), 'cf', '\x01');
	for my $side (qw(far near))
	{
		$db{$side}->do($_) for "CREATE SCHEMA $side", "SET search_path = $side, public", 'SET jit = off',
			_schema($t, $side eq 'far'), map { "INSERT INTO $_ (k, n, m, s) " . _rows(@{ $rows{$_} }) } sort keys %rows;
		# Analyze only some tables, so that plans are also made without statistics.
		$db{$side}->do('ANALYZE small, plain, large, composite, parted, local, local_parted');
	}
	$db{far}->do(q{CREATE FOREIGN TABLE landed (k int, n int, m int, s text COLLATE "C")}
		. q{ SERVER files OPTIONS (path '*.csv', header 'true')});
	$db{near}->do($_) for 'CREATE TABLE landed (LIKE local)', 'INSERT INTO landed ' . _rows(0, 40, 1);
	return @db{qw(far near)};
}

# ---- settings ----

sub random_settings
{
	my $loops = rand() < 0.5;
	my $workers = rand() < 0.35;
	my $off = sub { rand() < $_[0] ? 'off' : 'on' };
	my %settings = (
		(map { ("enable_$_" => $off->($loops ? 1 : 0.2)) } qw(hashjoin mergejoin)),
		(map { ("enable_$_" => $off->(0.5)) } qw(material memoize partitionwise_join partitionwise_aggregate)),
		(map { ("enable_$_" => $off->(0.15)) } qw(seqscan sort hashagg async_append parallel_append partition_pruning)),
		(map { ("htable_fdw.enable_$_" => $off->(0.1)) }
			qw(lookup_join key_range value_filter key_order limit skip_scan projection key_filter)),
		(map { $_ => $workers ? 0 : 'DEFAULT' }
			qw(parallel_setup_cost parallel_tuple_cost min_parallel_table_scan_size min_parallel_index_scan_size)),
		parallel_leader_participation => $off->(0.5),
		geqo_threshold => _pick(2, 12, 12, 12),
		join_collapse_limit => _pick(1, 8, 8),
		work_mem => _pick(64, 4096));
	return join '; ', map { "SET $_ = $settings{$_}" } sort keys %settings;
}

# ---- queries ----
#
# $scope lists the aliases that an expression may use, and $depth limits the nesting of sub-selects.

my $aliases = 0;
sub _alias { return 't' . ++$aliases }

sub _column { my ($scope) = @_; return @$scope ? _pick(@$scope) . '.' . _pick(qw(k k n n m)) : _number() }

# Returns a random table with a condition that refers to the aliases in $scope, as (alias, table, condition).
sub _correlated
{
	my ($scope, $depth) = @_;
	my $alias = _alias();
	return ($alias, "large $alias", "$alias.k = " . _column($scope)) if rand() < 0.2;
	my $table = _relation($depth) . " $alias";
	my $condition = "$alias." . _pick(qw(k k k n m)) . ' = ' . _value($scope, rand() < 0.3 ? $depth : 0);
	return ($alias, $table, rand() < 0.3 ? "$condition AND " . _condition([ $alias, $alias, @$scope ], $depth)
		: $condition);
}

sub _subselect
{
	my ($scope, $depth) = @_;
	my ($alias, $table, $condition) = _correlated(rand() < 0.8 ? $scope : [], $depth - 1);
	return _pick("(SELECT " . _pick(qw(min max count)) . "($alias." . _pick(qw(k n))
		. ")::int FROM $table WHERE $condition)",
		"(SELECT $alias.n FROM $table WHERE $condition ORDER BY $alias.k, 1 LIMIT 1)");
}

sub _value
{
	my ($scope, $depth) = @_;
	return _subselect($scope, $depth) if $depth > 0 && rand() < 0.4;
	my $column = _column($scope);
	return _pick(($column) x 5, "$column + 1", "coalesce($column, 3)", "${column}::bigint");
}

sub _condition
{
	my ($scope, $depth) = @_;
	my $column = _column($scope);
	if ($depth > 0 && rand() < 0.5)
	{
		my ($alias, $table, $condition) = _correlated($scope, $depth - 1);
		my $not = _pick('', '', 'NOT ');
		return _pick("${not}EXISTS (SELECT FROM $table WHERE $condition)",
			"($column < 9 OR EXISTS (SELECT FROM $table WHERE $condition))",
			"$column ${not}IN (SELECT $alias.k FROM $table WHERE $alias.m < 4)",
			"$column ${not}IN (SELECT $alias.k FROM $table WHERE $condition)",
			"$column = ANY (ARRAY(SELECT $alias.n FROM $table WHERE $alias.k < 20))",
			"$column >= " . _subselect($scope, $depth));
	}
	return _pick("$column < " . _number(), "$column > " . int(rand 20),
		"$column IN (" . join(', ', map { _number() } 0 .. rand 9) . ')',
		"$column IS NOT NULL", "($column IS NULL OR $column % 3 = 0)", "$column <= " . _column($scope),
		_pick(@$scope) . ".s > 's2'", "$column < length(current_user) * 4", "current_user <> ''");
}

sub _relation
{
	my ($depth) = @_;
	my $table = _pick(@sources);
	return $table if rand() < 0.7;
	my $alias = _alias();
	my $from = "FROM $table $alias WHERE " . _condition([$alias], $depth - 1);
	return _pick("(SELECT k, n, m, s $from OFFSET 0)",
		"(SELECT k, n, m, s $from ORDER BY k " . _pick(qw(ASC DESC)) . ' LIMIT 12)',
		"(SELECT k, coalesce(n, 0) AS n, 4 AS m, s $from)",
		'(SELECT k, ' . _value([$alias], $depth) . " AS n, m, s $from)",
		"(SELECT m AS k, max(n) AS n, count(*)::int AS m, min(s) AS s $from GROUP BY $alias.m)",
		"(SELECT k, n, m, s $from UNION " . _pick('', 'ALL ') . 'TABLE small)',
		"(WITH w AS MATERIALIZED (SELECT k, n, m, s $from) TABLE w)",
		"(SELECT (r).f1 AS k, (r).f2 AS n, m, s FROM (SELECT ROW(k, n) AS r, m, s $from OFFSET 0) records)");
}

# Adds an alias to the scope, and returns a random JOIN clause for it.  Its LIMIT never evaluates to NULL, since
# PostgreSQL's Incremental Sort fails an assertion if it gets its first bound in a rescan, even without any table.
sub _join
{
	my ($scope, $depth) = @_;
	my ($alias, $table, $condition) = _correlated($scope, $depth);
	my $values = _subselect($scope, 1) . ', ' . _column($scope) . q{, 1, 's3'::text};
	my $join = _pick(("JOIN $table ON $condition") x 6, ("LEFT JOIN $table ON $condition") x 4,
		_pick(qw(RIGHT FULL)) . ' JOIN ' . _pick(@sources) . " $alias ON $alias.k = $scope->[0].k",
		"LEFT JOIN LATERAL (SELECT * FROM $table WHERE $condition ORDER BY k, n, m, s LIMIT "
			. _pick(2, 'coalesce(' . _column($scope) . ' % 3, 1000000)') . ") $alias ON true",
		"LEFT JOIN LATERAL (SELECT k, n, " . _column($scope) . " AS m, s FROM $table WHERE $condition) $alias ON true",
		"CROSS JOIN LATERAL (VALUES ($values), (1, 2, 3, 's4')) $alias (k, n, m, s)");
	push @$scope, $alias;
	return $join;
}

sub random_query
{
	$aliases = 0;
	my $scope = [ _alias() ];
	my $joins = _pick(0, 1, 1, 1, 2, 2, 3);
	my $depth = $joins == 0 ? 2 : _pick(0, 1);
	my $from = join ' ', 'FROM', _relation($depth), $scope->[0],
		map { _join($scope, $joins == 1 ? $depth : 0) } 1 .. $joins;
	$from .= ' WHERE ' . _condition($scope, $depth) if rand() < 0.6;
	my ($column, $value) = (_column($scope), _value($scope, $depth));
	my ($alias, $table, $condition) = _correlated(['r'], 0);
	return _pick(("SELECT $column, $value, $scope->[-1].s $from") x 3,
		"SELECT count(*), sum($value), min($column) $from",
		"SELECT $column, count(*), max($value) $from GROUP BY 1", "SELECT $column, $value $from ORDER BY 1, 2 LIMIT 7",
		"SELECT DISTINCT $column $from", "SELECT $scope->[0]::text, $scope->[-1]::text $from",
		"SELECT max($column) $from", "SELECT $column, sum($value) OVER (PARTITION BY $column) $from",
		"WITH RECURSIVE r (k, n, m, s) AS (SELECT ${column}::int, 1, 2, 's3' $from"
			. " UNION SELECT $alias.n::int, 1, 2, 's3' FROM r JOIN $table ON $condition) TABLE r");
}

# ---- writes ----

sub random_write
{
	$aliases = 0;
	my ($target, $source) = (_pick(@targets), _pick(@sources, ('large') x 8));
	my ($alias, $table, $condition) = _correlated(['w'], _pick(0, 1));
	my $by_key = 'u.k = ' . _column(['w']) . _pick('', '', ' AND ' . _condition([qw(w u)], 1));
	my $returning = _pick('', ' RETURNING w.k, w.n', ' RETURNING w::text, w.tableoid::regclass::text',
		' RETURNING w.k, ' . _subselect(['w'], 1));
	my $where = _condition(['w'], 1);
	my $keyed = _pick(qw(small plain salted parted));
	return @{ _pick(
		([ "UPDATE $target w SET n = (w.k + coalesce(u.n, 1)) % 47 FROM $source u WHERE $by_key$returning",
			$target, 1 ]) x 3,
		[ "UPDATE $target w SET n = (w.n + 1) % 47 FROM $source u, $table WHERE $by_key AND $condition$returning",
			$target, 1 ],
		[ "UPDATE $target w SET n = " . _subselect(['w'], 1) . " WHERE $where$returning", $target ],
		[ "UPDATE $target w SET n = " . _subselect([], 1) . ' WHERE k = ' . _subselect([], 1), $target ],
		[ "UPDATE $target w SET (n, s) = (SELECT u.n, u.s FROM $source u WHERE $by_key) WHERE $where", $target ],
		[ "DELETE FROM $target w USING $table WHERE $condition$returning", $target ],
		[ "DELETE FROM $target w WHERE $where$returning", $target ],
		[ "WITH gone AS (DELETE FROM $target w USING $source u WHERE $by_key RETURNING w.*) SELECT w.k, $alias.n"
			. " FROM gone w JOIN $table ON $condition", $target ],
		[ "INSERT INTO $target AS w SELECT w.k + 100, u.n, w.m, u.s FROM local w JOIN $source u ON $by_key$returning",
			$target ],
		[ "INSERT INTO $keyed AS w SELECT w.k, u.n, w.m, u.s FROM local w JOIN $source u ON $by_key"
			. " ON CONFLICT (k) DO UPDATE SET n = " . _value([qw(w excluded)], 1) . $returning, $keyed ],
		[ "MERGE INTO local_parted w USING $source u ON $by_key WHEN MATCHED THEN UPDATE SET n = "
			. _value([qw(w u)], 1), 'local_parted' ],
		[ "SELECT w.k, u.n FROM $target w JOIN $source u ON $by_key FOR UPDATE OF w", $target ]) };
}

1;
