"""A bot whose node is restored from a backup that lacks its room."""

import asyncio
import shutil
import subprocess

from world import BINARY, HTTP, Node, story, until, wait_for_bot

from madang import Chat


@story
async def test_bot_answers_in_a_room_that_begins_again(tmp_path):
    handled = {}

    async def note(message, _room):
        handled[message.text] = message.seq

    async def madang(line):
        await asyncio.to_thread(subprocess.run, [BINARY, *line.split()], cwd=tmp_path, check=True)

    with Node(tmp_path) as node:
        token = HTTP.post(f"{node.url}/api/v1/auth/login", json={"user": "admin", "password": "x"}).json()["token"]
        await madang(f"backup empty --server {node.url} --token {token}")
        async with Chat(node.url, "ann", "x") as ann, Chat(node.url, "echo", "x") as bot:
            handling = asyncio.create_task(bot.handle(note))
            room = await wait_for_bot(node.url, ann, "echo")
            await room.post("lost")
            await until(lambda: "lost" in handled)
            node.__exit__()
            shutil.rmtree(tmp_path / "data")
            await madang("restore empty --dev --data-dir data")
            node.__enter__()
            await room.post("again")
            await until(lambda: "again" in handled)
            assert handled["again"] > 2**44
            handling.cancel()
