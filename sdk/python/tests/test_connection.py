"""The login and the socket against a real node."""

import asyncio
import socket
import sqlite3

import httpx
import pytest
from world import HTTP, Node, story

from madang import Chat, UnavailableError
from madang._store import Store


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node")) as node:
        yield node.url


async def renew(chat):
    await chat._connection.login.token(must_renew=True)
    return chat._store.all("login")["token"]["renewal"]


@story
async def test_rotation_survives_lost_responses_and_failed_saves(url, tmp_path, monkeypatch):
    send, save = httpx.AsyncClient.send, Store.set

    async def lose_response(*args, **options):
        await send(*args, **options)
        raise httpx.ReadError("lost")

    def fail_save(store, kind, key, value):
        if kind == "login":
            raise sqlite3.OperationalError("the disk is full")
        save(store, kind, key, value)

    faults = {UnavailableError: (httpx.AsyncClient, "send", lose_response), sqlite3.Error: (Store, "set", fail_save)}
    async with Chat(url, "ann", "x", storage=tmp_path / "ann") as chat:
        await chat.call("whoami")
        first = await renew(chat)
        for error, fault in list(faults.items()) * 3:
            monkeypatch.setattr(*fault)
            with pytest.raises(error):
                await renew(chat)
            monkeypatch.undo()
    async with Chat(url, "ann", storage=tmp_path / "ann") as chat:
        await chat.call("whoami")
        assert len({first, await renew(chat), await renew(chat)}) == 3
    assert HTTP.post(f"{url}/api/v1/auth/renew", json={"renewal": first}).json()["code"] == "unauthenticated"


@story
async def test_packets_pass_a_socket_that_takes_them_in_parts(url, monkeypatch):
    send = socket.socket.send
    monkeypatch.setattr(socket.socket, "send", lambda self, data, *flags: send(self, data[:1000], *flags))
    async with Chat(url, "cat", "x") as chat:
        sent = await asyncio.gather(*(chat.room(room).post(room * 20_000) for room in "ab"))
        assert [message.seq for message in sent] == [1, 1]
