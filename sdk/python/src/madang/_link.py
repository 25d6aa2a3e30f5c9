"""One connection with a clean session, and the work that ends with it (rules 5, 7 and 8 of docs/build/clients.md)."""

import asyncio
import itertools
import json
import secrets
from collections.abc import Awaitable, Callable, Coroutine, Iterator
from contextlib import contextmanager
from typing import Any

from ._caller import encode
from ._errors import BadRequestError, MadangError, error_of, log, offline
from ._http import RESPONSE_TIME, Api
from ._incoming import pages_of, read_entries, read_result, read_rows
from ._mqtt import Connack, Puback, Socket
from ._proxy import ProxyPolicy
from ._pulse import SLOWEST_LINK, Pulse


def resolve[T](future: asyncio.Future[T], value: T) -> None:
    if not future.done():
        future.set_result(value)


class Link:
    def __init__(
        self,
        api: Api,
        namespace: str,
        on_packet: Callable[[list[str], Any], None],
        over_http: Callable[[str, dict[str, Any]], Awaitable[Any]],
    ) -> None:
        self._api, self._over_http = api, over_http
        self.closed = asyncio.Future[object]()  # has the reason
        self._prefix, self._on_packet = f"{namespace}/", on_packet
        self.pulse = Pulse(lambda: self._socket.ping(), api.nodes.search, lambda: api.uploads > 0)
        self._socket: Socket = Socket(secrets.token_hex(11), self._received, self._lost, self.pulse.heard)
        self._replies: dict[int, asyncio.Future[Any]] = {}
        self._refusal = {"code": "outcome_unknown"}  # the newest of a call, which comes before its PUBACK
        self._ids = itertools.count(1)
        self._tasks: set[asyncio.Task[object]] = set()
        self._max_packet = self._busy = 0
        self._closes_when_idle = False
        self.was_lost_while_idle = False  # The node or the network has closed it, and no answer was due.

    @property
    def refusal(self) -> MadangError | None:
        """The error with which a busy node has ended the connection."""
        reason = self.closed.result()
        return reason if isinstance(reason, MadangError) and reason.code == "offline" and reason.retry_after else None

    async def open(self, url: str, token: str, proxy: ProxyPolicy) -> Connack:
        answer = asyncio.Future[Connack]()
        self._socket.connect(url, self._api.tls, proxy, token, lambda connack: resolve(answer, connack))
        self.spawn(self._close_when_dead(answer))
        connack = await self._wait(answer)
        self._max_packet = connack.max_packet
        return connack

    async def _close_when_dead(self, connack: asyncio.Future[Connack]) -> None:
        await self.pulse.watch(connack)
        self.close("the connection is silent")

    def _lost(self, reason: object) -> None:
        if not self.closed.done():
            self.was_lost_while_idle = self.pulse.is_idle
            self.close(reason)

    def close(self, reason: object = None) -> None:
        """End the connection. Without a reason it sends a DISCONNECT."""
        if not self.closed.done():
            self.closed.set_result(reason or "the chat has disconnected")
            self._socket.close(sends_disconnect=reason is None)
            for task in self._tasks:
                task.cancel()

    def close_when_idle(self, closes: bool) -> None:
        self._closes_when_idle = closes
        asyncio.get_running_loop().call_soon(self._close_if_idle)  # after the first step of new tasks

    def _close_if_idle(self) -> None:
        if self._closes_when_idle and not self._busy:
            self.close()

    @contextmanager
    def _in_use(self) -> Iterator[None]:
        self._busy += 1
        try:
            yield
        finally:
            self._busy -= 1
            self.close_when_idle(self._closes_when_idle)

    def spawn(self, work: Coroutine[Any, Any, object]) -> asyncio.Task[object]:
        """Run work until the connection ends. If it fails, the next connection starts afresh."""
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._ended)
        return task

    def _ended(self, task: asyncio.Task[object]) -> None:
        self._tasks.remove(task)
        if not task.cancelled() and (error := task.exception()):
            if not isinstance(error, MadangError):
                log.error("a task of the connection has failed", exc_info=error)
            self.close(error)

    async def wait[T](self, answer: asyncio.Future[T], request: str) -> T:
        """Wait for the answer to a published payload, as long as the connection lives."""
        with self.pulse.expecting(len(request.encode())):
            return await self._wait(answer)

    async def _wait[T](self, answer: asyncio.Future[T]) -> T:
        either: list[asyncio.Future[Any]] = [answer, self.closed]
        with self._in_use():
            await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        if answer.done():
            return answer.result()
        raise self.refusal or offline(self.closed.result())

    def subscribe(self, topic: str) -> None:
        self._socket.subscribe(self._prefix + topic)

    def unsubscribe(self, topic: str) -> None:
        self._socket.unsubscribe(self._prefix + topic)

    def publish(self, topic: str, payload: str, on_ack: Callable[[Puback], None] | None = None) -> None:
        """Publish at QoS 1 if on_ack is given, else at QoS 0."""
        topic, content = self._prefix + topic, payload.encode()
        if len(topic) + len(content) + 16 > self._max_packet:  # the broker would close each connection
            raise BadRequestError("too_large", f"The broker takes {self._max_packet} bytes at once; upload a file instead.")
        self._socket.publish(topic, content, on_ack)

    async def call(self, name: str, params: dict[str, Any]) -> Any:
        number, reply = next(self._ids), asyncio.Future[Any]()

        def acked(ack: Puback) -> None:
            if ack.reason >= 0x80:  # no reply follows
                resolve(reply, {"error": self._refusal})

        request = encode({"id": number, "params": params})
        seconds = RESPONSE_TIME + self.pulse.sending_time + len(request.encode()) / SLOWEST_LINK
        overdue = asyncio.get_running_loop().call_later(seconds, lambda: self.spawn(self._fail_if_lost(reply)))
        self._replies[number] = reply
        try:
            self.publish(f"me/rpc/{name}", request, acked)
            answer = await self.wait(reply, request)
        finally:
            overdue.cancel()
            del self._replies[number]
        if "error" in answer:
            raise error_of(answer["error"])
        result = answer["result"]
        pages = pages_of(name, result) if name in ("history", "sync") else []
        if any(isinstance(entry, dict) and "omitted" in entry for page in pages for entry in page["messages"]):
            result = await self._over_http(name, params)  # an entry is too large for a reply
        return read_result(name, params, result)

    async def _fail_if_lost(self, reply: asyncio.Future[Any]) -> None:
        """Fail an overdue call once a later one has its reply. Until then, its own reply may be on a slow way down."""
        await self.call("whoami", {})
        resolve(reply, {"error": {"code": "offline", "status": 503, "title": "The broker did not answer the call; repeat it."}})

    def _received(self, topic: str, payload: bytes) -> None:
        path = topic.split("/")[1:]
        if self.closed.done() or not payload or path[2:3] == ["live"]:  # live values need not be JSON
            return
        event = json.loads(payload)
        if path[2:3] == ["msg"] and not read_entries([event]):
            return
        if path == ["me", "rooms"] and not read_rows([event]):
            return
        if path == ["me", "error"] and "/me/rpc/" in event.get("topic", ""):
            self._refusal = event
        elif path != ["me", "reply"]:
            self._on_packet(path, event)
        elif reply := self._replies.get(event.get("id")):
            resolve(reply, event)
