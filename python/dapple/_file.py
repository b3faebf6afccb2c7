"""A downloaded file that survives forks and pickling."""

from __future__ import annotations

import io
import os
from collections.abc import Callable, Mapping
from typing import IO, Any

from .errors import UnreadableFile

_BLOCK = 1 << 20


class _OwnPosition(io.RawIOBase):
    """Reads at its own position, because forked processes share that of the descriptor."""

    mode = "rb"

    def __init__(self, copy: IO[bytes], size: int) -> None:
        self._copy, self._size, self._position, self.name = copy, size, 0, copy.name
        self.seek(0)

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def fileno(self) -> int:
        return self._copy.fileno()

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        position = offset + (0, self._position, self._size)[whence]
        os.lseek(self.fileno(), position, os.SEEK_SET)  # for the users of fileno()
        self._position = position
        return position

    def tell(self) -> int:
        return self._position

    def read(self, size: int = -1) -> bytes:
        if size < 0:
            return self.readall()
        # Windows has neither pread nor fork.
        data = os.pread(self.fileno(), size, self._position) if hasattr(os, "pread") else os.read(self.fileno(), size)
        self.seek(len(data), os.SEEK_CUR)
        return data

    def readall(self) -> bytes:
        return b"".join(iter(lambda: self.read(max(0, self._size - self._position)), b""))

    def readinto(self, buffer: Any) -> int:
        target = memoryview(buffer).cast("B")
        data = self.read(min(len(target), _BLOCK))
        target[:len(data)] = data
        return len(data)

    def close(self) -> None:
        super().close()
        self._copy.close()


class DownloadedFile(io.BufferedReader):
    """A verified temporary copy with the checksums of its content. Unpickling calls `reopen`."""

    def __init__(self, path: str, copy: IO[bytes], checksums: Mapping[str, str], reopen: Callable[[], Any]) -> None:
        self.path, self.size = path, os.fstat(copy.fileno()).st_size  # fsspec needs both
        self._content, self._reopen = {"bytes": str(self.size), **checksums}, reopen
        super().__init__(_OwnPosition(copy, self.size))

    def flush(self) -> None:
        """Move the descriptor back over the bytes that were read ahead, so that a subprocess gets them."""
        position = self.tell()
        if position != self.raw.tell():
            self.seek(0, os.SEEK_END)  # empties the buffer
            self.seek(position)

    def close(self) -> None:
        self.raw.close()  # without a flush, because another process may still read from the descriptor

    def __reduce_ex__(self, protocol: Any) -> tuple[Any, ...]:
        return self._reopen, (), (self._content, self.tell())

    def __setstate__(self, state: tuple[Mapping[str, str], int]) -> None:
        content, position = state
        if any(self._content.get(kind, value) != value for kind, value in content.items()):
            self.close()
            raise UnreadableFile(f"{self.path} has been replaced since it was opened")
        self.seek(position)
