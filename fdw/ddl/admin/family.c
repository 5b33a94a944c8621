/*
 * family.c
 *		Column families as jsonb: their names, and attributes by HBase's names.
 *
 * HBase stores any attribute whatever its name, and looks at some values only
 * when it opens a region, which then never opens.  So names and values are
 * checked here; whether the cluster can do it (a compression it has no library
 * for) is the master's to say.
 * Upstream: ColumnFamilyDescriptorBuilder, Compression.Algorithm, BloomType,
 * DataBlockEncoding, KeepDeletedCells, MemoryCompactionPolicy.
 */
#include "ddl.h"

#include "utils/builtins.h"
#include "utils/guc.h"

/* Byte.MAX_VALUE */
#define MAX_FAMILY_NAME		127

typedef enum AttributeKind
{
	ATTRIBUTE_INTEGER,
	ATTRIBUTE_SIZE,				/* bytes; units as in postgresql.conf */
	ATTRIBUTE_SECONDS,			/* a number, an interval, or FOREVER */
	ATTRIBUTE_BOOLEAN,
	ATTRIBUTE_CHOICE			/* one of some words */
} AttributeKind;

typedef struct Attribute
{
	const char *name;
	AttributeKind kind;
	int			min;			/* of integers and sizes */
	int			max;
	const char *choices;		/* between blanks */
} Attribute;

static const Attribute known[] = {
	{"VERSIONS", ATTRIBUTE_INTEGER, 1, INT_MAX},
	{"MIN_VERSIONS", ATTRIBUTE_INTEGER, 0, INT_MAX},
	{"TTL", ATTRIBUTE_SECONDS},
	{"KEEP_DELETED_CELLS", ATTRIBUTE_CHOICE, 0, 0, " FALSE TRUE TTL "},
	{"COMPRESSION", ATTRIBUTE_CHOICE, 0, 0, HTABLE_HBASE_CODECS},
	{"COMPRESSION_COMPACT", ATTRIBUTE_CHOICE, 0, 0, HTABLE_HBASE_CODECS},
	{"DATA_BLOCK_ENCODING", ATTRIBUTE_CHOICE, 0, 0, " NONE PREFIX DIFF FAST_DIFF ROW_INDEX_V1 "},
	{"COMPRESS_TAGS", ATTRIBUTE_BOOLEAN},
	{"BLOOMFILTER", ATTRIBUTE_CHOICE, 0, 0, " NONE ROW ROWCOL ROWPREFIX_FIXED_LENGTH "},
	{"BLOCKSIZE", ATTRIBUTE_SIZE, 1024, 16 * 1024 * 1024},
	{"BLOCKCACHE", ATTRIBUTE_BOOLEAN},
	{"IN_MEMORY", ATTRIBUTE_BOOLEAN},
	{"IN_MEMORY_COMPACTION", ATTRIBUTE_CHOICE, 0, 0, " NONE BASIC EAGER ADAPTIVE "},
	{"CACHE_DATA_ON_WRITE", ATTRIBUTE_BOOLEAN},
	{"CACHE_INDEX_ON_WRITE", ATTRIBUTE_BOOLEAN},
	{"CACHE_BLOOMS_ON_WRITE", ATTRIBUTE_BOOLEAN},
	{"EVICT_BLOCKS_ON_CLOSE", ATTRIBUTE_BOOLEAN},
	{"PREFETCH_BLOCKS_ON_OPEN", ATTRIBUTE_BOOLEAN},
	{"NEW_VERSION_BEHAVIOR", ATTRIBUTE_BOOLEAN},
	{"REPLICATION_SCOPE", ATTRIBUTE_INTEGER, 0, 1},
	{"DFS_REPLICATION", ATTRIBUTE_INTEGER, 0, SHRT_MAX},
	{"IS_MOB", ATTRIBUTE_BOOLEAN},
	{"MOB_THRESHOLD", ATTRIBUTE_INTEGER, 0, INT_MAX},
};

/* The member whose members are settings of hbase-site.xml. */
#define SETTINGS	"CONFIGURATION"

/* ---- values ---- */

static char *
upper_case(const char *text)
{
	char	   *copy = pstrdup(text);

	for (char *c = copy; *c != '\0'; c++)
		*c = pg_toupper((unsigned char) *c);
	return copy;
}

