# tests.sh - finds a test's file by its name, runs the test, and records its result.
#
#	joins            t/read/join/joins.pl: a script in the directory of any subject, also t/clients/orm.py
#	full/chaos       t/full/chaos.pl, on the cluster
#	secure/security  t/secure/security.pl, in the sandbox that --secure makes
#	sql/filters      sql/filters.sql; secure/sql/filters: the same in the secured sandbox
#	unit/test_frame  regionclient/tests/test_frame.c
#	lint             tools/lint
#
# The command line may also have read/join/joins, t/read/join/joins.pl or the directory read/join/; see
# tests_meant.
#
# Each test writes its output to logs/NAME.log and a line to logs/times: seconds, checks passed, checks failed,
# name.  Tests may run concurrently, so the totals are computed from that file.

# Number of the slowest tests that the summary lists.
TESTS_LONGEST=10
TESTS_TIMES=$LOGS/times         # A part of --full has a file of its own while it runs.
TESTS_PROGRAM=test_program      # The function that runs a test and prints its TAP.

tests_begin() { : >"$TESTS_TIMES"; }

# test_file NAME: prints the test's file, or nothing if there is no such test.
test_file() {
    local file
    case $1 in
        sql/*|secure/sql/*) file=${1#secure/}.sql ;;
        unit/*) file=regionclient/tests/${1#unit/}.c ;;
        lint)   file=tools/lint ;;
        full/*|secure/*)
                file=t/$1.pl
                if [ ! -f "$ROOT/$file" ]; then file=t/$1.py; fi ;;
        *)      file=$(test_script "$1") ;;
    esac
    if [ -f "$ROOT/$file" ]; then echo "$file"; fi
}

# test_script NAME: prints the script of this name, in whichever subject's directory it is.
test_script() {
    local file
    for file in "$ROOT"/t/*/"$1".p[ly] "$ROOT"/t/*/*/"$1".p[ly]; do
        file=${file#"$ROOT/"}
        case $file in
            t/full/*|t/secure/*|t/lib/*) ;;
            *) if [ -f "$ROOT/$file" ]; then echo "$file"; return; fi ;;
        esac
    done
}

# tests_meant WORD: prints the names of the tests that a word of the command line stands for, or
# nothing.  A word is a name, a name with its directory, the path of a script, or a directory:
# "mirror/" and "t/mirror" are the directory, and "mirror" is the script.
tests_meant() {
    local word=${1#t/}
    if [[ $1 == t/* && $word != */* ]]; then word+=/; fi
    word=${word%.p[ly]}
    if [[ $word == secure/sql/?* ]]; then
        if [ -n "$(test_file "$word")" ]; then echo "$word"; fi
        return
    fi
    "$ROOT/tools/list-tests" | WORD=$word awk -F '\t' '{
        word = ENVIRON["WORD"]
        name = $1
        if (name !~ /^(sql|unit|full|secure)\//)
            sub(/.*\//, "", name)
        if (word == name || word == $1 || (word ~ /\/$/ && index($1, word) == 1))
            print name
    }'
}

test_log() { echo "$LOGS/test-${1//\//-}.log"; }

# release_is_before RELEASE: succeeds if the HBase under test is older than RELEASE.
release_is_before() {
    [ -n "${HTABLE_HBASE_RELEASE:-}" ] && ! printf '%s\n' "$1" "$HTABLE_HBASE_RELEASE" | sort -VC
}

