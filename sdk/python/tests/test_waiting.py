"""Waiting messages, deadlines and the end of a back-off, in simulated time."""

import asyncio
from contextlib import suppress

import pytest
from simulation import Node, simulated, status_of

from madang import AuthenticationError, MadangError, UnavailableError
from madang._mqtt import Connack


def issuer_that_takes(*seconds):
    delays = iter(seconds)
    return lambda: asyncio.sleep(next(delays, 0), "token")


@simulated
async def test_cancelled_message_is_never_sent(network, tmp_path):
    async with network.chat(storage=tmp_path / "db") as chat:
        chat.pause()
        room = chat.room("r")
        posting = asyncio.create_task(room.post("one", cid="a"))
        await asyncio.sleep(1)
        room.send("two")
        assert chat.unsent == 2
        assert room.cancel(room.messages[0])
        assert chat.unsent == 1
        room.send("corrected", cid="a")
        with pytest.raises(MadangError, match="cancelled"):
            await posting
    async with network.chat(storage=tmp_path / "db") as chat:
        await chat.room("r").post("three")
    assert network.nodes["http://a"].stored == ["two", "corrected", "three"]


@simulated
async def test_message_on_its_way_cannot_be_cancelled(network):
    async with network.chat() as chat:
        await status_of(chat, "online")
        message = chat.room("r").send("one")
        await asyncio.sleep(0.1)
        assert not chat.room("r").cancel(message)


@pytest.mark.parametrize(("resumes", "online_at"), [(False, 30), (True, 10)])
@simulated
async def test_hanging_issuer_is_asked_again(network, resumes, online_at):
    network.round_trip = 0
    async with network.chat(secret=issuer_that_takes(1e6)) as chat:
        await asyncio.sleep(10)
        if resumes:
            chat.resume()
        await status_of(chat, "online")
        assert round(network.now(), 1) == online_at


@pytest.mark.parametrize("seconds", [35, 120.2, 290])
@simulated
async def test_late_token_is_accepted(network, seconds):
    network.round_trip = 0
    async with network.chat(secret=lambda: asyncio.sleep(seconds, "token")) as chat:
        await status_of(chat, "online")
        assert seconds <= network.now() < seconds + 0.5


@simulated
async def test_late_token_is_accepted_although_further_calls_fail(network):
    async def issue():
        if network.now() > 1:
            raise OSError("a request is running")
        return await asyncio.sleep(35, "token")

    network.round_trip = 0
    async with network.chat(secret=issue) as chat:
        await status_of(chat, "online")
        assert round(network.now()) == 35


@simulated
async def test_slow_issuer_renews_the_token_of_an_open_connection(network):
    async with network.chat(secret=issuer_that_takes(0, 35, 35)) as chat:
        await status_of(chat, "online")
        network.sockets[0].on_packet("chat/me/error", b'{"code":"token_expiring"}')
        await asyncio.sleep(100)
        assert [socket.sent.count("auth.renew") for socket in network.sockets] == [1]


@pytest.mark.parametrize("first_takes", [35, 130])
@simulated
async def test_later_connection_gets_a_new_token(network, first_takes):
    """The spare calls return while the chat is online, or the only result arrives during a long pause."""

    async def issue():
        return await asyncio.sleep(first_takes, "old") if network.now() < 1000 else "new"

    async with network.chat(secret=issue) as chat:
        await asyncio.sleep(100)
        chat.pause()
        await asyncio.sleep(1000)
        chat.resume()
        await status_of(chat, "online")
    assert network.nodes["http://a"].secrets[-1] == "new"


@simulated
async def test_issuer_that_always_hangs_fails_an_upload_and_piles_up_no_calls(network):
    async with network.chat(secret=lambda: asyncio.Event().wait()) as chat:
        with pytest.raises(UnavailableError, match="not returned within 120 s"):
            await chat.room("r").upload(b"content")
        await asyncio.sleep(3600)
        assert len(asyncio.all_tasks()) < 15


@pytest.mark.parametrize("logs_out", [False, True])
@simulated
async def test_token_after_close_or_logout_does_nothing(network, logs_out):
    async def issue():
        if network.now() > 40:
            raise AuthenticationError("unauthenticated", "The user has left.")
        with suppress(asyncio.CancelledError):
            await asyncio.sleep(50)
        return "late"

    async with network.chat(secret=issue) as chat:
        uploading = asyncio.create_task(chat.room("r").upload(b"content"))
        await asyncio.sleep(45)
        if logs_out:
            await chat.log_out()
    with pytest.raises(MadangError, match="logged out" if logs_out else "closed"):
        await uploading
    await asyncio.sleep(600)
    assert chat.status == ("logged-out" if logs_out else "closed")
    assert (network.sockets, network.nodes["http://a"].secrets) == ([], [])


@simulated
async def test_frequent_resumes_let_a_slow_issuer_finish(network):
    async with network.chat(secret=issuer_that_takes(*[10] * 25)) as chat:
        for _ in range(25):
            await asyncio.sleep(1)
            chat.resume()
        assert chat.status == "online"


@pytest.mark.parametrize("act", [lambda c: c.room("r").post("hi"), lambda c: c.room("r").open(), lambda c: c.call("whoami")])
@simulated
async def test_action_ends_the_back_off(network, act):
    network.round_trip, network.nodes["http://a"].state = 0, "down"
    async with network.chat() as chat:
        await asyncio.sleep(70)
        network.nodes["http://a"].state = "up"
        await act(chat)
        assert round(network.now(), 1) == 70


@pytest.mark.parametrize(("node", "gap"), [(Node(state="down"), 5), (Node(refusal=Connack(0x89, "try again in 20s")), 40)])
@simulated
async def test_loop_of_messages_spares_a_dead_or_busy_node(network, node, gap):
    network.round_trip, network.nodes["http://a"] = 0, node
    async with network.chat(secret=issuer_that_takes(0)) as chat:
        for _ in range(100):
            chat.room("r").send("hello")
            await asyncio.sleep(0.5)
        assert round(network.sockets[-1].opened_at - network.sockets[-2].opened_at, 1) == gap


@pytest.mark.parametrize(("state", "seconds"), [("idle", 8), ("bot", 0.5), ("pinging", 0.5)])
@simulated
async def test_only_an_idle_chat_takes_the_jitter_of_a_large_node(network, state, seconds):
    network.nodes["http://a"].reconnect_jitter = "8000"
    async with network.chat() as chat:
        handling = asyncio.create_task(chat.handle(lambda *_: asyncio.sleep(0)) if state == "bot" else asyncio.sleep(0))
        await status_of(chat, "online")
        await asyncio.sleep(1)
        network.cut()
        if state == "pinging":
            chat.resume()
        await asyncio.sleep(0.1)
        lost_at = network.now()
        network.sockets[0].on_lost("reset")
        await asyncio.sleep(10)
        assert network.sockets[1].opened_at - lost_at == pytest.approx(seconds)
        handling.cancel()
