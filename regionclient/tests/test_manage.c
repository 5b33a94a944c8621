/*
 * test_manage.c
 *		Tables are made, changed and deleted as asked for, and who asks is told
 *		how far it got; the cluster is shown as it is.
 */
#include <string.h>

#include "regionclient/wire/descriptor.h"
#include "fake_server.h"
#include "regionclient/wire/field.h"
#include "regionclient/wire/schema.h"
#include "regionclient/wire/serverlist.h"
#include "golden.h"
#include "tap.h"

#define HBASE "org.apache.hadoop.hbase."

static fake_server server;
static rc_client *client;
static rc_admin *admin;
static rc_error err;
static rc_stage stage;
static int	interrupts;

static char asked[256];			/* methods of the master, a letter each */
static char failing;			/* the method that is refused, or in lower case: whose answer is lost */
static const char *java_class = HBASE "DoNotRetryIOException";
static uint64_t nonces[64];

static const rc_bytes t = {(const uint8_t *) "t", 1};

static const rc_attribute versions[] = {{{(const uint8_t *) "VERSIONS", 8}, {(const uint8_t *) "5", 1}}};
static const rc_attribute setting[] = {{{(const uint8_t *) "hbase.x", 7}, {(const uint8_t *) "y", 1}}};

/* The number of a field of a message; 0: there is none. */
static uint64_t
number_in(rc_bytes message, uint32_t number)
{
	rc_reader	r;
	rc_field	f;
	uint64_t	value = 0;

	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
		if (f.number == number)
			value = f.value;
	return value;
}

/* The bytes of its index-th field of a number. */
static rc_bytes
bytes_in(rc_bytes message, uint32_t number, int index)
{
	rc_reader	r;
	rc_field	f;

	rc_reader_init(&r, message);
	while (rc_field_next(&r, &f))
		if (f.number == number && index-- == 0)
			return f.bytes;
	return rc_bytes_of(NULL, 0);
}

static bool
is(rc_bytes a, const char *b)
{
	return rc_bytes_equal(a, rc_bytes_cstr(b));
}

/* Notes what the master is asked; a letter of `failing` is refused, or its answer gets lost. */
static bool
watch(fake_server *s, fake_request *request)
{
	static const char *const methods[] = {"GetTableState", "DisableTable", "DeleteTable", "EnableTable",
		"getProcedureResult", "CreateTable", "GetTableDescriptors", "AddColumn", "ModifyColumn",
	"DeleteColumn", "SplitRegion", "GetClusterStatus"};
	static const char letters[] = "SDXEPCGAMRTV";
	size_t		n = strlen(asked);
	char		letter = '?';
	rc_buf		frame;

	if (request->kind != FAKE_MASTER && request->kind != FAKE_VERSION)
		return false;
	for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++)
		if (strcmp(request->method, methods[i]) == 0)
			letter = letters[i];
	if (n + 1 < sizeof(asked))
		asked[n] = letter;
	if (n < 64)
		nonces[n] = number_in(request->param, letter == 'D' || letter == 'X' || letter == 'E' ? 3 : 4);
	if (letter == failing)
	{
		fake_fail(request, java_class, "no");
		return true;
	}
	if (letter + ('a' - 'A') != failing)
		return false;
	failing = 0;
	rc_buf_init(&frame, &rc_host_standalone);
	fake_answer(s, request, &frame);
	rc_buf_free(&frame);
	fake_hang_up(s, request);
	return true;
}

static void
begin(int nregions)
{
	fake_start(&server, 100, nregions);
	server.hook = watch;
	failing = 0;
	java_class = HBASE "DoNotRetryIOException";
	memset(asked, 0, sizeof(asked));
	if (rc_client_open(&server.host, &server.config, &client, &err) != RC_OK ||
		rc_admin_open(client, 0, &admin, &err) != RC_OK)
		bail_out("open: %s", err.message);
}

static void
end(void)
{
	rc_admin_close(admin);
	rc_client_close(client);
	fake_stop(&server);
}

static bool
came_to(rc_status status, rc_status wanted, rc_stage how_far, const char *calls)
{
	bool		good = status == wanted && stage == how_far && strcmp(asked, calls) == 0;

	if (!good)
		printf("# %s, stage %d, asked %s: %s\n", rc_status_name(status), stage, asked, err.message);
	memset(asked, 0, sizeof(asked));
	return good;
}

/* ----- definitions ----- */

