"""A bot whose namespace moves to another cluster."""

import asyncio
import subprocess

from world import BINARY, HTTP, Node, story, until, wait_for_bot

from madang import Chat


@story
async def test_bot_follows_its_namespace(tmp_path):
    async def echo(message, room):
        if message.text:
            await room.post(message.text.upper(), cid=f"re-{message.seq}")

    def texts():
        return [message.text for message in room.messages if message.text]

    backup = tmp_path / "backup"
    for name in ("old", "new", "backup"):
        (tmp_path / name).mkdir()
    new = Node(tmp_path / "new")
    with Node(tmp_path / "old", f"backup.url={backup}") as old:
        async with Chat(old.url, "shop/ann", "x") as ann, Chat(old.url, "shop/echo", "x") as bot:
            handling = asyncio.create_task(bot.handle(echo))
            room = await wait_for_bot(old.url, ann, "echo")
            await room.post("before")
            await until(lambda: "BEFORE" in texts() and list(backup.glob("**/bases/*")))
            token = HTTP.post(f"{old.url}/api/v1/auth/login", json={"user": "admin", "password": "x"}).json()["token"]
            move = f"namespace move shop {backup} --to {new.url} --dev --data-dir data --server {old.url} --token {token}"
            await asyncio.to_thread(subprocess.run, [BINARY, *move.split()], cwd=tmp_path / "new", check=True)
            room.send("between")
            with new:
                await until(lambda: "BETWEEN" in texts())
                assert texts() == ["before", "BEFORE", "between", "BETWEEN"]
                handling.cancel()
                async with Chat(old.url, "shop/ann", "x") as later:  # its login goes to the old address
                    assert (await later.room(room.id).upload(b"content"))["size"] == 7
