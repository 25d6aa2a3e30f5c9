"""Converts one channel of Stream into the history of a managed room. Usage: stream.py <CHANNEL.json >HISTORY.jsonl"""

import json
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

type Object = dict[str, Any]

BACKEND = "svc~app"  # the API key of your backend, which becomes the writer of system messages


def microseconds(time: str) -> int:
    return (datetime.fromisoformat(time) - datetime.fromtimestamp(0, UTC)) // timedelta(microseconds=1)


def is_shown_to_all(message: Object) -> bool:
    is_hidden = any(message.get(key) for key in ("deleted_at", "shadowed", "restricted_visibility"))
    return message["type"] in ("regular", "reply", "system") and not is_hidden


def convert_message(message: Object, ids: dict[str, int]) -> Object:
    links = [file.get("asset_url") or file.get("image_url") for file in message.get("attachments") or []]
    writer = {"id": BACKEND} if message["type"] == "system" else message["user"]
    return {
        "id": ids[message["id"]],
        "ts": microseconds(message["created_at"]) // 1000,
        "user": writer["id"],
        "name": writer.get("name"),
        "text": "\n".join(filter(None, [message.get("text"), *links])),
        "thread": ids.get(message.get("parent_id", "")),
        "in_room": message.get("show_in_channel"),
        "reply_to": ids.get(message.get("quoted_message_id", "")),
        "pinned": message.get("pinned"),
        "mentions": [user["id"] for user in message.get("mentioned_users") or []],
        "reactions": [{"emoji": f":{r['type']}:", "users": [r["user_id"]]} for r in message.get("latest_reactions") or []],
        "meta": {"stream_id": message["id"]},
    }


def convert(state: Object) -> Iterator[Object]:
    channel = state["channel"]
    room = {"kind": "private", "managed": True, "name": channel.get("name"), "frozen": channel.get("frozen")}
    yield {"madang": "history", "version": 1, "source": f"stream:{channel['cid']}", "room": room}

    # An id is a time rather than a counter, so that a message has the same id in a newer export.
    ids: dict[str, int] = {}
    last = 0
    for message in sorted(state["messages"], key=lambda m: (microseconds(m["created_at"]), m["id"])):
        ids[message["id"]] = last = max(microseconds(message["created_at"]), last + 1)
        if is_shown_to_all(message):
            yield {"message": convert_message(message, ids)}

    marks = {mark["user"]["id"]: max(microseconds(mark["last_read"]), 0) for mark in state["read"]}
    for member in state["members"]:
        role = "operator" if member.get("channel_role") == "channel_moderator" else "member"
        yield {"member": {"user": member["user_id"], "role": role, "read": marks.get(member["user_id"])}}
    yield {"end": {}}


sys.stdout.writelines([json.dumps(line) + "\n" for line in convert(json.load(sys.stdin.buffer))])
