"""Writes and reads messages with Google's and Confluent's libraries: oracle.py REGISTRY FOLDER.

It prints the cases as a line of JSON, then reads them back with the messages of gstorm, and fails if one differs.
"""

import base64
import importlib
import json
import math
import random
import site
import sys
from decimal import Decimal
from typing import Any

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
    decimal_to_protobuf,
    protobuf_to_decimal,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field
from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet
from google.protobuf.descriptor_pool import Default
from grpc_tools import protoc

rng = random.Random(1)
UNSIGNED = {Field.CPPTYPE_UINT32: 32, Field.CPPTYPE_UINT64: 64}
SIGNED = {Field.CPPTYPE_INT32: 31, Field.CPPTYPE_INT64: 63}


def compiled(folder: str) -> Any:
    """Writes the descriptor set order.pb, and returns the file order.proto."""
    modules = ["confluent_kafka.schema_registry.confluent.type.decimal_pb2", "google.type.date_pb2"]
    known = FileDescriptorSet()
    for module in modules:
        importlib.import_module(module).DESCRIPTOR.CopyToProto(known.file.add())
    packages = site.getsitepackages()[0]
    with open(f"{folder}/known.pb", "wb") as out:
        out.write(known.SerializeToString())
    arguments = [
        "-Itestdata",
        f"-I{packages}/grpc_tools/_proto",
        f"--descriptor_set_in={folder}/known.pb",
        "--include_imports",
        f"-o{folder}/order.pb",
    ]
    assert protoc.main(["protoc", *arguments, "order.proto"]) == 0
    for name in ["duration", "struct", "timestamp", "wrappers"]:
        importlib.import_module(f"google.protobuf.{name}_pb2")
    with open(f"{folder}/order.pb", "rb") as source:
        files: list[FileDescriptorProto] = list(FileDescriptorSet.FromString(source.read()).file)
    return [Default().AddSerializedFile(f.SerializeToString()) for f in files if f.package == "shop"][-1]


def scalar(f: Any) -> Any:
    if bits := UNSIGNED.get(f.cpp_type):
        return rng.choice([0, 2**bits - 1, rng.getrandbits(bits)])
    if bits := SIGNED.get(f.cpp_type):
        return rng.choice([0, -1, -(2**bits), 2**bits - 1, rng.getrandbits(bits)])
    choices: dict[int, list[Any]] = {
        Field.TYPE_BOOL: [True, False],
        Field.TYPE_ENUM: [0, 1, 7],
        Field.TYPE_BYTES: [b"", rng.randbytes(5)],
        Field.TYPE_STRING: ["", "12", "NaN", 'Zoë "🙂"\n'],
        Field.TYPE_FLOAT: [0.1, -2.5, 1e30, math.inf],
        Field.TYPE_DOUBLE: [rng.random(), 1e300, 3.0, -math.inf],
    }
    return rng.choice(choices[f.type])


def is_map(f: Any) -> bool:
    return bool(f.message_type and f.message_type.GetOptions().map_entry)


