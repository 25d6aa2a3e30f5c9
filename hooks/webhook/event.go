package webhook

import (
	"encoding/json"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/storage"
)

// Event is one notification for a receiver.
type Event = hooks.Event

// Types of events that are not entries of a room.
const (
	TypeGap            = "feed.gap" // events were removed before they were sent, or their entries are gone
	TypeUserOnline     = "user.online"
	TypeUserOffline    = "user.offline"
	TypeUserUnread     = "user.unread" // only for webhooks that list it by name
	TypeMessageOffline = "message.offline"
)

// Body returns an event as JSON in the format of Standard Webhooks, with the namespace added.
func Body(e *Event) []byte {
	b := append(make([]byte, 0, len(e.Data)+128), `{"type":"`...)
	b = append(append(b, e.Type...), `","timestamp":"`...)
	b = e.Time.UTC().AppendFormat(b, "2006-01-02T15:04:05.000Z")
	if e.Namespace != "" {
		b = append(append(b, `","namespace":"`...), e.Namespace...)
	}
	b = append(append(b, `","data":`...), e.Data...)
	return append(b, '}')
}

// memberEvents lists the system entries about a member; all others are about the room.
var memberEvents = []string{"joined", "left", "invited", "removed", "banned", "unbanned", "muted", "unmuted", "role"}

// typeOfMessage returns the event type for an entry type. It is "" for system entries, whose event type is in their
// data.
func typeOfMessage(typ string) string {
	switch typ {
	case storage.TypeSystem:
		return ""
	case storage.TypeEdit:
		return "message.edited"
	case storage.TypeDelete:
		return "message.deleted"
	case storage.TypeReaction:
		return "message.reaction"
	}
	return "message.created"
}

// typeOfChange returns the event type for a feed item without an entry.
func typeOfChange(it *storage.FeedItem) string {
	switch it.Event {
	case storage.FeedReported:
		return "message." + it.Event
	case storage.FeedMember:
		return typeOfEntry(&storage.Entry{Type: storage.TypeSystem, JSON: it.Data})
	}
	return "room." + it.Event
}

// typeOfEntry returns the event type for an entry.
func typeOfEntry(e *storage.Entry) string {
	if t := typeOfMessage(e.Type); t != "" {
		return t
	}
	var in struct {
		Data struct {
			Event string `json:"event"`
		} `json:"data"`
	}
	if json.Unmarshal(e.JSON, &in) != nil || in.Data.Event == "" {
		return "room.system"
	}
	if slices.Contains(memberEvents, in.Data.Event) {
		return "member." + in.Data.Event
	}
	return "room." + in.Data.Event
}

// eventOf makes the event of a feed item; e is its entry, nil if it is gone or the item has none.
func eventOf(it *storage.FeedItem, e *storage.Entry) Event {
	ev := Event{Time: time.UnixMilli(it.At), Namespace: it.Room.NS, Room: it.Room.Room}
	prefix := it.Room.NS + "/" + it.Room.Room + "/"
	switch {
	case it.Seq == 0:
		ev.ID = prefix + it.Event + "-" + strconv.FormatUint(it.First(), 10)
		ev.Type, ev.Data = typeOfChange(it), it.Data
	case e == nil:
		ev.ID = prefix + strconv.FormatUint(it.Seq, 10)
		ev.Type = TypeGap
		ev.Data = append([]byte(`{"room":"`), it.Room.Room...)
		ev.Data = strconv.AppendUint(append(ev.Data, `","seq":`...), it.Seq, 10)
		ev.Data = append(ev.Data, `,"reason":"removed"}`...)
	default:
		ev.ID = prefix + strconv.FormatUint(it.Seq, 10)
		ev.Type, ev.Data = typeOfEntry(e), e.JSON
	}
	return ev
}

// unreadEvent makes the event of a reminder.
func unreadEvent(it *storage.FeedItem, data []byte) Event {
	user, _ := it.Room.InboxUser()
	return Event{
		ID:   it.Room.NS + "/" + user + "/" + TypeUserUnread + "-" + strconv.FormatUint(it.First(), 10),
		Type: TypeUserUnread, Time: time.UnixMilli(it.At), Namespace: it.Room.NS, Data: data,
	}
}

// gapEvent reports that the items from..to of the feed were removed before they were sent.
func gapEvent(from, to uint64, at time.Time) Event {
	b := strconv.AppendUint([]byte(`{"from":`), from, 10)
	b = strconv.AppendUint(append(b, `,"to":`...), to, 10)
	return Event{
		ID: "gap-" + strconv.FormatUint(from, 10) + "-" + strconv.FormatUint(to, 10), Type: TypeGap, Time: at,
		Data: append(b, `,"reason":"retention"}`...),
	}
}

// Filter selects the events that a webhook gets; an empty list selects all. Each string is a glob in which * stands for
// any characters.
type Filter struct {
	Events     []string
	Namespaces []string
	Rooms      []string
}

// Wants reports whether an event passes the filter. Gaps pass whatever Events says: they report that events may be
// missing.
func (f *Filter) Wants(e *Event) bool {
	return (e.Type == TypeGap || Match(f.Events, e.Type)) && f.WantsRoom(e.Namespace, e.Room)
}

// WantsRoom reports whether events of a room pass; "" stands for no room, or for the feed as a whole.
func (f *Filter) WantsRoom(ns, room string) bool {
	return (ns == "" || Match(f.Namespaces, ns)) && (room == "" || Match(f.Rooms, room))
}

// Match reports whether a name matches one of the globs, or the list is empty.
func Match(globs []string, name string) bool {
	if len(globs) == 0 {
		return true
	}
	for _, g := range globs {
		if ok, err := path.Match(g, name); err == nil && ok {
			return true
		}
	}
	return false
}
