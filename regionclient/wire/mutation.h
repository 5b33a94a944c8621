/*
 * mutation.h
 *		Serializes actions as MutationProto, Condition and RegionAction messages, and their cells.  No I/O.
 */
#ifndef RC_MUTATION_H
#define RC_MUTATION_H

#include "regionclient/base/bytes.h"

/* Length of each value in an Increment's result.  KeyValues with other lengths are refused. */
#define RC_AMOUNT	8

/* Condition.filter is known since HBase 2.3.  Before, the four fields of a column are required. */
#define RC_CONDITION_FILTER_FIELD	7

/* Field number of MultiRequest.condition, the only condition before HBase 2.4.  It applies to one RegionAction. */
#define RC_MULTI_CONDITION			3

/* Returns true if the host's hook for approving write RPCs currently blocks sending. */
static inline bool
rc_gate_holds(const rc_write_gate *gate)
{
	return gate != NULL && !gate->may_send(gate->ctx);
}

/* Appends an attribute to a MutationProto. */
extern void rc_mutation_put_attribute(rc_buf *out, const char *name, const void *value, size_t len);

/* Validates an action.  Returns RC_INVALID or RC_TOO_LARGE if HBase would reject it. */
extern rc_status rc_action_check(const rc_action *action, size_t max_cell_size, rc_error *err);

/* Returns the number of cells in all of the action's mutations, and their serialized size in *bytes. */
extern size_t rc_action_cells(const rc_action *action, size_t *bytes);

/* Serializes the action's cells to `to`, which must have the size that rc_action_cells reported. */
extern void rc_action_write_cells(const rc_action *action, uint8_t *to);

/*
 * Appends the action's mutations as length-prefixed MutationProtos.  Increments carry the nonce (0 for none), and the
 * server returns results only if the action wants them.
 */
extern void rc_action_put_mutations(rc_buf *out, const rc_action *action,
									rc_durability durability, uint64_t nonce);

/*
 * Appends the output of rc_action_put_mutations as fields with the given number, with the cells inside each message
 * as endpoints require.  Increments cannot be sent this way.
 */
extern void rc_mutations_put_whole(rc_buf *out, uint32_t number, rc_bytes mutations, rc_bytes cells,
								   const rc_write_gate *gate);

/* Appends the action's condition as a Condition message, or nothing if it has none. */
extern void rc_action_put_condition(rc_buf *out, const rc_action *action);

/*
 * Append a RegionAction to a MultiRequest; pass the result of begin to end.  In between, rc_region_action_put adds
 * mutations serialized by rc_action_put_mutations, numbering them from *index.
 */
extern size_t rc_region_action_begin(rc_buf *out, rc_bytes region, bool atomic);
extern void rc_region_action_put(rc_buf *out, rc_bytes mutations, const rc_write_gate *gate, uint32_t *index);
extern void rc_region_action_end(rc_buf *out, size_t begin, rc_bytes condition);

/* In place of rc_region_action_put, appends the only mutation of an action with its cells in the message. */
extern void rc_region_action_put_whole(rc_buf *out, const rc_action *action, uint64_t nonce);

/* Appends the final fields of a MultiRequest. */
extern void rc_multi_request_end(rc_buf *out, uint64_t nonce_group);

#endif							/* RC_MUTATION_H */
