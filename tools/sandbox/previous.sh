# previous.sh - `sandbox test --full previous_release`: a release's own tests against today's library.
#
#	HTABLE_PREVIOUS_RELEASE   which version of RELEASES (releases.sh); the last by default
#	HTABLE_PREVIOUS_TESTS     only these, such as 'sql/scan joins'; sql/ stands for all SQL tests
#
# The release supplies the tests with all that they read: expected results, fixtures, t/lib, the
# manual, the fake servers and the Java client.  The working tree supplies all that is compiled
# from C.  tools/sandbox/differences compares each result with t/previous/VERSION.txt.
#
# All SQL tests and all groups of the release's t/schedule run, at the size and with the seeds of a
# default run, so that the checks have the same names each time.  These tests are left out:
#
#   - Unit tests, and the groups repository, analyzers and test_tools of either schedule.  They examine the
#     release's sources and never reach today's library.
#   - t/full, t/secure and t/clients.  Each needs servers or packages of its own, and together they
#     would double the full run.
#
# In logs/previous-VERSION/, NAME.out is a test's output and test-NAME.log its verdict.

# A subshell, in which ROOT becomes the release's tree, so that the functions of suites.sh and
# tests.sh find its tests.
# shellcheck disable=SC2034
suite_previous_release() (
    version=${HTABLE_PREVIOUS_RELEASE:-$(release_last)}
    commit=$(release_commit "$version")
    tree=$(pg_home)/previous-$version
    times=$TESTS_TIMES
    PREVIOUS_JUDGE=("$ROOT/tools/sandbox/differences" "$ROOT/t/previous/$version.txt")
    PREVIOUS_LEFT_OUT=$(tests_of_repository)
    previous_extract "$commit" "$tree"

    ROOT=$tree
    LOGS=$LOGS/previous-$version
    TESTS_TIMES=$LOGS/times
    TESTS_PROGRAM=previous_program
    PREVIOUS_LEFT_OUT+=" $(tests_of_repository)"
    LANES=()
    unset HTABLE_TEST_ALL HTABLE_TEST_SEED
    # The scripts run in their short form, and a listed difference may leave one waiting for a lock.
    export HTABLE_TEST_TIMEOUT=${HTABLE_TEST_TIMEOUT:-600}
    trap suites_stop EXIT
    trap 'exit 130' INT TERM
    mkdir -p "$LOGS"
    tests_begin

    # shellcheck disable=SC2046
    "${PREVIOUS_JUDGE[@]}" validate $(previous_names) || die "the list of differences is not valid"
    previous_java "$version"
    if [ -n "${HTABLE_PREVIOUS_TESTS:-}" ]; then previous_named; else previous_all; fi
    previous_report_unused
    sed 's|\t\([^\t]*\)$|\tprevious/\1|' "$TESTS_TIMES" >>"$times"
)

# previous_extract COMMIT TREE: extracts the release into TREE, where PostgreSQL's user can read it.  Only the files
# that build programs and find the servers are replaced: scripts call make, and must get today's programs.
previous_extract() {
    local tree=$2 program
    release_need "$1"
    rm -rf "$tree"
    mkdir -p "$tree"
    git -C "$ROOT" archive "$1" | tar -x -C "$tree"
    cp "$ROOT/Makefile" "$tree/Makefile"
    # Up to release 1.6, the groups of t/schedule have numbers for names.
    sed -i 's/^2 /[busy] &/; s/^2-fake /[fakes] 2 /; s/^3 /[waiting] &/; s/^1 /[serial] &/; s/^2-full /[long] 2 /
        s/^2-lint /[repository] 2 /; s/^1-alone /[alone] 1 /; s/^1-alone-full /[alone_long] 1 /' "$tree/t/schedule"
    printf '%s\n' 'installcheck: ; $(MAKE) -f Makefile $@' 'build-unit/% regionclient/htable_%: ; @test -x $@' \
        >"$tree/GNUmakefile"
    printf '#!/usr/bin/env bash\nexec %q "$@"\n' "$ROOT/sandbox" >"$tree/sandbox"
    chmod -R a+rX "$tree"
    for program in build-unit regionclient/htable_{quorum,ticket,sink}; do
        ln -s "$ROOT/$program" "$tree/$program"
    done
}

