"""Leaves a node that is behind for a healthy one (rule 6 of docs/build/clients.md)."""

import asyncio
import random
from collections.abc import Awaitable, Callable

from ._link import Link
from ._nodes import Nodes, Referral

# All times are in seconds.
_SHORTEST_PAUSE = 2  # In an outage of all nodes, the others fail their check a moment later.
_FIRST_JITTER = 3
_LONGEST_JITTER = 30
_CALM_TIME = 120  # The back-off outlasts a connection, since a balancer can lead to the same node again.


class Failover:
    """Keeps the connection until can_connect has succeeded at a healthy node, which may still be full."""

    def __init__(self, nodes: Nodes, can_connect: Callable[[str], Awaitable[bool]]) -> None:
        self._nodes, self._can_connect = nodes, can_connect
        self._searching: asyncio.Task[object] | None = None
        self._jitter, self._searched_at = _FIRST_JITTER, 0.0

    @property
    def is_behind(self) -> bool:
        return self._searching is not None

    def set_behind(self, link: Link, is_behind: bool) -> None:
        if is_behind:
            self._searching = self._searching or link.spawn(self._search(link))
        elif self._searching:
            self._searching.cancel()
            self._searching = None

    async def _search(self, link: Link) -> None:
        now = asyncio.get_running_loop().time
        if now() - self._searched_at > _CALM_TIME:
            self._jitter = _FIRST_JITTER
        while True:
            await asyncio.sleep(_SHORTEST_PAUSE + random.uniform(0, self._jitter))
            self._jitter, self._searched_at = min(2 * self._jitter, _LONGEST_JITTER), now()
            if url := await self._nodes.find_healthy():
                if await self._can_connect(url):
                    link.close(Referral([url]))
                    return
                self._nodes.failed(url)
