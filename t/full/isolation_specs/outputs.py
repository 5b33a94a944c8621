"""outputs.py - reads the output of isolationtester, and describes how two outputs differ."""

import hashlib
import re
from dataclasses import dataclass

# A step's result with more characters is described by its beginning and a digest.
LONGEST_RESULT = 110

WAITING = " <waiting ...>"
COMPLETED = "<... completed>"
NOTICE = re.compile(r"(?m)^(\w+): (NOTICE: .*)\n")

# After one of these errors the rest of a permutation is not compared.  A refused step aborts its
# transaction, and the timers of the sessions decide which of them a deadlock ends.
FINAL_ERRORS = (
    "cannot execute MERGE", "cannot move a row out of foreign partition", "have no ctid", "RETURNING cannot show",
    "deadlock detected",
)


@dataclass
class Step:
    """The result of one step of a permutation."""

    resumed_after: str = ""  # the last step started before this one resumed; empty if it did not wait
    output: str = ""
    is_ordered: bool = False  # whether the order of its rows is compared


@dataclass
class Permutation:
    """A permutation's output.  Notices are kept by session, since they are printed beside any running step."""

    steps: dict[str, Step]
    notices: dict[str, list[str]]


def step_texts(spec: str) -> dict[str, str]:
    """Returns the SQL of each step, which isolationtester prints before its result."""
    code = re.sub(r"(?m)^#.*", "", spec)
    return {name: sql.strip() for name, sql in re.findall(r'(?s)\bstep\s+"?(\w+)"?\s*\{(.*?)\}', code)}


def _permutation(text: str, sql: dict[str, str]) -> Permutation:
    notices: dict[str, list[str]] = {}
    for session, notice in NOTICE.findall(text):
        notices.setdefault(session, []).append(notice)
    steps: dict[str, Step] = {}
    latest: dict[str, Step] = {}
    started = ""
    before, *parts = re.split(r"(?m)^step (\w+): ", NOTICE.sub("", text))
    steps["setup"] = Step(output=before)
    for name, printed in zip(parts[::2], parts[1::2]):
        if printed.startswith(COMPLETED):
            latest[name].resumed_after = started
            latest[name].output += printed.removeprefix(COMPLETED)
            continue
        # A repeated step gets an apostrophe appended to its name.
        started = name
        while started in steps:
            started += "'"
        output = printed.lstrip().removeprefix(sql[name])
        waits = WAITING in output
        is_ordered = "order by" in sql[name].lower()
        steps[started] = latest[name] = Step("the end" if waits else "", output.replace(WAITING, ""), is_ordered)
    return Permutation(steps, notices)


def read(output: str, sql: dict[str, str]) -> dict[str, Permutation]:
    """Parses isolationtester's output into permutations, keyed by their lists of steps."""
    parts = re.split(r"(?m)^starting permutation: (.*)\n", output)[1:]
    return {name: _permutation(text, sql) for name, text in zip(parts[::2], parts[1::2])}


def _result(output: str, is_ordered: bool) -> str:
    """Returns a step's rows and messages on one line, without details that depend on how tables are stored."""
    text = re.sub(r"(?ms)^QUERY PLAN *\n.*?^\(\d+ rows?\)$", "", output)
    text = re.sub(r"\|\(\d+,\d+\) *\|", "|ctid|", text)
    text = re.sub(r"duplicate (row key in foreign table|key value violates) .*", "duplicate key", text)
    text = re.sub(r'HBase table "\w+"', "HBase table", text)
    text = re.sub(r"(?m)^.*\n[-+]+\n", "", text).replace("(0 rows)", "no rows")
    text = re.sub(r"\(\d+ rows?\)|\w+: WARNING: +there is no transaction in progress", "", text)
    lines = [re.sub(r" *\| *", "|", " ".join(line.split())) for line in text.splitlines() if line.strip()]
    return ", ".join(lines if is_ordered else sorted(lines)) or "nothing"


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:8]


def _shortened(result: str) -> str:
    return result if len(result) <= LONGEST_RESULT else f"{result[:LONGEST_RESULT - 30].rstrip()}... #{_digest(result)}"


def _notice_differences(expected: Permutation, actual: Permutation) -> list[str]:
    lines = []
    for session in sorted(expected.notices.keys() | actual.notices.keys()):
        local, foreign = expected.notices.get(session, []), actual.notices.get(session, [])
        if sorted(foreign) != sorted(local):
            lines.append(f"{session} has {len(foreign)} notices #{_digest(repr(foreign))} in place of {len(local)}")
        elif foreign != local:
            lines.append(f"{session} has its notices in another order")
    return lines


def differences(expected: Permutation, actual: Permutation) -> list[str]:
    """Returns one line for each difference, which says what the foreign tables did."""
    for name, step in actual.steps.items():
        for error in FINAL_ERRORS:
            if error in step.output and error not in expected.steps[name].output:
                return [f'a step fails with "{error}"']
    lines = []
    for name, local in expected.steps.items():
        foreign = actual.steps.get(name)
        if foreign is None:
            lines.append(f"{name} does not run")
            continue
        if foreign.resumed_after != local.resumed_after:
            until = foreign.resumed_after
            lines.append(f"{name} waits until {until}" if until else f"{name} does not wait")
        result = _result(foreign.output, foreign.is_ordered)
        if result != _result(local.output, local.is_ordered):
            lines.append(f"{name} gives {_shortened(result)}")
    return lines + _notice_differences(expected, actual)
