# migrations.pl - random series of ALTER TABLE and writes give a foreign table the rows and the
# errors of a local one, unless a migration is refused with a hint.  The table stands alone, is
# a partition two levels down, or inherits from a parent.
#
#	HTABLE_TEST_SEED		decides what is done
#	HTABLE_TEST_MIGRATIONS	the number of rounds; each has a migration, writes and queries
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(how_many);
use HTableValues qw(pick chance draw rnd);
use HTableUtils qw(outcome);
use Test::More;

my $seed = $ENV{HTABLE_TEST_SEED} // 20_261_226;
my $rounds = how_many('HTABLE_TEST_MIGRATIONS', 600, 5_000);
my $rounds_of_series = 15;
my $most_shown = 3;
srand $seed;
note("seed $seed");

my $t = HTableTest->begin('migrations');
my $hbase_table = $t->table('rows');
$t->htool("create\t$hbase_table\tcf;other");
my %db = map { $_ => $t->connect } qw(near far);
$db{$_}->do("SET client_min_messages = error; SET timezone = 'UTC'; SET search_path = $_, public") for keys %db;
$db{far}->do(q{ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')});
$db{far}->do('CREATE DOMAIN public.small AS int DEFAULT 3 CHECK (VALUE < 100)');

# ---- tables ----

my @names = qw(a b c d e);

# Every encoding stores these values exactly.
my @integers = (0, 7, -5, 120, 30_000);
my @strings = ('x', 'abc', '12', 'four', 'much longer');
my @times = ('2024-02-29 00:00:00', '1999-12-31 23:59:59');
my %values = (
	smallint => \@integers, integer => [ @integers, 70_000 ], bigint => [ @integers, 5_000_000_000 ],
	small => [ 0, 7, -5 ], 'numeric(8,2)' => [ 7, 1.25, -0.5 ], 'numeric(12,1)' => [ 7, 1.5, 70_000 ],
	real => [ 7, 1.5 ], 'double precision' => [ 7, 1.5, 0.1 ], text => \@strings,
	'character varying(3)' => [ 'x', 'abc' ], 'character varying(12)' => \@strings, 'character(4)' => [ 'x', 'four' ],
	boolean => [qw(true false)], date => ['2024-02-29'], uuid => ['a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'],
	'timestamp(0) without time zone' => \@times, 'timestamp(3) with time zone' => [ @times, '2001-01-01 01:01:01.5' ]);
my @types = sort keys %values;
my @log;

# Default of a new text column: '' where possible.  Encoding phoenix stores '' as NULL, so ALTER TABLE refuses that
# default.  It cannot refuse if only the parent table gets the column, so the default is 'x' in that case.
my $empty_default;

sub begin_series
{
	my ($number) = @_;
	my $layout = draw('layout', qw(alone partition child));
	my $encoding = draw('encoding', qw(text binary ordered phoenix));
	my $server = "SERVER hbase OPTIONS (table_name '$hbase_table', key_prefix '$number#', family 'cf',"
		. " encoding '$encoding', row_marker 'cf:_')";
	$empty_default = $layout eq 'child' && $encoding eq 'phoenix' ? 'x' : '';
	my $columns = 'id int NOT NULL, a text, b int, c bigint';
	my $leaf = $layout eq 'alone' ? 't' : 'leaf';
	my %create = (
		near => "CREATE TABLE $leaf (c bigint, b int, id int NOT NULL UNIQUE, a text)",
		far => "CREATE FOREIGN TABLE $leaf (c bigint OPTIONS (column 'other:c'), b int,"
			. " id int OPTIONS (column ':key') NOT NULL, a text) $server");
	my %above = (
		alone => [],
		child => [ "CREATE TABLE t ($columns)", 'ALTER TABLE leaf INHERIT t' ],
		partition => [ "CREATE TABLE t ($columns) PARTITION BY RANGE (id)",
			'CREATE TABLE high PARTITION OF t (UNIQUE (id)) DEFAULT',
			'CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (6) PARTITION BY RANGE (id)',
			'ALTER TABLE low ATTACH PARTITION leaf DEFAULT' ]);
	for my $side (qw(near far))
	{
		$db{$side}->do($_) for "DROP SCHEMA IF EXISTS $side CASCADE", "CREATE SCHEMA $side", $create{$side},
			@{ $above{$layout} };
	}
	@log = ($create{far}, @{ $above{$layout} });
	return ($leaf, $layout eq 'child' ? 'leaf' : 't');
}

# Returns [name, type] of each column but the key.
sub columns
{
	return @{ $db{near}->selectall_arrayref(q{SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute
		WHERE attrelid = 't'::regclass AND attnum > 0 AND NOT attisdropped AND attname <> 'id' ORDER BY attname}) };
}

sub value { my ($type) = @_; return "'" . pick(@{ $values{$type} }) . "'" }
sub value_or_null { my ($type) = @_; return chance(0.2) ? 'NULL' : chance(0.1) ? 'DEFAULT' : value($type) }

# ---- migrations ----

sub new_column
{
	my ($name) = @_;
	my $type = pick(@types);
	my $default = 'DEFAULT ' . value($type);
	return pick("ADD $name $type", "ADD $name $type", "ADD $name $type NOT NULL $default",
		"ADD $name $type NOT NULL $default",
		"ADD $name $type $default", "ADD $name $type NOT NULL", "ADD $name text NOT NULL DEFAULT '$empty_default'",
		"ADD $name $type NOT NULL $default, ALTER $name SET DEFAULT " . value($type),
		"ADD $name $type NOT NULL $default CHECK ($name <> " . value($type) . ')',
		"ADD IF NOT EXISTS $name integer DEFAULT (7 + 0 * random())");
}

sub subcommand
{
	my @columns = columns();
	my %taken = map { $_->[0] => 1 } @columns;
	my $free = pick(grep { !$taken{$_} } @names) // pick(@names);
	return new_column($free) unless @columns;
	my ($name, $type) = @{ pick(@columns) };
	my $constraint = 'k' . rnd(2);
	my $similar = pick(grep { substr($_, 0, 4) eq substr($type, 0, 4) || /int|text/ } @types);
	my %forms = (
		add => new_column($free),
		drop => "DROP $name",
		replace => "DROP $name, " . new_column($name),
		type => "ALTER $name TYPE " . pick($similar, $similar, pick(@types)),
		key_type => 'ALTER id TYPE ' . pick(qw(smallint integer bigint)),
		not_null => "ALTER $name SET NOT NULL",
		nullable => "ALTER $name DROP NOT NULL",
		default => "ALTER $name " . pick('DROP DEFAULT', 'SET DEFAULT ' . value($type)),
		check => "ADD CONSTRAINT $constraint CHECK ($name "
			. pick('IS NOT NULL', '<> ' . value($type), '>= ' . value($type)) . ')' . pick('', '', ' NOT VALID'),
		constraint => pick('VALIDATE CONSTRAINT', 'DROP CONSTRAINT IF EXISTS') . " $constraint");
	return $forms{ pick(sort(keys %forms), qw(add add type type not_null)) };
}

sub migration
{
	my ($name) = map { $_->[0] } pick(columns(), ['a']);
	return "RENAME $name TO " . pick(@names) if chance(0.2);
	return join ', ', map { subcommand() } 1 .. pick(1, 1, 1, 2);
}

sub write_statement
{
	my ($target) = @_;
	my @columns = columns();
	my $id = rnd(8);
	return "DELETE FROM t WHERE id " . pick("= $id", "= $id", ">= $id") if chance(0.2);
	if (@columns && chance(0.4))
	{
		my ($name, $type) = @{ pick(@columns) };
		return "UPDATE t SET $name = " . value_or_null($type) . pick('', " WHERE id = $id", " WHERE $name IS NULL");
	}
	return "INSERT INTO $target (" . join(', ', 'id', map { $_->[0] } @columns) . ') VALUES ('
		. join(', ', $id, map { value_or_null($_->[1]) } @columns) . ')';
}

# ---- running ----

my %count;
my $wrong = 0;
my $in_transaction = 0;

sub differs
{
	my ($what) = @_;
	diag(join("\n", @log, $what)) if $wrong++ < $most_shown;
	return;
}

# Returns the outcome of a statement and its error message.  A failure leaves the transaction usable.
sub attempt
{
	my ($side, $sql) = @_;
	$db{$side}->do('SAVEPOINT s') if $in_transaction;
	my $outcome = outcome($db{$side}, $sql);
	my $message = $db{$side}->errstr // '';
	$db{$side}->do($outcome =~ /^SQLSTATE/ ? 'ROLLBACK TO s' : 'RELEASE s') if $in_transaction;
	return ($outcome, $message);
}

sub both
{
	my ($sql) = @_;
	my ($near, $far) = map { (attempt($_, $sql))[0] } qw(near far);
	push @log, "$sql -> $near";
	differs("foreign: $far") if $near ne $far;
	return;
}

sub migrate
{
	my ($change, $leaf) = @_;
	my $sql = "ALTER TABLE t $change";
	my ($far, $message) = attempt('far', $sql);

	# Recognize htable_fdw's refusals by their text too: PostgreSQL raises the same SQLSTATEs, and its errors must match
	# the local table's.
	if ($message =~ /^ERROR:.*(?:foreign table|encoding)/ && $far =~ /^SQLSTATE (0A000|55000|HV004)/)
	{
		push @log, "$sql -> refused, $far";
		$count{"refused $1"}++;
		differs("no hint: $message") if $message !~ /HINT:/;
		differs("refused without rows: $message")
			if $far !~ /HV004/ && (attempt('near', "SELECT count(*) FROM $leaf"))[0] == 0;
		if (my ($column) = $message =~ /First write the cell into all rows: UPDATE \w+ SET (\w+)/)
		{
			my $written = (attempt('far', "UPDATE t SET $column = $column"))[0] !~ /^SQLSTATE/;
			both("ALTER TABLE t ALTER $column DROP NOT NULL") if $written;
		}
		return;
	}
	my ($near) = attempt('near', $sql);
	push @log, "$sql -> $near";
	$count{ $near =~ /^SQLSTATE (.*)/ ? $1 : $change =~ /TYPE/ ? 'retyped' : 'done' }++;

	# Of several errors in one statement each side may meet another first.
	my $both_fail = $near =~ /^SQLSTATE/ && $far =~ /^SQLSTATE/ && $change =~ /, |TYPE/;
	differs("foreign: $far $message") if $near ne $far && !$both_fail;
	return;
}

sub compare
{
	my ($name, $type) = @{ pick(columns(), [ 'id', 'smallint' ]) };
	both($_) for 'SELECT * FROM t',
		pick('SELECT count(*) FROM t', "SELECT id, $name FROM t", "SELECT id FROM t WHERE $name IS NULL",
			"SELECT id FROM t WHERE $name = " . value($type), 'SELECT * FROM t WHERE id = ' . rnd(8));
	return;
}

sub round
{
	my ($leaf, $target) = @_;
	my $role = chance(0.1) ? 'replica' : 'origin';
	$_->do("SET session_replication_role = $role") for values %db;
	both('BEGIN'), $in_transaction = 1 if chance(0.4);
	both(write_statement($target)) for 1 .. rnd(3);
	migrate(migration(), $leaf);
	both(write_statement($target)) for 1 .. rnd(2);
	if ($in_transaction)
	{
		compare();
		$in_transaction = 0;
		both(pick(qw(COMMIT COMMIT ROLLBACK)));
	}
	compare();
	return;
}

my $done = 0;
for (my $series = 1; $done < $rounds && $wrong < $most_shown; $series++)
{
	my ($leaf, $target) = begin_series($series);
	my $wrong_before = $wrong;
	both(write_statement($target)) for 1 .. pick(0, 6, 6);
	for (1 .. $rounds_of_series)
	{
		last if $done == $rounds || $wrong > $wrong_before;
		round($leaf, $target);
		$done++;
	}
}
note("$done rounds: " . join ', ', map { "$_ $count{$_}" } sort keys %count);
is($wrong, 0, 'local and foreign tables agree');
SKIP:
{
	skip 'too few rounds for every outcome', 5 if $done < 300;
	ok($count{$_}, "some migration ends as: $_") for 'done', 'retyped', '23502', '23514', 'refused 0A000';
}

$_->disconnect for values %db;
$t->finish;
done_testing();
