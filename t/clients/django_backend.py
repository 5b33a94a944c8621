"""django_backend.py - with the backend htable_django, migrations do to moved tables what they do to local ones.

Needs a sandbox, and the backend on Python's path; prints TAP.
"""

import io
import itertools
import os
from collections.abc import Sequence
from typing import Any

import django
from django.conf import settings
from django.core.management import call_command
from django.db import DatabaseError, connection, connections, migrations, models, transaction
from django.db.migrations.state import ProjectState
from django.db.models.signals import pre_migrate

import pairs

DATABASE = "tap_django_backend"
SCHEMA = '"ext, 100%s"'
ODD = "a, (b) USING 'c'"
counter = itertools.count()
results: list[bool] = []


def check(name: str, found: object, expected: object) -> None:
    """Prints a line of TAP."""
    results.append(found == expected)
    print(f"{'ok' if results[-1] else 'not ok'} {len(results)} - {name}")
    if not results[-1]:
        print(f"# found: {found}\n# expected: {expected}")


def run(sql: str) -> str:
    """Runs a statement as a transaction, and returns its SQLSTATE if it fails."""
    try:
        with transaction.atomic(), connection.cursor() as cursor:
            cursor.execute(sql)
    except DatabaseError as error:
        return str(getattr(error.__cause__, "sqlstate", None) or error)
    return "ok"


def reset() -> None:
    """Drops all tables."""
    assert run("DROP SCHEMA public CASCADE; CREATE SCHEMA public") == "ok"


def move(tables: Sequence[str], parents: bool) -> None:
    """Moves the tables, whose names are quoted if necessary."""
    for table in tables:
        name = "'" + table.replace("'", "''") + "'"
        assert run(f"SELECT {SCHEMA}.htable_move({name}, 'hbase', '{DATABASE}_{next(counter)}')") == "ok"
        assert not parents or run(f"SELECT {SCHEMA}.htable_add_parent({name})") == "ok"


def migrate(state: ProjectState, *operations: Any) -> ProjectState:
    """Applies the operations as one migration."""
    migration = migrations.Migration("step", "app")
    migration.operations = list(operations)
    with connection.schema_editor() as editor:
        return migration.apply(state, editor)


def author(to: str, **options: Any) -> Any:
    """Returns a field that refers to a model."""
    return models.ForeignKey(to, models.CASCADE, **options)


def story(moved: Sequence[str], parents: bool) -> list[object]:
    """Changes each kind of constraint, and returns what the table then accepts."""
    reset()
    state = migrate(
        ProjectState(),
        *(migrations.CreateModel(name, [("id", models.BigIntegerField(primary_key=True))]) for name in ("old", "new")),
        migrations.CreateModel("book", [
            ("id", models.BigIntegerField(primary_key=True)), ("author", author("app.old")),
            ("code", models.IntegerField(unique=True)), ("shelf", models.IntegerField(db_index=True)),
        ], options={"unique_together": {("author", "shelf")}}))
    run("INSERT INTO app_old VALUES (1), (2); INSERT INTO app_new VALUES (1), (3)")
    run("INSERT INTO app_book (id, author_id, code, shelf) VALUES (1, 1, 1, 1)")
    move(moved, parents)
    found: list[object] = []
    for operation in (migrations.AlterField("book", "author", author("app.new")),
                      migrations.AlterField("book", "author", author("app.new", db_constraint=False)),
                      migrations.AlterField("book", "code", models.IntegerField()),
                      migrations.AlterUniqueTogether("book", set()),
                      migrations.AlterField("book", "shelf", models.IntegerField())):
        state = migrate(state, operation)
        for values in ("2, 2, 2", "3, 2, 2", "9, 2, 2", "1, 1, 2", "1, 2, 1"):
            found.append(run(f"INSERT INTO app_book (id, author_id, code, shelf) VALUES (2, {values})"))
            run("DELETE FROM app_book WHERE id = 2")
        found.append(sorted(describe("app_book")[0]))
    return found


