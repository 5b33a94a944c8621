# footprints.pl - each form of statement takes a known number of RPCs and leaves known cells and
# delete markers, in modes "through" and "transaction".
#
# Each case has rows of its own, which Java writes beforehand.  footprints.txt lists the cases:
#
#	NAME: SQL				@ stands for the prefix of the case's row keys
#	  MODE [<RELEASE]: RPCS | CELLS
#
# MODE is "through", "transaction" or "both"; the first line that applies counts.  RPCS includes
# those of COMMIT, and ends with the SQLSTATE if the statement fails.  CELLS lists what a raw scan
# finds besides the prepared cells: QUALIFIER=VALUE, or the type of a marker with its qualifier.
# Their timestamps are:
#
#	server, client			the time of the region server or of PostgreSQL, whose clock is far ahead here
#	old, future				the timestamp of prepared cells, perhaps plus some milliseconds
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableSkewed;
use HTableTest qw(create_extension now_ms put release_is_before);
use HTableUtils qw(state_of);
use List::Util qw(first pairs);
use Test::More;

use constant {
	OLD => 1000,
	FUTURE => 4_000_000_000_000,
	SKEW_MS => 36_000_000,    # Far longer than the test runs, so that a timestamp tells whose clock it is from.
	NEAR_MS => 100,
	STALLED_MS => 900,        # A case that takes longer is run again, since COMMIT repeats a lookup after a second.
	SPARE_RUNS => 20,
};

plan skip_all => 'the cases have no values for HBase 2.3' if release_is_before('2.4') && !release_is_before('2.3');
plan skip_all => "the test's own PostgreSQL has no Kerberos configuration" if $ENV{HTABLE_KEYTABS};

# A signal must not leave the server and its directory behind.
local @SIG{qw(INT TERM)} = (sub { exit 1 }) x 2;

