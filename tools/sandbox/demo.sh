# demo.sh - from nothing to SQL over HBase: set up, load sample data, take the tour.

demo_main() {
    local passed=0 failed=0 begin
    # A step: one line with its time.  The first that fails is the last.
    for step in demo_up demo_load demo_tour; do
        begin=$SECONDS
        # A subshell with -e of its own: a condition would switch -e off in it.
        set +e
        (set -e; "$step")
        local code=$?
        set -e
        if [ "$code" = 0 ]; then
            passed=$((passed + 1))
            echo "ok $(demo_name "$step") ($((SECONDS - begin))s)"
        else
            failed=1
            echo "not ok $(demo_name "$step") ($((SECONDS - begin))s)"
            break
        fi
    done
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ]
}

demo_name() {
    case $1 in
        demo_up)   echo "set up, build and start" ;;
        demo_load) echo "load examples/data into the HBase table people" ;;
        demo_tour) echo "examples/tour.sql" ;;
    esac
}

demo_up() {
    with_lock postgres_mirrors postgres
    bring_up rebuild
}

# PostgreSQL's user may be unable to read the tree, so the files land in a directory of its own.
demo_load() {
    local landing
    landing=$(pg_home)/landing
    mkdir -p "$landing"
    cp "$ROOT"/examples/data/* "$landing"
    chmod -R a+rX "$landing"
    eval "$(show_env)"
    psql -X -v quorum="$HTABLE_QUORUM" -v storage="file://$landing" -f "$ROOT/examples/load-people.sql"
}

demo_tour() {
    [ -f "$ROOT/examples/tour.sql" ] || die "examples/tour.sql does not exist"
    eval "$(show_env)"
    (cd "$ROOT" && psql -X -v ON_ERROR_STOP=1 -v quorum="$HTABLE_QUORUM" -f examples/tour.sql)
    # `./sandbox psql` finds what it has made
    psql -Xq -v ON_ERROR_STOP=1 -v db="$PGDATABASE" <<<'ALTER DATABASE :"db" SET search_path = tour, public;'
    echo "go on with: ./sandbox psql -c 'SELECT * FROM person LIMIT 3'"
}
