"""The assistant of the manual, with a mock of OpenAI's streaming API."""

import asyncio
import json
import sys
import threading
from collections import Counter
from contextlib import suppress

from world import HTTP, Node, Program, serving, story, until, wait_for_bot

from madang import Chat


@story
async def test_assistant_of_the_manual(tmp_path):
    may_finish, has_hung_up = threading.Event(), threading.Event()
    prompts = []

    def complete(request):
        def send(choices, **more):
            chunk = {"id": "chatcmpl-1", "object": "chat.completion.chunk", "created": 1, "model": "m", "choices": choices}
            request.wfile.write(f"data: {json.dumps(chunk | more)}\n\n".encode())

        body = json.loads(request.rfile.read(int(request.headers["Content-Length"])))
        assert (request.path, body["model"], body["stream"]) == ("/v1/chat/completions", "m", True)
        request.send_response(200)
        request.send_header("Content-Type", "text/event-stream")
        request.end_headers()
        question = body["messages"][-1]["content"]
        prompts.append([(m["role"], m["content"]) for m in body["messages"]])
        for delta in ({"role": "assistant", "content": None}, {"content": "안녕 "}, {"content": question}):
            send([{"index": 0, "delta": delta, "finish_reason": None}])
        if question == "endless":
            request.rfile.read()
            has_hung_up.set()
            return
        may_finish.wait()
        send([{"index": 0, "delta": {"content": "!"}, "finish_reason": None}])
        send([{"index": 0, "delta": {}, "finish_reason": "stop"}])
        send([], usage={"prompt_tokens": 1, "completion_tokens": 3, "total_tokens": 4})
        request.wfile.write(b"data: [DONE]\n\n")

    async def ask(question):
        async def has_grown():
            return (await ann.call("stream.get", room=room.id, seq=seq))["text"] == f"안녕 {question}"

        seq = (await room.post(question)).seq + 1
        await until(lambda: room.messages[-1].seq == seq)
        await until(has_grown)
        return seq

    with Node(tmp_path, users={"ann": "x", "assistant": "secret"}) as node, serving(complete) as model:
        program = node.program_of_manual(0)
        assert len(program.splitlines()) <= 20
        with Program(sys.executable, "-c", program, f"{model}/v1", "m", cwd=tmp_path) as bot:
            async with Chat(node.url, "ann", "x") as ann:
                room = await wait_for_bot(node.url, ann, "assistant")
                await ann.call("stream.stop", room=room.id, seq=await ask("endless"))
                await until(has_hung_up.is_set)
                await ask("why")
                bot.kill_and_restart()
                may_finish.set()
                await until(lambda: "end" in room.messages[-1].entry)
                answers = [(m.text, m.entry["end"]) for m in room.messages if m.user == "assistant"]
                assert answers == [("안녕 endless", "stopped"), ("안녕 why!", "done")]
                assert prompts[-1] == [("user", "endless"), ("assistant", "안녕 endless"), ("user", "why")]


# The last digit of a question chooses what the model does. "once" affects only its first request.
FAULTS = {1: "breaks once", 3: "refuses once", 5: "stalls once", 7: "breaks", 9: "refuses"}


@story
async def test_each_question_gets_an_answer_or_a_visible_failure(tmp_path):
    requests, is_halfway = Counter(), threading.Event()

    def complete(request):
        def send(event):
            request.wfile.write(f"data: {json.dumps(event)}\n\n".encode())

        question = json.loads(request.rfile.read(int(request.headers["Content-Length"])))["messages"][-1]["content"]
        requests[question] += 1
        fault = FAULTS.get(int(question) % 10, "")
        fault = fault.removesuffix(" once") if requests[question] == 1 else fault
        with suppress(OSError):  # the bot was killed
            request.send_response(400 if fault == "refuses" else 200)
            request.send_header("Content-Type", "text/event-stream")
            request.end_headers()
            send({"choices": [{"delta": {"content": "Half "}}]})
            if fault == "stalls":
                is_halfway.set()
                request.rfile.read()
            elif fault == "breaks":
                send({"error": {"message": "overloaded"}})
            else:
                send({"choices": [{"delta": {"content": f"and whole {question}"}}]})

    async def ask(number):
        await ann.call("room.create", room=f"group{number}", kind="public", members=["assistant"])
        room = ann.room(f"group{number}")
        await room.open()
        root = await room.post("Not for the assistant")
        thread = root.seq if number % 2 else None
        for question in range(10 * number, 10 * number + 10):
            questions.append((room, await room.post(str(question), mentions=["assistant"], thread=thread)))

    def replies(room, question):
        return [m for m in room.messages if m.entry.get("reply_to") == question.seq]

    def outcomes(room, question):
        return [m.text for m in replies(room, question) if m.entry.get("end") == "done" or m.text == "I cannot answer now."]

    def has_failed(room, question):  # after a restart, the three interrupted messages can be all that shows it
        ends = [m.entry.get("end") for m in replies(room, question)]
        return "I cannot answer now." in outcomes(room, question) or ends == ["interrupted"] * 3

    questions = []
    with Node(tmp_path) as node, serving(complete) as model:
        program = node.program_of_manual(0).replace("max_silence=120", "max_silence=2")
        program = program.replace("tries=3", "tries=3, retry_delay=0.01")
        with Program(sys.executable, "-c", program, f"{model}/v1", "m", cwd=tmp_path) as bot:
            async with Chat(node.url, "ann", "x") as ann:
                await wait_for_bot(node.url, ann, "assistant")
                asking = asyncio.gather(*map(ask, range(10)))
                await until(is_halfway.is_set)
                bot.kill_and_restart()
                await asking
                await until(lambda: all(outcomes(*asked) or has_failed(*asked) for asked in questions))
                answered = set()
                for room, question in questions:
                    whole = [text for text in outcomes(room, question) if text != "I cannot answer now."]
                    assert whole == [f"Half and whole {question.text}"] or (not whole and has_failed(room, question))
                    assert {m.thread for m in replies(room, question)} == {question.thread}
                    answered.update([int(question.text) % 10] * len(whole))
                assert (len(questions), len(requests), answered) == (100, 100, {0, 1, 2, 3, 4, 5, 6, 8})


@story
async def test_failure_at_a_desk_calls_an_operator(tmp_path):
    async def has_desk():
        return any(row["room"] == "desk" for row in (await admin.call("rooms.list", all=True))["rooms"])

    async def is_waiting():
        return (await chat.call("state.get", room=room.id, key="status"))["data"]["status"] == "waiting"

    with Node(tmp_path) as node, serving(lambda request: request.send_error(400)) as model:
        program = node.program_of_manual(0).replace('"assistant", "secret"', '"shop/assistant", "secret"')
        with Program(sys.executable, "-c", program.replace("tries=3", "tries=1"), f"{model}/v1", "m", cwd=tmp_path):
            async with Chat(node.url, "shop/admin", "x") as admin:
                await wait_for_bot(node.url, admin, "assistant")
                await until(has_desk)
                await admin.call("state.set", room="desk", key="settings", data={"bot": "assistant"})
            visitor = HTTP.post(f"{node.url}/api/v1/support/shop/visitor", json={}).json()
            async with Chat(node.url, "shop/visitor", lambda: asyncio.sleep(0, visitor["token"])) as chat:
                room = chat.room(visitor["room"])
                await room.open()
                await room.post("Help")
                await until(lambda: room.messages[-1].user.startswith("agent~"))
                assert room.messages[-1].entry["type"] == "handover"
                await until(is_waiting)
