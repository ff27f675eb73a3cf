"""Combines many emits, acks and fails into one message."""
from __future__ import annotations

from json.encoder import encode_basestring_ascii as _quoted

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Union

    _Head = Union[int, str, None]  # the anchors or the message id, as JSON text or a number
    _Row = tuple[_Head, list[Any]]

LIMIT = 32 * 1024
ROW = 64  # the number of texts in a row after which their size is added to the size of the frame
DEFAULT_GROUP = ""  # the group of emits on the default stream without a target task


class BatchFrame:
    """Collects emits, fails and acks for one message to a host that accepts batches. The host applies the emits first.

    Only one thread adds, so adding needs no lock. What it adds while another thread calls take stays for the next message. acks
    and fails hold the ids of tuples that came in batches. full is called when size has reached LIMIT.

    Emits are kept in rows, in their order. New emits go into the last row; take empties that row but doesn't replace it. An
    element of a row is a text or a tuple of group, head and values. A text has DEFAULT_GROUP and the head of its row. If is_json,
    it is the JSON text of the values, without the brackets around them, else the only value. A row of texts is written with a few
    calls, however many it has.
    """

    def __init__(self, full: Callable[[], None]) -> None:
        self.full = full
        self.acks: list[int] = []
        self.fails: list[int] = []
        self.size = 0  # of the emits, in characters
        self.is_json = False
        self.row: list[Any] = []  # the last row; callers may append texts
        self.head: object = NOBODY  # the head of the last row, unless that is None
        self.is_held = False  # whether a caller keeps a reference to the last row to add texts, so that no new row may begin
        self.rows: list[_Row] = [("null", self.row)]

    def emit(self, group: str, head: _Head, values: str) -> None:
        """Adds an emit. group: stream and task as the JSON text of keys and values, each followed by a comma. head: consecutive
        emits with the same head share it in the message. values: JSON text, without the brackets around them."""
        self.rows[-1][1].append((group, head, values))
        self.size += len(values) + (len(head) if type(head) is str else 4)
        if self.size >= LIMIT:
            self.full()

    def emit_text(self, head: _Head, text: str) -> None:
        """Adds a text in a row of its own."""
        self.rows.append(("null" if head is None else head, [text]))
        self.size += len(text) + 4
        if self.size >= LIMIT:
            self.full()

    def emit_texts(self, head: _Head, texts: list[Any]) -> bool:
        """Adds all elements of a list in a row of their own. Returns False, and has done nothing, if one is no text or no valid
        Unicode."""
        try:
            text = "".join(texts)
            text.isascii() or text.isprintable() or text.encode()
        except (TypeError, ValueError):
            return False
        self.head = NOBODY
        self.rows.append(("null" if head is None else head, texts[:]))  # a copy, because the caller's list may change
        self.size += len(text) + 4 * len(texts)
        if self.size >= LIMIT:
            self.full()
        return True

    def begin(self, head: _Head) -> list[Any]:
        """Begins a row and returns it."""
        self.head = NOBODY  # until the row is complete, because a signal may interrupt this method anywhere
        row: list[Any] = []
        self.rows.append(("null" if head is None else head, row))
        self.row = row
        if head is not None:
            self.head = head
        return row

    def begin_next(self, head: _Head) -> list[Any]:
        """Begins the next row and returns it. Called when the last row has ROW texts."""
        self._count(sum(map(len, self.row)) + 4 * ROW)
        return self.begin(head)

    def extend(self, head: _Head, text: str) -> None:
        """Called after a text was appended to row, if row has ROW texts or more then."""
        if self.is_held:
            self._count(len(text) + 4)
        else:
            self.begin_next(head)

    def _count(self, size: int) -> None:
        self.size += size
        if self.size >= LIMIT:
            self.full()

    def is_empty(self) -> bool:
        return not (self.size or self.acks or self.fails or any(row for _, row in self.rows))

    def take(self, sync: bool = False) -> str:
        """Removes what was collected and returns it as a message. sync: whether the message also answers the host's command."""
        self.size = 0  # first, so that what is added meanwhile counts
        acks, fails = taken(self.acks), taken(self.fails)  # before the emits: an ack must not be sent before its tuple's emits
        return self.message(self._take_rows(), fails, acks, "", sync)

    def message(self, rows: list[_Row], fails: list[int], acks: list[int], more: str, sync: bool) -> str:
        """Returns a message with these rows of emits. more: the JSON text of other keys and values, each after a comma."""
        text = '{"command":"batch"'
        emits = self._emits(rows) if rows else ""
        if emits:
            text += f',"emits":[{emits}]'
        text += more
        if fails:
            text += f',"fails":[{",".join(map(str, fails))}]'
        if acks:
            text += f',"acks":[{_ranges(acks)}]'
        return text + (',"sync":true}' if sync else "}")

    def _take_rows(self) -> list[_Row]:
        """Removes the emits and returns them."""
        last = len(self.rows) - 1
        rows = self.rows[:last]
        del self.rows[:last]
        head, row = self.rows[0]
        if row:
            rows.append((head, taken(row)))
        return rows

    def _emits(self, rows: list[_Row]) -> str:
        """Returns emits as JSON text."""
        try:
            if self.is_json:
                join = "],[".join
                texts = [f"{head},[{join(row)}]" for head, row in rows if row]
                return f'{{"tuples":[[{"],[".join(texts)}]]}}' if texts else ""
            join = '"],["'.join
            text = "],[".join([f'{head},["{join(row)}"]' for head, row in rows if row])
            if not is_plain(text, 2 * sum([len(row) for _, row in rows])):
                text = "],[".join([f'{head},["{join(row)}"]' if is_plain("".join(row), 0) else
                                   f'{head},[{"],[".join(map(_quoted, row))}]' for head, row in rows if row])
            return f'{{"tuples":[[{text}]]}}' if text else ""
        except TypeError:  # there are emits other than texts
            return _groups(rows, self.is_json)


