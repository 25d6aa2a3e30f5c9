"""Passes the messages of all joined rooms to a bot."""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field
from typing import Any

from ._bot_marks import BotMarks
from ._connection import Connection
from ._errors import MadangError, NotFoundError, error_of, log
from ._link import Link
from ._message import is_message
from ._store import Store
from .types import Entry, ListedRoom

_ENTRIES = "rooms/+/msg/#"
_MAX_WAITING = 1000  # later entries are loaded when their turn comes
_MAX_DELAY = 30  # seconds between two tries


@dataclass(frozen=True)
class Options:
    """The options of Chat.handle."""

    concurrency: int | None
    tries: int | None
    retry_delay: float
    max_chain: int | None
    give_up: Callable[[Entry, Exception], Awaitable[object]]

    def __post_init__(self) -> None:
        for name, limit in (("concurrency", self.concurrency), ("tries", self.tries), ("max_chain", self.max_chain)):
            if limit is not None and limit < 1:
                raise ValueError(f"{name} must be at least 1, or None for no limit")


@dataclass
class _Backlog:
    head: int = 0
    waiting: dict[int, Entry] = field(default_factory=dict)

    def has_deleted(self, message: Entry) -> bool:
        return any(entry["type"] == "delete" and entry.get("target") == message["seq"] for entry in self.waiting.values())


