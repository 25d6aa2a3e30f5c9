"""Nodes that are behind, and nodes that refer to others, in simulated time."""

import asyncio

import pytest
from simulation import Node, simulated, status_of

from madang._nodes import Referral


def open_urls(network):
    return [socket.url for socket in network.sockets if not socket.is_dead]


@pytest.mark.parametrize(
    ("second", "seconds"),
    [({"is_behind": True}, 15), ({"state": "silent"}, 15), ({"lineage": "copy"}, 15), ({"state": "full"}, 25)],
)
@simulated
async def test_chat_leaves_for_the_healthy_node(network, second, seconds):
    network.nodes |= {"http://b": Node(**second), "http://c": Node()}
    async with network.chat(urls=["http://b"]) as chat:
        await asyncio.sleep(10)
        assert [node.health_checks for node in network.nodes.values()] == [0, 0, 0]
        network.set_behind(network.nodes["http://a"], True)
        await asyncio.sleep(seconds)
        assert (chat.status, chat.is_behind, open_urls(network)) == ("online", False, ["http://c"])


@pytest.mark.parametrize("other", [{"is_behind": True}, {"state": "down"}, {"state": "full"}, {"lineage": "copy"}])
@simulated
async def test_chat_stays_without_a_better_node(network, other):
    a, network.nodes["http://b"] = network.nodes["http://a"], Node(**other)
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.set_behind(a, True)
        await asyncio.sleep(300)
        assert (chat.status, chat.is_behind) == ("online", True)
        network.set_behind(a, False)
        await asyncio.sleep(300)
        assert (chat.is_behind, network.sockets[0].is_dead) == (False, False)
        assert 10 <= a.health_checks <= 11


@simulated
async def test_chat_connects_again_through_a_balancer(network):
    async with network.chat() as chat:
        await status_of(chat, "online")
        network.set_behind(network.nodes["http://a"], True)
        healthy = network.nodes["http://a"] = Node()
        await asyncio.sleep(15)
        await chat.room("r").post("hello")
        assert healthy.stored == ["hello"]


@simulated
async def test_start_at_a_cut_off_node_keeps_the_other_addresses(network, tmp_path):
    network.nodes["http://b"] = Node()
    async with network.chat(storage=tmp_path / "db") as chat:
        await status_of(chat, "online")
    network.nodes["http://a"].is_behind = True
    async with network.chat(storage=tmp_path / "db"):
        await asyncio.sleep(20)
        assert open_urls(network) == ["http://b"]


@simulated
async def test_login_passes_a_node_without_a_quorum(network):
    network.nodes = {"http://a": Node(is_behind=True), "http://b": Node()}
    async with network.chat(urls=["http://b"]) as chat:
        await asyncio.wait_for(status_of(chat, "online"), 10)
        assert open_urls(network) == ["http://b"]


@pytest.mark.parametrize(
    ("url", "lineage", "is_used"),
    [("https://c", "original", True), ("https://c", "copy", False), ("http://c", "original", False)],
)
@simulated
async def test_chat_follows_the_first_reference_if_it_earns_the_token(network, url, lineage, is_used):
    network.nodes = {"https://a": Node(), "https://b": Node()}
    async with network.chat("https://a"):
        await asyncio.sleep(10)
        network.nodes[url] = Node(lineage)
        network.sockets[0].on_lost(Referral.parse(f"ws{url[4:]}/mqtt wss://b/mqtt"))
        await asyncio.sleep(10)
        assert open_urls(network) == [url if is_used else "https://a"]
        assert network.nodes[url].secrets == ["token"] * is_used


@simulated
async def test_chat_follows_the_reference_of_a_connack(network):
    network.nodes = {"http://a": Node(state="full", reference="ws://c/mqtt"), "http://b": Node(), "http://c": Node()}
    async with network.chat() as chat:
        await status_of(chat, "online")
        assert open_urls(network) == ["http://c"]
