# HTableRecords - writes the bytes of Avro and Protobuf by hand, including those that no library would write.
package HTableRecords;

use strict;
use warnings;

use Exporter qw(import);
use MIME::Base64 qw(encode_base64);

our @EXPORT_OK = qw(varint zigzag avro_string avro_container number_field bytes_field field_descriptor
	message_descriptor descriptor_set);

# FieldDescriptorProto.Type of descriptor.proto.
my %TYPES = (double => 1, int64 => 3, uint64 => 4, int32 => 5, bool => 8, string => 9, message => 11, bytes => 12);

sub varint
{
	my ($number) = @_;
	my $bytes = '';
	for ($number &= ~0; $number > 127; $number >>= 7) { $bytes .= chr($number & 127 | 128) }
	return $bytes . chr $number;
}

sub zigzag { my ($number) = @_; return varint($number < 0 ? -2 * $number - 1 : 2 * $number) }
sub avro_string { my ($text) = @_; return zigzag(length $text) . $text }

# Returns a container file with one block, whose bytes are already compressed by the codec.
sub avro_container
{
	my ($schema, $codec, $count, $block) = @_;
	my $sync = 's' x 16;
	return "Obj\x01" . zigzag(2) . join('', map { avro_string($_) } 'avro.schema', $schema, 'avro.codec', $codec)
		. "\0$sync" . zigzag($count) . avro_string($block) . $sync;
}

sub number_field { my ($field, $number) = @_; return varint($field << 3) . varint($number) }
sub bytes_field { my ($field, $bytes) = @_; return varint($field << 3 | 2) . varint(length $bytes) . $bytes }

# The type is a scalar's name, or a message's full name with a leading dot.  The label is that of descriptor.proto.
sub field_descriptor
{
	my ($name, $number, $type, $label) = @_;
	return bytes_field(1, $name) . number_field(3, $number) . number_field(4, $label // 1)
		. number_field(5, $TYPES{$type} // $TYPES{message}) . ($TYPES{$type} ? '' : bytes_field(6, $type));
}

sub message_descriptor
{
	my ($name, @fields) = @_;
	return bytes_field(1, $name) . join '', map { bytes_field(2, field_descriptor(@$_)) } @fields;
}

# Returns a FileDescriptorSet in base64, with one file of the package "shop".
sub descriptor_set
{
	my ($syntax, @messages) = @_;
	return encode_base64(
		bytes_field(1,
			bytes_field(2, 'shop') . join('', map { bytes_field(4, $_) } @messages) . bytes_field(12, $syntax)));
}

1;
