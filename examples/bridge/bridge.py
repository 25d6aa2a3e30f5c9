"""Copies each message on chat/NAME into the room NAME. Usage: bridge.py [PORT]"""

import json
import sys
import uuid

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion

originals: dict[int, MQTTMessage] = {}  # by the packet id of their copy


def on_connect(client: Client, *_: object) -> None:
    client.subscribe([("chat/+", 1), ("chat/me/error", 0)])


def on_message(client: Client, _: object, message: MQTTMessage) -> None:
    if message.topic == "chat/me/error":
        print(message.payload.decode(), file=sys.stderr)
    elif message.retain:  # an old value, which each new subscription gets again
        client.ack(message.mid, message.qos)
    else:
        copy = {"cid": str(uuid.uuid4()), "data": {"text": message.payload.decode(errors="replace")}}
        room = message.topic.removeprefix("chat/")
        originals[client.publish(f"chat/rooms/{room}/send", json.dumps(copy), qos=1).mid] = message


def on_publish(client: Client, _: object, mid: int, *__: object) -> None:
    # Until this acknowledgement the session keeps the original, so a crash of the bridge loses nothing.
    original = originals.pop(mid)
    client.ack(original.mid, original.qos)


bridge = Client(CallbackAPIVersion.VERSION2, client_id="bridge", clean_session=False, manual_ack=True)
bridge.username_pw_set("bridge", "secret")
bridge.on_connect, bridge.on_message, bridge.on_publish = on_connect, on_message, on_publish
bridge.connect_async("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 1883)
bridge.loop_forever(retry_first_connection=True)
