"""Reads tuples from a spout's each_tuple."""
from __future__ import annotations

from collections import deque

from gostorm.diagnostics.position import Position
from gostorm.emit import Emit
from gostorm.errors import EmitError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator

# The number of first tuples by which a restarted each_tuple is compared with the previous one.
KNOWN = 10


class EachTuple:
    """Returns the tuples of each_tuple one after the other.

    After an exception, each_tuple is called again, so that a source that has lost its connection makes a new one. A file would
    yield the same tuples again. These are not emitted a second time, and the tuples after the exception are lost.
    """

    def __init__(self, begin: Callable[[], Any], iterator: Callable[[Any], Iterator[Any]]) -> None:
        """begin: each_tuple. iterator: returns an iterator over its result."""
        self.iterable: Any = None  # the result of each_tuple
        self._begin = begin
        self._iterator = iterator
        self._outputs: Iterator[Any] | None = None
        self._known: list[str] = []
        self._ready: deque[Any] = deque()
        self._failure: Exception | None = None
        self._has_ended = False

    def next(self) -> Any:
        """Returns the next tuple of each_tuple. Raises StopIteration at its end, and passes on its exceptions."""
        if self._outputs is not None and not self._ready and len(self._known) >= KNOWN:  # the usual case
            try:
                return next(self._outputs)
            except Exception as error:
                self._note(error)
                raise
        if self._failure is not None:
            self._restart()
        output = self._ready.popleft() if self._ready else self._take()
        if len(self._known) < KNOWN:
            self._known.append(_text(output))
        return output

    def _take(self) -> Any:
        if self._has_ended:
            raise StopIteration
        try:
            if self._outputs is None:
                self.iterable = self._begin()
                self._outputs = self._iterator(self.iterable)
            return next(self._outputs)
        except Exception as error:
            self._note(error)
            raise

    def _note(self, error: Exception) -> None:
        """Handles an exception that each_tuple has raised."""
        if is_end(error):
            self._has_ended = True
        else:
            self._failure = error
        self._outputs = None

    def _restart(self) -> None:
        """Takes the first tuples of the new iterator. They are emitted only if they differ from the previous ones."""
        assert self._failure is not None
        failure, self._failure = self._failure, None
        if isinstance(failure, EmitError):  # it would happen again
            self._give_up(failure)
        taken = []
        for text in self._known:
            taken.append(self._take())
            if _text(taken[-1]) != text:
                return self._go_on(taken)
        if len(self._known) < KNOWN:
            try:
                taken.append(self._take())
            except Exception as error:
                if is_end(error) or not taken:
                    raise
                self._give_up(failure)
            return self._go_on(taken)
        self._give_up(failure)

    def _go_on(self, taken: list[Any]) -> None:
        self._known = []
        self._ready.extend(taken)

    def _give_up(self, failure: Exception) -> None:
        self._failure, self._outputs, self._has_ended = None, None, True
        error = EmitError("the rest of each_tuple is lost: called again after an error, it yields the same tuples")
        error.at = Position.of_error(failure)
        raise error


def is_end(error: Exception) -> bool:
    """Reports whether an exception is StopIteration, or the RuntimeError that a generator or coroutine makes of it."""
    return isinstance(error, StopIteration) or isinstance(error.__cause__, StopIteration) and isinstance(error, RuntimeError)


def _text(output: Any) -> str:
    """Returns a text by which tuples are compared. The values themselves may have any type and may change later."""
    return repr(vars(output) if isinstance(output, Emit) else output)