static void
definitions(void)
{
	rc_family_spec families[] = {
		{.name = rc_bytes_cstr("f"), .attributes = versions, .nattributes = 1},
		{.name = rc_bytes_cstr("g"), .settings = setting, .nsettings = 1},
	};
	rc_table_desc *desc;
	rc_buf		schema;
	rc_buf		message;

	fake_buf(&schema);
	fake_buf(&message);
	rc_schema_put_table(&schema, rc_bytes_cstr("ns:t"), families, 2);
	fake_put_message(&message, 1, &schema);
	test_host_fail(-1);
	ok(rc_descriptor_parse(&test_host, 10000, rc_bytes_cstr("ns:t"), rc_bytes_of(message.data, message.len),
						   &desc, &err) == RC_OK && desc->nfamilies == 2 && is(desc->families[0].name, "f") &&
	   desc->families[0].max_versions == 5 && is(desc->families[1].name, "g") && desc->families[1].nattributes == 0,
	   "what defines a table reads as its descriptor");
	rc_table_desc_free(desc);
	rc_buf_free(&schema);
	rc_buf_free(&message);
}

/* A family with VERSIONS 3, TTL 9, a setting, and a field of a later HBase. */
static const char old_family[] = "0a0166" "120d0a0856455253494f4e53120133" "12080a0354544c120139"
"1a0c0a0768626173652e78120161" "2a0101";

static void
alterations(void)
{
	rc_bytes	old = golden_hex(old_family);
	rc_family_spec change = {.name = rc_bytes_cstr("f"), .attributes = versions, .nattributes = 1,
	.settings = setting, .nsettings = 1};
	rc_buf		out;
	rc_bytes	family;
	bool		good;

	fake_buf(&out);
	good = rc_schema_put_family(&out, &change, old);
	family = rc_bytes_of(out.data, out.len);
	ok(good && is(bytes_in(family, 1, 0), "f") && is(bytes_in(bytes_in(family, 2, 0), 1, 0), "TTL") &&
	   is(bytes_in(bytes_in(family, 2, 1), 2, 0), "5") && bytes_in(family, 2, 2).data == NULL &&
	   is(bytes_in(bytes_in(family, 3, 0), 2, 0), "y") && bytes_in(family, 3, 1).data == NULL &&
	   bytes_in(family, 5, 0).len == 1,
	   "an altered family keeps what is not altered, and what is not known here");
	ok(!rc_schema_put_family(&out, &change, rc_bytes_of(old.data, old.len - 1)), "... unless it is malformed");
	rc_buf_free(&out);
}

/* ----- tables ----- */

static rc_status
create(void)
{
	rc_family_spec family = {.name = rc_bytes_cstr("f")};
	rc_bytes	splits[] = {rc_bytes_cstr("b"), rc_bytes_cstr("c")};
	rc_status	status;

	while ((status = rc_admin_create_table(admin, t, &family, 1, splits, 2, NULL, &stage, &err)) == RC_INTERRUPTED)
		interrupts++;
	return status;
}

static void
creation(void)
{
	rc_bytes	change = {server.change, 0};

	begin(1);
	server.procedure_runs = 3;
	ok(came_to(create(), RC_OK, RC_STAGE_DONE, "VCPPPP"), "a table is made, and waited for");
	change.len = server.change_len;
	ok(is(bytes_in(change, 2, 0), "b") && is(bytes_in(change, 2, 1), "c"), "... with its split keys");
	interrupts = 0;
	server.interrupt_every = 2;
	ok(came_to(create(), RC_OK, RC_STAGE_DONE, "CPPPP") && interrupts > 2, "interrupts repeat nothing");
	server.interrupt_every = 0;
	failing = 'c';
	ok(came_to(create(), RC_OK, RC_STAGE_DONE, "CVCPPPP") && nonces[0] == nonces[2],
	   "a request whose answer is lost is sent again with its nonce");
	failing = 'p';
	ok(came_to(create(), RC_OK, RC_STAGE_DONE, "CPVPPP"), "a master that goes away meanwhile is asked again");
	failing = 'C';
	java_class = HBASE "TableExistsException";
	ok(came_to(create(), RC_TABLE_EXISTS, RC_STAGE_UNTOUCHED, "C"), "a table that is there is left alone");
	java_class = HBASE "DoNotRetryIOException";
	ok(came_to(create(), RC_BAD_SCHEMA, RC_STAGE_UNTOUCHED, "C"), "a definition that is not accepted");
	end();
}

