"""Writes a message that grows (docs/streams.md)."""

import asyncio
import re
import secrets
from collections.abc import AsyncGenerator, AsyncIterable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from typing import Any

from ._caller import encode, whole
from ._connection import Connection
from ._errors import MadangError
from ._link import Link, resolve
from ._mqtt import Puback
from .types import StreamState

Tokens = AsyncIterable[str] | Iterable[str]

_JOIN_INTERVAL = 0.05


class StreamWriter:
    def __init__(self, connection: Connection, room: str, tokens: Tokens) -> None:
        self._connection, self._room = connection, room
        self._text = ""
        self._seq = 0
        self._grown = asyncio.Event()
        self._reading = asyncio.create_task(self._read(tokens))  # a stop cancels it, also while the source waits
        self._reading.add_done_callback(self._wake)

    async def write(self, envelope: dict[str, Any]) -> StreamState:
        """Start the message at the first token, so a source that fails at once leaves none."""
        entries = f"rooms/{self._room}/msg/#"
        self._connection.follow(entries)
        self._connection.on_packet.append(self._received)
        try:
            await self._grown.wait()
            if self._reading.done():
                self._reading.result()
            state = await self._call("stream.start", **{"cid": secrets.token_hex(16), **envelope})
            self._seq = state["seq"]
            if "end" in state:
                return state
            while not self._reading.done():
                await self._send_pieces(await self._connection.online())
            return await self._end()
        except asyncio.CancelledError:
            if self._seq and (link := self._connection.link):
                link.spawn(self._interrupt_later())
            raise
        finally:
            self._reading.cancel()
            self._connection.on_packet.remove(self._received)
            self._connection.unfollow(entries)

    async def _read(self, tokens: Tokens) -> None:
        source = tokens if isinstance(tokens, AsyncIterable) else _in_thread(tokens)
        async for token in source:
            if not isinstance(token, str):
                raise TypeError(f"a stream takes strings, not {token!r}; yield the text of each chunk, or '' if it has none")
            self._text += token
            self._grown.set()

    async def _send_pieces(self, link: Link) -> None:
        """Send all text from offset 0, until the source ends or a piece fails."""
        sent = offset = 0
        with suppress(MadangError), ExitStack() as cleanup:
            link.closed.add_done_callback(self._wake)  # a silent source must not hide a lost connection
            cleanup.callback(link.closed.remove_done_callback, self._wake)
            while not self._reading.done():
                self._grown.clear()
                text = re.sub("[\ud800-\udbff]\\Z", "", self._text[sent:])  # its second half is still to come
                if not await self._send_piece(link, offset, text):
                    break
                sent, offset = sent + len(text), offset + len(whole(text).encode())
                await asyncio.sleep(_JOIN_INTERVAL)
                await self._grown.wait()
        if not self._reading.done():
            if "end" in await self._call("stream.get", seq=self._seq):
                self._reading.cancel()
            await asyncio.wait([self._reading], timeout=1)

    def _wake(self, _: object) -> None:
        self._grown.set()

    async def _send_piece(self, link: Link, offset: int, text: str) -> bool:
        answer = asyncio.Future[Puback]()
        piece = encode({"seq": self._seq, "offset": offset, "text": text})
        link.publish(f"rooms/{self._room}/stream", piece, lambda ack: resolve(answer, ack))
        return (await link.wait(answer, piece)).reason < 0x80

    async def _end(self) -> StreamState:
        if self._reading.cancelled():
            return await self._interrupt()
        try:
            self._reading.result()
            return await self._call("stream.end", seq=self._seq, text=self._text)
        except Exception:
            with suppress(MadangError):  # the node ends a silent stream too
                await self._interrupt()
            raise

    async def _interrupt(self) -> StreamState:
        return await self._call("stream.end", seq=self._seq, text="", interrupted=True)

    async def _interrupt_later(self) -> None:
        await asyncio.sleep(1)  # if the whole bot ends, its next start continues the stream
        with suppress(MadangError):
            await self._interrupt()

    async def _call(self, name: str, **params: object) -> StreamState:
        state: StreamState = await self._connection.repeat(name, {"room": self._room, **params})
        return state

    def _received(self, path: list[str], event: Any) -> None:
        if path[:3] == ["rooms", self._room, "msg"] and path[3] in ("edit", "delete") and event["target"] == self._seq:
            self._reading.cancel()


async def _in_thread(tokens: Iterable[str]) -> AsyncGenerator[Any, None]:
    """Read a source that may block, such as the stream of a synchronous client."""
    source, end, thread = iter(tokens), object(), ThreadPoolExecutor(1)  # waiting sources would fill the loop's own pool
    try:
        while (token := await asyncio.wrap_future(thread.submit(next, source, end))) is not end:
            yield token
    finally:
        if close := getattr(source, "close", None):
            thread.submit(close)
        thread.shutdown(wait=False)
