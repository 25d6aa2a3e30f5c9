"""Requests to the HTTP API."""

import asyncio
import os
import re
import ssl
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Any, BinaryIO
from urllib.parse import quote

import httpx

from ._caller import encode
from ._calls import ROUTES
from ._clients import BlockingClient, Client, ClientPerLoop
from ._errors import BadRequestError, MadangError, error_of, offline
from ._nodes import BlockingNodes, Nodes
from ._pulse import SLOWEST_LINK

Request = Callable[[Mapping[str, str]], Awaitable[Any]]  # It takes the headers that name the caller.

_CONNECT_TIME = 20
_STALL_TIME = 30
RESPONSE_TIME = 45  # seconds; a node waits 30 s for its quorum


class Api:
    _client_class: Callable[..., Client] = ClientPerLoop
    _nodes_class = Nodes

    def __init__(self, urls: Sequence[str], tls: ssl.SSLContext | None, idle_connections: int) -> None:
        self.tls = tls or httpx.create_ssl_context()
        limits = httpx.Limits(max_connections=100, max_keepalive_connections=idle_connections)
        self._client = self._client_class(verify=self.tls, timeout=RESPONSE_TIME, limits=limits)
        self._part_client = self._client_class(verify=self.tls)  # The parts of an upload always share a connection.
        self.nodes = self._nodes_class(urls, self._client)
        self.uploads = 0  # that are running
        self.uploaded_at = 0.0  # uptime at the last progress of any upload

    async def close(self) -> None:
        await self._client.aclose()
        await self._part_client.aclose()

    async def request(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str],
        hops: int = 3,
        size: int = 0,
        is_part: bool = False,
        **parts: Any,
    ) -> Any:
        """Make a request whose body has size bytes. Repeat it only where it cannot have had an effect."""
        await self.nodes.reach()
        url = self.nodes.url
        # The kernel takes megabytes at once, so the wait for the response includes their way up.
        timeout = httpx.Timeout(_STALL_TIME if is_part else RESPONSE_TIME + size / SLOWEST_LINK, connect=_CONNECT_TIME)
        client = self._part_client if is_part else self._client
        try:
            answer = await client.request(method, f"{url}/api/v1{path}", headers=headers, timeout=timeout, **parts)
        except httpx.HTTPError as error:
            self.nodes.failed(url)
            if hops and isinstance(error, httpx.ConnectError | httpx.ConnectTimeout):
                await self.nodes.reach()
                if self.nodes.url != url:
                    return await self.request(method, path, headers, hops - 1, size, is_part, **parts)
            raise offline(repr(error)) from error
        try:
            result = answer.json()
        except ValueError:
            result = None
        if not isinstance(result, dict) or not (answer.is_success or "code" in result):
            if answer.status_code != 413:  # A proxy's size limit says nothing about the node.
                self.nodes.failed(url)
            raise _with_details(offline(f"{url} has sent another page, with status {answer.status_code}"), answer)
        self.nodes.clock.read(answer)
        if answer.is_success:
            return result
        if hops and result["code"] == "moved" and self.nodes.follow(result.get("location", "")):
            return await self.request(method, path, headers, hops - 1, size, is_part, **parts)
        if result["code"] in ("no_quorum", "outcome_unknown"):  # The node may be cut off from the others.
            self.nodes.failed(url)
        raise _with_details(error_of(result), answer)

    async def call(self, name: str, params: dict[str, Any], headers: Mapping[str, str]) -> Any:
        if name not in ROUTES:
            raise BadRequestError("unsupported", f"There is no call {name} over HTTP. docs/reference/calls.md lists the calls.")
        method, template, *in_query = ROUTES[name]
        path = re.sub(r"\{(\w+)\}", lambda param: segment(params.pop(param[1], None)), template)
        if method in ("GET", "DELETE"):
            return await self.request(method, path, headers, params=params)
        query = {param: params.pop(param) for param in in_query if param in params}
        headers = {**headers, "Content-Type": "application/json"}
        content = encode(params).encode()
        return await self.request(method, path, headers, size=len(content), params=query, content=content)

    def uptime(self) -> float:
        return asyncio.get_running_loop().time()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def open(self, path: str | os.PathLike[str]) -> BinaryIO:
        return await asyncio.to_thread(_open_file, path)


class BlockingApi(Api):
    """Its coroutines block and never suspend."""

    _client_class = BlockingClient
    _nodes_class = BlockingNodes

    def uptime(self) -> float:
        return time.monotonic()

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)  # noqa: ASYNC251

    async def open(self, path: str | os.PathLike[str]) -> BinaryIO:
        return _open_file(path)


def _with_details(error: MadangError, response: httpx.Response) -> MadangError:
    error._http_status = response.status_code
    seconds = response.headers.get("Retry-After", "")
    if error.retry_after is None and seconds.isdecimal():
        error.retry_after = int(seconds)
    return error


def _open_file(path: str | os.PathLike[str]) -> BinaryIO:
    return open(path, "rb")


def bearer(token: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {token}"}


def segment(value: object) -> str:
    """Encode a part of a path. Refuse values with which the path would name another route."""
    if value in (None, "", ".", ".."):
        raise BadRequestError("bad_payload", f"A param of the path is {value!r}; give the id of a room, a user or the like.")
    return quote(str(value), safe="")
