"""Lost, cut and unusual responses, from proxies in front of real nodes."""

import time
from contextlib import nullcontext

import pytest
from servers import forward, reply, serve

import dapple
from dapple import NewFile

NODE = {"X-Dapple-Node": "n0"}
FAULTS = {
    "drop": b"",
    "504": reply(504),
    "busy": reply(503, {**NODE, "Retry-After": 0}),
    "closed": reply(503, NODE),
    "400": reply(400),
    "expired": reply(401, {"ExceptionClass": "CannotAuthenticate"}, b"{}"),
}


# "lose" passes the write to a node, and drops the response. The dataset "old" exists.
@pytest.mark.parametrize("name, steps, error", [
    ("new", "lose expired pass", None),
    ("old", "lose pass", dapple.Conflict),
    ("old", "drop pass pass", dapple.Conflict),
    ("old", "busy pass", dapple.Conflict),
    ("new", "lose 400 400", dapple.OutcomeUnknown),
    ("new", "504 closed closed", dapple.OutcomeUnknown),
    ("new", "closed", dapple.Unavailable),
])
def test_outcome_of_a_write(cluster, app, scope, name, steps, error):
    app.attach(scope, "old", [], create="DATASET")
    pending, logins = steps.split(), []

    def respond(request):
        if request.command == "GET":
            logins.append(request.path)
            return reply(*forward(request, cluster.urls[0]))
        if (step := pending.pop(0)) in FAULTS:
            return FAULTS[step]
        response = reply(*forward(request, cluster.urls[0]))
        return response if step == "pass" else b""

    with serve(respond) as url, pytest.raises(error) if error else nullcontext():
        cluster.client(scope, url).request("POST", f"/dids/{scope}/{name}", {"type": "DATASET"})
    assert (pending, len(logins)) == ([], 1 + steps.count("expired"))


@pytest.mark.parametrize("sized", [True, False])
def test_cut_response_is_never_a_short_list(cluster, app, scope, sized):
    app.register(scope, [NewFile(name, 1) for name in "abc"], rse="DISK")

    def respond(request):
        status, headers, body = forward(request, cluster.urls[0])
        whole, rest = reply(status, headers, body, sized), b"".join(body.splitlines(True)[lines:])
        return reply(status, headers, body) if request.path.startswith("/auth") else whole.removesuffix(rest)

    with serve(respond) as url:
        client = cluster.client(scope, url, retry_for=0)
        for lines in (2, 1, 0):
            with pytest.raises(dapple.Unavailable):
                list(client.files(scope))
        with pytest.raises(dapple.Unavailable):
            list(client.changes(scope, since=0, follow=False))
        lines = 1
        if not sized:  # as a real feed is
            assert [event.name for event in client.changes(scope, since=0, follow=False, kind="did")] == list("abc")
        assert len(list(cluster.client(scope, [url, cluster.urls[1]]).files(scope))) == 3


def test_redirect_is_not_followed(cluster, scope):
    seen = []
    with serve(lambda request: seen.append(request) or reply(200)) as other:
        with serve(lambda request: reply(307, {"Location": other})) as url:
            for client in (cluster.client(scope, url), dapple.Client(url, token="secret")):
                with pytest.raises(dapple.DappleError, match="redirects"):
                    client.count(scope)
    assert not seen


FALLBACK = {"X-Dapple-Node": "n1", "X-Dapple-Fallback": "true"}


@pytest.mark.parametrize("status", [200, 404])
def test_fallback_counts_as_a_refusal(status):
    old = reply(status, FALLBACK, b"old")
    second = [FAULTS["busy"], reply(200, body=b"fresh")]
    with serve(lambda _: old) as one, serve(lambda _: second.pop(0)) as two:
        assert dapple.Client([one, two], token="secret").request("GET", "/scopes").data == "fresh"

        alone = dapple.Client(one, token="secret", retry_for=0)
        with pytest.raises(dapple.Unavailable, match="consistency=local"):
            alone.request("GET", "/scopes")
        with pytest.raises(dapple.Unavailable, match="consistency=local"):
            list(alone.changes(since=0, follow=False))


def test_login_may_fall_back():
    login = reply(200, {**FALLBACK, "X-Rucio-Auth-Token": "token"})
    with serve(lambda request: login if request.path.startswith("/auth/") else reply(200, body=b"data")) as url:
        assert dapple.Client(url, user="joe", password="new").request("GET", "/scopes").data == "data"


def test_slow_request_gets_the_full_timeout(monkeypatch):
    monkeypatch.setattr("dapple._nodes._PATIENCE", 0.1)

    def respond(request):
        time.sleep(0 if request.path == "/healthz" else 0.3)
        return reply(200)

    with serve(respond) as url:
        assert dapple.Client([url, url], token="secret").request("GET", "/scopes").status == 200


@pytest.mark.parametrize("method", ["stat", "open"])
def test_only_a_fresh_read_shows_that_a_file_is_missing(method):
    def lagging_node(request):  # with --default-consistency session
        if request.headers["X-Dapple-Consistency"] == "linearizable":
            return reply(503, {"X-Dapple-Node": "n1", "Retry-After": "1"})
        return reply(200, {"X-Dapple-Node": "n1", "Content-Type": "application/json"}, b"[]")

    with serve(lagging_node) as url, pytest.raises(dapple.Unavailable):
        getattr(dapple.Client(url, token="secret", retry_for=0), method)("lab", "new")
