#!/usr/bin/env bash
# fixtures.sh [TEST...] - loads sql/fixtures/*.cells into the sandbox's HBase, in one
# JVM: all, or those that have the name of one of these SQL tests, or make a table which
# one of them names.  A fixture creates its own tables, so loading again begins anew.
set -euo pipefail

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
shopt -s nullglob
names=" $* "
tests=("${@/#/$ROOT/sql/}")
files=()
for file in "$ROOT"/sql/fixtures/*.cells; do
    name=$(basename "$file" .cells)
    # what release 1.0 wrote is format_1_0.cells, of the test "format"
    if [ $# = 0 ] || [[ $names == *" ${name%%_[0-9]*} "* ]] || sed -n 's/^create\t\([^\t]*\).*/\1/p' "$file" |
        grep -Ff - "${tests[@]/%/.sql}" >/dev/null; then
        files+=("$file")
    fi
done
[ ${#files[@]} -gt 0 ] || exit 0

eval "$("$ROOT/sandbox" env)"
# shellcheck disable=SC2086
exec java -Xmx512m $JAVA_OPTS -cp "$HBASE_CLASSPATH" HTool run "${files[@]}"
