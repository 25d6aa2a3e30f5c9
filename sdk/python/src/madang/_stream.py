"""Writes a message that grows (docs/features/streams.md)."""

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
_KEEP_OPEN_INTERVAL = 20  # a node interrupts a stream after 60 silent seconds
_MESSAGES_PER_CID = 3  # so a source that always fails does not fill the room
_OVERLAP = 16  # characters


class StreamWriter:
    """Sends text only if it continues what readers have, since another process of the bot may write the same message."""

    def __init__(self, connection: Connection, room: str, tokens: Tokens, max_silence: float) -> None:
        self._connection, self._room, self._max_silence = connection, room, max_silence
        self._text = ""
        self._shown = ""  # what readers had at the last check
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
            state = await self._start({"cid": secrets.token_hex(16), **envelope})
            self._seq, self._shown = state["seq"], _before_mask(state["text"])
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

    async def _start(self, envelope: dict[str, Any]) -> StreamState:
        """Return the message of the cid. An interrupted one is followed by a new one, whose cid each process derives alike."""
        state = await self._call("stream.start", **envelope)
        for _ in range(_MESSAGES_PER_CID - 1):
            if state.get("end") == "interrupted":
                state = await self._call("stream.start", **{**envelope, "cid": f"again~{state['seq']}"})
        return state

    async def _read(self, tokens: Tokens) -> None:
        source = tokens if isinstance(tokens, AsyncIterable) else _in_thread(tokens)
        try:
            async with asyncio.timeout(self._max_silence) as limit:
                async for token in source:
                    self._add(token)
                    limit.reschedule(asyncio.get_running_loop().time() + self._max_silence)
        except TimeoutError as error:
            if limit.expired():
                error.add_note(f"The source of a stream was silent for {self._max_silence} s; max_silence sets that limit.")
            raise

    def _add(self, token: object) -> None:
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
                unsent = self._text[sent:] if self._continues_shown() else ""
                text = re.sub("[\ud800-\udbff]\\Z", "", unsent)  # its second half is still to come
                if not await self._send_piece(link, sent, offset, text):
                    break
                if text and (sent or await self._check_shown(link)):
                    sent, offset = sent + len(text), offset + len(whole(text).encode())
                await asyncio.sleep(_JOIN_INTERVAL)
                with suppress(TimeoutError):  # an empty piece then keeps the stream open
                    async with asyncio.timeout(min(_KEEP_OPEN_INTERVAL, self._max_silence / 3)):
                        await self._grown.wait()
        if not self._reading.done():
            if "end" in await self._call("stream.get", seq=self._seq):
                self._reading.cancel()
            await asyncio.wait([self._reading], timeout=1)

    def _continues_shown(self) -> bool:
        return whole(self._text).startswith(self._shown)

    async def _check_shown(self, link: Link) -> bool:
        """Check the readers' text after a piece at offset 0, which the node accepts even if they have another one."""
        with suppress(MadangError):
            self._shown = _before_mask((await link.call("stream.get", {"room": self._room, "seq": self._seq}))["text"])
        return self._continues_shown()

    def _wake(self, _: object) -> None:
        self._grown.set()

    async def _send_piece(self, link: Link, sent: int, offset: int, text: str) -> bool:
        """Repeat the end of the sent text, so that the node refuses to append the piece to another writer's text."""
        answer = asyncio.Future[Puback]()
        tail = self._text[max(0, sent - _OVERLAP) : sent]
        repeated = whole(re.sub("\\A[\udc00-\udfff]", "", tail))  # without the second half of a pair
        fields = {"offset": offset - len(repeated.encode()), "text": repeated + text} if text else {"text": ""}
        piece = encode({"seq": self._seq, **fields})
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


def _before_mask(text: str) -> str:
    """Return the part of the readers' text that the word filter cannot have changed."""
    return text.partition("*")[0]


async def _in_thread(tokens: Iterable[str]) -> AsyncGenerator[Any]:
    """Read a source that may block, such as the stream of a synchronous client."""
    source, end, thread = iter(tokens), object(), ThreadPoolExecutor(1)  # waiting sources would fill the loop's own pool
    try:
        while (token := await asyncio.wrap_future(thread.submit(next, source, end))) is not end:
            yield token
    finally:
        if close := getattr(source, "close", None):
            thread.submit(close)
        thread.shutdown(wait=False)
