"""A failure is never an absence."""

import tempfile
from pathlib import Path

import fsspec
import numpy
import pandas
import pytest
import zarr
from servers import reply, serve, wait_for
from storage import on_disk

import dapple
from dapple.fs import DappleFileSystem

CONTENT = b"x,y\n1,2\n"
STORAGE_FAULTS = {
    "busy": lambda name, content: reply(503),
    "missing": lambda name, content: reply(404),
    "denied": lambda name, content: reply(403),
    "damaged": lambda name, content: reply(200, body=bytes(len(content))),
    "cut": lambda name, content: reply(200, body=content)[:-1],
}
FOREIGN_RESPONSES = [
    b"", reply(400), reply(403), reply(404), reply(500), reply(503), reply(200), reply(200, body=b"{}"),
    reply(200, body=b"<html>"),
]


def readings(scope, tmp_path):
    """Each reading method with its right result."""
    folder, file = f"{scope}/d", f"{scope}/d/a"

    def get(fs, source, **options):
        target = Path(tempfile.mkdtemp(dir=tmp_path))
        fs.get(source, f"{target}/new", **options)
        return on_disk(target)

    def cached(kind, fs):
        return fsspec.filesystem(kind, fs=fs, cache_storage=tempfile.mkdtemp(dir=tmp_path))

    return {
        "exists": (lambda fs: fs.exists(file), True),
        "exists of a scope": (lambda fs: fs.exists(scope), True),
        "lexists": (lambda fs: fs.lexists(file), True),
        "isfile": (lambda fs: fs.isfile(file), True),
        "isdir": (lambda fs: fs.isdir(folder), True),
        "info": (lambda fs: fs.info(file)["type"], "file"),
        "sizes": (lambda fs: fs.sizes([file]), [8]),
        "du": (lambda fs: fs.du(scope), 8),
        "modified": (lambda fs: bool(fs.modified(file)), True),
        "checksum": (lambda fs: bool(fs.checksum(file) and fs.ukey(file)), True),
        "ls": (lambda fs: fs.ls(folder, detail=False), [file]),
        "glob": (lambda fs: fs.glob(f"{scope}/*/a"), [file]),
        "glob of scopes": (lambda fs: fs.glob(scope + "*"), [scope]),
        "find": (lambda fs: fs.find(scope), [file]),
        "walk": (lambda fs: list(fs.walk(scope)), [(scope, ["d"], []), (folder, [], ["a"])]),
        "expand_path": (lambda fs: fs.expand_path(folder, recursive=True), [folder, file]),
        "open": (lambda fs: fs.open(file).read(), CONTENT),
        "read_text": (lambda fs: fs.read_text(file), CONTENT.decode()),
        "cat": (lambda fs: fs.cat(folder + "/*"), {file: CONTENT}),
        "cat_ranges": (lambda fs: fs.cat_ranges([file], [1], [3], on_error="raise"), [b",y"]),
        "head and tail": (lambda fs: fs.head(file, 4) + fs.tail(file, 4), CONTENT),
        "read_block": (lambda fs: fs.read_block(file, 0, 3), b"x,y"),
        "get": (lambda fs: get(fs, file), {"new": CONTENT}),
        "recursive get": (lambda fs: get(fs, scope, recursive=True), {"new/d/a": CONTENT}),
        "in a mapping": (lambda fs: "a" in fs.get_mapper(folder), True),
        "get of a mapping": (lambda fs: fs.get_mapper(folder).get("a"), CONTENT),
        "getitems": (lambda fs: fs.get_mapper(folder).getitems(["a"]), {"a": CONTENT}),
        "keys": (lambda fs: list(fs.get_mapper(folder)), ["a"]),
        "simplecache": (lambda fs: cached("simplecache", fs).open(file).read(), CONTENT),
        "filecache": (lambda fs: cached("filecache", fs).cat(file), CONTENT),
        "isdir of a cache": (lambda fs: cached("filecache", fs).isdir(folder), True),
    }


def test_each_method_under_each_failure(cluster, app, scope, storage, login, tmp_path):
    def check(failure, **options):
        fs = DappleFileSystem(**{**login, "retry_for": 0, **options})
        for method, (read, right) in readings(scope, tmp_path).items():
            try:
                assert read(fs) == right, (failure, method)
            except dapple.DappleError as error:
                assert failure and not isinstance(error, FileNotFoundError), (failure, method)

    storage.add({"d/a": CONTENT})
    check(None, retry_for=60)
    for name, storage.fault in STORAGE_FAULTS.items():
        check(name)
    check("wrong token", token="wrong")
    check("wrong option", consistency="wrong")
    for options in ({}, {"token": app._session._token}):
        for suffix in ("/api", "/ui", "/files", "/rses"):
            check(suffix, nodes=cluster.urls[0] + suffix, **options)
        for response in FOREIGN_RESPONSES:
            with serve(lambda request: response) as url:
                check(repr(response), nodes=url, **options)
    cluster.client("root").request("PUT", f"/rses/{storage.rse}", {"availability_read": False})
    check("closed RSE")
    cluster.client("root").request("PUT", f"/rses/{storage.rse}", {"availability_read": True})
    app.set_state(scope, "d/a", "UNAVAILABLE", rse=storage.rse)
    check("no available replica")
    app.set_state(scope, "d/a", "AVAILABLE", rse=storage.rse)
    bad = {"dids": [{"scope": scope, "name": "d/a"}], "rse": storage.rse, "reason": "test"}
    cluster.client("root").request("POST", "/replicas/bad/dids", bad)
    check("bad replica")
    with pytest.raises(dapple.LoginFailed):  # only once, because the nodes slow down wrong passwords
        DappleFileSystem(**{**login, "password": "wrong"}).isfile(f"{scope}/d/a")


