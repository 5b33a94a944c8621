# phoenix_reads.pl - scans by Apache Phoenix's indexes give the rows of a local table, whatever becomes of the index.
#
# Runs in a sandbox whose HBase has Phoenix (tools/sandbox/suites-full.sh).
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTablePhoenix qw(random_value pick);
use HTableTest qw(escape messages_of put);
use HTableUtils qw(outcome plan_of);
use Test::More;
use Time::HiRes ();

my $ROWS = 120;
my $QUERIES = 30;    # random queries for each index
my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_228;
srand $seed;
diag("HTABLE_TEST_SEED=$seed");

my $t = HTableTest->begin('phoenix_reads');
my $db = $t->connect;
my $phoenix = HTablePhoenix->new('phoenix.index.population.wait.time=0');

# Without remote estimates the tables seem large, so the planner chooses an index.
$db->do($_) for 'SET client_min_messages = error', 'SET max_parallel_workers_per_gather = 0',
	q{SET timezone = 'Asia/Jakarta'},
	q{ALTER SERVER hbase OPTIONS (use_remote_estimate 'off')};

sub catalog_expires { return Time::HiRes::sleep(1.1) }
sub far { my ($sql) = @_; return $sql =~ s/\{T\}/far/gr }
sub near { my ($sql) = @_; return $sql =~ s/\{T\}/near/gr }

sub far_plan { my ($sql) = @_; return plan_of($db, far($sql)) }

# Returns the name of the index that a query uses, or the reason why it uses none, or 'scan'.
sub search_of
{
	my ($sql) = @_;
	my $plan = far_plan($sql);
	return $plan =~ /Index Not Used: (.*)/ ? $1 : $plan =~ /found by index (?:TAPREAD\.)?(\w+)/ ? $1 : 'scan';
}

sub create_table
{
	my ($name, $definition) = @_;
	$phoenix->run($_) for "DROP TABLE IF EXISTS TAPREAD.$name", "CREATE TABLE TAPREAD.$name $definition";
	$db->do($_) for 'DROP FOREIGN TABLE IF EXISTS far',
		qq{IMPORT FOREIGN SCHEMA "TAPREAD" LIMIT TO ($name) FROM SERVER hbase INTO public OPTIONS (case 'lower')},
		"ALTER TABLE $name RENAME TO far";
	return;
}

sub copy_rows { catalog_expires(); return $db->do('DROP TABLE IF EXISTS near; CREATE TABLE near AS TABLE far') }

# ---- random predicates ----

my %type = map { ('C_' . s/\W+/_/gr => $_) } grep { !/BINARY/ } HTablePhoenix::types();
my @cells = sort keys %type;
my @usable = grep { !/FLOAT|DOUBLE/ } @cells;
%type = (%type, K => 'INTEGER', TENANT => 'VARCHAR', KT => 'TIMESTAMP', KV => 'VARCHAR', KD => 'DECIMAL',
	KC => 'CHAR(4)', KB => 'BINARY(3)', KF => 'DOUBLE');

# The values of each column; there are few, so that predicates match some rows.
my %pool;
$pool{$_} = [ map { random_value($_) } ($type{$_}) x ($_ eq 'TENANT' ? 2 : $_ eq 'K' ? $ROWS : 7) ] for sort keys %type;
push @{ $pool{C_CHAR_4_} }, [ 's ', q{' '} ], [ 'sa\x01', q{E'a\x01'} ], [ 'sa', q{'a'} ];
push @{ $pool{C_BIGINT} }, map { [ "i$_", "'$_'::int8" ] } qw(9223372036854775807 -9223372036854775808 100 -100 -101);

sub literal
{
	my ($column) = @_;
	my $literal = (rand() < 0.85 ? pick(@{ $pool{$column} }) : random_value($type{$column}))->[1];
	return $literal =~ s/::text$//r if rand() < 0.85;
	return $type{$column} =~ /INT|LONG|DECIMAL/ ? pick("$literal + 0.5", "$literal\::float8", '1e30') :
		$type{$column} =~ /DATE|TIME/
		? pick("$literal\::date", "$literal\::timestamp", q{'infinity'}, "$literal + '1 us'") : "(SELECT $literal)";
}

sub equality
{
	my ($c) = @_;
	return pick(("$c = " . literal($c)) x 3, "$c IN (" . join(', ', map { literal($c) } 1 .. 3) . ')',
		"($c IS NULL OR $c = " . literal($c) . ')');
}

