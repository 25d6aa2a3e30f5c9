"""Slow links, dead connections and dead nodes, in simulated time."""

import asyncio

import pytest
from simulation import TLS, Node, simulated, status_of

from madang import MadangError, Service, UnavailableError


@pytest.mark.parametrize("pause", [0, 7, 14.9])
@simulated
async def test_reader_replaces_a_dead_connection(network, pause):
    async with network.chat() as chat:
        await status_of(chat, "online")
        await asyncio.sleep(pause)
        network.cut()
        async with asyncio.timeout(22):
            await status_of(chat, "offline")
            await status_of(chat, "online")


@simulated
async def test_resume_checks_the_connection(network):
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.cut()
        chat.resume()
        await asyncio.wait_for(status_of(chat, "offline"), 3.5)


@simulated
async def test_idle_chat_pings_every_15_seconds(network):
    async with network.chat() as chat:
        await status_of(chat, "online")
        await asyncio.sleep(160)
        assert [socket.sent for socket in network.sockets] == [["home", *["ping"] * 10]]


@pytest.mark.parametrize("has_issuer", [False, True])
@simulated
async def test_writer_replaces_a_dead_connection_and_sends_first(network, has_issuer):
    async with network.chat(secret=(lambda: asyncio.sleep(0, "token")) if has_issuer else "password") as chat:
        await status_of(chat, "online")
        network.cut()
        await asyncio.wait_for(chat.room("r").post("hello"), 8)
        assert network.sockets[1].sent == ["whoami"] * has_issuer + ["text", "home"]


@pytest.mark.parametrize(("round_trip", "kbit"), [(0.3, 64), (0.3, 32), (2, 32), (2, 16)])
@simulated
async def test_link_that_becomes_slow_stays_connected(network, round_trip, kbit):
    network.round_trip = 0.05
    entry = {"room": "r", "ts": 1, "type": "text", "from": {"user": "bob"}, "data": {"text": "x" * 4000}}
    network.page = [{**entry, "seq": n, "n": n} for n in range(1, 51)]
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.round_trip, network.rate = round_trip, kbit * 125
        room = chat.room("r")
        await room.open()
        assert len(room.messages) == 50
        await room.post("x" * 250_000)
        assert (await room.upload(b"x" * 2_000_000))["size"] == 2_000_000
        assert len(network.sockets) == 1


@simulated
async def test_status_is_offline_in_a_long_tunnel(network):
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.nodes["http://a"].state = "silent"
        began = network.now()
        chat.room("r").send("hello")
        await status_of(chat, "offline")
        assert 13 <= network.now() - began < 13.1
        network.nodes["http://a"].state = "up"
    assert network.nodes["http://a"].stored == ["hello"]


@simulated
async def test_call_without_a_reply_fails_on_a_living_connection(network):
    network.ignored_call = "members"
    async with network.chat() as chat:
        await status_of(chat, "online")
        began = network.now()
        with pytest.raises(UnavailableError, match="did not answer the call"):
            await chat.call("members", room="r")
        assert 45 < network.now() - began < 46
        assert (chat.status, len(network.sockets)) == ("online", 1)


@pytest.mark.parametrize("state", ["down", "silent", "full"])
@simulated
async def test_chat_continues_at_a_learned_node_and_returns(network, state):
    a, b, c = network.nodes["http://a"], Node(state=state), Node()
    network.nodes |= {"http://b": b, "http://c": c}
    async with network.chat() as chat:
        await status_of(chat, "online")
        a.state = state
        network.cut()
        await asyncio.wait_for(chat.room("r").post("one"), 20)
        await chat.room("r").upload(b"content")
        assert (c.stored, c.secrets) == (["one"], ["token", "files"])
        a.state, c.state = "up", "down"
        network.cut()
        await chat.room("r").post("two")
        assert a.stored == ["two"]


@pytest.mark.parametrize("state", ["down", "silent"])
@pytest.mark.parametrize("is_given", [False, True])
@simulated
async def test_start_with_a_dead_first_address(network, tmp_path, state, is_given):
    b = network.nodes["http://b"] = Node()
    if not is_given:
        async with network.chat(storage=tmp_path / "db") as chat:
            await status_of(chat, "online")
    network.nodes["http://a"].state = state
    async with network.chat(storage=tmp_path / "db", urls=["http://b"] * is_given) as chat:
        await asyncio.wait_for(chat.room("r").post("hello"), 16)
    assert (b.stored, b.secrets) == (["hello"], ["login"] * is_given + ["token"])


@pytest.mark.parametrize(
    ("given", "learned", "own", "shown", "is_used"),
    [
        ("http://a", "http://b", "original", "copy", False),
        ("http://a", "http://b", "original", "", False),
        ("http://a", "http://b", "", "", False),
        ("https://a", "http://b", "original", "original", False),
        ("https://a", "https://b", "original", "copy", False),
        ("https://a", "https://b", "original", "original", True),
        ("https://a", "https://b", "", "", False),
    ],
)
@simulated
async def test_learned_address_must_earn_the_token(network, given, learned, own, shown, is_used):
    network.nodes = {given: Node(own), learned: Node(shown)}
    async with network.chat(given) as chat:
        await status_of(chat, "online")
        network.nodes[given].state = "down"
        network.cut()
        await asyncio.sleep(300)
        assert chat.status == ("online" if is_used else "offline")
        assert network.nodes[learned].secrets == ["token"] * is_used


@simulated
async def test_service_calls_the_next_address(network):
    network.nodes = {"http://a": Node(state="down"), "http://b": Node()}
    async with Service("http://a", "key", urls=["http://b"], tls=TLS) as service:
        await service.post("r", "hello")
    assert network.nodes["http://b"].secrets == ["messages"]


@pytest.mark.parametrize("was_0_4_0", [False, True])
@simulated
async def test_copy_gets_nothing_of_the_outbox(network, tmp_path, was_0_4_0):
    original, copy = Node("" if was_0_4_0 else "original"), Node("copy")

    async def run(node, unsent):
        network.nodes["http://a"] = node
        async with network.chat(storage=tmp_path / "db") as chat:
            await chat.room("r").post(f"before {unsent}")
            chat.pause()
            await status_of(chat, "paused")
            chat.room("r").send(unsent)

    await run(original, "one")
    original.lineage = "original"
    await run(original, "two")
    await run(copy, "three")
    await run(original, "four")
    assert copy.stored == ["before three"]
    assert original.stored == ["before one", "one", "before two", "two", "before four"]


@simulated
async def test_running_chat_ends_at_a_copy(network):
    with pytest.raises(MadangError, match="other data"):  # noqa: PT012
        async with network.chat() as chat:
            await status_of(chat, "online")
            network.nodes["http://a"] = Node("copy")
            network.cut()
            await chat.room("r").post("hello")
    assert (chat.status, network.nodes["http://a"].stored) == ("closed", [])
