"""Bolts that write to another system."""
from __future__ import annotations

from typing import Any, NamedTuple

from gostorm.bolt import Bolt
from gostorm.runtime.handler import Handler
from gostorm.runtime.window_tuple import WindowTuple, window_tuples

TYPE_CHECKING = False
if TYPE_CHECKING:
    from gostorm.tuple import Tuple

WRITER_CONFIG = "gstorm.writer"


class Commit(NamedTuple):
    """The name of a group of tuples. str(commit) has both parts, as in k3v9x2/save/0/42."""

    writer: str  # belongs to this writer alone, and stays the same from run to run
    number: int  # grows with each group

    def __str__(self) -> str:
        return f"{self.writer}/{self.number}"


class Writer(Bolt):
    """A bolt that writes to another system. write gets groups of tuples, and the next group comes when the last one is written.

        class Save(Writer):
            def write(self, tups, commit):
                with self.db:  # a transaction
                    mine = self.db.execute("UPDATE commits SET number = ? WHERE writer = ? AND number < ?",
                                           (commit.number, commit.writer, commit.number))
                    if mine.rowcount:  # else these tuples were written before
                        self.db.executemany("INSERT INTO sales VALUES (?, ?)", [(t.user, t.amount) for t in tups])

    With gstorm run --state, a group comes after the commit that has everything that its tuples came of. If write raises, or
    something dies, the same tuples come again with the same commit. A writer emits nothing.
    """

    _gostorm_emits_returned = False
    _gostorm_gets_batches = True

    def write(self, tups: list[WindowTuple], commit: Commit) -> Any:
        """Called with each group. The fields of a tuple are t["page"] or t.page. May be async."""
        raise NotImplementedError(f"{type(self).__name__} has no method write")

    def process(self, tup: Tuple) -> Any:
        return self.write(window_tuples(tup["tuples"]), Commit(tup["writer"], tup["number"]))

    @classmethod
    def gostorm_handler(cls) -> Handler:
        handler = Handler(cls.write, is_method=True)
        handler.bind_tuple()  # process is called with the tuple, and calls write
        return handler

    @classmethod
    def gostorm_config(cls) -> dict[str, Any]:
        return {WRITER_CONFIG: True, **super().gostorm_config()}

    @classmethod
    def gostorm_missing_method(cls) -> str | None:
        return "write" if cls.write is Writer.write else None
