# refused_rows.pl - a row that HBase refuses fails its transaction before the commit, or else costs only itself.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableNode qw(eventually);
use HTableTest qw(messages_of);
use HTableUnsent;
use HTableUtils qw(outcome state_of);
use Test::More;

use constant { ROWS => 12_000, HOUR_MS => 3_600_000 };

my $t = HTableTest->begin('refused_rows', bare => 1);
my $u = HTableUnsent->new($t);
my $pg = $u->{pg};
my $table = $t->table('reading');
my $gate = HTableGate->for_sandbox;
$gate->watch(qw(Multi Mutate));
$t->make_server($pg->db, 'gated', hosts => $gate->hosts);
$pg->run(qq{CREATE FOREIGN TABLE $_->[0] (k text OPTIONS (column ':key') COLLATE "C", note text,}
	. qq{ at timestamptz(3) OPTIONS (column ':timestamp')) SERVER $_->[1]}
	. " OPTIONS (table_name '$table', family 'cf', exclusive 'on')") for [qw(reading hbase)], [qw(gated gated)];

sub limit { return $t->htool(join "\t", 'attribute', $table, @_) }
sub count { return join '', $t->htool("count\t$table") }
sub missing
{
	return outcome($pg->db, q{SELECT encode(row_key, 'escape') FROM htable_incomplete_commits, htable_commit_rows(id)}
		. q{ WHERE outcome <> 'written' ORDER BY 1});
}

# Inserts numbered rows dated 2020, except that those in the list $present have the current time.
sub load
{
	my ($present) = @_;
	$u->{key}++;
	return messages_of($pg->db, "INSERT INTO reading SELECT lpad(i::text, 5, '0'), repeat('x', 50),"
		. " CASE WHEN i IN ($present) THEN now() ELSE '2020-01-01' END FROM generate_series(1, @{[ ROWS ]}) AS i;"
		. " INSERT INTO debit VALUES ('$u->{key}')");
}

# ---- before the commit ----

$t->htool("create\t$table\tcf");
my $future = q{INSERT INTO reading VALUES ('a', '', now()), ('b', 'b', now() + '%s'); INSERT INTO debit VALUES ('%s')};
is(messages_of($pg->session, sprintf $future, '100 years', 1), '', 'a table without a limit accepts any timestamp');
is(scalar(() = $t->htool("dump-raw\t$table")), 2, '... and the probe writes nothing');
$t->htool("create\t$table\tcf");
limit(HTableUnsent::TIMESTAMP_LIMIT, HOUR_MS);
is(state_of($pg->db, sprintf $future, '2 hours', ++$u->{key}) . ' ' . count() . $u->stored . $u->entries, 'HV000 00',
	'a timestamp beyond the limit fails the whole transaction');
is(messages_of($pg->db, sprintf $future, '30 minutes', $u->{key}) . count(), 2, 'one within the limit does not');

# ---- after the commit ----

for my $endpoint (0, 1)
{
	$t->htool("create\t$table\tcf",
		$endpoint ? "load\t$table\torg.apache.hadoop.hbase.coprocessor.MultiRowMutationEndpoint" : ());
	limit(HTableUnsent::TIMESTAMP_LIMIT, -HOUR_MS);
	$pg->run('SELECT htable_disconnect_all()');
	like(load('2, 4, 11000'), qr/All rows are written, except/,
		"with endpoint $endpoint, COMMIT warns of refused rows");
	is(count() . ' ' . $u->stored, ROWS - 3 . ' debit', '... and has written all others');
	is(missing(), '00002; 00004; 11000', '... only the refused ones are listed');
	is(join(' ', map { state_of($pg->db, "SELECT FROM reading WHERE k $_") || 'ok' } q{= '00003'}, q{= '00004'},
		q{BETWEEN '00005' AND '10999'}), 'ok HV000 ok', '... and blocked');
	$pg->run(q{DELETE FROM reading WHERE k = '00003'});
	$t->htool("flush\t$table", "compact\t$table");
	$pg->stop('immediate');
	$pg->start;
	is(state_of($pg->db, 'SELECT htable_commit_finish(id) FROM htable_incomplete_commits') . ' ' . count(),
		'HV000 ' . (ROWS - 4), 'a retry after a crash does not revive a row that was deleted meanwhile');
	$pg->run('SELECT htable_commit_forget(id) FROM htable_incomplete_commits');
	is($pg->value('SELECT count(*) FROM reading'), ROWS - 4, 'forgetting the entry loses nothing else');
}

$t->htool("create\t$table\tcf");
limit(HTableUnsent::TIMESTAMP_LIMIT, -HOUR_MS);
load(join ',', 101 .. 200);
is(count() . ' ' . $pg->value(q{SELECT count(*) FROM reading WHERE k > '02000'}), join(' ', ROWS - 100, ROWS - 2000),
	'many refused rows block only their key ranges');
limit(HTableUnsent::TIMESTAMP_LIMIT, HOUR_MS);
ok(eventually(sub { count() == ROWS }), '... and arrive when HBase accepts them');

# An oversized cell fails its whole batch.  The limit is lowered between the probe and the write.
$t->htool("create\t$table\tcf");
my $lowered;
$gate->run($pg->db, q{INSERT INTO gated VALUES ('a', 'cut here'), ('b', repeat('x', 3000)), ('c', 'c')},
	sub { limit('hbase.server.keyvalue.maxsize', 2000) if $_[3] =~ /cut here/ && !$lowered++; return });
is(count() . missing(), '2b', 'a row that fails a batch does not keep the others from being written');

$pg->finish;
$t->finish;
done_testing;
