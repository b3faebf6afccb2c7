import os
import time
import uuid
from contextlib import closing

import fsspec
import pytest
from servers import PASSWORD, Cluster, serve
from storage import Storage

from dapple.fs import DappleFileSystem


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """Add the end of each node's log to the report of a failed test."""
    report = (yield).get_result()
    cluster = getattr(item, "funcargs", {}).get("cluster")
    if not report.failed or cluster is None:
        return

    for log in sorted(cluster.folder.glob("n?.log")):
        lines = log.read_text(errors="replace").splitlines()
        report.sections.append((log.name, "\n".join(lines[-50:])))


@pytest.fixture(scope="session", autouse=True)
def clean_environment(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.startswith("DAPPLE_")]:
            patch.delenv(name)
        patch.setenv("DAPPLE_MIN_FREE_DISK", str(16 << 20))
        for name in ("XDG_CONFIG_HOME", "XDG_CACHE_HOME"):
            patch.setenv(name, str(tmp_path_factory.mktemp("home")))
        yield


@pytest.fixture(scope="session")
def cluster(request, tmp_path_factory):
    """Three nodes with the RSE DISK. They speak HTTP, unless the fixture's parameter is https."""
    with closing(Cluster(tmp_path_factory.mktemp("cluster"), getattr(request, "param", "http"))) as cluster:
        cluster.start()
        cluster.run("rse add DISK --protocol https://disk.example.org:443/data")
        yield cluster


@pytest.fixture
def scope(cluster, request):
    """The name of a new application, which is also its user name and its scope. The parameter can be --confined."""
    name = "app" + uuid.uuid4().hex[:8]
    cluster.allow(name, "DISK " + getattr(request, "param", ""))
    yield name
    cluster.run(f"account remove-application {name} DISK")  # an RSE's list of applications has at most 255 characters


@pytest.fixture
def app(cluster, scope):
    with cluster.client(scope) as client:
        yield client


@pytest.fixture
def add_rse(cluster, scope):
    """A function that adds an RSE at which the application chooses its URLs below URL/app/."""
    def add(url):
        name = "RSE" + uuid.uuid4().hex[:8].upper()
        cluster.run(f"rse add {name} --non-deterministic --protocol {url}")
        cluster.allow(scope, name + " --folder app")
        return name
    return add


@pytest.fixture
def storage(app, scope, add_rse):
    """A web server with an RSE of its own."""
    storage = Storage(app, scope)
    with serve(storage.respond) as storage.url:
        storage.rse = add_rse(storage.url + "/" + scope)
        yield storage


@pytest.fixture
def login(cluster, scope):
    """The storage options of the application."""
    fsspec.register_implementation("dapple", DappleFileSystem, clobber=True)
    return {"nodes": cluster.urls, "user": scope, "password": PASSWORD}


@pytest.fixture(params=["JST-9", "PST8PDT"])
def zone(request):
    """Runs a test east and west of UTC."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", request.param)
        time.tzset()
        yield
    time.tzset()
