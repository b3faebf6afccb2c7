"""Uploads with the real command. Its own tests have the kills and the races."""

import io
import logging
import os
import pickle
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import warnings
from datetime import datetime, timezone
from pathlib import Path

import numpy
import pytest
from servers import PASSWORD, reply, serve
from storage import on_disk

import dapple

https = pytest.mark.parametrize("cluster", ["https"], indirect=True)


@pytest.fixture
def store(tmp_path, monkeypatch):
    """The folder of an RSE. The test runs beside it, and must leave no temporary file."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setattr(tempfile, "tempdir", tempfile.mkdtemp(dir=tmp_path))
    (tmp_path / "st,ore/app").mkdir(parents=True)
    yield tmp_path / "st,ore"
    assert not os.listdir(tempfile.gettempdir())


@pytest.fixture
def app(cluster, scope, store):
    return cluster.client(scope, folder=[store.name])


@pytest.fixture
def put(cluster, app, scope, store):
    """A function that uploads to the RSE of that folder."""
    def put(name="a", source=b"one", client=app, **options):
        client.put(scope, name, source, **{"dataset": "outputs", "rse": scope.upper(), **options})

    cluster.run(f"rse add {scope.upper()} --protocol file://{store} --non-deterministic")
    cluster.allow(scope, scope.upper() + " --folder app")
    return put


@pytest.fixture
def wrap(tmp_path, monkeypatch):
    """A function that puts a shell script in the place of the program, which is then $real."""
    def wrap(script):
        (tmp_path / "dapple").write_text(f"#!/bin/sh\nreal='{real}'\n{script}\n")
        (tmp_path / "dapple").chmod(0o755)

    real = shutil.which("dapple")
    with monkeypatch.context() as patch:
        patch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
        yield wrap


def contents(store):
    return sorted(on_disk(store / "app").values())


@pytest.mark.parametrize("scope", ["", "--confined"], indirect=True)
def test_write_again(app, scope, put, store, caplog):
    caplog.set_level(logging.INFO, "dapple")
    put(meta={"app_run": 1, "app_kept": True})
    with pytest.raises(dapple.Conflict, match=f"{scope}:a: .*replace=True") as conflict:
        put(source=b"two")
    assert "--" not in str(conflict.value)
    for run in (2, 3):
        put(source=b"two", meta={"app_run": run}, replace=True)
        assert [file.meta for file in app.files(scope, dataset="outputs")] == [{"app_run": run, "app_kept": True}]
    assert app.open(scope, "a").read() == b"two"
    assert contents(store) == [b"one", b"two"]
    assert "replaced 1 file" in caplog.text
    Path("plain").touch(0o644)
    assert {path.stat().st_mode for path in store.glob("app/*/a*")} == {Path("plain").stat().st_mode}


def test_sources_and_names(app, scope, put):
    Path("-d/sub").mkdir(parents=True)
    Path("-d/sub/f,1").write_bytes(b"file")
    sources = {"--help": b"", "-ä, $b=#.csv": memoryview(b"view"), "-f": "-d/sub/f,1", "-p/": Path("-d"), "": "-d"}
    for name, source in sources.items():
        put(name, source, dataset="-outputs")
    assert {file.name: app.open(scope, file.name).read() for file in app.files(scope, dataset="-outputs")} == {
        "--help": b"", "-ä, $b=#.csv": b"view", "-f": b"file", "-p/sub/f,1": b"file", "sub/f,1": b"file",
    }
    Path("-d/link").symlink_to("sub")
    with pytest.raises(dapple.UploadFailed, match="-d/link"):
        put("", "-d")
    Path("-d/away").symlink_to("../elsewhere")
    with pytest.raises(dapple.UploadFailed, match="-d/away: .* remove the link"):
        put("", "-d")


def test_folder_is_written_again(app, scope, put, store):
    Path("out/logs").mkdir(parents=True)
    for name in "01":
        Path("out", name).write_text(name)
    put("out", "out", replace=True)
    Path("out/1").unlink()
    with pytest.warns(dapple.LikelyMistake, match=f"keeps 1 file .*{scope}:out/1"):
        put("out", "out", replace=True)
    assert contents(store) == [b"0", b"1"]
    app.detach(scope, "outputs", ["out/1"])
    app.unregister(scope, "out/1", rse=scope.upper())
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        put("out", "out", replace=True)


def test_metadata_is_stored_as_by_set_meta(app, scope, put):
    meta = {
        "app_text": "1.10", "app_id": 2**63 - 1, "app_float": 2.0, "app_none": None, "app_set": {"<ü>"},
        "app_array": numpy.arange(2), "app_time": datetime.now(timezone.utc), "app_object": {"b": [True]},
        "run_number": numpy.int64(7), "project": "p",
    }
    put("set")
    app.set_meta(scope, "set", meta)
    put("new", meta=meta)
    put("replaced")
    put("replaced", b"two", meta=meta, replace=True)
    assert len({repr(sorted(file.meta.items())) for file in app.files(scope)}) == 1
    with pytest.raises(ValueError, match="datetime64"):
        put(meta={"app_time": numpy.datetime64(1, "ns")})


def test_refusals_store_nothing(cluster, app, scope, put, store):
    for error, text, arguments in [
        (FileNotFoundError, "encode", {"source": "x,y\n1,2\n"}),
        (TypeError, "getvalue", {"source": io.BytesIO(b"one")}),
        (ValueError, "empty", {"name": ""}),
        (ValueError, "empty", {"rse": ""}),
        (ValueError, "without the scope", {"dataset": scope + ":outputs"}),
        (TypeError, "dictionary", {"meta": "app_x=1"}),
        (ValueError, f"meta.app_x of {scope}:a", {"meta": {"app_x": float("nan")}}),
        (dapple.InvalidRequest, "lifetime", {"meta": {"lifetime": 2}}),
        (dapple.InvalidRequest, "relative path", {"name": "../a"}),
        (dapple.NotFound, "NOWHERE", {"rse": "NOWHERE"}),
        (dapple.LoginFailed, "authenticate", {"client": cluster.client(scope, password="wrong")}),
        (dapple.LoginFailed, "root", {"client": cluster.client(scope, account="root")}),
        (dapple.LoginFailed, "API key", {"client": cluster.client(scope, token="a token")}),
    ]:
        with pytest.raises(error, match=text):
            put(**arguments)
    with pytest.raises(dapple.AccessDenied):
        app.put("other", "a", b"one", dataset="outputs", rse=scope.upper())
    assert (contents(store), app.count(scope).files) == ([], 0)


def test_api_key_is_no_argument(cluster, scope, put, store, wrap):
    key = subprocess.check_output("dapple account api-key add job".split(), env=cluster.environment(scope), text=True)
    wrap('echo "$@" >> arguments; exec "$real" "$@"')
    put("a", client=cluster.client(scope, password=key.strip(), folder=store))
    put("b", client=dapple.Client(cluster.urls, token=key.strip(), folder=store))
    put("c")
    assert len(contents(store)) == 3
    assert not [secret for secret in (key.strip(), PASSWORD) if secret in Path("arguments").read_text()]


def test_only_the_clients_settings_count(cluster, scope, put, store, monkeypatch):
    with socket.socket() as dead, monkeypatch.context() as patch:
        dead.bind(("127.0.0.1", 0))
        client = cluster.client(scope, ["http://%s:%d" % dead.getsockname(), *cluster.urls], folder=[store.name])
        for name in ("URL", "USER", "PASSWORD", "PASSWORD_FILE", "ACCOUNT", "CONTEXT", "CA", "FOLDER", "JSON", "TYPO"):
            patch.setenv("DAPPLE_" + name, "wrong")
        patch.chdir(store)
        put(client=pickle.loads(pickle.dumps(client)))
        assert contents(store) == [b"one"]
        patch.setenv("DAPPLE_PARALLEL", "0")
        with pytest.raises(dapple.InvalidRequest, match="parallel"):
            put()


def test_warnings_of_the_command(cluster, scope, put, tmp_path, monkeypatch):
    Path("away").mkdir()
    cluster.run(f"rse add AWAY {tmp_path}/away")  # this form also names the folder
    cluster.allow(scope, "AWAY")
    put(rse="AWAY")
    shutil.rmtree("away")
    Path("away").mkdir()  # like a disk that is not mounted
    monkeypatch.setenv("DAPPLE_STORAGE_HOSTS", "127.0.0.1")
    monkeypatch.setenv("DAPPLE_STORAGE_TYPO", "a")
    with pytest.warns(dapple.LikelyMistake) as warned:
        put("b", rse=None)
    assert [warning.filename for warning in warned] == [__file__] * 2
    assert "TYPO" in str(warned[0].message) and "away" in str(warned[1].message)


@https
def test_saved_login_lends_no_authority(cluster, app, scope, put):
    cluster.run("login")
    with pytest.raises(dapple.UploadFailed, match="certificate"):
        put(client=cluster.client(scope, ca=None))
    put()
    assert app.request("GET", f"/dids/{scope}/outputs").data["account"] == scope


@https
def test_storage_with_the_clients_authority(cluster, put, add_rse):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(cluster.ca, cluster.folder / "key.pem")
    with serve(lambda request: reply(403), tls) as url, pytest.raises(dapple.UploadFailed, match="403 "):
        put(rse=add_rse(url + "/data"))


def test_missing_program(put, monkeypatch):
    with monkeypatch.context() as patch, pytest.raises(dapple.DappleError, match="no program dapple.*make build"):
        patch.setenv("PATH", "config")
        put()


@pytest.mark.parametrize("cause", [signal.SIGKILL, signal.SIGQUIT])
def test_crash_is_no_refusal(cluster, scope, put, wrap, cause):
    def crash(request):
        os.kill(int(Path("pid").read_text()), cause)
        return request.rfile.read()

    wrap('ulimit -c 0; echo $$ > pid; exec "$real" "$@"')
    with serve(crash) as url, pytest.raises(dapple.UploadFailed):
        put(client=cluster.client(scope, url))


def test_lost_exit_code_is_no_success(put, wrap):
    wrap('"$real" "$@"; exit 0')
    put()
    with pytest.raises(dapple.UploadFailed):
        put(source=b"two")
