"""The local paths to which the file system downloads."""

from __future__ import annotations

import errno
import os
import shutil
import unicodedata
import uuid
from collections.abc import Container, Iterable, Iterator
from pathlib import Path
from typing import IO

_BLOCK = 1 << 20


def check_targets(pairs: Iterable[tuple[str, str]], files: Container[str], folder: str | None) -> dict[str, str]:
    """Check that each source has a local path of its own, below the folder. Sources that are not files are folders.

    A link in the folder may lead elsewhere. Return the files that exist there, by source, which must not be written.
    """
    resolved = [(source, target, Path(os.path.realpath(target))) for source, target in pairs]
    owners = {path: source for source, _, path in resolved if source in files}
    top, outside = folder and os.path.realpath(folder), {}
    for source, target, path in resolved:
        if folder and top and not path.is_relative_to(top):
            if ".." in source.split("/") or not Path(os.path.abspath(target)).is_relative_to(os.path.abspath(folder)):
                raise PermissionError(f"cannot download {source}: its name leads out of {folder}")
            if source in files and os.path.lexists(path):
                outside[source] = str(path)
        for needed in (path, *path.parents):
            if owners.get(needed, source) != source:
                raise FileExistsError(f"{owners[needed]} and {source} would both need {needed}: get them separately")
    return outside


def has_content(path: str, content: IO[bytes]) -> bool:
    """Report whether a path is a regular file with exactly this content."""
    if not os.path.isfile(path):
        return False
    with open(path, "rb") as file:
        while block := content.read(_BLOCK):
            if file.read(len(block)) != block:
                return False
        return not file.read(1)


def each_distinct(pairs: Iterable[tuple[str, str]]) -> Iterator[tuple[str, str]]:
    """Yield the pairs to write, until a target turns out to be an earlier one, as on a disk that ignores case."""
    written: dict[str, tuple[str, str]] = {}
    for source, target in pairs:
        folded = unicodedata.normalize("NFD", str(target)).casefold()
        earlier, path = written.setdefault(folded, (source, target))
        if earlier != source and os.path.isfile(target) and os.path.samefile(path, target):
            raise FileExistsError(f"{earlier} and {source} would both need {target}: get them separately")
        yield source, target


def write_target(content: IO[bytes], target: str) -> None:
    """Write a verified download. A full disk leaves no partial file, which a cache would serve."""
    if os.path.exists(target):
        _overwrite(content, target)
        return
    path = Path(os.path.realpath(target))
    path.parent.mkdir(parents=True, exist_ok=True)
    part = path.with_name(f".dapple-{uuid.uuid4()}.part")
    try:
        with part.open("xb") as file:
            shutil.copyfileobj(content, file)
        part.replace(path)
    finally:
        part.unlink(missing_ok=True)


def _overwrite(content: IO[bytes], target: str) -> None:
    """Write in place, because the target may be a device, or a temporary file that the caller has open."""
    with open(target, "wb", opener=lambda path, flags: os.open(path, flags & ~os.O_TRUNC, 0o666)) as file:
        is_regular, old_size = os.path.isfile(target), os.path.getsize(target)
        try:
            if is_regular and hasattr(os, "posix_fallocate"):
                os.posix_fallocate(file.fileno(), 0, getattr(content, "size", 0))
        except OSError as error:  # other errors only say that no space can be reserved
            if error.errno in (errno.ENOSPC, errno.EDQUOT):
                file.truncate(old_size)
                raise
        shutil.copyfileobj(content, file)
        if is_regular:
            file.truncate()
