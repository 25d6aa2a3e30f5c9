"""The assistant of the manual, with a mock of OpenAI's streaming API."""

import json
import sys
import threading

from world import Node, Program, serving, story, until, wait_for_bot

from madang import Chat


@story
async def test_assistant_of_the_manual(tmp_path):
    may_finish, has_hung_up = threading.Event(), threading.Event()

    def complete(request):
        def send(choices, **more):
            chunk = {"id": "chatcmpl-1", "object": "chat.completion.chunk", "created": 1, "model": "m", "choices": choices}
            request.wfile.write(f"data: {json.dumps(chunk | more)}\n\n".encode())

        body = json.loads(request.rfile.read(int(request.headers["Content-Length"])))
        assert (request.path, body["model"], body["stream"]) == ("/v1/chat/completions", "m", True)
        request.send_response(200)
        request.send_header("Content-Type", "text/event-stream")
        request.end_headers()
        question = body["messages"][0]["content"]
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

    with Node(tmp_path) as node, serving(complete) as model:
        program = node.program_of_manual(0)
        assert len(program.splitlines()) <= 20
        with Program(sys.executable, "-c", program, f"{model}/v1", "m", cwd=tmp_path) as bot:
            async with Chat(node.url, "ann", "x") as ann:
                room = await wait_for_bot(ann, "assistant")
                await ann.call("stream.stop", room=room.id, seq=await ask("endless"))
                await until(has_hung_up.is_set)
                await ask("why")
                bot.kill_and_restart()
                may_finish.set()
                await until(lambda: "end" in room.messages[-1].entry)
                answers = [(m.text, m.entry["end"]) for m in room.messages if m.user == "assistant"]
                assert answers == [("안녕 endless", "stopped"), ("안녕 why!", "done")]
