"""examples/bot, set up as docs/build/bots.md says, on a node without --dev."""

import asyncio
import importlib.util
import json
import os
import re
import shlex
import socket
import sqlite3
import ssl
import subprocess
import sys
import textwrap
import threading
import time
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from standardwebhooks.webhooks import Webhook
from world import BINARY, HTTP, PATIENCE, ROOT, Node, Program, free_address

from madang import SyncService

PAGE = (ROOT / "docs/build/bots.md").read_text()
EXAMPLE = ROOT / "examples/bot"
POLL = "/poll Lunch? | 👍 Pizza | 🎉 Sushi"
# Starts the bot with 127.0.0.1 as its only public address, and with faster recounts.
WITH_LOCAL_SITE = f"""
import asyncio, sys
sys.path.insert(0, {str(EXAMPLE)!r})
import main, preview
preview.is_public = lambda address: address == "127.0.0.1"
main.RECOUNT_SECONDS = 0.1
asyncio.run(main.main(int(sys.argv[1])))
"""


def blocks(language):
    return re.findall(rf"```{language}\n(.*?)```", PAGE, re.DOTALL)


def eventually(read):
    deadline = time.monotonic() + PATIENCE
    while not (value := read()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return value


class Page(BaseHTTPRequestHandler):
    """The path chooses the response. Any other path is a page with that path as its title."""

    def do_GET(self):
        self.server.requests.append((self.headers["Host"], self.path))
        name, _, target = self.path[1:].partition("?")
        if name == "held":
            self.server.may_answer.wait(PATIENCE)
        self.send_response({"redirect": 302, "loop": 302, "missing": 404}.get(name, 200))
        self.send_header("Location", target or self.path)
        self.send_header("Content-Type", "image/png" if name == "picture" else "text/html; charset=utf-8")
        self.end_headers()
        with suppress(OSError):
            if name != "untitled":
                self.wfile.write(f'<title>\n{name} &amp; 차</title><meta property="og:description" content="About">'.encode())
            while name == "endless":
                self.wfile.write(b" " * 65536)


@contextmanager
def web_site(tls=None):
    with ThreadingHTTPServer(("127.0.0.1", 0), Page) as server:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.url, server.requests, server.may_answer = f"http://127.0.0.1:{server.server_port}", [], threading.Event()
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server
        finally:
            server.may_answer.set()
            server.shutdown()


@pytest.fixture
def site():
    with web_site() as server:
        yield server


@pytest.fixture
def links():
    """Return a fresh copy of the module preview, which a test may change."""
    spec = importlib.util.spec_from_file_location("preview", EXAMPLE / "preview.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def card(site, name):
    return {"url": f"{site.url}/{name}", "title": f"{name} & 차", "description": "About"}


def test_only_public_addresses_pass_the_check(links):
    refused = """0.0.0.0 10.0.0.1 100.64.0.1 127.0.0.1 169.254.0.1 172.16.0.1 192.168.0.1 198.18.0.1 224.0.0.1 255.255.255.255
        :: ::1 ::10.0.0.1 ::ffff:127.0.0.1 64:ff9b::a00:1 2001::1 2002:a00:1:: fc00::1 fe80::1 fec0::1 ff0e::1"""
    assert [address for address in refused.split() if links.is_public(address)] == []
    assert all(map(links.is_public, ["93.184.215.14", "2606:2800:21f::1"]))


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost", "2130706433", "[::ffff:127.0.0.1]"])
def test_loopback_gets_no_request(links, site, host):
    with pytest.raises(links.PreviewError, match="not a public address"):
        asyncio.run(links.preview(f"http://{host}:{site.server_port}/"))
    assert site.requests == []


def test_redirect_is_checked(links, site):
    verdicts = [True, False]
    links.is_public = lambda _: verdicts.pop(0)
    with web_site() as private, pytest.raises(links.PreviewError, match="not a public address"):
        asyncio.run(links.preview(f"{site.url}/redirect?{private.url}/"))
    assert (len(site.requests), private.requests) == (1, [])


def test_fetch_connects_to_the_checked_address_and_verifies_the_name(links, monkeypatch, tmp_path):
    lookups = []

    def look_up(host, port, *_, **__):
        lookups.append(host)
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("127.0.0.1", port or 0))]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    links.is_public = lambda _: True
    certify = "openssl req -x509 -newkey ed25519 -noenc -keyout key -out cert -subj /CN=site -addext subjectAltName=DNS:site.test"
    subprocess.run(certify.split(), cwd=tmp_path, capture_output=True, check=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "cert", tmp_path / "key")
    links.TLS.load_verify_locations(tmp_path / "cert")
    with web_site(tls) as site:
        host = f"site.test:{site.server_port}"
        assert asyncio.run(links.preview(f"https://{host}/redirect?/tea"))["title"] == "tea & 차"
        with pytest.raises(links.PreviewError, match="CERTIFICATE_VERIFY_FAILED"):
            asyncio.run(links.preview(f"https://other.test:{site.server_port}/"))
    assert site.requests == [(host, "/redirect?/tea"), (host, "/tea")]
    assert lookups == ["site.test", "site.test", "other.test"]


