# helper_programs.pl - the library finds its programs in its own directory, wherever that is: PostgreSQL 18 loads
# extensions from several.
use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableNode;
use HTableTest qw(put sqlstate_of);
use Test::More;

my $t = HTableTest->begin('helper_programs', bare => 1);
my $table = $t->table('rows');
$t->htool("create\t$table\tcf", put($table, 'a', 'cf', 'n', '1'));
chomp(my $installed = qx{'$ENV{PG_CONFIG}' --pkglibdir});
my $folder = tempdir(CLEANUP => 1);
chmod 0755, $folder;

sub copy_installed
{
	my ($file) = @_;
	return system('cp', '-p', "$installed/$file", $folder) == 0;
}

my $pg = HTableNode->without_preloading('app');
my $db = $pg->session('postgres');
copy_installed('htable_fdw.so') or BAIL_OUT("no library in $installed");
$db->do("CREATE FUNCTION handler() RETURNS fdw_handler LANGUAGE c AS '$folder/htable_fdw', 'htable_fdw_handler'");
$db->do("CREATE FUNCTION validator(text[], oid) RETURNS void"
	. " LANGUAGE c AS '$folder/htable_fdw', 'htable_fdw_validator'");
$db->do('CREATE FOREIGN DATA WRAPPER moved HANDLER handler VALIDATOR validator');
# A unique option "hosts" keeps the session from using cluster locations that other sessions have shared.
$db->do("CREATE SERVER moved FOREIGN DATA WRAPPER moved"
	. " OPTIONS (quorum '$ENV{HTABLE_QUORUM}', hosts 'folder-$$=127.0.0.1')");
$db->do('CREATE USER MAPPING FOR CURRENT_USER SERVER moved');
$db->do("CREATE FOREIGN TABLE rows (k text OPTIONS (column ':key'), n text)"
	. " SERVER moved OPTIONS (table_name '$table', family 'cf')");

is(sqlstate_of($db, sub { $db->selectrow_array('SELECT n FROM rows') }), '58000',
	'without its program the library says so');
like($db->errstr, qr{\Q$folder\E/htable_quorum}, '... and where it looked');
copy_installed('htable_quorum');
is($db->selectrow_array('SELECT n FROM rows'), 1, 'with the program beside it, it reads HBase');

$db->disconnect;
$pg->finish;
$t->finish;
done_testing();
