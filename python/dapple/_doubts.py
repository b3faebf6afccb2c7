"""Values that are right in some programs, and a mistake in others. They keep their meaning, and cause a warning.

Each function of_* yields at most one message for a kind of doubt, however many files have it.
"""

from __future__ import annotations

import re
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from ._encoding import leaves
from .errors import LikelyMistake
from .model import Response

# NumPy converts these types to integers, because Python's times end at microseconds.
_FINE_TIME = re.compile(r"(datetime|timedelta)64\[[npfa]s]")
_ZONE_ADVICE = ("has no zone, so it counts as UTC, not as local time: "
                "write datetime.now(timezone.utc), or give the time a tzinfo")


def warn(doubts: Iterable[str]) -> None:
    """Warn at the line that has called a method of Client. Only that method itself may call this function."""
    for doubt in doubts:
        warnings.warn(LikelyMistake(doubt), stacklevel=3)


def pass_on(response: Response, depth: int) -> None:
    """Repeat a node's warning at the caller's line, which is `depth` functions of this package away."""
    if doubt := response.headers.get("X-Dapple-Warning"):
        warnings.warn(LikelyMistake(doubt), stacklevel=depth + 2)


def of_filters(filters: Mapping[str, Any]) -> Iterator[str]:
    """Check the arguments of a query."""
    if keys := [key for key in ("created_after", "created_before", "updated_after") if _is_local(filters.get(key))]:
        yield f"{keys[0]} {_ZONE_ADVICE}"
    if keys := [key for key in ("md5", "sha256") if filters.get(key, "") is None]:
        yield (f"{keys[0]}=None is not a filter, so it selects files with any checksum: "
               "omit the argument if you mean that")
    yield from of_numpy(filters)


def of_items(items: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    """Check the files or datasets of a write."""
    for item in items:
        if _is_local(item.get("tombstone")):
            yield f"the tombstone of {item['scope']}:{item['name']} {_ZONE_ADVICE}"
            break
    yield from of_numpy(items)


def refuse_lifetime(items: Iterable[Mapping[str, Any]], allowed: bool) -> None:
    """Raise ValueError if the metadata of a write would make a file or dataset expire, unless that is allowed."""
    for item in items:
        expires = isinstance(item.get("meta"), Mapping) and item["meta"].get("lifetime") is not None
        if expires and not allowed:
            raise ValueError(
                f"the key lifetime lets {item['scope']}:{item['name']} expire after that many seconds, which erases "
                "a file's metadata, or a dataset: store a measured value as app_lifetime, or pass allow_lifetime=True")


def of_release(dataset: Mapping[str, Any], files: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    """Check the arguments of a publication."""
    if other := next((file for file in files if file["scope"] != dataset["scope"]), None):
        yield (f"{other['scope']}:{other['name']} can still be replaced, because a release fixes only the files of "
               f"its own scope: publish it in the scope {other['scope']}")
    yield from of_items([dataset, *files])


def of_numpy(values: Any) -> Iterator[str]:
    """Check any part of a request for NumPy's times."""
    for place, value in leaves(values):
        kind = type(value).__module__.startswith("numpy") and _FINE_TIME.match(str(getattr(value, "dtype", "")))
        if kind and (value == value).any():  # NaT becomes null
            form = 'VALUE.astype("datetime64[us]")' if kind[1] == "datetime" else 'VALUE / numpy.timedelta64(1, "s")'
            yield (f"{place} is a {kind[0]}, which is sent as an integer, and matches no time: "
                   f'write {form}, or VALUE.astype("int64") to keep the integer')
            return


def _is_local(value: Any) -> bool:
    """Report whether a value is a time without a zone, on a host that is not in UTC all year."""
    return isinstance(value, datetime) and value == value and not value.tzinfo and bool(time.timezone or time.altzone)
