"""One connection of paho-mqtt, with its callbacks on the event loop."""

import asyncio
import socket
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from paho.mqtt.client import Client, MQTTv5
from paho.mqtt.enums import CallbackAPIVersion, MQTTErrorCode
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

from ._backoff import BUSY_REASONS, busy
from ._nodes import Referral

USE_ANOTHER_SERVER = 0x9C

_KEEP_ALIVE = 30
_PING_INTERVAL = 20  # the longest; the broker also needs packets while a large reply is on its way


class Connack(NamedTuple):
    reason: int
    text: str = ""
    max_packet: int = 1 << 28
    server: str = ""  # It names other nodes, or the cluster to which the namespace has moved.
    lineage: str = ""


class Puback(NamedTuple):
    reason: int
    seq: int = 0


class _Client(Client):
    on_bytes: Callable[[], None]
    pinged_at = 0.0

    def ping(self) -> None:
        self.pinged_at = time.monotonic()
        self._send_pingreq()

    def loop_read(self, max_packets: int = 1) -> MQTTErrorCode:
        self.on_bytes()
        return super().loop_read(max_packets)

    def loop_misc(self) -> MQTTErrorCode:
        """Replace the keep-alive of paho-mqtt, which drops a connection while a large packet is on its way up."""
        if not self.socket():
            return MQTTErrorCode.MQTT_ERR_NO_CONN
        if self.is_connected() and time.monotonic() - self.pinged_at > _PING_INTERVAL:
            self.ping()
        return MQTTErrorCode.MQTT_ERR_SUCCESS


def _keep_partial_writes(_client: Client, _data: object, websocket: Any) -> None:
    """Let a WebSocket block until it has written a whole packet. paho-mqtt 2.2 drops the packet if send returns 0."""
    send: Callable[[bytes], int] = websocket.send

    def send_or_block(packet: bytes) -> int:
        if sent := send(packet):
            return sent
        raise BlockingIOError

    websocket.send = send_or_block


class Socket:
    def __init__(
        self,
        client_id: str,
        on_packet: Callable[[str, bytes], None],
        on_lost: Callable[[object], None],
        on_bytes: Callable[[], None],
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self._on_lost = on_lost
        self._acks: dict[int, Callable[[Puback], None]] = {}
        self._is_closed = False
        client = _Client(
            CallbackAPIVersion.VERSION2, client_id, protocol=MQTTv5, transport="websockets", reconnect_on_failure=False
        )
        client.on_message = lambda _client, _data, packet: self._post(on_packet, packet.topic, packet.payload)
        client.on_publish = lambda _client, _data, mid, reason, properties: self._post(self._acked, mid, reason.value, properties)
        client.on_disconnect = lambda _client, _data, _flags, reason, properties: self._post(self._lost, reason, properties)
        client.on_bytes, client.pinged_at = lambda: self._post(on_bytes), time.monotonic()
        client.on_socket_open = _keep_partial_writes
        client.connect_timeout = _KEEP_ALIVE
        self._client = client

    def connect(self, url: str, tls: ssl.SSLContext, token: str, on_connack: Callable[[Connack], None]) -> None:
        def connected(_client: Client, _data: object, _flags: object, reason: Any, properties: object) -> None:
            has = vars(properties) if properties else {}
            text, max_packet = has.get("ReasonString", str(reason)), has.get("MaximumPacketSize", 1 << 28)
            lineage = dict(has.get("UserProperty", [])).get("lineage", "")
            self._post(on_connack, Connack(reason.value, text, max_packet, has.get("ServerReference", ""), lineage))

        address = urlsplit(url)
        if address.scheme == "https":
            self._client.tls_set_context(tls)
        self._client.ws_set_options(f"{address.path}/mqtt")
        self._client.username_pw_set("-", token)
        self._client.on_connect = connected
        port = address.port or (443 if address.scheme == "https" else 80)
        threading.Thread(target=self._open, args=(address.hostname, port), daemon=True).start()

    def _open(self, host: str, port: int) -> None:
        properties = Properties(PacketTypes.CONNECT)  # type: ignore[no-untyped-call]
        properties.UserProperty = "lineage", "on"
        try:
            self._client.connect(host, port, keepalive=_KEEP_ALIVE, clean_start=True, properties=properties)
            self._client.loop_start()
            if self._is_closed:
                self._client.disconnect()
        except (OSError, ValueError) as error:
            is_refused = "connection not upgraded" in str(error)  # paho-mqtt shows neither the status nor Retry-After.
            self._post(self._on_lost, busy("it has refused the WebSocket") if is_refused else error)

    def ping(self) -> None:
        self._client.ping()

    def subscribe(self, topic: str) -> None:
        self._client.subscribe(topic, qos=1)

    def unsubscribe(self, topic: str) -> None:
        self._client.unsubscribe(topic)

    def publish(self, topic: str, payload: bytes, on_ack: Callable[[Puback], None] | None) -> None:
        mid = self._client.publish(topic, payload, qos=1 if on_ack else 0).mid
        if on_ack:
            self._acks[mid] = on_ack

    def close(self, sends_disconnect: bool) -> None:
        self._is_closed = True
        if sends_disconnect:
            self._client.disconnect()
        elif open_socket := self._client.socket():  # paho's thread then reads the end, and closes it
            with suppress(OSError), socket.fromfd(open_socket.fileno(), socket.AF_INET, socket.SOCK_STREAM) as copy:
                copy.shutdown(socket.SHUT_RDWR)

    def _lost(self, reason: Any, properties: object) -> None:
        if reason.value == USE_ANOTHER_SERVER:
            self._on_lost(Referral.parse(getattr(properties, "ServerReference", "")))
        elif reason.value in BUSY_REASONS:
            self._on_lost(busy(getattr(properties, "ReasonString", str(reason))))
        else:
            self._on_lost(reason)

    def _acked(self, mid: int, reason: int, properties: object) -> None:
        if on_ack := self._acks.pop(mid, None):
            on_ack(Puback(reason, int(dict(getattr(properties, "UserProperty", [])).get("seq", 0))))

    def _post(self, callback: Callable[..., None], *args: object) -> None:
        with suppress(RuntimeError):  # the loop has ended
            self._loop.call_soon_threadsafe(callback, *args)