static void
interrupted_creation(void)
{
	rc_family_spec family = {.name = rc_bytes_cstr("f")};

	begin(1);
	server.procedure_runs = 1000000;
	server.interrupt_every = 1;
	ok(rc_admin_create_table(admin, t, &family, 1, NULL, 0, NULL, &stage, &err) == RC_INTERRUPTED &&
	   stage == RC_STAGE_UNTOUCHED, "who gives up before the master is found has asked for nothing");
	server.interrupt_every = 2;
	while (strstr(asked, "CP") == NULL)
		rc_admin_create_table(admin, t, &family, 1, NULL, 0, NULL, &stage, &err);
	ok(stage == RC_STAGE_ASKED, "... and who gives up later is told that HBase goes on");
	end();
}

static rc_status
drop(bool disable)
{
	return rc_admin_drop_table(admin, t, disable, &stage, &err);
}

static void
deletion(void)
{
	begin(1);
	ok(came_to(drop(false), RC_TABLE_ENABLED, RC_STAGE_UNTOUCHED, "VS"), "an enabled table is not deleted just so");
	failing = 'X';
	ok(came_to(drop(true), RC_SERVER_FINAL, RC_STAGE_UNTOUCHED, "SDPXEP") && server.table_state == 0,
	   "one that was disabled for it is enabled again when it cannot be deleted");
	server.table_state = 1;
	ok(came_to(drop(true), RC_SERVER_FINAL, RC_STAGE_UNTOUCHED, "SX") && server.table_state == 1,
	   "... but not one that was disabled before");
	failing = 0;
	ok(came_to(drop(false), RC_OK, RC_STAGE_DONE, "SXP"), "a disabled table is deleted");
	ok(came_to(drop(true), RC_TABLE_MISSING, RC_STAGE_UNTOUCHED, "S"), "... and is not there any more");
	end();
}

static void
closed_deletion(void)
{
	begin(1);
	server.procedure_runs = 1000000;
	server.interrupt_every = 10;
	while (drop(true) == RC_INTERRUPTED && strstr(asked, "DP") == NULL)
		;
	ok(stage == RC_STAGE_DISABLING && server.table_state == 1, "an interrupt tells that the table is disabled");
	rc_admin_close(admin);
	fake_serve_all(&server);
	ok(server.table_state == 0, "when it is given up then, the table is enabled again");
	rc_client_close(client);
	fake_stop(&server);

	begin(1);
	server.procedure_runs = 1000000;
	server.interrupt_every = 10;
	server.table_state = 1;
	while (drop(true) == RC_INTERRUPTED && strstr(asked, "XP") == NULL)
		;
	ok(stage == RC_STAGE_ASKED, "... or that it is being deleted");
	rc_admin_close(admin);
	fake_serve_all(&server);
	ok(strchr(asked, 'E') == NULL, "... of which there is no way back");
	rc_client_close(client);
	fake_stop(&server);
}

/* ----- families ----- */

static rc_status
change_family(rc_family_change change, const char *name)
{
	rc_family_spec family = {.name = rc_bytes_cstr(name), .attributes = versions, .nattributes = 1};
	rc_status	status;

	while ((status = rc_admin_change_family(admin, t, change, &family, &stage, &err)) == RC_INTERRUPTED)
		interrupts++;
	return status;
}

static void
families(void)
{
	rc_bytes	change;

	begin(1);
	server.interrupt_every = 2;
	ok(came_to(change_family(RC_FAMILY_ADD, "h"), RC_OK, RC_STAGE_DONE, "GVAP"), "a family is added");
	ok(came_to(change_family(RC_FAMILY_ADD, "f"), RC_FAMILY_EXISTS, RC_STAGE_UNTOUCHED, "G"), "... unless it is there");
	ok(came_to(change_family(RC_FAMILY_ALTER, "f"), RC_OK, RC_STAGE_DONE, "GMP"), "a family is altered");
	change = bytes_in(rc_bytes_of(server.change, server.change_len), 2, 0);
	ok(is(bytes_in(change, 1, 0), "f") && is(bytes_in(bytes_in(change, 2, 0), 1, 0), "MIN_VERSIONS") &&
	   is(bytes_in(bytes_in(change, 2, 5), 2, 0), "5"), "... and keeps its other attributes");
	ok(came_to(change_family(RC_FAMILY_ALTER, "h"), RC_FAMILY_MISSING, RC_STAGE_UNTOUCHED, "G"), "... unless it is missing");
	ok(came_to(change_family(RC_FAMILY_DROP, "g"), RC_OK, RC_STAGE_DONE, "GRP") &&
	   is(bytes_in(rc_bytes_of(server.change, server.change_len), 2, 0), "g"), "a family is dropped");
	server.table_state = -1;
	ok(came_to(change_family(RC_FAMILY_DROP, "g"), RC_TABLE_MISSING, RC_STAGE_UNTOUCHED, "G"), "no table, no family");
	end();
}

