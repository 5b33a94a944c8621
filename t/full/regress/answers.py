"""answers.py - a server's results for a statement, and the comparison of two such answers."""

import re
from collections.abc import Callable
from dataclasses import dataclass, field

from psycopg import pq

from regress.psqlfile import bare

type Row = tuple[str | None, ...]

# Matches the names of the key columns that were added to tables without a primary key.
ADDED_KEY = re.compile("htkk*")

# Matches notices that are not compared: only foreign tables raise them, or they name the harness's objects.
NOT_SHARED = re.compile(
    "drop cascades to|other objects|(existing rows of|skipped scanning) foreign table|does not get the index"
)

# Known refusals of foreign tables (docs/operate/troubleshooting.md, and PostgreSQL's manual): a message pattern for
# each SQLSTATE.
REFUSED = {
    "42P10": "no unique or exclusion constraint matching",
    "42704": 'constraint ".*" (for table|of relation) ".*" does not exist',
    "42809": "not a table|cannot apply USING|"
    "is a foreign table|(index|policy|copy|attach|lock|ALTER action|referenced) .*"
    "|cannot create unique index|cannot have rules",
    "42803": "must appear in the GROUP BY clause",
    "42703": r'column "?(\w+\.)?(ctid|xmin|xmax|cmin|cmax|tableoid)"? does not exist',
    "0A000": "cannot execute MERGE|constraints are not supported on foreign tables|WHERE CURRENT OF"
    '|rows of foreign table ".*" have no |key column ".*" cannot be changed|key column ".*" of foreign table'
    "|cannot move a row out of foreign partition|cannot PREPARE a transaction|cannot (attach|create) foreign"
    "|cannot create unique constraint on relation|TABLESAMPLE clause|transition tuples from child foreign tables",
    "HV004": r"cannot have type (money|reg\w+|oid|xid)",
    "22023": "row key of foreign table .* must not be empty",
    "55000": "cursor can only scan forward|portal .* cannot be run",
}


@dataclass
class Result:
    """The result of one command: rows (lines for COPY), or an error with its SQLSTATE."""

    tag: str = ""
    columns: list[str] = field(default_factory=list)
    rows: list[Row] = field(default_factory=list)
    state: str = ""
    message: str = ""


@dataclass
class Answer:
    """All results of a query string, and its notices."""

    results: list[Result]
    notices: list[str]

    @property
    def failure(self) -> Result | None:
        """Returns the result that is an error, if any."""
        return next((result for result in self.results if result.state), None)

    def is_refusal(self) -> bool:
        """Returns whether the answer is a known refusal of foreign tables."""
        error = self.failure
        return error is not None and re.search(REFUSED.get(error.state, "(?!)"), error.message) is not None


def _text(value: bytes | None) -> str | None:
    return None if value is None else value.decode("utf-8", "replace")


class Session:
    """A connection that returns all results, errors and notices of the server."""

    def __init__(self, database: str, side: str = "") -> None:
        self.database = database
        self.side = side
        self.variables: dict[str, str] = {}
        self.notices: list[str] = []
        self.connect()

    def connect(self, role: str = "") -> None:
        """Opens a new connection, as \\c does."""
        user = f" user={role}" if role else ""
        self.connection = pq.PGconn.connect(f"dbname={self.database}{user}".encode())
        if self.connection.status != pq.ConnStatus.OK:
            raise SystemExit(f"{self.database}: {_text(self.connection.error_message)}")
        self.connection.notice_handler = lambda result: self.notices.append(
            _text(result.error_field(pq.DiagnosticField.MESSAGE_PRIMARY)) or ""
        )

    def close(self) -> None:
        """Closes the connection, as is needed before its database is copied or dropped."""
        self.connection.finish()

    def state(self) -> pq.TransactionStatus:
        """Returns the connection's transaction status."""
        return pq.TransactionStatus(self.connection.transaction_status)

    def _copied(self) -> list[Row]:
        rows: list[Row] = []
        while (line := self.connection.get_copy_data(0))[0] > 0:
            rows.append((_text(bytes(line[1])),))
        return rows

    def _result(self, result: pq.abc.PGresult, data: Callable[[], str]) -> Result:
        status = pq.ExecStatus(result.status)
        if status == pq.ExecStatus.FATAL_ERROR:
            state, message = (
                _text(result.error_field(part)) or ""
                for part in (pq.DiagnosticField.SQLSTATE, pq.DiagnosticField.MESSAGE_PRIMARY)
            )
            return Result(state=state or "lost", message=message)
        if status == pq.ExecStatus.COPY_IN:
            self.connection.put_copy_data(data().encode())
            self.connection.put_copy_end()
        if status == pq.ExecStatus.COPY_OUT:
            return Result("COPY", ["line"], self._copied())
        places = range(result.nfields)
        return Result(
            _text(result.command_status) or "",
            [_text(result.fname(i)) or "" for i in places],
            [tuple(_text(result.get_value(n, i)) for i in places) for n in range(result.ntuples)],
        )

    def run(self, sql: str, data: Callable[[], str] = str) -> Answer:
        """Runs a query string.  data() supplies the input if the server asks for that of COPY FROM STDIN."""
        self.notices = []
        results = []
        self.connection.send_query(sql.encode())
        while (result := self.connection.get_result()) is not None:
            results.append(self._result(result, data))
        if self.connection.status != pq.ConnStatus.OK:
            raise SystemExit(f"{self.database}: the connection was lost by: {sql}")
        return Answer(results, self.notices)

    def ask(self, sql: str) -> list[Row]:
        """Returns the rows of a query that must succeed."""
        answer = self.run(sql)
        if error := answer.failure:
            raise SystemExit(f"{self.database}: {error.state} {error.message}: {sql}")
        return answer.results[-1].rows


