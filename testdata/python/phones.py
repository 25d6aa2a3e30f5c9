"""Runs several apps on Paho Python. internal/test/stock/phone_test.go describes the commands and events.

usage: phones.py 4|5
"""

import queue
import sys
import threading
from typing import Any
from urllib.parse import urlparse

import paho.mqtt.client as mqtt
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.reasoncodes import ReasonCode

IS_V5 = sys.argv[1] == "5"
output = threading.Lock()


class Phone:
    """An app. Its commands wait for the answer of the broker, apart from publish."""

    def __init__(self, name: str) -> None:
        """Make an app whose name is also its user and its client id."""
        self.name = name
        self.subscribed: list[str] = []
        self.answered: queue.Queue[int] = queue.Queue()

    def print(self, *words: object) -> None:
        """Print one event."""
        with output:
            print(self.name, *words, flush=True)

    def open(self, address: str, keeps_session: str, will_topic: str) -> None:
        """Connect."""
        url = urlparse(address)
        self.keeps_session = keeps_session == "true"
        self.client = client = mqtt.Client(
            CallbackAPIVersion.VERSION2,
            client_id=self.name,
            clean_session=None if IS_V5 else not self.keeps_session,
            protocol=mqtt.MQTTv5 if IS_V5 else mqtt.MQTTv311,
            transport="websockets" if url.scheme == "ws" else "tcp",
        )
        client.username_pw_set(self.name, "x")
        client.will_set(will_topic, "gone", qos=1)
        client.on_connect = self.on_connect
        client.on_disconnect = lambda _client, _data, _flags, code, _properties: self.print("lost", code)
        client.on_message = lambda _client, _data, message: self.print("message", message.payload.decode())
        client.on_subscribe = client.on_unsubscribe = lambda _client, _data, mid, *_: self.answered.put(mid)
        client.on_publish = lambda _client, _data, _mid, code, _properties: self.print_outcome("acknowledged", code)
        session: dict[str, Any] = {}
        if IS_V5 and self.keeps_session:
            session = {"clean_start": False, "properties": Properties(PacketTypes.CONNECT)}
            session["properties"].SessionExpiryInterval = 3600
        client.connect(str(url.hostname), int(url.port or 1883), **session)
        client.loop_start()

    def print_outcome(self, event: str, code: ReasonCode) -> None:
        """Print the event, or the reason of a refusal."""
        self.print(f"error {code}" if code.is_failure else event)

    def on_connect(self, client: mqtt.Client, _data: Any, _flags: Any, code: ReasonCode, _properties: Any) -> None:
        """Subscribe again if the app keeps no session."""
        if self.subscribed and not self.keeps_session:
            client.subscribe([(f, 1) for f in self.subscribed])
        self.print_outcome("connected", code)

    def await_answer(self, result: int, mid: int | None) -> None:
        """Wait for the SUBACK or UNSUBACK with this packet id."""
        if result != mqtt.MQTT_ERR_SUCCESS:
            raise SystemExit(mqtt.error_string(result))
        while self.answered.get(timeout=60) != mid:
            pass

    def subscribe(self, *filters: str) -> None:
        """Subscribe with one packet."""
        self.subscribed.extend(filters)
        self.await_answer(*self.client.subscribe([(f, 1) for f in filters]))

    def unsubscribe(self, topic_filter: str) -> None:
        """Unsubscribe."""
        self.subscribed.remove(topic_filter)
        self.await_answer(*self.client.unsubscribe(topic_filter))

    def publish(self, topic: str, payload: str) -> None:
        """Publish now, or after the next reconnect."""
        self.client.publish(topic, payload, qos=1)

    def end(self) -> None:
        """Disconnect."""
        self.client.disconnect()
        self.client.loop_stop()


phones: dict[str, Phone] = {}
for line in sys.stdin:
    name, command, *arguments = line.split()
    if command == "open":
        phones[name] = Phone(name)
    getattr(phones[name], command)(*arguments)
    phones[name].print("done", command)
