/*
 * fuzz_serverlist.c
 *		What the master says of the servers of its cluster.
 */
#include "fuzz.h"

#include "regionclient/base/capabilities.h"
#include "regionclient/wire/serverlist.h"

#define LIMIT	((size_t) 1024 * 1024)

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	rc_bytes	message = golden_exact(rc_bytes_of(data, size));
	rc_server_list *list;
	rc_capabilities can = {.known = 0};
	char		version[RC_VERSION_SIZE];
	rc_error	err;
	rc_status	status = rc_server_list_parse(&rc_host_standalone, LIMIT, message, &list, &err);

	if (status != RC_OK)
		fuzz_check_error(&err, status);
	for (size_t i = 0; status == RC_OK && i < list->n; i++)
	{
		const rc_server_view *server = &list->servers[i];

		must(server->role <= RC_SERVER_DEAD && server->name.port > 0 && server->name.host[0] != '\0');
		/* each takes at least a byte of the message */
		must(server->regions <= size);
	}
	rc_server_list_free(list);
	rc_server_version_parse(message, version);
	rc_capabilities_set_version(&can, version);
	must(rc_capabilities_know(&can, RC_CAN_HBASE_2));
	golden_free(message);
	return 0;
}
