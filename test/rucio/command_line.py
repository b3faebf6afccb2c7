"""Runs Rucio's command lines against the first node in DAPPLE_TESTED_NODES."""
import os
import subprocess
import sys
from pathlib import Path

import pytest
from site_fixture import Site

SOURCE = Path(os.environ["RUCIO_SOURCE"])
URL = os.environ["DAPPLE_TESTED_NODES"].split(",")[0]


@pytest.fixture(scope="module")
def site():
    return Site(URL)


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    home = tmp_path_factory.mktemp("rucio")
    (home / "etc").mkdir()
    (home / "etc" / "rucio.cfg").write_text(
        f"[client]\nrucio_host = {URL}\nauth_host = {URL}\nauth_type = userpass\n"
        "username = ddmlab\npassword = secret\naccount = root\n[policy]\npermission = generic\nschema = generic\n")

    def command(tool, *arguments):
        env = dict(os.environ, RUCIO_HOME=str(home), COLUMNS="300")
        done = subprocess.run([sys.executable, str(SOURCE / "bin" / tool), *map(str, arguments)], env=env, text=True, cwd=home,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        assert done.returncode == 0, done.stdout
        return done.stdout

    return command