/* ----- regions ----- */

static rc_status
split(const char *key)
{
	rc_status	status;

	while ((status = rc_admin_split_region(admin, t, rc_bytes_cstr(key), &stage, &err)) == RC_INTERRUPTED)
		interrupts++;
	return status;
}

static void
splitting(void)
{
	rc_bytes	change;
	rc_bytes	region;

	begin(2);
	server.interrupt_every = 2;
	ok(came_to(split("r0070"), RC_OK, RC_STAGE_DONE, "VTP"), "a region is split");
	change = rc_bytes_of(server.change, server.change_len);
	region = bytes_in(change, 1, 0);
	ok(is(bytes_in(change, 2, 0), "r0070") && is(bytes_in(region, 3, 0), server.regions[1].start) &&
	   number_in(region, 1) > 0, "... the one that holds the key");
	ok(came_to(split(server.regions[1].start), RC_BOUNDARY, RC_STAGE_UNTOUCHED, ""), "no region is split where it begins");
	failing = 'T';
	ok(came_to(split("r0020"), RC_NOT_POSSIBLE, RC_STAGE_UNTOUCHED, "T"), "the master may refuse");
	end();
}

static size_t
sum_of_chores(void)
{
	size_t		n = 0;

	for (int i = 0; i < server.nregions; i++)
		n += server.regions[i].chores > 0;
	return n;
}

static rc_status
do_chore(rc_chore_kind kind, bool wait)
{
	rc_chore   *chore;
	bool		begun;
	rc_status	status = rc_chore_open(client, t, kind, &chore, &err);

	if (status != RC_OK)
		return status;
	while ((status = rc_chore_run(chore, wait, &begun, &err)) == RC_INTERRUPTED)
		interrupts++;
	rc_chore_close(chore);
	return status;
}

/* The table has other regions than a moment ago, once. */
static bool
resplits(fake_server *s, fake_request *request)
{
	if (request->kind != FAKE_CHORE || s->step++ != 0)
		return false;
	fake_set_regions(s, 16, s->generation + 1);
	return false;
}

/* Major compactions that were asked for while there was another, which puts them off. */
static int	too_early;

static bool
sees_too_early(fake_server *s, fake_request *request)
{
	too_early += strcmp(request->method, "CompactRegion") == 0 && s->compactions > 0;
	return false;
}

static void
chores(void)
{
	rc_status	status;

	begin(12);
	server.interrupt_every = 3;
	ok(do_chore(RC_CHORE_FLUSH, true) == RC_OK && sum_of_chores() == 12 && server.count[FAKE_CHORE] == 12,
	   "every region is flushed, once (%d calls)", server.count[FAKE_CHORE]);
	server.compactions = 5;
	ok(do_chore(RC_CHORE_COMPACT_MAJOR, true) == RC_OK && server.compactions <= 0 && server.count[FAKE_CHORE] >= 12 + 24,
	   "compactions are waited for");
	server.compactions = 5;
	ok(do_chore(RC_CHORE_COMPACT, false) == RC_OK && server.compactions == 5, "... or not, as one likes");
	end();

	begin(1);
	server.hook = sees_too_early;
	server.compactions = 3;
	ok(do_chore(RC_CHORE_COMPACT_MAJOR, true) == RC_OK && server.regions[0].chores == 1 && too_early == 0,
	   "a major compaction is asked for when no other is under way");
	end();

	begin(4);
	server.hook = resplits;
	status = do_chore(RC_CHORE_FLUSH, true);
	ok(status == RC_OK && sum_of_chores() == 16,
	   "regions that were split meanwhile are flushed too (%zu, %s)", sum_of_chores(), rc_status_name(status));
	server.table_state = 1;
	fake_set_regions(&server, 4, 9);
	server.hook = NULL;
	for (int i = 0; i < 4; i++)
		server.regions[i].state = "CLOSED";
	ok(do_chore(RC_CHORE_FLUSH, true) == RC_TABLE_DISABLED, "a disabled table has nothing to flush (%s)", err.message);
	end();
}

