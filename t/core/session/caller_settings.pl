# caller_settings.pl - a caller's settings apply to its own statements, and do not change what another role's code does.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBulk;
use HTableNode;
use HTableTest qw(put sqlstate_of);
use Test::More;

plan skip_all => "the test's roles have no permissions in a secured HBase" if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('caller_settings', bare => 1);
my $pg = HTableNode->without_preloading('app');
my $table = $t->table('rows');
$t->htool("create\t$table\tcf,VERSIONS=5", put($table, 'a', 'cf', 'v', 'past', 1000),
	put($table, 'a', 'cf', 'v', 'present', 2000));
my ($owner, $caller) = qw(tap_settings_owner tap_settings_caller);
my $db = $pg->db;
$t->make_server($db, 'hbase');
HTableBulk::use_staging($db, 'hbase');

my $foreign = qq{(k text OPTIONS (column ':key') COLLATE "C", v text)}
	. qq{ SERVER hbase OPTIONS (table_name '$table', family 'cf', past_reads 'allow'};
my ($past, $bulk) = ('SET htable_fdw.as_of = 1500', 'SET htable_fdw.write_mode = bulk');
my $reads = q{RETURNS text LANGUAGE plpgsql PARALLEL SAFE AS $$ DECLARE r text;}
	. q{ BEGIN r := (SELECT v FROM hidden WHERE k = 'a'); RETURN r; END $$};
my $reports = q{RETURNS trigger LANGUAGE plpgsql AS $$
	BEGIN INSERT INTO seen SELECT v || ' ' || mode_of('open') || ' ' || mode_of('direct') FROM open WHERE k = 'a';
	RETURN NULL; END $$};

# The caller has no privileges on the tables "hidden" and "secret".
$db->do(<<"SQL");
CREATE ROLE $owner; CREATE ROLE $caller;
CREATE USER MAPPING FOR PUBLIC SERVER hbase; GRANT USAGE ON FOREIGN SERVER hbase TO $owner;
GRANT CREATE ON SCHEMA public TO PUBLIC;
SET ROLE $owner;
CREATE FOREIGN TABLE hidden $foreign, write_mode 'transaction');
CREATE FOREIGN TABLE open $foreign, write_mode 'transaction');
CREATE FOREIGN TABLE direct $foreign, write_mode 'through');
CREATE FOREIGN TABLE guarded $foreign);
CREATE TABLE secret AS SELECT 'past' AS v UNION SELECT 'present';
CREATE VIEW of_hidden AS TABLE hidden;
CREATE VIEW of_open AS TABLE open;
CREATE VIEW of_secret AS SELECT * FROM secret JOIN open USING (v);
CREATE MATERIALIZED VIEW stored AS TABLE hidden WITH NO DATA;
CREATE TABLE policed AS TABLE secret;
ALTER TABLE policed ENABLE ROW LEVEL SECURITY;
CREATE POLICY listed ON policed USING (v IN (SELECT v FROM open));

CREATE FUNCTION mode_of(text) RETURNS text LANGUAGE plpgsql AS \$\$ DECLARE plan text; BEGIN
	EXECUTE 'EXPLAIN (FORMAT JSON) INSERT INTO ' || \$1 || ' VALUES (1)' INTO plan;
	RETURN substring(plan, '"Write Mode": "(\\w+)'); END \$\$;
CREATE FUNCTION definers_mode(text) RETURNS text SECURITY DEFINER LANGUAGE sql AS 'SELECT mode_of(\$1)';
CREATE FUNCTION loaders_mode() RETURNS text SECURITY DEFINER $bulk LANGUAGE sql AS 'SELECT mode_of(''hidden'')';
CREATE FUNCTION definer_runs(text) RETURNS void SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE \$1; END';
CREATE FUNCTION definer_reads() $reads SECURITY DEFINER;
CREATE FUNCTION reads_past() $reads SECURITY DEFINER $past;

