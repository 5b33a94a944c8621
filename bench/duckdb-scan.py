"""Runs one query in DuckDB with one thread, for bench/files.

    duckdb-scan.py QUERY

Prints three lines: DuckDB's version, the query's CPU seconds, and its row.  The start of Python and DuckDB is not
counted, as that of a PostgreSQL session is not.
"""
import sys
import time

import duckdb


def main(query: str) -> None:
    connection = duckdb.connect(config={'threads': 1, 'autoinstall_known_extensions': False})
    connection.execute('SELECT 1').fetchall()
    before = time.process_time()
    row = connection.execute(query).fetchall()[0]
    seconds = time.process_time() - before
    print(duckdb.__version__, seconds, sep='\n')
    print(*(int(value) if isinstance(value, bool) else value for value in row))


if __name__ == '__main__':
    main(sys.argv[1])
