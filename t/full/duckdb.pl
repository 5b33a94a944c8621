# duckdb.pl - the pipes of docs/guide/loading.md load Parquet and ORC with each value as it was, or load nothing.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Basename qw(dirname);
use File::Temp;
use HTableTest;
use HTableUtils qw(text_of);
use Test::More;

use constant ROWS => 3000;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run this test with ./sandbox test full/duckdb');
my $t = HTableTest->begin('duckdb');
my $db = $t->connect;
my $table = $t->table('person');
my $directory = File::Temp->newdir;

# The package's launcher names the directory in which it was installed, so the program itself is used.
my ($programs) = glob dirname($python) . '/../lib/python*/site-packages/duckdb_cli';
local $ENV{PATH} = "$programs:$ENV{PATH}";
local $ENV{PGDATABASE} = $db->{pg_db};

sub write_parquet
{
	my ($name, $query) = @_;
	return system('duckdb', '-c', "COPY ($query) TO '$directory/in/$name.parquet'") == 0 || die "no $name.parquet\n";
}

my ($pipe, $orc_script) = text_of("$FindBin::RealBin/../../docs/guide/loading.md")
	=~ /^## Loading Parquet.*?^```sh\n(.*?)^```.*?^```python\n(.*?)^```/ms;

# Runs the manual's commands, and returns whether they succeeded.
sub load { return system('sh', '-c', "cd '$directory' && exec > log 2>&1\n$pipe") == 0 }

mkdir "$directory/in" or die "mkdir: $!\n";
$t->htool("create\t$table\td");
$db->do("CREATE FOREIGN TABLE person (id text OPTIONS (column ':key'), nama text, umur int) SERVER hbase"
	. " OPTIONS (table_name '$table', family 'd', row_marker 'd:_')");

ok(!load(), 'a missing file fails the load');
write_parquet('a', "SELECT 'p' || i AS id, 'n' AS nama, 1 AS umur FROM range(" . ROWS . ') AS r(i)');
{
	# DuckDB buffers its output, so a wrapper imitates a failure halfway.
	local $ENV{PATH} = "$directory:$ENV{PATH}";
	open my $wrapper, '>', "$directory/duckdb" or die "duckdb: $!\n";
	print {$wrapper} "#!/bin/sh\n" . qq{'$programs/duckdb' "\$@" | head -n 1500\nexit 1\n};
	close $wrapper or die "duckdb: $!\n";
	chmod 0755, "$directory/duckdb";
	ok(!load(), 'so does a failure of DuckDB halfway');
}
like(text_of("$directory/log"), qr/^COPY [1-9]/m, '... although PostgreSQL has received rows');
is($db->selectrow_array('SELECT count(*) FROM person'), 0, '... and none is loaded');

unlink glob "$directory/in/*";
my @rows = ([ 'a', undef, undef ], [ 'b', '', 0 ], [ 'c', qq{x,"y"\r\nz}, -1 ], [ 'd', '\N', 1 ], [ 'e', '\.', 2 ],
	[ 'f', ' NULL ', 3 ]);
my $values = join ', ', map { '(' . join(', ', map { defined ? "'$_'" : 'NULL' } @$_) . ')' } @rows;
write_parquet('a', "SELECT umur::int AS umur, nama, id FROM (VALUES $values) AS v(id, nama, umur)");
ok(load(), 'a whole file is loaded') or diag(text_of("$directory/log"));
is_deeply($db->selectall_arrayref('SELECT * FROM person ORDER BY id'), \@rows, '... with each value as it was');

# Replaces the files with those that Python's statements write.
sub write_arrow
{
	my ($statements) = @_;
	unlink glob "$directory/in/*";
	return system($python, '-c', "import os, pyarrow as pa\nfrom pyarrow import orc, parquet\nos.chdir('$directory')\n"
			. $statements) == 0 || die "pyarrow has failed\n";
}

# Spark and Hive write an instant to Parquet as INT96.
$db->do('DROP FOREIGN TABLE person; CREATE TABLE person (id text, nama text, umur timestamptz)');
local $ENV{PGTZ} = 'Asia/Jakarta';
my $arrow = q{t = pa.table({'id': ['a', 'b'], 'nama': ['', None], 'umur': pa.array([0, None], pa.timestamp('s'))})};
my $instants = 'DELETE FROM person RETURNING id, nama, extract(epoch FROM umur)::int';
my @instants = ([ 'a', '', 0 ], [ 'b', undef, undef ]);
write_arrow("$arrow; parquet.write_table(t, 'in/a.parquet', use_deprecated_int96_timestamps=True, store_schema=False)");
load();
is_deeply($db->selectall_arrayref($instants), \@instants, "Parquet's instants do not depend on the session's zone");

write_arrow("$arrow; orc.write_table(t, 'in/a.orc')");
local $ENV{ORC_SCRIPT} = $orc_script;
$pipe =~ s/PROGRAM '.*' CSV/PROGRAM '$python -c "\$ORC_SCRIPT"' CSV/;
ok(load(), 'ORC is loaded') or diag(text_of("$directory/log"));
is_deeply($db->selectall_arrayref($instants), \@instants, '... with each value as it was');

$db->disconnect;
$t->finish;
done_testing();
