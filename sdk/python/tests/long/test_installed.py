"""The SDK in an empty project, with a bot and a node that are killed."""

import asyncio
import shutil
import subprocess
import sys

import pytest
from world import ROOT, Node, Program, story, until, wait_for_bot

from madang import Chat

ECHO = """
import asyncio, sys
import madang

async def answer(message: madang.Message, room: madang.Room) -> None:
    if message.text:
        await room.post(message.text, cid=f"re-{message.seq}")

async def wrong(chat: madang.Chat) -> str:  # mypy --strict fails if it finds no error here
    await chat.call("history", limit="1")  # type: ignore[call-overload]
    return (await chat.call("history", room="r"))["head"]  # type: ignore[return-value]

assert "site-packages" in madang.__file__
asyncio.run(madang.Chat(sys.argv[1], "echo", "x", storage="echo.db").handle(answer))
"""


@pytest.fixture(params=["wheel", "git", "manual"])
def python(request, tmp_path, monkeypatch):
    def run(script):
        subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True)

    monkeypatch.delenv("PYTHONPATH", raising=False)
    shutil.copytree(ROOT / "sdk/python", tmp_path / "sdk/python")
    (tmp_path / "echo.py").write_text(ECHO)
    install = {
        "wheel": "pip wheel --no-deps ./sdk/python; pip install madang-*.whl",
        "git": "git init; git add sdk; git -c user.name=t -c user.email=t@example.com commit -m t;"
        f"pip install 'git+{tmp_path.as_uri()}#subdirectory=sdk/python'",
        "manual": (ROOT / "docs/build/python.md").read_text().split("```sh\n")[1].split("\n")[0],
    }[request.param]
    run(f"{sys.executable} -m venv env; . env/bin/activate; {install}; rm -r sdk")
    if request.param == "wheel":
        run(f"{sys.executable} -m mypy --strict --python-executable env/bin/python echo.py")
    return tmp_path / "env/bin/python"


@story
async def test_kills_lose_and_double_nothing(python, tmp_path):
    texts = [str(number) for number in range(300)]
    with Node(tmp_path) as node, Program(python, "echo.py", node.url, cwd=tmp_path) as bot:
        async with Chat(node.url, "ann", "x") as ann:
            room = await wait_for_bot(node.url, ann, "echo")

            def texts_of(user):
                return [message.text for message in room.messages if message.user == user and message.text]

            for turn, victim in enumerate([node, bot] * 3):
                for text in texts[50 * turn :][:50]:
                    room.send(text)
                while len(texts_of("echo")) < 50 * turn + 5:
                    await ann.changed()
                victim.kill_and_restart()
            await until(lambda: texts[-1] in texts_of("echo"))
            assert texts_of("ann") == texts_of("echo") == texts


@story
async def test_stream_outlives_its_node(tmp_path):
    async def tokens():
        for token, text in (("안녕", "안녕"), (" you", "안녕 you")):
            yield token
            await until(lambda: room.messages and reader.status == "online")
            while (await reader.call("stream.get", room=room.id, seq=1))["text"] != text:
                yield ""
            killed = asyncio.create_task(asyncio.to_thread(node.kill_and_restart))
            while reader.status == "online":
                await reader.changed()
            await killed

    with Node(tmp_path) as node:
        async with Chat(node.url, "ann", "x") as reader, Chat(node.url, "bot", "x") as bot:
            room = reader.direct("bot")
            await room.open()
            assert (await bot.direct("ann").stream(tokens()))["end"] == "done"
            await until(lambda: [message.text for message in room.messages] == ["안녕 you"])