sub predicate
{
	my ($c) = @_;
	return "$c LIKE left(" . literal($c) . q{, 1) || '%'} if $type{$c} =~ /VARCHAR/ && rand() < 0.2;
	my ($above, $below) = map { "$c $_" . pick(q{ }, '= ') . literal($c) } qw(> <);
	return pick(equality($c), equality($c), ("$above AND $below") x 2, $above, $below,
		"$c IS " . pick('NULL', 'NOT NULL'));
}

# Returns a query for the first rows in the order of a column, whose result does not depend on the order of ties.
sub first_rows
{
	my ($sorted, @fixed) = @_;
	my $where = join ' AND ', 'true', (map { "$_ = " . literal($_) } @fixed), rand() < 0.2 ? predicate($sorted) : ();
	my $order = $sorted . ($type{$sorted} =~ /CHAR/ ? ' COLLATE "C" ' : q{ }) . pick('', 'DESC', 'NULLS FIRST',
		'DESC NULLS LAST');
	return pick("SELECT $sorted FROM {T} WHERE $where ORDER BY $order",
		"SELECT * FROM {T} AS t WHERE $where ORDER BY $order, t::text") . ' LIMIT ' . pick(1, 3, 10, 40);
}

sub random_query
{
	my @columns = @_;
	my @fixed = @columns[ 0 .. int rand @columns ];
	my $final = pop @fixed;
	return first_rows($final, @fixed) if rand() < 0.3;
	return 'SELECT * FROM {T} WHERE ' . join ' AND ', (map { equality($_) } @fixed), predicate($final) if rand() < 0.8;
	return 'SELECT o.k, t.k FROM (SELECT * FROM near ORDER BY near::text LIMIT 8) AS o LEFT JOIN {T} AS t ON '
		. join ' AND ', (map { "t.$_ = o.$_" } @fixed), "t.$final " . pick(qw(= = < >=)) . " o.$final";
}

sub upsert_rows
{
	my ($name, @columns) = @_;
	$phoenix->run("UPSERT INTO TAPREAD.$name (" . join(', ', @columns) . ') VALUES ('
		. join(', ', ('?') x @columns) . ')',
		map { /^(?:C_|KV|KD)/ && rand() < 0.2 ? 'n' : pick(@{ $pool{$_} })->[0] } @columns) for 1 .. $ROWS / 2;
	return;
}

my $served_orders = 0;

sub compare
{
	my ($name, $index, @columns) = @_;
	my ($used, @wrong) = (0);
	for my $sql (map { random_query(@columns) } 1 .. $QUERIES)
	{
		my $expected = outcome($db, near($sql));
		for my $switch (qw(off on))
		{
			$db->do("SET htable_fdw.enable_index = $switch");
			push @wrong, "$switch: $sql" if outcome($db, far($sql)) ne $expected;
		}
		my $search = search_of($sql);
		push @wrong, "$search $sql" if $search =~ / /;
		$used++ if $search eq $index;
		$served_orders++ if $sql =~ /LIMIT \d+$/ && far_plan($sql) =~ /Index Batches: in the order/;
	}
	is(join("\n", @wrong), q{}, "$name: rows equal a local table's");
	return $used;
}

