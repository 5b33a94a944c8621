"""isolation.py - PostgreSQL's isolation specs give their expected output on foreign tables, except as listed.

The database has the default set-up: backups, and a server without other options than "quorum".
The specs on upserts, MERGE, row locks and EvalPlanQual run under isolationtester, on exclusive
tables and on shared ones.  Those on SERIALIZABLE run on moved tables, where a transaction may fail
at its COMMIT instead of at a statement.
isolation_specs/differences.txt explains each permutation that differs otherwise.
The test fails on a difference that is not listed, and on a listed one that does not
occur.  It needs a sandbox, PG_ABS_SRCDIR (the directory src/test/isolation of PostgreSQL's source)
and ISOLATIONTESTER.  Names of specs as arguments are run in place of all.  It prints TAP.
"""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

from isolation_specs import moved, outputs, specs
from regress.answers import Session

DATABASE = "tap_isolation"
HBASE_PREFIX = "tap_isolation_"
HBASE_TABLES = 4  # HBase tables that foreign tables use in turn, each with its own key_prefix.

# The options of each kind of declared table.  SERIALIZABLE writes a shared one only with this consent.
KINDS = {"exclusive": "exclusive 'true'", "shared": "mvcc 'off'"}

# isolationtester cancels a step that has waited this many seconds, which no step should.
STEP_SECONDS = 60

# PostgreSQL versions that differences.txt covers.  With others, a permutation is not compared if its entry names a
# version.
LISTED_MAJORS = (15, 18)
NOT_COMPARED = ["not compared"]

HERE = Path(__file__).parent
source = Path(os.environ.get("PG_ABS_SRCDIR", "."))

# The lines that describe each permutation that differs, by spec and permutation.
type Differences = dict[str, dict[str, list[str]]]


def read_list(major: int, kind: str) -> Differences:
    """Returns the entries of differences.txt that apply to this major version of PostgreSQL and kind of table."""
    listed: Differences = {}
    lines: list[str] = []
    after_heading = False
    for line in (HERE / "isolation_specs" / "differences.txt").read_text(encoding="utf-8").splitlines():
        if not line or line.startswith("#"):
            continue
        if line.startswith(" "):
            lines.append(line.strip())
            after_heading = False
            continue
        heading = re.fullmatch(r"([\w-]+): ([\w ]+?|\*)(?: \[(\d+)\])?(?: \[(exclusive|shared)\])?", line)
        if heading is None:
            raise SystemExit(f"differences.txt has a malformed line: {line}")
        spec, permutation, only_in, only_on = heading.groups()
        if not after_heading:
            lines = []
        after_heading = True
        if only_on not in (None, kind):
            continue
        if only_in is None or int(only_in) == major:
            listed.setdefault(spec, {})[permutation] = lines
        elif major not in LISTED_MAJORS:
            listed.setdefault(spec, {})[permutation] = NOT_COMPARED
    return listed


