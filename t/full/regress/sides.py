"""sides.py - rewrites a statement for local tables (side l) or for foreign ones (side f).

An event trigger (sides.sql) makes a foreign table of each local one that is created.  This module
handles the rest: statements that name a kind of relation, or that take all of its columns.
"""

import re

from psycopg import pq

from regress.answers import Session
from regress.psqlfile import bare

NAME = r'(?:(?:"[^"]+"|[\w$]+)\.)*(?:"[^"]+"|[\w$]+)'
NAMES = rf"(?:only )?{NAME}(?:, ?(?:only )?{NAME})*"

# Patterns of statements that need a real table, not the view that hides a table's added key column.
WANTS_TABLE = (
    rf"\balter (?:foreign )?table (?:if exists )?(?:only )?({NAME})",
    rf"\btrigger {NAME} (?:before|after|instead)[^;]*? on ({NAME})",
    rf"\brule {NAME} as on \w+ to ({NAME})",
    rf"\bpolicy {NAME} on ({NAME})",
    rf"\bcreate statistics [^;]*? from ({NAME})",
    rf"\blike ({NAME}) including",
    rf"\bcomment on (?:column|table) ({NAME})",
    rf"\b(?:partition of|attach partition) ({NAME})",
    rf"\bcreate (?:unlogged |temp |temporary )?table (?:if not exists )?({NAME}) ?\([^;]*?\) ?inherits\b",
)

REFERENCES = (
    rf"\breferences\s+{NAME}(?:\s*\([^)]*\))?(?:\s+match\s+\w+)?"
    r"(?:\s+on\s+(?:delete|update)\s+(?:cascade|restrict|no\s+action|set\s+null|set\s+default)(?:\s*\([^)]*\))?)*"
    r"(?:\s+(?:not\s+)?deferrable)?(?:\s+initially\s+\w+)?"
)
FOREIGN_KEY = rf"(?:\bconstraint\s+{NAME}\s+)?(?:foreign\s+key\s*\([^)]*\)\s*)?{REFERENCES}"


def tables_wanted(source: str) -> set[str]:
    """Returns the names of the file's tables that must not be replaced by a view."""
    text = re.sub(r"\s+", " ", re.sub(r"--[^\n]*", "", source))
    found = {name for pattern in WANTS_TABLE for name in re.findall(pattern, text, re.I)}
    for parents in re.findall(r"\binherits ?\(([^)]*)\)", text, re.I):
        found.update(parent.strip() for parent in parents.split(","))
    last = {name.split(".")[-1] for name in found}
    return {name.strip('"') if '"' in name else name.lower() for name in last}


def _array(names: str) -> str:
    return "ARRAY[" + ", ".join("'" + name.strip().replace("'", "''") + "'" for name in names.split(",")) + "]"


def _copy(sql: str, session: Session) -> str:
    """Rewrites COPY to name the table instead of its view, and to leave out the added key column."""
    words = re.match(rf"(?is)copy\s+(?:binary\s+)?({NAME})\s*(\([^)]*\))?\s*(from|to)\b", sql)
    if words is None:
        return sql
    name = words.group(1).replace("'", "''")
    ((target, columns),) = session.ask(f"SELECT reg.target('{name}'), reg.columns('{name}')")
    if target is None:
        return sql
    rest = sql[words.start(3):]
    listed = words.group(2) or f"({columns})"
    if session.side == "f" and words.group(3).lower() == "to":
        return f"COPY (SELECT {listed[1:-1]} FROM {words.group(1)}) {rest}"
    return f"COPY {target} {listed} {rest}"


def _foreign(sql: str, session: Session) -> str:
    """Rewrites commands that must be spelled differently for foreign tables."""
    words = bare(sql)
    if found := re.fullmatch(rf"drop table (if exists )?({NAMES})( cascade| restrict)?", words):
        cascades = found.group(3) == " cascade"
        return f"SELECT reg.drop_table({_array(found.group(2))}, {bool(found.group(1))}, {cascades})"
    if found := re.fullmatch(rf"truncate (?:table )?({NAMES})( .*)?", words):
        return f"SELECT reg.truncate_table({_array(found.group(1))}, '{found.group(2) or ''}')"
    if found := re.fullmatch(rf"(vacuum|analyze)\b[^;]*? ({NAME})", words):
        ((target,),) = session.ask(f"SELECT reg.target('{found.group(2)}')")
        return f"ANALYZE {target}" if target is not None and "analyze" in words else ""
    return sql


def _without_default(sql: str) -> str:
    """Rewrites ADD COLUMN ... DEFAULT so that existing rows get no default, as in a foreign table."""
    found = re.fullmatch(rf"(?is)(alter\s+table\s.*?\badd\s+(?:column\s+)?({NAME})\s[^,]*?)\s+default\s+([^,]+)", sql)
    if found is None or re.search("generated|not null", bare(sql)):
        return sql
    return f"{found.group(1)}, ALTER {found.group(2)} SET DEFAULT {found.group(3)}"


def for_side(sql: str, session: Session) -> str:
    """Returns the statement for the session's side, or an empty string if it has no meaning there."""
    words = bare(sql)
    sql = re.sub(r"\bregress_", f"reg{session.side}_", sql)  # Roles are shared by all databases.
    if session.state() == pq.TransactionStatus.INERROR:
        return sql
    if words.startswith("alter table "):
        return _without_default(sql)
    if re.match(r"create (temp |temporary |unlogged )?table\b", words) and "references" in words:
        sql = re.sub(rf"(?is),\s*{FOREIGN_KEY}(?=\s*[,)])|{FOREIGN_KEY}", "", sql)
    if words.startswith("copy "):
        return _copy(sql, session)
    return _foreign(sql, session) if session.side == "f" else sql
