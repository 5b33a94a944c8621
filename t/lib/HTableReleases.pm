# HTableReleases - lets a test's own PostgreSQL servers run earlier releases of the extension.
#
#	install($version)	replaces the extension's files as a package does; running processes keep their library
#
# The first call copies the sandbox's PostgreSQL tree, and puts the copy's programs first in PATH.  So call it before
# you start a server.  tools/sandbox/releases.sh builds the releases, and names each build in a variable such as
# HTABLE_RELEASE_1_3.  A version without such a variable stands for the sandbox's own build.
package HTableReleases;

use strict;
use warnings;

use Exporter 'import';
use File::Temp;

our @EXPORT_OK = qw(install);

my ($lib, $share, $tree, $copy);

sub _copied { return $copy . substr $_[0], length $tree }

sub _copy_tree
{
	(my $bin, $lib, $share) = split /\n/, qx("$ENV{PG_CONFIG}" --bindir --pkglibdir --sharedir);
	($tree) = $bin =~ m{^(.*/pgroot)/} or die "$bin is not in a sandbox\n";
	$copy = File::Temp->newdir('htable_releases.XXXXXX', TMPDIR => 1);
	system('cp', '-a', "$tree/.", "$copy") == 0 or die "cp: $?\n";
	$ENV{PATH} = _copied($bin) . ":$ENV{PATH}";
	return;
}

sub install
{
	my ($version) = @_;
	_copy_tree() if !$copy;
	my $build = $ENV{ 'HTABLE_RELEASE_' . $version =~ tr/./_/r };
	my %from = ($lib => $build ? "$build/lib" : $lib,
		"$share/extension" => ($build ? "$build/share" : $share) . '/extension');

	# A background worker may load the library at any moment, so each file is renamed into place.
	for my $target (keys %from)
	{
		my $staged = File::Temp->newdir(DIR => _copied($target));
		system('cp', glob("'$from{$target}/htable_*'"), "$staged") == 0 or die "cp: $?\n";
		rename $_, _copied($target) . s{.*/}{/}r or die "$_: $!\n" for glob "'$staged/*'";
	}
	return;
}

1;
