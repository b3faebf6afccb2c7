"""Verified reads from storages. Nothing in this module has the catalogue's token."""

from __future__ import annotations

import hashlib
import os
import re
import stat
import tempfile
import zlib
from collections.abc import Generator, Iterable, Mapping
from contextlib import ExitStack, closing
from pathlib import Path
from typing import IO, Any
from urllib.parse import urljoin

from ._encoding import HTTP_SCHEMES, escape_pfn
from ._http import NETWORK_ERRORS, Connections
from ._lookup import best_first
from .errors import Unreadable

_BLOCK = 1 << 20
_MAX_REDIRECTS = 10
_SIGNATURE = re.compile(r"\?(X-Amz-|temp_url_sig=)\S*")


class Storages:
    """Reads replicas over HTTP, and from the allowed local folders."""

    def __init__(self, folders: Iterable[str], ca: str | None, timeout: float) -> None:
        self.connections = Connections(ca, also_system_cas=True)
        self._folders = [os.path.realpath(folder) for folder in folders]
        self._timeout = timeout

    def download(self, listed: Mapping[str, Any]) -> IO[bytes]:
        """Copy the first intact replica of an item of /replicas/list to a temporary file."""
        failures = []
        for pfn in best_first(listed):
            with ExitStack() as on_failure:
                copy = on_failure.enter_context(tempfile.TemporaryFile())
                try:
                    with closing(self._read_local(pfn) if pfn.startswith("file://") else self._get(pfn)) as blocks:
                        _copy_verified(blocks, copy, listed)
                except (*NETWORK_ERRORS, ValueError) as error:
                    failures.append(_SIGNATURE.sub("", f"{pfn} ({error})"))
                    continue
                on_failure.pop_all()
                return copy
        causes = "; ".join(failures) or "no readable RSE has an available replica"
        raise Unreadable(f"cannot read {listed['scope']}:{listed['name']}: {causes}")

    def _get(self, pfn: str) -> Generator[bytes, None, None]:
        url = pfn if _SIGNATURE.search(pfn) else escape_pfn(pfn)  # a signed URL is already escaped
        for _ in range(_MAX_REDIRECTS):
            scheme, _, rest = url.partition("://")
            if scheme not in HTTP_SCHEMES:
                raise OSError(f"the scheme {scheme} is not supported")
            url = f"{HTTP_SCHEMES[scheme]}://{rest}"
            with closing(self.connections.send("GET", url, self._timeout)) as response:
                if response.status == 200:
                    yield from response.stream(_BLOCK, decode_content=False)
                    return
                if not response.get_redirect_location():
                    raise OSError(f"HTTP status {response.status}")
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


def _copy_verified(blocks: Iterable[bytes], copy: IO[bytes], listed: Mapping[str, Any]) -> None:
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
    copy.seek(0)
