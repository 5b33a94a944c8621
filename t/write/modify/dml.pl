# dml.pl - the same random statements on foreign tables and on local ones.
#
# INSERT, UPDATE and DELETE with NULLs, empty strings, several rows, FROM and USING
# whose rows meet one target twice, RETURNING, row triggers, CHECK and generated
# columns: after each statement both tables hold the same rows, and the counts, the
# rows returned, what triggers saw, and SQLSTATEs are the same.  Statements that
# fail do so on one row, since rows that were sent stay.
#
# Then counters: sessions that add to the same numbers, by Increment and by compare
# and retry, lose nothing.  And rounds of SET c = NULL and SET c = 'x', and of DELETE
# and INSERT, which on HBase is a delete marker and a cell in one millisecond, also
# over cells that are stamped in the future.
#
# Settings, in the environment:
#	HTABLE_TEST_SEED			decides which statements
#	HTABLE_TEST_STATEMENTS		how many, on four tables
#	HTABLE_TEST_MODELS			on which tables: a pattern of names
#	HTABLE_TEST_MODES			through, transaction, or both
#	HTABLE_TEST_FETCH_BYTES		size of the answers; with 4kB few rows are in one
#	HTABLE_TEST_MOVES			after each so many statements a region of the table moves or splits
#	HTABLE_TEST_COUNTS, HTABLE_TEST_ROUNDS	additions of each session, and rounds
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableDeclarations qw(create_foreign create_twin store_randomly);
use HTableSwitches qw(set_switches shuffle_switches);
use HTableTest qw(put how_many);
use HTableValues qw(rnd pick chance);
use POSIX ();
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 6;
my $statements = how_many('HTABLE_TEST_STATEMENTS', 50, 500);
my $fetch_bytes = $ENV{HTABLE_TEST_FETCH_BYTES} // '16kB';
my $moves = $ENV{HTABLE_TEST_MOVES} // 100;
my $counts = how_many('HTABLE_TEST_COUNTS', 50, 150);
my $rounds = how_many('HTABLE_TEST_ROUNDS', 100, 300);

diag("dml: seed $seed, $statements statements, answers of $fetch_bytes");
srand $seed;

my $t = HTableTest->begin('dml');
my $db = $t->connect;
$db->do("SET timezone = 'UTC'");
$db->do("SET client_min_messages = error");
$db->do("ALTER SERVER hbase OPTIONS (ADD fetch_bytes '$fetch_bytes')");

# ---- values, as SQL writes them ----

my %pool = (
	text => [ "''", "'a'", "'x y'", "'\xC3\xA9'", "'NULL'", "E'\\t'", "'007'", "'0'", "repeat('long ', 400)" ],
	int4 => [ 0, 1, -1, 7, 42, -300, 2000000 ],
	int2 => [ 0, 1, -1, 300 ],
	int8 => [ 0, 1, -1, 9000000000, -9000000000, 255 ],
	float8 => [ 0, '1.5', '-2.25', "'1e300'", "'NaN'", "'-Infinity'" ],
	float4 => [ 0, '1.5', '-2.25' ],
	numeric => [ 0, '7.0', 7, '-12345.678', '1e30', "'NaN'" ],
	bool => [ 'true', 'false' ],
	timestamptz => [ "'2001-02-03 04:05:06.789+00'", "'1969-12-31 23:59:59+00'", "'2026-01-01+00'" ],
	date => [ "'2001-02-03'", "'1960-02-29'" ],
	uuid => [ "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'", "'00000000-0000-0000-0000-000000000000'" ],
	bytea => [ "'\\x'", "'\\x00ff'", "'abc'" ],
	jsonb => [ q('{"a": 1}'), q('[]'), q('"s"') ],
	map => [ q('{"p": "1"}'), q('{"q": "", "r": "x"}'), qq('{"p": "2", "\xC3\xA9": "y"}') ],
);
# What an assignment may make of the row, by type; c is the column.
my %change = (
	text => [ "c || 'z'", "left(c, 3)", "coalesce(c, 'was null')" ],
	int4 => [ 'c % 1000 + 1', '-c', 'coalesce(c, 5)' ],
	int2 => [ 'c % 100' ],
	int8 => [ 'c + 3', 'c - 1', 'c / 2' ],
	float8 => [ 'c / 2' ], float4 => [ 'c / 2' ],
	numeric => [ 'c / 2 + 1' ],
	bool => [ 'NOT c' ],
	timestamptz => [ "c + interval '1 day'" ],
	date => [ 'c + 1' ],
	bytea => [ "c || '\\x01'" ],
	jsonb => [ 'to_jsonb(c)' ],
	map => [ q(c || '{"z": "9"}'), q(nullif(c - 'p', '{}')) ],
);

