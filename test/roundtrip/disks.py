"""The stored files."""
import hashlib
import zlib
from pathlib import Path
from typing import NamedTuple


class Content(NamedTuple):
    size: int
    adler32: str


def content_of(data: bytes) -> Content:
    return Content(len(data), f"{zlib.adler32(data):08x}")


def stored(root: Path) -> dict[str, Content]:
    """Reads every file below root."""
    return {str(path): content_of(path.read_bytes()) for path in root.rglob("*") if path.is_file()}


def path_of(algorithm: str, scope: str, name: str) -> str:
    """Returns the path that Rucio gives a file at a deterministic RSE."""
    digest = hashlib.md5(f"{scope}:{name}".encode()).hexdigest()
    if scope.startswith(("user", "group")):
        scope = scope.replace(".", "/")
    return f"{scope}/{name}" if algorithm == "identity" else f"{scope}/{digest[:2]}/{digest[2:4]}/{name}"