def make_database(admin: Session) -> Session:
    """Creates a database in which every new table becomes a foreign one, and returns a session in it."""
    admin.ask(f"DROP DATABASE IF EXISTS {DATABASE} WITH (FORCE)")
    admin.ask(f"CREATE DATABASE {DATABASE} TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
    settings = {
        "lc_messages": "C", "datestyle": "Postgres, MDY",
        "timezone": "America/Los_Angeles", "reg.hbase": HBASE_PREFIX, "reg.pool": str(HBASE_TABLES),
        "reg.run": f"{time.time():.3f}",
        "enable_async_append": "off",  # Rows of several tables are then locked in a fixed order.
        "lock_timeout": f"{STEP_SECONDS}s",  # A teardown that is blocked fails, too.
    }
    for name, value in settings.items():
        admin.ask(f"ALTER DATABASE {DATABASE} SET {name} = '{value}'")
    session = Session(DATABASE)
    session.ask(
        f"""CREATE SCHEMA htable; CREATE EXTENSION htable_fdw SCHEMA htable;
            CREATE SERVER reg_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '{os.environ["HTABLE_QUORUM"]}');
            CREATE USER MAPPING FOR PUBLIC SERVER reg_hbase"""
    )
    session.ask("CALL htable.htable_backup(ttl => '14 days')")
    sides = (HERE / "regress" / "sides.sql").read_text(encoding="utf-8").replace("{side}", "f")
    assert "key_prefix %L)'" in sides
    session.ask(sides.replace("key_prefix %L)'", "key_prefix %L, ' || current_setting('reg.options') || ')'"))
    drop_hbase_tables(session)
    for number in range(HBASE_TABLES):
        session.ask(f"""SELECT htable.htable_create_table('reg_hbase', '{HBASE_PREFIX}{number}', '"f"')""")
    return session


def drop_hbase_tables(session: Session) -> None:
    """Drops the test's HBase tables, including those that an interrupted run has left."""
    session.ask(
        f"""SELECT htable.htable_drop_table('reg_hbase', table_name, disable => true)
            FROM htable.htable_list_tables('reg_hbase', 'default') WHERE starts_with(table_name, '{HBASE_PREFIX}')"""
    )


def end_backups(session: Session) -> None:
    """Ends the backups, and drops their snapshots."""
    session.ask(
        """SELECT htable.htable_drop_snapshot('reg_hbase', name)
           FROM (SELECT DISTINCT unnest(snapshots) FROM htable.htable_backups) AS s (name);
           SELECT htable.htable_backup_end()"""
    )


def run_spec(session: Session, name: str, spec: str) -> str:
    """Runs a spec on foreign tables, and returns the output of isolationtester."""
    session.ask("DROP SCHEMA public CASCADE; CREATE SCHEMA public; DELETE FROM reg.keys")
    for table, columns in specs.KEYS.get(name, {}).items():
        session.ask(f"INSERT INTO reg.keys VALUES ('{table}', '{{{columns}}}')")
    adapted = moved.prepare(session, HBASE_PREFIX, name, spec) if name in moved.NAMES else specs.adapted(name, spec)
    return subprocess.run(
        [os.environ["ISOLATIONTESTER"], f"dbname={DATABASE}"],
        input=adapted, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
        env={**os.environ, "PGISOLATIONTIMEOUT": str(STEP_SECONDS), "PG_TEST_TIMEOUT_DEFAULT": str(STEP_SECONDS // 2),
             "PGAPPNAME": f"isolation/{name}"},
    ).stdout


def check_spec(session: Session, name: str, listed: dict[str, list[str]]) -> tuple[str, list[str]]:
    """Runs a spec and compares its output.  Returns a summary, and lines that describe what is wrong."""
    spec = (source / "specs" / f"{name}.spec").read_text(encoding="utf-8")
    sql = outputs.step_texts(spec)
    output = run_spec(session, name, spec)
    actual = outputs.read(output, sql)
    expected = outputs.read((source / "expected" / f"{name}.out").read_text(encoding="utf-8"), sql)
    if "stays local" in output or list(actual) != list(expected):
        return "it did not run on foreign tables", output.splitlines()[-10:]
    late = [steps for steps in expected
            if name in moved.NAMES and moved.fails_later(expected[steps], actual[steps], sql)]
    found = {steps: lines for steps in expected
             if steps not in late and (lines := outputs.differences(expected[steps], actual[steps]))}
    if "*" in listed:
        listed = dict.fromkeys(expected, listed.pop("*")) | listed
    wrong = []
    for steps in {**found, **listed}:
        if listed.get(steps) == NOT_COMPARED:
            continue
        if steps not in found:
            wrong.append(f"listed, but does not occur: {name}: {steps}")
        elif found[steps] != listed.get(steps):
            wrong += ["listed otherwise:" if steps in listed else "not listed:", f"{name}: {steps}"]
            wrong += [f"    {line}" for line in found[steps]]
    summary = f"{len(expected) - len(found) - len(late)} of {len(expected)} permutations are as expected"
    return summary + (f", {len(late)} fail at COMMIT instead" if late else ""), wrong


def main() -> int:
    """Runs the specs, and returns how many failed."""
    admin = Session("postgres")
    listed = {kind: read_list(admin.connection.server_version // 10000, kind) for kind in KINDS}
    present = {path.stem for pattern in specs.PATTERNS + moved.NAMES
               for path in (source / "specs").glob(f"{pattern}.spec")}
    names = sys.argv[1:] or sorted((present - specs.LEFT_OUT.keys()).union(*listed.values()))
    if not names:
        raise SystemExit(f"{source} has no isolation specs")
    session = make_database(admin)
    failed = 0
    runs = [(kind, name) for kind in KINDS for name in names if kind == "exclusive" or name not in moved.NAMES]
    for number, (kind, name) in enumerate(runs, 1):
        admin.ask(f"ALTER DATABASE {DATABASE} SET reg.options = $${KINDS[kind]}$$")
        summary, wrong = check_spec(session, name, listed[kind].get(name, {}))
        failed += bool(wrong)
        print(f"{'not ok' if wrong else 'ok'} {number} - {name}, {kind}: {summary}", *wrong, sep="\n# ", flush=True)
    end_backups(session)
    drop_hbase_tables(session)
    session.close()
    admin.ask(f"DROP DATABASE {DATABASE} WITH (FORCE)")
    print(f"1..{len(runs)}")
    return failed


if __name__ == "__main__":
    sys.exit(main() > 0)
