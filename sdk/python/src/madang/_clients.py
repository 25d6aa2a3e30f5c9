"""The HTTP clients below Api. A connection belongs to the event loop or to the process that has opened it."""

import asyncio
import os
from collections.abc import AsyncGenerator, Coroutine
from typing import Any, Protocol, cast

import httpx


class Client(Protocol):
    async def request(self, method: str, url: str, **parts: Any) -> httpx.Response: ...
    async def aclose(self) -> None: ...


class ClientPerLoop:
    """Keeps connections for each event loop, and closes them when that loop shuts down."""

    def __init__(self, **options: Any) -> None:
        self._options = options
        self._open: dict[asyncio.AbstractEventLoop, tuple[httpx.AsyncClient, AsyncGenerator[None]]] = {}

    async def request(self, method: str, url: str, **parts: Any) -> httpx.Response:
        loop = asyncio.get_running_loop()
        if loop not in self._open:
            self._forget_closed_loops()
            client = httpx.AsyncClient(**self._options)
            closer = self._close_at_shutdown(loop, client)
            self._open[loop] = client, closer
            await anext(closer)
        return await self._open[loop][0].request(method, url, **parts)

    async def aclose(self) -> None:
        """Close the connections of the running loop."""
        if found := self._open.get(asyncio.get_running_loop()):
            await found[1].aclose()

    async def _close_at_shutdown(self, loop: asyncio.AbstractEventLoop, client: httpx.AsyncClient) -> AsyncGenerator[None]:
        """Wait at the yield. A loop has no hook for its end, but asyncio.run closes its unfinished generators."""
        try:
            yield
        finally:
            self._open.pop(loop, None)
            await client.aclose()

    def _forget_closed_loops(self) -> None:
        """Leave to the garbage collector the sockets of loops that were closed without a shutdown."""
        for loop in self._open.copy():
            if loop.is_closed():
                self._open.pop(loop, None)


class BlockingClient:
    """Shares connections among the threads of a process. Its coroutines block and never suspend, so complete can run them."""

    def __init__(self, **options: Any) -> None:
        self._options = options
        self._by_process: dict[int, httpx.Client] = {}  # after a fork, the child must not use the sockets of its parent

    async def request(self, method: str, url: str, **parts: Any) -> httpx.Response:
        return self._client().request(method, url, **parts)

    async def aclose(self) -> None:
        if client := self._by_process.pop(os.getpid(), None):
            client.close()

    def _client(self) -> httpx.Client:
        pid = os.getpid()
        return self._by_process.get(pid) or self._by_process.setdefault(pid, httpx.Client(**self._options))


def complete[Result](work: Coroutine[Any, Any, Result]) -> Result:
    """Run a coroutine that never suspends, without an event loop."""
    try:
        work.send(None)
    except StopIteration as end:
        return cast(Result, end.value)
    work.close()
    raise RuntimeError("a call of SyncService has waited for an event loop")