def describe(table: str) -> tuple[dict[str, Any], object]:
    """Returns the table's constraints, without the text of their definitions, and its relations."""
    with connection.cursor() as cursor:
        constraints = connection.introspection.get_constraints(cursor, table)
        return ({name: {**properties, "definition": properties["definition"] is not None}
                 for name, properties in constraints.items() if "_not_null" not in name},
                connection.introspection.get_relations(cursor, table))


def odd_tables(moved: Sequence[str], parents: bool) -> object:
    """Returns the description of a table whose names look like SQL."""
    reset()
    assert run(f'''
        CREATE TABLE "t""{ODD}" ("k""{ODD}" int, b int, PRIMARY KEY (b, "k""{ODD}"));
        CREATE TABLE "u.{ODD}" (id int PRIMARY KEY, "{ODD}" int, "WHERE" int, "DESC" text, é int,
            CONSTRAINT "f {ODD}" FOREIGN KEY ("{ODD}", "WHERE") REFERENCES "t""{ODD}" ("k""{ODD}", b),
            CONSTRAINT "c {ODD}" UNIQUE ("WHERE", é) INCLUDE ("DESC"));
        CREATE INDEX "USING" ON "u.{ODD}" ("DESC", "{ODD}" DESC) INCLUDE (é) WITH (fillfactor = 50) WHERE "DESC" = ')';
        CREATE INDEX hashed ON "u.{ODD}" USING hash (é);
        CREATE INDEX unbuilt ON "u.{ODD}" (upper("DESC"));
        CREATE UNIQUE INDEX computed ON "u.{ODD}" (("DESC" || ', (') DESC, id)''') == "ok"
    move(moved, parents)
    return describe(f"u.{ODD}"), describe(f't"{ODD}')


def delete_actions(moved: Sequence[str], parents: bool) -> object:
    """Returns the relations of a table with a key for each action, and the fields that inspectdb makes of them."""
    reset()
    assert run("""
        CREATE TABLE "DELETE" (id int PRIMARY KEY);
        CREATE TABLE child (id int PRIMARY KEY,
            "CASCADE" int REFERENCES "DELETE",
            updated int REFERENCES "DELETE" ON UPDATE CASCADE,
            cascaded int REFERENCES "DELETE" ON UPDATE SET NULL ON DELETE CASCADE DEFERRABLE,
            nulled int REFERENCES "DELETE" ON DELETE SET NULL,
            restricted int REFERENCES "DELETE" ON DELETE RESTRICT)""") == "ok"
    move(moved, parents)
    text = io.StringIO()
    call_command("inspectdb", "child", stdout=text)
    return describe("child")[1], [line for line in text.getvalue().splitlines() if "models.ForeignKey(" in line]


def database_cascade(moved: Sequence[str], parents: bool) -> list[str]:
    """Changes a key to DB_CASCADE of Django 6.1 and back.  Returns the result of a DELETE after each step."""
    reset()
    key = ("id", models.BigIntegerField(primary_key=True))
    state = migrate(ProjectState(), migrations.CreateModel("old", [key]),
                    migrations.CreateModel("book", [(key[0], key[1].clone()), ("author", author("app.old"))]))
    run("INSERT INTO app_old VALUES (1), (2); INSERT INTO app_book VALUES (1, 1), (2, 2)")
    move(moved, parents)
    found = []
    for number, action in enumerate((models.DB_CASCADE, models.DO_NOTHING), 1):
        state = migrate(state, migrations.AlterField("book", "author", models.ForeignKey("app.old", action)))
        found.append(run(f"DELETE FROM app_old WHERE id = {number}"))
    return found


def comment() -> str:
    """Returns the comment of django_migrations, or an empty string."""
    with connection.cursor() as cursor:
        cursor.execute("SELECT obj_description(to_regclass('django_migrations'), 'pg_class')")
        return cursor.fetchone()[0] or ""


def comment_after_migrate(database: str = "default") -> str:
    """Runs Django's command with the backend of that alias."""
    call_command("migrate", database=database, verbosity=0)
    return comment()


