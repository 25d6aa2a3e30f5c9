"""Calls of a backend, with a service key."""

import copy
import re
import ssl
from collections.abc import Sequence
from typing import Any, Self, Unpack

from ._caller import given
from ._calls import HttpCalls
from ._clients import complete
from ._http import Api, BlockingApi, bearer
from ._message import Envelope, envelope_of
from ._retry import call_with_retries
from ._sync_calls import SyncHttpCalls
from ._upload import File, Upload
from .types import Posted, UploadedFile


class Service(HttpCalls):
    """Makes calls over HTTP with a key of `madang token service`. It retries a call that is idempotent or has not run.

    urls are further addresses of the same cluster. One service works in any number of event loops.
    """

    _api_class = Api

    def __init__(self, url: str, key: str, *, urls: Sequence[str] = (), tls: ssl.SSLContext | None = None) -> None:
        if not key:
            raise ValueError("key is missing. Pass a service key, which madang init --app prints as MADANG_KEY.")
        self._headers = bearer(_header("key", key.strip()))
        self._api = self._api_class([url, *urls], tls, idle_connections=20)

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

    def in_namespace(self, namespace: str) -> Self:
        """Return a service that acts in this namespace, on the same connections. The key must be one for all namespaces."""
        other = copy.copy(self)
        other._headers = {**self._headers, "Madang-Namespace": _header("namespace", namespace)}
        return other

    async def post(self, room: str, text: str | None = None, **fields: Unpack[Envelope]) -> Posted:
        """Return when the message is stored. A repeat with the same cid stores nothing."""
        posted: Posted = await self._call("message.post", given({"room": room, **envelope_of(text, fields)}))
        return posted

    async def upload(self, room: str, file: File, name: str | None = None, *, original: bool = False) -> UploadedFile:
        """Upload bytes, or the file at a path. Give its id to post. original keeps its metadata, with the location."""
        return await Upload(self._api, lambda request: request(self._headers), room, file, name, original).run(tries_whole=True)

    async def _call(self, name: str, params: dict[str, Any]) -> Any:
        return await call_with_retries(self._api, name, params, self._headers)


class _BlockingService(Service):
    _api_class = BlockingApi


class SyncService(SyncHttpCalls):
    """Has the methods of Service without await. Threads can share one, and it keeps working after a fork."""

    def __init__(self, url: str, key: str, *, urls: Sequence[str] = (), tls: ssl.SSLContext | None = None) -> None:
        self._service = _BlockingService(url, key, urls=urls, tls=tls)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        complete(self._service.close())

    def as_user(self, user: str) -> Self:
        """Return a service that acts as this user, on the same connections. The key needs the scope send_as."""
        other = copy.copy(self)
        other._service = self._service.as_user(user)
        return other

    def in_namespace(self, namespace: str) -> Self:
        """Return a service that acts in this namespace, on the same connections. The key must be one for all namespaces."""
        other = copy.copy(self)
        other._service = self._service.in_namespace(namespace)
        return other

    def post(self, room: str, text: str | None = None, **fields: Unpack[Envelope]) -> Posted:
        """Return when the message is stored. A repeat with the same cid stores nothing."""
        return complete(self._service.post(room, text, **fields))

    def upload(self, room: str, file: File, name: str | None = None, *, original: bool = False) -> UploadedFile:
        """Upload bytes, or the file at a path. Give its id to post. original keeps its metadata, with the location."""
        return complete(self._service.upload(room, file, name, original=original))

    def _call(self, name: str, params: dict[str, Any]) -> Any:
        return complete(self._service._call(name, params))


def _header(name: str, value: str) -> str:
    if not isinstance(value, str) or not re.fullmatch(r"[!-~]+", value):
        raise ValueError(f"{name} must be a text of visible ASCII characters")
    return value
