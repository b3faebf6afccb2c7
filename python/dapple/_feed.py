"""The reader of the change feed."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack
from datetime import datetime
from typing import Any

from ._encoding import from_json
from ._http import NETWORK_ERRORS
from ._session import Session
from .errors import Unavailable
from .model import Change

_HEARTBEAT = "2s"  # well below the silence after which the client leaves a node
_PAUSE = 0.2
_MAX_BREAKS = 5  # in a row, for a reader that does not follow the feed


def read_changes(session: Session, since: int | datetime, follow: bool,
                 filters: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the heartbeats, and each event after a revision or from a time once, over any number of connections."""
    connected, breaks = False, 0
    while True:
        try:
            for change in _read_connection(session, {**filters, "since": since, "follow": follow}):
                connected = True
                if not isinstance(since, int) or change.revision > since:
                    since, breaks = change.revision, 0
                    yield change
                elif change.kind == "heartbeat":
                    yield change
            if not follow:
                return
        except Unavailable:
            if not (follow and connected):
                raise
        except EOFError as error:
            breaks += 1
            if not follow and breaks == _MAX_BREAKS:
                raise Unavailable(f"the change feed breaks off after {since}: {error}") from error
        session.nodes.advance()
        time.sleep(_PAUSE)


def _read_connection(session: Session, params: Mapping[str, Any]) -> Iterator[Change]:
    """Yield the lines of one response. Raise EOFError unless it ends with a heartbeat, as a complete list does."""
    with ExitStack() as streams:
        response = session.request("GET", "/changes", params={**params, "heartbeat": _HEARTBEAT},
                                   headers={"Accept": "application/x-json-stream"}, streams=streams)
        event: dict[str, Any] = {}
        try:
            for line in response.data:
                if line.strip():
                    event = json.loads(line)
                    at = datetime.fromisoformat(event["time"].replace("Z", "+00:00"))
                    yield from_json(Change, {**event, "time": at, "details": event})
        except (*NETWORK_ERRORS, ValueError) as error:
            raise EOFError(error) from error
        if event.get("kind") != "heartbeat":
            raise EOFError("the response is incomplete")
