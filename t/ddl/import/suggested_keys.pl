# suggested_keys.pl - the statement that an import suggests for a row key works as printed, and lets a search read a
# key range.  Keys that only resemble such designs get none.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use Digest::MD5 qw(md5 md5_hex);
use HTableTest qw(put messages_of explain_text);
use Test::More;

use constant { USERS => 20, EVENTS => 5, LONG_MAX => 9_223_372_036_854_775_807, JANUARY => 1_767_225_600_000 };

my $t = HTableTest->begin('suggested_keys');
my $db = $t->connect;
my $table = $t->table('t');
$db->do('SET client_min_messages = notice');

sub long { return pack 'q>', $_[0] }

sub uuid { return pack 'Nnnna6', $_[0] * 99_991, 7, 0x4001, 0x8001, 'abcdef' }

# Returns a row's puts.  The cells "user" and "key1" have names that a suggestion must quote or avoid.
sub row
{
	my ($key_of, $user, $time) = @_;
	my %cells = (user => "user$user", kind => 'person', number => long($user * 7), key1 => $user % 10, v => "$time");
	return map { put($table, $key_of->($user, $time), 'cf', $_, $cells{$_}) } sort keys %cells;
}

# Fills the table with an event of each user on each of the first days of January, and returns the import's notices.
sub imported
{
	my ($key_of) = @_;
	my @puts;
	for my $user (1 .. USERS)
	{
		push @puts, map { row($key_of, $user, JANUARY + $_ * 86_400_000 + $user * 1001) } 0 .. EVENTS - 1;
	}
	$t->htool("create\t$table\tcf", @puts);
	return messages_of($db, qq{DROP FOREIGN TABLE IF EXISTS $table; IMPORT FOREIGN SCHEMA "default" LIMIT TO ($table)}
		. q{ FROM SERVER hbase INTO public OPTIONS (source 'hbase', types 'detect')});
}

sub suggestion { return ($_[0] =~ /run: (ALTER FOREIGN TABLE \S+ DROP id,.*?;)$/ms)[0] }

sub compact_time
{
	my @time = gmtime($_[0] / 1000);
	return sprintf '%04d%02d%02d%02d%02d%02d', $time[5] + 1900, $time[4] + 1, @time[ 3, 2, 1, 0 ];
}

# Each design has its key, and a search for the last two events of user 12.
my $since = q{>= '2026-01-04 00:00+00'};
my @designs = (
	[ 'a long and a time', sub { long($_[0]) . long($_[1]) }, "key1_part = 12 AND key2 $since" ],
	[ 'text, a delimiter and a reversed time', sub { "u$_[0]#" . long(LONG_MAX - $_[1]) },
		"key1_part = 'u12' AND key2 $since" ],
	[ 'two texts that end with zero bytes, and a time', sub { "eu\0u$_[0]\0" . long($_[1]) },
		"key1_part = 'eu' AND key2 = 'u12' AND key3 $since" ],
	[ 'text of fixed width and a time', sub { sprintf('u%03d', $_[0]) . long($_[1]) },
		"key1_part = 'u012' AND key2 $since" ],
	[ 'a UUID and a reversed number', sub { uuid($_[0]) . long(LONG_MAX - int(($_[1] - JANUARY) / 86_400_000)) },
		"key1_part = '" . unpack('H*', uuid(12)) . "' AND key2 >= 3" ],
	[ 'text and a reversed time in text', sub { "u$_[0]_" . (LONG_MAX - $_[1]) }, "key1_part = 'u12' AND key2 $since" ],
	[ 'text and a time of 14 digits', sub { "u$_[0]_" . compact_time($_[1]) . '_x' },
		"key1_part = 'u12' AND key2 $since" ],
	[ 'a salt, a time and text', sub { chr($_[0]) . long($_[1]) . "u$_[0]" }, "key1_part = '\\x0c' AND key2 $since" ],
	[ 'a time, a long and an integer', sub { long($_[1]) . long(300 + $_[0]) . pack 'N', 1 },
		"key1_part IN ('2026-01-04 00:00:12.012+00', '2026-01-05 00:00:12.012+00')" ],
	[ 'only a reversed time', sub { long(LONG_MAX - $_[1]) }, q{key1_part >= '2026-01-05 00:00:19+00'} ],
	[ 'an MD5 and a negated time', sub { md5("user$_[0]") . long(-$_[1]) },
		q{"user" = 'user12' AND key2 <= -} . (JANUARY + 3 * 86_400_000) ],
	[ 'the MD5 of two cells, a time and random bytes', sub { md5("person-user$_[0]") . long($_[1]) . md5($_[1]) },
		qq{kind = 'person' AND "user" = 'user12' AND key2 $since} ],
	[ 'the MD5 of a number in hex, and a time in text', sub { md5_hex($_[0] * 7) . $_[1] },
		"number = 84 AND key2 $since" ],
	[ 'four digits of an MD5, and two parts', sub { substr(md5_hex("user$_[0]"), 0, 4) . "_$_[1]_x" },
		qq{"user" = 'user12' AND key2 $since} ],
	[ 'reversed text and a time', sub { reverse("user$_[0]") . '|' . long($_[1]) },
		qq{"user" = 'user12' AND key2 $since} ],
	[ 'a reversed, padded number and a reversed time in text',
		sub { reverse(sprintf '%08d', $_[0] * 7) . '_' . (LONG_MAX - $_[1]) }, "number = 84 AND key2 $since" ]);
