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

/* BlockType: the magic string with which each kind of block begins. */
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

/* ProtobufMagic: the first bytes of the file info. */
#define MAGIC_PROTOBUF		"PBUF"

/* HFileBlock: the size of a block's header, and the byte offsets of its fields. */
#define BLOCK_HEADER_SIZE				33
#define HEADER_STORED_SIZE_OFFSET		8		/* size of the block on disk, with checksums but without header */
#define HEADER_PLAIN_SIZE_OFFSET		12
#define HEADER_PREVIOUS_BLOCK_OFFSET	16		/* file offset of the previous block of the same kind, or -1 */
#define HEADER_CHECKSUM_TYPE_OFFSET		24
#define HEADER_CHUNK_SIZE_OFFSET		25
#define HEADER_CHECKSUMMED_SIZE_OFFSET	29		/* number of bytes that the checksums cover: header and contents */

/* Checksum types, with the codes of HBase's ChecksumType. */
enum
{
	CHECKSUM_NONE, CHECKSUM_CRC32, CHECKSUM_CRC32C
};

/* Compression codecs, with the ordinals of HBase's Compression.Algorithm. */
enum
{
	CODEC_GZ = 1, CODEC_NONE = 2, CODEC_SNAPPY = 3, CODEC_LZ4 = 4, CODEC_ZSTD = 6
};

/* zlib.h: adding this constant to windowBits selects the gzip format. */
#define WINDOW_BITS_GZIP_FLAG	16

/* Data block encodings, with the IDs of HBase's DataBlockEncoding. */
enum
{
	PREFIX = 2, DIFF = 3, FAST_DIFF = 4, ROW_INDEX_V1 = 7
};

/*
 * DiffKeyDeltaEncoder, FastDiffDeltaEncoder: flags in the first byte of an encoded cell.  FAST_DIFF shifts the first
 * three left by FAST_DIFF_FLAG_SHIFT.
 */
#define DIFF_FLAG_SAME_KEY_LENGTH	0x01
#define DIFF_FLAG_SAME_VALUE_LENGTH	0x02
#define DIFF_FLAG_SAME_TYPE			0x04
#define DIFF_FLAG_TIME_IS_DELTA		0x08
#define DIFF_FLAG_TIME_NEGATIVE		0x80
#define FAST_DIFF_FLAG_SAME_VALUE	0x40
#define FAST_DIFF_FLAG_SHIFT		3

/* KeyValue: bytes of the timestamp and type at the end of a key. */
#define KEY_TIME_AND_TYPE_BYTES	9

/* HFileBlockIndex: bytes of the block offset and block size that precede the key of an index entry. */
#define INDEX_ENTRY_OVERHEAD_BYTES	12

/* FixedFileTrailer: bytes of the trailer in HFile version 3. */
#define V3_TRAILER_BYTES	4096

/* Field numbers of FileTrailerProto */
#define TRAILER_FILE_INFO_OFFSET_FIELD	1
#define TRAILER_ROOT_INDEX_OFFSET_FIELD	2
#define TRAILER_INDEX_BYTES_FIELD		3
#define TRAILER_PLAIN_BYTES_FIELD		4
#define TRAILER_INDEX_ENTRIES_FIELD		5
#define TRAILER_META_BLOCKS_FIELD		6
#define TRAILER_CELL_COUNT_FIELD		7
#define TRAILER_INDEX_LEVELS_FIELD		8
#define TRAILER_FIRST_BLOCK_FIELD		9
#define TRAILER_LAST_BLOCK_FIELD		10
#define TRAILER_COMPARATOR_FIELD		11
#define TRAILER_CODEC_FIELD				12
#define TRAILER_ENCRYPTION_KEY_FIELD	13

/* Field numbers of FileInfoProto and BytesBytesPair */
#define FILE_INFO_PAIR_FIELD	1
#define FILE_INFO_NAME_FIELD	1
#define FILE_INFO_VALUE_FIELD	2

/* The Bloom filter's format version (CompoundBloomFilterBase) and hash type (Hash) */
#define BLOOM_VERSION	3
#define BLOOM_HASH_TYPE_MURMUR	1

/* Returns HBase's MurmurHash of a key. */
extern uint32_t rc_bloom_hash(rc_bytes key, uint32_t seed);

/* BloomFilterUtil: returns the number of the bit that a hash selects in a chunk of chunk_size bytes. */
static inline int
rc_bloom_bit_for_hash(uint32_t hash, size_t chunk_size)
{
	return abs((int32_t) hash % (int32_t) (chunk_size * 8));
}

#endif							/* RC_HFILE_FORMAT_H */
