/*
 * file_magic.c
 * Detects a file's compression, and rejects unsupported formats by name.
 *
 * The content decides, since downloads are often decompressed but keep their names.  A file name suffix, or a magic
 * number that could also begin a text file, counts only if the file does not look like text.
 */
#include "files.h"

/* Leading bytes searched for control characters; compressed data almost surely has one in this range. */
#define BINARY_DETECTION_PREFIX_BYTES		256

/* Offset of the magic string in a POSIX ustar header. */
#define TAR_MAGIC_OFFSET	257

#define RESULT_CLASS	"org.apache.hadoop.hbase.client.Result"

#define SUPPORTED_COMPRESSIONS_HINT		"Only gzip, zstd, bzip2, and Hadoop's deflate and snappy are decompressed."

static bool
has_magic_number_at(rc_bytes bytes, Size at, const char *magic)
{
	return bytes.len >= at + strlen(magic) && memcmp(bytes.data + at, magic, strlen(magic)) == 0;
}

/*
 * Returns whether a file begins like binary data: with a zero byte or a control character from 0x0E to 0x19.  Other
 * control characters serve as delimiters.  UTF-16 and Avro have zero bytes too, but are supported formats.
 */
static bool
looks_binary(rc_bytes head)
{
	if (has_magic_number_at(head, 0, "\xFF\xFE") || has_magic_number_at(head, 0, "\xFE\xFF") ||
		has_magic_number_at(head, 0, "Obj\x01"))
		return false;
	for (Size i = 0; i < Min(head.len, BINARY_DETECTION_PREFIX_BYTES); i++)
	{
		if (head.data[i] == 0 || (head.data[i] > '\r' && head.data[i] < 0x1A))
			return true;
	}
	return false;
}

/*
 * Detects the compression from the magic number.  zstd's skippable frames, which pzstd writes first, have sixteen magic
 * numbers (RFC 8878).
 */
static rc_compression
compression_by_magic_number(rc_bytes head)
{
	if (has_magic_number_at(head, 0, "\x1f\x8b"))
		return RC_COMPRESSION_GZIP;
	if (has_magic_number_at(head, 0, "\x28\xb5\x2f\xfd") ||
		(has_magic_number_at(head, 1, "\x2a\x4d\x18") && (head.data[0] & 0xF0) == 0x50))
		return RC_COMPRESSION_ZSTD;
	/* bzip2's header is followed by the magic number of a block or of the end of the stream. */
	if (has_magic_number_at(head, 0, "BZh") &&
		(has_magic_number_at(head, 4, "1AY&SY") || has_magic_number_at(head, 4, "\x17\x72\x45\x38\x50\x90")))
		return RC_COMPRESSION_BZIP2;
	if (has_magic_number_at(head, 0, "\x78\x9c") && looks_binary(head))
		return RC_COMPRESSION_DEFLATE;
	return RC_COMPRESSION_NONE;
}

/* Tests for a zlib header: compression method 8, and the first two bytes a multiple of 31 (RFC 1950). */
static bool
has_zlib_header(rc_bytes head)
{
	return head.len >= 2 && (head.data[0] & 0x8F) == 8 && (head.data[1] & 0x20) == 0 &&
		(head.data[0] << 8 | head.data[1]) % 31 == 0;
}

static void
raise_unsupported_file_format(const char *name, const char *hint)
{
	htable_file_value_error(NULL, ERRCODE_BAD_COPY_FILE_FORMAT, hint, psprintf("file has the format of %s", name));
}

rc_compression
htable_detect_file_compression(rc_bytes head, const char *path)
{
	const HtableCompressionSuffix *suffix = htable_compression_of_file_name(path);
	rc_compression compression = compression_by_magic_number(head);

	if (compression != RC_COMPRESSION_NONE || suffix == NULL)
		return compression;
	compression = suffix->compression;
	if (head.len < 4 && compression != RC_COMPRESSION_NONE)
		htable_raise_truncated_file("It is too short to be compressed.");
	if ((compression == RC_COMPRESSION_DEFLATE && has_zlib_header(head)) ||
		(compression == RC_COMPRESSION_BZIP2 && has_magic_number_at(head, 0, "BZh")))
		return compression;
	if (compression == RC_COMPRESSION_GZIP || compression == RC_COMPRESSION_ZSTD || !looks_binary(head))
		return RC_COMPRESSION_NONE;
	htable_reject_binary_file(head);
	if (compression == RC_COMPRESSION_NONE)
		raise_unsupported_file_format(suffix->name, SUPPORTED_COMPRESSIONS_HINT);
	return compression;
}

void
htable_reject_binary_file(rc_bytes head)
{
	static const struct
	{
		const char *magic;
		const char *name;
		const char *hint;
		bool		may_be_text;
		Size		at;
	}			known[] = {
		{"Obj\x01", "Avro", "Set the option \"format\" to \"avro\", or choose the files by a pattern in \"path\"."},
		{"PAR1\x15", "Parquet", HTABLE_CONVERT_FILE_HINT},
		{"PAR1", "Parquet", HTABLE_CONVERT_FILE_HINT, true},
		{"PARE", "Parquet", HTABLE_CONVERT_FILE_HINT, true},
		{"ORC", "ORC", HTABLE_CONVERT_FILE_HINT, true},
		{"RCF\x01", "RCFile", HTABLE_CONVERT_FILE_HINT, true},
		{"ARROW1", "Arrow", HTABLE_CONVERT_FILE_HINT, true},
		{"SEQ\x06", "SequenceFile",
		 "Convert it with \"hadoop fs -text\". Flume writes text with hdfs.fileType = DataStream.", true},
		{"PK\x03\x04", "ZIP", "Unpack it. Save a spreadsheet as CSV."},
		{"7z\xbc\xaf\x27\x1c", "7-Zip", "Unpack it."},
		{"ustar", "tar", "Unpack it.", true, TAR_MAGIC_OFFSET},
		{"\xd0\xcf\x11\xe0", "Microsoft Office", "Save it as CSV."},
		{"\xfd" "7zXZ", "xz", SUPPORTED_COMPRESSIONS_HINT},
		{"\x04\x22\x4d\x18", "LZ4", SUPPORTED_COMPRESSIONS_HINT},
		{"\x89LZO", "LZO", SUPPORTED_COMPRESSIONS_HINT, true},
		{"\x82SNAPPY", "snappy-java", SUPPORTED_COMPRESSIONS_HINT, true},
		{"sNaPpY", "framed Snappy", SUPPORTED_COMPRESSIONS_HINT, true, 4}
	};
	rc_compression inner = compression_by_magic_number(head);

	if (inner != RC_COMPRESSION_NONE)
		raise_unsupported_file_format(rc_compression_name(inner), "It is compressed twice. Decompress it once.");
	/* The header of a SequenceFile names the class of its values. */
	if (has_magic_number_at(head, 0, "SEQ\x06") && memmem(head.data, head.len, RESULT_CLASS, strlen(RESULT_CLASS)))
		raise_unsupported_file_format("HBase's Export", "Load it with HBase's Import, or read a snapshot instead.");
	for (int i = 0; i < lengthof(known); i++)
	{
		if (has_magic_number_at(head, known[i].at, known[i].magic) && (!known[i].may_be_text || looks_binary(head)))
			raise_unsupported_file_format(known[i].name, known[i].hint);
	}
}