/* The text of a string, number or boolean; NULL for all else. */
static char *
scalar_text(const JsonbValue *value)
{
	switch (value->type)
	{
		case jbvString:
			return pnstrdup(value->val.string.val, value->val.string.len);
		case jbvNumeric:
			return DatumGetCString(DirectFunctionCall1(numeric_out, NumericGetDatum(value->val.numeric)));
		case jbvBool:
			return pstrdup(value->val.boolean ? "true" : "false");
		default:
			return NULL;
	}
}

static void
refuse_value(const char *name, const char *must)
{
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("attribute \"%s\" must be %s", name, must)));
}

static const char *
integer_value(const Attribute *attribute, const char *text)
{
	int			number;

	if (!parse_int(text, &number, attribute->kind == ATTRIBUTE_SIZE ? GUC_UNIT_BYTE : 0, NULL) ||
		number < attribute->min || number > attribute->max)
		refuse_value(attribute->name, psprintf(attribute->kind == ATTRIBUTE_SIZE ?
											   "a size between %d and %d bytes" :
											   "an integer between %d and %d",
											   attribute->min, attribute->max));
	return psprintf("%d", number);
}

static const char *
seconds_value(const char *name, const char *text)
{
	Interval   *interval;
	int64		seconds;

	if (strcmp(text, "FOREVER") == 0)
		return psprintf("%d", RC_TTL_FOREVER);
	interval = DatumGetIntervalP(DirectFunctionCall3(interval_in, CStringGetDatum(text),
													 ObjectIdGetDatum(InvalidOid), Int32GetDatum(-1)));
	seconds = (int64) interval->day * SECS_PER_DAY + interval->time / USECS_PER_SEC;
	if (interval->month != 0 || interval->time % USECS_PER_SEC != 0 || seconds < 1 || seconds > RC_TTL_FOREVER)
		refuse_value(name, "a number of seconds, an interval without months and fractions, or \"FOREVER\"");
	return psprintf("%d", (int) seconds);
}

static const char *
choice_value(const Attribute *attribute, const char *text)
{
	if (!htable_is_among_choices(text, attribute->choices))
	{
		char	   *choices = pstrdup(attribute->choices + 1);

		choices[strlen(choices) - 1] = '\0';
		refuse_value(attribute->name, psprintf("one of: %s", choices));
	}
	return text;
}

/* A value as HBase writes it. */
static const char *
checked_value(const Attribute *attribute, const JsonbValue *value)
{
	char	   *text = scalar_text(value);
	bool		boolean;

	if (text == NULL)
		refuse_value(attribute->name, "a string, a number or a boolean");
	switch (attribute->kind)
	{
		case ATTRIBUTE_INTEGER:
		case ATTRIBUTE_SIZE:
			return integer_value(attribute, text);
		case ATTRIBUTE_SECONDS:
			return seconds_value(attribute->name, upper_case(text));
		case ATTRIBUTE_BOOLEAN:
			if (!parse_bool(text, &boolean))
				refuse_value(attribute->name, "true or false");
			return boolean ? "true" : "false";
		default:
			return choice_value(attribute, upper_case(text));
	}
}

/* ---- attributes ---- */

static const Attribute *
find_attribute(const char *name)
{
	ClosestMatchState match;
	const char *closest;

	initClosestMatch(&match, upper_case(name), 4);
	for (int i = 0; i < lengthof(known); i++)
	{
		if (pg_strcasecmp(known[i].name, name) == 0)
			return &known[i];
		updateClosestMatch(&match, known[i].name);
	}
	closest = getClosestMatch(&match);
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("column families have no attribute \"%s\"", name),
			 closest ? errhint("Perhaps you meant the attribute \"%s\".", closest) : 0));
	return NULL;
}

/* Makes room for the members of an object; raises 22023 when it is none. */
static rc_attribute *
members(JsonbContainer *container, const char *what)
{
	if (!JsonContainerIsObject(container))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("%s must be a JSON object", what)));
	return palloc0(sizeof(rc_attribute) * Max(JsonContainerSize(container), 1));
}

static void
read_settings(JsonbValue *object, rc_family_spec *family)
{
	JsonbIterator *iterator;
	rc_attribute *settings;
	JsonbValue	item;

	if (object->type != jbvBinary)
		refuse_value(SETTINGS, "a JSON object");
	if (family->nsettings > 0)
		refuse_value(SETTINGS, "given only once");
	settings = members(object->val.binary.data, SETTINGS);
	family->settings = settings;
	iterator = JsonbIteratorInit(object->val.binary.data);
	JsonbIteratorNext(&iterator, &item, true);
	while (JsonbIteratorNext(&iterator, &item, true) == WJB_KEY)
	{
		char	   *name = scalar_text(&item);
		char	   *value;

		JsonbIteratorNext(&iterator, &item, true);
		value = scalar_text(&item);
		if (value == NULL)
			refuse_value(name, "a string, a number or a boolean");
		settings->name = htable_mapping_name(name);
		settings->value = htable_mapping_name(value);
		settings++;
		family->nsettings++;
	}
}

