# pattern_lists.pl - LIKE ANY and ^@ ANY on a key give the rows and the key ranges that the OR of their patterns gives.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome plan_of plan_values);
use List::Util qw(sum);
use Test::More;

use constant ROWS => 2000;

my $t = HTableTest->begin('pattern_lists');
my $db = $t->connect;
my %keys = (plain => 'k', first => 'k, n', second => 'n, k', salted => 'k');
$db->do('CREATE TABLE twin AS SELECT md5(i::text) COLLATE "C" AS k, i % 3 AS n, i::text AS v'
	. ' FROM generate_series(1, ' . ROWS . ') i');
for my $name (sort keys %keys)
{
	$t->htool(join "\t", 'create', $t->table($name), 'd');
	$db->do(qq{CREATE FOREIGN TABLE $name (k text COLLATE "C", n int, v text) SERVER hbase}
		. " OPTIONS (table_name '" . $t->table($name) . "', family 'd', key '$keys{$name}', encoding 'ordered'"
		. ($name eq 'salted' ? q{, salt_buckets '3')} : ')'));
	$db->do("INSERT INTO $name TABLE twin");
}

sub received { return sum plan_values(plan_of($db, $_[0]), 'HBase Rows') }

my $whole = 'c4ca4238a0b923820dcc509a6f75849b';
my @lists = ([ '00%', 'a1%' ], [ '0%', '00a%', undef, 'a1_3%', 'b%f' ], [ $whole, 'ff%' ], [ '00%', '%ff' ],
	[ '00%', '_0%' ], [ 'a\1%', 'b\%' ], [ '', '1%' ], ['%'], [ 'ab', 'c', 'c4' ]);
$db->do('SET plan_cache_mode = force_generic_plan');
for my $name (sort keys %keys)
{
	my $select = "SELECT k FROM $name WHERE " . ($name eq 'second' ? 'n = 1 AND ' : '');
	for my $operator ('LIKE', '^@')
	{
		$db->do("DEALLOCATE ALL; PREPARE by_list (text[]) AS $select k $operator ANY (\$1)");
		my @wrong;
		for my $list (@lists)
		{
			my @patterns = map { defined ? "'$_'" : 'NULL' } @$list;
			my $array = 'ARRAY[' . join(', ', @patterns) . ']::text[]';
			my $or = "$select (" . join(' OR ', map {"k $operator $_"} @patterns) . ')';
			my $expected = outcome($db, $or =~ s/FROM \w+/FROM twin/r);
			push @wrong, grep { outcome($db, $_) ne $expected || received($_) > received($or) }
				"$select k $operator ANY ($array)", "EXECUTE by_list ($array)",
				"$select k $operator ANY (ARRAY[$array, $array])";
		}
		is(join("\n", @wrong), '', "$operator ANY, key $name");
		is(outcome($db, "EXECUTE by_list ($_)") . received("EXECUTE by_list ($_)"), 0, "... reads nothing for $_")
			for 'NULL', q{'{}'}, q{'{NULL}'};
	}
}

my $list = q{ANY ('{00%,a1%}')};
cmp_ok(received("SELECT k FROM plain WHERE k LIKE $list"), '<', ROWS / 50, 'two prefixes read few rows');
like(plan_of($db, "SELECT k FROM plain WHERE k LIKE $list", 'VERBOSE'), qr/key range, exact/, '... and are exact');
like(plan_of($db, q{SELECT k FROM plain WHERE k LIKE ANY ('{00%,%ff}')}, 'VERBOSE'), qr/local, .* wildcard/,
	'one pattern without a prefix gives no range');
is(outcome($db, "SELECT k FROM plain WHERE $_"), outcome($db, "SELECT k FROM twin WHERE $_"), $_)
	for q{k LIKE ALL ('{0%,00%}')}, "k NOT LIKE $list", q{k ILIKE ANY ('{A1%}')}, q{v LIKE ANY ('{19%,20%}')},
	"k LIKE $list OR k > 'ff'", q{k LIKE ANY (ARRAY['00%', (SELECT 'a_1%')])};
my $join = q{SELECT k FROM (VALUES ('{00%,01%}'::text[]), ('{00_1%,f0%}')) p (patterns)}
	. ' JOIN %s ON k LIKE ANY (patterns)';
is(outcome($db, $join =~ s/%s/plain/r), outcome($db, $join =~ s/%s/twin/r), 'a join gives its rows');

$db->disconnect;
$t->finish;
done_testing();
