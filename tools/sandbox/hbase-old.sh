# hbase-old.sh - what an HBase before 2.5 needs: Java 8, and classes compiled for it.
#
# Only the server runs on Java 8 and on the release's own jars.  HTool keeps the default
# Java and the client of the default release.

OLD_CLASSES=$SANDBOX/server-classes
OLD_JAVA_PACKAGE=openjdk-8-jre-headless
OLD_JAVA_CACHED=$CACHE/java8
OLD_JAVA_NEED_MB=800            # disk space for the download plus the unpacked JDK

# Succeeds if this sandbox was set up with a release before 2.5.
old_sandbox() { hbase_is_old "$(state_get hbase_version)"; }

# Keeps the sandbox on its HBase before 2.5 unless HTABLE_HBASE_VERSION is set, since a newer one would convert the
# data.
old_keep_version() {
    if [ -z "${HTABLE_HBASE_VERSION:-}" ] && old_sandbox; then
        versions_hbase "$(state_get hbase_version)"
    fi
}

old_is_java8() { [[ $("$1/bin/java" -version 2>&1) == *'version "1.8.'* ]]; }

# Prints the home of a Java 8 that is installed or cached, or fails.
old_java_find() {
    local home
    for home in /usr/lib/jvm/*; do
        if old_is_java8 "$home"; then echo "$home"; return; fi
    done
    [ -f "$OLD_JAVA_CACHED/complete" ] && echo "$OLD_JAVA_CACHED"
}

old_java_packaged() {
    [[ $(apt-cache policy "$OLD_JAVA_PACKAGE" 2>/dev/null) =~ Candidate:\ *[0-9] ]]
}

old_java_install() {
    if old_java_packaged; then
        say "installing: $OLD_JAVA_PACKAGE"
        apt_run install -y --no-install-recommends "$OLD_JAVA_PACKAGE"
    elif command -v micromamba >/dev/null; then
        conda_ensure 'Java 8' openjdk=8 "$OLD_JAVA_CACHED" "$OLD_JAVA_NEED_MB"
    else
        die "HBase $(hbase_version) needs Java 8, which apt does not offer here:" \
            "set HTABLE_JAVA8_HOME to the home of one, or install micromamba to get it from conda-forge"
    fi
}

old_java_ensure() {
    local home=${HTABLE_JAVA8_HOME:-$(state_get java8)}
    if [ -n "${HTABLE_JAVA8_HOME:-}" ]; then
        old_is_java8 "$home" || die "HTABLE_JAVA8_HOME is not the home of a Java 8: $home"
    elif [ -z "$home" ] || ! old_is_java8 "$home"; then
        old_java_find >/dev/null || old_java_install
        home=$(old_java_find) || die "there is no Java 8 after its installation: set HTABLE_JAVA8_HOME"
    fi
    state_set java8 "$home"
}

# Compiles the classes that the server loads, and writes the default settings of its release.
old_classes_build() {
    local jars stamp log=$LOGS/javac-server.log
    local sources=("$ROOT"/tools/java/old/OneJvm.java "$ROOT"/tools/java/LocalFiles.java)
    jars=$(state_get jars)
    stamp="$jars $(cat "${sources[@]}" "$ROOT/tools/java/Defaults.java" | cksum)"
    if [ "$(cat "$OLD_CLASSES/stamp" 2>/dev/null)" = "$stamp" ]; then return; fi
    rm -rf "$OLD_CLASSES"
    mkdir -p "$OLD_CLASSES"
    javac -nowarn -Xlint:-options -proc:none --release 8 -d "$OLD_CLASSES" -cp "$jars/*" \
        "${sources[@]}" >"$log" 2>&1 9>&- ||
        die "javac failed ($(grep -m 1 error "$log")); log: $log"
    # The jars come first, since HTool's classes include the default settings of another release.
    java -cp "$jars/*:$JAVA_CLASSES" Defaults "$OLD_CLASSES" >>"$log" 2>&1 9>&- ||
        die "the default settings cannot be written; log: $log"
    echo "$stamp" >"$OLD_CLASSES/stamp"
}

# Prepares everything that hbase_start_begin needs for an old release.
old_ensure() {
    old_sandbox || return 0
    old_java_ensure
    old_classes_build
}

# Prints the properties of hbase-site.xml that differ for this release.
old_properties() {
    # There is one region server, so the master need not wait for more to report.
    secure_property hbase.master.wait.on.regionservers.maxtostart 1
    # WALFactory.Providers has the name "filesystem" since 1.4.
    case $(state_get hbase_version) in
        1.[0-3].*) secure_property hbase.wal.provider defaultProvider ;;
    esac
}
