/*
 * memory.c
 *		Ties the client's allocations, and other resources, to memory contexts.
 */
#include "base.h"

#include "utils/builtins.h"

static void *
context_alloc(void *context, size_t size)
{
	return MemoryContextAllocExtended(context, size, MCXT_ALLOC_HUGE | MCXT_ALLOC_NO_OOM);
}

static void *
context_realloc(void *context, void *ptr, size_t size)
{
	if (ptr == NULL)
		return context_alloc(context, size);
	return compat_repalloc_no_oom(context, ptr, size);
}

void
htable_memory_free(void *ctx, void *ptr)
{
	if (ptr != NULL)
		pfree(ptr);
}

rc_host
htable_memory_host(MemoryContext context)
{
	return (rc_host) {.ctx = context,.alloc = context_alloc,.realloc = context_realloc,.free = htable_memory_free};
}

void
htable_report_no_shared_memory(int elevel, const char *purpose)
{
	ereport(elevel,
			(errcode(ERRCODE_OUT_OF_MEMORY),
			 errmsg("could not get shared memory for %s", purpose),
			 errhint("Enlarge /dev/shm, as with a container's \"shm_size\", or lower \"max_connections\".")));
}

void *
htable_required_segment(const char *name, Size size, void (*init) (void *memory), const char *purpose)
{
	void	   *memory = compat_shared_segment(name, size, init);

	if (memory == NULL)
		htable_report_no_shared_memory(ERROR, purpose);
	return memory;
}

void
htable_at_reset(MemoryContext context, MemoryContextCallbackFunction function, void *arg)
{
	MemoryContextCallback *callback = MemoryContextAlloc(context, sizeof(MemoryContextCallback));

	*callback = (MemoryContextCallback) {.func = function,.arg = arg};
	MemoryContextRegisterResetCallback(context, callback);
}

static void
unlink_node(void *node)
{
	dlist_delete(node);
}

void
htable_link_until_reset(MemoryContext context, dlist_head *list, dlist_node *node)
{
	htable_at_reset(context, unlink_node, node);
	dlist_push_head(list, node);
}

typedef struct RegistryEntry
{
	dlist_node	node;
	const void *owner;
	void	   *state;
} RegistryEntry;

void
htable_registry_add(MemoryContext context, dlist_head *registry, const void *owner, void *state)
{
	RegistryEntry *entry = MemoryContextAlloc(context, sizeof(RegistryEntry));

	*entry = (RegistryEntry) {.owner = owner,.state = state};
	htable_link_until_reset(context, registry, &entry->node);
}

void *
htable_registry_find(dlist_head *registry, const void *owner)
{
	dlist_iter	iter;

	dlist_foreach(iter, registry)
	{
		const RegistryEntry *entry = dlist_container(RegistryEntry, node, iter.cur);

		if (entry->owner == owner)
			return entry->state;
	}
	return NULL;
}

Datum
htable_bytes_datum(rc_bytes bytes)
{
	return PointerGetDatum(cstring_to_text_with_len(bytes.len > 0 ? (const char *) bytes.data : "", (int) bytes.len));
}
