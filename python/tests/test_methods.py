"""Each method, as an application's account uses it."""

import pickle
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import datetime, timedelta, timezone

import pytest
from servers import forward, reply, serve

import dapple
from dapple import Count, Folder, Group, NewFile


def names(files):
    return [file.name for file in files]


def test_queries_cross_pages(app, scope):
    files = [NewFile(f"d{i % 2}/{i:04}", i, meta={"v": ["1.1", "1.10", 1.1][i % 3]}) for i in range(2100)]
    app.register(scope, files, rse="DISK")
    assert names(app.files(scope)) == sorted(names(files))
    assert names(app.files(scope, sort="-bytes", limit=1001)) == names(files[::-1][:1001])
    assert names(app.files(scope, where={"v.in": {"1.1"}}, sort="bytes")) == names(files[::3])
    assert names(app.stat_many(scope, ["unknown", *names(files)])) == names(files)
    assert list(app.ls(scope, totals=True, where={"bytes.lt": 4})) == [
        Folder(scope, "d0/", 2, 2), Folder(scope, "d1/", 2, 4)]
    assert names(app.ls(scope, "d1", limit=1)) == ["d1/0001"]
    assert app.count_by(scope, "v", where={"bytes.in": [0, 2, 5]}) == [Group(1.1, 2, 7), Group("1.1", 1, 0)]
    soon = datetime.now(timezone(timedelta(hours=-5))) + timedelta(hours=1)
    assert app.count(scope, created_after=soon) == Count(0, 0)
    with pytest.raises(dapple.InvalidRequest, match="unknown parameter 'prefx'"):
        list(app.files(scope, prefx="d"))


@pytest.mark.parametrize("name", ["a b+c/é #1?%20.csv", "x/meta"])
def test_life_of_a_file(app, scope, name):
    events = app.changes(scope, kind="replica")
    app.register(scope, [NewFile(name, 1, md5="a" * 32, state="COPYING")], rse="DISK")
    assert (app.stat(scope, name).states, app.stat(scope, name).urls) == ({"DISK": "COPYING"}, [])
    assert next(events).name == name
    app.set_state(scope, name, "AVAILABLE", rse="DISK")
    app.set_meta(scope, name, {"project": "p", "tags": [1], "old": 1})
    app.delete_meta(scope, name, "old")
    file = app.stat(scope, name)
    assert file.meta == {"project": "p", "tags": [1]}
    assert vars(next(app.files(scope))).items() <= vars(file).items()

    app.replace(scope, NewFile(name, 2, md5="b" * 32), rse="DISK", if_version=file.versions["DISK"])
    with pytest.raises(dapple.PreconditionFailed):
        app.replace(scope, NewFile(name, 3, md5="c" * 32), rse="DISK", if_version=file.versions["DISK"])
    with pytest.warns(dapple.IgnoredParameters, match="meta"):
        app.register(scope, [NewFile(name, 2, meta={"tags": [2]})], rse="DISK")

    for _ in range(2):
        app.attach(scope, "set", file, create="DATASET")
        app.attach(scope, "all", "set", create="CONTAINER")
    assert app.count(scope, dataset="all") == Count(1, 2)
    for method in (app.stat, app.open):
        with pytest.raises(dapple.NotFound):
            method(scope, "set")
    app.detach(scope, "set", name)
    assert app.count(scope, dataset="all") == Count(0, 0)

    with pytest.raises(dapple.PreconditionFailed):
        app.unregister(scope, name, rse="DISK", keep_copies=1)
    for _ in range(2):
        app.set_meta(scope, app.files(scope), {"doomed": True})
        app.attach(scope, "set", app.files(scope))
        app.detach(scope, "set", app.files(scope))
        app.unregister(scope, app.files(scope), rse="DISK")
    with pytest.raises(FileNotFoundError):
        app.stat(scope, name)
    assert not list(app.changes(scope[:-1], since=0, follow=False))
    replaced, deleted = app.changes(scope, since=0, follow=False, kind="replica.deleted")
    assert (replaced.details["cause"], replaced.details["md5"]) == ("replacement", "a" * 32)
    assert (deleted.details["cause"], deleted.details["md5"]) == ("request", "b" * 32)
    assert list(app.changes(scope, since=deleted.time, follow=False, kind="replica")) == [deleted]


