# HTableCostReasons - reads and applies a list of permitted increases in cost, which t/previous/README.md describes.
package HTableCostReasons;

use strict;
use warnings;

use Exporter 'import';
use HTableUtils qw(text_of);
use List::Util qw(all first);

our @EXPORT_OK = qw(read_reasons find_reason);

my @patterns = qw(statement table old_plan new_plan);

sub _parse_entry
{
	my ($path, $text) = @_;
	my %entry;
	for my $line (split /\n/, $text)
	{
		my ($field, $value) = $line =~ /^(\w+): (.+)/ or die "$path: not a field: $line\n";
		if (grep { $_ eq $field } @patterns) { push @{ $entry{patterns} }, [ $field, qr/$value/ ] }
		elsif ($field eq 'why') { $entry{why} = $value }
		elsif ($field =~ /^(?:rpcs|rows|bytes)$/ && $value =~ /^\d+$/) { $entry{limits}{$field} = $value }
		else { die "$path: not a valid field: $line\n" }
	}
	my %has = map { $_->[0] => 1 } @{ $entry{patterns} };
	die "$path: an entry needs why, a limit, statement and another kind of pattern:\n$text\n"
		unless $entry{why} && $entry{limits} && $has{statement} && keys %has > 1;
	return \%entry;
}

# Returns the entries of a list, which need not exist.
sub read_reasons
{
	my ($path) = @_;
	return unless -e $path;
	return map { _parse_entry($path, $_) } grep {/\S/} split /^\n+/m, text_of($path) =~ s/^#.*\n//gmr;
}

# Returns the entry that permits an increase.  That has a text for each kind of pattern, and in `excess` the new figure
# of each measure that has grown too much.
sub find_reason
{
	my ($increase, @entries) = @_;
	return first {
		my $entry = $_;
		(all { $increase->{ $_->[0] } =~ $_->[1] } @{ $entry->{patterns} })
			&& all { $increase->{excess}{$_} <= ($entry->{limits}{$_} // 0) } keys %{ $increase->{excess} };
	} @entries;
}

1;
