"""Lists and recursive downloads, with the names that Rucio's schemas allow."""

import os

import pytest
from servers import PASSWORD, forward, reply, serve
from storage import on_disk

import dapple
from dapple.fs import DappleFileSystem


@pytest.fixture
def grid(cluster, storage, scope):
    """A function that fills a scope whose names are not paths. The content of each file is its name."""
    def fill(*names):
        root = cluster.client("root")
        root.request("POST", f"/accounts/root/scopes/g{scope}")
        cluster.run("cluster setting allow-path-traversal=true")
        root.register("g" + scope, [storage.store(name, name.encode()) for name in names], rse=storage.rse)
        return "g" + scope
    return fill


def test_lists_are_complete(grid, login):
    names = ["/store/c", "/store//x/d", "run//a", "run///b", "run/a", "store/c", "store", "top"]
    fs, scope = DappleFileSystem(**login), grid(*names)
    paths = sorted(f"{scope}/{name}" for name in names)

    def descend(folder):
        for entry in fs.client.ls(scope, folder):
            yield from descend(entry.name) if isinstance(entry, dapple.Folder) else [entry.name]

    assert sorted(descend("")) == sorted(names)
    assert fs.find(scope) == paths
    assert set(fs.glob(scope + "/**")) >= set(paths)
    assert fs.glob(scope + "/run/*") == sorted(fs.ls(scope + "/run", detail=False)) == paths[2:5]
    assert fs.glob(scope + "/*/c") == [scope + "//store/c", scope + "/store/c"]
    assert fs.glob(scope + "//store/*/d") == [scope + "//store//x/d"]
    for depth, count in {1: 2, 2: 7, None: 8}.items():
        walked = sorted(f"{folder}/{name}" for folder, _, files in fs.walk(scope, depth) for name in files)
        assert walked == fs.find(scope, depth) and len(walked) == count
    assert fs.cat(paths) == {f"{scope}/{name}": name.encode() for name in names}
    assert dict(fs.get_mapper(scope)) == {name: name.encode() for name in names}


def test_existing_name_is_no_pattern(storage, scope, login, tmp_path):
    files = {name: name.encode() for name in ("b[1].csv", "b1.csv", "d[1]/f", "d1/g")}
    storage.add(files)
    fs = DappleFileSystem(**login)
    assert dict(fs.get_mapper(scope)) == files
    assert fs.cat(f"{scope}/b[12].csv") == {f"{scope}/b1.csv": b"b1.csv"}
    fs.get(f"{scope}/b[1].csv", f"{tmp_path}/one")
    fs.get(f"{scope}/d[1]", f"{tmp_path}/d", recursive=True)
    assert on_disk(tmp_path) == {"one": b"b[1].csv", "d/f": b"d[1]/f"}
    fs.get(f"{scope}/*", f"{tmp_path}/all", recursive=True)
    assert on_disk(tmp_path / "all") == files


def test_find_needs_no_request_per_folder(cluster, app, scope, monkeypatch):
    app.register(scope, [dapple.NewFile(f"{n}/d/a", 1) for n in range(30)], rse="DISK")
    requests = []
    with serve(lambda request: requests.append(request) or reply(*forward(request, cluster.urls[0]))) as url:
        fs = DappleFileSystem(url=url, user=scope, password=PASSWORD)
        assert len(fs.find(scope)) == len(fs.find(scope, 3)) == len(fs.glob(scope + "/*/d")) == 30
        assert len(requests) < 15
        monkeypatch.setattr("dapple._tree._MAX_SKIPPED", 3)
        assert len(fs.glob(scope + "/*/d")) == 30


def test_download_is_complete(grid, login, tmp_path):
    fs, scope = DappleFileSystem(**login), grid("run/a", "run//b", "/store/c")
    fs.get(scope, f"{tmp_path}/all", recursive=True)
    assert on_disk(tmp_path / "all") == {"run/a": b"run/a", "run/b": b"run//b", "store/c": b"/store/c"}
    fs.get([f"{scope}/run/a", f"{scope}//store/c"], [f"{tmp_path}/two/a", f"{tmp_path}/two/c"])
    assert on_disk(tmp_path / "two") == {"a": b"run/a", "c": b"/store/c"}


@pytest.mark.parametrize("names, cause", [
    (["d/a", "d//a"], "both"), (["a", "/a"], "both"), (["a", "a/b"], "both"), (["a", "d/../a"], "both"),
    (["a", "d/"], "both"), (["a", "d/../../b"], "leads out"), (["a", "link/../b"], "leads out"),
])
def test_download_refuses_names_without_a_path_of_their_own(grid, login, tmp_path, names, cause):
    (tmp_path / "to").mkdir()
    (tmp_path / "elsewhere").mkdir()
    (tmp_path / "to/link").symlink_to(tmp_path / "elsewhere")
    with pytest.raises(OSError, match=cause):
        DappleFileSystem(**login).get(grid(*names) + "/", f"{tmp_path}/to", recursive=True)
    assert not on_disk(tmp_path)


def test_download_follows_a_linked_folder_but_overwrites_nothing_there(grid, login, tmp_path):
    fs, scope, disk = DappleFileSystem(**login), grid("a", "link/b", "link/d/c"), tmp_path / "disk"
    (tmp_path / "to").mkdir()
    disk.mkdir()
    (tmp_path / "to/link").symlink_to(disk)
    for _ in range(2):
        fs.get(scope + "/", f"{tmp_path}/to", recursive=True)
        assert on_disk(disk) == {"b": b"link/b", "d/c": b"link/d/c"}
        assert (tmp_path / "to/a").read_bytes() == b"a"
    (tmp_path / "to/a").unlink()
    for own in (b"link/B", b"link/b and more", b""):
        (disk / "b").write_bytes(own)
        with pytest.raises(PermissionError, match="leads out"):
            fs.get(scope + "/", f"{tmp_path}/to", recursive=True)
        assert (disk / "b").read_bytes() == own and not (tmp_path / "to/a").exists()


def test_download_notices_a_disk_that_ignores_case(grid, login, tmp_path):
    fs, scope = DappleFileSystem(**login), grid("A", "a")
    (tmp_path / "A").touch()
    os.link(tmp_path / "A", tmp_path / "a")
    with pytest.raises(FileExistsError, match="both"):
        fs.get(scope + "/", str(tmp_path), recursive=True)
    assert (tmp_path / "A").read_bytes() == b"A"
