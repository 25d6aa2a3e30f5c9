"""The errors of all operations."""

import logging
from collections.abc import Mapping
from typing import Any

log = logging.getLogger("madang")


class MadangError(Exception):
    """A refusal or a failure. docs/reference/errors.md lists the codes; the SDK adds offline, closed and too_old."""

    is_temporary = False
    _http_status = 0  # of the response, which may be a proxy's; 0 means no HTTP response

    def __init__(self, code: str, message: str, retry_after: float | None = None) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message
        self.retry_after = retry_after  # seconds

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class BadRequestError(MadangError):
    """The request is malformed or too large."""


class AuthenticationError(MadangError):
    """The password, the token or the signature is not accepted."""

    is_revoked = False  # a logout has ended the login, and not a wrong clock or key


class ForbiddenError(MadangError):
    """The caller lacks a right, or is banned or muted."""


class NotFoundError(MadangError):
    """The room, the user or the message does not exist."""


class ConflictError(MadangError):
    """The request contradicts the stored state."""


class RateLimitError(MadangError):
    """A rate limit or slow mode applies. Repeat the request after retry_after."""

    is_temporary = True


class UnavailableError(MadangError):
    """The broker has not answered, or cannot write now. The request may have had its effect."""

    is_temporary = True


_BY_STATUS = {401: AuthenticationError, 403: ForbiddenError, 404: NotFoundError, 409: ConflictError, 429: RateLimitError}


def error_of(problem: Mapping[str, Any]) -> MadangError:
    status = problem.get("status", 500)
    kind = _BY_STATUS.get(status, UnavailableError if status >= 500 or status == 421 else BadRequestError)
    error = kind(problem["code"], problem.get("detail") or problem.get("title", ""), problem.get("retry_after"))
    if isinstance(error, AuthenticationError):
        error.is_revoked = problem.get("revoked", False)
    return error


def offline(reason: object = "the connection has ended") -> UnavailableError:
    return UnavailableError("offline", f"The broker did not answer: {reason}. Check its address and the network.")