def test_unregister_states_that_files_are_gone(app, scope):
    app.register(scope, [NewFile("f", 1)], rse="DISK")
    app.unregister(scope, "f", rse="DISK", gone=True)
    (deleted,) = app.changes(scope, since=0, follow=False, kind="replica.deleted")
    assert deleted.details["cause"] == "gone"


@pytest.mark.parametrize("scope", ["", "--confined"], indirect=True)
def test_publication_is_repeatable_and_fixed(app, scope, add_rse):
    rse, base = add_rse(f"https://{scope}.example.org:443/data"), f"https://{scope}.example.org/data/app/"
    meta = {"v": "1", "version": 2, "guid": "ABCDEF00-0000-0000-0000-000000000000"}
    a, b, c = (NewFile(name, 1, base + name, md5="A" * 32) for name in ("a #1?", "b", "c"))
    a = replace(a, meta=meta)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: app.publish(scope, "v1", [a, b], rse=rse, meta={"k": 1}), range(4)))
    before = list(app.changes(scope, since=0, follow=False, kind="did,replica,attachment"))
    app.publish(scope, "v1", ["b", a], rse=rse)
    variants = [replace(a, bytes=2), replace(a, md5="b" * 32), replace(a, pfn=c.pfn), replace(a, meta={"v": 1})]
    for name, files in [
        ("v1", [a]), ("v1", [a, b, c]), ("v1", [replace(a, sha256="a" * 64), b]), ("v2", ["c"]), ("b", [c]),
        ("v1", [replace(a, pfn=b.pfn), replace(b, pfn=a.pfn)]), ("beyond-quota", [replace(c, bytes=10**10)]),
        *(("v1", [other, b]) for other in variants), *(("v2", [other, c]) for other in variants),
    ]:
        with pytest.raises(dapple.Conflict):
            app.publish(scope, name, files, rse=rse)
    for change in [
        lambda: app.publish(scope, "v1", [a, b], rse=rse, meta={"k": 2}),
        lambda: app.publish(scope, "v1", [NewFile(a.name, 1), NewFile("b", 1)], rse="DISK"),
        lambda: app.detach(scope, "v1", "b"),
        lambda: app.unregister(scope, "b", rse=rse),
    ]:
        with pytest.raises(dapple.Conflict):
            change()
    assert list(app.changes(scope, since=0, follow=False, kind="did,replica,attachment")) == before
    app.publish(scope, "v2", [*app.files(scope, dataset="v1"), c], rse=rse)
    with pytest.raises(dapple.Conflict):
        app.attach(scope, "v1", "c")
    for _ in range(2):
        app.publish(scope, "most-of-the-quota", [NewFile("large", 9 * 10**8)], rse="DISK")


def test_unclosed_publication_is_no_refusal(cluster, app, scope):
    def refuse_closing(request):
        return reply(503) if request.command == "PUT" else reply(*forward(request, cluster.urls[0]))

    files = [NewFile("a", 1)]
    with serve(refuse_closing) as url, pytest.raises(dapple.OutcomeUnknown, match="still be open"):
        cluster.client(scope, url, retry_for=0).publish(scope, "v1", files, rse="DISK")
    app.publish(scope, "v1", files, rse="DISK")
    assert not app.request("GET", f"/dids/{scope}/v1/status").data["open"]


def test_errors(cluster, app, scope):
    with pytest.raises(dapple.LoginFailed):
        cluster.client(scope, password="wrong").count(scope)
    with pytest.raises(dapple.LoginFailed):
        dapple.Client(cluster.urls, token="wrong").count(scope)
    with pytest.raises(dapple.LoginFailed, match="DAPPLE_USER"):
        dapple.Client(cluster.urls)
    with pytest.raises(ValueError, match="http://"):
        cluster.client(scope, cluster.addresses[0])
    with pytest.raises(dapple.AccessDenied) as refusal:
        app.request("POST", "/rses/MINE", {})
    assert pickle.loads(pickle.dumps(refusal.value)).status == 401
