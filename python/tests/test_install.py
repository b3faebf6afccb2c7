"""The installation into a fresh environment, without a network. The dependencies are the system's."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from dapple import NewFile

PROGRAM = """
import importlib.metadata, pathlib, sys, pandas
print(pandas.read_csv(sys.argv[1]).y.sum())
package = pathlib.Path(sys.modules["dapple"].__file__).parent
assert package.is_relative_to(sys.prefix) and (package / "py.typed").exists()
installed = importlib.metadata.distribution("dapple-client")
assert installed.version == sys.modules["dapple"].__version__
assert "import dapple" in installed.read_text("METADATA") and "LICENSE" in [file.name for file in installed.files]
"""


@pytest.mark.parametrize("source", ["folder", "wheel", "git"])
def test_pandas_finds_the_installed_package(cluster, app, scope, add_rse, tmp_path, source):
    def run(*command):
        env = {**cluster.environment(scope), "DAPPLE_FOLDER": str(tmp_path / "store")}
        return subprocess.check_output(command, cwd=tmp_path, env=env, text=True)

    shutil.copytree(Path(__file__).parents[1], tmp_path / "clone/python")
    run(sys.executable, "-m", "venv", "--system-site-packages", "--without-pip", "venv")
    pip, offline = ["venv/bin/python", "-I", "-m", "pip"], ["--no-index", "--no-build-isolation", "--no-cache-dir"]
    if source == "folder":
        url = (tmp_path / "clone/python").as_uri()
    elif source == "wheel":
        run(*pip, "wheel", *offline, "--no-deps", "clone/python")
        url = next(tmp_path.glob("*.whl")).as_uri()
    else:
        for command in ("init -q", "add .", "-c user.name=test -c user.email=test@example.org commit -q -m test"):
            run("git", "-C", "clone", *command.split())
        url = f"git+file://localhost{tmp_path}/clone#subdirectory=python"
    run(*pip, "install", *offline, "dapple-client[fsspec] @ " + url)

    stored = tmp_path / "store/app/run1.csv"
    stored.parent.mkdir(parents=True)
    rse = add_rse(f"file://{tmp_path}/store")
    app.register(scope, [NewFile("run1.csv", stored.write_text("x,y\n1,2\n3,4\n"), f"file://{stored}")], rse=rse)
    assert run("venv/bin/python", "-I", "-c", PROGRAM, f"dapple://{scope}/run1.csv") == "6\n"
