# privileges.pl - htable_last_commit() and error messages show row keys and values only to roles that
# may read them.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(put);
use Test::More;

my $t = HTableTest->begin('privileges');
my $db = $t->connect;
my $table = $t->table('rows');
my $role = 'tap_privileges';
$t->htool("create\t$table\tcf");
my $options = "SERVER hbase OPTIONS (table_name '$table', family 'cf', row_marker 'cf:_')";
my $columns = q{k text OPTIONS (column ':key') COLLATE "C" NOT NULL, flag int, doc json};
$db->do($_) for 'SET client_min_messages = error', "DROP ROLE IF EXISTS $role", "CREATE ROLE $role",
	"CREATE USER MAPPING FOR $role SERVER hbase",
	"ALTER SERVER hbase OPTIONS (ADD write_mode 'transaction')", "CREATE FOREIGN TABLE t ($columns) $options",
	'CREATE TABLE parent (k text COLLATE "C" NOT NULL, flag int, doc json) PARTITION BY RANGE (k)',
	'ALTER TABLE parent ATTACH PARTITION t DEFAULT', 'CREATE VIEW flags AS SELECT flag FROM t',
	"ALTER FOREIGN TABLE t ALTER k SET DEFAULT 'secret-key'", "INSERT INTO t VALUES ('secret-key', 0)",
	'CREATE FUNCTION touch() RETURNS int LANGUAGE sql SECURITY DEFINER AS $$ UPDATE t SET flag = flag + 1'
		. ' RETURNING 0 $$';

# Runs steps, each SQL or Perl code, as the test's role.  Returns the SQLSTATE and the whole error message, or 'none'.
sub error_of
{
	my @steps = @_;
	$db->do("SET ROLE $role");
	my $error = eval { ref $_ ? $_->() : $db->do($_) for @steps; 1 } ? 'none' : $db->state . ' ' . $db->errstr;
	$db->do($_) for 'ROLLBACK', 'RESET ROLE';
	return $error;
}

my $number = 100;
my $outside = sub { $t->htool(put($table, 'secret-key', 'cf', 'flag', ++$number)) };

# The errors whose message can show a row key, each with its SQLSTATE and the steps that raise it.
my %places = (
	'an INSERT' => [ '23505', 'BEGIN', 'INSERT INTO flags VALUES (1)' ],
	'the COMMIT of an INSERT' => [ '23505', 'INSERT INTO flags VALUES (1)' ],
	'a conflict at COMMIT' => [ '40001', 'BEGIN', 'UPDATE flags SET flag = flag + 1', $outside, 'COMMIT' ],
	'a conflict in mode through' => [ '40001', 'BEGIN',
		"RESET ROLE; ALTER FOREIGN TABLE t OPTIONS (ADD write_mode 'through'); SET ROLE $role",
		'UPDATE flags SET flag = flag + touch()' ]);

for my $case ([ 0, 'no privilege' ],
	[ 0, 'UPDATE and SELECT on another column', 'GRANT UPDATE, SELECT (flag) ON t TO @' ],
	[ 1, 'SELECT on the key', 'GRANT SELECT (k) ON t TO @' ], [ 1, 'SELECT on the table', 'GRANT SELECT ON t TO @' ],
	[ 1, 'SELECT on the parent', 'GRANT SELECT ON parent TO @' ],
	[ 0, 'row security on the parent', 'GRANT SELECT ON parent TO @', 'ALTER TABLE parent ENABLE ROW LEVEL SECURITY' ])
{
	my ($may, $name, @grants) = @$case;
	my $verb = $may ? 'shows' : 'withholds';
	$db->do(s/@/$role/r) for 'REVOKE ALL ON t, parent FROM @', 'GRANT ALL ON flags TO @', @grants;
	for my $place (sort keys %places)
	{
		my ($state, @steps) = @{ $places{$place} };
		my $error = error_of(@steps);
		is(substr($error, 0, 5) . ($error =~ /secret/ ? ' shows' : ' withholds'), "$state $verb",
			"$name: $place $verb the key");
	}
	for my $write ('UPDATE flags SET flag = 1', 'SELECT touch()', 'SELECT FROM flags FOR UPDATE')
	{
		$db->do($_) for "SET ROLE $role", $write;
		is($db->selectrow_array(q{SELECT string_agg(coalesce(convert_from(row_key, 'UTF8'), 'NULL')}
			. q{ || ' ' || outcome, ',') FROM htable_last_commit()}),
			($may ? 'secret-key' : 'NULL') . ' written', "$name: htable_last_commit() $verb the key after $write");
		$db->do('RESET ROLE');
	}
}

# ---- values that do not decode ----

# The constraint makes the UPDATE read the column.
$db->do(q{ALTER FOREIGN TABLE t ADD CHECK (json_typeof(doc) <> 'array')});
$t->htool(put($table, 'secret-key', 'cf', 'doc', '{"hidden-value'));
$db->do("REVOKE ALL ON t, parent FROM $role");
my $error = error_of('UPDATE flags SET flag = 1');
like($error, qr/^22P02 .*column "doc"/s, 'a bad value in a column that the role cannot read is an error');
unlike($error, qr/secret|hidden/, '... which shows neither the value nor the key');
$db->do("GRANT SELECT (doc) ON t TO $role");
$error = error_of('SELECT doc FROM t');
ok($error =~ /hidden-value/ && $error !~ /secret/, 'with SELECT on the column it shows the value alone')
	or diag($error);

$db->do($_) for "DROP OWNED BY $role", "DROP ROLE $role";
$db->disconnect;
$t->finish;
done_testing();
