"""Reports the constraints and indexes that htable_fdw keeps outside PostgreSQL's catalogs.

Django's migrations search for these by their columns, and silently skip one that they do not find.
"""

import json
from typing import TYPE_CHECKING, Any

import django
from django.db import connections
from django.db.backends.utils import CursorWrapper
from django.db.migrations.recorder import MigrationRecorder
from django.db.models import Index
from django.db.models.signals import pre_migrate

from htable_django import definitions, marker

if TYPE_CHECKING:
    from django.db.backends.postgresql.introspection import DatabaseIntrospection as Base
else:
    Base = object

type Constraints = dict[str, dict[str, Any]]

# Django finds a table in this way.  Its parameter is the table's name.
TABLE = "(SELECT oid FROM pg_catalog.pg_class WHERE relname = %s AND pg_catalog.pg_table_is_visible(oid))"


def constraint(columns: list[Any], **properties: Any) -> dict[str, Any]:
    """Returns an entry of get_constraints()."""
    return {"columns": columns, "primary_key": False, "unique": False, "foreign_key": None, "check": False,
            "index": False, "definition": None, "options": None, **properties}


def find_view(cursor: CursorWrapper, name: str) -> str | None:
    """Returns the qualified name of a view of the extension, for a query with parameters; None if there is none."""
    cursor.execute("""
        SELECT c.relnamespace::pg_catalog.regnamespace::text
        FROM pg_catalog.pg_extension JOIN pg_catalog.pg_class c ON c.relnamespace = extnamespace
        WHERE extname = 'htable_fdw' AND c.relname = %s""", [name])
    row = cursor.fetchone()
    return None if row is None else f"{row[0].replace('%', '%%')}.{name}"


def read_foreign_keys(cursor: CursorWrapper, table_name: str) -> list[tuple[str, str, definitions.ForeignKey]]:
    """Returns the name, referenced table and definition of the table's foreign keys that have either end in HBase."""
    view = find_view(cursor, "htable_foreign_keys")
    if view is None:
        return []
    cursor.execute(f"""
        SELECT key_name, relname, definition FROM {view} JOIN pg_catalog.pg_class ON oid = referenced_table
        WHERE referring_table = {TABLE}""", [table_name])
    return [(name, referenced, definitions.parse_foreign_key(sql)) for name, referenced, sql in cursor.fetchall()]


def foreign_keys(cursor: CursorWrapper, table_name: str) -> Constraints:
    """Returns those keys as constraints."""
    return {name: constraint(key.columns, foreign_key=(referenced, key.referenced_columns[0]))
            for name, referenced, key in read_foreign_keys(cursor, table_name)}


def indexes(cursor: CursorWrapper, table_name: str) -> Constraints:
    """Returns the indexes and unique constraints of a foreign table, or of the one under a parent."""
    view = find_view(cursor, "htable_indexes")
    if view is None:
        return {}
    cursor.execute(f"""
        SELECT index_name, is_unique, is_constraint, definition FROM {view}
        WHERE {TABLE} IN (foreign_table, (
            SELECT inhparent FROM pg_catalog.pg_inherits JOIN pg_catalog.pg_foreign_table ON ftrelid = inhrelid,
                pg_catalog.pg_options_to_table(ftoptions)
            WHERE inhrelid = foreign_table AND option_name = 'added_parent'))
        AND foreign_table IS NOT NULL""", [table_name])
    found = {}
    for name, is_unique, is_constraint, sql in cursor.fetchall():
        index = definitions.parse_index(sql)
        is_btree = index.method == "btree"
        orders = [("DESC" if descending else "ASC") if is_btree else None for descending in index.descending]
        found[name] = constraint(index.columns[:index.key_count], unique=True) if is_constraint else constraint(
            [] if index.columns == [None] else index.columns,
            orders=[] if orders == [None] else orders,
            unique=is_unique,
            index=True,
            type=Index.suffix if is_btree and not name.endswith("_btree") and not index.options else index.method,
            definition=sql if None in index.columns else None,
            options=index.options,
        )
    return found


def row_key(cursor: CursorWrapper, table_name: str) -> Constraints:
    """Returns the constraint that the row key of a moved table has replaced.  A parent shows its own."""
    cursor.execute(f"""
        SELECT option_name, option_value FROM pg_catalog.pg_foreign_table, pg_catalog.pg_options_to_table(ftoptions)
        WHERE ftrelid = {TABLE}""", [table_name])
    options = dict(cursor.fetchall())
    moved = json.loads(options.get("local_definition", "{}")).get("constraint")
    if moved is None or "index" in moved:
        return {}
    key = definitions.names(definitions.split(options["key"]))
    columns = [key[position - 1] for position in moved["columns"]]
    return {moved["name"]: constraint(columns, primary_key=moved.get("primary", False), unique=True)}


class IntrospectionMixin(Base):  # type: ignore[misc]
    """Extends the introspection of any backend for PostgreSQL, such as that for PostGIS."""

    def get_constraints(self, cursor: CursorWrapper, table_name: str) -> Constraints:
        """Returns all constraints and indexes by their names."""
        return {**row_key(cursor, table_name), **indexes(cursor, table_name), **foreign_keys(cursor, table_name),
                **super().get_constraints(cursor, table_name)}

    def get_relations(self, cursor: CursorWrapper, table_name: str) -> dict[str, tuple[Any, ...]]:
        """Returns the referenced column and table for the first column of each foreign key.

        From Django 6.1 on, the action of ON DELETE follows them.
        """
        relations = {}
        for _, referenced, key in read_foreign_keys(cursor, table_name):
            action = [self.on_delete_types.get(key.on_delete)] if django.VERSION >= (6, 1) else []
            relations[key.columns[0]] = (key.referenced_columns[0], referenced, *action)
        return {**relations, **super().get_relations(cursor, table_name)}


def mark_database(using: str, plan: object = None, **_: Any) -> None:
    """Marks a database whose backend has the mixin.  This precedes the migrations, since one may move a table."""
    connection = connections[using]
    if not isinstance(connection.introspection, IntrospectionMixin):
        return
    if plan:
        MigrationRecorder(connection).ensure_schema()
    marker.mark_migrations(connection)


pre_migrate.connect(mark_database)
