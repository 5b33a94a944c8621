# venv.sh - finds or fetches the Python that .python-version names, and installs the packages of requirements files.
#
# The cache has one virtual environment for each requirements file and version of Python, which is either complete
# or absent, as for the jars.  The system's Python packages are not visible in it.  Programs outside the sandbox use
# this file through tools/python.

PYTHON_NEED_MB=500              # conda-forge's Python, with the archives of its packages

python_version() { cat "$ROOT/.python-version"; }

python_conda_dir() { echo "$CACHE/python-$(python_version)"; }

# Prints the first interpreter on PATH that can create virtual environments, or else the one in the cache.  It prints
# the real file, since a shim of pyenv depends on the working directory.
python_find() {
    local name candidate
    name=python$(python_version)
    while read -r candidate; do
        if "$candidate" -ISc 'import ensurepip, os, sys; print(os.path.realpath(sys.executable))' 2>/dev/null; then
            return
        fi
    done < <(type -ap "$name")
    [ -f "$(python_conda_dir)/complete" ] && echo "$(python_conda_dir)/bin/$name"
}

# Prints the interpreter, and fetches it first if this machine has none.
python_provide() {
    local version
    if python_find; then return; fi
    version=$(python_version)
    command -v micromamba >/dev/null ||
        die "Python $version is missing: put python$version, with its modules venv and ensurepip, on PATH," \
            "or install micromamba to get it from conda-forge"
    mkdir -p "$LOGS"
    conda_ensure "Python $version" "python=$version" "$(python_conda_dir)" "$PYTHON_NEED_MB"
    python_find
}

venv_dir() { echo "$CACHE/venv-$(cat "$1" "$ROOT/.python-version" | cksum | cut -d' ' -f1)"; }

venv_python() { echo "$(venv_dir "$1")/bin/python"; }

# venv_create DIRECTORY LOG ARGUMENT...: creates a virtual environment, and runs `pip install` with the arguments.
venv_create() {
    local python
    python=$(python_provide) || return
    { "$python" -m venv "$1" && "$1/bin/python" -m pip install --disable-pip-version-check "${@:3}"; } >"$2" 2>&1 9>&-
}

# venv_ensure FILE: creates the virtual environment of this requirements file unless it is cached.
venv_ensure() {
    local new dir log=$LOGS/pip.log
    dir=$(venv_dir "$1")
    if [ -x "$dir/bin/python" ]; then return; fi
    if [ -L "$dir/bin/python" ]; then rm -rf "$dir"; fi         # Its interpreter has been removed.
    python_provide >/dev/null
    say "fetching what ${1#"$ROOT/"} names into $dir"
    mkdir -p "$CACHE" "$LOGS" || die "cannot write in $CACHE or $LOGS"
    new=$(mktemp -d "$dir.XXXXXX")
    if ! venv_create "$new" "$log" -r "$1"; then
        rm -rf "$new"
        die "pip could not fetch it ($(grep -m 1 -i error "$log")); log: $log"
    fi
    chmod 755 "$new"
    mv -T "$new" "$dir" 2>/dev/null || rm -rf "$new"    # A concurrent call has finished first.
}

# venv_copy FILE CACHE: copies the environment of this requirements file to the cache of another user, who has the same
# PATH but may be unable to read this cache.  The copy therefore gets its own interpreter, if that was fetched.
venv_copy() {
    local copy
    copy=$(CACHE=$2 venv_dir "$1")
    venv_ensure "$1"
    if [[ $(python_find) == "$CACHE"/* ]]; then cp -aH "$(python_conda_dir)" "$2"; fi
    "$(CACHE=$2 python_find)" -m venv --without-pip "$copy"
    cp -a "$(venv_dir "$1")/lib" "$copy"
}
