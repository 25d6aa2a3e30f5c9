"""The addresses of a cluster, and the choice of one that works."""

import asyncio
import re
from collections.abc import Sequence
from typing import NamedTuple

import httpx

from ._clients import Client

_HEAD_START = 1  # seconds before the next address is asked too
_SEARCH_TIME = 20
_BLOCKING_SURVEY_TIME = 3  # for each address
_MAX_LEARNED = 8


class _Survey(NamedTuple):
    url: str
    lineage: str
    urls: list[str]


class Nodes:
    """Has the given addresses, and those that GET /connect names. Only url may get a token or a password."""

    def __init__(self, given: Sequence[str], client: Client) -> None:
        if not all(isinstance(url, str) and url.startswith(("http://", "https://")) for url in given):
            raise ValueError("url must be the address of the broker, such as https://chat.example.com")
        self.given = [url.rstrip("/") for url in given]
        self.learned: list[str] = []
        self.lineage = ""  # empty until a node has shown one; a node of 0.4.0 has none
        self.url = self.given[0]
        self.is_doubtful = False  # the next use of url needs a search first
        self._client = client
        self._failed: list[str] = []  # since the last success, the newest last

    def worked(self, url: str) -> None:
        self.url, self.is_doubtful, self._failed = url, False, []

    def failed(self, url: str) -> None:
        """Let the next search ask this address last."""
        self._failed = [*(other for other in self._failed if other != url), url]
        self.is_doubtful = self.is_doubtful or url == self.url

    def accepts(self, url: str, lineage: str) -> bool:
        """Report whether a node that shows this lineage id may be used. Only a given address can bring another one."""
        if url not in self.given:
            return lineage == self.lineage if lineage else url.startswith("https://")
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
            # The former addresses stay, because a node that is cut off names no others.
            self.learned = list(dict.fromkeys(survey.urls + self.learned))[:_MAX_LEARNED]
        elif self.is_doubtful:
            self.url = next(url for url in self._in_order() if url in self.given)
        return survey is not None

    def _in_order(self) -> list[str]:
        needs_tls = any(url.startswith("https://") for url in self.given)
        urls = [*self.given, *(url for url in self.learned if url.startswith("https://") or not needs_tls)]
        failed = self._failed  # another thread may replace the list
        return sorted(dict.fromkeys(urls), key=lambda url: failed.index(url) if url in failed else -1 - (url == self.url))

    async def _first_survey(self) -> _Survey | None:
        waiting, asked = self._in_order(), set[asyncio.Task[_Survey | None]]()
        try:
            async with asyncio.timeout(_SEARCH_TIME):
                while waiting or asked:
                    if waiting:
                        asked.add(asyncio.create_task(self._survey(waiting.pop(0))))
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

    async def _survey(self, url: str, **parts: float) -> _Survey | None:
        try:
            found = (await self._client.request("GET", f"{url}/api/v1/connect", **parts)).raise_for_status().json()
            urls = [http_url(server.get("ws", "")) for server in found["servers"]]
            return _Survey(url, str(found.get("lineage", "")), [url for url in urls if url])
        except (httpx.HTTPError, httpx.InvalidURL, ValueError, LookupError, TypeError, AttributeError):  # as at a captive portal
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
