/*
 * own_tables.c
 *		Recognizes tables that may be in encoding "postgres", as htable_move and the safe recipe make them.
 *
 * The bytes of that encoding do not tell their type, and some are also Java's bytes of another value: its 7.5 is Java's
 * -7.5.  Such columns are imported as bytea.  The attribute that htable_move leaves in HBase proves the encoding; only
 * its presence is used.  The row marker "_" merely suggests it, since tables in other encodings have that marker, too.
 */
#include "import.h"
#include "sample.h"

#include "utils/builtins.h"

#define POSTGRES_DOUBT	"encoding postgres?"

/* htable_move adds underscores to the row marker "_" while a column has that name. */
static bool
has_name_of_own_marker(const HtableSampledColumn *column)
{
	rc_bytes	name = column->name.qualifier;

	return name.len > 0 && strspn(pnstrdup((const char *) name.data, name.len), "_") == name.len;
}

static bool
is_packed_cell(const HtableSampledColumn *column)
{
	return has_name_of_own_marker(column) && column->evidence.values > 0 &&
		rc_phoenix_row_open(&(rc_phoenix_row) {0}, column->evidence.seen[0]);
}

static bool
may_be_in_encoding_postgres(const HtableEvidence *evidence)
{
	return !evidence->text && !evidence->class.excludes_postgres;
}

/* A UUID has the same bytes in both encodings.  The text of a moved table is text, whatever it resembles. */
void
htable_evidence_allow_for_postgres(const HtableSample *sample, HtableEvidence *evidence)
{
	if (!sample->may_be_postgres || evidence->class.type == RC_VALUE_UUID ||
		!(sample->is_moved || may_be_in_encoding_postgres(evidence)))
		return;
	evidence->declined = (rc_value_class) {0};
	if (evidence->text)
		evidence->class = (rc_value_class) {.form = RC_FORM_TEXT};
	else
		evidence->class = (rc_value_class) {.form = RC_FORM_BINARY,.doubt = POSTGRES_DOUBT};
}

/* In encoding "postgres" no row key is text, since even a string ends with a zero byte. */
void
htable_sample_allow_for_postgres(HtableSample *sample)
{
	bool		has_marker = false;

	for (int i = 0; i < sample->ncolumns; i++)
	{
		has_marker |= has_name_of_own_marker(sample->columns[i]) &&
			htable_evidence_has_marker_values(&sample->columns[i]->evidence);
		sample->is_packed |= is_packed_cell(sample->columns[i]);
	}
	sample->may_be_postgres = sample->is_moved || sample->is_packed ||
		(has_marker && may_be_in_encoding_postgres(&sample->key));
	htable_evidence_allow_for_postgres(sample, &sample->key);
	for (int i = 0; i < sample->ncolumns; i++)
	{
		HtableEvidence *evidence = &sample->columns[i]->evidence;

		htable_evidence_allow_for_postgres(sample, evidence);
		/* Beside a key in another encoding, a single column can still have this one. */
		if (has_marker && may_be_in_encoding_postgres(evidence) && evidence->class.doubt == NULL &&
			evidence->class.type != RC_VALUE_UUID)
			evidence->class.doubt = POSTGRES_DOUBT;
	}
}

void
htable_report_encoding_postgres(const HtableSample *sample, const char *what, const char *schema, const char *name)
{
	const char *example = sample->key.class.type == RC_VALUE_UUID ? "column_name" : "id";

	if (sample->is_packed)
		ereport(NOTICE,
				(errmsg("%s has packed rows, whose columns are all in one bytea", what),
				 errdetail("The cell does not store the names and types of its columns."),
				 errhint("Copy the original foreign table with pg_dump --schema-only.")));
	else if (sample->may_be_postgres)
		ereport(NOTICE,
				(sample->is_moved ? errmsg("%s was made by htable_move(), in encoding postgres", what) :
				 errmsg("%s may be in encoding postgres", what),
				 errdetail("That encoding does not store types, so binary values other than UUIDs stay bytea."),
				 errhint("Copy the original foreign table with pg_dump --schema-only. Or give each bytea column its "
						 "original type, as in: ALTER FOREIGN TABLE %s ALTER %s OPTIONS (ADD encoding 'postgres'), "
						 "ALTER %s TYPE integer;", quote_qualified_identifier(schema, name), example, example)));
}
