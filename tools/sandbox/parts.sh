# parts.sh - runs the parts of `sandbox test --full`, and remembers those that passed.
#
# A result is valid only for what was tested: the commit, the content of the working tree, the releases of
# PostgreSQL and HBase, the settings, and the seed of the random tests.  KEY is a hash of all but the seed:
#
#	passed/KEY/seed       the seed of the first run, with which later runs continue
#	passed/KEY/SEED/PART  the part's lines of logs/times, written only after it has passed
#
# suites-full.sh says which parts there are.

PARTS_WANTED=()                 # The parts that count in the sum of this run.
PARTS_PENDING=()                # The wanted parts that have not passed yet.
PARTS_HOME=                     # The directory passed/KEY, or empty if results cannot be recorded.
PARTS_SEED=
PARTS_STAMP=

# ---- what is tested ----

parts_git() { git -C "$ROOT" -c safe.directory="$ROOT" "$@"; }

# parts_each_file COMMAND...: runs the command on the files of the working tree that git does not ignore.
parts_each_file() (
    cd "$ROOT" || exit
    parts_git ls-files -z --cached --others --exclude-standard | LC_ALL=C sort -zu |
        while IFS= read -r -d '' file; do
            if [ -f "$file" ]; then printf '%s\0' "$file"; fi
        done | xargs -0 "$@" --
)

# Prints a stamp of the working tree, which changes whenever a file is written, even if the change is undone later.
parts_stamp() { { parts_git rev-parse HEAD && parts_each_file stat -c '%.9Z %n'; } | sha256sum; }

# Prints the environment variables that change what tests or servers do.  Variables that only give a location are
# left out, and so are those that parts_key covers separately.
parts_settings() {
    env | awk -F = '/^(HTABLE|CHAOS|LEDGER|MIRROR|PHOENIX|SNAPSHOT|TRANSFERS)_|^PGOPTIONS=/ &&
        $1 !~ /_(PORT|ADDRESS|PID|QUORUM)$/ &&
        $1 !~ /^HTABLE_(SANDBOX|CACHE|CLASSES|DEFAULT_JARS|CLUSTER|CA|KEYTABS|REALM|SERVER_LOGS)$/ &&
        $1 !~ /^HTABLE_(SECURE|HBASE_VERSION|HBASE_RELEASE|TEST_SEED|TEST_ALL)$/' | LC_ALL=C sort
}

# Prints the hash of what is tested (commit, working tree, releases, settings), under which results are recorded; fails
# if an input is unavailable.  A secured sandbox runs more checks if an unsecured one runs beside it, so that is an
# input, too.
parts_key() {
    local config
    config=$(pg_config_origin) && [ -x "$config" ] && [ -e "$ROOT/.git" ] || return 1
    {
        parts_git rev-parse HEAD &&
            parts_each_file stat -c '%a %n' &&
            parts_each_file sha256sum &&
            "$config" --version &&
            hbase_version &&
            if secure; then echo "secure${HTABLE_OPEN_QUORUM:+ beside open}"; else echo open; fi &&
            parts_settings
    } | sha256sum | cut -c 1-32
}

# ---- recorded results ----

# Finds the recorded test results that are valid for this working tree, and changes no file. parts_stamp runs first, so
# that an edit made while parts_key runs is noticed too.
parts_recall() {
    local key
    [[ ${HTABLE_TEST_SEED:-0} =~ ^[0-9]+$ ]] || die "HTABLE_TEST_SEED must be a whole number, not $HTABLE_TEST_SEED"
    PARTS_SEED=${HTABLE_TEST_SEED:-}
    if [ -e "$ROOT/.git" ] && PARTS_STAMP=$(parts_stamp) && key=$(parts_key); then
        PARTS_HOME=$SANDBOX/passed/$key
        if [ -z "$PARTS_SEED" ] && [ -f "$PARTS_HOME/seed" ]; then PARTS_SEED=$(cat "$PARTS_HOME/seed"); fi
    fi
}

parts_record() { echo "$PARTS_HOME/$PARTS_SEED/$1"; }

parts_has_passed() { [ -n "$PARTS_HOME" ] && [ -n "$PARTS_SEED" ] && [ -s "$(parts_record "$1")" ]; }

