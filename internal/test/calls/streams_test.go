package calls

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	pieces = "chat/rooms/r/stream"
	joined = 60 * time.Millisecond
)

// room is the room r of the user owner, on one node. Its first message is Ann's question.
type room struct {
	t *testing.T
	*testcluster.Node
}

func newRoom(t *testing.T, n *testcluster.Node) room {
	r := room{t, n}
	r.expect("owner", "POST /rooms", `{"room":"r","kind":"public"}`, `"room"`)
	r.expect("ann", "POST /rooms/r/messages", `{"data":"why?"}`, `"seq":1`)
	return r
}

func inRoom(t *testing.T, o testcluster.Options, f func(t *testing.T, r room)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, newRoom(t, testcluster.Start(t, o))) })
}

func (r room) expect(user, line, body string, texts ...string) string {
	r.t.Helper()
	return chat.ExpectTexts(r.t, r.Node, user, line, body, texts...)
}

func (r room) dial(user string, filters ...string) *mqtttest.Client {
	c := mqtttest.Dial(r.t, r.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: user})
	if filters == nil { // a writer
		filters = []string{"chat/me/error"}
	}
	c.Subscribe(filters...)
	return c
}

// start opens the stream 2, and returns its writer.
func (r room) start() *mqtttest.Client {
	r.expect("bot", "POST /rooms/r/streams", `{"cid":"a","reply_to":1}`, `"seq":2`)
	return r.dial("bot")
}

func piece(offset int, text string) string {
	return fmt.Sprintf(`{"seq":2,"offset":%d,"text":%q}`, offset, text)
}

// write sends a piece, and checks the code of its refusal.
func (r room) write(c *mqtttest.Client, offset int, text, code string) {
	r.t.Helper()
	ack, _ := c.TryPublish(mqtttest.Message(pieces, piece(offset, text), 1))
	if isRefused := ack.ReasonCode >= 0x80; isRefused != (code != "") || isRefused && !strings.Contains(string(c.Next().Payload), `"code":"`+code) {
		r.t.Fatalf("the piece gets %q, want %q", ack.Properties.ReasonString, code)
	}
	sim.Sleep(r.t, joined)
}