CREATE TABLE seen (v text);
CREATE TABLE fires (v text);
CREATE FUNCTION report() $reports;
CREATE FUNCTION report_past() $reports $past;
CREATE TRIGGER at_once AFTER INSERT ON fires FOR EACH ROW WHEN (NEW.v = 'at once') EXECUTE FUNCTION report();
CREATE TRIGGER clause AFTER INSERT ON fires FOR EACH ROW WHEN (NEW.v = 'clause') EXECUTE FUNCTION report_past();
CREATE CONSTRAINT TRIGGER deferred AFTER INSERT ON fires INITIALLY DEFERRED FOR EACH ROW WHEN (NEW.v = 'deferred')
	EXECUTE FUNCTION report();
CREATE TRIGGER guard BEFORE UPDATE ON guarded FOR EACH ROW EXECUTE FUNCTION report();
CREATE TABLE ruled (v text);
CREATE RULE noted AS ON INSERT TO ruled DO ALSO INSERT INTO seen SELECT v FROM open WHERE k = 'a';
GRANT ALL ON open, direct, guarded, of_hidden, of_open, of_secret, stored, policed, seen, fires, ruled TO $caller;
RESET ROLE
SQL

my $warnings;

# Runs statements as the caller in a new session, and returns what they select, or their SQLSTATEs.
sub as_caller
{
	my ($loads_first, @statements) = @_;
	my $session = $pg->session;
	my @results;
	$session->{PrintWarn} = 1;
	$warnings = '';
	local $SIG{__WARN__} = sub { $warnings .= $_[0] };
	for my $sql ($loads_first ? "LOAD 'htable_fdw'" : (), "SET SESSION AUTHORIZATION $caller", @statements)
	{
		my $handle = $session->prepare($sql);
		my $state = sqlstate_of($session, sub { $handle->execute });
		push @results,
			$state || ($handle->{NUM_OF_FIELDS} ? grep { length } map { @$_ } @{ $handle->fetchall_arrayref } : ());
	}
	$session->disconnect;
	return "@results";
}

sub check
{
	my ($promise, $expected, @statements) = @_;
	is(as_caller(1, @statements), $expected, $promise);
	return is(as_caller(0, @statements), $expected, '... also if the library is loaded late');
}

sub as_definer { return "SELECT definer_runs(\$\$$_[0]\$\$)" }

my $seen = 'DELETE FROM seen RETURNING v';
my $as_owner = "SET SESSION AUTHORIZATION $owner";
my $workers = 'SET ' . $db->selectrow_array(q{SELECT name FROM pg_settings WHERE name ~ '^(force|debug)_parallel_'})
	. ' = on';

# ---- as_of ----

check("as_of applies to the caller's query, and not to a definer's", 'present past', $past, 'SELECT definer_reads()',
	'SELECT v FROM open');
