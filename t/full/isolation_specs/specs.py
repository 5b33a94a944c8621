"""specs.py - which of PostgreSQL's isolation specs are run, and how they are adapted to foreign tables.

Only the setup and teardown of a spec are changed, never its steps.  The event trigger of
regress/sides.sql turns each new table into a foreign one, with its primary key as the row key.
"""

import re

from regress.sides import FOREIGN_KEY

PATTERNS = """aborted-keyrevoke delete-abort-savept* eval-plan-qual* insert-conflict-* lock-committed-* lock-update-*
merge-* multixact-no-* nowait* skip-locked* tuplelock-* update-locked-tuple""".split()

# Specs that match PATTERNS but test features that foreign tables lack, each with the reason.
LEFT_OUT = {
    "insert-conflict-do-update-2": "its unique index is on an expression",
    "insert-conflict-specconflict": "it stops inside the expression of a unique index",
}

# The row keys of tables without a primary key.  Other such tables get a hidden one.
KEYS = {
    "eval-plan-qual": {
        **dict.fromkeys(("p", "c1", "c2", "c3"), "a,b,c"),
        **dict.fromkeys(("table_a", "table_b", "jointest"), "id"),
        **dict.fromkeys(("parttbl", "another_parttbl"), "a"),
    },
    "merge-update": dict.fromkeys(("pa_target", "part1", "part2", "part3"), "key"),
}

# MERGE takes no foreign table, so these tables get one as their only partition.
MERGE_TARGETS = ("target", "target_tg", "tgt")

# One command drops the tables, whatever kind they have become.
TEARDOWN = "teardown { SET client_min_messages = warning; DROP SCHEMA public CASCADE; CREATE SCHEMA public; }\n"


def adapted(name: str, spec: str) -> str:
    """Returns the spec with a setup and teardown that foreign tables can run."""
    first_session = re.search(r"(?m)^session\b", spec)
    assert first_session is not None
    head = re.sub(r"(?m)^#.*", "", spec[:first_session.start()])
    head = re.sub(r"(?s)\bteardown\s*\{.*?\}", "", head)
    head = re.sub(r"(?is)\bcreate index on [^;]*;", "", head)
    head = re.sub(rf"(?is),\s*{FOREIGN_KEY}(?=\s*[,)])|{FOREIGN_KEY}", "", head)
    # Existing rows of a foreign table show the default of a new column only if it is NOT NULL.
    head = re.sub(r"(?i)(add column \w+ int) default", r"\1 NOT NULL DEFAULT", head)
    sessions = spec[first_session.start():]
    if name == "merge-update":
        # One permutation expects an error to end the transaction of the first session.
        sessions = re.sub(r'(?m)^(?=session "?s2)', "teardown { ROLLBACK; }\n", sessions)
    if name.startswith("merge-"):
        head = re.sub(
            rf"(?i)(create table ({'|'.join(MERGE_TARGETS)}) \((\w+) [^;]*\));",
            r"\1 PARTITION BY LIST (\3); CREATE TABLE \2_rows PARTITION OF \2 DEFAULT;",
            head,
        )
    return head + TEARDOWN + sessions
