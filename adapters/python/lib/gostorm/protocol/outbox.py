"""Writes messages to the host."""
from __future__ import annotations

import os
from _thread import RLock, allocate_lock, get_ident
from time import monotonic

from gostorm.errors import Hangup
from gostorm.protocol.batch_frame import LIMIT, BatchFrame

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable

MAX_DELAY_SECS = 0.002
TERMINATOR = "\nend\n"


class Outbox:
    """Writes messages to the host, from any thread, one after the other.

    A message is written at once, with one system call. Only while the handlers' thread (which created the outbox) has more input
    waiting (busy), its messages are collected for up to MAX_DELAY_SECS or LIMIT characters, so that a busy bolt doesn't need a
    system call and a wake-up of the host for each message.

    If the host accepts batches, the handlers' thread adds its emits, acks and fails to frame. The frame is written when the
    thread waits for input, when it has LIMIT characters, or before another message. Between handlers, and in the monitor thread
    while a handler runs long, a frame that is older than MAX_DELAY_SECS is written too.
    """

    def __init__(self, descriptor: int) -> None:
        self.busy = False
        self.descriptor = descriptor
        self.frame = BatchFrame(self.flush)
        self._batching_thread = RLock()  # held by the thread that may add to frame; by none if the host doesn't accept batches
        # Reports whether the current thread may add to frame. (It takes half as long as get_ident.)
        self.is_batching_thread: Callable[[], bool] = self._batching_thread._is_owned  # type: ignore[attr-defined]
        self.preface: Callable[[], str] = str  # called before each write; returns a message to write first, or ""
        # Whether the component is closing. Then it goes on to its end if the host reads nothing more: Storm stops to read before
        # it ends a component.
        self.is_ending = False
        self.due = 0.0  # the time from which flush_old has something to do
        self._lock = allocate_lock()
        self._owner = get_ident()
        self._gathered: list[str] = []
        self._size = 0
        self._since = 0.0
        self._closed = False
        self._writing = False
        self._interrupt: BaseException | None = None

    def send(self, text: str, before: Callable[[], None] | None = None) -> None:
        """Sends a message, the JSON text of an object on one line. before is called while no other message can be added.

        Raises Hangup in the handlers' thread if the host has closed the pipe. In other threads the message is dropped.
        """
        with self._lock:
            if before is not None:
                before()
            is_first = not self._gathered
            if not self.frame.is_empty():
                self._gather_frame()
            self._gathered.append(text)
            self._size += len(text)
            if self.busy and self._size < LIMIT and get_ident() == self._owner:
                if is_first:
                    self._since = monotonic()
                    return
                if monotonic() - self._since < MAX_DELAY_SECS:
                    return
            self._write()

    def start_batching(self) -> None:
        """Lets the current thread add to frame."""
        self._batching_thread.acquire()

    def sync(self) -> None:
        """Sends the answer to a command, after everything collected before. If frame isn't empty, the answer is a part of it."""
        if self.frame.is_empty():
            return self.send('{"command":"sync"}')
        with self._lock:
            self._gather_frame(sync=True)
            self._write()

    def flush_old(self, now: float) -> None:
        """Writes what was collected more than MAX_DELAY_SECS ago. Called before each handler, in its thread, unless the time is
        before due."""
        if now >= self.due:
            self.flush()
            self.due = now + MAX_DELAY_SECS

    def flush(self) -> None:
        """Writes everything collected."""
        if self._gathered or not self.frame.is_empty():
            with self._lock:
                self._write()

    def try_flush(self) -> None:
        """Does the same as flush, unless another thread is writing. For threads that must not wait."""
        if (self._gathered or not self.frame.is_empty()) and self._lock.acquire(False):
            try:
                self._write()
            finally:
                self._lock.release()

    def interrupt(self, error: BaseException) -> None:
        """Raises an error in the handlers' thread. If that thread is writing, the error is raised after the message. Called by
        signal handlers, in the handlers' thread."""
        if not self._writing:
            raise error
        self._interrupt = error

    def close(self) -> None:
        """Closes the descriptor. Later messages are not written."""
        self._closed = True
        if self.is_batching_thread():
            self._batching_thread.release()
        self.due = 0.0  # so that the next handler notices that the pipe is closed
        os.close(self.descriptor)

    def _gather_frame(self, sync: bool = False) -> None:
        mine = get_ident() == self._owner
        self._writing = mine
        text = self.frame.take(sync)
        self._gathered.append(text)
        self._size += len(text)
        if mine:
            self._writing = False
            self._raise_interrupt()

    def _write(self) -> None:
        if not self.frame.is_empty():
            self._gather_frame()
        if not self._gathered:
            return
        mine = get_ident() == self._owner
        self._writing = mine
        try:
            gathered, self._gathered, self._size = self._gathered, [], 0
            if self._closed:
                raise BrokenPipeError
            preface = self.preface()
            if preface:
                gathered.insert(0, preface)
            gathered.append("")
            self._put(TERMINATOR.join(gathered).encode())
        except OSError:
            self._closed = True
            if mine and not self.is_ending:
                raise Hangup("the host has closed the pipe, or this is a fork of a task") from None
        finally:
            if mine:
                self._writing = False
        if mine:
            self._raise_interrupt()

    def _raise_interrupt(self) -> None:
        if self._interrupt is not None:
            error, self._interrupt = self._interrupt, None
            raise error

    def _put(self, data: bytes) -> None:
        written = os.write(self.descriptor, data)
        while written < len(data):
            written += os.write(self.descriptor, memoryview(data)[written:])
