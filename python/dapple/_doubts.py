"""Values that are right in some programs, and a mistake in others. The functions refuse_* raise ValueError for them."""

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
_SUFFIXES = {"<": ".lt", "<=": ".lte", ">": ".gt", ">=": ".gte", "!=": ".ne", "=": "", "==": ""}
_KEY_WITH_OPERATOR = re.compile(r"(.+?) *([<>]|[<>!=]?=) *")
_ZONE_ADVICE = ("has no zone, so it would count as UTC, not as local time: "
                "write datetime.now(timezone.utc), or give the time a tzinfo")


def warn(doubts: Iterable[str]) -> None:
    """Warn at the line that has called a method of Client. Only that method itself may call this function."""
    for doubt in doubts:
        warnings.warn(LikelyMistake(doubt), stacklevel=3)


def refuse_bounds(response: Response, compare_text: bool) -> None:
    """Refuse the result of a query with a bound that only looks like a time. Only a node can tell that."""
    doubt = response.headers.get("X-Dapple-Warning")
    if doubt and not compare_text:
        raise ValueError(f"{doubt}, or pass compare_text=True")


def refuse_filters(filters: Mapping[str, Any]) -> None:
    """Check the arguments of a query."""
    for key in ("created_after", "created_before", "updated_after"):
        if _is_local(filters.get(key)):
            raise ValueError(f"{key} {_ZONE_ADVICE}")

    for key in ("md5", "sha256"):
        if filters.get(key, "") is None:
            raise ValueError(f"{key}=None is not a filter, so it would select files with any checksum: "
                             "omit the argument if you mean that")

    where = filters.get("where")
    for key in where if isinstance(where, Mapping) else ():
        if parts := _KEY_WITH_OPERATOR.fullmatch(str(key)):
            raise ValueError(f"the key {key!r} ends in an operator: write {parts[1] + _SUFFIXES[parts[2]]!r}, "
                             f"or {key + '.in'!r} with a list if you mean that very key")

    refuse_numpy_times(filters)


def refuse_items(items: Sequence[Mapping[str, Any]], allow_lifetime: bool) -> None:
    """Check the files or datasets of a write."""
    for item in items:
        if _is_local(item.get("tombstone")):
            raise ValueError(f"the tombstone of {item['scope']}:{item['name']} {_ZONE_ADVICE}")

    _refuse_lifetime(items, allow_lifetime)
    refuse_numpy_times(items)


def refuse_unclear_start(since: Any) -> None:
    """Check the position at which the change feed starts."""
    if _is_local(since):
        raise ValueError(f"the time in since {_ZONE_ADVICE}")
    if since != since:  # NaT would be sent as no value
        raise ValueError("since is a missing value: pass a revision or a time")
    refuse_numpy_times({"since": since})


def _refuse_lifetime(items: Iterable[Mapping[str, Any]], allowed: bool) -> None:
    """Raise ValueError if the metadata of a write would make a file or dataset expire, unless that is allowed."""
    for item in items:
        expires = isinstance(item.get("meta"), Mapping) and item["meta"].get("lifetime") is not None
        if expires and not allowed:
            raise ValueError(
                f"the key lifetime lets {item['scope']}:{item['name']} expire after that many seconds, which erases "
                "a file's metadata, or a dataset: store a measured value as app_lifetime, or pass allow_lifetime=True")


def of_release(dataset: Mapping[str, Any], files: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    """Yield a warning if a publication cannot fix all its files."""
    if other := next((file for file in files if file["scope"] != dataset["scope"]), None):
        yield (f"{other['scope']}:{other['name']} can still be replaced, because a release fixes only the files of "
               f"its own scope: publish it in the scope {other['scope']}")


def refuse_numpy_times(values: Any) -> None:
    """Check any part of a request for NumPy's times."""
    for place, value in leaves(values):
        kind = type(value).__module__.startswith("numpy") and _FINE_TIME.match(str(getattr(value, "dtype", "")))
        if kind and (value == value).any():  # NaT becomes null
            form = 'VALUE.astype("datetime64[us]")' if kind[1] == "datetime" else 'VALUE / numpy.timedelta64(1, "s")'
            raise ValueError(f"{place} is a {kind[0]}, which would be sent as an integer, and match no time: "
                             f'write {form}, or VALUE.astype("int64") to keep the integer')


def _is_local(value: Any) -> bool:
    """Report whether a value is a time without a zone, on a host that is not in UTC all year."""
    return isinstance(value, datetime) and value == value and not value.tzinfo and bool(time.timezone or time.altzone)
