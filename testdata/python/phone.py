"""An app that is told what to do: one command per line on stdin, one event per line on stdout.

usage: phone.py URL VERSION USER
"""

import json
import sys
import threading
from typing import Any
from urllib.parse import urlparse

import paho.mqtt.client as mqtt
from paho.mqtt.subscribeoptions import SubscribeOptions

url, version, user = urlparse(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
output = threading.Lock()
subscribed: list[str] = []
answers: dict[int, threading.Event] = {}
answering = threading.Lock()


def tell(*words: str) -> None:
    """Print one event."""
    with output:
        print(*words, flush=True)


def message_filter(room: str) -> str:
    """Return the filter for the messages of a room."""
    return f"chat/rooms/{room}/msg/text"


def answer(mid: int) -> threading.Event:
    """Return the event that is set when the packet with this id is answered."""
    with answering:
        return answers.setdefault(mid, threading.Event())


def subscribe() -> int:
    """Subscribe to all rooms with one packet."""
    if version == 5:
        result, mid = client.subscribe([(f, SubscribeOptions(qos=1)) for f in subscribed])
    else:
        result, mid = client.subscribe([(f, 1) for f in subscribed])
    if result != mqtt.MQTT_ERR_SUCCESS:
        raise SystemExit(mqtt.error_string(result))
    return mid


def on_connect(*args: Any) -> None:
    """Subscribe again, as the documentation of the library tells apps to do."""
    if subscribed:
        subscribe()
    code = args[3]
    tell("connected" if code == 0 else f"error {code}")


def on_message(_client: mqtt.Client, _data: Any, message: mqtt.MQTTMessage) -> None:
    """Print a message."""
    tell("message", message.topic, json.loads(message.payload)["data"]["text"])


def run(name: str, argument: str) -> None:
    """Carry out one command."""
    if name == "subscribe":
        subscribed.extend(message_filter(f"r{i}") for i in range(int(argument)))
        answer(subscribe()).wait()
    elif name == "publish":
        sent = [client.publish("chat/rooms/out/send", f"m{i}", qos=1) for i in range(int(argument))]
        tell("queued")
        for message in sent:
            answer(message.mid).wait()
    elif name == "unsubscribe":
        subscribed.remove(message_filter(argument))
        answer(client.unsubscribe(message_filter(argument))[1]).wait()
    elif name == "end":
        client.disconnect()


client = mqtt.Client(
    client_id=f"{user}-phone",
    protocol=mqtt.MQTTv5 if version == 5 else mqtt.MQTTv311,
    transport="websockets" if url.scheme == "ws" else "tcp",
)
if url.scheme == "ws":
    client.ws_set_options(path=url.path)
client.username_pw_set(user, "x")
client.will_set("chat/rooms/wills/send", user, qos=1)
client.reconnect_delay_set(min_delay=1, max_delay=1)
client.on_connect = on_connect
client.on_disconnect = lambda *_: tell("lost")
client.on_message = on_message
client.on_subscribe = lambda _client, _data, mid, *_: answer(mid).set()
client.on_unsubscribe = lambda _client, _data, mid, *_: answer(mid).set()
client.on_publish = lambda _client, _data, mid: answer(mid).set()
client.connect(str(url.hostname), int(url.port or 1883), keepalive=30)
client.loop_start()
for line in sys.stdin:
    command, _, rest = line.strip().partition(" ")
    run(command, rest)
    tell("done", command)
