"""Builds a catalogue with a history through Rucio's client, and prints its rules and locks. history_test.go runs it.

history.py satisfied | attached | unsatisfied   does the work of one day in Rucio, and prints what Rucio has then
history.py list URL USER PASSWORD               prints what another server has
"""
import sys

from rucio.client import Client
from rucio.common.config import config_get

SCOPE = "history"
RSES = ["H_OLD", "H_NEW", "H_SHUT", "H_A", "H_B", "H_C"]


def connect(url, user, password):
    return Client(rucio_host=url, auth_host=url, account="root", auth_type="userpass", creds={"username": user, "password": password})


def dids(*names):
    return [{"scope": SCOPE, "name": name} for name in names]


def store(c, rse, *names):
    c.add_replicas(rse, [{**did, "bytes": 10, "adler32": "00000001"} for did in dids(*names)])


def dataset(c, name, *rses, files=2):
    """Adds a dataset whose files are at each of the RSEs."""
    names = [f"{name}.{n}" for n in range(files)]
    for rse in rses:
        store(c, rse, *names)
    c.add_dataset(SCOPE, name)
    if names:
        c.attach_dids(SCOPE, name, dids(*names))


def rule(c, name, expression, copies=1, account="root", **options):
    return c.add_replication_rule(dids(name), copies, expression, account=account, **options)[0]


def forget():
    """Empties Rucio's cache, which keeps the RSEs of an expression for an hour."""
    from pymemcache.client.base import Client as Memcached

    Memcached(config_get("cache", "url")).flush_all(noreply=False)


def evaluate(*names):
    """Does what the daemon judge-evaluator does with the files that were attached to datasets."""
    from rucio.common.types import InternalScope
    from rucio.core.rule import re_evaluate_did
    from rucio.db.sqla.constants import DIDReEvaluation

    for name in names:
        re_evaluate_did(InternalScope(SCOPE), name, DIDReEvaluation.ATTACH)


def satisfied(c):
    """Adds rules that are satisfied, and then changes everything that their choice of RSEs depended on."""
    c.add_scope("root", SCOPE)
    c.add_account("mira", "USER", "mira@example.org")
    on = {"read": 1, "write": 1, "delete": 1}
    for rse in RSES:
        c.add_rse(rse)
        c.add_protocol(rse, {"scheme": "davs", "hostname": "history.example.org", "port": 443, "prefix": "/" + rse,
                             "impl": "rucio.rse.protocols.gfal.Default", "domains": {"lan": on, "wan": on}})
        for account in ("root", "mira"):
            c.set_local_account_limit(account, rse, -1)
    for rse, key, value in [("H_OLD", "h_tier", "t1"), ("H_SHUT", "h_site", "s"), ("H_A", "h_campaign", "dr1"),
                            ("H_A", "h_pool", "x"), ("H_B", "h_pool", "x"), ("H_C", "h_pool", "x")]:
        c.add_rse_attribute(rse, key, value)

    for name, rse, expression in [("moved", "H_OLD", "h_tier=t1"), ("shut", "H_SHUT", "h_site=s"), ("over", "H_A", "h_campaign=dr1")]:
        dataset(c, name, rse)
        rule(c, name, expression)
    dataset(c, "quota", "H_A")
    rule(c, "quota", "H_A", account="mira")
    dataset(c, "paused", "H_OLD")
    c.update_replication_rule(rule(c, "paused", "h_tier=t1"), {"state": "suspended"})
    dataset(c, "delayed", "H_SHUT")
    rule(c, "delayed", "H_SHUT", account="mira", delay_injection=86400)
    dataset(c, "empty", files=0)
    rule(c, "empty", "h_pool=x")

    dataset(c, "loose", "H_A", files=8)
    rule(c, "loose", "h_pool=x", grouping="NONE")
    singles = [f"single.{n}" for n in range(8)]
    store(c, "H_A", *singles)
    c.add_replication_rule(dids(*singles), 1, "h_pool=x", account="root")
    for rse in ("H_B", "H_C"):  # spare copies
        store(c, rse, *singles, *[f"loose.{n}" for n in range(8)])

    dataset(c, "left", "H_A", "H_B", "H_C")
    dataset(c, "right", "H_A", "H_B", "H_C")
    c.attach_dids(SCOPE, "right", dids("left.0"))
    c.add_container(SCOPE, "both")
    c.attach_dids(SCOPE, "both", dids("left", "right", "empty"))
    rule(c, "both", "h_pool=x", copies=2, grouping="ALL")
    rule(c, "both", "h_pool=x", account="mira", grouping="DATASET")

    c.add_rse_attribute("H_OLD", "h_tier", "t2")
    c.add_rse_attribute("H_NEW", "h_tier", "t1")
    c.delete_rse_attribute("H_A", "h_campaign")
    c.update_rse("H_SHUT", {"availability_write": False})
    for rse in RSES:
        c.set_local_account_limit("mira", rse, 1)
    forget()


def attached(c):
    """Attaches files, which Rucio locks at the RSEs that the expressions select today."""
    store(c, "H_NEW", "moved.later")
    c.attach_dids(SCOPE, "moved", dids("moved.later"))
    later = [f"loose.later{n}" for n in range(8)]
    for rse in ("H_A", "H_B", "H_C"):
        store(c, rse, *later)
    c.attach_dids(SCOPE, "loose", dids(*later))
    evaluate("moved", "loose")
    # The rule now asks for the older files at H_NEW too, and keeps its locks at H_OLD.
    c.update_replicas_states("H_NEW", [{**did, "state": "A"} for did in dids("moved.0", "moved.1")])


def unsatisfied(c):
    """Adds rules that wait for copies, and makes others stuck."""
    dataset(c, "wanted", "H_OLD", files=4)
    rule(c, "wanted", "h_pool=x", grouping="NONE")
    rule(c, "wanted", "H_NEW")
    dataset(c, "failed", "H_OLD")
    c.update_replication_rule(rule(c, "failed", "h_pool=x"), {"state": "stuck", "cancel_requests": True})
    store(c, "H_A", "quota.later")
    c.attach_dids(SCOPE, "quota", dids("quota.later"))
    evaluate("quota")
    c.update_rse("H_NEW", {"availability_write": False})
    forget()


def describe(c):
    """Yields a line for each rule, and for each of its locks on files and datasets."""
    for r in c.list_replication_rules({"scope": SCOPE}):
        name = f"{r['name']} {r['rse_expression']}" + ("" if r["account"] == "root" else f" of {r['account']}")
        yield f"{name} is {r['state']}, ignore_availability={r['ignore_availability']} ignore_account_limit={r['ignore_account_limit']}"
        for lock in c.list_replica_locks(r["id"]):
            yield f"{name}: {lock['name']} {lock['rse']} {lock['state']}"
        if r["did_type"] != "FILE":
            for lock in c.get_locks_for_dids(dids(r["name"])):
                if lock["rule_id"] == r["id"]:
                    yield f"{name}: dataset {lock['name']} {lock['rse']}"


def main(action, *login):
    c = connect(*login or (config_get("client", "rucio_host"), "bench", "bench"))
    if action != "list":
        {"satisfied": satisfied, "attached": attached, "unsatisfied": unsatisfied}[action](c)
    print(*sorted(describe(c)), sep="\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
