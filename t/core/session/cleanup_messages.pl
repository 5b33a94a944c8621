# cleanup_messages.pl - a warning during an abort, or a log line from within the client, raises no error of its own,
# even if the running statement has a character that the client's encoding lacks.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use HTableTest;
use HTableUtils qw(outcome);
use Test::More;

my $t = HTableTest->begin('cleanup_messages');
my $db = $t->connect;
my $table = $t->table('rows');
$t->htool("create\t$table\tcf");
$db->do($_) for "CREATE FOREIGN TABLE t (k int OPTIONS (column ':key'), n int)"
	. " SERVER hbase OPTIONS (table_name '$table', family 'cf', batch_size '1', write_mode 'through')",
	q{CREATE FUNCTION load(first int, last int) RETURNS text LANGUAGE plpgsql AS $$
	  BEGIN INSERT INTO t SELECT i, 1 / i FROM generate_series(first, last) AS i ON CONFLICT DO NOTHING;
	  RETURN 'loaded';
	  EXCEPTION WHEN division_by_zero THEN RETURN 'caught'; END $$},
	q{CREATE FUNCTION job(first int, last int, OUT result text) LANGUAGE plpgsql AS $$
	  BEGIN EXECUTE format('SELECT load(%s, %s) -- %s', first, last, chr(8364)) INTO result; END $$},
	'SET client_encoding = LATIN1', 'SET client_min_messages = log';

my $said = '';
local $SIG{__WARN__} = sub { $said .= shift };
local $db->{PrintWarn} = 1;
is(outcome($db, 'SELECT job(-5, 5)'), 'caught', 'an EXCEPTION block catches a statement that has written rows');
like($said, qr/the failed statement has written.*Rows written: 5,/s, '... of which a warning tells');
$db->do('SET htable_fdw.log_min_duration = 0');
is(outcome($db, 'SELECT job(1, 5)'), 'loaded', 'a statement whose RPCs are logged succeeds');
like($said, qr/HBase server .* took/, '... and the client gets the lines');

$t->finish;
done_testing();
