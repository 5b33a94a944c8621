# venv.sh - installs the Python packages of a requirements file that Debian lacks, or has in too old a version.
#
# The cache has one virtual environment for each requirements file and version of Python, which is either complete
# or absent, as for the jars.  The system's Python packages remain visible in it.

venv_dir() { echo "$CACHE/venv-$({ cat "$1"; /usr/bin/python3 --version; } | cksum | cut -d' ' -f1)"; }

venv_packages_missing() { /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || echo python3-venv; }

# venv_ensure FILE: creates the virtual environment of this requirements file unless it is cached.
venv_ensure() {
    local new dir log=$LOGS/pip.log
    dir=$(venv_dir "$1")
    if [ -d "$dir" ]; then return; fi
    say "fetching what ${1#"$ROOT/"} names into $dir"
    mkdir -p "$CACHE" || die "cannot write in $CACHE"
    new=$(mktemp -d "$dir.XXXXXX")
    if ! { /usr/bin/python3 -m venv --system-site-packages "$new" &&
        "$new/bin/python" -m pip install --disable-pip-version-check -r "$1"; } >"$log" 2>&1 9>&-; then
        rm -rf "$new"
        die "pip could not fetch it ($(grep -m 1 -i error "$log")); log: $log"
    fi
    chmod 755 "$new"
    mv -T "$new" "$dir" 2>/dev/null || rm -rf "$new"    # A concurrent call has finished first.
}

venv_python() { echo "$(venv_dir "$1")/bin/python"; }
