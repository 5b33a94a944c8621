# suites-full.sh - `sandbox test --full`: its parts, what they need, and those that only it has:
# applications of Python; PostgreSQL's regression files and isolation specs; t/full/*.pl on the
# cluster, and with Apache Phoenix; `sandbox pipeline`, `sandbox package` and the container images.
#
# No part relies on another.  What several need is set up once, before the first of them, since
# parts run side by side.  parts.sh remembers those that passed.

# Prints a line for each part: its name, what it needs, and what it runs.  "servers" are this
# sandbox's PostgreSQL and HBase, "tools" the programs of `make unit-tools`, and "htool" the
# Java client that the scripts share.  A part with "-" needs none of them, or starts its own.
full_parts() {
    local name
    if secure; then
        echo "sql              servers              the SQL tests, encrypted by Kerberos"
        if secure_has_tls; then echo "sql_tls servers the SQL tests over TLS"; fi
        echo "scripts          servers              the scripts of t/secure/"
        echo "storage          servers,tools        t/full/storage.pl on an HDFS with Kerberos and TLS"
        echo "ledger           servers              t/full/ledger.pl on the secured cluster"
        return
    fi
    cat <<'PARTS'
secure           servers              the parts of --full --secure, in the secured sandbox
lint             -                    tools/lint, and group repository of t/schedule
analyzers        -                    tools/analyze: Clang's analyzer and javac -Xlint
test_tools       -                    group test_tools of t/schedule
sql              servers              the SQL tests
unit             -                    the unit tests, with sanitizers and without
scripts_quick    servers,tools,htool  group quick of t/schedule
scripts_busy     servers,tools,htool  group busy of t/schedule
scripts_fake     servers,tools,htool  group fakes of t/schedule
scripts_waiting  servers,tools,htool  groups waiting and serial of t/schedule
scripts_long     servers,tools,htool  group long of t/schedule
scripts_alone    servers,tools,htool  groups alone and alone_long of t/schedule
previous_release servers              the last release's manual against today's library, after the changelog's steps
costs            servers              RPCs, examined rows and bytes of random statements, against the last release
exclusive_writes servers,tools        the scripts of writing, with the option "exclusive" on all their tables
packed           servers,tools        the twins on packed tables, and the scripts of moves on tables in cells
mvcc             servers,tools        the twins of declarations, indexes and keys, also in old snapshots
clients          servers              applications of SQLAlchemy and Django
django           servers              the backend of clients/django, installed by pip, with the oldest and the newest Django
fastavro         servers              t/full/fastavro.pl on files that Python's fastavro writes
records          servers              t/full/records.pl on cells that fastavro and Google's Protobuf library write
duckdb           servers              t/full/duckdb.pl on Parquet and ORC files that are piped into COPY
spark            servers              t/full/spark.pl on partitioned tables that Apache Spark writes
scale_out        servers              examples/scale-out on three PostgreSQL servers, by postgres_fdw and Spark
move_programs    servers              pgbench and sysbench on tables that htable_move has moved
orm_indexes      servers              index migrations of Django and Active Record on a moved table
orm_keys         servers              SQLAlchemy, Alembic, Django, Active Record and pgjdbc on a parent with a primary key
application_keys servers              Django and MLflow on moved tables with foreign keys
stored_data      servers              what each earlier release has stored, read by this one after the update
upgrade_page     servers              a primary and a standby of the last release, upgraded by the manual's statements
recovery         servers              the manual's recipes for recovery, failover and logical replication
postgres_files   servers              PostgreSQL's regression files
isolation        servers              PostgreSQL's isolation specs
storage          servers,tools        t/full/storage.pl on HDFS and S3
PARTS
    for name in $(full_cluster_parts); do echo "$name servers t/full/$name.pl on the cluster"; done
    cat <<'PARTS'
phoenix          -                    t/full/phoenix{,_catalog,_views,_reads,_writes,_concurrent}.pl on an HBase with Apache Phoenix
phoenix_cluster  -                    t/full/phoenix_cluster.pl on a cluster with Phoenix and namespace mapping
phoenix_kerberos -                    t/full/phoenix_kerberos.pl on an HBase with Phoenix, Kerberos and ACLs
rights           -                    t/full/rights.pl on an HBase with ACLs and no Kerberos
kerberos         -                    t/full/kerberos.pl on an HBase with Kerberos and no ACLs
bulk_cluster     -                    t/full/bulk_cluster.pl on a cluster that can read S3
bulk_kerberos    -                    t/full/bulk_kerberos.pl on an HBase and an HDFS with Kerberos
hosts            -                    t/full/hosts_*.pl on a cluster in network namespaces; needs root
valgrind         -                    some SQL tests and scripts in the sandbox of --assert, under Valgrind
pipeline         -                    ./sandbox pipeline
package          servers              ./sandbox package
images           -                    .ci/images, and actionlint on the workflows
mirror_chaos     -                    t/full/mirror_chaos.pl on a cluster with Apache Phoenix
PARTS
}

