"""write_records.py SEED COUNT - writes cells of random schemas with fastavro and with Google's Protobuf library.

It prints one JSON line for each schema: `options` of the column, and `cells`.  A cell is its bytes in hexadecimal, and
the JSON text of what the library reads from them, or null if the library refuses them.
"""
import base64
import datetime
import decimal
import io
import json
import math
import pathlib
import random
import struct
import sys
import tempfile
import uuid
from typing import Any

import fastavro
import grpc_tools
from google.protobuf import descriptor_pb2, descriptor_pool, message, message_factory
from grpc_tools import protoc

CELLS_PER_SCHEMA = 6
MAX_DEPTH = 3

type Cell = tuple[str, str | None]


def random_integer(bits: int, signed: bool = True) -> int:
    low, high = (-(1 << bits - 1), (1 << bits - 1) - 1) if signed else (0, (1 << bits) - 1)
    return random.choice([0, 1, low, high, random.randint(low, high), random.randint(max(low, -300), 300)])


def random_float(is_single: bool) -> float:
    exact = [0.0, random.randint(-8000, 8000) / 8, math.inf, -math.inf, math.nan]
    return random.choice(exact + ([0.1] if is_single else [random.random(), 1e-300, 1.7976931348623157e308]))


def random_text() -> str:
    return "".join(random.choices(["a", "B", " ", '"', "\\", "\n", "\x01", "é", "漱", "😀"], k=random.randint(0, 5)))


def float_as_json(number: float) -> Any:
    if not math.isfinite(number):
        return "NaN" if math.isnan(number) else "Infinity" if number > 0 else "-Infinity"
    return 0.1 if number == struct.unpack("f", struct.pack("f", 0.1))[0] else number


