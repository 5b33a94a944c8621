# server-logs.sh - fails a test run if any PostgreSQL server has logged a fault during it.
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
    SERVER_LOG_FROM=$(stat -c %s "$(postgres_log)" 2>/dev/null || echo 0)
}

# Prints the faults of this run so far.
server_logs_faults() {
    tail -c "+$((SERVER_LOG_FROM + 1))" "$(postgres_log)" 2>/dev/null |
        LC_ALL=C grep -ranE --label="$(postgres_log)" "$SERVER_LOG_FAULTS" - "$HTABLE_SERVER_LOGS" || true
}

server_logs_check() {
    server_logs_faults >"$(test_log server_logs)"
    if [ -s "$(test_log server_logs)" ]; then test_left server_logs 0 1 0; fi
}
