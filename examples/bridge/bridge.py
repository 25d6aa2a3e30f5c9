"""Copies each message on chat/NAME into the room NAME. Usage: bridge.py [PORT]"""

import hashlib
import json
import os
import re
import sys
import uuid

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion, MQTTProtocolVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.reasoncodes import ReasonCode

originals: dict[int, MQTTMessage] = {}  # by the packet id of their copy


def room_of(topic: str) -> str:
    """Return NAME, or a hash of it if the id of a room cannot have its characters."""
    name = topic.removeprefix("chat/")
    return name if re.fullmatch(r"[\w.:-]{1,128}", name, re.ASCII) else "topic-" + hashlib.sha256(name.encode()).hexdigest()[:16]


def on_connect(client: Client, _: object, __: object, reason: ReasonCode, ___: object) -> None:
    if reason.is_failure:
        print(f"The node refuses the connection: {reason}", file=sys.stderr)
    else:
        client.subscribe("chat/+", qos=1)


def on_subscribe(_: Client, __: object, ___: int, reasons: list[ReasonCode], ____: object) -> None:
    if reasons[0].is_failure:
        sys.exit(f"The node refuses the subscription to chat/+: {reasons[0]}. Allow it in auth.acl_file.")


def on_message(client: Client, _: object, message: MQTTMessage) -> None:
    if message.retain:  # an old value, which each new subscription gets again
        client.ack(message.mid, message.qos)
        return
    copy = {"cid": str(uuid.uuid4()), "data": {"text": message.payload.decode(errors="replace")}}
    originals[client.publish(f"chat/rooms/{room_of(message.topic)}/send", json.dumps(copy), qos=1).mid] = message


def on_publish(client: Client, _: object, mid: int, reason: ReasonCode, properties: Properties) -> None:
    # Until this acknowledgement the session keeps the original, so neither a refusal nor a crash loses it.
    original = originals.pop(mid)
    if not reason.is_failure:
        client.ack(original.mid, original.qos)
        return
    fate = "Fix that, and restart the bridge." if original.qos else "It had QoS 0, so it is lost."
    why = getattr(properties, "ReasonString", reason)
    print(f"The room {room_of(original.topic)} refuses a message of {original.topic}: {why} {fate}", file=sys.stderr)


session = Properties(PacketTypes.CONNECT)  # type: ignore[no-untyped-call]
session.SessionExpiryInterval = 30 * 24 * 3600

# Only MQTT 5 tells a refusal from a success in the acknowledgement.
bridge = Client(CallbackAPIVersion.VERSION2, client_id="bridge", protocol=MQTTProtocolVersion.MQTTv5, manual_ack=True)
bridge.username_pw_set("bridge", os.getenv("MADANG_PASSWORD", "secret"))
bridge.on_connect, bridge.on_subscribe = on_connect, on_subscribe
bridge.on_message, bridge.on_publish = on_message, on_publish
bridge.connect_async("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 1883, clean_start=False, properties=session)
bridge.loop_forever(retry_first_connection=True)
