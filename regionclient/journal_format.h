/*
 * journal_format.h
 *		The on-disk format of a commit journal entry, which records row changes before they are sent.  Public.
 *
 * An entry is a header, a body of items, and a trailer, each with a CRC-32.  Only the trailer changes
 * once the entry is written.  Numbers are big-endian.  Every later release must read version 1.
 *
 * Nothing here does I/O, and only rc_journal_pack_item allocates.
 */
#ifndef REGIONCLIENT_JOURNAL_FORMAT_H
#define REGIONCLIENT_JOURNAL_FORMAT_H

#include "rowchange.h"

#define RC_JOURNAL_HEADER_SIZE	57
#define RC_JOURNAL_RUN_SIZE		8

/* Whether an item has been written to HBase, as far as its writer knows.  The values are stored on disk. */
typedef enum rc_journal_progress
{
	RC_JOURNAL_NOT_WRITTEN = 0,
	RC_JOURNAL_UNKNOWN = 1,
	RC_JOURNAL_WRITTEN = 2,
	RC_JOURNAL_SUPERSEDED = 3,	/* the table was emptied since, which leaves no delete markers */
	RC_JOURNAL_LOCKED = 4		/* the item has only conditions, and nothing to write */
} rc_journal_progress;

/*
 * Whether the host has checked in HBase, after the writing session ended, the items whose write had an unknown outcome.
 * The values are stored on disk; release 1.4 has only RC_JOURNAL_LOOKUP_NONE.
 */
typedef enum rc_journal_outcome_lookup_state
{
	RC_JOURNAL_LOOKUP_NONE = 0,
	RC_JOURNAL_LOOKUP_DUE = 1,
	RC_JOURNAL_LOOKUP_DONE = 2
} rc_journal_outcome_lookup_state;

/* The change of one row, or a range of changed rows. */
typedef struct rc_journal_item
{
	/* The host's identifiers of the write's destination and user. */
	uint32_t	server;
	uint32_t	cluster;
	uint32_t	user;
	uint32_t	relation;

	rc_durability durability;
	rc_bytes	table;
	rc_bytes	key;
	rc_bytes	last_key;		/* inclusive end of a range; empty for a single row, which uses the fields below */
	rc_bytes	change;			/* the row's change, as a serialized rc_netrow */
	/* A packed rc_netrow with the names and timestamps of the cells that the change replaces. */
	rc_bytes	replaced;
	int64_t		newest_marker;	/* timestamp of the row's newest delete marker before the change, or -1 */
} rc_journal_item;

typedef struct rc_journal_entry
{
	uint8_t    *data;			/* header, body and trailer */
	uint32_t	body_size;
	uint32_t	nitems;
	int64_t		time;			/* In ms since 1970. */

	/* Fields that only the host interprets. */
	uint32_t	database;
	uint32_t	role;
	uint64_t	origin;
	uint64_t	xid;
	bool		xid_is_durable;
	uint64_t	run;			/* If not 0, it takes the first RC_JOURNAL_RUN_SIZE bytes of body_size. */
	bool		rolled_back;	/* this field and the next three are stored in the trailer */
	rc_journal_outcome_lookup_state lookup;
	int64_t		ended_at;		/* a time by which the session that wrote the entry had stopped, or 0 */
} rc_journal_entry;

typedef enum rc_journal_status
{
	RC_JOURNAL_OK,
	RC_JOURNAL_BAD_BODY,		/* The header's fields are set, but the entry has no items. */
	RC_JOURNAL_BAD_HEADER,
	RC_JOURNAL_OTHER_VERSION
} rc_journal_status;

/* The trailer begins with one rc_journal_progress for each item. */
static inline uint8_t *
rc_journal_trailer(const rc_journal_entry *entry)
{
	return entry->data + RC_JOURNAL_HEADER_SIZE + entry->body_size;
}

static inline size_t
rc_journal_trailer_size(const rc_journal_entry *entry)
{
	return (size_t) entry->nitems + sizeof(uint8_t) + sizeof(int64_t) + sizeof(uint32_t);
}

/* Returns the items of the body. */
static inline rc_bytes
rc_journal_body(const rc_journal_entry *entry)
{
	size_t		skipped = entry->run != 0 ? RC_JOURNAL_RUN_SIZE : 0;

	return (rc_bytes) {entry->data + RC_JOURNAL_HEADER_SIZE + skipped, entry->body_size - skipped};
}

/* Serializes an item, which the caller appends to the body.  Returns false if out of memory. */
extern bool rc_journal_pack_item(const rc_host *host, const rc_journal_item *item, rc_bytes *packed);

/* Consumes the next item from *body, into which the item points.  Returns false if none is left. */
extern bool rc_journal_next_item(rc_bytes *body, rc_journal_item *item);

/* Write the entry's fields and checksums into entry->data.  Seal the header first, once the body is complete. */
extern void rc_journal_encode_header(const rc_journal_entry *entry);
extern void rc_journal_seal_trailer(const rc_journal_entry *entry);

/* Parses an entry, which other bytes may follow.  A torn trailer is replaced in `data` by one with unknown progress. */
extern rc_journal_status rc_journal_parse(uint8_t *data, size_t size, rc_journal_entry *entry);

/* Does an entry with these RC_JOURNAL_HEADER_SIZE first bytes have a `run`? */
extern bool rc_journal_header_has_run(const uint8_t *header);

/* ---- stored actions (redo_format.c) ---- */

/* Memory for one parsed action.  Each array has `size` elements. */
typedef struct rc_redo_space
{
	rc_mutation *mutations;
	rc_cell    *cells;
	size_t		size;
} rc_redo_space;

/* Serializes the tag, the row key, and the Puts and Deletes of an action.  Returns false if out of memory. */
extern bool rc_redo_pack_action(const rc_host *host, const rc_action *action, rc_bytes *packed);

/* Consumes the next action from *packed, into which it points.  Returns false if none is left, or it is malformed. */
extern bool rc_redo_next_action(rc_bytes *packed, const rc_redo_space *space, rc_action *action);

#endif							/* REGIONCLIENT_JOURNAL_FORMAT_H */