func TestPiecesReachEarlyAndLateReaders(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		early, bot := r.dial("ann", pieces), r.start()
		r.write(bot, 0, "안녕", "")
		r.write(bot, 9, "gap", "conflict")
		r.write(bot, 4, "inside", "conflict")
		r.write(r.dial("eve"), 6, "forged", "not_found")
		r.write(bot, 3, "녕 world", "")
		chat.ExpectNext(t, early, pieces, piece(0, "안녕"), false)
		chat.ExpectNext(t, early, pieces, piece(6, " world"), false)
		chat.ExpectNext(t, r.dial("late", pieces), pieces, piece(0, "안녕 world"), true)
		r.expect("ann", "GET /rooms/r/messages", "", `"open":true`, "!world")
		r.expect("eve", "POST /rooms/r/streams/2/end", `{"text":"x"}`, "not_found")
		for _, text := range []string{"whole", "again"} {
			r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"`+text+`"}`, `"text":"whole","end":"done"`)
		}
		r.expect("bot", "POST /rooms/r/streams", `{"cid":"a","reply_to":1}`, `"seq":2`, "whole")
		export := r.expect("admin", "GET /rooms/r/export", "")
		r.expect("admin", "POST /rooms/copy/import", export, `"done":true`)
		for _, name := range []string{"r", "copy"} {
			r.expect("ann", "GET /rooms/"+name+"/messages", "", "whole", `"end":"done"`, `"head":3`, "!open", "!edited")
		}
	})
}

func TestWhatStopsThePieces(t *testing.T) {
	for name, c := range map[string]struct{ by, line, body, code, state string }{
		"asker":     {"ann", "POST /rooms/r/streams/2/stop", "", "not_found", `"text":"one","end":"stopped"`},
		"moderator": {"owner", "POST /rooms/r/streams/2/stop", "", "not_found", `"text":"one","end":"stopped"`},
		"ban":       {"owner", "POST /rooms/r/ban", `{"user":"bot"}`, "banned", `"text":"one","end":"interrupted"`},
		"edit":      {"bot", "POST /rooms/r/messages?type=edit", `{"target":2,"data":"all"}`, "not_found", `"text":"all","end":"done"`},
		"deletion":  {"owner", "DELETE /rooms/r/messages/2", "", "not_found", "not_found"},
		"room":      {"owner", "DELETE /rooms/r", "", "not_found", "not_found"},
		"erasure":   {"admin", "DELETE /users/bot?mode=erase", "", "", "not_found"},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
				reader, bot := r.dial("ann", pieces), r.start()
				r.write(bot, 0, "one", "")
				reader.Next()
				r.expect("eve", "POST /rooms/r/streams/2/stop", "", "forbidden")
				if r.expect(c.by, c.line, c.body, `!"code"`); c.code != "" {
					r.write(bot, 3, "two", c.code)
				}
				sim.Sleep(t, 2*time.Second)
				chat.ExpectNothing(t, reader)
				chat.ExpectNothing(t, r.dial("late", pieces))
				r.expect("ann", "GET /rooms/r/streams/2", "", c.state)
			})
		})
	}
}

func TestOnlyReadersOfTheMessageGetPieces(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		stranger, bot := r.dial("eve", pieces), r.start()
		r.expect("bot", "POST /rooms/r/join", "", `!"code"`)
		r.expect("owner", "PATCH /rooms/r", `{"kind":"private","history":"joined"}`, `!"code"`)
		r.write(bot, 0, "one", "")
		r.expect("owner", "POST /rooms/r/invite", `{"user":"new"}`, `!"code"`)
		newcomer := r.dial("new", pieces)
		r.write(bot, 3, "two", "")
		chat.ExpectNothing(t, stranger)
		chat.ExpectNothing(t, newcomer)
		r.expect("new", "GET /rooms/r/streams/2", "", "not_found")
		r.expect("eve", "GET /rooms/r/streams/2", "", "not_member")
		r.expect("owner", "GET /rooms/r/streams/2", "", "onetwo")
	})
}

func TestForbiddenWordAcrossPieces(t *testing.T) {
	for rule, want := range map[string]string{"mask": `"text":"well then **** it `, "refuse": `"text":"well ","end":"interrupted"`} {
		t.Run(rule, func(t *testing.T) {
			inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
				r.expect("admin", "PATCH /namespace", `{"forbidden_words":["darn"],"on_forbidden":"`+rule+`"}`, "darn")
				bot := r.start()
				r.write(bot, 0, "well then da", "")
				r.write(bot, 12, "rn it all now", "")
				sim.Sleep(t, time.Second)
				r.expect("ann", "GET /rooms/r/streams/2", "", want)
			})
		})
	}
}

type shouter struct{}

func (shouter) CheckMessage(_ context.Context, m *hooks.Message) error {
	m.SetText(strings.ToUpper(m.Text()))
	return nil
}

