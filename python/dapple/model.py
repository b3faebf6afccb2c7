"""The values that the client takes and returns."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Any, NamedTuple

from ._encoding import HTTP_SCHEMES, escape_pfn


@dataclass(frozen=True)
class NewFile:
    """A stored file to register. `pfn` is its unescaped URL, which only a non-deterministic RSE needs."""

    name: str
    bytes: int
    pfn: str | None = None
    adler32: str | None = None
    md5: str | None = None
    sha256: str | None = None
    meta: Mapping[str, Any] | None = None
    state: str | None = None
    tombstone: datetime | str | None = None


@dataclass(frozen=True)
class File:
    """A registered file. `rses` have an available replica, and `pfns` are their unescaped URLs, the best first."""

    scope: str
    name: str
    bytes: int
    adler32: str | None
    md5: str | None
    sha256: str | None
    created_at: datetime
    updated_at: datetime
    accessed_at: datetime | None
    rses: list[str] = field(hash=False)
    pfns: list[str] = field(hash=False)
    meta: dict[str, Any] = field(hash=False)

    @property
    def urls(self) -> list[str]:
        """The PFNs, with the paths of HTTP, WebDAV and S3 escaped. They keep their schemes."""
        return [escape_pfn(pfn) for pfn in self.pfns]

    @property
    def links(self) -> list[str]:
        """The URLs that a browser can open, with the scheme http or https."""
        parts = (url.partition("://") for url in self.urls)
        return [f"{HTTP_SCHEMES[scheme]}://{rest}" for scheme, _, rest in parts if scheme in HTTP_SCHEMES]


@dataclass(frozen=True)
class FileStatus(File):
    """A file with the state and the version of each replica, by RSE."""

    states: dict[str, str] = field(hash=False)
    versions: dict[str, int] = field(hash=False)


class Page(NamedTuple):
    """A part of a list of files. `cursor` is the argument `after` for the next page, and None on the last."""

    files: list[File]
    cursor: str | None


@dataclass(frozen=True)
class Folder:
    """A common prefix of names, which ends with a slash. `files` and `bytes` need `totals=True`."""

    scope: str
    name: str
    files: int | None
    bytes: int | None


@dataclass(frozen=True)
class Count:
    """The number and the total size of some files."""

    files: int
    bytes: int


@dataclass(frozen=True)
class Group:
    """The number and the total size of the files that have one value, or None."""

    value: Any
    files: int
    bytes: int


@dataclass(frozen=True)
class Change:
    """An event of the change feed. `details` has all its fields, including those that depend on the kind."""

    revision: int
    time: datetime
    kind: str
    scope: str | None
    name: str | None
    rse: str | None
    account: str | None
    details: dict[str, Any]


@dataclass(frozen=True)
class Response:
    """A complete response. `data` is its decoded JSON, or else its text, or else its bytes."""

    status: int
    headers: Mapping[str, str]
    data: Any