like($warnings, qr/ignored for foreign table "hidden".*another role's function/s, '... which warns');
check("a function's SET clause applies to that function alone", 'past present', $past, 'SELECT reads_past()',
	'SELECT definer_reads()');
check('a caller gains nothing by naming such a function', 'present', $past,
	q{CREATE FUNCTION pg_temp.reads_past() RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN definer_reads(); END'},
	'SELECT pg_temp.reads_past()');
like($warnings, qr/before the library was loaded/, 'a value of unknown origin is ignored with a warning');
check('a cached plan follows the role that runs it', 'past present', $as_owner, $past, 'SELECT definer_reads()',
	"SET SESSION AUTHORIZATION $caller", 'SELECT definer_reads()');
check('a view shows the past if the caller may read all its tables, or else fails', '0A000 0A000 past', $past,
	map { "SELECT v FROM of_$_" } qw(hidden secret open));
check('a policy reads the present, beside a join that reads the past', 'present past', $past,
	'SELECT p.v, o.v FROM policed p, open o');
check("another role's rule fails, too", '0A000', $past, 'INSERT INTO ruled VALUES (1)', $seen);
check("a definer's refresh reads the present", 'present', $past, as_definer('REFRESH MATERIALIZED VIEW stored'),
	'SELECT v FROM stored');
like($warnings, qr/ignored for foreign table "hidden"/, '... with a warning');
check("the owner's refresh takes the setting", 'past', $as_owner, $past, 'REFRESH MATERIALIZED VIEW stored',
	'SELECT v FROM stored');
is($warnings, '', '... without one');
check("a definer's cursor ignores the role that fetches", 'present', 'BEGIN',
	as_definer('DECLARE c CURSOR FOR SELECT v FROM hidden'), $past, 'FETCH c');
check('parallel workers follow the same rules', 'present past 0A000 present past', $workers, $past,
	'SELECT definer_reads()', 'SELECT reads_past()', map { "SELECT v FROM $_" } qw(of_hidden policed open));
is(as_caller(1, $workers,
	as_definer("$past; CREATE TABLE copied AS SELECT v FROM hidden; INSERT INTO seen TABLE copied"),
	$seen), 'past', "a definer's own SET applies to its parallel plan");

# ---- triggers ----

check("a trigger ignores the caller's as_of and mode: $_", 'present transaction through', $past, $bulk,
	"INSERT INTO fires VALUES ('$_')", $seen)
	for 'at once', 'deferred';
unlike($warnings, qr/ignored for foreign table/, '... and does not warn for each row');
check('it takes its SET clause', 'past transaction through', 'SET htable_fdw.write_mode = transaction',
	"INSERT INTO fires VALUES ('clause')", $seen);
check("it takes the owner's settings", 'past bulk bulk', $as_owner, $past, $bulk,
	"INSERT INTO fires VALUES ('at once')", $seen);

# ---- write_mode and switches ----

check("mode $_ applies to the caller's statements alone", "transaction through transaction $_ $_",
	"SET htable_fdw.write_mode = $_",
	q{SELECT definers_mode('hidden'), definers_mode('direct'), mode_of('of_hidden'), mode_of('open'),}
		. q{ mode_of('of_open')})
	for qw(through transaction bulk);
check('mode transaction reaches a definer where no option is set, or changes are buffered',
	'transaction transaction', 'SET htable_fdw.write_mode = transaction', q{SELECT definers_mode('guarded')},
	'BEGIN', "INSERT INTO open VALUES ('c', 'new')", q{SELECT definers_mode('direct')}, 'ROLLBACK');
check('a definer chooses its mode by a SET clause', 'bulk transaction', 'SELECT loaders_mode()',
	q{SELECT definers_mode('hidden')});
check("a definer's INSERT overwrites no row", '23505 present', $bulk,
	as_definer("INSERT INTO hidden VALUES ('a', 'new')"), 'SELECT v FROM open');
check("a view's rows can be locked in the table's mode", 'present', 'SET htable_fdw.write_mode = through',
	'SELECT v FROM of_hidden FOR UPDATE');
check('only the owner loads past an UPDATE trigger', '42501 bulk', $bulk, "INSERT INTO guarded VALUES ('a', 'new')",
	$as_owner, "SELECT mode_of('guarded')");

my $upsert = q{INSERT INTO direct VALUES ('b', 'new') ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v};
is(as_caller(1, 'SET htable_fdw.enable_blind_upsert = off', $upsert, as_definer($upsert),
	"SELECT v FROM open WHERE k = 'b'"), '0A000 new', "a switch fails the caller's upsert, and not a definer's");

$db->do("ALTER DATABASE app SET htable_fdw.write_mode = transaction");
check("the database's default applies to a definer, whatever the caller sets", 'transaction through',
	'SET htable_fdw.write_mode = options', q{SELECT definers_mode('direct'), mode_of('direct')});

$pg->finish;
$t->finish;
done_testing;