func TestRoomWithAHookNeedsANamedWriter(t *testing.T) {
	inRoom(t, testcluster.Options{Hooks: []any{shouter{}}}, func(_ *testing.T, r room) {
		r.expect("bot", "POST /rooms/r/streams", "{}", "forbidden", "stream_writers")
		r.expect("admin", "PATCH /namespace", `{"stream_writers":["bot"]}`, `"stream_writers":["bot"]`)
		r.write(r.start(), 0, "one", "")
		r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"one"}`, `"text":"ONE","end":"done"`)
	})
}

func TestKeyReadsNoStreamWithoutItsScope(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		r.write(r.start(), 0, "secret", "")
		for _, c := range []struct {
			call string
			id   auth.Identity
		}{
			{"stream.stop", auth.Identity{Namespace: "chat", User: "svc~k", Service: true, Scopes: auth.ScopeModerate}},
			{"stream.end", auth.Identity{Namespace: "chat", User: "bot", By: "svc~k", Scopes: auth.ScopeSendAs}},
		} {
			got, err := r.Calls().Dispatch(t.Context(), c.id, c.call, []byte(`{"room":"r","seq":2}`))
			if !strings.Contains(string(got), `"text":"","end":"stopped"`) {
				t.Errorf("%s: %s, %v", c.call, got, err)
			}
		}
	})
}

func TestOfflineEventWaitsForTheEnd(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		events, dir := make(chan string, 10), t.TempDir()
		server := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"bot"`) {
				events <- string(body)
			}
		}))
		config := fmt.Sprintf("webhooks: [{name: w, url: %q, secret_file: %q, allow_private: true, events: [message.offline]}]", server.URL, dir+"/secret")
		for name, text := range map[string]string{"/secret": "whsec_" + strings.Repeat("abcd", 12), "/madang.yaml": config} {
			if err := os.WriteFile(dir+name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		r := newRoom(t, testcluster.Start(t, testcluster.Options{File: dir + "/madang.yaml"}))
		sim.Sleep(t, 2*time.Second)
		r.start()
		sim.Sleep(t, 20*time.Second)
		r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"whole"}`, "done")
		sim.Sleep(t, 20*time.Second)
		if n := len(events); n != 1 || !strings.Contains(<-events, "whole") {
			t.Errorf("%d events, want one with the whole text", n)
		}
	})
}

func TestTextOutlivesItsNode(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		c.Meet()
		second, third := room{t, c.Followers()[0]}, room{t, c.Followers()[1]}
		first, long := newRoom(t, c.Leader()), strings.Repeat("한", 30_000)
		first.write(first.start(), 0, long, "")
		third.Restart()
		sim.Sleep(t, 11*time.Second)
		reader := third.dial("ann", pieces)
		chat.ExpectNext(t, reader, pieces, piece(0, long), true)
		c.Kill(first.Node)
		c.LeaderOf(first.Node)
		bot := second.dial("bot")
		second.write(bot, len(long), "!", "conflict")
		second.write(bot, 0, long+"!", "")
		chat.ExpectNext(t, reader, pieces, piece(len(long), "!"), false)
		sim.Sleep(t, 59*time.Second)
		third.expect("ann", "GET /rooms/r/streams/2", "", `!"end"`)
		sim.Sleep(t, 3*time.Second)
		third.expect("ann", "GET /rooms/r/streams/2", "", long+`!","end":"interrupted"`)
	})
}

func TestStreamEndsAfterARestart(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		r.start()
		r.Restart()
		sim.Sleep(t, 67*time.Second)
		r.expect("ann", "GET /rooms/r/streams/2", "", `"end":"interrupted"`)
	})
}

func TestChunkedBody(t *testing.T) {
	for _, end := range []string{"done", "stopped", "interrupted"} {
		t.Run(end, func(t *testing.T) {
			inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
				reader, answer := r.dial("ann", pieces), make(chan string, 1)
				body, w := io.Pipe()
				defer w.Close()
				req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+r.Addr("web")+"/api/v1/rooms/r/messages/stream?reply_to=1", body)
				req.Header.Set("Authorization", "Bearer "+chat.Login(t, r.Node, "bot"))
				go func() {
					defer close(answer)
					if resp, err := (&http.Client{Transport: webtest.Client.Transport}).Do(req); err == nil {
						defer resp.Body.Close()
						text, _ := io.ReadAll(resp.Body)
						answer <- string(text)
					}
				}()
				fmt.Fprint(w, "a한"[:2])
				chat.ExpectNext(t, reader, pieces, piece(0, "a"), false)
				sim.Sleep(t, 50*time.Second)
				fmt.Fprint(w, "a한"[2:])
				chat.ExpectNext(t, reader, pieces, piece(1, "한"), false)
				switch end {
				case "done":
					w.Close()
				case "stopped":
					r.expect("ann", "POST /rooms/r/streams/2/stop", "", "stopped")
				}
				if got := <-answer; !strings.Contains(got, `"text":"a한","end":"`+end) {
					t.Errorf("the answer is %q", got)
				}
			})
		})
	}
}

func TestPiecesCountOnlyAsBytes(t *testing.T) {
	inRoom(t, testcluster.Options{Set: []string{"limits.messages_per_second=50", "limits.bytes_per_second=1MiB"}}, func(t *testing.T, r room) {
		reader, bot, began := r.dial("ann", pieces), r.start(), time.Now()
		for range 2000 {
			bot.Publish(mqtttest.Message(pieces, `{"seq":2,"text":"x"}`, 1))
			sim.Sleep(t, time.Millisecond)
		}
		for size, count := 0, 0; size < 2000; count++ {
			var got struct{ Text string }
			if err := json.Unmarshal(reader.Next().Payload, &got); err != nil || count > int(time.Since(began)/(50*time.Millisecond)) {
				t.Fatalf("piece %d: %v", count, err)
			}
			size += len(got.Text)
		}
		sim.ExpectTime(t, "2,000 tokens", began, 2*time.Second, 5*time.Second)
	})
}

