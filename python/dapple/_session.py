"""Logins, and writes that take effect at most once."""

from __future__ import annotations

import threading
import time
import uuid
import warnings
from collections.abc import Iterator, Mapping
from contextlib import ExitStack
from typing import Any

from ._doubts import refuse_bounds
from ._encoding import to_json, to_query
from ._http import PerProcess
from ._login import Login
from ._nodes import Call, Nodes
from ._response import error_of, is_temporary, list_of
from .errors import DappleError, IgnoredParameters, InvalidRequest, LoginFailed, OutcomeUnknown
from .model import Response

# The headers of a read that must see all acknowledged writes, whatever the client's or the node's default is.
FRESH = {"X-Dapple-Consistency": "linearizable"}

_TOKEN = "X-Rucio-Auth-Token"
_LOGINS_PER_REQUEST = 3  # a new token can expire too while the cluster is unavailable
_LONGEST_QUERY = 72 << 10  # above this, a node closes the connection, which looks like an outage
_READING_POSTS = {
    "/replicas/list", "/replicas/exists", "/replicas/dids", "/replicas/getdidsfromreplicas", "/replicas/datasets_bulk",
    "/dids/bulkfiles", "/dids/bulkmeta", "/dids/deletion_preview", "/locks/bulk_locks_for_dids", "/deletions/paths",
}


class Session:
    """Sends requests as one account, with `headers`. Without a `login`, they must have a token."""

    def __init__(self, nodes: Nodes, login: Login | None, headers: Mapping[str, str], retry_for: float) -> None:
        self.nodes = nodes
        self._login, self._headers, self._retry_for = login, headers, retry_for
        self._token = headers.get(_TOKEN, "")
        self._login_lock = PerProcess(threading.Lock)

    def request(self, method: str, path: str, body: Any = None, params: Mapping[str, Any] | None = None,
                headers: Mapping[str, str] | None = None, streams: ExitStack | None = None,
                any_route: bool = False) -> Response:
        """Return a successful response, or raise DappleError. With `any_route`, an unknown route is NotFound."""
        route, _, query = path.partition("?")
        query = "&".join(filter(None, [query, to_query(params or {})]))
        if len(query) > _LONGEST_QUERY:
            raise InvalidRequest(f"the parameters take {len(query)} bytes, but a URL has at most 64 KiB: split them")
        # A list then comes as one JSON array, which cannot be cut unnoticed.
        headers = {"Accept": "application/json", "Content-Type": "application/json", **self._headers, **(headers or {})}
        call = Call(method, f"{route}?{query}" if query else route, _encode_headers(headers),
                    time.monotonic() + self._retry_for, None if body is None else to_json(body).encode(), streams)
        reads = method in ("GET", "HEAD") or method == "POST" and route in _READING_POSTS
        response = self._send(call) if reads else self._write(call)
        if response.status >= 300 and not (response.status == 303 and "X-Dapple-Node" in response.headers):
            raise error_of(response, any_route)
        if ignored := response.headers.get("X-Dapple-Ignored-Parameters"):
            warnings.warn(IgnoredParameters(f"{method} {route} has ignored: {ignored}"), stacklevel=3)
        return response

    def items(self, path: str, params: Mapping[str, Any], compare_text: bool) -> Iterator[Any]:
        """Yield the items of all pages of a list."""
        after = params.get("after")
        while True:
            page = self.request("GET", path, params={**params, "after": after})
            refuse_bounds(page, compare_text)
            yield from list_of(page)
            if not (after := page.headers.get("X-Dapple-Next")):
                return

    def _write(self, call: Call) -> Response:
        call.writes = True
        call.headers.setdefault("Idempotency-Key", str(uuid.uuid4()))
        try:
            response = self._send(call)
            if not _is_settled(call, response) and not is_temporary(response):
                response = self._send(call)  # if the cluster has stored the refusal, it now marks it as repeated
            if _is_settled(call, response):
                return response
            failure = error_of(response)
        except DappleError as error:
            if not call.in_doubt:
                raise
            failure = error
        raise OutcomeUnknown(f"{call.method} {call.target} may or may not take effect, so check before you repeat it "
                             f"(last attempt: {failure})") from failure

    def _send(self, call: Call) -> Response:
        token = ""
        for _ in range(_LOGINS_PER_REQUEST):
            call.headers[_TOKEN] = token = self._token_other_than(token, call.deadline)
            response = self.nodes.send(call)
            if response.headers.get("ExceptionClass") != "CannotAuthenticate" or not self._login:
                break
        return response

    def _token_other_than(self, refused: str, deadline: float) -> str:
        with self._login_lock.get():
            if self._login and self._token == refused:
                response = self._log_in(self._login, deadline)
                if response.status == 206:
                    accounts = response.headers.get("X-Rucio-Auth-Accounts")
                    raise LoginFailed(f"the user has several accounts: set DAPPLE_ACCOUNT to one of {accounts}")
                if response.status == 404:  # as a NotFound, it would pass for a missing file
                    raise LoginFailed(f"cannot log in: {error_of(response)}")
                if _TOKEN not in response.headers:
                    raise error_of(response)
                self._token = response.headers[_TOKEN]
                self._login.account = response.headers.get("X-Rucio-Auth-Account", self._login.account)
            return self._token

    def _log_in(self, login: Login, deadline: float) -> Response:
        """Return the response to a login. If it is refused and the password file has changed, try once more."""
        def send(headers: dict[str, str], **options: Any) -> Response:
            return self.nodes.send(Call("GET", "/auth/userpass", _encode_headers(headers), deadline, **options))

        old = login.headers
        # Other jobs with the same revoked key can have used up the allowed failures, which causes a 429.
        first = send(old, gives_up=lambda refusal: refusal.status == 429 and bool(login.reloaded(old)))
        if first.status not in (401, 429) or not (new := login.reloaded(old)):
            return first
        second = send(new)
        if _TOKEN in second.headers:
            login.headers = new
        elif first.status == 429:  # the old password may still be right
            return send(old)
        return second


def _is_settled(call: Call, response: Response) -> bool:
    """Report whether a response is the outcome of all attempts of a write, and not only of the last."""
    return not call.in_doubt or response.status < 300 or "X-Dapple-Repeated" in response.headers


def _encode_headers(headers: Mapping[str, str]) -> dict[str, str | bytes]:
    for name, value in headers.items():
        if "\n" in value or "\r" in value:  # the HTTP library's own error would show the password
            raise ValueError(f"the value for {name} contains a line break")
    return {name.title(): value.encode(errors="surrogateescape") for name, value in headers.items()}
