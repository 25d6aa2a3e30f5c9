"""Nodes behind a link with delay and bandwidth, in simulated time."""

import asyncio
import functools
import inspect
import json
import random
import selectors
import ssl
from dataclasses import dataclass, field

import httpx
import pytest

from madang import Chat, _link
from madang._mqtt import Connack, Puback

SEGMENT = 1400
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


class Clock(selectors.DefaultSelector):
    """Jumps to the next timer instead of waiting for it."""

    now = 0.0

    def select(self, timeout=None):
        self.now += timeout
        return super().select(0)


@dataclass
class Node:
    lineage: str = "original"
    state: str = "up"  # or "down", "silent", or "full", which refuses only MQTT
    secrets: list[str] = field(default_factory=list)  # the passwords and tokens that it has got
    stored: list[str] = field(default_factory=list)
    is_behind: bool = False
    health_checks: int = 0
    reference: str = ""  # A full node sends this server reference.
    refusal: Connack | None = None
    reconnect_jitter: str = ""
    queue_time: float = 0  # A handshake waits this long.
    stalls_starts: bool = False  # The node reads nothing after a CONNECT.
    surveys: int = 0
    uploads: list[int | str] = field(default_factory=list)  # An upload in parts has its size, or the code of its refusal.
    offsets: dict[int, int] = field(default_factory=dict)  # of the unfinished uploads
    upload_slots: int = 4

    def append(self, query, body):
        if "upload" not in query:
            if len(self.offsets) >= self.upload_slots:
                return httpx.Response(429, json={"code": "rate_limited", "status": 429, "retry_after": 1})
            self.uploads.append(int(query["size"]))
        upload = int(query.get("upload", len(self.uploads) - 1))
        if isinstance(size := self.uploads[upload], str):
            return httpx.Response(400, json={"code": size})
        offset = self.offsets[upload] = max(self.offsets.get(upload, 0), int(query.get("offset", 0)) + len(body))
        if offset == size or "cancel" in query:
            del self.offsets[upload]
        file = {"file": {"size": size}} if offset == size else {}
        return httpx.Response(200, json={"upload": upload, "offset": offset} | file)


class Network:
    def __init__(self):
        self.round_trip, self.rate = 0.4, 1e9  # seconds, and bytes a second
        self.nodes = {"http://a": Node()}
        self.sockets, self.page, self.ignored_call = [], [], None
        self.results = {}  # These replace the results of the calls with their names.
        self.now = asyncio.get_running_loop().time

    def chat(self, url="http://a", secret="password", **options):
        return Chat(url, "ann", secret, tls=TLS, **options)

    def cut(self):
        for socket in self.sockets:
            socket.is_dead = True

    def set_behind(self, node, is_behind):
        node.is_behind = is_behind
        for socket in self.sockets:
            if socket.node is node:
                socket.report_behind(is_behind)

    async def reach(self, url):
        """Return whether a new connection opens."""
        await asyncio.sleep(self.round_trip if self.nodes[url].state != "silent" else 1e6)
        return self.nodes[url].state != "down"

    async def http(self, request):
        url, limits = f"{request.url.scheme}://{request.url.host}", request.extensions["timeout"]
        self.nodes[url].surveys += request.url.path.endswith("/connect")
        if not await self.reach(url):
            raise httpx.ConnectError("refused")
        seconds, node = self.round_trip + len(request.content) / self.rate, self.nodes[url]
        await asyncio.sleep(min(seconds, limits["read"]))
        if seconds > limits["read"]:
            raise httpx.ReadTimeout("late")
        if request.url.path.endswith("/connect"):
            servers = [{"ws": f"ws{other[4:]}/mqtt"} for other in ([url] if node.is_behind else self.nodes)]
            return httpx.Response(200, json={"servers": servers} | ({"lineage": node.lineage} if node.lineage else {}))
        is_check = request.url.raw_path == b"/api/v1/health?check=leader"
        node.health_checks += is_check
        if node.is_behind:
            return httpx.Response(503, json={"code": "no_quorum", "status": 503})
        if is_check:
            return httpx.Response(200, json={"status": "ok"})
        if request.url.path.endswith("/uploads"):
            return node.append(request.url.params, request.content)
        node.secrets.append(request.url.path.rpartition("/")[2])
        return httpx.Response(
            200, json={"token": "token", "renewal": "renewal", "expires_at": 2**62, "size": len(request.content)}
        )


