"""Writes that a proxy or another web server responds to with status 200."""

import pytest
from servers import forward, reply, serve

import dapple
from dapple import NewFile

PAGES = [
    b"<!DOCTYPE html><title>Maintenance</title>", b"\xef\xbb\xbf\r\n <HTML>", b"<h1>Zur\xfcck</h1>", b"Back soon.<br>",
    b"<!-- down -->\n<p>", b'<?xml version="1.0"?><html/>', "<p>".encode("utf-16"),
    b'\nWarning: no key "a" in [b]\n<html>',
]


def write(response):
    with serve(lambda _: response) as url:
        dapple.Client(url, token="secret", retry_for=0).unregister("lab", "a", rse="DISK", keep_copies=1)


@pytest.mark.parametrize("kind", ["text/html", "text/plain", "application/json"])
def test_page_is_no_successful_write(kind):
    for page in PAGES:
        with pytest.raises(dapple.OutcomeUnknown, match="HTML page"):
            write(reply(200, {"Content-Type": kind}, page))


def test_other_bodies_are_successes():
    for body in (b"", b"Created", b"OK", b"4f1c09d2", b'["4f1c09d2"]', b' {"title": "<html>"}', b'"<b>"', b"1 < 2"):
        write(reply(201, {"Content-Type": "text/html"}, body))
    write(reply(200, {"X-Dapple-Node": "n0"}, b"<p>"))


def test_write_passes_a_page_and_a_proxy_that_removes_headers(cluster, app, scope):
    def strip(request):
        status, headers, body = forward(request, cluster.urls[0])
        return reply(status, {name: value for name, value in headers.items() if "Dapple" not in name}, body)

    def maintenance(request):
        return strip(request) if request.command == "GET" else reply(200, body=PAGES[0])

    with serve(maintenance) as first, serve(strip) as second:
        cluster.client(scope, [first, second]).register(scope, [NewFile("a", 1)], rse="DISK")
    assert app.count(scope).files == 1