for my $design (@designs)
{
	my ($name, $key_of, $search) = @$design;
	my $notices = imported($key_of);
	my $query = "SELECT * FROM $table WHERE $search";
	unlike(messages_of($db, suggestion($notices) // 'no suggestion'), qr/ERROR|WARNING/, "$name: the statement works")
		or diag $notices;
	is($db->selectrow_array("SELECT count(*) FROM ($query) q"), 2, '... and the search finds its rows');
	my ($examined) = explain_text($db, $query, 'ANALYZE') =~ /HBase Rows Examined: (\d+)/;
	cmp_ok($examined, '<=', 2, '... by a key range');
}

$db->do("INSERT INTO $table (number, key2) VALUES (123456789, '2026-01-01')");
is($db->selectrow_array("SELECT key1_part FROM $table WHERE number = 123456789"), '987654321',
	'a number that outgrows its padding keeps all digits');

# ---- keys that get no such suggestion ----

is(suggestion(imported(sub { md5("@_") . md5($_[1]) })), undef, 'random bytes are not split');
is(suggestion(imported(sub { "u$_[0]" . long($_[1]) })), undef, 'nor is text without an end');
is(suggestion(imported(sub { long($_[0]) . long($_[0] == 7 ? $_[1] - JANUARY : $_[1]) })), undef,
	'nor a key that holds a time only in most rows');
unlike(imported(sub { md5($_[0] == 7 ? 'renamed' : "user$_[0]") . long($_[1]) }), qr/derived/,
	'a part is not derived if one sampled row contradicts that');
for my $integers (
	sub { long(100_000 + $_[0]) . pack 'N', $_[1] / 1000 },
	sub { long(300 + $_[0]) . pack 'N', $_[1] / 1000 },
	sub { long($_[0]) . pack('N', 1) . long(($_[1] - JANUARY) / 1000) })
{
	is(suggestion(imported($integers)), undef, 'no time is found across two integers');
}
unlike(imported(sub { reverse(sprintf '%08d', $_[0] * 7) . sprintf '%06d', ($_[1] - JANUARY) / 86_400_000 }),
	qr/derived/, 'a part is not derived if its padding may belong to the next number');
unlike(imported(sub { $_[0] % 10 . "_$_[1]" }), qr/derived/, 'a single digit is not its own reversal');

# ---- hints for a time that is declared in another way than it is stored ----

my $binary = q{encoding 'binary'};
my $descending = qq{$binary, "order" 'desc'};
for my $case (
	[ 'negated', sub { long(-$_[1]) }, $descending, qr/as bigint.*to_timestamp\(-at / ],
	[ 'plain', sub { long($_[1]) }, $descending, qr/Drop the column's option "order"/ ],
	[ 'reversed', sub { long(LONG_MAX - $_[1]) }, $binary, qr/option "order" 'desc'/ ],
	[ 'reversed number in place of a', sub { long(LONG_MAX - 7) }, $binary, qr/as bigint with "order" 'desc'/ ],
	[ 'reversed text', sub { LONG_MAX - $_[1] }, q{format 'epoch_milliseconds'}, qr/digits look like.*"order" 'desc'/ ])
{
	my ($name, $time_of, $options, $hint) = @$case;
	$t->htool("create\t$table\tcf", put($table, $time_of->(1, JANUARY) . '#tail', 'cf', 'v', 'x'));
	my $create = "CREATE FOREIGN TABLE wrong (at timestamptz(3) OPTIONS (column ':key', $options, terminator '#'),"
		. " tail bytea OPTIONS (column ':key')) SERVER hbase OPTIONS (table_name '$table', family 'cf')";
	like(messages_of($db, "$create; TABLE wrong"), qr/ERROR.*HINT: .*$hint/s,
		"a $name time gets its declaration as a hint");
}

$db->disconnect;
$t->finish;
done_testing();
