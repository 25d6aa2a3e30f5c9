"""Keeps the positions of a bot without a storage on the broker, as its read marks."""

from typing import Any

from ._connection import Connection
from ._errors import MadangError, log

# This private setting says that the marks are positions, because a user who has never been a bot has read nothing.
# The JavaScript library uses the same setting.
_STARTED = "madang.bot"


class BotMarks:
    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    async def have_begun(self) -> bool:
        return bool((await self._call("settings.get")).get("settings", {}).get(_STARTED))

    async def begin(self, positions: dict[str, int]) -> None:
        for room, seq in positions.items():
            await self.set(room, seq)
        await self._call("settings.set", settings={_STARTED: True})

    async def set(self, room: str, seq: int) -> None:
        await self._call("read", room=room, seq=seq)

    async def has_moved(self, room: str) -> bool:
        """Return whether the user has a position in a room, and not only the mark that came with joining."""
        members = (await self._call("members", room=room)).get("members", [])
        return any(member["user"] == self._connection.user and member.get("read", 0) > member["since"] for member in members)

    async def _call(self, name: str, **params: object) -> Any:
        try:
            return await self._connection.repeat(name, params)
        except MadangError as error:  # as when the bot has left the room
            self._connection.raise_if_ended()
            log.info("the bot's position is not kept, because %s has failed: %s", name, error)
            return {}
