"""Today's SDK opens the storage that the SDK of each release has written, with today's node on the data of that time."""

import asyncio
import base64
import gzip
import json
import os
import time
from pathlib import Path
from typing import Any

import pytest
from world import ROOT, Node, story, token_of, until

from madang import AuthenticationError, Chat, Message, Room

TESTDATA = ROOT / "internal/test/golden/testdata"
WITHOUT_SDK = {"make", "5798eb3", "10e6f18", "bc1337a"}
WITHOUT_LINEAGE = {*WITHOUT_SDK, "192c577"}
WITHOUT_CLOCK_AND_SUBJECT = {*WITHOUT_LINEAGE, "fe15de5"}
CLOCK_ERROR = 600  # seconds by which the recording machine is ahead of its node
SETTINGS = ("node.name=n1", "limits.disk_reserve=0", "auth.renewal_ttl=36500d", "auth.login_ttl=1h")


def write_fixture(directory: Path, **fields: object) -> None:
    files = {}
    for path in (directory / "storage", *filter(Path.is_file, (directory / "data").rglob("*"))):
        content = path.read_bytes()  # the log allocates megabytes of zeros
        files[str(path.relative_to(directory))] = len(content), base64.b64encode(content.rstrip(b"\0")).decode()
    text = json.dumps({"saved_at": time.time(), "files": files, **fields})
    Path(os.environ["MADANG_GOLDEN"], "python.json.gz").write_bytes(gzip.compress(text.encode()))


def unpack_fixture(release: str, directory: Path) -> dict[str, Any]:
    fixture = json.loads(gzip.decompress((TESTDATA / release / "python.json.gz").read_bytes()))
    for name, (size, content) in fixture["files"].items():
        (directory / name).parent.mkdir(0o700, parents=True, exist_ok=True)
        (directory / name).write_bytes(base64.b64decode(content))
        os.truncate(directory / name, size)
    return fixture


def screen_of(chat: Chat) -> dict[str, Any]:
    return {
        "rooms": [[row["room"], row["name"], row["unread"]] for row in chat.rooms if row["room"] == "fruit"],
        "messages": [[m.seq, m.user, m.text, m.status, m.problem] for m in chat.room("fruit").messages],
    }


async def device_of(chat: Chat) -> str:
    return next(row["device"] for row in (await chat.call("devices.list"))["devices"] if row.get("current"))


def start_bot(chat: Chat, handled: list[str]) -> asyncio.Task[None]:
    async def work(message: Message, _room: Room) -> None:
        handled.append(message.text)
        if message.text == "plum":
            await asyncio.Event().wait()  # the position stays before this message

    return asyncio.create_task(chat.handle(work))


@pytest.mark.skipif("MADANG_GOLDEN" not in os.environ, reason="only scripts/golden.sh runs this")
@story
async def test_record(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "time", lambda real=time.time: real() + CLOCK_ERROR)
    with Node(tmp_path, *SETTINGS) as node:
        token = token_of(node.url, "cat")
        ann = Chat(node.url, "ann", "x", storage=tmp_path / "storage", saves_messages=True)
        async with Chat(node.url, "bob", "x") as bob, ann:
            await bob.call("room.create", room="fruit", kind="private", name="Fruit", members=["ann"])
            room, handled = ann.room("fruit"), []
            await until(lambda: screen_of(ann)["rooms"])
            bot = start_bot(ann, handled)
            await room.open()
            await bob.room("fruit").post("apple")
            await room.post("pear")
            await bob.room("fruit").post("plum")
            room.send("refused", mentions=["no user"])
            await until(lambda: handled == ["apple", "plum"] and room.messages[-1].status == "refused")
            bot.cancel()
            device = await device_of(ann)
            ann.pause()
            await until(lambda: ann.status == "paused")
            room.send("unsent")
            screen = screen_of(ann)
    async with Chat(node.url, "visitor", lambda: asyncio.sleep(0, token), storage=tmp_path / "storage") as visitor:
        visitor.room("questions").send("before the first connection")
        await until(lambda: visitor._store.all("subject"))
    write_fixture(tmp_path, url=node.url, screen=screen, device=device)


