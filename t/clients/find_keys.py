"""find_keys.py - uses the primary key and the indexes of the table book, for t/full/orm_keys.pl.

Its argument names the database.  It prints a line with the result of each probe, or with "fails".
"""

import io
import sys
from collections.abc import Callable
from typing import Any

import django
import pandas
import sqlalchemy as sa
from alembic.autogenerate import compare_metadata
from alembic.migration import MigrationContext
from alembic.operations import Operations
from django.conf import settings
from django.core.management import call_command
from django.db import models
from sqlalchemy.ext.automap import automap_base
from sqlalchemy.orm import Session

engine = sa.create_engine(f"postgresql+psycopg:///{sys.argv[1]}")


def automap() -> Any:
    base = automap_base()
    base.prepare(autoload_with=engine)
    with Session(engine) as session:
        book = base.classes.book(title="Ulysses", year=1922)
        session.add(book)
        session.get_one(base.classes.book, 1).year += 1
        session.commit()
        session.delete(book)
        session.commit()
        return session.get_one(base.classes.book, 1).year


def alembic_changes(connection: sa.Connection) -> list[str]:
    metadata = sa.MetaData()
    sa.Table("book", metadata, sa.Column("id", sa.BigInteger, sa.Identity(), primary_key=True),
             sa.Column("title", sa.Text, index=True), sa.Column("year", sa.Integer), sa.Index("book_year", "year"))
    options = {"include_name": lambda name, kind, _: kind != "table" or name == "book"}
    return [change[0] for change in compare_metadata(MigrationContext.configure(connection, opts=options), metadata)]


def alembic() -> Any:
    with engine.begin() as connection:
        before = alembic_changes(connection)
        Operations(MigrationContext.configure(connection)).create_index("ix_book_title", "book", ["title"])
        after = alembic_changes(connection)
        in_hbase = connection.scalar(sa.text("SELECT state FROM htable_indexes WHERE index_name = 'ix_book_title'"))
        Operations(MigrationContext.configure(connection)).drop_index("ix_book_title")
    return before, after, in_hbase


def read_sql_table() -> Any:
    return len(pandas.read_sql_table("book", engine))


def inspectdb() -> Any:
    text = io.StringIO()
    call_command("inspectdb", "book", stdout=text)
    return [line.strip() for line in text.getvalue().splitlines() if "primary_key=True)" in line]


def annotate() -> Any:
    class Book(models.Model):  # type: ignore[misc]
        id = models.BigAutoField(primary_key=True)
        title = models.TextField()

        class Meta:
            app_label = "app"
            db_table = "book"

    return [(book.title, book.n) for book in Book.objects.annotate(n=models.Count("id")).order_by("id")]


def main() -> None:
    settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": sys.argv[1]}})
    django.setup()
    probes: list[Callable[[], Any]] = [automap, alembic, read_sql_table, inspectdb, annotate]
    for probe in probes:
        try:
            print(f"{probe.__name__}: {probe()}")
        except (AttributeError, sa.exc.SQLAlchemyError, django.db.Error) as error:
            print(f"{probe.__name__}: fails")
            print(error, file=sys.stderr)


main()