/* ----- the cluster ----- */

static bool
has_load(const rc_server_view *s)
{
	return s->has_load && s->regions == 2 && s->requests_per_second == 100 && s->requests == 200 &&
		s->used_heap_mb == 300 && s->max_heap_mb == 400;
}

static void
servers(void)
{
	static const char *const lies[] = {
		"",						/* no status */
		"0a 04 3a02 0a00",		/* a master without a name */
		"0a 05 1203 0a0101",	/* a region server whose name is cut off */
		"0a 02 3801",			/* a master that is a number */
	};
	rc_server_list *list = NULL;
	size_t		good = 0;

	begin(1);
	ok(rc_admin_list_servers(admin, &list, &err) == RC_OK && list->n == 4 && strcmp(list->version, "2.6.4") == 0 &&
	   list->servers[0].role == RC_SERVER_REGION && has_load(&list->servers[0]) &&
	   list->servers[1].role == RC_SERVER_DEAD && !list->servers[1].has_load &&
	   list->servers[2].role == RC_SERVER_MASTER && list->servers[2].started == 1234567890123 &&
	   list->servers[3].role == RC_SERVER_BACKUP_MASTER && list->servers[3].name.port == server.port,
	   "masters and region servers, with what they have to do");
	rc_server_list_free(list);
	end();
	for (size_t i = 0; i < sizeof(lies) / sizeof(lies[0]); i++)
		good += rc_server_list_parse(&test_host, 10000, golden_hex(lies[i]), &list, &err) == RC_PROTOCOL && list == NULL;
	ok(good == sizeof(lies) / sizeof(lies[0]), "what is malformed is no server");
	ok(rc_server_list_parse(&test_host, 100, golden_hex("0a00"), &list, &err) == RC_TOO_LARGE,
	   "a list that would take more than max_response_size takes no memory");
}

static void
regions(void)
{
	const rc_region_view *views;
	rc_regionlist *list;
	rc_status	status;
	size_t		n;

	begin(3);
	server.interrupt_every = 2;
	server.regions[1].state = "OPENING";
	if (rc_regionlist_open(client, rc_bytes_cstr("default:t"), &list, &err) != RC_OK)
		bail_out("open: %s", err.message);
	while ((status = rc_regionlist_read(list, 1000, &views, &n, &err)) == RC_INTERRUPTED)
		interrupts++;
	ok(status == RC_OK && n == 3 && is(views[1].start, server.regions[1].start) && is(views[1].end, server.regions[1].end) &&
	   strcmp(views[1].state, "OPENING") == 0 && strcmp(views[2].state, "OPEN") == 0 && views[2].server.port == server.port,
	   "regions are shown as they are, open or not");
	ok(views[2].has_load && views[2].files == 2 && views[2].files_mb == 15 && views[2].memory_mb == 1 &&
	   views[2].reads == 3000000000 && views[2].writes == 4, "... with their load");
	rc_regionlist_close(list);
	server.table_state = -1;
	if (rc_regionlist_open(client, t, &list, &err) != RC_OK)
		bail_out("open: %s", err.message);
	while ((status = rc_regionlist_read(list, 1000, &views, &n, &err)) == RC_INTERRUPTED)
		interrupts++;
	ok(status == RC_TABLE_MISSING, "a table without regions is none");
	rc_regionlist_close(list);
	end();
}

static void
states(void)
{
	const rc_table_state *state;
	rc_tablestates *states;
	rc_status	status;

	begin(1);
	server.interrupt_every = 2;
	server.table_state = 1;
	if (rc_tablestates_open(client, &states, &err) != RC_OK)
		bail_out("open: %s", err.message);
	while ((status = rc_tablestates_next(states, &state, &err)) == RC_INTERRUPTED)
		interrupts++;
	ok(status == RC_OK && state != NULL && is(state->name, "t") && !state->enabled, "tables and whether they are enabled");
	while ((status = rc_tablestates_next(states, &state, &err)) == RC_INTERRUPTED)
		interrupts++;
	ok(status == RC_OK && state == NULL, "... to the last (%s)", rc_status_name(status));
	rc_tablestates_close(states);
	end();
}

int
main(int argc, char **argv)
{
	golden_init(argc, argv);
	definitions();
	alterations();
	creation();
	interrupted_creation();
	deletion();
	closed_deletion();
	families();
	splitting();
	chores();
	servers();
	regions();
	states();
	return tap_done();
}
