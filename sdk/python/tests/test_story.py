"""The SDK reads each entry, event and result of the recorded story."""

import asyncio
import copy
import json
import time
import typing
from pathlib import Path

import pytest
from simulation import simulated

from madang._calls import HttpCalls, MqttCalls
from madang._incoming import read_result
from madang.types import Entry, LastMessage

STORY = json.loads((Path(__file__).parents[3] / "testdata/story/story.json").read_text())
HINTS = [typing.get_type_hints(call) for calls in (HttpCalls, MqttCalls) for call in typing.get_overloads(calls.call)]
RESULT_TYPES = {typing.get_args(hints["call"])[0]: hints["return"] for hints in HINTS}

# Live entries do not update these fields of a message, on purpose.
ONLY_IN_PAGES = {
    "answers": "The SDK has no view of threads; threads.list has the counts.",
    "mine": "The SDK draws no buttons for reactions; the call reactions lists their users.",
    "replies": "The SDK counts no quotes.",
}


def faults_of(value, kind, path):
    """Yield each place at which a value differs from its generated type."""
    container = dict if typing.is_typeddict(kind) else typing.get_origin(kind) or kind
    if kind is typing.Any:
        return
    if not isinstance(value, int | float if kind is float else container):
        yield f"{path} is {value!r}, not {kind}"
    elif typing.is_typeddict(kind):
        fields = typing.get_type_hints(kind)
        yield from (f"{path}.{name} is missing" for name in kind.__required_keys__ - value.keys())
        yield from (f"{path}.{name} has no type" for name in value.keys() - fields.keys())
        for name in value.keys() & fields.keys():
            yield from faults_of(value[name], fields[name], f"{path}.{name}")
    elif container in (list, dict):
        for item in value.values() if container is dict else value:
            yield from faults_of(item, typing.get_args(kind)[-1], f"{path}[]")


def deliver(network, topic, payload):
    network.sockets[-1].on_packet(topic, (payload if isinstance(payload, str) else json.dumps(payload)).encode())


def shared_fields_of(entry):
    """Return the fields on which live entries and pages agree. In a page, a deleted message has only the id of its writer."""
    fields = {name: value for name, value in entry.items() if name not in ONLY_IN_PAGES}
    return fields | {"from": entry["from"]["user"]} if entry.get("deleted") else fields


def results_of(name):
    return [call for call in STORY["calls"] if call["name"] == name]


@pytest.mark.parametrize("name", RESULT_TYPES)
def test_result_has_its_type(name):
    assert results_of(name)
    for call in results_of(name):
        assert list(faults_of(call["result"], RESULT_TYPES[name], name)) == []
        assert read_result(name, call["params"], copy.deepcopy(call["result"])) == call["result"]


@pytest.mark.parametrize("room", STORY["rooms"])
def test_entries_have_their_type(room):
    recorded = STORY["rooms"][room]
    entries = recorded["entries"] + [entry for page in recorded["history"].values() for entry in page["messages"]]
    assert list(faults_of(entries, list[Entry], room)) == []


@pytest.mark.parametrize("room", STORY["rooms"])
@simulated
async def test_room_has_the_messages_of_its_history(network, room, monkeypatch):
    monkeypatch.setattr(time, "time", lambda: STORY["rooms"][room]["entries"][-1]["ts"] / 1000)
    page = network.results["history"] = STORY["rooms"][room]["history"]["chat"]
    async with network.chat() as chat:
        await chat.room(room).open()
        assert [message.entry for message in chat.room(room).messages] == page["messages"]


@pytest.mark.parametrize("room", STORY["rooms"])
@simulated
async def test_live_entries_give_the_messages_of_the_history(network, room):
    entries = sorted(STORY["rooms"][room]["entries"], key=lambda entry: entry["seq"])  # A replay brings older entries later.
    history = STORY["rooms"][room]["history"]
    # No entry announces that the deletion of a user has rewritten the history.
    rewritten = [entry["seq"] for entry in history["log"]["messages"] if entry["from"]["user"] == "deleted~"]
    rewritten += [entry["seq"] for entry in entries if "import_id" in entry.get("meta", {})]  # Their reactions have no entries.

    def comparable(messages):
        kept = [entry for entry in messages if entry["seq"] >= entries[0]["seq"] and entry["seq"] not in rewritten]
        return [shared_fields_of(entry) for entry in kept]

    async with network.chat() as chat:
        await chat.room(room).open()
        for entry in entries:
            deliver(network, f"chat/rooms/{room}/msg/{entry['type']}", entry)
        for event in STORY["events"]:
            if event["topic"] == f"chat/rooms/{room}/tally":
                deliver(network, event["topic"], event["payload"])
        assert comparable(message.entry for message in chat.room(room).messages) == comparable(history["chat"]["messages"])


@simulated
async def test_events_keep_the_list_of_rooms(network):
    async with network.chat() as chat:
        for room in STORY["rooms"]:
            await chat.room(room).open()
        for event in STORY["events"]:
            deliver(network, event["topic"], event["payload"])
            if event["topic"] == "chat/me/rooms":
                assert (event["payload"] in chat.rooms) != event["payload"].get("removed", False)
            if event["topic"].endswith("/head"):
                check_preview(chat, event["topic"].split("/")[2], event["payload"])
        await asyncio.sleep(5)
        assert len(network.sockets) == 1


def check_preview(chat, room, head):
    content = typing.get_type_hints(LastMessage).keys() - {"seq", "ts"}  # The head of an edit has those of the edit.
    for row in chat.rooms:
        if row["room"] == room and row["head"] == head["seq"]:
            assert {name: row.get("last", {}).get(name) or None for name in content} == {
                name: head.get(name) or None for name in content
            }
