# key_recipes.pl - with every row key that the manual declares, a query for one key is one Get.
#
# A recipe is a CREATE FOREIGN TABLE with a key, or the definition of a key column in backquotes.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest;
use Test::More;

my $root = "$FindBin::RealBin/../..";
my $t = HTableTest->begin('key_recipes');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");

# Returns the columns and table options of each recipe.
sub recipes_of
{
	my ($page) = @_;
	open my $file, '<', $page or die "$page: $!\n";
	my $text = do { local $/; readline $file } =~ s/ -- .*//gr;
	my @recipes = map { [ $_, '' ] } $text =~ /`(\w+ [\w(), ]+ OPTIONS \([^`\n]*':key'[^`\n]*)`/g;
	push @recipes, [ $1, $2 ] while $text =~ /CREATE FOREIGN TABLE \S+ \(([^;`]*?)\)\s+SERVER ([^;`]*)/g;
	return grep { "@$_" =~ /':key'|\bkey '/ } @recipes;
}

# Declares the recipe on the test's table, and returns a predicate for each key column that is not generated, and for
# each cell from which one is derived.
sub declare
{
	my ($columns, $options) = @_;
	my @kept = $options =~ /\b((?:encoding|key|key_prefix|salt_buckets|shape) '[^']*')/g;
	$columns =~ s/column '\w+:/column 'cf:/g;
	$db->do("CREATE FOREIGN TABLE recipe ($columns) SERVER hbase OPTIONS ("
		. join(', ', "table_name '$table'", "family 'cf'", @kept) . ')');
	return @{ $db->selectcol_arrayref(<<'SQL', undef, $options =~ /\bkey '([^']*)'/ ? $1 : '') };
SELECT format('%I = %L', attname,
	CASE WHEN typcategory = 'D' THEN '2024-01-01 00:00Z' WHEN typname = 'uuid' THEN md5('') ELSE '1' END)
FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
WHERE attrelid = 'recipe'::regclass AND attgenerated = ''
	AND ('column=:key' = ANY (attfdwoptions) OR attname = ANY (string_to_array($1, ', '))
		OR attnum IN (SELECT refobjsubid
			FROM pg_attribute part JOIN pg_attrdef d ON (adrelid, adnum) = (part.attrelid, part.attnum)
				JOIN pg_depend ON (classid, objid, refobjid) = (d.tableoid, d.oid, adrelid)
			WHERE part.attrelid = 'recipe'::regclass AND 'derived=true' = ANY (part.attfdwoptions)))
SQL
}

# Returns the RPCs that a query sends for rows of the table.
sub calls_of
{
	my ($sql) = @_;
	my @calls;
	local $SIG{__WARN__} = sub { push @calls, $_[0] =~ /\b(Get|Multi|Scan)\b.*$table/s };
	local $db->{PrintWarn} = 1;
	$db->do($_) for $sql, 'SET LOCAL client_min_messages = log; SET LOCAL htable_fdw.log_min_duration = 0', $sql;
	return "@calls";
}

my $count = 0;
for my $page ("$root/README.md", glob "$root/docs/{,*/}*.md")
{
	for my $recipe (recipes_of($page))
	{
		$db->do('BEGIN; SET LOCAL client_min_messages = error');
		my $where = join ' AND ', declare(@$recipe);
		is(calls_of("SELECT * FROM recipe WHERE $where"), 'Get', ($page =~ s{.*/}{}r) . ": $where");
		$db->do('ROLLBACK');
		$count++;
	}
}
cmp_ok($count, '>=', 25, 'the recipes are found');

$db->disconnect;
$t->finish;
done_testing();
