"""Converts one channel of Stream into the history of a managed room. Usage: stream.py <CHANNEL.json >HISTORY.jsonl

It counts on stderr what it leaves out.
"""

import json
import sys
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any

type Object = dict[str, Any]

BACKEND = "svc~app"  # the API key of your backend, which becomes the writer of system messages
FOREVER = 2**53 - 1

# The reactions of Stream's own components. Add those of your app, or they become text such as :party:.
EMOJI = {"like": "👍", "love": "❤️", "haha": "😂", "wow": "😮", "sad": "😢", "angry": "😠", "thumbs_up": "👍", "thumbs_down": "👎"}

left_out = Counter[str]()


def microseconds(time: str) -> int:
    return (datetime.fromisoformat(time) - datetime.fromtimestamp(0, UTC)) // timedelta(microseconds=1)


def user_id(of: Object) -> str:
    return str(of.get("user_id") or of["user"]["id"])


def why_hidden(message: Object, channel: Object) -> str | None:
    truncated = channel.get("truncated_at")
    if message.get("deleted_at") or (truncated and microseconds(message["created_at"]) < microseconds(truncated)):
        return "deleted messages"
    if message.get("shadowed") or message.get("restricted_visibility"):
        return "messages that only some members could see"
    if message["type"] in ("deleted", "ephemeral", "error"):
        return f"messages of the type {message['type']}"
    if message["type"] not in ("regular", "reply", "system"):
        sys.exit(f"Message {message['id']} has the unknown type {message['type']}. Add it to why_hidden, as shown or as hidden.")
    return None


def place_text(place: Object) -> str:
    return f"geo:{place['latitude']},{place['longitude']}"


def attachment_text(attachment: Object) -> str | None:
    if attachment.get("og_scrape_url"):  # the text has this link already
        left_out["link previews"] += 1
        return None
    if attachment.get("latitude") is not None:
        return place_text(attachment)
    gif = (attachment.get("giphy") or {}).get("original") or {}
    addresses = [gif.get("url"), *map(attachment.get, ("asset_url", "image_url", "thumb_url", "title_link"))]
    address = next(filter(None, addresses), None)
    if address:
        return str(address)
    left_out["attachments without an address, apart from their title"] += 1
    return str(attachment.get("title") or attachment.get("text") or attachment.get("fallback") or f"[{attachment.get('type')}]")


def text_of(message: Object) -> str:
    lines = [message.get("text"), *map(attachment_text, message.get("attachments") or [])]
    if place := message.get("shared_location"):
        lines.append(place_text(place))
    if poll := message.get("poll"):
        votes = poll.get("vote_counts_by_option") or {}
        lines += [poll["name"], *(f"- {option['text']}: {votes.get(option['id'], 0)}" for option in poll["options"])]
    return "\n".join(filter(None, lines))


def reactions_of(message: Object) -> list[Object]:
    listed = message.get("latest_reactions") or []
    counted = sum((message.get("reaction_counts") or {}).values())
    left_out["reactions that the export only counts"] += max(counted - len(listed), 0)
    return [{"emoji": r.get("emoji_code") or EMOJI.get(r["type"], f":{r['type']}:"), "users": [user_id(r)]} for r in listed]


def convert_message(message: Object, ids: dict[str, int]) -> Object:
    writer = {"id": BACKEND} if message["type"] == "system" else message.get("user") or {"id": "deleted~"}
    return {
        "id": ids[message["id"]],
        "ts": microseconds(message["created_at"]) // 1000,
        "user": writer["id"],
        "name": writer.get("name"),
        "text": text_of(message),
        "thread": ids.get(message.get("parent_id", "")),
        "in_room": message.get("show_in_channel"),
        "reply_to": ids.get(message.get("quoted_message_id", "")),
        "pinned": message.get("pinned"),
        "mentions": [user["id"] for user in message.get("mentioned_users") or []],
        "reactions": reactions_of(message),
        "meta": {"stream_id": message["id"]},
    }


def why_no_member(member: Object, channel: Object) -> str | None:
    is_invited = member.get("invited") and not member.get("invite_accepted_at")
    if is_invited or member.get("invite_rejected_at") or member.get("deleted_at"):
        return "users who have left, or have not accepted their invitation"
    return "members of a disabled channel" if channel.get("disabled") else None


def convert_member(member: Object, read: int | None) -> Object:
    is_moderator = member.get("channel_role") == "channel_moderator" or member.get("is_moderator")
    user = member.get("user") or {}
    line = {"user": user_id(member), "role": "operator" if is_moderator else "member", "read": read}
    for banned in (user, member):  # from the whole app, or from this channel
        until = microseconds(banned["ban_expires"]) // 1000 if banned.get("ban_expires") else FOREVER
        for flag, field in (("banned", "banned_until"), ("shadow_banned", "muted_until")):
            if banned.get(flag):
                line |= {"role": "member", field: max(until, int(line.get(field) or 0))}
    return line


def convert(state: Object) -> Iterator[Object]:
    channel = state["channel"]
    room = {"kind": "private", "managed": True, "name": channel.get("name"), "frozen": channel.get("frozen")}
    yield {"madang": "history", "version": 1, "source": f"stream:{channel['cid']}", "room": room}

    # An id is a time rather than a counter, so that a message has the same id in a newer export.
    ids: dict[str, int] = {}
    last = 0
    for message in sorted(state.get("messages") or [], key=lambda m: (microseconds(m["created_at"]), m["id"])):
        ids[message["id"]] = last = max(microseconds(message["created_at"]), last + 1)
        if why := why_hidden(message, channel):
            left_out[why] += 1
        else:
            yield {"message": convert_message(message, ids)}

    marks = {user_id(mark): max(microseconds(mark["last_read"]), 0) for mark in state.get("read") or []}
    for member in state.get("members") or []:
        if why := why_no_member(member, channel):
            left_out[why] += 1
        else:
            yield {"member": convert_member(member, marks.get(user_id(member)))}
    yield {"end": {}}


exported = json.load(sys.stdin.buffer)
if not isinstance(exported, dict):
    sys.exit("The file has several channels. Convert one at a time, such as the output of jq '.[0]'.")
sys.stdout.writelines([json.dumps(line) + "\n" for line in convert(exported)])
sys.stderr.writelines(f"left out: {what}: {count}\n" for what, count in (+left_out).items())
