# wide_twins.pl - a table whose qualifiers are data gives the rows of a local table, for each type of qualifier,
# also if its family keeps several versions.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(chance outcome pick);
use Test::More;
use Time::HiRes qw(sleep time);

my $t = HTableTest->begin('wide_twins');
my $db = $t->connect;
my $hbase = $t->table('all');
my $steps = HTableTest::how_many('HTABLE_TEST_STEPS', 70, 600);
my $seed = $ENV{HTABLE_TEST_SEED} // int rand 1e9;
srand $seed;
note "HTABLE_TEST_SEED=$seed";
$t->htool("create\t$hbase\tf;g,VERSIONS=3");

# A qualifier's type, its options, and the expression that makes a value of a number from -99 to 99.
my $binary = q{encoding 'binary'};
my $time = q{'1970-01-01'::timestamp + (%s) * interval '1 day 1 second'};
my $recent = q{'2026-01-01'::timestamp + (%s) * interval '1 day 1 second'};
my @qualifiers = (
	[ 'text COLLATE "C"', '', q{'q' || (%s)} ],
	[ 'varchar(9) COLLATE "C"', '', q{repeat('a', abs(%1$s) %% 3) || abs(%1$s)} ],
	[ 'bytea', '', q{substr(int4send((%1$s) * 9999999), 1, abs(%1$s) %% 5)} ],
	[ 'uuid', $binary, 'md5((%s)::text)::uuid' ],
	[ 'uuid', q{format 'canonical'}, 'md5((%s)::text)::uuid' ],
	[ 'smallint', $binary, '(%s) * 300' ],
	[ 'smallint', "$binary, length '1'", '%s' ],
	[ 'int', $binary, '(%s) * 70000' ],
	[ 'int', "$binary, unsigned 'true', length '2'", '(%s + 100) * 300' ],
	[ 'int', qq{$binary, unsigned 'true', length '2', "order" 'desc'}, '(%s + 100) * 300' ],
	[ 'int', '', '%s' ],
	[ 'int', q{format 'canonical'}, '%s' ],
	[ 'int', q{format '0000'}, '%s + 100' ],
	[ 'bigint', $binary, '%s' ],
	[ 'bigint', qq{$binary, "order" 'desc'}, '%s' ],
	[ 'date', '', $recent ],
	[ 'date', q{format 'YYYYMMDD'}, $recent ],
	[ 'date', "$binary, format 'epoch_days'", $time ],
	[ 'timestamp(3)', $binary, $time ],
	[ 'timestamptz', "$binary, format 'epoch_microseconds'", $time ],
	[ 'timestamptz(0)', q{format 'epoch_seconds'}, $recent ],
	[ 'timestamptz(3)', qq{$binary, "order" 'desc'}, $time ]);

my ($type, $expression, $prefix, $mode, $family);
my $last_marker = 0;

