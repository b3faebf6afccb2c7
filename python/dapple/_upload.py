"""Uploads. They run `dapple put`, so that the rules for writing to a storage exist only once."""

from __future__ import annotations

import json
import logging
import os
import tempfile
from collections.abc import Mapping
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any, Union

from . import errors
from ._command import Command, as_utf8
from ._encoding import to_json

# Content, or the path of a local file or folder.
Source = Union[bytes, bytearray, memoryview, str, os.PathLike[str]]

_log = logging.getLogger("dapple")

_EXIT_USAGE = 2
# By exit code. Code 9 is not Unavailable, which promises that nothing has changed.
_ERRORS = {
    _EXIT_USAGE: errors.InvalidRequest, 5: errors.LoginFailed, 6: errors.AccessDenied, 7: errors.NotFound,
    8: errors.Conflict,
}
# The command's advice, and the same advice for a caller of Client.put.
_ADVICE = {
    "choose other names with --prefix": "choose another name", "add --replace": "pass replace=True",
    "--replace will refuse": "replace=True will refuse", "with --rse": "with rse=", "try --rse ": "try rse=",
    "leave the link out with --exclude or --ignore-skipped": "remove the link",
}


def upload(command: Command, scope: str, name: str, source: Source, *, dataset: str, rse: str | None,
           meta: Mapping[str, Any], replace: bool) -> list[str]:
    """Do the work of Client.put, and return the command's warnings."""
    if not scope or ":" in scope or not dataset or dataset.startswith(scope + ":"):
        raise ValueError(f"give a scope, and a dataset's name without the scope, not {scope!r} and {dataset!r}")
    if rse == "":
        raise ValueError("the name of an RSE cannot be empty")
    if not isinstance(meta, Mapping):
        raise TypeError(f"meta must be a dictionary, not {type(meta).__name__}")
    to_json({"scope": scope, "name": name, "meta": meta})  # only here can an error name the file
    # The folder is private, but its files are not, because a stored file gets the mode of its source.
    with tempfile.TemporaryDirectory(prefix="dapple-") as scratch:
        spool, meta_file = Path(scratch, "content"), Path(scratch, "meta")
        path = _path_of(source, spool)
        meta_file.write_text(to_json(meta), "utf-8")
        flags = ["--json", f"--meta-file={meta_file}", _name_flag(name, path)]
        if rse:
            flags.append(f"--rse={rse}")
        if replace:
            flags.append("--replace")
        done = command.run("put", *flags, "--", path, as_utf8(f"{scope}:{dataset}"))
    messages = done.stderr.replace(str(spool), f"{scope}:{name}").strip()
    for flags_advice, advice in _ADVICE.items():
        messages = messages.replace(flags_advice, advice)
    _check_outcome(done, messages)
    for line in messages.splitlines():
        _log.info("%s", line)
    return list(filter(_is_warning, messages.splitlines()))


def _path_of(source: Source, spool: Path) -> str:
    """Return the path that the command reads. Content is first written to `spool`."""
    if isinstance(source, (bytes, bytearray, memoryview)):
        spool.write_bytes(source)
        return str(spool)
    if not isinstance(source, (str, os.PathLike)):  # a buffer that was just written would read as empty
        raise TypeError(f"the source must be a path, or bytes such as buffer.getvalue(), not {type(source).__name__}")
    path = os.fsdecode(source)
    try:
        os.stat(path)
    except OSError as error:
        advice = "; to upload a text, pass text.encode()" if isinstance(source, str) else ""
        raise OSError(error.errno, f"cannot upload the path {path!r:.200}: {error.strerror}{advice}") from None
    return path


def _name_flag(name: str, path: str) -> str:
    if os.path.isdir(path):
        return as_utf8("--prefix=" + name)
    if not name:
        raise ValueError("the name of a file cannot be empty")
    return as_utf8("--name=" + name)


def _check_outcome(done: CompletedProcess[str], messages: str) -> None:
    if refusal := _ERRORS.get(done.returncode):
        raise refusal(messages)
    try:
        summary = json.loads(done.stdout)
    except ValueError:
        summary = {}
    # A process that ignores SIGCHLD sees the code 0 for every child, so success also needs the summary.
    if done.returncode or not summary.get("complete"):
        raise errors.UploadFailed(f"dapple put has not finished (exit code {done.returncode})\n{messages}".strip())
    if summary["skipped"] > summary.get("empty_folders", 0):
        raise errors.UploadFailed(f"only the regular files are stored\n{messages}")


def _is_warning(line: str) -> bool:
    """Report whether a line of the command's standard error is a warning. Only its label shows that."""
    return line.removeprefix("dapple: ").startswith("warning: ")
