"""One connection of the library websockets. It has its own thread, so it outlasts a bot that blocks its event loop."""

import asyncio
import logging
import selectors
import ssl
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed, InvalidStatus
from websockets.typing import Subprotocol

from ._backoff import busy
from ._proxy import ProxyPolicy

_HEARTBEAT_INTERVAL = 20  # The broker also needs packets while a large reply is on its way.
_CLOSE_TIME = 10
_QUIET = logging.Logger("madang.websocket", logging.WARNING)  # The library's debug lines would show parts of the token.


class _Connect(connect):
    def process_redirect(self, exc: Exception) -> Exception:
        """Follow no redirect, because its target would get the token."""
        return exc


class _Selector(selectors.DefaultSelector):
    """Reports the bytes of one socket as they arrive. A whole frame or TLS record can take many seconds on a slow link."""

    def __init__(self, on_bytes: Callable[[], None]) -> None:
        super().__init__()
        self.watched = -1
        self._on_bytes = on_bytes

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        ready = super().select(timeout)
        if any(key.fd == self.watched and events & selectors.EVENT_READ for key, events in ready):
            self._on_bytes()
        return ready


class WebSocket:
    """Begins to connect at once, and calls its callbacks in its own thread. It sends heartbeat when nothing else is sent."""

    def __init__(
        self,
        url: str,
        tls: ssl.SSLContext,
        proxy: ProxyPolicy,
        heartbeat: bytes,
        on_bytes: Callable[[], None],
        on_message: Callable[[bytes], None],
        on_lost: Callable[[object], None],
    ) -> None:
        self._heartbeat, self._on_message, self._on_lost = heartbeat, on_message, on_lost
        self._outgoing = asyncio.Queue[bytes | None]()  # None closes the connection.
        self._selector = _Selector(on_bytes)
        self._loop = asyncio.SelectorEventLoop(self._selector)
        self._serving = self._loop.create_task(self._serve(url, tls, proxy))
        threading.Thread(target=self._run, name="madang-websocket", daemon=True).start()

    def send(self, message: bytes) -> None:
        self._post(self._outgoing.put_nowait, message)

    def close(self) -> None:
        """Send the waiting messages, and then close."""
        self._post(self._outgoing.put_nowait, None)
        self._post(self._loop.call_later, _CLOSE_TIME, self._serving.cancel)

    def abort(self) -> None:
        self._post(self._serving.cancel)

    def _post(self, callback: Callable[..., object], *args: object) -> None:
        with suppress(RuntimeError):  # The connection has ended.
            self._loop.call_soon_threadsafe(callback, *args)

    def _run(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner, suppress(asyncio.CancelledError):
            try:
                runner.get_loop().run_until_complete(self._serving)
            except InvalidStatus as error:
                named = [int(value) for value in error.response.headers.get_all("Retry-After") if value.isdecimal()]
                self._on_lost(busy("it has refused the WebSocket", named[0]) if named else str(error))
            except Exception as error:
                self._on_lost(str(error) or repr(error))

    async def _serve(self, url: str, tls: ssl.SSLContext, proxy: ProxyPolicy) -> None:
        connection = await proxy.open(url, partial(_connect, url, tls))
        writing = asyncio.create_task(self._write(connection))
        try:
            self._selector.watched = connection.transport.get_extra_info("socket").fileno()
            while True:
                self._on_message(await connection.recv(decode=False))
        finally:
            writing.cancel()
            connection.transport.abort()

    async def _write(self, connection: ClientConnection) -> None:
        with suppress(ConnectionClosed):  # The reader reports it.
            while message := await self._next_message():
                await connection.send(message)
            await connection.close()

    async def _next_message(self) -> bytes | None:
        with suppress(TimeoutError):
            async with asyncio.timeout(_HEARTBEAT_INTERVAL):
                return await self._outgoing.get()
        return self._heartbeat


async def _connect(url: str, tls: ssl.SSLContext, proxy: str | None) -> ClientConnection:
    return await _Connect(
        f"ws{url.removeprefix('http')}",
        subprotocols=[Subprotocol("mqtt")],
        ssl=tls if url.startswith("https:") else None,
        proxy=proxy,
        max_size=None,
        open_timeout=None,  # Pulse decides when a connection is dead.
        ping_interval=None,
        logger=_QUIET,
    )
