"""A logged-in user, such as a bot."""

import asyncio
import os
import ssl
from collections.abc import Awaitable, Callable, Sequence
from contextlib import nullcontext
from typing import Any, Self

from ._calls import MqttCalls
from ._connection import Connection, Status
from ._errors import AuthenticationError, MadangError, log
from ._handler import Handler, Options
from ._http import Api
from ._issuer import Issuer
from ._lineage import Lineage
from ._login import Login
from ._message import Message
from ._outbox import Outbox
from ._proxy import ProxyPolicy
from ._room import Parts, Room
from ._room_list import RoomList
from ._store import Store
from ._timelines import Timelines
from .types import Entry, ListedRoom


class Chat(MqttCalls):
    """Keeps one user connected inside `async with`. Use it from one event loop.

    user is `name` or `namespace/name`. secret is the password, or an async function that returns a token of your own issuer.
    storage is a file for the login, the outbox and the positions of handle. With saves_messages it has the newest messages too.
    urls are further addresses of the same cluster. The chat learns more from its node.
    With proxy_fallback, the WebSocket connects directly when an HTTP proxy refuses CONNECT with 403 or 405.
    """

    def __init__(
        self,
        url: str,
        user: str,
        secret: str | Issuer | None = None,
        *,
        urls: Sequence[str] = (),
        storage: str | os.PathLike[str] | None = None,
        saves_messages: bool = False,
        device: str | None = None,
        tls: ssl.SSLContext | None = None,
        proxy_fallback: bool = False,
    ) -> None:
        api = Api([url, *urls], tls, idle_connections=0)  # an idle connection may have died with that of MQTT
        self._store = store = Store(storage)
        api.nodes.clock.keep_in(store.of("machine"))
        lineage = Lineage(store, api.nodes, user)
        login = Login(api, store, user, secret, device)
        self._connection = connection = Connection(api, login, store, lineage, user, ProxyPolicy(proxy_fallback))
        listed, outbox = RoomList(connection), Outbox(connection, store)
        self._parts = Parts(connection, listed, outbox, Timelines(connection, listed, store if saves_messages else None))
        self._running: asyncio.Task[None] | None = None
        self._is_handling = False
        connection.has_work = lambda: self._is_handling or self.unsent > 0  # People wait for the answers of a bot.

    async def __aenter__(self) -> Self:
        """Begin to connect. All operations wait for the connection by themselves."""
        self._connection.raise_if_ended()
        self._running = self._running or asyncio.create_task(self._run())
        return self

    async def __aexit__(self, raised: object, *_: object) -> None:
        """Send the outbox for up to 5 s, and disconnect."""
        try:
            if not raised:
                await asyncio.wait_for(self._parts.outbox.drain(), 5)
        except TimeoutError, MadangError:
            log.warning("the chat closes with unsent messages; only a storage keeps them")
        finally:
            await self._stop(MadangError("closed", "The chat is closed; create another one."))
            self._store.close()
            await self._connection.api.close()

    @property
    def status(self) -> Status:
        return self._connection.status

    @property
    def is_behind(self) -> bool:
        """Whether the connected node is behind its cluster: new messages may be missing, and sent ones wait."""
        return self._connection.failover.is_behind

    @property
    def is_busy(self) -> bool:
        """Whether the chat is offline because a busy node has turned it away. It tries again by itself."""
        return self._connection.backoff.is_busy and self.status == "offline"

    @property
    def unsent(self) -> int:
        """The number of messages that wait in the outbox. log_out drops them."""
        return sum(not item.is_refused for item in self._parts.outbox.items.values())

    @property
    def rooms(self) -> list[ListedRoom]:
        """The user's rooms, with the newest messages first."""
        return self._parts.listed.newest_first()

    def room(self, room: str) -> Room:
        self._need_start()
        return Room(room, self._parts)

    def direct(self, user: str) -> Room:
        """Return the room with another user. Its first message creates it."""
        return self.room("~".join(["dm", *sorted([self._connection.user, user])]))

    async def changed(self) -> None:
        """Wait until status, is_behind, is_busy, unsent, rooms or messages may have changed."""
        self._need_start()
        await self._connection.changed()

    async def handle(
        self,
        work: Callable[[Message, Room], Awaitable[object]],
        *,
        concurrency: int | None = None,
        tries: int | None = None,
        retry_delay: float = 1,
        on_failure: Callable[[Message, Room, Exception], Awaitable[object]] | None = None,
        max_chain: int | None = 4,
    ) -> None:
        """Give work each message of others at least once, until the chat ends. It also runs without `async with`.

        concurrency limits the messages in work at the same time, and tries limits the calls for one message. None is no limit.
        retry_delay is the pause before the second try, in seconds. on_failure is called after the last try or a final refusal.
        work does not get a stream that ends a chain of max_chain streams, each a reply to the one before.
        """

        async def give_up(entry: Entry, error: Exception) -> None:
            if on_failure:
                await on_failure(Message(entry), self.room(entry["room"]), error)

        options = Options(concurrency, tries, retry_delay, max_chain, give_up)
        async with nullcontext() if self._running else self:
            await self._run_handler(lambda entry: work(Message(entry), self.room(entry["room"])), options)

    async def _run_handler(self, work: Callable[[Entry], Awaitable[object]], options: Options) -> None:
        if self._is_handling:
            raise RuntimeError("a chat has one handler at a time")
        self._is_handling = True
        try:
            handler = Handler(self._connection, self._store, work, options)
            await handler.run(self._parts.listed.newest_first)
        finally:
            self._is_handling = False

    def pause(self) -> None:
        """Disconnect when the broker has answered all that is in flight."""
        self._connection.set_paused(True)

    def resume(self) -> None:
        """Connect at once, or check the open connection."""
        self._connection.set_paused(False)

    async def log_out(self) -> None:
        """Delete the user's data, and end the login. After an UnavailableError, call it again later."""
        reason = AuthenticationError("unauthenticated", "The user has logged out.")
        await self._stop(reason)
        await self._connection.find_data()
        try:
            await self._connection.login.log_out()
        finally:
            self._connection.login.cancel_issuer(reason)

    async def _call(self, name: str, params: dict[str, Any]) -> Any:
        self._need_start()
        return await (await self._connection.online()).call(name, params)

    def _need_start(self) -> None:
        if not self._running:
            raise RuntimeError("the chat has not started; use it inside `async with chat:`")

    async def _run(self) -> None:
        try:
            await self._connection.run()
        except Exception as error:
            self._connection.end(error)
            if isinstance(error, AuthenticationError) and error.is_revoked:
                self._parts.timelines.clear()
                self._parts.outbox.items.clear()
                self._connection.login.forget()

    async def _stop(self, reason: MadangError) -> None:
        if self._running:
            self._running.cancel()
            await asyncio.wait([self._running])
        self._connection.end(reason)
        self._parts.timelines.save()
