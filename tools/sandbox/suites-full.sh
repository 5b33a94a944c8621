# suites-full.sh - what `sandbox test --full` adds: applications of Python; PostgreSQL's
# regression files and isolation specs; t/full/*.pl on the cluster, and with Apache Phoenix;
# `sandbox pipeline` and `sandbox package`.

# After all else.  Two lanes: what Phoenix is part of, and packages, need no cluster of ours.
suites_open_full() {
    lane elsewhere suite_elsewhere
    suite_python orm sqlalchemy_story django_story
    suite_postgres_files
    suite_isolation
    # shellcheck disable=SC2046
    suite_cluster $(suite_full_names)
    lanes_wait
    suite_mirror_chaos      # alone: it wants the last change within 10 s
}

# The ledger has been kept on the secured cluster, beside other tests.
suite_full_names() { (cd "$ROOT/t/full" && printf 'full/%s\n' *.pl | sed 's/\.pl$//; /\(phoenix\|rights\|kerberos\|ledger\|mirror_chaos\)$/d'); }

suite_elsewhere() {
    suite_phoenix
    suite_rights
    suite_kerberos
    suite_steps pipeline
    suite_steps package
}

suites_full_named() {
    local name cluster=()
    for name in "$@"; do
        case $name in
            full/phoenix|full/rights|full/kerberos|full/mirror_chaos|full/postgres_files|full/isolation) "suite_${name#full/}" ;;
            *) cluster+=("$name") ;;
        esac
    done
    if [ ${#cluster[@]} != 0 ]; then suite_cluster "${cluster[@]}"; fi
}

# The unit tests as people's compilers make them, without sanitizers.
suite_unit_plain() {
    suite_make unit-plain
    # shellcheck disable=SC2046
    UNIT_DIR=build-unit tests_queue 2 $(suite_unit_names)
}

# The jars of every HBase of the matrix, which t/regionclient/exceptions.pl looks into.
suite_jars() {
    local pair
    . "$ROOT/tools/sandbox/matrix.sh"
    for pair in $MATRIX_PAIRS; do
        (versions_hbase "${pair#*:}"; jars_provide) || test_left "jars-${pair#*:}" 0 1 0
    done
}

# suite_python TEST...: applications of SQLAlchemy and Django, on the open sandbox.
suite_python() {
    local needs=$ROOT/t/clients/requirements.txt begin=$SECONDS
    PACKAGES_ALSO=python_packages_missing packages_ensure
    if (venv_ensure "$needs"); then
        TEST_PYTHON=$(venv_python "$needs") tests_queue 1 "$@"
    else
        test_left python 0 1 $((SECONDS - begin))
    fi
}

python_packages_missing() {
    /usr/bin/python3 -c 'import sqlalchemy' 2>/dev/null || echo python3-sqlalchemy
    /usr/bin/python3 -c 'import psycopg2' 2>/dev/null || echo python3-psycopg2
    venv_packages_missing
}

# PostgreSQL's own regression files, of the server's major version, on the open sandbox.
suite_postgres_files() {
    local begin=$SECONDS major source
    PACKAGES_ALSO=postgres_files_packages_missing packages_ensure
    major=$(psql -XAtc "SELECT current_setting('server_version_num')::int / 10000" postgres)
    if source=$(pgsource_regress "$major"); then
        PG_ABS_SRCDIR=$source tests_queue 1 full/postgres_files
    else
        test_left full/postgres_files 0 1 $((SECONDS - begin))
    fi
}

# PostgreSQL's isolation specs, likewise.  Debian's packages and `make install` both put
# isolationtester beside PGXS.
suite_isolation() {
    local begin=$SECONDS major source
    PACKAGES_ALSO=postgres_files_packages_missing packages_ensure
    major=$(psql -XAtc "SELECT current_setting('server_version_num')::int / 10000" postgres)
    if source=$(pgsource_tests "$major" isolation); then
        PG_ABS_SRCDIR=$source ISOLATIONTESTER=$(dirname "$("$PG_CONFIG" --pgxs)")/../test/isolation/isolationtester \
            tests_queue 1 full/isolation
    else
        test_left full/isolation 0 1 $((SECONDS - begin))
    fi
}

postgres_files_packages_missing() {
    /usr/bin/python3 -c 'import psycopg' 2>/dev/null || echo python3-psycopg
    command -v bzip2 >/dev/null || echo bzip2
}

# suite_cluster NAME...: brings the cluster up, tests, and takes it down unless it was
# up before.
suite_cluster() {
    local begin=$SECONDS code mine=yes
    if cluster_any_alive; then mine=no; fi
    set +e
    (set -e; cluster_up)
    code=$?
    set -e
    if [ "$code" = 0 ]; then
        # the names of the standalone HBase must not reach these tests
        (
            unset HTABLE_RS_ADDRESS HTABLE_MASTER_ADDRESS HBASE_PID HTABLE_HTOOL_PORT
            eval "$(cluster_show_env)"
            tests_queue 1 "$@"
        )
    else
        test_left cluster 0 1 $((SECONDS - begin))
    fi
    if [ "$mine" = yes ]; then (cluster_down); fi
}

# suite_steps COMMAND: a command of ./sandbox that prints "ok" for each of its steps.  In a
# sandbox of its own, so ports that were wished for are taken; on the HBase that
# Phoenix is made for, whichever the other tests are on.
suite_steps() {
    local begin=$SECONDS code=0 log failed
    log=$(test_log "$1")
    env -u HTABLE_PG_PORT -u HTABLE_CLUSTER_PORT -u HTABLE_HBASE_VERSION \
        "$ROOT/sandbox" "$1" >"$log" 2>&1 || code=$?
    failed=$(grep -c '^not ok ' "$log" || true)
    if [ "$code" != 0 ] && [ "$failed" = 0 ]; then failed=1; fi
    test_left "$1" "$(grep -c '^ok ' "$log" || true)" "$failed" $((SECONDS - begin))
}

# suite_own NAME SETTING...: t/full/NAME.pl in a sandbox of its own, with these settings.
# OWN_PART=cluster: on its cluster.
suite_own() (
    name=$1
    log=$(test_log "full/$1")
    shift
    unset HTABLE_PG_PORT HTABLE_ZK_PORT HTABLE_MASTER_PORT HTABLE_RS_PORT HTABLE_HBASE_VERSION HTABLE_HTOOL_PORT
    for setting in "$@"; do export "${setting?}"; done
    own() { HTABLE_SANDBOX=$SANDBOX-$name "$ROOT/sandbox" "$@"; }
    if own ${OWN_PART:+"$OWN_PART"} up rebuild >"$log" 2>&1; then
        eval "$(own ${OWN_PART:+"$OWN_PART"} env)"
        test_run "full/$name"
    else
        test_left "full/$name" 0 1 0
    fi
    own down >>"$log" 2>&1
)

# Phoenix takes over every table that it sees, and its indexes want a log that their
# classes write.
suite_phoenix() {
    suite_own phoenix HTABLE_PHOENIX=1 HTABLE_WAL_CODEC=org.apache.hadoop.hbase.regionserver.wal.IndexedWALEditCodec
}

# With HBase's own pause, a server that was quiet for a minute sleeps longer than the test waits.
suite_mirror_chaos() { OWN_PART=cluster suite_own mirror_chaos HTABLE_PHOENIX=1 HTABLE_LOG_PAUSE=100; }

# HBases that check rights without Kerberos, or have Kerberos and check none.
suite_rights() { suite_own rights HTABLE_RIGHTS=on; }
suite_kerberos() { suite_own kerberos HTABLE_SECURE=1 HTABLE_RIGHTS=off; }
