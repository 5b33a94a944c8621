# import_collation.pl - imported text is searched without regard to case, and keys in ASCII keep their ranges.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(messages_of put);
use HTableUtils qw(outcome plan_of);
use Test::More;

for my $locale ('', 'en-US')
{
	my $t = HTableTest->begin('import_collation', locale => $locale);
	next if $locale && !$t->has_icu;
	my $db = $t->connect;
	my ($town, $code) = map { $t->table($_) } qw(town code);
	my $import = sub {
		return messages_of($db, "DROP FOREIGN TABLE IF EXISTS $_[0]; IMPORT FOREIGN SCHEMA \"default\" LIMIT TO ($_[0])"
			. ' FROM SERVER hbase INTO public' . ($_[1] ? " OPTIONS (collation '$_[1]')" : ''));
	};
	my $found = sub { outcome($db, "SELECT count(*) FROM $town WHERE id ILIKE '\xC3\xA9vora'") };
	my $has_ranges = sub { plan_of($db, "SELECT FROM $_[0] WHERE id > 'x'") !~ /full table/ ? 1 : 0 };
	$t->htool(map({"create\t$_\tcf"} $town, $code), put($town, "\xC3\x89vora", 'cf', 'v', 'x'),
		put($code, 'EVR', 'cf', 'v', 'x'));

	is(join('', $import->($town) =~ /(neither ranges nor the order of the key|only ASCII)/g),
		$locale ? 'neither ranges nor the order of the key' : '',
		"in locale '$locale' a key with other letters gets a notice only if it loses its ranges");
	is($found->(), 1, '... and ILIKE finds it');
	is($has_ranges->($town), $locale ? 0 : 1, '... and it has ranges where the database sorts by bytes');
	is($import->($code) =~ /only ASCII.*COLLATE "default"/s ? 'en-US' : '', $locale,
		'elsewhere a key in ASCII gets "C", and a notice');
	is($has_ranges->($code), 1, '... so it has ranges in each database');

	unlike($import->($town, 'C'), qr/ASCII/, "collation 'C' needs no notice");
	is($found->() . $has_ranges->($town), '01', '... and gives ranges, but only ASCII letters');
	$import->($code, 'default');
	is($has_ranges->($code), $locale ? 0 : 1, "collation 'default' also applies to a key in ASCII");
	$t->finish;
}
done_testing();
