"""Tells a slow connection from a dead one (rule 7 of docs/build/clients.md)."""

import asyncio
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager, suppress
from typing import Any

SLOWEST_LINK = 2000  # bytes a second, which is 16 kbit/s

_IDLE = 15  # seconds of silence before a ping
_LEAST_PATIENCE = 2  # for the answer to a ping; a request gets half of it before the ping
_LONGEST_ROUND_TRIP = 2.5  # a longer sample is a tunnel or a slow call
_LAST_CHANCE = 10  # seconds after an unanswered ping
_LAST_CHANCE_IN_UPLOAD = 60  # ping and witness can queue behind an upload in the router
_WITNESS_LEAD = 0.5  # seconds by which a new connection must be faster
_OPENING_PATIENCE = 7  # A busy node refuses only after 6 s.
_OPENING_LAST_CHANCE = 23


class Pulse:
    """Watches the bytes of one connection. A witness is a new connection that reaches a node while this one is silent."""

    def __init__(
        self, ping: Callable[[], None], find_witness: Callable[[], Coroutine[Any, Any, bool]], is_uploading: Callable[[], bool]
    ) -> None:
        self._ping, self._find_witness, self._is_uploading = ping, find_witness, is_uploading
        self._now = asyncio.get_running_loop().time
        self._heard_at = self._busy_since = self._now()
        self._asked_at: float | None = None  # start of a round trip that is being measured
        self._round_trip = 0.0
        self._requests = self._request_bytes = 0  # that have no answer yet
        self._requests_changed = asyncio.Event()
        self._life = asyncio.Future[None]()
        self.has_witness = False
        self._start_wait = 0.0

    @property
    def sending_time(self) -> float:
        """The seconds that the unanswered requests need on the slowest link."""
        return self._request_bytes / SLOWEST_LINK

    @property
    def is_idle(self) -> bool:
        """Whether no request and no ping waits for an answer."""
        return not self._requests and self._asked_at is None

    @property
    def _patience(self) -> float:
        return max(_LEAST_PATIENCE, 4 * self._round_trip)

    def set_start_wait(self, seconds: float) -> None:
        """Wait at least this long for a response, while the start may be in the node's queue."""
        self._start_wait = seconds
        self._requests_changed.set()

    def heard(self) -> None:
        """Record that bytes have arrived."""
        self._heard_at = self._now()
        if self._asked_at is not None:
            sample = min(self._heard_at - self._asked_at, _LONGEST_ROUND_TRIP)
            self._round_trip += (sample - self._round_trip) / (4 if self._round_trip else 1)
            self._asked_at = None
        if not self._life.done():
            self._life.set_result(None)

    def check(self) -> None:
        """Ping now, unless a request is already being watched."""
        if not self._requests:
            self._heard_at = self._now() - _IDLE
            self._requests_changed.set()

    @contextmanager
    def expecting(self, size: int) -> Iterator[None]:
        """Expect the answer to a request of size bytes."""
        if not self._requests:
            self._busy_since = self._now()
            if size < SLOWEST_LINK / 4:
                self._asked_at = self._busy_since
        self._count(1, size)
        try:
            yield
        finally:
            self._count(-1, -size)

    def _count(self, requests: int, size: int) -> None:
        self._requests += requests
        self._request_bytes += size
        self._requests_changed.set()

    async def watch(self, connack: asyncio.Future[Any]) -> None:
        """Return when the connection is dead."""
        await asyncio.wait([connack], timeout=_OPENING_PATIENCE)
        if not await self._survives(connack, _OPENING_LAST_CHANCE, lambda took: 2 * took):
            return
        while True:
            await self._wait_for_silence()
            self._life, self._asked_at = asyncio.Future(), self._now()
            self._ping()
            await asyncio.wait([self._life], timeout=self._patience)
            last_chance = _LAST_CHANCE_IN_UPLOAD if self._is_uploading() else _LAST_CHANCE
            if not await self._survives(self._life, last_chance, lambda _: _WITNESS_LEAD):
                return

    async def _wait_for_silence(self) -> None:
        while (left := self._suspicious_at() - self._now()) > 0:
            self._requests_changed.clear()
            with suppress(TimeoutError):
                async with asyncio.timeout(left):
                    await self._requests_changed.wait()

    def _suspicious_at(self) -> float:
        if not self._requests:
            return self._heard_at + _IDLE
        return max(self._heard_at, self._busy_since) + max(self._patience / 2, self._start_wait) + self.sending_time

    async def _survives(self, life: asyncio.Future[Any], seconds: float, lead: Callable[[float], float]) -> bool:
        """Wait for life. Give up early if a witness is ahead by lead, which gets the seconds that the witness took."""
        if life.done():
            return True
        began, witness = self._now(), asyncio.create_task(self._find_witness())
        try:
            await asyncio.wait([life, witness], timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
            has_witness, took = witness.done() and witness.result(), self._now() - began
        finally:
            witness.cancel()
        await asyncio.wait([life], timeout=lead(took) if has_witness else max(0, seconds - took))
        self.has_witness = has_witness and not life.done()
        return life.done()
