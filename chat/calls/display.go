package calls

import (
	"encoding/json"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Display is what apps show of a user beside the id. It comes from the user's profile or recorded claims, so that it is
// the same on every node.
type Display struct {
	Name   string `json:"name,omitempty"`
	Avatar string `json:"avatar,omitempty" doc:"the attribute avatar or the claim picture, if it is a string of at most 1024 bytes"`
	Level  *int64 `json:"level,omitempty"`
}

// maxAvatar limits the avatars in lists, in bytes. An attribute may be larger, and lists repeat it for each reader.
const maxAvatar = storage.MaxAvatarBytes

// DisplayOf returns what apps show of a user.
func (c *Calls) DisplayOf(ns, user string) (Display, error) {
	u, err := c.cfg.Store.User(ns, user)
	if !u.HasProfile() || err != nil {
		return Display{}, err
	}
	d := Display{Name: u.Name, Avatar: u.Picture(), Level: u.Level}
	if !c.isShownAttribute(ns, storage.AttributeAvatar) {
		return d, nil
	}
	for _, a := range u.Attributes {
		if a.Name == storage.AttributeAvatar && (json.Unmarshal(a.Value, &d.Avatar) != nil || len(d.Avatar) > maxAvatar) {
			d.Avatar = ""
		}
	}
	return d, nil
}

// Peer is the other user of a one-to-one room.
type Peer struct {
	User string `json:"user"`
	Display
}

// peerIn returns the other user of a one-to-one room of id, and nil for any other room.
func (c *Calls) peerIn(id auth.Identity, r *storage.Room) (*Peer, error) {
	user := r.PeerOf(id.User)
	switch {
	case topic.IsSelfRoom(r.Key.Room) && topic.InDirect(r.Key.Room, id.User):
		user = id.User
	case user == "":
		return nil, nil
	case r.Members < 2: // the peer was deleted, and another person may have the name now
		return &Peer{User: user}, nil
	}
	d, err := c.DisplayOf(r.Key.NS, user)
	return &Peer{user, d}, err
}
