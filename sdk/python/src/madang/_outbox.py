"""Messages that the broker has not stored yet (rules 16 to 20 of docs/build/clients.md)."""

import asyncio
import json
import secrets
import time
from dataclasses import asdict, dataclass
from typing import Any

from ._caller import encode
from ._connection import Connection
from ._errors import MadangError, error_of, log, offline
from ._link import Link, resolve
from ._message import Message
from ._mqtt import Puback
from ._store import Store

_DEDUPE_WINDOW = 72 * 3600


@dataclass
class Item:
    room: str
    cid: str
    type: str
    payload: str
    at: float
    problem: str | None = None
    is_refused: bool = False

    def __post_init__(self) -> None:
        self.key = f"{self.room}/{self.cid}"
        self.topic = f"rooms/{self.room}/send/{self.type}"
        self.seq = 0
        self.is_awaited = False
        self.error: MadangError | None = None

    def message(self, user: str) -> Message:
        entry = json.loads(self.payload)
        entry.pop("files", None)  # an entry has their objects, and not their ids
        entry |= {
            "room": self.room,
            "seq": self.seq,
            "n": 0,
            "ts": int(self.at * 1000),
            "type": self.type,
            "from": {"user": user},
        }
        return Message(entry) if self.seq else Message(entry, "refused" if self.is_refused else "waiting", self.problem)


class Outbox:
    def __init__(self, connection: Connection, store: Store) -> None:
        self._connection, self._store = connection, store
        self.items = self._load()
        self._senders: dict[str, asyncio.Task[object]] = {}  # by room
        self._in_flight: dict[str, tuple[Item, asyncio.Future[int | MadangError]]] = {}  # by room
        connection.on_identified.append(self._start_all)
        connection.on_answer.append(self._received)
        connection.on_other_data.append(self._reload)

    def _load(self) -> dict[str, Item]:
        return {key: Item(**fields) for key, fields in self._store.all("outbox").items()}

    def _reload(self, former: Store, was_new: bool) -> None:
        """Take along the items that belong to no lineage yet: those of a new address, and those for which post waits."""
        moving = [item for item in self.items.values() if was_new or item.is_awaited]
        self.items = self._load()
        for item in moving:
            self._put(item)
            former.delete("outbox", item.key)

    def add(self, room: str, kind: str, envelope: dict[str, Any]) -> Item:
        """Return the waiting item if the cid has one, as when a bot repeats its work after a restart."""
        self._connection.raise_if_ended()
        cid = envelope.setdefault("cid", secrets.token_hex(16))
        item = Item(room, cid, kind, encode(envelope), time.time())
        if item.key not in self.items or self.items[item.key].is_refused:
            self._put(item)
        self._connection.hurry()
        return self.items[item.key]

    async def drain(self) -> None:
        while any(not item.is_refused for item in self.items.values()):
            await self._connection.changed()

    def retry(self, item: Item) -> None:
        item.is_refused, item.problem, item.error, item.at = False, None, None, time.time()
        self._put(item)
        self._connection.hurry()

    def cancel(self, item: Item) -> bool:
        """Remove an item, unless it is on its way to the broker."""
        if any(sent is item for sent, _ in self._in_flight.values()):
            return False
        item.is_refused, item.error = True, MadangError("closed", "The message was cancelled; post it again if you need it.")
        self.remove(item)
        return True

    def remove(self, item: Item) -> None:
        if self.items.get(item.key, item) is not item:  # A new message has taken its cid.
            return
        self._store.delete("outbox", item.key)
        self.items.pop(item.key, None)
        self._connection.notify()

    def _put(self, item: Item) -> None:
        self._store.set("outbox", item.key, asdict(item))
        self.items[item.key] = item
        self._start(item.room)
        self._connection.notify()

    def _start_all(self) -> None:
        self._senders.clear()
        for item in self.items.values():
            self._start(item.room)

    def _start(self, room: str) -> None:
        if (link := self._connection.identified_link) and not link.closed.done() and room not in self._senders:
            self._senders[room] = link.spawn(self._send_all(link, room))

    async def _send_all(self, link: Link, room: str) -> None:
        while item := next((item for item in self.items.values() if item.room == room and not item.is_refused), None):
            try:
                item.seq = await self._send(link, item)
                self.remove(item)
            except MadangError as error:
                self._note_refusal(item, error)
                if not item.is_refused:
                    await asyncio.sleep(error.retry_after or 2)
        del self._senders[room]

    def _note_refusal(self, item: Item, error: MadangError) -> None:
        item.problem, item.is_refused, item.error = error.code, not error.is_temporary or error.code == "internal", error
        log.info("a message to %s was refused: %s", item.room, error)
        self._put(item)

    async def _send(self, link: Link, item: Item) -> int:
        if time.time() - item.at > _DEDUPE_WINDOW:
            raise MadangError("too_old", "The message has waited for 72 hours; check whether it is stored before you retry it.")
        answer = asyncio.Future[int | MadangError]()

        def acked(ack: Puback) -> None:  # me/ack or me/error comes first, unless the socket was full
            resolve(answer, ack.seq or offline(f"a PUBACK has the reason {ack.reason:#x}"))

        link.publish(item.topic, item.payload, acked)
        self._in_flight[item.room] = item, answer
        try:
            outcome = await link.wait(answer, item.payload)
        finally:
            del self._in_flight[item.room]
        if isinstance(outcome, MadangError):
            raise outcome
        return outcome

    def _received(self, path: list[str], event: Any) -> None:
        topic = event.get("topic", "").partition("/")[2]
        for item, answer in self._in_flight.values():
            if path[1] == "ack" and (event.get("room"), event.get("cid")) == (item.room, item.cid):
                resolve(answer, event["seq"])
            elif path[1] == "error" and (topic, event.get("cid", item.cid)) == (item.topic, item.cid):
                resolve(answer, error_of(event))
