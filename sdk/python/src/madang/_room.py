"""What a user does in one room."""

import asyncio
import re
from dataclasses import dataclass, field
from typing import Unpack

from ._caller import given
from ._connection import Connection
from ._errors import BadRequestError, NotFoundError
from ._message import Envelope, Message, StreamEnvelope, envelope_of, is_message
from ._outbox import Item, Outbox
from ._room_list import RoomList
from ._stream import StreamWriter, Tokens
from ._timelines import Timelines
from ._upload import File, Upload
from .types import StreamState, UploadedFile

_TYPING_INTERVAL = 3


@dataclass(frozen=True)
class Parts:
    """The parts of a chat that all its rooms share."""

    connection: Connection
    listed: RoomList
    outbox: Outbox
    timelines: Timelines
    typing: set[str] = field(default_factory=set)  # rooms whose indicator is too new to repeat


class Room:
    """A room, as Chat.room returns it. Only `messages` needs `open`."""

    def __init__(self, room: str, parts: Parts) -> None:
        self.id = _topic_level("room", room)
        self._parts, self._connection = parts, parts.connection

    async def post(self, text: str | None = None, **fields: Unpack[Envelope]) -> Message:
        """Return when the message is stored, or raise its refusal. It waits through lost connections and rate limits."""
        item = self._add(text, fields)
        item.is_awaited = True
        while not (item.seq and self._connection.has_been_online):  # the caller can rely on the list of rooms
            if item.is_refused and item.error:
                self._parts.outbox.remove(item)
                raise item.error
            await self._connection.changed()
        return item.message(self._connection.user)

    def send(self, text: str | None = None, **fields: Unpack[Envelope]) -> Message:
        """Put a message into the outbox. After a refusal it stays in `messages`, until retry or discard."""
        return self._add(text, fields).message(self._connection.user)

    def retry(self, message: Message) -> None:
        if item := self._refused(message):
            self._parts.outbox.retry(item)

    def discard(self, message: Message) -> None:
        if item := self._refused(message):
            self._parts.outbox.remove(item)

    def cancel(self, message: Message) -> bool:
        """Take a message out of the outbox. Return False if that is too late.

        A message that was on its way when the connection broke may be stored all the same, and then appears again.
        """
        item = self._unsent(message)
        return item is not None and self._parts.outbox.cancel(item)

    async def stream(self, tokens: Tokens, *, max_silence: float = 600, **fields: Unpack[StreamEnvelope]) -> StreamState:
        """Send a message that grows, and return its end. Stop cancels the source.

        It raises TimeoutError if the source takes more than max_silence seconds for one token.
        """
        return await StreamWriter(self._connection, self.id, tokens, max_silence).write(given(fields))

    async def history(self, message: Message, limit: int = 20) -> list[Message]:
        """Return the texts among the `limit` messages before a message, and then that message. In a thread, it reads the thread.

        Silent messages and interrupted streams are left out.
        """
        params = given({"room": self.id, "thread": message.thread, "before": message.seq, "limit": limit})
        earlier = map(Message, (await self._connection.repeat("history", params))["messages"])
        return [*(m for m in earlier if m.text and not m.entry.get("silent") and m.entry.get("end") != "interrupted"), message]

    async def upload(self, file: File, name: str | None = None, *, original: bool = False) -> UploadedFile:
        """Upload bytes, or the file at a path. Give its id to post. A large file outlasts outages.

        The node refuses a photo or video whose location it cannot remove. With original it keeps all metadata.
        """
        return await Upload(self._connection.api, self._connection.authorized, self.id, file, name, original).run()

    async def open(self) -> None:
        """Load the newest page into `messages`, and keep them current until close."""
        self._connection.hurry()
        timeline = self._parts.timelines.open(self.id)
        while timeline.is_open and timeline.held is not None:
            await self._connection.changed()
        is_new_direct = isinstance(timeline.refusal, NotFoundError) and self.id.startswith("dm~")
        if timeline.refusal and not is_new_direct:
            self.close()
            raise timeline.refusal

    def close(self) -> None:
        self._parts.timelines.close(self.id)

    @property
    def messages(self) -> list[Message]:
        """The loaded messages with their edits and reactions, and then those of the outbox."""
        user = self._connection.user
        stored = [Message(entry) for entry in self._parts.timelines.entries(self.id)]
        own = {message.entry.get("cid") for message in stored if message.user == user}
        unsent = [
            item.message(user) for item in self._parts.outbox.items.values() if item.room == self.id and item.cid not in own
        ]
        return stored + [message for message in unsent if is_message(message.entry) or message.status == "refused"]

    def mark_read(self, message: Message) -> None:
        self._parts.listed.mark_read(self.id, message.seq)

    def typing(self) -> None:
        """Show the typing indicator for 6 s. Without a connection nothing happens."""
        if (link := self._connection.link) and self.id not in self._parts.typing:
            self._parts.typing.add(self.id)
            asyncio.get_running_loop().call_later(_TYPING_INTERVAL, self._parts.typing.discard, self.id)
            link.publish(f"rooms/{self.id}/live/typing/{self._connection.user}", "1")

    def _add(self, text: str | None, fields: Envelope) -> Item:
        envelope = envelope_of(text, fields)
        return self._parts.outbox.add(self.id, _topic_level("type", envelope.pop("type", "text")), envelope)

    def _unsent(self, message: Message) -> Item | None:
        return self._parts.outbox.items.get(f"{self.id}/{message.entry.get('cid')}")

    def _refused(self, message: Message) -> Item | None:
        item = self._unsent(message)
        return item if item and item.is_refused else None


def _topic_level(what: str, name: str) -> str:
    if not re.fullmatch(r"[\w.:@=|~-]{1,300}", name, re.ASCII):
        remedy = "use letters, digits and . _ : - (in user ids also @ | =)"
        raise BadRequestError("bad_payload", f"{name!r} is not a valid {what}; {remedy}")
    return name
