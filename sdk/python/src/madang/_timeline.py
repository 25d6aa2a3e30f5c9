"""The newest messages of one room (rules 10 to 14 of docs/build/clients.md)."""

from typing import Any

from ._errors import MadangError
from ._incoming import read_entries
from ._link import Link
from ._message import is_message
from .types import Entry

_MAX_ENTRIES = 1000


class Timeline:
    def __init__(self, room: str, seen: int = 0, entries: list[Entry] | None = None) -> None:
        self.room, self.seen = room, seen
        self.rows = {entry["seq"]: entry for entry in read_entries(entries or [])}
        self.is_open = self.is_reload_due = False
        self.rewrites: int | None = None  # of the last meta since the room was opened
        self.needs_page = not seen or len(self.rows) < len(entries or [])
        self.refusal: MadangError | None = None
        self.held: list[Entry] | None = []  # live entries that wait for update; None = it has ended

    def drop_expired(self, now: float) -> None:
        self.rows = {seq: row for seq, row in self.rows.items() if "ttl" not in row or row["ts"] + row["ttl"] * 1000 > now}

    def arrived(self, entry: Entry) -> None:
        if self.held is None:
            self._fold(entry)
        else:
            self.held.append(entry)

    def annotate(self, seq: int, revision: int, annotations: dict[str, Any] | None) -> None:
        """Replace the annotations of a message, unless they describe an older revision."""
        self.needs_page = True  # sync returns no annotations
        row = self.rows.get(seq)
        if not row or row.get("deleted") or ("edited" in row and revision < row["edited"]["seq"]):
            return
        row = self.rows[seq] = row.copy()
        row.pop("annotations", None)
        if annotations:
            row["annotations"] = annotations

    async def update(self, link: Link) -> None:
        """Load what is missing, and then apply the held entries."""
        if self.needs_page or not await self._sync(link):
            await self._load_page(link)
        for entry in self.held or []:
            self._fold(entry)
        self.held = None

    async def _sync(self, link: Link) -> bool:
        start = self.seen
        while self.seen - start < _MAX_ENTRIES:
            part = (await link.call("sync", {"rooms": {self.room: self.seen}, "limit": _MAX_ENTRIES}))["rooms"][0]
            if "error" in part or part["gap"]:
                break
            for entry in part["messages"]:
                self._fold(entry)
            self.seen = max(self.seen, part["to"])
            if part["live"]:
                return True
        return False

    async def _load_page(self, link: Link) -> None:
        try:
            page, self.refusal = await link.call("history", {"room": self.room, "limit": 50}), None
        except MadangError as error:
            if error.is_temporary:
                raise
            page, self.refusal = {"messages": [], "head": 0}, error
        self.rows = {entry["seq"]: entry for entry in page["messages"]}
        self.seen, self.needs_page = page["head"], self.refusal is not None

    def _fold(self, entry: Entry) -> None:
        if entry["seq"] <= self.seen:
            return
        self.seen = entry["seq"]
        if is_message(entry):
            if key := entry.get("collapse_key"):
                replaced = key, entry["from"]["user"]
                self.rows = {
                    seq: row for seq, row in self.rows.items() if (row.get("collapse_key"), row["from"]["user"]) != replaced
                }
            self.rows[self.seen] = entry
            if len(self.rows) > _MAX_ENTRIES:
                del self.rows[next(iter(self.rows))]
        elif (row := self.rows.get(entry.get("target", 0))) and not row.get("deleted"):
            self.rows[row["seq"]] = _changed(row.copy(), entry)


def _changed(row: Entry, change: Entry) -> Entry:
    match change["type"]:
        case "delete":
            row = {
                "room": row["room"],
                "seq": row["seq"],
                "n": row["n"],
                "ts": row["ts"],
                "type": row["type"],
                "from": row["from"],
                "data": {},
                "deleted": True,
            }
        case "edit":
            row["data"] = change["data"]
            row.pop("open", None)
            row.pop("encoding", None)
            row.pop("annotations", None)
            if "meta" in change:
                row["meta"] = change["meta"]
            if "mentions" in change:
                row["mentions"] = change["mentions"]
            if "end" in change:
                row["end"] = change["end"]
            else:
                row["edited"] = {"seq": change["seq"], "ts": change["ts"]}
        case "reaction" if isinstance(change["data"], dict) and isinstance(change["data"].get("emoji"), str):
            counts, emoji = dict(row.get("reactions", {})), change["data"]["emoji"]
            counts[emoji] = counts.get(emoji, 0) + (1 if change["data"].get("on", True) else -1)
            row["reactions"] = {emoji: count for emoji, count in counts.items() if count > 0}
    return row
