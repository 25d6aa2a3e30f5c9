package calls

import (
	"context"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Online has the connected users of all nodes.
type Online interface {
	// UserPresence does not check whether the caller may see the presence.
	UserPresence(ns, user string) UserPresence
	RoomPresence(k storage.RoomKey) RoomPresence
	// RoomUsers returns at most limit users who are present in a room, in byte order and starting after the given name.
	// missing has the nodes that did not answer.
	RoomUsers(ctx context.Context, k storage.RoomKey, after string, limit int) (page []OnlineUser, more bool, missing []string)
	// Occupied returns the rooms of a namespace with connections, in byte order and starting after the given name.
	Occupied(ns, after string) []string
	// Connected returns the connections of a user, and the nodes that did not answer.
	Connected(ctx context.Context, ns, user string) (all []Connected, missing []string)
	// Disconnect closes the connections of a device. "" stands for all devices of the user, except the device in
	// except. It returns when the connections are closed, with the nodes that did not confirm it.
	Disconnect(ctx context.Context, ns, user, device, except string) (missing []string)
	// Signal sends a payload on me/signal to a device, or to all devices of the user except the device in except. It
	// returns how many connections got it, and the nodes that did not answer.
	Signal(ctx context.Context, ns, user, device, except string, payload []byte) (n int, missing []string)
}

// Connected is one MQTT connection.
type Connected struct {
	Device     string `json:"device"` // client id
	Node       string `json:"node"`
	Protocol   string `json:"protocol"`  // mqtt 3.1.1, mqtt 5
	Transport  string `json:"transport"` // tcp, tls, ws, wss, http, https
	Address    string `json:"address"`
	Since      int64  `json:"since"`           // ms since the epoch
	LastActive int64  `json:"last_active"`     // ms since the epoch
	Login      string `json:"login,omitempty"` // device of its token, if that has another name

	LoginID string `json:"login_id,omitempty"` // of its token, if that names no device
}

// UserPresence is the online status of a user.
type UserPresence struct {
	Status       string `json:"status"` // online or offline
	Devices      int    `json:"devices"`
	LastActiveAt int64  `json:"last_active_at,omitempty"` // ms since the epoch; absent if unknown
	KeysVer      uint64 `json:"keys_ver,omitempty" doc:"changes when a device of the user sets or loses its keys"`
	Display
}

// NewUserPresence returns the presence of a user with the given number of connected devices.
func NewUserPresence(devices int, active int64) UserPresence {
	p := UserPresence{Status: "offline", Devices: devices, LastActiveAt: active}
	if devices > 0 {
		p.Status = "online"
	}
	return p
}

// OnlineUser is a user who is present in a room.
type OnlineUser struct {
	User string `json:"user"`
	Display
	Devices int `json:"devices"`
}

// ModeCount is the mode of a room with more than 100 users online. Its presence has no names.
const ModeCount = "count"

// RoomPresence has the number of users and connections in a room, guests included. With few users it also has their
// names.
type RoomPresence struct {
	Room        string       `json:"room"`
	Mode        string       `json:"mode"` // full, or count if there are too many users to list
	V           uint64       `json:"v"`
	Online      []OnlineUser `json:"online,omitzero" required:"false" nullable:"false"` // with mode full; [] = nobody
	Users       uint64       `json:"users"`
	Connections uint64       `json:"connections"`
}

// PresenceInput are the params of presence.get. Exactly one must be set.
type PresenceInput struct {
	User string `json:"user,omitempty" doc:"name of a user"`
	Room string `json:"room,omitempty" doc:"id of a room"`
}

// PresenceOf is the presence of a user, with the user's name.
type PresenceOf struct {
	User string `json:"user"`
	UserPresence
}

// Presence returns the presence of a user or of a room.
func (c *Calls) Presence(ctx context.Context, id auth.Identity, in PresenceInput) (any, error) {
	if (in.User == "") == (in.Room == "") {
		return nil, problem.New(problem.BadPayload, `presence.get takes {"user"} or {"room"}.`)
	}
	if in.User != "" {
		return c.UserPresence(ctx, id, in.User)
	}
	return c.RoomPresence(ctx, id, in.Room)
}

// UserPresence returns the presence of a user if the caller may see it.
func (c *Calls) UserPresence(_ context.Context, id auth.Identity, user string) (PresenceOf, error) {
	if err := guest.Refuse(id, "see who is online"); err != nil {
		return PresenceOf{}, err
	}
	if !topic.ValidUser(user) {
		return PresenceOf{}, BadUser(user)
	}
	sees, err := c.Visibility().SeesUser(id, user)
	if err != nil {
		return PresenceOf{}, c.StoreError(err)
	}
	if !sees {
		return PresenceOf{}, problem.New(problem.Forbidden,
			"To see the presence of %q you must be their contact, or share a direct or private room "+
				"that they have written in or joined.", user)
	}
	p := c.cfg.Online.UserPresence(id.Namespace, user)
	hidden, err := c.IsHiddenFrom(id, user, command.HidePresence)
	if hidden {
		p = p.Hidden()
	}
	return PresenceOf{user, p}, err
}

// RoomPresence returns the users present in a room that the caller may read. In a direct room, a block between the two
// users hides them from each other.
func (c *Calls) RoomPresence(_ context.Context, id auth.Identity, name string) (RoomPresence, error) {
	room, online, err := c.onlineIn(id, name)
	if err != nil {
		return RoomPresence{}, err
	}
	p := online.RoomPresence(room.Key)
	if c.Visibility().HidesViewers(id, room) {
		p.Mode, p.Online = ModeCount, nil
	}
	return p, nil
}

// onlineIn returns a room that the caller may read, and who is online there for the caller.
func (c *Calls) onlineIn(id auth.Identity, name string) (*storage.Room, Online, error) {
	room, _, err := c.Readable(id, name)
	if err != nil {
		return nil, nil, err
	}
	blocked, err := c.Visibility().IsBlockedRoom(id, room)
	if err != nil {
		return nil, nil, c.StoreError(err)
	}
	if blocked {
		return room, nobody{}, nil
	}
	return room, c.cfg.Online, nil
}

// BadDevice refuses a name that no device can have.
func BadDevice() error {
	return problem.New(problem.BadPayload, "device must be a client id: UTF-8 of at most %d bytes.", topic.MaxClientID)
}

// BadUser refuses a name that no user can have.
func BadUser(user string) error {
	return problem.New(problem.NotFound, "%.40q is not a valid user: use 1-%d characters of A-Z a-z 0-9 . _ : @ | = -", user, topic.MaxUser)
}

// nobody is an Online without any connections.
type nobody struct{}

func (nobody) UserPresence(string, string) UserPresence { return NewUserPresence(0, 0) }

func (nobody) RoomPresence(k storage.RoomKey) RoomPresence {
	return RoomPresence{Room: k.Room, Mode: "full", Online: []OnlineUser{}}
}

func (nobody) RoomUsers(context.Context, storage.RoomKey, string, int) ([]OnlineUser, bool, []string) {
	return nil, false, nil
}

func (nobody) Occupied(string, string) []string { return nil }

func (nobody) Connected(context.Context, string, string) ([]Connected, []string) { return nil, nil }

func (nobody) Signal(context.Context, string, string, string, string, []byte) (int, []string) {
	return 0, nil
}

func (nobody) Disconnect(context.Context, string, string, string, string) []string { return nil }