class Handler:
    """Works on the messages of a room in order, and on rooms at the same time. It stores its position after each message."""

    def __init__(
        self, connection: Connection, store: Store, work: Callable[[Entry], Awaitable[object]], options: Options
    ) -> None:
        self._connection, self._store, self._work, self._options = connection, store, work, options
        self._slots = asyncio.Semaphore(options.concurrency) if options.concurrency else nullcontext()
        self._marks = None if store.is_persistent else BotMarks(connection)
        self._is_beginning = False  # waits to learn whether the read marks are positions
        self._positions: dict[str, int] = {}
        self._backlogs: dict[str, _Backlog] = {}  # of the rooms that have a task
        self._tasks = asyncio.TaskGroup()

    async def run(self, rooms: Callable[[], list[ListedRoom]]) -> None:
        def went_online(_link: Link, rows: list[ListedRoom]) -> None:
            if not self._marks or self._store.all("started"):
                self._continue(rows)
            elif not self._is_beginning:
                self._is_beginning = True
                self._tasks.create_task(self._begin(self._marks, {row["room"]: row["head"] for row in rows}, rooms))

        connection = self._connection
        connection.follow(_ENTRIES)
        connection.on_online.append(went_online)
        connection.on_packet.append(self._received)
        try:
            async with self._tasks:
                if connection.link:
                    went_online(connection.link, rooms())
                while True:
                    await connection.changed()
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        finally:
            connection.on_online.remove(went_online)
            connection.on_packet.remove(self._received)
            connection.unfollow(_ENTRIES)

    async def _begin(self, marks: BotMarks, heads: dict[str, int], rooms: Callable[[], list[ListedRoom]]) -> None:
        """Start without a storage: at the heads on the user's first run as a bot, and otherwise at the read marks."""
        is_first = not await marks.have_begun()
        if is_first:
            for room, head in heads.items():
                self._store.set("position", room, head)
        self._store.set("started", "", True)
        self._is_beginning = False
        rows = rooms()
        self._continue(rows)
        if is_first:
            await marks.begin({row["room"]: head for row in rows if (head := heads.get(row["room"], 0)) > row.get("read", head)})

    def _continue(self, rooms: list[ListedRoom]) -> None:
        self._positions = self._store.all("position")  # only a connection shows whose positions apply
        if not self._store.all("started"):  # the first start begins with new messages
            for row in rooms:
                self._advance(row["room"], row["head"])
            self._store.set("started", "", True)
        for room in self._positions.keys() - {row["room"] for row in rooms}:
            self._forget(room)
        for row in rooms:
            self._wake(row["room"], row["head"], row.get("read", row["head"]))

    def _received(self, path: list[str], event: Any) -> None:
        if self._is_beginning:  # the list of rooms leads to the same entries afterwards
            return
        match path:
            case ["rooms", room, "msg", _]:
                self._wake(room, event["seq"], event["seq"] - 1)
                if (backlog := self._backlogs.get(room)) and len(backlog.waiting) < _MAX_WAITING:
                    backlog.waiting[event["seq"]] = event
            case ["rooms", room, "head"] if room in self._positions:
                self._wake(room, event["seq"], 0)
            case ["me", "rooms"] if event.get("removed"):
                self._forget(event["room"])
            case ["me", "rooms"]:
                self._wake(event["room"], event["head"], event.get("read", event["head"]))

    def _wake(self, room: str, head: int, joined: int) -> None:
        if backlog := self._backlogs.get(room):
            backlog.head = max(backlog.head, head)
        elif head > self._positions.get(room, -1):
            backlog = self._backlogs[room] = _Backlog(head)
            self._tasks.create_task(self._catch_up(room, backlog, joined))

    def _advance(self, room: str, seq: int) -> None:
        if self._positions.get(room) != seq:
            self._store.set("position", room, seq)
            self._positions[room] = seq

    def _forget(self, room: str) -> None:
        self._store.delete("position", room)
        self._positions.pop(room, None)
        self._backlogs.pop(room, None)  # its task ends after the current message

    async def _catch_up(self, room: str, backlog: _Backlog, joined: int) -> None:
        def advance(seq: int) -> bool:
            if is_current := self._backlogs.get(room) is backlog:
                self._advance(room, seq)
            return is_current

        try:
            if room not in self._positions:
                has_position = self._marks and room.startswith("talk.") and await self._marks.has_moved(room)
                advance(joined if has_position else await self._last_close(room, joined))
            while self._backlogs.get(room) is backlog and (position := self._positions[room]) < backlog.head:
                entries, end = await self._entries_after(room, position, backlog)
                for entry in entries:
                    await self._handle(entry, backlog)
                    if not advance(entry["seq"]):
                        return
                    if self._marks and (_needs_work(entry) or "end" in entry) and entry["from"]["user"] != self._connection.user:
                        await self._marks.set(room, entry["seq"])
                if end <= position:  # this node is behind; the entry follows live
                    return
                advance(end)
        except MadangError as error:
            self._connection.raise_if_ended()
            log.warning("cannot read %s: %s", room, error)
        finally:
            if self._backlogs.get(room) is backlog:
                del self._backlogs[room]

    async def _entries_after(self, room: str, position: int, backlog: _Backlog) -> tuple[list[Entry], int]:
        if entry := backlog.waiting.pop(position + 1, None):
            return [entry], position + 1
        backlog.waiting.clear()
        position = max(position, await self._last_close(room, 0))
        part = (await self._connection.repeat("sync", {"rooms": {room: position}, "limit": 100}))["rooms"][0]
        if "error" in part:
            raise error_of(part["error"])
        if part["gap"]:
            log.warning("%s no longer has all entries after %d", room, position)
        return part["messages"], part["to"]

    async def _last_close(self, room: str, otherwise: int) -> int:
        """Return the seq at which a support desk has closed a conversation. It admits its bot after the next message."""
        if room.startswith("talk."):
            with suppress(NotFoundError):
                status = await self._connection.repeat("state.get", {"room": room, "key": "status"})
                if status["from"]["user"] == "svc~support":
                    return int(status["data"].get("seq", 0))
        return otherwise

    async def _handle(self, entry: Entry, backlog: _Backlog) -> None:
        if entry["type"] == "system" or entry["from"]["user"] == self._connection.user:
            return
        message = await self._load(entry) if "end" in entry else entry  # a stream is handled at its end
        if not message or not _needs_work(message):
            return
        room, seconds, tried = entry["room"], self._options.retry_delay, 0
        if await self._ends_chain(message):
            log.warning("message %d of %s is skipped, because it ends a chain of max_chain streams", message["seq"], room)
            return
        while True:
            tried += 1
            try:
                async with self._slots:
                    if self._backlogs.get(room) is backlog and not backlog.has_deleted(message):
                        await self._work(message)
                return
            except Exception as error:
                self._connection.raise_if_ended()
                log.exception("the handler has failed at message %d of %s", message["seq"], room)
                is_final = isinstance(error, MadangError) and not error.is_temporary  # a repeat would be refused too
                if is_final or tried == self._options.tries:
                    await self._give_up(message, error)
                    return
            await asyncio.sleep(min(seconds, _MAX_DELAY))
            seconds = min(2 * seconds, _MAX_DELAY)
            current = await self._load(entry)
            if not current or current.get("deleted"):
                return

    async def _give_up(self, message: Entry, error: Exception) -> None:
        try:
            await self._options.give_up(message, error)
        except Exception:
            self._connection.raise_if_ended()
            log.exception("on_failure has failed at message %d of %s", message["seq"], message["room"])

    async def _ends_chain(self, message: Entry) -> bool:
        """Return whether a message is the last of max_chain streams, each a reply to the one before."""
        if self._options.max_chain is None:
            return False
        for _ in range(self._options.max_chain - 1):
            parent = message.get("reply_to", 0)
            if not _is_stream(message) or not 0 < parent < message["seq"]:
                return False
            page = await self._connection.repeat("history", {"room": message["room"], "after": parent - 1, "limit": 1})
            if not page["messages"] or page["messages"][0]["seq"] != parent:
                return False
            message = page["messages"][0]
        return _is_stream(message)

    async def _load(self, entry: Entry) -> Entry | None:
        """Return the message of an entry with its edits, or None if the room no longer has it."""
        seq = entry["target"] if "end" in entry else entry["seq"]
        while True:
            page = await self._connection.repeat("history", {"room": entry["room"], "after": seq - 1, "limit": 1})
            if page["head"] >= entry["seq"]:
                break
            await asyncio.sleep(1)  # the node of a new connection is behind
        return next((found for found in page["messages"] if found["seq"] == seq), None)


def _is_stream(entry: Entry) -> bool:
    return "end" in entry or "open" in entry


def _needs_work(entry: Entry) -> bool:
    return is_message(entry) and not entry.get("deleted") and not entry.get("open")
