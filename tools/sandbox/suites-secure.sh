# suites-secure.sh - `sandbox test --secure`: an HBase with Kerberos, ACLs and TLS.
#
# The SQL tests run with Kerberos encryption, followed by the tests of t/secure/.  With --full, all SQL tests run,
# and then again over TLS with the library preloaded.  Otherwise only those run that read or write in a distinct
# way: by other RPCs, by concurrent RPCs, in parallel workers, or through the master.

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
    # The tests join and past are left out: they check settings made before a session loads the library.
    suite_regress_secured authentication on "$(schedule_of | sed -E 's/ (join|past)\b//g')"
}

suite_secured_scripts() {
    suite_secured_preload
    suite_make build-unit/secure_check
    tests_queue 1 secure/false_responses secure/rights secure/index_rights secure/security secure/mirror \
        secure/bulk_rights
}

suite_secured_ledger() {
    suite_secured_preload
    suite_cluster full/ledger
}

suite_secured_preload() {
    if [ "$SUITES_FULL" = yes ] && secure_has_tls; then suite_secured_restart htable_fdw; fi
}

# suite_secured_restart LIBRARY: restarts PostgreSQL with only this library preloaded, whichever part ran before.
suite_secured_restart() (
    postgres_stop
    POSTGRES_PRELOAD=$1 postgres_start
)

# suite_regress_secured PROTECTION TLS SCHEDULE: runs SQL tests.  They create foreign servers as for an unsecured
# HBase, and an event trigger in their database adds the security options.
suite_regress_secured() {
    local name=sql
    if [ "$2" = on ]; then name=sql-tls; fi
    export HTABLE_TEST_PROTECTION=$1 HTABLE_TEST_TLS=$2
    suite_regress_prepared "$name" "$3" -v "more=$(if release_is_before 2.3; then echo ", $WEAK_CHECK"; fi)" \
        -f "$ROOT/sql/include/secure.sql"
}
