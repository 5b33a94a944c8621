# birth_times.pl - on a file system without birth times, such as NFS, chown and chmod do not fence the original, and
# its copies are still fenced.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../../lib";

use File::Temp;
use HTableBackup qw(faults said);
use HTableTest;
use Test::More;

my $t = HTableTest->begin('birth_times');

# No such file system can be mounted without privileges, so a library hides the birth times from the servers.
my $directory = File::Temp->newdir;
my $library = "$directory/no_birth_times.so";
open my $compiler, '|-', qw(cc -shared -fPIC -x c - -ldl -o), $library or die "cc: $!\n";
print {$compiler} <<'END';
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/stat.h>

int statx(int directory, const char *path, int flags, unsigned mask, struct statx *result)
{
	__typeof__(statx) *real = dlsym(RTLD_NEXT, "statx");
	int status = real(directory, path, flags, mask, result);

	result->stx_mask &= ~STATX_BTIME;
	return status;
}
END
close $compiler or die "the library was not built\n";
chmod 0755, "$directory", $library;

sub start_without_birth_times
{
	my ($server) = @_;
	$server->{launcher} = [ 'env', "LD_PRELOAD=$library" ];
	$server->start;
	return $server;
}

my $app = HTableBackup->new($t);
my $pg = $app->{pg};
$pg->stop;
start_without_birth_times($pg);
$app->move('item', 'id int PRIMARY KEY', 'INSERT INTO item@ VALUES (1)');
$app->backup;
ok($pg->shell('ls data/htable_fdw.made.*'), 'the server has found no birth time');
$pg->stop;
my $cold = $pg->sibling("cp -a $pg->{home}/data data", HTableBackup::SETTINGS);
$pg->shell('chown -R --reference=data data; chmod -R go-w data') or die $pg->printed;
$pg->start;
is(said($pg->db, 'INSERT INTO item VALUES (2); INSERT INTO item_twin VALUES (2)') . $app->obstacle, '',
	'after chown and chmod, the original writes without a gap');

for ([ $cold, 'a copy of the files' ], [ $pg->base_backup(HTableBackup::SETTINGS), 'a base backup' ])
{
	my ($copy, $name) = @$_;
	like(said(start_without_birth_times($copy)->db, 'DELETE FROM item'), qr/^55000 .*has been copied.*no later COMMIT/s,
		"$name is fenced, and the hint says when it may take over");
	$copy->finish;
}
is(faults($pg->db, 'item'), '', 'the original has its rows');

# A file system may give the restored files the inode numbers of the removed ones.
$pg->stop;
$pg->shell('tar cf cold.tar data') or die $pg->printed;
for my $round (1 .. 2)
{
	$pg->shell('rm -rf data; tar xf cold.tar') or die $pg->printed;
	$pg->start;
	like(said($pg->db, 'DELETE FROM item'), qr/^55000 .*has been copied/s, "a backup in its place is fenced ($round)");
	said($pg->db, 'SELECT htable_backup_take_over()');
	$pg->stop;
	$pg->shell('tar cf cold.tar data') or die $pg->printed;
}
$pg->start;

$app->finish;
done_testing();
