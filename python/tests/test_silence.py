"""Nodes that are frozen, and nodes that only seem so."""

import socket
import threading
import time
from contextlib import contextmanager

import pytest
from servers import PATIENCE, reply, serve

import dapple
from dapple._http import _is_direct


@pytest.fixture(autouse=True)
def only_probes_end_an_attempt(monkeypatch):
    monkeypatch.setattr("dapple._nodes._PATIENCE", PATIENCE)


@contextmanager
def node(writes, probe=0, write=0, status=201):
    """Yield the URL of a node that needs so many seconds for each request, and adds the keys of writes to a list."""
    ended = threading.Event()

    def respond(request):
        if request.command == "POST":
            writes.append(request.headers["Idempotency-Key"])
        return b"" if ended.wait(write if request.command == "POST" else probe) else reply(status)

    with serve(respond) as url:
        try:
            yield url
        finally:
            ended.set()


def post(*urls, body="x"):
    return dapple.Client(urls, token="secret", timeout=PATIENCE, retry_for=0).request("POST", "/r?hidden", body).status


def test_write_leaves_a_frozen_follower(cluster, scope, caplog):
    follower = (cluster.leader() + 1) % 3
    client = cluster.client(scope, cluster.urls_from(follower))
    client.count(scope)
    cluster.freeze(follower)
    try:
        client.request("POST", f"/dids/{scope}/new", {"type": "DATASET"})
    finally:
        cluster.start()
    assert cluster.urls[follower] in caplog.text and "timed out" not in caplog.text


def test_abandoned_write_keeps_its_key_and_is_in_doubt(caplog):
    first, second = [], []
    with node(first, PATIENCE, PATIENCE) as frozen, node(second, status=400) as refusing:
        with pytest.raises(dapple.OutcomeUnknown):
            post(frozen, refusing)
    assert set(first) == set(second)
    assert "/healthz" in caplog.text and "hidden" not in caplog.text


def test_frozen_node_that_is_listed_twice_is_left_twice(caplog):
    with node([], PATIENCE, PATIENCE) as frozen, node([]) as healthy:
        assert post(frozen, frozen, healthy) == 201
    assert caplog.text.count("/healthz") == 2


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_stuck_upload_or_handshake_is_abandoned(scheme, caplog):
    with socket.create_server(("127.0.0.1", 0)) as frozen, node([]) as healthy:
        assert post(f"{scheme}://127.0.0.1:{frozen.getsockname()[1]}", healthy, body="x" * (8 << 20)) == 201
    assert "/healthz" in caplog.text


@pytest.mark.parametrize("other_probe", [1, PATIENCE])
def test_congested_link_repeats_no_write(other_probe):
    writes = []
    with node(writes, PATIENCE, 2.5) as one, node(writes, other_probe) as two:
        assert post(one, two) == 201
    assert len(writes) == 1


def test_one_url_gets_no_probe():
    paths = []
    with serve(lambda request: paths.append(request.path) or time.sleep(1) or reply(201)) as url:
        post(url)
    assert paths == ["/r?hidden"]


def test_request_needs_no_thread(cluster, scope, monkeypatch):
    def refuse(_):
        raise RuntimeError("can't create new thread at interpreter shutdown")

    monkeypatch.setattr(threading.Thread, "start", refuse)
    assert cluster.client(scope).count(scope).files == 0


def test_write_through_a_dead_proxy_is_not_in_doubt(monkeypatch):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setenv("http_proxy", "http://%s:%d" % closed.getsockname())
        monkeypatch.setenv("no_proxy", "")
        with pytest.raises(dapple.Unavailable, match="proxy"):
            post("http://node.invalid")


def test_no_proxy_can_name_networks(monkeypatch):
    monkeypatch.setenv("no_proxy", "example.org, 10.0.0.0/8,fd00::/8")
    assert list(filter(_is_direct, ["10.1.2.3", "11.1.2.3", "fd00::1", "node"])) == ["10.1.2.3", "fd00::1"]
