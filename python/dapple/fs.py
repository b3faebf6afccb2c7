"""A read-only file system for fsspec, with paths such as dapple://SCOPE/NAME."""

from __future__ import annotations

import errno
import os
from datetime import datetime
from typing import Any

from fsspec import AbstractFileSystem  # type: ignore

from .client import Client
from .errors import NotFound
from .model import File, Folder


class DappleFileSystem(AbstractFileSystem):  # type: ignore
    """The scopes are the top folders. The storage options are the arguments of Client."""

    protocol = "dapple"

    def __init__(self, **options: Any) -> None:
        super().__init__()
        self.client = Client(**options)

    def _split(self, path: str) -> tuple[str, str]:
        scope, _, name = self._strip_protocol(path).lstrip("/").partition("/")
        if ":" in scope:
            raise ValueError(f"write dapple://SCOPE/NAME, with a slash after the scope: {path}")
        return scope, name

    def ls(self, path: str, detail: bool = True, **options: Any) -> list[Any]:
        """List a folder, or one file."""
        scope, name = self._split(path)
        if scope:
            found = [_describe(entry) for entry in self.client.ls(scope, name)]
        else:
            found = [_describe(Folder(each, "", None, None)) for each in self.client.request("GET", "/scopes").data]
        if name and not found:
            found = [self.info(path)]
        return found if detail else [entry["name"] for entry in found]

    def info(self, path: str, **options: Any) -> dict[str, Any]:
        """Describe a file or a folder. If a name is both, it counts as a file."""
        scope, name = self._split(path)
        if name:
            try:
                return _describe(self.client.stat(scope, name))
            except NotFound:
                if not any(self.client.ls(scope, name, limit=1)):
                    raise
        elif scope:
            next(self.client.ls(scope, limit=1), None)  # raises NotFound for an unknown scope
        return _describe(Folder(scope, name, None, None))

    def exists(self, path: str, **options: Any) -> bool:
        """Report whether a path exists. The base class would also take an outage for a missing file."""
        try:
            self.info(path)
        except NotFound:
            return False
        return True

    def modified(self, path: str) -> datetime:
        """Return the time at which a file was last registered, replaced or given other metadata."""
        return self.client.stat(*self._split(path)).updated_at

    def _open(self, path: str, mode: str = "rb", **options: Any) -> Any:
        if mode != "rb":
            # After a PermissionError, pandas would try again with an option for S3, and report that failure.
            raise OSError(errno.EROFS, "dapple:// is read-only")
        file: Any = self.client.open(*self._split(path))
        file.size = os.fstat(file.fileno()).st_size  # fsspec needs it to read ranges
        return file


def _describe(entry: File | Folder) -> dict[str, Any]:
    name = f"{entry.scope}/{entry.name}".rstrip("/")
    if isinstance(entry, Folder):
        return {"name": name, "type": "directory", "size": 0}
    checksum = entry.sha256 or entry.md5 or entry.adler32  # fsspec's caches notice a change by this dictionary
    return {"name": name, "type": "file", "size": entry.bytes, "checksum": checksum, "mtime": entry.updated_at}
