# HTableTextJoins - random joins by text keys between foreign and local tables of several types and collations.
#
#	declare_joined_tables($db, $hbase)	creates the tables; the schema "twin" has local copies of the foreign ones
#	random_text_join()					returns a query
package HTableTextJoins;

use strict;
use warnings;

use Exporter 'import';
use HTableUtils qw(chance pick);

our @EXPORT_OK = qw(declare_joined_tables random_text_join);

# Keys whose order in English differs from that of their bytes, and of which some differ only in case.
my $KEY = q{(ARRAY['a', 'B', 'b', '_c', U&'\00E9', 'Z'])[n % 6 + 1] || 1000 + n / 6};

# The type of each local table's column "k", its index, and the clause that resolves a conflict with "C".
my %LOCAL = (
	plain => [ 'text', '(k)' ],
	limited => [ 'varchar(20)', '(k DESC, n)' ],
	padded => [ 'char(8)', '(k)' ],
	hashed => [ 'text', 'USING hash (k)' ],
	patterned => [ 'text', '(k text_pattern_ops)' ],
	tenants => [ 'text', '(tag, k)' ],
	split => [ 'text', '(k)' ],
	swedish => [ 'text COLLATE "sv-x-icu"', '(k)', ' COLLATE "C"', ' COLLATE caseless' ],
	folded => [ 'text COLLATE caseless', '(k)', ' COLLATE "C"', ' COLLATE caseless' ],
	insensitive => [ 'citext', '(k)', '', '::citext' ]);

sub declare_joined_tables
{
	my ($db, $hbase) = @_;
	my $options = "SERVER hbase OPTIONS (table_name '$hbase', family 'cf', key 'k')";
	$db->do($_) for 'CREATE EXTENSION citext', 'CREATE SCHEMA twin',
		q{CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)},
		qq{SELECT htable_create_table('hbase', '$hbase', '["cf"]')},
		qq{CREATE TABLE twin.sale AS SELECT ($KEY) COLLATE "C" AS k, n FROM generate_series(1, 3000) n},
		qq{CREATE FOREIGN TABLE sale (k text COLLATE "C" NOT NULL, n int) $options},
		'INSERT INTO sale TABLE twin.sale', 'CREATE TABLE parent (LIKE sale) PARTITION BY RANGE (k)',
		"CREATE FOREIGN TABLE child PARTITION OF parent DEFAULT $options", 'CREATE VIEW shown AS TABLE sale',
		map({"CREATE VIEW twin.$_ AS TABLE twin.sale"} qw(parent shown)), 'ANALYZE sale, parent, twin.sale';
	for my $name (sort keys %LOCAL)
	{
		my ($type, $index) = @{ $LOCAL{$name} };
		$db->do("CREATE TABLE $name (k $type, n int, tag text)" . ($name eq 'split' ? ' PARTITION BY HASH (n)' : ''));
		$db->do("CREATE TABLE split$_ PARTITION OF split FOR VALUES WITH (MODULUS 2, REMAINDER $_)")
			for $name eq 'split' ? (0, 1) : ();
		$db->do($_) for "INSERT INTO $name SELECT $KEY, n, n % 2 FROM generate_series(1, 20000) n WHERE n % 7 > 0",
			"CREATE INDEX ON $name $index", "VACUUM ANALYZE $name";
	}
	return;
}

sub random_text_join
{
	my ($f, $l) = (pick(qw(sale sale parent shown)), pick('plain', sort keys %LOCAL));
	my (undef, undef, @suffixes) = @{ $LOCAL{$l} };
	my $key = 'f.k' . (pick(@suffixes) // '');
	my $collate = $key =~ /( COLLATE \S+)$/ ? $1 : '';
	my $start = pick(qw(a B b Z)) . (100 + int rand 50);
	my $few = pick("f.k = '${start}3'", "f.k LIKE '$start%'", "f.k IN ('${start}1', '_c1007', 'B1200', 'a1200')",
		"f.k BETWEEN '${start}2' AND '${start}8'", 'f.n % 500 = 1');
	my $filter = chance(0.5) ? 'true' : pick("l.tag = '1'", "l.k > 'b'", q{l.k COLLATE "C" > 'Z1100'},
		q{l.k COLLATE "C" LIKE 'B%'}, q{(l.tag, l.k COLLATE "C") > ('0', 'a')}, 'l.k IS NOT NULL', 'l.n < 50');
	my $on = pick("l.k = $key", "$key = l.k") . " AND $filter";
	my $order = pick('', 'DESC');
	return pick(
		"SELECT f.n, l.n FROM $f f JOIN $l l ON $on WHERE $few",
		"SELECT f.n, l.n FROM $f f JOIN $l l ON $on WHERE l.n < 40",
		"SELECT count(*), sum(f.n - l.n) FROM $f f " . pick('', qw(LEFT RIGHT)) . " JOIN $l l ON $on",
		"SELECT f.n FROM $f f " . pick('', 'LEFT') . " JOIN $l l ON $on ORDER BY f.k $order LIMIT 10",
		"SELECT f.n, (SELECT sum(l.n) FROM $l l WHERE $on) FROM $f f WHERE $few",
		"SELECT f.n FROM $f f WHERE $few AND " . pick('', 'NOT') . " EXISTS (SELECT FROM $l l WHERE $on)",
		"SELECT l.n FROM $l l WHERE $filter AND l.k$collate IN (SELECT $key FROM $f f WHERE $few)",
		qq{SELECT l.k FROM $l l WHERE l.k::text = ANY (ARRAY(SELECT k FROM $f f WHERE $few) COLLATE "C")}
			. qq{ ORDER BY l.k::text COLLATE "C" $order LIMIT 2},
		"SELECT f.n, l.n FROM $f f JOIN $l l ON $on OR l.k = 'b1001' WHERE $few",
		"SELECT f.n, x.n FROM $f f, LATERAL (SELECT n FROM $l l WHERE $on ORDER BY n $order LIMIT 1) x WHERE $few");
}

1;
