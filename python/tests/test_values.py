"""Doubtful values are refused. A release gets one warning at the caller's line, and any other fails a test."""

import subprocess
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import numpy
import pandas
import pytest
from servers import forward, reply, serve

import dapple
from dapple import NewFile


@contextmanager
def one_warning(text):
    with pytest.warns(dapple.LikelyMistake, match=text) as caught:
        yield
    assert [each.filename for each in caught if each.category is dapple.LikelyMistake] == [__file__]


def test_local_times(cluster, app, scope, zone):
    soon = datetime.now(timezone.utc) + timedelta(hours=1)
    naive = soon.replace(tzinfo=None)
    with pytest.raises(ValueError, match=f"tombstone of {scope}:a .*timezone.utc"):
        app.register(scope, [NewFile(name, 1, tombstone=naive) for name in "ab"], rse="DISK")
    assert app.count(scope).files == 0
    app.register(scope, [NewFile("c", 1, tombstone=soon, meta={"t": naive})], rse="DISK")
    for method in (app.files, app.ls, app.page, app.count):
        with pytest.raises(ValueError, match="created_after has no zone"):
            method(scope, created_after=naive - timedelta(hours=2), created_before=naive)
    assert app.count(scope, created_before=soon.astimezone(), where={"t.lte": naive}).files == 1
    for time, code in {"2020-01-01 12:00": 2, "2020-01-01T12:00Z": 0, "2020-01-01": 0, "2d": 0}.items():
        listed = subprocess.run(["dapple", "ls", scope, "--created-after", time], capture_output=True, text=True,
                                env={**cluster.environment(scope), "TZ": "Asia/Tokyo"})
        assert listed.returncode == code, listed.stderr


def test_times_of_pandas_and_numpy(app, scope, zone):
    times = pandas.Series([*pandas.date_range("2026-03-01", periods=4, freq="60min"), None], dtype="datetime64[ns]")
    app.register(scope, [NewFile(f"f{n}", 1, meta={"t": time}) for n, time in enumerate(times)], rse="DISK")
    for bound in (times[1], times.values[1].astype("datetime64[us]"), "2026-03-01 01:00", "2026-03-01 10:00+09"):
        assert app.count(scope, where={"t.gte": bound}).files == 3
    for missing in (None, pandas.NaT, times.values[4]):
        assert app.count(scope, where={"t": missing}).files == 1
    with pytest.raises(ValueError, match=f"meta.n of {scope}:f0 .*astype"):
        app.set_meta(scope, ["f0", "f1"], {"n": times.values[0], "all": times.values})
    with pytest.raises(ValueError, match="n.gte"):
        app.count(scope, where={"n.gte": times.values[0]})
    assert "n" not in app.stat(scope, "f0").meta
    app.set_meta(scope, ["f0", "f1"], {"n": times.values[0].astype("int64")})
    assert app.count(scope, where={"n": times.values[0].astype("int64")}).files == 2


def test_bound_that_only_looks_like_a_time(app, scope):
    app.register(scope, [NewFile(name, 1, meta={"t": "2026-01-01"}) for name in "abc"], rse="DISK")
    where = {"t.gte": "01/03/2026"}
    for count in (
        lambda **more: len(list(app.files(scope, where=where, page_size=1, **more))),
        lambda **more: len(list(app.ls(scope, where=where, **more))),
        lambda **more: len(app.page(scope, where=where, **more).files),
        lambda **more: app.count(scope, where=where, **more).files,
        lambda **more: app.count_by(scope, "t", where=where, **more)[0].files,
        lambda **more: len(app.request("GET", f"/dids/{scope}/dids/search", params=where, **more).data),
    ):
        with pytest.raises(ValueError, match="01/03/2026.*2026-01-31.*compare_text"):
            count()
        assert count(compare_text=True) == 3


def test_lifetime_needs_its_argument(app, scope):
    meta = {"lifetime": 9000}
    app.register(scope, [NewFile(name, 1) for name in ("set", "old")], rse="DISK")
    version = app.stat(scope, "old").versions["DISK"]
    calls = {
        "new": lambda **more: app.register(scope, [NewFile("x", 1), NewFile("new", 1, meta=meta)], rse="DISK", **more),
        "set": lambda **more: app.set_meta(scope, "set", meta, **more),
    }
    for name, call in calls.items():
        before = list(app.files(scope))
        with pytest.raises(ValueError, match=f"{scope}:{name} .*allow_lifetime"):
            call()
        assert list(app.files(scope)) == before

        call(allow_lifetime=True)
        assert app.request("GET", f"/dids/{scope}/{name}/meta").data["expired_at"]

        app.set_meta(scope, name, {"lifetime": None})
        assert not app.request("GET", f"/dids/{scope}/{name}/meta").data["expired_at"]

    with pytest.raises(ValueError, match=f"{scope}:old .*allow_lifetime"):
        app.replace(scope, NewFile("old", 2, md5="b" * 32, meta=meta), rse="DISK", if_version=version)
    with pytest.raises(ValueError, match=f"{scope}:v1 .*allow_lifetime"):
        app.publish(scope, "v1", ["set"], rse="DISK", meta=meta)
    with pytest.raises(ValueError, match=f"{scope}:y .*allow_lifetime"):
        app.publish(scope, "v1", [NewFile("y", 1, meta=meta)], rse="DISK")