sub read_cases
{
	open my $file, '<', "$FindBin::RealBin/footprints.txt" or die "footprints.txt: $!\n";
	my @lines = grep { !/^(?:#|$)/ } <$file>;
	close $file;
	my @cases;
	for (@lines)
	{
		if    (/^\s+(\w+)(?: <([\d.]+))?: (.*)/)
		{
			push @{ $cases[-1]{expected} }, { mode => $1, before => $2, text => $3 };
		}
		elsif (/^(\S.*?): (.*)/)                 { push @cases, { name => $1, sql => $2, expected => [] } }
		else                                     { die "footprints.txt has the line $_" }
	}
	return @cases;
}

my @runs = map { ({ %$_, mode => 'through' }, { %$_, mode => 'transaction' }) } read_cases();

my $t = HTableTest->begin('footprints', bare => 1);
my $table = $t->table('rows');

# Rows a and b are old, and f is from the future.  Row d was deleted long ago, and g in the future.
# Row m has values in a MOB file.  Rows x, y and z do not exist.
sub prepared_rows
{
	my ($prefix) = @_;
	my @lines;
	for my $row ([ a => OLD ], [ b => OLD ], [ f => FUTURE ])
	{
		push @lines, map { put($table, "$prefix$row->[0]", 'cf', @$_, $row->[1]) }
			pairs _ => 'x', v => 'v', w => 'w', m1 => 'm', n => pack 'q>', 1;
	}
	return @lines, map { put($table, "${prefix}m", 'mob', $_, 'long value', OLD) } qw(v w);
}

sub prepared_markers { return ("delete\t$table\t$_[0]d\tcf\t-\t" . OLD, "delete\t$table\t$_[0]g\tcf\t-\t" . FUTURE) }

my @prefixes = map { sprintf '%03d', $_ } 0 .. @runs + SPARE_RUNS;
$t->htool_send("create\t$table\tcf,VERSIONS=10;mob,VERSIONS=10,IS_MOB=true,MOB_THRESHOLD=5",
	(map { prepared_rows($_) } @prefixes), "flush\t$table", (map { prepared_markers($_) } @prefixes),
	"dump-raw\t$table");
my $pg = HTableSkewed->new(log_min_messages => 'fatal', autovacuum => 'off');
$pg->start(SKEW_MS);
my %is_prepared = map { $_ => 1 } $t->htool_wait;

my $db = $pg->session;
create_extension($db);
$t->make_server($db, 'hbase');
my ($at, $map) = ("at bigint OPTIONS (column ':timestamp')", "m jsonb OPTIONS (column 'cf:m*')");
my ($marked, $upsert) = ("family 'cf', row_marker 'cf:_'", "insert_mode 'upsert'");
my %tables = (
	plain => [ 'v text, w text', $marked ],
	unmarked => [ 'v text, w text', "family 'cf'" ],
	counter => [ "n bigint OPTIONS (encoding 'binary'), u text", $marked ],
	mapped => [ "v text, $map", $marked ],
	timed => [ "$at, v text", $marked ],
	expiring => [ 'v text, w text', "$marked, row_ttl '86400s'" ],
	mob => [ 'v text, w text', "family 'mob'" ],
	versions => [ "$at, v text, w text", "family 'cf', shape 'versions'" ],
	cells => [ "$at, q text OPTIONS (column ':qualifier') COLLATE \"C\", v bytea OPTIONS (column ':value')",
		"family 'cf', shape 'cells'" ],
);
for my $name (sort keys %tables)
{
	my ($columns, $options) = @{ $tables{$name} };
	my $rest = "(k text OPTIONS (column ':key') COLLATE \"C\", $columns)"
		. " SERVER hbase OPTIONS (table_name '$table', $options";
	$db->do("CREATE FOREIGN TABLE $name $rest); CREATE FOREIGN TABLE ${name}_upsert $rest, $upsert);"
		. " ANALYZE $name, ${name}_upsert");
}

# Returns the RPCs that read or write rows, counted by method, and the SQLSTATE of a failure.
sub run
{
	my ($mode, $prefix, $sql) = @_;
	my %calls;
	local $db->{PrintWarn} = 1;
	local $SIG{__WARN__} = sub { $calls{$1}++ if $_[0] =~ /took \d+ ms for (Get|Scan|Mutate|Multi|ExecService)\b/ };
	$db->do("SET htable_fdw.write_mode = '$mode'");
	my $state = '';
	for my $statement (split /; /, $sql =~ s/@/$prefix/gr)
	{
		$state ||= state_of($db, $statement);
	}
	$db->do('ROLLBACK') if $state;
	return join ', ', (map { "$calls{$_} $_" } sort keys %calls), $state || ();
}

# The first statements also locate the region, and find out what its server can do.
for my $mode (qw(through transaction))
{
	run($mode, $prefixes[0],
		q{UPDATE plain SET v = v || w WHERE k IN ('@a', '@b'); UPDATE counter SET n = n + 1 WHERE k = '@a'});
}
$db->do('SET htable_fdw.log_min_duration = 0; SET client_min_messages = log');
shift @prefixes;
for my $run (@runs)
{
	my $began = now_ms();
	$run->{prefix} = shift @prefixes // die "too many cases have stalled\n";
	$run->{calls} = run(@$run{qw(mode prefix sql)});
	redo if now_ms() - $began > STALLED_MS;
}
$db->disconnect;
$pg->stop;

sub class_of
{
	my ($timestamp) = @_;
	for my $class ([ old => OLD ], [ future => FUTURE ])
	{
		my $offset = $timestamp - $class->[1];
		return $class->[0] . ($offset ? sprintf '%+d', $offset : '') if abs $offset < NEAR_MS;
	}
	my $ahead = $timestamp - time * 1000;
	return abs $ahead < SKEW_MS / 2 ? 'server' : abs($ahead - SKEW_MS) < SKEW_MS / 2 ? 'client' : $timestamp;
}

my %left;
for my $line (grep { !$is_prepared{$_} } $t->htool("dump-raw\t$table"))
{
	my ($key, undef, $qualifier, $timestamp, $type, $value) = split /\t/, $line, -1;
	my ($prefix, $row) = unpack 'a3 a*', $key;
	push @{ $left{$prefix}{ "$row\@" . class_of($timestamp) } },
		$type eq 'Put' ? "$qualifier=" . $value =~ s/^(?:\\x00)+//r : "$type($qualifier)";
}

for my $run (@runs)
{
	my $rows = $left{ $run->{prefix} } // {};
	my $cells = join '; ', map { "$_ @{ $rows->{$_} }" } sort keys %$rows;
	my $expected = first { $_->{mode} =~ /^(?:both|$run->{mode})$/
		&& (!$_->{before} || release_is_before($_->{before})) } @{ $run->{expected} };
	is("$run->{calls} | " . ($cells || 'nothing'), $expected->{text}, "$run->{name}, $run->{mode}");
}

$t->finish;
done_testing;
