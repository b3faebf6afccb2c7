"""A read-only file system for fsspec, with paths such as dapple://SCOPE/NAME."""

from __future__ import annotations

import errno
import os
import re
import shutil
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime
from glob import has_magic
from itertools import groupby
from typing import Any

from fsspec import AbstractFileSystem, FSMap  # type: ignore
from fsspec.callbacks import NoOpCallback  # type: ignore
from fsspec.implementations.local import make_path_posix  # type: ignore

from ._targets import check_targets, each_distinct, has_content, write_target
from ._tree import describe, list_folder, list_tree
from .client import Client
from .errors import InvalidRequest, NotFound, Unreadable
from .model import Folder

_FSSPEC_OPTIONS = ("asynchronous", "loop", "use_listings_cache", "listings_expiry_time", "max_paths")


class _With:
    """A file system with some methods replaced. With it, fsspec keeps its own rules, which differ between versions."""

    def __init__(self, fs: DappleFileSystem, **methods: Any) -> None:
        self._fs = fs
        vars(self).update(methods)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._fs, name)


class _Mapping(FSMap):  # type: ignore
    """A mapping whose keys keep their leading slashes, so that run//b cannot hide run/b."""

    def __iter__(self) -> Iterator[str]:
        return (path.removeprefix(self.root.strip("/")).removeprefix("/") for path in self.fs.find(self.root))


