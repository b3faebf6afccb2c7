"""The choice of a node for a request: retries and frozen nodes."""

from __future__ import annotations

import logging
import random
import re
import threading
import time
from base64 import b64encode
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from urllib.parse import unquote_to_bytes, urlsplit

from ._http import NETWORK_ERRORS, Connections, PerProcess, is_untrusted, never_sent
from ._response import is_temporary, read_body, refusal_of_fallback
from ._silence import Frozen, send_unless_frozen
from .errors import Unavailable
from .model import Response

_log = logging.getLogger("dapple")

# The seconds of silence after which a request leaves a node. A node waits up to 5 s to catch up.
_PATIENCE = 6.0
_PROBE_TIMEOUT = 1.0
_FIRST_PAUSE, _LONGEST_PAUSE = 0.05, 2.0
# The session cookie has the cluster's id and a log index. A proxy may have renamed it.
_SESSION_COOKIE = re.compile(r"(dapple[^=]*=[0-9a-f]+):(\d+)")


@dataclass
class Call:
    """A request with the state that its attempts share."""

    method: str
    target: str
    headers: dict[str, str | bytes]
    deadline: float
    body: bytes | None = None
    # If set, the data of a successful response is urllib3's open response, which this stack closes.
    streams: ExitStack | None = None
    # If this reports true for a temporary refusal, the request is not repeated.
    gives_up: Callable[[Response], bool] | None = None
    # The request may change something.
    writes: bool = False
    # An attempt may have arrived, but its result has not.
    in_doubt: bool = False
    # A node was alive, but needed more than _PATIENCE.
    slow: bool = False
    # The number of attempts that have left a frozen node early.
    abandoned: int = 0

    def log_failure(self, url: str, cause: object) -> None:
        """Report a failed attempt. The query is left out, because it can hold secrets."""
        _log.warning("an attempt of %s %s at %s has failed: %s", self.method, self.target.partition("?")[0], url, cause)


class Nodes:
    """The nodes of a cluster. A request begins at the node that has served the previous one."""

    def __init__(self, urls: list[str], ca: str | None, timeout: float) -> None:
        self.connections = Connections(ca, also_system_cas=False)
        self._urls, self._timeout = [_without_login(url) for url in urls], timeout
        self._proxy_logins = {_without_login(url): _basic_login(url) for url in urls}
        self._current = 0
        self._sessions: dict[str, int] = {}
        self._sessions_lock = PerProcess(threading.Lock)

    def advance(self) -> None:
        """Let the next request begin at another node, and on a new connection, in case a balancer chooses the node."""
        self._current = (self._current + 1) % len(self._urls)
        self.connections.close()

    def send(self, call: Call) -> Response:
        """Repeat a request until its response is final, or the deadline has passed."""
        pause = _FIRST_PAUSE
        while True:
            last_round = time.monotonic() >= call.deadline
            try:
                response = self._try_each(call, last_round)
                if last_round or not is_temporary(response) or call.gives_up and call.gives_up(response):
                    return response
                if (seconds := response.headers.get("Retry-After", "")).isdigit():
                    pause = max(pause, int(seconds) / 4)
            except Unavailable as error:
                if last_round or is_untrusted(error.__cause__):
                    raise
            if call.streams:
                call.streams.close()
            time.sleep(min(pause, _LONGEST_PAUSE) * random.uniform(0.5, 1))
            pause *= 2

    def _try_each(self, call: Call, last_round: bool) -> Response:
        """Return the first response that is final, or else the most telling refusal."""
        failures: dict[str, Exception] = {}
        refusal, busy, first = None, None, self._current
        for node in [*range(first, len(self._urls)), *range(first)]:
            began = time.monotonic()
            try:
                response = self._attempt(call, self._urls[node])
            except (*NETWORK_ERRORS, ValueError) as error:
                failures[self._urls[node]] = error
                call.log_failure(self._urls[node], error)
                call.abandoned += isinstance(error, Frozen)
                call.in_doubt = call.in_doubt or not never_sent(error)
                if time.monotonic() - began >= _PATIENCE and self._is_alive(self._urls[node], _PROBE_TIMEOUT):
                    call.slow = True
                continue
            if is_temporary(response):
                call.log_failure(self._urls[node], f"HTTP status {response.status}")
                refusal = response
                busy = response if "X-Dapple-Node" in response.headers else busy
            else:
                self._current = node
                return response
        if refusal:
            return busy or refusal
        causes = "; ".join(f"{url}: {error}" for url, error in failures.items())
        # The certificate counts as the cause only if no node has failed in another way.
        raise Unavailable(f"no node has responded: {causes}") from min(failures.values(), key=is_untrusted)

    def _attempt(self, call: Call, url: str) -> Response:
        timeout = self._timeout if call.slow or len(self._urls) == 1 else min(self._timeout, _PATIENCE)
        with self._sessions_lock.get():
            if self._sessions:
                call.headers["Cookie"] = "; ".join(f"{name}:{index}" for name, index in self._sessions.items())
        headers = {**self._proxy_logins[url], **call.headers}
        send = partial(self.connections.send, call.method, url + call.target, timeout, headers, call.body)
        others = [other for other in self._urls if other != url]
        # If one node after the other seems frozen, the request itself may congest their links, so wait at the last one.
        may_abandon = bool(others) and call.abandoned + 1 < len(self._urls)
        raw = send_unless_frozen(send, self._is_alive, url, others) if may_abandon else send()
        call.in_doubt = call.in_doubt or raw.status in (502, 504)
        with self._sessions_lock.get():
            for name, index in _SESSION_COOKIE.findall(raw.headers.get("Set-Cookie", "")):
                self._sessions[name] = max(int(index), self._sessions.get(name, 0))
        may_fall_back = call.target.startswith("/auth/")
        if "X-Dapple-Fallback" in raw.headers and not may_fall_back:
            raw.close()
            return refusal_of_fallback(raw.headers)
        if call.streams and raw.status == 200:
            call.streams.callback(raw.close)
            return Response(raw.status, raw.headers, raw)
        return Response(raw.status, raw.headers, read_body(raw, call.writes))

    def _is_alive(self, url: str, timeout: float) -> bool:
        try:
            self.connections.send("GET", url + "/healthz", timeout, self._proxy_logins[url]).read()
        except NETWORK_ERRORS:
            return False
        return True


def _without_login(url: str) -> str:
    """Remove USER:PASSWORD@ from a URL, because errors and logs name the URL."""
    login, at, _ = urlsplit(url).netloc.rpartition("@")
    return url.replace(login + at, "", 1)


def _basic_login(url: str) -> dict[str, str | bytes]:
    """Return the header that passes the USER:PASSWORD@ of a URL to a proxy in front of the node."""
    parts = urlsplit(url)
    if parts.username is None:
        return {}
    return {"Authorization": b"Basic " + b64encode(unquote_to_bytes(f"{parts.username}:{parts.password or ''}"))}
