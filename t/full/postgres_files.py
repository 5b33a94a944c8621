"""postgres_files.py - PostgreSQL's own regression files do with foreign tables what they do with local ones.

Each statement goes to two databases: one has local tables, with the limits that foreign ones
have; in the other each table that a file creates is a foreign one.  A statement that foreign tables
are known to refuse takes effect on neither side.  Needs a sandbox, and in PG_ABS_SRCDIR the directory
src/test/regress of PostgreSQL's source; names of files as arguments are run in place of
FILES.  Prints TAP.
"""

import os
import re
import sys
import time
from pathlib import Path

from psycopg import pq

from regress import sides
from regress.answers import Answer, Session, difference
from regress.psqlfile import Reader, Statement, bare, filled_in

FILES = """aggregates inherit insert insert_conflict join plpgsql returning rules select_distinct subselect transactions
triggers union updatable_views update window with"""
COMMON = ("test_setup", "create_misc", "create_aggregate")

# Row keys of the common tables; the local ones have their rows in this order.
KEYS = {
    "onek": "unique1", "onek2": "unique1", "tenk1": "unique1", "tenk2": "unique2", "int4_tbl": "f1", "int2_tbl": "f1",
    "int8_tbl": "q1,q2", "float8_tbl": "f1", "text_tbl": "f1", "person": "name", "emp": "name", "student": "name",
    "stud_emp": "name",
}

# For each file, the columns on which it creates unique indexes or constraints; they become row keys.
KEYED = {
    "insert_conflict": (
        "table insertconflicttest(key int4", "table syscolconflicttest(key int4", "table cities (\n\tname\t\ttext",
        "table parted_conflict_test (a int", "table parted_conflict_test_2 (b char, a int",
        "table parted_conflict (a int",
    ),
}

# Statements whose results are expected to differ: for each file, their beginnings with the reason.
EXPECTED: dict[str, dict[str, str]] = {
    "insert": {
        "SELECT pg_size_pretty(pg_relation_size('large_tuple_test'": "HBase has the bytes",
        "INSERT INTO large_tuple_test (select 4": "HBase takes larger rows",
    },
    "aggregates": {"SELECT balk(hundred)": "asks whether workers ran"},
    "inherit": {
        "select conrelid::regclass, conname, contype, conkey,\n coninhcount, conislocal, connoinherit\n"
        " from pg_constraint where contype in ('n','p')": "lists primary keys, which have become row keys",
        "select conrelid::regclass, conname, contype, coninhcount, conislocal\n from pg_constraint\n"
        " where conrelid::regclass::text in ('inh_parent', 'inh_child', 'inh_child2', 'inh_child3')": "likewise",
    },
    "rules": {"select reltoastrelid, relkind": "shows what kind of relation it is"},
    "subselect": {
        "select * from explain_sq_limit()": "shows the plan",
        "SELECT * FROM (SELECT a FROM u1 UNION SELECT a FROM u2) s": "the plan decides which equal record UNION keeps",
    },
    "transactions": {
        "DELETE FROM temptest": "what a temporary foreign table shows is not temporary",
        "UPDATE temptest SET a = 0 FROM writetest": "likewise",
        "insert into revalidate_bug values (inverse(0))": "ANALYZE does not take views",
    },
    "updatable_views": {
        f"{begin} snoop(person)": "HBase filters first, so the function sees fewer rows"
        for begin in (
            "SELECT * FROM rw_view1 WHERE", "UPDATE rw_view1 SET person=person WHERE", "DELETE FROM rw_view1 WHERE NOT",
        )
    },
    "triggers": {
        "delete from self_ref_trigger": "fails only if parents are deleted before their children",
        "select * from self_ref_trigger": "shows what it has deleted",
    },
}

SETTINGS = {
    "lc_messages": "C", "lc_monetary": "C", "lc_numeric": "C", "lc_time": "C", "bytea_output": "hex",
    "timezone_abbreviations": "Default",
}
CONTROL = re.compile(r"(begin|start|commit|end|rollback|abort|savepoint|release|set|reset|prepare tr\w+|discard)\b")
BASE_POOL, FILE_POOL = "reg_base_", "reg_file_"
POOL_TABLES = 24  # HBase tables in a pool, which foreign tables use in turn.
MAX_DIFFERENCES_SHOWN = 5

