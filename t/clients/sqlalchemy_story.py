"""sqlalchemy_story.py - SQLAlchemy uses foreign tables as it uses local ones.

A library with members and loans: relations, queries, pages, bulk writes,
versions of rows, and errors.  Needs a sandbox; prints TAP.
"""

import datetime

import sqlalchemy as sa
from sqlalchemy import orm
from sqlalchemy.dialects.postgresql import insert
from sqlalchemy.engine import Engine

import pairs

DATABASE = "tap_sqlalchemy"

LOCAL = """
CREATE TABLE member (
  id text COLLATE "C" PRIMARY KEY, name text, version int, tags jsonb);
CREATE TABLE loan (
  member text COLLATE "C", no int, book text, due date,
  PRIMARY KEY (member, no));
"""

FOREIGN = """
CREATE FOREIGN TABLE member (
  id text OPTIONS (column ':key') COLLATE "C" NOT NULL,
  name text, version int, tags jsonb)
  SERVER hbase OPTIONS (
    table_name 'tap_library_member', family 'a', row_marker 'a:_');
CREATE FOREIGN TABLE loan (
  member text OPTIONS (column ':key', terminator '|') COLLATE "C" NOT NULL,
  no int OPTIONS (column ':key', encoding 'ordered') NOT NULL,
  book text, due date)
  SERVER hbase OPTIONS (
    table_name 'tap_library_loan', family 'a', row_marker 'a:_');
"""

Base = orm.declarative_base()


class Loan(Base):  # type: ignore[misc,valid-type]
    """A loan, whose composite key begins with the member's key."""

    __tablename__ = "loan"
    member = sa.Column(sa.Text, sa.ForeignKey("member.id"), primary_key=True)
    no = sa.Column(sa.Integer, primary_key=True, autoincrement=False)
    book = sa.Column(sa.Text)
    due = sa.Column(sa.Date)


class Member(Base):  # type: ignore[misc,valid-type]
    """A member, with loans and a version counter that SQLAlchemy maintains."""

    __tablename__ = "member"
    id = sa.Column(sa.Text, primary_key=True)
    name = sa.Column(sa.Text)
    version = sa.Column(sa.Integer, nullable=False)
    tags = sa.Column(sa.JSON)
    loans = orm.relationship(
        Loan, order_by=Loan.no, cascade="all, delete-orphan"
    )
    __mapper_args__ = {"version_id_col": version}


class Library:
    """Holds the engine for the kind of tables under test, local or foreign."""

    engine: Engine


def session() -> orm.Session:
    """Returns a new session."""
    return orm.Session(Library.engine)


def turn_to(kind: str) -> None:
    """Connects to the "local" or "hbase" tables, and resets them to the initial rows."""
    Library.engine = sa.create_engine(
        f"postgresql+psycopg2:///{DATABASE}",
        connect_args={"options": pairs.search_path(kind)},
        poolclass=sa.pool.NullPool,
    )
    with session() as db:
        db.execute(sa.delete(Loan))
        db.execute(sa.delete(Member))
        for n in range(1, 7):
            loans = [
                Loan(no=k, book=f"book {k}", due=datetime.date(2024, n, k))
                for k in range(1, n)
            ]
            db.add(
                Member(
                    id=f"m{n}", name=f"Name {n}", tags={"n": n}, loans=loans
                )
            )
        db.commit()


def rows() -> object:
    """Returns the committed rows of both tables, read in a new session."""
    with session() as db:
        members = db.execute(
            sa.select(
                Member.id, Member.name, Member.version, Member.tags
            ).order_by(Member.id)
        )
        loans = db.execute(
            sa.select(Loan.member, Loan.no, Loan.book, Loan.due).order_by(
                Loan.member, Loan.no
            )
        )
        return [tuple(row) for row in members], [tuple(row) for row in loans]


def relations() -> object:
    """Checks that every loading strategy finds the same related objects."""
    told = []
    for load in (
        orm.lazyload,
        orm.joinedload,
        orm.selectinload,
        orm.subqueryload,
    ):
        with session() as db:
            members = (
                db.execute(
                    sa.select(Member)
                    .options(load(Member.loans))
                    .order_by(Member.id)
                )
                .unique()
                .scalars()
            )
            told.append(
                [
                    (member.id, [loan.book for loan in member.loans])
                    for member in members
                ]
            )
    assert told[0][2] == ("m3", ["book 1", "book 2"]) and all(
        one == told[0] for one in told
    ), told
    return told


