# suites-unprivileged.sh - `sandbox test --unprivileged`: root runs the quick tests as they run on a workstation.
#
# Root installs, downloads and builds, since only root has the settings for that.  An ordinary user then runs the tests
# in a copy of the tree, which that user may be unable to read.  The copy keeps the times of the files, so nothing is
# compiled twice.  Finally root repeats the tests that have skipped checks for lack of a privilege.

UNPRIVILEGED_USER=nobody
UNPRIVILEGED_LOCALE=en_US
UNPRIVILEGED_ZONE=Pacific/Chatham       # Far from UTC, by no whole number of hours, and with daylight saving time.
UNPRIVILEGED_UMASK=077

suites_unprivileged() {
    [ "$(id -u)" = 0 ] || die "--unprivileged needs root"
    suites_set_up with_lock unprivileged_set_up
    if ! tests_have_failed "$TESTS_TIMES"; then PG_CONFIG=$(pgroot_config) suite_make unit-tools; fi
    if tests_have_failed "$TESTS_TIMES"; then return; fi

    UNPRIVILEGED_HOME=$(mktemp -d /var/tmp/htable_fdw.XXXXXX)
    UNPRIVILEGED_TREE=$UNPRIVILEGED_HOME/htable_fdw
    UNPRIVILEGED_SANDBOX=$UNPRIVILEGED_TREE/.sandbox$(if with_assertions; then echo -assert; fi)
    trap 'unprivileged_end; suites_stop' EXIT
    suites_set_up unprivileged_copy
    if ! tests_have_failed "$TESTS_TIMES"; then unprivileged_test; fi
    unprivileged_end
    if ! tests_have_failed "$TESTS_TIMES"; then unprivileged_repeat_skipped; fi
}

unprivileged_set_up() {
    # Tools in root's home directory are of no use to another user.
    PATH=$(unprivileged_path) PACKAGES_ALSO=unprivileged_packages_missing packages_ensure
    # initdb makes collations of the system's locales, so a private directory of locales would not do.
    if ! unprivileged_has_locale; then
        say "installing the locale $UNPRIVILEGED_LOCALE.UTF-8"
        localedef -i "$UNPRIVILEGED_LOCALE" -f UTF-8 "$UNPRIVILEGED_LOCALE.UTF-8"
        unprivileged_has_locale || die "localedef has not installed the locale"
    fi
    set_up_begin
    extension_build_wait
}

unprivileged_has_locale() { locale -a | grep -xF "$UNPRIVILEGED_LOCALE.utf8" >/dev/null; }

unprivileged_packages_missing() {
    suites_packages_missing
    unprivileged_has_locale || [ -f "/usr/share/i18n/locales/$UNPRIVILEGED_LOCALE" ] || echo locales
    [ -f "/usr/share/zoneinfo/$UNPRIVILEGED_ZONE" ] || echo tzdata
}

as_unprivileged() {
    setpriv --reuid="$UNPRIVILEGED_USER" --regid="$(id -g "$UNPRIVILEGED_USER")" --clear-groups --inh-caps=-all "$@"
}

# Prints PATH without the directories that the user cannot enter.
unprivileged_path() {
    local dir dirs
    IFS=: read -ra dirs <<<"$PATH"
    for dir in "${dirs[@]}"; do
        if as_unprivileged test -x "$dir"; then echo "$dir"; fi
    done | paste -sd :
}