# Each script of t/full is a part on the cluster, unless it needs other servers.
full_cluster_parts() {
    (cd "$ROOT/t/full" && printf '%s\n' *.pl | sed -E 's/\.pl$//; /^(phoenix|phoenix_(catalog|views|reads|writes|concurrent|cluster|kerberos)|rights|kerberos|ledger|mirror_chaos|storage|fastavro|records|duckdb|spark|scale_out|move_programs|orm_indexes|orm_keys|application_keys|stored_data|upgrade_page|costs|recovery|bulk_cluster|bulk_kerberos|hosts_.*)$/d')
}

# full_needs WHAT: succeeds if a part that has yet to pass needs it.
full_needs() {
    local name needs
    while read -r name needs _; do
        if parts_is_pending "$name" && [[ ,$needs, == *",$1,"* ]]; then return 0; fi
    done <<<"$(full_parts)"
    return 1
}

full_list() {
    local name what state
    parts_recall
    while read -r name _ what; do
        if parts_has_passed "$name"; then state=passed; else state=-; fi
        printf '%-16s %-7s %s\n' "$name" "$state" "$what"
    done <<<"$(full_parts)"
    if [ -n "$PARTS_SEED" ]; then say "the next run continues with HTABLE_TEST_SEED=$PARTS_SEED"; fi
}