def fill(m: Any, depth: int = 0) -> Any:
    m.SetInParent()
    kind = m.DESCRIPTOR.name
    if kind == "Timestamp":
        m.FromNanoseconds(rng.randrange(-(10**18), 4 * 10**18) // 10 * 10 + 1)
    elif kind == "Duration":
        m.FromNanoseconds(rng.randrange(-(10**12), 10**12))
    elif kind == "Struct":
        m.update({"a": [1.5, None, "x", {"b": True}], "c": None, "d": {}})
    elif kind == "Decimal":
        m.CopyFrom(decimal_to_protobuf(Decimal(rng.choice([0, -128, 128, -129, 150, 10**30])).scaleb(-2), 2))
    elif kind == "Date":
        m.year, m.month, m.day = rng.choice([0, 2026]), 3, 2
    else:
        for f in m.DESCRIPTOR.fields:
            if depth > 2 or rng.random() < 0.3:
                continue
            for _ in range(rng.randrange(3) if f.is_repeated else 1):
                fill_field(m, f, depth + 1)
    return m


def fill_field(m: Any, f: Any, depth: int) -> None:
    held = getattr(m, f.name)
    if is_map(f):
        key, value = f.message_type.fields
        if value.message_type:
            fill(held[scalar(key)], depth)
        else:
            held[scalar(key)] = scalar(value)
    elif f.message_type:
        fill(held.add() if f.is_repeated else held, depth)
    elif f.is_repeated:
        held.append(scalar(f))
    else:
        setattr(m, f.name, scalar(f))


def expected(m: Any) -> Any:
    """Returns the value of a message as the manual describes it."""
    kind = m.DESCRIPTOR.name
    if kind in ("Timestamp", "Struct"):
        return json_format.MessageToDict(m)
    if kind == "Duration":
        return m.ToNanoseconds() / 10**9
    if kind == "Int64Value":
        return m.value
    if kind == "Decimal":
        return float(protobuf_to_decimal(m))
    if kind == "Date":
        return f"{m.year:04}-{m.month:02}-{m.day:02}"
    row: dict[str, Any] = {}
    for f in m.DESCRIPTOR.fields:
        held = getattr(m, f.name)
        if is_map(f):
            row[f.name] = {str(k): item(f.message_type.fields[1], held[k]) for k in held}
        elif f.is_repeated:
            row[f.name] = [item(f, v) for v in held]
        else:
            row[f.name] = None if f.has_presence and not m.HasField(f.name) else item(f, held)
    return row


def item(f: Any, v: Any) -> Any:
    if f.message_type:
        return expected(v)
    if f.enum_type:
        return f.enum_type.values_by_number[v].name if v in f.enum_type.values_by_number else v
    if isinstance(v, bytes):
        return base64.b64encode(v).decode()
    if isinstance(v, float) and math.isinf(v):
        return json.dumps(v)
    return float(f"{v:.6g}") if f.type == Field.TYPE_FLOAT else v


def comparable(m: Any) -> Any:
    if m.DESCRIPTOR.name == "Order":  # Java sets the precision, and Python does not
        if m.HasField("price"):
            m.price.precision, m.price.value = 0, str(protobuf_to_decimal(m.price)).encode()
    return m


def main(url: str, folder: str) -> None:
    registry, file = SchemaRegistryClient({"url": url}), compiled(folder)
    cases: list[dict[str, Any]] = []
    checks: list[Any] = []

    def add(options: dict[str, str], message: bytes, value: Any, original: Any, read: Any) -> None:
        cases.append({"options": options, "message": base64.b64encode(message).decode(), "value": value})
        checks.append((original, read))

    order = file.message_types_by_name["Order"]
    for of in [file.message_types_by_name["Key"], order, order.nested_types_by_name["Line"]]:
        cls, context = message_factory.GetMessageClass(of), SerializationContext(of.name, MessageField.VALUE)
        write, read = ProtobufSerializer(cls, registry), ProtobufDeserializer(cls, {}, registry)
        options = {"format": "protobuf", "message_type": of.full_name}
        for m in [cls(), *(fill(cls()) for _ in range(60))]:
            for schema in ["testdata/order.proto", f"{folder}/order.pb"]:
                add({**options, "schema": schema}, m.SerializeToString(), expected(m), m, cls.FromString)
            add(
                {**options, "registry": url, "schema_subject": f"{of.name}-value"},
                write(m, context),
                expected(m),
                m,
                lambda b, r=read, c=context: r(b, c),
            )

    registry.register_schema(
        "who", Schema('{"type": "object", "properties": {"name": {"type": "string"}}, "required": ["name"]}', "JSON")
    )
    properties = {"n": {"type": "integer"}, "who": {"$ref": "who.json"}}
    text = json.dumps({"$id": "http://shop.invalid/visit.json", "title": "Visit", "type": "object", "properties": properties})
    visit, context = (
        Schema(text, "JSON", [SchemaReference("http://shop.invalid/who.json", "who", 1)]),
        SerializationContext("visits", MessageField.VALUE),
    )
    value = {"n": 2**63 + 1, "who": {"name": "Zoë"}}
    read_visit = JSONDeserializer(visit, schema_registry_client=registry)
    options = {"format": "json_schema", "registry": url, "schema_subject": "visits-value"}
    add(options, JSONSerializer(visit, registry)(value, context), value, value, lambda b: read_visit(b, context))

    print(json.dumps(cases), flush=True)
    for (original, read_back), message in zip(checks, json.load(sys.stdin), strict=True):
        got = read_back(base64.b64decode(message))
        if not isinstance(got, dict):
            got, original = comparable(got), comparable(type(original).FromString(original.SerializeToString()))
        assert got == original, f"{got}\nwant\n{original}"


main(*sys.argv[1:])
