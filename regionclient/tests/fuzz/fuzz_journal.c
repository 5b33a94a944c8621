/*
 * fuzz_journal.c
 *		Parses an entry of the commit journal.  The input is also read as a bare body, since no mutated input passes
 *		the checksums, and as stored actions.
 */
#include "fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "regionclient/journal_format.h"

/* Allocations of rc_netrow_unpack, which has no function to free them; they are freed together. */
static void *blocks[256];
static size_t nblocks;

static void *
tracked_alloc(void *ctx, size_t size)
{
	(void) ctx;
	return nblocks < sizeof(blocks) / sizeof(blocks[0]) ? blocks[nblocks++] = malloc(size) : NULL;
}

static size_t
parse_journal_body_items(rc_bytes body)
{
	const rc_host host = {.alloc = tracked_alloc};
	rc_journal_item item;
	rc_netrow	net;
	size_t		n = 0;

	for (; rc_journal_next_item(&body, &item); n++)
	{
		if (rc_netrow_unpack(&host, item.change, &net))
			must(net.ncells <= item.change.len);
		while (nblocks > 0)
			free(blocks[--nblocks]);
	}
	return n;
}

static void
parse_stored_actions(rc_bytes packed)
{
	rc_mutation mutations[8] = {0};
	rc_cell		cells[8] = {0};
	rc_action	action;

	for (size_t left = packed.len; rc_redo_next_action(&packed, &(rc_redo_space) {mutations, cells, 8}, &action);
		 left = packed.len)
		must(packed.len + action.row.len < left);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t    *copy = malloc(size + 1);
	rc_journal_entry entry;

	memcpy(copy, data, size);
	if (rc_journal_parse(copy, size, &entry) == RC_JOURNAL_OK)
		must(parse_journal_body_items(rc_journal_body(&entry)) == entry.nitems);
	else
		must(entry.nitems == 0);
	if (size > RC_JOURNAL_HEADER_SIZE)
		parse_journal_body_items((rc_bytes) {data + RC_JOURNAL_HEADER_SIZE, size - RC_JOURNAL_HEADER_SIZE});
	parse_stored_actions((rc_bytes) {data, size});
	free(copy);
	return 0;
}
