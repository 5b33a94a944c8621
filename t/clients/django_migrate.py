"""django_migrate.py - applies Django migrations to the database that its argument names, for t/full/orm_indexes.pl.

Each line of input is the operations of one migration, which gets a new session.  The response is "ok" or the error.
"""

import sys

import django
from django.conf import settings
from django.contrib.postgres import operations
from django.db import connection, migrations, models
from django.db.migrations.executor import MigrationExecutor
from django.db.migrations.state import ProjectState


def main() -> None:
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": sys.argv[1]}})
    django.setup()
    names = {**vars(models), **vars(migrations), **vars(operations)}
    state = ProjectState()
    for number, line in enumerate(sys.stdin):
        migration = migrations.Migration(f"step_{number}", "app")
        migration.operations = eval(f"[{line}]", names)
        migration.atomic = "Concurrently" not in line
        try:
            state = MigrationExecutor(connection).apply_migration(state.clone(), migration)
            print("ok", flush=True)
        except (django.db.Error, ValueError) as error:
            print(*str(error).split(), flush=True)
        connection.close()


main()
