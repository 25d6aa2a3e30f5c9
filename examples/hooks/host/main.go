// Command host is madang with rules for guests, a greeting, and messages that only admins delete.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"slices"
	"strings"

	"github.com/madang-chat/madang"
)

func main() { madang.Main(&host{staff: []string{"ann", "bob"}}) }

type host struct {
	node  *madang.Node
	staff []string // A real program would ask its database.
}

func (h *host) UseNode(n *madang.Node) { h.node = n }

// CheckGuest admits guests from the local network, even with auth.guest: off.
func (h *host) CheckGuest(_ context.Context, g madang.Guest) (bool, error) {
	if slices.Contains(h.staff, strings.ToLower(g.Name)) {
		return false, madang.Refuse("That name belongs to our staff.")
	}
	return g.Addr.IsPrivate() || g.Addr.IsLoopback(), nil
}

// HandleUserEvent greets a user who comes online. It first adds our staff to their private room.
func (h *host) HandleUserEvent(ctx context.Context, e madang.Event) error {
	var who struct{ User string }
	if err := json.Unmarshal(e.Data, &who); err != nil || e.Type != "user.online" {
		return err
	}
	service, room := madang.Caller{Namespace: e.Namespace}, "lobby"
	if slices.Contains(h.staff, who.User) {
		room = "staff"
		var members []map[string]string
		for _, user := range h.staff {
			members = append(members, map[string]string{"user": user})
		}
		if err := h.node.Call(ctx, service, "room.put", map[string]any{"room": room, "members": members}, nil); err != nil {
			return err
		}
	}
	greeting := map[string]any{"room": room, "data": "Welcome, " + who.User + "!"}
	err := h.node.Call(ctx, service, "message.post", greeting, nil)
	var refusal *madang.CallError
	if errors.As(err, &refusal) && refusal.Status < 429 {
		log.Printf("no greeting in %s: %v", room, err)
		return nil // a retry would fail too, and hold up all later events
	}
	return err
}

// CheckDeletion lets only admins delete messages.
func (h *host) CheckDeletion(_ context.Context, d madang.Deletion) error {
	if !d.Admin {
		return madang.Refuse("Ask an admin to delete it.")
	}
	return nil
}
