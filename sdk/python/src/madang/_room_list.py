"""The user's rooms with their marks (rules 9 and 21 of docs/build/clients.md)."""

from typing import Any

from ._caller import encode
from ._connection import Connection
from ._link import Link
from ._message import is_message, text_of
from .types import Entry, ListedRoom

_SMALL_ROOM = 100  # members; only such a room has receipts


class RoomList:
    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self.rows: dict[str, ListedRoom] = {}
        self._read: dict[str, int] = {}  # the marks of this process
        self._delivered: dict[str, int] = {}
        connection.on_online.append(self._went_online)
        connection.on_packet.append(self._received)
        connection.on_other_data.append(lambda *_: self._read.clear())

    def newest_first(self) -> list[ListedRoom]:
        return sorted(self.rows.values(), key=lambda row: row["last"]["ts"] if "last" in row else 0, reverse=True)

    def mark_read(self, room: str, seq: int) -> None:
        if seq > self._read.get(room, 0):
            self._read[room] = seq
            if room in self.rows:
                self._send_read(self.rows[room])
                self._connection.notify()

    def _went_online(self, _link: Link, rooms: list[ListedRoom]) -> None:
        self.rows = {row["room"]: row for row in rooms}
        for row in rooms:
            self._send_read(row)
            self._send_delivered(row)

    def _send_read(self, row: ListedRoom) -> None:
        seq = self._read.get(row["room"], 0)
        if seq > row.get("read", 0):
            self._limit_unread(row)
            self._publish(row, seq=seq)

    def _limit_unread(self, row: ListedRoom) -> None:
        """A count can predate the mark. No more messages are unread than entries follow the mark."""
        if seq := self._read.get(row["room"]):
            row["unread"] = min(row.get("unread", 0), max(0, _last_seq(row) - seq))

    def _send_delivered(self, row: ListedRoom) -> None:
        if row.get("unread") and row["members"] <= _SMALL_ROOM and _last_seq(row) > self._delivered.get(row["room"], 0):
            self._delivered[row["room"]] = _last_seq(row)
            self._publish(row, delivered=_last_seq(row))

    def _publish(self, row: ListedRoom, **mark: int) -> None:
        if link := self._connection.link:
            link.publish(f"rooms/{row['room']}/read", encode(mark))

    def _received(self, path: list[str], event: Any) -> None:
        match path:
            case ["me", "rooms"] if event.get("removed"):
                for known in (self.rows, self._read, self._delivered):
                    known.pop(event["room"], None)
            case ["me", "rooms"]:
                self.rows[event["room"]] = event
                self._limit_unread(event)
                self._send_delivered(event)
            case ["me", "read"] if (row := self.rows.get(event["room"])) and event["seq"] >= row.get("read", 0):
                row["read"], row["unread"] = event["seq"], event["unread"]
                self._limit_unread(row)
            case ["rooms", room, "head"] if row := self.rows.get(room):
                self._apply_head(row, event)
                self._send_delivered(row)
            case ["rooms", room, "msg", _] if (row := self.rows.get(room)) and is_message(event):
                shown = row.get("last", {}) if event.get("silent") else _head_of(event)
                self._apply_head(row, {**shown, "seq": event["seq"], "n": event["n"], "silent": int("silent" in event)})

    def _apply_head(self, row: ListedRoom, head: Any) -> None:
        """Estimate the unread messages. In a small room, the answer to the mark corrects them."""
        if head["seq"] < row["head"]:
            return
        added = max(0, head["n"] - head.get("silent", 0) - row["n"])
        row["head"], row["n"] = head["seq"], max(head["n"], row["n"])
        before = row.pop("last", head)
        if "from" not in head:
            return
        place = head if added else before  # the head of an edit has the seq and the time of that entry
        row["last"] = {
            "seq": place["seq"],
            "ts": place["ts"],
            "type": head["type"],
            "from": head["from"],
            "text": head.get("text", ""),
        }
        if "file" in head:
            row["last"]["file"] = head["file"]
        if "expires_at" in head:
            row["last"]["expires_at"] = head["expires_at"]
        if head["from"]["user"] != self._connection.user and head["seq"] > row.get("read", 0):
            row["unread"] = row.get("unread", 0) + added


def _head_of(entry: Entry) -> dict[str, Any]:
    head = {**entry, "text": text_of(entry)[:80]}
    match entry.get("files"):
        case [{"type": media_type}, *_]:
            head["file"] = media_type
    if "ttl" in entry:
        head["expires_at"] = entry["ts"] + entry["ttl"] * 1000
    return head


def _last_seq(row: ListedRoom) -> int:
    return row["last"]["seq"] if "last" in row else 0
