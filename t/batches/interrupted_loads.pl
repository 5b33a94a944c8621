# interrupted_loads.pl - htable_load_new_files loses and repeats no record across crashes, beside a second loader, and
# while files land in any order, damaged, late or in new versions.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use List::Util qw(shuffle);
use lib "$FindBin::RealBin/../lib";

use HTableGate;
use HTableLanding;
use HTableNode;
use HTableTest qw(messages_of sqlstate_of);
use HTableUnsent;
use HTableUtils qw(chance outcome);
use Test::More;
use Time::HiRes qw(sleep);

use constant { FILES => 2000, RECORDS => 10, CRASHES => 5 };

my $t = HTableTest->begin('interrupted_loads', bare => 1);
srand($ENV{HTABLE_TEST_SEED} // 1);
my $pg = HTableNode->new('app', HTableUnsent::SETTINGS, synchronous_commit => 'off');
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate Get Scan ExecService));
$t->make_server($pg->db, 'hbase');
my $lake = HTableLanding->new($pg->db);

sub call_of { return "CALL htable_load_new_files(\$\$$_[0]\$\$)" }

# Makes a table, and a table of the files in the directory of that name.
sub declare
{
	my ($name, $kind, $options) = @_;
	my $table = $t->table($name);
	$lake->put("$name/_empty", '');
	$pg->run("CREATE FOREIGN TABLE ${name}_files (id int, note text) SERVER lake"
		. " OPTIONS (path '$name', format 'jsonl')");
	return $pg->run("CREATE TABLE $name (id int PRIMARY KEY, note text)",
		"SELECT htable_move('$name', 'hbase', '$table')") if $kind eq 'moved';
	$t->htool("create\t$table\td");
	return $pg->run("CREATE FOREIGN TABLE $name (id int, note text) SERVER hbase"
		. " OPTIONS (table_name '$table', family 'd', key 'id', encoding 'binary'" . ($options // '') . ')');
}

sub records { my ($note, @ids) = @_; return join '', map { qq({"id": $_, "note": "$note"}\n) } @ids }
sub leftovers { return outcome($pg->db, q{SELECT alert FROM htable_alerts WHERE alert ~ 'run|commit'}) }

# ---- a COMMIT that has written a part ----

# Crashes the server after so many writes.
sub crash_in
{
	my ($sql, $writes) = @_;
	my $db = $pg->session;
	$pg->run("ALTER SERVER hbase OPTIONS (ADD hosts '@{[ $gate->hosts ]}')");
	$gate->run($db, call_of($sql), sub {
		return if $_[3] !~ /landed/ || $writes-- > 0;
		$gate->await_answers;
		$pg->crash($db->{pg_pid}) if kill 0 => $db->{pg_pid};
		return 'request';
	});
	return $pg->run('ALTER SERVER hbase OPTIONS (DROP hosts)');
}

my $insert = 'INSERT INTO part TABLE part_files';
declare(qw(part shared));
$lake->put("part/$_", records('landed', $_ * 10_000 .. $_ * 10_000 + 5999)) for 1, 2;
crash_in($insert, 1);
is(outcome($pg->db, 'SELECT count(*) > 0 AND count(*) < 12000 FROM part') . ' ' . leftovers(), '1 unfinished run',
	'a crash leaves a part of the rows, and an alert');
like($pg->refusal('SELECT htable_commit_forget(id) FROM htable_incomplete_commits'), qr/^55000/,
	'... and the entry in the journal stays');
$lake->put('part/3', records('late', 10_000));
like(messages_of($pg->db, call_of($insert)), qr{"part/3": duplicate row key.*could not load 1 of 3 files}s,
	'the next call tolerates those rows, but not the duplicate of another file');
is(outcome($pg->db, 'SELECT count(*) FROM part') . leftovers(), 12_000, '... and leaves nothing to repair');

$lake->put('part/4', records('landed', 30_000 .. 41_999));
unlink $lake->directory . '/part/3';
crash_in($insert, 1);
unlink $lake->directory . '/part/4';
is(outcome($pg->db, call_of($insert)) . ' ' . leftovers(), '0,0 unfinished run',
	'if such a file is removed, the alert stays');
$pg->run('DELETE FROM htable_batch_runs', 'SELECT htable_commit_forget(id) FROM htable_incomplete_commits');

$lake->put('part/5', records('landed', 50_000 .. 61_999));
crash_in($insert, 1);
like($pg->refusal(call_of($insert .= ' ')), qr/^55000 .*another statement/, 'an edited statement is refused');
$pg->run("UPDATE htable_loaded_files SET statement = '$insert'");
is(outcome($pg->db, call_of($insert)) =~ s/,.*//r . outcome($pg->db, 'SELECT count(*) FROM part WHERE id >= 50000')
	. leftovers(), '112000', '... until it has adopted the files, which it then completes');

my $upsert = 'INSERT INTO again TABLE again_files';
declare('again', 'shared', ", insert_mode 'upsert'");
$lake->put('again/1', records('old', 1 .. 12_000));
$pg->run(call_of($upsert));
$lake->put('again/1', records('landed', 1 .. 12_000));
crash_in($upsert, 1);
unlink $lake->directory . '/again/1';
is(outcome($pg->db, call_of($upsert)) . ' ' . leftovers(), '0,0 unfinished run',
	'an earlier version of a file does not count as its completion');
$lake->put('again/1', records('newest', 1 .. 12_000));
is(outcome($pg->db, call_of($upsert)) . leftovers(), '1,12000', '... but a later one does');

my $drawn = q{INSERT INTO drawn SELECT nextval('numbers'), note FROM drawn_files};
declare(qw(drawn shared));
$pg->run('CREATE SEQUENCE numbers');
$lake->put('drawn/1', records('landed', 1 .. 50));
crash_in($drawn, 0);
like(messages_of($pg->db, call_of($drawn)), qr/may have loaded a part/,
	'a statement that draws its keys does not run again');
$pg->run('SELECT htable_commit_finish(id) FROM htable_incomplete_commits',
	q{UPDATE htable_loaded_files SET loaded_at = now(), error = NULL WHERE target = 'drawn'::regclass});
is(outcome($pg->db, call_of($drawn)) . ' ' . outcome($pg->db, 'SELECT count(*) FROM drawn') . leftovers(), '0,0 50',
	'... but is repaired as the hint says');

# ---- two loaders ----

my %statements = (
	inserted => 'INSERT INTO inserted TABLE inserted_files',
	upserted => 'INSERT INTO upserted TABLE upserted_files',
	moved => 'INSERT INTO moved TABLE moved_files ON CONFLICT (id) DO UPDATE SET note = excluded.note');
my %options = (inserted => ['shared'], upserted => [ 'shared', ", insert_mode 'upsert'" ], moved => ['moved']);

# Gives a file its name when it is complete.  A late one has an old time.
sub land
{
	my ($name, $file, $text) = @_;
	my $path = $lake->directory . '/' . $lake->put("$name/_new", $text);
	utime 1000 + $file, 1000 + $file, $path if chance(0.1);
	return rename $path, $path =~ s/_new$/$file/r;
}

sub ids_of { my ($file) = @_; return map { $file + $_ * FILES } 0 .. RECORDS - 1 }

# Calls the statement again in each session whose call has ended, and returns the unexpected errors.
sub keep_calling
{
	my ($sql, @loaders) = @_;
	my @errors;
	for my $db (@loaders)
	{
		next if $db->{pg_async_status} && !$db->pg_ready;
		my $state = $db->{pg_async_status} ? sqlstate_of($db, sub { $db->pg_result }) : '';
		push @errors, $db->errstr if $state !~ /^(|22000|55006)$/;
		$db->do(call_of($sql), { pg_async => PG_ASYNC });
	}
	return @errors;
}

for my $name (sort keys %statements)
{
	my ($sql, @files) = ($statements{$name}, shuffle 1 .. FILES);
	my (%damaged, @landed, @errors);
	declare($name, @{ $options{$name} });
	for my $round (1 .. CRASHES)
	{
		my @loaders = map { $pg->session } 1, 2;
		for my $file (splice @files, 0, FILES / CRASHES)
		{
			$damaged{$file} = 1 if chance(0.01);
			land($name, $file, records('first', ids_of($file)) . ($damaged{$file} ? '{"id": 0, "no' : ''));
			push @landed, $file;

			# Only an upsert accepts a new version of a file that it has loaded.
			my $old = $landed[ rand @landed ];
			if ($damaged{$old} ? chance(0.5) : $name ne 'inserted' && chance(0.05))
			{
				land($name, $old, records('version ' . 'x' x @landed, ids_of($old)));
				delete $damaged{$old};
			}
			push @errors, keep_calling($sql, @loaders) if chance(0.05);
		}

		# Crash within a group, unless the loaders have finished.
		my $watcher = $pg->db;
		for (1 .. 200)
		{
			push @errors, keep_calling($sql, @loaders);
			last if $watcher->selectrow_array('SELECT count(*) FROM htable_stat_activity WHERE rows_written > 0');
			sleep 0.005;
		}
		$pg->crash($loaders[0]{pg_pid});
		$_->{InactiveDestroy} = 1 for @loaders;
	}
	is("@errors", '', "$name: the loaders have met no other error");
	my $said = messages_of($pg->db, call_of($sql));
	is(join(' ', sort $said =~ m{could not load file "$name/(\d+)"}g), join(' ', sort keys %damaged),
		'... the last call names exactly the damaged files');
	unlink map { $lake->directory . "/$name/$_" } keys %damaged;
	$pg->run("CREATE TABLE ${name}_twin AS TABLE ${name}_files");
	is(outcome($pg->db, "SELECT count(*), count(*) FILTER (WHERE a.note IS DISTINCT FROM b.note)"
		. " FROM $name a FULL JOIN ${name}_twin b USING (id)") . leftovers(), (FILES - keys %damaged) * RECORDS . ',0',
		'... and the table equals a local twin of the others');
}

$pg->finish;
$t->finish;
done_testing;