func TestWriterKeepsToItsShareOfMemory(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		bot, long := r.dial("bot"), strings.Repeat("x", 255<<10)
		fill := func(seq int) (isTaken bool) {
			ack, _ := bot.TryPublish(mqtttest.Message(pieces, fmt.Sprintf(`{"seq":%d,"text":%q}`, seq, long), 1))
			return ack.ReasonCode < 0x80
		}
		for seq := 2; seq <= 34; seq++ {
			r.expect("bot", "POST /rooms/r/streams", "{}", fmt.Sprintf(`"seq":%d`, seq))
			if fill(seq) != (seq < 34) {
				t.Fatalf("stream %d: want 32 streams in 8 MiB", seq)
			}
		}
		bot.Next()
		if r.write(bot, 0, "", ""); fill(34) {
			t.Error("a new start has freed text that readers still have")
		}
		r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"x"}`, "done")
		if sim.Sleep(t, 2*time.Second); !fill(34) {
			t.Error("the end has freed nothing")
		}
	})
}

func TestLongTextFitsIntoAReply(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		r.start()
		params := fmt.Appendf(nil, `{"room":"r","seq":2,"text":%q}`, strings.Repeat("x", 256<<10-100))
		got, err := r.Calls().Dispatch(t.Context(), auth.Identity{Namespace: "chat", User: "bot"}, "stream.end", params)
		if !strings.HasSuffix(string(got), `x","end":"done","truncated":true}`) {
			t.Errorf("%.80s, %v", got, err)
		}
	})
}

func TestExpiryStopsThePieces(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
		r.expect("bot", "POST /rooms/r/streams", `{"ttl":5}`, `"seq":2`)
		bot := r.dial("bot")
		r.write(bot, 0, "secret", "")
		sim.Sleep(t, 6*time.Second)
		r.write(bot, 6, "!", "not_found")
		chat.ExpectNothing(t, r.dial("late", pieces))
		sim.Sleep(t, 70*time.Second)
		r.expect("admin", "GET /rooms/r/export", "", "why?", "!secret")
	})
}

type cardGuard struct{}

func (cardGuard) CheckMessage(_ context.Context, m *hooks.Message) error {
	if strings.Contains(m.Text(), "card") {
		return hooks.Refuse("No numbers of cards.")
	}
	return nil
}

func TestDeniedStreamLeavesNoText(t *testing.T) {
	inRoom(t, testcluster.Options{Hooks: []any{cardGuard{}}}, func(_ *testing.T, r room) {
		r.expect("admin", "PATCH /namespace", `{"stream_writers":["bot"]}`, `"stream_writers":["bot"]`)
		r.write(r.start(), 0, "her card is 1234", "")
		r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"her card is 1234"}`, code("forbidden"))
		r.expect("ann", "GET /rooms/r/streams/2", "", `"text":"","end":"interrupted"`)
		r.expect("admin", "GET /rooms/r/export", "", `"end":"interrupted"`, "!card")
	})
}

func TestReportOfAnOpenStreamHasItsText(t *testing.T) {
	inRoom(t, testcluster.Options{}, func(_ *testing.T, r room) {
		r.write(r.start(), 0, "an insult", "")
		r.expect("ann", "POST /rooms/r/messages/2/report", `{"reason":"abuse"}`, `"changed":true`)
		r.expect("bot", "POST /rooms/r/streams/2/end", `{"text":"a nice day"}`, `"end":"done"`)
		r.expect("owner", "GET /reports?room=r", "", `"data":{"text":"an insult"}`)
	})
}

func TestTwoWritersDoNotMixTheirText(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		c.Meet()
		first, second, third := newRoom(t, c.Leader()), room{t, c.Followers()[0]}, room{t, c.Followers()[1]}
		one := first.start()
		first.write(one, 0, "**a**", "")
		sim.Sleep(t, time.Second)
		for _, r := range []room{first, second} {
			other := r.dial("bot")
			r.write(other, 0, "**b**", "")
			r.write(other, 5, " bb", "")
		}
		first.write(one, 0, "**a** aa", "")
		sim.Sleep(t, time.Second)
		for _, r := range []room{first, second, third} {
			r.expect("ann", "GET /rooms/r/streams/2", "", `"text":"**a** aa"`)
		}
	})
}