NOBODY = object()  # a head that no emit has

# A table for bytes.translate that changes only the bytes that JSON has to escape, and no quotes.
_PLAIN = bytes(byte if 0x20 <= byte < 0x7f and byte != 0x5c else (byte + 1) % 256 for byte in range(256))


def is_plain(text: str, quotes: int) -> bool:
    """Reports whether the texts in a JSON text need no escapes. quotes: how many quotes it has around them."""
    return text.isascii() and text.count('"') == quotes and (data := text.encode()).translate(_PLAIN) == data


def _groups(rows: list[_Row], is_json: bool) -> str:
    """Returns rows as JSON text. They may have emits other than texts."""
    parts: list[str] = []
    last_group: str | None = None
    last: object = NOBODY
    for row_head, row in rows:
        for emit in row:
            group, head, values = emit if type(emit) is tuple else (DEFAULT_GROUP, row_head, emit if is_json else _quoted(emit))
            if group != last_group:
                parts.append(f'{"" if last_group is None else "]]},"}{{{group}"tuples":[')
                last_group, last = group, NOBODY
            elif head != last:
                parts.append("],")
            if head == last:
                parts.append(f",[{values}]")
            else:
                parts.append(f"[{'null' if head is None else head},[{values}]")
                last = head
    return "".join(parts) + "]]}"


def taken(items: list[Any]) -> list[Any]:
    """Empties a list and returns its elements. What another thread appends meanwhile stays in the list."""
    copy = items[:]
    del items[:len(copy)]
    return copy


def _ranges(ids: list[int]) -> str:
    """Returns ids as JSON text, in which consecutive ids are a pair of the first and the last."""
    first, last = ids[0], ids[-1]
    if last - first == len(ids) - 1 and ids == list(range(first, last + 1)):  # the usual case
        return _range(first, last)
    ranges = []
    last = first
    for id in ids[1:]:
        if id != last + 1:
            ranges.append(_range(first, last))
            first = id
        last = id
    return ",".join([*ranges, _range(first, last)])


def _range(first: int, last: int) -> str:
    return f"{first}" if first == last else f"[{first},{last}]"
