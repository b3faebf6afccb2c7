"""Open files in other processes, and files in object stores."""

import io
import json
import multiprocessing
import os
import pickle
import ssl
import subprocess
from dataclasses import replace

import h5py
import numpy
import pytest
from servers import PATIENCE, reply, serve

import dapple
from dapple import NewFile


def test_forks_share_an_open_file(app, scope, storage, zone):
    rows, content = numpy.arange(200_000).reshape(20, -1), io.BytesIO()
    with h5py.File(content, "w") as file:
        file["rows"] = rows
    storage.add({"a.h5": content.getvalue()})

    def read():
        for n in range(200):
            assert (file["rows"][n % 20] == rows[n % 20]).all()
        plain.read()

    with app.open(scope, "a.h5") as plain, h5py.File(app.open(scope, "a.h5")) as file:
        children = [multiprocessing.get_context("fork").Process(target=read, daemon=True) for _ in range(3)]
        for child in children:
            child.start()
        for child in children:
            child.join(PATIENCE)
        assert [child.exitcode for child in children] == [0, 0, 0]
        assert plain.read() == content.getvalue()


@pytest.mark.parametrize("lines", [2, 10_000])
def test_flush_prepares_the_descriptor_for_a_subprocess(app, scope, storage, lines):
    content = b"".join(b"line %d\n" % n for n in range(lines))
    storage.add({"a": content})
    with app.open(scope, "a") as file:
        for start in (0, 3):
            file.seek(0)
            file.readline()
            file.seek(start)
            file.flush()
            assert subprocess.run(["cat"], stdin=file, capture_output=True).stdout == content[start:]


def test_closing_does_not_disturb_another_reader(app, scope, storage):
    storage.add({"a": b"12345"})
    with io.TextIOWrapper(app.open(scope, "a")) as file:
        other = open(os.dup(file.fileno()), "rb", buffering=0)
        assert other.read(2) == b"12"
    with other:
        assert other.read() == b"345"


def test_raw_file_fills_an_array(app, scope, storage):
    rows, target = numpy.arange(6).reshape(2, 3), numpy.zeros((2, 3), int)
    storage.add({"a": rows.tobytes()})
    with app.open(scope, "a") as file:
        assert file.raw.readinto(target) == rows.nbytes
    assert (target == rows).all()


def test_pickle_keeps_the_position_and_the_content(app, scope, storage):
    app.register(scope, [replace(storage.store("a", b"first"), md5=None)], rse=storage.rse)
    with app.open(scope, "a") as file:
        file.read(2)
        pickled = pickle.dumps(file)
    assert pickle.loads(pickled).read() == b"rst"
    version = app.stat(scope, "a").versions[storage.rse]
    app.replace(scope, storage.store("a", b"other"), rse=storage.rse, if_version=version)
    with pytest.raises(dapple.UnreadableFile, match="replaced"):
        pickle.loads(pickled)


def test_bucket_without_tls_gets_no_signature(app, scope, add_rse):
    paths, signed = [], "b?X-Amz-Signature=0"
    with serve(lambda request: paths.append(request.path) or reply(200, body=b"1")) as url:
        for scheme in ("s3", "s3s"):
            base = f"{url.replace('http', scheme)}/{scheme}-bucket"
            files = [NewFile(scheme + name, 1, f"{base}/app/{name}") for name in ("a", signed)]
            app.register(scope, files, rse=add_rse(base))
        paths.clear()
        assert app.open(scope, "s3a").read() == b"1"
        for name in ("s3" + signed, "s3sa"):
            with pytest.raises(dapple.Unreadable, match="SSL"):
                app.open(scope, name)
    assert paths == ["/s3-bucket/app/a"]


@pytest.mark.parametrize("cluster", ["https"], indirect=True)
def test_private_bucket_gets_a_signed_url(cluster, app, scope, add_rse):
    def respond(request):
        is_signed = request.path.startswith("/bucket/app/a%20%3F%2520?") and "X-Amz-Signature=" in request.path
        return reply(200, body=b"1") if is_signed else reply(403)

    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cluster.ca, cluster.folder / "key.pem")
    with serve(respond, tls) as url:
        base = url.replace("https", "s3s") + "/bucket"
        rse = add_rse(base)
        (cluster.folder / "keys.json").write_text(json.dumps({rse: {"access_key": "a", "secret_key": "s"}}))
        app.register(scope, [NewFile("a", 1, base + "/app/a ?%20")], rse=rse)
        assert app.stat(scope, "a").links == [url + "/bucket/app/a%20%3F%2520"]
        with pytest.raises(dapple.UnreadableFile, match="403, and the catalogue signs no URL"):
            app.open(scope, "a")
        cluster.client("root").request("POST", f"/accounts/{scope}/attr/sign-url", {"key": "sign-url", "value": "1"})
        assert app.open(scope, "a").read() == b"1"
