# pipeline.sh - `sandbox pipeline`: examples/pipeline on real parts, from the landing
# file to the page, each step checked.
#
# It has a sandbox of its own, .sandbox-pipeline/: the smallest cluster that has all
# parts, with Phoenix on its class path.  A table that Phoenix has seen cannot be opened
# without it, so no other sandbox shares them.

PIPELINE=$ROOT/examples/pipeline
PIPELINE_STEPS=(up land load phoenix thin serve page same)
PIPELINE_JAVA_LIMIT=400         # seconds: Phoenix waits long for what does not come

# Called before the parts of the sandbox are read: they take these from here.
pipeline_settings() {
    case $(hbase_version) in
        2.6.*) ;;
        *) die "Phoenix is fetched for HBase 2.6 only" ;;
    esac
    export HTABLE_SANDBOX=${HTABLE_SANDBOX%-pipeline}-pipeline HTABLE_PHOENIX=1
    export HTABLE_CLUSTER_PARTS='namenode datanode zookeeper master1 rs1'
    PACKAGES_ALSO=pipeline_packages_missing
}

pipeline_packages_missing() {
    command -v curl >/dev/null || echo curl
    [ -n "$(pipeline_browser)" ] || echo chromium
    queryserver_packages_missing
}

pipeline_browser() { command -v "${HTABLE_BROWSER:-chromium}" || command -v google-chrome || true; }

pipeline_usage() {
    cat <<'HELP'
usage: ./sandbox pipeline [--keep | down]

Landing files in HDFS, loaded by SQL into HBase, read by SQL and by Phoenix, thick and
thin, served over HTTP, shown by a page: examples/pipeline, each step checked.  What it
started is stopped at the end; with --keep it stays up, until ./sandbox pipeline down.
HELP
}

pipeline_main() {
    local keep=no log=$LOGS/pipeline.log step passed failed
    case ${1:-} in
        '') ;;
        --keep) keep=yes ;;
        down) take_down; return ;;
        help|-h|--help) pipeline_usage; return ;;
        *) pipeline_usage >&2; die "unknown: pipeline $1" ;;
    esac
    mkdir -p "$LOGS"
    if gateway_running; then keep=yes; fi
    : >"$log"
    # A step needs those before it, so the first that ends badly is the last.
    PIPELINE_CODE=0
    for step in "${PIPELINE_STEPS[@]}"; do
        if [ "$PIPELINE_CODE" = 0 ]; then pipeline_step "$step" "$log"; fi
    done
    if [ "$keep" = no ]; then
        (take_down)
    elif gateway_running; then
        say "the page: $(gateway_url)"
        say "Phoenix's query server: $(queryserver_url)"
        say "the database: psql -h 127.0.0.1 -p $(state_get pg_port) -U postgres"
        say "./sandbox pipeline down stops them"
    fi
    passed=$(grep -c '^ok ' "$log" || true)
    failed=$(grep -c '^not ok ' "$log" || true)
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ]
}

# A step is a promise, too.  Not to be called in a condition, which would switch -e off in it.
pipeline_step() {
    local step=$1 log=$2 begin=$SECONDS verdict=ok
    set +e
    (set -e; "pipeline_$step") | tee -a "$log"
    PIPELINE_CODE=${PIPESTATUS[0]}
    set -e
    if [ "$PIPELINE_CODE" != 0 ]; then verdict='not ok'; fi
    echo "$verdict - $(pipeline_name "$step") ($((SECONDS - begin))s)" | tee -a "$log"
}

pipeline_name() {
    case $1 in
        up)      echo "HDFS, HBase and PostgreSQL are up" ;;
        land)    echo "landing files are in HDFS" ;;
        load)    echo "SQL has loaded them into HBase" ;;
        phoenix) echo "Phoenix has read and written the same tables" ;;
        thin)    echo "Phoenix's thin client has, too" ;;
        serve)   echo "the gateway has answered" ;;
        page)    echo "the page was clicked through" ;;
        same)    echo "all have read the same rows" ;;
    esac
}

# pipeline_is PROMISE GOT WANTED
pipeline_is() {
    if [ "$2" = "$3" ]; then
        echo "ok - $1"
    else
        echo "not ok - $1"
        printf '%s\n' "got:" "$2" "wanted:" "$3" | sed 's/^/#   /'
    fi
}

