# phoenix_values.pl - values of every type are the same bytes to Phoenix's own
# classes and to regionclient, both ways.
#
# tools/phoenix/Values.java makes them, regionclient/tests/phoenix_check.c holds
# them against ours.  Needs no server.
#
#	PHOENIX_VALUES	how many of each type and order (20000)
#	PHOENIX_SEED	of the random values; else HTABLE_TEST_SEED
use strict;
use warnings;

use FindBin;
use Test::More;

my $count = $ENV{PHOENIX_VALUES} // 20_000;
my $seed = $ENV{PHOENIX_SEED} // $ENV{HTABLE_TEST_SEED} // 20_261_220;
my $root = "$FindBin::RealBin/../..";
note("seed $seed");

my @scalars = qw(TINYINT SMALLINT INTEGER BIGINT UNSIGNED_TINYINT UNSIGNED_SMALLINT UNSIGNED_INT
	UNSIGNED_LONG FLOAT DOUBLE UNSIGNED_FLOAT UNSIGNED_DOUBLE DECIMAL BOOLEAN DATE TIME TIMESTAMP
	UNSIGNED_DATE UNSIGNED_TIME UNSIGNED_TIMESTAMP VARCHAR CHAR BINARY VARBINARY);

# What Phoenix itself cannot do: see Values.java.
my %broken = map { $_ => 1 } 'VARBINARY ARRAY asc', 'VARBINARY ARRAY desc', 'BOOLEAN ARRAY desc';
my @expected = grep { !$broken{$_} } map { ("$_ asc", "$_ desc") } @scalars, map { "$_ ARRAY" } @scalars;

system('make', '-sj2', '-C', $root, 'build-unit/phoenix_check', $ENV{PG_CONFIG} ? "PG_CONFIG=$ENV{PG_CONFIG}" : ()) == 0
	or BAIL_OUT('phoenix_check was not built');
chomp(my $jars = `HTABLE_PHOENIX=1 '$root/sandbox' jars`);
BAIL_OUT('there are no jars of Phoenix') if $?;

my $options = $ENV{JAVA_OPTS} // '';
open my $checked, '-|', "java $options -cp '$jars/*' '$root/tools/phoenix/Values.java' $count $seed | '$root/build-unit/phoenix_check'"
	or BAIL_OUT("java: $!");
my %seen = map { chomp; my ($name, @counts) = split /\t/; $name => "@counts" } <$checked>;

is($seen{$_} // 'none', "$count 0", "$count values of $_") for @expected;
is($seen{'ROW asc'} // 'none', "$count 0", "$count cells of immutable tables");
is($seen{'SALT_BUCKETS -'} // 'none', "$count 0", "$count salts");
done_testing();
