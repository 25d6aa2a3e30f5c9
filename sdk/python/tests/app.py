"""The app that the scenarios drive; web/test/sdks/app.mjs has its protocol."""

import asyncio
import base64
import json
import logging
import os
import sys
from contextlib import suppress
from pathlib import Path

from madang import Chat, MadangError


class LastError(logging.Handler):
    """Has the code of the newest MadangError that the SDK has logged."""

    code = None

    def emit(self, record):
        for argument in record.args:
            if isinstance(argument, MadangError):
                self.code = argument.code


last_error = LastError(logging.WARNING)
logging.getLogger("madang").addHandler(last_error)
logging.getLogger("madang").addHandler(logging.lastResort)


class App:
    """A Chat belongs to one user, so the app remembers that user, and makes a new Chat for each login."""

    def __init__(self, url, directory, token):
        self.url, self.directory, self.token = url, Path(directory), token
        self.chat = self.room = self.opening = self.push_token = None
        self.is_paused, self.has_issuer = True, False

    async def start(self, password=None):
        if not (saved := self.directory / "user").exists():
            return

        async def issuer():
            return self.token

        user, self.has_issuer = json.loads(saved.read_text())
        secret, storage = issuer if self.has_issuer else password, self.directory / "chat.db"
        self.chat = Chat(self.url, user, secret, device="bot", storage=storage, saves_messages=True)
        if self.is_paused:
            self.chat.pause()
        await self.chat.__aenter__()

    async def stop(self):
        if chat := self.chat:
            self.chat = None
            await chat.__aexit__(True)

    async def log_in(self, user):
        await self.stop()
        claims = user or json.loads(base64.urlsafe_b64decode(self.token.split(".")[1] + "=="))
        (self.directory / "user").write_text(json.dumps([user or claims["sub"], not user]))
        await self.start("x")
        if not user:  # A Chat asks its issuer only when it connects.
            self.chat.resume()
            await self.chat.call("whoami")
            if self.is_paused:
                await self.pause("")

    async def log_out(self, _):
        (self.directory / "user").unlink()
        await self.chat.log_out()
        await self.stop()

    async def pause(self, _):
        self.is_paused = True
        self.chat.pause()
        while self.chat.status == "online":
            await self.chat.changed()
        await asyncio.sleep(0.6)  # The SDK saves the messages after half a second.

    async def resume(self, _):
        self.is_paused = False
        if self.chat:
            self.chat.resume()
            if self.push_token:
                await self.chat.call("devices.push", device="bot", provider="apns", token=self.push_token)

    def set_push_token(self, token):
        self.push_token = token

    async def show(self, room):
        if self.room:
            self.room.close()
        self.room, self.opening = room, asyncio.create_task(room.open())
        await asyncio.sleep(0)

    def having(self, status):
        return [message for message in self.room.messages if message.status == status] if self.chat else []

    def find(self, text):
        return next(message for message in reversed(self.room.messages) if message.text == text)

    def change(self, text, kind, data):
        self.room.send(type=kind, target=self.find(text).seq, data=data)

    async def upload(self, path):
        content = await asyncio.to_thread(Path(path).read_bytes)
        return (await self.room.upload(content, "사진 a+b&c.bin", original=path.endswith(".original")))["id"]

    async def upload_all(self, paths):
        return await asyncio.gather(*map(self.upload, paths.split()))

    async def send_file(self, path):
        file = await self.upload(path)
        await self.room.post(files=[file])
        return self.url + (await self.chat.call("files.links", room=self.room.id, ids=[file]))["links"][file]["url"]

    async def call(self, name, field, **params):
        return (await self.chat.call(name, **params)).get(field)

    async def status(self, _):
        if self.chat and self.chat.status != "logged-out":
            return self.chat.status
        (self.directory / "user").unlink(missing_ok=True)
        return "loggedOut"

    async def error(self, _):
        with suppress(TimeoutError):
            try:
                await asyncio.wait_for(self.room.open(), 1)
            except MadangError as error:
                return error.code
        return None

    def actions(self):
        return {
            "logIn": self.log_in,
            "logOut": self.log_out,
            "pause": self.pause,
            "resume": self.resume,
            "open": lambda room: self.show(self.chat.room(room)),
            "openDirect": lambda user: self.show(self.chat.direct(user)),
            "send": lambda text: self.room.send(text).seq,
            "edit": lambda text: self.change(text, "edit", {"text": f"edited {text}"}),
            "delete": lambda text: self.change(text, "delete", {}),
            "react": lambda text: self.change(text, "reaction", {"emoji": "👍"}),
            "read": lambda text: self.room.mark_read(self.find(text)),
            "retry": lambda text: self.room.retry(self.find(text)),
            "type": lambda _: self.room.typing(),
            "join": lambda room: self.call("room.join", "role", room=room),
            "block": lambda user: self.call("blocks.add", "user", user=user),
            "push": self.set_push_token,
            "upload": self.upload_all,
            "sendFile": self.send_file,
            "status": self.status,
            "lastError": lambda _: last_error.code,
            "isBusy": lambda _: self.chat.is_busy,
            "isBehind": lambda _: self.chat.is_behind,
            "rooms": lambda _: self.chat.rooms,
            "unsent": lambda _: self.chat.unsent,
            "isCurrent": lambda _: self.opening.done(),
            "texts": lambda _: [message.text or None for message in self.having("sent")],
            "newest": lambda _: self.room.messages[-1].entry if self.room.messages else None,
            "pending": lambda _: [[message.text, message.status] for message in self.room.messages if not message.seq],
            "refusals": lambda _: [message.problem for message in self.having("refused")],
            "error": self.error,
        }

    async def answer(self, order):
        try:
            result = self.actions()[order["do"]](order.get("text") or "")
            return {"done": await result if asyncio.iscoroutine(result) else result}
        except MadangError as error:
            return {"failed": error.code}


async def main():
    app = App(*(os.environ[f"RIDE_{name}"] for name in ("URL", "DIR", "TOKEN")))
    await app.start()
    while line := await asyncio.to_thread(sys.stdin.readline):
        print(json.dumps(await app.answer(json.loads(line))), flush=True)


asyncio.run(main())
