"""Reading the contents of files."""

import hashlib
import os
import zlib

import pytest
from servers import PASSWORD, reply, serve

import dapple
from dapple import NewFile
from dapple.fs import DappleFileSystem

CONTENT = b"x,y\n1,2\n"
CHECKSUMS = {
    "adler32": f"{zlib.adler32(CONTENT):08x}",
    "md5": hashlib.md5(CONTENT).hexdigest().upper(),
    "sha256": hashlib.sha256(CONTENT).hexdigest(),
}
INTACT = reply(200, body=CONTENT)


@pytest.mark.parametrize("kind", CHECKSUMS)
def test_next_replica_is_tried(app, scope, add_rse, kind):
    responses, requests, name = [], [], "a #1?%20é.csv"

    def respond(request):
        requests.append(request)
        return responses.pop(0) if responses else reply(404)

    with serve(respond) as url:
        for base in (url + "/one", url + "/two"):
            file = NewFile(name, len(CONTENT), f"{base}/app/{name}", **{kind: CHECKSUMS[kind]})
            app.register(scope, [file], rse=add_rse(base))
        requests.clear()
        changed, moved = reply(200, body=CONTENT.upper()), reply(302, {"Location": "/elsewhere"})
        for first in (reply(404), reply(500), b"", INTACT[:-1], reply(200, body=CONTENT * 2), changed, moved):
            responses[:] = first, INTACT
            with app.open(scope, name) as opened:
                assert (opened.read(), responses) == (CONTENT, [])
        responses[:] = changed, reply(403)
        with pytest.raises(dapple.Unreadable, match=f"the {kind} is .* status 403"):
            app.open(scope, name)
    assert requests[0].path.endswith("/app/a%20%231%3F%2520%C3%A9.csv")
    assert {header for request in requests for header in request.headers} <= {"Host", "Accept-Encoding", "User-Agent"}


def test_local_files(cluster, app, scope, add_rse, tmp_path):
    rse, folder = add_rse(f"file://{tmp_path}"), tmp_path / "app"
    folder.mkdir()
    (folder / "a b.csv").write_bytes(CONTENT)
    (tmp_path / "app-secret").write_bytes(CONTENT)
    (folder / "outside").symlink_to(tmp_path / "app-secret")
    (folder / "inside").symlink_to("a b.csv")
    os.mkfifo(folder / "fifo")
    files = [NewFile("d/" + path.name, len(CONTENT), f"file://{path}") for path in folder.iterdir()]
    app.register(scope, files, rse=rse)

    fs = DappleFileSystem(url=cluster.urls, user=scope, password=PASSWORD, folder=folder)
    assert fs.cat(f"dapple://{scope}/d/inside") == CONTENT
    assert fs.cat_file(f"{scope}/d/a b.csv", -4, -1) == b"1,2"
    assert fs.glob(f"{scope}/*/*.csv") == [f"{scope}/d/a b.csv"]
    assert fs.du(scope) == 4 * len(CONTENT)
    assert fs.isdir(f"{scope}/d") and not fs.exists(f"{scope}/d/a") and not fs.exists("none")
    assert scope in fs.ls("", detail=False)
    for client, name, cause in [
        (app, "d/inside", "DAPPLE_FOLDER"), (fs.client, "d/outside", "DAPPLE_FOLDER"), (fs.client, "d/fifo", "regular"),
    ]:
        with pytest.raises(dapple.Unreadable, match=cause):
            client.open(scope, name)
    with pytest.raises(OSError, match="read-only"):
        fs.open(f"{scope}/new", "wb")
    cluster.client("root").request("PUT", f"/rses/{rse}", {"availability_read": False})
    with pytest.raises(dapple.Unreadable, match="no readable RSE"):
        fs.open(f"{scope}/d/inside")
