# matrix.sh - `sandbox matrix`: every test with each pair of versions that must pass.
#
# The pairs run one after the other, each in its own sandbox, which is stopped and
# kept: the next run finds its packages, jars and databases there.

# PG:HBASE, where PG is a major version or "assert".  .github/workflows/test.yml has the same runs.
MATRIX_PAIRS='15:2.6.4 16:2.6.4 17:2.6.4 18:2.6.4 19:2.6.4 assert:2.6.4
    15:2.5.13 15:3.0.0-alpha-4 15:2.4.9 15:2.2.7 15:2.0.2'

matrix_main() {
    local pair passed=0 failed=0 begin sum log full
    case ${1:-} in
        ''|--full) ;;
        *) die "usage: ./sandbox matrix [--full]" ;;
    esac
    log=$(mktemp)
    for pair in $MATRIX_PAIRS; do
        begin=$SECONDS
        if matrix_lacks "${pair%:*}"; then
            echo "PostgreSQL ${pair%:*}, HBase ${pair#*:}: NOT TESTED: install micromamba, or add apt.postgresql.org"
            continue
        fi
        # The full tests need the cluster, which old releases do not have, and do not run with assertions.
        if hbase_is_old "${pair#*:}" || [ "${pair%:*}" = assert ]; then full=(); else full=("$@"); fi
        matrix_sandbox "$pair" "$ROOT/.ci/run" "${full[@]}" | tee "$log" >&2 || true
        matrix_sandbox "$pair" "$ROOT/sandbox" down >&2 || true
        sum=$(sed -n '$s/^\([0-9]* passed, [0-9]* failed\)$/\1/p' "$log")
        sum=${sum:-0 passed, 1 failed}
        echo "PostgreSQL ${pair%:*}, HBase ${pair#*:}: $sum ($((SECONDS - begin))s)"
        passed=$((passed + ${sum%% *}))
        failed=$((failed + $(echo "$sum" | cut -d' ' -f3)))
    done
    rm -f "$log"
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ] && [ "$passed" -gt 0 ]
}

# matrix_lacks PG: no suite of Debian has the source of 16, so the sandbox cannot build it.
matrix_lacks() {
    [ "$1" = 16 ] && pgsource_needed "$1" && ! pgsource_is_conda "$1" &&
        [ "$(pg_config_major "${PG_CONFIG:-}")" != "$1" ]
}

# matrix_sandbox PG:HBASE COMMAND...
matrix_sandbox() {
    local pair=$1 postgresql=--pg=${1%:*}
    shift
    if [ "${pair%:*}" = assert ]; then postgresql=--assert; fi
    "$@" "$postgresql" --hbase "${pair#*:}" 2>&1
}