# pipeline_lines_are PROMISE GOT WANTED: of many lines, shows those that differ.
pipeline_lines_are() {
    if [ "$2" = "$3" ]; then
        echo "ok - $1"
    else
        echo "not ok - $1"
        { diff <(echo "$2") <(echo "$3") || true; } | sed -n '1,20s/^/#   /p'
    fi
}

pipeline_sql() { psql -X -q -v ON_ERROR_STOP=1 "$@"; }
pipeline_value() { pipeline_sql -At -c "$1"; }

# pipeline_refusal STATEMENT: the constraint that refuses it.  Nothing is committed.
pipeline_refusal() {
    { pipeline_sql -v VERBOSITY=verbose -c "BEGIN; $1; ROLLBACK" 2>&1 || true; } | sed -n 's/^CONSTRAINT NAME: *//p'
}

pipeline_java() {
    # shellcheck disable=SC2086
    timeout --foreground "$PIPELINE_JAVA_LIMIT" java -Xmx512m $JAVA_OPENS -Dlog4j.configuration=htool-log4j.properties \
        -cp "$JAVA_CLASSES:$CLUSTER_CONF_DIR:$(state_get jars)/*" "$@"
}

pipeline_webhdfs() { echo "http://127.0.0.1:$(cluster_port namenode_http)/webhdfs/v1/landing"; }
pipeline_hdfs() { echo "webhdfs://127.0.0.1:$(cluster_port namenode_http)"; }

# ---- the steps ----

pipeline_up() {
    gateway_ensure
    if cluster_running && postgres_running; then with_lock pipeline_build; fi
    cluster_up
    queryserver_ensure
}

# What was kept up may be of an older tree.
pipeline_build() {
    java_build
    extension_build
}

pipeline_land() {
    local dir=$SANDBOX/landing day file
    rm -rf "$dir"
    "$PIPELINE/landing/make" "$dir"
    for day in "$dir"/day=*; do
        pipeline_java HTool avro "$PIPELINE/landing/loans.avsc" "$day/loans.jsonl" "$day/loans.avro"
    done
    for file in "$dir"/day=*/{members.jsonl,loans.avro}; do
        file=${file#"$dir/"}
        # The superuser writes the file, and everybody may read it.
        curl -sSf -L -T "$dir/$file" "$(pipeline_webhdfs)/$file?op=CREATE&overwrite=true&user.name=$(cluster_user namenode)"
        pipeline_is "HDFS gives back $file as it was" \
            "$(curl -sSf -L "$(pipeline_webhdfs)/$file?op=OPEN" | cksum)" "$(cksum <"$dir/$file")"
    done
}

pipeline_load() {
    local sum='SELECT count(*), md5(string_agg(h::text, E'\''\n'\'' ORDER BY id, at)) FROM library.member_history h'
    local once name
    eval "$(cluster_show_env)"
    pipeline_sql -c 'DROP EXTENSION IF EXISTS htable_fdw CASCADE' 2>/dev/null   # it may be an older build's
    pipeline_sql -v quorum="$HTABLE_QUORUM" -f "$PIPELINE/tables.sql" >/dev/null
    # What is there from the last time goes; the tables stay, because Phoenix remembers them.
    if [ "$(pipeline_value 'SELECT EXISTS (SELECT id FROM library.member)')" = t ]; then
        echo 'DROP INDEX IF EXISTS "member_by_name" ON "member"' | pipeline_java HTool phoenix >/dev/null
        pipeline_sql -c "ALTER SERVER library OPTIONS (ADD truncatable 'on')" \
            -c 'TRUNCATE library.member, library.loan' -c 'ALTER SERVER library OPTIONS (DROP truncatable)'
    fi
    pipeline_sql -v storage="$(pipeline_hdfs)/landing" -v staging="$(pipeline_hdfs)/hbase" -f "$PIPELINE/load.sql"
    pipeline_is "every member of the landing file is there" \
        "$(pipeline_value 'SELECT count(*), count(email), min(born), max(born) FROM library.member')" '360|276|1940|2009'
    pipeline_is "bad lines are told, and only they are left out" \
        "$(pipeline_value 'SELECT string_agg(extract(day FROM day) || $$:$$ || line, $$ $$ ORDER BY day, number) FROM library.rejected_member')" \
        '1:101 1:102 2:64 2:65'
    pipeline_is "names outside of ASCII come through Avro and HBase" \
        "$(pipeline_value "SELECT count(*) FROM library.loan WHERE author = '夏目 漱石' AND title = '吾輩は猫である'")" \
        "$(cat "$SANDBOX"/landing/day=*/loans.jsonl | grep -c '夏目 漱石')"
    once=$(pipeline_value "$sum")
    pipeline_sql -v storage="$(pipeline_hdfs)/landing" -v staging="$(pipeline_hdfs)/hbase" -f "$PIPELINE/load.sql" >/dev/null
    pipeline_is "loading again changes nothing" "$(pipeline_value "$sum")" "$once"
    for name in NULL "''" "'   '" "U&'\\00A0\\3000'" "U&'\\200B'" "U&'\\FEFF \\3164'"; do
        pipeline_is "the table refuses the name $name" \
            "$(pipeline_refusal "INSERT INTO library.member (id, name) VALUES ('tmp-0001', $name)")" member_name
    done
    pipeline_is "the table refuses a birth in the future" \
        "$(pipeline_refusal "INSERT INTO library.member (id, name, born) VALUES ('tmp-0001', 'Adi', 2099)")" member_born
    pipeline_is "so does the type of the landing files' years" \
        "$(pipeline_refusal 'SELECT 2099::landing.year')" '1900 to this year'
}

