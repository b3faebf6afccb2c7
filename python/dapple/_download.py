"""Verified reads from storages. Nothing in this module has the catalogue's token."""

from __future__ import annotations

import hashlib
import logging
import os
import re
import ssl
import stat
import tempfile
import time
import zlib
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import ExitStack, closing
from pathlib import Path
from typing import IO, Any
from urllib.parse import urljoin

from urllib3.exceptions import NewConnectionError, ProtocolError, SSLError

from ._encoding import HTTP_SCHEMES, escape_pfn
from ._http import NETWORK_ERRORS, Connections, is_untrusted
from ._lookup import best_first
from .errors import DappleError, UnreadableFile

_BLOCK = 1 << 20
_MAX_REDIRECTS = 10
_SIGNATURE = re.compile(r"\?(X-Amz-|temp_url_sig=)\S*")
# A mover uses no TLS at such a PFN. It has no query, which might be a signature.
_PLAIN_S3 = re.compile(r"(?!.*\?.*=)s3://[^/]+:(?!443/)\d+/")
_PAUSES = (0.1, 0.4, 1.5)  # short, because a program may skip many unreadable files
_log = logging.getLogger("dapple")

# Returns a signed URL with TLS for an RSE and a URL.
Signer = Callable[[str, str], str]


class _Busy(OSError):
    """A storage may deliver the file at the next attempt."""


_STATUS_ERRORS: dict[int, type[OSError]] = {
    401: PermissionError, 403: PermissionError, 408: _Busy, 429: _Busy, 500: _Busy, 502: _Busy, 503: _Busy, 504: _Busy,
}


class Storages:
    """Reads replicas over HTTP, and from the allowed local folders."""

    def __init__(self, folders: Iterable[str], ca: str | None, timeout: float, retry_for: float) -> None:
        self.connections = Connections(ca, also_system_cas=True)
        self._folders = [os.path.realpath(folder) for folder in folders]
        self._timeout = timeout
        self._pauses = [pause for n, pause in enumerate(_PAUSES) if sum(_PAUSES[:n + 1]) <= retry_for]

    def download(self, listed: Mapping[str, Any], sign: Signer) -> tuple[IO[bytes], dict[str, str]]:
        """Return a temporary copy of the first intact replica of an item of /replicas/list, and its checksums."""
        did, failures, pfns = f"{listed['scope']}:{listed['name']}", {}, best_first(listed)
        for pause in (*self._pauses, None):
            for pfn in list(pfns):
                try:
                    return self._copy(pfn, listed, sign)
                except (*NETWORK_ERRORS, ValueError) as error:
                    failures[pfn] = _SIGNATURE.sub("", f"{pfn} ({error})")
                    if pause is None or not isinstance(error, (_Busy, ProtocolError, NewConnectionError)):
                        pfns.remove(pfn)
                    if pfns:
                        _log.warning("reading %s failed at %s; trying again", did, failures[pfn])
            if pfns and pause:
                time.sleep(pause)
        causes = "; ".join(failures.values()) or "no readable RSE has an available replica"
        raise UnreadableFile(f"cannot read {did}: {causes}")

    def _copy(self, pfn: str, listed: Mapping[str, Any], sign: Signer) -> tuple[IO[bytes], dict[str, str]]:
        if pfn.startswith("file://"):
            blocks = self._read_local(pfn)
        elif pfn.startswith(("s3://", "s3s://")):
            blocks = _read_body(self._open_object(pfn, listed["pfns"][pfn]["rse"], sign))
        else:
            blocks = _read_body(self._open(_url_of(pfn)))
        with closing(blocks), ExitStack() as on_failure:
            copy = on_failure.enter_context(tempfile.TemporaryFile())
            checksums = _copy_verified(blocks, copy, listed)
            on_failure.pop_all()
        return copy, checksums

    def _open_object(self, pfn: str, rse: str, sign: Signer) -> Any:
        """Request an object of S3. Replica lists do not sign such a PFN, or say whether its port has TLS."""
        url = _url_of(pfn)
        try:
            return self._open(url)
        except SSLError as error:
            lacks_tls = isinstance(error.args[0], ssl.SSLError) and not is_untrusted(error)
            if not (lacks_tls and _PLAIN_S3.match(pfn)):
                raise
            return self._open("http" + url.removeprefix("s3"))
        except PermissionError as refusal:
            try:
                return self._open(sign(rse, url))
            except DappleError as error:
                raise PermissionError(f"{refusal}, and the catalogue signs no URL: {error}") from error

    def _open(self, url: str) -> Any:
        """Follow redirects, and return urllib3's successful response, whose body is not yet read."""
        for _ in range(_MAX_REDIRECTS):
            scheme, _, rest = url.partition("://")
            if scheme not in HTTP_SCHEMES:
                raise OSError(f"the scheme {scheme} is not supported")
            url = f"{HTTP_SCHEMES[scheme]}://{rest}"
            response = self.connections.send("GET", url, self._timeout)
            if response.status == 200:
                return response
            response.close()
            if not response.get_redirect_location():
                raise _STATUS_ERRORS.get(response.status, OSError)(f"HTTP status {response.status}")
            url = urljoin(url, response.get_redirect_location())
        raise OSError("too many redirects")

    def _read_local(self, pfn: str) -> Generator[bytes, None, None]:
        path = Path(os.path.realpath("/" + pfn.removeprefix("file://").partition("/")[2].lstrip("/")))
        folder = next((folder for folder in self._folders if path.is_relative_to(folder)), None)
        if folder is None:
            raise PermissionError("the file is not below a folder of DAPPLE_FOLDER")
        with ExitStack() as opened:
            # Each step refuses a link that has appeared since the check. O_NONBLOCK keeps a FIFO from hanging.
            descriptor = os.open(folder, os.O_RDONLY)
            opened.callback(os.close, descriptor)
            for part in path.relative_to(folder).parts:
                descriptor = os.open(part, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=descriptor)
                opened.callback(os.close, descriptor)
            if not stat.S_ISREG(os.fstat(descriptor).st_mode):
                raise OSError("not a regular file")
            while block := os.read(descriptor, _BLOCK):
                yield block


def _url_of(pfn: str) -> str:
    return pfn if _SIGNATURE.search(pfn) else escape_pfn(pfn)  # a signed URL is already escaped


def _read_body(response: Any) -> Generator[bytes, None, None]:
    with closing(response):
        yield from response.stream(_BLOCK, decode_content=False)


def _copy_verified(blocks: Iterable[bytes], copy: IO[bytes], listed: Mapping[str, Any]) -> dict[str, str]:
    digests = {kind: hashlib.new(kind, usedforsecurity=False) for kind in ("md5", "sha256") if listed.get(kind)}
    adler32 = zlib.adler32(b"")
    for block in blocks:
        copy.write(block)
        if copy.tell() > listed["bytes"]:
            break
        adler32 = zlib.adler32(block, adler32)
        for digest in digests.values():
            digest.update(block)
    if copy.tell() != listed["bytes"]:
        raise OSError(f"the size is not {listed['bytes']} bytes")
    found = {"adler32": f"{adler32:08x}", **{kind: digest.hexdigest() for kind, digest in digests.items()}}
    for kind, checksum in found.items():
        if listed.get(kind) and int(listed[kind], 16) != int(checksum, 16):
            raise OSError(f"the {kind} is {checksum} instead of {listed[kind]}")
    copy.flush()
    return found
