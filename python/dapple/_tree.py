"""The names of a scope as a tree of folders.

fsspec has no path for a folder without a name. So, as on a disk, run//b is in the folder run, and /store is at the top.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from .client import Client
from .model import File, Folder

_FIELDS: dict[str, Any] = {"with": "times"}  # a file system shows no URLs or metadata
# A list with a maximum depth skips at most this many deeper files. Beyond that, a request per folder is cheaper.
_MAX_SKIPPED = 5000


def list_folder(client: Client, scope: str, folder: str) -> Iterator[File | Folder]:
    """Yield the files and the subfolders of a folder."""
    for entry in client.ls(scope, folder, **_FIELDS):
        if isinstance(entry, File) or not ("/" + entry.name).endswith("//"):
            yield entry
        elif len(entry.name) > len(folder):  # otherwise the folder has just become empty
            yield from list_folder(client, scope, entry.name)


def list_tree(client: Client, scope: str, folder: str, depth: int | None) -> list[File | Folder] | None:
    """Return the files and folders below a folder from one list, or None if too many files lie below `depth`."""
    prefix, skipped = folder and folder + "/", 0
    files: list[File | Folder] = []
    folders: set[str] = set()
    for file in client.files(scope, prefix=prefix, **_FIELDS):
        parts = file.name[len(prefix):].split("/")
        parents = [prefix + "/".join(parts[:n + 1]) for n, part in enumerate(parts[:-1]) if part]
        folders.update(parents[:depth])
        if depth is None or len(parents) < depth:
            files.append(file)
        elif (skipped := skipped + 1) > _MAX_SKIPPED:
            return None
    return [*files, *(Folder(scope, name, None, None) for name in folders)]


def describe(entry: File | Folder) -> dict[str, Any]:
    """Return fsspec's description of a file or folder."""
    name = f"{entry.scope}/{entry.name}"
    if isinstance(entry, Folder):
        return {"name": name.rstrip("/"), "type": "directory", "size": 0}
    checksum = entry.sha256 or entry.md5 or entry.adler32  # fsspec's caches notice a change by this dictionary
    return {"name": name, "type": "file", "size": entry.bytes, "checksum": checksum, "mtime": entry.updated_at}
