"""The time of the nodes, which decides when tokens and messages expire. The clock of this machine may be wrong."""

import time
from contextlib import suppress
from email.utils import parsedate_to_datetime

import httpx

from ._store import Store

_TOLERANCE = 5000


class NodeClock:
    """All times are in ms."""

    def __init__(self) -> None:
        self._skew = self._saved = 0.0  # The nodes are ahead by this time.
        self._store: Store | None = None

    def keep_in(self, store: Store) -> None:
        self._store = store
        self._skew = self._saved = store.all("clock").get("skew", 0.0)

    def now(self) -> int:
        return round(time.time() * 1000 + self._skew)

    def set(self, node_time: float) -> None:
        self._skew = node_time - time.time() * 1000
        if self._store and abs(self._skew - self._saved) > _TOLERANCE:
            self._saved = self._skew
            self._store.set("clock", "skew", self._skew)

    def read(self, response: httpx.Response) -> None:
        """Take the header Date, which is too coarse to correct a small error."""
        with suppress(ValueError):
            node_time = parsedate_to_datetime(response.headers.get("Date", "")).timestamp() * 1000
            if abs(node_time - self.now()) > _TOLERANCE:
                self.set(node_time)
