"""Keeps a user connected (rules 2, 3 and 5 to 8 of docs/clients.md)."""

import asyncio
import random
import re
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Literal

from ._errors import AuthenticationError, MadangError, log, offline
from ._http import Api, bearer
from ._link import Link
from ._login import Login
from .types import ListedRoom

Status = Literal["offline", "online", "paused", "logged-out", "closed"]

_REFUSED_LOGIN = (0x86, 0x87, 0x8A)
_SERVER_MOVED = 0x9D


class Connection:
    def __init__(self, api: Api, login: Login, name: str) -> None:
        namespace, _, self.user = name.rpartition("/")
        self.api, self.login, self._namespace = api, login, namespace or "chat"
        self.status: Status = "offline"
        self.on_online: list[Callable[[Link, list[ListedRoom]], None]] = []
        self.on_packet: list[Callable[[list[str], Any], None]] = []
        self._link: Link | None = None  # from its CONNACK on
        self._held: list[tuple[list[str], Any]] = []  # packets that wait for the list of rooms
        self._topics = Counter({"me/#": 1})
        self._changed, self._wake = asyncio.Event(), asyncio.Event()
        self._is_paused = False
        self._failures = 0
        self._ending: Exception | None = None

    @property
    def link(self) -> Link | None:
        """The open connection, while the chat is online."""
        return self._link if self.status == "online" and self._link and not self._link.closed.done() else None

    def notify(self) -> None:
        self._changed.set()
        self._changed = asyncio.Event()

    def raise_if_ended(self) -> None:
        if self._ending:
            raise self._ending

    async def changed(self) -> None:
        self.raise_if_ended()
        await self._changed.wait()

    async def online(self) -> Link:
        while not (link := self.link):
            await self.changed()
        return link

    async def repeat(self, name: str, params: dict[str, Any]) -> Any:
        """Make a call that is safe to repeat, until it has a final answer."""
        while True:
            try:
                return await (await self.online()).call(name, params)
            except MadangError as error:
                if not error.is_temporary:
                    raise
                await asyncio.sleep(error.retry_after or 1)

    def follow(self, topic: str) -> None:
        self._topics[topic] += 1
        if self._link and self._topics[topic] == 1:
            self._link.subscribe(topic)

    def unfollow(self, topic: str) -> None:
        self._topics -= Counter([topic])
        if self._link and topic not in self._topics:
            self._link.unsubscribe(topic)

    def set_paused(self, is_paused: bool) -> None:
        self._is_paused = is_paused
        if link := self.link:
            link.close_when_idle(is_paused)
            if not is_paused:
                link.check()
        else:
            self._wake.set()

    def end(self, reason: Exception) -> None:
        self._ending = self._ending or reason
        self._set_status("logged-out" if isinstance(self._ending, AuthenticationError) else "closed")

    def _set_status(self, status: Status) -> None:
        self.status = status
        self.notify()

    async def run(self) -> None:
        """Connect again and again. Raise the refusal that no repeat can overcome."""
        while True:
            try:
                if not self._is_paused:
                    self._set_status("offline")
                    await self._serve(must_renew=False)
            except MadangError as error:
                if not error.is_temporary:
                    raise
                log.warning("%s", error)
            self._set_status("paused" if self._is_paused else "offline")
            self._wake.clear()
            seconds = random.uniform(0, min(30, 0.5 * 2 ** min(self._failures, 6)))
            self._failures += 1
            with suppress(TimeoutError):
                async with asyncio.timeout(None if self._is_paused else seconds):
                    await self._wake.wait()

    async def _serve(self, must_renew: bool) -> None:
        token = await self.login.token(must_renew)
        link = Link(self._namespace, self._received, self._read_over_http)
        try:
            connack = await link.open(self.api, token)
            if connack.reason == 0:
                await self._go_online(link)
                reason = await asyncio.shield(link.closed)
                log.info("offline: %s", reason)
                if not isinstance(reason, Exception):  # own work that has failed, as on a full disk, will fail again
                    self._failures = 0
                return
        finally:
            self._link = None
            link.close()
        if connack.reason == _SERVER_MOVED:
            self.api.follow(re.sub(r"^ws(.*)/mqtt$", r"http\1", connack.server))
        if connack.reason not in _REFUSED_LOGIN:
            raise offline(connack.text)
        if must_renew:
            raise AuthenticationError("unauthenticated", connack.text)
        await self._serve(must_renew=True)

    async def _go_online(self, link: Link) -> None:
        self._link, self._held = link, []
        self.login.forget_password()
        for topic in (*self._topics, "rooms/+/head"):
            link.subscribe(topic)
        page = await link.call("home", {})
        self.login.check_user(page["user"]["user"])
        self.user, rooms = page["user"]["user"], page["rooms"]
        while page["more"]:
            page = await link.call("rooms.list", {"sort": "newest", "limit": 1000, "after": page["next"]})
            rooms += page["rooms"]
        self._set_status("online")
        for listener in self.on_online:
            listener(link, rooms)
        for packet in self._held:
            self._received(*packet)
        link.close_when_idle(self._is_paused)

    def _received(self, path: list[str], event: Any) -> None:
        if self.status != "online":
            self._held.append((path, event))
            return
        if self.link and path == ["me", "error"] and event["code"] == "token_expiring":
            self.link.spawn(self._renew(self.link))
        for listener in self.on_packet:
            listener(path, event)
        self.notify()

    async def _read_over_http(self, name: str, params: dict[str, Any]) -> Any:
        return await self.api.call(name, {**params, "consistency": "strong"}, bearer(await self.login.token()))

    async def _renew(self, link: Link) -> None:
        await link.call("auth.renew", {"token": await self.login.token(must_renew=True)})