sub value_of { my ($number) = @_; return sprintf "($expression)::" . $type =~ s/ COLLATE.*//r, $number }
sub value { return value_of(int(rand 199) - 99) }
sub key { return "'" . pick(qw(a a b c)) . "'" }

sub predicate
{
	my $operator = pick(qw(< <= = >= > <>));
	return pick('true', 'true', "q $operator " . value(), "q $operator " . value(),
		'q BETWEEN ' . value() . ' AND ' . value(), 'q IN (' . join(', ', map { value() } 0 .. pick(2, 90)) . ')',
		'(q < ' . value() . ' OR q > ' . value() . ')', 'q > ' . value() . ' AND v % 2 = 0');
}

sub query
{
	my $limit = pick('', 'LIMIT 1', 'LIMIT 5', 'LIMIT 20', 'LIMIT 4 OFFSET 3');
	my $order = 'q ' . pick(qw(ASC DESC));
	my $page = 'SELECT ' . pick('q', 'q, v') . ' FROM {T} WHERE k = %s AND %s ORDER BY ' . "$order $limit";
	return 'SELECT array_agg(r)::text FROM (' . pick((sprintf($page, key(), predicate())) x 3,
		'SELECT * FROM {T} WHERE ' . predicate() . ' ORDER BY k ' . pick(qw(ASC DESC)) . ", $order $limit",
		q{SELECT p.* FROM (VALUES ('a'), ('b'), ('a'), ('c')) u (k), LATERAL (}
			. sprintf($page =~ s/LIMIT.*|$/LIMIT 3/r, 'u.k', predicate()) . ') p') . ') r';
}

# Returns a statement for the foreign table, and one for its twin if that differs.
sub change
{
	my $rows = sprintf 'SELECT DISTINCT %s, %s, %d FROM unnest(ARRAY[%s]) i', key(), value_of('i'), rand 100,
		join ', ', map { int(rand 199) - 99 } 0 .. pick(0, 0, 5, 100);
	my $upsert = "INSERT INTO {T} AS t $rows ON CONFLICT (k, q) DO UPDATE SET v =";
	my $key = key();
	my $insert = "INSERT INTO {T} $rows";

	# A duplicate must not end the transaction, so a sequence counts it.
	my $insert_or_fail = "DO \$\$BEGIN $insert; EXCEPTION WHEN unique_violation THEN PERFORM nextval('{T}_duplicates');"
		. " END\$\$";
	return @{ pick(([ "$upsert EXCLUDED.v" ]) x 2, [ $insert =~ s/\{T\}/upserts/r, "$upsert EXCLUDED.v" ],
		[ "$insert ON CONFLICT DO NOTHING" . pick('', ' RETURNING q') ], [$insert_or_fail],
		[ "DELETE FROM {T} WHERE k = $key AND " . predicate() . pick('', ' RETURNING q', ' RETURNING q, v') ],
		[ 'DELETE FROM {T} WHERE q = ' . value() ],
		[ "WITH d AS (DELETE FROM whole WHERE k = $key) SELECT 1",
			"WITH d AS (DELETE FROM {T} WHERE k = $key) SELECT 1" ],
		$mode eq 'through' ? ([ "$upsert t.v + EXCLUDED.v" . pick('', ' RETURNING v') ]) x 3 : ()) };
}

# Another program deletes a row or its family, or HBase flushes.
sub intrude
{
	my $key = pick(qw(a b c));
	return $t->htool("flush\t$hbase") if chance(0.5);
	my ($newest) = $db->selectrow_array("SELECT max(at) FROM stamps WHERE k = '$key'");
	return if !$newest;
	$last_marker = $newest + pick(0, 50);
	$t->htool(join "\t", 'delete', $hbase, "$prefix$key", pick($family, '-'), '-', $last_marker);
	return $db->do("DELETE FROM twin WHERE k = '$key'");
}

sub declare
{
	my ($options) = @_;
	my ($base, $collation) = $type =~ /^(\S+)(.*)/;
	my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
	my $cell = "$key, q $base OPTIONS (column ':qualifier'" . ($options && ", $options") . ") $collation,"
		. q{ v bigint OPTIONS (column ':value', encoding 'binary')};
	my $table = "SERVER hbase OPTIONS (table_name '$hbase', family '$family', key_prefix '$prefix',"
		. " write_mode '$mode'";
	return $db->do(<<~"END");
		CREATE SCHEMA $prefix; SET search_path = $prefix;
		CREATE FOREIGN TABLE wide ($cell) $table, shape 'cells');
		CREATE FOREIGN TABLE upserts ($cell) $table, shape 'cells', insert_mode 'upsert');
		CREATE SEQUENCE wide_duplicates; CREATE SEQUENCE twin_duplicates;
		CREATE FOREIGN TABLE stamps ($key, at bigint OPTIONS (column ':timestamp')) $table, shape 'cells');
		CREATE FOREIGN TABLE whole ($key, absent text) $table);
		CREATE TABLE twin (k text COLLATE "C", q $type, v bigint, PRIMARY KEY (k, q));
		END
}

# Returns the statements up to the first that gives another outcome than on the twin, or ''.
sub first_difference
{
	my @done;
	for my $step (1 .. $steps)
	{
		my $is_open = $db->pg_ping > 2;
		my @other = $mode ne 'transaction' ? () : $is_open ? qw(COMMIT COMMIT ROLLBACK) : ('BEGIN') x 2;
		if (chance(0.2))
		{
			my $switch = pick(qw(qualifier_range increment)) . ' = ' . pick(qw(on on off));
			push @done, pick(@other, "SET htable_fdw.enable_$switch", $is_open ? () : 'intrude');
			$done[-1] eq 'intrude' ? intrude() : $db->do($done[-1]);
			next;
		}
		my @sql = $step < 4 || chance(0.35) ? change() : query();
		push @done, $sql[0];

		# An upsert in mode "through" is a plain Put, which a marker from the future hides.
		sleep 0.01 while $mode eq 'through' && $sql[-1] =~ /= EXCLUDED/ && time * 1000 <= $last_marker + 1;
		my ($got, $expected) = (outcome($db, $sql[0] =~ s/\{T\}/wide/gr), outcome($db, $sql[-1] =~ s/\{T\}/twin/gr));
		return join "\n", @done, "got $got", "expected $expected" if $got ne $expected || $got =~ /^SQLSTATE/;
	}
	$db->do('COMMIT') if $db->pg_ping > 2;
	return join "\n", @done, 'the duplicates differ'
		if $db->selectrow_array(q{SELECT nextval('wide_duplicates') <> nextval('twin_duplicates')});
	return outcome($db, 'TABLE wide') eq outcome($db, 'TABLE twin') ? '' : join "\n", @done, 'the rows differ';
}

$db->do('SET client_min_messages = error; SET timezone = UTC');
for my $i (0 .. $#qualifiers)
{
	($type, my $options, $expression) = @{ $qualifiers[$i] };
	($prefix, $mode) = (sprintf('s%02d', $i), pick(qw(transaction transaction through)));
	$family = pick(qw(f g));
	declare($options);
	is(first_difference(), '', "$type ($options) in mode $mode and family $family");
	$db->do('ROLLBACK; RESET htable_fdw.enable_qualifier_range; RESET htable_fdw.enable_increment');
}
$t->finish;
done_testing();
