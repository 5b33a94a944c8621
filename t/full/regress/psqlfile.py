"""psqlfile.py - the statements of a file, as psql reads them."""

import re
from dataclasses import dataclass

TOKEN = re.compile(
    r"""(?P<comment>--[^\n]*|/\*.*?\*/)
      | (?P<quoted>[Ee]'(?:[^'\\]|\\.|'')*'|'(?:[^']|'')*'|"(?:[^"]|"")*"|(?P<dollar>\$\w*\$).*?(?P=dollar))
      | (?P<word>[^\W\d][\w$]*|\d[\w.]*|\s+)
      | (?P<joined>\\;)
      | (?P<command>\\[a-z?!]+[^\n]*)
      | (?P<variable>:(?:[a-z_]\w*|'\w+'|"\w+"))
      | (?P<other>::|.)""",
    re.S | re.X,
)
DATA = re.compile(r"[^\n]*\n(.*?)^\\\.$", re.S | re.M)


@dataclass
class Statement:
    """An SQL statement with the backslash command that ended it, if any; or a backslash command alone."""

    line: int
    sql: str
    command: str = ""
    argument: str = ""


class Reader:
    """Splits a psql script into statements."""

    def __init__(self, source: str) -> None:
        self.source = source
        self.position = 0

    def _made(self, begin: int, sql: str, command: str = "") -> Statement:
        name, _, argument = command[1:].partition(" ")
        return Statement(self.source.count("\n", 0, begin) + 1, sql.strip(), name, argument.strip())

    def next(self) -> Statement | None:
        """Returns the next statement, or None at the end of the script."""
        sql = ""
        depth = 0
        begin = self.position
        while token := TOKEN.match(self.source, self.position):
            self.position = token.end()
            kind, text = token.lastgroup, token.group()
            if not sql.strip():
                begin = token.start()
            if kind == "command":
                if not sql.strip() or text.startswith("\\g"):
                    return self._made(begin, sql, text)
            elif text == ";" and depth == 0:
                return self._made(begin, sql)
            elif kind != "comment":
                sql += ";" if kind == "joined" else text
                depth += (text == "(") - (text == ")")
        return self._made(begin, sql) if sql.strip() else None

    def data(self) -> str:
        """Consumes and returns the data lines that follow COPY … FROM STDIN."""
        found = DATA.match(self.source, self.position)
        if found is None:
            return ""
        self.position = found.end()
        return found.group(1)


def filled_in(sql: str, variables: dict[str, str]) -> str:
    """Returns the SQL with the psql variables that are defined replaced by their values."""

    def value(token: re.Match[str]) -> str:
        name = token.group().strip(":'\"")
        if token.lastgroup != "variable" or name not in variables:
            return token.group()
        quote = token.group()[1] if token.group()[1] in "'\"" else ""
        return quote + (variables[name].replace(quote, quote * 2) if quote else variables[name]) + quote

    return TOKEN.sub(value, sql)


def bare(sql: str) -> str:
    """Returns the SQL in lower case, with single spaces and emptied string literals, for matching its words."""

    def shown(token: re.Match[str]) -> str:
        is_string = token.lastgroup == "quoted" and token.group()[0] != '"'
        return "''" if is_string else token.group()

    return " ".join(TOKEN.sub(shown, sql).lower().split())
