"""orm.py - SQLAlchemy's unit of work behaves with a foreign table as with a local one.

The same steps run on both tables: commits, rollbacks, savepoints and failures.
Needs a sandbox; prints TAP.
"""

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
    """A row of the table "account", which is local or foreign."""

    __tablename__ = "account"
    id = sa.Column(sa.Text, primary_key=True)
    owner = sa.Column(sa.Text)
    balance = sa.Column(sa.BigInteger)


class Unit:
    """Holds the session factory for the kind of table under test, local or foreign."""

    make: orm.sessionmaker


def turn_to(kind: str) -> None:
    """Connects to the "local" or "hbase" table, and resets it to the initial rows."""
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
    """Returns the committed rows, read in another session."""
    with Unit.make() as other:
        return [(row.id, row.owner, row.balance) for row in other.query(Account).order_by(Account.id)]


def commit() -> object:
    """Commits new, changed and deleted objects in one flush."""
    with Unit.make.begin() as session:
        session.add(Account(id="d", owner="y", balance=1))
        session.get(Account, "a").balance -= 30
        session.delete(session.get(Account, "b"))
        session.flush()
        return len(session.query(Account).all()), session.query(sa.func.sum(Account.balance)).scalar()


def rollback() -> object:
    """Rolls back a flushed change, and returns the object's restored balance."""
    with Unit.make() as session:
        account = session.get(Account, "a")
        account.balance = 0
        session.flush()
        session.rollback()
        return account.balance


def savepoint() -> object:
    """Inserts a duplicate key inside a savepoint, which must keep the transaction's earlier change."""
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
    """Wraps a step so that it also returns the committed rows afterwards."""
    return lambda: (step(), rows())


def main() -> int:
    """Runs all steps on the local and the foreign table, and returns the number of failures."""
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
