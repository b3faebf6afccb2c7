"""A node refuses a request while the client is still sending its body."""

import pytest

import dapple


@pytest.mark.parametrize("cluster", ["http", "https"], indirect=True)
def test_refusal_of_a_large_body_is_read(cluster):
    body = {"rse": "DISK", "files": [], "filler": "x" * (48 << 20)}  # more than the node and both sockets take
    with dapple.Client(cluster.urls, token="expired", ca=cluster.ca, retry_for=0) as client:
        with pytest.raises(dapple.LoginFailed):
            client.request("POST", "/replicas", body)
