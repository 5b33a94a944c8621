# coverage.sh - `sandbox coverage`: runs tests on instrumented builds, and reports what they have executed.
#
# The counters add up over several runs.  Those of a changed file begin again, with a message from libgcov.

COVERAGE_CFLAGS='--coverage -Og -g0'

with_coverage() { [[ $HTABLE_SANDBOX =~ -coverage[^/]*$ ]]; }

# The sandboxes that the tests start, such as the secured one, share this build and its counters.
coverage_tree() { echo "${HTABLE_SANDBOX%-coverage*}-coverage/build"; }

# PostgreSQL's processes write their counters beside the objects.
coverage_link_sources() {
    assert_link_sources "$(coverage_tree)" || return
    if [ "$(id -u)" = 0 ]; then find "$(coverage_tree)" -type d -exec chown "$(pg_os_user)" {} +; fi
}

# coverage_unit NAME...: runs unit tests with counters instead of sanitizers.
coverage_unit() {
    with_tree coverage_link_sources
    with_tree suite_make -C "$(coverage_tree)" "${@/#unit/build-unit}" "COPT=$COVERAGE_CFLAGS"
    UNIT_DIR=$(coverage_tree)/build-unit tests_queue 2 "$@"
}

coverage_main() {
    local code=0 report=$SANDBOX/report
    if with_assertions; then die "coverage cannot be combined with --assert"; fi
    mkdir -p "$report"
    as_pg test -x "$SANDBOX" || die "the user $(pg_os_user) cannot reach $SANDBOX, where it must write counters"
    "$ROOT/sandbox" test "$@" || code=$?
    # A process writes its counters when it ends.
    postgres_stop
    (cd "$(coverage_tree)" && gcovr --root "$ROOT" --exclude '.*/tests/' --exclude '.*\.pb-c\.c' \
        --print-summary --html-details "$report/index.html" --json "$report/coverage.json" .)
    say "report: $report/index.html"
    return "$code"
}
