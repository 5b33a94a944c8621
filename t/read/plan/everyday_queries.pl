# everyday_queries.pl - ORDER BY on signed keys, DISTINCT, patterns, truncated times and LIMIT in a wide row give the
# result of a local table, and have HBase send at most twice the rows that they need, plus ten.
#
#	HTABLE_TEST_SEED		decides the declarations, rows and statements
#	HTABLE_TEST_ROUNDS		how many declarations of each kind
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many release_is_before);
use HTableUtils qw(chance pick plan_of plan_values);
use List::Util qw(max sum0);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_228;
my $rounds = how_many('HTABLE_TEST_ROUNDS', 8, 150);
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('everyday_queries');
my $db = $t->connect;
my ($shared, $own) = map { $t->table($_) } qw(prefixed whole);
$db->do($_) for 'SET client_min_messages = error', 'SET synchronous_commit = off',
	'SET max_parallel_workers_per_gather = 0', 'SET jit = off';
$db->do(qq{SELECT htable_create_table('hbase', '$_', '{"f": {"versions": 3}, "g": {}}',}
	. qq{ split_keys => ARRAY['\\x01', '2', '\\x90']::bytea[])})
	for $shared, $own;
$db->do("CREATE FOREIGN TABLE raw (k bytea, n text)"
	. " SERVER hbase OPTIONS (table_name '$own', family 'f', key 'k', write_mode 'transaction')");

sub both { my ($sql) = @_; $db->do($sql =~ s/\{T\}/$_/gr) for qw(far near); return }

my $prefixes = 0;

