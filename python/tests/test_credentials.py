"""One rule for credentials in the command, a mover and this package."""

import json
import os
import pickle
import subprocess
from base64 import b64encode
from pathlib import Path

import pytest
from servers import PASSWORD, PATIENCE, forward, reply, serve

import dapple

TEXTS = ["{}", "{}\n", "{}\r\n", "{}\n\n", "\ufeff{}\r\n", " {} \n"]
FILES = [(text, "utf-8") for text in TEXTS] + [("\ufeff{}\r\n", "utf-16-le"), ("\ufeff{}", "utf-16-be")]
SPELLINGS = {
    "flag": [(text, None) for text in TEXTS], "variable": [(text, None) for text in TEXTS], "file": FILES,
    "file variable": FILES, "password=": [(text, None) for text in TEXTS], "token=": [(text, None) for text in TEXTS],
}
SOURCES = {
    "command": ["flag", "variable", "file", "file variable"], "mover": ["flag", "variable", "file", "file variable"],
    "python": ["variable", "file variable", "password=", "token="],
}


@pytest.fixture(autouse=True)
def home(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.setenv("DAPPLE_URL", ",".join(cluster.urls))


def command(*arguments):
    return subprocess.run(["dapple", *arguments], capture_output=True, text=True, timeout=PATIENCE)


def add_key(cluster, account, name):
    arguments = ["dapple", "account", "api-key", "add", name]
    return subprocess.check_output(arguments, env=cluster.environment(account), text=True).strip()


@pytest.fixture(scope="module")
def site_key(cluster):
    """The key of the account site, which is the mover of one RSE."""
    cluster.run("rse add SITE --protocol https://site.example.org:443/data")
    cluster.run("account add-mover site SITE --new-password-file password")
    return add_key(cluster, "site", "job")


def give(secret, encoding, source, patch):
    """Put a secret into a source. Return the flags for a command, and the arguments for Client."""
    if encoding:
        Path("key").write_bytes(secret.encode(encoding))
    if source == "variable":
        patch.setenv("DAPPLE_PASSWORD", secret)
    if source == "file variable":
        patch.setenv("DAPPLE_PASSWORD_FILE", "key")
    flags = {"flag": ["--password", secret], "file": ["--password-file", "key"]}.get(source, [])
    return flags, {source[:-1]: secret} if source.endswith("=") else {}


def acts_with_the_key(program, flags, arguments):
    if program == "python":
        with dapple.Client(**arguments) as client:
            return client.request("GET", "/auth/validate").data["account"] == "site"
    if program == "command":
        done = command("whoami", "--json", *flags)
        return done.returncode == 0 and json.loads(done.stdout)["account"] == "site"
    # Root and the account's password may store the progress of a check, but a key may not.
    done = command("mover", "--once", "--rses=SITE", "--check-every=1s", *flags)
    return "0 failed" in done.stdout and "An API key can not administer" in done.stderr


@pytest.mark.parametrize("saved_login", [False, True])
@pytest.mark.parametrize("program, source", [(program, source) for program in SOURCES for source in SOURCES[program]])
def test_every_source_gives_the_same_key(cluster, site_key, program, source, saved_login):
    logins = Path("dapple/config.yaml")
    if saved_login:
        assert command("login", "--user=root", f"--password-file={cluster.folder}/password").returncode == 0
    before = logins.exists() and logins.read_text()
    for text, encoding, user in [*((*spelling, "") for spelling in SPELLINGS[source]), (*SPELLINGS[source][1], "site")]:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("DAPPLE_USER", user)
            given = give(text.format(site_key), encoding, source, patch)
            assert acts_with_the_key(program, *given), (text, encoding, user)
    assert (logins.exists() and logins.read_text()) == before


@pytest.mark.parametrize("content", [b"", "dapple_site_KEY".encode("utf-16-le")])
def test_unusable_file_does_not_fall_back_to_the_saved_login(cluster, content):
    assert command("login", "--user=root", f"--password-file={cluster.folder}/password").returncode == 0
    Path("key").write_bytes(content)
    done = command("whoami", "--password-file=key")
    assert (done.returncode, done.stdout) == (2, "")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_password_file_from_windows(scope, encoding, monkeypatch):
    Path("password").write_bytes(f"{PASSWORD}\r\n".encode(encoding))
    monkeypatch.setenv("DAPPLE_PASSWORD_FILE", "password")
    assert dapple.Client(user=scope).count(scope).files == 0


@pytest.fixture
def rotate(cluster, scope, monkeypatch):
    """Puts a key into DAPPLE_PASSWORD_FILE. The function replaces the file's content, and revokes that key."""
    def rotate(content=None):
        file.write_text(content or add_key(cluster, scope, "new") + "\n")
        cluster.run(f"account api-key revoke old --owner {scope}")

    file = Path("job.key").absolute()
    file.write_text(add_key(cluster, scope, "old") + "\n")
    monkeypatch.setenv("DAPPLE_PASSWORD_FILE", file.name)
    monkeypatch.setenv("DAPPLE_USER", scope)
    return rotate


@pytest.fixture
def rse(add_rse, tmp_path):
    Path("store/app").mkdir(parents=True)
    return add_rse(f"file://{tmp_path}/store")


def test_client_follows_a_rotation(scope, rse, rotate, monkeypatch):
    reader, writer = dapple.Client(), dapple.Client(folder="store")
    assert reader.count(scope).files == 0
    copy = pickle.loads(pickle.dumps(reader))
    monkeypatch.chdir("store")
    rotate()
    writer.put(scope, "a", b"one", dataset="outputs", rse=rse)
    assert reader.count(scope).files == copy.count(scope).files == 1


def test_upload_outlives_its_key(cluster, app, scope, rse, rotate):
    def respond(request):
        if request.command == "POST" and request.path.partition("?")[0] == "/replicas" and pending:
            pending.pop()()
        return reply(*forward(request, cluster.urls[0]))

    pending = [rotate]
    with serve(respond) as url:
        dapple.Client(url, folder="store").put(scope, "a", b"one", dataset="outputs", rse=rse)
    assert (pending, app.count(scope, dataset="outputs").files) == ([], 1)


def test_unused_key_and_other_user_are_explained(cluster, site_key, monkeypatch):
    monkeypatch.setenv("DAPPLE_USER", "root")
    monkeypatch.setenv("DAPPLE_PASSWORD", site_key)
    with pytest.raises(dapple.LoginFailed, match="unset DAPPLE_USER"):
        dapple.Client().request("GET", "/scopes")
    assert "unset DAPPLE_USER" in command("whoami").stderr
    monkeypatch.setenv("DAPPLE_PASSWORD_FILE", str(cluster.folder / "password"))
    with pytest.warns(dapple.LikelyMistake, match="is not used"):
        dapple.Client()


@pytest.mark.parametrize("password", ["dapple_2026", "dapple_is_a_donkey"])
def test_password_may_begin_like_a_key(cluster, scope, rse, password, monkeypatch):
    user = f"{scope}-{len(password)}"
    login = {"identity": user, "authtype": "USERPASS", "email": "", "password": password}
    cluster.client("root").request("POST", f"/accounts/{scope}/identities", login)
    monkeypatch.setenv("DAPPLE_USER", user)
    monkeypatch.setenv("DAPPLE_PASSWORD", password)
    with dapple.Client(folder="store") as client:
        client.put(scope, "a", b"one", dataset="outputs", rse=rse)
        assert client.count(scope).files == 1


def test_empty_password_file_is_named(monkeypatch):
    Path("job.key").write_text("\n")
    monkeypatch.setenv("DAPPLE_PASSWORD_FILE", "job.key")
    with pytest.raises(dapple.LoginFailed, match="job.key is empty"):
        dapple.Client()


def test_command_follows_a_rotation(cluster, app, scope, rotate):
    def respond(request):  # each feed ends at once, so the command needs its login again and again
        request.path += "&follow=false" if request.path.startswith("/changes") else ""
        return reply(*forward(request, cluster.urls[0]))

    app.attach(scope, "before", [], create="DATASET")
    arguments = ["dapple", "changes", "--follow", "--since=0", f"--scope={scope}", "--kind=did", "-o", "{{.name}}"]
    with serve(respond) as url, subprocess.Popen([*arguments, f"--url={url}"], stdout=subprocess.PIPE) as feed:
        try:
            assert feed.stdout.readline() == b"before\n"
            rotate()
            app.attach(scope, "after", [], create="DATASET")
            assert feed.stdout.readline() == b"after\n"
        finally:
            feed.kill()


@pytest.mark.parametrize("content", ["another account's key", "another account's password", "", "two\nlines"])
def test_rotation_keeps_the_account(cluster, scope, site_key, rotate, content):
    client = dapple.Client()
    client.count(scope)
    if content == "another account's password":
        login = {"identity": scope, "authtype": "USERPASS", "email": "", "password": PASSWORD, "default": True}
        cluster.client("root").request("POST", "/accounts/site/identities", login)
        rotate(PASSWORD)
        assert client.request("GET", "/accounts/whoami").data["account"] == scope
        return
    rotate(site_key if content == "another account's key" else content + "\n")
    with pytest.raises(dapple.LoginFailed):
        client.count(scope)


def test_rotation_after_too_many_failures(cluster, scope, rotate):
    def respond(request):
        if request.headers["X-Rucio-Password"] == old:
            return reply(429, {"Retry-After": PATIENCE})
        return reply(*forward(request, cluster.urls[0]))

    old = Path("job.key").read_text().strip()
    with serve(respond) as url:
        client = dapple.Client(url, retry_for=10 * PATIENCE)
        rotate()
        assert client.count(scope).files == 0


def test_pipe_is_read_once(scope, monkeypatch):
    os.mkfifo("pipe")
    monkeypatch.setenv("DAPPLE_PASSWORD_FILE", "pipe")
    monkeypatch.setenv("DAPPLE_USER", "nobody")
    with subprocess.Popen(["sh", "-c", "echo wrong > pipe"]):
        assert command("whoami").returncode == 5
    with subprocess.Popen(["sh", "-c", "echo wrong > pipe"]), pytest.raises(dapple.LoginFailed):
        dapple.Client().count(scope)


def test_login_in_the_url_reaches_a_proxy(cluster, scope, caplog):
    def respond(request):
        if request.headers["Authorization"] != "Basic " + b64encode("gate:p@ß".encode()).decode():
            return reply(401)
        return reply(*forward(request, cluster.urls[0]))

    with serve(respond) as url:
        client = cluster.client(scope, url.replace("//", "//gate:p%40%C3%9F@"), retry_for=0)
        assert client.count(scope).files == 0
    with pytest.raises(dapple.Unavailable) as failure:
        client.count(scope)
    assert "gate" not in str(failure.value) + caplog.text
