# idioms.pl - what applications commonly do to a table still works after its move, and under a parent.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(dump_of value);
use HTableTest qw(messages_of wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('idioms');
my $db = $t->connect;
my ($owner, $user) = map {"tap_idioms_$_"} qw(owner user);
$db->do(<<"SQL");
SET client_min_messages = error; DROP ROLE IF EXISTS $owner, $user;
CREATE ROLE $owner; CREATE ROLE $user; GRANT CREATE ON SCHEMA public TO $owner;
GRANT USAGE ON FOREIGN SERVER hbase TO $owner; CREATE USER MAPPING FOR $owner SERVER hbase;
CREATE USER MAPPING FOR $user SERVER hbase
SQL

sub move
{
	my @names = @_;
	$t->htool(map { "drop\t" . $t->table($_) } @names);
	return join '; ', map { "SELECT htable_move('$_', 'hbase', '@{[ $t->table($_) ]}')" } @names;
}
sub said_by { my ($sql) = @_; return messages_of($db, "SET LOCAL client_min_messages = warning; $sql") }

subtest 'a duplicate primary key' => sub {
	my $duplicate = q{INSERT INTO receipt VALUES ('a')};
	$db->do("CREATE TABLE receipt (id text PRIMARY KEY); $duplicate");
	my $local = said_by($duplicate);
	$db->do(move('receipt'));
	is(said_by($duplicate), $local, "has PostgreSQL's message");
	$db->do(q{ALTER FOREIGN TABLE receipt OPTIONS (unique_check 'commit')});
	is(said_by("BEGIN; $duplicate; COMMIT"), $local, '... also at COMMIT');
	$db->do(q{SELECT htable_add_parent('receipt'); ALTER TABLE receipt RENAME CONSTRAINT receipt_pkey TO renamed});
	is(said_by($duplicate), $local =~ s/receipt_pkey/renamed/r, "... and the name of the parent's constraint");
};

subtest 'RETURNING xmax' => sub {
	$db->do('CREATE TABLE item (id int PRIMARY KEY, code int UNIQUE, n int);'
		. ' CREATE TABLE twin (LIKE item INCLUDING ALL);'
		. ' CREATE TABLE blind (id int PRIMARY KEY, n int); ' . move('item', 'blind'));
	my @statements = map {"INSERT INTO @ AS t VALUES $_"} '(1, 1, 1) RETURNING xmax',
		'(1, 1, 2), (2, 2, 2) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING *, xmax = 0',
		'(3, 1, 3), (4, 4, 4) ON CONFLICT (code) DO UPDATE SET n = t.n + 1 RETURNING t, (SELECT t.xmax <> 0)',
		'(1, 1, 1), (5, 5, 5) ON CONFLICT DO NOTHING RETURNING id, xmax::text::int > 0',
		'(1, 1, 1), (2, 2, 2) ON CONFLICT (id) DO UPDATE SET n = 0 WHERE t.id = 2 RETURNING id, xmax = 0';
	for my $layout ('foreign table', 'parent')
	{
		is(outcome($db, s/@/item/r), outcome($db, s/@/twin/r), "$layout: $_") for @statements;
		is(state_of($db, $_), '0A000', "$layout: $_") for 'UPDATE item SET n = 1 RETURNING xmax',
			'SELECT xmax FROM item', 'INSERT INTO item VALUES (9) RETURNING xmin';
		$db->do(q{DELETE FROM item; DELETE FROM twin; SELECT htable_add_parent('item')}) if $layout ne 'parent';
	}
	my $upsert = 'INSERT INTO blind VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = excluded.n RETURNING xmax = 0';
	$db->do(q{ALTER FOREIGN TABLE blind OPTIONS (mvcc 'off')});
	is(outcome($db, $upsert) . outcome($db, $upsert), '10', 'an upsert that would not read its row does so');
	like(said_by("SET LOCAL htable_fdw.write_mode = through; $upsert"), qr/ERROR.*RETURNING shows xmax/s,
		'... which mode "through" cannot');
	$db->do(q{ALTER FOREIGN TABLE blind OPTIONS (insert_mode 'upsert')});
	is(state_of($db, 'INSERT INTO blind VALUES (1, 1) RETURNING xmax'), '0A000', 'upsert mode cannot tell');
};

subtest 'functions of the row type' => sub {
	$db->do(<<"SQL");
SET ROLE $owner; CREATE TABLE job (id int PRIMARY KEY, state text); INSERT INTO job VALUES (1, 'new');
CREATE FUNCTION first(job[]) RETURNS job STRICT LANGUAGE sql AS 'SELECT \$1[1]';
CREATE FUNCTION label(job) RETURNS text STABLE COST 7 LANGUAGE plpgsql AS 'BEGIN RETURN \$1.state; END';
CREATE OR REPLACE FUNCTION first(job[]) RETURNS job STRICT LANGUAGE sql AS 'SELECT \$1[1] WHERE label(\$1[1]) > ''''';
CREATE FUNCTION take() RETURNS SETOF job SECURITY DEFINER SET work_mem = 99 LANGUAGE sql
	BEGIN ATOMIC UPDATE job SET state = state || '!' RETURNING *; END;
CREATE PROCEDURE store(j job) LANGUAGE sql AS 'INSERT INTO job SELECT j.*';
COMMENT ON FUNCTION take IS 'c'; REVOKE ALL ON FUNCTION take FROM PUBLIC;
GRANT ALL ON FUNCTION take TO $user WITH GRANT OPTION; RESET ROLE;
ALTER DEFAULT PRIVILEGES FOR ROLE $owner GRANT EXECUTE ON FUNCTIONS TO $user
SQL
	$db->do(move('job'));
	my $routines = q{SELECT pg_get_functiondef(oid), obj_description(oid, 'pg_proc'), proowner,}
		. q{ ARRAY(SELECT unnest(coalesce(proacl, acldefault('f', proowner)))::text ORDER BY 1)::text}
		. q{ FROM pg_proc WHERE proname IN ('first', 'label', 'take', 'store')};
	my $before = outcome($db, $routines);
	for my $call (qw(add remove))
	{
		$db->do("SELECT htable_${call}_parent('job')");
		is(outcome($db, $routines), $before, "htable_${call}_parent keeps their definitions and privileges");
		like(outcome($db, 'SELECT label(first(ARRAY[t])) FROM take() t'), qr/\Anew!+\z/, '... and they work');
	}
	for my $obstacle ('CREATE VIEW v AS SELECT label(j) FROM take() j', "ALTER FUNCTION label OWNER TO $user",
		'ALTER FUNCTION label LEAKPROOF', "SET LOCAL ROLE $user; GRANT ALL ON FUNCTION take TO PUBLIC; RESET ROLE",
		"SET LOCAL ROLE $owner; CREATE FUNCTION own() RETURNS int BEGIN ATOMIC SELECT id FROM ONLY job; END;"
		. ' RESET ROLE',
		map({"SET LOCAL ROLE $owner; CREATE FUNCTION own() RETURNS job LANGUAGE sql AS 'table $_'; RESET ROLE"}
			'/* hot */ only job', 'only /* hot */ "public" . job', "only -- hot\njob"),
		"ALTER FUNCTION label SET app.tenant = 'x'",
		"SET LOCAL ROLE $owner; CREATE AGGREGATE jobs(job) (sfunc = array_append, stype = job[]); RESET ROLE")
	{
		like(messages_of($db, "$obstacle; SELECT htable_add_parent('job')"), qr/cannot carry over function/, $obstacle);
	}
};

subtest 'a new type for a key under a parent' => sub {
	$db->do(<<"SQL");
CREATE TABLE post (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY, title text UNIQUE, n int);
CREATE INDEX by_n ON post (n); CREATE TABLE vote (post bigint REFERENCES post);
CREATE VIEW titles AS SELECT title FROM post;
CREATE TABLE tag (name varchar(5) PRIMARY KEY,
	id int); INSERT INTO post (title) VALUES ('a'); INSERT INTO tag VALUES ('a');
GRANT SELECT ON post TO $user; @{[ move('post', 'tag') ]};
SELECT htable_add_parent('post', 'stored_post'), htable_add_parent('tag');
ALTER TABLE post RENAME CONSTRAINT post_pkey TO post_key; COMMENT ON CONSTRAINT post_key ON post IS 'key';
CREATE INDEX only_shown ON ONLY post (title); COMMENT ON INDEX only_shown IS 'shown';
ALTER TABLE post REPLICA IDENTITY FULL; COMMENT ON FOREIGN TABLE stored_post IS 'stored';
ALTER TABLE ONLY post ALTER title SET STORAGE MAIN;
ALTER TABLE ONLY post ALTER n SET STATISTICS 500, ALTER n SET (n_distinct_inherited = 7);
GRANT DELETE, UPDATE (n) ON stored_post TO $user WITH GRANT OPTION; GRANT SELECT ON stored_post TO PUBLIC;
CREATE FUNCTION posts() RETURNS SETOF post LANGUAGE sql AS 'TABLE post';
ALTER TABLE stored_post ADD CONSTRAINT own CHECK (true), ALTER n SET DEFAULT 9;
CREATE VIEW own AS SELECT title FROM stored_post; CREATE MATERIALIZED VIEW counts AS SELECT count(n) FROM post;
ALTER TABLE post ENABLE ROW LEVEL SECURITY; CREATE POLICY titled ON post USING (title <> '')
SQL
	my $schema = sub { join '', sort map { s/integer|bigint|RI_htable_\w+//gr } @{ dump_of($t, '--schema-only') } };
	my $before = $schema->();
	my $widen = 'ALTER TABLE post ALTER id TYPE bigint USING id::bigint';
	$db->do("BEGIN; $widen; ROLLBACK");
	is(state_of($db, 'INSERT INTO post VALUES (5000000000)'), '22003', 'ROLLBACK undoes it');
	is(state_of($db, "$widen, $_"), '42P16', "... and $_ needs a statement of its own")
		for 'DROP CONSTRAINT IF EXISTS post_key', 'DROP n', 'ALTER id DROP NOT NULL';
	is(state_of($db, q{CREATE TABLE late_tags PARTITION OF tag FOR VALUES FROM ('x') TO ('z');}
		. ' ALTER TABLE tag ALTER name TYPE text'), '42P16', 'a parent with another partition is refused');
	my $identity = q{SELECT oid, reltype FROM pg_class WHERE relname = 'post'};
	my ($was, $beside) = (outcome($db, $identity), $t->connect);
	$beside->do('PREPARE whole AS SELECT p::text FROM post p WHERE id = 1; EXECUTE whole;'
		. ' PREPARE adds(bigint) AS INSERT INTO post VALUES ($1); BEGIN; ' . 'EXECUTE adds(7); ROLLBACK; BEGIN; ' x 6
		. 'ROLLBACK');
	is(said_by($widen), '', 'an 8-byte key widens');
	is($schema->(), $before, '... and nothing else changes');
	is(outcome($db, $identity), $was, '... not even the OID');
	is(outcome($beside, 'EXECUTE whole') . state_of($beside, 'BEGIN; EXECUTE adds(6000000000); ROLLBACK'), '(1,a,)',
		'... and prepared statements follow');
	$beside->disconnect;
	is(outcome($db, q{INSERT INTO post VALUES (5000000000), (DEFAULT); INSERT INTO vote VALUES (5000000000);}
		. ' SELECT id FROM posts()'), '1; 2; 5000000000', '... it takes large values, and its sequence goes on');
	is(state_of($db, 'INSERT INTO vote VALUES (7)'), '23503', '... and the foreign key holds');
	$db->do('ALTER TABLE tag REPLICA IDENTITY USING INDEX tag_pkey; ALTER TABLE ONLY tag ALTER name SET STORAGE MAIN;'
		. ' ALTER TABLE tag ALTER name TYPE varchar(6)');
	is(value($db, q{SELECT attstorage FROM pg_attribute WHERE attrelid = 'tag'::regclass AND attname = 'name'}), 'x',
		'a new type resets its storage');
	ok(value($db, q{SELECT indisreplident FROM pg_index WHERE indrelid = 'tag'::regclass}), 'a replica identity stays');
	is(state_of($db, q{CREATE COLLATION bytes (locale = 'C'); ALTER TABLE tag ALTER name TYPE varchar(6) COLLATE bytes;}
		. ' ALTER TABLE tag ALTER name TYPE varchar(6) COLLATE "C"; DROP COLLATION bytes'), '',
		'the parent does not depend on a former collation');
	$db->do('ALTER TABLE tag DROP CONSTRAINT tag_pkey');
	is(said_by('ALTER TABLE tag ALTER name TYPE text'), '', 'so does a string');
	is(value($db, q{SELECT count(*) FROM pg_index WHERE indrelid = 'tag'::regclass}), 0, '... whose key stays dropped');
	for ([ 'item ALTER id TYPE bigint', '0A000' ], [ 'post ALTER id TYPE int USING -id', '42809' ],
		[ 'post ALTER title TYPE int USING 1', '42809' ])
	{
		my ($change, $state) = @$_;
		is(state_of($db, "ALTER TABLE $change"), $state, "$change is refused");
		like($db->errstr, qr/htable_move_back.*htable_remove_parent.*htable_add_parent/s, '... with the whole recipe');
	}
	my $reader = $t->connect;
	for ([qw(post titles)], [qw(titles post)])
	{
		$reader->do("BEGIN; TABLE $_->[0]");
		$db->do($widen, { pg_async => DBD::Pg::PG_ASYNC() });
		wait_for(60, sub { value($reader, "SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
		is(state_of($reader, "TABLE $_->[1]; COMMIT") . (eval { $db->pg_result; '' } // $@), '',
			"no deadlock with a reader of @$_");
	}
	$reader->disconnect;
	is(state_of($db, "SET LOCAL ROLE $user; ALTER TABLE post ALTER id TYPE int"), '42501', 'only the owner may do it');
};

subtest 'a database that Django migrates' => sub {
	$db->do('CREATE TABLE plain (id int PRIMARY KEY); CREATE TABLE coded (id int PRIMARY KEY, code int UNIQUE);'
		. ' CREATE TABLE referenced (id int PRIMARY KEY);'
		. ' CREATE TABLE referring (id int PRIMARY KEY REFERENCES referenced)');
	is(said_by('BEGIN; ' . move('coded') . '; ROLLBACK'), '', 'without its table of migrations, a move is silent');
	$db->do(q{CREATE TABLE django_migrations (); COMMENT ON TABLE django_migrations IS 'of Django'});
	my @keyed = qw(coded referenced referring);
	my $concurrent = "CALL htable_move_concurrently('coded', 'hbase', '@{[ $t->table('coded') ]}')";
	for my $call ((map { move($_) } @keyed), $concurrent)
	{
		like(state_of($db, $call) . $db->errstr, qr/^55000.*Django.*HINT: .*htable_django/s, "refused: $call");
	}
	my ($consent) = $db->errstr =~ /(COMMENT ON [^;]*);/;
	is(said_by(move('plain')), '', 'a table with only a primary key is moved');
	$db->do($consent);
	is(said_by($_), '', "after the hint's COMMENT: $_") for map { move($_), "SELECT htable_add_parent('$_')" } @keyed;
};

subtest 'LIKE loses no key or index silently' => sub {
	$db->do('CREATE TABLE model (id int PRIMARY KEY, n int DEFAULT 7);' . move('model'));
	my $tried = sub {
		my $text = said_by("BEGIN; CREATE $_[0]");
		my $state = $db->state;
		$db->do('ROLLBACK');
		return $text =~ /ERROR/ ? "$state $text" : $text;
	};
	for my $kind ('foreign table', 'parent')
	{
		$db->do(q{CREATE UNIQUE INDEX ON model (n); SELECT htable_add_parent('model')}) if $kind eq 'parent';
		like($tried->("TABLE copy (LIKE model INCLUDING $_)"), qr/\A0A000 .*HINT: .*EXCLUDING INDEXES/s,
			"$kind: INCLUDING $_ is refused") for qw(INDEXES ALL);
		is($tried->("TABLE copy (LIKE model $_)"), '', "... but not (LIKE model $_)")
			for 'INCLUDING ALL EXCLUDING INDEXES', 'INCLUDING DEFAULTS';
		like($tried->("$_ (LIKE model INCLUDING ALL)"), qr/\AWARNING(?!.*ERROR)/s, "... and $_ gets a warning")
			for 'TEMP TABLE copy', 'TABLE pg_temp.copy';
	}
	$db->do('SET search_path = pg_temp, ' . value($db, 'SHOW search_path'));
	like($tried->('TABLE copy (LIKE model INCLUDING ALL)'), qr/\AWARNING(?!.*ERROR)/s, '... also by search_path');
	$db->do('RESET search_path');
	is(scalar(() = $tried->('TEMP TABLE model (LIKE model INCLUDING ALL, id2 serial, note text)') =~ /WARNING/g), 1,
		'... and one if it hides its source');
	like($tried->('TEMP TABLE public.copy (LIKE model INCLUDING ALL)'), qr/\A42P16 /, "PostgreSQL's checks come first");
	is(state_of($db, 'BEGIN READ ONLY; CREATE TABLE missing.copy (LIKE model)'), '25006', '... in their order');
	$db->do('ROLLBACK');
	is(state_of($db, "DO 'BEGIN CREATE TABLE copy (LIKE model INCLUDING ALL); END'"), '0A000',
		'a cached statement is refused, too');
	$db->do('DROP INDEX model_n_idx');
	like($tried->('TABLE copy (LIKE model INCLUDING ALL); INSERT INTO copy VALUES (1), (1)'), qr/\A23505 /,
		'a parent that shows all its keys is copied with them');

	my $other = $t->connect;
	my $copied_beside = sub {
		my ($name, $elements, $before, $meanwhile) = @_;
		$other->do("BEGIN; $before");
		$db->do("CREATE TABLE $name ($elements)", { pg_async => DBD::Pg::PG_ASYNC() });
		wait_for(60, sub { value($other, "SELECT pg_blocking_pids($db->{pg_pid}) <> '{}'") });
		return state_of($other, "$meanwhile; COMMIT") . (eval { $db->pg_result; '' } // $db->state);
	};
	is($copied_beside->('one', 'LIKE model INCLUDING ALL', 'LOCK TABLE ONLY model', 'ALTER TABLE model ADD extra int'),
		'', 'LIKE does not deadlock with an ALTER TABLE of the parent');
	$db->do('CREATE TABLE moving (k int PRIMARY KEY)');
	is($copied_beside->('two', 'LIKE model, LIKE moving INCLUDING ALL', 'LOCK TABLE model', 'LOCK TABLE moving'),
		'', '... and locks its sources in their order');
	is($copied_beside->('late', 'LIKE moving INCLUDING ALL', move('moving'), 'SELECT'), '0A000',
		'... and is refused after waiting for a move');
	$db->do('CREATE SCHEMA doomed; CREATE TABLE source (k int)');
	is($copied_beside->('doomed.copy', 'LIKE source INCLUDING ALL', 'DROP SCHEMA doomed', 'DROP TABLE source'), '3F000',
		'... and waits for its schema before it locks a source');
	$other->disconnect;
};

$db->do("DROP OWNED BY $_ CASCADE; DROP ROLE $_") for $owner, $user;
$t->finish;
done_testing();
