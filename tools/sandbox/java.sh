# java.sh - compiles and runs tools/java: HTool, the helper beside the tests.

JAVA_CLASSES=$SANDBOX/classes
JAVA_OPENS='--add-opens java.base/java.lang=ALL-UNNAMED --add-opens java.base/java.nio=ALL-UNNAMED'
JAVA_OPENS+=' --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow'

# java_classpath [CONFDIR]
java_classpath() {
    local conf=${1:-$HBASE_CONF_DIR}
    if secure; then conf=$(secure_client_conf "$conf"); fi
    echo "$JAVA_CLASSES:$conf:$(jars_of_client)/*"
}

# Compiled aside and renamed, and only when a source or the jars changed.
java_build() {
    local stamp new=$JAVA_CLASSES.new
    stamp="$(basename "$(jars_of_client)") $(LC_ALL=C; cat "$ROOT"/tools/java/*.* | cksum)"
    if [ "$(cat "$JAVA_CLASSES/stamp" 2>/dev/null)" = "$stamp" ]; then return; fi
    rm -rf "$new"
    if [ "$(cat "${HTABLE_CLASSES:-$JAVA_CLASSES}/stamp" 2>/dev/null)" = "$stamp" ]; then
        cp -r "$HTABLE_CLASSES" "$new"      # of the sandbox whose tests began this one
    else
        mkdir -p "$new"
        # shellcheck disable=SC2086
        javac ${JVM_LIGHT//-XX/-J-XX} -proc:none -nowarn -Xlint:-options --release 25 \
            -d "$new" -cp "$(jars_of_client)/*" \
            "$ROOT"/tools/java/*.java >"$LOGS/javac.log" 2>&1 9>&- ||
            die "javac failed ($(grep -m 1 error "$LOGS/javac.log")); log: $LOGS/javac.log"
        mkdir "$new/last"
        mv "$new/io" "$new/last/"           # see SemanticAttributes.java
        cp "$ROOT"/tools/java/*.properties "$new/"
        # shellcheck disable=SC2086
        java $JVM_LIGHT -cp "$new:$(jars_of_client)/*" Defaults "$new" >>"$LOGS/javac.log" 2>&1 9>&- ||
            die "the default settings cannot be written; log: $LOGS/javac.log"
        echo "$stamp" >"$new/stamp"
    fi
    rm -rf "$JAVA_CLASSES"
    mv "$new" "$JAVA_CLASSES"
}

# The words that begin a command of HTool, a line each.
htool_words() {
    # shellcheck disable=SC2046,SC2086
    printf '%s\n' java -Xmx512m ${HTABLE_JVM-$JVM_LIGHT} $JAVA_OPENS $(secure_java) -cp "$(java_classpath)" HTool
}

# htool ARGS…
htool() {
    local words
    mapfile -t words < <(htool_words)
    "${words[@]}" "$@"
}

# One JVM for all scripts of a test run (tools/java/Server.java); it ends with this shell.
htool_serve() {
    local port=$LOGS/htool.port words
    : >"$port"
    mapfile -t words < <(htool_words)
    "${words[@]}" serve >"$port" 2>"$LOGS/htool.log" </dev/null &
    HTOOL_SERVES=$!
    until [ -s "$port" ]; do
        kill -0 "$HTOOL_SERVES" 2>/dev/null || { say "HTool does not serve; log: $LOGS/htool.log"; return; }
        sleep 0.1
    done
    HTABLE_HTOOL_PORT=$(cat "$port")
    export HTABLE_HTOOL_PORT
}

htool_serve_end() {
    [ -n "${HTOOL_SERVES:-}" ] || return 0
    kill "$HTOOL_SERVES" 2>/dev/null || true
    unset HTOOL_SERVES HTABLE_HTOOL_PORT
}

# NAME=value lines for `sandbox env`.
java_env() {
    echo "HBASE_CLASSPATH=$(java_classpath)"
    echo "HTABLE_CLASSES=$JAVA_CLASSES"
    echo "HTABLE_DEFAULT_JARS=$(state_get default_jars)"
    echo "JAVA_OPTS=${HTABLE_JVM-$JVM_LIGHT} $JAVA_OPENS $(secure_java)"
}
