# partial_indexes.pl - the columns that a non-unique index's WHERE clause fixes lead its entries.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableMove qw(value);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome plan_of plan_values state_of);
use List::Util qw(sum);
use Test::More;

my $t = HTableTest->begin('partial_indexes');
my $db = $t->connect;
my $name = $t->table('job');
$db->do(<<'SQL');
CREATE TYPE phase AS ENUM ('todo', 'doing', 'done');
CREATE TABLE twin (id int PRIMARY KEY, at int NOT NULL, sent date, phase phase, state varchar(9), is_open bool,
	is_done bool, error text, doc jsonb);
INSERT INTO twin SELECT g, g, '2020-01-01', 'done', 'done', false, true, 'e', '1' FROM generate_series(1, 3000) g;
INSERT INTO twin SELECT g, g, NULL, 'todo', 'new', true, false, NULL, NULL FROM generate_series(3001, 3010) g;
CREATE TABLE job (LIKE twin INCLUDING ALL); INSERT INTO job TABLE twin;
CREATE INDEX moved ON job (at) WHERE sent IS NULL
SQL
my $definition = q{SELECT pg_get_indexdef('moved'::regclass)};
my $original = value($db, $definition);
$db->do("SET client_min_messages = error; SELECT htable_move('job', 'hbase', '$name'); RESET client_min_messages");

sub option { return value($db, q{SELECT array_to_string(ftoptions, ' ') FROM pg_foreign_table}) }
sub leading { return (option() =~ /"name": "i",.*"leading": \[(.*?)\]/)[0] // '' }
sub examined { my ($sql) = @_; return sum(plan_values(plan_of($db, $sql), 'HBase Rows Examined')) }

sub polls_few_rows
{
	my ($where) = @_;
	for my $end ('', 'FOR UPDATE SKIP LOCKED')
	{
		my $poll = "SELECT id FROM job WHERE $where ORDER BY at LIMIT 3 $end";
		is(outcome($db, $poll), outcome($db, $poll =~ s/job/twin/r), $poll);
		cmp_ok(examined($poll), '<=', 30, '... examines only the open rows');
	}
	return;
}

polls_few_rows('sent IS NULL');
$db->do('ALTER TABLE job RENAME sent TO "Sent"; REINDEX TABLE job');
cmp_ok(examined('SELECT id FROM job WHERE "Sent" IS NULL'), '<=', 30, 'a rename and REINDEX keep the leading column');
$db->do('ALTER TABLE job RENAME "Sent" TO sent');
like(option(), qr/"leading"/, 'the definition has the leading column');
$db->do(q{SET client_min_messages = error; SELECT htable_move_back('job')});
is(value($db, $definition), $original, 'htable_move_back restores the definition');
$t->htool("drop\t$name");
$db->do("DROP INDEX moved; SELECT htable_move('job', 'hbase', '$name'); RESET client_min_messages");

for ([ q{phase = 'todo'}, '"phase"' ], [ q{'new' = state}, '"state"' ], [ q{phase IN ('todo', 'doing')}, '"phase"' ],
	[ q{state IN ('new', 'old')}, '"state"' ], [ 'is_open', '"is_open"' ], [ 'NOT is_done', '"is_done"' ],
	[ 'is_done = false', '"is_done"' ], [ 'is_open IS TRUE', '"is_open"' ],
	[ 'error IS NULL AND (is_open AND (at > 0 AND sent IS NULL))', '"is_open", "sent"' ])
{
	my ($where, $leading) = @$_;
	like(messages_of($db, "CREATE INDEX i ON job (at) WHERE $where"), qr/\ANOTICE.*only searches that fix/s,
		"$where: a notice");
	is(leading(), $leading, '... and leading columns');
	polls_few_rows($where);
	$db->do('DROP INDEX i');
}

for my $where (q{state <> 'done'}, 'error IS NULL', q{error = ''}, q{doc = '1'}, 'is_open OR sent IS NULL',
	'is_open = is_done', q{phase NOT IN ('done', 'doing')})
{
	like(messages_of($db, "CREATE INDEX i ON job (at) WHERE $where"), qr/\AWARNING.*may scan/s, "$where: a warning");
	is(state_of($db, q{UPDATE job SET error = repeat('trace ', 2000) WHERE id = 1}), '', '... and long values fit');
	unlike(option(), qr/"leading"/, '... since no column leads');
	$db->do('DROP INDEX i');
}

$db->do('SET client_min_messages = error; CREATE INDEX i ON job (at) WHERE is_done IS NULL; RESET client_min_messages');
$db->do(q{BEGIN; UPDATE job SET is_done = NULL WHERE id > 5; ANALYZE job; COMMIT});
for my $sql ('SELECT at FROM job WHERE is_done IS NULL ORDER BY at DESC LIMIT 3',
	'SELECT min(at) FROM job WHERE is_done IS NULL')
{
	cmp_ok(examined($sql), '<=', 100, "if most rows are NULL, the index serves the order: $sql");
}
is(outcome($db, 'SELECT at FROM job WHERE is_done IS NULL ORDER BY at LIMIT 2'), '6; 7', '... with the right rows');
like(messages_of($db, q{DROP INDEX i; CREATE INDEX i ON job (at) WHERE error = 'e'}), qr/exceeds.*enable_leading_col/s,
	'a value that is too long for a leading column names the switch');
$db->do('DROP INDEX i');

for my $index ('(sent) WHERE sent IS NOT NULL', '(is_open, sent, at) WHERE sent IS NULL AND is_open')
{
	like(messages_of($db, "CREATE INDEX i ON job $index"), qr/\ANOTICE/, "$index: no warning");
	unlike(option(), qr/"leading"/, '... and no further column');
	$db->do('DROP INDEX i');
}

$db->do(q{SET client_min_messages = error; ALTER FOREIGN TABLE job ALTER phase OPTIONS (on_bad_value 'null')});
$db->do(q{CREATE INDEX i ON job (at) WHERE phase = 'todo' AND is_open});
is(leading(), '"is_open"', 'a column that cannot be indexed does not lead');

$db->do('DROP INDEX i; SET htable_fdw.enable_leading_columns = off; CREATE INDEX i ON job (at) WHERE is_open');
$db->do('RESET htable_fdw.enable_leading_columns; REINDEX INDEX i');
is(leading(), '', 'with the switch off no column leads, and REINDEX keeps that layout');
cmp_ok(examined('SELECT id FROM job WHERE at = 7'), '<=', 30, '... which serves searches without the predicate');

$t->finish;
done_testing();
