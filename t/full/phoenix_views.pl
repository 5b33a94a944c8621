# phoenix_views.pl - the rows of Apache Phoenix's views can be read and written after an import, whatever key columns
# the views add.  A view with a condition is skipped, and its notice leads to a view that has exactly its rows.
#
# Runs in a sandbox whose HBase has Phoenix (tools/sandbox/suites-full.sh).
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTablePhoenix;
use HTableTest qw(messages_of wait_for);
use Test::More;

use constant { SCHEMA => 'TAPVIEW', OTHER_SCHEMA => 'TAPVIEW2' };

my $phoenix = HTablePhoenix->new('phoenix.index.population.wait.time=0');
my $tenant = HTablePhoenix->new('TenantId=acme');
my $t = HTableTest->begin('phoenix_views');
my $db = $t->connect;

sub in_schema { return $_[0] =~ s/\@/SCHEMA . '.'/ger }

sub phoenix { $phoenix->run(in_schema($_)) for @_ }

sub lines { return join ' ', map { join '|', map { $_ // '~' } @$_ } @{ $_[0] } }

sub theirs { return lines($phoenix->run(in_schema($_[0]))) }

# Returns the rows of a statement, or its SQLSTATE and message.
sub answer
{
	my ($sql) = @_;
	my $rows = eval { $db->selectall_arrayref($sql) } or return $db->state . ' ' . $db->errstr;
	return lines($rows);
}

sub is_as_in_phoenix
{
	my ($query, $name) = @_;
	my $expected = theirs($query) or die "Phoenix has no rows for $query\n";
	is(answer($query =~ s/\@/views./gr), $expected, $name);
}

# Returns the notices.
sub import_again
{
	$db->do('DROP SCHEMA IF EXISTS views CASCADE; CREATE SCHEMA views');
	return messages_of($db, 'SET LOCAL client_min_messages = notice; IMPORT FOREIGN SCHEMA ' . SCHEMA
		. " FROM SERVER $HTableTest::SERVER INTO views OPTIONS (case 'lower')");
}

# Does what the notice about a skipped view advises.
sub follow_hint
{
	my ($notices, $view) = @_;
	my ($notice) = grep { /^ +skipped Phoenix view "TAPVIEW.\U$view\E"/ } split /^NOTICE:/m, $notices;
	my ($condition) = $notice =~ /^DETAIL: .*? WHERE (.*)\.$/m or die "no condition in $notice";
	my ($declaration) = $notice =~ /^(CREATE FOREIGN TABLE .*;)$/ms or die "no declaration in $notice";
	$db->do($declaration);
	$db->do("CREATE VIEW views.$view AS SELECT * FROM views.${view}_rows WHERE $condition WITH CHECK OPTION");
}

sub drop_tables { phoenix(map { "DROP TABLE IF EXISTS \@$_ CASCADE" } qw(KINDS SALTED SHARED PLAIN)) }

drop_tables();
phoenix(
	'CREATE TABLE @KINDS (KIND CHAR(1) NOT NULL, NR INTEGER NOT NULL, S VARCHAR CONSTRAINT PK PRIMARY KEY (KIND, NR))',
	q{UPSERT INTO @KINDS VALUES ('b', 1, 'base')});
import_again();

# ---- a view that is newer than the import ----

phoenix('CREATE VIEW @LONGER (PART INTEGER NOT NULL, NOTE VARCHAR CONSTRAINT PK PRIMARY KEY (PART))'
		. q{ AS SELECT * FROM @KINDS WHERE KIND = 'l'},
	map { "UPSERT INTO \@LONGER (NR, S, PART, NOTE) VALUES ($_)" }
		q{1, 'one', 2, 'note'}, q{1, 'two', 256, 'more'}, q{2, 'three', 2, 'last'});
my $all_kinds = 'SELECT kind, nr, s FROM @KINDS ORDER BY s';
like(answer('TABLE views.kinds'), qr/^22P03 .*extra bytes.*HINT: .*import the table again, or declare a last key/s,
	'the error about a longer key names the next step');
$db->do(q{ALTER FOREIGN TABLE views.kinds ADD rest bytea OPTIONS (column ':key')});
is_as_in_phoenix($all_kinds, '... and that step works');

# ---- base tables of views with longer keys ----

phoenix(
	q{CREATE VIEW @NESTED AS SELECT * FROM @LONGER WHERE NR = 1},
	q{CREATE VIEW @WIDER (EXTRA VARCHAR) AS SELECT * FROM @KINDS WHERE KIND = 'w'},
	q{CREATE VIEW @BY_CELL (EXTRA VARCHAR) AS SELECT * FROM @KINDS WHERE S = 'two'},
	q{CREATE VIEW @RANGED AS SELECT * FROM @KINDS WHERE NR > 1},
	'CREATE VIEW @WHOLE AS SELECT * FROM @KINDS',
	q{UPSERT INTO @WIDER (NR, S, EXTRA) VALUES (3, 'wide', 'extra')},
	'CREATE TABLE @SALTED (K INTEGER PRIMARY KEY DESC, KEY_SUFFIX VARCHAR) SALT_BUCKETS=4',
	'CREATE VIEW ' . OTHER_SCHEMA . '.NAMED (NAME VARCHAR PRIMARY KEY DESC) AS SELECT * FROM @SALTED WHERE K = 1',
	(map { 'UPSERT INTO ' . OTHER_SCHEMA . ".NAMED (NAME, KEY_SUFFIX) VALUES ('$_', '$_')" } 'a' .. 'e'),
	q{UPSERT INTO @SALTED VALUES (2, 'base')},
	'CREATE TABLE @SHARED (T VARCHAR NOT NULL, K INTEGER NOT NULL CONSTRAINT PK PRIMARY KEY (T, K)) MULTI_TENANT=true',
	'CREATE TABLE @PLAIN (K INTEGER PRIMARY KEY, S VARCHAR)',
	'CREATE VIEW @PLAIN_ONE (EXTRA VARCHAR) AS SELECT * FROM @PLAIN WHERE K = 1');
$tenant->run(in_schema($_)) for 'CREATE VIEW @OWN (X VARCHAR PRIMARY KEY) AS SELECT * FROM @SHARED WHERE K = 1',
	q{UPSERT INTO @OWN (X) VALUES ('x')};
my $notices = import_again();

is_as_in_phoenix($all_kinds, 'a base table shows the rows of a view with a longer key');
is_as_in_phoenix($all_kinds =~ s/KINDS/WHOLE/r, '... and so does a view without a condition');
like($notices, qr/"kinds" has the additional key column "key_suffix"/, 'a notice names the column for the added bytes');
is(answer(q{SELECT s, encode(key_suffix, 'hex') FROM views.kinds WHERE kind IN ('b', 'l') AND nr = 1 ORDER BY s}),
	'base|~ one|80000002 two|80000100', q{a search by the table's own key finds all rows that have it});
is_as_in_phoenix('SELECT k, key_suffix FROM @SALTED ORDER BY key_suffix',
	'a salted table shows the rows of a view in another schema');
is(answer('SELECT count(*) FROM views.salted WHERE k = 1'), 5, '... from all buckets');
is_as_in_phoenix('SELECT t, k FROM @SHARED', q{a multi-tenant table shows the rows of a tenant's view});
unlike($notices, qr/"plain" has the additional/, 'a table whose views keep its key gets no further column');

$db->do($_) for q{INSERT INTO views.kinds VALUES ('b', 2, 'new')}, q{UPDATE views.kinds SET s = 'TWO' WHERE s = 'two'},
	q{UPDATE views.kinds SET s = 'two' WHERE s = 'TWO'}, q{UPDATE views.kinds SET s = 'first' WHERE s = 'one'},
	q{DELETE FROM views.salted WHERE key_suffix = 'c'};
is(theirs(q{SELECT S FROM @KINDS WHERE KIND = 'b' AND NR = 2}), 'new', q{an INSERT writes the table's own key});
is(theirs('SELECT S, PART, NOTE FROM @NESTED'), 'first|2|note two|256|more',
	'an UPDATE changes one of the rows that differ only in the added bytes');
is(theirs('SELECT NAME FROM ' . OTHER_SCHEMA . '.NAMED ORDER BY NAME'), 'a b d e', '... and a DELETE removes one');

# ---- views with a condition ----

for my $view (qw(LONGER NESTED WIDER BY_CELL RANGED))
{
	like($notices, qr/skipped Phoenix view "TAPVIEW.$view".*\nDETAIL: .* WHERE /,
		"view $view is skipped for its condition");
}
$db->do('IMPORT FOREIGN SCHEMA ' . SCHEMA
	. " LIMIT TO (longer, nested, wider) FROM SERVER $HTableTest::SERVER INTO views OPTIONS (case 'lower')");
is(answer(q{SELECT relname FROM pg_class WHERE relnamespace = 'views'::regnamespace ORDER BY 1}),
	'kinds plain salted shared whole', '... even if LIMIT TO names it, and no foreign table is made for it');
like($notices, qr/"TAPVIEW.RANGED".*\n.*\nHINT: .* of its base table/,
	'the base table serves a view that adds nothing');

follow_hint($notices, $_) for qw(longer nested wider by_cell);
is_as_in_phoenix("SELECT kind, nr, part, s, note FROM \@$_ ORDER BY s", "the hint leads to the rows of view $_")
	for qw(LONGER NESTED);
is_as_in_phoenix("SELECT kind, nr, s, extra FROM \@$_", "the hint leads to the rows of view $_") for qw(WIDER BY_CELL);

$db->do(q{INSERT INTO views.longer (kind, nr, part, note) VALUES ('l', 5, 6, 'ours')});
is(theirs('SELECT PART, NOTE FROM @LONGER WHERE NR = 5'), '6|ours',
	q{Phoenix's view shows a row that is inserted there});
like(answer($_), qr/^44000/, "no row is written outside the view: $_")
	for q{INSERT INTO views.longer (kind, nr, part) VALUES ('x', 1, 1)}, q{UPDATE views.wider SET kind = 'x'};
$db->do('DELETE FROM views.nested');
is(theirs('SELECT KIND, NR FROM @KINDS'), 'b|1 b|2 l|2 l|5 w|3', q{a DELETE removes only the view's rows});

like(answer('TABLE views.longer_rows'), qr/^22P03 .*HINT: .*on_bad_key 'skip'/s,
	q{the error about a row without the view's key column names the next step});
$db->do(q{ALTER FOREIGN TABLE views.longer_rows OPTIONS (on_bad_key 'skip')});
is(answer('SELECT count(*) FROM views.longer_rows'), 2, '... and that step works');

phoenix('DROP VIEW @NESTED', 'DROP VIEW @LONGER');
ok(wait_for(30, sub { answer('TABLE views.longer') =~ /^55000/ }), 'a dropped view is noticed');

$tenant->finish;
drop_tables();
$phoenix->finish;
$db->disconnect;
$t->finish;
done_testing();
