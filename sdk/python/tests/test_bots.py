"""A question to a bot ends with an answer, or with a visible failure."""

import asyncio

import pytest
from world import Node, story, until, wait_for_bot

from madang import Chat
from madang._link import Link


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node")) as node:
        yield node.url


@pytest.fixture
def pieces(monkeypatch):
    """The pieces that all chats have sent."""

    def publish(link, topic, payload, *rest, real=Link.publish):
        if topic.endswith("/stream"):
            sent.append(payload if isinstance(payload, str) else payload.decode())
        return real(link, topic, payload, *rest)

    sent = []
    monkeypatch.setattr(Link, "publish", publish)
    return sent


async def tokens_of(queue):
    while (token := await queue.get()) is not None:
        yield token


@story
async def test_interrupted_stream_is_repeated_in_at_most_three_messages(url):
    async def broken(room):
        count = len(room.messages)
        yield "Half "
        await until(lambda: len(room.messages) > count)
        raise OSError("overloaded")

    async with Chat(url, "ann", "x") as ann:
        for peer, failures, ends in (("a", 1, ["interrupted", "done"]), ("b", 3, ["interrupted"] * 3)):
            room, cid = ann.direct(peer), "c" * 64
            await room.open()
            for _ in range(failures):
                with pytest.raises(OSError, match="overloaded"):
                    await room.stream(broken(room), cid=cid)
            last = await room.stream(["Whole"], cid=cid)
            assert await room.stream(["Other"], cid=cid) == last
            page = await ann.call("history", room=room.id)
            assert [entry["end"] for entry in page["messages"]] == ends


@story
async def test_silent_source_is_kept_open_up_to_its_limit(url, pieces):
    async with Chat(url, "bob", "x") as bob:
        room, queue = bob.direct("a"), asyncio.Queue()
        with pytest.raises(TimeoutError, match="max_silence"):
            await room.stream(tokens_of(queue), max_silence=0.01)
        queue.put_nowait("Half")
        with pytest.raises(TimeoutError, match="max_silence"):
            await room.stream(tokens_of(queue), max_silence=3)
        assert "offset" not in pieces[-1]
        assert [(m["data"]["text"], m["end"]) for m in (await bob.call("history", room=room.id))["messages"]] == [
            ("Half", "interrupted")
        ]


@story
async def test_two_processes_do_not_mix_their_text(url, pieces):
    async def shows(text):
        return (await one.call("stream.get", room=room.id, seq=seq))["text"] == text

    async with Chat(url, "cat", "x") as one, Chat(url, "cat", "x") as two:
        room, first, second = one.direct("a"), asyncio.Queue(), asyncio.Queue()
        await room.open()
        first.put_nowait("aaaa")
        writing = asyncio.create_task(room.stream(tokens_of(first), cid="same"))
        seq = (await until(lambda: room.messages))[0].seq
        await until(lambda: shows("aaaa"))
        following = asyncio.create_task(two.direct("a").stream(tokens_of(second), cid="same"))
        for _ in range(2):
            count = len(pieces)
            second.put_nowait("bbbb")
            await until(lambda count=count: len(pieces) > count)
        assert not any("bbbb" in piece for piece in pieces)
        first.put_nowait("cc")
        await until(lambda: shows("aaaacc"))
        second.put_nowait(None)
        assert [(await task)["text"] for task in (following, writing)] == ["bbbbbbbb"] * 2


@story
async def test_two_assistants_stop_answering_each_other(url, caplog):
    async def answer(message, room):
        if message.text:
            await room.stream(["How can I help?"], cid=f"re-{message.seq}", reply_to=message.seq)

    async with Chat(url, "dan", "x") as dan, Chat(url, "one", "x") as one, Chat(url, "two", "x") as two:
        handling = asyncio.gather(one.handle(answer), two.handle(answer))
        for name in ("one", "two"):
            await wait_for_bot(url, dan, name)
        await dan.call("room.create", room="chain", kind="public", members=["one", "two"])
        await dan.room("chain").post("hello")
        await until(lambda: caplog.text.count("max_chain") == 2)
        assert len((await dan.call("history", room="chain"))["messages"]) == 1 + 2 * 4
        handling.cancel()
        await asyncio.wait([handling])


@story
async def test_concurrency_and_last_try(url):
    async def work(message, room):
        if message.text:
            events.append("begin")
            await room.post("Working")
            events.append("end")
            raise OSError(message.text)

    async def give_up(message, _room, error):
        failures.append((message.text, str(error)))
        raise OSError("this must not block the room")

    events, failures = [], []
    async with Chat(url, "eve", "x") as eve, Chat(url, "fay", "x") as fay, Chat(url, "busy", "x") as bot:
        with pytest.raises(ValueError, match="concurrency"):
            await bot.handle(work, concurrency=0)
        handling = asyncio.create_task(bot.handle(work, concurrency=1, tries=2, retry_delay=0.01, on_failure=give_up))
        rooms = [await wait_for_bot(url, eve, "busy"), fay.direct("busy")]
        await asyncio.gather(rooms[0].post("a"), rooms[1].post("b"), rooms[0].post("c"))
        await until(lambda: len(failures) == 3)
        assert (sorted(failures), events) == ([("a", "a"), ("b", "b"), ("c", "c")], ["begin", "end"] * 6)
        handling.cancel()


@story
async def test_bot_without_storage_continues_after_a_restart(url):
    async def work(message, _):
        handled.append(message.text)

    async def run(question):
        async def has_begun():
            return "madang.bot" in (await bot.call("settings.get"))["settings"]

        async def is_marked():
            return (await bot.call("rooms.list"))["rooms"][0]["read"] == asked.seq

        async with Chat(url, "forgetful", "x") as bot:
            handling = asyncio.create_task(bot.handle(work))
            await until(has_begun)
            asked = await room.post(question)
            await until(is_marked)
            handling.cancel()

    handled = []
    async with Chat(url, "asker", "x") as asker:
        await asker.call("room.create", room="restart", kind="public", members=["forgetful"])
        room = asker.room("restart")
        await room.post("before")
        await run("first")
        await room.post("between")
        await run("last")
    assert handled == ["first", "between", "last"]
