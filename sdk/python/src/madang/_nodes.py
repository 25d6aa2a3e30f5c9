"""The addresses of a cluster, and the choice of one that works."""

import asyncio
import re
from collections.abc import Callable, Coroutine, Sequence
from typing import Any, NamedTuple

import httpx

from ._clients import Client
from ._clock import NodeClock

_HEAD_START = 1  # seconds before the next address is asked too
_SEARCH_TIME = 20
_BLOCKING_SURVEY_TIME = 3  # for each address
_MAX_LEARNED = 8


class _Survey(NamedTuple):
    url: str
    lineage: str
    urls: list[str]


class Referral(NamedTuple):
    """Ends a connection in favour of other addresses, the best first."""

    urls: list[str]

    @classmethod
    def parse(cls, server_reference: str) -> Referral:
        return cls([url for url in map(http_url, server_reference.split()) if url])

    def __str__(self) -> str:
        return "the chat changes to another node"


class Nodes:
    """Has the given addresses, and those that GET /connect names. Only url may get a token or a password."""

    def __init__(self, given: Sequence[str], client: Client) -> None:
        if not all(isinstance(url, str) and url.startswith(("http://", "https://")) for url in given):
            raise ValueError("url must be the address of the broker, such as https://chat.example.com")
        self.given = [url.rstrip("/") for url in given]
        self.learned: list[str] = []
        self.lineage = ""  # empty until a node has shown one
        self.url = self.given[0]
        self.is_doubtful = False  # the next use of url needs a search first
        self.clock = NodeClock()
        self._client = client
        self._failed: list[str] = []  # since the last success, the newest last
        self._referred = ""  # A search asks this address first, until a connection opens.

    def worked(self, url: str) -> None:
        self.url, self.is_doubtful, self._failed, self._referred = url, False, [], ""

    def refer(self, referral: Referral) -> None:
        """Learn the addresses, and let the next search begin with the best one."""
        if referral.urls:
            self._learn(referral.urls)
            self._referred, self.is_doubtful = referral.urls[0], True
            self._failed = [url for url in self._failed if url != self._referred]

    def failed(self, url: str) -> None:
        """Let the next search ask this address last."""
        self._failed = [*(other for other in self._failed if other != url), url]
        self.is_doubtful = self.is_doubtful or url == self.url

    def accepts(self, url: str, lineage: str) -> bool:
        """Report whether a node that shows this lineage id may be used. Only a given address can bring another one."""
        if url not in self.given:
            return lineage != "" and lineage == self.lineage
        if lineage and lineage != self.lineage:
            self.lineage, self.learned = lineage, []
        return True

    def follow(self, url: str) -> bool:
        """Change to the cluster to which the namespace has moved, but never leave TLS."""
        is_safe = url.startswith(("https://", self.url.partition("//")[0] + "//"))
        if is_safe:
            self.given, self.learned = [url.rstrip("/")], []
            self.worked(self.given[0])
        return is_safe

    async def reach(self) -> None:
        """Search if url is doubtful and there is a choice."""
        if self.is_doubtful and self._in_order() != self.given[:1]:
            await self.search()

    async def search(self) -> bool:
        """Change to the first node that responds, and learn its addresses. Without one, change to a given address."""
        if survey := await self._first_survey():
            self.url, self.is_doubtful = survey.url, False
            self._learn(survey.urls)
        elif self.is_doubtful:
            self.url = next(url for url in self._in_order() if url in self.given)
        return survey is not None

    async def find_healthy(self) -> str | None:
        """Return an address of this cluster whose node is not behind. It can be url, if that leads to a balancer."""
        survey = await self._race(self._survey_if_healthy)
        return survey.url if survey else None

    def _learn(self, urls: list[str]) -> None:
        """Keep the former addresses too, because a node that is cut off names no others."""
        self.learned = list(dict.fromkeys(urls + self.learned))[:_MAX_LEARNED]

    def _in_order(self) -> list[str]:
        needs_tls = any(url.startswith("https://") for url in self.given)
        urls = [*self.given, *(url for url in self.learned if url.startswith("https://") or not needs_tls)]
        failed = self._failed  # another thread may replace the list
        urls.sort(key=lambda url: (failed.index(url) if url in failed else -1, url != self._referred, url != self.url))
        return list(dict.fromkeys(urls))

    async def _first_survey(self) -> _Survey | None:
        return await self._race(self._survey)

    async def _race(self, ask: Callable[[str], Coroutine[Any, Any, _Survey | None]]) -> _Survey | None:
        waiting, asked = self._in_order(), set[asyncio.Task[_Survey | None]]()
        try:
            async with asyncio.timeout(_SEARCH_TIME):
                while waiting or asked:
                    if waiting:
                        asked.add(asyncio.create_task(ask(waiting.pop(0))))
                    done, asked = await asyncio.wait(asked, timeout=_HEAD_START, return_when=asyncio.FIRST_COMPLETED)
                    for task in done:
                        if (survey := task.result()) and self.accepts(survey.url, survey.lineage):
                            return survey
        except TimeoutError:
            pass
        finally:
            for task in asked:
                task.cancel()
        return None

    async def _survey_if_healthy(self, url: str) -> _Survey | None:
        try:
            (await self._client.request("GET", f"{url}/api/v1/health?check=leader")).raise_for_status()
        except httpx.HTTPError, httpx.InvalidURL, ValueError:
            return None
        survey = await self._survey(url)
        return survey if survey and survey.lineage == self.lineage else None

    async def _survey(self, url: str, **parts: float) -> _Survey | None:
        try:
            response = await self._client.request("GET", f"{url}/api/v1/connect", **parts)
            found = response.raise_for_status().json()
            urls = [http_url(server.get("ws", "")) for server in found["servers"]]
            self.clock.read(response)
            return _Survey(url, str(found.get("lineage", "")), [url for url in urls if url])
        except httpx.HTTPError, httpx.InvalidURL, ValueError, LookupError, TypeError, AttributeError:  # as at a captive portal
            return None


class BlockingNodes(Nodes):
    """Asks one address after the other, which needs no event loop."""

    async def _first_survey(self) -> _Survey | None:
        for url in self._in_order():
            survey = await self._survey(url, timeout=_BLOCKING_SURVEY_TIME)
            if survey and self.accepts(survey.url, survey.lineage):
                return survey
        return None


def http_url(ws: str) -> str:
    """Return the address of the node that has this WebSocket URL, or "" if it has another form."""
    found = re.fullmatch(r"ws(s?://.+)/mqtt", ws)
    return f"http{found[1]}" if found else ""
