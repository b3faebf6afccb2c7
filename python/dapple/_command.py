"""The program `dapple`, run with a client's nodes, login, authorities and folders."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from ._login import ACCOUNT, PASSWORD, USER, Login
from .errors import DappleError, LoginFailed

INSTALL = "an upload needs that program: to install it, run `make build` in a clone, and add its bin to PATH"

# The other variables of the program could override the client's arguments, as DAPPLE_PASSWORD_FILE does.
_INHERITED = re.compile(r"(?!DAPPLE_).*|DAPPLE_(STORAGE_.+|PARALLEL|STALL)")
_EXIT_LOGIN = 5
_EXITS_OF_AN_OLD_KEY = (1, _EXIT_LOGIN, 9)  # it is revoked during an upload, is refused, or has failed too often


class Command:
    """Passes a client's settings as variables, because every user of a host can see the arguments of a process."""

    def __init__(self, urls: Iterable[str], login: Login | None, ca: str | None, folders: Iterable[str]) -> None:
        self._login = login
        self._urls, self._folders = _join(urls), _join(map(os.path.abspath, folders))
        self._ca = ca and os.path.abspath(ca)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Wait for the program, and return its exit code and its output. A rotated key causes a second run."""
        if not self._login:
            raise LoginFailed("an upload needs a password or an API key, but the client has only a token")
        old = self._login.headers
        done = self._run_once(old, arguments)
        if done.returncode in _EXITS_OF_AN_OLD_KEY and (new := self._login.reloaded(old)):
            again = self._run_once(new, arguments)
            if again.returncode == 0:
                self._login.headers = new
            if again.returncode != _EXIT_LOGIN:
                return again
        return done

    def _run_once(self, login: Mapping[str, str], arguments: Iterable[str]) -> subprocess.CompletedProcess[str]:
        if not (program := shutil.which("dapple")):
            raise DappleError(f"there is no program dapple in PATH, and {INSTALL}")
        with tempfile.TemporaryDirectory(prefix="dapple-") as scratch:
            environment = self._environment(login, Path(scratch))
            try:
                return subprocess.run([program, *arguments], env=environment, stdin=subprocess.DEVNULL,
                                      capture_output=True, encoding="utf-8", errors="replace")
            except OSError as error:
                raise DappleError(f"cannot run {program} ({error}), and {INSTALL}") from error

    def _environment(self, login: Mapping[str, str], scratch: Path) -> dict[str, str]:
        own = {
            "DAPPLE_URL": self._urls, "DAPPLE_CA": self._ca, "DAPPLE_FOLDER": self._folders,
            "DAPPLE_USER": as_utf8(login[USER]), "DAPPLE_ACCOUNT": login.get(ACCOUNT),
            "DAPPLE_PASSWORD": os.fsdecode(login[PASSWORD].encode(errors="surrogateescape")),
            "XDG_CONFIG_HOME": _configuration_without_logins(scratch / "config"),
            "SSL_CERT_DIR": self._ca and _system_authorities_with(self._ca, scratch / "authorities"),
            "GOTRACEBACK": "crash",  # otherwise a crash has the exit code of a refused argument
        }
        inherited = {name: value for name, value in os.environ.items() if _INHERITED.fullmatch(name)}
        return {**inherited, **{name: value for name, value in own.items() if value}}


def as_utf8(text: str) -> str:
    """Return an argument or a variable that reaches the program as UTF-8 in any locale."""
    return os.fsdecode(text.encode())


def _join(values: Iterable[str]) -> str:
    return ",".join(value.replace(",", r"\,") for value in values)


def _configuration_without_logins(folder: Path) -> str:
    """Copy only the list of the user's named folders. A saved login would impose the CA of its own cluster."""
    (folder / "dapple").mkdir(parents=True)
    original = os.getenv("XDG_CONFIG_HOME") or os.path.expanduser("~/.config")
    with suppress(OSError):  # the program reports a folder that it needs
        shutil.copyfile(Path(original, "dapple/folders"), folder / "dapple/folders")
    return str(folder)


def _system_authorities_with(ca: str, folder: Path) -> str:
    """Return the folders of the authorities that a download trusts. DAPPLE_STORAGE_CA would drop the system's."""
    folder.mkdir()
    shutil.copyfile(ca, folder / "ca.pem")
    return f"{folder}:{os.getenv('SSL_CERT_DIR') or '/etc/ssl/certs'}"
