"""Conversions between Python's values and the API's JSON, parameters and URLs."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Set
from dataclasses import fields
from datetime import date, datetime, timezone
from email.utils import parsedate_to_datetime
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

T = TypeVar("T")

# The schemes of the storages that speak HTTP, each with the scheme of its requests.
HTTP_SCHEMES = {"http": "http", "dav": "http", "https": "https", "davs": "https", "s3": "https", "s3s": "https"}


def _plain(value: Any) -> Any:
    if isinstance(value, datetime) and value != value:  # NaT, the missing time of pandas
        return None
    if isinstance(value, datetime) and value.tzinfo:
        return value.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, Set):
        return list(value)
    if isinstance(value, Mapping):
        return dict(value)
    if hasattr(value, "tolist"):  # the numbers and arrays of NumPy and pandas
        return value.tolist()
    raise TypeError(f"a value of the type {type(value).__name__} cannot be sent as JSON")


def _encode(value: Any) -> str:
    return json.dumps(value, default=_plain, allow_nan=False, ensure_ascii=False, separators=(",", ":"))


def to_json(value: Any) -> str:
    """Encode a value, which may contain times and sets. An error names the file and the key."""
    try:
        return _encode(value)
    except (TypeError, ValueError):
        for place, leaf in leaves(value):
            try:
                _encode(leaf)
            except TypeError as error:
                raise TypeError(f"{place}: {error}") from None
            except ValueError:
                raise ValueError(f"{place}: JSON cannot hold {leaf!r:.80}: write None for a missing value") from None
        raise


def leaves(value: Any, keys: tuple[str, ...] = (), owner: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the values of a request other than texts and integers, each with a place such as "meta.x of lab:a"."""
    if isinstance(value, Mapping):
        if not owner and "scope" in value and "name" in value:
            keys, owner = (), f" of {value['scope']}:{value['name']}"
        for key, item in value.items():
            if not isinstance(item, (str, int)):
                yield from leaves(item, (*keys, str(key)), owner)
    elif isinstance(value, (list, tuple, Set)):
        for item in value:
            yield from leaves(item, keys, owner)
    elif not isinstance(value, (str, int)):
        yield (".".join(keys) or "a value") + owner, value


def without_none(values: Mapping[str, Any]) -> dict[str, Any]:
    """Return the entries that have a value."""
    return {key: value for key, value in values.items() if value is not None}


def to_query(params: Mapping[str, Any]) -> str:
    """Encode query parameters. Values other than strings and times become JSON."""
    plain = json.loads(to_json(without_none(params)))
    return urlencode({key: value if isinstance(value, str) else to_json(value) for key, value in plain.items()})


def api_path(*segments: str) -> str:
    """Join the segments of a path. Their own slashes are escaped."""
    if not all(segments):
        raise ValueError("a scope or name cannot be empty")
    return "".join("/" + quote(segment, safe="") for segment in segments)


def escape_pfn(pfn: str) -> str:
    """Escape the path of a PFN if its storage speaks HTTP."""
    scheme, _, rest = pfn.partition("://")
    host, _, path = rest.partition("/")
    return f"{scheme}://{host}/{quote(path, safe='/=:@,')}" if scheme in HTTP_SCHEMES else pfn


def from_json(kind: type[T], item: Mapping[str, Any]) -> T:
    """Fill a dataclass from an item of a response. Missing fields are None."""
    dataclass: Any = kind
    values = {field.name: item.get(field.name) for field in fields(dataclass)}
    times = {key: parsedate_to_datetime(value) for key, value in values.items() if key.endswith("_at") and value}
    return kind(**{**values, **times})
