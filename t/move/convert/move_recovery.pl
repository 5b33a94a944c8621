# move_recovery.pl - moves in both directions survive a crash and leave no files, and mirrors are not moved.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableNode;
use HTableTest;
use Test::More;

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $t = HTableTest->begin('move_recovery', bare => 1);
# With assertions, PostgreSQL's autovacuum traps on a table that was moved after the worker had listed it.
my $pg = HTableNode->new('recovery', autovacuum => 'off', wal_level => 'minimal', max_wal_senders => 0,
	wal_skip_threshold => 0);
my $table = $t->table('rows');
$t->make_server($pg->db, 'hbase');

my $move = "SELECT htable_move('t', 'hbase', '$table')";
my $space = "$pg->{home}/space";
mkdir $space or die "$space: $!";
chown((stat $pg->{home})[ 4, 5 ], $space);

sub state_of_table
{
	return $pg->value(q{SELECT concat_ws(' ', relkind, (SELECT spcname FROM pg_tablespace WHERE oid = reltablespace),
		(SELECT count(*) || ' ' || sum(length(v)) FROM t)) FROM pg_class WHERE relname = 't'});
}

sub crash
{
	$pg->stop('immediate');
	return $pg->start;
}

$pg->run("CREATE TABLESPACE space LOCATION '$space'", 'BEGIN',
	'CREATE TABLE t (id int PRIMARY KEY USING INDEX TABLESPACE space, v text) TABLESPACE space',
	'ALTER TABLE t ALTER v SET STORAGE EXTERNAL',
	"INSERT INTO t SELECT n, repeat('v', 10000) FROM generate_series(1, 100) n", 'SAVEPOINT s');
like($pg->refusal($move), qr/^0A000 .*"wal_level" is "minimal"/s, 'a table that is not in the WAL yet is refused');
$pg->run('ROLLBACK TO s', 'COMMIT', 'BEGIN', $move);
crash();
is(state_of_table(), 'r space 100 1000000', 'a crash before COMMIT leaves the local table');
is($pg->refusal($move), 'no error', '... and the call can be repeated');
$pg->run('CHECKPOINT');
is(scalar(() = glob "$space/*/*/*"), 0, 'the files of the table, its TOAST table and its indexes are removed');
crash();
is(state_of_table(), 'f 100 1000000', 'a committed move survives a crash');

$pg->run('BEGIN', "SELECT htable_move_back('t')");
crash();
is(state_of_table(), 'f 100 1000000', 'a crash before the COMMIT of a move back leaves the foreign table');

$pg->run("SELECT htable_mirror('t', 'copy')");
like($pg->refusal("SELECT htable_move_back('t')"), qr/^0A000 .*Mirror "copy" follows it/s,
	'a foreign table with a mirror is not moved back');
like($pg->refusal("SELECT htable_move('copy', 'hbase', '$table')"), qr/^0A000 .*"copy" is a mirror/s,
	'a mirror is not moved');
$pg->run("SELECT htable_mirror_end('copy')", "SELECT htable_move_back('t')");
crash();
is(state_of_table(), 'r space 100 1000000', 'a committed move back survives a crash, in its tablespace');
is($pg->value("SELECT tablespace FROM pg_indexes WHERE indexname = 't_pkey'"), 'space', '... as does its primary key');

$pg->finish;
done_testing;
