"""A bot on Paho that joins the room lobby and answers !ping. Usage: bot.py [PORT]"""

import json
import os
import sys

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.reasoncodes import ReasonCode


def on_connect(client: Client, _: object, __: object, reason: ReasonCode, ___: object) -> None:
    if reason.is_failure:
        print(f"The node refuses the connection: {reason}", file=sys.stderr)
        return
    client.subscribe([("chat/rooms/+/msg/text", 1), ("chat/me/error", 0), ("chat/me/reply", 0)])  # + stands for the joined rooms
    client.publish("chat/me/rpc/room.join", json.dumps({"params": {"room": "lobby"}}), qos=1)


def on_message(client: Client, _: object, message: MQTTMessage) -> None:
    entry = json.loads(message.payload)
    if error := entry if message.topic == "chat/me/error" else entry.get("error"):  # a refused message or call
        print(error.get("detail", error["title"]), file=sys.stderr)
    elif entry.get("data", {}).get("text") == "!ping":
        # A message can come twice. The cid keeps the answer single.
        answer = {"cid": f"pong-{entry['seq']}", "reply_to": entry["seq"], "data": {"text": "pong from Python"}}
        client.publish(f"chat/rooms/{entry['room']}/send", json.dumps(answer), qos=1)


bot = Client(CallbackAPIVersion.VERSION2, client_id="bot", clean_session=False)
bot.username_pw_set("python-bot", os.getenv("MADANG_PASSWORD", "secret"))
bot.on_connect, bot.on_message = on_connect, on_message
bot.connect_async("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 1883)
bot.loop_forever(retry_first_connection=True)
