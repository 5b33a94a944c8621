# early_failures.pl - if the client can foresee that HBase will reject a write, COMMIT fails before anything is written.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableRpcs qw(rpcs_of);
use HTableTest qw(messages_of);
use HTableUtils qw(outcome state_of);
use Test::More;

my $t = HTableTest->begin('early_failures');
my $db = $t->connect;
# The server remembers a refusal by the table's name, so each run needs new names.
my %table = map { $_ => $t->table($_ . time) } qw(first second third);
my $key = q{k text OPTIONS (column ':key') COLLATE "C"};
my $large = q{repeat('x', 11000000)};
$t->htool(map { "create\t$_\tcf" } values %table);
$db->do("CREATE FOREIGN TABLE $_->[0] ($key, $_->[2])"
	. " SERVER hbase OPTIONS (table_name '$table{$_->[1]}', write_mode 'transaction', $_->[3])")
	for
		[ qw(first first), 'v text', "family 'cf'" ],
	[ qw(third third), 'v text', "family 'cf'" ],
	[ qw(second second), "v text, m jsonb OPTIONS (column 'cf:m*')", "family 'cf', row_marker 'cf:_'" ],
	[ qw(upserted second), 'v text', "family 'cf', insert_mode 'upsert'" ],
	[ qw(misspelled second), 'v text', "family 'fc', insert_mode 'upsert'" ],
	[ qw(version second), "at bigint OPTIONS (column ':timestamp'), v text", "family 'cf', shape 'versions'" ];
$db->do(q{INSERT INTO second VALUES ('old', 'x')});

# Runs SQL in a new session, after a write to the first table.  Returns its error, and how many rows both tables have.
sub after_first
{
	my ($sql) = @_;
	my $session = $t->connect;
	my $state = state_of($session, "INSERT INTO first VALUES ('a', 'x'); $sql");
	my $error = $state ? $session->errstr : '';
	$session->disconnect;
	return "$state " . outcome($db, 'SELECT (SELECT count(*) FROM first), count(*) FROM second') . " $error";
}

sub many { my ($into, $value) = @_; return "INSERT INTO $into SELECT i, $value FROM generate_series(10000, 22000) i" }

# The statement itself fails, so the COMMIT after a handler succeeds.  A key and a qualifier count toward the size.
my $nearly = q{repeat('x', 10 * 1024 * 1024 - 100)};
$db->do("INSERT INTO second VALUES ('near', $nearly)");
for my $sql ("INSERT INTO second VALUES ('new', $large)", "UPDATE second SET v = $large",
	"UPDATE second SET m = jsonb_build_object('m1', $large)", "INSERT INTO version VALUES ('new', 5, $large)",
	"INSERT INTO second VALUES (repeat('k', 100), $nearly)", q{UPDATE second SET k = repeat('k', 100) WHERE k = 'near'},
	map { many($_, "CASE i WHEN 21000 THEN $large ELSE 'x' END") } qw(second upserted))
{
	like(after_first($sql), qr/^54000 0,2 .* of 1\d{7} bytes is too large.*key \(k\)=/s,
		"a cell is too large in $sql");
	is(state_of($db, "DO \$\$ BEGIN $sql; EXCEPTION WHEN program_limit_exceeded THEN NULL; END \$\$"), '',
		'... and a handler can skip it');
}
$db->do(q{DELETE FROM second WHERE k = 'near'});
like(after_first("INSERT INTO second VALUES ('new', $large)"), qr/column "v"/,
	'a string is refused before it is encoded');
like(after_first(many('misspelled', q{'x'})), qr/^HV005 0,1 /, 'a column family is missing');

$t->htool("read-only\t$table{second}\ton");
like(after_first($_), qr/^(?!40003)\w{5} 0,1 .*read only/s, "the second table is read-only for $_") for
	q{INSERT INTO upserted VALUES ('new', 'x')}, 'DELETE FROM second', many('second', q{'x'});
like(after_first('SELECT FROM second FOR UPDATE'), qr/^ 1,1 /, '... but its rows can be locked');
$t->htool("read-only\t$table{second}\toff");
$db->do('DELETE FROM first');

$db->do(q{INSERT INTO first VALUES ('a', 'x'); INSERT INTO third VALUES ('a', 'x'), ('b', 'x')});
my @updates = map {"UPDATE $_ SET v = v"} qw(first third);
my $most = 1;
$most += rpcs_of($db, $_, runs => 1) for @updates;
# A repetition would profit from the first run's probe.
my $together = rpcs_of($db, join('; ', @updates), runs => 1);
cmp_ok($together, '<=', $most, 'a session does not probe a table that it has just written')
	if !$ENV{HTABLE_TEST_EXCLUSIVE};

subtest 'a lasting refusal leaves only one COMMIT partly written' => sub {
	plan skip_all => 'no COMMIT of exclusive tables is partly written' if $ENV{HTABLE_TEST_EXCLUSIVE};
	my $third = $table{third};
	my @sessions = map { $t->connect } 1, 2;
	my $both = sub { "INSERT INTO first VALUES ('r$_[0]', 'x'); INSERT INTO third VALUES ('r$_[0]', 'x')" };
	$sessions[$_]->do($both->($_)) for 0, 1;
	$t->htool("read-only\t$third\ton");
	like(messages_of($sessions[0], $both->(2)), qr/written to HBase in part.*read only/s, "it gives HBase's reason");
	for my $session (@sessions)
	{
		is(state_of($session, $_), 'HV000', "each session then foresees the failure of $_")
			for $both->(3), 'DELETE FROM first; DELETE FROM third';
	}
	is(outcome($db, "SELECT count(*) FROM first WHERE k LIKE 'r%'"), 3, '... and writes nothing');
	$t->htool("read-only\t$third\toff");
	$sessions[1]->do($both->(4) . "; DELETE FROM third WHERE k = 'r0'");
	is(outcome($db, "SELECT string_agg(k || v, ' ' ORDER BY k) FROM third"), 'ax bx r1x r4x',
		'it ends with the refusal');
	$db->do('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
	$_->disconnect for @sessions;
};

$db->disconnect;
$t->finish;
done_testing();
