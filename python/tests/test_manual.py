"""The pages of the manual that use the package. test/readme runs the first guide on a later day too."""

import doctest
import os
import re
import subprocess
import sys
from contextlib import closing
from pathlib import Path

import pytest
from servers import Cluster

PACKAGE = Path(__file__).parents[1]


def blocks(page, language):
    found = re.findall(f"```{language}\n(.*?)```", (PACKAGE.parent / "docs" / page).read_text(), re.DOTALL)
    assert found
    return found


@pytest.fixture
def cluster(tmp_path_factory):
    """New nodes for each test, because the pages use fixed names."""
    with closing(Cluster(tmp_path_factory.mktemp("cluster"), "http")) as cluster:
        cluster.start()
        yield cluster


@pytest.fixture
def set_up(cluster, tmp_path, monkeypatch):
    """A function that runs a page's commands as root, but with the URLs and the login of the test's cluster."""
    def run(page, flags):
        commands = re.findall(r"^\$ (?!export )(.*)", "".join(blocks(page, "console")), re.MULTILINE)
        script = "\n".join(commands).replace("add-application", f"add-application {flags}")
        subprocess.run(["bash", "-ec", script], env=cluster.environment("root"), check=True)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("DAPPLE_URL", ",".join(cluster.urls))
    monkeypatch.setenv("PYTHONPATH", str(PACKAGE), prepend=os.pathsep)
    return run


@pytest.mark.parametrize("flags, zone", [("", "JST-9"), ("--confined", "PST8PDT")], indirect=["zone"])
def test_first_guide_and_tasks(set_up, flags, zone):
    guide, tasks = "start/first-application.md", "use/application-tasks.md"
    set_up(guide, flags)
    for content in ("the result", "another result"):
        program, printed = (blocks(guide, kind)[0].replace("the result", content) for kind in ("python", "text"))
        ran = subprocess.run([sys.executable, "-c", program], text=True, capture_output=True)
        assert (ran.returncode, ran.stdout, ran.stderr) == (0, printed, "")
    set_up(tasks, flags)
    session = doctest.DocTestParser().get_doctest("\n".join(blocks(tasks, "pycon")), {}, tasks, None, 0)
    assert doctest.DocTestRunner(verbose=False, optionflags=doctest.ELLIPSIS).run(session).failed == 0


def test_server_for_pytest(set_up):
    Path("test_page.py").write_text(blocks("use/python-client.md", "python")[-1])
    subprocess.run([sys.executable, "-m", "pytest", "-q", "test_page.py"], check=True)
