"""The client's methods."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from functools import partial
from itertools import islice
from pathlib import Path
from typing import IO, Any, Union
from urllib.parse import urlsplit

from . import _doubts
from ._command import Command
from ._download import Storages
from ._encoding import api_path, from_json, without_none
from ._feed import read_changes
from ._file import DownloadedFile
from ._http import check_authorities
from ._login import ACCOUNT, Login, key_account, trim
from ._lookup import find_sources, look_up
from ._nodes import Nodes
from ._publication import Publication
from ._response import list_of
from ._session import FRESH, Session
from ._upload import Source, upload
from .errors import Conflict, DappleError, NotFound
from .model import Change, Count, File, FileStatus, Folder, Group, NewFile, Page, Response

# One or more names in the method's scope, or files, which have their own scope.
Names = Union[str, File, Iterable[Union[str, File]]]

_PAGE_SIZE = 1000
_FIELDS = {"with": "pfns,meta,times"}


class Client:
    """A connection to a cluster. It logs in, changes nodes and retries by itself. Threads and forks can share it.

    `url`, `user`, `password`, `account`, `ca` and `folder` default to DAPPLE_URL, DAPPLE_USER and so on. `url` and
    `folder` take a list, or a text with commas. `token` replaces the user and the password, and is not renewed.
    An API key needs no user. After a failed login, the client reads DAPPLE_PASSWORD_FILE again.
    With `consistency="local"`, reads need no majority, but can return old data. Only to raise NotFound, `stat` and
    `open` still need one.
    `timeout` is the longest silence of a server in seconds. After `retry_for` seconds, a request tries each node
    a last time. Keep that far below the nodes' --idempotency-window.
    """

    def __init__(self, url: str | Iterable[str] | None = None, *, user: str | None = None, password: str | None = None,
                 account: str | None = None, token: str | None = None, ca: str | None = None,
                 folder: str | Path | Iterable[str | Path] | None = None, consistency: str | None = None,
                 timeout: float = 60, retry_for: float = 30) -> None:
        urls = [part.rstrip("/") for part in _split(url or os.getenv("DAPPLE_URL") or "http://127.0.0.1:8080")]
        if not urls or not all(parts.scheme in ("http", "https") and parts.hostname for parts in map(urlsplit, urls)):
            raise ValueError(f"each URL must begin with http://HOST or https://HOST: {urls}")
        if timeout <= 0:
            raise ValueError("timeout must be above 0")
        if ca := ca or os.getenv("DAPPLE_CA") or None:
            try:
                check_authorities(ca)
            except OSError as error:
                raise ValueError(f"cannot read the CA certificates in {ca}: {error}") from error
        account, token = account or os.getenv("DAPPLE_ACCOUNT") or None, token and trim(token)
        login = None if token else Login(user, password, account)
        headers = without_none({ACCOUNT: account, "X-Rucio-Auth-Token": token, "X-Dapple-Consistency": consistency})
        self._session = Session(Nodes(urls, ca, timeout), login, headers, retry_for)
        folders = _split(os.getenv("DAPPLE_FOLDER", "") if folder is None else folder)
        self._storages = Storages(folders, ca, timeout, retry_for)
        self._command = Command(urls, login or _login_with_key(token or "", account), ca, folders)

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the idle connections."""
        self._session.nodes.connections.close()
        self._storages.connections.close()

    def files(self, scope: str, *, where: Mapping[str, Any] | None = None, sort: str | None = None,
              limit: int | None = None, **filters: Any) -> Iterator[File]:
        """Yield the files that meet all conditions, by name, or with `sort` by [-]bytes, created_at or updated_at.

        `where` is a dictionary such as {"app_sample": "S7", "bytes.gte": 9, "name.like": "*.csv"}. The filters are
        prefix, dataset, rse, not_rse, fewer_copies_than, created_after, created_before, updated_after, md5 and sha256.
        A bound that only looks like a time, such as "01/03/2026", raises ValueError unless you pass
        `compare_text=True`.
        """
        if "delimiter" in filters:
            raise TypeError("files() lists no folders: use ls()")
        _doubts.refuse_filters({"where": where, **filters})
        return (from_json(File, item) for item in self._list(scope, where=where, sort=sort, limit=limit, **filters))

    def page(self, scope: str, *, where: Mapping[str, Any] | None = None, sort: str | None = None,
             limit: int = 100, after: str | None = None, compare_text: bool = False, **filters: Any) -> Page:
        """Return up to `limit` of the files that `files` would yield, and a cursor, with one request.

        For the next page, any client repeats the query with the cursor as `after`. The last page has the cursor None.
        """
        if "delimiter" in filters:
            raise TypeError("page() lists no folders: use ls()")
        _doubts.refuse_filters({"where": where, **filters})
        params = {**_FIELDS, "where": where, "sort": sort, "page_size": limit, "after": after or None, **filters}
        response = self._session.request("GET", api_path("files", scope), params=params)
        _doubts.refuse_bounds(response, compare_text)
        return Page([from_json(File, item) for item in list_of(response)], response.headers.get("X-Dapple-Next"))

    def ls(self, scope: str, folder: str = "", **options: Any) -> Iterator[File | Folder]:
        """Yield the files and the subfolders of a folder. It takes the options of `files`, and `totals=True`."""
        if "prefix" in options:
            raise TypeError("ls() takes a folder: for another prefix, use files()")
        _doubts.refuse_filters(options)
        return self._list_folder(scope, folder, options)

    def _list_folder(self, scope: str, folder: str, options: Mapping[str, Any]) -> Iterator[File | Folder]:
        prefix = folder.rstrip("/") and folder.rstrip("/") + "/"
        if len(folder) > len(prefix) and any(self._list(scope, prefix=folder, limit=1)):
            prefix = folder  # names such as /store/a or run//b have a folder without a name
        for item in self._list(scope, prefix=prefix, delimiter="/", **options):
            yield from_json(File, item) if item["type"] == "FILE" else from_json(Folder, item)

    def _list(self, scope: str, limit: int | None = None, compare_text: bool = False, **params: Any) -> Iterator[Any]:
        pages = {"page_size": min(limit or _PAGE_SIZE, _PAGE_SIZE), "page_time": None if params.get("sort") else "1s"}
        items = self._session.items(api_path("files", scope), {**_FIELDS, **pages, **params}, compare_text)
        return islice(items, limit)

    def count(self, scope: str, **filters: Any) -> Count:
        """Count the files that `files` would yield."""
        _doubts.refuse_filters(filters)
        return from_json(Count, self._count(scope, group_by=None, **filters)[0])

    def count_by(self, scope: str, key: str, **filters: Any) -> list[Group]:
        """Count the files for each of up to 1,000 values of a metadata key, most files first."""
        _doubts.refuse_filters(filters)
        return [from_json(Group, item) for item in self._count(scope, group_by=key, **filters)]

    def _count(self, scope: str, compare_text: bool = False, **params: Any) -> Any:
        response = self._session.request("GET", api_path("files", scope), params={**params, "count": True})
        _doubts.refuse_bounds(response, compare_text)
        return list_of(response)

    def _scopes(self) -> list[str]:
        try:
            return list_of(self._session.request("GET", "/scopes"))
        except NotFound as error:  # this list always exists
            raise DappleError(f"the client's URL has a wrong path ({error})") from error

    def stat(self, scope: str, name: str) -> FileStatus:
        """Return one file, or raise NotFound."""
        if file := next(self.stat_many(scope, name), None):
            return file
        # The node's or the client's default level may miss recent writes, so it cannot show that a file is missing.
        if file := next(look_up(self._session, _dids(scope, name), FRESH), None):
            return file
        raise NotFound(f"there is no file {scope}:{name}")

    def stat_many(self, scope: str, names: Names) -> Iterator[FileStatus]:
        """Yield the files with these names, in their order. Unknown names are omitted."""
        return look_up(self._session, _dids(scope, names))

    def put(self, scope: str, name: str, source: Source, *, dataset: str, rse: str | None = None,
            meta: Mapping[str, Any] | None = None, replace: bool = False) -> None:
        """Upload bytes or a local file as `name`, or a local folder below `name`. This runs `dapple put` from PATH.

        The files join `dataset`, which is created if necessary. Each gets the keys of `meta`, and keeps its others.
        A known name with other content raises Conflict. With `replace`, a file of the dataset gets the new content
        instead, if the RSE is non-deterministic. The earlier content expires with the trash.
        After any error, the dataset and some files of a folder may exist. Repeating the call completes the upload.
        """
        _doubts.refuse_numpy_times({"scope": scope, "name": name, "meta": meta})
        doubts = upload(self._command, scope, name, source, dataset=dataset, rse=rse, meta=meta or {}, replace=replace)
        _doubts.warn(doubts)

    def register(self, scope: str, files: Iterable[NewFile], *, rse: str, allow_lifetime: bool = False) -> None:
        """Register up to 10,000 replicas: all or none. Conflict means that a known replica has another URL or state."""
        items = [_new_item(scope, file) for file in files]
        _doubts.refuse_items(items, allow_lifetime)
        self._write_replicas("POST", rse, items)

    def replace(self, scope: str, file: NewFile, *, rse: str, if_version: int, allow_lifetime: bool = False) -> None:
        """Register new content under a known name. Read `stat(...).versions[rse]` before you overwrite the file."""
        items = [{**_new_item(scope, file), "replace": True, "if_version": if_version}]
        _doubts.refuse_items(items, allow_lifetime)
        self._write_replicas("POST", rse, items)

    def set_state(self, scope: str, names: Names, state: str, *, rse: str) -> None:
        """Set the state of up to 10,000 replicas, such as AVAILABLE or UNAVAILABLE."""
        self._write_replicas("PUT", rse, [{**did, "state": state} for did in _dids(scope, names)])

    def unregister(self, scope: str, names: Names, *, rse: str, keep_copies: int | None = None,
                   gone: bool = False) -> None:
        """Remove up to 10,000 replicas from the catalogue, but not from the storage: all or none.

        Raise PreconditionFailed if fewer than `keep_copies` good copies of a file would remain.
        Pass `gone=True` if you remove the stored files too, so that `dapple replica restore` skips these replicas.
        """
        keys = {"gone": True} if gone else None
        self._write_replicas("DELETE", rse, _dids(scope, names), keys, keep_copies=keep_copies)

    def _write_replicas(self, method: str, rse: str, files: list[dict[str, Any]],
                        keys: Mapping[str, Any] | None = None, **params: Any) -> None:
        if files:  # a node refuses an application's empty request
            self._session.request(method, "/replicas", {"rse": rse, "files": files, **(keys or {})}, params)

    def set_meta(self, scope: str, names: Names, meta: Mapping[str, Any], *, allow_lifetime: bool = False) -> None:
        """Set metadata keys of files, datasets or containers. Their other keys stay.

        The key `lifetime` makes them expire. Here, and in register, replace and publish, it raises ValueError unless
        you pass `allow_lifetime=True`. The value None, which cancels the expiry, needs no such argument.
        """
        items = [{**did, "meta": meta} for did in _dids(scope, names)]
        _doubts.refuse_items(items[:1], allow_lifetime)
        self._session.request("POST", "/dids/bulkdidsmeta", {"dids": items})

    def delete_meta(self, scope: str, name: str | File, key: str) -> None:
        """Remove a custom metadata key. To remove a built-in key, set it to None."""
        if any(isinstance(value, (list, tuple, set)) for value in (name, key)):
            raise TypeError("delete_meta() takes one name and one key: call it once for each")
        if isinstance(name, File):
            scope, name = name.scope, name.name
        self._session.request("DELETE", api_path("dids", scope, name, "meta"), params={"key": key})

    def publish(self, scope: str, name: str, files: Iterable[NewFile | File | str], *, rse: str,
                meta: Mapping[str, Any] | None = None, allow_lifetime: bool = False) -> None:
        """Create a dataset that stays fixed: it is closed and monotonic, and a rule keeps its files at the RSE.

        New files are registered in the same write as the dataset. The others must be available at the RSE. The rule
        needs a quota there.
        Repeating the call succeeds, and completes an interrupted one. Other files, sizes, checksums, URLs or metadata
        raise Conflict, and change nothing. A rule that has ended is restored. If no rule keeps the files at the RSE
        indefinitely, LikelyMistake says why.
        """
        items = [_dids(scope, file)[0] if isinstance(file, (str, File)) else _new_item(scope, file) for file in files]
        dataset = {"scope": scope, "name": name, "meta": meta}
        _doubts.refuse_items([dataset, *items], allow_lifetime)
        _doubts.warn(_doubts.of_release(dataset, items))
        _doubts.warn(Publication(self._session, scope, name, rse, items, meta or {}).publish())

    def attach(self, scope: str, name: str, children: Names, *, create: str | None = None) -> None:
        """Add files to a dataset, or datasets to a container, unless it has them already.

        With `create="DATASET"` or `create="CONTAINER"`, a missing collection is created.
        """
        dids = _dids(scope, children)
        if create:
            try:
                self._session.request("POST", api_path("dids", scope, name), {"type": create, "dids": dids})
                return
            except Conflict as error:
                if error.kind != "DataIdentifierAlreadyExists":
                    raise
        if dids:
            attachment = {"scope": scope, "name": name, "dids": dids}
            self._session.request("POST", "/dids/attachments", {"attachments": [attachment], "ignore_duplicate": True})

    def detach(self, scope: str, name: str, children: Names) -> None:
        """Remove files from a dataset, or datasets from a container. They stay registered."""
        if dids := _dids(scope, children):
            self._session.request("DELETE", api_path("dids", scope, name, "dids"), {"dids": dids})

    def changes(self, scope: str | None = None, *, since: int | datetime | None = None, follow: bool = True,
                name: str | None = None, kind: str | None = None, rse: str | None = None,
                heartbeats: bool = False) -> Iterator[Change]:
        """Yield each event after the revision `since` once, in order. 0 means all retained events, and None this call.

        `since` may also be a time, for the events at or after it.
        With `follow`, the iterator waits for new events, through any outage. `kind` is a list such as
        "replica,did.added". With `heartbeats`, an event of the kind "heartbeat" reports the position every 2 seconds.
        """
        _doubts.refuse_unclear_start(since)
        if since is None:
            since = self._session.request("GET", "/changes", params={"follow": False}).data[-1]["revision"]

        def is_wanted(change: Change) -> bool:
            if change.kind == "heartbeat":
                return heartbeats
            return not scope or scope in (change.scope, change.details.get("child_scope"))  # the node matches a prefix

        filters = {"scope": scope, "name": name, "kind": kind, "rse_expression": rse}
        return (change for change in read_changes(self._session, since, follow, filters) if is_wanted(change))

    def open(self, scope: str, name: str) -> IO[bytes]:
        """Download a file to a temporary file, verify its size and checksums, and return it for reading.

        If a replica fails, the next one is tried, and temporary failures are retried. If all fail, UnreadableFile
        names each cause. The file can be shared by forks. Its pickle contains the login, and downloads it again.
        """
        copy, checksums = self._storages.download(find_sources(self._session, scope, name), self._sign)
        return DownloadedFile(f"{scope}/{name}", copy, checksums, partial(self.open, scope, name))

    def _sign(self, rse: str, url: str) -> str:
        params = {"rse": rse, "url": url, "svc": "s3", "op": "read"}
        return str(self._session.request("GET", "/credentials/signurl", params=params).data)

    def request(self, method: str, path: str, body: Any = None, *, params: Mapping[str, Any] | None = None,
                headers: Mapping[str, str] | None = None, compare_text: bool = False) -> Response:
        """Send any request of the REST API, with the same logins, retries and errors. `path` must be escaped."""
        if not path.startswith("/") or "#" in path:
            raise ValueError(f"the path must begin with a slash, and be escaped with urllib.parse.quote: {path}")
        _doubts.refuse_numpy_times([body, params])
        response = self._session.request(method.upper(), path, body, params, headers, any_route=True)
        _doubts.refuse_bounds(response, compare_text)
        return response


def _split(values: str | Path | Iterable[str | Path]) -> list[str]:
    if isinstance(values, str):
        return [part.strip() for part in values.split(",") if part.strip()]
    return [str(values)] if isinstance(values, Path) else [str(value) for value in values]


def _login_with_key(token: str, account: str | None) -> Login | None:
    user = key_account(token)
    return Login(user, token, account) if user else None


def _dids(scope: str, names: Names) -> list[dict[str, Any]]:
    return [
        {"scope": name.scope, "name": name.name} if isinstance(name, File) else {"scope": scope, "name": name}
        for name in ([names] if isinstance(names, (str, File)) else names)
    ]


def _new_item(scope: str, file: NewFile) -> dict[str, Any]:
    if not isinstance(file, NewFile):
        raise TypeError(f"a file to register must be a dapple.NewFile, not {type(file).__name__}")
    return {"scope": scope, **without_none(vars(file))}