# test_is_skipped NAME: succeeds and prints the reason if t/older-releases lists the test for the HBase under test,
# or if it is an SQL test that needs ICU, and PostgreSQL lacks that.  Scripts omit single cases instead.
test_is_skipped() {
    local name release refusal
    if [[ $1 == sql/* ]] && grep -qsE -e '-x-icu|provider = icu' "$ROOT/$1.sql" &&
        ! grep -q '^#define USE_ICU' "$("$(pgroot_config)" --includedir-server)/pg_config.h"; then
        say "  $1: skipped: this PostgreSQL has no ICU"
        return 0
    fi
    while read -r name release refusal; do
        if [ "$name" = "$1" ] && release_is_before "$release"; then
            say "  $name: skipped before HBase $release: $refusal"
            return 0
        fi
    done <"$ROOT/t/older-releases"
    return 1
}

# test_left NAME PASSED FAILED SECONDS: records and prints a test's result.
test_left() {
    printf '%s\t%s\t%s\t%s\n' "$4" "$2" "$3" "$1" >>"$TESTS_TIMES"
    say "  $1: $2 passed, $3 failed (${4}s)"
    if [ "$3" != 0 ]; then test_show "$(test_log "$1")"; fi
}

# test_show LOG: prints the failures and the last lines of a failed test's log.
test_show() {
    [ -f "$1" ] || return 0
    grep -E '^ *not ok |FAILED|[Ee]rror:|ERROR: |Assertion|AddressSanitizer' "$1" | sed -n '1,20p' >&2 || true
    awk '/^not ok / && !/# TODO/ && !failed { failed = 1; next }
        failed { if (!/^#/ || ++shown > 40) exit; print }' "$1" >&2
    say "--- end of $1"
    tail -n 15 "$1" >&2 || true
}

# Marks a check that was skipped for lack of a privilege.  The reason follows.
TAP_NEEDS_PRIVILEGE='# (SKIP|skip) needs a privilege: '

# tap_privileges LOG: prints the reasons of such checks, one line for each check.
tap_privileges() { sed -nE "s/^ok [0-9]+ $TAP_NEEDS_PRIVILEGE//p" "$1"; }

# Print the number of passed and of failed checks in a TAP log.  TODO checks count as passed, and so do SKIP checks,
# unless they need a privilege.
tap_passed() { grep -aE '^ok [0-9]+|^not ok [0-9]+.*# TODO' "$1" | grep -acvE "$TAP_NEEDS_PRIVILEGE" || true; }
tap_failed() { grep -E '^not ok [0-9]+' "$1" | grep -cv '# TODO' || true; }

# test_run NAME: runs a test that prints TAP.  A test that exits with an error or prints no plan, without reporting
# a failed check, counts as one failure.
test_run() {
    local name=$1 log code=0 begin=$SECONDS failed
    if test_is_skipped "$name"; then return; fi
    log=$(test_log "$name")
    (cd "$ROOT" && "$TESTS_PROGRAM" "$name") >"$log" 2>&1 </dev/null || code=$?
    failed=$(tap_failed "$log")
    if [ "$failed" = 0 ] && { [ "$code" != 0 ] || ! grep -qE '^1\.\.' "$log"; }; then
        echo "not ok 0 - $name ended with $code before its plan was met" >>"$log"
        failed=1
    fi
    test_left "$name" "$(tap_passed "$log")" "$failed" $((SECONDS - begin))
    tap_privileges "$log" | uniq -c | while read -r count reason; do say "  $name: $count skipped: $reason"; done
}

# test_timeout NAME: prints the command prefix that ends a hanging test.  The test stays in its lane's process group.
test_timeout() {
    local seconds=600
    if [ "${SUITES_FULL:-}" = yes ] || [[ $1 == full/* ]]; then seconds=7200; fi
    echo "timeout --foreground --verbose --kill-after=30 ${HTABLE_TEST_TIMEOUT:-$seconds}"
}

# test_program NAME: replaces this shell by the test's program.
test_program() {
    local file timeout
    file=$(test_file "$1")
    read -ra timeout < <(test_timeout "$1")
    case $file in
        *.pl) exec "${timeout[@]}" perl -I t "$file" ;;
        *.py) PYTHONDONTWRITEBYTECODE=1 exec "${timeout[@]}" "${TEST_PYTHON:-$ROOT/tools/python}" "$file" ;;
        *.c)  exec "${timeout[@]}" "${UNIT_DIR:-build-unit/asan}/${1#unit/}" ;;
        *)    exec "${timeout[@]}" "$file" ;;
    esac
}

# tests_queue JOBS NAME...: starts the tests in this order, JOBS at a time.  It is a subshell, so that it waits for
# no other process.  A test that was killed before it recorded its result has failed.
tests_queue() (
    free=$1
    shift
    for name in "$@"; do
        if [ "$free" = 0 ]; then
            wait -n
            free=1
        fi
        free=$((free - 1))
        test_run "$name" &
    done
    wait
    for name in "$@"; do
        if ! cut -f 4 "$TESTS_TIMES" | grep -xF "$name" >/dev/null && ! test_is_skipped "$name" 2>/dev/null; then
            test_left "$name" 0 1 0
        fi
    done
)

# tests_sum FILE: prints the totals of passed and failed checks in a file like logs/times.
tests_sum() {
    awk -F '\t' '{ passed += $2; failed += $3 } END { print passed + 0, "passed,", failed + 0, "failed" }' "$1"
}

# tests_have_failed FILE: succeeds if a file like logs/times has a failed check.
tests_have_failed() { [[ $(tests_sum "$1") != *", 0 failed" ]]; }

# tests_of_group GROUP...: prints the scripts of these groups of t/schedule.
tests_of_group() {
    awk -F '[][ ]' -v groups=" $* " '/^\[/ { mine = index(groups, " " $2 " ") } mine && /^[a-z]/ { print $1 }' \
        "$ROOT/t/schedule"
}

# tests_without NAME...: filters out the lines whose first word is one of the names.
tests_without() { awk -v out=" $* " '!index(out, " " $1 " ")'; }

# tests_queue_group GROUP [NAME...]: runs the scripts of a group, except the named ones, as many at a time as
# t/schedule says.
tests_queue_group() {
    # shellcheck disable=SC2046
    tests_queue "$(awk -v group="[$1]" '$1 == group { print $2 }' "$ROOT/t/schedule")" \
        $(tests_of_group "$1" | tests_without "${@:2}")
}

# Prints, in one line, the names of the tests that check the repository and the test tools, not the product.
tests_of_repository() { echo "lint $(tests_of_group repository analyzers test_tools | paste -sd ' ')"; }

# Prints the slowest tests, and the totals as the last line.  Checks of the repository have separate totals, and
# count in the last line only if they fail.
tests_end() {
    local sum
    say "the longest:"
    sort -rn "$TESTS_TIMES" | awk -F '\t' -v most="$TESTS_LONGEST" 'NR <= most { printf "%6ds  %s\n", $1, $4 }' >&2
    awk -F '\t' -v OFS='\t' -v names=" $(tests_of_repository) " '
        index(names, " " $4 " ") { passed += $2; failed += $3; $2 = 0 }
        { print }
        END { if (passed + failed)
            printf "linters and repository checks: %d ok, %d not ok\n", passed, failed | "cat >&2" }
    ' "$TESTS_TIMES" | tests_sum -
    sum=$(tests_sum "$TESTS_TIMES")
    [[ $sum == *", 0 failed" && $sum != "0 "* ]]
}
