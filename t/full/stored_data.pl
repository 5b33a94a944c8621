# stored_data.pl - each release writes the formats that it has introduced, and this one reads all of it after the
# update.  Two releases do not run on one server.
use strict;
use warnings;

use DBD::Pg qw(:async);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableBackup qw(faults said);
use HTableGate;
use HTableNode;
use HTableReleases qw(install);
use HTableTest qw(put);
use HTableUnsent;
use HTableUtils qw(outcome plan_of state_of);
use Test::More;

plan skip_all => 'run it with ./sandbox test full/stored_data' unless $ENV{HTABLE_RELEASE_1_3};

my $t = HTableTest->begin('stored_data');
my $current = $t->connect->selectrow_array('SELECT htable_fdw_version()');

my $table = $t->table('account');
my $pg;

sub begin_with
{
	my ($version, $preload, $objects) = @_;
	$pg->finish if $pg;
	install($version);
	$pg = HTableNode->new('app', shared_preload_libraries => $preload // '', lock_timeout => '30s',
		backups => 'undecided');
	$pg->run('DROP EXTENSION htable_fdw', "CREATE EXTENSION htable_fdw VERSION '$objects'") if $objects;
	$t->make_server($pg->db, 'hbase', $version eq '1.0' ? () : (write_mode => 'transaction'));
	$t->htool("drop\t$table");
	$pg->run(qq{SELECT htable_create_table('hbase', '$table', '"cf"', ARRAY['m']::bytea[])},
		qq{CREATE FOREIGN TABLE account (k text OPTIONS (column ':key') COLLATE "C", n int)
			SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')},
		"INSERT INTO account VALUES ('a', 0), ('z', 0)");
	return;
}

# Returns a new session that has loaded the library of $version, and done nothing else.
sub session_of
{
	my ($version) = @_;
	install($version);
	my $db = $pg->session;
	$db->selectrow_array('SELECT htable_fdw_version()') eq $version or die "the session has not loaded $version\n";
	return $db;
}

sub restart { $pg->stop; return $pg->start }

my $row = "SELECT FROM account WHERE k = 'a'";
my $lock = "$row FOR UPDATE NOWAIT";

# Returns the SQLSTATE of $sql in session $db while session $holder has run $held in an open transaction.
sub beside
{
	my ($holder, $held, $db, $sql) = @_;
	$holder->do("BEGIN; $held");
	my $state = state_of($db, $sql);
	$holder->do('ROLLBACK');
	return $state;
}

# Restarts the server with this release, whose library refuses the objects of releases before 1.11.
sub install_current
{
	$pg->stop;
	install($current);
	$pg->start;
	return is(state_of($pg->db, 'TABLE account'),
		is_from($pg->value(q{SELECT extversion FROM pg_extension WHERE extname = 'htable_fdw'}), '1.11') ? '' : '55000',
		'only the objects from 1.11 on serve before the update');
}

sub update_extension { $pg->session($_)->do('ALTER EXTENSION htable_fdw UPDATE') for @_ ? @_ : 'app'; return }
sub upgrade { install_current(); return update_extension() }
sub is_from { return HTableTest::compare_versions(@_) >= 0 }

# Returns a proxy through which the new foreign table "gated" reaches the rows of "account".
sub declare_gated_table
{
	my $gate = HTableGate->for_sandbox;
	$gate->watch('Multi');
	$t->make_server($pg->db, 'gated', write_mode => 'transaction', hosts => $gate->hosts);
	$pg->run(qq{CREATE FOREIGN TABLE gated (k text OPTIONS (column ':key') COLLATE "C", n int)}
		. qq{ SERVER gated OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')});
	return $gate;
}

subtest 'the cells of 1.0' => sub {
	my $cells = $t->table('cells');
	my @columns = map { [ split / +(?=\w+$)/ ] } 'text text', 'int text', 'numeric text', 'timestamptz text',
		'jsonb text', 'bytea binary', 'smallint binary', 'bigint binary', 'float8 binary', 'numeric binary',
		'bool binary';
	my $values = q{E'é\n', -1, 1.50, '2020-02-29 12:00Z', '{"a": [1]}', '\x00ff', -2, 1e18, 'NaN', -0.010, true};
	my $declared = join ', ', map {"c$_ $columns[$_][0] OPTIONS (encoding '$columns[$_][1]')"} 0 .. $#columns;
	begin_with('1.0');
	$t->htool("drop\t$cells", "create\t$cells\tcf");
	$pg->run("CREATE FOREIGN TABLE cells (k bigint OPTIONS (column ':key', encoding 'binary'), $declared)"
		. " SERVER hbase OPTIONS (table_name '$cells', family 'cf')",
		'CREATE TABLE twin (LIKE cells)', "INSERT INTO twin VALUES (-1, $values)", 'INSERT INTO twin VALUES (7, 7)',
		'INSERT INTO cells TABLE twin');
	upgrade();
	is(outcome($pg->db, 'TABLE cells ORDER BY k'), outcome($pg->db, 'TABLE twin ORDER BY k'), 'all values are read');
};

subtest 'a database of 1.1' => sub {
	begin_with('1.1');
	upgrade();
	is(outcome($pg->db, 'UPDATE account SET n = n + 3 RETURNING n'), '3; 3', 'the rows are read and changed');
};

# A key such as "003" is not the spelling that PostgreSQL would write.
subtest 'a mirror of 1.2' => sub {
	my $rows = $t->table('rows');
	begin_with('1.2', 'htable_fdw');
	$t->htool("drop\t$rows", "create\t$rows\ta,REPLICATION_SCOPE=1",
		map { put($rows, $_, 'a', 'v', "v$_") } qw(1 2 003 004));
	$pg->run("CREATE FOREIGN TABLE f (k int OPTIONS (column ':key'), v text)"
		. " SERVER hbase OPTIONS (table_name '$rows', family 'a')",
		q{CREATE TABLE l (k int PRIMARY KEY, v text UNIQUE CHECK (v <> 'bad'), path text)},
		q{CREATE FUNCTION fill() RETURNS trigger LANGUAGE plpgsql}
			. q{ AS $$BEGIN NEW.path := current_setting('search_path'); RETURN NEW; END$$},
		'CREATE TRIGGER fill BEFORE INSERT ON l FOR EACH ROW EXECUTE FUNCTION fill()', "SELECT htable_mirror('f', 'l')",
		'ALTER DATABASE app SET search_path = pg_catalog, public', 'CREATE VIEW watching AS TABLE htable_mirrors');
	$t->htool(put($rows, 9, 'a', 'v', 'v9'));
	$pg->follows('f', 'l', 'k, v') or die "the mirror of 1.2 does not follow\n";
	my $peer = $pg->mirror('l', 'peer');
	install_current();
	$t->htool("delete\t$rows\t3\t-\t-\t-", "delete\t$rows\t004\t-\t-\t-", put($rows, 10, 'a', 'v', 'v10'));
	ok(HTableNode::eventually(sub { $pg->logged =~ /too old/ }), 'the mirror stops before the update');
	is($pg->value('SELECT count(*) FROM watching'), 1, '... and is listed');
	update_extension();
	ok($pg->follows('f', 'l', 'k, v'), '... and then catches up, also with keys in another spelling');
	is($pg->value('SELECT path FROM l WHERE k = 10'), '"$user", public', '... with the built-in search_path');
	$t->htool(put($rows, 5, 'a', 'v', 'bad'));
	is(HTableNode::eventually(sub { $pg->set_aside('l') }), '5 23514', 'a bad row is set aside');
	is($pg->value('SELECT peer FROM watching'), $peer, "the peer and a user's view have outlived the update");
};

# Moves "moved", whose cells get the encoding postgres, and mirrors "account".
sub move_and_mirror
{
	my $moved = $t->table('moved');
	$t->htool("drop\t$moved");
	$pg->run('CREATE TABLE moved (k int PRIMARY KEY, n int, at timestamptz DEFAULT now(), tags text[])',
		q{INSERT INTO moved VALUES (1, 1, '2020-02-29 12:00Z', '{a,NULL}')},
		"SELECT htable_move('moved', 'hbase', '$moved')", "SELECT htable_mirror('account', 'account_here')",
		'UPDATE account SET n = 1');
	$pg->follows('account', 'account_here') or die "the old mirror does not follow\n";
	return;
}

sub reads_moved_table_and_mirror
{
	my $first = q{SELECT (n, at, tags)::text FROM moved WHERE k = 1};
	$pg->run('UPDATE moved SET n = n * 10', 'UPDATE account SET n = n + 1');
	is($pg->value($first), '(10,"2020-02-29 12:00:00+00","{a,NULL}")', 'the moved table is read and written');
	ok($pg->follows('account', 'account_here'), 'the mirror follows');
	$pg->run(q{SELECT htable_move_back('moved')});
	is($pg->value($first), '(10,"2020-02-29 12:00:00+00","{a,NULL}")', 'the table moves back');
	return;
}

subtest 'a moved table and a mirror of 1.3' => sub {
	begin_with('1.3', 'htable_fdw');
	move_and_mirror();
	upgrade();
	reads_moved_table_and_mirror();
};

# Crashes a COMMIT that has written a row to "moved", before its row reaches "gated".
sub crash_commit
{
	my ($gate, $key, $stays_down) = @_;
	my ($db, $crashed) = $pg->session;
	$gate->run($db, "INSERT INTO moved VALUES ($key, $key); INSERT INTO gated VALUES ('b$key', -4711)", sub {
		return if $_[3] !~ /-4711/;
		$stays_down ? $pg->stop('immediate') : $pg->crash($db->{pg_pid}) if !$crashed++;
		return 'request';
	});
	return;
}

# The old release recovers the entries, but the second of 1.4 stays in its slot file until the upgrade.
# From 1.5 on, a COMMIT of exclusive tables is marked to finish itself; 1.11 does that with the objects of 1.5.
for my $version (qw(1.4 1.5 1.11))
{
	subtest "the journal of $version" => sub {
		begin_with($version, 'htable_fdw', $version eq '1.11' && '1.5');
		move_and_mirror();
		my $gate = declare_gated_table();
		crash_commit($gate, 2);
		$pg->run('TABLE htable_incomplete_commits');
		$pg->run(map {"ALTER FOREIGN TABLE $_ OPTIONS (exclusive 'true')"} qw(gated moved)) if $version ne '1.4';
		crash_commit($gate, 3, $version eq '1.4');
		$pg->run('TABLE htable_incomplete_commits') if $version ne '1.4';
		is(scalar(() = $pg->logged =~ /first statement that uses one of its tables will finish/g),
			$version eq '1.4' ? 0 : 1, 'only an entry of exclusive tables would finish itself');
		upgrade();
		is($pg->value('SELECT count(*) FROM htable_incomplete_commits WHERE obstacle IS NULL'), 2,
			'both entries are listed');
		$gate->run($pg->db, 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits', sub { });
		is(outcome($pg->db, q{SELECT (SELECT count(*) FROM htable_incomplete_commits), (SELECT sum(n) FROM moved),}
			. q{ string_agg(k, ' ' ORDER BY k) FROM account WHERE n = -4711}), '0,6,b2 b3', '... and finished');
		$pg->run('SET client_min_messages = error; DROP SERVER gated CASCADE');
		reads_moved_table_and_mirror();
	};
}

# That release wrote exclusive rows before the commit record, if they went with shared ones or were alone.
subtest 'the exclusive rows in the journal of 2.0' => sub {
	begin_with('2.0', 'htable_fdw');
	my $gate = declare_gated_table();
	my $run = sub { my ($state, $error) = $gate->run($pg->db, $_[0], sub { }); return $state && die "$error\n" };
	$run->($_) for 'SELECT htable_backup_end()', 'CREATE TABLE bill (id int PRIMARY KEY, no int UNIQUE, note text)',
		'INSERT INTO bill VALUES (1, 10), (2, 20)', "SELECT htable_move('bill', 'gated', '" . $t->table('bill') . "')";
	for my $change (q{UPDATE bill SET note = '-4711' WHERE id = 1},
		q{INSERT INTO gated VALUES ('b', -4711); INSERT INTO bill VALUES (3, 30, 'new');}
		. ' UPDATE bill SET no = 21 WHERE id = 2')
	{
		my $db = $pg->session;
		my ($state) = $gate->run($db, $change, sub { $_[3] =~ /-4711/ && kill(INT => $db->{pg_pid}) && 'request' });
		$state eq '40003' or die "2.0 has ended with '$state': $change\n";
	}
	upgrade();

	# The new tables of the indexes lack the entries that the COMMITs had written.
	$run->($_) for 'REINDEX TABLE bill', 'CREATE INDEX ON bill (note)',
		'SELECT htable_commit_finish(id) FROM htable_incomplete_commits', 'ALTER SERVER gated OPTIONS (DROP hosts)';
	is(outcome($pg->db, 'SELECT (SELECT count(*) FROM htable_incomplete_commits), * FROM bill ORDER BY id'),
		'0,1,10,-4711; 0,2,21,NULL; 0,3,30,new', 'both entries are finished');
	is($pg->value(q{SELECT sum(bad) FROM htable_check_table('bill', NULL)}), 0, 'the rows have their index entries');
	is(state_of($pg->db, 'INSERT INTO bill VALUES (4, 30)'), '23505', '... which keep their values unique');
};

sub has_keys { return is_from($_[0], '1.8') }

# Leaves a concurrent move of "parcel" that has not reached its switch, and changes in its log.  Of the roles that may
# call htable_move, only "mover" may also move concurrently.
sub leave_unfinished_move
{
	my ($parcel, $reader, $db) = ($t->table('parcel'), $pg->session, $pg->session);
	$t->htool("drop\t$parcel");
	$pg->run('CREATE TABLE parcel (id serial PRIMARY KEY, weight int, label jsonb); CREATE INDEX ON parcel (weight)',
		'INSERT INTO parcel (weight) SELECT generate_series(1, 100)',
		'REVOKE EXECUTE ON PROCEDURE htable_move_concurrently FROM PUBLIC',
		'GRANT EXECUTE ON PROCEDURE htable_move_concurrently TO mover',
		'CREATE ROLE other; GRANT EXECUTE ON FUNCTION htable_move TO other; ALTER TABLE parcel OWNER TO mover',
		'GRANT CREATE ON SCHEMA public TO mover');
	$reader->do('BEGIN; LOCK parcel IN ACCESS SHARE MODE');
	$db->do("CALL htable_move_concurrently('parcel', 'hbase', '$parcel')", { pg_async => PG_ASYNC });
	HTableNode::eventually(sub { ($pg->value('SELECT phase FROM htable_moves') // '') =~ /switch/ })
		or die "the move has not reached its switch\n";
	$db->pg_cancel;
	$reader->do('ROLLBACK');
	$pg->run('UPDATE parcel SET weight = 0 WHERE id <= 10; DELETE FROM parcel WHERE id > 90');
	return;
}

sub resumes_move
{
	my $call = "CALL htable_move_concurrently('parcel', 'hbase', '" . $t->table('parcel') . "', parent => true)";
	my $db = $pg->session;
	is($pg->value('SELECT keys_waiting FROM htable_moves'), 20, 'an unfinished move keeps its log');
	$db->do('SET ROLE other');
	like(state_of($db, $call) . $db->errstr, qr/^42501.*htable_move_concurrently/, '... a revoked privilege stays so');
	$db->do(q{SET ROLE mover; INSERT INTO parcel (weight, label) VALUES (0, '[1]')});
	is(state_of($db, $call), '', '... and a granted one finishes the move');
	is($pg->value(q{SELECT count(*) || ' ' || count(label) || ' ' || (SELECT count(*) FROM parcel WHERE weight = 0)}
		. q{ || (SELECT relkind::text FROM pg_class WHERE relname = 'parcel') FROM parcel}),
		'91 1 11p', '... with all changes');
	return;
}

# Leaves a database with two moved tables, indexes, a moved partition, a mirror, and a COMMIT whose rows of "book" are
# unsent.  From 1.7 on, "loan" has a parent.  From 1.8 on, the moved table "review" has a foreign key and rows in that
# COMMIT, and the role "mover" may call htable_move.  From 1.9 on, tables are packed; in 1.9 a move is unfinished,
# and an index unbuilt.  From 2.0 on, backups are declined.
sub leave_database_of
{
	my ($version, $book, $loan, $old, $review) = @_;
	begin_with($version, 'htable_fdw');
	$t->htool(map {"drop\t$_"} $book, $loan, $old, $review);
	$pg->run(q{ALTER SERVER hbase OPTIONS (move_layout 'packed')}) if is_from($version, '1.9');
	$pg->run('SELECT htable_backup_end()') if is_from($version, '2.0');
	$pg->run('CREATE TABLE event (id int NOT NULL) PARTITION BY RANGE (id)',
		'CREATE TABLE old PARTITION OF event (PRIMARY KEY (id)) FOR VALUES FROM (0) TO (10)',
		'INSERT INTO event VALUES (1)', "SELECT htable_move('old', 'hbase', '$old')");
	$pg->run('CREATE TABLE book (id int PRIMARY KEY, isbn int UNIQUE, year int)',
		'CREATE INDEX book_year ON book (year)',
		'INSERT INTO book SELECT i, i, 1000 + i FROM generate_series(1, 5000) i',
		'CREATE TABLE loan (id int PRIMARY KEY, book int UNIQUE)', 'CREATE TABLE audit (id int)',
		"SELECT htable_move('book', 'hbase', '$book'), htable_move('loan', 'hbase', '$loan')",
		"SELECT htable_mirror('book', 'book_here')");
	$pg->run(q{SELECT htable_add_parent('loan')}) if $version ne '1.6';
	$pg->run('CREATE TABLE review (id int PRIMARY KEY, book int REFERENCES book ON DELETE CASCADE)',
		"SELECT htable_move('review', 'hbase', '$review')", 'CREATE ROLE mover; CREATE SCHEMA AUTHORIZATION mover',
		'GRANT USAGE ON FOREIGN SERVER hbase TO mover; GRANT EXECUTE ON FUNCTION htable_move TO mover',
		'CREATE USER MAPPING FOR mover SERVER hbase') if has_keys($version);
	leave_unfinished_move() if $version eq '1.9';
	$pg->run(q{ALTER SERVER hbase OPTIONS (unbuilt_indexes 'on')},
		'CREATE INDEX book_unbuilt ON book USING brin (year)') if $version eq '1.9';
	$pg->follows('book', 'book_here') or die "the mirror of $version does not follow\n";
	$t->htool(join "\t", 'attribute', $book, HTableUnsent::TIMESTAMP_LIMIT, -10**9);
	$pg->run('INSERT INTO book VALUES (0, 0, 7); UPDATE book SET year = 7 WHERE id = 1; INSERT INTO loan VALUES (1, 0);'
		. ' INSERT INTO audit VALUES (1)' . (has_keys($version) ? '; INSERT INTO review VALUES (1, 0), (2, 1)' : ''));
	$pg->value('SELECT count(*) FROM htable_incomplete_commits') == 1 or die "$version has left no unsent COMMIT\n";
	return;
}

sub keeps_key_and_grant
{
	my ($version) = @_;
	is($pg->value('SELECT array_agg(book)::text FROM review'), '{0}', 'a foreign key cascades');
	is(state_of($pg->db, 'INSERT INTO review VALUES (3, -1)'), '23503', '... and refuses an orphan');
	my ($db, $plain, $concurrent) = ($pg->session, map { $t->table($_) } qw(plain concurrent));
	$t->htool(map {"drop\t$_"} $plain, $concurrent);
	$db->do('SET ROLE mover; CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY)');
	if (!is_from($version, '2.0'))
	{
		like(state_of($db, "SELECT htable_move('a', 'hbase', '$plain')") . $db->errstr, qr/^55000.*no backups/,
			'the update makes no decision on backups');
		$pg->run('SELECT htable_backup_end()');
	}
	is(state_of($db, "SELECT htable_move('a', 'hbase', '$plain')"), '', 'a grant on htable_move holds');
	is(state_of($db, "CALL htable_move_concurrently('b', 'hbase', '$concurrent')"), '',
		'... and allows a concurrent move');
	return;
}

# An unsent COMMIT is sent whether or not the extension has been updated.
for (map { ([ $_, 'before' ], [ $_, 'after' ]) } qw(1.6 1.7 1.8 1.9 1.10 1.11 2.0))
{
	my ($version, $when) = @$_;
	subtest "a database of $version, whose COMMIT is sent $when the update" => sub {
		my ($book, @others) = map { $t->table($_) } qw(book loan old review);
		my $unsent = 'SELECT count(*) FROM htable_incomplete_commits';
		my $by_year = 'SELECT array_agg(id ORDER BY id)::text FROM book WHERE year = 7';
		leave_database_of($version, $book, @others);
		install_current();
		update_extension() if $when eq 'after';
		is($pg->value($unsent), 1, 'the unsent COMMIT is listed');
		$t->htool(join "\t", 'attribute', $book, HTableUnsent::TIMESTAMP_LIMIT, 10**9);
		ok(HTableNode::eventually(sub { $pg->value($unsent) == 0 }), '... and sent');
		update_extension() if $when eq 'before';
		is($pg->value('SELECT year FROM audit JOIN loan USING (id) JOIN book ON book.id = book'), 7, '... whole');
		like(plan_of($pg->db, $by_year), qr/book_year/, 'queries use the index');
		is($pg->value($by_year), '{0,1}', '... which has the rows of that COMMIT');
		is(state_of($pg->db, "INSERT INTO book VALUES (-1, $_, 0)"), '23505', "unique value $_ is taken") for 0, 5000;
		$pg->run('UPDATE book SET year = 7 WHERE isbn = 2; DELETE FROM book WHERE id = 1; DELETE FROM loan');
		is($pg->value($by_year), '{0,2}', 'writes maintain the index');
		ok($pg->follows('book', 'book_here'), 'the mirror follows');
		$pg->run('CREATE TABLE recent PARTITION OF event DEFAULT; INSERT INTO event VALUES (2), (20)');
		is(!!(plan_of($pg->db, 'DELETE FROM old', 'VERBOSE') =~ /exclusive/), !!is_from($version, '1.9'),
			'a moved table stays shared, unless its move has packed it');
		is($pg->value('SELECT sum(id) FROM event'), 23, 'the partitioned table is read and written');
		is(state_of($pg->db, 'CREATE TABLE remark (book int REFERENCES book); INSERT INTO remark VALUES (-1)'),
			'23503', 'a foreign key can be added');
		keeps_key_and_grant($version) if has_keys($version);
		resumes_move() if $version eq '1.9';
		is($pg->value(q{SELECT state FROM htable_indexes WHERE index_name = 'book_unbuilt'}), 'unbuilt',
			'an unbuilt index keeps its definition') if $version eq '1.9';
		$pg->run('REINDEX TABLE book');
		is($pg->value($by_year), '{0,2}', 'the index can be rebuilt');
		$pg->run(q{SELECT htable_mirror_end('book_here')},
			$version eq '1.6' ? q{SELECT htable_add_parent('loan')} : (),
			'INSERT INTO loan VALUES (2, 2)', q{SELECT htable_move_back('book')});
		is($pg->value('SELECT year FROM loan JOIN book ON book.id = book'), 7, 'the tables get a parent, or move back');
		$pg->run('DROP TABLE loan', 'SELECT htable_drop_table(server_name, table_name, true) FROM htable_indexes');
	};
}

# Runs each statement in one transaction on "task" and on its local twin.
sub change_tasks
{
	my ($db, @statements) = @_;
	$db->do($_ . '; ' . s/\btask\b/task_twin/gr) for @statements;
	return;
}

sub dump_into
{
	my ($name) = @_;
	$pg->shell("createdb -U postgres $name; pg_dump -U postgres -Fc -f dump app;"
		. " pg_restore -U postgres --exit-on-error -d $name dump") or die "no dump was restored:\n", $pg->printed;
	return $pg->session($name);
}

# Leaves three databases.  "app" has a table with an 8-byte serial key, mvcc, a partial index, a parent, a backup
# and an unsent COMMIT.  "staging" is a restored copy, and "dumped" a copy with that COMMIT in its log, which is not
# restored yet.  From 1.11 on, the index has a leading column, and a unique one has an expression.  From 2.0 on,
# a renewal has followed the restore, and the UPDATEs have left partial images.
sub leave_backups_of
{
	my ($version, $task) = @_;
	begin_with($version, 'htable_fdw');
	$pg->run(q{ALTER SERVER hbase OPTIONS (move_layout 'packed', mvcc 'on')},
		q{ALTER FOREIGN TABLE account OPTIONS (updatable 'false')});
	change_tasks($pg->db, 'CREATE TABLE task (id serial PRIMARY KEY, state text, rank int UNIQUE, body text)',
		q{ALTER TABLE task ALTER body SET STORAGE EXTERNAL; CREATE INDEX ON task (body) WHERE state = 'new'},
		q{INSERT INTO task SELECT g, CASE WHEN g % 2 = 0 THEN 'new' END, g, 'b' || g FROM generate_series(1, 5000) g});
	change_tasks($pg->db, 'CREATE UNIQUE INDEX ON task (abs(rank))') if is_from($version, '1.11');
	$pg->run(q{CALL htable_backup(ttl => '1 day')}) if is_from($version, '2.0');
	$pg->run("SELECT htable_move('task', 'hbase', '$task')", q{SELECT htable_add_parent('task')},
		'CALL htable_backup()');
	change_tasks($pg->db, q{UPDATE task SET state = 'new' WHERE id < 9}, 'DELETE FROM task WHERE id > 4990');
	dump_into('staging')->do("CALL htable_restore('${task}_staging')");
	change_tasks($pg->db, 'UPDATE task SET rank = -rank, body = NULL WHERE id = 2');
	$t->htool(join "\t", 'attribute', $task, HTableUnsent::TIMESTAMP_LIMIT, -10**9);
	change_tasks($pg->db, q{INSERT INTO task VALUES (0, 'new', 0, 'b4'); UPDATE task SET state = NULL WHERE id = 4});
	$pg->value('SELECT count(*) FROM htable_incomplete_commits') == 1 or die "$version has left no unsent COMMIT\n";
	dump_into('dumped');
	return;
}

sub uses_tasks
{
	my ($database, $found) = @_;
	my ($db, $report) = map { $pg->session($database) } 1 .. 2;
	my $search = q{SELECT id FROM task WHERE state = 'new' AND body = 'b4'};
	is(faults($db, 'task'), '', "$database has all rows and index entries");
	like(plan_of($db, $search), qr/task_body_idx/, '... its partial index is used');
	$report->do('BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT 1');
	change_tasks($db, "UPDATE task SET state = NULL WHERE id = $found", q{UPDATE task SET body = 'b4' WHERE id = 6},
		'INSERT INTO task (id) VALUES (8) ON CONFLICT (id) DO UPDATE SET rank = -8');
	is(outcome($report, $search) . ' ' . outcome($db, $search), "$found 6", '... an old snapshot keeps its rows');
	is(state_of($db, 'INSERT INTO task (id, rank) VALUES (-1, -8)'), '23505', '... and a unique value is taken');
	return;
}

# Opens a gap, and returns whether a renewal follows.
sub is_renewed
{
	my $db = $pg->session($_[0]);
	my $since = $db->selectrow_array('SELECT now()');
	said($db, 'DELETE FROM htable_backup.log WHERE false');
	return HTableNode::eventually(
		sub { $db->selectrow_array("SELECT count(*) FROM htable_backups WHERE finished_at > '$since'") });
}

for my $version (qw(1.10 1.11 2.0))
{
	subtest "the backups and copies of $version" => sub {
		my $task = $t->table('task_' . $version =~ tr/./_/r . "_$$");    # A restore warns of a used name.
		leave_backups_of($version, $task);
		install_current();
		$t->htool(join "\t", 'attribute', $task, HTableUnsent::TIMESTAMP_LIMIT, 10**9);
		ok(HTableNode::eventually(sub { $pg->value('SELECT count(*) FROM htable_incomplete_commits') == 0 }),
			'the unsent COMMIT is sent before the update');
		update_extension(qw(app staging dumped));
		is(state_of($pg->session('dumped'), 'DELETE FROM task'), '55000', 'a copy stays fenced');
		is(said($pg->session('dumped'), "CALL htable_restore('${task}_dumped')"), '', 'the backup is restored');
		is(state_of($pg->session('staging'), "SELECT htable_alter_family('hbase', '$task', 'add', 'e')"),
			'55000', 'a restored copy knows its original tables') if is_from($version, '1.11');
		is(state_of($pg->db, 'UPDATE task SET rank = -10 WHERE id = 12'), '23505', 'a unique expression holds')
			if is_from($version, '1.11');
		uses_tasks(@$_) for [ staging => 4 ], [ dumped => 0 ], [ app => 0 ];
		my $later = dump_into('later');
		is(said($later, "CALL htable_restore('${task}_later')") . faults($later, 'task'), '',
			'a log that both releases have written is restored');
		# The log is kept for the last two backups.
		my $obstacles = 'SELECT count(obstacle) FROM (TABLE htable_backups ORDER BY finished_at DESC LIMIT 2) AS kept';
		is(said($pg->db, 'CALL htable_backup()') . $pg->value($obstacles), '0', 'the next backup is taken');
		is(state_of($pg->db, 'ALTER TABLE task ALTER id TYPE bigint'), '', 'the key has room for a bigint');
		ok(is_renewed('staging'), 'a backup that names no role is renewed') if is_from($version, '2.0');
	};
}

subtest 'DROP EXTENSION sends an unsent COMMIT before the update' => sub {
	begin_with('1.6');
	$pg->run(q{ALTER FOREIGN TABLE account OPTIONS (exclusive 'true')});
	$t->htool(join "\t", 'attribute', $table, HTableUnsent::TIMESTAMP_LIMIT, -10**9);
	$pg->run(q{INSERT INTO account VALUES ('b', 1), ('c', 1)}, 'ALTER SYSTEM SET max_worker_processes = 0');
	install_current();
	$t->htool(join "\t", 'attribute', $table, HTableUnsent::TIMESTAMP_LIMIT, 10**9);
	is(state_of($pg->db, 'DROP EXTENSION htable_fdw CASCADE') . ($t->htool("count\t$table"))[0], 4,
		'HBase has all rows');
};

for my $version (qw(1.11 2.0))
{
	subtest "sessions of $version and of this release do not both change rows" => sub {
		begin_with($version);
		my $old = $pg->db;
		$old->do($lock);
		my $new = session_of($current);
		update_extension();
		like(state_of($new, $_) . $new->errstr, qr/^55000.*Restart PostgreSQL/s, "the new library refuses $_")
			for 'TABLE account', 'DELETE FROM account';
		is(state_of($old, $lock), '', 'the old session goes on');
		my $setting = $old->{pg_server_version} < 160000 ? 'force_parallel_mode' : 'debug_parallel_query';
		is(state_of($old, "SET LOCAL $setting = on; TABLE account"), '55000', '... but gets no new parallel worker');

		restart();
		$old = session_of($version);
		is(state_of(session_of($current), $row), '', 'the new library works beside an old session that is unused');
		is(state_of($old, 'UPDATE account SET n = n + 1'), '55000', '... which then cannot lock a row');
	};
}

for my $version (qw(1.7 1.11))
{
	begin_with($version);
	restart();
	$pg->run(q{SET htable_fdw.write_mode = through; INSERT INTO account VALUES ('b', 1)});
	my $new = session_of($current);
	update_extension();
	like(state_of($new, 'SELECT htable_backup_end()') . $new->errstr, qr/^55000.*Restart PostgreSQL/s,
		"a session of $version that locks no row keeps the new library out, too");
}

subtest 'a session of 1.11 that tracks no calls keeps the new library out once it locks a row' => sub {
	begin_with('1.11');
	restart();
	$pg->run("SET htable_fdw.track_calls = off; $lock");
	my $new = session_of($current);
	update_extension();
	like(state_of($new, $lock) . $new->errstr, qr/^55000.*Restart PostgreSQL/s, 'the new library refuses');
};

subtest 'sessions find the shared row locks without their files' => sub {
	restart();
	$pg->run($lock);
	unlink glob "$pg->{home}/data/pg_stat_tmp/htable*";
	is(beside($pg->db, $lock, $pg->session, $lock), '55P03', 'a new session waits');
};

subtest "row locks work after PostgreSQL's lock table has taken the spare memory" => sub {
	restart();
	is(state_of($pg->db, 'SELECT count(pg_advisory_xact_lock(i)) FROM generate_series(1, 1000000) i'),
		'53200', 'it overflows');
	is(beside($pg->session, $lock, $pg->session, $lock), '55P03', 'sessions share their locks');
};

$pg->finish;
$t->finish;
done_testing();