class DappleFileSystem(AbstractFileSystem):  # type: ignore
    """The scopes are the top folders. The storage options are the arguments of Client, and `nodes` for `url`."""

    protocol = "dapple"

    def __init__(self, **options: Any) -> None:
        super().__init__(**{key: options.pop(key) for key in _FSSPEC_OPTIONS if key in options})
        urls = [options.pop("nodes")] if "nodes" in options else []  # functions of fsspec have their own argument url
        self.client = Client(*urls, **options)

    def _split(self, path: str) -> tuple[str, str]:
        scope, _, name = self._strip_protocol(path).lstrip("/").partition("/")
        if ":" in scope:
            raise ValueError(f"write dapple://SCOPE/NAME, with a slash after the scope: {path}")
        return scope, name

    def ls(self, path: str, detail: bool = True, **options: Any) -> list[Any]:
        """List a folder, or one file."""
        scope, name = self._split(path)
        if scope:
            found = [describe(entry) for entry in list_folder(self.client, scope, name)]
        else:
            found = [describe(Folder(each, "", None, None)) for each in self.client._scopes()]
        if name and not found:
            found = [self.info(path)]
        return found if detail else [entry["name"] for entry in found]

    def walk(self, path: str, maxdepth: int | None = None, topdown: bool = True, on_error: Any = "omit",
             detail: bool = False, **options: Any) -> Iterator[tuple[str, Any, Any]]:
        """Yield each folder with its subfolders and files. run//b comes as b in run/, so that it cannot hide run/b."""
        path = self._strip_protocol(path).lstrip("/")
        try:
            entries = self.ls(path)
        except NotFound as error:
            if on_error == "raise":
                raise
            if callable(on_error):
                on_error(error)
            return
        parents: dict[str, dict[str, Any]] = {path: {"directory": {}, "file": {}}}
        for entry in entries:
            parent, _, name = (path, "", "") if entry["name"] == path else entry["name"].rpartition("/")
            parents.setdefault(parent, {"directory": {}, "file": {}})[entry["type"]][name] = entry
        for parent, content in parents.items():
            folders, files = (each if detail else list(each) for each in content.values())
            if topdown:
                yield parent, folders, files
            if maxdepth is None or maxdepth > 1:
                for name in folders:
                    yield from self.walk(f"{parent}/{name}", maxdepth and maxdepth - 1, topdown, on_error, detail)
            if not topdown:
                yield parent, folders, files

    def find(self, path: str, maxdepth: int | None = None, *args: Any, **options: Any) -> Any:
        """List the files below a path, without a request per folder. If a name is both, it counts as a file."""
        def walk(*_: Any, **__: Any) -> Any:
            entries = list(self._below(path, maxdepth))
            files = {entry["name"]: entry for entry in entries if entry["type"] == "file"}
            return [(path, {entry["name"]: entry for entry in entries if entry["name"] not in files}, files)]

        return AbstractFileSystem.find(_With(self, walk=walk), path, maxdepth, *args, **options)

    def _below(self, path: str, depth: int | None) -> Iterator[dict[str, Any]]:
        scope, name = self._split(path)
        if depth is None or depth > 1:
            if not scope:
                for top in self.ls(""):
                    yield from (top, *self._below(top["name"], depth and depth - 1))
                return
            with suppress(NotFound):
                if entries := list_tree(self.client, scope, name, depth):
                    yield from map(describe, entries)
                    return
        for _, folders, files in self.walk(path, depth, detail=True):
            yield from (*folders.values(), *files.values())

    def glob(self, path: str, *args: Any, detail: bool = False, **options: Any) -> Any:
        """Find the paths that match a pattern. As on a disk, run/* also matches run//b."""
        spellings: dict[str, list[dict[str, Any]]] = {}

        def find(root: str, **limits: Any) -> dict[str, Any]:
            start = len(root.rstrip("/"))
            for name, entry in self.find(root, **limits).items():
                for spelling in {name, name[:start] + re.sub("/+", "/", name[start:])}:
                    spellings.setdefault(spelling, []).append(entry)
            return {spelling: entries[0] for spelling, entries in spellings.items()}

        path = self._strip_protocol(path).lstrip("/") + ("/" if path.endswith("/") else "")
        matches = AbstractFileSystem.glob(_With(self, find=find), path, *args, detail=True, **options)
        found = {entry["name"]: entry for name, match in matches.items() for entry in spellings.get(name, [match])}
        return dict(sorted(found.items())) if detail else sorted(found)

    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None, **options: Any) -> list[str]:
        """Expand patterns and folders. An existing name such as b[1].csv is no pattern, which would select b1.csv."""
        paths = self._strip_protocol([path] if isinstance(path, (str, os.PathLike)) else list(path))
        found = set(filter(self._exists_with_brackets, paths))
        others = [each for each in paths if each not in found]
        if recursive:
            found.update(*(self.find(each, maxdepth, withdirs=True) for each in found))
        try:
            found.update(super().expand_path(others, recursive, maxdepth, **options))
        except FileNotFoundError:
            if not found:
                raise
        return sorted(found)

    def _exists_with_brackets(self, path: str) -> bool:
        with suppress(InvalidRequest):  # a pattern need not be a valid name
            return "[" in path and not has_magic(self._split(path)[0]) and self.exists(path)
        return False

    def get_mapper(self, root: str = "", *args: Any, **options: Any) -> Any:
        """Return the files below a folder as a mapping."""
        return _Mapping(root, self, *args, **options)

    def info(self, path: str, **options: Any) -> dict[str, Any]:
        """Describe a file or a folder. If a name is both, it counts as a file."""
        scope, name = self._split(path)
        if name:
            try:
                return describe(self.client.stat(scope, name))
            except NotFound:
                if not any(self.client.ls(scope, name, limit=1)):
                    raise
        elif scope:
            next(self.client.ls(scope, limit=1), None)  # raises NotFound for an unknown scope
        return describe(Folder(scope, name, None, None))

    def exists(self, path: str, **options: Any) -> bool:
        """Report whether a path exists. The base class would also take an outage for a missing file."""
        try:
            self.info(path)
        except NotFound:
            return False
        return True

    def isfile(self, path: str) -> bool:
        """Report whether a path is a file. As in `exists`, a failure raises an error."""
        if ":" in self._strip_protocol(path).partition("/")[0]:  # no scope has such a name
            return False
        try:
            return bool(self.info(path)["type"] == "file")
        except NotFound:
            return False
        except InvalidRequest as error:
            if error.kind != "InvalidObject":  # no file has an invalid name
                raise
            return False

    def cat_file(self, *args: Any, **options: Any) -> Any:
        """Read a file. A failure is no OSError, which Zarr 2 would take for a chunk that was never written."""
        try:
            return super().cat_file(*args, **options)
        except Unreadable as error:
            raise Unreadable(*error.args) from None

    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = None, **options: Any) -> None:
        """Download files. Fail if two would become one, or if one would overwrite a file outside the target."""
        lpath = os.fspath(lpath) if isinstance(lpath, os.PathLike) else lpath
        rpath = rpath.lstrip("/") if isinstance(rpath, str) else rpath
        pairs = self._pair_with_targets(rpath, lpath, recursive, options)
        if (recursive or len(pairs) > 1) and not any(hasattr(target, "write") for _, target in pairs):
            folder = make_path_posix(lpath) if isinstance(lpath, str) else None
            outside = check_targets(pairs, set(self._files_among(source for source, _ in pairs)), folder)
            self._require_downloaded(outside)
            pairs = [(source, target) for source, target in pairs if source not in outside]
        callback = callback or NoOpCallback()
        callback.set_size(len(pairs))
        for source, target in callback.wrap(each_distinct(pairs)):
            if hasattr(type(callback), "branched"):
                with callback.branched(source, target) as child:
                    self.get_file(source, target, child, **options)
            else:  # before fsspec 2024
                callback.branch(source, target, options)
                self.get_file(source, target, **options)

    def _require_downloaded(self, outside: dict[str, str]) -> None:
        """Check that the files outside the target already have the content of their sources, as in a second run."""
        for source, path in outside.items():
            with self.open(source, "rb") as content:
                if not has_content(path, content):
                    raise PermissionError(f"cannot download {source}: a symbolic link leads out of the target, to "
                                          f"{path}, which has other content: remove it, or get this file alone")

    def _pair_with_targets(self, rpath: Any, lpath: Any, recursive: bool, options: Any) -> list[tuple[str, str]]:
        if isinstance(rpath, list) and isinstance(lpath, list) and len(rpath) == len(lpath):
            if all(map(self._exists_with_brackets, filter(has_magic, self._strip_protocol(rpath)))):
                return list(zip(self._strip_protocol(rpath), lpath))  # fsspec 2022 would sort only the sources
        if isinstance(rpath, str) and isinstance(lpath, str) and not lpath.endswith("/") and not os.path.isdir(lpath):
            if self._exists_with_brackets(rpath) and self.isfile(rpath):  # fsspec would make the target a folder
                return [(self._strip_protocol(rpath), make_path_posix(lpath))]
        pairs = []
        planner = _With(self, get_file=lambda source, target, **_: pairs.append((source, target)))
        AbstractFileSystem.get(planner, rpath, lpath, recursive, **options)
        return pairs

    def _files_among(self, paths: Iterable[str]) -> Iterator[str]:
        for scope, group in groupby(paths, lambda path: self._split(path)[0]):
            named = {path.lstrip("/").partition("/")[2]: path for path in group}
            yield from (named[file.name] for file in self.client.stat_many(scope, filter(None, named)))

    def get_file(self, rpath: str, lpath: Any = None, callback: Any = None, outfile: Any = None,
                 **options: Any) -> None:
        """Download a file, or make a folder. It touches the target only after it has verified the content."""
        outfile = lpath if hasattr(lpath, "write") else outfile
        if outfile is None and self.isdir(rpath):
            os.makedirs(os.path.realpath(lpath), exist_ok=True)
            return
        callback = callback or NoOpCallback()
        with self.open(rpath, "rb", **options) as content:
            callback.set_size(getattr(content, "size", None))
            if outfile is None:
                write_target(content, lpath)
            else:
                shutil.copyfileobj(content, outfile)
                if outfile is not lpath:
                    outfile.close()  # as in the base class
            callback.relative_update(content.tell())

    def modified(self, path: str) -> datetime:
        """Return the time at which a file was last registered, replaced or given other metadata."""
        return self.client.stat(*self._split(path)).updated_at

    def _open(self, path: str, mode: str = "rb", **options: Any) -> Any:
        if mode != "rb":
            # After a PermissionError, pandas would try again with an option for S3, and report that failure.
            raise OSError(errno.EROFS, "dapple:// is read-only: upload the finished content with dapple.Client.put")
        return self.client.open(*self._split(path))
