/*
 * status.c
 *		Names and handling of statuses, and the status of each Java exception.
 *
 * Two tables say it all: what the client does about a status, and which
 * status an exception class has.  do_not_retry false on the wire does not mean
 * that a retry helps, and true comes with exceptions that a reopened scanner
 * cures; so the class decides first.  Upstream: DoNotRetryIOException and its
 * subclasses, ClientExceptionsUtil, RpcThrottlingException.
 */
#include "status.h"

#include <string.h>

#include "bytes.h"

#define ROW(status, action, slow, untouched) \
	[status] = {status, #status, action, slow, untouched}

static const rc_status_info infos[] = {
	/* status, action, slow, untouched */
	ROW(RC_OK, RC_SURFACE, false, false),
	ROW(RC_AGAIN, RC_SURFACE, false, false),
	ROW(RC_INTERRUPTED, RC_SURFACE, false, false),
	ROW(RC_NO_MEMORY, RC_SURFACE, false, false),
	ROW(RC_NO_DESCRIPTORS, RC_SURFACE, false, true),
	ROW(RC_INVALID, RC_SURFACE, false, true),
	/* none of these is cured by another look at hbase:meta */
	ROW(RC_NO_KDC, RC_SURFACE, false, true),
	ROW(RC_BAD_KEYTAB, RC_SURFACE, false, true),
	ROW(RC_BAD_CLOCK, RC_SURFACE, false, true),
	ROW(RC_NO_SERVICE_PRINCIPAL, RC_SURFACE, false, true),
	ROW(RC_NO_TICKET, RC_SURFACE, false, true),
	ROW(RC_LOGIN_REFUSED, RC_SURFACE, false, true),
	ROW(RC_NO_KERBEROS, RC_SURFACE, false, true),
	ROW(RC_KERBEROS_WANTED, RC_SURFACE, false, true),
	ROW(RC_NO_PROTECTION, RC_SURFACE, false, true),
	ROW(RC_NO_TLS, RC_SURFACE, false, true),
	ROW(RC_BAD_CERTIFICATE, RC_SURFACE, false, true),
	/* the server may be dead and its regions elsewhere by now */
	ROW(RC_CONNECT_FAILED, RC_RELOCATE, false, true),
	ROW(RC_DISCONNECTED, RC_RELOCATE, false, false),
	ROW(RC_OPERATION_TIMEOUT, RC_SURFACE, false, false),
	/* closing the connection is the only thing that stops the server's work */
	ROW(RC_RPC_TIMEOUT, RC_RELOCATE, false, false),
	ROW(RC_PROTOCOL, RC_SURFACE, false, false),
	/* the rest of the answer is not worth reading */
	ROW(RC_TOO_LARGE, RC_SURFACE, false, false),
	ROW(RC_NO_ZOOKEEPER, RC_SURFACE, false, true),
	ROW(RC_NO_REGISTRY, RC_SURFACE, false, true),
	ROW(RC_NO_HBASE, RC_SURFACE, false, true),
	ROW(RC_BAD_REGION_INFO, RC_SURFACE, false, true),
	ROW(RC_HELPER_FAILED, RC_SURFACE, false, true),
	ROW(RC_FILE_MISSING, RC_SURFACE, false, true),
	ROW(RC_FILE_FORBIDDEN, RC_SURFACE, false, true),
	ROW(RC_FILE_UNREADABLE, RC_SURFACE, false, true),
	ROW(RC_FILE_DAMAGED, RC_SURFACE, false, true),
	ROW(RC_FILE_TOO_LARGE, RC_SURFACE, false, true),
	ROW(RC_FILE_CHANGED, RC_SURFACE, false, true),
	ROW(RC_STORAGE_UNREACHABLE, RC_SURFACE, false, true),
	ROW(RC_STORAGE_UNTRUSTED, RC_SURFACE, false, true),
	ROW(RC_STORAGE_BUSY, RC_SURFACE, false, true),
	ROW(RC_STORAGE_FAILED, RC_SURFACE, false, true),
	ROW(RC_STORAGE_PROTOCOL, RC_SURFACE, false, true),
	ROW(RC_STORAGE_LOGIN, RC_SURFACE, false, true),
	ROW(RC_UNSUPPORTED, RC_SURFACE, false, true),
	ROW(RC_TOO_OLD, RC_SURFACE, false, true),
	ROW(RC_CONDITION_IGNORED, RC_SURFACE, false, false),
	ROW(RC_OVER_BUDGET, RC_SURFACE, false, true),

	ROW(RC_TABLE_MISSING, RC_SURFACE, false, true),
	ROW(RC_NAMESPACE_MISSING, RC_SURFACE, false, true),
	ROW(RC_NAMESPACE_EXISTS, RC_SURFACE, false, true),
	ROW(RC_TABLE_DISABLED, RC_SURFACE, false, true),
	ROW(RC_FAMILY_MISSING, RC_SURFACE, false, true),
	ROW(RC_TABLE_EXISTS, RC_SURFACE, false, true),
	ROW(RC_TABLE_ENABLED, RC_SURFACE, false, true),
	ROW(RC_FAMILY_EXISTS, RC_SURFACE, false, true),
	ROW(RC_SNAPSHOT_MISSING, RC_SURFACE, false, true),
	ROW(RC_SNAPSHOT_EXISTS, RC_SURFACE, false, true),
	ROW(RC_BOUNDARY, RC_SURFACE, false, true),
	ROW(RC_BAD_SCHEMA, RC_SURFACE, false, true),
	ROW(RC_NOT_POSSIBLE, RC_SURFACE, false, true),
	ROW(RC_ACCESS_DENIED, RC_SURFACE, false, true),
	ROW(RC_NOT_IMPERSONATED, RC_SURFACE, false, true),
	ROW(RC_LOG_NEEDED, RC_SURFACE, false, true),
	ROW(RC_LOAD_REFUSED, RC_SURFACE, false, false),
	ROW(RC_NOT_SERVING, RC_RELOCATE, false, true),
	ROW(RC_REGION_MOVED, RC_RETRY_NOW, false, true),
	ROW(RC_REGION_OPENING, RC_RETRY_HERE, false, true),
	ROW(RC_WRONG_REGION, RC_RELOCATE, false, true),
	ROW(RC_SERVER_STOPPING, RC_RELOCATE, false, true),
	ROW(RC_SERVER_STARTING, RC_RELOCATE, false, true),
	ROW(RC_MASTER_UNAVAILABLE, RC_RELOCATE, false, true),
	ROW(RC_REGION_BUSY, RC_RETRY_HERE, false, true),
	ROW(RC_QUEUE_FULL, RC_RETRY_HERE, true, true),
	ROW(RC_THROTTLED, RC_RETRY_HERE, false, true),	/* for rc_throttle_wait */
	ROW(RC_QUOTA, RC_SURFACE, false, true),
	ROW(RC_RESULT_TOO_LARGE, RC_RETRY_NOW, false, true),
	ROW(RC_REQUEST_TOO_LARGE, RC_SURFACE, false, true), /* the server resets it anyway */
	ROW(RC_SCANNER_UNKNOWN, RC_REOPEN, false, false),
	ROW(RC_SCANNER_RESET, RC_REOPEN, false, false),
	ROW(RC_SCANNER_OUT_OF_ORDER, RC_REOPEN, false, false),
	ROW(RC_SCANNER_LEASE, RC_REOPEN, false, false),
	/* as our own time-out: whether a next was consumed is unknown, so never RC_RETRY_HERE */
	ROW(RC_SERVER_TIMEOUT, RC_RELOCATE, false, false),
	ROW(RC_SERVER_IO, RC_FEW_TRIES, false, false),
	ROW(RC_NO_SUCH_SERVICE, RC_SURFACE, false, true),
	ROW(RC_UNREADABLE_CALL, RC_SURFACE, false, true),
	ROW(RC_CONNECTION_REFUSED_BY_SERVER, RC_SURFACE, false, true),
	ROW(RC_SERVER_FINAL, RC_SURFACE, false, true),
	ROW(RC_SERVER_UNKNOWN, RC_RELOCATE, false, false),	/* as Java's client */
};

#define NINFOS	(sizeof(infos) / sizeof(infos[0]))

/* A number that is no status is handled as a server exception unknown to us. */
const rc_status_info *
rc_status_lookup(rc_status status)
{
	if ((size_t) status >= NINFOS || infos[status].name == NULL)
		return &infos[RC_SERVER_UNKNOWN];
	return &infos[status];
}

const char *
rc_status_name(rc_status status)
{
	return rc_status_lookup(status)->name;
}

/*
 * Exception classes by the last part of their names: HBase moved some of them
 * between packages, and has none twice.  Those that mean only "do not retry"
 * must be here too, since Multi's answers have no flag for it.
 */
static const struct
{
	const char *name;
	rc_status	status;
}			classes[] = {
	{"NotServingRegionException", RC_NOT_SERVING},
	{"RegionMovedException", RC_REGION_MOVED},
	{"RegionOpeningException", RC_REGION_OPENING},
	{"WrongRegionException", RC_WRONG_REGION},
	{"RegionServerStoppedException", RC_SERVER_STOPPING},
	{"RegionServerAbortedException", RC_SERVER_STOPPING},
	{"ServerNotRunningYetException", RC_SERVER_STARTING},
	{"PleaseHoldException", RC_MASTER_UNAVAILABLE},
	{"MasterStoppedException", RC_MASTER_UNAVAILABLE},
	{"HMaster$MasterStoppedException", RC_MASTER_UNAVAILABLE},	/* before HBase 2.3 */
	{"MasterNotRunningException", RC_MASTER_UNAVAILABLE},
	{"NotAllMetaRegionsOnlineException", RC_MASTER_UNAVAILABLE},
	{"RegionTooBusyException", RC_REGION_BUSY},
	{"CallQueueTooBigException", RC_QUEUE_FULL},
	{"CallDroppedException", RC_QUEUE_FULL},
	{"RpcThrottlingException", RC_THROTTLED},
	{"SpaceLimitingException", RC_QUOTA},
	{"QuotaExceededException", RC_QUOTA},
	{"ThrottlingException", RC_QUOTA},
	{"RetryImmediatelyException", RC_RESULT_TOO_LARGE},
	{"MultiActionResultTooLarge", RC_RESULT_TOO_LARGE},
	{"RequestTooBigException", RC_REQUEST_TOO_LARGE},
	{"UnknownScannerException", RC_SCANNER_UNKNOWN},
	{"ScannerResetException", RC_SCANNER_RESET},
	{"OutOfOrderScannerNextException", RC_SCANNER_OUT_OF_ORDER},
	{"LeaseException", RC_SCANNER_LEASE},
	{"TimeoutIOException", RC_SERVER_TIMEOUT},
	{"TableNotFoundException", RC_TABLE_MISSING},
	{"TableStateManager$TableStateNotFoundException", RC_TABLE_MISSING},	/* HBase 2.0 to 2.2 */
	{"NamespaceNotFoundException", RC_NAMESPACE_MISSING},
	{"NamespaceExistException", RC_NAMESPACE_EXISTS},
	{"TableNotEnabledException", RC_TABLE_DISABLED},
	{"NoSuchColumnFamilyException", RC_FAMILY_MISSING},
	{"TableExistsException", RC_TABLE_EXISTS},
	{"TableNotDisabledException", RC_TABLE_ENABLED},
	{"InvalidFamilyOperationException", RC_NOT_POSSIBLE},
	{"AccessDeniedException", RC_ACCESS_DENIED},
	{"InvalidMutationDurabilityException", RC_LOG_NEEDED},
	{"UnknownProtocolException", RC_NO_SUCH_SERVICE},

	/* org.apache.hadoop.hbase.ipc: handshakes */
	{"FatalConnectionException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"WrongVersionException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"BadAuthException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"EmptyServiceNameException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"UnknownServiceException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"UnsupportedCellCodecException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"UnsupportedCompressionCodecException", RC_CONNECTION_REFUSED_BY_SERVER},
	{"UnsupportedCryptoException", RC_CONNECTION_REFUSED_BY_SERVER},

	/* a retry gives the same again; WrongRowIOException says otherwise and lies */
	{"ConcurrentTableModificationException", RC_SERVER_FINAL},
	{"ConstraintException", RC_SERVER_FINAL},
	{"CoprocessorException", RC_SERVER_FINAL},
	{"CorruptHFileException", RC_SERVER_FINAL},
	{"DoNotRetryIOException", RC_SERVER_FINAL},
	{"DoNotRetryRegionException", RC_SERVER_FINAL},
	{"FailedSanityCheckException", RC_SERVER_FINAL},
	{"HBaseSnapshotException", RC_SERVER_FINAL},
	{"CorruptedSnapshotException", RC_SERVER_FINAL},
	{"ExportSnapshotException", RC_SERVER_FINAL},
	{"RestoreSnapshotException", RC_SERVER_FINAL},
	{"SnapshotCreationException", RC_SERVER_FINAL},
	{"SnapshotDoesNotExistException", RC_SNAPSHOT_MISSING},
	{"SnapshotExistsException", RC_SNAPSHOT_EXISTS},
	{"SnapshotTTLExpiredException", RC_SERVER_FINAL},
	{"UnknownSnapshotException", RC_SERVER_FINAL},
	{"InvalidLabelException", RC_SERVER_FINAL},
	{"LabelAlreadyExistsException", RC_SERVER_FINAL},
	{"MergeRegionException", RC_SERVER_FINAL},
	{"ReplicationPeerNotFoundException", RC_SERVER_FINAL},
	{"RowTooBigException", RC_SERVER_FINAL},
	{"UnknownRegionException", RC_SERVER_FINAL},
	{"WriteAttemptedOnReadOnlyClusterException", RC_SERVER_FINAL},
	{"WrongRowIOException", RC_SERVER_FINAL},

	/*
	 * Of a server that was a client itself, in a coprocessor: what it was asked
	 * for may have been done before it called another.
	 */
	{"ConnectionImplementation$LocalConnectionClosedException", RC_SERVER_IO},
	{"NoServerForRegionException", RC_SERVER_IO},
	{"ServerTooBusyException", RC_SERVER_IO},
	{"StoppedRpcClientException", RC_SERVER_IO},
	{"OperationTimeoutExceededException", RC_SERVER_TIMEOUT},
};

static rc_bytes
simple_name(rc_bytes java_class)
{
	for (size_t i = java_class.len; i > 0; i--)
		if (java_class.data[i - 1] == '.')
			return rc_bytes_of(java_class.data + i, java_class.len - i);
	return java_class;
}

rc_status
rc_status_from_java(rc_bytes java_class, rc_bytes message, bool do_not_retry)
{
	rc_bytes	name = simple_name(java_class);
	/* Java's own classes may share a simple name with HBase's: java.nio.file.AccessDeniedException */
	bool		foreign = rc_bytes_start_with(java_class, rc_bytes_cstr("java.")) ||
		rc_bytes_start_with(java_class, rc_bytes_cstr("javax.")) || rc_bytes_contain(java_class, ".protobuf.");

	/* the write-ahead log rolls or its server is aborting: AbstractFSWAL */
	if (rc_bytes_equal(java_class, rc_bytes_cstr("java.io.IOException")) &&
		rc_bytes_contain(message, "Cannot append; log is closed"))
		return RC_NOT_SERVING;
	/* ServerRpcConnection.processRequest answers so before it runs anything. */
	if (rc_bytes_contain(message, " is unable to read call parameter from client "))
		return RC_UNREADABLE_CALL;
	/* RSRpcServices.rejectLargeRows: hbase.rpc.rows.size.threshold.reject */
	if (rc_bytes_contain(message, "Rejecting large batch operation"))
		return RC_REQUEST_TOO_LARGE;
	/* HRegion.getRowLockInternal, of either class: nothing was done yet */
	if (rc_bytes_start_with(message, rc_bytes_cstr("Timed out waiting for lock for row")))
		return RC_REGION_BUSY;
	/* Phoenix's IndexRegionObserver fails so before it writes the row.  The index may be in transition, or just dropped. */
	if (rc_bytes_contain(name, "IndexWriteFailureException") ||
		rc_bytes_start_with(message, rc_bytes_cstr("At least one index write failed")) ||
		rc_bytes_start_with(message, rc_bytes_cstr("One of the previous concurrent mutations has not completed")))
		return RC_REGION_BUSY;
	if (rc_bytes_equal(name, rc_bytes_cstr("IndexBuildingFailureException")))
		return RC_SERVER_FINAL;
	/* ServerRpcConnection: the same class as for a table that may not be read */
	if (rc_bytes_equal(name, rc_bytes_cstr("AccessDeniedException")) && !foreign)
	{
		if (rc_bytes_start_with(message, rc_bytes_cstr("Authentication is required")))
			return RC_KERBEROS_WANTED;
		/* hadoop.proxyuser: of whom, and from where */
		if (rc_bytes_contain(message, "is not allowed to impersonate") ||
			rc_bytes_contain(message, "Unauthorized connection for super-user"))
			return RC_NOT_IMPERSONATED;
	}
	if (!foreign)
		for (size_t i = 0; i < sizeof(classes) / sizeof(classes[0]); i++)
			if (rc_bytes_equal(name, rc_bytes_cstr(classes[i].name)))
				return classes[i].status;
	if (do_not_retry)
		return RC_SERVER_FINAL;
	return foreign ? RC_SERVER_IO : RC_SERVER_UNKNOWN;
}

/* Units of RpcThrottlingException: "1hrs, 2mins, 3sec" and "250ms"; singular forms too. */
static const struct
{
	const char *name;
	int64_t		ms;
}			units[] = {
	{"ms", 1},
	{"sec", 1000},
	{"min", 60 * 1000},
	{"hr", 60 * 60 * 1000},
};

/* No wait is longer: keeps sums of four parts far from overflow. */
#define MAX_WAIT	INT32_MAX

/* Reads one "12min" at *s and moves past it and its plural s; -1 when it is none. */
static int64_t
wait_part(const char **s)
{
	int64_t		n = 0;
	const char *p = *s;

	if (*p < '0' || *p > '9')
		return -1;
	for (; *p >= '0' && *p <= '9'; p++)
		n = n > MAX_WAIT ? n : n * 10 + (*p - '0');
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
	{
		if (strncmp(p, units[i].name, strlen(units[i].name)) != 0)
			continue;
		p += strlen(units[i].name);
		*s = *p == 's' ? p + 1 : p;
		return n > MAX_WAIT / units[i].ms ? MAX_WAIT : n * units[i].ms;
	}
	return -1;
}

int64_t
rc_throttle_wait(const char *message)
{
	const char *at = NULL;
	int64_t		wait = 0;

	/* the last one: the text in front holds user and table names */
	for (const char *p = strstr(message, "wait "); p != NULL; p = strstr(at, "wait "))
		at = p + strlen("wait ");
	if (at == NULL)
		return -1;
	for (;;)
	{
		int64_t		part = wait_part(&at);

		if (part < 0)
			return -1;
		wait += part;
		if (strncmp(at, ", ", 2) != 0)
			return wait;
		at += 2;
	}
}