# Gives the user the tree, the Java classes, and what the sandbox uses of the cache.
unprivileged_copy() {
    local cache=$UNPRIVILEGED_HOME/cache used
    need_space "$UNPRIVILEGED_HOME" 2000
    mkdir -p "$UNPRIVILEGED_SANDBOX" "$cache"
    find "$ROOT" -mindepth 1 -maxdepth 1 ! -name '.sandbox*' ! -name .git -exec cp -a -t "$UNPRIVILEGED_TREE" {} +
    cp -a "$JAVA_CLASSES" "$UNPRIVILEGED_SANDBOX"
    for used in "$(state_get jars)" "$(state_get default_jars)" "$(state_get java8)" "$(pg_config_origin)"; do
        [[ $used == "$CACHE"/* ]] || continue
        used=${used#"$CACHE"/}
        [ -e "$cache/${used%%/*}" ] || cp -aH "$CACHE/${used%%/*}" "$cache"
    done
    PATH=$(unprivileged_path) venv_copy "$ROOT/tools/lint-requirements.txt" "$cache"
    chown -hR "$UNPRIVILEGED_USER:" "$UNPRIVILEGED_HOME"
    # tools/lint asks git for the files that are not ignored.  The checkout's .git may refer to other directories.
    if [ -e "$ROOT/.git" ]; then unprivileged_run git init -q; fi
}

# unprivileged_run COMMAND...: runs it as the user, in the copy.
unprivileged_run() (
    PATH=$(unprivileged_path)
    if [ -n "${PG_CONFIG:-}" ]; then
        PG_CONFIG=$(pg_config_origin)
        PG_CONFIG=${PG_CONFIG/#"$CACHE"/$UNPRIVILEGED_HOME/cache}
    fi
    unset "${!LC_@}" "${!XDG_@}" "${!GIT_@}" TMPDIR HTABLE_{PG,ZK,MASTER,RS,HTOOL}_PORT HTABLE_CLASSES
    export HOME=$UNPRIVILEGED_HOME USER=$UNPRIVILEGED_USER LOGNAME=$UNPRIVILEGED_USER
    export LANG=$UNPRIVILEGED_LOCALE.UTF-8 TZ=$UNPRIVILEGED_ZONE
    export HTABLE_SANDBOX=$UNPRIVILEGED_SANDBOX HTABLE_CACHE=$UNPRIVILEGED_HOME/cache
    HTABLE_HBASE_VERSION=$(hbase_version)
    export HTABLE_HBASE_VERSION
    umask "$UNPRIVILEGED_UMASK"
    cd "$UNPRIVILEGED_TREE" && as_unprivileged "$@"
)

# Runs the user's tests, and takes over their results.  Their sum is dropped, since this run prints its own.
unprivileged_test() {
    local times=$UNPRIVILEGED_SANDBOX/logs/times begin=$SECONDS code=0
    say "as $UNPRIVILEGED_USER, with LANG=$UNPRIVILEGED_LOCALE.UTF-8, TZ=$UNPRIVILEGED_ZONE and umask" \
        "$UNPRIVILEGED_UMASK; the logs will be in $LOGS/unprivileged/"
    unprivileged_run ./sandbox test >/dev/null </dev/null || code=$?
    if [ -f "$times" ]; then cat "$times" >>"$TESTS_TIMES"; fi
    # A run that ended before its time has no failure among its times.
    if [ "$code" != 0 ] && ! tests_have_failed "$TESTS_TIMES"; then
        test_left unprivileged 0 1 $((SECONDS - begin))
    fi
}

# Stops the user's servers, keeps their logs, and removes the copy.
unprivileged_end() {
    local logs
    [ -d "$UNPRIVILEGED_HOME" ] || return 0
    if [ -d "$UNPRIVILEGED_SANDBOX/logs" ]; then unprivileged_run ./sandbox down || test_left down 0 1 0; fi
    rm -rf "$LOGS/unprivileged"
    mkdir "$LOGS/unprivileged"
    for logs in "$UNPRIVILEGED_SANDBOX"/{logs,pglog}; do
        if [ -d "$logs" ]; then cp -R "$logs/." "$LOGS/unprivileged"; fi
    done
    rm -rf "$UNPRIVILEGED_HOME"
}

# Root's results replace the user's, so that no check counts twice.
unprivileged_repeat_skipped() {
    local name log names=()
    while read -r _ _ _ name; do
        log=$(LOGS=$LOGS/unprivileged test_log "$name")
        if [ -f "$log" ] && [ -n "$(tap_privileges "$log")" ]; then names+=("$name"); fi
    done <"$TESTS_TIMES"
    [ ${#names[@]} != 0 ] || return 0
    say "as root: ${names[*]}"
    awk -F '\t' -v names=" ${names[*]} " '!index(names, " " $4 " ")' "$LOGS/unprivileged/times" >"$TESTS_TIMES"
    . "$ROOT/tools/sandbox/suites-named.sh"
    suites_named "${names[@]}"
}
