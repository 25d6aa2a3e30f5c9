// Command bot is madang with a bot that answers !ping.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"

	"github.com/madang-chat/madang"
)

func main() { madang.Main(&bot{}) }

type bot struct{ node *madang.Node }

func (b *bot) UseNode(n *madang.Node) { b.node = n }

func (b *bot) HandleEvent(ctx context.Context, e madang.Event) error {
	var m struct {
		Seq  uint64
		Data struct{ Text string }
	}
	if isText := json.Unmarshal(e.Data, &m) == nil; !isText || e.Type != "message.created" || m.Data.Text != "!ping" {
		return nil
	}
	// An event can come twice. The cid keeps the answer single.
	answer := map[string]any{"room": e.Room, "cid": fmt.Sprint("pong-", m.Seq), "reply_to": m.Seq, "data": "pong"}
	err := b.node.Call(ctx, madang.Caller{Namespace: e.Namespace}, "message.post", answer, nil)
	var refusal *madang.CallError
	if errors.As(err, &refusal) && refusal.Status < 429 {
		log.Printf("no pong in %s: %v", e.Room, err)
		return nil // a repeat would fail too, and hold up all later events
	}
	return err
}
