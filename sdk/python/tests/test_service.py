"""The backend of the manual, and webhooks, against a real node."""

import asyncio
import os
import queue
import re
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from world import BINARY, HTTP, PATIENCE, Node, free_address, serving, story, until

from madang import (
    AuthenticationError,
    BadRequestError,
    Chat,
    ForbiddenError,
    NotFoundError,
    Service,
    SyncService,
    UnavailableError,
    create_token,
    read_webhook,
)

SECRET = "whsec_" + "abcd" * 12


async def check_refusals(url, key):
    async with Service(url, key) as service:
        with pytest.raises(NotFoundError, match="not_found"):
            await service.call("room.get", room="none")
        with pytest.raises(BadRequestError, match="bad_payload"):
            await service.call("room.delete", room="..")
        with pytest.raises(ValueError, match="user"):
            service.as_user("")
        assert (await service.call("rooms.list", public=True))["rooms"][0]["room"] == "lobby"


def test_backend_of_the_manual(tmp_path):
    requests = queue.Queue()

    def receive(request):
        requests.put((request.rfile.read(int(request.headers["Content-Length"])), request.headers))
        request.send_response(204)
        request.end_headers()

    made = subprocess.run(
        [BINARY, "token", "service", "shop", "--scope=rooms,users,send_as,read"], capture_output=True, text=True, check=True
    )
    (tmp_path / "keys").write_text(re.search(r"^.*[0-9a-f]{64}.*$", made.stderr, re.MULTILINE)[0])
    (tmp_path / "secret").write_text(SECRET)
    with serving(receive) as url:
        hook = f"name: w, url: '{url}', secret_file: secret, allow_private: true, namespaces: [chat], events: [message.created]"
        settings = ("auth.service_keys_file=keys", "files.enabled=true")
        with Node(tmp_path, *settings, config=f"webhooks: [{{{hook}}}]", users={"admin": "x"}) as node:
            with SyncService(node.url, made.stdout) as service:
                service.call("room.put", room="lobby", kind="public")
            for _ in range(2):
                command = [sys.executable, "-c", node.program_of_manual(1)]
                env = os.environ | {"MADANG_URL": node.url, "MADANG_KEY": made.stdout}
                assert subprocess.check_output(command, env=env) == b"{'text': 'On my way'}\n"
            asyncio.run(check_refusals(node.url, made.stdout))
            body, headers = requests.get(timeout=PATIENCE)
    with pytest.raises(UnavailableError, match="offline"):
        asyncio.run(check_refusals(node.url, made.stdout))

    event = read_webhook(SECRET + "\n", body, headers)
    assert (event["id"], event["type"]) == (headers["webhook-id"], "message.created")
    assert (event["data"]["from"]["user"], event["data"]["files"][0]["name"]) == ("rider", "receipt.txt")
    for forged in ((body + b" ", headers), (body, {}), (body, {**headers, "webhook-signature": "x"})):
        with pytest.raises(AuthenticationError):
            read_webhook(SECRET, *forged)


JWT_SECRET = "s" * 32


@pytest.fixture(scope="module")
def backend(tmp_path_factory):
    """Return the address of a node and a key for it."""
    directory = tmp_path_factory.mktemp("backend")
    command = [BINARY, "token", "service", "shop", "--scope=rooms,users,send_as,read"]
    made = subprocess.run(command, capture_output=True, text=True, check=True)
    (directory / "keys").write_text(made.stderr.splitlines()[-1])
    (directory / "jwt.secret").write_text(JWT_SECRET + "\n")
    with Node(directory, "auth.service_keys_file=keys", "auth.jwt.hmac_secret_file=jwt.secret") as node:
        yield node.url, made.stdout


def test_key_for_all_namespaces_chooses_one(tmp_path):
    command = [BINARY, "token", "service", "saas", "--namespace=*", "--scope=namespaces,rooms,send_as,read"]
    made = subprocess.run(command, capture_output=True, text=True, check=True)
    (tmp_path / "keys").write_text(made.stderr.splitlines()[-1])
    with Node(tmp_path, "auth.service_keys_file=keys") as node, SyncService(node.url, made.stdout) as service:
        acme = service.in_namespace("acme")
        acme.call("room.put", room="order", members=[{"user": "ann"}])
        acme.as_user("ann").post("order", "a")
        service.as_user("ann").in_namespace("acme").post("order", "b")
        assert [m["from"]["user"] for m in acme.call("history", room="order", type="text")["messages"]] == ["ann", "ann"]
        with pytest.raises(NotFoundError):
            service.call("room.get", room="order")
        with pytest.raises(ValueError, match="namespace"):
            service.in_namespace("")
        service.call("namespaces.put", namespace="acme", suspended=True)
        with pytest.raises(UnavailableError, match="suspended"):
            acme.call("room.get", room="order")


def texts_of(backend, room):
    with SyncService(*backend) as service:
        return sorted(message["data"]["text"] for message in service.call("history", room=room, view="chat")["messages"])


def test_service_works_in_one_event_loop_after_another(backend):
    service = Service(*backend)
    for text in "abc":
        asyncio.run(service.post("loops", text))
    assert not service._api._client._open, "a loop has ended without closing its connections"
    for text in "de":
        loop = asyncio.new_event_loop()
        loop.run_until_complete(service.post("loops", text))
        loop.close()
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda text: asyncio.run(service.post("loops", text)), "fghi"))
    assert texts_of(backend, "loops") == list("abcdefghi")


