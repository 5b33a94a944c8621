# exceptions.pl - regionclient knows every exception that HBase marks as not retriable.
#
# An exception that status.c does not know counts as an unknown outcome, and the response for one row of a batch does
# not say that it is final.  So each such class in HBase's jars must map to a status.  The test checks the jars of the
# HBase under test, and with `sandbox test --full`, which fetches them, those of every release in the matrix.
use strict;
use warnings;

use File::Basename;
use FindBin;
use Test::More;

my $root = "$FindBin::RealBin/../..";
my @options = split ' ', $ENV{JAVA_OPTS} // '';

sub need { my ($name) = @_; return $ENV{$name} // BAIL_OUT("$name is not set: run these tests with ./sandbox test") }

system('make', '-sj2', '-C', $root, 'build-unit/status_of', $ENV{PG_CONFIG} ? "PG_CONFIG=$ENV{PG_CONFIG}" : ()) == 0
	or BAIL_OUT('status_of was not built');

# Returns regionclient's status for each non-retriable exception class in a directory of jars.
sub statuses
{
	my ($jars) = @_;
	my $command = join ' ', 'java', @options, '-cp', "'" . need('HTABLE_CLASSES') . ":$jars/*'", 'HTool exceptions';
	open my $lines, '-|', "$command | '$root/build-unit/status_of'" or BAIL_OUT("java: $!");
	my %status = map { chomp; split /\t/ } <$lines>;
	close $lines or BAIL_OUT("the classes in $jars were not listed");
	return %status;
}

my $own = need('HBASE_JARS');
my $kind = $own =~ /(-\d+)$/ ? $1 : q();		# Suffix of the jar directories that the same pom.xml made.
my @others = $ENV{HTABLE_TEST_ALL} ? grep { $_ ne $own && !/-phoenix-/ } glob dirname($own) . "/jars-*$kind" : ();
for my $jars ($own, @others)
{
	my ($version) = basename($jars) =~ /^jars-(.*?)(?:-hadoop3)?-\d+$/;
	my %status = statuses($jars);
	my $first = $status{'org.apache.hadoop.hbase.DoNotRetryIOException'} // 'missing';
	ok($first eq 'RC_SERVER_FINAL' && keys %status > 40,
		sprintf 'HBase %s has %d exceptions that are final', $version // 'under test', scalar keys %status);
	is_deeply([ grep { $status{$_} eq 'RC_SERVER_UNKNOWN' } sort keys %status ], [], '... and each has a meaning');
}
done_testing();