# suites_full [PART...]: these parts or all, in the order of the suites.
suites_full() {
    local name all wanted=()
    mapfile -t all < <(full_parts | cut -d ' ' -f 1)
    for name in "$@"; do
        [[ $name != *' '* && " ${all[*]} " == *" $name "* ]] || die "there is no part $name: see ./sandbox test --full --list"
    done
    for name in "${all[@]}"; do
        if [ $# = 0 ] || [[ " $* " == *" $name "* ]]; then wanted+=("$name"); fi
    done
    # The results depend on the release of PostgreSQL, so that is installed first.
    suites_set_up with_lock full_install
    if tests_have_failed "$TESTS_TIMES"; then return; fi
    parts_recall
    if [ "$SUITES_FRESH" = yes ]; then parts_forget "$@"; fi
    parts_begin "${wanted[@]}"
    full_set_up
    if ! tests_have_failed "$TESTS_TIMES"; then suites_all; fi
    parts_end
}

# Servers of another release than the one asked for are stopped: their results would be
# remembered for the wrong one.
full_install() {
    packages_ensure
    pgsource_ensure
    pgroot_ensure
    if { hbase_alive && ! process_is "$(hbase_pid)" "$(jars_dir)/"; } ||
        { cluster_alive master1 && ! process_is "$(cluster_pid master1)" "$(jars_dir)/"; }; then
        take_down_locked
    fi
}

full_set_up() {
    if full_needs servers; then
        suites_up rebuild
    else
        PG_CONFIG=$(pgroot_config)
        export PG_CONFIG
    fi
    if full_needs tools && ! tests_have_failed "$TESTS_TIMES"; then suite_make unit-tools; fi
}

# After all else.  Two lanes: what Phoenix is part of, and packages, need no cluster of ours.
suites_open_full() {
    . "$ROOT/tools/sandbox/previous.sh"
    suite_part previous_release suite_previous_release
    suite_part costs suite_costs                            # alone: planning waits only briefly for HBase
    suite_part exclusive_writes suite_exclusive_writes
    suite_part packed suite_packed
    suite_part mvcc suite_mvcc
    lane beside suite_beside
    suite_part clients suite_python orm sqlalchemy_story django_story
    suite_part django suite_django
    suite_part fastavro suite_fastavro
    suite_part records suite_records
    suite_part duckdb suite_duckdb
    suite_part spark suite_spark
    suite_part scale_out suite_scale_out
    suite_part move_programs suite_move_programs
    suite_part orm_indexes suite_orm_indexes
    suite_part orm_keys suite_orm_keys
    suite_part application_keys suite_application_keys
    suite_part stored_data suite_stored_data
    suite_part upgrade_page suite_upgrade_page
    suite_part recovery suite_recovery
    suite_part postgres_files suite_postgres_files
    suite_part isolation suite_isolation
    suite_part storage suite_storage
    suite_cluster_parts
    suite_part bulk_cluster suite_bulk_cluster
    lanes_wait
    suite_part hosts suite_hosts                    # alone: it compares times
    suite_part valgrind suite_valgrind
    suite_part phoenix_cluster suite_phoenix_cluster
    suite_part mirror_chaos suite_mirror_chaos      # alone: it wants the last change within 10 s
}

suite_beside() {
    suite_part phoenix suite_phoenix
    suite_part phoenix_kerberos suite_phoenix_kerberos
    suite_part rights suite_rights
    suite_part kerberos suite_kerberos
    suite_part bulk_kerberos suite_bulk_kerberos
    suite_part pipeline suite_steps pipeline
    suite_part package suite_steps package
    suite_part images suite_images
}

# The first part that runs starts the cluster, and it stays up for the others.
suite_cluster_parts() {
    local name mine=yes
    if cluster_any_alive; then mine=no; fi
    for name in $(full_cluster_parts); do
        CLUSTER_STAYS=yes suite_part "$name" suite_cluster "full/$name"
    done
    if [ "$mine" = yes ] && cluster_any_alive; then (cluster_down); fi
}

suites_full_named() {
    local name cluster=() phoenix=()
    for name in "$@"; do
        case $name in
            full/phoenix_cluster|full/phoenix_kerberos|full/rights|full/kerberos|full/mirror_chaos|full/postgres_files|full/isolation|full/storage|full/fastavro|full/records|full/duckdb|full/spark|full/scale_out|full/move_programs|full/orm_indexes|full/orm_keys|full/application_keys|full/stored_data|full/upgrade_page|full/costs|full/recovery|full/bulk_cluster|full/bulk_kerberos) "suite_${name#full/}" ;;
            full/phoenix|full/phoenix_catalog|full/phoenix_views|full/phoenix_reads|full/phoenix_writes|full/phoenix_concurrent) phoenix+=("${name#full/}") ;;
            full/hosts_*) suite_hosts "$name" ;;
            *) cluster+=("$name") ;;
        esac
    done
    if [ ${#phoenix[@]} != 0 ]; then suite_phoenix "${phoenix[@]}"; fi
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

# suite_in_venv FILE TEST...: the tests with the Python packages of this requirements file, on the open sandbox.
suite_in_venv() {
    local needs=$ROOT/$1 begin=$SECONDS
    if (venv_ensure "$needs"); then
        TEST_PYTHON=$(venv_python "$needs") tests_queue 1 "${@:2}"
    else
        test_left "$2" 0 1 $((SECONDS - begin))
    fi
}

# suite_python TEST...: applications of SQLAlchemy and Django.
suite_python() { suite_in_venv t/clients/requirements.txt "$@"; }

# pip builds in the source directory, so it gets a copy.
suite_django() {
    local dir log=$LOGS/pip-django.log
    PYTHONPATH=$ROOT/clients/django TEST_DJANGO_ENGINE=htable_django \
        suite_in_venv t/clients/oldest-django-requirements.txt django_backend django_story
    dir=$(mktemp -d)
    cp -R "$ROOT/clients/django" "$dir/source"
    if venv_create "$dir/venv" "$log" "$dir/source" -r "$ROOT/t/clients/requirements.txt"; then
        TEST_PYTHON=$dir/venv/bin/python TEST_DJANGO_ENGINE=htable_django tests_queue 1 django_backend django_story
    else
        say "pip could not install clients/django; log: $log"
        test_left django 0 1 0
    fi
    rm -rf "$dir"
}

# suite_with_requirements NAME: t/full/NAME.pl with the Python packages that it needs.
suite_with_requirements() { suite_in_venv "t/full/$1-requirements.txt" "full/$1"; }

suite_fastavro() { suite_with_requirements fastavro; }

suite_records() { suite_with_requirements records; }

suite_duckdb() { suite_with_requirements duckdb; }

# spark_avro_ensure VERSION DIRECTORY: fetches Spark's module for Avro, which pyspark lacks.
spark_avro_ensure() {
    local new log=$LOGS/maven-spark.log
    [ ! -d "$2" ] || return 0
    new=$(mktemp -d "$2.XXXXXX")
    if ! mvn -B dependency:copy "-Dartifact=org.apache.spark:spark-avro_2.13:$1" "-DoutputDirectory=$new" >"$log" 2>&1 9>&-; then
        rm -rf "$new"
        die "Maven could not fetch spark-avro ($(jars_reason "$log")); log: $log"
    fi
    mv -T "$new" "$2" 2>/dev/null || rm -rf "$new"
}

spark_packages_missing() { command -v mvn >/dev/null || echo maven; }

suite_spark() {
    local needs=$ROOT/t/full/spark-requirements.txt begin=$SECONDS version
    version=$(sed -n 's/^pyspark==//p' "$needs")
    PACKAGES_ALSO=spark_packages_missing packages_ensure
    if (venv_ensure "$needs" && spark_avro_ensure "$version" "$CACHE/spark-avro-$version"); then
        TEST_PYTHON=$(venv_python "$needs") TEST_SPARK_AVRO=$CACHE/spark-avro-$version tests_queue 1 full/spark
    else
        test_left full/spark 0 1 $((SECONDS - begin))
    fi
}

JDBC_JAR=/usr/share/java/postgresql.jar

scale_out_packages_missing() { [ -e "$JDBC_JAR" ] || echo libpostgresql-jdbc-java; }

suite_scale_out() {
    PACKAGES_ALSO=scale_out_packages_missing packages_ensure
    TEST_JDBC_JAR=$JDBC_JAR suite_in_venv t/full/spark-requirements.txt full/scale_out
}

# The scripts that are left out count conditions, disturb them by other programs, or expect partly written COMMITs.
# Those that write one HBase table in several modes run without mvcc, which refuses that.
suite_exclusive_writes() {
    HTABLE_TEST_EXCLUSIVE=1 HTABLE_TEST_MVCC=off tests_queue 2 transactions bulk_loads bulk_order dml lost_updates \
        timestamps shortcuts local_wal kept_values timed_upserts temp_space
    HTABLE_TEST_EXCLUSIVE=1 tests_queue 2 concurrent_upserts insert like_local atomic early_failures privileges \
        update_key upserts lockmodes locks migrations merge_forms unique_keys
    HTABLE_TEST_EXCLUSIVE=1 tests_queue 1 combinations unanswered
}

# Each script gets the layout that it does not have by default.  exclusive_transfers also obeys HTABLE_TEST_LAYOUT.
suite_packed() {
    HTABLE_TEST_LAYOUT=packed suite_twins
    HTABLE_TEST_LAYOUT=cells tests_queue 2 parents round_trip copy_out \
        move_safety move_migrations move_dependents moved_partitions parent_guards own_indexes index_order \
        key_privileges every_option mirror_rows
}

suite_mvcc() {
    HTABLE_TEST_LAYOUT=packed HTABLE_TEST_MVCC=on HTABLE_TEST_ROUNDS=${HTABLE_TEST_ROUNDS:-9} suite_twins snapshot_reads
}

# suite_twins [NAME...]: runs the scripts that compare tables with local twins, and these.
suite_twins() {
    HTABLE_TEST_DECLARATIONS=${HTABLE_TEST_DECLARATIONS:-300} \
        HTABLE_TEST_TRANSACTIONS=${HTABLE_TEST_TRANSACTIONS:-300} tests_queue 2 declarations index_twins key_twins "$@"
}

suite_recovery() { tests_queue 1 full/recovery; }

# pgbench comes with PostgreSQL.
suite_move_programs() {
    PACKAGES_ALSO=sysbench_packages_missing packages_ensure
    tests_queue 1 full/move_programs
}

sysbench_packages_missing() { command -v sysbench >/dev/null || echo sysbench; }

suite_orm_indexes() {
    PACKAGES_ALSO=active_record_packages_missing packages_ensure
    suite_python full/orm_indexes
}

suite_application_keys() {
    local older=$ROOT/t/full/application_keys-older-requirements.txt
    if (venv_ensure "$older"); then
        TEST_OLDER_PYTHON=$(venv_python "$older") suite_with_requirements application_keys
    else
        test_left full/application_keys 0 1 0
    fi
}

suite_orm_keys() {
    PACKAGES_ALSO=orm_keys_packages_missing packages_ensure
    TEST_JDBC_JAR=$JDBC_JAR suite_with_requirements orm_keys
}

orm_keys_packages_missing() {
    [ -e "$JDBC_JAR" ] || echo libpostgresql-jdbc-java
    active_record_packages_missing
}

active_record_packages_missing() {
    /usr/bin/ruby -e 'require "active_record"' 2>/dev/null || echo ruby-activerecord
    /usr/bin/ruby -e 'require "pg"' 2>/dev/null || echo ruby-pg
}

# PostgreSQL's own regression files, of the server's major version, on the open sandbox.
suite_postgres_files() {
    local begin=$SECONDS major source
    PACKAGES_ALSO=postgres_files_packages_missing packages_ensure
    major=$(psql -XAtc "SELECT current_setting('server_version_num')::int / 10000" postgres)
    if source=$(pgsource_regress "$major"); then
        PG_ABS_SRCDIR=$source suite_with_requirements postgres_files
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
            suite_in_venv t/full/postgres_files-requirements.txt full/isolation
    else
        test_left full/isolation 0 1 $((SECONDS - begin))
    fi
}

postgres_files_packages_missing() { command -v bzip2 >/dev/null || echo bzip2; }

# suite_cluster NAME...: brings the cluster up, tests, and takes it down unless it was
# up before or CLUSTER_STAYS is set.
suite_cluster() {
    local begin=$SECONDS code mine=yes
    if cluster_any_alive || [ -n "${CLUSTER_STAYS:-}" ]; then mine=no; fi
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

# Starts the storage servers, tests, and stops those that were not up before.
suite_storage() {
    local server begin=$SECONDS started=()
    if [ "$SUITES_FULL" = no ]; then suite_make build-unit/rc_files; fi
    for server in "${STORAGE_SERVERS[@]}"; do
        if ! "${server}_running"; then started+=("$server"); fi
    done
    if HTABLE_SANDBOX=$SANDBOX "$ROOT/sandbox" storage up; then
        (eval "$(storage_main env)"; tests_queue 1 full/storage)
    else
        test_left full/storage 0 1 $((SECONDS - begin))
    fi
    if [ ${#started[@]} != 0 ]; then (storage_main down "${started[@]}"); fi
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

# .ci/images lets Maven use this user's repository, which jars_provide has filled.
suite_images() {
    local begin=$SECONDS log failed=0 tool
    log=$(test_log images)
    PACKAGES_ALSO=images_packages_missing packages_ensure
    (
        set -e
        jars_provide
        for tool in actionlint docker-compose; do
            if command -v "$tool" >/dev/null; then continue; fi
            conda_ensure "$tool" "$tool" "$CACHE/$tool" 200
            PATH=$PATH:$CACHE/$tool/bin
        done
        actionlint "$ROOT"/.github/workflows/*.yml && echo "ok - actionlint accepts the workflows" &&
            as_root env "PATH=$PATH:/usr/sbin" "HOME=$HOME" "$(python_provide)" "$ROOT/.ci/images"
    ) >"$log" 2>&1 || failed=1
    say "$(grep '^# The images' "$log")"
    test_left images "$(grep -c '^ok - ' "$log" || true)" "$failed" $((SECONDS - begin))
}

images_packages_missing() {
    if docker info >/dev/null 2>&1; then return; fi
    command -v buildah >/dev/null || echo buildah
    command -v ip >/dev/null || echo iproute2
    command -v pgrep >/dev/null || echo procps
    command -v debootstrap >/dev/null || [ -x /usr/sbin/debootstrap ] || echo debootstrap
}

# suite_hosts [NAME]: that script, or all of t/full/hosts_*.pl, on one set of test hosts.  It prints their figures.
suite_hosts() {
    local name=${1:-full/hosts}
    if hosts_are_possible; then
        TESTS_PROGRAM=hosts_test_program test_run "$name"
        sed -n 's/^# figures: /    /p' "$(test_log "$name")" >&2
    else
        say "  $name: skipped: it needs root, with the privilege to create namespaces; as root, add --fresh"
        test_left "$name" 1 0 0
    fi
}

hosts_test_program() {
    # shellcheck disable=SC2046
    exec $(test_timeout "$1") "$ROOT/sandbox" cluster hosts prove --verbose --merge "t/$1"*.pl
}

# suite_own NAME SETTING...: t/full/NAME.pl in a sandbox of its own, with these settings.
# OWN_PART=cluster: on its cluster.  OWN_SCRIPTS names the scripts, if there are others.
suite_own() (
    name=$1
    log=$(test_log "full/$1")
    shift
    unset HTABLE_PG_PORT HTABLE_ZK_PORT HTABLE_MASTER_PORT HTABLE_RS_PORT HTABLE_HBASE_VERSION HTABLE_HTOOL_PORT
    for setting in "$@"; do export "${setting?}"; done
    own() { HTABLE_SANDBOX=$SANDBOX-$name "$ROOT/sandbox" "$@"; }
    # An interrupted run may have left servers up, with an older build.
    if own down >"$log" 2>&1 && own ${OWN_PART:+"$OWN_PART"} up rebuild >>"$log" 2>&1; then
        eval "$(own ${OWN_PART:+"$OWN_PART"} env)"
        for script in ${OWN_SCRIPTS:-$name}; do test_run "full/$script"; done
    else
        test_left "full/$name" 0 1 0
    fi
    own down >>"$log" 2>&1
)

# Phoenix takes over every table that it sees, and its indexes want a log that their
# classes write.
PHOENIX_SETTINGS=(HTABLE_PHOENIX=1 HTABLE_WAL_CODEC=org.apache.hadoop.hbase.regionserver.wal.IndexedWALEditCodec)
suite_phoenix() {
    OWN_SCRIPTS=${*:-phoenix phoenix_catalog phoenix_views phoenix_reads phoenix_writes phoenix_concurrent} suite_own phoenix "${PHOENIX_SETTINGS[@]}"
}
suite_phoenix_cluster() { OWN_PART=cluster suite_own phoenix_cluster HTABLE_PHOENIX=1 HTABLE_PHOENIX_NAMESPACES=1; }
suite_phoenix_kerberos() { suite_own phoenix_kerberos "${PHOENIX_SETTINGS[@]}" HTABLE_SECURE=1; }

# With HBase's own pause, a server that was quiet for a minute sleeps longer than the test waits.
suite_mirror_chaos() { OWN_PART=cluster suite_own mirror_chaos HTABLE_PHOENIX=1 HTABLE_LOG_PAUSE=100; }

# HBases that check rights without Kerberos, or have Kerberos and check none.
suite_rights() { suite_own rights HTABLE_RIGHTS=on; }
suite_kerberos() { suite_own kerberos HTABLE_SECURE=1 HTABLE_RIGHTS=off; }

# Bulk loads need servers that can read the storage (storage-hbase.sh).
suite_bulk_cluster() { OWN_PART=cluster suite_own bulk_cluster HTABLE_S3A=1; }
suite_bulk_kerberos() { suite_own bulk_kerberos HTABLE_SECURE=1 HTABLE_ROOT_IN_HDFS=1; }
