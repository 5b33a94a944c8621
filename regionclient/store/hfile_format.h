/*
 * hfile_format.h
 *		The constants of the HFile format that both the reader and the writer use.
 *
 * Each group names the class or message of HBase that defines it.
 */
#ifndef RC_HFILE_FORMAT_H
#define RC_HFILE_FORMAT_H

#include <stdlib.h>

#include "store.h"

/* BlockType: a block begins with one of these. */
#define MAGIC_SIZE			8
#define MAGIC_DATA			"DATABLK*"
#define MAGIC_ENCODED_DATA	"DATABLKE"
#define MAGIC_LEAF_INDEX	"IDXLEAF2"
#define MAGIC_INNER_INDEX	"IDXINTE2"
#define MAGIC_ROOT_INDEX	"IDXROOT2"
#define MAGIC_BLOOM_CHUNK	"BLMFBLK2"
#define MAGIC_BLOOM_META	"BLMFMET2"
#define MAGIC_FILE_INFO		"FILEINF2"
#define MAGIC_META			"METABLKc"
#define MAGIC_TRAILER		"TRABLK\"$"

/* ProtobufMagic: the file info begins with this. */
#define MAGIC_PROTOBUF		"PBUF"

/* HFileBlock: these are the size of a block's header and the offsets of its fields. */
#define BLOCK_HEADER	33
#define AT_STORED_SIZE	8		/* This size includes the checksums, but not the header. */
#define AT_PLAIN_SIZE	12
#define AT_PREVIOUS		16		/* This is the offset of the last block of the same kind, or -1. */
#define AT_CHECKSUM		24
#define AT_CHUNK_SIZE	25
#define AT_CHECKED_SIZE	29		/* This size includes the header, but not the checksums. */

/* ChecksumType */
enum
{
	CHECKSUM_NONE, CHECKSUM_CRC32, CHECKSUM_CRC32C
};

/* Compression.Algorithm */
enum
{
	CODEC_GZ = 1, CODEC_NONE = 2, CODEC_SNAPPY = 3, CODEC_LZ4 = 4, CODEC_ZSTD = 6
};

/* zlib.h: adding this to the window bits selects the gzip format. */
#define GZIP_HEADER		16

/* DataBlockEncoding */
enum
{
	PREFIX = 2, DIFF = 3, FAST_DIFF = 4, ROW_INDEX_V1 = 7
};

/* DiffKeyDeltaEncoder, FastDiffDeltaEncoder: the first byte of a cell has these flags.  FAST_DIFF shifts the first three. */
#define SAME_KEY_LENGTH		0x01
#define SAME_VALUE_LENGTH	0x02
#define SAME_TYPE			0x04
#define DIFF_TIME_IS_DIFF	0x08
#define DIFF_TIME_NEGATIVE	0x80
#define FAST_SAME_VALUE		0x40
#define FAST_FLAG_SHIFT		3

/* KeyValue: a key ends with its timestamp and type. */
#define KEY_TAIL		9

/* HFileBlockIndex: an entry has the offset and size of a block before its key. */
#define ENTRY_FIXED		12

/* FixedFileTrailer: the trailer of version 3 has this size. */
#define TRAILER_SIZE_3	4096

/* FileTrailerProto */
#define TRAILER_INFO		1
#define TRAILER_INDEX		2
#define TRAILER_INDEX_BYTES	3
#define TRAILER_PLAIN_BYTES	4
#define TRAILER_ENTRIES		5
#define TRAILER_META_BLOCKS	6
#define TRAILER_CELLS		7
#define TRAILER_LEVELS		8
#define TRAILER_FIRST_BLOCK	9
#define TRAILER_LAST_BLOCK	10
#define TRAILER_COMPARATOR	11
#define TRAILER_CODEC		12
#define TRAILER_KEY			13

/* FileInfoProto, BytesBytesPair */
#define INFO_PAIR		1
#define PAIR_NAME		1
#define PAIR_VALUE		2

/* CompoundBloomFilterBase, Hash */
#define BLOOM_VERSION	3
#define HASH_MURMUR		1

/* Returns HBase's MurmurHash of a key. */
extern uint32_t rc_bloom_hash(rc_bytes key, uint32_t seed);

/* BloomFilterUtil: returns the number of the bit that a hash selects in a chunk of so many bytes. */
static inline int
rc_bloom_bit(uint32_t hash, size_t chunk_size)
{
	return abs((int32_t) hash % (int32_t) (chunk_size * 8));
}

#endif							/* RC_HFILE_FORMAT_H */
