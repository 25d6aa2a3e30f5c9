"""Chat against a real node."""

import asyncio
import socket
import ssl
import subprocess
import threading

import pytest
from world import HTTP, Node, story, until, wait_for_bot

from madang import AuthenticationError, BadRequestError, Chat, ConflictError, ForbiddenError, MadangError


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node")) as node:
        yield node.url


@story
async def test_refusals_have_types(url):
    async with Chat(url, "ann", "x") as ann, Chat(url, "bob", "x") as bob:
        await ann.call("room.create", room="private", kind="private")
        for refused in (bob.room("private").post("hi"), bob.room("private").open(), bob.room("private").stream(["hi"])):
            with pytest.raises(ForbiddenError, match="not_member"):
                await refused
        assert bob.room("private").messages == []
        room = ann.room("private")
        for size in (263_000, 3_000_000):
            for refused in (room.post("x" * size), room.stream(["x" * size])):
                with pytest.raises(BadRequestError, match="too_large"):
                    await refused
        assert (await room.post("one", cid="a")).seq == (await room.post("one", cid="a")).seq
        with pytest.raises(ConflictError, match="cid_conflict"):
            await room.post("other", cid="a")
    with pytest.raises(MadangError, match="closed"):
        await room.post("late")
    await until(lambda: not any(thread.name.startswith("madang") for thread in threading.enumerate()))


@story
async def test_upload_in_a_namespace_with_own_tokens(url, tmp_path):
    async def issue():
        return HTTP.post(f"{url}/api/v1/auth/login", json={"user": "shop/cat", "password": "x"}).json()["token"]

    (tmp_path / "메모 1.txt").write_text("content")
    async with Chat(url, "shop/cat", issue) as chat:
        file = await chat.room("files").upload(tmp_path / "메모 1.txt")
        await chat.room("files").post(files=[file["id"]])
        link = (await chat.call("files.links", room="files", ids=[file["id"]]))["links"][file["id"]]
        assert (file["name"], HTTP.get(url + link["url"]).text) == ("메모 1.txt", "content")


@story
async def test_handler_waits_for_the_end_of_a_stream_and_repeats_a_failure(url):
    handled = []

    async def work(message, room):
        handled.extend([message.text] if message.text else [])
        if handled == ["a👍"]:
            raise OSError("once")
        if message.text == "refused":
            await room.post(type="system")

    async with Chat(url, "dan", "x") as dan, Chat(url, "bot", "x") as bot:
        handling = asyncio.create_task(bot.handle(work))
        room = await wait_for_bot(url, dan, "bot")
        assert (await room.stream(["a\ud83d", "\udc4d"]))["text"] == "a👍"
        for text in ("refused", "last"):
            await room.post(text)
        await until(lambda: "last" in handled)
        assert handled == ["a👍", "a👍", "refused", "last"]
        handling.cancel()


@story
async def test_failed_source_interrupts_its_stream(url):
    async def tokens():
        yield "half"
        await until(lambda: room.messages)
        raise OSError("no model")

    async with Chat(url, "eve", "x") as eve:
        room = eve.direct("fay")
        await room.open()
        with pytest.raises(TypeError, match="strings"):
            await room.stream([None])
        with pytest.raises(OSError, match="no model"):
            await room.stream(tokens())
        await until(lambda: [message.entry.get("end") for message in room.messages] == ["interrupted"])


@story
async def test_silent_source_ends_after_a_stop_while_offline(url):
    async def tokens():
        yield "half"
        await asyncio.Event().wait()

    async def is_shown():
        return (await asker.call("stream.get", room=room.id, seq=seq))["text"] == "half"

    async with Chat(url, "nia", "x") as asker, Chat(url, "oz", "x") as bot:
        room = asker.direct("oz")
        await room.open()
        writing = asyncio.create_task(bot.direct("nia").stream(tokens()))
        seq = (await until(lambda: room.messages))[0].seq
        await until(is_shown)
        bot.pause()
        await until(lambda: bot.status == "paused")
        await asker.call("stream.stop", room=room.id, seq=seq)
        bot.resume()
        assert (await writing)["end"] == "stopped"


@story
async def test_logout_from_another_device_ends_a_bot(url, tmp_path):
    storage = tmp_path / "bot.db"
    async with Chat(url, "admin", "x") as admin:
        bot = Chat(url, "gil", "password", storage=storage, saves_messages=True)
        handling = asyncio.create_task(bot.handle(lambda *_: asyncio.sleep(0)))
        await wait_for_bot(url, admin, "gil")
        with pytest.raises(MadangError, match="a file of its own"):
            Chat(url, "gil", storage=storage)
        await admin.call("logout", user="gil", all=True)
        with pytest.raises(AuthenticationError):
            await handling
    assert (storage.stat().st_mode & 0o777, b"password" in storage.read_bytes()) == (0o600, False)
    async with Chat(url, "gil", "password", storage=storage) as again:
        assert (await again.call("whoami"))["user"] == "gil"