static void
read_attributes(JsonbContainer *container, rc_family_spec *family)
{
	rc_attribute *attributes = members(container, "attributes of a column family");
	JsonbIterator *iterator = JsonbIteratorInit(container);
	JsonbValue	item;

	family->attributes = attributes;
	JsonbIteratorNext(&iterator, &item, true);
	while (JsonbIteratorNext(&iterator, &item, true) == WJB_KEY)
	{
		char	   *name = scalar_text(&item);
		const Attribute *attribute;

		JsonbIteratorNext(&iterator, &item, true);
		if (pg_strcasecmp(name, SETTINGS) == 0)
		{
			read_settings(&item, family);
			continue;
		}
		attribute = find_attribute(name);
		attributes->name = htable_mapping_name(attribute->name);
		attributes->value = htable_mapping_name(checked_value(attribute, &item));
		for (const rc_attribute *before = family->attributes; before < attributes; before++)
			if (rc_bytes_equal(before->name, attributes->name))
				ereport(ERROR,
						(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						 errmsg("attribute \"%s\" is given twice", attribute->name)));
		attributes++;
		family->nattributes++;
	}
}

/* ---- families ---- */

static void
set_name(rc_family_spec *family, const char *name)
{
	const char *must;
	const char *reason = htable_check_family(name, &must);

	family->name = htable_mapping_name(name);
	if (reason == NULL && family->name.len > MAX_FAMILY_NAME)
		reason = "The name is longer than 127 bytes.";
	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("\"%s\" cannot be the name of a column family", name),
				 errdetail_internal("%s", reason)));
}

static void
check_names(const rc_family_spec *families, int n)
{
	if (n == 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("a table of HBase needs at least one column family")));
	for (int i = 0; i < n; i++)
		for (int j = 0; j < i; j++)
			if (rc_bytes_equal(families[i].name, families[j].name))
				ereport(ERROR,
						(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						 errmsg("column family \"%s\" is given twice",
								htable_host_text((const char *) families[i].name.data))));
}

/* A name and, behind a key, its attributes; moves the iterator past them. */
static void
read_family(JsonbIterator **iterator, bool has_attributes, JsonbValue *item, rc_family_spec *family)
{
	char	   *name;

	if (item->type != jbvString)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("column families must be names, or an object of names and their attributes")));
	name = scalar_text(item);
	set_name(family, name);
	if (!has_attributes)
		return;
	JsonbIteratorNext(iterator, item, true);
	if (item->type != jbvBinary)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("attributes of column family \"%s\" must be a JSON object", name)));
	read_attributes(item->val.binary.data, family);
}

rc_family_spec *
htable_family_read_all(Jsonb *families, int *n)
{
	rc_family_spec *specs = palloc0(sizeof(rc_family_spec) * Max(JB_ROOT_COUNT(families), 1));
	JsonbIterator *iterator = JsonbIteratorInit(&families->root);
	JsonbIteratorToken token;
	JsonbValue	item;

	*n = 0;
	while ((token = JsonbIteratorNext(&iterator, &item, true)) != WJB_DONE)
	{
		if (token == WJB_KEY || token == WJB_ELEM)
			read_family(&iterator, token == WJB_KEY, &item, &specs[(*n)++]);
	}
	check_names(specs, *n);
	return specs;
}

rc_family_spec *
htable_family_read(const char *name, Jsonb *attributes)
{
	rc_family_spec *family = palloc0(sizeof(rc_family_spec));

	set_name(family, name);
	read_attributes(&attributes->root, family);
	return family;
}

void
htable_family_use_server_compression(rc_family_spec *family, HtableConnection *connection)
{
	const char *codec = htable_session_options(connection)->compression;
	rc_attribute *attributes = palloc_array(rc_attribute, family->nattributes + 1);

	if (codec == NULL)
		return;
	family->attributes = memcpy(attributes, family->attributes, sizeof(rc_attribute) * family->nattributes);
	attributes[family->nattributes++] = (rc_attribute) {
		htable_text_bytes("COMPRESSION"), htable_text_bytes(upper_case(codec))
	};
}
