"""The list of rooms, in simulated time."""

import json

import pytest
from simulation import simulated, status_of

from madang import Message

LAST = {"seq": 3, "ts": 1, "type": "text", "from": {"user": "bob"}, "text": "hi"}
ROW = {"room": "r", "members": 2, "head": 3, "n": 3, "read": 0, "unread": 3, "last": LAST}


@pytest.mark.parametrize(("topic", "late"), [("rooms", ROW), ("read", {"room": "r", "seq": 1, "unread": 2})])
@simulated
async def test_late_count_makes_no_read_message_unread(network, topic, late):
    network.results["home"] = {"user": {"user": "ann"}, "rooms": [ROW], "more": False}
    async with network.chat() as chat:
        await status_of(chat, "online")
        chat.room("r").mark_read(Message({"seq": 2}))
        assert chat.rooms[0]["unread"] == 1
        network.sockets[-1].on_packet(f"chat/me/{topic}", json.dumps(late).encode())
        assert chat.rooms[0]["unread"] == 1
