"""Tells htable_fdw that this backend runs the database's migrations.

htable_move refuses a table with foreign keys or unique indexes unless the comment of django_migrations says so.
"""

from django.db.backends.base.base import BaseDatabaseWrapper

MARKER = "htable_django"

# Only the table's owner may comment on it.  The migrations of other roles run without the marker.
STATEMENT = """
    SELECT pg_catalog.format('COMMENT ON TABLE %%s IS %%L', oid::pg_catalog.regclass,
        pg_catalog.concat_ws(E'\\n', comment, %(text)s::text))
    FROM pg_catalog.pg_class, pg_catalog.obj_description(oid, 'pg_class') AS comment
    WHERE oid = pg_catalog.to_regclass('django_migrations') AND pg_catalog.pg_has_role(relowner, 'USAGE')
        AND pg_catalog.strpos(coalesce(comment, ''), %(marker)s) = 0"""


def mark_migrations(connection: BaseDatabaseWrapper) -> None:
    """Appends the marker to the comment of django_migrations, if that table exists and lacks it."""
    with connection.cursor() as cursor:
        cursor.execute(STATEMENT, {"marker": MARKER, "text": f"Migrated with the backend {MARKER}."})
        for (statement,) in cursor.fetchall():
            cursor.execute(statement)
