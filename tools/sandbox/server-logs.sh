# server-logs.sh - fails a test run if any PostgreSQL server has logged a fault during it, and keeps the logs of a
# failed run.
#
# A test can pass although a background worker has crashed, or a warning has gone only to the log.
# Tests with servers of their own leave their logs in HTABLE_SERVER_LOGS (keep_server_log in
# t/lib/HTableTest.pm).

# Matches failed assertions, crashes (except by SIGKILL, which tests send), reports of sanitizers and Valgrind, leaks
# and memory corruption.
SERVER_LOG_FAULTS='TRAP: |PANIC:  |terminated by signal (4|6|7|8|11):'
SERVER_LOG_FAULTS+='|: runtime error: |[A-Za-z]Sanitizer|VALGRIND-ERROR'
SERVER_LOG_FAULTS+='|WARNING:  (.*\bleak(ed)?\b|.* not closed|.* still (active|referenced)|.*left non-empty SPI stack'
SERVER_LOG_FAULTS+='|problem in |detected write past|.*failed to produce an equal|[A-Za-z]+Transaction while in )'

server_logs_begin() {
    export HTABLE_SERVER_LOGS=$LOGS/servers
    rm -rf "$HTABLE_SERVER_LOGS"
    mkdir -p "$HTABLE_SERVER_LOGS"
    SERVER_LOGS_SINCE=$(($(date +%s) - 1))
    SERVER_LOG_FROM=$(stat -c %s "$(postgres_log)" 2>/dev/null || echo 0)
}

server_logs_of_run() { tail -c "+$((SERVER_LOG_FROM + 1))" "$(postgres_log)" 2>/dev/null || true; }

# Prints the faults of this run so far.
server_logs_faults() {
    server_logs_of_run |
        LC_ALL=C grep -ranE --label="$(postgres_log)" "$SERVER_LOG_FAULTS" - "$HTABLE_SERVER_LOGS" || true
}

server_logs_check() {
    server_logs_faults >"$(test_log server_logs)"
    if [ -s "$(test_log server_logs)" ]; then test_left server_logs 0 1 0; fi
}

# Copies the logs that a failed run has written to a new directory, since the next run replaces them.  They include
# those of the tests' own servers.
server_logs_keep() {
    local dir
    mkdir -p "$LOGS/failed"
    dir=$(mktemp -d "$LOGS/failed/$(date +%Y%m%d-%H%M%S).XXX")
    (cd "$LOGS" && find . -name failed -prune -o -type f -newermt "@$SERVER_LOGS_SINCE" \
        -exec cp --parents -t "$dir" {} +) || say "some logs were not copied"
    server_logs_of_run >"$dir/postgresql.log"
    say "the logs of this run are kept in $dir"
}
