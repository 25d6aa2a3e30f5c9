"""The tokens that a backend signs for its users."""

import base64
import hmac
import re
import time
from typing import TypedDict
from uuid import UUID

from ._caller import encode, given

_SHORTEST_SECRET = 32  # bytes


class Login(TypedDict):
    user: str
    token: str
    expires_at: int  # ms since the epoch


def create_token(
    secret: str | None,
    user: str | int | UUID,
    *,
    name: str | None = None,
    picture: str | None = None,
    level: int | None = None,
    namespace: str | None = None,
    ttl: int = 3600,
) -> Login:
    """Sign a user's token for ttl seconds, without a request. The function login of a page can return the result as it is.

    secret is the content of auth.jwt.hmac_secret_file.
    """
    key, user_id = _key_of(secret), _id_of(user)
    if namespace is not None and not re.fullmatch(r"[\w.:-]{1,60}", namespace, re.ASCII):
        raise ValueError("namespace must be 1 to 60 of A-Z a-z 0-9 . _ : -")
    if type(ttl) is not int or ttl < 1:
        raise ValueError("ttl must be a whole number of seconds, at least 1")
    if level is not None and type(level) is not int:
        raise ValueError("level must be a whole number")

    now = int(time.time())
    subject = f"{namespace}/{user_id}" if namespace else user_id
    claims = given({"sub": subject, "name": name, "picture": picture, "level": level, "iat": now, "exp": now + ttl})
    signed = ".".join(_base64(encode(part).encode()) for part in ({"alg": "HS256", "typ": "JWT"}, claims))
    signature = _base64(hmac.digest(key, signed.encode(), "sha256"))
    return {"user": subject, "token": f"{signed}.{signature}", "expires_at": (now + ttl) * 1000}


def _key_of(secret: object) -> bytes:
    """Remove one line break from the end of a secret, as the broker does."""
    key = secret.removesuffix("\n").removesuffix("\r").encode() if isinstance(secret, str) else b""
    if len(key) < _SHORTEST_SECRET:
        fault = f"must be a text of at least {_SHORTEST_SECRET} bytes" if secret else "is missing"
        raise ValueError(
            f"secret {fault}. Pass the content of auth.jwt.hmac_secret_file, which madang init --app prints as MADANG_SECRET."
        )
    return key


def _id_of(user: object) -> str:
    """Refuse an id that the broker would replace with its hash, since calls of the backend could not name that user."""
    text = str(user) if isinstance(user, str | int | UUID) and not isinstance(user, bool) else ""
    if text == "-" or not re.fullmatch(r"[\w.:@|=-]{1,60}", text, re.ASCII):
        raise ValueError(
            f"user must be an integer, a UUID or 1 to 60 of A-Z a-z 0-9 . _ : @ | = -, and is {user!r:.80}. "
            "Pass the id of the account."
        )
    return text


def _base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
