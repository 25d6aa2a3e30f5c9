"""The backend of the manual, and webhooks, against a real node."""

import asyncio
import os
import queue
import re
import subprocess
import sys

import pytest
from world import BINARY, PATIENCE, Node, serving

from madang import AuthenticationError, BadRequestError, NotFoundError, Service, UnavailableError, read_webhook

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
        [BINARY, "token", "service", "shop", "--scope=rooms,send_as,read"], capture_output=True, text=True, check=True
    )
    (tmp_path / "keys").write_text(re.search(r"^.*[0-9a-f]{64}.*$", made.stderr, re.MULTILINE)[0])
    (tmp_path / "secret").write_text(SECRET)
    with serving(receive) as url:
        config = f"webhooks: [{{name: w, url: '{url}', secret_file: secret, allow_private: true, events: [message.created]}}]"
        with Node(tmp_path, "auth.service_keys_file=keys", config=config) as node:
            for _ in range(2):
                command = [sys.executable, "-c", node.program_of_manual(1)]
                assert (
                    subprocess.check_output(command, env=os.environ | {"MADANG_KEY": made.stdout}) == b"{'text': 'On my way'}\n"
                )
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
