package beforesend

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// checkMessage asks a hook about a message. If the hook replaced the data, it returns the new tail of the message.
// limit is the maximal size of new data in bytes.
func checkMessage(
	ctx context.Context, hook hooks.MessageHook, c *command.Append, files []byte, limit int,
) (tail []byte, err error) {
	m := messageOf(c, files)
	data, meta := m.Data, m.Meta
	if err := hook.CheckMessage(ctx, m); err != nil {
		return nil, err
	}
	if bytes.Equal(m.Data, data) && bytes.Equal(m.Meta, meta) {
		return nil, nil
	}
	if c.Type == envelope.TypeReaction { // A rewritten reaction would mean nothing, as with the word filter.
		var kept struct {
			Emoji string `json:"emoji"`
		}
		if json.Unmarshal(m.Data, &kept) == nil && kept.Emoji == c.Emoji {
			return nil, nil
		}
		return nil, hooks.Refuse("")
	}
	if len(m.Data) > limit {
		return nil, fmt.Errorf("its data has %d bytes; the limit is %d", len(m.Data), limit)
	}
	tail, bad := c.Tail, (*problem.Problem)(nil)
	if !bytes.Equal(m.Data, data) {
		tail, bad = envelope.ReplaceData(c.Type, tail, m.Data)
	}
	if bytes.Equal(m.Meta, meta) {
		m.Meta = envelope.WithoutPushText(meta)
	}
	if bad == nil && !bytes.Equal(m.Meta, meta) {
		tail, bad = envelope.ReplaceMeta(tail, m.Meta)
	}
	if bad != nil {
		return nil, fmt.Errorf("its data cannot be used: %s", bad.Sentence())
	}
	return tail, nil
}

// messageOf returns a command as hooks see it. Data aliases the command, so a hook must replace it and not change it.
func messageOf(c *command.Append, files []byte) *hooks.Message {
	key := []byte(`,"data":`)
	data, _ := envelope.DataOf(c.Tail)
	if data == nil { // an announcement is not parsed as an envelope, and has only data
		data = bytes.TrimPrefix(c.Tail, key)
	}
	fields := bytes.TrimSuffix(c.Tail[:len(c.Tail)-len(data)], key)
	if files != nil {
		fields = slices.Concat([]byte(`,"files":`), files, fields)
	}
	fields = bytes.TrimPrefix(fields, []byte(","))
	return &hooks.Message{
		Namespace: c.Room.NS, Room: c.Room.Room, User: c.From.User, Name: c.From.Name, Guest: c.From.Guest, Device: c.Device,
		Type: c.Type, Fields: append(append([]byte("{"), fields...), '}'), Data: data, Meta: envelope.MetaOf(c.Tail),
	}
}
