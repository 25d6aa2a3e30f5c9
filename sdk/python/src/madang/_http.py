"""Requests to the HTTP API."""

import asyncio
import os
import re
import ssl
from collections.abc import Mapping
from typing import Any, cast
from urllib.parse import quote

import httpx

from ._caller import encode
from ._calls import ROUTES
from ._errors import BadRequestError, error_of, offline
from .types import UploadedFile

File = bytes | str | os.PathLike[str]


class Api:
    def __init__(self, url: str, tls: ssl.SSLContext | None) -> None:
        if not url.startswith(("http://", "https://")):
            raise ValueError("url must be the address of the broker, such as https://chat.example.com")
        self.url = url.rstrip("/")  # of the cluster that serves the namespace
        self.tls = tls or httpx.create_ssl_context()
        self._client = httpx.AsyncClient(verify=self.tls, timeout=45)  # a node waits 30 s for its quorum

    async def close(self) -> None:
        await self._client.aclose()

    async def request(self, method: str, path: str, headers: Mapping[str, str], hops: int = 3, **parts: Any) -> Any:
        try:
            answer = await self._client.request(method, f"{self.url}/api/v1{path}", headers=headers, **parts)
        except httpx.HTTPError as error:
            raise offline(repr(error)) from error
        try:
            result = answer.json()
        except ValueError:
            result = None
        if not isinstance(result, dict) or not (answer.is_success or "code" in result):
            raise offline(f"{self.url} has sent another page, with status {answer.status_code}")
        if answer.is_success:
            return result
        if hops and result["code"] == "moved" and self.follow(result.get("location", "")):
            return await self.request(method, path, headers, hops - 1, **parts)
        raise error_of(result)

    async def call(self, name: str, params: dict[str, Any], headers: Mapping[str, str]) -> Any:
        if name not in ROUTES:
            raise BadRequestError("unsupported", f"There is no call {name} over HTTP. docs/reference.md lists the calls.")
        method, template, *in_query = ROUTES[name]
        path = re.sub(r"\{(\w+)\}", lambda param: segment(params.pop(param[1], None)), template)
        if method in ("GET", "DELETE"):
            return await self.request(method, path, headers, params=params)
        query = {param: params.pop(param) for param in in_query if param in params}
        headers = {**headers, "Content-Type": "application/json"}
        return await self.request(method, path, headers, params=query, content=encode(params))

    def follow(self, url: str) -> bool:
        """Change to the cluster to which the namespace has moved, but never leave TLS."""
        is_safe = url.startswith(("https://", self.url.partition("//")[0] + "//"))
        if is_safe:
            self.url = url.rstrip("/")
        return is_safe

    async def upload(self, headers: Mapping[str, str], room: str, file: File, name: str | None) -> UploadedFile:
        path = f"/rooms/{segment(room)}/files"
        if isinstance(file, bytes):
            uploaded = await self.request("POST", path, headers, params={"name": name or "file"}, content=file)
        else:
            with await asyncio.to_thread(open, file, "rb") as content:
                query = {"name": name or os.path.basename(file)}
                uploaded = await self.request("POST", path, headers, params=query, files={"file": content})
        return cast(UploadedFile, uploaded)


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


def segment(value: object) -> str:
    """Encode a part of a path. Refuse values with which the path would name another route."""
    if value in (None, "", ".", ".."):
        raise BadRequestError("bad_payload", f"A param of the path is {value!r}; give the id of a room, a user or the like.")
    return quote(str(value), safe="")
