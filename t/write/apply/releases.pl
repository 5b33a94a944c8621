# releases.pl - on older releases of HBase, and while regions move between servers of different releases, no row is
# written without its condition.  A write whose condition the server cannot test exactly is refused before anything is
# written, and on a warm connection finding that out takes no RPC.
#
# The servers are those of regionclient/tests/liar.c.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableLiar;
use HTableTest qw(sqlstate_of);
use HTableUtils qw(state_of);
use Test::More;

use constant ROWS => 8;

my $t = HTableTest->begin('releases');
my @notices;
my $db = $t->connect(PrintWarn => 1);
local $SIG{__WARN__} = sub { push @notices, $_[0] };
my $liar = HTableLiar->new($t);
$t->htool(HTableLiar::znode("$liar->{parent}/master", HTableLiar::meta_znode('127.0.0.1', $liar->{port})));
my %tables = (through => [ through => 'off' ], waiting => [ transaction => 'off' ],
	weak_through => [ through => 'on' ], weak_waiting => [ transaction => 'on' ]);
for my $name (sort keys %tables)
{
	$liar->server($db, "${name}_server", write_mode => $tables{$name}[0], weak_write_check => $tables{$name}[1]);
	$db->do("CREATE FOREIGN TABLE $name (k text OPTIONS (column ':key') COLLATE \"C\", q text, n bigint OPTIONS"
		. " (encoding 'binary'), z text) SERVER ${name}_server OPTIONS (table_name 't', family 'f', row_marker 'f:_')");
}

# Returns a release as the number that the fake server takes, such as 20207 for 2.2.7.
sub number { return sprintf '%d%02d%02d', split /\./, $_[0] }

# Resets the fake servers to the given releases, with ROWS rows in two regions, and as many unused keys.
sub restart
{
	my ($first, $second) = @_;
	$liar->order('release', number($first));
	$liar->order('second', number($second)) if $second;
	$liar->store(2 * ROWS, 4, ROWS);
	$db->do('SELECT htable_disconnect_all()');
}

# Returns the number of rows that a statement has changed, or its SQLSTATE.
sub changed
{
	my ($sql) = @_;
	my $rows;
	return sqlstate_of($db, sub { $rows = 0 + $db->do($sql) }) || $rows;
}

# Returns the rows that were written, as "key=n,q".
sub written
{
	my %stored = $liar->stored;
	return join ' ', map { "$_=$stored{$_}[1],$stored{$_}[2]" } grep { $stored{$_}[0] > 0 } sort keys %stored;
}

sub unconditional { return (split / /, $liar->say('unconditional'))[0] }
sub asked { my %asked = $liar->asked; return $asked{ $_[0] } }

# ---- one release ----

my @exact = (
	[ "INSERT INTO % VALUES ('r0008', 'new', 1)", 1, 'r0008=1,new' ],
	[ "INSERT INTO % VALUES ('r0001', 'new', 1)", '23505', '' ],
	[ "UPDATE % SET q = 'new' WHERE k IN ('r0001', 'r0009')", 1, 'r0001=0,new' ],
	[ "UPDATE % SET q = q || '!' WHERE k IN ('r0001', 'r0005')", 2, 'r0001=0,old! r0005=0,old!' ],
	[ "UPDATE % SET q = 'new', n = 2 WHERE k = 'r0002'", 1, 'r0002=2,new' ],
	[ "UPDATE % SET n = n + 5 WHERE k IN ('r0003', 'r0009')", 1, 'r0003=5,old' ],
	[ "DELETE FROM % WHERE k = 'r0004'", 1, 'r0004=-1,-' ],
	[ "DELETE FROM % WHERE k = 'r0004' RETURNING q", 1, 'r0004=-1,-' ],
);

# Statements whose write condition older HBase releases cannot test exactly, each with its row count and the rows that
# it writes.  In the last statement only the last row has a NULL.
my @inexact = (
	[ "UPDATE % SET q = q || n WHERE k IN ('r0001', 'r0005')", 2, 'r0001=0,old0 r0005=0,old0' ],
	[ "DELETE FROM % WHERE k = 'r0004' RETURNING q, n", 1, 'r0004=-1,-' ],
	[ "UPDATE % SET q = coalesce(z, 'none') WHERE k IN ('r0000', 'r0001')", 2, 'r0000=0,set r0001=0,none' ],
);

sub check
{
	my ($release, $table, $sql, @expected) = @_;
	$liar->store(2 * ROWS, 4, ROWS);
	$liar->order('put', 'r0000', 'f:z', 'set');
	is(join(' | ', changed($sql =~ s/%/$table/r), written(), unconditional()), join(' | ', @expected, 0),
		"$release, $table: $sql");
}

for my $release (qw(2.0.2 2.2.7 2.3.6 2.4.2 2.4.9 2.6.4))
{
	restart($release);
	for my $table (qw(through waiting))
	{
		check($release, $table, @$_) for @exact;
		for my $statement (@inexact)
		{
			check($release, "weak_$table", @$statement);
			check($release, $table, number($release) < number('2.3.0') ? ($statement->[0], '0A000', '') : @$statement);
		}
	}
}

restart('2.2.7');
changed($inexact[0][0] =~ s/%/waiting/r);
like($db->errstr, qr/requires HBase 2\.3 or later.*2 cells.*weak_write_check/s,
	'the refusal names the release, the reason and the option');
is($db->selectrow_array("UPDATE through SET n = n - 7 WHERE k = 'r0001' RETURNING n"), -7,
	'a counter returns the sum that was put');

