"""Converts the values of typed inputs. gstorm has checked them, and sends only canonical texts and null."""
from __future__ import annotations

from datetime import date
from decimal import Decimal
from typing import Any, Callable, Mapping, Sequence

from gostorm.field_types.scalars import parse_datetime, parse_time, read_interval

Decoder = Callable[[Any], Any]

_SCALARS: dict[str, Decoder] = {"DECIMAL": Decimal, "TIMESTAMP": parse_datetime, "DATE": date.fromisoformat, "TIME": parse_time,
                                "INTERVAL": read_interval}


def batch_decoder(fields: Sequence[str], types: Mapping[str, Any]) -> Callable[[list[Any]], list[Any]] | None:
    """Returns a function that returns the tuples of a batch with typed values; None if JSON already gives the right ones. It
    changes the lists that it gets, so it must see each only once."""
    decoders = [(place, decode) for place, name in enumerate(fields) if name in types and (decode := decoder(types[name]))]

    def decoded(batch: list[Any]) -> list[Any]:
        if batch and type(batch[0]) is str:
            batch = [[text] for text in batch]
        for place, decode in decoders:
            for values in batch:
                try:
                    value = values[place]
                except IndexError:  # the handler reports a tuple that is too short
                    continue
                if value is not None:
                    values[place] = decode(value)
        return batch

    return decoded if decoders else None


def decoder(declared: Any) -> Decoder | None:
    """Returns the function that decodes a value other than null; None if there is nothing to do."""
    if isinstance(declared, str):
        return _SCALARS.get(declared.partition("(")[0])
    if "row" in declared:
        return _row_decoder(declared["row"])
    decode = decoder(declared.get("array") or declared["map"])
    if decode is None:
        return None
    if "array" in declared:
        return lambda values: [None if value is None else decode(value) for value in values]
    return lambda values: {key: None if value is None else decode(value) for key, value in values.items()}


def _row_decoder(members: Sequence[Sequence[Any]]) -> Decoder | None:
    decoders = [(place, name, decode) for place, (name, member) in enumerate(members) if (decode := decoder(member))]

    def decoded(row: Any) -> Any:
        if type(row) is dict:
            for _, name, decode in decoders:
                if row.get(name) is not None:
                    row[name] = decode(row[name])
        else:
            for place, _, decode in decoders:
                if place < len(row) and row[place] is not None:
                    row[place] = decode(row[place])
        return row

    return decoded if decoders else None
