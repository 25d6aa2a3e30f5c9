"""A large upload continues where it stopped."""

import asyncio
import hashlib
import random

import pytest
from simulation import simulated
from world import Node, Relay, free_address, story, token_of

from madang import AuthenticationError, Chat, SyncService, UnavailableError


# A backend first tries one request, and loses its 3 MB.
@pytest.mark.parametrize(("is_backend", "most_bytes"), [(False, 30_000_000), (True, 33_000_000)])
@story
async def test_large_file_passes_a_link_that_breaks(tmp_path, is_backend, most_bytes):
    content, path = random.Random(1).randbytes(20_000_000), tmp_path / "large"
    path.write_bytes(content)
    address = free_address()
    with Node(tmp_path, f"listeners.web.advertise={address}", "limits.message=16384") as node:
        relay = Relay(node.url, breaks_after=3_000_000)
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
