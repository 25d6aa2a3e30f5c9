package slack

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxRoomName   = 128 // characters
	maxTopicBytes = 600 // escaped, it still fits into the attributes of a room
)

// Room is a channel or a direct chat.
type Room struct {
	ID     string
	Source string

	listed   *listedRoom
	settings transfer.ExportRoom
	members  []*User
	messages []spooled // ascending by id

	hasLostPurpose, hasCutTopic bool
}

// Len returns the number of messages to import.
func (r *Room) Len() int { return len(r.messages) }

// CheckRetention fails if the retention would delete entries after the import. size is that of the room before it.
func (r *Room) CheckRetention(limits transfer.ImportLimits, size transfer.RoomSize) error {
	for _, m := range r.messages {
		if err := limits.Admit(&size, m.id.milliseconds(), int(m.length)+transfer.HistoryOverhead); err != nil {
			return err
		}
	}
	return nil
}

// IsPublic reports whether all members of the workspace can read the room in Slack.
func (r *Room) IsPublic() bool { return r.settings.Kind == "public" }

// HasReader reports whether a user of Madang is in the room in Slack. A deactivated user stays only in direct chats.
func (r *Room) HasReader(id string) bool {
	return slices.ContainsFunc(r.members, func(u *User) bool { return u.ID == id && (u.IsActive || r.isDirect()) })
}

type listedRoom struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	Created    stamp    `json:"created"`
	Creator    string   `json:"creator"`
	IsArchived bool     `json:"is_archived"`
	IsPrivate  bool     `json:"is_private"`
	Members    []string `json:"members"`
	Topic      label    `json:"topic"`
	Purpose    label    `json:"purpose"`
	Pins       []pin    `json:"pins"`
}

type label struct {
	Value string `json:"value"`
}

type pin struct {
	ID stamp `json:"id"`
}

func (c *Converter) readRooms() error {
	for _, list := range []string{"channels.json", "groups.json", "mpims.json", "dms.json"} {
		err := eachItem(c.export, list, func(in *listedRoom) error {
			switch {
			case in.ID == "":
				return errors.New("a conversation has no id")
			case len(c.Rooms) >= maxListItems:
				return fmt.Errorf("it has more than %d conversations", maxListItems)
			case c.rooms[in.ID] == nil:
				c.rooms[in.ID] = c.newRoom(list, in)
				c.Rooms = append(c.Rooms, c.rooms[in.ID])
			case list != "channels.json" || in.IsPrivate: // a newer export was unpacked over an older one
				*c.rooms[in.ID] = *c.newRoom(list, in)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if len(c.Rooms) == 0 {
		return errors.New("the export lists no conversation; channels.json is missing or empty")
	}
	return nil
}

func (c *Converter) newRoom(list string, in *listedRoom) *Room {
	r := &Room{ID: fallbackID(in.ID), Source: storage.SlackPrefix + in.ID, listed: in}
	var names []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(in.Members))) {
		u := c.user(id, "")
		r.members, names = append(r.members, u), append(names, cmp.Or(u.Name, u.ID))
	}
	r.settings = transfer.ExportRoom{
		Kind: "private", Name: in.Name, Frozen: in.IsArchived, CreatedAt: in.Created.milliseconds(),
	}
	if list == "dms.json" || list == "mpims.json" {
		r.settings.Name = strings.Join(names, ", ")
		hasDeleted := slices.ContainsFunc(r.members, func(u *User) bool { return u.Deleted != "" })
		if n := len(r.members); list == "dms.json" && !hasDeleted && (n == 1 || n == 2) {
			r.ID = topic.DirectRoom(r.members[0].ID, r.members[n-1].ID)
		}
		return r
	}
	if list == "channels.json" && !in.IsPrivate {
		r.settings.Kind, r.settings.Guest = "public", "none" // only the workspace could read it
	}
	if topic.MayName(in.Name) {
		r.ID = in.Name
	}
	r.hasLostPurpose = in.Topic.Value != "" && in.Purpose.Value != "" && in.Topic != in.Purpose
	if about, _ := c.markdown(cmp.Or(in.Topic.Value, in.Purpose.Value)); about != "" {
		r.hasCutTopic = len(about) > maxTopicBytes
		about = text.FirstBytes(about, maxTopicBytes)
		r.settings.Attributes = map[string]json.RawMessage{"topic": problem.AppendString(nil, about)}
	}
	return r
}

// countRoomLosses counts the settings of a conversation that its room lacks.
func (c *Converter) countRoomLosses(r *Room) {
	if r.hasLostPurpose {
		c.Dropped["purposes of channels that also have a topic"]++
	}
	if r.hasCutTopic {
		c.Dropped["ends of long topics"]++
	}
	pins := slices.DeleteFunc(slices.Clone(r.listed.Pins), func(p pin) bool { return p.ID == 0 })
	c.drop("pins of files", len(r.listed.Pins)-len(pins))
	c.drop("pins above the limit of a room", len(pins)-storage.MaxPinned)
}

// UseFallbackID gives up an id that another room has. A direct chat then becomes a private room of its users.
func (r *Room) UseFallbackID() { r.ID = fallbackID(r.listed.ID) }

func (r *Room) isDirect() bool { return !topic.ValidRoom(r.ID) }

func (r *Room) head() transfer.HistoryHead {
	room := r.settings
	if room.Name = cleanName(room.Name, maxRoomName); r.isDirect() {
		room = transfer.ExportRoom{Kind: "direct", CreatedAt: room.CreatedAt}
	}
	return transfer.HistoryHead{Madang: transfer.HistoryFormat, Version: 1, Source: r.Source, Room: room}
}

func (r *Room) memberLines() (lines []transfer.HistoryLine) {
	for _, u := range r.members {
		m := &transfer.HistoryMember{User: u.ID}
		if u.SlackID == r.listed.Creator {
			m.Role = command.RoleOwner
		}
		if u.IsActive && !r.isDirect() {
			lines = append(lines, transfer.HistoryLine{Member: m})
		}
	}
	return lines
}
