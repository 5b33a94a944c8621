# assert.sh - the sandbox of --assert: PostgreSQL with assertions, and the extension with UBSan.
#
# Its servers run under Valgrind if they are started with HTABLE_VALGRIND=1.

# USE_VALGRIND shows Valgrind the chunks of memory contexts.
# The other macros make every server of this build copy, write and read each parse tree and plan.  From
# PostgreSQL 18 on they turn on debug_copy_parse_plan_trees and debug_write_read_parse_plan_trees.
# shellcheck disable=SC2034
ASSERT_CONFIGURE=(--enable-cassert 'CFLAGS=-O1 -g1'
    'CPPFLAGS=-DUSE_VALGRIND -DCOPY_PARSE_PLAN_TREES -DWRITE_READ_PARSE_PLAN_TREES')
# shellcheck disable=SC2034
ASSERT_CFLAGS='-fsanitize=undefined -DRC_ASSERTIONS'

# assert_link_sources DIRECTORY: creates a tree of symbolic links to the sources.  The instrumented objects are
# built there, so that alternating with an ordinary sandbox rebuilds nothing.
assert_link_sources() {
    mkdir -p "$1/extension" &&
        find "$1" -type l -delete &&
        cp -rsn "$ROOT"/{Makefile,htable_fdw.control,fdw,regionclient} "$1" &&
        cp -s "$ROOT"/extension/htable_fdw--*.sql "$1/extension" &&
        find "$1/fdw" "$1/regionclient" -type l \( -name '*.pb-c.*' -o ! -name '*.[ch]' ! -name '*.proto' \) -delete
}

# assert_wrap_server BINDIR: replaces the program postgres with a script, so that the servers of tests run under
# Valgrind, too.  pg_ctl passes -D first, and initdb does not.  server-logs.sh finds the reports.
# glibc's loader compares a library's $ORIGIN by whole words, which Valgrind takes for an invalid read.
assert_wrap_server() {
    mv "$1/postgres" "$1/postgres.bin"
    printf '%s\n' '{' loader_origin Memcheck:Addr8 fun:strncmp fun:is_dst '}' >>"$1/../share/valgrind.supp"
    cat >"$1/postgres" <<'SCRIPT'
#!/bin/sh
if [ -z "${HTABLE_VALGRIND:-}" ] || [ "$1" != -D ]; then exec "$0.bin" "$@"; fi
exec valgrind --quiet --vgdb=no --leak-check=no --error-markers=VALGRIND-ERROR, \
    --suppressions="${0%/*}/../share/valgrind.supp" "$0.bin" "$@"
SCRIPT
    chmod 755 "$1/postgres"
}

# Runs the tests of t/valgrind-tests in the sandbox of --assert, which is restarted for that.
suite_valgrind() {
    local log home=$SANDBOX-assert begin=$SECONDS failed=0
    log=$(test_log valgrind)
    own() {
        env --unset={PG_CONFIG,HTABLE_{PG,ZK,MASTER,RS,HTOOL}_PORT,HTABLE_TEST_ALL} PG_MAJOR="$PG_MAJOR_ASSERT" \
            HTABLE_SANDBOX="$home" HTABLE_VALGRIND=1 HTABLE_TEST_TIMEOUT=3600 HTABLE_LEASE=60000 "$ROOT/sandbox" "$@"
    }
    # shellcheck disable=SC2046
    { own down && own test $(grep -v '^#' "$ROOT/t/valgrind-tests"); } >"$log" 2>&1 || failed=1
    own down >>"$log" 2>&1
    test_left valgrind "$(tests_sum "$home/logs/times" | cut -d ' ' -f 1)" "$failed" $((SECONDS - begin))
}
