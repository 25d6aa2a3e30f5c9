"""The WebSocket and its packets, on real sockets."""

import asyncio
import os
import resource
import ssl
import subprocess
import threading
from base64 import b85encode
from contextlib import ExitStack, asynccontextmanager

import pytest
from simulation import TLS
from websockets.asyncio.server import serve
from websockets.exceptions import ProxyError
from world import PATIENCE, Node, Relay, free_address, story, token_of, until

from madang import Chat, _packets, _websocket
from madang._mqtt import Socket
from madang._proxy import ProxyPolicy, proxy_of


@pytest.fixture(autouse=True)
def without_proxies(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)


def incompressible(size):
    """Return a text that takes at least this many bytes, even when compressed."""
    return b85encode(os.urandom(size)).decode()


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_chat_connects_through_a_proxy(tmp_path, monkeypatch, scheme):
    @story
    async def post(url):
        relay = Relay(url)
        async with relay.listening() as proxy:
            monkeypatch.setenv(f"{scheme.upper()}_PROXY", proxy)
            async with Chat(url, "ann", "x", tls=ssl.create_default_context(cafile=tmp_path / "cert")) as chat:
                await chat.room("r").post(incompressible(200_000))
        assert relay.bytes > 200_000

    command = "openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
    subprocess.run(command.split(), cwd=tmp_path, check=True)
    settings = ["listeners.web.cert_file=cert", "listeners.web.key_file=key"] if scheme == "https" else []
    with Node(tmp_path, *settings) as node:
        post(url=node.url.replace("http", scheme))


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node")) as node:
        yield node.url


@asynccontextmanager
async def refusing_proxy(url, monkeypatch, status):
    relay = Relay(url)
    relay.tunnel_status = status
    async with relay.listening() as proxy:
        monkeypatch.setenv("HTTP_PROXY", proxy)
        yield relay


@pytest.mark.parametrize("status", [403, 405])
@story
async def test_chat_connects_directly_only_while_the_proxy_refuses_tunnels(url, monkeypatch, caplog, status):
    async with refusing_proxy(url, monkeypatch, status) as relay, Chat(url, "ann", "x", proxy_fallback=True) as chat:
        for relay.tunnel_status, warnings in [(status, 1), (status, 1), (200, 1), (status, 2)]:
            before = relay.bytes
            chat.resume()
            await chat.room("r").post(incompressible(100_000))
            assert (relay.bytes - before > 100_000) == (relay.tunnel_status == 200)
            assert caplog.text.count("connects directly") == warnings
            chat.pause()
            await until(lambda: chat.status == "paused")


@pytest.mark.parametrize(("status", "options"), [(403, {}), (405, {}), *((s, {"proxy_fallback": True}) for s in (407, 502, 504))])
@story
async def test_chat_does_not_bypass_the_proxy(url, monkeypatch, status, options):
    async with refusing_proxy(url, monkeypatch, status) as relay, Chat(url, "ann", "x", **options) as chat:
        await until(lambda: relay.tunnels >= 2 or chat.status == "online")
        assert chat.status == "offline"


@pytest.mark.parametrize("failure", [TimeoutError(), ConnectionRefusedError(), ProxyError("failed to connect to SOCKS proxy")])
@story
async def test_failure_of_a_proxy_causes_no_direct_connection(monkeypatch, failure):
    async def connect(proxy):
        asked.append(proxy)
        raise failure

    asked = []
    monkeypatch.setenv("ALL_PROXY", "socks5://proxy.test")
    with pytest.raises(type(failure)):
        await ProxyPolicy(True).open("http://chat.test/mqtt", connect)
    assert asked == ["socks5://proxy.test"]


@story
async def test_chat_returns_to_the_proxy_when_the_direct_way_is_blocked(url, monkeypatch, caplog):
    token = token_of(url, "ann")
    async with (
        refusing_proxy(url, monkeypatch, 403) as relay,
        Chat(f"http://{free_address()}", "ann", lambda: asyncio.sleep(0, token), proxy_fallback=True) as chat,
    ):
        await until(lambda: "with status 403, and the direct connection has failed" in caplog.text)
        relay.tunnel_status = 200
        assert (await chat.call("whoami"))["user"] == "ann"


