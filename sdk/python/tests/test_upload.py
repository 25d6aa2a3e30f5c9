"""Uploads wait for a slot, pass proxies, and continue where they stopped."""

import asyncio
import hashlib
import random

import httpx
import pytest
from simulation import simulated
from world import Node, Relay, free_address, story, token_of

from madang import AuthenticationError, BadRequestError, Chat, RateLimitError, Service, SyncService, UnavailableError


# A backend first tries one request, and loses its 2.5 MB.
@pytest.mark.parametrize(("is_backend", "most_bytes"), [(False, 22_000_000), (True, 25_000_000)])
@story
async def test_large_file_passes_a_link_that_breaks(tmp_path, is_backend, most_bytes):
    content, path = random.Random(1).randbytes(20_000_000), tmp_path / "large"
    path.write_bytes(content)
    address = free_address()
    with Node(tmp_path, f"listeners.web.advertise={address}", "limits.message=16384") as node:
        relay = Relay(node.url, breaks_after=2_500_000)
        async with relay.listening(int(address.partition(":")[2])) as url:
            if is_backend:
                with SyncService(url, token_of(node.url, "ann")) as service:
                    file = await asyncio.to_thread(service.upload, "r", path)
            else:
                async with Chat(url, "ann", "x") as chat:
                    file = await chat.room("r").upload(path)
    print(f"An upload of 20 MB took {relay.bytes} bytes, with {relay.breaks} breaks.")
    assert file["sha256"] == hashlib.sha256(content).hexdigest()
    assert relay.breaks >= 8
    assert relay.bytes <= most_bytes


async def begin_upload(network, chat):
    network.rate = 20_000
    uploading = asyncio.create_task(chat.room("r").upload(bytes(2_000_000)))
    await asyncio.sleep(60)
    return uploading


@simulated
async def test_upload_continues_on_a_slower_link_after_a_stall(network):
    async with network.chat() as chat:
        uploading = await begin_upload(network, chat)
        network.rate = 1
        await asyncio.sleep(300)
        network.rate = 2000
        await uploading
    assert network.nodes["http://a"].uploads == [2_000_000]


@pytest.mark.parametrize("code", ["not_found", "no_quorum"])
@simulated
async def test_upload_starts_again_without_its_node(network, code):
    async with network.chat() as chat:
        uploading = await begin_upload(network, chat)
        network.nodes["http://a"].uploads[0] = code
        await uploading
    assert network.nodes["http://a"].uploads == [code, 2_000_000]


@simulated
async def test_upload_fails_after_ten_minutes_without_progress(network):
    async with network.chat() as chat:
        uploading = await begin_upload(network, chat)
        network.nodes["http://a"].state = "down"
        with pytest.raises(UnavailableError, match="offline"):
            await uploading
        assert 660 < network.now() < 690


@simulated
async def test_upload_ends_at_a_logout(network):
    async with network.chat() as chat:
        uploading = await begin_upload(network, chat)
        await chat.log_out()
        with pytest.raises(AuthenticationError, match="logged out"):
            await uploading


@simulated
async def test_uploads_wait_for_a_slot_while_others_make_progress(network):
    network.rate = 2000
    async with network.chat() as chat:
        files = await asyncio.gather(*(chat.room("r").upload(bytes(2_000_000)) for _ in range(9)))
    assert [file["size"] for file in files] == [2_000_000] * 9


@simulated
async def test_wait_for_a_slot_ends_after_ten_minutes(network):
    network.nodes["http://a"].upload_slots = 0
    async with network.chat() as chat:
        with pytest.raises(RateLimitError):
            await chat.room("r").upload(bytes(2_000_000))
        assert 590 < network.now() < 610


@simulated
async def test_cancelled_upload_frees_its_slot(network):
    async with network.chat() as chat:
        uploading = await begin_upload(network, chat)
        uploading.cancel()
        await asyncio.wait([uploading])
    assert uploading.cancelled()
    assert network.nodes["http://a"].offsets == {}


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node"), "limits.file=21000000") as node:
        yield node.url


@pytest.fixture(params=["chat", "service"])
def upload(request, url):
    """Return a function that uploads files at the same time as a new user, and checks what the node has stored."""

    @story
    async def send(contents):
        async with Chat(url, user, "x") as chat, Service(url, token_of(url, user)) as service:
            await chat.call("room.join", room="lobby")
            one = chat.room("lobby").upload if request.param == "chat" else lambda content: service.upload("lobby", content)
            files = await asyncio.gather(*map(one, contents))
        assert [file["sha256"] for file in files] == [hashlib.sha256(content).hexdigest() for content in contents]

    user = f"user{random.getrandbits(64)}"
    return lambda *sizes: send(contents=[random.randbytes(size) for size in sizes])


@pytest.fixture
def behind_proxy(monkeypatch):
    """Return a function that lets refuse answer uploads in place of the node. It returns the list of (method, size, status)."""
    requests, send = [], httpx.AsyncClient.send

    def install(refuse):
        async def filter_uploads(client, request, **options):
            if not request.url.path.endswith(("/uploads", "/files")):
                return await send(client, request, **options)
            response = refuse(request) or await send(client, request, **options)
            requests.append((request.method, len(request.content), response.status_code))
            return response

        monkeypatch.setattr(httpx.AsyncClient, "send", filter_uploads)
        return requests

    return install


def body_limit(size):
    return lambda request: len(request.content) > size and httpx.Response(413, html="<h1>Request Entity Too Large</h1>")


def test_more_uploads_than_slots_all_succeed(upload):
    upload(*[3_000_000, 200_000] * 5)


def test_large_file_travels_without_base64(upload, behind_proxy):
    requests = behind_proxy(lambda _: None)
    upload(20_000_000)
    assert sum(size for _, size, _ in requests) == 20_000_000


@pytest.mark.parametrize(("size", "limit"), [(9_000_000, 1 << 20), (250_000, 50_000)])
def test_parts_stay_below_the_limit_of_a_proxy(upload, behind_proxy, size, limit):
    requests = behind_proxy(body_limit(limit))
    upload(size)
    parts = [(size, status) for method, size, status in requests if method == "PUT"]
    assert 413 in [status for _, _, status in requests]
    for index, (refused, status) in enumerate(parts):
        if status == 413:
            assert max(later for later, _ in parts[index + 1 :]) <= refused // 2


def test_limit_below_the_smallest_part_names_the_proxy(upload, behind_proxy):
    behind_proxy(body_limit(1000))
    for _ in range(5):  # A failed upload must not keep one of the four slots.
        with pytest.raises(BadRequestError, match=r"too_large.*proxy"):
            upload(300_000)


def test_file_above_the_limit_of_the_node_is_refused(upload):
    with pytest.raises(BadRequestError, match=r"too_large.*limits\.file"):
        upload(21_000_001)


@pytest.mark.parametrize("refusal", [{"status_code": 405, "html": "Not Allowed"}, {"status_code": 403, "html": "Forbidden"}])
def test_upload_uses_files_put_where_files_append_is_refused(upload, behind_proxy, refusal):
    requests = behind_proxy(
        lambda request: httpx.Response(**refusal) if request.method == "PUT" else body_limit(200_000)(request)
    )
    upload(600_000)
    assert [method for method, _, _ in requests].count("PUT") == 1
