"""The real programs: Rucio's server, database and daemons, and Dapple's nodes and commands."""
import contextlib
import importlib
import logging
import os
import shutil
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import psycopg
from psycopg.rows import dict_row

from api import PASSWORD, TIMEOUT_SECONDS, USER, Api, Json

ROOT = Path(__file__).resolve().parents[2]
# The module of each daemon, and the arguments of its function run_once.
DAEMONS: dict[str, tuple[str, Json]] = {
    "abacus": ("abacus.rse", {}),
    "cleaner": ("judge.cleaner", {"paused_rules": {}}),
    "evaluator": ("judge.evaluator", {"paused_dids": {}, "did_limit": 10000}),
    "injector": ("judge.injector", {"paused_rules": {}}),
    "minos": ("badreplicas.minos", {"bulk": 1000}),
    "necromancer": ("badreplicas.necromancer", {"bulk": 1000}),
    "repairer": ("judge.repairer", {"paused_rules": {}, "delta": 0}),
    "transmogrifier": ("transmogrifier.transmogrifier", {"bulk": 1000}),
    "undertaker": ("undertaker.undertaker", {"paused_dids": {}, "chunk_size": 1}),
    "reaper": ("reaper.reaper", {"rses": [], "include_rses": None, "exclude_rses": None, "vos": None, "chunk_size": 1000,
                                 "greedy": False, "scheme": None, "delay_seconds": 0, "auto_exclude_threshold": 100,
                                 "auto_exclude_timeout": 600}),
}


class Failed(Exception):
    """A program has failed, so that the check cannot continue."""


class Errors(logging.Handler):
    """Collects the errors of Rucio's daemons, which log them and continue."""

    def __init__(self) -> None:
        super().__init__(logging.ERROR)
        self.messages: list[str] = []

    def emit(self, record: logging.LogRecord) -> None:
        # The transmogrifier logs an error, and correctly does nothing, if a dataset already has the rule of a subscription.
        if "A duplicate rule" not in record.getMessage():
            self.messages.append(self.format(record))


class Rucio:
    """A server of scripts/rucio-server. Its daemons run in this process, so that Python loads Rucio only once for them."""

    def __init__(self, url: str, database: str) -> None:
        self.url, self.database = url, database
        self.folder = Path(database.partition("host=")[2]).parent
        self.api = Api(url)
        self.connection = psycopg.connect(database, autocommit=True, row_factory=dict_row)
        os.environ["RUCIO_CONFIG"] = str(self.folder / "rucio.cfg")
        sys.path += [str(Path(os.environ["RUCIO_SOURCE"]) / "lib"), str(self.folder / "stubs")]
        self.errors = Errors()
        logging.getLogger().addHandler(self.errors)

    def close(self) -> None:
        self.connection.close()

    def sql(self, statement: str, *values: Any) -> list[Json]:
        cursor = self.connection.execute(statement, values or None)
        return cursor.fetchall() if cursor.description else []

    def forget(self) -> None:
        """Empties Rucio's cache, whose entries would expire in the minutes between two steps of an operator."""
        with socket.socket(socket.AF_UNIX) as cache:
            cache.connect(str(self.folder / "memcached" / "socket"))
            cache.sendall(b"flush_all\r\n")
            cache.recv(100)

    def reset(self) -> None:
        """Deletes everything but root and its login."""
        keep = {"vos": "true", "accounts": "account = 'root'", "tokens": "account = 'root'",
                "identities": f"identity = '{USER}'", "account_map": f"identity = '{USER}'"}
        with self.connection.transaction():
            self.sql("SET LOCAL session_replication_role = replica")  # no foreign keys, so any order works
            for row in self.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"):
                self.sql(f"DELETE FROM {row['tablename']} WHERE NOT ({keep.get(row['tablename'], 'false')})")
        self.forget()

    def run(self, *daemons: str, **options: Any) -> None:
        """Runs one cycle of each daemon."""
        heartbeats = importlib.import_module("rucio.daemons.common").HeartbeatHandler
        for daemon in daemons:
            self.forget()
            module, arguments = DAEMONS[daemon]
            with heartbeats(executable=daemon, renewal_interval=60) as heartbeat:
                importlib.import_module("rucio.daemons." + module).run_once(heartbeat_handler=heartbeat, **{**arguments, **options})
            if self.errors.messages:
                messages, self.errors.messages = self.errors.messages, []
                raise Failed(f"Rucio's {daemon} has logged errors: " + "\n".join(messages))


@contextlib.contextmanager
def rucio_server(log: Path) -> Iterator[tuple[str, str]]:
    """Starts Rucio, and yields the URLs of its API and its database. Requests wait until the server is up."""
    command = [str(ROOT / "scripts" / "rucio-server"), "--workers", "1", "--until-eof", "0"]
    with log.open("a") as errors, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                                                   text=True) as server:
        assert server.stdout
        url, database = server.stdout.readline().strip(), server.stdout.readline().strip()
        if not database:
            raise Failed("Rucio has not started: " + log.read_text())
        # Rucio prints the traceback of each failed request, and would block once the pipe is full.
        threading.Thread(target=shutil.copyfileobj, args=(open(os.dup(server.stdout.fileno())), log.open("a")), daemon=True).start()
        yield url, database


class Dapple:
    """A cluster of one node, and the commands that work on it."""

    def __init__(self, binary: Path, folder: Path, url: str) -> None:
        self.binary, self.folder, self.url = binary, folder, url
        self.api = Api(url)
        self.password = folder / "password"
        self.password.write_text(PASSWORD)

    def command(self, *arguments: Any, url: str | None = None) -> subprocess.CompletedProcess[str]:
        """Runs a command as root, at this cluster or at another server, and appends its output to a log."""
        line = [str(a) for a in (self.binary, *arguments, "--url", url or self.url, "--user", USER, "--password-file", self.password)]
        done = subprocess.run(line, capture_output=True, text=True, timeout=TIMEOUT_SECONDS, env=environment(self.folder),
                              stdin=subprocess.DEVNULL, check=False)
        with (self.folder / "commands.log").open("a") as log:
            log.write(f"$ {' '.join(line)}\n{done.stdout}{done.stderr}exit code {done.returncode}\n\n")
        return done


def environment(home: Path) -> dict[str, str]:
    """Keeps the user's saved logins, settings and proxies away from Dapple."""
    return {"HOME": str(home), "PATH": os.environ["PATH"]}


@contextlib.contextmanager
def dapple_node(binary: Path, folder: Path) -> Iterator[Dapple]:
    folder.mkdir()
    command = [str(binary), "dev", "--nodes", "1", "--http-port", "0", "--data-dir", str(folder / "data"), "--user", USER,
               "--password", PASSWORD, "--min-free-disk", "0"]
    log = folder / "node.log"
    with log.open("w") as errors, subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors, text=True,
                                                   env=environment(folder)) as node:
        try:
            assert node.stdout
            url = node.stdout.readline().strip().removeprefix("node 1: ")
            if node.stdout.readline().strip() != "ready":
                raise Failed("the node has not started: " + log.read_text())
            yield Dapple(binary, folder, url)
        finally:
            node.terminate()
