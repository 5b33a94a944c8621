/*
 * scan_answer.h
 *		Parses a ScanResponse, allocating only one reusable array.
 */
#ifndef RC_SCAN_ANSWER_H
#define RC_SCAN_ANSWER_H

#include "regionclient/base/bytes.h"

typedef struct rc_scan_answer
{
	const rc_host *host;
	uint32_t   *cells;			/* number of cells in each result */
	size_t		nresults;
	size_t		cap;			/* capacity of `cells` */
	bool		partial;		/* the last result may continue in the next response */
	bool		has_scanner_id;
	uint64_t	scanner_id;
	bool		more_results;	/* false: the whole scan is over */
	bool		more_in_region; /* false: this region is done */
	bool		heartbeat;
	bool		has_read_point; /* has mvcc_read_point, sent since HBase 1.4 when a scanner is opened */
	uint64_t	read_point;		/* its value, or 0 */
	rc_bytes	cursor;			/* row key that the scanner has reached, or empty */
	rc_bytes	metrics;		/* the ScanMetrics message of this response, or empty */
} rc_scan_answer;

extern void rc_scan_answer_init(rc_scan_answer *answer, const rc_host *host);
extern void rc_scan_answer_free(rc_scan_answer *answer);

/*
 * Parses a ScanResponse whose cell block has cells_len bytes.  Fails with RC_PROTOCOL or RC_NO_MEMORY.  The cell
 * counts are checked against the block only when the cells are read.
 */
extern rc_status rc_scan_answer_parse(rc_scan_answer *answer, rc_bytes message,
									  size_t cells_len, rc_error *err);

/* Gets a counter of HBase's ServerSideScanMetrics.  Returns false if the response has none of this name. */
extern bool rc_scan_answer_metric(const rc_scan_answer *answer, const char *wanted, uint64_t *value);

/* Returns the rows that the server examined for the response. */
extern uint64_t rc_scan_answer_examined(const rc_scan_answer *answer);

/* Returns the bytes that the metrics take in the response, with up to three for the field's tag and length. */
static inline size_t
rc_scan_answer_metrics_size(const rc_scan_answer *answer)
{
	return answer->metrics.len > 0 ? answer->metrics.len + 3 : 0;
}

#endif							/* RC_SCAN_ANSWER_H */
