"""Calls the app's token callback, which may be slow or may hang."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from ._errors import AuthenticationError, log, offline

Issuer = Callable[[], Awaitable[str]]
_Outcome = asyncio.Future[str | Exception]

_CALLS_PER_WAIT = 4

# All times are in seconds.
_CALL_INTERVAL = 30
_LONGEST_CALL = 300
_UNCLAIMED_TIME = 60  # A result that nobody waits for outlasts a back-off, but not a long pause, in which it could expire.


class IssuerCalls:
    """Calls a slow callback again while the earlier calls keep running. The first token or AuthenticationError wins."""

    def __init__(self, issuer: Issuer) -> None:
        self._issuer = issuer
        self._running: set[asyncio.Task[Exception | None]] = set()
        self._outcome: _Outcome | None = None  # shared by all calls since the last result was taken

    async def token(self) -> str:
        """Return a new token. After an UnavailableError or a cancellation, a late result goes to the next caller."""
        outcome = self._outcome = self._outcome or _Outcome()
        if not outcome.done():
            await self._wait(outcome)
        self._forget(outcome)
        if isinstance(result := outcome.result(), Exception):
            raise result
        return result

    def cancel(self, reason: Exception) -> None:
        """Cancel the running calls and ignore their results. Waiting callers raise reason."""
        if self._outcome and not self._outcome.done():
            self._outcome.set_result(reason)
        self._outcome = None
        for call in self._running:
            call.cancel()

    async def _wait(self, outcome: _Outcome) -> None:
        first = self._start(outcome)
        either: list[asyncio.Future[Any]] = [outcome, first]
        await asyncio.wait(either, timeout=_CALL_INTERVAL, return_when=asyncio.FIRST_COMPLETED)
        for _ in range(_CALLS_PER_WAIT - 1):
            if outcome.done() or first.done():
                break
            log.warning("the token callback has not returned within %d s, so the chat calls it again", _CALL_INTERVAL)
            self._start(outcome)
            await asyncio.wait([outcome], timeout=_CALL_INTERVAL)
        if not outcome.done():
            error = first.result() if first.done() else None
            fault = f"raised {error!r}" if error else f"not returned within {_CALLS_PER_WAIT * _CALL_INTERVAL} s"
            raise offline(f"the function for tokens has {fault}") from error

    def _start(self, outcome: _Outcome) -> asyncio.Task[Exception | None]:
        call = asyncio.create_task(self._call(outcome))
        self._running.add(call)
        call.add_done_callback(self._running.discard)
        return call

    async def _call(self, outcome: _Outcome) -> Exception | None:
        """Set the outcome, or return the error of a call that may be retried."""
        result: str | Exception
        try:
            async with asyncio.timeout(_LONGEST_CALL):
                result = await self._issuer()
        except AuthenticationError as error:
            result = error
        except Exception as error:
            return error
        if not outcome.done():
            outcome.set_result(result)
            asyncio.get_running_loop().call_later(_UNCLAIMED_TIME, self._forget, outcome)
        return None

    def _forget(self, outcome: _Outcome) -> None:
        if self._outcome is outcome:
            self._outcome = None
