# suites-secure.sh - `sandbox test --secure`: an HBase with Kerberos, ACLs and TLS.
#
# SQL tests run with everything encrypted by Kerberos, then come those of t/secure/.  With
# --full all SQL tests run so, and over TLS too, where PostgreSQL preloads the library;
# else those that read and write in ways of their own: other calls, many at a time, by
# workers, of the master.

SECURE_SQL='scan keylists parallel async insert update connections ddl'

suites_secured() {
    suite_part sql suite_secured_sql
    if [ "$SUITES_FULL" = yes ]; then suite_part sql_tls suite_secured_sql_tls; fi
    suite_part scripts suite_secured_scripts
    if [ "$SUITES_FULL" = yes ]; then suite_part storage suite_storage; fi
    if [ "$SUITES_FULL" = yes ]; then suite_part ledger suite_secured_ledger; fi
}

suite_secured_sql() {
    local which=$SECURE_SQL
    if [ "$SUITES_FULL" = yes ]; then
        which=
        suite_secured_restart ''
    fi
    # shellcheck disable=SC2086
    suite_fixtures $which
    # shellcheck disable=SC2086
    suite_regress_secured privacy off "$(schedule_of $which)"
}

suite_secured_sql_tls() {
    suite_fixtures
    suite_secured_preload
    # two tell what becomes of settings that are made before a session loads it
    suite_regress_secured authentication on "$(schedule_of | sed -E 's/ (join|past)\b//g')"
}

suite_secured_scripts() {
    suite_secured_preload
    suite_make build-unit/secure_check
    tests_queue 1 secure/lies secure/rights secure/security secure/mirror secure/bulk_rights
}

suite_secured_ledger() {
    suite_secured_preload
    suite_cluster full/ledger
}

suite_secured_preload() {
    if [ "$SUITES_FULL" = yes ] && secure_has_tls; then suite_secured_restart htable_fdw; fi
}

# suite_secured_restart LIBRARY: PostgreSQL preloads just this, whichever part ran before.
suite_secured_restart() (
    postgres_stop
    POSTGRES_PRELOAD=$1 postgres_start
)

# suite_regress_secured PROTECTION TLS SCHEDULE: the tests make foreign servers as for an
# open HBase; an event trigger of their database adds what this one wants.
suite_regress_secured() {
    local name=sql
    if [ "$2" = on ]; then name=sql-tls; fi
    export HTABLE_TEST_PROTECTION=$1 HTABLE_TEST_TLS=$2
    suite_regress_prepared "$name" "$3" -v "more=$(if release_is_before 2.3; then echo ", $WEAK_CHECK"; fi)" \
        -f "$ROOT/sql/include/secure.sql"
}