# previous_java VERSION: builds the release's Java client, which contains some of the tests' expectations.
previous_java() {
    JAVA_CLASSES=$SANDBOX/classes-$1
    java_build
    eval "$(java_env | print_exports)"
}

previous_sql_names() { schedule_of | tr ' ' '\n' | sed '/^test:$/d; s|^|sql/|'; }

previous_names() {
    previous_sql_names
    awk '/^[a-z]/ { print $1 }' "$ROOT/t/schedule" | tests_without "$PREVIOUS_LEFT_OUT"
}

# Runs all tests, in the order of the schedule.
previous_all() {
    # shellcheck disable=SC2046
    lane sql previous_sql $(previous_sql_names)
    htool_serve
    previous_group busy
    lanes_wait
    previous_group quick
    lane fakes previous_group fakes
    previous_group waiting
    previous_group serial
    lanes_wait
    previous_group long
    # shellcheck disable=SC2046
    tests_queue 1 $(scripts_late | tr ' ' '\n' | grep -xFf <(previous_names))
    previous_group alone
    previous_group alone_long
}

previous_group() { tests_queue_group "$1" "$PREVIOUS_LEFT_OUT" "$(scripts_late)"; }

previous_named() {
    local name sql=() scripts=()
    for name in $HTABLE_PREVIOUS_TESTS; do
        if [ "$name" = sql/ ]; then
            mapfile -t -O ${#sql[@]} sql < <(previous_sql_names)
        elif ! previous_names | grep -xF -- "$name" >/dev/null; then
            die "the release has no test $name, or it is left out"
        elif [[ $name == sql/* ]]; then
            sql+=("$name")
        else
            scripts+=("$name")
        fi
    done
    if [ ${#sql[@]} != 0 ]; then previous_sql "${sql[@]}"; fi
    tests_queue 1 "${scripts[@]}"
}

# previous_sql NAME...: runs SQL tests.  pg_regress only produces the results; a test without a result fails later.
previous_sql() {
    local name names=("${@#sql/}") results
    results=$(pg_home)/regress-sql/results
    rm -rf "$results"
    if [ $# = "$(previous_sql_names | wc -l)" ]; then suite_fixtures; else suite_fixtures "${names[@]}"; fi
    TESTS_TIMES=/dev/null suite_regress_open "$(schedule_of "${names[@]}")" 2>"$LOGS/regress.log"
    for name in "${names[@]}"; do
        rm -f "$(previous_output "sql/$name")"
        if [ -f "$results/$name.out" ]; then cp "$results/$name.out" "$(previous_output "sql/$name")"; fi
    done
    tests_queue 1 "$@"
}

previous_output() { echo "$LOGS/${1//\//-}.out"; }

# previous_program NAME: takes the place of test_program, and prints the verdict as TAP.
previous_program() {
    local output code=0
    output=$(previous_output "$1")
    if [[ $1 == sql/* ]]; then
        exec "${PREVIOUS_JUDGE[@]}" sql "$1" "$ROOT/expected/${1#sql/}.out" "$output"
    fi
    PGOPTIONS+=$("${PREVIOUS_JUDGE[@]}" options "$1")
    (export PGOPTIONS && test_program "$1") >"$output" 2>&1 || code=$?
    exec "${PREVIOUS_JUDGE[@]}" script "$1" "$output" "$code"
}

# Reports the permitted differences in t/previous/ that did not occur.  They do not fail the run, since other versions
# of PostgreSQL or HBase may need them.
previous_report_unused() {
    local name
    while IFS=$'\t' read -r _ _ _ name; do
        sed -n "s|^# UNUSED |  $name: listed, but no longer different: |p" "$(test_log "$name")" >&2 || true
    done <"$TESTS_TIMES"
}
