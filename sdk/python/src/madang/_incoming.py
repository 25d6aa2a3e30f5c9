"""Leaves out malformed entries, so that one of them hides no room (rule 15 of docs/build/clients.md)."""

from typing import Any

from ._errors import log
from .types import Entry

_REQUIRED = {"room": str, "seq": int, "n": int, "ts": int, "type": str}
_OPTIONAL = {"target": int, "reply_to": int, "thread": int, "ttl": int, "mentions": list, "reactions": dict}


def _has(value: Any, fields: dict[str, type]) -> bool:
    return isinstance(value, dict) and all(isinstance(value.get(name), kind) for name, kind in fields.items())


def _is_entry(value: Any) -> bool:
    if not _has(value, _REQUIRED) or not _has(value.get("from"), {"user": str}):
        return False
    return all(isinstance(value[name], kind) for name, kind in _OPTIONAL.items() if name in value)


def read_entries(values: list[Any]) -> list[Entry]:
    """Return the well-formed entries of a room."""
    entries = []
    for value in values:
        if _is_entry(value):
            value.setdefault("data", {})
            entries.append(value)
        else:
            log.warning("a malformed entry is left out")
    return entries


def read_rows(values: list[Any]) -> list[Any]:
    """Return the rows of a list of rooms, without malformed previews."""
    rows = [row for row in values if _has(row, {"room": str})]
    for row in rows:
        if not _has(row.get("last"), {"seq": int, "ts": int}):
            row.pop("last", None)
    return rows


def pages_of(call: str, result: Any) -> list[Any]:
    """Return the parts of a result that have entries."""
    if call == "sync":
        return [part for part in result["rooms"] if "messages" in part]
    return [result] if call in ("history", "search", "threads.list") else []


def read_result(call: str, params: dict[str, Any], result: Any) -> Any:
    """Return a result without its malformed entries. Those of the inbox and the broadcasts have other fields, and stay."""
    for page in pages_of(call, result):
        if not page.get("room", params.get("room", "")).startswith(("inbox~", "broadcast~")):
            page["messages"] = read_entries(page["messages"])
    if call in ("home", "rooms.list"):
        result["rooms"] = read_rows(result["rooms"])
    return result
