"""A bot on Paho that joins the room lobby and answers !ping. Usage: bot.py [PORT]"""

import json
import sys

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion


def on_connect(client: Client, *_: object) -> None:
    client.subscribe([("chat/rooms/+/msg/text", 1), ("chat/me/error", 0)])  # + stands for the joined rooms
    client.publish("chat/me/rpc/room.join", json.dumps({"params": {"room": "lobby"}}), qos=1)


def on_message(client: Client, _: object, message: MQTTMessage) -> None:
    entry = json.loads(message.payload)
    if message.topic == "chat/me/error":
        print(entry["title"], file=sys.stderr)
    elif entry.get("data", {}).get("text") == "!ping":
        # A message can come twice. The cid keeps the answer single.
        answer = {"cid": f"pong-{entry['seq']}", "reply_to": entry["seq"], "data": {"text": "pong from Python"}}
        client.publish(f"chat/rooms/{entry['room']}/send", json.dumps(answer), qos=1)


bot = Client(CallbackAPIVersion.VERSION2, client_id="bot", clean_session=False)
bot.username_pw_set("python-bot", "secret")
bot.on_connect, bot.on_message = on_connect, on_message
bot.connect_async("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 1883)
bot.loop_forever(retry_first_connection=True)
