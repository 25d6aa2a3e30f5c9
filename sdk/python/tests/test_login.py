"""Tokens of other users and wrong clocks, against a real node."""

import asyncio
import time

import pytest
from world import HTTP, Node, story, token_of, until

from madang import AuthenticationError, Chat


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with Node(tmp_path_factory.mktemp("node"), "auth.login_ttl=1h") as node:
        yield node.url


def is_valid(url, token):
    return HTTP.get(f"{url}/api/v1/whoami", headers={"Authorization": f"Bearer {token}"}).is_success


@pytest.mark.parametrize("other", ["bob", "shop/ann"])
@story
async def test_token_of_another_user_uploads_nothing_and_stays_logged_in(url, tmp_path, other):
    token = token_of(url, "ann")
    async with Chat(url, "ann", lambda: asyncio.sleep(0, token), storage=tmp_path / "db") as chat:
        await chat.call("whoami")
    token = token_of(url, other)
    async with Chat(url, "ann", lambda: asyncio.sleep(0, token), storage=tmp_path / "db") as chat:
        chat.pause()
        with pytest.raises(AuthenticationError, match=f"belongs to {other}"):
            await chat.room("r").upload(b"of Ann")
        await chat.log_out()
    assert is_valid(url, token)


@story
async def test_logout_ends_the_login_of_the_owner(url):
    tokens = [token_of(url, "cat")]
    async with Chat(url, "cat", lambda: asyncio.sleep(0, tokens[-1])) as chat:
        await chat.call("whoami")
        tokens.append(token_of(url, "dan"))
        await chat.log_out()
    assert [is_valid(url, token) for token in tokens] == [False, True]


@story
async def test_user_changes_before_the_first_connection(url):
    tokens = iter([token_of(url, "eve") + "damaged", token_of(url, "fay")])
    async with Chat(url, "eve", lambda: asyncio.sleep(0, next(tokens))) as chat:
        with pytest.raises(AuthenticationError, match="belongs to fay"):
            await chat.room("r").post("of Eve")


@story
async def test_upload_replaces_a_refused_token(url):
    tokens = [token_of(url, "gil")]
    async with Chat(url, "gil", lambda: asyncio.sleep(0, tokens[-1])) as chat:
        chat.pause()
        await chat.room("r").upload(b"one")
        HTTP.post(f"{url}/api/v1/auth/logout", headers={"Authorization": f"Bearer {tokens[0]}"}, json={}).raise_for_status()
        tokens.append(token_of(url, "gil"))
        assert (await chat.room("r").upload(b"two"))["size"] == 3


@story
async def test_wrong_clock_ends_no_message_and_no_token(url, tmp_path, monkeypatch):
    monkeypatch.setattr(time, "time", lambda real=time.time: real() + 9 * 3600)
    async with Chat(url, "hal", "x", storage=tmp_path / "db", saves_messages=True) as chat:
        await chat.direct("ivy").post("hi", ttl=3600)
        await chat.direct("ivy").open()
        assert [message.text for message in chat.direct("ivy").messages] == ["hi"]
        login = chat._store.all("login")
    async with Chat(url, "hal", storage=tmp_path / "db", saves_messages=True) as chat:
        assert [message.text for message in chat.direct("ivy").messages] == ["hi"]
        await chat.call("whoami")
        assert chat._store.all("login") == login


@pytest.mark.parametrize(("owner", "is_kept"), [("jan", False), ("kim", True)])
@story
async def test_revoked_token_of_an_issuer_deletes_only_the_data_of_its_user(url, tmp_path, owner, is_kept):
    revoked, storage = token_of(url, "jan"), tmp_path / "db"
    token = revoked if owner == "jan" else token_of(url, owner)
    async with Chat(url, owner, lambda: asyncio.sleep(0, token), storage=storage, saves_messages=True) as chat:
        await chat.direct("ivy").post("private")
        await until(lambda: chat.rooms)
        await chat.direct("ivy").open()
    assert b"private" in storage.read_bytes()
    HTTP.post(f"{url}/api/v1/auth/logout", headers={"Authorization": f"Bearer {revoked}"}, json={}).raise_for_status()
    async with Chat(url, owner, lambda: asyncio.sleep(0, revoked), storage=storage, saves_messages=True) as chat:
        with pytest.raises(AuthenticationError):
            await chat.call("whoami")
        assert bool(chat.direct("ivy").messages) == is_kept
    assert (b"private" in storage.read_bytes()) == is_kept
