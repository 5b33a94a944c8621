# assert.sh - the sandbox of --assert: PostgreSQL with assertions, and the extension with UBSan.

# The macros make every server of this build copy, write and read each parse tree and plan.  From
# PostgreSQL 18 on they turn on debug_copy_parse_plan_trees and debug_write_read_parse_plan_trees.
# shellcheck disable=SC2034
ASSERT_CONFIGURE=(--enable-cassert 'CFLAGS=-O1 -g1' 'CPPFLAGS=-DCOPY_PARSE_PLAN_TREES -DWRITE_READ_PARSE_PLAN_TREES')
# shellcheck disable=SC2034
ASSERT_CFLAGS='-fsanitize=undefined -DRC_ASSERTIONS'

# assert_link_sources DIRECTORY: creates a tree of symbolic links to the sources.  The instrumented objects are
# built there, so that alternating with an ordinary sandbox rebuilds nothing.
assert_link_sources() {
    mkdir -p "$1/sql" &&
        find "$1" -type l -delete &&
        cp -rsn "$ROOT"/{Makefile,htable_fdw.control,fdw,regionclient} "$1" &&
        cp -s "$ROOT"/sql/htable_fdw--*.sql "$1/sql" &&
        find "$1/fdw" "$1/regionclient" -type l \( -name '*.pb-c.*' -o ! -name '*.[ch]' ! -name '*.proto' \) -delete
}