class Socket:
    def __init__(self, network, _client_id, on_packet, on_lost, on_bytes):
        self.network, self.on_packet, self.on_lost, self.on_bytes = network, on_packet, on_lost, on_bytes
        self.is_dead, self.free_at, self.sent = False, {"up": 0, "down": 0}, []
        self.opened_at = network.now()
        network.sockets.append(self)

    def carry(self, direction, size, then):
        def arrive(is_last):
            if self.is_dead or self.node.state == "silent":
                return
            if direction == "down":
                self.on_bytes()
            if is_last:
                then()

        for start in range(0, size, SEGMENT):
            seconds = min(SEGMENT, size - start) / self.network.rate
            self.free_at[direction] = max(self.free_at[direction], self.network.now()) + seconds + 1e-6
            due = self.free_at[direction] + self.network.round_trip / 2
            asyncio.get_running_loop().call_at(due, arrive, start + SEGMENT >= size)

    def connect(self, url, _tls, _proxy, token, on_connack):
        async def connect():
            if not await self.network.reach(url):
                return self.on_lost("refused")
            await asyncio.sleep(self.network.round_trip + self.node.queue_time)  # for WebSocket
            self.node.secrets.append(token)
            connack = Connack(0x9C if self.node.state == "full" else 0, server=self.node.reference, lineage=self.node.lineage)
            connack = connack._replace(reconnect_jitter=self.node.reconnect_jitter)
            self.carry("up", 1, lambda: self.carry("down", 1, lambda: respond(self.node.refusal or connack)))

        def respond(connack):
            self.is_dead = self.node.stalls_starts
            on_connack(connack)

        self.url, self.node = url, self.network.nodes[url]
        self.opening = asyncio.create_task(connect())

    def ping(self):
        self.sent.append("ping")
        self.carry("up", 2, lambda: self.carry("down", 2, lambda: None))

    def subscribe(self, topic):
        if topic == "chat/me/#" and self.node.is_behind:
            self.report_behind(True)

    def report_behind(self, is_behind):
        self.carry("down", 1, lambda: self.on_packet("chat/me/node", json.dumps({"behind": is_behind}).encode()))

    def publish(self, topic, payload, on_ack):
        name, request = topic.rpartition("/")[2], json.loads(payload)
        self.sent.append(name)
        self.carry("up", len(payload), lambda: self.answer(name, request, on_ack))

    def answer(self, name, request, on_ack):
        if name == "text":
            if request["data"]["text"] not in self.node.stored:
                self.node.stored.append(request["data"]["text"])
            self.carry("down", 1, lambda: on_ack(Puback(0, len(self.node.stored))))
        elif "id" in request and name != self.network.ignored_call:
            results = {
                "home": {"user": {"user": "ann"}, "rooms": [], "more": False},
                "history": {"messages": self.network.page, "head": len(self.network.page)},
                **self.network.results,
            }
            reply = json.dumps({"id": request["id"], "result": results.get(name, {"user": "ann"})}).encode()
            self.carry("down", len(reply), lambda: self.on_packet("chat/me/reply", reply))

    def close(self, sends_disconnect):
        self.is_dead = True
        self.opening.cancel()


def simulated(test):
    """Let pytest run a coroutine that takes a Network, for at most a simulated day."""

    async def play(patch, params):
        network = Network()
        patch.setattr(_link, "Socket", functools.partial(Socket, network))
        patch.setattr(httpx, "AsyncClient", functools.partial(httpx.AsyncClient, transport=httpx.MockTransport(network.http)))
        patch.setattr(random, "uniform", max)
        await asyncio.wait_for(test(network, **params), 86_400)

    def new_loop():
        loop = asyncio.SelectorEventLoop(clock := Clock())
        loop.time = lambda: clock.now
        return loop

    def run(**params):
        with pytest.MonkeyPatch.context() as patch, asyncio.Runner(loop_factory=new_loop) as runner:
            runner.run(play(patch, params))

    signature = inspect.signature(test)
    run.__signature__ = signature.replace(parameters=list(signature.parameters.values())[1:])
    return run


async def status_of(chat, status):
    while chat.status != status:
        await chat.changed()
