"""moved.py - runs PostgreSQL's specs of serializable snapshot isolation on tables that htable_move has moved.

A spec's setup runs once.  Its tables are then moved, and get their first rows back before each permutation.
"""

import re

from regress.answers import Session

from .outputs import Permutation, differences

# The other specs on SERIALIZABLE test GIN and GiST indexes, or PREPARE TRANSACTION, which moved tables refuse.
NAMES = """classroom-scheduling index-only-scan multiple-row-versions partial-index predicate-hash
predicate-lock-hot-tuple project-manager read-only-anomaly read-only-anomaly-2 read-only-anomaly-3 read-write-unique
read-write-unique-2 read-write-unique-3 read-write-unique-4 receipt-report referential-integrity ri-trigger
serializable-parallel serializable-parallel-2 serializable-parallel-3 simple-write-skew temporal-range-integrity
total-cash two-ids update-conflict-out""".split()

# Replacements in a setup: fewer rows; an index that a moved table can have, and enough rows for the planner to use it.
ADAPTATIONS = {
    "generate_series(1, 1000000)": "generate_series(500, 1000000, 500) UNION SELECT 1",
    "generate_series(1,10000)": "generate_series(1, 2000)",
    "generate_series(0, 10000)": "generate_series(0, 2000)",
    "using hash(p);": "(p); INSERT INTO hash_tbl SELECT g, g FROM generate_series(101, 2000) g;",
}

CONFLICT = "could not serialize access due to read/write dependencies"


def _move(session: Session, hbase_prefix: str, table: str) -> None:
    """Moves a table.  If that adds a key column, a view of the table's name hides it."""
    session.ask(f"CREATE TABLE first_rows.{table} AS TABLE {table}; ANALYZE {table}")
    session.ask(f"SELECT htable.htable_move('{table}', 'reg_hbase', '{hbase_prefix}{table}')")
    if session.ask(f"SELECT FROM pg_attribute WHERE attrelid = '{table}'::regclass AND attname = 'rowid'"):
        columns = session.ask(f"""SELECT attname FROM pg_attribute
            WHERE attrelid = 'first_rows.{table}'::regclass AND attnum > 0 ORDER BY attnum""")
        session.ask(f"""ALTER FOREIGN TABLE {table} RENAME TO {table}_moved;
            CREATE VIEW {table} AS SELECT {", ".join(str(row[0]) for row in columns)} FROM {table}_moved""")


def prepare(session: Session, hbase_prefix: str, name: str, spec: str) -> str:
    """Runs the setup of a spec, and moves its tables.  Returns the spec with a setup that only resets their rows."""
    head, sessions = re.split(r"(?m)^(?=session\b)", re.sub(r"(?m)^#.*", "", spec), maxsplit=1)
    for old, new in ADAPTATIONS.items():
        head = head.replace(old, new)
    session.ask("ALTER EVENT TRIGGER reg_on_create DISABLE; DROP SCHEMA IF EXISTS first_rows CASCADE;"
                "CREATE SCHEMA first_rows")
    for sql in re.findall(r"(?s)\bsetup\s*\{(.*?)\}", head):
        session.ask(sql)
    tables = [str(row[0]) for row in session.ask("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")]
    for table in tables:
        _move(session, f"{hbase_prefix}{name}_", table)
    session.ask("ALTER EVENT TRIGGER reg_on_create ENABLE")
    resets = "".join(f"DELETE FROM {table}; INSERT INTO {table} TABLE first_rows.{table}; " for table in tables)
    return f"setup {{ SET LOCAL session_replication_role = replica; {resets}}}\n{sessions}"


def fails_later(expected: Permutation, actual: Permutation, sql: dict[str, str]) -> bool:
    """Returns whether the permutations agree up to a conflict, for which as many transactions fail, but at COMMIT."""
    local, foreign = ([name for name, step in each.steps.items() if CONFLICT in step.output]
                      for each in (expected, actual))
    if local == foreign or len(local) != len(foreign):
        return False
    names = list(expected.steps)
    before = Permutation({name: expected.steps[name] for name in names[:names.index(local[0])]}, expected.notices)
    errors = [name for name, step in actual.steps.items() if "ERROR" in step.output]
    return (errors == foreign and all(sql[name.rstrip("'")].upper().startswith("COMMIT") for name in foreign)
            and not differences(before, actual))
