"""Runs the checks of methods.py against every node in DAPPLE_TESTED_NODES, and sees that no method of the clients is forgotten."""
import os

import methods
import pytest
import rule_methods
from rucio.client import Client
from rucio.common.exception import UnsupportedOperation
from site_fixture import Site

CLIENTS = Client.__bases__
CHECKS = {name: check for module in (methods, rule_methods) for name, check in vars(module).items() if name.split("_")[0].endswith("Client")}


@pytest.fixture(scope="session", params=os.environ["DAPPLE_TESTED_NODES"].split(","))
def site(request):
    return Site(request.param)


def test_every_method_is_known():
    public = {f"{c.__name__}_{name}" for c in CLIENTS for name, f in vars(c).items() if callable(f) and not name.startswith("_")}
    assert public == set(CHECKS) | set(methods.UNSUPPORTED)
    assert not set(CHECKS) & set(methods.UNSUPPORTED)


@pytest.mark.parametrize("call", [
    lambda c: c.list_qos_policies("X"),
    lambda c: c.add_qos_policy("X", "FAST"),
])
def test_what_is_not_served_says_so(site, call):
    with pytest.raises(UnsupportedOperation):
        call(site.c)


@pytest.mark.parametrize("check", list(CHECKS.values()), ids=list(CHECKS))
def test_method(site, check):
    check(site)
