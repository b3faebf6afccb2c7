"""Runs Rucio's command lines, rucio and rucio-admin, against the first node in DAPPLE_TESTED_NODES."""
from command_line import run, site  # noqa: F401


def test_rses(run, site):
    rse, old = site.rse_name(), site.rse_name()
    run("rucio", "rse", "add", rse)
    run("rucio-admin", "rse", "add", old)
    for listed in (run("rucio", "rse", "list"), run("rucio", "list-rses"), run("rucio-admin", "rse", "list")):
        assert {rse, old} <= set(listed.split())
    run("rucio", "rse", "protocol", "add", rse, "--hostname", "one.example", "--scheme", "https", "--prefix", "/one/", "--port", "8443")
    run("rucio-admin", "rse", "add-protocol", "--hostname", "two.example", "--scheme", "root", "--prefix", "/two/", "--port", "1094", old)
    assert "one.example" in run("rucio", "rse", "show", rse)
    assert "two.example" in run("rucio-admin", "rse", "info", old)


def test_data(run, site, tmp_path):
    document = str(tmp_path / "data.json")
    run("rucio-admin", "data", "export", document)
    run("rucio-admin", "data", "import", document)


def test_scopes(run, site):
    assert site.scope in run("rucio", "scope", "list")
    assert site.scope in run("rucio", "list-scopes")


def test_dids(run, site):
    one, two = site.name(), site.name()
    run("rucio", "did", "add", "--type", "dataset", f"{site.scope}:{one}")
    run("rucio", "add-dataset", f"{site.scope}:{two}")
    listed = run("rucio", "did", "list", f"{site.scope}:*")
    assert one in listed and two in listed
    assert two in run("rucio", "list-dids", f"{site.scope}:{two}")


def test_erase(run, site):
    dataset, _ = site.dataset(0)
    did = f"{site.scope}:{dataset}"
    for erase in (("did", "remove"), ("erase",)):
        run("rucio", *erase, did)
        assert site.c.get_did(site.scope, dataset)["expired_at"] is not None
        run("rucio", *erase, "--undo", did)
        assert site.c.get_did(site.scope, dataset)["expired_at"] is None


def test_replicas(run, site):
    dataset, files = site.dataset(2)
    did = f"{site.scope}:{dataset}"
    for listed in (run("rucio", "replica", "list", "file", did), run("rucio", "list-file-replicas", did)):
        assert all(f["name"] in listed for f in files) and site.rse in listed
    for listed in (run("rucio", "replica", "list", "dataset", did), run("rucio", "list-dataset-replicas", did)):
        assert site.rse in listed


def test_declare_bad(run, site):
    one, two = site.files(2)
    run("rucio", "replica", "state", "update", "bad", site.pfn(one), "--reason", "broken")
    run("rucio-admin", "replicas", "declare-bad", "--reason", "broken", site.pfn(two))
    rows = list(site.c.list_replicas(dids=[one, two], all_states=True))
    assert [r["states"] for r in rows] == [{site.rse: "BAD"}] * 2
