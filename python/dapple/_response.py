"""The meaning of a node's response."""

from __future__ import annotations

import json
import re
from typing import Any

from . import errors
from .model import Response

_ERRORS = {
    400: errors.InvalidRequest, 401: errors.AccessDenied, 403: errors.AccessDenied, 404: errors.NotFound,
    409: errors.Conflict, 410: errors.ChangesGone, 412: errors.PreconditionFailed, 413: errors.InvalidRequest,
    414: errors.InvalidRequest, 423: errors.Conflict, 429: errors.Unavailable, 431: errors.InvalidRequest,
    502: errors.Unavailable, 503: errors.Unavailable, 504: errors.Unavailable, 507: errors.Unavailable,
}
_NO_ROUTE = "NotFound"  # a missing item has a class of its own, such as ScopeNotFound
_NOT_THE_API = "the client's URL does not lead to the API of a current Dapple"
# A body that has a tag, in UTF-8 or UTF-16, and is not JSON. Its media type says nothing: Rucio labels text as HTML.
_MARKUP = re.compile(rb'\s*(?:[^[{"\s].*?)?<\0?[!?A-Za-z]', re.DOTALL)


def read_body(raw: Any, of_write: bool) -> Any:
    """Read and decode urllib3's response. Incomplete JSON raises ValueError, as does a page in place of a success."""
    if raw.status == 431:  # the node resets the connection before the body ends
        raw.close()
        return "the URL and the headers are too long: split the parameters"
    body, kind = raw.read(), raw.headers.get("Content-Type", "")
    if not body and raw.length_remaining is None and not raw.chunked:
        raise ValueError("the response ends after its headers")
    if of_write and raw.status < 300 and "X-Dapple-Node" not in raw.headers and _MARKUP.match(body):
        raise ValueError("the response is an HTML page, which no node has sent: check the URL, and any proxy")
    if kind.startswith("application/x-json-stream"):
        return [json.loads(line) for line in body.splitlines() if line]
    if body.startswith((b"[", b"{")) or body and kind.startswith("application/json"):  # Rucio labels some JSON as text
        return json.loads(body)
    try:
        return body.decode()
    except UnicodeDecodeError:
        return body


def refusal_of_fallback(headers: Any) -> Response:
    """Return the 503 that a node with default settings sends instead of a fallback with these headers."""
    refusal = {
        "X-Dapple-Node": headers.get("X-Dapple-Node", ""), "Retry-After": "1",
        "ExceptionClass": "ResourceTemporaryUnavailable",
    }
    message = ("this node knows no leader, and could miss recent writes; retry, or ask another node; "
               "to read this node's data although it may be old, ask with consistency=local")
    return Response(503, refusal, {"ExceptionMessage": message})


def is_temporary(response: Response) -> bool:
    """Report whether a retry can help. A node's 503 lacks Retry-After only if an RSE is closed."""
    if response.status == 503 and "X-Dapple-Node" in response.headers:
        return "Retry-After" in response.headers
    return response.status in (429, 502, 503, 504)


def list_of(response: Response) -> list[Any]:
    """Return the items of a list. The empty page of another web server must not pass for an empty list."""
    if not isinstance(response.data, list):
        raise errors.DappleError(f"{_NOT_THE_API} (it has responded with {response.data!r:.200})")
    return response.data


def error_of(response: Response, any_route: bool = False) -> errors.DappleError:
    """Return the error for an unsuccessful response. Without `any_route`, the API is known to have the route."""
    kind = response.headers.get("ExceptionClass")
    if kind and isinstance(response.data, dict):
        message = response.data.get("ExceptionMessage", kind)
    elif "Location" in response.headers:
        message = f"the server redirects to {response.headers['Location']}: give the client the nodes' own URLs"
    else:
        message = f"HTTP status {response.status}: {response.data!s:.200}"
    error_type = _ERRORS.get(response.status, errors.DappleError)
    if (response.status, kind) == (500, "UnsupportedOperation"):  # Rucio's status for some refusals
        error_type = errors.InvalidRequest
    if response.status == 404 and kind in (None, _NO_ROUTE):
        if not (any_route and (kind or "X-Dapple-Node" in response.headers)):
            error_type, message = errors.DappleError, f"{_NOT_THE_API} ({message})"
    error = errors.LoginFailed(message) if kind == "CannotAuthenticate" else error_type(message)
    error.status, error.kind = response.status, kind
    return error
