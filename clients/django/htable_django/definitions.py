"""Parses the SQL that the views htable_foreign_keys and htable_indexes show."""

import re
from dataclasses import dataclass

# A quoted identifier, a string, a word, or any other character.  Quotes inside are doubled.
TOKEN = re.compile(r""""(?:[^"]|"")*"|'(?:[^']|'')*'|[\w$]+|\S""")

# A token, or the comma-separated members of a pair of parentheses.
type Item = str | list[list[Item]]


@dataclass(frozen=True)
class ForeignKey:
    """The columns of a foreign key, those to which they refer, and its action as in pg_constraint.confdeltype."""

    columns: list[str]
    referenced_columns: list[str]
    on_delete: str


@dataclass(frozen=True)
class Index:
    """An index.  As in pg_index, the INCLUDE columns come last, and an expression has no name."""

    method: str
    columns: list[str | None]
    key_count: int
    descending: list[bool]
    options: list[str] | None


def split(sql: str) -> list[list[Item]]:
    """Returns the comma-separated members of the text, each with its parentheses nested."""
    open_lists: list[list[list[Item]]] = [[[]]]
    for token in TOKEN.findall(sql):
        if token == "(":
            inner: list[list[Item]] = [[]]
            open_lists[-1][-1].append(inner)
            open_lists.append(inner)
        elif token == ")":
            open_lists.pop()
        elif token == ",":
            open_lists[-1].append([])
        else:
            open_lists[-1][-1].append(token)
    return open_lists[0]


def unquote(token: Item) -> str:
    """Returns the name that an identifier stands for, or the value of a string."""
    assert isinstance(token, str)
    return token[1:-1].replace(token[0] * 2, token[0]) if token[0] in "\"'" else token


def names(members: list[list[Item]]) -> list[str]:
    """Returns the names of a list of columns."""
    return [unquote(member[0]) for member in members]


def parse_foreign_key(sql: str) -> ForeignKey:
    """Parses "FOREIGN KEY (...) REFERENCES table(...) [ON UPDATE action] [ON DELETE action] ..."."""
    items = split(sql)[0]
    lists = [item for item in items if isinstance(item, list)]
    # Names that are in upper case are quoted, so they are not taken for these key words.
    match items[items.index("DELETE") + 1:] if "DELETE" in items else []:
        case ["CASCADE", *_]:
            on_delete = "c"
        case ["RESTRICT", *_]:
            on_delete = "r"
        case ["SET", "NULL", *_]:
            on_delete = "n"
        case ["SET", "DEFAULT", *_]:
            on_delete = "d"
        case _:
            on_delete = "a"
    return ForeignKey(names(lists[0]), names(lists[1]), on_delete)


def parse_index(sql: str) -> Index:
    """Parses "CREATE INDEX name ON table USING method (...) [INCLUDE (...)] [WITH (...)] [WHERE ...]"."""
    items = split(sql)[0]
    # Names that are in upper case are quoted, so they are not taken for these key words.
    items = items[items.index("USING") + 1:items.index("WHERE") if "WHERE" in items else None]
    lists = {unquote(word): members for word, members in zip(items[::2], items[1::2]) if isinstance(members, list)}
    method = unquote(items[0])
    elements = lists[method] + lists.get("INCLUDE", [])
    return Index(
        method,
        [None if isinstance(element[0], list) else unquote(element[0]) for element in elements],
        len(lists[method]),
        ["DESC" in element for element in elements],
        [f"{unquote(option[0])}={unquote(option[-1])}" for option in lists.get("WITH", [])] or None,
    )
