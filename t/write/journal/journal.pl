# journal.pl - a COMMIT that is cut short is reported, and can be finished without overwriting anything newer.
#
# Each transaction first writes a row of "head".  Its other tables lie behind a proxy, where the COMMIT is cut.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use File::Copy qw(copy);
use HTableBulk;
use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('journal', bare => 1);
my $pg = HTableNode->new('app', 'htable_fdw.mirror_database' => '', log_line_prefix => '%e ', autovacuum => 'off');
my $directory = "$pg->{home}/data/htable_journal";
my $gate = HTableGate->for_sandbox;
my %hbase = map { $_ => $t->table($_) } qw(head item);
$gate->watch(qw(Multi Mutate BulkLoadHFile));
$t->htool("create\t$hbase{head}\tcf", "create\t$hbase{item}\tcf,VERSIONS=3\tm");
$t->make_server($pg->db, 'direct');
$t->make_server($pg->db, 'gated', hosts => $gate->hosts);
HTableBulk::use_staging($pg->db, 'gated');
my $columns = q{k text OPTIONS (column ':key') COLLATE "C", n int, v text};
for ([qw(head head direct)], [qw(item item gated)], [qw(seen item direct)],
	[ qw(upserted item gated), ", insert_mode 'upsert'" ],
	[ qw(loaded item gated), ", insert_mode 'upsert', write_mode 'bulk'" ])
{
	$pg->run("CREATE FOREIGN TABLE $_->[0] ($columns) SERVER $_->[2]"
		. " OPTIONS (table_name '$hbase{$_->[1]}', family 'cf', row_marker 'cf:_'" . ($_->[3] // '') . ')');
}
$pg->run("CREATE FOREIGN TABLE version ($columns, ts bigint OPTIONS (column ':timestamp'))"
	. " SERVER gated OPTIONS (table_name '$hbase{item}', family 'cf', shape 'versions')",
	'CREATE TABLE audit (n int)', 'CREATE ROLE clerk; CREATE ROLE stranger; CREATE ROLE watcher IN ROLE pg_monitor',
	map { "CREATE USER MAPPING FOR PUBLIC SERVER $_" } qw(direct gated));

my $round = 0;
my $newest = '(SELECT max(id) FROM htable_incomplete_commits)';

sub entries { return $pg->value('SELECT count(*) FROM htable_incomplete_commits') }
sub entry { return $pg->value("SELECT ($_[0])::text FROM htable_incomplete_commits WHERE id = $newest") // 'NULL' }
sub forget_all { return $pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits') }
sub items { return $pg->value(q{SELECT string_agg(s::text, ' ' ORDER BY k) FROM seen s}) // '' }
sub path_of { return sprintf "$directory/pgsql_tmp.incomplete.%018d", $_[0] }
sub through_gate { my ($sql) = @_; return ($gate->run($pg->db, $sql, sub { }))[0] }

# Returns the result of htable_commit_rows or htable_commit_finish for the table behind the proxy, or the SQLSTATE.
sub rows
{
	my ($function, $shown, $id) = @_;
	$shown //= q{convert_from(row_key, 'UTF8') || ' ' || outcome};
	$id //= $newest;
	return through_gate("SELECT set_config('test.result', coalesce(string_agg($shown, ', '), ''), false)"
		. " FROM htable_commit_$function($id) WHERE table_name = '$hbase{item}'") || $pg->value('SHOW test.result');
}

sub each_is { my ($outcome, @keys) = @_; return join ', ', map { "$_ $outcome" } @keys }

sub begin_with
{
	my (@keys) = @_;
	forget_all();
	return $pg->run('DELETE FROM seen', map { "INSERT INTO seen VALUES ('$_', 1, 'old')" } @keys);
}

sub kill_backend { my ($pid) = @_; return $pg->crash($pid) }
sub terminate { my ($pid) = @_; return $pg->run("SELECT pg_terminate_backend($pid, 60000)") }

# Runs $sql in a transaction, and interrupts its COMMIT: $end ends the session at the first write through the proxy for
# which the SQL condition $how{when} holds.  That write is lost.
sub cut
{
	my ($sql, $end, %how) = @_;
	my $db = $pg->session;
	my ($pid, $ended) = ($db->{pg_pid});
	my $head = $how{when} ? '' : "INSERT INTO head VALUES ('" . ++$round . "')";
	my ($state, $error) = $gate->run($db, "BEGIN; $head; $sql", sub { });
	die "$error\n" if $state;
	$gate->run($db, 'COMMIT', sub {
		return if !$ended && !$pg->value('SELECT ' . ($how{when} // "EXISTS (SELECT FROM head WHERE k = '$round')"));
		$end->($pid) if !$ended++;
		return 'request';
	});
	return $ended || die "the COMMIT was not cut\n";
}

# ---- complete transactions ----

$pg->run(q{INSERT INTO seen VALUES ('a'); UPDATE seen SET n = 2},
	q{SELECT FROM seen FOR UPDATE; INSERT INTO seen VALUES ('b')});
ok(!-e $directory, 'a transaction that writes one row uses no journal');
$pg->run(q{UPDATE seen SET n = 3 WHERE k = 'a'; INSERT INTO audit VALUES (1)});
ok(-e $directory, '... unless it also writes a local table');
$pg->run('UPDATE seen SET n = 4');
like($pg->refusal(q{INSERT INTO seen VALUES ('a'), ('c')}), qr/^23505/, 'a COMMIT fails before it writes');
kill_backend($pg->db->{pg_pid});
is(entries(), 0, 'neither leaves an entry, even after a crash');

# ---- every kind of change ----

my @old = qw(deleted moved nulled replaced same updated upserted);
my @all = sort @old, qw(inserted target unknown version);
my $changes =
	q{DELETE FROM item WHERE k IN ('deleted', 'replaced'); INSERT INTO item VALUES ('inserted', 2), ('replaced', 2);
	UPDATE item SET k = 'target' WHERE k = 'moved'; UPDATE item SET v = NULL WHERE k = 'nulled';
	UPDATE item SET n = n WHERE k = 'same';
	UPDATE item SET n = n + 1 WHERE k = 'updated';
	INSERT INTO upserted VALUES ('upserted', 2, 'new'), ('unknown', 2, 'new');
	INSERT INTO version VALUES ('version', 2, 'new', extract(epoch FROM now()) * 1000)};

begin_with(@old);
through_gate($changes);
my $complete = items();
begin_with(@old);
my $before = items();
cut("$changes; INSERT INTO audit VALUES (2)", \&kill_backend);
ok(eventually(
	sub { $pg->logged =~ /^40003 LOG:.*incomplete\n.*"$hbase{item}", keys "deleted", "inserted".*rolled back/m }),
	'the server logs a crashed COMMIT with its keys before any client connects');
is(entry(q{role, tables, local_rolled_back, obstacle, now() - time BETWEEN '0' AND '5 min'}),
	qq{(postgres,"{$hbase{head},$hbase{item}}",t,,t)}, 'the view has it');
is(items(), $before, 'nothing is replayed by itself');
is(rows('rows'), each_is('not written', @all), 'htable_commit_rows finds the missing rows');
is(rows('rows', 'left(operation, 1)'), 'D, I, D, U, U, U, I, I, U, I, I', '... and names their operations');
my $id = entry('id');
copy(path_of($id), "$pg->{home}/entry");

my $backup = $pg->standby;
is($backup->value('SELECT count(*) FROM htable_incomplete_commits'), 0, 'a base backup has no entry');
$backup->finish;
like($pg->refusal("SET TRANSACTION READ ONLY; SELECT htable_commit_$_($id)"),
	qr/^25006/, "a read-only transaction cannot $_ it")
	for qw(finish forget);
$pg->run("ALTER SERVER gated OPTIONS (SET quorum '$ENV{HTABLE_QUORUM},$ENV{HTABLE_QUORUM}')");
is(rows('finish') . ' ' . rows('rows'), '55000 ' . each_is('unknown', @all), 'it is not applied to another cluster');
$pg->run("ALTER SERVER gated OPTIONS (SET quorum '$ENV{HTABLE_QUORUM}')");

is(rows('finish') . items(), $complete, 'htable_commit_finish gives the result of the whole transaction');
is(entries() . ' ' . rows('rows', undef, $id), '0 ' . each_is('written', @all),
	'... which leaves the view, and stays readable');
copy("$pg->{home}/entry", path_of(1));
chown((stat $directory)[ 4, 5 ], path_of(1));
is(rows('rows'), each_is('written', @all), 'written rows are recognized by reading HBase');
is(rows('finish') . entry(q{obstacle ~ 'copied'}), '55000true', 'a copy of the file cannot be finished');
$pg->run('DELETE FROM seen');
$t->htool("flush\t$hbase{item}", "compact\t$hbase{item}");
is(rows('finish', undef, $id) . items(), '', 'a second call revives no row whose delete marker is compacted away');

# ---- later changes ----

begin_with(@old);
cut($changes, \&terminate);
is(entry('local_rolled_back'), 'false', 'a terminated session leaves an entry');
like($pg->logged, qr/^40003 WARNING:.*has written to HBase/m, '... and its warning has SQLSTATE 40003');
$t->htool(put($hbase{item}, 'deleted', 'cf', 'other', 'x'), put($hbase{item}, 'nulled', 'cf', 'other', 'x'),
	map { "delete\t$hbase{item}\t$_\t-\t-\t-" } qw(unknown version));
$pg->run(q{INSERT INTO seen VALUES ('inserted')}, q{DELETE FROM seen WHERE k IN ('inserted', 'replaced')},
	map { "UPDATE seen SET n = $_ WHERE k IN ('updated', 'upserted')" } 7, 1);
$pg->run(q{UPDATE seen SET n = 8 WHERE k = 'nulled'});
is(rows('finish'), each_is('changed since', qw(deleted inserted replaced unknown updated upserted version)),
	'rows with a newer cell or delete marker are returned');
is(items(), '(deleted,1,old) (nulled,8,) (same,1,old) (target,1,old) (updated,1,old) (upserted,1,old)',
	'... and only the others are written');
is(entries(), 1, '... and the entry stays');
$id = entry('id');
forget_all();
is(rows('rows', undef, $id), '42704', 'htable_commit_forget removes it');
like($pg->logged, qr/commit $id was dropped by role "postgres"/, '... and logs that');

begin_with(qw(a b));
cut(q{INSERT INTO upserted VALUES ('a', 2, 'new'), ('b', 2, 'new'), ('c', 2, 'new')}, \&kill_backend);
{
	my $raced;
	$gate->run($pg->db, "SELECT htable_commit_finish($newest)", sub {
		$t->htool(put($hbase{item}, 'a', 'cf', 'n', 9), "delete\t$hbase{item}\tc\t-\t-\t-")
			if $_[3] =~ /new/ && !$raced++;
		return;
	});
	is(items(), '(a,9,old) (b,2,new)', 'a write between the lookup and the repair prevails');
}

begin_with(qw(a b));
cut(q{UPDATE item SET n = n + 1 WHERE k = 'a'; SELECT * FROM item WHERE k = 'b' FOR SHARE;}
	. q{ INSERT INTO item VALUES ('c')}, \&kill_backend);
$pg->run(q{UPDATE seen SET n = 2 WHERE k = 'b'});
is(rows('finish'), 'a not written, b changed since, c not written', 'nothing is written if a locked row has changed');
$pg->run('SELECT pg_sleep(1.1)', q{UPDATE seen SET n = 3 - n},
	q{ALTER FOREIGN TABLE item OPTIONS (ADD updatable 'off')});
is(rows('finish'), '55000', '... or if the table is not updatable');
$pg->run('ALTER FOREIGN TABLE item OPTIONS (DROP updatable)');
is(rows('finish') . items(), 'a changed since(a,2,old) (b,1,old) (c,,)',
	"a later transaction's equal value is not taken for the missing write");

begin_with('a');
$pg->run('GRANT ALL ON item TO stranger');
cut(q{UPDATE item SET k = 'b'; SET ROLE stranger; UPDATE item SET n = 2}, \&kill_backend);
$pg->run(q{INSERT INTO seen VALUES ('b')});
is(rows('finish') . items(), 'a not written, b changed since(a,1,old) (b,,)',
	'a row stays if its new key has been taken');

begin_with('a');
cut(q{UPDATE item SET k = 'b'}, \&kill_backend);
$pg->run('DELETE FROM seen');
is(rows('finish') . items(), 'a changed since, b not written',
	'a row that has been deleted under its old key is not written under its new one');
begin_with('a');
cut(q{UPDATE item SET k = 'b'}, \&kill_backend);
$t->htool("delete\t$hbase{item}\ta\t-\t-\t-");
like(rows('finish') . items() . $pg->logged, qr/^\(b,1,old\).*may have deleted it/s,
	'... but after another program has deleted it, with a warning');

# ---- writers that resume ----

my $is_recorded = q{EXISTS (SELECT FROM pg_ls_dir('htable_journal') f}
	. q{ WHERE f ~ 'slot' AND pg_read_binary_file('htable_journal/' || f, 0, 4) = 'HTJL')};
my $told = q{SELECT string_agg(concat_ws(' ', outcome, acknowledged), ', ') FROM htable_commit_rows(} . "$newest)";
$pg->run('CREATE DATABASE neighbor');
$pg->session('neighbor')->do('CREATE EXTENSION htable_fdw');
$t->make_server($pg->session('neighbor'), 'hbase');
$pg->session('neighbor')
	->do("CREATE FOREIGN TABLE seen ($columns) SERVER hbase OPTIONS (table_name '$hbase{item}', family 'cf')");
for ([ app => 'transaction' ], [ app => 'through' ], [ neighbor => 'through' ])
{
	my ($database, $mode) = @$_;
	begin_with('a');
	cut(q{UPDATE item SET n = n + 1}, \&kill_backend);
	$pg->session($database)->do("SET htable_fdw.write_mode = $mode; UPDATE seen SET n = n + 1");
	$pg->run("DELETE FROM head WHERE k = '$round'");
	is(through_gate("SELECT set_config('test.result', ($told), false)") . $pg->value('SHOW test.result'),
		'changed since t, changed since f',
		"the outcomes are stored before database $database writes the table in mode $mode");
}
$pg->run('DROP DATABASE neighbor WITH (FORCE)');

for ([ 'a statement', sub { $pg->run(q{UPDATE seen SET n = 7 WHERE k = 'b'}) } ],
	[ 'another program', sub { $t->htool(put($hbase{item}, 'b', 'cf', 'n', 7)) } ])
{
	begin_with(qw(a b));
	cut('UPDATE item SET n = n + 1', \&kill_backend, when => $is_recorded);
	$_->[1]->();
	is(rows('finish') . items(), 'a not written, b changed since(a,1,old) (b,7,old)',
		"a transaction of which nothing is written stays so after $_->[0] has changed a row");
}

$pg->run("CREATE FOREIGN TABLE bare ($columns, ts bigint OPTIONS (column ':timestamp'))"
	. " SERVER gated OPTIONS (table_name '$hbase{item}', family 'cf', insert_mode 'upsert')");
for ([ q{UPDATE bare SET v = NULL WHERE k = 'c'}, \&kill_backend ],
	[ q{INSERT INTO bare (k, n, ts) VALUES ('c', 1, 5)}, \&kill_backend ],
	[ q{DELETE FROM item WHERE k = 'c'}, \&terminate, q{DELETE FROM seen WHERE k = 'c';} ])
{
	my ($change, $end, $later) = @$_;
	begin_with(qw(a b));
	$t->htool("flush\t$hbase{item}", "compact\t$hbase{item}", put($hbase{item}, 'c', 'cf', 'n', 1, 5));
	cut("UPDATE item SET n = n + 1 WHERE k < 'c'; $change", $end, when => $is_recorded);
	$pg->run(($later // '') . q{UPDATE seen SET n = 7 WHERE k = 'b'});
	like(rows('finish') . items(), qr/^a not written, b changed since.*\(a,1,old\)/,
		"... also if a row looks written: $change");
}
is(rows('rows', 'acknowledged::text'), 'false, false, false',
	'a session that has written before stores the outcomes of a terminated one');

# The Java client's Put imitates an RPC of the killed COMMIT that HBase applies only after the rows were checked.
begin_with(qw(a b));
cut(q{UPDATE item SET n = n + 1}, \&kill_backend);
$pg->run(q{INSERT INTO seen VALUES ('c')});
my $time = $pg->value("SELECT (extract(epoch FROM time) * 1000)::bigint FROM htable_incomplete_commits");
$t->htool(put($hbase{item}, 'a', 'cf', 'n', 2, $time + 1), put($hbase{item}, 'a', 'cf', '_', 'x', $time + 1));
is(rows('rows') . rows('finish') . entries(), 'a written, b not written0',
	'a write that arrives after the lookup is still recognized');

# ---- single rows ----

for ([ q{DELETE FROM item WHERE k = 'a'}, '' ], [ q{UPDATE item SET n = 2 WHERE k = 'a'}, '(a,2,old)' ],
	[ q{UPDATE item SET v = v || n}, '(a,1,old1)' ])
{
	begin_with('a');
	cut("$_->[0]; INSERT INTO audit VALUES (3)", \&kill_backend, when => $is_recorded);
	is(rows('finish') . items(), $_->[1], "one row beside a local write is finished: $_->[0]");
}
begin_with();
cut(q{SET synchronous_commit = off; INSERT INTO item VALUES ('a'); INSERT INTO audit VALUES (4)}, \&kill_backend,
	when => $is_recorded);
is(entry('local_rolled_back') . ' ' . rows('rows'), 'true a not written',
	'the journal is written without synchronous_commit, too');

# A power failure may bring a completed journal entry back, since its removal is not synced to disk.
begin_with();
my $slot = "$directory/pgsql_tmp.slot." . '0' x 18;
$gate->run($pg->db, q{INSERT INTO item VALUES ('a', 1, 'whole'); INSERT INTO audit VALUES (5)},
	sub { copy($slot, "$pg->{home}/slot") if $_[3] =~ /whole/; return });
copy("$pg->{home}/slot", $slot);
is($pg->value("SELECT $is_recorded") . entries(), '10',
	'an entry whose local transaction has committed is not reported');

begin_with();
$pg->run(q{ALTER SERVER gated OPTIONS (ADD operation_timeout '3s')});
is(($gate->run($pg->db, q{INSERT INTO item VALUES ('a', 1, 'lost')}, sub { $_[3] =~ /lost/ ? 'request' : undef }))[0],
	'40003', 'a single row gets no response');
$pg->run('ALTER SERVER gated OPTIONS (DROP operation_timeout)');
is(rows('rows') . rows('finish') . items(), 'a not written(a,1,lost)', '... and is recorded afterwards');

# ---- privileges ----

begin_with('a');
$pg->run('GRANT UPDATE (n, v) ON item TO clerk');
cut(q{SET ROLE clerk; UPDATE item SET n = 5, v = 'secret'}, \&kill_backend);
$id = entry('id');
my $shown = q{concat(convert_from(row_key, 'UTF8'), cell_names,}
	. q{ (SELECT array_agg(convert_from(c, 'UTF8')) FROM unnest(cell_values) c))};

sub as_role
{
	my ($role, $code) = @_;
	$pg->run("SET ROLE $role");
	my $result = $code->();
	$pg->run('RESET ROLE');
	return $result;
}

is(join(' ', map { as_role($_, \&entries) } qw(clerk watcher stranger)), '1 1 0',
	'the committing role and monitors see an entry');
like(as_role('watcher', sub { $pg->refusal("SELECT htable_commit_$_($id)") }), qr/^42501/,
	"htable_commit_$_ is for that role") for qw(rows finish forget);
is(as_role('clerk', sub { rows('rows', $shown) }), '{}', 'keys and values need SELECT');
$pg->run('GRANT SELECT (k, n) ON item TO clerk; GRANT INSERT ON head TO clerk');
is(as_role('clerk', sub { rows('rows', $shown) }), 'a{cf:n}{5}', '... on their columns');
is(rows('rows', $shown), 'a{cf:_,cf:n,cf:v}{x,5,secret}', '... or a superuser');
is(as_role('clerk', sub { rows('finish') }), '42501', 'finishing needs the privilege on the table');
$pg->run('GRANT UPDATE ON item TO clerk');
is(as_role('clerk', sub { rows('finish') }) . items(), '(a,5,secret)', '... and works with it');

# ---- key ranges ----

my $ranges = q{concat_ws(' ', convert_from(row_key, 'UTF8'), convert_from(last_row_key, 'UTF8'), outcome)};
begin_with();
cut(q{INSERT INTO loaded VALUES ('a', 1, 'x'), ('b', 1, 'x'), ('y', 1, 'x')}, \&kill_backend, when => $is_recorded);
is(rows('rows', $ranges), 'a b unknown, y y unknown', 'a bulk load records the key range of each region');
cut(q{INSERT INTO upserted SELECT i, 1, 'x' FROM generate_series(10000, 30500) i}, \&kill_backend,
	when => q{EXISTS (SELECT FROM pg_ls_dir('htable_journal') f WHERE f ~ 'slot'}
		. q{ AND position('30500\000\000\002\001\000' IN pg_read_binary_file('htable_journal/' || f)) > 0)});
is(rows('rows', $ranges), '10000 19999 written, 20000 29999 unknown, 30000 30500 not written',
	'a large transaction records its batches');
is(rows('finish', $ranges), '20000 29999 unknown, 30000 30500 not written',
	'... and htable_commit_finish returns the incomplete ones');

cut(q{INSERT INTO item VALUES ('z')}, \&kill_backend);
isnt($pg->refusal("SELECT htable_drop_table('direct', '$hbase{item}')"), 'no error', 'an enabled table is not dropped');
is(rows('rows'), 'z not written', '... which leaves the entry as it was');
$pg->run(q{ALTER FOREIGN TABLE seen OPTIONS (ADD truncatable 'on')}, 'TRUNCATE seen');
is(rows('finish') . items(), 'z changed since', 'no row comes back after TRUNCATE');
cut(q{INSERT INTO item VALUES ('x')}, \&kill_backend);
$pg->run(map { "SELECT htable_alter_family('direct', '$hbase{item}', '$_', 'unused')" } qw(add drop));
is(rows('finish') . items(), '(x,,)', 'the drop of another family does not concern a row');
cut(q{INSERT INTO item VALUES ('y')}, \&kill_backend);
$pg->run(map { "SELECT htable_alter_family('direct', '$hbase{item}', $_)" } q{'add', 'other'}, q{'drop', 'cf'},
	q{'add', 'cf'});
is(rows('finish') . items(), 'y changed since', '... or after its family was dropped');

# ---- the files ----

sub write_entry
{
	my ($number, $bytes) = @_;
	open my $file, '>:raw', path_of($number) or die "$number: $!\n";
	print {$file} $bytes;
	close $file or die "$number: $!\n";
	return chown((stat $directory)[ 4, 5 ], path_of($number));
}

forget_all();
my $stored = "$FindBin::RealBin/../../../regionclient/tests/fuzz/corpus/journal/format_1";
my $bytes = do { open my $file, '<:raw', $stored or die "$stored: $!\n"; local $/; readline $file };
write_entry(1, $bytes);
is(rows('rows', $shown), 'deleted{}, inserted{cf:_,cf:n}{x,2}, moved{}, nulled{cf:_,cf:v}{x,NULL},'
	. ' replaced{cf:_,cf:n}{x,2}, same{cf:_,cf:n}{x,1},'
	. ' target{cf:_,cf:n,cf:v}{x,1,old}, unknown{cf:_,cf:n,cf:v}{x,2,new}, updated{cf:_,cf:n}{x,2},'
	. ' upserted{cf:_,cf:n,cf:v}{x,2,new}, version{cf:n,cf:v}{2,new}',
	'an entry of format 1 is read');
for ([ 7, '0A000', 'an unknown version' ], [ 20, 'XX001', 'a damaged header' ], [ 200, 'XX001', 'a damaged row' ])
{
	write_entry(1, $bytes ^ "\0" x $_->[0] . "\2");
	is(entry('obstacle IS NOT NULL') . rows('rows') . rows('finish'), "true$_->[1]$_->[1]",
		"an entry with $_->[2] is listed, and refused");
}
write_entry($_, $bytes) for 1 .. 1002;
is($pg->value(q{SELECT count(*) || ' ' || min(id) FROM htable_incomplete_commits}), '1000 3',
	'the oldest entries give way');
like($pg->logged, qr/^40003 LOG:  incomplete commit 2 was dropped/m, '... which is logged');
forget_all();

unlink glob "$directory/*";
symlink '/dev/full', $slot;
like($pg->refusal(q{INSERT INTO seen VALUES ('a'), ('b')}), qr/^53100.*commit journal/, 'a full disk fails the COMMIT');
unlink glob "$directory/*";
is(items() . entries(), '0', '... before anything is sent');

$t->finish;
done_testing;
