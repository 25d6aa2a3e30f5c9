package calls

import (
	"encoding/json"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// Announcement is the newest announcement of a room.
type Announcement struct {
	Seq  uint64          `json:"seq"`
	TS   int64           `json:"ts"`
	From *Sender         `json:"from,omitempty"`
	Data json.RawMessage `json:"data" doc:"the data of its system entry: event, and the content as announcement"`
}

// announcementOf returns the newest announcement of a room, or nil if it is not stored.
func (c *Calls) announcementOf(r *storage.Room) (*Announcement, error) {
	if r.Announced == 0 || r.Announced < r.Head.First {
		return nil, nil
	}
	e, err := c.cfg.Store.ViewOf(r).Get(r.Announced)
	if e == nil {
		return nil, err
	}
	a := &Announcement{Seq: e.Seq, TS: e.TS, Data: text.Member(e.JSON, "data")}
	if from := text.Member(e.JSON, "from"); from != nil {
		err = json.Unmarshal(from, &a.From)
	}
	return a, err
}
