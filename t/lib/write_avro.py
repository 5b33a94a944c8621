"""write_avro.py JOBS - writes Avro containers with fastavro.  HTableAvro.pm describes the jobs."""
import json
import struct
import sys
from typing import Any

import fastavro
import fastavro.write


def branch_name(schema: Any) -> str:
    """Returns the name by which fastavro is told the branch of a union."""
    return str(schema if isinstance(schema, str) else schema.get("name", schema["type"]))


def value_of(schema: Any, given: Any, named: dict[str, Any]) -> Any:
    if isinstance(schema, list):
        branch = schema[int(given[0])]
        return branch_name(branch), value_of(branch, given[1], named)
    if isinstance(schema, str):
        schema = named.get(schema, {"type": schema})
    kind = schema["type"]
    if kind == "record":
        return {field["name"]: value_of(field["type"], part, named) for field, part in zip(schema["fields"], given)}
    if kind == "array":
        return [value_of(schema["items"], item, named) for item in given]
    if kind == "map":
        return {key: value_of(schema["values"], item, named) for key, item in given.items()}
    if kind in ("float", "double"):
        return struct.unpack(">f" if kind == "float" else ">d", bytes.fromhex(given))[0]
    if kind in ("bytes", "fixed"):
        return bytes.fromhex(given)
    if kind in ("int", "long"):
        return int(given)
    return bool(int(given)) if kind == "boolean" else given


def write(job: dict[str, Any]) -> None:
    named: dict[str, Any] = {}
    schema = fastavro.parse_schema(json.loads(job["schema"]), named)
    with open(job["path"], "wb") as out:
        writer = fastavro.write.Writer(out, json.loads(job["schema"]), codec=job["codec"], sync_interval=1 << 30)
        for block in job["blocks"]:
            for record in block:
                writer.write(value_of(schema, record, named))
            writer.flush()


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as jobs:
        for one in json.load(jobs):
            write(one)
