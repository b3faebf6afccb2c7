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

from .errors import DappleError, LoginFailed

INSTALL = "an upload needs dapple 0.9.0 or later: to install it, run `make build` in a clone, and add its bin to PATH"

# The other variables of the program could override the client's arguments, as DAPPLE_PASSWORD_FILE does.
_INHERITED = re.compile(r"(?!DAPPLE_).*|DAPPLE_(STORAGE_.+|PARALLEL|STALL)")
_API_KEY = re.compile(r"dapple_(?P<account>.+)_[^_]{26,}")


class Command:
    """Passes a client's settings as variables, because every user of a host can see the arguments of a process."""

    def __init__(self, urls: Iterable[str], headers: Mapping[str, str], ca: str | None, folders: Iterable[str]) -> None:
        self._user, self._password = headers.get("X-Rucio-Username", ""), headers.get("X-Rucio-Password", "")
        if key := _API_KEY.fullmatch(headers.get("X-Rucio-Auth-Token", "")):
            self._user, self._password = key["account"], key[0]
        self._account = headers.get("X-Rucio-Account")
        self._urls, self._folders = _join(urls), _join(map(os.path.abspath, folders))
        self._ca = ca and os.path.abspath(ca)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Wait for the program, and return its exit code and its output."""
        if not self._user:
            raise LoginFailed("an upload needs a password or an API key, but the client has only a token")
        if not (program := shutil.which("dapple")):
            raise DappleError(f"there is no program dapple in PATH, and {INSTALL}")
        with tempfile.TemporaryDirectory(prefix="dapple-") as scratch:
            environment = self._environment(Path(scratch))
            try:
                return subprocess.run([program, *arguments], env=environment, stdin=subprocess.DEVNULL,
                                      capture_output=True, encoding="utf-8", errors="replace")
            except OSError as error:
                raise DappleError(f"cannot run {program} ({error}), and {INSTALL}") from error

    def _environment(self, scratch: Path) -> dict[str, str]:
        own = {
            "DAPPLE_URL": self._urls, "DAPPLE_CA": self._ca, "DAPPLE_FOLDER": self._folders,
            "DAPPLE_USER": as_utf8(self._user), "DAPPLE_PASSWORD": as_utf8(self._password),
            "DAPPLE_ACCOUNT": self._account,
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
