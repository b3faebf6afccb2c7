"""The lookup of files by their names."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from itertools import islice
from typing import Any

from ._encoding import HTTP_SCHEMES, from_json
from ._response import list_of
from ._session import FRESH, Session
from .errors import NotFound
from .model import FileStatus

_BATCH = 1000
# /dids/bulkmeta mixes the metadata that was set with these properties of the file, and with these defaults.
_PROPERTIES = {
    "accessed_at", "account", "adler32", "availability", "bytes", "constituent", "created_at", "did_type",
    "is_archive", "length", "md5", "monotonic", "name", "obsolete", "scope", "suppressed", "updated_at",
}
DEFAULT_META = {"hidden": False, "transient": False, "is_new": True, "purge_replicas": True}
# How likely a download fails, by the verdict on the replica.
_DOUBT, _OTHER_DOUBT = {"good": 0, "unvouched": 1, "changed": 3, "closed": 4}, 2


def look_up(session: Session, dids: Iterable[Mapping[str, str]],
            headers: Mapping[str, str] | None = None) -> Iterator[FileStatus]:
    """Yield the status of those DIDs that are files, in their order."""
    remaining = iter(dids)
    while batch := list(islice(remaining, _BATCH)):
        found = list_of(session.request("POST", "/dids/bulkmeta", {"dids": batch, "plugin": "ALL"}, headers=headers))
        files = {(item["scope"], item["name"]): item for item in found if item["did_type"] == "FILE"}
        if not files:
            continue
        try:
            listed = list_of(session.request("POST", "/replicas/list", {
                "dids": [{"scope": scope, "name": name} for scope, name in files],
                "all_states": True, "ignore_availability": True, "resolve_archives": False,
                "versions": True, "verdicts": True, "signature_lifetime": 0,
            }, headers=headers))
        except NotFound:  # all have just been deleted
            continue
        replicas = {(item["scope"], item["name"]): item for item in listed}
        yield from (_status(item, replicas[did]) for did, item in files.items() if did in replicas)


def find_sources(session: Session, scope: str, name: str) -> Mapping[str, Any]:
    """Return the item of /replicas/list for a download. Only a fresh read can show that the file is missing."""
    body = {
        "dids": [{"scope": scope, "name": name}], "schemes": ["file", *HTTP_SCHEMES], "verdicts": True,
        "all_states": True, "ignore_availability": False, "resolve_archives": False,
    }

    def ask(headers: Mapping[str, str] | None) -> Mapping[str, Any]:
        listed = list_of(session.request("POST", "/replicas/list", body, {"page_size": 1}, headers))
        if not listed or (listed[0]["scope"], listed[0]["name"]) != (scope, name):  # a dataset lists its files
            raise NotFound(f"there is no file {scope}:{name}")
        return dict(listed[0])

    with suppress(NotFound):
        return ask(None)
    return ask(FRESH)


def best_first(listed: Mapping[str, Any]) -> list[str]:
    """Return the available PFNs of an item of /replicas/list: good copies before others, and disks before tapes."""
    ranks = {
        pfn: (_DOUBT.get(listed["verdicts"][at["rse"]], _OTHER_DOUBT), at["type"] == "TAPE", at["priority"])
        for pfn, at in listed["pfns"].items() if listed["states"][at["rse"]] == "AVAILABLE"
    }
    return sorted(ranks, key=lambda pfn: ranks[pfn])


def _status(meta: Mapping[str, Any], listed: Mapping[str, Any]) -> FileStatus:
    best: dict[str, str] = {}
    for pfn in best_first(listed):
        best.setdefault(listed["pfns"][pfn]["rse"], pfn)
    return from_json(FileStatus, {
        **{key: meta[key] for key in ("created_at", "updated_at", "accessed_at")},
        **listed,
        "rses": sorted(rse for rse, state in listed["states"].items() if state == "AVAILABLE"),
        "pfns": list(best.values()),
        "meta": {key: meta[key] for key in meta if key not in _PROPERTIES and meta[key] != DEFAULT_META.get(key)},
    })
