# manual.pl - the SQL of the README and of every page of docs/ runs, and gives the output shown.
#
# A page's `sql` blocks run in one psql session, in an emptied database.  It has the extension and the
# server "hbase", and has declined backups as the demo does, unless the page creates the extension.  If a `text` block
# follows directly, it is the whole output.  Other blocks must raise neither an error nor a warning.
#
# manual/PAGE.sql creates the objects that the page assumes.  Its part after "-- before: TEXT" runs before the block
# with that text, and that after "-- at the end" last.  A result column named "holds" must have one true value.
#
# A fixture's "\i :demo" declares the tables that `./sandbox demo` leaves.
#
# Two more sessions follow several pages in a reader's order, and one repeats the query of the upgrade from 1.x.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use Cwd qw(abs_path);
use File::Find qw(find);
use File::Path qw(make_path);
use File::Temp;
use HTableBulk ();
use HTableFakeStorage;
use HTableNode qw(eventually);
use HTableTest qw(release_is_before);
use HTableUtils qw(text_of);
use Test::More;

plan skip_all => 'the statements do not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $root = abs_path("$FindBin::RealBin/../..");
my $fixtures = "$FindBin::RealBin/manual";
my $t = HTableTest->begin('manual', bare => 1);
my $pg = HTableNode->new('app', backups => 'undecided');
my $files = File::Temp->newdir;
my $storage = HTableFakeStorage->start($files);

# The blocks that do not run here: for each page, a text in the block and the reason.
my %NOT_RUN = (files => { 'cron.schedule' => 'the sandbox has no pg_cron' });
$NOT_RUN{clients}{'WRAPPER postgres_fdw'} = 'this PostgreSQL lacks postgres_fdw'
	unless $pg->value("SELECT count(*) FROM pg_available_extensions WHERE name = 'postgres_fdw'");

# The HBase tables that a page expects, with the family "d", and those that it creates.
my %EXPECTS = (README => [qw(device reading)], commits => ['counter'], encodings => ['sale_event'],
	history => ['event_log'], indexes => ['by_customer'], import => [qw(shop trip)], pushdown => ['sale'],
	tables => [qw(visitor post reading point trace click)], transactions => ['stock'], writes => ['person'],
	upgrade => [qw(person customer message tag visits)]);
my %CREATES = (install => ['book'], clients => ['product'], indexes => [qw(account member outbox)],
	'foreign-keys' => [qw(invoice item)],
	loading => ['reading'], migrations => ['payment'], queries => ['job'],
	moves => ['event_2026_12'], moving => [qw(orders purchase shipment shipment_2 iot_sample event_2025_12
		event_2026_12)],
	'wide-rows' => ['profile'], upgrade => ['bill'], 'upgrade-1x' => [qw(bill bill_shared)],
	transactions => [qw(account wallet)], functions => [qw(customer invoice receipt crm:contact)]);

