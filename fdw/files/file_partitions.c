/*
 * file_partitions.c
 *		Fills columns from the partition directories of a file's path, such as "dt=2026-01-01/".
 *
 * A directory supplies the field of its name to each record that lacks it.  It also answers to its name with "=",
 * by which a column can show it beside such a field.
 * Upstream: FileUtils.escapePathName of Apache Hive; PartitioningUtils of Apache Spark.
 */
#include "partitions.h"

#include "utils/datum.h"

/* The default of hive.exec.default.partition.name. */
#define HIVE_NULL	"__HIVE_DEFAULT_PARTITION__"

/* A wanted column that has a directory in the path of the open file. */
typedef struct Supply
{
	const HtableFileColumn *column;
	const HtablePartition *partition;
	bool		is_ambiguous;
	bool		is_converted;	/* The next three are set.  A value that no record needs may be bad. */
	bool		is_good;
	NullableDatum value;
	HtableBadValue bad;
	bool		was_used;
	NullableDatum first_own;	/* The first value that a record had itself. */
	bool		has_warned;
} Supply;

/* ---- names ---- */

/* A percent sign without two hexadecimal digits stands for itself, and so does a plus sign. */
static rc_bytes
unescape(const char *at, const char *end)
{
	uint8	   *text = palloc0(end - at + 1);
	Size		len = 0;

	while (at < end)
	{
		bool		is_escape = *at == '%' && end - at >= 3 && isxdigit((uint8) at[1]) && isxdigit((uint8) at[2]);

		text[len++] = is_escape ? strtol((char[]) {at[1], at[2], '\0'}, NULL, 16) : *at;
		at += is_escape ? 3 : 1;
	}
	return (rc_bytes) {text, len};
}

List *
htable_partitions_of(const char *path)
{
	List	   *partitions = NIL;

	for (const char *end; (end = strchr(path, '/')) != NULL; path = end + 1)
	{
		const char *sign = memchr(path, '=', end - path);
		HtablePartition *partition;

		if (sign == NULL || sign == path)
			continue;
		partition = palloc(sizeof(HtablePartition));
		partition->name = unescape(path, sign);
		partition->value = unescape(sign + 1, end);
		partition->is_null = rc_bytes_equal(partition->value, htable_text_bytes(HIVE_NULL));
		partitions = lappend(partitions, partition);
	}
	return partitions;
}

bool
htable_partition_is_explicit(const HtableFileTable *table, int field)
{
	rc_bytes	name = table->field_names[field];

	return name.len > 1 && name.data[name.len - 1] == '=';
}

/* As among fields, a name in another letter case matches only if no column has the exact one. */
static bool
shows(const HtableFileTable *table, int field, const HtablePartition *partition)
{
	bool		is_explicit = htable_partition_is_explicit(table, field);
	rc_bytes	name = {table->field_names[field].data, table->field_names[field].len - is_explicit};

	if (rc_bytes_equal(name, partition->name))
		return true;
	if (!htable_same_but_for_case(name, partition->name))
		return false;
	for (int i = 0; i < table->nfields && !is_explicit; i++)
	{
		if (rc_bytes_equal(table->field_names[i], partition->name))
			return false;
	}
	return true;
}

const HtablePartition *
htable_partition_find(const HtableFileTable *table, int field, const List *partitions, bool *is_ambiguous)
{
	const HtablePartition *found = NULL;
	ListCell   *lc;

	foreach(lc, partitions)
	{
		const HtablePartition *partition = lfirst(lc);

		if (!shows(table, field, partition))
			continue;
		if (found == NULL)
			found = partition;
		else if (is_ambiguous != NULL && !rc_bytes_equal(found->value, partition->value))
			*is_ambiguous = true;
	}
	return found;
}

/* ---- values ---- */

/* The option "decimal_separator" describes only the files' content. */
bool
htable_partition_value(HtableFileType *type, const HtablePartition *partition, NullableDatum *value, HtableBadValue *bad)
{
	bool		is_number = type->kind == HTABLE_FILE_INTEGER || type->kind == HTABLE_FILE_FRACTION;

	*value = (NullableDatum) {0, true};
	if (partition->is_null)
		return true;
	if (!pg_verify_mbstr(PG_UTF8, (const char *) partition->value.data, (int) partition->value.len, true))
		return htable_file_fault(bad, ERRCODE_CHARACTER_NOT_IN_REPERTOIRE, NULL, "value of partition directory is not valid UTF-8");
	return htable_file_value(type, partition->value, is_number ? HTABLE_SPELLED_AS_NUMBER : HTABLE_SPELLED_BY_ANYONE, value, bad);
}

/* ---- rows ---- */

