"""The Python snippet with which each page of docs/features begins. internal/test/README.md has the rules."""

import ast
import os
import re
import subprocess
import sys

import pytest
from world import PATIENCE, ROOT, Node, story, until

from madang import Chat

PAGES = sorted((ROOT / "docs/features").glob("*.md"))


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    admins = ",".join(f"{page.stem}/admin" for page in PAGES)
    with Node(tmp_path_factory.mktemp("node"), f"auth.admins={admins}") as node:
        yield node


@story
async def run_with_chat(url, user, code):
    async with Chat(url, user, "x", device="phone") as chat:
        await until(lambda: chat.status == "online")
        await eval(compile(code, user, "exec", flags=ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), {"chat": chat})


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_snippet_prints_what_it_says(page, node, capsys):
    opening = page.read_text().split("\n## ")[0]
    snippet = re.search(r"```python\n(.*?)```", opening, re.DOTALL)
    assert snippet, "the page must have a snippet before its first section"
    code = snippet[1].replace("http://127.0.0.1:8080", node.url).replace("port=1883", f"port={node.mqtt.split(':')[1]}")
    if user := re.search(r"`chat`\sof\s`(\w+)`", opening):
        run_with_chat(url=node.url, user=f"{page.stem}/{user[1]}", code=code)
        printed = capsys.readouterr().out
    else:  # a whole program, whose blocking calls only a process can time out
        env = {**os.environ, "no_proxy": "*"}
        printed = subprocess.check_output([sys.executable, "-c", code], env=env, text=True, timeout=PATIENCE)
    assert printed.rstrip().split("\n") == re.findall(r"print\(.*  # (.*)", code)
