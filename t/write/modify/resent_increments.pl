# resent_increments.pl - after lost responses an increment counts once, and never silently returns another's value.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableGate;
use HTableTest qw(put release_is_before);
use Test::More;

plan skip_all => 'the server does not recognize a resent conditional Increment' if release_is_before('2.4.4');

my $t = HTableTest->begin('resent_increments');
my ($db, $other) = map { $t->connect } 1, 2;
my $table = $t->table('counter');
my $gate = HTableGate->for_sandbox;
$gate->watch('Multi');
$t->htool("create\t$table\tcf");
$t->make_server($db, 'gated', hosts => $gate->hosts);
$db->do(qq{CREATE FOREIGN TABLE $_ (k text OPTIONS (column ':key') COLLATE "C", n bigint OPTIONS (encoding 'binary'))}
	. " SERVER $_ OPTIONS (table_name '$table', family 'cf', write_mode 'through')") for qw(hbase gated);
$db->do('SET client_min_messages = warning; CREATE TABLE returned (value text)');
my $key = 'counter0';

# Adds 1 to a new counter, and loses so many responses.  Another session adds 10 before each resend.  Returns the
# SQLSTATE or the returned value, a mark for the warning, and the counter.
sub increment
{
	my ($returning, $losses, $flushes) = @_;
	my ($attempts, $warned) = (0, '');
	local $SIG{__WARN__} = sub { $warned = ' warned' if $_[0] =~ /WARNING: .* another update/ };
	local $db->{PrintWarn} = 1;
	$key++;
	$other->do('TRUNCATE returned');
	$t->htool(put($table, $key, 'cf', 'n', "\0" x 8, 1000), $flushes ? "flush\t$table" : ());
	my ($state) = $gate->run($db, "DO \$\$DECLARE v text; BEGIN UPDATE gated SET n = n + 1 WHERE k = '$key'"
		. " RETURNING $returning INTO v; INSERT INTO returned VALUES (v); END\$\$", sub {
			return if $_[3] !~ /$key.*FilterList/s;
			$other->do("UPDATE hbase SET n = n + 10 WHERE k = '$key'") if $attempts;
			$t->htool("flush\t$table") if $attempts && $flushes;
			return $attempts++ < $losses ? 'answer' : undef;
		});
	return ($state || $other->selectrow_array('TABLE returned') // 'NULL') . "$warned, "
		. $other->selectrow_array("SELECT n FROM hbase WHERE k = '$key'");
}

is(increment('n', 0), '1, 1', 'without a loss there is no warning');
is(increment('n', 1), '1 warned, 11', 'the second attempt returns the value of the first');
is(increment('n', 2), '40003, 21', 'the third attempt would return the value of the other session');
is(increment('length(k)', 2), '8, 21', '... which does not concern other columns');
is(increment('n', 1, 'flush'), '40003, 11', 'an older value does not stand in for one that a flush has dropped');

$t->finish;
done_testing;