def test_file_without_a_usable_replica_is_not_missing(cluster, app, scope, add_rse, login):
    def is_lost():
        return app.request("GET", f"/dids/{scope}/a/meta").data["availability"] == "LOST"

    def check():
        assert fs.isfile(f"{scope}/a") and fs.find(scope) == [f"{scope}/a"]
        with pytest.raises(dapple.Unreadable):
            fs.cat(f"{scope}/a")

    fs, base = DappleFileSystem(**login), f"root://127.0.0.1:1094/{scope}"
    rse = add_rse(base)
    app.publish(scope, "v1", [dapple.NewFile("a", 1, base + "/app/a")], rse=rse)
    check()
    cluster.run("cluster setting lost-grace=0s")
    bad = {"dids": [{"scope": scope, "name": "a"}], "rse": rse, "reason": "test"}
    cluster.client("root").request("POST", "/replicas/bad/dids", bad)
    wait_for(is_lost)
    check()
    cluster.run("cluster setting --reset lost-grace")


def test_absence_is_no_failure(app, scope, login):
    fs = DappleFileSystem(**login, asynchronous=False, use_listings_cache=False)
    for path in (f"{scope}/none", "none/a", "none"):
        assert not (fs.exists(path) or fs.isdir(path) or fs.find(path) or fs.glob(path + "/*") or list(fs.walk(path)))
        assert fs.get_mapper(path).get("a") is None
    for path in ("", scope, "none/a", f"{scope}:a", f"{scope}/" + "x" * 2000, "x" * 300 + "/a", f"{scope}/\0"):
        assert not fs.isfile(path)
    with pytest.raises(dapple.NotFound):
        app.request("GET", "/none")


@pytest.mark.parametrize("kind", ["simplecache", "filecache"])
def test_failed_download_leaves_its_target(scope, storage, login, tmp_path, kind):
    storage.add({"a": CONTENT})
    fs, path, healthy = DappleFileSystem(**login), f"{scope}/a", storage.fault
    cache = fsspec.filesystem(kind, fs=fs, cache_storage=str(tmp_path / "cache"))
    (tmp_path / "old").write_bytes(b"the old content")
    storage.fault = STORAGE_FAULTS["damaged"]
    for read in (cache.open, lambda _: fs.get(path, f"{tmp_path}/old"), lambda _: fs.get_file(path, tmp_path / "new"),
                 lambda _: pandas.read_csv("dapple://" + path, storage_options=login)):
        with pytest.raises(OSError, match="md5"):
            read(path)
    assert on_disk(tmp_path) == {"old": b"the old content"}
    storage.fault = healthy
    with open(tmp_path / "old", "rb") as opened:
        fs.get(path, opened.name)
        assert opened.read() == cache.cat(path) == CONTENT


def test_zarr_reads_no_zeros_for_a_damaged_chunk(scope, storage, login, zone):
    chunks = {}
    zarr.array(numpy.arange(1, 9), chunks=2, store=chunks)
    del chunks["3"]
    storage.add({"z/" + name: bytes(content) for name, content in chunks.items()})
    mapping = DappleFileSystem(**login).get_mapper(f"{scope}/z")
    by_url = zarr.open(f"dapple://{scope}/z", "r", storage_options=login)
    by_mapping = zarr.open(zarr.storage.KVStore(mapping), "r")
    assert list(by_url[:]) == list(by_mapping[:]) == [1, 2, 3, 4, 5, 6, 0, 0]
    storage.fault = lambda name, content: name == "z/0" and reply(200, body=bytes(len(content)))
    reads = [lambda: by_mapping[:], lambda: by_url.store["0"]]
    if int(zarr.__version__.split(".")[1]) >= 18:  # older versions drop the errors of every file system
        reads.append(lambda: by_url[:])
    for read in reads:
        with pytest.raises(dapple.Unreadable, match="md5"):
            read()


def test_temporary_failures_are_retried_and_logged(app, scope, storage, caplog):
    storage.add({"a": CONTENT})
    storage.fault = lambda name, content: responses and responses.pop(0)
    responses = [reply(429), reply(200, body=CONTENT)[:-1]]
    assert app.open(scope, "a").read() == CONTENT
    assert "429" in caplog.text
    for responses in ([reply(503)] * 5, [reply(404)] * 2):
        with pytest.raises(dapple.UnreadableFile):
            app.open(scope, "a")
        assert len(responses) == 1


def test_node_learns_the_version_and_its_failure_is_logged(caplog):
    agents = []

    def respond(request):
        agents.append(request.headers["User-Agent"])
        return reply(503 if len(agents) == 1 else 200)

    with serve(respond) as url:
        dapple.Client(url, token="secret").request("GET", "/scopes")
    assert set(agents) == {"dapple-python/" + dapple.__version__}
    assert url in caplog.text and "secret" not in caplog.text