# Declares and fills "far" and its local twin "near".  Key columns have their options in brackets.
sub declare
{
	my ($columns, $rows, $own_options) = @_;
	my $options = defined $own_options ? "table_name '$own' $own_options"
		: "table_name '$shared', key_prefix '" . ++$prefixes . q{#'};
	$db->do('DELETE FROM raw') if defined $own_options;
	$db->do('DROP FOREIGN TABLE IF EXISTS far; DROP TABLE IF EXISTS near');
	$db->do('CREATE FOREIGN TABLE far (' . ($columns =~ s/\[(.*?)\]/"OPTIONS (column ':key'" . ($1 && ", $1") . ')'/ger)
		. ", n int) SERVER hbase OPTIONS (family 'f', encoding 'binary', write_mode 'transaction',"
		. " insert_mode 'upsert', $options)");
	$db->do('CREATE TABLE near (' . ($columns =~ s/\[.*?\]//gr) . ', n int)');
	$db->do($_) for "INSERT INTO near SELECT *, row_number() OVER () FROM ($rows) r", 'INSERT INTO far TABLE near',
		'ANALYZE far, near';
	return;
}

sub rows_of
{
	my ($sql) = @_;
	return join '; ', map { join ',', map { $_ // 'NULL' } @$_ } @{ $db->selectall_arrayref($sql) };
}

sub difference
{
	my ($sql) = @_;
	my ($far, $near) = map { rows_of($sql =~ s/\{T\}/$_/gr) } qw(far near);
	return $far eq $near ? () : "$sql: $far, not $near";
}

sub far_plan { my ($sql) = @_; return plan_of($db, $sql =~ s/\{T\}/far/gr) }

sub sent { my ($what, $sql) = @_; return sum0(plan_values(far_plan($sql), "HBase $what")) }

# Returns the rows that HBase has sent for a query.  EXPLAIN counts only those that the scan has consumed, so the bytes
# are used as well: no row here takes 80 bytes, including its response's header.
sub rows_sent { my ($sql) = @_; return max(sent('Rows', $sql), int(sent('Bytes', $sql) / 80)) }

# Checks that HBase sends at most 2 * $rows + 10 rows for a query, and more with enable_$switch off.
sub needs
{
	my ($rows, $switch, $sql) = @_;
	my @wrong = difference($sql);
	my $on = rows_sent($sql);
	$db->do("SET htable_fdw.enable_$switch = off");
	push @wrong, difference($sql);
	my $off = rows_sent($sql);
	$db->do("RESET htable_fdw.enable_$switch");
	return ok(!@wrong && $on <= 2 * $rows + 10 && $off > $on,
		"$sql needs $rows rows: $on are sent, $off without $switch") || diag(@wrong, far_plan($sql));
}

# Checks that the queries give the local table's results, with all enable_* settings on, and with a random one off.
sub all_same
{
	my ($name, @queries) = @_;
	my @wrong;
	foreach my $sql (@queries)
	{
		my $switch = pick(qw(key_order key_range skip_scan limit aggregate));
		push @wrong, difference($sql);
		$db->do("SET htable_fdw.enable_$switch = off");
		push @wrong, difference($sql);
		$db->do("RESET htable_fdw.enable_$switch");
	}
	return is(join("\n", @wrong), q{}, $name);
}

# ---- what each query reads ----

declare('k int []', 'SELECT generate_series(-3, 5996)');
needs(10, 'key_order', "SELECT * FROM {T} $_ LIMIT 10")
	for 'ORDER BY k', 'ORDER BY k DESC', 'WHERE k > 100 ORDER BY k', 'WHERE k < 8 OR k > 9 ORDER BY k';
needs(2, 'key_order', 'SELECT min(k), max(k) FROM {T}');
needs(0, 'aggregate', "SELECT count($_) FROM {T}") for '1', 'k', q{'x'};
all_same('count of NULL counts nothing', 'SELECT count(NULL), count(1) FROM {T}');

$db->do(q{SET TimeZone = 'Europe/Berlin'});
foreach my $columns (q{d text [terminator '#'], at timestamptz []},
	q{d text [length '3'], at timestamptz ["order" 'desc']}, 'd int [], at timestamptz []')
{
	declare($columns, q{SELECT d, timestamptz '2024-03-29' + g * interval '1 h'}
		. q{ FROM generate_series(-2, 17) d, generate_series(1, 100) g});
	needs(20, 'skip_scan', $_)
		for 'SELECT DISTINCT d FROM {T} ORDER BY d', 'SELECT d FROM {T} GROUP BY d ORDER BY d DESC',
		'SELECT count(DISTINCT d) FROM {T}', map { "SELECT DISTINCT ON (d) * FROM {T} ORDER BY d, at $_" } qw(ASC DESC);
	needs(2, 'skip_scan', q{SELECT DISTINCT ON (d) * FROM {T} WHERE d IN ('1', '7') ORDER BY d, at DESC});
	needs(1, 'key_order', "SELECT $_(at) FROM {T} WHERE d = '1'") for qw(min max);
	needs(23, 'key_range', "SELECT * FROM {T} WHERE d = '1' AND $_ = '2024-03-31' ORDER BY at")
		for 'at::date', q{date_trunc('day', at)}, q{date_trunc('day', at)::date}, q{(at AT TIME ZONE 'UTC')::date};
	needs(1, 'key_range', q{SELECT * FROM {T} WHERE d = '1' AND date_trunc('hour', at) = '2024-03-31 03:00'});
}
needs(10, 'key_order', "SELECT * FROM {T} $_ LIMIT 10")
	for 'ORDER BY d, at', 'ORDER BY d DESC, at DESC', q{WHERE (d, at) > (-1, '2024-04-02') ORDER BY d, at};

declare(q{d text [length '1'], at int [encoding 'postgres']}, 'SELECT g % 4, g FROM generate_series(1, 8000) g');
my $newest = 'SELECT * FROM {T} WHERE %s ORDER BY at DESC LIMIT 5';
needs(20, 'skip_scan', sprintf $newest, 'n > 0');
cmp_ok(sent('Rows Examined', sprintf $newest, 'n < 4000'), '>', 7500,
	'the seeks turn to a forward scan for values that only old rows have');
unlike(far_plan(sprintf $newest, $_), qr/HBase Distinct/, "no seek steps backward to the rows with $_")
	for 'n = 7', 'n IN (7, 8)', 'n IS NULL';

# Each of 60 devices belongs to one of 30 tenants.
my $of_devices = q{tenant int [encoding 'postgres'], device int [encoding 'postgres'], at timestamptz []};
my $hours = q{timestamptz '2026-01-01' + g * interval '1 h' FROM generate_series(1, 60) d, generate_series(1, 400) g};
my $newest_of_each = 'SELECT DISTINCT ON (tenant, device) * FROM {T} ORDER BY tenant, device, at DESC';
declare($of_devices, "SELECT d % 30, d, $hours");
needs(200, 'skip_scan', $_) for $newest_of_each, 'SELECT device, max(at) FROM {T} GROUP BY device ORDER BY device',
	'SELECT DISTINCT ON (tenant, device) * FROM {T} ORDER BY tenant DESC, device DESC, at DESC';
$db->do(q{CREATE TABLE wanted AS SELECT i AS tenant, date '2026-01-02' AS day FROM generate_series(5, 7) i});
$db->do('ANALYZE wanted');
needs(3 * 2 * 400, 'key_range',
	'SELECT count(*) FROM wanted w JOIN {T} r ON r.tenant = w.tenant AND r.at::date = w.day');
declare($of_devices, "SELECT g % 100, d, $hours");
cmp_ok(sent('RPCs', 'SELECT DISTINCT tenant, device FROM {T}'), '<', 60,
	'a short trial finds groups of independent parts small');
like(far_plan('SELECT DISTINCT ON (tenant, device) * FROM {T} ORDER BY tenant DESC, device DESC, at DESC'),
	qr/Sort Key/, '... and then reads the rest forward');

declare('k text []', q{SELECT 'k_' || generate_series(1000, 2999)});
needs(10, 'key_range', "SELECT * FROM {T} WHERE $_ ORDER BY k")
	for q{k ~ '^k_123'}, q{k ~ '^k_123\d$'}, q{regexp_like(k, '^k_123')}, q{k SIMILAR TO 'k\_123%'};
needs(3, 'limit', q{SELECT * FROM {T} WHERE k ~ '^k_2' ORDER BY k COLLATE "C" LIMIT 3});
needs(10, 'key_range', "SELECT * FROM {T} WHERE k COLLATE $_ BETWEEN 'k_1230' AND 'k_1239' ORDER BY k")
	for '"default"', '"C.utf8"', 'ucs_basic';
needs(10, 'key_order', 'SELECT * FROM {T} ORDER BY k LIMIT 10');
both(q{INSERT INTO {T} SELECT chr(c), 0}
	. q{ FROM unnest(ARRAY[1, 75, 127, 228, 888, 55295, 57344, 65535, 65536, 128512, 1114111]) c});
all_same('ranges and order follow the collation',
	map { "SELECT k FROM {T} WHERE k COLLATE $_ > 'k_2998' ORDER BY k COLLATE $_ LIMIT 20" } '"default"',
		($t->has_icu ? '"und-x-icu"' : ()));
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (ADD full_scan 'error')});
like(eval { rows_of(q{SELECT * FROM far WHERE k COLLATE "und-x-icu" > 'k'}) } // $db->errstr,
	qr/HINT: .* gives no key range: the collation/, 'a refused scan tells why its condition gives no range')
	if $t->has_icu;
declare('k bytea []', q{SELECT int4send(generate_series(1, 2000) * 32)});
needs(8, 'key_range', q{SELECT n FROM {T} WHERE k LIKE '\x00000325' ORDER BY k});

declare('a int [], b int []', 'SELECT a, b FROM generate_series(-500, 499) a, generate_series(-1, 0) b');
$db->do('ALTER FOREIGN TABLE far ALTER a SET (n_distinct = 3); ANALYZE far');
my $latest = 'SELECT DISTINCT ON (a) * FROM {T} ORDER BY a, b';
all_same('DISTINCT is right if it finds far more groups than expected', $latest,
	'SELECT DISTINCT a FROM {T} ORDER BY a DESC');
ok(far_plan($latest) =~ /HBase Distinct: a/ && sent('RPCs', $latest) < 100, '... and stops seeking');
my @pages = map { "SELECT * FROM {T} ORDER BY a $_, b $_ LIMIT 301" } qw(ASC DESC);
all_same('pages of many small heads are in order', @pages);
ok(far_plan($_) !~ /Sort/ && sent('RPCs', $_) < 12 && rows_sent($_) <= 612, '... and take few RPCs') for @pages;

declare('a int [], b int []', 'SELECT a, b FROM generate_series(-1, 1) a, generate_series(-20, 20) b', q{});
$db->do(q{INSERT INTO raw SELECT k, 'abcd'}
	. q{ FROM unnest(ARRAY['\x00', '\x00000001', '\x80', '\xffffffff80']::bytea[]) k});
is(eval { rows_of('SELECT * FROM far ORDER BY a, b LIMIT 5') } // $db->state, '22P03',
	'a bad key is an error where a head is looked for');
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (ADD on_bad_key 'skip')});
all_same('... or is skipped', $latest, "$latest DESC", 'SELECT * FROM {T} ORDER BY a, b LIMIT 50');

# ---- random forms ----

my @parts = (
	(map { [ $_, qw(-32768 -1 0 1 128 32767) ] } 'int2 []', 'int []', 'int8 []', q{int [terminator '#']},
		q{int8 ["order" 'desc']}, q{int [encoding 'phoenix']}),
	(map { [ $_, map { "'$_'" } 'a', 'a!', 'ab', 'B' ] } q{text [terminator '#']}, q{text [terminator '\x00']},
		q{text [length '2']} . ($t->has_icu ? ' COLLATE "und-x-icu"' : q{})),
	(map { [ $_, 'NULL', q{'a'}, q{'ab'} ] } q{text [encoding 'ordered']}, q{text [encoding 'phoenix']}));

sub random_query
{
	my ($kinds) = @_;
	my $value = sub { my ($name) = @_; return pick(@{ $kinds->{$name} }[ 1 .. $#{ $kinds->{$name} } ]) };
	my $where = join ' AND ', 'true', (chance(0.3) ? pick('n % 7 = 0', 'n > 40') : ()),
		map { "$_ " . (chance(0.3) ? 'IN (' . $value->($_) . ', ' . $value->($_) . ')'
			: pick(qw(= < >=)) . q{ } . $value->($_)) } grep { chance(0.25) } qw(a b c);
	my $direction = pick(qw(ASC DESC));
	my @order = map { "$_ " . (chance(0.85) ? $direction : pick('ASC NULLS FIRST', 'DESC')) } qw(a b c);
	my $all = join ', ', @order;
	my $from = 'FROM ' . (chance(0.15) ? '(TABLE {T} UNION ALL TABLE {T}) u' : '{T}') . " WHERE $where";
	my $limit = 'LIMIT ' . pick(1, 7, 50) . pick(q{}, ' OFFSET 3');
	return pick(
		"SELECT * $from ORDER BY $all $limit", "SELECT a, b $from ORDER BY $order[0], $order[1] $limit",
		"SELECT * $from ORDER BY $all", "SELECT min(a), max(a), min(b), max(b) $from", "SELECT min(a), max(a) $from",
		"SELECT count(1), count(a), count(c) $from",
		"SELECT DISTINCT a $from ORDER BY $order[0] " . pick(q{}, $limit), "SELECT DISTINCT b $from ORDER BY b",
		"SELECT DISTINCT ON (a) * $from ORDER BY $all", "SELECT DISTINCT ON (a, b) * $from ORDER BY $all $limit",
		"SELECT DISTINCT ON (a) a, n $from ORDER BY a, n DESC", "SELECT DISTINCT ON (a) a, c $from ORDER BY a, c",
		"SELECT a, count(DISTINCT b) $from GROUP BY a ORDER BY a",
		"SELECT a $from GROUP BY a HAVING count(*) > 1 ORDER BY a",
		"SELECT g, ARRAY(SELECT DISTINCT ON (a) n $from AND n % 3 = g ORDER BY $all) FROM generate_series(0, 2) g");
}

foreach (1 .. $rounds)
{
	my %kinds = (a => pick(@parts), b => pick(@parts), c => pick(@parts[ 0 .. 5 ]));
	my $columns = join ', ', map { "$_ $kinds{$_}[0]" } qw(a b c);
	my $options = pick(undef, q{}, q{, salt_buckets '3'});
	my $all = 'SELECT a, b, c FROM '
		. join ', ', map { 'unnest(ARRAY[' . join(', ', @{ $kinds{$_} }[ 1 .. $#{ $kinds{$_} } ]) . "]) $_" } qw(a b c);
	my $is_stored = 'hashtext((a, b, c, ' . int(rand 1000) . ')::text) % 3 <> 0';
	declare($columns, "$all WHERE $is_stored", $options);
	$db->do(q{UPDATE pg_class SET reltuples = 100000 WHERE oid = 'far'::regclass});
	all_same("$columns " . ($options // 'with a prefix'), map { random_query(\%kinds) } 1 .. 25);
	$db->begin_work;
	both($_) for 'DELETE FROM {T} WHERE n % 3 = 0 OR n < 20',
		"INSERT INTO {T} SELECT *, 7 FROM ($all WHERE NOT $is_stored) r";
	all_same('... with uncommitted changes', map { random_query(\%kinds) } 1 .. 15);
	$db->rollback;
}

# Time zones and moments at which clocks go back across midnight, skip a day, repeat one, skip midnight, or move by half
# an hour.
my @transitions = (
	[ 'America/St_Johns', '2006-10-29 02:31' ], [ 'Pacific/Apia', '2011-12-30 10:00' ],
	[ 'America/Juneau', '1867-10-19 00:31' ], [ 'America/Sao_Paulo', '2017-10-15 03:00' ],
	[ 'Australia/Lord_Howe', '2024-04-06 15:00' ], [ 'America/Havana', '2020-11-01 05:00' ]);

sub random_truncation
{
	my ($type, $zone) = @_;
	my $unit = pick(qw(minute hour day day week month millennium));
	my $expr = pick('k::date', "date_trunc('$unit', k)", "date_trunc('$unit', k)::date",
		$type eq 'timestamptz'
			? ("date_trunc('$unit', k, '$zone')", "(k AT TIME ZONE '$zone')::date", "k AT TIME ZONE '$zone'") : ());
	my $value = sub {
		"(SELECT ($expr)" . pick((q{}) x 4, qw(::date ::timestamp ::timestamptz)) . ' FROM near ORDER BY abs(n - '
			. pick(100 + int rand 12, int rand 200) . '), n LIMIT 1)';
	};
	my $op = pick(qw(= = < <= > >=));
	return 'SELECT count(*), sum(n) FROM {T} WHERE ' . pick(("$expr $op " . $value->()) x 3, $value->() . " $op $expr",
		"$expr $op ANY (ARRAY[NULL, " . $value->() . '])',
		"$expr $op '" . pick('infinity', '-infinity', '200000-01-01', '3000-01-01 BC') . q{'});
}

foreach my $round (0 .. $rounds - 1)
{
	my ($zone, $moment) = @{ $transitions[ $round % @transitions ] };
	my $type = (('timestamptz') x 6, 'timestamp', 'date')[ $round % 8 ];
	my $options = pick(q{encoding 'postgres'}, q{encoding 'phoenix'},
		$type eq 'date' ? q{encoding 'hive'} : (q{}, q{"order" 'desc'}));
	$db->do("SET TimeZone = '$zone'");
	declare("k $type [$options]", "SELECT DISTINCT (timestamptz '$moment+00' + g * abs(g) * interval '30 s')::$type"
		. " FROM generate_series(-100, 100) g ORDER BY 1");
	both(q{INSERT INTO {T} VALUES ('infinity', 1000), ('-infinity', 2000), ('250000-01-01', 4000)})
		if $options =~ /postgres/;
	all_same("truncated $type [$options] in $zone", map { random_truncation($type, $zone) } 1 .. 40);
}

foreach my $options (q{}, q{length '3'}, q{terminator '##'}, q{encoding 'postgres'}, q{encoding 'phoenix'},
	q{encoding 'phoenix', phoenix_type 'BINARY', length '3', "order" 'desc'}, q{encoding 'ordered'})
{
	my @bytes = qw(00 01 25 5c ff);
	declare("k bytea [$options]",
		q{SELECT decode(a || b || c, 'hex') FROM } . join ', ', map { "string_to_table('@bytes', ' ') $_" } qw(a b c));
	all_same("LIKE on bytea [$options]",
		map { q{SELECT n FROM {T} WHERE k LIKE '\x} . join(q{},
			map { pick(qw(00 00 01 ff ff 5c25 5c5c 5f 23)) } 1 .. rand 5) . pick(q{}, 25, 25) . q{' ORDER BY n} }
			1 .. 25);
}
declare(q{k text [terminator '#']}, q{SELECT DISTINCT 'a' || b || c}
	. q{ FROM unnest(ARRAY['', 'b', 'B', '.', E'\n']) b, unnest(ARRAY['', 'a', 'b', '$']) c});
all_same('regular expressions',
	map { q{SELECT n FROM {T} WHERE k ~ '} . pick(('^') x 5, q{}, '(?i)^', '(?n)^')
		. join(q{}, pick(qw(a a b)), map { pick(qw(a b b? b* . \. \$ $ |b [ab])) } 1 .. rand 3) . q{' ORDER BY n} }
		1 .. 8 * $rounds);

# ---- wide rows ----

$db->do($_) for 'DELETE FROM raw', 'DROP FOREIGN TABLE far', 'DROP TABLE near',
	"CREATE FOREIGN TABLE far (k int OPTIONS (column ':key', encoding 'binary'), f text OPTIONS (column ':family'), q"
	. " text OPTIONS (column ':qualifier'), at bigint OPTIONS (column ':timestamp'), v text OPTIONS (column ':value'))"
	. " SERVER hbase OPTIONS (table_name '$own', shape 'cells', insert_mode 'upsert')",
	q{INSERT INTO far SELECT k, f, coalesce('m' || nullif(g, 1000), ''), 4e12 + at, repeat('x', 100)}
	. q{ FROM generate_series(-2, 2) k, unnest('{f,g}'::text[]) f,}
	. q{ generate_series(1000, CASE k WHEN 0 THEN 1500 ELSE 1002 END) g, generate_series(1, 2) at},
	'CREATE TABLE near AS TABLE far';
foreach my $where ('k = 0', 'k >= 0', release_is_before('2.3') ? () : q{k = 0 AND q > 'm1100'})
{
	my $sql = "SELECT * FROM {T} WHERE $where ORDER BY k, f, q LIMIT 10";
	cmp_ok(sent('Bytes', $sql), '<', 6000, "ten cells with $where do not bring the whole row");
	$db->do('SET htable_fdw.enable_limit = off');
	cmp_ok(sent('Bytes', $sql), '>', 100_000, '... unless the switch is off');
	$db->do('RESET htable_fdw.enable_limit');
}
all_same('LIMIT in shape cells', map {
	'SELECT k, f, q, at FROM {T} WHERE ' . pick('true', 'k = 0', 'k IN (-1, 0, 2)') . ' AND '
		. pick('true', q{q > 'm1001'}, q{f = 'g'}, q{q LIKE 'm14%'}, q{q LIKE '%7'}, q{q IN ('', 'm1002')},
			'at >= 4000000000002', 'at < 4000000000002')
		. ' ORDER BY k ' . pick(qw(ASC DESC)) . ', f, ' . pick('q', 'q', 'q DESC') . ', at DESC LIMIT '
		. pick(1, 5, 30) . pick(q{}, ' OFFSET 4')
} 1 .. 6 * $rounds);

$db->disconnect;
$t->finish;
done_testing();