pipeline_phoenix() {
    local out=$LOGS/phoenix.log by_name="SELECT id, city FROM library.member WHERE name = 'Mélati Kusuma'"
    eval "$(cluster_show_env)"
    # it writes in the encoding of the locale, which may be ASCII
    LC_ALL=C.UTF-8 pipeline_java org.apache.phoenix.util.PhoenixRuntime "$HTABLE_QUORUM" "$PIPELINE/phoenix.sql" >"$out" 2>&1 ||
        die "Phoenix failed ($(grep -m 1 ERROR "$out")); log: $out"
    pipeline_is "Phoenix reads the rows that SQL wrote" "$(sed -n '/^ *COUNT(1)/,/^Time/p' "$out" | sed -n 3p | xargs)" \
        "$(pipeline_sql -At -F ' ' -c "SELECT count(*), sum(born) FROM library.member WHERE id NOT LIKE 'jkt-%'")"
    pipeline_is "Phoenix joins them" "$(grep '^Kartika' "$out" | tr -s ' ' | sed 's/ $//')" \
        "$(pipeline_sql -At -F ' ' -c "SELECT m.name, to_char(at, 'YYYY-MM-DD HH24:MI:SS.MS'), title
            FROM library.loan l JOIN library.member m ON m.id = l.member WHERE member = 'bdo-0002' ORDER BY at")"
    pipeline_is "SQL reads the row that Phoenix wrote" \
        "$(pipeline_value "SELECT id, name, city, born, email FROM library.member WHERE id = 'jkt-0001'")" \
        'jkt-0001|Mélati Kusuma|Jakarta|1991|'
    # The sample is so small that a scan is cheaper.
    pipeline_sql -c "INSERT INTO library.member (id, name) SELECT 'tmp-' || n, 'Guest ' || n FROM generate_series(1000, 2999) AS n" \
        -c 'ANALYZE library.member'
    pipeline_is "SQL finds that member by name" "$(pipeline_value "$by_name")" 'jkt-0001|Jakarta'
    pipeline_is "it uses Phoenix's index" "$(pipeline_value "EXPLAIN $by_name" | grep -o member_by_name | sort -u)" member_by_name
    pipeline_sql -c "DELETE FROM library.member WHERE id LIKE 'tmp-%'"
}

pipeline_thin() {
    queryserver_start
    queryserver_python "$PIPELINE/thin.py" "$(queryserver_url)" jkt-0005 'Noël Śrī' Bogor 1988
    eval "$(cluster_show_env)"
    pipeline_is "SQL reads the row that the thin client wrote" \
        "$(pipeline_value "SELECT id, name, city, born, email FROM library.member WHERE id = 'jkt-0005'")" \
        'jkt-0005|Noël Śrī|Bogor|1988|'
}

pipeline_ask() { curl -sS -H 'Content-Type: application/json' -d "$1" "$(gateway_url)/graphql"; }

