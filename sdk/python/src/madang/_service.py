"""Calls of a backend, with a service key."""

import copy
import re
import ssl
from collections.abc import Sequence
from typing import Any, Self, Unpack

from ._caller import given
from ._calls import HttpCalls
from ._http import Api, File, bearer
from ._message import Envelope, envelope_of
from .types import Posted, UploadedFile


class Service(HttpCalls):
    """Makes calls over HTTP with a key of `madang token service`. It never repeats one that has reached a node.

    urls are further addresses of the same cluster.
    """

    def __init__(self, url: str, key: str, *, urls: Sequence[str] = (), tls: ssl.SSLContext | None = None) -> None:
        self._headers = bearer(_header("key", key.strip()))
        self._api = Api([url, *urls], tls, idle_connections=20)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        await self._api.close()

    def as_user(self, user: str) -> Self:
        """Return a service that acts as this user, on the same connections. The key needs the scope send_as."""
        other = copy.copy(self)
        other._headers = {**self._headers, "Madang-As": _header("user", user)}  # without one, the key itself would act
        return other

    async def post(self, room: str, text: str | None = None, **fields: Unpack[Envelope]) -> Posted:
        """Return when the message is stored. A repeat with the same cid stores nothing."""
        posted: Posted = await self._call("message.post", given({"room": room, **envelope_of(text, fields)}))
        return posted

    async def upload(self, room: str, file: File, name: str | None = None) -> UploadedFile:
        """Upload bytes, or the file at a path. Give its id to post."""
        return await self._api.upload(self._headers, room, file, name)

    async def _call(self, name: str, params: dict[str, Any]) -> Any:
        return await self._api.call(name, params, self._headers)


def _header(name: str, value: str) -> str:
    if not re.fullmatch(r"[!-~]+", value):
        raise ValueError(f"{name} must be a text of visible ASCII characters")
    return value
