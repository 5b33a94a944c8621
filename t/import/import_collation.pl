# import_collation.pl - imported text is searched without regard to case, or the import says how to get that.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableTest qw(messages_of put);
use HTableUtils qw(outcome plan_of);
use Test::More;

for my $locale ('', 'en-US')
{
	my $t = HTableTest->begin('import_collation', locale => $locale);
	next if $locale && !$t->has_icu;
	my $db = $t->connect;
	my $town = $t->table('town');
	my $import = qq{IMPORT FOREIGN SCHEMA "default" LIMIT TO ($town) FROM SERVER hbase INTO public};
	my $search = "SELECT count(*) FROM $town WHERE id %s ILIKE '\xC3\xA9vora'";
	$t->htool("create\t$town\tcf", put($town, "\xC3\x89vora", 'cf', 'v', 'x'));

	like(messages_of($db, $import), $locale ? qr/only ASCII.*COLLATE "default"/s : qr/only ASCII.*sorts alike/s,
		"in locale '$locale' the import names the remedy");
	is(outcome($db, sprintf $search, 'COLLATE "default"'), 1, 'a COLLATE clause finds the row');
	is(outcome($db, qq{CREATE TABLE parent (id text COLLATE "C"); ALTER TABLE $town INHERIT parent}), 0,
		'the table fits the parent of earlier imports');
	unlike(messages_of($db, "DROP FOREIGN TABLE $town; $import OPTIONS (collation '$_')"), qr/ASCII/,
		"collation '$_' needs no notice") for qw(C default);
	is(outcome($db, sprintf $search, ''), 1, '... and finds the row');
	is(plan_of($db, "SELECT FROM $town WHERE id > 'x'") =~ /full table/ ? 'en-US' : '', $locale,
		'... but pushes ranges down only where the database sorts by bytes');
	$t->finish;
}
done_testing();
