//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/madang-chat/madang/lab/chatload"
)

// Figures of a server together with its database.
var (
	storedCPU = figure{
		name: "CPU for a message, ms", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.CPU, r.CPU > 0 },
	}
	storedMemory = figure{
		name: "memory (PSS), MB", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return float64(r.PSS) / 1e6, r.PSS > 0 },
	}
)

// storedGroup returns the row that compares Madang with a chat server.
func storedGroup() group {
	return group{
		"Beside a chat server that stores history",
		"[The same messages](../../lab/DESIGN.md#beside-ejabberd) in the rooms of a messenger, " +
			"without typing and marks. Both servers sync a message before they acknowledge it. " +
			"CPU time and memory include the database.",
		[]row{{
			name: "stored-300", title: "5,000 users, 300 messages/s", only: []string{ours, ejabberd},
			chat:    &chatload.Load{Users: 5000, Rate: 300, Warmup: messengerWarmup, Duration: 15 * time.Second},
			figures: []figure{storedCPU, storedMemory, p50, p99},
			setup:   5 * time.Minute, // ejabberd is slow to join 20,000 members to their groups
		}},
	}
}

// chatLoad returns the load of a row for chat servers. The flag -duration can only lengthen it.
func (m *meter) chatLoad(w *row) chatload.Load {
	load := *w.chat
	load.Duration = max(load.Duration, m.duration)
	return load
}

// describeChat returns what the list of scenarios has in place of a command.
func (m *meter) describeChat(w *row) string {
	l := m.chatLoad(w)
	return fmt.Sprintf("lab/chatload: %d users, %v messages/s for %v, after %v",
		l.Users, l.Rate, l.Duration, l.Warmup)
}

// runChat starts ejabberd or a build of Madang, and sends it the load of a row for chat servers.
func (m *meter) runChat(ctx context.Context, b *broker, w *row, dir string) (*report, error) {
	load := m.chatLoad(w)
	var d *deployment
	var server chatload.Server
	var err error
	if b.name == ejabberd {
		server.Protocol = chatload.XMPP
		d, server.Tidy, err = deployEjabberd(ctx, b, load.UserNames())
	} else {
		server.Protocol = chatload.Madang
		d, err = deploy(ctx, b, w, dir)
	}
	if err != nil {
		return nil, err
	}
	defer d.stop()
	server.Port = d.nodes[0].port
	for _, p := range d.nodes {
		server.PIDs = append(server.PIDs, p.pid)
	}
	result, err := chatload.Run(ctx, server, load)
	if err != nil {
		return nil, cmp.Or(d.exitError(), err)
	}
	line, err := json.Marshal(result)
	if err != nil {
		return nil, err
	}
	return parseReport(line)
}