# Creates a table with indexes, and compares random queries.  The import and half of the rows precede the indexes.
sub try_table
{
	my ($name, $key, $options, @indexes) = @_;
	my @keys = $key =~ /\b(?!DESC)(\w+)/g;
	my @tenant = grep { $_ eq 'TENANT' } @keys;
	create_table($name, '(' . join(', ', map { "$_ $type{$_}" . (/^(?:C_|KV|KD)/ ? q{} : ' NOT NULL') } @keys, @cells)
		. " CONSTRAINT PK PRIMARY KEY ($key)) $options");
	upsert_rows($name, @keys, @cells);
	$phoenix->run('CREATE ' . ($_ % 3 == 1 ? 'UNCOVERED' : q{}) . " INDEX $name$_ ON TAPREAD.$name $indexes[$_]")
		for 0 .. $#indexes;
	upsert_rows($name, @keys, @cells);
	copy_rows();
	my @used;
	for my $state (qw(committed uncommitted))
	{
		if ($state eq 'uncommitted')
		{
			# Phoenix keeps no trailing zeros, which the local table would show.
			my $values = join ', ',
				map { "$_ = " . (/DECIMAL/ ? 'trim_scale' : q{}) . '(' . pick(@{ $pool{$_} })->[1] . ')' } @cells;
			$db->do('BEGIN');
			$db->do("UPDATE $_ SET $values WHERE k % 5 = 0; DELETE FROM $_ WHERE k % 5 = 1;"
				. " UPDATE $_ SET k = k # 4096 WHERE k % 5 = 2")
				for qw(far near);
		}
		$used[$_] += compare("$name $indexes[$_], $state", "$name$_",
			@tenant, ($indexes[$_] =~ s/\).*//r) =~ /\b(?!DESC)(\w+)/g)
			for 0 .. $#indexes;
	}
	$db->do('ROLLBACK');
	is(join(q{ }, map { $indexes[$_] } grep { !$used[$_] } 0 .. $#indexes), q{}, "$name: each index was used");
	$phoenix->run("DROP TABLE TAPREAD.$name");
	return;
}

# Each type is the first column of an index in one sort order, and the second of another in the opposite order.  Phoenix
# allows ten indexes on a table.
my @descends = map { int rand 2 } @usable;
my @pairs = map { "($usable[$_]" . ($descends[$_] ? ' DESC' : q{}) . ", $usable[$_ - 1]"
	. ($descends[ $_ - 1 ] ? q{} : ' DESC') . ')' } 0 .. $#usable;
try_table('PLAIN', 'K', q{}, splice @pairs, 0, 10);
try_table('TENANTS', 'TENANT, K DESC, KV', 'MULTI_TENANT=true, COLUMN_ENCODED_BYTES=0', @pairs);
try_table('SALTED', 'KT DESC, K, KV DESC, KD', 'SALT_BUCKETS=2', '(C_INTEGER, C_DOUBLE) INCLUDE (C_DATE)',
	'(C_CHAR_4_) SALT_BUCKETS=0', '(KV, KT)', '(KD DESC, C_VARCHAR)');
try_table('FIXED', 'K, KC DESC, KB, KF, KV DESC', q{}, '(KC, KF DESC) SALT_BUCKETS=2', '(C_TIMESTAMP DESC)',
	'(KB DESC, C_DECIMAL)');

# ---- changes of an index ----

sub same
{
	my ($sql, $search, $name) = @_;
	return is_deeply([ outcome($db, far($sql)), search_of($sql) ], [ outcome($db, near($sql)), $search ], $name);
}

my $one = 'SELECT * FROM {T} WHERE customer = 7';
create_table('ORDERS', '(ID BIGINT PRIMARY KEY, CUSTOMER INTEGER, TOTAL INTEGER) TTL=100000');
$db->do('INSERT INTO far SELECT i, i % 100, i FROM generate_series(1, 1000) AS i');
$phoenix->run('CREATE INDEX C ON TAPREAD.ORDERS (CUSTOMER) INCLUDE (TOTAL)');
copy_rows();
far_plan($one);    # The regions of an earlier run may be cached.
like(far_plan($one), qr/HBase RPCs: 2\s+HBase Rows: 20\n/, 'ten rows take two RPCs and ten entries');
same($_, 'C', $_) for 'UPDATE {T} SET customer = 8 WHERE customer = 9', 'DELETE FROM {T} WHERE customer = 10',
	'SELECT * FROM {T} WHERE customer IN (8, 9, 10)';

sub entry { my ($id) = @_; return pack 'CCCNN', 0xC1, $id + 1, 0, 0x8000_0000, $id }
$t->htool(put('TAPREAD.C', entry(7), '0', "\0\0\0\0", "\2"), "delete\tTAPREAD.C\t" . escape(entry(50)) . "\t-\t-\t-",
	"flush\tTAPREAD.C");
same($one, 'C', 'an unverified entry is a candidate');
is(outcome($db, 'SELECT count(*) FROM far WHERE customer = 50'), 9,
	'an entry is deleted, as if it had moved behind the scan');
same('SELECT * FROM {T} WHERE customer BETWEEN 49 AND 51', 'C', 'a range still finds its row');

$db->do(q{BEGIN; CREATE FOREIGN TABLE by_customer (customer numeric, id bigint NOT NULL) SERVER hbase}
	. q{ OPTIONS (table_name 'TAPREAD.C', key 'customer, id', encoding 'phoenix', family '0');}
	. q{ ALTER FOREIGN TABLE far OPTIONS (indexes 'by_customer')});
$db->do("INSERT INTO $_ VALUES (0, 7)") for qw(far near);
same($one, 'by_customer', 'the option may name an index of Phoenix, and the table stays writable');
$db->do('ROLLBACK');

my $id = 2000;
my @cached = ($one, 'SELECT * FROM generate_series(5, 8) AS c JOIN {T} ON customer = c');

# Checks prepared plans after the given Phoenix statements.  Each plan has a session of its own, since the first plan
# that misses its index discards the session's others.
sub under_cached_plans
{
	my ($name, $search, @statements) = @_;
	my @sessions = map { $t->connect } @cached;
	$sessions[$_]->do('PREPARE cached AS ' . far($cached[$_])) for 0 .. $#cached;
	like(outcome($_, 'EXPLAIN ANALYZE EXECUTE cached'), qr/found by index/, "$name: the plan has the index")
		for @sessions;
	$phoenix->run($_) for @statements, 'UPSERT INTO TAPREAD.ORDERS VALUES (' . ++$id . ', 7, 0)';
	copy_rows();
	is(outcome($sessions[$_], 'EXECUTE cached'), outcome($db, near($cached[$_])), "$name: it gives all rows")
		for 0 .. $#cached;
	$_->disconnect for @sessions;
	return same($one, $search, "$name: so does a new plan");
}

under_cached_plans('disabled', 'scan', 'ALTER INDEX C ON TAPREAD.ORDERS DISABLE');
$db->do('PREPARE kept AS ' . far($one) . '; EXECUTE kept');
$phoenix->run('ALTER INDEX C ON TAPREAD.ORDERS REBUILD');
catalog_expires();
$db->do('EXECUTE kept');
is(search_of('EXECUTE kept'), 'C', 'a cached plan takes the rebuilt index up');
under_cached_plans('recreated', 'C', 'DROP INDEX C ON TAPREAD.ORDERS',
	'CREATE INDEX C ON TAPREAD.ORDERS (CUSTOMER DESC, TOTAL)');
$t->htool("disable\tTAPREAD.C");
is(outcome($db, far($one)), outcome($db, near($one)), 'an index that HBase refuses to read means a scan');
$t->htool("enable\tTAPREAD.C");
under_cached_plans('dropped', 'scan', 'DROP INDEX C ON TAPREAD.ORDERS');

$phoenix->run($_) for 'CREATE INDEX PART ON TAPREAD.ORDERS (CUSTOMER) WHERE TOTAL > 500',
	'CREATE INDEX FUNC ON TAPREAD.ORDERS (CUSTOMER + 1)', 'CREATE INDEX UNBUILT ON TAPREAD.ORDERS (CUSTOMER) ASYNC';
catalog_expires();
same($one, 'scan', 'partial, functional and unbuilt indexes are not used');
$phoenix->run('DROP TABLE TAPREAD.ORDERS');

create_table('EVENTS', '(ID BIGINT PRIMARY KEY, CUSTOMER INTEGER) IMMUTABLE_ROWS=true');
$phoenix->run($_) for 'CREATE INDEX E ON TAPREAD.EVENTS (CUSTOMER)',
	map { "UPSERT INTO TAPREAD.EVENTS VALUES ($_, $_)" } 6 .. 8;
copy_rows();
same($one, 'scan', 'nor is the index of an immutable table');
$db->do(q{CREATE FOREIGN TABLE e (k bytea) SERVER hbase OPTIONS (table_name 'TAPREAD.E', key 'k');}
	. q{ ALTER FOREIGN TABLE far OPTIONS (indexes 'e')});
same($one, 'e', 'unless the option names it');
$phoenix->run('DROP TABLE TAPREAD.EVENTS');

# ---- writers that bypass an index ----

create_table('POSTS', '(K VARCHAR PRIMARY KEY, M.AUTHOR VARCHAR) COLUMN_ENCODED_BYTES=0');
$phoenix->run($_) for 'CREATE INDEX A ON TAPREAD.POSTS (AUTHOR)', q{UPSERT INTO TAPREAD.POSTS VALUES ('p1', 'ann')};
catalog_expires();
$db->do('SET client_min_messages = warning');
my $bypassed = qr/WARNING: .* contradict index "TAPREAD\.A"/;
is(messages_of($db, 'ANALYZE far'), '', 'ANALYZE accepts rows that Phoenix has written');
$t->htool(put('TAPREAD.POSTS', 'p2', 'M', 'AUTHOR', 'bob'));
like(messages_of($db, 'ANALYZE far'), $bypassed, '... and warns of one that an HBase client has written');
$db->do(q{ALTER FOREIGN TABLE far OPTIONS (trust_row_marker 'on')});
like(messages_of($db, 'ANALYZE far'), qr/write the cell .* Then drop and create/,
	'... and says that adding a trusted marker is not enough');
$db->do('ALTER FOREIGN TABLE far OPTIONS (DROP row_marker, DROP trust_row_marker)');
like(messages_of($db, 'ANALYZE far'), $bypassed, '... also without the option row_marker');
is(messages_of($db, q{ALTER TABLE far OPTIONS (on_bad_value 'null')}), '', 'that row does not fail ALTER TABLE');
$phoenix->run($_) for 'DROP INDEX A ON TAPREAD.POSTS', 'CREATE INDEX A ON TAPREAD.POSTS (AUTHOR)';
catalog_expires();
is(messages_of($db, 'ANALYZE far'), '', 'recreating the index ends the warning');
$phoenix->run('DROP TABLE TAPREAD.POSTS');

# ---- a past time window ----

create_table('NOTES', '(K VARCHAR PRIMARY KEY, V VARCHAR) COLUMN_ENCODED_BYTES=0, VERSIONS=2147483647');
$phoenix->run("UPSERT INTO TAPREAD.NOTES VALUES ('$_', 'v')") for qw(deleted kept);
my $before_delete = int(Time::HiRes::time() * 1000) + 10;
Time::HiRes::sleep(0.05);
$phoenix->run(q{DELETE FROM TAPREAD.NOTES WHERE K = 'deleted'});
$db->do(q{CREATE FOREIGN TABLE notes (k text OPTIONS (column ':key'), at bigint OPTIONS (column ':timestamp'),
	v text OPTIONS (column '0:V')) SERVER hbase
	OPTIONS (table_name 'TAPREAD.NOTES', encoding 'phoenix', shape 'versions')});
is(outcome($db, "SELECT k FROM notes WHERE at BETWEEN 1 AND $before_delete"), 'kept',
	'a past time window shows no deleted cell, although Phoenix keeps them');
$phoenix->run('DROP TABLE TAPREAD.NOTES');

# ---- a database that does not sort by bytes ----

my $linguistic = HTableTest->begin('phoenix_reads_icu', locale => 'en-US');
if ($linguistic->has_icu)
{
	$db->disconnect;
	$db = $linguistic->connect;
	$db->do(q{SET client_min_messages = error; ALTER SERVER hbase OPTIONS (use_remote_estimate 'off')});
	create_table('PEOPLE', '(K VARCHAR PRIMARY KEY, NAME VARCHAR, TOWN CHAR(4))');
	$phoenix->run($_) for 'CREATE INDEX N ON TAPREAD.PEOPLE (NAME)', 'CREATE INDEX W ON TAPREAD.PEOPLE (TOWN)';
	$db->do(q{INSERT INTO far SELECT i, name, 't' || i % 3
		FROM unnest(ARRAY['ann', 'Ann', 'anna', 'Bob', U&'\00C9lodie', 'eve', 'Zoe']) WITH ORDINALITY AS n(name, i)});
	copy_rows();
	same("SELECT * FROM {T} WHERE $_->[0]", $_->[1], "with the database's collation: $_->[0]")
		for [ q{name = 'ann'}, 'N' ], [ q{name IN ('Ann', 'eve')}, 'N' ], [ q{name LIKE 'an%'}, 'N' ],
		[ q{town = 't1'}, 'W' ], [ q{name COLLATE "C" BETWEEN 'A' AND 'C'}, 'N' ],
		[ q{name BETWEEN 'a' AND 'f'}, 'scan' ], [ 'true ORDER BY name LIMIT 3', 'scan' ];
	is(outcome($db, q{SELECT k FROM far WHERE name ILIKE U&'\00E9l%'}), 5, 'ILIKE knows all letters');
	$phoenix->run('DROP TABLE TAPREAD.PEOPLE');
}

$phoenix->finish;
$db->disconnect;
$_->finish for $t, $linguistic;
cmp_ok($served_orders, q{>}, 50, "indexes have served ORDER BY with LIMIT ($served_orders)");
done_testing();
