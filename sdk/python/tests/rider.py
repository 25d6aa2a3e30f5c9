"""The rider of the Python SDK; web/test/ride/ride.mjs has its protocol."""

import asyncio
import json
import os
import sys

from madang import Chat, Room, UnavailableError


async def report(chat: Chat, room: Room) -> None:
    said = None
    while True:
        shown = [message.text for message in room.messages if message.seq]
        state = {"online": chat.status == "online", "behind": chat.is_behind, "shown": shown}
        if state != said:
            print(json.dumps(said := state), flush=True)
        await chat.changed()


async def send_file(room: Room, size: int, text: str) -> None:
    while True:
        try:
            room.send(text, files=[(await room.upload(os.urandom(size), "photo.bin"))["id"]])
            return
        except UnavailableError:
            await asyncio.sleep(1)


async def main() -> None:
    url, user, password, room_id, directory = (os.environ[f"RIDE_{name}"] for name in ("URL", "USER", "PASSWORD", "ROOM", "DIR"))
    async with Chat(url, user, password, storage=f"{directory}/chat.db") as chat, asyncio.TaskGroup() as tasks:
        room = chat.room(room_id)
        reporting = tasks.create_task(report(chat, room))
        await room.open()
        while line := await asyncio.to_thread(sys.stdin.readline):
            order = json.loads(line)
            if "send" in order:
                room.send(order["send"])
            else:
                tasks.create_task(send_file(room, order["upload"], order["text"]))
        reporting.cancel()


asyncio.run(main())