source = Path(os.environ.get("PG_ABS_SRCDIR", "."))


def text_of(name: str) -> str:
    """Returns one of PostgreSQL's regression files, with the columns in KEYED as primary keys."""
    text = (source / "sql" / f"{name}.sql").read_text(encoding="utf-8", errors="replace")
    for column in KEYED.get(name, ()):
        text = re.sub(rf"{re.escape(column)}( unique| primary key)?", f"{column} primary key", text)
    return text


class Pair:
    """A session with local tables and one with foreign tables, which run a file in step."""

    def __init__(self, suffix: str = "") -> None:
        self.near = Session(f"reg_l{suffix}", "l")
        self.far = Session(f"reg_f{suffix}", "f")
        self.both = (self.near, self.far)

    def close(self) -> None:
        """Closes both sessions, so that their databases can be dropped or copied."""
        for session in self.both:
            session.close()

    def command(self, statement: Statement) -> None:
        """Runs a backslash command of psql on both sides."""
        words = statement.argument.split()
        for session in self.both:
            if statement.command == "getenv":
                session.variables[words[0]] = os.environ.get(words[1], "")
            elif statement.command == "set" and words:
                parts = [filled_in(word, session.variables).strip("'") for word in words[1:]]
                session.variables[words[0]] = "".join(parts)
            elif statement.command in ("c", "connect"):
                role = (words + ["-", "-"])[1]
                session.connect("" if role == "-" else role)

    def run(self, statement: Statement, reader: Reader) -> tuple[Answer, Answer] | None:
        """Runs a statement on both sides.  Returns None if foreign tables refuse it or it does not apply to them."""
        near, far = (sides.for_side(filled_in(statement.sql, session.variables), session) for session in self.both)
        if far == "":
            return None
        words = bare(statement.sql)
        is_control = CONTROL.match(words) is not None
        in_block = not is_control and all(s.state() == pq.TransactionStatus.INTRANS for s in self.both)
        if in_block:
            for session in self.both:
                session.ask("SAVEPOINT reg_guard")
        data: list[str] = []

        def given() -> str:
            if not data:
                data.append(reader.data())
            return data[0]

        of_far = self.far.run(far, given)
        if of_far.is_refusal():
            if in_block:
                self.far.ask("ROLLBACK TO reg_guard")
            return None
        # If the foreign side fails, undo the local side too, unless the statement concerns transactions itself.
        undone = of_far.failure is not None and not of_far.failure.state.startswith("25") and ";" not in words
        undone = undone and not is_control and self.near.state() == pq.TransactionStatus.IDLE
        if undone:
            self.near.ask("BEGIN")
        of_near = self.near.run(near, given)
        if undone:
            self.near.ask("ROLLBACK")
        if undone and (error := of_near.failure) is not None and error.state == "25001":
            of_near = self.near.run(near, given)
        if in_block and (of_near.failure is None) != (of_far.failure is None):
            for session in self.both:
                session.ask("ROLLBACK TO reg_guard")
        if statement.command == "gset":
            for session, answer in zip(self.both, (of_near, of_far)):
                session.variables.update(
                    {statement.argument + name: value or "" for result in answer.results for row in result.rows
                     for name, value in zip(result.columns, row)}
                )
        return of_near, of_far


def prepare(pair: Pair, pool: str, text: str) -> None:
    """Stores the settings for a file in both databases, and reconnects so that they apply."""
    wanted = ",".join(sorted(sides.tables_wanted(text)))
    for session in pair.both:
        own = {"reg.hbase": pool, "reg.pool": str(POOL_TABLES), "reg.run": f"{time.time():.3f}", "reg.real": wanted}
        for name, value in {**SETTINGS, **own}.items():
            session.ask(f"ALTER DATABASE {session.database} SET {name} = '{value}'")
        session.connect()


def drop_databases(admin: Session, *suffixes: str) -> None:
    """Drops the databases with these suffixes on both sides."""
    for side in "lf":
        for suffix in suffixes:
            admin.ask(f"DROP DATABASE IF EXISTS reg_{side}{suffix} WITH (FORCE)")


