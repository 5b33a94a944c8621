"""pairs.py - runs the same steps on local tables and on foreign tables of HBase.

A database has the schemas "local" and "hbase", with tables of the same names.
The search path says which of them a program uses, so that the program is the
same for both.
"""

import os
import traceback
from collections.abc import Callable, Sequence

import psycopg2

KINDS = ("local", "hbase")


def search_path(kind: str) -> str:
    """Returns the connection option that selects the "local" or "hbase" tables."""
    return f"-c search_path={kind},public"


def execute(database: str, *statements: str) -> None:
    """Runs each statement as a transaction of its own."""
    connection = psycopg2.connect(dbname=database)
    try:
        connection.autocommit = True
        with connection.cursor() as cursor:
            for statement in statements:
                cursor.execute(statement)
    finally:
        connection.close()


def prepare(
    database: str, tables: Sequence[str], local: str, foreign: str
) -> None:
    """Creates the database, empty HBase tables, and the local and foreign tables."""
    quorum = os.environ["HTABLE_QUORUM"]
    execute(
        "postgres",
        f"DROP DATABASE IF EXISTS {database} WITH (FORCE)",
        f"CREATE DATABASE {database}",
    )
    execute(
        database,
        "CREATE EXTENSION htable_fdw",
        f"CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS (quorum '{quorum}')",
        "CREATE USER MAPPING FOR PUBLIC SERVER hbase",
        *(
            "SELECT htable_drop_table('hbase', t.name, disable => true)"
            " FROM htable_list_tables('hbase') AS t(name)"
            f" WHERE t.name = '{table}'"
            for table in tables
        ),
        *(
            f"SELECT htable_create_table('hbase', '{table}', '\"a\"')"
            for table in tables
        ),
        "CREATE SCHEMA local",
        "CREATE SCHEMA hbase",
        f"SET search_path = local; {local}",
        f"SET search_path = hbase, public; {foreign}",
    )


def tell(
    steps: Sequence[tuple[str, Callable[[], object]]],
    turn_to: Callable[[str], None],
) -> int:
    """Runs each step on local and on foreign tables, and prints TAP.

    Returns how many steps failed, or had another result on the foreign tables.
    """
    failed = 0
    for number, (name, step) in enumerate(steps, 1):
        told = []
        trouble = ""
        for kind in KINDS:
            try:
                turn_to(kind)
                told.append(step())
            except (
                Exception
            ):  # Any exception makes the step fail.
                trouble += f"{kind}: {traceback.format_exc()}"
        good = not trouble and told[0] == told[1]
        failed += not good
        print(f"{'ok' if good else 'not ok'} {number} - {name}", flush=True)
        if trouble:
            print("# " + trouble.strip().replace("\n", "\n# "))
        elif not good:
            print(f"# local: {told[0]}\n# hbase: {told[1]}")
    print(f"1..{len(steps)}")
    return failed
