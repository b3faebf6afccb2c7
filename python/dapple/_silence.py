"""Telling a frozen or dead node from a slow request, and from a slow link."""

from __future__ import annotations

import contextvars
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, wait
from typing import Any

from ._fork import run_as_thread

# All times are in seconds, and equal those of the Go client.
_FIRST_PROBE = 0.5  # the silence of a request before its node is probed
_PROBE_INTERVAL = 1.0
_HEAD_START = 0.2  # a node that passes its probe in this time spares the others theirs
_PROBE_LIMIT = 5.0
# Once another node has passed its probe, the silent node gets _GRACE, and _LINK_FACTOR times as long as that probe
# took. Its probes share the client's link, and may need the round trips of a new connection.
_GRACE, _LINK_FACTOR = 0.4, 4


class Frozen(OSError):
    """The client has abandoned a request, which may still arrive."""


def send_unless_frozen(send: Callable[[], Any], is_alive: Callable[[str, float], bool],
                       url: str, others: list[str]) -> Any:
    """Return the response of `send`, or raise Frozen if `url` fails a probe while one of `others` passes one."""
    request: Future[Any] = Future()

    def send_now() -> None:
        try:
            request.set_result(send())
        except BaseException as error:
            request.set_exception(error)

    # urllib3 cannot interrupt a request. An abandoned one ends at its own timeout.
    if not (sender := _start(send_now)):
        return send()
    try:
        sender.join(_FIRST_PROBE)
        while not request.done():
            if _is_frozen(request, is_alive, url, others):
                raise Frozen("the node responds neither to the request nor at /healthz")
            sender.join(_PROBE_INTERVAL)
    except BaseException:
        request.add_done_callback(_discard)
        raise
    return request.result()


def _is_frozen(request: Future[Any], is_alive: Callable[[str, float], bool], url: str, others: list[str]) -> bool:
    def probe(node: str) -> Future[Any]:
        """Return a future that is done only if the node passes."""
        passed: Future[Any] = Future()
        _start(lambda: passed.set_result(None) if is_alive(node, _PROBE_LIMIT) else None)
        return passed

    signs = [request, probe(url)]
    if _any_done(signs, _HEAD_START):
        return False
    began = time.monotonic()
    signs.append(probe(url))  # the first probe may have lost a packet
    if not _any_done(signs + [probe(other) for other in others], _PROBE_LIMIT):
        return False
    return not _any_done(signs, _GRACE + _LINK_FACTOR * (time.monotonic() - began))


def _any_done(futures: list[Future[Any]], timeout: float) -> bool:
    return bool(wait(futures, timeout, FIRST_COMPLETED).done)


def _start(task: Callable[[], None]) -> threading.Thread | None:
    """Run a task in a thread that does not delay the program's exit. Return None if Python refuses new threads."""
    if sys.is_finalizing():  # older versions of Python would wait for the thread forever
        return None

    context = contextvars.copy_context()
    thread = threading.Thread(target=context.run, args=(run_as_thread, task), name="dapple", daemon=True)
    try:
        thread.start()
    except RuntimeError:
        return None
    return thread


def _discard(request: Future[Any]) -> None:
    if not request.exception():
        request.result().close()
