"""orm.py - SQLAlchemy's unit of work behaves with a foreign table as with a local one.

The same story is told to both: what it commits, rolls back, and undoes by savepoints,
and how it fails.  Needs a sandbox; prints TAP.
"""

from __future__ import annotations

from collections.abc import Callable

import sqlalchemy as sa
from sqlalchemy import orm

import pairs

HBASE_TABLE = "tap_orm_account"
DATABASE = "tap_orm"

LOCAL = "CREATE TABLE account (id text PRIMARY KEY, owner text, balance bigint)"
FOREIGN = f"""
CREATE FOREIGN TABLE account (id text OPTIONS (column ':key') COLLATE "C", owner text, balance bigint)
  SERVER hbase OPTIONS (table_name '{HBASE_TABLE}', family 'a', row_marker 'a:_')
"""

Base = orm.declarative_base()


class Account(Base):  # type: ignore[misc,valid-type]
    """A row of the local table, or the same in HBase."""

    __tablename__ = "account"
    id = sa.Column(sa.Text, primary_key=True)
    owner = sa.Column(sa.Text)
    balance = sa.Column(sa.BigInteger)


class Unit:
    """Makes sessions with the kind of table whose turn it is."""

    make: orm.sessionmaker


def turn_to(kind: str) -> None:
    """The same rows again, in tables of this kind."""
    Unit.make = orm.sessionmaker(
        sa.create_engine(
            f"postgresql+psycopg2:///{DATABASE}",
            connect_args={"options": pairs.search_path(kind)},
        )
    )
    with Unit.make.begin() as session:
        session.query(Account).delete()
        session.add_all([Account(id=i, owner="x", balance=100) for i in "abc"])


def rows() -> list[tuple[str, str, int]]:
    """What others see."""
    with Unit.make() as other:
        return [(row.id, row.owner, row.balance) for row in other.query(Account).order_by(Account.id)]


def commit() -> object:
    """New, changed and deleted objects in one flush."""
    with Unit.make.begin() as session:
        session.add(Account(id="d", owner="y", balance=1))
        session.get(Account, "a").balance -= 30
        session.delete(session.get(Account, "b"))
        session.flush()
        return len(session.query(Account).all()), session.query(sa.func.sum(Account.balance)).scalar()


def rollback() -> object:
    """What was flushed is undone, and objects are as they were."""
    with Unit.make() as session:
        account = session.get(Account, "a")
        account.balance = 0
        session.flush()
        session.rollback()
        return account.balance


def savepoint() -> object:
    """A duplicate inside of a savepoint leaves the rest."""
    with Unit.make.begin() as session:
        session.get(Account, "a").owner = "z"
        try:
            with session.begin_nested():
                session.get(Account, "c").owner = "lost"
                session.flush()
                session.execute(sa.insert(Account).values(id="a", owner="w", balance=5))
        except sa.exc.IntegrityError as error:
            code = error.orig.pgcode
        return code, session.get(Account, "c").owner


def reader() -> object:
    """An object that was read with a lock can be changed and saved."""
    with Unit.make.begin() as session:
        account = session.get(Account, "a", with_for_update=True)
        account.balance *= 2
    return None


def and_rows(step: Callable[[], object]) -> Callable[[], object]:
    """The step, and what others see after it."""
    return lambda: (step(), rows())


def main() -> int:
    """Tells the story to both, and compares."""
    pairs.prepare(DATABASE, [HBASE_TABLE], LOCAL, FOREIGN)
    steps = [
        ("commit", commit),
        ("rollback", rollback),
        ("savepoint", savepoint),
        ("SELECT ... FOR UPDATE", reader),
    ]
    return pairs.tell([(f"{name}: as with a local table", and_rows(step)) for name, step in steps], turn_to)


if __name__ == "__main__":
    raise SystemExit(main())
