# fastavro.pl - Avro files that Python's fastavro writes, from random schemas and with each codec, read equal.
# Each cut of such a file is an error, unless it falls between blocks.
use strict;
use warnings;

use FindBin;
use lib "$FindBin::RealBin/../lib";

use HTableAvro;
use Test::More;

my $python = $ENV{TEST_PYTHON} // BAIL_OUT('TEST_PYTHON is not set: run this test with ./sandbox test full/fastavro');
my $avro = HTableAvro->begin('fastavro');

# fastavro refuses a schema with a fixed of size 0.  Java's writer covers that in avro_files.pl.
local @HTableAvroValues::FIXED_SIZES = grep { $_ > 0 } @HTableAvroValues::FIXED_SIZES;
$avro->order_random;
$avro->order_fixed;
$avro->write_with($python, "$FindBin::RealBin/../lib/write_avro.py");
$avro->check_random;
$avro->check_fixed;

done_testing();