void
htable_partitions_open(HtableFileRead *read)
{
	const HtableFileTable *table = read->table;
	List	   *partitions = htable_partitions_of(read->entry->path);

	read->supplies = NIL;
	read->in_path = palloc(table->nfields * sizeof(bool));
	for (int i = 0; i < table->nfields; i++)
	{
		Supply		supply = {&table->fields[i],.first_own.isnull = true};

		supply.partition = htable_partition_find(table, i, partitions, &supply.is_ambiguous);
		read->in_path[i] = supply.partition != NULL;
		if (read->in_path[i] && supply.column->wanted)
			read->supplies = lappend(read->supplies, memcpy(palloc(sizeof(Supply)), &supply, sizeof(Supply)));
	}
}

int
htable_partitions_number_fields(const HtableFileRead *read, int present, int *sources)
{
	const HtableFileTable *table = read->table;
	int			most = 0;
	int			n = 0;

	for (int i = 0; i < table->nfields; i++)
		most += !htable_partition_is_explicit(table, i);
	for (int i = 0; i < table->nfields; i++)
		sources[i] = read->in_path[i] && (present < most || htable_partition_is_explicit(table, i)) ? HTABLE_FIELD_ABSENT : n++;
	return n;
}

static void
convert(HtableFileRead *read, Supply *supply)
{
	MemoryContext caller = MemoryContextSwitchTo(read->context);

	if (supply->is_ambiguous)
		htable_file_fault(NULL, ERRCODE_AMBIGUOUS_COLUMN, "Directories in the server's option \"storage\" are not partitions.",
						  psprintf("path has partition directories \"%s\" with different values", htable_file_show(supply->partition->name)));
	supply->is_good = htable_partition_value(supply->column->type, supply->partition, &supply->value, supply->column->tolerant ? &supply->bad : NULL);
	supply->is_converted = true;
	MemoryContextSwitchTo(caller);
}

static bool
agrees(const Supply *supply, Form_pg_attribute att, NullableDatum own)
{
	return supply->is_good && own.isnull == supply->value.isnull &&
		(own.isnull || datum_image_eq(own.value, supply->value.value, att->attbyval, att->attlen));
}

static void
report_conflict(int elevel, const Supply *supply, const char *detail)
{
	char	   *name = htable_file_show(supply->partition->name);

	ereport(elevel,
			(errcode(ERRCODE_AMBIGUOUS_COLUMN),
			 errmsg("field \"%s\" differs from the partition directory of that name", name),
			 errdetail_internal("%s", detail),
			 errhint("With the option column '%s=', the column shows only the directory.", name)));
}

/* Without a header, a field for a partition column may as well be one that the table does not declare. */
static void
doubt_position(HtableFileRead *read, Supply supply, Form_pg_attribute att, NullableDatum own)
{
	if (read->doubted_position || read->table->options->format != HTABLE_FORMAT_CSV || read->table->options->header != HTABLE_HEADER_OFF)
		return;
	/* The file's first value has been tested already. */
	if (!supply.first_own.isnull && !own.isnull && datum_image_eq(own.value, supply.first_own.value, att->attbyval, att->attlen))
		return;
	supply.is_good = htable_partition_value(supply.column->type, supply.partition, &supply.value, &supply.bad);
	read->doubted_position = !agrees(&supply, att, own);
	if (read->doubted_position)
		report_conflict(WARNING, &supply, "The file has no header, so the field was matched by its position.");
}

static void
supply_column(HtableFileRead *read, Supply *supply)
{
	const HtableFileColumn *column = supply->column;
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(read->table->rel), column->index);
	NullableDatum own = {read->values[column->index], read->nulls[column->index]};
	bool		has_own = read->in_record[column->index];

	read->column = column;
	if (!supply->is_converted && (!has_own || column->prunes))
		convert(read, supply);
	if (has_own && column->prunes && !agrees(supply, att, own))
		report_conflict(ERROR, supply, "Directories were skipped by this column, because other records lack the field. htable_fdw.enable_file_filter turns that off.");
	if (has_own)
		doubt_position(read, *supply, att, own);
	if (supply->first_own.isnull && !own.isnull)
	{
		MemoryContext caller = MemoryContextSwitchTo(read->context);

		supply->first_own = (NullableDatum) {datumCopy(own.value, att->attbyval, att->attlen), false};
		MemoryContextSwitchTo(caller);
	}
	supply->was_used |= !has_own;
	if (supply->was_used && !supply->has_warned && !supply->first_own.isnull && !agrees(supply, att, own.isnull ? supply->first_own : own))
	{
		report_conflict(WARNING, supply, "The file's records without the field show the directory's value.");
		supply->has_warned = true;
	}
	if (!has_own)
		htable_file_converted(read, supply->is_good, &supply->value, &supply->bad);
	read->column = NULL;
}

void
htable_partitions_supply(HtableFileRead *read)
{
	ListCell   *lc;

	foreach(lc, read->supplies)
		supply_column(read, lfirst(lc));
}
