"""A webhook bot with commands, link previews, polls and scheduled messages. Usage: main.py PORT

docs/build/bots.md describes its API key, webhook and environment variables.
"""

import asyncio
import logging
import os
import re
import sqlite3
import sys
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from madang import AuthenticationError, MadangError, Service, WebhookEvent, read_webhook
from madang.types import Entry
from preview import PreviewError, preview

POLL_SECONDS = 24 * 3600  # how long votes are counted
RECOUNT_SECONDS = 2
RETRY_SECONDS = 10
MAX_EVENT_BYTES = 4 << 20
LINK = re.compile(r"https?://[^\s<>\"]{1,1000}(?![^\s<>\"])")
POLL = re.compile(r"/poll ([^|]{1,200})((?:\|[^|]{1,50}){2,10})")
LATER = re.compile(r"/later ([0-9]{1,4})([smhd]) (.+)", re.DOTALL)
UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}

log = logging.getLogger("bot")
secret = os.environ["MADANG_WEBHOOK_SECRET"]
service = Service(os.environ["MADANG_URL"], os.environ["MADANG_KEY"])
annotating = asyncio.Lock()
# A job is a /poll or /later message to read again at the Unix time in due. Its text stays on the node.
db = sqlite3.connect("bot.db", autocommit=True)
db.execute("CREATE TABLE IF NOT EXISTS jobs (room TEXT, seq INTEGER, due REAL, PRIMARY KEY (room, seq))")


def text_of(data: object) -> str:
    """Return data.text, or an empty string, because a user can send any JSON as data."""
    return text if isinstance(data, dict) and isinstance(text := data.get("text"), str) else ""


def annotations_of(message: Entry) -> dict[str, object]:
    return found if isinstance(found := message.get("annotations"), dict) else {}


async def read(room: str, seq: int) -> Entry | None:
    """Return a text message in its current form, or None if it is deleted, expired or still streaming."""
    page = await service.call("history", room=room, before=seq + 1, limit=1, consistency="strong")
    found = (m for m in page["messages"] if m["seq"] == seq and m["type"] == "text")
    return next((m for m in found if not m.get("deleted") and not m.get("open")), None)


async def annotate(message: Entry, key: str, value: object) -> None:
    """Set one annotation and keep the others. The node refuses it if the message has been edited since it was read."""
    room, seq = message["room"], message["seq"]
    version = message["edited"]["seq"] if "edited" in message else seq
    async with annotating:
        if current := await read(room, seq):
            annotations = annotations_of(current) | {key: value}
            await service.call("message.annotate", room=room, seq=seq, annotations=annotations, if_ver=version)


def add_job(message: Entry) -> None:
    db.execute("INSERT OR REPLACE INTO jobs VALUES (?, ?, ?)", (message["room"], message["seq"], time.time()))


def help_command(message: Entry) -> str:
    return "Commands: `/poll Lunch? | 👍 Pizza | 🎉 Sushi` and `/later 10m Tea is ready`"


def poll_command(message: Entry) -> str:
    return "React to the poll to vote." if POLL.fullmatch(text_of(message["data"])) else help_command(message)


def later_command(message: Entry) -> str:
    if not LATER.fullmatch(text_of(message["data"])):
        return help_command(message)
    add_job(message)
    return "Scheduled. Delete your command to cancel."


COMMANDS: dict[str, Callable[[Entry], str]] = {"/help": help_command, "/poll": poll_command, "/later": later_command}


async def handle(event: WebhookEvent) -> None:
    """Handle a new or edited message. This is idempotent, because an event can arrive twice."""
    entry, is_new = event["data"], event["type"] == "message.created"
    text = text_of(entry.get("data"))
    if event["type"] not in ("message.created", "message.edited") or not (text.startswith("/") or LINK.search(text)):
        return
    room, seq = entry["room"], entry["seq" if is_new else "target"]
    if not (message := await read(room, seq)):
        return
    text = text_of(message["data"])
    if POLL.fullmatch(text):
        add_job(message)
    elif not is_new:  # the edit may have changed the delay of a waiting /later
        db.execute("UPDATE jobs SET due = ? WHERE room = ? AND seq = ?", (time.time(), room, seq))
    if is_new and not message["from"]["user"].startswith("svc~") and (command := COMMANDS.get(text.partition(" ")[0])):
        await service.post(room, command(message), cid=f"re-{seq}", reply_to=seq, thread=message.get("thread"))
    if (link := LINK.search(text)) and "link" not in annotations_of(message):
        try:
            await annotate(message, "link", await preview(link[0].rstrip(".,;:!?)")))
        except PreviewError as error:
            log.warning("no preview for %s/%d: %s", room, seq, error)


