"""Keeps a user connected (rules 2, 3 and 5 to 8 of docs/build/clients.md)."""

import asyncio
import math
import random
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Literal

from ._backoff import BUSY_REASONS, HURRIED_PAUSE, RESUMED_PATIENCE, START_WAIT, Backoff, busy, idle_jitter_of
from ._errors import AuthenticationError, MadangError, UnavailableError, error_of, log, offline
from ._failover import Failover
from ._http import Api, Request
from ._lineage import Lineage
from ._link import Link
from ._login import Login
from ._mqtt import USE_ANOTHER_SERVER, Connack
from ._nodes import Referral, http_url
from ._proxy import ProxyPolicy
from ._store import Store
from .types import ListedRoom

Status = Literal["offline", "online", "paused", "logged-out", "closed"]

_REFUSED_LOGIN = (0x86, 0x87, 0x8A)
_SERVER_MOVED = 0x9D
_LEARNING_INTERVAL = 3600
_LEARNING_DELAY = (60, 300)  # GET /connect costs a handshake, so it waits until a crowd is in.


class Connection:
    def __init__(self, api: Api, login: Login, store: Store, lineage: Lineage, name: str, proxy: ProxyPolicy) -> None:
        namespace, _, self.user = name.rpartition("/")
        self.api, self.login, self._namespace = api, login, namespace or "chat"
        self._store, self._lineage, self._nodes, self._proxy = store, lineage, api.nodes, proxy
        self.status: Status = "offline"
        self.failover = Failover(api.nodes, self._can_connect)
        self.has_been_online = False
        self.has_work: Callable[[], bool] = lambda: False  # A chat with work reconnects before idle ones.
        self.identified_link: Link | None = None  # the open connection, once its user is certain
        self.on_identified: list[Callable[[], None]] = []
        self.on_answer: list[Callable[[list[str], Any], None]] = []  # gets me/ack and me/error, also before on_online
        self.on_other_data: list[Callable[[Store, bool], None]] = []  # gets the former data, and whether its address was new
        self.on_online: list[Callable[[Link, list[ListedRoom]], None]] = []
        self.on_packet: list[Callable[[list[str], Any], None]] = []
        self._link: Link | None = None  # from its CONNACK on
        self._held: list[tuple[list[str], Any]] = []  # packets that wait for the list of rooms
        self._topics = Counter({"me/#": 1})
        self._changed, self._wake = asyncio.Event(), asyncio.Event()
        self._is_paused = False
        self._longest_pause = math.inf  # A resume or an action of the user lowers it for one back-off.
        self._idle_jitter = 0.0  # range of the pause after an idle chat has lost its connection; otherwise 0
        self._opening: tuple[asyncio.Timeout, float] | None = None  # An attempt has this limit and start until its CONNACK.
        self._patience = RESUMED_PATIENCE
        self.backoff = Backoff()
        self._issued = ""  # The attempts share an issuer's token until a start is complete.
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
        self.hurry()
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
                link.pulse.check()
            return
        self._longest_pause = 0
        self._wake.set()
        if self._opening and not is_paused:
            limit, began = self._opening
            if not limit.expired():
                limit.reschedule(began + self._patience)

    def hurry(self) -> None:
        """Shorten the back-off after an action of the user."""
        if not self.link and self._longest_pause > HURRIED_PAUSE:
            self._longest_pause = HURRIED_PAUSE
            self._wake.set()

    def end(self, reason: Exception) -> None:
        self._ending = self._ending or reason
        self.login.cancel_issuer(self._ending)
        self._set_status("logged-out" if isinstance(self._ending, AuthenticationError) else "closed")

    def _set_status(self, status: Status) -> None:
        self.status = status
        self.notify()

    async def run(self) -> None:
        """Connect again and again. Raise the refusal that no repeat can overcome."""
        while True:
            retry_after, self._idle_jitter, self._longest_pause = 0.0, 0.0, math.inf
            try:
                if not self._is_paused:
                    self._set_status("offline")
                    if await self._attempt():
                        continue
            except MadangError as error:
                if not error.is_temporary:
                    raise
                log.warning("%s", error)
                retry_after = error.retry_after or 0
            await self._back_off(self.backoff.draw_pause(retry_after, self._idle_jitter))

    async def _back_off(self, seconds: float) -> None:
        """Wait before the next attempt. Nothing shortens the wait that a busy node has asked for."""
        began = asyncio.get_running_loop().time()
        with suppress(TimeoutError):
            while True:
                self._set_status("paused" if self._is_paused else "offline")
                self._wake.clear()
                longest = 0 if self._idle_jitter and self._longest_pause < math.inf else self._longest_pause
                pause = seconds if self.backoff.is_busy else min(seconds, longest)
                async with asyncio.timeout_at(None if self._is_paused else began + pause):
                    await self._wake.wait()

    async def _attempt(self) -> bool:
        """Serve one connection. A resume ends a slow opening, which may wait on a network that has gone."""
        try:
            async with asyncio.timeout(None) as limit:
                self._opening = limit, asyncio.get_running_loop().time()
                return await self._serve(must_renew=False)
        except TimeoutError:
            self._patience *= 2  # Frequent resumes must not starve a slow link.
            self._nodes.failed(self._nodes.url)
            raise offline("the network has changed") from None
        finally:
            self._opening = None

    def _end_opening(self) -> None:
        if self._opening:
            self._opening[0].reschedule(None)
        self._opening, self._patience, self._longest_pause = None, RESUMED_PATIENCE, math.inf

    async def authorized(self, request: Request) -> Any:
        """Make an HTTP request as the user of this chat."""
        self.raise_if_ended()
        await self.find_data()
        return await self.login.authorized(request)

    async def find_data(self) -> None:
        """At a new address, ask the node whose stored data applies."""
        if self._lineage.is_new:
            await self._nodes.search()
            self._update_lineage()

    def _update_lineage(self) -> bool:
        former, was_new = self._store.of(self._store.owner), self._lineage.is_new
        if is_other := self._lineage.update():
            self.login.load()
            for listener in self.on_other_data:
                listener(former, was_new)
            self.notify()
        return is_other

    async def _serve(self, must_renew: bool) -> bool:
        """Serve one connection. Report whether the next one can follow without a back-off."""
        if must_renew or self.login.needs_request or self._lineage.is_new:  # the login to use depends on the lineage
            await self._nodes.search()
        else:
            await self._nodes.reach()
        if self._lineage.has_lost_cluster:
            await self.login.raise_if_restore_is_due()
            if not await self._nodes.search():  # The restore may have brought the cluster back.
                raise offline("no node was found")
        self._update_lineage()
        token = self._issued if self._issued and not must_renew else await self.login.token(must_renew)
        self._issued = token if self.login.has_issuer else ""
        url, link = self._nodes.url, Link(self.api, self._namespace, self._received, self._read_over_http)
        try:
            connack = await link.open(url, token, self._proxy)
            if connack.reason == 0:
                self._end_opening()
                return await self._use(link, url, token, connack)
        except MadangError:
            self._nodes.failed(url)
            raise
        finally:
            self._link = self.identified_link = None
            link.close()
            self.failover.set_behind(link, False)
            if isinstance(reason := link.closed.result(), Referral):
                self._nodes.refer(reason)
        if connack.code == "suspended":
            raise UnavailableError("suspended", connack.text)
        if connack.reason not in _REFUSED_LOGIN:
            self._nodes.failed(url)
            if connack.reason == _SERVER_MOVED:
                self._nodes.follow(http_url(connack.server))
            elif connack.reason == USE_ANOTHER_SERVER:
                self._nodes.refer(Referral.parse(connack.server))
            are_all_full = connack.reason == USE_ANOTHER_SERVER and self.backoff.refers_again(url)
            raise busy(connack.text) if are_all_full or connack.reason in BUSY_REASONS else offline(connack.text)
        if must_renew:
            raise await self.login.refusal_of(token, connack.text)
        return await self._serve(must_renew=True)

    async def _can_connect(self, url: str) -> bool:
        trial = Link(self.api, self._namespace, lambda _path, _event: None, self._read_over_http)
        try:
            return (await trial.open(url, await self.login.token(), self._proxy)).reason == 0
        except MadangError:
            return False
        finally:
            trial.close()

    async def _use(self, link: Link, url: str, token: str, connack: Connack) -> bool:
        if not self._nodes.accepts(url, connack.lineage):
            raise offline(f"{url} has other data")
        self._nodes.worked(url)
        if self._update_lineage():
            return True  # the other data has its own login
        self._lineage.pin()
        link.pulse.set_start_wait(START_WAIT)
        try:
            await self._go_online(link, token)
        except MadangError as error:
            if error.code == "outcome_unknown" and self.login.has_issuer:  # A token of another namespace gets no replies.
                await self.login.own_token(must_renew=True)
            raise
        link.pulse.set_start_wait(0)
        self.backoff.complete_start()
        self._issued, self._longest_pause = "", math.inf
        link.spawn(self._learn())
        reason = await asyncio.shield(link.closed)
        if link.refusal:
            raise link.refusal
        log.info("offline: %s", reason)
        if link.was_lost_while_idle and not self.has_work():
            self._idle_jitter = idle_jitter_of(connack.reconnect_jitter)
        if not isinstance(reason, Exception):  # own work that has failed, as on a full disk, will fail again
            self.backoff.reset_pause()
        self._nodes.is_doubtful = not link.pulse.has_witness and not (self._is_paused and url in self._nodes.given)
        return link.pulse.has_witness

    async def _learn(self) -> None:
        if self._nodes.learned:
            await asyncio.sleep(random.uniform(*_LEARNING_DELAY))
        seconds = 5
        while True:
            seconds = _LEARNING_INTERVAL if await self._nodes.search() else min(2 * seconds, _LEARNING_INTERVAL)
            self._update_lineage()
            await asyncio.sleep(seconds)

    def _identify(self, link: Link, token: str, user: str | None = None) -> None:
        if user:
            self.login.confirm(token, user)
            self.user = user
        if not self.identified_link:
            self.identified_link = link
            for listener in self.on_identified:
                listener()

    async def _go_online(self, link: Link, token: str) -> None:
        self._link, self._held = link, []
        self.login.forget_password()
        for topic in (*self._topics, "rooms/+/head"):
            link.subscribe(topic)
        if not self.login.has_issuer:
            self._identify(link, token)
        elif self._store.all("outbox"):
            self._identify(link, token, (await link.call("whoami", {}))["user"])
        await asyncio.sleep(0)  # the outbox goes first
        page = await link.call("home", {})
        self._identify(link, token, page["user"]["user"])
        rooms = page["rooms"]
        while page["more"]:
            page = await link.call("rooms.list", {"sort": "newest", "limit": 1000, "after": page["next"]})
            rooms += page["rooms"]
        self.has_been_online = True
        self._set_status("online")
        for listener in self.on_online:
            listener(link, rooms)
        for packet in self._held:
            self._apply(*packet)
        link.close_when_idle(self._is_paused)

    def _received(self, path: list[str], event: Any) -> None:
        if self._link and path == ["me", "node"]:  # The list of rooms may never come from such a node.
            self.failover.set_behind(self._link, event.get("behind") is True)
            self.notify()
        if path in (["me", "ack"], ["me", "error"]):
            for listener in self.on_answer:
                listener(path, event)
        if self.status == "online":
            self._apply(path, event)
        else:
            self._held.append((path, event))

    def _apply(self, path: list[str], event: Any) -> None:
        if self.link and path == ["me", "error"] and event["code"] == "token_expiring":
            self.link.spawn(self._renew(self.link))
        if path == ["me", "error"] and (event.get("op"), event["code"]) == ("subscribe", "limit"):
            log.error("%s gets no live changes: %s", event.get("topic"), error_of(event))
        for listener in self.on_packet:
            listener(path, event)
        self.notify()

    async def _read_over_http(self, name: str, params: dict[str, Any]) -> Any:
        return await self.authorized(lambda headers: self.api.call(name, {**params, "consistency": "strong"}, headers))

    async def _renew(self, link: Link) -> None:
        token = await self.login.token(must_renew=True)
        while True:
            try:
                await link.call("auth.renew", {"token": token})  # The node refuses the token of another user.
                break
            except MadangError as error:
                if not error.is_temporary:
                    raise
                await asyncio.sleep(error.retry_after or 2)
        self.login.confirm(token, self.user)
