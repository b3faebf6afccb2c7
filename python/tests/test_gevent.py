"""gevent replaces the standard library's sockets before the package is imported."""

import subprocess
import sys

import pytest

PROGRAM = """
import gevent.monkey
gevent.monkey.patch_all()

import sys
import dapple

with dapple.Client(sys.argv[2:], token="expired", ca=sys.argv[1] or None, retry_for=0) as client:
    try:
        client.request("POST", "/replicas", {"rse": "DISK", "files": []})
    except dapple.LoginFailed:
        print("the node has responded")
"""


@pytest.mark.parametrize("cluster", ["http", "https"], indirect=True)
def test_request_under_gevent(cluster):
    command = [sys.executable, "-c", PROGRAM, str(cluster.ca or ""), *cluster.urls]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.stdout == "the node has responded\n", done.stderr
