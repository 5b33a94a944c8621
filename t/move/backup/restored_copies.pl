# restored_copies.pl - a restored copy changes neither the original's tables nor their replication, a recovered server
# can retire the tables that it has abandoned, and a restore warns of a name that HBase may have used before.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableBackup qw(faults said);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of text_of);
use Test::More;

my $t = HTableTest->begin('restored_copies');
my $app = HTableBackup->new($t);
my $pg = $app->{pg};
my $refused = qr/^55000 .*belongs? to the database of which this one is a copy/s;
my $item = $app->name('item');
my @tables = qw(item event shipment);

$pg->run(q{ALTER SERVER hbase OPTIONS (truncatable 'true')});
$app->move($_, 'id int PRIMARY KEY, n int', "INSERT INTO $_@ SELECT g, g FROM generate_series(1, 20) g",
	$_ eq 'item' ? 'CREATE INDEX ON item@ (n)' : ()) for @tables;
my $index = $pg->value('SELECT table_name FROM htable_indexes');
$app->backup;

# Returns the rows' faults, and the settings and regions of production's tables.
sub production
{
	my $names = join ',', $index, map { $app->name($_) } @tables;
	my $settings = $pg->db->selectcol_arrayref(q{SELECT (t, (SELECT count(*) FROM htable_regions('hbase', t)), d)::text}
		. " FROM unnest('{$names}'::text[]) t, htable_describe('hbase', t) d ORDER BY 1");
	return join "\n", faults($pg->db, @tables), @$settings;
}

sub restored
{
	my ($db) = @_;
	is($app->restore($db), '', 'a copy is restored');
	return ($db, $app->{namespaces}[-1]);
}