def test_fetch_has_limits(links, site):
    links.is_public = lambda address: address == "127.0.0.1"
    assert asyncio.run(links.preview(f"{site.url}/endless")) == card(site, "endless")
    reasons = {"picture": "image/png", "missing": "404", "loop": "redirects", "untitled": "no title"}
    for path, reason in (reasons | {f"redirect?ftp://127.0.0.1:{site.server_port}/": "valid http"}).items():
        with pytest.raises(links.PreviewError, match=reason):
            asyncio.run(links.preview(f"{site.url}/{path}"))
    links.MAX_SECONDS = 0.05
    with pytest.raises(links.PreviewError, match="TimeoutError"):
        asyncio.run(links.preview(f"{site.url}/held"))


def test_page_quotes_the_example():
    source = (EXAMPLE / "main.py").read_text()
    for block in blocks("python"):
        assert any(textwrap.indent(block, "    " * depth) in source for depth in range(4)), block
    assert f"`{POLL}`" in PAGE


class Deployment:
    """A node with the page's key and webhook, and the bot. app is a second key, with which the test acts as users."""

    def __init__(self, directory):
        self.directory, self.address = directory, free_address()
        path = os.pathsep.join([str(Path(BINARY).parent), str(Path(sys.executable).parent), os.environ["PATH"]])
        self.options = {"cwd": directory, "env": os.environ | {"PATH": path, "PYTHONPATH": str(ROOT / "sdk/python/src")}}
        (directory / "examples").symlink_to(EXAMPLE.parent)
        setup = blocks("sh")[0] + "madang token service app --scope rooms,read,moderate,send_as >app.key"
        made = subprocess.run(["bash", "-ec", setup], capture_output=True, text=True, check=True, **self.options)
        (directory / "keys").write_text("".join(re.findall(r".*[0-9a-f]{64}\n", made.stderr)))
        config = blocks("yaml")[0].replace("127.0.0.1:3000", self.address) + f"    retries: [{'250ms, ' * 10}{'2s, ' * 9}1m]\n"
        self.node = Node(directory, "auth.service_keys_file=keys", config=config, users={"admin": "x"})
        self.app = SyncService(self.node.url, (directory / "app.key").read_text())

    @contextmanager
    def bot(self, program="examples/bot/main.py"):
        _, command = blocks("sh")
        command = command.replace("main.py 3000", f"main.py {self.address.partition(':')[2]}")
        command = command.replace("http://127.0.0.1:8080", self.node.url).replace("examples/bot/main.py", program)
        with (self.directory / "log").open("w") as log, Program("bash", "-c", f"exec env {command}", stderr=log, **self.options):
            self.await_log("Listening")
            yield

    def channel(self, name, members=("ann", "bob", "cat")):
        self.app.call("room.put", room=name, quiet=True)
        self.app.call("room.invite", room=name, users=list(members))
        self.app.call("room.put", room=f"{name}-channel", parent=name)
        return f"{name}-channel"

    def post(self, room, text=None, user="ann", **fields):
        return self.app.as_user(user).post(room, text, **fields)["seq"]

    def messages(self, room):
        return {m["seq"]: m for m in self.app.call("history", room=room, skip_deleted=True)["messages"]}

    def replies(self, room, seq):
        return [m["data"]["text"] for m in self.messages(room).values() if m.get("reply_to") == seq]

    def with_text(self, room, text):
        return [m for m in self.messages(room).values() if m["data"] == {"text": text}]

    def await_annotations(self, room, seq, **wanted):
        eventually(lambda: self.messages(room)[seq].get("annotations") == wanted)

    def await_log(self, text):
        eventually(lambda: text in (self.directory / "log").read_text())

    def sql(self, statement, *values):
        with closing(sqlite3.connect(self.directory / "bot.db", autocommit=True)) as db:
            return db.execute(statement, values).fetchall()

    def jobs(self, room):
        return self.sql("SELECT seq FROM jobs WHERE room = ?", room)

    def deliver_again(self, room, seq, secret=None):
        body, now = json.dumps({"type": "message.created", "data": self.messages(room)[seq]}), datetime.now(UTC)
        signature = Webhook(secret or (self.directory / "bot.secret").read_text().strip()).sign("again", now, body)
        headers = {"webhook-id": "again", "webhook-timestamp": str(int(now.timestamp())), "webhook-signature": signature}
        return HTTP.post(f"http://{self.address}/", content=body, headers=headers).status_code


