/*
 * collation.c
 *		Describes a collation, and finds out whether it sorts strings by their bytes, which in UTF-8 is by code point.
 *
 * PostgreSQL knows this for "C" and for its built-in collations.  The name C.UTF-8 proves nothing: before glibc
 * 2.35, distributions defined that locale by rules that misplace some characters.  For a locale without rules,
 * glibc's strcoll is strcmp (string/strcoll_l.c).
 */
#include "base.h"

#include <langinfo.h>
#include <locale.h>

#include "catalog/pg_collation.h"
#include "catalog/pg_database.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

/* Returns the C library's locale of a database or collation, or NULL if it has another provider. */
static char *
libc_locale_name_from_catalog(int cache, Oid oid, AttrNumber provider_attno, AttrNumber locale_attno)
{
	HeapTuple	tuple = SearchSysCache1(cache, ObjectIdGetDatum(oid));
	char	   *name = NULL;
	bool		isnull;
	Datum		locale;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	locale = SysCacheGetAttr(cache, tuple, locale_attno, &isnull);
	if (!isnull && DatumGetChar(SysCacheGetAttr(cache, tuple, provider_attno, &isnull)) == COLLPROVIDER_LIBC)
		name = TextDatumGetCString(locale);
	ReleaseSysCache(tuple);
	return name;
}

/* Is it a glibc locale without collation rules?  Loading a locale opens files, so the last answer is cached. */
static bool
locale_has_no_collation_rules(const char *name)
{
	static bool answer = false;
#ifdef __GLIBC__
	static char cached_name[NAMEDATALEN];
	locale_t	locale;
	union
	{
		char	   *string;
		unsigned int number;
	}			rules;

	if (strcmp(name, cached_name) == 0)
		return answer;
	locale = newlocale(LC_COLLATE_MASK, name, (locale_t) 0);
	if (locale == (locale_t) 0)
		return false;
	rules.string = nl_langinfo_l(_NL_COLLATE_NRULES, locale);
	answer = rules.number == 0;
	freelocale(locale);
	strlcpy(cached_name, name, sizeof(cached_name));
#endif
	return answer;
}

bool
htable_collation_is_bytewise(Oid collation)
{
	const char *name;

	if (compat_collate_is_c(collation))
		return true;
	if (collation == DEFAULT_COLLATION_OID)
		name = libc_locale_name_from_catalog(DATABASEOID, MyDatabaseId, Anum_pg_database_datlocprovider,
											 Anum_pg_database_datcollate);
	else
		name = libc_locale_name_from_catalog(COLLOID, collation, Anum_pg_collation_collprovider,
											 Anum_pg_collation_collcollate);
	return name != NULL && strncmp(name, "C.", 2) == 0 && locale_has_no_collation_rules(name);
}

void
htable_describe_collation(StringInfo out, Oid collation)
{
	/* The columns of pg_collation and pg_database.  Each version of PostgreSQL lacks some. */
	static const char *const columns[][2] = {
		{"collprovider", "datlocprovider"}, {"collcollate", "datcollate"}, {"collctype", "datctype"},
		{"colliculocale", "daticulocale"}, {"colllocale", "datlocale"}, {"collicurules", "daticurules"}
	};
	bool		is_default = collation == DEFAULT_COLLATION_OID;
	int			cache = COLLOID;
	Oid			catalog = CollationRelationId;
	Oid			object = collation;
	HeapTuple	tuple;

	if (is_default)
	{
		cache = DATABASEOID;
		catalog = DatabaseRelationId;
		object = MyDatabaseId;
	}
	tuple = SearchSysCache1(cache, ObjectIdGetDatum(object));
	appendStringInfo(out, " %s %d", GetDatabaseEncodingName(), get_collation_isdeterministic(collation));
	for (int i = 0; i < lengthof(columns); i++)
	{
		AttrNumber	attnum = get_attnum(catalog, columns[i][is_default]);
		bool		is_null;
		Datum		value;

		if (attnum == InvalidAttrNumber)
			continue;
		value = SysCacheGetAttr(cache, tuple, attnum, &is_null);
		if (!is_null)
			appendStringInfo(out, " %s", i == 0 ? psprintf("%c", DatumGetChar(value)) : TextDatumGetCString(value));
	}
	ReleaseSysCache(tuple);
}
