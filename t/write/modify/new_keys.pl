# new_keys.pl - an UPDATE of the row key loses neither older versions nor a TTL, and is refused only if it would.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest qw(wait_for);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('new_keys');
my $db = $t->connect;
my $hbase = $t->table('all');
$t->htool("create\t$hbase\tone,VERSIONS=1;many,VERSIONS=5;kept,VERSIONS=5,KEEP_DELETED_CELLS=true");

sub declare
{
	my ($name, $columns, $options) = @_;
	return $db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key'), $columns)"
		. " SERVER hbase OPTIONS (table_name '$hbase', write_mode 'transaction', $options)");
}

declare($_, 'a text, b text', "family '$_', row_marker '$_:_'") for qw(one many kept);
declare("${_}_now", 'a text', "family '$_', delete_timestamp 'now'") for qw(many kept);
declare('history', q{ts bigint OPTIONS (column ':timestamp'), a text}, q{family 'many', shape 'versions'});
declare("${_}_dated", q{a text, ts bigint OPTIONS (column ':timestamp')}, "family '$_'") for qw(one many);
declare('login', q{a text, b text, ttl interval OPTIONS (column ':ttl')}, q{family 'one'});

# ---- versions ----

# Each case has its transactions, of which the last ends with the new key.  "@" stands for the old one.
my $number = 0;
my $now = 'ceil(extract(epoch FROM clock_timestamp()) * 1000)';
my $two_versions = q{INSERT INTO history VALUES (@, 1, 'x'), (@, 2, 'y')};
sub insert { return "INSERT INTO $_[0] VALUES (@, 'x')" }
sub update { return "UPDATE $_[0] SET $_[1] WHERE k = @" }
sub new_key { my ($table, @set) = @_; return update($table, join ', ', q{k = k || '+'}, @set) }
for (
	[ 'older versions are not lost', '0A000', $two_versions, new_key('many') ],
	[ '... nor those of an undeclared family', '0A000', insert('one'), $two_versions, new_key('one') ],
	[ '... nor uncommitted ones', '0A000', "$two_versions; " . new_key('many') ],
	[ '... nor those below a dated UPDATE', '0A000', q{INSERT INTO many_dated VALUES (@, 'x', 1)},
		update('many_dated', q{a = 'y', ts = 2}) . '; ' . new_key('many') ],
	[ '... also in the same transaction', '0A000',
		q{INSERT INTO many_dated VALUES (@, 'x', 1); } . new_key('many_dated', q{a = 'y', ts = 2}) ],
	[ '... or in the one that changes the key', '0A000', q{INSERT INTO many_dated VALUES (@, 'x', 1)},
		new_key('many_dated', q{a = 'y', ts = 2}) ],
	[ '... or if the date is the present', '0A000', q{INSERT INTO many_dated VALUES (@, 'x', 1)},
		update('many_dated', "a = 'y', ts = $now") . '; ' . new_key('many') ],
	[ '... as with a second UPDATE', '0A000', q{INSERT INTO many_dated VALUES (@, 'x', 1)},
		update('many_dated', "a = 'y', ts = $now") . '; ' . update('many_dated', "a = 'z', ts = $now + 1") ],
	[ '... unless the family keeps none', '', q{INSERT INTO one_dated VALUES (@, 'x', 1)},
		update('one_dated', q{a = 'y', ts = 2}) . '; ' . new_key('one') ],
	[ 'a returned timestamp is no date', '', insert('many'), update('many_dated', q{a = 'y'}) . ' RETURNING ts; '
		. update('many_dated', q{a = 'z', ts = 4000000000000}) ],
	[ 'NULL deletes the versions in any case', '', $two_versions, new_key('many', 'a = NULL') ],
	[ '... also before a date', '', q{INSERT INTO many_dated VALUES (@, 'x', 1); UPDATE many SET b = 'y' WHERE k = @},
		update('many', 'a = NULL') . '; ' . new_key('many_dated', "a = 'y', ts = $now + 50") ],
	[ '... and so may the transaction', '', $two_versions,
		'DELETE FROM history WHERE k = @ AND ts = 1; ' . new_key('many') ],
	[ 'those of the row marker do not count', '', insert('many'), update('many', q{b = 'y'}), new_key('many') ],
	[ 'a family with one version has none', '', insert('one'), update('one', q{a = 'y'}),
		update('one', q{a = 'z'}) . '; ' . new_key('one') ],
	[ 'one that keeps deleted cells loses none', '', insert('kept'), update('kept', q{a = 'y'}), new_key('kept') ],
	[ '... also with delete_timestamp now', '', insert('kept'), update('kept', q{a = 'y'}), new_key('kept_now') ],
	[ '... which saves no others', '0A000', $two_versions, new_key('many_now') ])
{
	my ($promise, $expected, @transactions) = @$_;
	$number++;
	s/@/'k$number'/g for @transactions;
	my $last = pop @transactions;
	$db->do($_) for @transactions;
	is(state_of($db, $last), $expected, $promise);
}

# ---- TTLs ----

$db->do(q{INSERT INTO login SELECT k, 'x', 'y', '1 h' FROM unnest('{stays,ends,triggered}'::text[]) k});
$db->do(q{INSERT INTO many VALUES ('ends', 'other family')});
is(state_of($db, q{UPDATE login SET k = 'new' WHERE k = 'stays'}), '0A000', 'a TTL is not lost');
is(state_of($db, q{UPDATE login SET k = 'new', ttl = ttl WHERE k = 'stays'}), '0A000', '... nor if written back');
is(outcome($db, q{UPDATE one SET k = 'new stays' WHERE k = 'stays'}), 1, '... but a table without it may move the row');
is(outcome($db, q{UPDATE login SET k = 'new ends', ttl = '0.5 s' WHERE k = 'ends'}), 1, 'a new key takes a TTL');
$db->do(q{CREATE FUNCTION set_ttl() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.ttl = '0.5 s'; RETURN NEW; END$$});
$db->do('CREATE TRIGGER set_ttl BEFORE UPDATE ON login FOR EACH ROW EXECUTE FUNCTION set_ttl()');
is(outcome($db, q{UPDATE login SET k = 'new triggered' WHERE k = 'triggered'}), 1, '... also from a trigger');
ok(wait_for(20, sub { outcome($db, q{SELECT k FROM login WHERE k LIKE 'new %'}) eq 'new stays' }),
	'it applies to the cells that are copied');
is(outcome($db, q{SELECT a FROM many WHERE k = 'new ends'}), 'other family', '... but not to an undeclared family');

$db->disconnect;
$t->finish;
done_testing();
