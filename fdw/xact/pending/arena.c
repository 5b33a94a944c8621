/*
 * arena.c
 *		PostgreSQL's memory contexts for regionclient's functions that do no I/O.
 */
#include "pending.h"

#include "utils/memutils.h"

static void *
arena_alloc(void *ctx, size_t size)
{
	return palloc_extended(size, MCXT_ALLOC_HUGE);
}

static void *
arena_realloc(void *ctx, void *ptr, size_t size)
{
	if (ptr == NULL)
		return arena_alloc(ctx, size);
	return repalloc_huge(ptr, size);
}

const rc_host htable_arena = {.alloc = arena_alloc,.realloc = arena_realloc,.free = htable_memory_free};

void
htable_arena_raise_if_failed(bool succeeded)
{
	if (!succeeded)
		elog(ERROR, "a net change of a row is damaged");
}
