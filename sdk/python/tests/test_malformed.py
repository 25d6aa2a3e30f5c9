"""A malformed or unknown entry hides no other entry."""

import json
from pathlib import Path

from simulation import simulated, status_of

from madang._timeline import Timeline

ENTRIES = json.loads((Path(__file__).parents[3] / "testdata/story/malformed.json").read_text())
MESSAGES = [entry for entry in ENTRIES if not isinstance(entry, dict) or entry.get("type") not in ("reaction", "system")]


def texts(chat):
    return [message.text for message in chat.room("r").messages]


@simulated
async def test_page(network):
    network.page = MESSAGES
    async with network.chat() as chat:
        await chat.room("r").open()
        assert texts(chat) == ["first", "last"]


@simulated
async def test_live_entries(network):
    async with network.chat() as chat:
        await chat.room("r").open()
        for entry in ENTRIES:
            network.sockets[-1].on_packet("chat/rooms/r/msg/text", json.dumps(entry).encode())
        assert texts(chat) == ["first", "last"]


@simulated
async def test_sync(network):
    network.results["sync"] = {"rooms": [{"room": "r", "messages": ENTRIES, "to": len(ENTRIES), "gap": False, "live": True}]}
    async with network.chat() as chat:
        await chat.room("r").open()
        network.sockets[-1].on_lost("a tunnel")
        while not texts(chat):
            await chat.changed()
        assert texts(chat) == ["first", "last"]


@simulated
async def test_room_with_a_malformed_preview_stays_in_the_list(network):
    network.results["home"] = {"user": {"user": "ann"}, "rooms": [None, {"room": "r", "last": 7}], "more": False}
    async with network.chat() as chat:
        await status_of(chat, "online")
        assert chat.rooms == [{"room": "r"}]


def test_saved_messages():
    timeline = Timeline("r", len(ENTRIES), MESSAGES)
    assert [entry["data"]["text"] for entry in timeline.rows.values()] == ["first", "last"]
    assert timeline.needs_page
