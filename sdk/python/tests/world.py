"""Real nodes, child programs and the manual's code for the tests."""

import asyncio
import functools
import itertools
import os
import random
import re
import socket
import subprocess
import threading
import time
from contextlib import asynccontextmanager, contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import httpx

ROOT = Path(__file__).parents[3]
BINARY = os.environ.get("MADANG", ROOT / "bin/madang")
PATIENCE = 120
HTTP = httpx.Client(trust_env=False, timeout=PATIENCE)
# The kernel assigns none of these ports, so no other socket gets one while its node is down.
_ports = itertools.count(random.randrange(10_000, 19_000))


def free_address():
    for port in _ports:
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return f"127.0.0.1:{port}"


class Program:
    def __init__(self, *command, **options):
        self.start = lambda: subprocess.Popen(command, **options)

    def __enter__(self):
        self.process = self.start()
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def kill_and_restart(self):
        self.__exit__()
        self.__enter__()


class Node(Program):
    """With users, a map of names to passwords, the node runs without --dev, and only they can log in."""

    def __init__(self, directory, *settings, config="{}", users=None):
        web, self.ops, self.mqtt = free_address(), free_address(), free_address()
        self.url = f"http://{web}"
        (directory / "madang.yaml").write_text(config)
        settings += (f"listeners.web.bind={web}", f"listeners.ops.bind={self.ops}", f"listeners.mqtt.bind={self.mqtt}")
        for user, password in (users or {}).items():
            add = [BINARY, "user", "add", user, "--file=users"]
            subprocess.run(add, input=f"{password}\n", text=True, cwd=directory, capture_output=True, check=True)
        flags = ["--set=auth.users_file=users" if users else "--dev", *(f"--set={setting}" for setting in settings)]
        super().__init__(BINARY, "serve", "--data-dir=data", "--config=madang.yaml", *flags, cwd=directory)

    def __enter__(self):
        super().__enter__()
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline and self.process.poll() is None:
            with suppress(httpx.HTTPError):
                if HTTP.get(f"http://{self.ops}/readyz").is_success:
                    return self
            time.sleep(0.02)
        self.__exit__()
        raise AssertionError("the node has not started")

    def program_of_manual(self, number):
        programs = re.findall(r"```python\n(.*?)```", (ROOT / "docs/build/python.md").read_text(), re.DOTALL)
        return programs[number].replace("http://127.0.0.1:8080", self.url)


@contextmanager
def serving(post):
    with ThreadingHTTPServer(("127.0.0.1", 0), type("Handler", (BaseHTTPRequestHandler,), {"do_POST": post})) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


class Relay:
    """Leads connections to a node, also as an HTTP proxy. It counts the bytes of both directions, and its link can break."""

    def __init__(self, url, breaks_after=2**62):
        self.port, self.breaks_after = int(url.rpartition(":")[2]), breaks_after
        self.bytes, self.breaks = 0, 0
        self.tunnel_status, self.tunnels = 200, 0  # the response to CONNECT, and the number of those requests

    @asynccontextmanager
    async def listening(self, port=0):
        async with await asyncio.start_server(self.serve, "127.0.0.1", port) as server:
            yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"

    async def serve(self, reader, writer):
        from_node, to_node = await asyncio.open_connection("127.0.0.1", self.port)
        with suppress(asyncio.IncompleteReadError):
            head = await reader.readuntil(b"\r\n\r\n")
            self.bytes += len(head)
            if head.startswith(b"CONNECT"):
                self.tunnels += 1
                writer.write(b"HTTP/1.1 %d Status\r\n\r\n" % self.tunnel_status)
                if self.tunnel_status != 200:
                    to_node.close()
            else:
                to_node.write(head)
        await asyncio.gather(self.copy(reader, to_node), self.copy(from_node, writer))

    async def copy(self, reader, writer):
        with suppress(OSError):
            while data := await reader.read(65536):
                self.bytes += len(data)
                if self.bytes // self.breaks_after > self.breaks:
                    self.breaks += 1
                    if self.breaks % 2:  # Each second break lets the node's response to half a request through.
                        writer.write_eof()
                        await reader.read()
                    break
                writer.write(data)
        writer.close()


def token_of(url, user, password="x"):
    return HTTP.post(f"{url}/api/v1/auth/login", json={"user": user, "password": password}).json()["token"]


def story(test):
    """Let pytest run a coroutine."""

    @functools.wraps(test)
    def run(**fixtures):
        asyncio.run(asyncio.wait_for(test(**fixtures), PATIENCE))

    return run


async def until(read):
    while True:
        if value := await found if asyncio.iscoroutine(found := read()) else found:
            return value
        await asyncio.sleep(0.02)


async def wait_for_bot(url, chat, bot):
    """Return when a bot handles new messages. It marks a message as delivered when it has its list of rooms."""
    room = chat.direct(bot)
    await room.post(type="probe")
    me = await chat.call("whoami")
    if not me["admin"]:  # Other users get deliveries only from a room that the bot has accepted.
        as_bot = {"Authorization": f"Bearer {token_of(url, f'{me["namespace"]}/{bot}', 'secret')}"}
        joined = await asyncio.to_thread(HTTP.post, f"{url}/api/v1/rooms/{room.id}/join", headers=as_bot)
        joined.raise_for_status()

    async def is_delivered():
        return any(m["user"] == bot and m.get("delivered") for m in (await chat.call("members", room=room.id))["members"])

    await until(is_delivered)
    await room.open()
    return room
