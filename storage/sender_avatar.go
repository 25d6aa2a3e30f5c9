package storage

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// In a public managed room, a message carries the picture of its writer as from.avatar. Viewers may not look strangers
// up, and a crowd would ask for each writer at once.

// MaxAvatarBytes limits the address of a picture in messages and lists.
const MaxAvatarBytes = 1024

// avatarOf returns the picture for a new entry: the attribute avatar of its writer, or else the claim picture.
func (t *tx) avatarOf(d *draft, e *Entry) string {
	if d.settings == nil || !d.settings.IsPublicManaged() || !e.Message() || !isIndexedUser(e.User) {
		return ""
	}
	rec := t.user(UserKey{NS: d.key.NS, User: e.User})
	if rec == nil {
		return ""
	}
	avatar := rec.Seen.claims().Picture
	if value := valueOf(rec.Attributes, AttributeAvatar); value != nil && json.Unmarshal(value, &avatar) != nil {
		return ""
	}
	if len(avatar) > MaxAvatarBytes {
		return ""
	}
	return avatar
}

// withAvatar adds a picture to the sender in the JSON of an entry. It may change the given bytes.
func withAvatar(entry []byte, avatar string) []byte {
	if avatar == "" {
		return entry
	}
	start := bytes.Index(entry, []byte(fromMember))
	from, _, _ := splitFrom(entry[start:])
	return slices.Insert(entry, start+len(from)-1, command.AppendString([]byte(`,"avatar":`), avatar)...)
}
