"""Answers the rows of blocks."""
from __future__ import annotations

import struct
from _thread import allocate_lock
from binascii import a2b_base64, b2a_base64
from functools import reduce
from operator import iadd

from gostorm.protocol.batch_frame import taken
from gostorm.protocol.wire_values import SURROGATE, encoder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Sequence

    from gostorm.protocol.session import Session

# The classes of values that can wait for their message, because nobody can change them.
SCALARS = frozenset((int, str, float, bool, type(None)))


class Encoded(str):
    """The values of a result as JSON text, without brackets."""

    __slots__ = ()


def _refuse(value: Any) -> Any:
    raise TypeError


_chunks = encoder(_refuse)


def integers_of(block: str) -> Sequence[int]:
    """Returns the values of a binary block."""
    binary = a2b_base64(block)
    return struct.unpack(f"<{len(binary) // 4}i", binary)


def _binary_block(integers: list[int]) -> str | None:
    """Returns a binary block as JSON text; None: an integer is too large."""
    try:
        binary = struct.pack(f"<{len(integers)}i", *integers)
    except struct.error:
        return None
    return f'"{b2a_base64(binary, newline=False).decode()}"'


class BlockResults:
    """Collects the results of the rows of a block, and encodes many with one call.

    The handlers' thread appends an element to rows for each row: one result, a list of results, or an exception. A result is a
    tuple of values, one of SCALARS as its only value, or Encoded. Any thread may call send.

    dump: encodes the values of a result, or raises EmitError. report: reports the exception of a row.
    """

    def __init__(self, session: Session, dump: Callable[[Sequence[Any]], str], report: Callable[[Exception], None]) -> None:
        self.rows: list[Any] = []
        self.first = 0  # the id of the block
        self.has_only_integers = False  # spares a check of all rows. It must be reset before anything but an int is appended
        self._outbox = session.outbox
        self._sends_integers = session.has("integers")
        self._dump = dump
        self._report = report
        self._lock = allocate_lock()

    def is_sending(self) -> bool:
        return self._lock.locked()

    def send(self) -> None:
        """Writes the results so far."""
        with self._lock:
            rows = taken(self.rows)
            if rows and not self._send_plain(rows):
                self._send_each(rows)
            self._outbox.flush()

    def _send_plain(self, rows: list[Any]) -> bool:
        """Sends rows if all their values are plain JSON."""
        kinds: set[type] = {int} if self.has_only_integers else set(map(type, rows))
        results = rows
        counts: int | list[int] = len(rows)
        if kinds == {int} and self._sends_integers and (block := _binary_block(rows)):
            self._write(counts, block)
            return True
        if kinds == {list}:
            counts, results = list(map(len, rows)), reduce(iadd, rows, [])
            kinds = set(map(type, results))
        if kinds == {tuple}:
            results = reduce(iadd, results, [])
        elif not kinds <= SCALARS:
            return False
        try:
            text = "".join(_chunks(results, 0))
        except Exception:
            return False
        if "\\" in text and SURROGATE in text:
            return False
        self._write(counts, text)
        return True

    def _send_each(self, rows: list[Any]) -> None:
        counts: list[int] = []
        texts: list[str] = []
        for row in rows:
            encoded = row if isinstance(row, Exception) else self._texts(row if type(row) is list else [row])
            if isinstance(encoded, Exception):  # its message ends here, because the host explains a failure by the last error
                self._report(encoded)
                self._write([*counts, -1], f"[{','.join(texts)}]")
                counts, texts = [], []
            else:
                counts.append(len(encoded))
                texts += encoded
        if counts:
            self._write(counts, f"[{','.join(texts)}]")

    def _texts(self, results: list[Any]) -> list[str] | Exception:
        try:
            return [result if type(result) is Encoded else self._dump(result if type(result) is tuple else [result])
                    for result in results]
        except Exception as error:
            return error

    def _write(self, counts: int | list[int], values: str) -> None:
        self._outbox.send(f'{{"command":"results","id":{self.first},"rows":{counts},"block":{values}}}')
