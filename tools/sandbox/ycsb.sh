# ycsb.sh - YCSB for `sandbox bench --ycsb`: its core and PostgreSQL's JDBC driver from Maven
# Central, once, and our bindings (tools/ycsb).

YCSB_SOURCES=$ROOT/tools/ycsb
YCSB_CLASSES=$SANDBOX/ycsb-classes

ycsb_jars() { echo "$CACHE/ycsb-$(cksum <"$YCSB_SOURCES/pom.xml" | cut -d' ' -f1)"; }

ycsb_fetch() {
    local new log=$LOGS/maven-ycsb.log
    mkdir -p "$CACHE" || die "cannot write in $CACHE"
    say "fetching YCSB"
    new=$(mktemp -d "$CACHE/ycsb.XXXXXX")
    if ! mvn -B -f "$YCSB_SOURCES/pom.xml" dependency:copy-dependencies -DincludeScope=runtime \
        "-DoutputDirectory=$new" >"$log" 2>&1 9>&-; then
        rm -rf "$new"
        die "Maven could not fetch it ($(jars_reason "$log")); log: $log"
    fi
    mv -T "$new" "$(ycsb_jars)"
}

ycsb_build() {
    if [ ! -d "$(ycsb_jars)" ]; then ycsb_fetch; fi
    # HBase's jars come first, since they have newer versions of the libraries that both include.
    YCSB_CLASSPATH="$YCSB_CLASSES:$HBASE_CLASSPATH:$(ycsb_jars)/*"
    rm -rf "$YCSB_CLASSES"
    mkdir -p "$YCSB_CLASSES"
    javac -nowarn -Xlint:-options -proc:none --release 25 -cp "$YCSB_CLASSPATH" -d "$YCSB_CLASSES" \
        "$YCSB_SOURCES"/*.java >"$LOGS/javac-ycsb.log" 2>&1 ||
        die "javac failed ($(grep -m 1 error "$LOGS/javac-ycsb.log")); log: $LOGS/javac-ycsb.log"
    export YCSB_CLASSPATH
}
