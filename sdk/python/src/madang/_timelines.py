"""Keeps the timelines of open and saved rooms current (rules 23 and 24 of docs/build/clients.md)."""

import asyncio
from typing import Any

from ._connection import Connection
from ._link import Link
from ._room_list import RoomList
from ._store import Store
from ._timeline import Timeline
from .types import Entry, ListedRoom

_SAVED_ROOMS = 20
_SAVED_MESSAGES = 100
_SAVE_DELAY = 0.5
_RELOAD_DELAY = 0.3  # the deletion of a user takes several steps


class Timelines:
    """Without a store it keeps only the open rooms."""

    def __init__(self, connection: Connection, listed: RoomList, store: Store | None) -> None:
        self._connection, self._listed, self._store = connection, listed, store
        self._all: dict[str, Timeline] = {}
        self._updates: dict[str, asyncio.Task[object]] = {}
        self._unsaved: set[str] = set()
        self._saving: asyncio.TimerHandle | None = None
        self._clock = connection.api.nodes.clock
        self._load()
        connection.on_online.append(self._went_online)
        connection.on_packet.append(self._received)
        connection.on_other_data.append(lambda *_: self._load())

    def _load(self) -> None:
        if not self._store:
            return
        opened = {room: timeline for room, timeline in self._all.items() if timeline.is_open}
        self._listed.rows = self._store.all("list").get("rows", {})
        self._all = {room: Timeline(room, *saved) for room, saved in self._store.all("timeline").items()}
        for room, timeline in opened.items():
            saved = self._all.get(room, Timeline(room))
            timeline.seen, timeline.rows = saved.seen, saved.rows
        self._all |= opened

    def entries(self, room: str) -> list[Entry]:
        if not (timeline := self._all.get(room)):
            return []
        timeline.drop_expired(self._clock.now())
        first = self._listed.rows[room].get("visible_from", 0) if room in self._listed.rows else 0
        return [entry for entry in timeline.rows.values() if entry["seq"] >= first]

    def open(self, room: str) -> Timeline:
        timeline = self._all.setdefault(room, Timeline(room))
        if not timeline.is_open:
            timeline.is_open = timeline.needs_page = True
            timeline.rewrites = None
            self._connection.follow(f"rooms/{room}/#")
            self._update(timeline)
        return timeline

    def close(self, room: str) -> None:
        if (timeline := self._all.get(room)) and timeline.is_open:
            timeline.is_open = False
            self._connection.notify()
            self._connection.unfollow(f"rooms/{room}/#")
            if not self._store:
                del self._all[room]

    def _update(self, timeline: Timeline) -> None:
        async def update(link: Link) -> None:
            await timeline.update(link)
            del self._updates[timeline.room]
            self._save_soon(timeline.room)
            self._connection.notify()

        timeline.held = []  # the answer has all that has arrived before the call
        if earlier := self._updates.pop(timeline.room, None):
            earlier.cancel()
        if link := self._connection.link:
            self._updates[timeline.room] = link.spawn(update(link))

    def _went_online(self, _link: Link, rooms: list[ListedRoom]) -> None:
        heads = {row["room"]: row["head"] for row in rooms[:_SAVED_ROOMS] if self._store}
        for room in {**self._all, **heads}:
            timeline = self._all.setdefault(room, Timeline(room))
            if timeline.is_open or heads.get(room, 0) > timeline.seen:
                self._update(timeline)
            elif room not in heads:
                del self._all[room]
            self._save_soon(room)

    def _received(self, path: list[str], event: Any) -> None:
        room = path[1] if path[0] == "rooms" else event.get("room")
        if room:
            self._save_soon(room)
        if not (timeline := self._all.get(room)) or not timeline.is_open:
            return
        match path:
            case ["rooms", _, "msg", _]:
                self._clock.set(event["ts"])
                timeline.arrived(event)
            case ["rooms", _, "tally"]:
                for seq, counts in event.get("reactions", {}).items():
                    timeline.needs_page = True  # sync would count these reactions again
                    if row := timeline.rows.get(int(seq)):
                        timeline.rows[int(seq)] = {**row, "reactions": {emoji: n for emoji, n in counts.items() if n}}
                for seq, annotations in event.get("annotations", {}).items():
                    timeline.annotate(int(seq), annotations["ver"], annotations.get("value"))
            case ["rooms", _, "meta"]:  # the deletion of a user changes messages without an entry
                before, timeline.rewrites = timeline.rewrites, event.get("rewrites", 0)
                if before not in (None, timeline.rewrites) and not timeline.is_reload_due:
                    timeline.is_reload_due = True
                    asyncio.get_running_loop().call_later(_RELOAD_DELAY, self._reload, timeline)
            case ["me", "sync" | "rooms"] if event.get("gap") or event.get("removed") or timeline.refusal:
                self._reload(timeline)

    def _reload(self, timeline: Timeline) -> None:
        timeline.is_reload_due, timeline.needs_page = False, True
        if self._all.get(timeline.room) is timeline:
            self._update(timeline)

    def clear(self) -> None:
        """Drop all rooms and messages from memory, and cancel their next save."""
        if self._saving:
            self._saving.cancel()
        self._saving, self._all, self._listed.rows = None, {}, {}

    def _save_soon(self, room: str) -> None:
        if self._store:
            self._unsaved.add(room)
            self._saving = self._saving or asyncio.get_running_loop().call_later(_SAVE_DELAY, self.save)

    def save(self) -> None:
        if not self._store or not self._saving:
            return
        self._saving.cancel()
        self._saving = None
        self._store.set("list", "rows", self._listed.rows)
        for room in self._unsaved:
            if room in self._all and room in self._listed.rows:
                self._store.set(
                    "timeline",
                    room,
                    [0 if self._all[room].needs_page else self._all[room].seen, self.entries(room)[-_SAVED_MESSAGES:]],
                )
            else:
                self._store.delete("timeline", room)
        self._store.erase_deleted()
        self._unsaved.clear()
