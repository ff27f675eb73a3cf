"""The process that tasks are forked from; see spec/preload.md."""
from __future__ import annotations

import contextlib
import gc
import io
import json
import os
import select
import signal
import socket
import sys
import threading
from typing import Any

from gostorm.describe.topology_file import TopologyFile
from gostorm.runtime import background, preloading, process_end

_IGNORED = (signal.SIGINT, signal.SIGTERM)
_DESCRIPTORS = 5  # of a request


class Preloader:
    """Loads the topology's file and its preloaded values, and forks a process for each request.

    options: file, class_name, and components with one id, or none for all.
    """

    def __init__(self, options: Any) -> None:
        self._options = options
        self._requests = socket.socket(fileno=int(os.environ.pop("GSTORM_PRELOAD_FD")))
        self._requests.set_inheritable(False)
        self._children: dict[int, socket.socket] = {}
        self._woken, self._wake = socket.socketpair()
        self._handlers: dict[int, Any] = {}

    def run(self) -> TopologyFile | BaseException:
        """Returns only in a forked process: the loaded file, or why loading has failed. The options then name the component."""
        loaded = self._load()
        self._wake.setblocking(False)
        self._handlers = {number: signal.signal(number, lambda *_: None) for number in (*_IGNORED, signal.SIGCHLD)}
        signal.set_wakeup_fd(self._wake.fileno(), warn_on_full_buffer=False)
        watched = [self._woken, self._requests]
        while self._children or self._requests in watched:
            ready = select.select(watched, [], [])[0]
            if self._woken in ready:
                self._woken.recv(4096)
                self._reap()
            if self._requests in ready:
                descriptors = socket.recv_fds(self._requests, 1, _DESCRIPTORS)[1]
                if not descriptors:
                    watched.remove(self._requests)
                elif self._fork(descriptors, last=isinstance(loaded, BaseException)):
                    return loaded
        os._exit(0)  # the file's atexit handlers belong to the tasks

    def _load(self) -> TopologyFile | BaseException:
        options = self._options
        process_end.skip_teardown()
        try:
            file = TopologyFile(options.file, options.class_name, options.components)
            file.enter()
            file.load()
            preloading.load(file.specs())
        except (Exception, SystemExit) as error:
            return error
        _warn_of_threads()
        _stop_openmp()
        background.frozen_files += background.objects_of(io.IOBase)
        for opened in background.frozen_files:
            with contextlib.suppress(Exception):  # it may be closed, or of any class
                opened.flush()  # otherwise each task would write its buffer
        gc.freeze()  # a collection would write to all objects, and so copy their pages
        return file

    def _fork(self, descriptors: list[int], last: bool) -> bool:
        """Serves a request. Returns True in the child."""
        client, files = socket.socket(fileno=descriptors[0]), descriptors[1:]
        with client.makefile("rb") as lines:
            line = lines.readline()
        if line.endswith(b"\n"):  # otherwise gstorm has given up
            for stream in (sys.stdout, sys.stderr):
                stream.flush()
            pid = os.fork()
            if pid == 0:
                client.close()
                self._become_task(json.loads(line), files)
                return True
            with contextlib.suppress(OSError):  # the child has done it, or has ended
                os.setpgid(pid, pid)
            self._children[pid] = client
            _tell(client, {"pid": pid, "last": last})
        for descriptor in files:
            os.close(descriptor)
        return False

    def _become_task(self, request: dict[str, Any], files: list[int]) -> None:
        os.setpgid(0, 0)
        signal.set_wakeup_fd(-1)
        for number, handler in self._handlers.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
        for own in (self._requests, self._woken, self._wake, *self._children.values()):
            own.close()
        *standard, prints = files
        for target, descriptor in enumerate(standard):
            os.dup2(descriptor, target)
            os.close(descriptor)
        # The number 3 may be that of a file which the user's code has opened.
        os.environ.update(request["env"], GSTORM_STDOUT_FD=str(prints))
        self._options.components = [request["component"]]
        _reseed()

    def _reap(self) -> None:
        for pid in list(self._children):
            ended, status = os.waitpid(pid, os.WNOHANG)
            if ended:
                code = os.waitstatus_to_exitcode(status)
                with self._children.pop(pid) as client:
                    _tell(client, {"signal": -code} if code < 0 else {"code": code})


def _tell(client: socket.socket, message: dict[str, Any]) -> None:
    with contextlib.suppress(OSError):  # gstorm has given up the start, and the child finds its input closed
        client.sendall(json.dumps(message).encode() + b"\n")


def _warn_of_threads() -> None:
    for thread in threading.enumerate():
        if thread is not threading.main_thread() and not type(thread).__module__.startswith("tqdm"):
            print(f"the thread {thread.name} was started before the fork and does not run in the tasks: start it in initialize, "
                  "or set gstorm.preload to false", file=sys.stderr)


def _stop_openmp() -> None:
    """Ends the threads of GNU OpenMP, which PyTorch and scikit-learn use. A forked process would wait for them forever."""
    try:
        with open("/proc/self/maps", encoding="utf-8", errors="surrogateescape") as maps:
            libraries = {line.split(None, 5)[-1].strip() for line in maps if "/libgomp" in line}
    except OSError:
        return  # it is not Linux
    for library in libraries:
        import ctypes

        with contextlib.suppress(OSError, AttributeError):  # GCC before 9 lacks the function
            omp_pause_hard = 2
            ctypes.CDLL(library).omp_pause_resource_all(omp_pause_hard)


def _reseed() -> None:
    """Gives the task random numbers of its own, as the module random does after a fork."""
    if "numpy.random" in sys.modules:
        sys.modules["numpy.random"].seed()
    if "torch" in sys.modules:
        sys.modules["torch"].default_generator.seed()