def as_json(value: Any) -> Any:
    """Converts what a library has read to the JSON that the manual promises."""
    if isinstance(value, dict):
        return {key: as_json(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_json(item) for item in value]
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    if isinstance(value, (float, decimal.Decimal)):
        return float_as_json(float(value))
    if isinstance(value, datetime.datetime):
        return value.isoformat().replace("000+", "+")
    return str(value) if isinstance(value, (datetime.date, uuid.UUID)) else value


# ---- Avro ----

class AvroSchemas:
    """Makes a random schema, and values of it."""

    PRIMITIVES = ["boolean", "int", "long", "float", "double", "bytes", "string"]
    LOGICAL = [{"type": "int", "logicalType": "date"}, {"type": "long", "logicalType": "timestamp-millis"},
               {"type": "string", "logicalType": "uuid"},
               {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}]

    def __init__(self) -> None:
        self.named: dict[str, Any] = {}

    def define(self, kind: str, **attributes: Any) -> dict[str, Any]:
        name = f"{random.choice(['shop', 'a.b'])}.T{len(self.named)}"
        self.named[name] = {"type": kind, "name": name, "doc": "ignored", **attributes}
        return dict(self.named[name])

    def record(self, depth: int) -> dict[str, Any]:
        fields: list[dict[str, Any]] = []
        record = self.define("record", fields=fields)
        fields.extend({"name": f"f{i}", "type": self.any_type(depth + 1)} for i in range(random.randint(1, 5)))
        return record

    def any_type(self, depth: int) -> Any:
        kind = random.randrange(10 if depth < MAX_DEPTH else 5)
        if kind < 2:
            return random.choice(self.PRIMITIVES)
        if kind == 2:
            return random.choice(self.LOGICAL)
        if kind == 3:
            return self.define("enum", symbols=["A", "B"]) if random.random() < 0.5 else self.define("fixed", size=3)
        if kind == 4:
            return ["null", random.choice(list(self.named))]
        if kind == 5:
            return [random.choice(["long", "string"]), "null", self.record(depth)]
        if kind < 8:
            return {"type": "array", "items": self.any_type(depth + 1)} if kind == 6 else \
                {"type": "map", "values": self.any_type(depth + 1)}
        return self.record(depth)

    def value(self, schema: Any, depth: int = 0) -> Any:
        if isinstance(schema, list):
            branch = "null" if depth > 2 * MAX_DEPTH else random.choice(schema)
            return branch if isinstance(branch, str) else branch["name"], self.value(branch, depth + 1)
        schema = self.named.get(schema, {"type": schema}) if isinstance(schema, str) else schema
        count = random.randint(0, 3)
        makers = {
            "null": lambda: None, "boolean": lambda: count > 1, "string": random_text,
            "int": lambda: random_integer(32), "long": lambda: random_integer(64),
            "float": lambda: random_float(True), "double": lambda: random_float(False),
            "bytes": lambda: random.randbytes(count), "fixed": lambda: random.randbytes(3),
            "enum": lambda: random.choice(schema["symbols"]), "date": lambda: random.randint(-1000, 30000),
            "timestamp-millis": lambda: random.randint(0, 2 * 10**9) * 1000 + random.choice([0, 123]),
            "uuid": lambda: str(uuid.UUID(int=random.getrandbits(128))),
            "decimal": lambda: decimal.Decimal(random.randint(-10**8, 10**8)) / 100,
            "array": lambda: [self.value(schema["items"], depth + 1) for _ in range(count)],
            "map": lambda: {random_text(): self.value(schema["values"], depth + 1) for _ in range(count)},
            "record": lambda: {field["name"]: self.value(field["type"], depth + 1) for field in schema["fields"]}}
        make: Any = makers[schema.get("logicalType", schema["type"])]
        return make()


def avro_cell(schema: Any, framing: str, value: Any) -> tuple[bytes, Any]:
    out = io.BytesIO()
    if framing == "container":
        fastavro.writer(out, schema, [value], codec=random.choice(["null", "deflate", "bzip2", "xz"]))
        return out.getvalue(), next(fastavro.reader(io.BytesIO(out.getvalue())))
    fastavro.schemaless_writer(out, schema, value)
    fingerprint = fastavro.schema.fingerprint(fastavro.schema.to_parsing_canonical_form(schema), "CRC-64-AVRO")
    header = {"none": b"", "confluent": b"\0\0\0\1\2", "single_object": b"\xc3\x01" + bytes.fromhex(fingerprint)}
    return header[framing] + out.getvalue(), fastavro.schemaless_reader(io.BytesIO(out.getvalue()), schema)


def avro_case() -> tuple[dict[str, str], list[Cell]]:
    schemas = AvroSchemas()
    schema = schemas.record(0)
    options = {"encoding": "avro", "framing": random.choice(["none", "confluent", "single_object", "container"])}
    cells: list[Cell] = []
    if options["framing"] != "container":
        options["schema"] = json.dumps(schema)
    for _ in range(CELLS_PER_SCHEMA):
        cell, read = avro_cell(schema, options["framing"], schemas.value(schema))
        # No encoding of a value begins with that of another, so each cut and each extension is invalid.
        cells += [(cell.hex(), json.dumps(as_json(read))), (cell[:random.randrange(len(cell))].hex(), None),
                  (cell.hex() + "00", None)]
    return options, cells


# ---- Protobuf ----

class ProtoFiles:
    """Makes the lines of a random .proto file.  Those that only the newer version has end with NEW."""

    NEW = " // new"
    KEYS = ["int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32", "sfixed64",
            "bool", "string"]
    MESSAGES = 3

    def __init__(self) -> None:
        self.is_proto2 = random.random() < 0.5
        self.numbers = random.sample([*range(1, 200), 2047, 2048, 100_000, (1 << 29) - 1], 150)
        self.lines = [f'syntax = "proto{2 if self.is_proto2 else 3}";', "package shop.v1;",
                      'import "google/protobuf/timestamp.proto";',
                      "message Unused { optional google.protobuf.Timestamp at = 1; }",
                      "enum Color { option allow_alias = true; NONE = 0; RED = 5; SCARLET = 5; DEEP = -7;",
                      "BLUE = 9;" + self.NEW, "}"]
        for i in range(self.MESSAGES):
            self.lines += [f"message M{i} {{", "enum Size { SMALL = 0; LARGE = 1; }"]
            self.lines += [self.field(i) + random.choice(["", "", "", self.NEW]) for _ in range(random.randint(1, 8))]
            self.lines.append("}")

    def any_type(self) -> str:
        return random.choice([*self.KEYS, "float", "double", "bytes", "Color", "Color", "M0.Size",
                              "google.protobuf.Timestamp", *[f"M{i}" for i in range(self.MESSAGES)] * 2])

    def name(self) -> str:
        number = self.numbers.pop()
        return f"field_{number} = {number}"

    def field(self, message_index: int) -> str:
        kind = random.randrange(8)
        number = self.numbers.pop()
        if kind == 0:
            return f"map<{random.choice(self.KEYS)}, {self.any_type()}> {self.name()};"
        if kind == 1:
            return f"oneof choice_{number} {{ {' '.join(f'{self.any_type()} {self.name()};' for _ in range(3))} }}"
        if kind == 2:
            return f"repeated {self.any_type()} {self.name()};"
        if kind == 3:
            packed = random.choice(["true", "false"])
            return f"repeated {random.choice([*self.KEYS[:-1], 'Color', 'double'])} {self.name()} [packed={packed}];"
        if kind == 4 and self.is_proto2:
            label = random.choice(["optional", "repeated"])
            return f"{label} group G{number} = {number} {{ optional {self.any_type()} {self.name()}; }}"
        if kind == 5 and self.is_proto2 and message_index > 0:
            return f"required int32 {self.name()};"
        return f"{'optional' if self.is_proto2 or kind == 6 else ''} {self.any_type()} {self.name()};"

    def compile(self, is_newer: bool, with_imports: bool) -> bytes:
        with tempfile.TemporaryDirectory() as directory:
            pathlib.Path(directory, "a.proto").write_text(
                "\n".join(line for line in self.lines if is_newer or not line.endswith(self.NEW)))
            includes = pathlib.Path(grpc_tools.__file__).parent / "_proto"
            if protoc.main(["protoc", f"-I{directory}", f"-I{includes}", f"--descriptor_set_out={directory}/set",
                            *["--include_imports"] * with_imports, "a.proto"]) != 0:
                sys.exit("protoc has failed")
            return pathlib.Path(directory, "set").read_bytes()

    def message_class(self, is_newer: bool) -> Any:
        pool = descriptor_pool.DescriptorPool()
        for file in descriptor_pb2.FileDescriptorSet.FromString(self.compile(is_newer, True)).file:
            pool.Add(file)
        return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.v1.M0"))


def random_scalar(field: Any) -> Any:
    if field.enum_type is not None:
        return random.choice(field.enum_type.values).number
    if field.cpp_type == field.CPPTYPE_STRING:
        return random_text() if field.type == field.TYPE_STRING else random.randbytes(random.randint(0, 3))
    if field.cpp_type in (field.CPPTYPE_FLOAT, field.CPPTYPE_DOUBLE):
        return random_float(field.cpp_type == field.CPPTYPE_FLOAT)
    if field.cpp_type == field.CPPTYPE_BOOL:
        return random.random() < 0.5
    return random_integer(32 if field.cpp_type in (field.CPPTYPE_INT32, field.CPPTYPE_UINT32) else 64,
                          field.cpp_type in (field.CPPTYPE_INT32, field.CPPTYPE_INT64))


def map_fields(field: Any) -> Any:
    """Returns the descriptors of a map's key and value, or None for another field."""
    is_map = field.message_type is not None and field.message_type.GetOptions().map_entry
    return field.message_type.fields if is_map else None


def fill(record: Any, depth: int) -> Any:
    record.SetInParent()
    if record.DESCRIPTOR.name == "Timestamp":
        record.seconds = random.choice([0, -62135596800, 253402300799, random.randint(0, 1 << 31)])
        record.nanos = random.choice([0, 5_000_000, 123_456_000, 999_999_999])
        return record
    for field in record.DESCRIPTOR.fields:
        if not field.is_required and (depth > MAX_DEPTH or random.random() < 0.4):
            continue
        held, entry = getattr(record, field.name), map_fields(field)
        for _ in range(random.randint(1, 3) if field.is_repeated else 1):
            if entry and entry[1].message_type:
                fill(held[random_scalar(entry[0])], depth + 1)
            elif entry:
                held[random_scalar(entry[0])] = random_scalar(entry[1])
            elif field.message_type:
                fill(held.add() if field.is_repeated else held, depth + 1)
            elif field.is_repeated:
                held.append(random_scalar(field))
            else:
                setattr(record, field.name, random_scalar(field))
    return record


def shown_value(field: Any, value: Any) -> Any:
    if field.message_type is not None:
        return value.ToJsonString() if field.message_type.name == "Timestamp" else shown_message(value)
    if field.enum_type is not None:
        return next((known.name for known in field.enum_type.values if known.number == value), value)
    return as_json(value)


def shown_message(record: Any) -> dict[str, Any]:
    shown: dict[str, Any] = {}
    for field in record.DESCRIPTOR.fields:
        held, entry = getattr(record, field.name), map_fields(field)
        if entry:
            shown[field.name] = {key: shown_value(entry[1], held[key]) for key in held}
        elif field.is_repeated:
            shown[field.name] = [shown_value(field, item) for item in held]
        elif not field.has_presence or record.HasField(field.name):
            shown[field.name] = shown_value(field, held)
    return shown


def protobuf_cell(reader: Any, cell: bytes) -> Cell:
    try:
        record = reader.FromString(cell)
    except message.DecodeError:
        return cell.hex(), None
    return cell.hex(), json.dumps(shown_message(record)) if record.IsInitialized() else None


def protobuf_case() -> tuple[dict[str, str], list[Cell]]:
    files = ProtoFiles()
    reader, newer = files.message_class(False), files.message_class(True)
    written = [fill(writer(), 0).SerializeToString() for writer in [reader, newer] * (CELLS_PER_SCHEMA // 2)]
    cut = [cell[:random.randint(0, len(cell))] for cell in written]
    schema = base64.encodebytes(files.compile(False, random.random() < 0.5)).decode()
    return {"encoding": "protobuf", "schema": schema, "message": "shop.v1.M0"}, \
        [protobuf_cell(reader, cell) for cell in [*written, *cut, b"", written[0] + written[1], b"".join(written)]]


if __name__ == "__main__":
    random.seed(int(sys.argv[1]))
    for make_case in [avro_case, protobuf_case] * int(sys.argv[2]):
        print(json.dumps(dict(zip(["options", "cells"], make_case()))))
