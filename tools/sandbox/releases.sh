# releases.sh - the earlier releases, and their builds from the git history
# for t/full/stored_data.pl, t/full/upgrade_page.pl, t/full/costs.pl and the benchmarks.
#
# The cache has one directory for each commit and PostgreSQL, which is complete or absent.
# Its lib/ and share/extension/ hold what `make install` installs.

# Each version with its commit, oldest first: previous.sh runs the manual of the last.
RELEASES='1.0:c6618e3c937f49e1f32925ff02fd4ff51c65e699
    1.1:cdb66755f57ba1a6681ec169402089a54d49cc1a
    1.2:e9a22fe0216b25858579cf56d12c553c8bd65d2d
    1.3:06ada1ce3f191200695c2236f123d3946cf58398
    1.4:8431b67f0cf8ccc7f4a2edd2f8348e68cc9f7452
    1.5:1545132dca22fce0eb3242bb93f39de7d7bcd86f
    1.6:34d62b8edfb46f42e43ea158c34149f6c3b2390e
    1.7:076a06bcc09f03318d82dba47f3801bef8164290
    1.8:dc4892e6e2a7fa1f48167134fc5c10f77eb6e9fa
    1.9:832e0abf3c265c84a9d15b6777aa4034015115e8
    1.10:64eac5d077f1111dffba6367b376039cd90e9da7
    1.11:ae62044e01879f1a4f6cbf623ff0dbf983f501e3
    2.0:326d6ce94dabde890bcdb2cd09112b80d8537ad8'

release_last() {
    local last=${RELEASES##*[[:space:]]}
    echo "${last%:*}"
}

# release_commit VERSION: prints the commit of that release.
release_commit() {
    local release
    for release in $RELEASES; do
        if [ "${release%:*}" = "$1" ]; then echo "${release#*:}"; return; fi
    done
    die "there is no release $1: see tools/sandbox/releases.sh"
}

# release_need COMMIT: fails unless the clone has the commit.
release_need() {
    git -C "$ROOT" cat-file -e "$1" 2>/dev/null ||
        die "commit $1 is missing: this test needs a clone with the whole history"
}

release_dir() {
    echo "$CACHE/release-${1:0:8}${OPTIMIZATION:-}-$("$PG_CONFIG" --version --configure | cksum | cut -d' ' -f1)"
}

# release_ensure COMMIT: builds the extension at that commit unless the build is cached.  Only the benchmark sets
# OPTIMIZATION, which prolongs the build.  Releases before 2.0 do not compile as C23 for PostgreSQL 15.
release_ensure() {
    local dir new standard='' log=$LOGS/release.log
    dir=$(release_dir "$1")
    if [ -d "$dir" ]; then return; fi
    release_need "$1"
    if [[ $(git -C "$ROOT" show "$1:htable_fdw.control") == *"version = '1."* ]]; then standard=-std=gnu17; fi
    say "building commit ${1:0:8} into $dir"
    mkdir -p "$CACHE" || die "cannot write in $CACHE"
    new=$(mktemp -d "$dir.XXXXXX")
    if ! { git -C "$ROOT" archive --prefix=source/ "$1" | tar -x -C "$new" &&
        make -C "$new/source" -j"$(nproc)" install "PG_CONFIG=$PG_CONFIG" \
            "COPT=${OPTIMIZATION:--O0} -g0 $standard" "DESTDIR=$new/root" &&
        mv "$new/root$("$PG_CONFIG" --pkglibdir)" "$new/lib" &&
        mv "$new/root$("$PG_CONFIG" --sharedir)" "$new/share"; } >"$log" 2>&1 9>&-; then
        rm -rf "$new"
        die "the build failed; log: $log"
    fi
    rm -rf "$new/source" "$new/root"
    mv -T "$new" "$dir" 2>/dev/null || rm -rf "$new"    # A concurrent call has finished first.
}

# suite_with_releases NAME RELEASE...: runs that test, and passes it the build of each VERSION:COMMIT in a variable
# such as HTABLE_RELEASE_1_3.
suite_with_releases() (
    name=$1
    shift
    begin=$SECONDS
    for release in "$@"; do
        version=${release%:*}
        if ! (release_ensure "${release#*:}"); then
            test_left "$name" 0 1 $((SECONDS - begin))
            return
        fi
        export "HTABLE_RELEASE_${version/./_}=$(release_dir "${release#*:}")"
    done
    tests_queue 1 "$name"
)

# shellcheck disable=SC2086
suite_stored_data() { suite_with_releases full/stored_data $RELEASES; }

# The page and its test name the release from which they upgrade.
suite_upgrade_page() { suite_with_releases full/upgrade_page "2.0:$(release_commit 2.0)"; }

# Runs full/costs, and passes it the builds of HTABLE_PREVIOUS_RELEASE and, if that is set, of HTABLE_NEW_RELEASE.
suite_costs() (
    begin=$SECONDS
    export HTABLE_PREVIOUS_RELEASE=${HTABLE_PREVIOUS_RELEASE:-$(release_last)}
    for version in "$HTABLE_PREVIOUS_RELEASE" ${HTABLE_NEW_RELEASE:+"$HTABLE_NEW_RELEASE"}; do
        if ! commit=$(release_commit "$version") || ! (release_ensure "$commit"); then
            test_left full/costs 0 1 $((SECONDS - begin))
            return
        fi
        export "HTABLE_RELEASE_${version/./_}=$(release_dir "$commit")"
    done
    if [ -z "${HTABLE_HTOOL_PORT:-}" ]; then
        trap htool_serve_end EXIT
        htool_serve
    fi
    tests_queue 1 full/costs
)