$liar->order('put', 'r0002', 'f:q', '');
is(changed("UPDATE $_ SET z = q || 'x' WHERE k = 'r0002'"), 1, "$_: an empty cell is compared exactly")
	for qw(through waiting);

$liar->order('put', 'r0000', 'f:', 'nameless');
$db->do("CREATE FOREIGN TABLE cells (k text OPTIONS (column ':key') COLLATE \"C\", q text OPTIONS (column ':qualifier')"
	. " COLLATE \"C\") SERVER through_server OPTIONS (table_name 't', shape 'cells')");
is("@{ $db->selectcol_arrayref(q{SELECT q FROM cells WHERE k = 'r0000' AND q >= '_'}) }", '_ n q',
	'a cell without a qualifier is tested again if the server lets it pass');

for my $release (qw(2.2.7 2.6.4))
{
	restart($release);
	$liar->fault('no_processed', 1);
	is(changed("UPDATE waiting SET q = q || '!' WHERE k = 'r0001'"), '40003',
		"$release: COMMIT does not succeed if its condition gets no answer");
}

# ---- probes ----

restart('2.6.4');
$db->do('SELECT * FROM through');
is(asked('probe'), 0, 'reading needs no probe');
for my $table (qw(through waiting))
{
	restart('2.6.4');
	changed($_->[0] =~ s/%/$table/r) for @exact, @inexact;
	is(asked('probe'), 1, "$table: a connection probes once for all statements");
}

# ---- what a cluster lacks ----

sub lacks
{
	@notices = ();
	$db->do("SELECT * FROM htable_check_table('through')");
	return join '; ',
		map { /NOTICE:  (.*before HBase.*)/ ? $1 =~ s/.*(servers|master).*(HBase.*)/$1 $2/r : () } @notices;
}

restart('2.6.4');
is(lacks(), '', 'htable_check_table finds nothing missing on 2.6');
restart('2.2.7', '2.3.6');
$liar->order('place', 1, 2);
is(lacks(), 'servers HBase 2.3 (3 of 4 checked); servers HBase 2.4 (4 of 4 checked); master HBase 2.3',
	'... and tells what older servers lack');

# ---- a region moves between 2.2 and 2.6 during COMMIT ----

# Commits while a region moves.  Rows r0000 to r0003 are in the region that stays on the first server, r0004 to r0007 in
# the one that moves.  With $other, another program changes r0007 during the move.
sub commit_while_moving
{
	my ($first, $second, $writes, $other) = @_;
	restart($first, $second);
	$db->do($_) for 'BEGIN', "UPDATE waiting SET q = q || '!'", "INSERT INTO waiting VALUES ('r0008', 'new', 1)";
	$liar->order('place', 1, 2, $writes, $other ? 'r0007' : ());
	my $got = state_of($db, 'COMMIT') || 'ok';
	my %stored = $liar->stored;
	my @wrong = grep { $stored{$_}[0] > 1 || ($got eq 'ok' && $stored{$_}[2] !~ /^(old!|new|other)$/) }
		sort keys %stored;
	my $overwritten = $other && $stored{r0007}[2] ne 'other';
	ok(($got eq 'ok' || ($other && $got =~ /^4000[13]$/)) && !@wrong && !$overwritten && unconditional() == 0,
		"from $first to $second before call $writes" . ($other ? ', and another program writes' : '') . ": $got")
		or diag(written());
	return $got;
}

for my $endpoint (0, 1)
{
	$liar->order('endpoint') if $endpoint;
	for my $pair ([qw(2.6.4 2.2.7)], [qw(2.2.7 2.6.4)])
	{
		is(commit_while_moving(@$pair, 0, 0), 'ok', '... all rows are written');
		like(commit_while_moving(@$pair, 0, 1), qr/^4000[13]$/, '... the change of the other program is a conflict');
	}
	commit_while_moving(qw(2.2.7 2.6.4), $_, 1) for 1 .. ROWS - 1;
}

restart('2.6.4', '2.2.7');
$db->do($_) for 'BEGIN', "UPDATE waiting SET q = q || n WHERE k = 'r0004'";
$liar->order('place', 1, 2, 0);
is(join(' ', changed('COMMIT'), written()), '0A000 ',
	'a row that needs a filter is refused when its region moves to 2.2');

restart('2.6.4', '2.2.7');
$liar->order('place', 1, 2);
is(join(' ', changed('UPDATE waiting SET q = q || n'), written()), '0A000 ',
	'... and COMMIT writes no row if one is there already');

for my $sql ($exact[2][0], $exact[5][0], $exact[6][0])
{
	restart('2.6.4', '2.2.7');
	$liar->order('place', $sql =~ /r0004/ ? 1 : 0, 2, 0);
	is(join(' ', changed($sql =~ s/%/through/r), unconditional()), '1 0',
		"the region moves to 2.2 in mode through: $sql");
}

# ---- HBase 1.x ----

for my $release (qw(1.2.12 1.4.14))
{
	for my $sql ('SELECT * FROM through', "SELECT * FROM through WHERE k = 'r0001'",
		"INSERT INTO waiting VALUES ('r0008', 'new')")
	{
		restart($release);
		ok(changed($sql) eq '0A000' && $db->errstr =~ /HBase 1\.x is not supported/ && written() eq '',
			"$release is refused by name: $sql");
	}
}

$liar->end;
$db->disconnect;
$t->finish;
done_testing();