sub drop { return "SELECT htable_drop_table('" . ($_[1] // 'hbase') . "', '$_[0]', disable => true)" }

my $before = production();
my $declare = "CREATE FOREIGN TABLE original (k bytea OPTIONS (column ':key'), v bytea) SERVER hbase"
	. " OPTIONS (table_name '$item', family 'd', write_mode";

subtest 'a restored copy changes no original' => sub {
	my ($copy, $home) = restored($app->template);
	like(said($copy, $_), qr/$refused.*HINT: .*"\Q$home:$item\E"/s, "refused: $_")
		for "SELECT htable_alter_family('hbase', '$item', 'alter', 'd', '{\"TTL\": 1}')",
		"SELECT htable_alter_family('hbase', 'default:$item', 'add', 'e')",
		"SELECT htable_alter_family('hbase', '$index', 'add', 'e')", "SELECT htable_split('hbase', '$item', 'k')",
		"SELECT htable_set_endpoint('hbase', '$item', 'multirow', false)", "SELECT htable_flush('hbase', '$item')",
		"SELECT htable_compact('hbase', '$item')",
		"$declare 'transaction', exclusive 'true'); CREATE INDEX ON original (v)",
		map { ("$declare 'through'); $_", "$declare 'transaction'); $_") } 'TRUNCATE original', 'DELETE FROM original',
		q{INSERT INTO original VALUES ('k', 'v')}, q{UPDATE original SET v = 'v' WHERE k = '\x80000001'};
	like(said($copy, "CREATE TABLE new (id int PRIMARY KEY); SELECT htable_move('new', 'hbase', '$item')"),
		qr/(?!.*htable_drop_table)$refused/s, "a move's hint does not drop one");
	like(said($copy, drop($item)), $refused, 'it cannot drop an original while it declares the clone');
	$copy->do("$declare 'transaction')");
	is(outcome($copy, 'SELECT count(*) FROM original'), 20, 'it can read an original');
	$copy->do('DROP FOREIGN TABLE original, item');
	like(said($copy, drop($_)), $refused, "without its foreign table, it cannot drop $_") for $item, $index;
	is(said($copy, drop("$home:$item")), '', 'it can drop its clone');
	like(said($copy, drop($item)), $refused, '... and then still not the original');
	like(said($copy, qq{SELECT htable_create_table('hbase', '$item', '"d"')}), $refused, 'it cannot replace it');
	$t->make_server($copy, 'second');
	$copy->do('CREATE ROLE application; ALTER SERVER hbase OWNER TO application');
	like(said($copy, drop($item, 'second')), $refused, "another owner's foreign server makes no difference");
	$copy->do('ALTER SERVER hbase OWNER TO postgres');

	$pg->shell("createdb -U postgres dumped; pg_dump -U postgres $copy->{pg_db} | psql -Xq -U postgres dumped");
	like(said($pg->session('dumped'), drop($item)), $refused, 'a dump of the copy remembers the originals');
	$app->backup('', $copy);
	my $name = $copy->{pg_db};
	$copy->disconnect;
	$pg->session('postgres')->do("CREATE DATABASE grandchild TEMPLATE $name");
	my ($grandchild, $newest) = restored($pg->session('grandchild'));
	like(said($grandchild, "SELECT htable_flush('hbase', '$_')"), qr/$refused.*HINT: .*"$newest:/s,
		"so does a restored copy of the copy: $_") for map { $_ . $app->name('shipment') } '', "$home:";
	is(production(), $before, 'production keeps its rows and settings');
};

subtest 'a restored copy changes only its own namespace' => sub {
	my ($copy, $home) = restored($app->template);
	my $later = $app->name('later');
	$app->move('later', 'id int PRIMARY KEY');
	my $snapshot = $pg->value("SELECT snapshot FROM htable_backup.base WHERE table_name = '$later'");
	$copy->do('CREATE TABLE later (id int PRIMARY KEY); CREATE TABLE next (LIKE later INCLUDING ALL)');
	like(said($copy, $_), qr/(?!.*htable_drop_table)$refused.*only the namespace "$home"/s, "refused: $_")
		for drop($later), "SELECT htable_alter_family('hbase', '$later', 'add', 'e')",
		"SELECT htable_drop_snapshot('hbase', '$snapshot')", "SELECT htable_move('later', 'hbase', '$later')",
		"CALL htable_move_concurrently('next', 'hbase', '${later}2')",
		qq{SELECT htable_create_table('hbase', '${later}2', '"d"')},
		"CREATE FOREIGN TABLE x (id int) SERVER hbase OPTIONS (table_name '$later', key 'id', exclusive 'true')";
	$copy->do($_) for q{SELECT htable_move('later', 'hbase')}, q{CALL htable_move_concurrently('next', 'hbase')};
	is(join(' ', grep { !/$app->{prefix}.*:$app->{prefix}/ } $app->tables("$home:")), "$home:later $home:next",
		'its moves go there');
	is(said($copy, $_), '', "it can run: $_")
		for 'CREATE INDEX i ON later (id)', 'DROP INDEX i', 'DROP FOREIGN TABLE later', drop("$home:later"),
		'SELECT htable_drop_snapshot($$hbase$$, unnest(snapshots)) FROM htable_backups';

	$pg->run('DROP FOREIGN TABLE later');
	$pg->session('postgres')->do('CREATE DATABASE bare');
	my $bare = $pg->session('bare');
	$bare->do('CREATE EXTENSION htable_fdw');
	$t->make_server($bare, 'hbase');
	$app->backup(undef, $bare);
	$bare->disconnect;
	$pg->session('postgres')->do('CREATE DATABASE early TEMPLATE bare');
	my ($early, $early_home) = restored($pg->session('early'));
	like(said($early, drop($later)), $refused, 'so does a copy from before the first move');
	$early->do(q{CREATE TABLE first (id int PRIMARY KEY); SELECT htable_move('first', 'hbase')});
	is(join(' ', $app->tables("$early_home:")), "$early_home:first", '... which can rehearse that move');
	$early->do(qq{SELECT htable_create_table('hbase', '$early_home:x', '"d"'); CREATE FOREIGN TABLE x (id int)
		SERVER hbase OPTIONS (table_name '$early_home:x', key 'id', family 'd', exclusive 'true')});
	like(said($early, "ALTER FOREIGN TABLE x OPTIONS (SET table_name '$later')"), $refused,
		'an exclusive table cannot be pointed outside');
};

# Once the index's creator is dropped, the copy counts as its heir, as after a point-in-time restore.
subtest "a restored copy leaves an original's index alone" => sub {
	my ($original) = restored($app->template);
	$original->do('REINDEX INDEX item_n_idx');
	$app->backup('', $original);
	my $list = q{SELECT string_agg(format('%I %L', option_name, option_value), ', ') FROM};
	my ($entries, $of_table, $of_column) = map { $original->selectrow_array($_) }
		'SELECT table_name FROM htable_indexes',
		"$list pg_foreign_table, pg_options_to_table(ftoptions)"
		. q{ WHERE ftrelid = 'item'::regclass AND option_name NOT IN ('backup_identity', 'local_definition')},
		"$list pg_attribute, pg_options_to_table(attfdwoptions) WHERE attrelid = 'item'::regclass AND attname = 'n'";
	my $name = $original->{pg_db};
	$original->disconnect;
	$pg->session('postgres')->do("CREATE DATABASE heir TEMPLATE $name");
	my ($copy) = restored($pg->session('heir'));
	$pg->session('postgres')->do("DROP DATABASE $name WITH (FORCE)");
	$copy->do("CREATE SCHEMA old; CREATE FOREIGN TABLE old.item (id int NOT NULL, n int OPTIONS ($of_column))"
		. " SERVER hbase OPTIONS ($of_table)");
	for my $sql (q{BEGIN; SELECT htable_move_back('old.item'); ROLLBACK}, 'DROP INDEX old.item_n_idx')
	{
		unlike(messages_of($copy, "SET client_min_messages = notice; $sql"), qr/ERROR|htable_drop_table/,
			"no hint offers to drop it: $sql");
	}
	is(join(' ', $app->tables($entries)), $entries, 'its HBase table is still there');
};

my $names_table = qr/htable_(?:drop_table|alter_family|split|flush|compact|set_endpoint|create_table)\('hbase', '/;

# Returns the manual's SQL blocks and statements that call a function with the name of an HBase table.
sub recipes_with_hbase_names
{
	my $text = join '', map { text_of($_) } map { glob "'$FindBin::RealBin/../../../$_.md'" }
		qw(README docs/*/* docs/*);
	return grep {/$names_table/} $text =~ /^ *```sql\n(.*?)^ *```$/msg, $text =~ /`((?:DROP|SELECT) [^`\n]*)`/g;
}

subtest "the manual's recipes leave production alone" => sub {
	my @recipes = recipes_with_hbase_names();
	cmp_ok(scalar @recipes, '>=', 15, 'they are found');
	my ($copy) = restored($app->template);
	my $shipment = $app->name('shipment');
	for my $recipe (@recipes)
	{
		# Our table stands for the recipe's.  Like psql, this goes on after an error.
		my ($name) = $recipe =~ /$names_table\K([^']+)/;
		$copy->do('BEGIN');
		# The text before a drop that stands alone says that no foreign table may be left.
		$copy->do('DROP FOREIGN TABLE shipment') if $recipe =~ /\ASELECT htable_drop_table[^;]*;?\s*\z/;
		for (split /;\s/, $recipe =~ s/^--.*\n//mgr)
		{
			my $is_change = s/$names_table\K[^']+/$shipment/;
			next unless $is_change || s/(?:DROP FOREIGN TABLE |htable_move_back\(')\K$name\b[\w, ]*/shipment/;
			$copy->do('SAVEPOINT statement');
			my $said = said($copy, s/'cf'/'d'/r =~ s/, htable_split_keys.*/)/r);
			like($said, !$is_change ? qr/^(?!\w{5} ERROR)/ : $refused, s/\s+/ /gr);
			$copy->do('ROLLBACK TO statement') if $said =~ /ERROR/;
		}
		$copy->do('ROLLBACK');
	}
	is(production(), $before, 'production keeps its rows and settings');
};

subtest 'the option is checked, and stops no writes of other owners' => sub {
	my $db = $app->template;
	$app->restore($db);
	is(state_of($db, "ALTER SERVER hbase OPTIONS (SET original_tables '$_')"), '22023', "'$_' is refused")
		for '', '2; 1 a b', '1; a b', '1; 1 a', '1; 1 a b c';
	$db->do('ALTER SERVER hbase OPTIONS (DROP original_tables)');
	is(said($db, "SELECT htable_flush('hbase', '$item')"), '', 'without it, the originals can be changed');
	$db->do('CREATE ROLE other; GRANT USAGE ON FOREIGN DATA WRAPPER htable_fdw TO other; SET ROLE other;'
		. " CREATE SERVER own FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '$ENV{HTABLE_QUORUM}',"
		. " original_tables '1; 0 $item -'); RESET ROLE");
	is(said($db, "SELECT htable_flush('hbase', '$item')"), '', "an ordinary role's server stops nobody else");
};

subtest 'a table that is not restored stays the original\'s' => sub {
	my $late = $app->name('late');
	$app->use_up_renewals;
	$pg->run(qq{SELECT htable_create_table('hbase', '$late', '"d"')},
		"CREATE FOREIGN TABLE late (id int) SERVER hbase OPTIONS (table_name '$late', key 'id', family 'd',"
		. " exclusive 'true')");
	my $copy = $app->template;
	like($app->restore($copy, 'allow_gaps => true'), qr/"late" is not restored/, 'the restore omits it');
	like(said($copy, 'DROP FOREIGN TABLE late; ' . drop($late)), $refused, 'the copy cannot drop it');
	said($copy, 'SELECT htable_backup_take_over()');
	is(said($copy, 'DELETE FROM late'), '', 'it writes it once it has taken it over');
	$pg->run('DROP FOREIGN TABLE late');
	$app->backup;
};

subtest 'a restore warns of a name that may have been used' => sub {
	my $warns = qr/^WARNING: .*may have existed before.*never used.*wal_roll.*flush.*wal_roll[^\n]*$/s;
	my (undef, $home) = restored($app->template);
	$app->drop_tables("$home:");
	my $said = said($app->template, "CALL htable_restore('$home')");
	like($said, $warns, 'in a namespace that exists');
	is(scalar(() = $said =~ /WARNING/g), 1, '... once');
	$app->drop_tables("$home:");
	my ($hint) = said($pg->db, "SELECT htable_drop_namespace('hbase', '$home')") =~ /^55000 .*snapshots.*run: (.*)/s;
	ok($hint, "the namespace stays while the copies' snapshots do");
	$pg->run($hint, "SELECT htable_drop_namespace('hbase', '$home')");
	like(said($app->template, "CALL htable_restore('$home')"), $warns, 'in one that has been dropped');
};

subtest 'clones are not replicated' => sub {
	my $scope = q{SELECT attributes->>'REPLICATION_SCOPE' FROM htable_describe('hbase', '%s') WHERE part = 'family'};
	said($pg->db, qq{SELECT htable_alter_family('hbase', '$item', 'alter', 'd', '{"REPLICATION_SCOPE": 1}')});
	$app->backup;
	my $copy = $app->template;
	like($app->restore($copy), qr/^WARNING: .*:$item" is not replicated/, 'the restore says so');
	is(outcome($copy, sprintf $scope, "$app->{namespaces}[-1]:$item"), 0, 'the clone has no scope');
	is(outcome($copy, sprintf $scope, $item), 1, 'the original keeps its own');
	$copy = $app->template;
	$app->drop_tables($app->name($_)) for @tables;
	my $said = said($copy, 'CALL htable_restore()');
	is(outcome($copy, sprintf $scope, $item), 1, 'so does a clone under the old name');
	like($said, qr/may have existed before/, '... whose restore warns on the same cluster');
	is(said($copy, 'UPDATE item SET n = n'), '', '... and which is no original');
	$pg->session('postgres')->do('DROP DATABASE app WITH (FORCE)');
	$app->backup('', $copy);
	my $name = $copy->{pg_db};
	$copy->disconnect;
	$pg->session('postgres')->do("ALTER DATABASE $name RENAME TO app");
	$pg->db->disconnect;
};

subtest 'a recovered server drops the abandoned originals' => sub {
	my $db = $app->template;
	$app->restore($db);
	my @originals = map { $app->tables($app->name($_)) } @tables;
	is(scalar @originals, 4, 'they are three tables and an index');
	$db->do('ALTER SERVER hbase OPTIONS (DROP original_tables)');
	is(said($db, drop($_)), '', "without the option, it drops $_") for reverse @originals;
	is(faults($db, @tables) . join('', map { $app->tables($app->name($_)) } @tables), '', 'it keeps its own');
	$db->do("SELECT htable_move_back('item'); SELECT htable_move('item', 'hbase', '$item')");
	is(said($db, $_), '', "a new table of that name is its own: $_")
		for 'UPDATE item SET n = n', 'TRUNCATE item', "SELECT htable_flush('hbase', '$item')";
};

$app->finish;
done_testing();
