# index_functions.pl - after DDL on a function, operator, type, collation or schema that an index uses, a moved table
# accepts and refuses what the local one does, or the DDL was refused.  No other table is locked.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(value);
use HTableTest qw(messages_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('index_functions');
my ($db, $other) = map { $t->connect } 1, 2;
my ($author, $owner) = map {"tap_index_functions_$_"} qw(author owner);
$_->do('SET client_min_messages = error') for $db, $other;

sub function
{
	my ($name, $body) = @_;
	return "CREATE OR REPLACE FUNCTION $name RETURNS text IMMUTABLE " . ($body =~ /\A(?:RETURN|LANGUAGE)/ ? $body
		: "LANGUAGE sql AS \$\$ SELECT $body \$\$");
}

# Each text column has an index that ignores the case.  Each new body also ignores spaces.
my ($old, $new) = ('lower($1)', 'lower(btrim($1))');
my @columns = qw(direct nested atomic operand);
$db->do(<<"SQL");
DROP ROLE IF EXISTS $author, $owner; CREATE ROLE $author; CREATE ROLE $owner; GRANT CREATE ON SCHEMA public TO PUBLIC;
ALTER SERVER hbase OPTIONS (unbuilt_indexes 'on');
CREATE SCHEMA lib; GRANT ALL ON SCHEMA lib TO PUBLIC; CREATE EXTENSION pg_trgm;
CREATE TYPE lib.phase AS ENUM ('open', 'done', 'rare'); CREATE COLLATION lib.bytes (locale = 'C');
@{[ join '; ', map { function("lib.$_(text)", $old) } qw(norm deep hidden applied) ]};
@{[ function('lib.middle(text)', 'LIB.Deep($1)') ]}; @{[ function('lib.outer_one(text)', 'lib.middle($1)') ]};
@{[ function('lib.whole(text)', 'RETURN lib.hidden($1)') ]}; @{[ function('lib.norm(int)', '$1::text') ]};
@{[ function('lib.exempt()', q{LANGUAGE plpgsql AS 'BEGIN RETURN ''none''; END'}) ]};
CREATE OPERATOR lib.~~~ (RIGHTARG = text, FUNCTION = lib.applied);
ALTER FUNCTION lib.norm(text) OWNER TO $author;
CREATE TABLE t (id int PRIMARY KEY, @{[ map {"$_ text,"} @columns ]} tag text, p lib.phase, q lib.phase, note text);
CREATE UNIQUE INDEX by_direct ON t (lib.norm(direct)); CREATE UNIQUE INDEX by_nested ON t (lib.outer_one(nested));
CREATE UNIQUE INDEX by_atomic ON t (lib.whole(atomic));
CREATE UNIQUE INDEX by_operand ON t ((OPERATOR(lib.~~~) operand));
CREATE UNIQUE INDEX by_tag ON t (tag COLLATE lib.bytes) WHERE p = 'open' AND tag <> lib.exempt();
CREATE INDEX by_rare ON t (note) WHERE q = 'rare'; CREATE INDEX by_likeness ON t (similarity(note, 'a'));
CREATE INDEX by_trigram ON t USING gin (note gin_trgm_ops);
INSERT INTO t VALUES (1, 'a', 'a', 'a', 'a', 'a', 'open'), (2, NULL, NULL, NULL, NULL, 'a', 'done')
SQL

my $as_dump = q{SET LOCAL check_function_bodies = off; SELECT set_config('search_path', '', true);};
my @followed = (
	(map { function("lib.$_(text)", $new) } qw(norm deep hidden applied)),
	function('lib.norm(text)', $old), function('lib.norm(int)', q{''}), function('lib.norm(varchar)', q{''}),
	function('lib.exempt()', q{LANGUAGE plpgsql AS 'BEGIN RETURN ''a''; END'}),
	'SAVEPOINT s; ' . function('lib.deep(text)', $new) . '; ROLLBACK TO s',
	'DO $do$ BEGIN ' . function('lib.deep(text)', $new) . '; END $do$',
	$as_dump . function('lib.norm(text)', $new),
	'ALTER ROUTINE lib.norm(text) RENAME TO "New one"; ' . function('lib.norm(text)', q{'x'}),
	'ALTER ROUTINE lib.norm(text) RENAME TO "New one"; ' . function('lib."New one"(text)', $new),
	'ALTER FUNCTION lib.hidden RENAME TO shown; ' . function('lib.shown(text)', $new),
	'ALTER FUNCTION lib.outer_one STABLE; ' . function('lib.deep(text)', $new)
		. '; ALTER FUNCTION lib.outer_one IMMUTABLE',
	'ALTER FUNCTION lib.norm(text) STABLE; ' . function('lib.norm(text)', $new),
	q{ALTER FUNCTION lib.deep SET search_path = ''; } . function('lib.deep(text)', $old) . q{ SET search_path = ''},
	'ALTER FUNCTION lib.whole SET SCHEMA public', 'ALTER OPERATOR lib.~~~ (NONE, text) SET SCHEMA public',
	q{ALTER FUNCTION lib.norm(text) IMMUTABLE SET search_path = ''}, "ALTER FUNCTION lib.deep OWNER TO $author",
	'ALTER TYPE lib.phase RENAME TO stage; CREATE TYPE lib.phase AS ENUM ()', 'ALTER TYPE lib.phase SET SCHEMA public',
	q{ALTER TYPE lib.phase RENAME VALUE 'rare' TO 'odd'}, 'ALTER COLLATION lib.bytes RENAME TO octets',
	'ALTER EXTENSION pg_trgm SET SCHEMA lib',
	'ALTER OPERATOR CLASS gin_trgm_ops USING gin RENAME TO trigrams',
	'DROP FUNCTION lib.deep, lib.middle, lib.outer_one CASCADE', 'DROP FUNCTION lib.norm(int)',
	function('lib.norm(anyelement)', q{'x'}) . '; DROP FUNCTION lib.norm(text) CASCADE',
	'DROP INDEX by_nested; ALTER SCHEMA lib RENAME TO shelf; CREATE SCHEMA lib',
	'DROP FUNCTION lib.norm(text) CASCADE; ' . function('lib.norm(text)', $new)
		. '; CREATE UNIQUE INDEX by_direct ON t (lib.norm(direct))',
	map { ($_, "$_ CASCADE") } 'DROP ROUTINE lib.norm(text)', 'DROP FUNCTION lib.hidden', 'DROP FUNCTION lib.applied',
	'DROP OPERATOR lib.~~~ (NONE, text)', 'DROP COLLATION lib.bytes', "DROP OWNED BY $author",
	'DROP EXTENSION pg_trgm');

# These would break the local table, or give the index a function that COMMIT cannot run.
my @refused = ('DROP FUNCTION lib.deep', 'DROP FUNCTION lib.deep CASCADE', 'ALTER FUNCTION lib.deep RENAME TO x',
	'ALTER SCHEMA lib RENAME TO shelf', function('lib.deep(text)', q{LANGUAGE plpgsql AS 'BEGIN RETURN $1; END'}),
	function('lib.norm(text, int DEFAULT 0)', '$1'),
	'ALTER FUNCTION lib.middle STABLE; ' . function('lib.deep(text)', $new),
	q{ALTER FUNCTION lib.deep SET search_path = ''; } . function('lib.middle(text)', 'btrim(lib.deep($1))'));

sub attempt
{
	my ($sql) = @_;
	my $state = state_of($db, "SAVEPOINT attempt; $sql");
	$db->do('ROLLBACK TO attempt');
	return $state || 'ok';
}

sub probes
{
	return join ' ', (map { my $column = $_; map { attempt("INSERT INTO t (id, $column) VALUES (9, '$_')") } 'A', ' a' }
			@columns), attempt(q{INSERT INTO t (id, tag, p) VALUES (9, 'a', 'open')});
}

# Returns the DDL's error, or what the table then refuses, also after REINDEX, and its indexes as a local table.
sub effects
{
	my ($ddl, $is_moved) = @_;
	$db->do('BEGIN');
	my @effects = state_of($db, "$ddl; RESET search_path") || ();
	if (!@effects)
	{
		# A session keeps the inlined bodies of a local index.
		$db->do('REINDEX TABLE t') unless $is_moved;
		push @effects, probes();
		$db->do(q{SELECT htable_move_back('t')}) if $is_moved;
		push @effects, probes(), outcome($db, q{SELECT indexdef FROM pg_indexes WHERE tablename = 't' ORDER BY 1});
	}
	$db->do('ROLLBACK');
	return join "\n", @effects;
}

my %local = map { $_ => effects($_, 0) } @followed;
my $untouched = effects('SELECT', 0);
is(join(',', grep { /\A\w{5}\z/ && $_ ne '2BP01' } values %local), '', 'the statements are valid');
$db->do(qq{SELECT htable_move('t', 'hbase', '@{[ $t->table('t') ]}')});
is(effects($_, 1), $local{$_}, $_) for @followed;
is(effects($_, 1), '2BP01', "refused: $_") for @refused;
is(effects('SELECT', 1), $untouched, 'ROLLBACK has undone all of these');

sub said_by { my ($sql) = @_; return messages_of($db, "SET LOCAL client_min_messages = notice; $sql") }
sub insert { my ($session, $text) = @_; return state_of($session, "INSERT INTO t (id, direct) VALUES (9, '$text')") }

subtest 'a committed change' => sub {
	is(insert($other, ' a'), '', 'another session has used the index');
	is(state_of($db, function('lib.norm(text)', $new)), '23505', 'a body that makes duplicates is refused');
	$other->do('DELETE FROM t WHERE id = 9');
	is(said_by(function('lib.norm(text)', 'lower( $1 )')), '', 'an equal body rebuilds nothing');
	like(said_by(function('lib.norm(text)', $new)), qr/\ANOTICE: +rebuilding index "by_direct"/, 'a new one does');
	is(insert($other, ' a'), '23505', '... also for the other session');
	is(state_of($db, "SET LOCAL ROLE $author; " . function('lib.norm(text)', $old)), '42501',
		"only the table's owner may cause a rebuild");
	is(state_of($db, "SET LOCAL ROLE $author; " . function('lib.norm(text)', $new)), '', 'others may repeat it');
};

subtest 'locks' => sub {
	$other->do('BEGIN; ALTER TABLE t ADD later int');
	is(state_of($db, "SET LOCAL lock_timeout = '10s'; $_"), '', "$_ waits for no table")
		for function('norm(text)', $old), function('norm(text)', $new), 'ALTER FUNCTION norm RENAME TO tag',
		'DROP FUNCTION tag', function('lib.nor(text)', $old), 'DROP FUNCTION lib.nor', 'CREATE EXTENSION citext';
	$other->do('ROLLBACK');
	$db->do(q{UPDATE t SET note = 'a' WHERE id = 1});
	for ([ 'inlined(text)', $old, $new, 'public.inlined($1)' ],
		[ 'evaluated()', (map {"LANGUAGE plpgsql AS 'BEGIN RETURN ''$_''; END'"} '', ' '),
			'btrim($1, public.evaluated())' ])
	{
		my ($inner, $before, $after, $call) = @$_;
		$db->do(function($inner, $before));
		$other->do('BEGIN; ' . function($inner, $after));
		$db->do(function('late(text)', $call));
		$db->do('CREATE UNIQUE INDEX by_note ON t (late(note))', { pg_async => DBD::Pg::PG_ASYNC() });
		wait_for(60, sub { value($other, "SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
		$other->do('COMMIT');
		$db->pg_result;
		is(state_of($db, q{INSERT INTO t (id, note) VALUES (9, ' a')}), '23505', "a new index waits for a new $inner");
		$db->do('DROP FUNCTION late CASCADE');
	}
};

is(effects("$as_dump DROP FUNCTION lib.norm(text);"
	. function('lib.norm(text)', $old) . q{; INSERT INTO public.t (id, direct) VALUES (9, 'z')}, 1), '55000',
	'a dump with --clean may drop a function, but leaves its index stale');

# The library of 1.11 did not follow such DDL, as it does not while the definitions are hidden.
sub unnoticed
{
	my ($ddl) = @_;
	my $rename = q{UPDATE pg_foreign_table SET ftoptions = ARRAY(SELECT replace(o, '%s', '%s')}
		. q{ FROM unnest(ftoptions) o)};
	return $db->do(join '; ', sprintf($rename, 'lib.', 'gone.'), $ddl, sprintf $rename, 'gone.', 'lib.');
}

subtest 'the update to 2.0' => sub {
	my $stale = q{SELECT index_name FROM htable_indexes WHERE state = 'stale' ORDER BY 1};
	$db->do(q{INSERT INTO t (id, nested) VALUES (3, ' a'); CREATE SEQUENCE calls; GRANT ALL ON calls TO PUBLIC});
	unnoticed(join '; ', function('lib.deep(text)', $new), 'ALTER FUNCTION lib.whole RENAME TO lost',
		'ALTER FUNCTION lib.exempt RENAME TO former', "SET LOCAL ROLE $author",
		function('lib.exempt()', q{LANGUAGE plpgsql AS 'BEGIN RETURN nextval(''public.calls''); END'}), 'RESET ROLE');
	my $said = said_by(q{CREATE FUNCTION pg_temp.mark() RETURNS void LANGUAGE C}
		. q{ AS 'htable_fdw', 'htable_mark_stale_indexes'; SELECT pg_temp.mark()});
	is(join('; ', sort $said =~ /index "(\w+)" .* is stale/g), 'by_atomic; by_nested; by_tag', 'it lists stale indexes')
		or diag $said;
	is(outcome($db, $stale), 'by_atomic; by_nested; by_tag', '... as does the view');
	is(state_of($db, $_), '55000', "refused: $_")
		for q{INSERT INTO t (id, nested) VALUES (9, 'z')}, q{UPDATE t SET nested = 'z' WHERE id = 3},
		q{SELECT htable_move_back('t')};
	like($db->errstr, qr/restoring index "by_\w+" \(drop it/, 'the move back names the index in its way');
	is(state_of($db, function('lib.deep(text)', $new) . '; ALTER FUNCTION lib.middle COST 1'), '', 'DDL goes on');
	is(state_of($db, 'REINDEX INDEX by_nested'), '23505', 'REINDEX finds the duplicates');
	is(state_of($db, 'DELETE FROM t WHERE id = 3; REINDEX INDEX by_nested'), '', '... which DELETE can remove');
	is(state_of($db, 'REINDEX INDEX by_atomic'), '42883', 'REINDEX needs the function');
	is(state_of($db, 'ALTER FUNCTION lib.lost RENAME TO whole; REINDEX INDEX by_atomic'), '', '... under its old name');
	is(state_of($db, 'REINDEX INDEX by_tag'), '42501', "it refuses another role's function");
	ok(!value($db, 'SELECT is_called FROM calls'), '... which has never run');
	$db->do('DROP INDEX by_tag');
	is(state_of($db, q{INSERT INTO t (id, nested) VALUES (9, ' a')}), '23505', 'the rebuilt index has the new body');
};

is(state_of($db, "ALTER TABLE t OWNER TO $owner; DROP OWNED BY $owner, $author CASCADE; DROP ROLE $owner, $author"), '',
	'a table and its function can be dropped together');
$_->disconnect for $db, $other;
$t->finish;
done_testing();
