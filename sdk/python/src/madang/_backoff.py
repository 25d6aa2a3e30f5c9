"""Spaces the attempts to connect (rule 6 of docs/build/clients.md)."""

import random
import re

from ._errors import UnavailableError

BUSY_REASONS = (0x89, 0x97, 0x9F)  # They mean server busy, quota exceeded and connection rate exceeded.

# All times are in seconds.
_FIRST_PAUSE = 0.5
_LONGEST_PAUSE = 30
_DEFAULT_RETRY_AFTER = 2
_LONGEST_NAMED_WAIT = 300
_LONGEST_IDLE_JITTER = 15
HURRIED_PAUSE = 5  # A bot that sends in a loop causes no more attempts than this allows.
RESUMED_PATIENCE = 7  # A busy node refuses only after 6 s.
START_WAIT = 4  # With the wait for a ping, it outlasts the 5 s of a node's queue.


def busy(reason: str, retry_after: int = _DEFAULT_RETRY_AFTER) -> UnavailableError:
    """Return the error for a refusal. Its reason string may name the time to wait."""
    named = re.search(r"try again in ([1-9]\d{0,5})s", reason)
    seconds = int(named[1]) if named else retry_after
    return UnavailableError("offline", f"The broker is busy: {reason}. The chat tries again by itself.", seconds)


def idle_jitter_of(milliseconds: str) -> float:
    """Return the seconds of the CONNACK's property reconnect_jitter, or 0 if it is missing or malformed."""
    return min(float(milliseconds) / 1000, _LONGEST_IDLE_JITTER) if re.fullmatch("[0-9]+", milliseconds) else 0


class Backoff:
    """Only a complete start resets it."""

    def __init__(self) -> None:
        self.is_busy = False  # A node has turned the last attempt away.
        self._range = _FIRST_PAUSE
        self._referrers: set[str] = set()

    def complete_start(self) -> None:
        self.is_busy = False
        self._referrers.clear()

    def reset_pause(self) -> None:
        self._range = _FIRST_PAUSE

    def refers_again(self, url: str) -> bool:
        """Record a CONNACK with 0x9C. A second one from that address means that the other nodes are full too."""
        is_repeat = url in self._referrers
        self._referrers.add(url)
        return is_repeat

    def draw_pause(self, retry_after: float, idle_jitter: float = 0) -> float:
        """Return the pause after an attempt. retry_after is the wait that a busy node has asked for, or 0."""
        self.is_busy = retry_after > 0
        named = min(retry_after, _LONGEST_NAMED_WAIT)
        jitter = random.uniform(0, max(named or idle_jitter, self._range))
        self._range = min(2 * self._range, _LONGEST_PAUSE)
        return named + jitter
