# images.pl - docker/ read as text, without a container engine: the database outlives its
# container, nothing that this machine has built gets in, and the libraries are there.
use strict;
use warnings;

use Cwd qw(abs_path);
use File::Temp qw(tempdir);
use FindBin;
use Test::More;

my $root = abs_path("$FindBin::RealBin/../..");

sub text_of
{
	my ($name) = @_;
	open(my $file, '<', "$root/$name") // die "$name: $!";
	local $/;
	return scalar readline $file;
}

sub run
{
	my (@command) = @_;
	open(my $out, '-|', @command) // die "$command[0]: $!";
	my @lines = readline $out;
	close $out or die "@command failed";
	chomp @lines;
	return @lines;
}

my $compose = text_of('docker/compose.yaml');
my ($volume) = $compose =~ m{^ +- postgres:(/\S+)$}m;
my ($data) = $compose =~ m{^ +PGDATA: (/\S+)$}m;

like($data, qr{^\Q$volume\E/}, 'the database is in the volume that has a name');
unlike($data, qr{^/var/lib/postgresql/data(/|$)}, 'and not in the one that images before 18 declare');
like($data, qr/\$\{PG_MAJOR:-\d+\}/, 'each major version has its own');

# Beside data in N/docker the entry point of another version ends with an error.
unlike($data, qr{/docker$}, 'and starts beside the others');

my $dockerfile = text_of('docker/Dockerfile');
my ($build) = $dockerfile =~ /^FROM \S+ AS build$(.*?)^FROM /ms;
my ($final) = $dockerfile =~ /.*^FROM [^\n]+\n(.*)/ms;

# A pattern of .dockerignore, for a path or a folder above it.
sub pattern_of
{
	my ($text) = @_;
	my %words = ('**/' => '(?:.*/)?', '*' => '[^/]*');
	$text =~ s{(\*\*/|\*)|([^*]+)}{defined $1 ? $words{$1} : quotemeta $2}ge;
	return qr{^$text(?:/|$)};
}

# As Docker reads it, the last line that fits a path decides.
my @rules = map { /^(!?)(.+)$/ ? [ $1 eq '', pattern_of($2) ] : () } grep { !/^#/ } split /\n/, text_of('.dockerignore');

sub is_sent
{
	my ($path) = @_;
	my ($last) = grep { $path =~ $_->[1] } reverse @rules;
	return !$last || !$last->[0];
}

SKIP:
{
	skip('not a checkout', 4) if !-e "$root/.git";
	my @git = ('git', '-c', "safe.directory=$root", '-C', $root, 'ls-files');
	my @sources = run(@git, '--cached', '--others', '--exclude-standard');
	my %source = map { $_ => 1 } @sources;

	# What a build leaves behind, whether or not there was one.
	my @built = (qw(fdw/scan/scan.o fdw/scan/scan.d regionclient/htable_quorum regionclient/htable_ticket regionclient/htable_sink
		regionclient/wire/wire.pb-c.c htable_fdw.so .built-for .sandbox/state), run(@git, '--others', '--ignored',
		'--exclude-standard', 'fdw', 'regionclient'));
	is_deeply([ grep { is_sent($_) } @built ], [], 'nothing that was built here is sent to the image');
	my @copied = map { my @words = split; @words[0 .. $#words - 1] } $dockerfile =~ /^COPY (?!--from)(.+)$/mg;
	my @wanted = grep { my $path = $_; grep { $path =~ m{^\Q$_\E(/|$)} } @copied } @sources;
	is_deeply([ grep { !is_sent($_) } @wanted ], [], 'all sources are that it copies');

	my ($steps) = $build =~ /^RUN (make .*)$/m;
	my ($first) = split / && /, $steps;
	my $copy = tempdir(CLEANUP => 1);
	foreach my $line ($build =~ /^COPY (.+)$/mg)
	{
		my @words = split ' ', $line;
		my $to = pop @words;
		system('cp', '-r', (map { "$root/$_" } @words), "$copy/$to") == 0 or die "cp: $?";
	}
	system('touch', "$copy/regionclient/htable_quorum", "$copy/fdw/scan/scan.o");
	is($first, 'make clean', 'the image is built from sources');
	run('sh', '-c', "cd '$copy' && $first");
	my @left = grep { !$source{$_} } run('sh', '-c', "cd '$copy' && find . -type f | cut -c3-");
	is_deeply(\@left, [], 'which is all that is left of the checkout');
}

SKIP:
{
	my @files = map { "$root/$_" } qw(htable_fdw.so htable_secure.so htable_http.so regionclient/htable_quorum regionclient/htable_ticket regionclient/htable_sink);
	my ($release) = $dockerfile =~ /^FROM postgres:\S+-(\w+)$/m;
	skip("not on $release, or nothing is built", 1)
		if !-e '/etc/os-release' || !grep { /^VERSION_CODENAME=$release$/ } run('cat', '/etc/os-release')
		or grep { !-e } @files;
	my %packages;
	foreach my $library (run('sh', '-c', 'objdump -p "$@" | sed -n "s/^ *NEEDED *//p" | sort -u', 'sh', @files))
	{
		my ($found) = run('sh', '-c', 'dpkg -S "*/$1" | sed "s/:.*//" | sort -u', 'sh', $library);
		$packages{$found} = 1 if $found ne 'libc6';
	}
	my ($installed) = $final =~ /--no-install-recommends (.*?) && rm /s;
	is_deeply([ sort grep { $_ ne '\\' } split ' ', $installed ], [ sort keys %packages ],
		'the image gets each library that the built files need, and nothing else');
}

done_testing();
