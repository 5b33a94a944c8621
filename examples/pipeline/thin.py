"""thin.py - the members through Phoenix's query server, without Java.

    python thin.py URL                      prints all, a line for each
    python thin.py URL ID NAME CITY BORN    writes one

phoenix.sql has declared the table.  URL is the query server's, such as
http://127.0.0.1:8765.
"""

import sys

import phoenixdb

COLUMNS = '"id", "name", "city", "born"'
WRITE = f'UPSERT INTO "member" ({COLUMNS}) VALUES (?, ?, ?, ?)'
READ = f'SELECT {COLUMNS}, "email" FROM "member" ORDER BY "id"'


def main(url: str, *member: str) -> None:
    """Writes the given member, or prints all members if none is given."""
    with phoenixdb.connect(url, autocommit=True) as db, db.cursor() as cursor:
        if member:
            card, name, city, born = member
            cursor.execute(WRITE, (card, name, city, int(born)))
            return
        cursor.execute(READ)
        for row in cursor:
            print(*("" if field is None else field for field in row), sep="\t")


if __name__ == "__main__":
    if len(sys.argv) not in (2, 6):
        sys.exit(__doc__)
    main(*sys.argv[1:])
