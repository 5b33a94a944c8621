# suites-secure.sh - `sandbox test --secure`: an HBase with Kerberos, ACLs and TLS.
#
# The SQL tests run with Kerberos encryption, followed by the tests of t/secure/.  With --full, all SQL tests run,
# and then again over TLS.  Otherwise only those run that read or write in a distinct way:
# by other RPCs, by concurrent RPCs, in parallel workers, or through the master.

SECURE_SQL='scan keylists parallel async insert update connections ddl'

suites_secured() {
    suite_part sql suite_secured_sql
    if [ "$SUITES_FULL" = yes ]; then suite_part sql_tls suite_secured_sql_tls; fi
    suite_part scripts suite_secured_scripts
    if [ "$SUITES_FULL" = yes ]; then suite_part storage suite_storage; fi
    if [ "$SUITES_FULL" = yes ]; then suite_part ledger suite_cluster full/ledger; fi
}

suite_secured_sql() {
    local which=$SECURE_SQL
    if [ "$SUITES_FULL" = yes ]; then which=; fi
    # shellcheck disable=SC2086
    suite_fixtures $which
    # shellcheck disable=SC2086
    suite_regress_secured privacy off "$(schedule_of $which)"
}

suite_secured_sql_tls() {
    suite_fixtures
    suite_regress_secured authentication on "$(schedule_of)"
}

suite_secured_scripts() {
    suite_make build-unit/secure_check
    tests_queue 1 secure/false_responses secure/rights secure/index_rights secure/security secure/mirror \
        secure/bulk_rights
}

# suite_regress_secured PROTECTION TLS SCHEDULE: runs SQL tests.  They create foreign servers as for an unsecured
# HBase, and an event trigger in their database adds the security options.
suite_regress_secured() {
    local name=sql
    if [ "$2" = on ]; then name=sql-tls; fi
    export HTABLE_TEST_PROTECTION=$1 HTABLE_TEST_TLS=$2
    suite_regress_prepared "$name" "$3" -v "more=$(if release_is_before 2.3; then echo ", $WEAK_CHECK"; fi)" \
        -f "$ROOT/sql/include/secure.sql"
}
