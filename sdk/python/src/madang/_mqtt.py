"""One MQTT connection over WebSocket, with its callbacks on the event loop."""

import asyncio
import ssl
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from paho.mqtt.packettypes import PacketTypes

from . import _packets
from ._backoff import BUSY_REASONS, busy
from ._nodes import Referral
from ._proxy import ProxyPolicy
from ._websocket import WebSocket

USE_ANOTHER_SERVER = 0x9C

_MAX_IN_FLIGHT = 20
_HIGHEST_ID = 65535


class Connack(NamedTuple):
    reason: int
    text: str = ""
    max_packet: int = 1 << 28
    server: str = ""  # It names other nodes, or the cluster to which the namespace has moved.
    lineage: str = ""
    reconnect_jitter: str = ""
    code: str = ""  # error code of a refusal


class Puback(NamedTuple):
    reason: int
    seq: int = 0


class Socket:
    def __init__(
        self,
        client_id: str,
        on_packet: Callable[[str, bytes], None],
        on_lost: Callable[[object], None],
        on_bytes: Callable[[], None],
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self._client_id, self._on_packet, self._on_lost, self._on_bytes = client_id, on_packet, on_lost, on_bytes
        self._websocket: WebSocket | None = None
        self._incoming = bytearray()  # Only the thread of the WebSocket uses it.
        self._acks: dict[bytes, Callable[[Puback], None]] = {}
        self._queued = deque[tuple[str, bytes, Callable[[Puback], None]]]()
        self._window = 0  # It limits the publishes in flight, and opens with the CONNACK.
        self._last_id = 0

    def connect(
        self, url: str, tls: ssl.SSLContext, proxy: ProxyPolicy, token: str, on_connack: Callable[[Connack], None]
    ) -> None:
        self._on_connack = on_connack
        on_bytes, on_lost = partial(self._post, self._on_bytes), partial(self._post, self._on_lost)
        try:
            self._websocket = WebSocket(f"{url}/mqtt", tls, proxy, _packets.PINGREQ, on_bytes, self._read, on_lost)
        except OSError as error:  # The process may open no more files.
            on_lost(error)
        self._send(_packets.connect(self._client_id, token))

    def ping(self) -> None:
        self._send(_packets.PINGREQ)

    def subscribe(self, topic: str) -> None:
        self._send(_packets.subscribe(self._next_id(), topic))

    def unsubscribe(self, topic: str) -> None:
        self._send(_packets.unsubscribe(self._next_id(), topic))

    def publish(self, topic: str, payload: bytes, on_ack: Callable[[Puback], None] | None) -> None:
        if on_ack:
            self._queued.append((topic, payload, on_ack))
            self._send_queued()
        else:
            self._send(_packets.publish(b"", topic, payload))

    def close(self, sends_disconnect: bool) -> None:
        if not self._websocket:
            return
        if sends_disconnect and self._window:
            self._send(_packets.DISCONNECT)
            self._websocket.close()
        else:
            self._websocket.abort()

    def _next_id(self) -> bytes:
        while True:
            self._last_id = self._last_id % _HIGHEST_ID + 1
            if (packet_id := self._last_id.to_bytes(2)) not in self._acks:
                return packet_id

    def _send(self, packet: bytes) -> None:
        if self._websocket:
            self._websocket.send(packet)

    def _send_queued(self) -> None:
        while self._queued and len(self._acks) < self._window:
            packet_id = self._next_id()
            topic, payload, self._acks[packet_id] = self._queued.popleft()
            self._send(_packets.publish(packet_id, topic, payload))

    def _read(self, message: bytes) -> None:
        """Pass the packets to the event loop. A malformed one raises, which ends the connection."""
        self._incoming += message
        for kind, flags, body in _packets.take_packets(self._incoming):
            match kind:
                case PacketTypes.PUBLISH:
                    packet_id, topic, payload = _packets.read_publish(flags, body)
                    self._post(self._on_packet, topic, payload)
                    if packet_id:
                        self._send(_packets.puback(packet_id))
                case PacketTypes.PUBACK:
                    self._post(self._acked, body[:2], *_packets.read_reason(kind, body[2:]))
                case PacketTypes.CONNACK:
                    self._post(self._connected, *_packets.read_reason(kind, body[1:]))
                case PacketTypes.DISCONNECT:
                    self._post(self._disconnected, *_packets.read_reason(kind, body))

    def _connected(self, reason: int, properties: dict[str, Any]) -> None:
        self._window = min(properties.get("ReceiveMaximum", _MAX_IN_FLIGHT), _MAX_IN_FLIGHT)
        max_packet, shown = properties.get("MaximumPacketSize", 1 << 28), dict(properties["UserProperty"])
        lineage, jitter, code = shown.get("lineage", ""), shown.get("reconnect_jitter", ""), shown.get("code", "")
        text, server = properties["ReasonString"], properties["ServerReference"]
        self._on_connack(Connack(reason, text, max_packet, server, lineage, jitter, code))

    def _disconnected(self, reason: int, properties: dict[str, Any]) -> None:
        if reason == USE_ANOTHER_SERVER:
            self._on_lost(Referral.parse(properties["ServerReference"]))
        elif reason in BUSY_REASONS:
            self._on_lost(busy(properties["ReasonString"]))
        else:
            self._on_lost(properties["ReasonString"])

    def _acked(self, packet_id: bytes, reason: int, properties: dict[str, Any]) -> None:
        if on_ack := self._acks.pop(packet_id, None):
            self._send_queued()
            on_ack(Puback(reason, int(dict(properties["UserProperty"]).get("seq", 0))))

    def _post(self, callback: Callable[..., None], *args: object) -> None:
        with suppress(RuntimeError):  # the loop has ended
            self._loop.call_soon_threadsafe(callback, *args)
