# ascii.pl - tools/check-ascii refuses text that depends on the encoding, and accepts binary data.
use strict;
use warnings;

use File::Temp;
use FindBin;
use Test::More;

sub verdict
{
	my ($suffix, $text) = @_;
	my $file = File::Temp->new(SUFFIX => $suffix);
	print {$file} "\n$text\n";
	close $file or die "close: $!";
	open(my $out, '-|', "$FindBin::RealBin/../../tools/check-ascii", "$file") // die "check-ascii: $!";
	my $said = join '', readline $out;
	return close $out ? 'accepted' : $said;
}

like(verdict('.c', $_), qr/:2: not ASCII/, "$_ is refused")
	for '"…"', '"\xe2\x80\xa6"', '"\xe2" "\x80\xa6"', '"\342\200\246"', '"\u2026"', q{'"', "/* \" … */"};
is(verdict('.c', $_), 'accepted', "$_ is accepted") for '/* "…" */', '"\x1f\x8b"', '"\xEF\xBB\xBF"', '"\\\\u2026"';
like(verdict('.sql', '-- …'), qr/:2: not ASCII/, 'in a script even a comment is refused');

done_testing();