@story
async def test_bot_of_a_desk_gets_the_first_question(url):
    async def answer(message, room):
        if message.text:
            answered.append((await room.post(f"Re: {message.text}")).text)

    async def has_desk():
        return any(row["room"] == "desk" for row in (await admin.call("rooms.list", all=True))["rooms"])

    answered = []
    async with Chat(url, "shop/admin", "x") as admin, Chat(url, "shop/helper", "x") as bot:
        handling = asyncio.create_task(bot.handle(answer))
        await wait_for_bot(url, admin, "helper")
        await until(has_desk)
        await admin.call("state.set", room="desk", key="settings", data={"bot": "helper"})
        visitor = HTTP.post(f"{url}/api/v1/support/shop/visitor", json={}).json()
        async with Chat(url, "shop/visitor", lambda: asyncio.sleep(0, visitor["token"])) as chat:
            await chat.room(visitor["room"]).post("Help")
        assert await until(lambda: answered) == ["Re: Help"]
        handling.cancel()


@story
async def test_largest_message_through_a_small_socket(url, tmp_path, monkeypatch):
    def connect(made, address, real=socket.socket.connect):
        made.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16_384)
        real(made, address)

    def start_bot():
        return asyncio.create_task(Chat(url, "ivy", "x", storage=tmp_path / "db").handle(lambda m, _: handled.put(m.text)))

    monkeypatch.setattr(socket.socket, "connect", connect)
    handled, long = asyncio.Queue(), "x" * (256 * 1024 - 100)
    async with Chat(url, "hal", "x") as hal:
        bot = start_bot()
        room = await wait_for_bot(url, hal, "ivy")
        bot.cancel()
        await asyncio.wait([bot])
        await room.post(long)
        room.close()
        await room.open()
        assert len(room.messages[-1].text) == len(long)
        room.send("at the exit")
    bot = start_bot()
    assert [len(await until(handled.get)), await handled.get()] == [len(long), "at the exit"]
    bot.cancel()


@story
async def test_token_of_another_user_sends_no_outbox(url, tmp_path):
    def chat_with_token_of(user):
        token = HTTP.post(f"{url}/api/v1/auth/login", json={"user": user, "password": "x"}).json()["token"]
        return Chat(url, "lea", lambda: asyncio.sleep(0, token), storage=tmp_path / "db")

    async with chat_with_token_of("lea") as chat:
        await chat.room("own").post("first")
    async with chat_with_token_of("max") as chat:
        with pytest.raises(AuthenticationError, match="belongs to max"):
            await chat.room("own").post("second")
    async with chat_with_token_of("lea") as chat:
        await chat.room("own").post("third")
        await chat.room("own").open()
        assert [(m.user, m.text) for m in chat.room("own").messages] == [("lea", text) for text in ("first", "second", "third")]


@pytest.mark.parametrize(("name", "misses_entry"), [("kim", True), ("kit", False)])
@story
async def test_deletion_frees_a_failing_handler(url, name, misses_entry):
    async def work(message, _):
        handled.append(message.text)
        assert message.text != "poison"

    handled = []
    async with Chat(url, "jo", "x") as jo, Chat(url, name, "x") as bot:
        handling = asyncio.create_task(bot.handle(work))
        room = await wait_for_bot(url, jo, name)
        poison = await room.post("poison")
        await room.post("next")
        await until(lambda: handled.count("poison") > 1)
        assert "next" not in handled
        if misses_entry:
            bot.pause()
            await until(lambda: bot.status == "paused")
        await room.post(type="delete", target=poison.seq)
        bot.resume()
        await until(lambda: "next" in handled)
        handling.cancel()


def test_tls(tmp_path, caplog):
    @story
    async def connect(url):
        async with Chat(
            url, "ann", "x", storage=tmp_path / "db", tls=ssl.create_default_context(cafile=tmp_path / "cert")
        ) as chat:
            assert (await chat.room("r").post("x" * 200_000)).seq == 1
            await chat.room("r").open()
        async with Chat(url, "ann", storage=tmp_path / "db"):
            await until(lambda: "CERTIFICATE_VERIFY_FAILED" in caplog.text)

    command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(command.split(), cwd=tmp_path, check=True)
    with Node(tmp_path, "listeners.web.cert_file=cert", "listeners.web.key_file=key") as node:
        connect(url=node.url.replace("http", "https"))