def make_common(admin: Session) -> None:
    """Creates the template databases with the tables that most files read; each file runs in a copy."""
    drop_databases(admin, "", "_common")
    for side in "lf":
        admin.ask(f"CREATE DATABASE reg_{side}_common TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
    pair = Pair("_common")
    # Some files write in SERIALIZABLE, which is refused unless the option "mvcc" is set.
    options = f"quorum '{os.environ['HTABLE_QUORUM']}', mvcc 'off'"
    for sql in (
        "CREATE EXTENSION htable_fdw",
        f"CREATE SERVER reg_hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS ({options})",
        "CREATE USER MAPPING FOR PUBLIC SERVER reg_hbase OPTIONS (user 'reg')",
        "GRANT USAGE ON FOREIGN SERVER reg_hbase TO PUBLIC",
    ):
        pair.far.ask(sql)
    for pool in (BASE_POOL, FILE_POOL):
        pair.far.ask(
            f"""SELECT htable_create_table('reg_hbase', name, '"f"')
                FROM (SELECT '{pool}' || i AS name FROM generate_series(0, {POOL_TABLES - 1}) AS i) AS t
                WHERE name NOT IN (SELECT table_name FROM htable_list_tables('reg_hbase', 'default'))"""
        )
    made = (Path(__file__).parent / "regress" / "sides.sql").read_text(encoding="utf-8")
    for session in pair.both:
        session.ask(made.replace("{side}", session.side))
        for table, columns in KEYS.items():
            session.ask(f"INSERT INTO reg.keys VALUES ('{table}', '{{{columns}}}')")
    for name in COMMON:
        prepare(pair, BASE_POOL, text_of(name))
        run_file(pair, name)
    for table, columns in KEYS.items():
        pair.near.ask(f"CREATE INDEX reg_order ON {table} ({columns})")
        pair.near.ask(f"CLUSTER {table} USING reg_order")
        pair.near.ask("DROP INDEX reg_order")
    for session in pair.both:
        session.ask("DELETE FROM reg.keys; ANALYZE")
    pair.close()


def shown(answer: Answer) -> str:
    """Returns the beginning of an answer, for a failure report."""
    error = answer.failure
    said = f"{error.state} {error.message}" if error is not None else str(answer.results[-1:])
    return f"{said} {answer.notices}"[:500]


def run_file(pair: Pair, name: str) -> tuple[int, int, list[str]]:
    """Runs a file.  Returns the numbers of equal and of refused statements, and the other differences."""
    reader = Reader(text_of(name))
    same = refused = 0
    others = []
    while statement := reader.next():
        if not statement.sql:
            pair.command(statement)
            continue
        answers = pair.run(statement, reader)
        if answers is None:
            refused += 1
            continue
        found = difference(statement.sql, *answers)
        if found and not any(statement.sql.startswith(begin) for begin in EXPECTED.get(name, {})):
            near, far = map(shown, answers)
            others.append(f"{name}.sql:{statement.line}: {found}\n{statement.sql[:600]}\nlocal: {near}\nforeign: {far}")
        else:
            same += 1
    return same, refused, others


def main() -> int:
    """Runs the files, and returns how many have differences."""
    names = sys.argv[1:] or FILES.split()
    failed = 0
    admin = Session("postgres")
    make_common(admin)
    for number, name in enumerate(names, 1):
        drop_databases(admin, "")
        for side in "lf":
            admin.ask(f"CREATE DATABASE reg_{side} TEMPLATE reg_{side}_common")
        pair = Pair()
        prepare(pair, FILE_POOL, text_of(name))
        same, refused, others = run_file(pair, name)
        pair.close()
        failed += bool(others)
        print(
            f"{'not ok' if others else 'ok'} {number} - {name}: {same} statements do the same,"
            f" {refused} are not for foreign tables, {len(others)} differ",
            flush=True,
        )
        for other in others[:MAX_DIFFERENCES_SHOWN]:
            print("# " + other.replace("\n", "\n# "))
    drop_databases(admin, "", "_common")
    for (role,) in admin.ask("SELECT quote_ident(rolname) FROM pg_roles WHERE rolname ~ '^reg[lf]_'"):
        admin.run(f"DROP ROLE {role}")
    print(f"1..{len(names)}")
    return failed


if __name__ == "__main__":
    sys.exit(main() > 0)