# ---- comparing ----


def _plain(value: str | None) -> str | None:
    """Normalizes what differs between the sides: names of roles and databases, and added keys in whole rows."""
    if value is None:
        return None
    named = re.sub(r"\breg[lf]_|\breg_[lf]\b", "regress_", value)
    return re.sub(r"(?<=[,:])\d{4,5}(?=[,)}])|, \d{4,5}(?=[,)])", "KEY", named)


def _sortable(row: Row) -> tuple[tuple[bool, str], ...]:
    return tuple((value is None, value or "") for value in row)


def _rows(result: Result) -> list[Row]:
    shown = [i for i, name in enumerate(result.columns) if not ADDED_KEY.fullmatch(name)]
    return [tuple(_plain(row[i]) for i in shown) for row in result.rows]


def _is_close(a: str | None, b: str | None) -> bool:
    """Returns whether two values are equal or nearly so, since floating-point sums depend on the order of rows."""
    if a == b:
        return True
    try:
        x, y = float(a or ""), float(b or "")
    except ValueError:
        return False
    return abs(x - y) <= 1e-9 * max(abs(x), abs(y))


def _order(sql: str, columns: list[str]) -> list[int] | None:
    """Returns the indexes of the result columns that ORDER BY begins with, or None without ORDER BY."""
    outside = bare(sql)
    while (inner := re.sub(r"\([^()]*\)", "~", outside)) != outside:
        outside = inner
    _, found, items = outside.rpartition("order by ")
    if not found:
        return None
    places = []
    for item in re.sub(r"\b(limit|offset|fetch|for)\b.*", "", items).split(","):
        name = re.sub(r" (asc|desc|using|nulls|collate)\b.*", "", item.strip()).split(".")[-1].strip('"')
        if name.isdecimal() and int(name) <= len(columns):
            places.append(int(name) - 1)
        elif columns.count(name) == 1:
            places.append(columns.index(name))
        else:
            break
    return places


def _difference(sql: str, near: Result, far: Result) -> str:
    if near.state or far.state:
        return "" if near.state == far.state else f"{near.state or 'no error'}, not {far.state or 'no error'}"
    if re.match("explain |drop table |truncate |vacuum ", bare(sql)):
        return ""
    if not near.columns and not far.columns:
        return "" if near.tag == far.tag else f"{near.tag}, not {far.tag}"
    a, b = _rows(near), _rows(far)
    sorted_a, sorted_b = sorted(a, key=_sortable), sorted(b, key=_sortable)
    if len(a) != len(b) or not all(
        len(x) == len(y) and all(map(_is_close, x, y)) for x, y in zip(sorted_a, sorted_b)
    ):
        return "other rows"
    places = _order(sql, near.columns)
    if places and [[row[i] for i in places] for row in near.rows] != [[row[i] for i in places] for row in far.rows]:
        return "another order"
    return ""


def difference(sql: str, near: Answer, far: Answer) -> str:
    """Describes how two answers differ; returns an empty string if they agree."""
    if len(near.results) != len(far.results):
        return "another number of results"
    found = [words for a, b in zip(near.results, far.results) if (words := _difference(sql, a, b))]
    if found:
        return found[0]
    told, told_far = (
        sorted(_plain(said) or "" for said in answer.notices if not NOT_SHARED.search(said)) for answer in (near, far)
    )
    return "" if told == told_far else "other notices"