pipeline_serve() {
    eval "$(cluster_show_env)"
    gateway_stop
    pipeline_sql -f "$PIPELINE/serve.sql"
    gateway_start
    pipeline_is "a query by HTTP" \
        "$(pipeline_ask '{"query": "{memberById(id: \"jkt-0001\") {name history {nodes {city born}}}}"}')" \
        '{"data":{"memberById":{"name":"Mélati Kusuma","history":{"nodes":[{"city":"Jakarta","born":1991}]}}}}'
    pipeline_is "a mutation by HTTP" \
        "$(pipeline_ask '{"query": "mutation {createMember(input: {member: {id: \"jkt-0003\", name: \"Śrī\", born: 2000}}) {member {id}}}"}')" \
        '{"data":{"createMember":{"member":{"id":"jkt-0003"}}}}'
    pipeline_is "a form of another site is refused" \
        "$(curl -sS -d 'query=mutation {createMember(input: {member: {id: "jkt-0004"}}) {member {id}}}' "$(gateway_url)/graphql")" \
        'Unsupported Media Type'
    pipeline_is "a browser gets no GraphQL editor" \
        "$(curl -sS -H 'Accept: text/html' -o /dev/null -w '%{http_code}' "$(gateway_url)/graphql")" 406
    pipeline_is "a filter has only columns: no OR, NOT or related tables" \
        "$(pipeline_ask '{"query": "{__type(name: \"MemberFilter\") {inputFields {name}}}"}')" \
        '{"data":{"__type":{"inputFields":[{"name":"id"},{"name":"name"},{"name":"city"},{"name":"email"}]}}}'
    pipeline_is "SQL sees what it wrote" \
        "$(pipeline_value "SELECT name, born FROM library.member WHERE id = 'jkt-0003'")" 'Śrī|2000'
    pipeline_is "HBase's own client sees it, with Phoenix's marker" \
        "$(printf 'dump\tmember\n' | pipeline_java HTool run | grep '^jkt-0003' | cut -f 2,3,6)" \
        "$(printf 'cf\t_0\tx\ncf\tborn\t\\x00\\x00\\x07\\xD0\ncf\tname\t\\xC5\\x9Ar\\xC4\\xAB')"
}

pipeline_page() {
    gateway_run node "$PIPELINE/check-page.js" "$(gateway_url)/" "$(pipeline_browser)" "$SANDBOX/page.png"
}

# ---- all members as each reader has them: a line for each, in the order of the keys ----

pipeline_members_sql() {
    pipeline_sql -At -F $'\t' -c 'SELECT id, name, city, born, email FROM library.member ORDER BY id'
}

# It writes other bytes than those of ASCII as \xNN, and no value as ~.
pipeline_thick() { printf '%b\n' "$(pipeline_java HTool phoenix <<<"$1" | grep -vx ok | tr -d '~')"; }

pipeline_members_thick() { pipeline_thick 'SELECT "id", "name", "city", "born", "email" FROM "member" ORDER BY "id"'; }

pipeline_members_indexed() { pipeline_thick 'SELECT ":id", "cf:name" FROM "member_by_name" ORDER BY ":id"'; }

pipeline_members_thin() { queryserver_python "$PIPELINE/thin.py" "$(queryserver_url)"; }

pipeline_members_graphql() {
    pipeline_ask '{"query": "{allMembers(orderBy: PRIMARY_KEY_ASC) {nodes {id name city born email}}}"}' |
        gateway_run node -p 'JSON.parse(fs.readFileSync(0)).data.allMembers.nodes.map((row) => Object.values(row).join("\t")).join("\n")'
}

pipeline_members_page() { gateway_run node "$PIPELINE/read-page.js" "$(gateway_url)/" "$(pipeline_browser)"; }

pipeline_same() {
    local wanted
    eval "$(cluster_show_env)"
    wanted=$(pipeline_members_sql)
    pipeline_is "SQL has the rows that Phoenix, the page, GraphQL and the thin client wrote" \
        "$(grep '^jkt' <<<"$wanted" | cut -f 1,2)" \
        "$(printf '%s\t%s\n' jkt-0001 'Mélati Kusuma' jkt-0002 'Désirée Śrī' jkt-0003 'Śrī' jkt-0005 'Noël Śrī')"
    pipeline_lines_are "Phoenix's thick client has the same rows as SQL" "$(pipeline_members_thick)" "$wanted"
    pipeline_lines_are "Phoenix's thin client has the same rows as SQL" "$(pipeline_members_thin)" "$wanted"
    pipeline_lines_are "Phoenix's index has the same names as SQL" "$(pipeline_members_indexed)" "$(cut -f 1,2 <<<"$wanted")"
    pipeline_lines_are "GraphQL has the same rows as SQL" "$(pipeline_members_graphql)" "$wanted"
    pipeline_lines_are "the page has the same rows as SQL" "$(pipeline_members_page)" "$(cut -f 1-4 <<<"$wanted")"
}