def queries() -> object:
    """Runs queries with pagination, aggregates, windows, key parts and conditions on related rows."""
    late = sa.select(Loan.member).where(Loan.due > datetime.date(2024, 5, 1))
    ranked = sa.select(
        Loan.member,
        Loan.no,
        sa.func.row_number()
        .over(partition_by=Loan.member, order_by=Loan.no.desc())
        .label("rank"),
    ).subquery()
    with session() as db:
        return [
            [
                list(
                    db.execute(
                        sa.select(Member.id)
                        .order_by(Member.id)
                        .limit(2)
                        .offset(n)
                    ).scalars()
                )
                for n in (0, 2, 4, 6)
            ],
            [
                tuple(row)
                for row in db.execute(
                    sa.select(
                        Loan.member, sa.func.count(), sa.func.max(Loan.due)
                    )
                    .group_by(Loan.member)
                    .order_by(Loan.member)
                )
            ],
            list(
                db.execute(
                    sa.select(Member.name)
                    .where(Member.id.in_(late))
                    .order_by(Member.id)
                ).scalars()
            ),
            list(
                db.execute(
                    sa.select(Member.id)
                    .where(~Member.loans.any())
                    .order_by(Member.id)
                ).scalars()
            ),
            list(
                db.execute(
                    sa.select(Loan.book)
                    .where(Loan.member == "m4", Loan.no >= 2)
                    .order_by(Loan.no)
                ).scalars()
            ),
            [
                tuple(row)
                for row in db.execute(
                    sa.select(ranked)
                    .where(ranked.c.rank == 1)
                    .order_by(ranked.c.member)
                )
            ],
            db.get(Loan, ("m3", 2)).book,
            [
                len(part)
                for part in db.execute(
                    sa.select(Loan.no),
                    execution_options={"stream_results": True},
                ).partitions(4)
            ],
        ]


def cascades() -> object:
    """Checks that loans are deleted with their member, or when they are removed from the member's list."""
    with session() as db:
        member = db.get(Member, "m4")
        member.loans.pop(0)
        member.loans.append(Loan(no=9, book="last"))
        db.delete(db.get(Member, "m3"))
        db.commit()
    with session() as db:
        assert [loan.no for loan in db.get(Member, "m4").loans] == [
            2,
            3,
            9,
        ] and db.get(Loan, ("m3", 1)) is None
    return rows()


def stale() -> object:
    """Checks that saving an object fails if another session has saved it since it was read."""
    with session() as one, session() as other:
        mine, theirs = one.get(Member, "m1"), other.get(Member, "m1")
        theirs.name = "first"
        other.commit()
        mine.name = "second"
        try:
            one.commit()
        except orm.exc.StaleDataError:
            one.rollback()
            return "stale", rows()
    raise AssertionError("the second one was saved, too")


def bulk() -> object:
    """Runs bulk inserts and updates, a merge, and inserts with ON CONFLICT."""
    with session() as db:
        db.bulk_insert_mappings(
            Member,
            [{"id": f"b{n}", "name": "bulk", "version": 1} for n in range(50)],
        )
        db.bulk_update_mappings(
            Member,
            [
                {"id": f"b{n}", "name": "again", "version": 1}
                for n in range(0, 50, 7)
            ],
        )
        db.merge(Member(id="m1", name="merged"))
        changed = db.execute(
            sa.update(Loan)
            .where(Loan.no == 1)
            .values(book=Loan.book + "!")
            .returning(Loan.member)
        ).fetchall()
        added = db.execute(
            insert(Loan)
            .values([{"member": "m2", "no": n, "book": "new"} for n in (1, 2)])
            .on_conflict_do_nothing()
        )
        again = insert(Loan).values(
            [{"member": "m2", "no": n, "book": "upsert"} for n in (1, 3)]
        )
        added_up = db.execute(
            again.on_conflict_do_update(
                index_elements=["member", "no"],
                set_={"book": Loan.book + again.excluded.book},
            ).returning(Loan.no, Loan.book)
        ).fetchall()
        assert sorted(tuple(row) for row in added_up) == [
            (1, "book 1!upsert"),
            (3, "upsert"),
        ], added_up
        told = (
            sorted(row[0] for row in changed),
            added.rowcount,
            db.execute(sa.delete(Member).where(Member.id < "b2")).rowcount,
        )
        db.commit()
    assert told == (["m2", "m3", "m4", "m5", "m6"], 1, 12), told
    return told, rows()


def failures() -> object:
    """Returns the exception classes and SQLSTATEs for duplicate and missing keys."""
    told = []
    for wrong in (
        Member(id="m1", name="taken"),
        Member(name="no key"),
        Loan(member="m6", no=1),
    ):
        with session() as db:
            db.add(wrong)
            try:
                db.commit()
            except sa.exc.IntegrityError as error:
                told.append((type(error.orig).__name__, error.orig.pgcode))
            except orm.exc.FlushError as error:
                told.append((type(error).__name__, ""))
    assert len(told) == 3 and told[0] == ("UniqueViolation", "23505"), told
    return told, rows()


def main() -> int:
    """Runs all steps on local and on foreign tables, and returns the number of failures."""
    pairs.prepare(
        DATABASE, ["tap_library_member", "tap_library_loan"], LOCAL, FOREIGN
    )
    return pairs.tell(
        [
            ("related objects are loaded in every way", relations),
            ("queries are answered the same", queries),
            ("related objects are saved and deleted with theirs", cascades),
            ("an object that another session saved is not overwritten", stale),
            ("bulk writes leave the same rows", bulk),
            ("failures have the same classes and codes", failures),
        ],
        turn_to,
    )


if __name__ == "__main__":
    raise SystemExit(main())