def test_filters_and_lifetime(cluster, app, scope):
    app.register(scope, [NewFile(name, 1, meta={"k": 1}) for name in "ab"], rse="DISK")
    app.request("POST", f"/dids/{scope}/a/meta/lifetime", {"value": 9000})
    for checksum in ("md5", "sha256"):
        with pytest.raises(ValueError, match=f"{checksum}=None"):
            app.files(scope, **{checksum: None})
    assert app.count(scope, dataset=None).files == 2
    cursor = app.request("GET", f"/files/{scope}?page_size=1&with=pfns,meta,times").headers["X-Dapple-Next"]
    [second] = set(app.files(scope, after=cursor))
    app.delete_meta(scope, second, "k")
    assert "k" not in app.stat(scope, "b").meta
    with pytest.raises(TypeError, match="use files"):
        app.ls(scope, prefix="a")
    for length in (62, 63, 64, 66, 200):
        with pytest.raises(dapple.InvalidRequest):
            cluster.client(scope, retry_for=10).count(scope, where={"name.in": ["x" * length] * 1000})


def test_errors_name_the_file_and_the_key(app, scope):
    for value, error in [(numpy.nan, ValueError), (numpy.array([numpy.inf]), ValueError), (pandas.NA, TypeError),
                         ({"inner": Decimal(1)}, TypeError)]:
        files = [NewFile("a", 1, meta={"k": 1.5}), NewFile("b", 1, meta={"k": value})]
        with pytest.raises(error, match=f"meta.k.* of {scope}:b"):
            app.register(scope, files, rse="DISK")
        with pytest.raises(error, match=f"meta.k.* of {scope}:b"):
            app.publish(scope, "v1", files, rse="DISK")


def end_rule(app, scope, seconds=0):
    [rule] = app.request("GET", f"/dids/{scope}/v1/rules").data
    app.request("PUT", f"/rules/{rule['id']}", {"options": {"purge_replicas": True, "lifetime": seconds}})


@pytest.mark.parametrize("scope", ["", "--confined"], indirect=True)
def test_rule_keeps_a_release_or_a_warning_says_why_not(cluster, app, scope, storage):
    def publish(rse="DISK"):
        app.publish(scope, "v1", ["a"], rse=rse)

    storage.add({"a": b"1"})
    app.register(scope, [NewFile("a", 1)], rse="DISK")
    publish()
    end_rule(app, scope)
    publish()
    with pytest.raises(dapple.Conflict):
        app.unregister(scope, "a", rse="DISK")
    with one_warning("its rule names DISK"):
        publish(storage.rse)
    app.request("POST", f"/dids/{scope}/v1/meta/lifetime", {"value": 9000})
    with one_warning("it expires"):
        publish()
    end_rule(app, scope, 9000)
    with one_warning("ends on"):
        publish()
    end_rule(app, scope)
    cluster.client("root").request("POST", f"/accountlimits/local/{scope}/DISK", {"bytes": 0})
    with one_warning("no rule keeps its files.*quota"):
        publish()


def test_replica_that_goes_while_the_rule_is_restored(cluster, app, scope):
    def delete_first(request):
        if (request.command, request.path) == ("POST", "/rules"):
            app.unregister(scope, "a", rse="DISK")
        return reply(*forward(request, cluster.urls[0]))

    files = [NewFile("a", 1), NewFile("b", 1)]
    app.publish(scope, "v1", files, rse="DISK")
    end_rule(app, scope)
    with serve(delete_first) as url, pytest.raises(dapple.OutcomeUnknown, match=f"{scope}:a"):
        cluster.client(scope, url).publish(scope, "v1", files, rse="DISK")


def test_release_with_files_of_another_scope(cluster, app, scope):
    cluster.client("root").request("POST", f"/accounts/{scope}/scopes/r{scope}")
    app.register(scope, [NewFile("a", 1), NewFile("b", 1)], rse="DISK")
    with one_warning(f"{scope}:a can still be replaced"):
        app.publish("r" + scope, "v1", app.files(scope), rse="DISK")
