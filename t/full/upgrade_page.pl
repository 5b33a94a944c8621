# upgrade_page.pl - the statements of docs/operate/upgrade.md alone upgrade a primary and a standby of 2.0, and all rows
# are the same afterwards.  A dump and a base backup of 2.0 restore exactly, and the dump also leads back to 2.0.
#
# The database has the objects that the page names, so its blocks run as they are written.  Each foreign table has a
# local twin with the rows that the application expects.  The application writes between all steps.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBackup qw(faults said);
use HTableNode qw(eventually);
use HTableReleases qw(install);
use HTableTest qw(put);
use HTableUnsent;
use HTableUtils qw(outcome state_of text_of);
use Test::More;

use constant OLD => '2.0';

plan skip_all => 'run it with ./sandbox test full/upgrade_page' unless $ENV{HTABLE_RELEASE_2_0};

my $t = HTableTest->begin('upgrade_page');
my $current = $t->connect->selectrow_array('SELECT htable_fdw_version()');
my $page = text_of("$FindBin::RealBin/../../docs/operate/upgrade.md");
my %hbase = map { $_ => $t->table($_) } qw(bill event person customer message tag visits stock shipment);
my $versions = q{SELECT htable_fdw_version(), extversion FROM pg_extension WHERE extname = 'htable_fdw'};
my $entries = 'SELECT count(*) FILTER (WHERE attempts IS NULL), count(attempts) FROM htable_incomplete_commits';
my ($pg, $standby);

# ---- the page ----