def check_marker() -> None:
    """Checks that migrate lets tables with unique constraints be moved."""
    # The module needs the configured settings.
    from htable_django.introspection import IntrospectionMixin

    move_types = f"SELECT {SCHEMA}.htable_move('django_content_type', 'hbase', '{DATABASE}_types')"
    reset()
    check("Django's own backend leaves no marker", comment_after_migrate("own"), "")
    check("... so the move is refused", run(move_types), "55000")
    earlier = "it's 100%s"
    run(f"COMMENT ON TABLE django_migrations IS $${earlier}$$")
    run(f"CREATE ROLE {DATABASE}; GRANT ALL ON SCHEMA public TO {DATABASE};"
        f" GRANT ALL ON ALL TABLES IN SCHEMA public TO {DATABASE}; SET ROLE {DATABASE}")
    check("a role that does not own the table can still migrate", comment_after_migrate(), earlier)
    run(f"RESET ROLE; DROP OWNED BY {DATABASE}; DROP ROLE {DATABASE}")
    marked = comment_after_migrate()
    check("without new migrations, the backend adds its marker to the comment",
          (marked.startswith(earlier + "\n"), "htable_django" in marked), (True, True))
    check("... only once", comment_after_migrate(), marked)
    check("... and the table is moved", run(move_types), "ok")

    reset()
    seen: list[str] = []
    pre_migrate.connect(lambda **_: seen.append(comment()), weak=False)
    comment_after_migrate()
    check("the marker precedes the first migration, which may move a table", "htable_django" in seen[0], True)

    reset()
    own = connections["own"]
    own.introspection = type("Mixed", (IntrospectionMixin, own.introspection_class), {})(own)
    check("another backend with the mixin leaves the marker", "htable_django" in comment_after_migrate("own"), True)


def main() -> int:
    """Returns the number of failures."""
    pairs.execute("postgres", f"DROP DATABASE IF EXISTS {DATABASE} WITH (FORCE)", f"CREATE DATABASE {DATABASE}")
    settings.configure(DATABASES={"default": {"ENGINE": "htable_django", "NAME": DATABASE},
                                  "own": {"ENGINE": "django.db.backends.postgresql", "NAME": DATABASE}},
                       INSTALLED_APPS=["django.contrib.contenttypes"])
    django.setup()
    local, local_odd, local_actions = story([], False), odd_tables([], False), delete_actions([], False)
    check("without the extension, the migrations remove one constraint after the other",
          [local.count(state) for state in ("ok", "23503", "23505")], [18, 2, 5])
    drop_tables = (f"SELECT {SCHEMA}.htable_drop_table('hbase', table_name, true)"
                   f" FROM {SCHEMA}.htable_list_tables('hbase') WHERE starts_with(table_name, '{DATABASE}_')")
    pairs.execute(DATABASE, f"CREATE SCHEMA {SCHEMA}", f"CREATE EXTENSION htable_fdw SCHEMA {SCHEMA}",
                  "CREATE SERVER hbase FOREIGN DATA WRAPPER htable_fdw OPTIONS"
                  f" (quorum '{os.environ['HTABLE_QUORUM']}', unbuilt_indexes 'on')",
                  "CREATE USER MAPPING FOR PUBLIC SERVER hbase", f"SELECT {SCHEMA}.htable_backup_end()", drop_tables)
    for parents in (False, True):
        for moved in (["app_book"], ["app_old"], ["app_new"], ["app_old", "app_new", "app_book"]):
            check(f"migrations after the move of {moved}, parents {parents}", story(moved, parents), local)
        for moved in ([f'"u.{ODD}"'], [f'"t""{ODD}"']):
            check(f"introspection after the move of {moved}, parents {parents}", odd_tables(moved, parents), local_odd)
        for moved in (["child"], ['"DELETE"']):
            check(f"ON DELETE after the move of {moved}, parents {parents}",
                  delete_actions(moved, parents), local_actions)
        if django.VERSION >= (6, 1):
            check(f"migrations add and remove DB_CASCADE, parents {parents}",
                  database_cascade(["app_old", "app_book"], parents), ["ok", "23503"])
    check_marker()
    reset()
    pairs.execute(DATABASE, drop_tables)
    print(f"1..{len(results)}")
    return results.count(False)


if __name__ == "__main__":
    raise SystemExit(main())