sub literal
{
	my ($column, $nulls) = @_;
	return 'NULL' if !$column->{needed} and chance($nulls // 0.2);
	# a BigDecimal is always a number; in Phoenix no bytes are NULL, and halves of 1e30 have too many digits
	my $value = pick(grep { ($_ ne "'NaN'" || $column->{encoding} eq 'text' || $column->{type} ne 'numeric')
			&& ($column->{encoding} ne 'phoenix' || !/^'(1e30|\\x)?'$/ || $column->{type} =~ /^float/) } @{ $pool{ $column->{type} } });
	my $type = $column->{type} eq 'map' ? 'jsonb' : $column->{type};
	return "$value\::$type" if $value !~ /^-/;
	return "($value)::$type";
}

# ---- tables ----

sub create
{
	my ($name, $declaration, %d) = @_;
	my $hbase = $t->table($name);
	$t->htool("create\t$hbase\t" . ($d{families} // 'cf,VERSIONS=3;attr') . "\t5\tg\tp\t\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x20", @{ $d{script} // [] });
	$db->do($_) for create_foreign($declaration, "f_$name", $hbase), create_twin($declaration, "l_$name");
	return { name => $name, hbase => $hbase, %d };
}

# Creates a table whose encodings are given, since its values or statements need them.
sub declare
{
	my ($name, %d) = @_;
	my $key = { name => 'k', type => $d{key}{type}, collate => $d{key}{type} eq 'text', not_null => 1,
		options => { column => ':key', encoding => $d{key}{encoding} } };
	my @columns = map {
		{ %$_, type => $_->{type} . ($_->{modifier} // ''), not_null => $_->{needed},
			options => $_->{type} eq 'map' ? { column => 'attr:' } : { encoding => $_->{encoding},
				$_->{family} ? (column => "$_->{family}:$_->{name}") : (),
				$_->{element} ? (column => 'cf:1', element => $_->{element}) : () } }
	} @{ $d{columns} };
	return create($name, { shape => 'row', key => [$key], columns => [ $key, @columns ], constraints => $d{constraints},
		options => { family => 'cf', $d{marker} ? (row_marker => $d{marker}) : () }, has_equal_keys => $d{duplicates} }, %d);
}

my @text_types = qw(text int4 int8 float8 numeric bool timestamptz date uuid bytea jsonb);
my @binary_types = qw(text int2 int4 int8 float4 float8 numeric bool timestamptz uuid bytea);

sub columns
{
	my ($encoding, @types) = @_;
	my $i = 0;
	return map { { name => 'c' . ++$i, type => $_, encoding => $encoding } } @types;
}

my @text_keys = map { "'$_'" } 'a', 'b', 'f', 'g', 'h', 'k-1', 'k-2', 'p', 'q', "\xC3\xA9", ' ', 'z';
my $text = declare('text', key => { type => 'text', encoding => 'text' }, keys => \@text_keys,
	marker => 'cf:_', columns => [ columns('text', @text_types), { name => 'm', type => 'map', encoding => 'text' } ]);
my $binary = declare('binary', key => { type => 'int8', encoding => 'binary' }, keys => [ -5 .. 8, 1000 ],
	columns => [ columns('binary', @binary_types), { name => 'n', type => 'int8', encoding => 'binary', needed => 1 } ]);
my $phoenix = declare('phoenix', key => { type => 'text', encoding => 'phoenix' }, keys => \@text_keys,
	marker => 'cf:\x00\x00\x00\x00',
	# Phoenix keeps no scale
	columns => [ map { $_->{type} eq 'numeric' ? { %$_, modifier => '(30,8)' } : $_ }
		columns('phoenix', qw(text int2 int4 int8 float4 float8 numeric bool timestamptz date bytea)) ]);
# all columns are one cell; unknown ones are between them
my $one_cell = declare('one_cell', key => { type => 'text', encoding => 'phoenix' }, keys => \@text_keys,
	marker => 'cf:\x00\x00\x00\x00',
	columns => [ map { { %$_, element => 2 * substr $_->{name}, 1 } } columns('phoenix', qw(text int4 int8 bool date)) ]);

# Creates a table with a random key encoding and random families.  Its cells keep all values of %pool.
sub declare_randomly
{
	my ($name, %wanted) = @_;
	my @columns = map { { %$_, ways => [qw(text postgres)] } } columns('text', qw(text text int4 text jsonb numeric text));
	my $key = { name => 'k', type => 'text', is_key => 1, collate => 1, not_null => 1 };
	my $declaration = store_randomly([ $key, @columns ], %wanted);
	$declaration->{options}{row_marker} = "$columns[0]{family}:_";
	return create($name, $declaration, keys => \@text_keys, columns => \@columns, families => 'a,VERSIONS=3;b;c');
}

my $salted = declare_randomly('salted', is_salted => 1);
my $families = declare_randomly('families', families => [qw(a b c)]);
# cells of a row in three families, of which one keeps long cells in files of their own
my @spread = columns('text', qw(text text int4 text jsonb numeric text));
$_->{family} = (qw(cf b c))[ substr($_->{name}, 1) % 3 ] for @spread;
my $mob = declare('mob', key => { type => 'text', encoding => 'text' }, keys => \@text_keys,
	families => 'cf,VERSIONS=3;b,VERSIONS=3,IS_MOB=true,MOB_THRESHOLD=4;c', columns => [ @spread,
		{ name => 'n', type => 'int4', encoding => 'binary', needed => 1 } ]);
# one number, several keys: each is a row of its own
my $loose = declare('loose', key => { type => 'int4', encoding => 'text' }, keys => [ 1 .. 9 ], duplicates => 1,
	marker => 'cf:_', columns => [ columns('text', 'text', 'int4', 'bool') ],
	script => [ map { put('tap_dml_loose', $_->[0], 'cf', 'c2', $_->[1], 1000) }
		[ '7', '1' ], [ '007', '002' ], [ '+7', '3' ], [ '08', '4' ] ]);
$db->do("INSERT INTO l_loose (k, c2) VALUES (7, 1), (7, 2), (7, 3), (8, 4)");
my $watched = declare('watched', key => { type => 'text', encoding => 'text' }, keys => \@text_keys,
	marker => 'cf:_', constraints => [ 'CHECK (c2 < 5000000)', 'CHECK (c2 IS NULL OR c2 + c3 < 9000000)' ],
	columns => [ columns('text', 'text', 'int4', 'int4', 'bool'),
		{ name => 'g', type => 'int4', encoding => 'binary', generated => 'c2 % 1000 * 2' } ]);
$db->do('CREATE TABLE seen (place serial, who text, what text, before text, after text)');
$db->do(<<'SQL');
CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_WHEN = 'BEFORE' AND TG_OP <> 'DELETE' THEN
    IF NEW.c1 = 'a' THEN NEW.c1 := 'by trigger'; NEW.c4 := NULL; END IF;
    IF NEW.c2 = 42 THEN RETURN NULL; END IF;
    RETURN NEW;
  END IF;
  INSERT INTO seen (who, what, before, after)
    VALUES (left(TG_TABLE_NAME, 2), TG_WHEN || TG_OP,
            CASE WHEN TG_OP <> 'INSERT' THEN OLD::text END, CASE WHEN TG_OP <> 'DELETE' THEN NEW::text END);
  IF TG_OP = 'DELETE' THEN RETURN OLD; END IF;
  RETURN NEW;
END $$
SQL
for my $table (qw(f_watched l_watched))
{
	$db->do("CREATE TRIGGER before_row BEFORE INSERT OR UPDATE OR DELETE ON $table FOR EACH ROW EXECUTE FUNCTION watch()");
	$db->do("CREATE TRIGGER after_row AFTER INSERT OR UPDATE OR DELETE ON $table FOR EACH ROW EXECUTE FUNCTION watch()");
}

# ---- statements; TABLE stands for the table ----

sub is_assignable { return grep { !$_->{generated} } @{ $_[0]{columns} } }

sub condition
{
	my ($model) = @_;
	my @columns = @{ $model->{columns} };
	my $kind = rnd(8);
	my $key = pick(@{ $model->{keys} });
	return 'true' if $kind == 0;
	return "TABLE.k = $key" if $kind <= 2;
	return "TABLE.k IN ($key, " . pick(@{ $model->{keys} }) . ')' if $kind == 3;
	return "TABLE.k >= $key" if $kind == 4;
	return "TABLE.k = $key AND TABLE.m->>'p' = '1'" if $model == $text && chance(0.3);
	my $column = pick(grep { $_->{type} !~ /json|map/ } @columns);
	return "TABLE.$column->{name} IS " . pick('NULL', 'NOT NULL') if $kind == 5;
	return "TABLE.$column->{name} " . pick('=', '<', '>=', '<>') . ' ' . literal($column, 0);
}

sub assignments
{
	my ($model, $from) = @_;
	my @left = is_assignable($model);
	my @set;
	for (0 .. rnd(3))
	{
		my ($column) = splice @left, rnd(scalar @left), 1;
		my $changes = $change{ $column->{type} };
		my $expression = literal($column);
		if ($changes and !$column->{needed} and chance(0.4))
		{
			($expression = pick(@$changes)) =~ s/\bc\b/TABLE.$column->{name}/g;
		}
		push @set, "$column->{name} = $expression";
		last unless @left;
	}
	push @set, 'k = TABLE.k' if chance(0.05);
	return join ', ', @set;
}

sub returning { return chance(0.5) ? '' : ' RETURNING ' . pick('*', 'TABLE.k', 'TABLE.k, TABLE.c1, TABLE.c2') }

# Of several source rows for one target the first one counts, whichever it is: they say the same.
sub sources
{
	my ($model) = @_;
	my @keys = map { pick(@{ $model->{keys} }) } 0 .. 1 + rnd(5);
	push @keys, $keys[0];
	# BEFORE triggers of a foreign table are called before it is known that a row comes again
	@keys = keys %{ { map { $_ => 1 } @keys } } if $model == $watched;
	return '(VALUES ' . join(', ', map { "($_)" } sort @keys) . ') AS v (i)';
}

# This is true while INSERT with RETURNING sends each row to HBase before it takes the next.
my $is_unbuffered;

sub insert
{
	my ($model) = @_;
	my @columns = grep { $_->{needed} || chance(0.7) } is_assignable($model);
	my %used;
	my @keys = grep { !$model->{duplicates} && chance(0.1) || !$used{$_}++ } map { pick(@{ $model->{keys} }) } 0 .. rnd(4);
	if ($model->{duplicates})
	{
		my %there = map { $_->[0] => 1 } @{ $db->selectall_arrayref("SELECT k FROM l_$model->{name}") };
		@keys = grep { !$there{$_} } @keys or return 'SELECT 1';
	}
	# rows that triggers watch are sent one by one, so only one may fail
	splice @keys, 1 if $model == $watched and chance(0.6);
	my $skips = !$model->{duplicates} && (@keys > 1 && $model == $watched || chance(0.5));
	my @rows = map { my $key = $_; '(' . join(', ', $key, map { literal($_) } @columns) . ')' } @keys;
	my $returning = returning();
	$skips ||= $is_unbuffered && $returning && @keys > 1 && !$model->{duplicates};
	return 'INSERT INTO TABLE (' . join(', ', 'k', map { $_->{name} } @columns) . ') VALUES ' . join(', ', @rows)
		. ($skips ? ' ON CONFLICT DO NOTHING' : '') . $returning;
}

# A value for one column of rows whose keys are fixed, which are not read before.
sub overwrite
{
	my ($model) = @_;
	my $column = pick(is_assignable($model));
	my @keys = map { pick(@{ $model->{keys} }) } 0 .. pick(0, 0, 2);
	my ($other) = grep { $_->{type} =~ /^(text|int\d)$/ } pick(@{ $model->{columns} });
	return "UPDATE TABLE SET $column->{name} = " . literal($column) . ' WHERE k IN (' . join(', ', @keys) . ')'
		. ($other ? " AND $other->{name} = " . literal($other, 0) : '')
		. pick('', " RETURNING k, $column->{name}");
}

sub statement
{
	my ($model) = @_;
	return overwrite($model) if chance(0.15);
	my $kind = rnd(20);
	my $key = pick(@{ $model->{keys} });
	return insert($model) if $kind < 7;
	return 'UPDATE TABLE SET ' . assignments($model) . ' WHERE ' . condition($model) . returning() if $kind < 12;
	return 'UPDATE TABLE SET ' . assignments($model) . ' FROM ' . sources($model) . ' WHERE TABLE.k = v.i' . returning()
		if $kind < 14;
	return 'DELETE FROM TABLE WHERE ' . condition($model) . returning() if $kind == 14 and chance(0.5);
	return "DELETE FROM TABLE WHERE TABLE.k = $key" . returning() if $kind < 16;
	return 'DELETE FROM TABLE USING ' . sources($model) . ' WHERE TABLE.k = v.i AND ' . condition($model) . returning()
		if $kind == 16;
	if ($model == $binary)
	{
		my $column = pick('c4', 'n');
		return "UPDATE TABLE SET $column = $column " . pick('+', '-') . ' ' . pick(1, 2, 1000000, 9223372036854775807, '(-3)')
			. " WHERE k = $key" . pick('', " RETURNING k, $column", ' RETURNING *');
	}
	if ($model == $watched)
	{
		return "UPDATE TABLE SET c2 = " . pick(4999999, 5000000, 42, 3) . ", c3 = " . pick(0, 5000000, 'NULL', 1)
			. " WHERE k = $key" . returning();
	}
	return "UPDATE TABLE SET " . assignments($model) . " WHERE k IN (SELECT k FROM TABLE AS other WHERE k > $key)" . returning();
}

# Chance may bring no statement that a constraint refuses: these follow the random ones.
$watched->{last} = [ "DELETE FROM TABLE WHERE k = 'a'", map({ "INSERT INTO TABLE (k, c2) VALUES ('a', $_)" } 5000000, 1, 2),
	map { "UPDATE TABLE SET $_ WHERE k = 'a'" } 'c2 = 5000000', 'c2 = 4999999, c3 = 5000000' ];

# What becomes of a statement: its count and rows, or its SQLSTATE.
sub run
{
	my ($sql, $table) = @_;
	$sql =~ s/\bTABLE\b/$table/g;
	my $result = eval {
		my $handle = $db->prepare($sql);
		my $count = $handle->execute;
		my $rows = $handle->{NUM_OF_FIELDS} ? $handle->fetchall_arrayref : [];
		join "\n", 'count ' . $count, sort map { join '|', map { $_ // '-' } @$_ } @$rows;
	};
	return defined $result ? $result : 'error ' . $db->state;
}

# A region of the table moves, or first splits; its cells go to files, where filters see them otherwise.
sub disturb
{
	my ($model, $turn) = @_;
	my @change = $turn == 1 && !$model->{split}++ ? "split\t$model->{hbase}\tc" : "move\t$model->{hbase}\t" . pick('a', 'd', 'h', 'q');
	$t->htool_wait;
	$t->htool_send("flush\t$model->{hbase}", @change);
}

# With write_mode 'transaction' statements, savepoints and cursors are one after the
# other in transactions, some of which are rolled back.

my (@savepoints, @cursors);

sub run_inside
{
	my ($sql, $table) = @_;
	$db->do('SAVEPOINT statement');
	my $result = run($sql, $table);
	$db->do('ROLLBACK TO statement') if $result =~ /^error/;
	$db->do('RELEASE statement');
	return $result;
}

sub end_transaction
{
	my ($how) = @_;
	$db->do($_) for $how, 'BEGIN';
	@savepoints = @cursors = ();
}

# What may come between two statements of a transaction.
sub step
{
	my ($name) = @_;
	my $kind = rnd(40);
	end_transaction(pick('COMMIT', 'COMMIT', 'ROLLBACK')) if $kind < 3;
	if ($kind >= 3 && $kind < 7)
	{
		push @savepoints, { name => 's' . @savepoints, cursors => scalar @cursors };
		$db->do("SAVEPOINT $savepoints[-1]{name}");
	}
	if ($kind >= 7 && $kind < 10 && @savepoints)
	{
		my $savepoint = $savepoints[ rnd(scalar @savepoints) ];
		pop @savepoints while $savepoints[-1] != $savepoint;
		$#cursors = $savepoint->{cursors} - 1 if @cursors > $savepoint->{cursors};
		$db->do("ROLLBACK TO $savepoint->{name}");
	}
	$db->do('RELEASE ' . (pop @savepoints)->{name}) if $kind == 10 && @savepoints && !@cursors;
	if ($kind == 11 && @cursors < 5)
	{
		my $cursor = 'c' . @cursors;
		$db->do("DECLARE ${cursor}_$_ CURSOR FOR SELECT * FROM ${_}_$name ORDER BY k") for qw(f l);
		push @cursors, $cursor;
	}
}

# Do the cursors show what was there when they were opened?
sub read_cursors
{
	my $bad = 0;
	for my $cursor (@cursors)
	{
		my ($foreign, $local) = map { join "\n", sort map { join '|', map { $_ // '-' } @$_ } @{ $db->selectall_arrayref("FETCH ALL ${cursor}_$_") } } qw(f l);
		$bad++ if $foreign ne $local;
		diag("cursor $cursor\nlocal: $local\nforeign: $foreign") if $foreign ne $local;
	}
	return $bad;
}

my $wanted = $ENV{HTABLE_TEST_MODELS} // '.';
my (%failing, %failing_by_chance);
my $changed = 0;

sub compare
{
	my ($model, $mode) = @_;
	my $name = $model->{name};
	my $inside = $mode eq 'transaction';
	my $bad = 0;
	$db->do("SET htable_fdw.write_mode = '$mode'");
	# with little memory most changes are on disk
	$db->do('SET htable_fdw.pending_memory = ' . pick("'64MB'", "'16kB'")) if $inside;
	end_transaction('ROLLBACK') if $inside;
	my @given = ((undef) x ($statements / 4), @{ $model->{last} // [] });
	for my $number (1 .. @given)
	{
		disturb($model, $number / $moves) if $moves && $number % $moves == 0;
		if ($inside)
		{
			if (rnd(40) == 0)
			{
				$bad += read_cursors();
				end_transaction('COMMIT');
			}
			step($name);
		}
		my $switches = shuffle_switches($db);
		$is_unbuffered = !$inside && $switches =~ /insert_buffer = off/;
		my $is_random = !defined $given[ $number - 1 ];
		my $sql = $is_random ? statement($model) : $given[ $number - 1 ];
		my ($local, $foreign) = map { $inside ? run_inside($sql, $_) : run($sql, $_) } "l_$name", "f_$name";
		$foreign =~ s/\bf_$name\b/l_$name/g;
		my $differing = $db->selectrow_array("WITH f AS MATERIALIZED (TABLE f_$name)"
			. " SELECT count(*) FROM ((TABLE f EXCEPT ALL TABLE l_$name) UNION ALL (TABLE l_$name EXCEPT ALL TABLE f)) AS d");
		$failing{$1}++ if $local =~ /^error (\w+)/;
		$failing_by_chance{$1}++ if $is_random && $local =~ /^error (\w+)/;
		$changed++ if $is_random && $local =~ /^count [1-9]/;
		next if $local eq $foreign and $differing == 0;
		if ($bad++ < 5)
		{
			fail("$name, $mode, statement $number");
			diag("$switches\n$sql\nlocal: $local\nforeign: $foreign\nrows that differ: $differing");
		}
		# both begin again from the same rows
		end_transaction('ROLLBACK') if $inside;
		$db->do("DELETE FROM f_$name");
		$db->do("DELETE FROM l_$name");
		last if $model->{duplicates};
	}
	$db->do('COMMIT') if $inside;
	set_switches($db, 'on');
	is($bad, 0, "$name, $mode: foreign and local table are the same after each of " . @given . ' statements');
}

for my $model (grep { $_->{name} =~ /$wanted/ } $text, $binary, $phoenix, $one_cell, $salted, $families, $mob, $loose, $watched)
{
	compare($model, $_) for split ' ', $ENV{HTABLE_TEST_MODES} // 'through transaction';
}
my $seen = "SELECT what, before, after, count(*) FROM seen WHERE who = \$1 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3";
is_deeply($db->selectall_arrayref($seen, undef, 'f_'), $db->selectall_arrayref($seen, undef, 'l_'),
	'row triggers have seen the same rows');
cmp_ok($changed, '>', $statements / 4, 'many statements changed rows');
ok($failing{$_}, "some statements failed with $_") for $watched->{name} =~ /$wanted/ ? qw(23505 23514) : ();
ok($failing_by_chance{23505}, 'some random statements failed with 23505') if $statements >= 400 && $wanted eq '.';

# ---- sessions that add to the same numbers ----

sub count_in_sessions
{
	my ($name, $setting, $update) = @_;
	my @pids;
	for my $number (1 .. 4)
	{
		my $pid = fork // die "fork: $!";
		if ($pid == 0)
		{
			my $session = $t->connect;
			$session->do($setting);
			for (1 .. $counts)
			{
				my $tries = 0;
				until (eval { $session->do($update) == 1 })
				{
					POSIX::_exit(1) if $session->state ne '40001' or ++$tries > 1000;
				}
			}
			POSIX::_exit(0);
		}
		push @pids, $pid;
	}
	my $failed = 0;
	for (@pids) { waitpid $_, 0; $failed++ if $? }
	is($failed, 0, "$name: every session did its work");
}

my $counters = $t->table('counters');
$t->htool("create\t$counters\tcf,VERSIONS=1");
$db->do("CREATE FOREIGN TABLE counters (k text OPTIONS (column ':key') COLLATE \"C\", n int8 OPTIONS (encoding 'binary')) SERVER hbase OPTIONS (table_name '$counters', family 'cf')");
my %ways = (
	Increment => 'SET htable_fdw.write_mode = through; SET htable_fdw.enable_increment = on',
	'compare and retry' => 'SET htable_fdw.write_mode = through; SET htable_fdw.enable_increment = off',
	'row locks' => 'SET htable_fdw.write_mode = transaction');
for my $way (sort keys %ways)
{
	$db->do("INSERT INTO counters VALUES ('$way', 0)");
	count_in_sessions($way, $ways{$way}, "UPDATE counters SET n = n + 1 WHERE k = '$way'");
}
is_deeply($db->selectall_arrayref('SELECT k, n FROM counters ORDER BY k'),
	[ map { [ $_, 4 * $counts ] } sort keys %ways ], 'four sessions that add lose nothing');

# ---- a value that goes and comes in one millisecond ----

my $flips = $t->table('flips');
$t->htool("create\t$flips\tcf,VERSIONS=3", put($flips, 'future', 'cf', 'c', 'old', 4102444800000),
	put($flips, 'future', 'cf', 'other', '1', 1000), put($flips, 'now', 'cf', 'c', 'old', 1000), put($flips, 'now', 'cf', 'other', '1', 1000));
$db->do("CREATE FOREIGN TABLE flips (k text OPTIONS (column ':key') COLLATE \"C\", c text, other int) SERVER hbase OPTIONS (table_name '$flips', family 'cf')");
for my $key ('now', 'future')
{
	my $gone = $db->prepare("UPDATE flips SET c = NULL WHERE k = '$key'");
	my $come = $db->prepare("UPDATE flips SET c = 'x' WHERE k = '$key'");
	my $again = $db->prepare("UPDATE flips SET c = c || 'y' WHERE k = '$key'");
	my $read = $db->prepare("SELECT c FROM flips WHERE k = '$key'");
	my $missing = 0;
	for (1 .. $rounds)
	{
		$gone->execute;
		$read->execute;
		$missing++ if defined $read->fetchall_arrayref->[0][0];
		$come->execute;
		$again->execute;
		$read->execute;
		my $value = $read->fetchall_arrayref->[0][0];
		$missing++ if !defined $value or $value ne 'xy';
	}
	is($missing, 0, "$rounds rounds of NULL and a value lose nothing ($key)");
}

# ---- a row that goes and comes in one millisecond ----

for my $key ('now', 'future')
{
	my $delete = $db->prepare("DELETE FROM flips WHERE k = '$key'");
	my $insert = $db->prepare("INSERT INTO flips VALUES ('$key', \$1, 1)");
	my $read = $db->prepare("SELECT c FROM flips WHERE k = '$key'");
	my $missing = 0;
	for my $round (1 .. $rounds)
	{
		$missing++ if $delete->execute != 1;
		$insert->execute($round);
		$read->execute;
		my ($row) = @{ $read->fetchall_arrayref };
		$missing++ if !defined $row or $row->[0] ne $round;
	}
	is($missing, 0, "$rounds rounds of DELETE and INSERT lose no row ($key)");
}

$t->finish;
done_testing();
