package storage

import (
	"bytes"
	"encoding/json"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/since"
)

// IsAnnouncement reports whether the entry is the system entry of an announcement.
func (e *Entry) IsAnnouncement() bool {
	var data struct {
		Event string `json:"event"`
	}
	return e.Type == TypeSystem && bytes.Contains(e.JSON, []byte(`"announced"`)) &&
		json.Unmarshal(text.Member(e.JSON, "data"), &data) == nil && data.Event == "announced"
}

// recordAnnouncement stores the seq of a new entry with its room, if the entry is an announcement.
func (t *tx) recordAnnouncement(d *draft, e *Entry) {
	if t.has(since.Announcements) && e.IsAnnouncement() {
		d.changeSettings().Announced = e.Seq
	}
}
