# ReleaseDefaults.pm - the loads and the statements of applications that bench/last-release compares.  Their tables have
# no options but those that describe the data, so a release's changed defaults show in their costs.
package Bench::ReleaseDefaults;
use strict;
use warnings;

use Bench::Backups;
use Bench::Release qw(metered metered_query metered_write);
use Bench::Servers qw(create_server drop_tables);
use Bench::Writes;

# The series has the days of this many users, and a tenth as many cells as a COPY has rows.
use constant { USERS => 200, ROWS_PER_CELL => 10 };
use constant { UPSERTS => 2500, TRIGGERED => 1000, COMMITS => 500, DOCUMENTS => 1000 };

my $table = "bench_release_defaults_$$";

# ---- COPY ----

# Loads one of the files of `bench --copy` into its table.  That benchmark's Java client creates no endpoint.
sub copy
{
	my ($pg, $rows, $regions, %how) = @_;
	CORE::state $files = Bench::Writes::files($rows);
	my $families = $how{has_endpoint} ? '"cf"' : '{"cf": {}, ":multirow": false}';
	my $splits = join ',', map { sprintf 'r%09d', $rows * $_ / $regions } 1 .. $regions - 1;
	$pg->db->disconnect;
	create_server($pg->db, 'near');
	drop_tables($pg->db, 'near', Bench::Writes::TABLE);
	$pg->run("SELECT htable_create_table('near', '@{[ Bench::Writes::TABLE ]}', '$families', '{$splits}')");
	Bench::Writes::declare($pg->db);
	my $costs = metered_write($pg, "COPY w_$how{mode} FROM '$files->{ $how{file} }'");
	my $wanted = $how{file} eq 'some' ? int($rows / Bench::Writes::INSERTS) : $rows;
	$pg->value('SELECT count(*) FROM w_upsert') == $wanted or die "the COPY has not written $wanted rows\n";
	drop_tables($pg->db, 'near', Bench::Writes::TABLE);
	return (q{} => $costs);
}

my @copies = (
	[ 'COPY, sorted', mode => 'upsert', file => 'all' ],
	[ 'COPY, sorted, with the endpoint', mode => 'upsert', file => 'all', has_endpoint => 1 ],
	[ 'COPY, shuffled', mode => 'upsert', file => 'shuffled' ],
	[ 'COPY, insert mode, with the endpoint', mode => 'insert', file => 'some', has_endpoint => 1 ]);

# ---- a series in wide rows ----

# $user and $day are expressions of the cell's number i.
sub series
{
	my ($pg, $cells, $user, $day) = @_;
	$pg->db->disconnect;
	$pg->run(qq{SELECT htable_create_table('hbase', '$table', '"steps"')},
		qq{CREATE FOREIGN TABLE steps (usr text OPTIONS (column ':key') COLLATE "C",
			day date OPTIONS (column ':qualifier', format 'YYYYMMDD'),
			n int OPTIONS (column ':value', encoding 'binary'))
		SERVER hbase OPTIONS (table_name '$table', family 'steps', shape 'cells')});
	my $costs = metered_write($pg, "INSERT INTO steps SELECT 'u' || $user, date '2020-01-01' + $day, 5000"
		. " FROM (SELECT generate_series(0, $cells - 1) AS i) AS s", $cells);
	$pg->run('DROP FOREIGN TABLE steps');
	drop_tables($pg->db, 'hbase', $table);
	return $costs;
}

sub series_in_both_orders
{
	my ($pg, $cells) = @_;
	my $days = int($cells / USERS);
	return ('by user' => series($pg, $cells, "i / $days", "i % $days"),
		'by day' => series($pg, $cells, 'i % ' . USERS, 'i / ' . USERS));
}

# ---- moved tables ----

sub create_moved_tables
{
	my ($pg) = @_;
	$pg->run(<<"SQL");
CREATE TABLE item (k bigint PRIMARY KEY, n int);
INSERT INTO item SELECT 2 * i, 1 FROM generate_series(1, @{[UPSERTS]}) i;
CREATE TABLE stamped (k text PRIMARY KEY, n int);
CREATE OR REPLACE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n := length(NEW.k); RETURN NEW; END';
CREATE TRIGGER stamp BEFORE INSERT ON stamped FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TABLE post (id bigint PRIMARY KEY, title text, body text);
INSERT INTO post SELECT i, 'title ' || i, (SELECT string_agg(md5(i || '.' || j), '') FROM generate_series(1, 640) j)
	FROM generate_series(1, @{[DOCUMENTS]}) i
SQL
	return $pg->run(map { "SELECT htable_move('$_', 'hbase', '${table}_$_')" } qw(item stamped post));
}

# Half of the upserted rows exist.  The titles are packed, and each document of 20 kB has a cell of its own.
sub application
{
	my ($pg, $has_backups) = @_;
	$pg->db->disconnect;
	Bench::Backups::take($pg->db) if $has_backups;
	create_moved_tables($pg);
	my $db = $pg->db;
	my $upsert = "INSERT INTO item AS old SELECT 1 + i * 7 % @{[UPSERTS]}, 5 FROM generate_series(1, @{[UPSERTS]}) i"
		. ' ON CONFLICT (k) DO UPDATE SET n = old.n + excluded.n RETURNING k, n';
	my $insert = "BEGIN; INSERT INTO stamped SELECT md5(i::text) FROM generate_series(1, @{[TRIGGERED]}) i; COMMIT";
	my @costs = (
		'upsert of ' . UPSERTS . ' rows with RETURNING' => metered($pg, sub { $db->selectall_arrayref($upsert) }),
		'INSERT of ' . TRIGGERED . ' rows beside a BEFORE trigger' => metered($pg, sub { $db->do($insert) }),
		'COMMIT of one UPDATE' =>
			metered($pg, sub { $db->do("UPDATE item SET n = n + 1 WHERE k = $_") for 1 .. COMMITS }, COMMITS),
		'search by a title beside documents' => metered_query($pg, q{SELECT * FROM post WHERE title = 'title 77'}));
	Bench::Backups::end($db, 'hbase') if $has_backups;
	$pg->run('DROP FOREIGN TABLE item, stamped, post');
	drop_tables($db, 'hbase', "${table}_%");
	return @costs;
}

# Returns the workloads, as bench/last-release describes them.  A COPY has these rows and regions.
sub workloads
{
	my ($rows, $regions) = @_;
	my $cells = int($rows / ROWS_PER_CELL);
	return (
		(map { my ($name, @how) = @$_; [ $name, sub { copy($_[0], $rows, $regions, @how) } ] } @copies),
		[ "series of $cells cells", sub { series_in_both_orders($_[0], $cells) } ],
		[ 'moved tables', sub { application($_[0], 1) } ],
		[ 'moved tables without backups', sub { application($_[0], 0) } ]);
}

1;
