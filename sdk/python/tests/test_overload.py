"""A chat adds no load to a busy node. All but the last test run in simulated time."""

import asyncio
from itertools import pairwise

import pytest
from simulation import TLS, Node, simulated, status_of
from world import story

from madang import UnavailableError
from madang._backoff import busy
from madang._http import Api
from madang._link import Link
from madang._mqtt import Connack
from madang._proxy import ProxyPolicy

BUSY = Connack(0x89, "too many clients are connecting; try again in 5s")


def gaps(network):
    return [round(later.opened_at - earlier.opened_at, 1) for earlier, later in pairwise(network.sockets)]


@simulated
async def test_refused_chat_waits_despite_resumes_and_keeps_token_and_outbox(network):
    node, tokens = network.nodes["http://a"], ["second", "first"]
    node.refusal, network.round_trip = BUSY, 0
    async with network.chat(secret=lambda: asyncio.sleep(0, tokens.pop())) as chat:
        chat.room("r").send("hello")
        for _ in range(80):
            await asyncio.sleep(1)
            chat.resume()
        assert (chat.status, chat.is_busy) == ("offline", True)
        node.refusal = None
        await status_of(chat, "online")
        assert not chat.is_busy
    assert gaps(network) == [10, 10, 10, 10, 13, 21, 35]
    assert (node.stored, set(node.secrets)) == (["hello"], {"first"})


@simulated
async def test_busy_disconnect_outlasts_a_pause(network):
    network.round_trip = 0
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.sockets[0].on_lost(busy("Server busy"))
        await status_of(chat, "offline")
        chat.pause()
        await status_of(chat, "paused")
        chat.resume()
        await status_of(chat, "online")
        assert gaps(network) == [4]


@simulated
async def test_full_nodes_that_refer_to_each_other_are_busy(network):
    network.round_trip = 0
    network.nodes = {f"http://{own}": Node(state="full", reference=f"ws://{other}/mqtt") for own, other in ("ab", "ba")}
    async with network.chat() as chat:
        await asyncio.sleep(15)
        assert (gaps(network), chat.is_busy) == ([0.5, 1, 4, 6], True)


@simulated
async def test_each_unfinished_start_gets_a_longer_pause(network):
    network.nodes["http://a"].stalls_starts, network.round_trip = True, 0
    async with network.chat():
        await asyncio.sleep(40)
        assert gaps(network) == [7, 7.5, 8.5, 10.5]


@simulated
async def test_queued_handshake_and_start_cause_no_further_request(network):
    node = network.nodes["http://a"] = Node(queue_time=5)
    async with network.chat():
        await asyncio.sleep(4)
        node.surveys = 0
        await asyncio.sleep(290)
        assert (node.surveys, len(network.sockets)) == (0, 1)
        await asyncio.sleep(30)
        assert node.surveys == 1


@simulated
async def test_false_doubt_delays_the_next_one_for_a_while(network):
    node = network.nodes["http://a"]
    async with network.chat() as chat:
        await status_of(chat, "online")
        node.surveys = 0
        network.round_trip = 3
        await asyncio.sleep(120)
        assert node.surveys == 1
        network.round_trip = 0.4
        await asyncio.sleep(150)
        network.cut()
        await asyncio.wait_for(chat.room("r").post("hello"), 8)
    assert node.stored == ["hello"]


@story
async def test_status_503_asks_for_a_wait():
    async def refuse(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 503 Busy\r\nConnection: close\r\nRetry-After: 7\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    async with await asyncio.start_server(refuse, "127.0.0.1", 0) as server:
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        api = Api([url], TLS, 0)
        with pytest.raises(UnavailableError) as request:
            await api.request("GET", "/whoami", {})
        with pytest.raises(UnavailableError) as upgrade:
            await Link(api, "chat", None, None).open(url, "token", ProxyPolicy(True))
        await api.close()
    assert (request.value.retry_after, upgrade.value.retry_after) == (7, 7)