# parts_forget [PART...]: deletes the recorded results of these parts; without arguments, all results and the seed.
parts_forget() {
    local name
    [ -n "$PARTS_HOME" ] || return 0
    if [ $# = 0 ]; then
        rm -rf "$PARTS_HOME"
        PARTS_SEED=${HTABLE_TEST_SEED:-}
    fi
    for name in "$@"; do
        if parts_has_passed "$name"; then rm "$(parts_record "$name")"; fi
    done
}

# parts_remember PART: records that the part has passed, unless the working tree has changed during the run.
parts_remember() {
    local record
    [ -n "$PARTS_HOME" ] || return 0
    if [ "$(parts_stamp)" != "$PARTS_STAMP" ]; then
        say "part $1 is not remembered: the working tree has changed since the run began"
        return
    fi
    record=$(parts_record "$1")
    mkdir -p "${record%/*}"
    cp "$(parts_times "$1")" "$record.new"
    mv "$record.new" "$record"
}

# ---- a run ----

# parts_times PART: prints the path of the file that gets the part's test results, in the format of logs/times.
parts_times() { echo "$LOGS/parts/$1"; }

# parts_begin PART...: chooses the seed, and finds which of these parts must run.  A part that
# failed runs again with the same seed, since another one could hide the failure.
parts_begin() {
    local name
    PARTS_WANTED=("$@")
    PARTS_SEED=${PARTS_SEED:-$((RANDOM * 32768 + RANDOM))}
    if [ -z "$PARTS_HOME" ]; then
        say "no part will be remembered: git cannot tell what is in $ROOT"
    elif [ ! -s "$PARTS_HOME/seed" ]; then
        mkdir -p "$PARTS_HOME"
        echo "$PARTS_SEED" >"$PARTS_HOME/seed"
    fi
    export HTABLE_TEST_ALL=1 HTABLE_TEST_SEED=$PARTS_SEED
    say "random tests begin with HTABLE_TEST_SEED=$HTABLE_TEST_SEED"
    rm -rf "$LOGS/parts"
    mkdir -p "$LOGS/parts"
    for name in "$@"; do
        if parts_has_passed "$name"; then
            cp "$(parts_record "$name")" "$(parts_times "$name")"
            say "part $name: skipped, since it has passed: $(tests_sum "$(parts_times "$name")")"
        else
            PARTS_PENDING+=("$name")
        fi
    done
}

parts_is_pending() { [[ " ${PARTS_PENDING[*]} " == *" $1 "* ]]; }

# parts_run PART COMMAND...: runs the command if the part is pending.  A part that exits with an error, or reports
# no test, counts as a failed test.  Do not call this function as a condition, which would turn off `set -e` in it.
parts_run() {
    local name=$1 begin=$SECONDS code times TESTS_TIMES
    shift
    parts_is_pending "$name" || return 0
    times=$(parts_times "$name")
    TESTS_TIMES=$times.running
    : >"$TESTS_TIMES"
    set +e
    (set -e; "$@")
    code=$?
    set -e
    if [ "$code" != 0 ] || [ ! -s "$TESTS_TIMES" ]; then test_left "part/$name" 0 1 $((SECONDS - begin)); fi
    mv "$TESTS_TIMES" "$times"
    say "part $name: $(tests_sum "$times") ($((SECONDS - begin))s)"
    if ! tests_have_failed "$times" && [ -z "$(server_logs_faults)" ]; then parts_remember "$name"; fi
}

# Adds the results of all wanted parts to those of the run.  A part that has not ended has failed.
parts_end() {
    local name times failed=() skipped=$((${#PARTS_WANTED[@]} - ${#PARTS_PENDING[@]}))
    for name in "${PARTS_WANTED[@]}"; do
        times=$(parts_times "$name")
        if [ ! -f "$times" ]; then printf '0\t0\t1\tpart/%s\n' "$name" >"$times"; fi
        cat "$times" >>"$TESTS_TIMES"
        if tests_have_failed "$times"; then failed+=("$name"); fi
    done
    if [ "$skipped" != 0 ]; then
        say "the sum includes parts that passed in an earlier run ($skipped of ${#PARTS_WANTED[@]});" \
            "--fresh runs them again"
    fi
    if [ ${#failed[@]} != 0 ]; then say "parts that failed or did not run: ${failed[*]}"; fi
}