# For each page, code that changes a block in $_ before it runs.
my %ADAPT = (
	clients => sub { s/'with_htable'/'app'/ },
	# The sandbox's HBase keeps its files locally.
	loading => sub { s{webhdfs://[^']*}{'file://' . HTableBulk::root()}e },
	# The publication's DDL warns that the moved partition is not published.
	moves => sub { s/^BEGIN;\K/ SET LOCAL client_min_messages = error;/ },
	# sql/fixtures/import_phoenix.cells has the catalog and the rows that Phoenix has written.
	phoenix => sub { s/FOREIGN SCHEMA \Kshop/regress/ },
	# This HBase has no Kerberos; t/secure/ logs in with these options.
	security => sub { s/,\s*(?:auth|keytab|principal) '[^']*'//g },
	snapshots => sub {
		s{///backup/hbase}{//$files/snapshot};
		s/, ttl => '[^']*'// if release_is_before('2.3');
	},
	# One code block of this page shows only column definitions, so wrap it in CREATE FOREIGN TABLE.
	tables => sub { s/\A( +\w+ +jsonb .*)/CREATE FOREIGN TABLE maps (\n$1) SERVER hbase;\n/s },
	# A second session runs the transfer, and spends from wallet 2.
	transactions => sub {
		$_ = "\\setenv PGHOST :HOST\n\\setenv PGPORT :PORT\n\\! psql -XqU postgres app -c '" . tr/\n/ /r . "'\n"
			if /^UPDATE wallet .*(?:CASE|id = 2)/m;
	},
);

# Replaces the addresses of the examples by those of this test's servers.
sub adapt
{
	(my $name, local $_) = @_;
	my $address = $storage->address;
	$ADAPT{$name}->() if $ADAPT{$name};
	# Other tests create and drop their tables while the regions of all are listed.
	s/WHERE t\.enabled\K/ AND t.table_name = 'people'/;
	s/pg_sleep\(10\)/pg_sleep(0)/;
	s/\bquorum '[^']*'/quorum :'quorum'/g;
	s/\bhost '[^']*'/host :'HOST', port :'PORT'/g;
	s{webhdfs://\K[^/']*}{$address}g;
	s{storage 's3://[^']*'\K}{, endpoint 'http://$address'}g;
	return $_;
}

sub write_file
{
	my ($path, @text) = @_;
	open my $file, '>', $path or die "$path: $!\n";
	print {$file} @text;
	return close($file) || die "$path: $!\n";
}

sub run_htool
{
	my @arguments = @_;
	return system('java', '-Xmx384m', split(' ', $ENV{JAVA_OPTS} // ''), '-cp', $ENV{HBASE_CLASSPATH},
		'HTool', @arguments) == 0
		|| die "HTool @arguments failed\n";
}

sub make_files
{
	my $landing = "$files/data/landing";
	make_path("$landing/day");
	write_file("$files/demo.sql", text_of("$root/examples/tour.sql")
		=~ /^(?:CREATE (?:FOREIGN )?TABLE|INSERT INTO(?= visit )|ANALYZE) (?:person|person_history|visit)\b.*?;\n/msg);
	write_file("$landing/new.jsonl", qq({"id": "p2", "nama": "Budi", "umur": 41}\n));
	run_htool('avro', "$fixtures/person.avsc", "$landing/new.jsonl", "$landing/day/new.avro");
	return system('sh', '-c', 'cp -R "$0/snapshot" "$1" && cp -R "$0/data" "$1/people" && chmod -R a+rX "$1"',
		"$root/examples", "$files") == 0
		|| die "the examples' files were not copied\n";
}

# Loads the table "people" by the script of `./sandbox demo`, and replaces the one that the demo has left.
sub load_people
{
	return system(qw(psql -Xq -U postgres -p 5432 -d app -o /dev/null), '-h', "$pg->{home}", '-v',
		"quorum=$ENV{HTABLE_QUORUM}", '-v', "storage=file://$files/people", '-f', "$root/examples/load-people.sql") == 0
		|| die "the table people was not loaded\n";
}

# The SQL tests may be using these tables, so they are loaded only if they are absent.
sub load_phoenix_tables
{
	prepare('');
	return if $pg->value(q{SELECT count(*) FROM htable_list_tables('hbase') WHERE table_name = 'REGRESS.ORDERS'});
	return system("$root/tools/sandbox/fixtures.sh", 'import_phoenix') == 0 || die "no Phoenix tables were loaded\n";
}

# Returns the file and line, the statements and the output shown of each block, also of indented ones.
sub blocks_of
{
	my ($page) = @_;
	my $text = text_of("$root/$page");
	my @blocks;
	while ($text =~ /^([ \t>]*)(```+|~~~+) *(\w*)[^\n]*\n(.*?)^\1\2(?=\n\n\1```text\n(.*?)^\1```|)/msg)
	{
		my ($indent, $language, $sql, $shown) = ($1, $3, $4, $5);
		my $place = "$page:" . (1 + substr($text, 0, $-[0]) =~ tr/\n//);
		s/^$indent//mg for grep { defined } $sql, $shown;
		if ($language =~ /sql/i) { push @blocks, { place => $place, sql => $sql, shown => $shown } }
		elsif ($sql =~ /\A\s*(?:ALTER|BEGIN|CREATE|DELETE|IMPORT|INSERT|MERGE|SELECT|SET|UPDATE|WITH)\b.*;/s)
		{
			fail("$place is marked as sql");
		}
	}
	return @blocks;
}

sub position_of
{
	my ($name, $text, @blocks) = @_;
	my @found = grep { index($blocks[$_]{sql}, $text) >= 0 } 0 .. $#blocks;
	return @found == 1 ? $found[0] : die "$name: " . @found . " blocks have \"$text\"\n";
}

# Returns the page's blocks that run, with the parts of manual/PAGE.sql inserted between them.
sub steps_of
{
	my ($name, @steps) = @_;
	$_->{sql} = adapt($name, $_->{sql}) for @steps;
	for my $part (-e "$fixtures/$name.sql"
		? split /^(?=-- before: |-- at the end)/m, text_of("$fixtures/$name.sql") : ())
	{
		my $position = $part =~ /\A-- before: (.*)/ ? position_of($name, "$1", @steps) : $part =~ /\A-- at the end/
			? @steps : 0;
		splice @steps, $position, 0, { place => "manual/$name.sql", sql => $part =~ s/\A-- before: .*//r };
	}
	for my $text (sort keys %{ $NOT_RUN{$name} // {} })
	{
		my $block = splice @steps, position_of($name, $text, @steps), 1;
		Test::More->builder->skip("$block->{place}: $NOT_RUN{$name}{$text}");
	}
	return @steps;
}

# Ends the backups that the last page has begun, and drops their snapshots.
sub end_backups
{
	return if !$pg->value(q{SELECT to_regclass('htable_backup.base')});
	my $snapshots = $pg->db->selectcol_arrayref(
		'SELECT DISTINCT snapshot FROM htable_backup.base WHERE snapshot IS NOT NULL');
	$pg->run('SELECT htable_backup_end()');
	return $t->htool(map { "drop-snapshot\t$_" } @$snapshots);
}

sub prepare
{
	my ($name, @steps) = @_;
	end_backups();
	$pg->run('DROP EXTENSION IF EXISTS htable_fdw CASCADE', 'DROP SCHEMA IF EXISTS htable_backup',
		'DROP SCHEMA public CASCADE', 'CREATE SCHEMA public',
		'GRANT USAGE ON SCHEMA public TO PUBLIC', 'ALTER DATABASE app RESET htable_fdw.examined_rows_limit');
	eventually(sub { !$pg->has_peer }) or die "the peer of a mirror stays\n";
	$t->htool((map { "drop\t$_" } @{ $CREATES{$name} // [] }), map { "create\t$_\td" } @{ $EXPECTS{$name} // [] });
	return if grep { $_->{sql} =~ /^ *CREATE EXTENSION .*htable_fdw/m } @steps;
	$pg->run('CREATE EXTENSION htable_fdw');
	$t->make_server($pg->db, 'hbase');
	return $pg->run('CREATE USER MAPPING FOR PUBLIC SERVER hbase', 'SELECT htable_backup_end()');
}

sub tidy { return $_[0] =~ s/ +$//mgr =~ s/\n+\z//r }

sub check_page
{
	my ($page) = @_;
	my $name = $page =~ s{.*/|\.md$}{}gr;
	my @steps = steps_of($name, blocks_of($page)) or return;
	return check_session($page, $name, @steps);
}

# Returns a page's blocks without its fixtures.
sub blocks_as_written { return map { +{ %$_, sql => adapt('', $_->{sql}) } } blocks_of($_[0]) }

# The same, for the table that the guide to an existing cluster imports.
sub as_read { return map { +{ %$_, sql => $_->{sql} =~ s/\bperson/people/gr } } blocks_as_written($_[0]) }

sub check_session
{
	my ($page, $name, @steps) = @_;
	prepare($name, @steps);
	# Append a semicolon to each code block, so that psql also runs a last statement that has none.
	write_file("$files/script", "\\cd '$fixtures'\n", map { "$_->{sql};\n\\echo END OF BLOCK\n" } @steps);
	open my $psql, '-|', 'sh', '-c', 'exec psql "$@" <"$0" 2>&1', "$files/script", qw(-Xq -U postgres -p 5432 -d app),
		'-h', "$pg->{home}", '-v', "quorum=$ENV{HTABLE_QUORUM}", '-v', "page=$name/", '-v', "demo=$files/demo.sql",
		'-v', "storage=file://$files"
		or die "psql: $!\n";
	my @outputs = split /^END OF BLOCK\n/m, do { local $/; readline $psql }, -1;
	ok(close($psql) && @outputs == @steps + 1, "the session of $page reaches its end");
	for my $step (@steps)
	{
		my $output = tidy(shift(@outputs) // '');
		# htable_check_table tells what an older release lacks.
		$output =~ s/^NOTICE: .* before HBase 2\..*\nDETAIL: .*\n//mg if release_is_before('2.4.4');
		$output =~ s/\Q$ENV{HTABLE_QUORUM}/zk1:2181/g;
		$output =~ s/\[\d+ ms\]/[7 ms]/g;
		# Unlike a reader, the test does not pause before it ends a mirror.
		$output =~ s/^.*WARNING: +mirror .* may end with waiting changes$//m;
		if (defined $step->{shown}) { is($output, tidy($step->{shown}), "$step->{place} gives the output shown") }
		else
		{
			unlike($output, qr/^(?:psql:\S* )?(?:ERROR:|WARNING:|error:|invalid command)|^ holds\n-+\n(?! t\n\(1 row)/m,
				"$step->{place} runs");
		}
	}
	return;
}

# After the steps from 1.x, their query lists only what the reader may leave as it is.  full/upgrade_page.pl takes
# those from the last release, with that release's library.
sub check_upgrade_steps
{
	my @steps = steps_of('upgrade-1x', blocks_of('docs/operate/upgrade-1x.md'));
	my ($query) = map { $_->{sql} =~ s/;\s*\z//r } grep { defined $_->{shown} } @steps;
	my $lists = sub {
		my ($expected) = @_;
		return { place => "the upgrade query for \"$expected\"",
			sql => "SELECT coalesce(string_agg(step || ' ' || object,"
			. " ', '), '') = '$expected' AS holds FROM ($query) AS listed" };
	};
	return check_session('the upgrade, with its query repeated', 'upgrade-1x', @steps,
		$lists->('5 server hbase, 5 table ledger, 6 table bill, 6 table ledger, 7 table visit, 10 table bill,'
			. ' 10 table ledger, 12 table arrived, 13 table person'),
		{ place => 'the remaining steps', sql => q{ALTER FOREIGN TABLE ledger OPTIONS (ADD write_mode 'transaction',
			ADD mvcc 'off'); ALTER SERVER hbase OPTIONS (ADD write_mode 'through', ADD past_reads 'warn');
			ALTER FOREIGN TABLE bill OPTIONS (ADD mvcc 'off'); DROP FOREIGN TABLE arrived} },
		$lists->('7 table visit, 10 table bill, 10 table ledger'));
}

my @pages = ('README.md');
find(sub { push @pages, $File::Find::name =~ s{^\Q$root/}{}r if /\.md$/ }, "$root/docs");

make_files();
load_people();
$t->htool("drop-snapshot\tmonday", "create\tmanual_rows\td;cf");
load_phoenix_tables();
check_session("a reader's order", 'README', steps_of('README', blocks_of('README.md')),
	as_read('docs/guide/existing.md'),
	{ place => 'a first write', sql => q{INSERT INTO people (id, nama) VALUES ('q1', 'Ana');
		BEGIN; DELETE FROM people WHERE id = 'q1'; ROLLBACK} },
	as_read('docs/guide/leaving.md'),
	{ place => 'both copies', sql => q{SELECT count(*) = 4001 AS holds FROM people_copy JOIN people_here USING (id);
		DROP OWNED BY analyst; DROP ROLE analyst} });
load_people();
$t->htool(map { "drop\t$_" } @{ $CREATES{moving} });
# The guide tells a reader who is connected to begin at the CALL.
check_session('the README, then the guide to moving', 'README', steps_of('README', blocks_of('README.md')),
	map { +{ %$_, sql => $_->{sql} =~ s/\A-- shared_preload.*?^(?=CALL)//msr } }
		steps_of('moving', blocks_of('docs/guide/moving.md')));
check_upgrade_steps();
check_page($_) for sort @pages;

end_backups();
$pg->finish;
my %tables = map { $_ => 1 } 'manual_rows', map { @$_ } values %EXPECTS, values %CREATES;
$t->htool("drop-snapshot\tmonday", map { "drop\t$_" } sort keys %tables);
$t->finish;
done_testing();
