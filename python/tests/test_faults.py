"""One client, shared by threads and processes, while real nodes fail."""

import faulthandler
import itertools
import multiprocessing
import os
import pickle
import shutil
import signal
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import closing, contextmanager

import pytest
from servers import PATIENCE, wait_for

import dapple
from dapple._http import Connections

https = pytest.mark.parametrize("cluster", ["https"], indirect=True)


@pytest.fixture(autouse=True)
def repair(cluster):
    yield
    cluster.start()


def add_dataset(client, scope, name):
    """Return what the client reports. A write that was applied twice raises Conflict."""
    try:
        client.request("POST", f"/dids/{scope}/{name}", {"type": "DATASET"})
    except dapple.OutcomeUnknown:
        return "unknown"
    except dapple.Unavailable:
        return "refused"
    return "done"


@contextmanager
def writers(client, scope):
    """Write from four threads, and yield the outcomes by name."""
    outcomes, numbers, stop = {}, itertools.count(), threading.Event()

    def write():
        while not stop.is_set():
            name = f"d{next(numbers)}"
            outcomes[name] = add_dataset(client, scope, name)

    with ThreadPoolExecutor(4) as pool:
        running = [pool.submit(write) for _ in range(4)]
        try:
            wait_for(lambda: len(outcomes) >= 20)
            yield outcomes
        finally:
            stop.set()
            for thread in running:
                thread.result()


def follow_until_end(client, scope):
    deadline = time.monotonic() + PATIENCE
    for event in client.changes(scope, since=0, kind="did.added", heartbeats=True):
        assert time.monotonic() < deadline
        if event.name == "end":
            return
        if event.name:
            yield event.name


@pytest.mark.parametrize("cluster, fault", [("http", "kill"), ("https", "freeze")], indirect=["cluster"])
def test_leader_fails(cluster, scope, fault):
    leader = cluster.leader()
    client = cluster.client(scope, cluster.urls_from(leader))
    with ThreadPoolExecutor() as pool:
        followed = pool.submit(sorted, follow_until_end(client, scope))
        with writers(client, scope) as outcomes:
            getattr(cluster, fault)(leader)
            enough = len(outcomes) + 20
            assert cluster.client(scope, cluster.urls_from(leader)).count(scope).files == 0
            wait_for(lambda: len(outcomes) >= enough)
        add_dataset(client, scope, "end")
        assert set(outcomes.values()) == {"done"}
        assert followed.result() == sorted(outcomes)


@https
def test_majority_is_lost(cluster, app, scope):
    leader = cluster.leader()
    client = cluster.client(scope, cluster.urls_from(leader), retry_for=0)
    with writers(client, scope) as outcomes:
        cluster.kill(*{0, 1, 2} - {leader})
        wait_for(lambda: "refused" in list(outcomes.values()))
    with pytest.raises(dapple.Unavailable, match="consistency=local"):
        client.count(scope)
    assert cluster.client(scope, cluster.urls_from(leader), consistency="local").count(scope).files == 0
    cluster.start()
    add_dataset(app, scope, "end")
    added = set(follow_until_end(app, scope))
    assert {outcomes[name] for name in added} <= {"done", "unknown"}
    assert {outcomes[name] for name in outcomes.keys() - added} <= {"refused", "unknown"}


@https
def test_fork_while_threads_write(cluster, app, scope):
    def child(number):
        # A child that hangs prints its stacks, and dies.
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        faulthandler.register(signal.SIGALRM, sys.__stderr__, chain=True)
        signal.alarm(PATIENCE // 2)
        for name in (f"child{number}-{i}" for i in range(20)):
            assert add_dataset(app, scope, name) == "done"
            assert app.request("GET", f"/dids/{scope}/{name}").data["name"] == name
        app.close()

    with writers(app, scope) as outcomes:
        children = [multiprocessing.get_context("fork").Process(target=child, args=(i,), daemon=True) for i in range(3)]
        for process in children:
            process.start()
        for process in children:
            process.join(PATIENCE)
    assert [process.exitcode for process in children] == [0, 0, 0]
    assert set(outcomes.values()) == {"done"}
    assert add_dataset(pickle.loads(pickle.dumps(app)), scope, "pickled") == "done"


@https
def test_fork_waits_while_a_thread_loads_the_authorities(cluster, tmp_path):
    pipe = tmp_path / "ca.pem"
    shutil.copy(cluster.ca, pipe)
    client = dapple.Client(cluster.urls[0], token="unused", ca=str(pipe))
    pipe.unlink()
    os.mkfifo(pipe)

    def fork():
        child = multiprocessing.get_context("fork").Process(target=int)
        child.start()
        child.join(PATIENCE)
        return child.exitcode

    with client, ThreadPoolExecutor(1) as pool:
        pinged = pool.submit(client.request, "GET", "/ping")
        with open(pipe, "w") as writer, open(cluster.ca) as authority:  # returns once OpenSSL has opened the pipe
            forked = Future()
            threading.Thread(target=lambda: forked.set_result(fork())).start()
            assert not wait([forked], 1).done
            writer.write(authority.read())
        assert (forked.result(PATIENCE), pinged.result(PATIENCE).status) == (0, 200)


@https
def test_certificate_is_verified(cluster, scope):
    with pytest.raises(dapple.Unavailable, match="CERTIFICATE_VERIFY_FAILED"):
        cluster.client(scope, ca=None).count(scope)
    with pytest.raises(dapple.Unavailable, match="match"):
        cluster.client(scope, cluster.urls[0].replace("127.0.0.1", "localhost"), retry_for=0).count(scope)


@https
def test_own_authority_replaces_those_of_the_system(cluster):
    with closing(Connections(cluster.ca, False)) as connections:
        response = connections.send("GET", cluster.urls[0] + "/ping", PATIENCE)
        assert response.connection.ssl_context.cert_store_stats()["x509"] == 1
