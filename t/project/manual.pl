# manual.pl - the SQL of the README, the tutorial and some other pages runs, and gives the output shown.
#
# A page's `sql` blocks run in one psql session.  If a `text` block follows directly, it is the
# whole output.  Other blocks must raise neither an error nor a warning.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use File::Temp;
use HTableMirror;
use HTableTest;
use Test::More;

plan skip_all => 'the statements do not log in by Kerberos' if $ENV{HTABLE_KEYTABS};

my $root = "$FindBin::RealBin/../..";
my $t = HTableTest->begin('manual', bare => 1);
my $pg = HTableMirror->new('tutorial');

# This loads the table as `./sandbox demo` does, and replaces the one that the demo has left.
sub load_people
{
	return system('java', '-Xmx384m', split(' ', $ENV{JAVA_OPTS} // ''), '-cp', $ENV{HBASE_CLASSPATH},
		'HTool', 'people', "$root/examples/data", 'people') == 0 || die "the table people was not loaded\n";
}

# Returns the line number, the statements and the output shown of each block.
sub blocks_of
{
	my ($page) = @_;
	open my $file, '<', "$root/$page" or die "$page: $!\n";
	my $text = do { local $/; readline $file };
	my @blocks;
	while ($text =~ /^```sql\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?/msg)
	{
		push @blocks, { sql => $1, shown => $2, line => 1 + substr($text, 0, $-[0]) =~ tr/\n// };
	}
	return @blocks;
}

sub tidy { return $_[0] =~ s/ +$//mgr =~ s/\n+\z//r }

sub check_page
{
	my ($page, $database) = @_;
	my @blocks = blocks_of($page) or return fail("$page has statements");
	my $script = File::Temp->new;
	print {$script} map { ($_->{sql} =~ s/'zk1:[^']*'/:'quorum'/r, "\\echo END OF BLOCK\n") } @blocks;
	close $script or die "$script: $!\n";
	open my $psql, '-|', 'sh', '-c', 'exec psql "$@" <"$0" 2>&1', "$script", qw(-Xq -U postgres -p 5432),
		'-h', "$pg->{home}", '-d', $database, '-v', "quorum=$ENV{HTABLE_QUORUM}" or die "psql: $!\n";
	my @outputs = split /^END OF BLOCK\n/m, do { local $/; readline $psql }, -1;
	ok(close($psql) && @outputs == @blocks + 1, "the session of $page reaches its end");
	for my $block (@blocks)
	{
		my $output = shift(@outputs) // '';
		if (defined $block->{shown}) { is(tidy($output), tidy($block->{shown}), "$page:$block->{line} gives the output shown") }
		else { unlike($output, qr/^(?:ERROR|WARNING):/m, "$page:$block->{line} runs") }
	}
	return;
}

$t->htool("drop\tbook");
load_people();
$pg->run('CREATE DATABASE readme');
check_page('README.md', 'readme');
is($pg->session('readme')->selectrow_array('SELECT count(*) FROM people'), 4000, "the README's import declares the existing table");
check_page('docs/monitoring.md', 'readme');
$pg->run('CREATE DATABASE app');
check_page('docs/import.md', 'app');
check_page('docs/tutorial.md', 'tutorial');
$t->htool("drop\tbook");

$pg->finish;
$t->finish;
done_testing();
