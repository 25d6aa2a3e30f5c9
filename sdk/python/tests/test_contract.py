"""Plays the recordings of testdata/contract in simulated time. sdk/DESIGN.md has their format."""

import asyncio
import json
import random
import re
import ssl
import time
from functools import partial
from pathlib import Path

import httpx
import pytest

from madang import Chat, _link
from madang._mqtt import Connack, Puback

RECORDINGS = sorted((Path(__file__).parents[3] / "testdata/contract").glob("*.json"))
RECORDINGS = [path for path in RECORDINGS if "dead-connection" not in path.name]  # the SDK uses a witness; see test_network.py
assert RECORDINGS
SEQ = re.compile(r'(?P<key>"(?:seq|head|read|delivered|first|from|to|target|team)":)(?P<seq>[1-9]\d*)')  # team is a room in sync
FLOOR = 22_100_000_000_000  # of a restore in 2027


class Socket:
    def __init__(self, player, client_id, on_packet, on_lost, on_bytes):
        self.player, self.client_id, self.on_packet, self.on_lost = player, client_id, on_packet, on_lost
        self.calls, self.acks, self.is_lost = [], [], False
        self.on_bytes = on_bytes
        player.socket = self

    def send(self, **packet):
        if not self.is_lost:
            self.player.sent.append(packet)

    def connect(self, _url, _tls, _proxy, token, on_connack):
        self.on_connack = on_connack
        self.send(connect={"client_id": self.player.name(self.client_id), "clean": True, "password": token})

    def ping(self):
        self.on_bytes()

    def subscribe(self, topic):
        self.send(subscribe=topic)

    def publish(self, topic, payload, on_ack):
        value = json.loads(payload)
        if (call := topic.removeprefix("chat/me/rpc/")) != topic:
            self.calls.append((call, value["id"]))
            self.send(call=call, params=value["params"])
            return
        if on_ack:
            self.acks.append((topic, on_ack))
            assert self.player.payloads.setdefault(value["cid"], payload) == payload
            value["cid"] = self.player.name(value["cid"])
        self.send(publish=topic, qos=1 if on_ack else 0, payload=value)

    def close(self, sends_disconnect):
        self.send(**{"disconnect" if sends_disconnect else "close": True})
        self.is_lost = True


def take(waiting, name):
    return waiting.pop([key for key, _ in waiting].index(name))[1]


class Player:
    def __init__(self, storage):
        self.storage, self.ms, self.chat = storage, 0, None
        self.sent, self.ids, self.payloads, self.tasks = [], [], {}, []

    def name(self, chosen):
        if chosen not in self.ids:
            self.ids.append(chosen)
        return f"<id{self.ids.index(chosen) + 1}>"

    async def http(self, request):
        if request.url.path == "/api/v1/connect":
            return httpx.Response(200, json={"servers": []})
        self.sent.append({"http": f"{request.method} {request.url.path}", "body": json.loads(request.content)})
        if token := request.headers.get("Authorization"):
            self.sent[-1]["token"] = token.removeprefix("Bearer ")
        self.answer = asyncio.Future()
        return await self.answer

    async def stop(self):
        if self.chat:
            self.socket.is_lost = True
            for task in self.tasks:
                task.result() if task.done() else task.cancel()
            self.tasks.clear()
            await self.chat.__aexit__(SystemExit)

    async def start(self, password=None, after=0):
        await self.stop()
        self.ms += after
        options = {"storage": self.storage, "saves_messages": self.login.get("saves", False), "device": self.login["device"]}
        self.chat = Chat("http://chat.test", self.login["user"], password, tls=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), **options)
        await self.chat.__aenter__()

    async def do(self, step):
        match step["action"]:
            case "log_in":
                self.login = step
                await self.start(step["password"])
            case "restart":
                await self.start(after=step.get("after", 0))
            case "log_out":
                self.tasks.append(asyncio.create_task(self.chat.log_out()))
            case "open":
                self.room = self.chat.room(step["room"])
                self.tasks.append(asyncio.create_task(self.room.open()))
            case "send":
                self.room.send(step["text"])
            case "retry" | "discard" as action:
                getattr(self.room, action)(next(m for m in self.room.messages if m.text == step["text"]))
            case "read":
                self.room.mark_read(self.room.messages[-1])
            case "type":
                self.room.typing()
            case action:
                {"foreground": self.chat.resume, "background": self.chat.pause}[action]()

    def receive(self, packet):
        if "status" not in packet:
            self.socket.on_bytes()
        match json.loads(re.sub(r"<id(\d+)>", lambda n: self.ids[int(n[1]) - 1], json.dumps(packet))):
            case {"status": status, "body": body}:
                self.answer.set_result(httpx.Response(status, json=body))
            case {"connack": reason, **rest}:
                self.socket.is_lost = reason != 0
                self.socket.on_connack(Connack(reason, **rest.get("properties", {})))
            case {"reply": call, **rest}:
                self.socket.on_packet("chat/me/reply", json.dumps({"id": take(self.socket.calls, call), **rest}).encode())
            case {"puback": topic, **rest}:
                take(self.socket.acks, topic)(Puback(**rest))
            case other:
                self.socket.on_packet(other["publish"], json.dumps(other["payload"]).encode())

    def shown(self, part):
        if part == "status":
            return self.chat.status
        if part == "rooms":
            return [{"room": r["room"], "unread": r["unread"], "last": r["last"]["text"]} for r in self.chat.rooms]
        rows = [
            {"seq": m.seq, "from": m.user, "text": m.text, "status": m.status != "sent" and m.status, "problem": m.problem}
            | {"edited": "edited" in m.entry, "deleted": m.entry.get("deleted"), "reactions": m.entry.get("reactions")}
            for m in self.room.messages
        ]
        return [{key: value for key, value in row.items() if value} for row in rows]

    async def play(self, steps):
        loop, errors = asyncio.get_running_loop(), []
        loop.time = lambda: self.ms / 1000
        loop.set_exception_handler(lambda _, context: errors.append(context))
        for number, step in enumerate(steps):
            [(kind, value)] = step.items()
            assert self.sent[:1] == ([value] if kind == "sent" else []), f"step {number}"
            match kind:
                case "sent":
                    self.sent.pop(0)
                case "do":
                    await self.do(value)
                case "received":
                    self.receive(value)
                case "drop":
                    self.socket.is_lost = True
                    self.socket.on_lost("dropped")
                case "wait":
                    self.ms += value
                case _:
                    assert {part: self.shown(part) for part in value} == value, f"step {number}"
            for _ in range(30):  # turns of the loop, after which all tasks wait
                await asyncio.sleep(0)
        assert (self.sent, errors) == ([], [])
        await self.stop()


@pytest.mark.parametrize("floor", [0, FLOOR], ids=["as-recorded", "above-a-floor"])
@pytest.mark.parametrize("recording", RECORDINGS, ids=lambda path: path.stem)
def test_recording(recording, floor, tmp_path, monkeypatch):
    text = SEQ.sub(lambda found: f"{found['key']}{floor + int(found['seq'])}", recording.read_text())
    player = Player(tmp_path / "chat.db")
    monkeypatch.setattr(_link, "Socket", partial(Socket, player))
    monkeypatch.setattr(httpx, "AsyncClient", partial(httpx.AsyncClient, transport=httpx.MockTransport(player.http)))
    monkeypatch.setattr(time, "time", lambda: 1_800_000_000 + player.ms / 1000)
    monkeypatch.setattr(random, "uniform", max)
    asyncio.run(player.play(json.loads(text)["steps"]))