# Returns the language and the text of each code block.
sub blocks_in
{
	my ($text) = @_;
	my @blocks;
	while ($text =~ /^( *)```(\w+)\n(.*?)^\1```$/msg)
	{
		my ($indent, $language, $code) = ($1, $2, $3);
		push @blocks, { language => $language, code => $code =~ s/^$indent//mgr };
	}
	return @blocks;
}

# Runs a block as a reader does, and returns its output, or undef if it fails.
sub run_block
{
	my ($node, $block) = @_;
	my $start = length $node->printed;
	my $commands = $block->{language} eq 'sh' ? $block->{code}
		: "psql -Xq -v ON_ERROR_STOP=1 app <<'SQL'\n$block->{code}SQL\n";
	my $succeeded = $node->shell("export PGUSER=postgres\n$commands");
	my $output = substr $node->printed, $start;
	diag("$block->{code}$output") if !$succeeded;
	return $succeeded ? $output : undef;
}

# Returns the rows of the query's output, as psql prints it.
sub listed_in { return map { s/ *\| */ /r } ($_[0] // '') =~ /^ *(\d+ \|.*?) *$/mg }

my ($introduction, @steps) = split /^(?=\d+\. )/m, $page =~ s/^## Backups of .*//msr;
my ($query, $shown) = blocks_in($introduction);

# ---- the database of 2.0 ----

# Repeats each statement, in one transaction, for the twin of the table whose name is followed by "@".
sub with_twins { return map { s/@/_twin/gr . '; ' . s/@//gr } @_ }

sub both { return $pg->run(with_twins(@_)) }

# With a negative limit, HBase refuses each write to the table.
sub refuse
{
	my ($table, $on) = @_;
	return $t->htool(join "\t", 'attribute', $hbase{$table}, HTableUnsent::TIMESTAMP_LIMIT, ($on ? -1 : 1) * 10**9);
}

sub declare
{
	my ($table, $columns, $options, $versions_kept) = @_;
	$t->htool("create\t$hbase{$table}\td,VERSIONS=" . ($versions_kept // 1));
	return $pg->run("CREATE FOREIGN TABLE $table ($columns) SERVER hbase"
		. " OPTIONS (table_name '$hbase{$table}', family 'd', $options)", "CREATE TABLE ${table}_twin (LIKE $table)");
}

# "bill" is moved, and has mvcc and indexes.  "event" lacks mvcc.
sub make_exclusive_tables
{
	$pg->run(q{CALL htable_backup(ttl => '14 days')});
	both('CREATE TABLE bill@ (id int PRIMARY KEY, no int UNIQUE, cents int); CREATE INDEX ON bill@ (cents)',
		'INSERT INTO bill@ SELECT i, i, i % 7 FROM generate_series(1, 1000) i',
		'CREATE TABLE event@ (id int PRIMARY KEY, note text)', q{INSERT INTO event@ VALUES (0, 'moved')});
	$pg->run((map {"SELECT htable_move('$_', 'hbase', '$hbase{$_}')"} qw(bill event)),
		q{ALTER FOREIGN TABLE event OPTIONS (ADD mvcc 'off')});
	return both('DELETE FROM bill@ WHERE id > 990', 'UPDATE bill@ SET no = -no WHERE id < 10');
}

# Only "person" is written after its rename.  It is mirrored.
sub make_renamed_columns
{
	declare('person', q{id text COLLATE "C", nama text, umur int OPTIONS (encoding 'binary')},
		q{key 'id', row_marker 'd:_'});
	declare('customer', 'id text COLLATE "C", kota text', q{key 'id', row_marker 'd:_'});
	both(q{INSERT INTO person@ VALUES ('p1', 'Ana', 30), ('p2', 'Budi', 40), ('p3', 'Citra', NULL)},
		q{INSERT INTO customer@ VALUES ('c1', 'Medan'), ('c2', 'Bogor')});
	$pg->run('ALTER FOREIGN TABLE person RENAME umur TO age', 'ALTER TABLE person_twin RENAME umur TO age',
		'ALTER FOREIGN TABLE customer RENAME kota TO city', 'ALTER TABLE customer_twin RENAME kota TO city');
	both(q{UPDATE person@ SET age = 41 WHERE id = 'p2'}, q{INSERT INTO person@ VALUES ('p4', 'Dewi', 50)});
	$pg->run(q{SELECT htable_mirror('person', 'person_here')});
	return $pg->follows('person', 'person_here') || die "the mirror of 2.0 does not follow\n";
}

# The application reads the history in "message", replaces the cells of "tag", and adds up the newest of "visits".
sub make_cells
{
	my $columns = q{usr text OPTIONS (column ':key'), name text OPTIONS (column ':qualifier'),}
		. q{ value text OPTIONS (column ':value')};
	declare($_, $columns, q{shape 'cells'}, $_ eq 'tag' ? 1 : 5) for qw(message tag visits);
	$pg->run(q{ALTER FOREIGN TABLE visits ADD "timestamp" timestamptz OPTIONS (column ':timestamp')});
	for my $table (qw(message visits))
	{
		$t->htool((map { put($hbase{$table}, 'ana', 'd', 'a', $_, $_ * 1000) } 1 .. 3),
			put($hbase{$table}, 'ben', 'd', 'b', 9, 1000));
	}
	$pg->run(q{INSERT INTO message_twin TABLE message},
		q{INSERT INTO visits_twin VALUES ('ana', 'a', '3'), ('ben', 'b', '9')});
	$pg->value('SELECT count(*) FROM message_twin') == 4 or die "2.0 does not show all versions\n";
	return both(q{INSERT INTO tag@ VALUES ('ana', 'round', '0')});
}

# The file lacks the field "note", and has an undeclared one.
sub make_file_table
{
	$pg->shell(q{mkdir landing; printf 'id,other\n1,x\n' >landing/day.csv}) or die "no file was written\n";
	return $pg->run("CREATE SERVER lake FOREIGN DATA WRAPPER htable_fdw OPTIONS (storage 'file://$pg->{home}/landing')",
		q{CREATE FOREIGN TABLE arrived (id int, note text) SERVER lake OPTIONS (path '*.csv')},
		'CREATE TABLE arrived_twin AS TABLE arrived');
}

sub make_database
{
	install(OLD);
	$pg = HTableNode->new('app', backups => 'undecided', lock_timeout => '60s');
	$t->make_server($pg->db, 'hbase');
	$pg->run('CREATE USER MAPPING FOR PUBLIC SERVER hbase', 'CREATE ROLE analyst LOGIN IN ROLE pg_read_all_data');
	make_exclusive_tables();
	make_renamed_columns();
	make_cells();
	make_file_table();
	declare($_, q{id int, n int OPTIONS (column 'n')}, q{key 'id', row_marker 'd:_'}) for qw(stock shipment);
	$standby = $pg->base_backup(
		primary_conninfo => "host=$pg->{home} port=5432 user=postgres application_name=reports");
	$standby->shell('touch data/standby.signal') or die "no standby was made\n";
	$standby->start;
	return await_standby();
}

sub await_standby
{
	my $position = $pg->value('SELECT pg_current_wal_flush_lsn()');
	eventually(sub { $pg->value("SELECT count(*) FROM pg_stat_replication WHERE replay_lsn >= '$position'") });
	return;
}

# Leaves a journal entry of two shared tables, and an unsent COMMIT.  HBase refuses both until accept_writes.
sub leave_incomplete_commits
{
	my ($id) = @_;
	refuse($_, 1) for qw(shipment bill);
	my $order = "INSERT INTO stock@ VALUES ($id, 1); INSERT INTO shipment@ VALUES ($id, 1)";
	state_of($pg->db, $order =~ s/@//gr);
	$pg->run($order =~ s/@/_twin/gr);
	both("INSERT INTO bill@ VALUES (-$id, 5000 + $id, 3); UPDATE bill@ SET cents = 99 WHERE id = 500 + $id");
	return outcome($pg->db, $entries) eq '1,1' || die 'the journal entries and unsent COMMITs of 2.0 are ',
		outcome($pg->db, $entries), "\n";
}

sub accept_writes
{
	refuse($_, 0) for qw(shipment bill);
	eventually(sub { outcome($pg->db, $entries) =~ /,0$/ });
	return;
}

sub run_application
{
	my ($round) = @_;
	my @changes = ("UPDATE bill@ SET cents = cents + 1 WHERE id = $round", "INSERT INTO event@ VALUES ($round, 'step')",
		"INSERT INTO person@ (id, nama) VALUES ('r$round', 'Eka')",
		map {"INSERT INTO message@ VALUES ('eka', '$round', 'version $_')"} 1 .. 2);
	my @statements = (with_twins(@changes),
		"INSERT INTO tag VALUES ('ana', 'round', '$round'); UPDATE tag_twin SET value = '$round'");
	my $analyst = $standby->session('app', 'analyst');
	return is(join('', (map { state_of($pg->db, $_) } @statements), state_of($analyst, 'TABLE bill'))
		. $pg->differences('message', 'message_twin'), '0', "the application and its reports work after step $round");
}

# ---- the upgrade ----

sub restart_servers
{
	leave_incomplete_commits(2);
	await_standby();
	install($current);
	for my $node ($standby, $pg)
	{
		$node->stop;
		$node->start;
		is(outcome($node->db, $versions), "$current," . OLD, 'a restarted server has the new library');
	}
	is(outcome($pg->db, $entries), '1,1', 'the journal entry and the unsent COMMIT have outlived the restart');
	return accept_writes();
}

sub take_step
{
	my ($text) = @_;
	my ($number) = $text =~ /^(\d+)/;
	restart_servers() if $text =~ /Restart PostgreSQL/;
	for my $block (blocks_in($text))
	{
		my $output = run_block($pg, $block) // 'ERROR:';
		$output =~ s/^WARNING: .* no longer shows .*//m if $text =~ /ignore the warning/;
		unlike($output, qr/ERROR:|WARNING:/, "a block of step $number runs");
		like($output, qr/^\(0 rows\)$/m, '... and leaves no row to correct') if $block->{code} =~ /commit_finish/;
	}
	await_standby();
	return run_application($number);
}

# ---- the backups ----

# Sets up a copy as docs/guide/transactions.md, "A read-only copy", says.
use constant READ_ONLY => ('htable_fdw.read_only' => 'on', 'htable_fdw.mirror_database' => '');

sub restores
{
	my ($copy, $name, $what) = @_;
	my $db = $copy->session('app');
	$db->do('SET htable_fdw.read_only = off');
	my $messages = said($db, "CALL htable_restore('" . $t->table("${name}_$$") . "')");
	unlike($messages, qr/ERROR:|WARNING: +(?! |foreign tables that are not exclusive|mirrors do not follow)/,
		"$what is restored");
	is(faults($db, qw(bill event)), '', '... with exactly its rows and index entries');
	isnt(outcome($db, 'TABLE bill'), outcome($pg->db, 'TABLE bill'), '... and not those of the original');
	return;
}

# Returns a new server with the dump that the page has taken.
sub server_from_dump
{
	my $copy = $pg->sibling('initdb -D data -U postgres --auth=trust --locale=C.UTF-8 --no-sync', READ_ONLY);
	$copy->start;
	$copy->shell('export PGUSER=postgres; createuser analyst;'
		. " pg_restore --exit-on-error --create --dbname=postgres $pg->{home}/app.dump")
		or die "no dump was restored:\n", $copy->printed;
	return $copy;
}

# The peer that a copied data directory names is the original's, which removes it.
sub finish_copy
{
	my ($copy) = @_;
	unlink "$copy->{home}/data/htable_fdw.peer";
	return $copy->finish;
}

make_database();
leave_incomplete_commits(1);
my $base_backup = $pg->base_backup(READ_ONLY);
my @commits = map {"2 commit $_"} @{ $pg->db->selectcol_arrayref('SELECT id FROM htable_incomplete_commits') };
is(outcome($pg->db, $versions), OLD . ',' . OLD, 'the server runs the old release');
is_deeply([ sort(listed_in(run_block($pg, $query))) ], [ sort(@commits, '6 table event', listed_in($shown->{code})) ],
	'the query lists what the page shows, both commits, and the exclusive table without mvcc');
accept_writes();
my $peer = $pg->mirror('person_here', 'peer');

take_step($_) for @steps;

await_standby();
is(outcome($_->db, $versions), "$current,$current", 'a server has the new library and objects') for $pg, $standby;
is(outcome($pg->db, $entries), '0,0', 'no commit is incomplete');
is(outcome($pg->db, q{SELECT alert, cause FROM htable_alerts WHERE cause !~ 'Timestamp for KV out of range'}), '',
	'only the writes that this test has let HBase refuse raise an alert');
is(faults($pg->db, qw(bill event)), '', 'the exclusive tables have all rows and index entries');
for my $table (sort 'arrived', keys %hbase)
{
	my $expected = outcome($pg->db, "TABLE ${table}_twin");
	is(outcome($pg->db, "TABLE $table"), $expected, "$table has the same rows");
	is(outcome($standby->session('app', 'analyst'), "TABLE $table"), $expected, '... also on the standby')
		if $table ne 'arrived';
}
is(state_of($standby->db, 'TABLE bill'), '0A000', 'the standby refuses other roles the table that was listed');
is(state_of($standby->db, 'TABLE event'), '', '... but not the exclusive table that was not');
ok($pg->follows('person_twin', 'person_here'), 'the mirror has the same rows');
is($pg->mirror('person_here', 'peer'), $peer, '... and the same peer');
finish_copy($standby);

$base_backup->start;
run_block($base_backup, $_) for grep { $_->{code} =~ /ALTER EXTENSION/ } blocks_in($page);
is(outcome($base_backup->db, $versions), "$current,$current", 'the base backup is updated');
restores($base_backup, 'base', 'a base backup of 2.0 with an unsent COMMIT');
finish_copy($base_backup);

for my $version ($current, OLD)
{
	install($version);
	my $copy = server_from_dump();
	is(outcome($copy->db, $versions), "$version,$version", "the dump of 2.0 gets the objects of $version");
	restores($copy, 'dump_' . $version =~ tr/./_/r, "the dump of 2.0, under $version,");
	$copy->finish;
}

install($current);
$pg->finish;
$t->finish;
done_testing();
