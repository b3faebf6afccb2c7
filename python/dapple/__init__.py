"""A client for Dapple, a replicated catalogue of file replicas.

    catalogue = dapple.Client()  # reads DAPPLE_URL, DAPPLE_USER and DAPPLE_PASSWORD
    for file in catalogue.files("lab", where={"app_sample": "S7"}, sort="-created_at"):
        print(file.name, file.bytes, file.urls)
"""

import logging

from ._version import __version__
from .client import Client
from .errors import (
    AccessDenied, ChangesGone, Conflict, DappleError, IgnoredParameters, InvalidRequest, LikelyMistake, LoginFailed,
    NotFound, OutcomeUnknown, PreconditionFailed, Unavailable, Unreadable, UnreadableFile, UploadFailed,
)
from .model import Change, Count, File, FileStatus, Folder, Group, NewFile, Page, Response

__all__ = [
    "AccessDenied", "Change", "ChangesGone", "Client", "Conflict", "Count", "DappleError", "File", "FileStatus",
    "Folder", "Group", "IgnoredParameters", "InvalidRequest", "LikelyMistake", "LoginFailed", "NewFile", "NotFound",
    "OutcomeUnknown", "Page", "PreconditionFailed", "Response", "Unavailable", "Unreadable",
    "UnreadableFile", "UploadFailed", "__version__",
]

logging.getLogger(__name__).addHandler(logging.NullHandler())