@pytest.mark.parametrize(
    ("variables", "proxy"),
    [
        ({"ALL_PROXY": "proxy.test:3128"}, "http://proxy.test:3128"),
        ({"HTTPS_PROXY": "http://proxy.test"}, None),
        ({"HTTP_PROXY": "http://proxy.test", "NO_PROXY": "chat.test"}, None),
        ({"HTTP_PROXY": "http://proxy.test", "NO_PROXY": "other.test, http://chat.test"}, None),
    ],
)
def test_choice_of_the_proxy(monkeypatch, variables, proxy):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert proxy_of("http://chat.test:8080/mqtt") == proxy


@story
async def test_many_open_files_and_many_messages_in_flight(tmp_path):
    with Node(tmp_path) as node, ExitStack() as stack:
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, limits)
        resource.setrlimit(resource.RLIMIT_NOFILE, (2048, limits[1]))
        for _ in range(1100):
            stack.callback(os.close, os.open(os.devnull, os.O_RDONLY))
        async with Chat(node.url, "ann", "x") as chat:
            sent = await asyncio.gather(*(chat.direct(f"user{number}").post("hello") for number in range(30)))
    assert [message.seq for message in sent] == [1] * 30


@asynccontextmanager
async def socket_to(handler, on_bytes=lambda: None, **options):
    """Yield the queue of the reasons for which a socket to this handler is lost."""
    async with serve(handler, "127.0.0.1", 0, **options) as server:
        lost = asyncio.Queue()
        socket = Socket("id", None, lost.put_nowait, on_bytes)
        socket.connect(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}", TLS, ProxyPolicy(True), "token", None)
        yield lost
        socket.close(sends_disconnect=False)


@story
async def test_redirect_gets_no_token():
    def redirect(connection, _request):
        response = connection.respond(302, "")
        response.headers["Location"] = "/other"
        return response

    async with socket_to(None, process_request=redirect) as lost:
        assert "HTTP 302" in await lost.get()


@pytest.mark.parametrize(
    ("packet", "reason"),
    [(b"\xe0\x01\x89", "is busy"), (b"\xe0\x01\x9c", "another node"), (b"\xe0\0", "0x0"), (b"\x30\xff\xff\xff\xff", "Integer")],
)
@story
async def test_last_packet_names_the_reason(packet, reason):
    async def end(connection):
        await connection.recv()
        await connection.send(packet)
        connection.transport.close()

    async with socket_to(end) as lost:
        assert reason in str(await lost.get())


@story
async def test_half_a_frame_shows_that_the_connection_lives():
    async def begin_frame(connection):
        await connection.recv()
        connection.transport.write(b"\x82\x10half")
        await connection.wait_closed()

    heard = asyncio.Event()
    async with socket_to(begin_frame, heard.set) as lost:
        await heard.wait()
        assert lost.empty()


@story
async def test_pings_continue_while_the_bot_blocks_its_loop(monkeypatch):
    async def read(connection):
        received.extend([await connection.recv() for _ in range(3)])
        done.set()

    async def block(url):
        Socket("id", None, lambda _: None, lambda: None).connect(url, TLS, ProxyPolicy(True), "token", None)
        done.wait(PATIENCE)

    received, done = [], threading.Event()
    monkeypatch.setattr(_websocket, "_HEARTBEAT_INTERVAL", 0.05)
    async with serve(read, "127.0.0.1", 0) as server:
        await asyncio.to_thread(asyncio.run, block(f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"))
    assert received.count(b"\xc0\0") >= 2


@pytest.mark.parametrize("step", [1, 3, 100_000])
def test_packets_need_not_end_with_their_frames(step):
    sent = [(packet_id, "방/t", bytes(size)) for packet_id in (b"", b"\1\2") for size in (0, 200, 20_000)]
    stream, buffer, received = b"".join(_packets.publish(*fields) for fields in sent), bytearray(), []
    for start in range(0, len(stream), step):
        buffer += stream[start : start + step]
        received += [_packets.read_publish(flags, body) for _, flags, body in _packets.take_packets(buffer)]
    assert received == sent
