"""A bot whose storage meets real nodes at other addresses, and other data at its address."""

import asyncio
import shutil
import subprocess

import pytest
from world import BINARY, HTTP, Node, story, until, wait_for_bot

from madang import AuthenticationError, Chat


async def handled_until(last, bot):
    texts = []
    handling = asyncio.create_task(bot.handle(lambda message, _: asyncio.sleep(0, texts.append(message.text))))
    await until(lambda: last in texts or handling.done())
    handling.cancel()
    await asyncio.wait([handling])
    return [text for text in texts if text]


async def leave_bot_behind(node, storage):
    """Leave a message in the bot's outbox, and a question that it has not handled."""
    async with Chat(node.url, "ann", "x") as ann, Chat(node.url, "bot", "x", storage=storage) as bot:
        handling = asyncio.create_task(bot.handle(lambda *_: asyncio.sleep(0)))
        room = await wait_for_bot(node.url, ann, "bot")
        handling.cancel()
        bot.pause()
        await until(lambda: bot.status == "paused")
        bot.direct("ann").send("unsent")
        await room.post("question")


async def texts_of(chat):
    return [
        entry["data"]["text"] for entry in (await chat.call("history", room="dm~ann~bot"))["messages"] if "text" in entry["data"]
    ]


@pytest.mark.parametrize("has_password", [True, False])
@story
async def test_outbox_and_position_continue_at_another_address(tmp_path, has_password):
    with Node(tmp_path) as node:
        await leave_bot_behind(node, tmp_path / "db")
    former = node.url
    with Node(tmp_path) as node:
        for _ in range(2):  # The first start must not make the address a known one.
            async with Chat(node.url, "bot", storage=tmp_path / "db") as bot:
                with pytest.raises(AuthenticationError, match="give Chat the password"):
                    await bot.call("whoami")
        password, urls = ("x", []) if has_password else (None, [former])
        async with Chat(node.url, "bot", password, urls=urls, storage=tmp_path / "db") as bot:
            bot.direct("ann").send("early")
            assert await handled_until("question", bot) == ["question"]
            await bot.direct("ann").post("late")
            assert await texts_of(bot) == ["question", "unsent", "early", "late"]


@story
async def test_copy_at_the_same_address_gets_no_outbox_and_no_position(tmp_path):
    def madang(line):
        subprocess.run([BINARY, *line.split()], cwd=tmp_path, check=True)

    with Node(tmp_path) as node:
        await leave_bot_behind(node, tmp_path / "db")
        token = HTTP.post(f"{node.url}/api/v1/auth/login", json={"user": "admin", "password": "x"}).json()["token"]
        madang(f"backup backup --server {node.url} --token {token}")
    (tmp_path / "data").rename(tmp_path / "original")
    madang("restore backup --copy --dev --data-dir data")
    with node:
        async with Chat(node.url, "ann", "x") as ann, Chat(node.url, "bot", "x", storage=tmp_path / "db") as bot:
            handling = asyncio.create_task(handled_until("drill", bot))
            await until(lambda: bot.status == "online")
            await ann.direct("bot").post("drill")
            assert await handling == ["drill"]
            assert await texts_of(ann) == ["question", "drill"]
    shutil.rmtree(tmp_path / "data")
    (tmp_path / "original").rename(tmp_path / "data")
    with node:
        async with Chat(node.url, "bot", storage=tmp_path / "db") as bot:
            assert await handled_until("question", bot) == ["question"]
            await bot.direct("ann").post("late")
            assert await texts_of(bot) == ["question", "unsent", "late"]
