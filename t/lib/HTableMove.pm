# HTableMove - helps the tests of htable_move and htable_move_back to run statements and to compare dumps.
package HTableMove;

use strict;
use warnings;

use Exporter 'import';

our @EXPORT_OK = qw(dump_of value);

# Returns all values of a query in one string.
sub value
{
	my ($db, $sql) = @_;
	return join ' ', map { $_ // '~' } map { @$_ } @{ $db->selectall_arrayref($sql) };
}

# Returns the lines that pg_dump writes for the test's database.
# The rows of a table are sorted, since their order is free.
sub dump_of
{
	my ($t, @options) = @_;
	open my $pipe, '-|', 'pg_dump', @options, $t->{database} or die "pg_dump: $!";
	my $dump = do { local $/ = undef; <$pipe> };
	close $pipe or die 'pg_dump has failed';
	$dump =~ s/^\\(un)?restrict .*\n//mg;
	$dump =~ s/^(COPY [^\n]*\n)(.*?)^(?=\\\.$)/$1 . join '', sort split m{^}, $2/msge;
	return [ split /^/, $dump ];
}

1;
