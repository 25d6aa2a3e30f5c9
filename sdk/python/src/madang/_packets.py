"""The packets of MQTT 5 that a chat uses. paho-mqtt encodes lengths and properties; its client takes no foreign WebSocket."""

from collections.abc import Callable, Iterator
from typing import Any

from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties, VariableByteIntegers

_encode_length: Callable[[int], bytes] = VariableByteIntegers.encode
_decode_length: Callable[[bytes], tuple[int, int]] = VariableByteIntegers.decode  # It also returns the size of the field.
_new_properties: Callable[[int], Any] = Properties

_KEEP_ALIVE = 30
_NO_PROPERTIES = b"\0"
_QOS_1 = 0b0010  # SUBSCRIBE and UNSUBSCRIBE have this flag too.


def _packet(kind: int, flags: int, *fields: bytes) -> bytes:
    body = b"".join(fields)
    return bytes([kind << 4 | flags]) + _encode_length(len(body)) + body


def _text(value: str) -> bytes:
    encoded = value.encode()
    return len(encoded).to_bytes(2) + encoded


PINGREQ = _packet(PacketTypes.PINGREQ, 0)
DISCONNECT = _packet(PacketTypes.DISCONNECT, 0)


def connect(client_id: str, token: str) -> bytes:
    version, user_password_and_clean_start = 5, 0b1100_0010
    header = _text("MQTT") + bytes([version, user_password_and_clean_start]) + _KEEP_ALIVE.to_bytes(2)
    properties = _new_properties(PacketTypes.CONNECT)
    properties.UserProperty = "lineage", "on"
    return _packet(PacketTypes.CONNECT, 0, header, properties.pack(), _text(client_id), _text("-"), _text(token))


def subscribe(packet_id: bytes, topic: str) -> bytes:
    highest_qos = b"\1"
    return _packet(PacketTypes.SUBSCRIBE, _QOS_1, packet_id, _NO_PROPERTIES, _text(topic), highest_qos)


def unsubscribe(packet_id: bytes, topic: str) -> bytes:
    return _packet(PacketTypes.UNSUBSCRIBE, _QOS_1, packet_id, _NO_PROPERTIES, _text(topic))


def publish(packet_id: bytes, topic: str, payload: bytes) -> bytes:
    """An empty id means QoS 0."""
    return _packet(PacketTypes.PUBLISH, _QOS_1 if packet_id else 0, _text(topic), packet_id, _NO_PROPERTIES, payload)


def puback(packet_id: bytes) -> bytes:
    return _packet(PacketTypes.PUBACK, 0, packet_id)


def take_packets(buffer: bytearray) -> Iterator[tuple[int, int, bytes]]:
    """Remove each complete packet from the buffer, and yield its type, flags and body."""
    while len(buffer) > 4 or any(digit < 0x80 for digit in buffer[1:]):  # The length is complete.
        length, digits = _decode_length(bytes(buffer[1:5]))
        end = 1 + digits + length
        if len(buffer) < end:
            return
        first, body = buffer[0], bytes(buffer[1 + digits : end])
        del buffer[:end]
        yield first >> 4, first & 0x0F, body


def read_publish(flags: int, body: bytes) -> tuple[bytes, str, bytes]:
    """Return the packet id, the topic and the payload."""
    topic_end = 2 + int.from_bytes(body[:2])
    id_end = topic_end + (2 if flags & _QOS_1 else 0)
    length, digits = _decode_length(body[id_end : id_end + 4])
    return body[topic_end:id_end], body[2:topic_end].decode(), body[id_end + digits + length :]


def read_reason(kind: int, fields: bytes) -> tuple[int, dict[str, Any]]:
    """Return a reason code, and the properties after it by their names. A packet may leave out both."""
    reason = int.from_bytes(fields[:1])
    properties, _ = _new_properties(kind).unpack(fields[1:] or _NO_PROPERTIES)
    return reason, {"ReasonString": f"the reason code is {reason:#x}", "ServerReference": "", "UserProperty": []} | vars(
        properties
    )
