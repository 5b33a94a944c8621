# features_together.pl - backups, mvcc, indexes, keys and parents give the results of local tables when they are used
# together.  The tables are small, and nothing depends on speed, so that the script also runs under Valgrind.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableTest;
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('features_together');
my $app = HTableBackup->new($t, max_locks_per_transaction => 10);
my $pg = $app->{pg};
$app->move('customer', 'id int PRIMARY KEY, name text',
	'CREATE UNIQUE INDEX ON customer@ (lower(name)) WHERE id < 100',
	q{INSERT INTO customer@ SELECT g, 'c' || g FROM generate_series(1, 30) g});
$app->move('item', 'id int PRIMARY KEY, customer int, n int, state text, doc jsonb',
	'CREATE INDEX ON item@ (customer)', q{CREATE INDEX ON item@ (n) WHERE state = 'open'},
	q{INSERT INTO item@ SELECT g, g % 30 + 1, g, CASE WHEN g % 7 = 0 THEN 'open' END, CASE WHEN g % 40 = 0 THEN}
		. ' (SELECT jsonb_agg(md5(i::text)) FROM generate_series(g, g + 600) i) END FROM generate_series(1, 300) g');
$app->both('ALTER TABLE item@ ADD FOREIGN KEY (customer) REFERENCES customer@ ON DELETE CASCADE');
$app->backup;

# Checks that statements have the same outcomes for the moved tables and their twins.
sub same
{
	my ($db, @statements) = @_;
	is(outcome($db, s/@//gr), outcome($db, s/@/_twin/gr), $_) for @statements;
	return;
}

subtest 'an old snapshot' => sub {
	my $reader = $pg->session;
	$reader->do('BEGIN ISOLATION LEVEL REPEATABLE READ; DECLARE c CURSOR FOR SELECT n FROM item ORDER BY id; MOVE c');
	$app->both('UPDATE item@ SET n = -n, customer = 1 WHERE id % 3 = 0', 'UPDATE item@ SET n = 0 WHERE id % 40 = 0',
		'DELETE FROM item@ WHERE id % 80 = 0', 'UPDATE item@ SET id = id + 1000 WHERE id IN (5, 7)',
		q{INSERT INTO item@ VALUES (500, 2, 0, 'open', '[1]')}, ('UPDATE item@ SET n = n + 1 WHERE id = 11') x 36);
	$pg->run('VACUUM htable_undo', 'VACUUM FULL htable_undo', 'REINDEX TABLE htable_undo');
	same($reader, 'SELECT md5(t::text) FROM item@ t ORDER BY id', 'SELECT id FROM item@ ORDER BY id DESC LIMIT 7',
		'SELECT count(*), sum(n), max(id) FROM item@', 'SELECT id FROM item@ WHERE customer = 4 ORDER BY id',
		'SELECT id, md5(doc::text) FROM item@ WHERE n IN (5, 11, 40, 80) ORDER BY id',
		q{SELECT id FROM item@ WHERE state = 'open' ORDER BY n LIMIT 9},
		'SELECT i.id, c.name FROM item@ i JOIN customer@ c ON c.id = i.customer WHERE i.id < 25 ORDER BY 1');
	is(outcome($reader, 'FETCH ABSOLUTE 120 c'), 120, 'a cursor goes on');
	is(state_of($reader, 'UPDATE item SET n = 0 WHERE id = 3'), '40001', 'a changed row cannot be updated');
	$reader->do('ROLLBACK');
	$reader->disconnect;
};

subtest 'write skew' => sub {
	my @sessions = map { $pg->session } 1, 2;
	$_->do(q{BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM item WHERE state = 'open'}) for @sessions;
	$sessions[$_]->do("UPDATE item SET state = 'open' WHERE id = $_ + 1") for 0, 1;
	is(join(',', map { state_of($_, 'COMMIT') } @sessions), ',40001', 'the second transaction fails');
	$pg->run(q{UPDATE item_twin SET state = 'open' WHERE id = 1});
	$_->disconnect for @sessions;
};

subtest 'writes' => sub {
	same($pg->db, q{INSERT INTO customer@ VALUES (31, 'C1')}, 'DELETE FROM customer@ WHERE id = 9',
		q{INSERT INTO customer@ VALUES (31, 'C2'), (32, 'new') ON CONFLICT (lower(name)) WHERE id < 100}
			. ' DO UPDATE SET name = excluded.name RETURNING id, xmax = 0');
	$app->move('big', 'id serial PRIMARY KEY, n int', 'INSERT INTO big@ SELECT g, g FROM generate_series(1, 10010) g');
	$pg->run(q{ALTER TABLE big OPTIONS (truncatable 'true')});
	$app->both('UPDATE big@ SET n = 0', 'CREATE FUNCTION twice(big@) RETURNS int LANGUAGE sql AS $$SELECT 2 * $1.n$$');
	is(faults($pg->db, qw(customer item big)), '', 'a large transaction, with borrowed locks');
	$pg->run(q{SELECT htable_add_parent('big')});
	$app->both('TRUNCATE big@', 'INSERT INTO big@ VALUES (1, 1)', 'ALTER TABLE big@ ALTER id TYPE bigint');
	same($pg->db, 'INSERT INTO big@ VALUES (2 ^ 40, 1)', 'SELECT id, b.twice FROM big@ b ORDER BY id');
	$pg->run(q{SELECT htable_remove_parent('big')});
};

subtest 'a time window' => sub {
	$pg->run(q{ALTER FOREIGN TABLE big ADD at timestamptz OPTIONS (column ':timestamp')});
	my $window = $pg->value(q{SELECT format('at BETWEEN %L AND %L', min(at), max(at)) FROM big});
	is(outcome($pg->db, "SELECT sum(n) FROM big WHERE $window"), 2, 'has the rows that were written in it');
	$pg->run('ALTER FOREIGN TABLE big DROP at');
};

subtest 'a restore' => sub {
	$app->both('ALTER TABLE item@ ADD extra int');
	$app->backup;
	$app->both('UPDATE item@ SET extra = 1, customer = 3 WHERE id < 30', 'DELETE FROM item@ WHERE id % 9 = 0',
		'TRUNCATE big@', 'INSERT INTO big@ VALUES (2, 2)');
	my $copy = $app->template;
	is(state_of($copy, 'DELETE FROM item'), '55000', 'a copy is fenced');
	is($app->restore($copy), '', '... until it is restored');
	is(faults($copy, qw(customer item big)), '', '... with all rows and index entries');
	like(said($copy, "SELECT htable_alter_family('hbase', '" . $app->name('item') . q{', 'add', 'x')}), qr/^55000/,
		'... and cannot change the original');
	$copy->disconnect;
	is(faults($pg->db, qw(customer item big)), '', 'the original has its rows');
};

$app->finish;
done_testing();
