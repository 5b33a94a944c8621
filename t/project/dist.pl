# dist.pl - the archive of `make dist` is right, and so is the version in every file that names one.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use IO::Uncompress::Unzip qw($UnzipError);
use JSON::PP;
use Test::More;
use Time::Piece;

my $root = abs_path("$FindBin::RealBin/../..");
plan(skip_all => 'not a checkout') if !-e "$root/.git";

my $clone = tempdir(CLEANUP => 1);
my @git = ('git', '-C', $clone);
system('git', '-c', "safe.directory=$root", 'clone', '-q', '--depth', '1', "file://$root", $clone) == 0
	or die "git: $?";

sub text_of
{
	my ($name) = @_;
	open(my $file, '<', $name) // die "$name: $!";
	local $/;
	return scalar readline $file;
}

# Runs make-dist with these environment variables.  Returns the archive's name, and its files' contents by name.
sub archive
{
	my (%settings) = @_;
	local @ENV{keys %settings} = values %settings;
	open(my $out, '-|', 'sh', '-c', "cd '$clone' && exec '$root/tools/make-dist' 2>/dev/null") // die "make-dist: $!";
	my $name = readline $out;
	return if !close $out;
	chomp $name;
	my $zip = IO::Uncompress::Unzip->new("$clone/$name") // die "$name: $UnzipError";
	my %files;
	do
	{
		my $entry = $zip->getHeaderInfo()->{Name};
		$files{$entry} = do { local $/; readline $zip } if $entry !~ m{/$};
	} while ($zip->nextStream() == 1);
	return ($name, \%files);
}

# Commits a control file whose version differs from that in META.json.
sub release
{
	my ($new) = @_;
	my $control = text_of("$clone/htable_fdw.control") =~ s/^(default_version = ).*/$1'$new'/mr;
	open(my $file, '>', "$clone/htable_fdw.control") // die $!;
	print {$file} $control;
	close $file or die $!;
	system(@git, qw(-c user.name=t -c user.email=t commit -qam release)) == 0 or die "git: $?";
	return;
}

my ($version) = text_of("$clone/htable_fdw.control") =~ /^default_version = '(.+)'$/m;
my ($full) = map { tr/.// < 2 ? "$_.0" : $_ } $version;
delete @ENV{qw(REPOSITORY BUGTRACKER)};

my ($name, $files) = archive();
is($name, "htable_fdw-$full.zip", 'the archive has the name and the version of the extension');
open(my $list, '-|', @git, 'ls-files') // die "git: $!";
chomp(my @tracked = readline $list);
close $list or die "git: $?";
is_deeply([ sort keys %{$files} ], [ sort map { "htable_fdw-$full/$_" } @tracked ],
	'it holds the last commit in a folder of that name');

my $meta = decode_json($files->{"htable_fdw-$full/META.json"});
ok(exists $files->{"htable_fdw-$full/$meta->{provides}{htable_fdw}{$_}"}, "META.json's $_ is there")
	foreach qw(file docfile);
ok(!exists $meta->{resources}, 'no address is made up where origin is a folder');

system(@git, 'remote', 'set-url', 'origin', 'https://me:secret@code.example/x/htable_fdw.git') == 0 or die "git: $?";
$meta = decode_json((archive())[1]{"htable_fdw-$full/META.json"});
is_deeply($meta->{resources}, {
	repository => { type => 'git', url => 'https://code.example/x/htable_fdw.git',
		web => 'https://code.example/x/htable_fdw' },
	bugtracker => { web => 'https://code.example/x/htable_fdw/issues' },
}, 'addresses come from an origin on the web, without its password');

$meta = decode_json((archive(REPOSITORY => 'http://git.example/y', BUGTRACKER => 'http://bugs.example/'))[1]
	{"htable_fdw-$full/META.json"});
is_deeply([ $meta->{resources}{repository}{url}, $meta->{resources}{bugtracker}{web} ],
	[ 'http://git.example/y', 'http://bugs.example/' ], 'and from who packages, if given');
is(scalar archive(REPOSITORY => 'git@git.example:y'), undef, 'who must name an address on the web');

release('7.8');
$meta = decode_json((archive())[1]{'htable_fdw-7.8.0/META.json'});
is_deeply([ $meta->{version}, $meta->{provides}{htable_fdw}{version} ], [ '7.8.0', '7.8.0' ],
	'the version comes from htable_fdw.control');

is(decode_json(text_of("$root/META.json"))->{version}, $full, 'META.json of the checkout has it too');
like(text_of("$root/debian/changelog"), qr/\A\S+ \(\Q$version\E-\d/, 'debian/changelog begins with the version');
my ($newest) = grep { $_ ne 'Unreleased' } text_of("$root/CHANGELOG.md") =~ /^## (.*)/mg;
is($newest, $version, 'CHANGELOG.md begins with it, or with what is not released');

my %released = text_of("$root/CHANGELOG.md") =~ /^## (\S+)\n\nReleased on ([\d-]+)\./mg;
my %packaged = text_of("$root/debian/changelog") =~ /^\S+ \(([\d.]+)-1\).*?^ -- .*?>  \w+, +(\d+ \w+ \d+)/msg;
$_ = Time::Piece->strptime($_, '%d %b %Y')->ymd foreach values %packaged;

# Version 1.0 has no package, and Debian's format demands a date even before a release.
delete $released{'1.0'};
delete $packaged{$version} if !$released{$version};
is_deeply(\%packaged, \%released, 'both changelogs give each release the same date');

done_testing();