@pytest.fixture(scope="module")
def chat(tmp_path_factory):
    chat = Deployment(tmp_path_factory.mktemp("bot"))
    with chat.node, chat.app:
        yield chat


def test_commands_and_scheduled_messages(chat, site):
    room = chat.channel("team")
    with chat.bot():
        asked = chat.post("team", "/help")
        [usage] = eventually(lambda: chat.replies("team", asked))
        assert chat.deliver_again("team", asked) == 204
        assert chat.deliver_again("team", asked, secret="whsec_" + "abcd" * 12) == 401
        assert chat.replies("team", asked) == [usage]

        chat.post(room, type="custom", data=["no text"])
        link = chat.post(room, site.url)
        chat.await_log(f"no preview for {room}/{link}: 127.0.0.1 is not a public address")
        assert site.requests == []

        wrong = chat.post(room, "/later soon")
        timed = chat.post(room, "/later 1s Now", thread=link)
        tea = chat.post(room, "/later 10m Tea is ready")
        cancelled = chat.post(room, "/later 1h Cancelled")
        banned = chat.post(room, "/later 1h Spam", user="bob")
        eventually(lambda: chat.replies(room, banned))
        assert chat.replies(room, wrong) == [usage]

    chat.post(room, "/later 0s Tea is ready", type="edit", target=tea)
    chat.post(room, "/later 0s Spam", user="bob", type="edit", target=banned)
    chat.app.call("mod.ban", room="team", user="bob")
    chat.post(room, type="delete", target=cancelled, data={})
    assert chat.sql("UPDATE jobs SET due = 0 WHERE room = ? AND seq = ? RETURNING seq", room, cancelled)  # its hour is over
    with chat.bot():
        eventually(lambda: not chat.jobs(room))
        chat.await_log(f"job {room}/{banned} failed: banned")
        [sent] = chat.with_text(room, "Now")
        assert (sent["from"]["user"], sent["thread"]) == ("ann", link)
        assert sent["ts"] >= chat.messages(room)[timed]["ts"] + 1000

        # The job returns, as after a crash between sending the message and deleting the job.
        assert chat.deliver_again(room, tea) == 204
        eventually(lambda: not chat.jobs(room))
        assert [len(chat.with_text(room, text)) for text in ("Tea is ready", "Cancelled", "Spam")] == [1, 0, 0]


def test_previews_and_polls(chat, site):
    small, large = chat.channel("small"), chat.channel("large", ["ann", "bob", "cat", *(f"u{n}" for n in range(100))])
    result = json.loads(blocks("json")[0])
    with chat.bot(f"-c {shlex.quote(WITH_LOCAL_SITE)}"):
        polls = {room: chat.post(room, POLL) for room in (small, large)}
        for room, seq in polls.items():
            chat.await_annotations(room, seq, poll=result | {"votes": {"👍 Pizza": 0, "🎉 Sushi": 0}})
            for user, emoji in (("ann", "👍"), ("bob", "👍"), ("cat", "🎉"), ("cat", "👀")):
                chat.post(room, user=user, type="reaction", target=seq, data={"emoji": emoji, "on": True})
        assert "reaction" not in [m["type"] for m in chat.app.call("history", room=large, view="log")["messages"]]
        for room, seq in polls.items():
            chat.await_annotations(room, seq, poll=result)

        # The poll is annotated while the fetch waits, and a new vote arrives after the preview.
        seq, question = polls[small], f"Lunch at {site.url}/held?"
        chat.post(small, POLL.replace("Lunch?", question), type="edit", target=seq)
        result["question"] = question
        chat.await_annotations(small, seq, poll=result)
        site.may_answer.set()
        chat.await_annotations(small, seq, poll=result, link=card(site, "held"))
        chat.post(small, user="cat", type="reaction", target=seq, data={"emoji": "🎉", "on": False})
        result["votes"]["🎉 Sushi"] = 0
        chat.await_annotations(small, seq, poll=result, link=card(site, "held"))

        # An edit overtakes the fetch.
        site.may_answer.clear()
        site.requests.clear()
        seq = chat.post("small", f"See {site.url}/held")
        eventually(lambda: site.requests)
        chat.post("small", f"See {site.url}/new.", type="edit", target=seq)
        site.may_answer.set()
        chat.await_annotations("small", seq, link=card(site, "new"))
        chat.await_log(f"event chat/small/{seq} failed: conflict")
        assert chat.deliver_again("small", seq) == 204
        assert [path for _, path in site.requests] == ["/held", "/new"]
