# update_key.pl - random UPDATEs of the row key do with foreign tables what they do with local ones
# whose primary key is checked when the statement ends: rows, counts, RETURNING and SQLSTATEs,
# and cells that the foreign table does not declare move along.
#
#	HTABLE_TEST_SEED		decides what is done
#	HTABLE_TEST_MOVES		how many statements
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSwitches qw(shuffle_switches);
use HTableTest qw(how_many);
use HTableTwins qw(make_twins drop_twins look);
use HTableValues qw(pick chance rnd);
use HTableUtils qw(outcome);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_221;
my $statements = how_many('HTABLE_TEST_MOVES', 200, 2_000);
my $most_shown = 5;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('update_key');
my %db = make_twins($t, 'tap_moves', 'PRIMARY KEY');
$db{near}->do($_) for 'ALTER TABLE one DROP CONSTRAINT one_pkey, ADD PRIMARY KEY (id) DEFERRABLE',
	'ALTER TABLE two DROP CONSTRAINT two_pkey, ADD PRIMARY KEY (id) DEFERRABLE';
# A column that the foreign table "one" does not declare; "whole" shows it.
$db{near}->do('ALTER TABLE one ADD hidden text');
$db{near}->do('CREATE VIEW whole AS SELECT id, hidden FROM one');
my $one = $t->table('one');
$db{far}->do(qq{CREATE FOREIGN TABLE whole (id int OPTIONS (column ':key', encoding 'binary') NOT NULL, hidden text)
	SERVER hbase OPTIONS (table_name '$one', family 'cf', row_marker 'cf:_')});

# ---- statements ----

sub where
{
	my ($table) = @_;
	return pick('', 'WHERE id < ' . rnd(12), 'WHERE id = ' . rnd(12), 'WHERE id = ' . rnd(12), 'WHERE n > ' . rnd(20),
		"WHERE id IN (SELECT id FROM two WHERE n < 9)");
}

sub key
{
	return pick('id + 1', 'id - 1', '11 - id', rnd(12), rnd(12), 'id', 'n', 'id + 20', 'id % 20',
		'(SELECT max(id) + 1 FROM one)');
}

sub move
{
	my ($table) = @_;
	my $others = pick('', '', ', n = n + 1', ", s = 'moved'", ', s = NULL, n = id');
	return "UPDATE $table SET id = " . key() . "$others " . where($table)
		. pick('', ' RETURNING id, n, s', ' RETURNING id');
}

sub statement
{
	my $table = pick(qw(one one two));
	return move($table) if chance(0.6);
	return pick("INSERT INTO $table VALUES (" . rnd(12) . ', ' . rnd(20) . ", 'new')",
		"INSERT INTO $table SELECT i, i, 's' || i FROM generate_series(3, 7) AS i",
		"DELETE FROM $table WHERE id = " . rnd(12), "UPDATE $table SET n = n + 1 WHERE id < " . rnd(12),
		'UPDATE whole SET hidden = coalesce(hidden, id::text) || id');
}

# ---- running ----

my %count;
my $wrong = 0;
my @log;

sub contents { my ($db) = @_; return join '; ', look($db), outcome($db, 'SELECT * FROM whole') }

sub both
{
	my ($sql) = @_;
	my ($near, $far) = map { outcome($db{$_}, $sql) } qw(near far);
	push @log, "$sql -> $near";
	diag(join("\n", @log) . "\nlocal:   $near\nforeign: $far") if $near ne $far && $wrong++ < $most_shown;
	$count{ $near =~ /^(SQLSTATE .*)/ ? $1 : 'done' }++;
	return $near !~ /^SQLSTATE/;
}

while (($count{statements} // 0) < $statements && $wrong < 50)
{
	my $in_block = chance(0.5);
	@log = (shuffle_switches($db{far}));
	both('BEGIN') if $in_block;
	for (1 .. $in_block ? 1 + rnd(4) : 1)
	{
		both('SAVEPOINT s') if $in_block;
		my $done = both(statement());
		both('ROLLBACK TO s') if $in_block && (!$done || chance(0.1));
		$count{statements}++;
	}
	both(pick('COMMIT', 'COMMIT', 'ROLLBACK')) if $in_block;
	my ($near, $far) = map { contents($db{$_}) } qw(near far);
	diag(join("\n", @log) . "\nlocal rows:   $near\nforeign rows: $far") if $near ne $far && $wrong++ < $most_shown;
}
note(join ', ', map { "$_: $count{$_}" } sort keys %count);
is($wrong, 0, "$statements statements do what they do on local tables");
cmp_ok($count{'SQLSTATE 23505'} // 0, '>=', 1, '... some of which meet a row that stays');

drop_twins($t, 'tap_moves', %db);
done_testing();
