"""The errors and warnings of the client."""

from __future__ import annotations


class DappleError(Exception):
    """The base of all errors. If a node has responded, `status` is the HTTP status, and `kind` its ExceptionClass."""

    status: int | None = None
    kind: str | None = None


class InvalidRequest(DappleError):
    """The request is malformed or too large."""


class LoginFailed(DappleError):
    """The user name, the password or the token is missing or wrong."""


class AccessDenied(DappleError):
    """The account lacks the permission."""


class NotFound(DappleError, FileNotFoundError):
    """A file, dataset, scope or other item does not exist."""


class Conflict(DappleError):
    """The request contradicts the catalogue."""


class PreconditionFailed(Conflict):
    """A replica has another version or content, or too few copies would remain."""


class ChangesGone(DappleError):
    """The change feed no longer has the requested events."""


class Unavailable(DappleError):
    """No node could serve the request, or an RSE is closed. A write has had no effect."""


class OutcomeUnknown(DappleError):
    """The write may have taken effect, or may still do so. Do not clean up as after a refusal."""


class UploadFailed(OutcomeUnknown):
    """Some steps of an upload may have taken effect. Keep the source, remove the cause, and repeat the call."""


class Unreadable(DappleError):
    """No replica has delivered the registered content."""


class UnreadableFile(Unreadable, OSError):
    """The same failure, from opening or downloading a file."""


class LikelyMistake(UserWarning):
    """The call proceeds, but may not do what you mean."""


class IgnoredParameters(UserWarning):
    """The request has succeeded, but some of its parameters or values had no effect."""
