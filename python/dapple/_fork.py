"""Delaying a fork while one of our threads holds a global lock of OpenSSL. The child would wait for it forever."""

from __future__ import annotations

import os
import ssl
import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress

_EXIT_LIMIT = 2.0  # seconds; a new thread may have the id of one that has exited
_EXIT_POLL = 0.001

# A fork waits for this lock. Hold it while OpenSSL sets up a context.
no_fork = threading.RLock()

_exiting: deque[int] = deque(maxlen=256)  # the ids of the threads that finished their tasks last


def run_as_thread(task: Callable[[], None]) -> None:
    """Run the only task of a new thread. OpenSSL takes a global lock at a thread's first call, and at its exit."""
    with suppress(ssl.SSLError):  # plain HTTP works without OpenSSL
        ssl.RAND_bytes(1)  # this first call keeps the interpreter's lock, so no fork can happen during it

    try:
        task()
    finally:
        with no_fork:
            _exiting.append(threading.get_native_id())


def _prepare_fork() -> None:
    no_fork.acquire()

    # Thread.join returns before the thread has exited, so ask Linux. On other systems, the path does not exist.
    deadline = time.monotonic() + _EXIT_LIMIT
    for thread in set(_exiting) - {threading.get_native_id()}:  # green threads have the id of the caller
        while os.path.exists(f"/proc/self/task/{thread}") and time.monotonic() < deadline:
            time.sleep(_EXIT_POLL)
    _exiting.clear()


if hasattr(os, "register_at_fork"):  # Windows has no fork
    os.register_at_fork(before=_prepare_fork, after_in_parent=no_fork.release, after_in_child=no_fork.release)
