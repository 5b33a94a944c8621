/*
 * file_paths.c
 *		The syntax of the option "path", and the names that it skips.
 */
#include "partitions.h"

#include "common/string.h"

/* Maximum number of paths that "{a,b}" groups may expand to; more than one for each hour of a year. */
#define MAX_BRACE_EXPANSIONS	10000

/* Hadoop's shell ends unfinished files in "._COPYING_" and Flume in ".tmp"; EMRFS marks directories by "_$folder$". */
bool
htable_is_work_file(const char *pattern, const char *name, bool is_directory)
{
	static const char *const endings[] = {"._COPYING_", ".tmp", "_$folder$"};
	int			nendings = is_directory ? 1 : lengthof(endings);

	/* Kafka Connect keeps uncommitted records in "+tmp".  As in Spark, a partition's name may begin with "_". */
	bool		is_hidden = name[0] == '.' || name[0] == '_' || strcmp(name, "+tmp") == 0;

	if (is_hidden && pattern[0] != name[0])
		return !is_directory || name[0] != '_' || strchr(name, '=') == NULL;
	for (int i = 0; i < nendings; i++)
	{
		if (pg_str_endswith(name, endings[i]) && strstr(pattern, endings[i]) == NULL)
			return true;
	}
	return false;
}

char **
htable_split_path(const char *path)
{
	char	  **parts = palloc0((strlen(path) + 1) * sizeof(char *));
	int			n = 0;

	for (const char *at = path; *at != '\0'; at += strspn(at, "/"))
	{
		Size		len = strcspn(at, "/");

		/* Brace expansion can produce paths that the validator of the option "path" would reject. */
		if (len == 0 || (len == 2 && strncmp(at, "..", 2) == 0))
			htable_file_value_error(NULL, ERRCODE_INVALID_PARAMETER_VALUE, NULL,
							  psprintf("path \"%s\" leads out of the storage", htable_host_text(path)));
		if (len != 1 || *at != '.')
			parts[n++] = pnstrdup(at, len);
		at += len;
	}
	return parts;
}

/* Returns the first comma or closing brace that is not nested or escaped, or the end of the text. */
static const char *
end_of_brace_alternative(const char *at)
{
	for (int depth = 0; *at != '\0' && (depth > 0 || (*at != ',' && *at != '}')); at++)
	{
		depth += (*at == '{') - (*at == '}');
		at += at[0] == '\\' && at[1] != '\0';
	}
	return at;
}

List *
htable_expand_braces(List *paths, const char *path)
{
	check_stack_depth();
	for (const char *open = path; *open != '\0'; open++)
	{
		const char *close = open;

		if (open[0] == '\\' && open[1] != '\0')
		{
			open++;
			continue;
		}
		if (*open != '{')
			continue;
		do
			close = end_of_brace_alternative(close + 1);
		while (*close == ',');
		if (*close != '}')
			continue;
		for (const char *at = open + 1; at <= close; at = end_of_brace_alternative(at) + 1)
			paths = htable_expand_braces(paths, psprintf("%.*s%.*s%s", (int) (open - path), path,
														 (int) (end_of_brace_alternative(at) - at), at, close + 1));
		return paths;
	}
	if (list_length(paths) >= MAX_BRACE_EXPANSIONS)
		htable_file_value_error(NULL, ERRCODE_PROGRAM_LIMIT_EXCEEDED, NULL,
						  psprintf("braces in a path have more than %d alternatives", MAX_BRACE_EXPANSIONS));
	return lappend(paths, pstrdup(path));
}
