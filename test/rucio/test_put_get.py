"""Rucio's command line and Dapple's read each other's uploads."""
import os
import subprocess
from pathlib import Path

import pytest
from command_line import URL, run, site  # noqa: F401


@pytest.fixture
def dapple(tmp_path):
    def command(*arguments):
        env = dict(os.environ, XDG_CONFIG_HOME=str(tmp_path / "config"), XDG_CACHE_HOME=str(tmp_path / "cache"), DAPPLE_PASSWORD="secret")
        done = subprocess.run([Path(os.environ["RUCIO_HOME"], "dapple"), *map(str, arguments), "--url", URL, "--user", "ddmlab"],
                              env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        assert done.returncode == 0, done.stdout
    return command


@pytest.mark.parametrize("paths", ["hashed", "browsable"])
def test_both_ways(run, site, dapple, tmp_path, paths):
    rse, disk, dataset = site.rse_name(), tmp_path / "disk", f"{site.scope}:{site.name()}"
    if paths == "browsable":
        dapple("rse", "add", rse, disk)
    else:
        disk.mkdir()
        site.c.add_rse(rse)
        site.c.add_protocol(rse, site.protocol("file", 0) | {"hostname": "localhost", "prefix": f"{disk}/", "impl": "rucio.rse.protocols.posix.Default"})
        site.c.set_local_account_limit("root", rse, -1)
    ours, theirs = tmp_path / site.name(), tmp_path / site.name()
    ours.write_bytes(os.urandom(5000))
    theirs.write_bytes(os.urandom(6000))

    dapple("put", ours, dataset, "--rse", rse, "--folder", disk)
    run("rucio", "upload", "--rse", rse, "--scope", site.scope, theirs, dataset)
    run("rucio", "download", "--dir", tmp_path / "by-rucio", "--no-subdir", dataset)
    dapple("get", dataset, tmp_path / "by-dapple")
    for folder in ("by-rucio", "by-dapple"):
        assert {f.name: f.read_bytes() for f in (tmp_path / folder).iterdir()} == {f.name: f.read_bytes() for f in (ours, theirs)}