@pytest.mark.parametrize("release", sorted(set(os.listdir(TESTDATA)) - WITHOUT_SDK))
@story
async def test_storage_of_a_release_opens(release: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    fixture = unpack_fixture(release, tmp_path)
    # Two hours later the token has expired, so the SDK needs its refresh token. The outbox lasts for three days.
    shift = fixture["saved_at"] + 7200 - time.monotonic()
    monkeypatch.setattr(time, "time", lambda: time.monotonic() + shift)
    with Node(tmp_path, *SETTINGS) as node:
        storage = tmp_path / "storage"  # its rows name the broker, and all test ports have five digits
        storage.write_bytes(storage.read_bytes().replace(fixture["url"].encode(), node.url.encode()))
        ann, handled = Chat(node.url, "ann", storage=storage, saves_messages=True), []
        ann.pause()
        async with ann:
            assert screen_of(ann) == fixture["screen"]
            bot = start_bot(ann, handled)
            ann.resume()
            await until(lambda: handled)
            assert handled == ["plum"]
            bot.cancel()
            await ann.room("fruit").post("new")  # it follows the outbox
            stored = map(Message, (await ann.call("history", room="fruit"))["messages"])
            assert [message.text for message in stored if message.text] == ["apple", "pear", "plum", "unsent", "new"]
            await ann.log_out()
        async with Chat(node.url, "ann", "x", storage=storage) as ann:
            assert fixture["device"] == await device_of(ann)


@pytest.mark.parametrize("release", sorted(set(os.listdir(TESTDATA)) - WITHOUT_LINEAGE))
@story
async def test_saved_lineage_finds_the_outbox(release: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shift = unpack_fixture(release, tmp_path)["saved_at"] - time.monotonic()
    monkeypatch.setattr(time, "time", lambda: time.monotonic() + shift)
    with Node(tmp_path, *SETTINGS) as node:
        other_address = node.url.replace("127.0.0.1", "localhost")
        for _ in range(2):
            async with Chat(other_address, "ann", storage=tmp_path / "storage") as ann:
                with pytest.raises(AuthenticationError, match="give Chat the password"):  # The refresh token stays home.
                    await ann.call("whoami")
        async with Chat(other_address, "ann", "x", storage=tmp_path / "storage") as ann:
            await ann.room("fruit").post("new")
            stored = map(Message, (await ann.call("history", room="fruit"))["messages"])
            assert [message.text for message in stored if message.text] == ["apple", "pear", "plum", "unsent", "new"]


@pytest.mark.parametrize("release", sorted(set(os.listdir(TESTDATA)) - WITHOUT_CLOCK_AND_SUBJECT))
@story
async def test_saved_clock_and_subject_apply(release: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    fixture, storage = unpack_fixture(release, tmp_path), tmp_path / "storage"
    monkeypatch.setattr(time, "time", lambda: fixture["saved_at"])
    with Node(tmp_path, *SETTINGS) as node:
        storage.write_bytes(storage.read_bytes().replace(fixture["url"].encode(), node.url.encode()))
        async with Chat(node.url, "visitor", lambda: asyncio.sleep(0, token_of(node.url, "dan")), storage=storage) as visitor:
            assert visitor._connection.api.nodes.clock.now() / 1000 == pytest.approx(time.time() - CLOCK_ERROR, abs=10)
            with pytest.raises(AuthenticationError, match="belongs to dan"):
                await visitor.call("whoami")
        async with Chat(node.url, "visitor", lambda: asyncio.sleep(0, token_of(node.url, "cat")), storage=storage) as visitor:
            await visitor.room("questions").post("new")
            stored = map(Message, (await visitor.call("history", room="questions"))["messages"])
            assert [message.text for message in stored if message.text] == ["before the first connection", "new"]
