"""User names, passwords and API keys. The rules are those of the program `dapple`."""

from __future__ import annotations

import os
import re
import warnings
from pathlib import Path

from ._encoding import without_none
from .errors import LikelyMistake, LoginFailed

USER, PASSWORD, ACCOUNT = "X-Rucio-Username", "X-Rucio-Password", "X-Rucio-Account"

_API_KEY = re.compile(r"dapple_(?P<account>.+)_[^_]{26,}")
_UNSENDABLE = re.compile(r"[\0-\x08\n-\x1f\x7f]")


class Login:
    """The headers of a login. Threads share `headers`, so replace it as a whole, and only by one that works."""

    def __init__(self, user: str | None, password: str | None, account: str | None) -> None:
        file = os.getenv("DAPPLE_PASSWORD_FILE") if password is None else None
        self._file = Path(file).absolute() if file else None
        if password is None:
            password = _read(self._file) if self._file else os.getenv("DAPPLE_PASSWORD", "")
        password = trim(password)
        if self._file and not password:
            raise LoginFailed(f"the password file {file} is empty")
        if self._file and key_account(unused := trim(os.getenv("DAPPLE_PASSWORD", ""))) and unused != password:
            doubt = "the API key in DAPPLE_PASSWORD is not used, because DAPPLE_PASSWORD_FILE overrides it"
            warnings.warn(LikelyMistake(doubt), stacklevel=3)
        user = user or os.getenv("DAPPLE_USER") or key_account(password)
        if not user or not password:
            raise LoginFailed("set DAPPLE_PASSWORD or DAPPLE_PASSWORD_FILE, and DAPPLE_USER unless that is an API key, "
                              "or pass user and password")
        self.headers: dict[str, str] = without_none({USER: user, PASSWORD: password, ACCOUNT: account})
        # The account that the client has acted for so far, if it is known.
        self.account = account or key_account(password)

    def reloaded(self, refused: dict[str, str]) -> dict[str, str] | None:
        """Return the headers to try after a refused login, if the password file has changed."""
        try:
            password = trim(_read(self._file)) if self._file and self._file.is_file() else ""  # a pipe would block
        except OSError:
            return None
        if password in ("", refused[PASSWORD]) or _UNSENDABLE.search(password):
            return None
        return without_none({USER: refused[USER], PASSWORD: password, ACCOUNT: self.account})


def key_account(text: str) -> str | None:
    """Return the account of a text that has the form of an API key."""
    key = _API_KEY.fullmatch(text)
    return key["account"] if key else None


def trim(secret: str) -> str:
    """Remove final line breaks. From a key, also remove a byte order mark and the white space around it."""
    bare = secret.strip("\ufeff \t\r\n")
    return bare if key_account(bare) else secret.rstrip("\r\n")


def _read(file: Path) -> str:
    """Decode UTF-8 or UTF-16, with or without a byte order mark. Other bytes are sent unchanged."""
    content = file.read_bytes()
    head = content[:4].ljust(4)
    little = head[:2] == b"\xff\xfe" or head[1] == head[3] == 0
    big = head[:2] == b"\xfe\xff" or head[0] == head[2] == 0
    if little == big:
        return content.decode("utf-8-sig", "surrogateescape")
    return content.decode("utf-16-le" if little else "utf-16-be", "replace").removeprefix("\ufeff")
