/*
 * lists.c
 *		Lists of attribute numbers and of names.
 */
#include "base.h"

#include "catalog/heap.h"

List *
htable_columns_list(const Bitmapset *set)
{
	List	   *list = NIL;
	int			member = -1;

	while ((member = bms_next_member(set, member)) >= 0)
		list = lappend_int(list, member);
	return list;
}

bool
htable_list_has_name(const List *names, const char *name)
{
	foreach_ptr(const char, listed_name, names)
	{
		if (strcmp(listed_name, name) == 0)
			return true;
	}
	return false;
}

bool
htable_column_name_is_taken(const List *names, const char *name)
{
	return htable_list_has_name(names, name) || SystemAttributeByName(name) != NULL;
}
