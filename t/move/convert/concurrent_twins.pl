# concurrent_twins.pl - a table that changes during an interrupted move stays equal to its local twin.
#
# Each move is ended once in each phase, at a random moment.  Four moves meet all ways in all phases.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableConcurrentMove qw(differences hbase_tables leftovers streaming_standby);
use HTableNode;
use HTableTest;
use List::Util qw(pairkeys);
use Test::More;
use Time::HiRes qw(sleep);

plan skip_all => 'the private server does not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

use constant ROWS => 10_000;

# How long the phases take on an idle machine.
my @lengths = (create => 0.3, copy => 0.2, 'catch up' => 0.02, index => 0.2, verify => 0.05, switch => 0.4);
my %seconds = @lengths;
my @phases = pairkeys @lengths;

srand($ENV{HTABLE_TEST_SEED} // 1);
my $t = HTableTest->begin('concurrent_twins', bare => 1);
my $pg = HTableNode->new('app', autovacuum => 'off', 'htable_fdw.mirror_database' => '');
my $name = $t->table('item');
$t->make_server($pg->db, 'hbase', move_layout => 'cells');

# The twin decides whether a change is valid, and its row locks order the changes.
$pg->run(<<'SQL');
CREATE FUNCTION change(kind int, a int, b int) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
	statement text := (ARRAY[
		'UPDATE @ SET n = n + 1, shop = $2 % 10, note = nullif($2 % 3, 0), rare = nullif($2 % 2, 0),
			document = to_jsonb(nullif($2 % 4, 0)) WHERE id = $1',
		'DELETE FROM @ WHERE id = $1',
		'INSERT INTO @ VALUES ($1, 1, $2, 0)',
		'UPDATE @ SET id = $2 WHERE id = $1',
		'UPDATE @ SET code = $2 WHERE id = $1',
		'UPDATE @ SET code = NULL WHERE code = $2; UPDATE @ SET code = $2 WHERE id = $1',
		'UPDATE @ SET n = n - 1 WHERE id BETWEEN $1 AND $1 + 9'])[kind];
BEGIN
	PERFORM pg_advisory_xact_lock(1);
	BEGIN
		EXECUTE replace(statement, '@', 'twin') USING a, b;
	EXCEPTION WHEN unique_violation THEN
		RETURN;
	END;
	EXECUTE replace(statement, '@', 'item') USING a, b;
END $$
SQL

my ($clients, @failures);

sub start_clients
{
	my $script = "$pg->{home}/change.sql";
	open my $file, '>', $script or die "$script: $!\n";
	print {$file} map({"\\set $_ random(1, @{[ ROWS * 1.2 ]})\n"} qw(a b)), "\\set kind random(1, 7)\n",
		"BEGIN;\nSELECT change(:kind, :a, :b);\n\\if :a % 10 = 0\nROLLBACK;\n\\else\nCOMMIT;\n\\endif\n";
	close $file or die "$script: $!\n";
	$clients->{pid} = open $clients->{output}, '-|',
		"exec pgbench -n -c 2 -R 100 -T 999 -f $script -h $pg->{home} -p 5432 -U postgres app 2>&1"
		or die "pgbench: $!\n";
	return;
}

sub stop_clients
{
	kill ALRM => $clients->{pid};
	push @failures, grep {/ERROR:|failed transactions: [1-9]/} readline $clients->{output};
	return close $clients->{output};
}

sub signal_mover { return $pg->run("SELECT pg_$_[0]_backend($_[1])") }

my $standby;
my @ways = (
	[ cancel => sub { signal_mover('cancel', @_) } ],
	[ termination => sub { signal_mover('terminate', @_) } ],
	[ SIGKILL => sub { $pg->crash(@_); stop_clients(); start_clients() } ],
	[ promotion => sub {
		$pg->stop('immediate');
		stop_clients();
		$standby->shell('pg_ctl -w promote') or die $standby->printed;
		$pg = $standby;
		start_clients();
	} ]);

# The standby is synchronous, since a move cannot be resumed after lost transactions.
sub make_standby
{
	$standby = streaming_standby($pg);
	return $pg->run(q{ALTER SYSTEM SET synchronous_standby_names = '*'}, 'SELECT pg_reload_conf()', 'CHECKPOINT');
}

# Calls the procedure, and ends it in a phase.  Returns what psql has printed.
sub move
{
	my ($phase, $way) = @_;
	make_standby() if $way && $way->[0] eq 'promotion';
	open my $psql, '-|', "psql -XAt -h $pg->{home} -p 5432 -U postgres app -c 'SELECT pg_backend_pid()'"
		. qq{ -c "CALL htable_move_concurrently('item', 'hbase', '$name')" -c 'SELECT pg_sleep(@{[ $way ? 99 : 0 ]})'}
		. ' -v ON_ERROR_STOP=1 2>&1' or die "psql: $!\n";
	my $printed = '';
	while (defined(my $line = readline $psql))
	{
		$printed .= $line;
		next if !$way || $line !~ /, phase $phase:|^CALL$/;
		sleep rand $seconds{$phase};
		$way->[1]->($printed =~ /^(\d+)$/m);
		undef $way;
	}
	close $psql;
	note 'the call has ended in ',
		$printed =~ /^CALL$/m ? 'success' : ($printed =~ /(phase [a-z ]+):/g)[-1] // 'no phase';
	$pg->run('ALTER SYSTEM RESET synchronous_standby_names', 'SELECT pg_reload_conf()');
	return $printed;
}

sub is_moved { return $pg->value(q{SELECT relkind = 'f' FROM pg_class WHERE relname = 'item'}) }

my $offset = int rand @ways;
for my $round (1 .. HTableTest::how_many('HTABLE_TEST_MOVES', 2, 4))
{
	my $layout = $round % 2 ? 'cells' : 'packed';
	$pg->run('DROP SCHEMA IF EXISTS postgres CASCADE; CREATE SCHEMA postgres',
		"ALTER SERVER hbase OPTIONS (SET move_layout '$layout')");
	hbase_tables($pg->db, $name, 'drops');
	# The rows fill several steps of the copy.
	$pg->run(<<"SQL");
CREATE TABLE shop (id int PRIMARY KEY); INSERT INTO shop SELECT generate_series(0, 9);
CREATE TABLE item (id serial PRIMARY KEY, shop int REFERENCES shop, code int UNIQUE, n int, note text, rare int,
	document jsonb) WITH (fillfactor = 10);
ALTER TABLE item ALTER document SET STORAGE EXTERNAL;
INSERT INTO item SELECT g, g % 10, g, 0, repeat('n', 240) FROM generate_series(1, @{[ ROWS ]}) g;
CREATE UNIQUE INDEX ON item (shop, (id % 500)) WHERE rare = 1; CREATE INDEX ON item (n) WHERE rare IS NULL;
CREATE INDEX ON item (shop); CREATE TABLE twin (LIKE item INCLUDING ALL); INSERT INTO twin TABLE item
SQL
	start_clients();
	for my $i (0 .. $#phases)
	{
		# After a late interruption, the next call may skip its phase, and so finish.
		last if is_moved();
		my $way = $ways[ ($i + $round + $offset) % @ways ];
		unlike(move($phases[$i], $way), qr/^ERROR: ++(?!canceling)/m, "$layout: $way->[0] in phase $phases[$i]");
	}
	my $printed = is_moved() ? '' : move();
	if ($printed =~ /former primary may have finished/)
	{
		$pg->run(q{CALL htable_move_abandon('item')});
		hbase_tables($pg->db, $name, 'drops');
		$printed = move();
	}
	ok(is_moved(), '... and the table is moved') or diag $printed;
	$pg->run('ALTER TABLE item ALTER id TYPE bigint') if $layout eq 'packed';
	stop_clients();
	is(join(' ', differences($pg->db, 'item', 'twin'), $pg->value(q{SELECT sum(bad) FROM htable_check_table('item')}),
		leftovers($pg->db)), '0 0 0', '... with the rows of its twin, and complete indexes');
	cmp_ok($pg->value('SELECT count(*) FROM twin WHERE n <> 0'), '>', 100, '... which the clients have changed');
}
is_deeply(\@failures, [], 'no transaction has failed');

$pg->run('DROP SCHEMA postgres CASCADE');
$pg->finish;
done_testing();