async def run_job(message: Entry) -> float | None:
    """Count a poll or send a scheduled message. Return when to run again, or None if the job is done."""
    text, sent_at = text_of(message["data"]), message["ts"] / 1000
    if poll := POLL.fullmatch(text):
        # Reactions cause no events in large rooms, but the history has their counts in rooms of any size.
        # Keyboards differ in whether they append U+FE0F to an emoji.
        counts = {emoji.replace("\ufe0f", ""): count for emoji, count in message.get("reactions", {}).items()}
        options = [option.strip() for option in poll[2].split("|")[1:]]
        votes = {option: counts.get(option.partition(" ")[0].replace("\ufe0f", ""), 0) for option in options}
        result = {"question": poll[1].strip(), "votes": votes}
        if annotations_of(message).get("poll") != result:
            await annotate(message, "poll", result)
        return time.time() + RECOUNT_SECONDS if time.time() < sent_at + POLL_SECONDS else None
    if later := LATER.fullmatch(text):
        if (due := sent_at + int(later[1]) * UNIT_SECONDS[later[2]]) > time.time():
            return due
        author = service.as_user(message["from"]["user"])  # so that a mute or ban applies
        await author.post(message["room"], later[3], cid=f"later-{message['seq']}", thread=message.get("thread"))
    return None


def should_retry(error: MadangError) -> bool:
    """Report whether the node is unavailable, or the bot's key must be fixed. Neither may lose any work."""
    return error.is_temporary or isinstance(error, AuthenticationError)


async def run_due_jobs() -> None:
    for room, seq, due in db.execute("SELECT * FROM jobs WHERE due <= ? ORDER BY due", (time.time(),)).fetchall():
        try:
            again = await run_job(message) if (message := await read(room, seq)) else None
        except MadangError as error:
            log.warning("job %s/%d failed: %s", room, seq, error)
            again = time.time() + RETRY_SECONDS if should_retry(error) else None
        # Comparing due keeps a job that an edit has renewed in the meantime.
        if again:
            db.execute("UPDATE jobs SET due = ? WHERE room = ? AND seq = ? AND due = ?", (again, room, seq, due))
        else:
            db.execute("DELETE FROM jobs WHERE room = ? AND seq = ? AND due = ?", (room, seq, due))


class Receiver(BaseHTTPRequestHandler):
    """Responds only after an event is handled, so that the node resends the event after a crash."""

    loop: asyncio.AbstractEventLoop
    timeout = 20

    def do_POST(self) -> None:
        self.send_response_only(self.receive())
        self.end_headers()

    def receive(self) -> int:
        length = self.headers.get("Content-Length", "")
        try:
            body = self.rfile.read(min(int(length), MAX_EVENT_BYTES)) if length.isdecimal() else b""
            event = read_webhook(secret, body, dict(self.headers.items()))
        except AuthenticationError as error:
            log.warning("%s", error)
            return 401
        try:
            asyncio.run_coroutine_threadsafe(handle(event), self.loop).result()
        except MadangError as error:
            log.warning("event %s failed: %s", event["id"], error)
            return 503 if should_retry(error) else 204
        return 204


async def main(port: int) -> None:
    Receiver.loop = asyncio.get_running_loop()
    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", port), Receiver).serve_forever, daemon=True).start()
    print(f"Listening on 127.0.0.1:{port}", file=sys.stderr)
    while True:
        await run_due_jobs()
        await asyncio.sleep(0.25)


if __name__ == "__main__":
    logging.basicConfig()
    asyncio.run(main(int(sys.argv[1])))
