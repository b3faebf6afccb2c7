"""Runs Rucio's list, upload and download as a confined account, with a password and with an API key."""
import os

import pytest
import requests
from command_line import URL, run, site  # noqa: F401


def make_key(account):
    login = {"X-Rucio-Account": account, "X-Rucio-Username": "ddmlab", "X-Rucio-Password": "secret"}
    token = requests.get(f"{URL}/auth/userpass", headers=login, timeout=60).headers["X-Rucio-Auth-Token"]
    made = requests.post(f"{URL}/accounts/{account}/api-keys/job", json={"password": "secret"},
                         headers={"X-Rucio-Auth-Token": token}, timeout=60)
    return made.json()["key"]


@pytest.mark.parametrize("with_key", [False, True])
def test_list_upload_and_download(run, site, tmp_path, with_key):
    team, rse, name, content = site.name(), site.new_rse(), site.name(), os.urandom(5000)
    site.c.add_protocol(rse, site.protocol("file", 0)
                        | {"hostname": "localhost", "prefix": f"{tmp_path}/store/", "impl": "rucio.rse.protocols.posix.Default"})
    site.c.add_account(team, "CONFINED", "team@example.org")
    site.c.add_identity(team, "ddmlab", "USERPASS", "team@example.org", password="secret")
    site.c.add_scope(team, team)
    site.c.set_local_account_limit(team, rse, 10_000)
    (tmp_path / "store").mkdir()
    (tmp_path / name).write_bytes(content)
    login = ["--auth-strategy", "userpass", "--user", team, "--password", make_key(team)] if with_key else []

    def rucio(*arguments):
        return run("rucio", "--account", team, *login, *arguments)

    rucio("upload", "--rse", rse, "--scope", team, f"{team}:set", tmp_path / name)
    assert f"{team}:set" in rucio("did", "list", f"{team}:*")
    assert name in rucio("replica", "list", "file", f"{team}:set")
    rucio("download", "--no-subdir", "--dir", tmp_path / "back", f"{team}:set")
    assert (tmp_path / "back" / name).read_bytes() == content

    scopes = rucio("scope", "list")
    assert team in scopes and site.scope not in scopes
    with pytest.raises(AssertionError, match="(?i)denied|confined|authenticate"):
        rucio("replica", "list", "file", f"{site.scope}:{site.files(1)[0]['name']}")
    if with_key:  # shows that the client has used the key, and not the configured password
        requests.post(f"{URL}/auth/revoke", json={"token": login[-1]}, headers={"Authorization": f"Bearer {login[-1]}"},
                      timeout=60).raise_for_status()
        with pytest.raises(AssertionError, match="(?i)authenticate"):
            rucio("replica", "list", "file", f"{team}:set")