def test_sync_service_works_in_threads_and_after_a_fork(backend):
    service = SyncService(*backend)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda text: service.post("workers", text), "abcd"))
    inherited = service._service._api._client._client()
    if (child := os.fork()) == 0:
        try:
            service.post("workers", "e")
            has_own_connections = service._service._api._client._client() is not inherited
            service.close()
            os._exit(0 if has_own_connections else 2)
        finally:
            os._exit(1)
    service.post("workers", "f")
    assert os.waitpid(child, 0)[1] == 0
    service.post("workers", "g")
    assert texts_of(backend, "workers") == list("abcdefg")


def test_sync_service_uploads_refuses_and_calls_the_next_address(backend, tmp_path):
    url, key = backend
    (tmp_path / "receipt.txt").write_text("1 pizza")
    with SyncService(f"http://{free_address()}", key, urls=[url]) as service:
        rider = service.as_user("rider")
        rider.post("receipts", "first")
        assert rider.upload("receipts", tmp_path / "receipt.txt")["name"] == "receipt.txt"
        with pytest.raises(NotFoundError):
            service.call("room.get", room="none")
    with pytest.raises(ValueError, match="key is missing"):
        SyncService(url, None)
    with pytest.raises(ValueError, match="url must be"):
        SyncService(None, key)


@story
async def test_chat_follows_a_managed_room(backend):
    async with Service(*backend) as service, Chat(backend[0], "bea", "x") as bea:

        async def put(*others):
            members = [{"user": "bea"}, *({"user": user, "name": user.title()} for user in others)]
            await service.call("room.put", room="bike", name="Red bike", members=members)

        def row():
            return next((row for row in bea.rooms if row["room"] == "bike"), {})

        for others, peer in ((["sam"], "Sam"), (["sam", "tom"], None), (["tom"], "Tom")):
            await put(*others)
            await until(lambda peer=peer: row() and row().get("peer", {}).get("name") == peer)
            assert (row()["kind"], row()["managed"], row()["name"]) == ("private", True, "Red bike")
        await service.post("bike", "Paid")
        await until(lambda: row().get("unread"))
        assert row()["last"]["from"]["user"] == "svc~shop"
        with pytest.raises(ForbiddenError):
            await bea.call("room.leave", room="bike")
        await bea.call("blocks.add", user="tom")
        with pytest.raises(ForbiddenError):
            await bea.room("bike").post("hello")


@pytest.mark.parametrize("user", ["auth0|64f1c2", "ann@example.com", "dXNlcg==", "urn:Shop:a_b-7"])
@story
async def test_every_kind_of_user_id_works(backend, user):
    def chat_of(name):
        return Chat(backend[0], name, lambda: asyncio.sleep(0, create_token(JWT_SECRET, name)["token"]))

    peer = f"Z|{user}"
    async with Service(*backend) as service, chat_of(user) as chat, chat_of(peer) as other:
        room = other.direct(user)
        await room.post("hello", mentions=[user])
        await room.open()
        assert chat.direct(peer).id == room.id
        file = await chat.direct(peer).upload(bytes(300_000))
        await chat.direct(peer).post("from the chat", files=[file["id"]], mentions=[peer])
        await service.as_user(user).post(room.id, "from the backend")
        await until(lambda: room.messages[-1].text == "from the backend")
        assert [(m.user, m.text, list(m.mentions)) for m in room.messages if m.text] == [
            (peer, "hello", [user]),
            (user, "from the chat", [peer]),
            (user, "from the backend", []),
        ]
        await service.call("user.set", user=user, attributes={"name": "Ann"})
        assert (await service.call("user.get", user=user))["attributes"]["name"] == "Ann"
        assert (await other.call("user.get", user=user))["user"] == user


def test_node_accepts_a_created_token(backend):
    def whoami(login):
        return HTTP.get(f"{backend[0]}/api/v1/whoami", headers={"Authorization": f"Bearer {login['token']}"}).json()

    for user in (0, 17, uuid.uuid4(), "auth0|64f1c2"):
        login = create_token(JWT_SECRET + "\r\n", user, name="박미아", level=7, ttl=120)
        me = whoami(login)
        assert (me["user"], me["name"], me["expires_at"]) == (str(user), "박미아", login["expires_at"])
        assert login["user"] == str(user)
        assert me["level"] == 7
    before = int(time.time())
    login = create_token(JWT_SECRET, "ann", namespace="shop")
    assert before + 3600 <= login["expires_at"] / 1000 <= time.time() + 3600
    assert (whoami(login)["namespace"], login["user"]) == ("shop", "shop/ann")
    assert "auth.jwt.hmac_secret_file" in whoami(create_token("x" * 32, "ann"))["detail"]


@pytest.mark.parametrize(
    ("option", "values"),
    [
        ("secret", [None, "", "short", b"s" * 32]),
        ("user", [None, "", "-", "other/ann", "svc~shop", "a+b@example.com", "ann\n", "미아", "a" * 61, True, 1.5]),
        ("namespace", ["", "a/b"]),
        ("level", [1.5, "7", True]),
        ("ttl", [0, 1.5, "1h"]),
    ],
)
def test_create_token_names_the_wrong_option(option, values):
    for value in values:
        with pytest.raises(ValueError, match=f"^{option} "):
            create_token(**{"secret": JWT_SECRET, "user": "ann", option: value})
