package calls

import (
	"cmp"
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxRoomName is the maximal length of a room's display name, in characters.
const maxRoomName = 128

// MaxInterval is the maximum of state_interval_ms and live_interval_ms.
const MaxInterval = 60_000

// RoomInput identifies a room.
type RoomInput struct {
	Room string `json:"room" doc:"id of the room"`
}

// RoomCreateInput are the params of RoomCreate.
type RoomCreateInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Kind  string `json:"kind,omitempty" doc:"public, or private by default"`
	Name  string `json:"name,omitempty" doc:"display name"`
	Guest string `json:"guest,omitempty" doc:"in a public room: none, read or write; the default is rooms.guest"`

	Members    []string         `json:"members,omitempty" doc:"up to 100 users to invite; if one is refused, no room is created"`
	Attributes AttributeChanges `json:"attributes,omitempty" doc:"JSON values, such as picture or topic"`
}

// RoomSetInput are the params of RoomSet. nil leaves a setting unchanged.
type RoomSetInput struct {
	Room  string  `json:"room" doc:"id of the room"`
	Name  *string `json:"name,omitempty" doc:"display name"`
	Kind  *string `json:"kind,omitempty" doc:"public or private"`
	Guest *string `json:"guest,omitempty" doc:"what guests may do in a public room: none, read or write"`

	Attributes AttributeChanges `json:"attributes,omitempty" doc:"JSON values to change, such as topic; null removes one"`

	Notify *string `json:"notify,omitempty" enum:"all,mentions,none,default" doc:"which messages notify members without a choice of their own; default: all up to 100 members, else mentions"`

	History *string `json:"history,omitempty" enum:"all,joined" doc:"joined: new members of a private room read nothing from before their joining"`

	State         *string `json:"state,omitempty" doc:"who may set state keys: members or operators"`
	StateInterval *int64  `json:"state_interval_ms,omitempty" doc:"minimal time between two updates of a state key for a reader; 0 = every update"`
	LiveInterval  *int64  `json:"live_interval_ms,omitempty" doc:"minimal time between two updates of a live value for a reader; 0 = every update"`
	BeforeSend    *string `json:"before_send,omitempty" enum:"default,off,open,closed" doc:"whether the before-send hook is asked, and the outcome if it does not answer"`

	MaxLength *int64 `json:"max_length,omitempty" doc:"the most characters of a message's text; 0 = no limit"`
	NoFiles   *bool  `json:"no_files,omitempty" doc:"refuse uploads, and messages with files"`

	MentionAll *string `json:"mention_all,omitempty" enum:"default,members,operators" doc:"who may mention all~"`
}

// RoomInfo describes a room to the caller.
type RoomInfo struct {
	Room     string `json:"room"`
	Kind     string `json:"kind"`
	Name     string `json:"name"`
	Guest    string `json:"guest"` // rights of guests, with the default applied
	Frozen   bool   `json:"frozen"`
	SlowMode int64  `json:"slow_mode"` // minimal seconds between two messages of a member, 0 = off
	State    string `json:"state"`     // members or operators: who may set the room's state

	StateInterval int64 `json:"state_interval_ms"` // minimal time between updates of a state key, 0 = none
	LiveInterval  int64 `json:"live_interval_ms"`  // the same for a live value

	History string `json:"history,omitempty"` // joined; absent = all
	Managed bool   `json:"managed,omitempty"`

	MaxLength uint32 `json:"max_length,omitempty" doc:"the most characters of a message's text; absent = no limit"`
	NoFiles   bool   `json:"no_files,omitempty" doc:"the room refuses uploads, and messages with files"`
	Hold      bool   `json:"hold,omitempty" doc:"the room is on hold, so messages cannot be edited or deleted"`

	RaidSettings
	GroupSettings

	Quiet    bool     `json:"quiet,omitempty" doc:"a change of members appends no entry, and notifies nobody"`
	Children []string `json:"children,omitempty" doc:"the rooms that have this one as their parent, oldest first"`

	BeforeSend string                     `json:"before_send,omitempty"` // off, open or closed; absent = as configured on the nodes
	Attributes map[string]json.RawMessage `json:"attributes,omitempty"`

	NotifyDefault string `json:"notify_default,omitempty" enum:"all,mentions,none" doc:"which messages notify members without a choice of their own; absent = all up to 100 members, else mentions"`

	Pinned    []uint64     `json:"pinned"` // seqs, the latest pin first
	Members   uint64       `json:"members"`
	Head      uint64       `json:"head"`  // seq of the newest entry
	N         uint64       `json:"n"`     // number of messages
	First     uint64       `json:"first"` // oldest entry kept; head+1 in an empty room
	CreatedAt int64        `json:"created_at"`
	Role      storage.Role `json:"role,omitempty"` // the caller's; absent for a user who is not a member
	Peer      *Peer        `json:"peer,omitempty"` // the other user of a one-to-one room
	Pending   bool         `json:"pending,omitempty" doc:"from room.create: the invited users become members only by room.join"`

	Announcement *Announcement `json:"announcement,omitempty" doc:"the newest announcement, while it is stored"`

	OwnFields
	MuteReason string `json:"mute_reason,omitempty" doc:"the reason for your mute, while its entry is stored"`
}

// RoomDeleted is the result of RoomDelete.
type RoomDeleted struct {
	Room string `json:"room"`
	Head uint64 `json:"head"` // a new room of the same name continues after this seq
}

// BeforeSendName returns the name of a room's setting for the before-send hook; "" = as configured.
func BeforeSendName(b command.BeforeSend) string {
	if b == command.BeforeSendDefault {
		return ""
	}
	return b.String()
}

func (c *Calls) infoOf(r *storage.Room, role storage.Role) RoomInfo {
	return RoomInfo{
		History: historyOf(r), BeforeSend: BeforeSendName(c.cfg.Before.OverrideOf(r)), Attributes: AttributesOf(r.Attributes),
		Room: r.Key.Room, Kind: r.Kind.String(), Name: r.Name, Guest: r.GuestMay().String(), Frozen: r.Frozen,
		SlowMode: r.Slow, State: r.StateBy.String(), StateInterval: r.StateMS, LiveInterval: r.LiveMS,
		NotifyDefault: NotifyName(r.Notify), Managed: r.IsManaged, MaxLength: r.MaxLength, NoFiles: r.NoFiles,
		Pinned: c.ReadablePins(r), Members: r.Members, RaidSettings: RaidSettingsOf(r), Hold: r.IsOnHold(),
		GroupSettings: GroupSettingsOf(r), Quiet: r.IsQuiet, Children: r.Children,
		Head: r.Head.Seq, N: r.Head.N, First: r.Head.First, CreatedAt: r.Made, Role: role,
	}
}

// RoomGet returns a room that the caller may read.
func (c *Calls) RoomGet(ctx context.Context, id auth.Identity, in RoomInput) (RoomInfo, error) {
	r, role, err := c.Readable(id, in.Room)
	if err != nil {
		return RoomInfo{}, err
	}
	ReportVersion(ctx, r)
	info, err := c.infoFor(r, id, role)
	if err != nil {
		return RoomInfo{}, c.StoreError(err)
	}
	if info.Announcement, err = c.announcementOf(r); err != nil {
		return RoomInfo{}, c.StoreError(err)
	}
	if info.Peer, err = c.peerIn(id, r); err != nil {
		return RoomInfo{}, c.StoreError(err)
	}
	return info, nil
}

// RoomCreate creates a room with the caller as owner. On return the RoomsList of each member includes it.
func (c *Calls) RoomCreate(ctx context.Context, id auth.Identity, in RoomCreateInput) (RoomInfo, error) {
	if err := guest.Refuse(id, "create rooms"); err != nil {
		return RoomInfo{}, err
	}
	if err := cmp.Or(c.RefuseIfBackendOnly(id, "create rooms"), c.checkNewRoomID(id.Namespace, in.Room)); err != nil {
		return RoomInfo{}, err
	}
	kind := command.Private
	var guests command.GuestAccess
	var err error
	if in.Kind != "" {
		if kind, err = readKind(in.Kind); err != nil {
			return RoomInfo{}, err
		}
	}
	if in.Guest != "" {
		if guests, err = readGuest(in.Guest); err != nil {
			return RoomInfo{}, err
		}
	} else if kind == command.Public {
		guests = c.DefaultGuests()
	}
	if err := guest.CheckAccess(kind, guests); err != nil {
		return RoomInfo{}, err
	}
	if err := CheckRoomName(in.Name); err != nil {
		return RoomInfo{}, err
	}
	if in.Name, err = c.FilterName(id, id.Namespace, in.Name, ""); err != nil {
		return RoomInfo{}, err
	}
	if err := c.roomLeft(id.Namespace, id.User); err != nil {
		return RoomInfo{}, err
	}
	k := storage.RoomKey{NS: id.Namespace, Room: in.Room}
	cmd := &command.RoomCreate{Room: k, By: ActorOf(id), Kind: kind, Name: in.Name, Guest: guests}
	if cmd.Attributes, err = ReadAttributes(in.Attributes, nil); err != nil {
		return RoomInfo{}, err
	}
	if err := c.addFirstMembers(cmd, in.Members); err != nil {
		return RoomInfo{}, err
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return RoomInfo{}, err
	}
	room := &storage.Room{Key: k, Head: storage.Head{Seq: res.Seq, First: res.Seq + 1}}
	room.Kind, room.Name, room.Guest, room.Members = kind, in.Name, guests, 1
	role := command.RoleOwner
	err = c.Settle(ctx, func() (bool, error) {
		r, err := c.cfg.Store.Room(k)
		if r == nil || err != nil {
			return false, err
		}
		room = r
		return c.cfg.Store.Delivered(res.Outbox)
	})
	if err != nil {
		return RoomInfo{}, c.StoreError(err)
	}
	info := c.infoOf(room, role)
	info.Pending = res.Pending
	return info, nil
}

// checkNewRoomID refuses an id that a call cannot give to a room.
func (c *Calls) checkNewRoomID(ns, room string) error {
	switch {
	case topic.IsDirect(room):
		return problem.New(problem.BadPayload,
			"room: %s is a direct room, which the first message of one of its two users creates.", room)
	case strings.HasPrefix(room, topic.BeforeDirect+"~"):
		return problem.New(problem.BadPayload, "room: %s", topic.BadRoom(room).Detail)
	case !topic.ValidRoom(room):
		return problem.New(problem.BadPayload,
			"room: %.40q is not a valid room name; use 1-%d characters of A-Z a-z 0-9 . _ : -", room, topic.MaxRoom)
	case c.cfg.Desks.ReservesRoom(storage.RoomKey{NS: ns, Room: room}):
		return problem.New(problem.Forbidden,
			"room: the names desk and talk.* belong to the support desk of this namespace; choose another.")
	case !topic.MayName(room):
		return Unreachable(problem.BadPayload, "room", room)
	}
	return nil
}

// addFirstMembers adds each user once to the command, apart from its owner.
func (c *Calls) addFirstMembers(cmd *command.RoomCreate, users []string) error {
	if len(users) > storage.MaxFirstMembers {
		return problem.New(problem.BadPayload, "members must have at most %d users; invite the others afterwards.", storage.MaxFirstMembers)
	}
	for _, user := range users {
		if user == cmd.By.User || slices.Contains(cmd.Members, user) {
			continue
		}
		if err := c.checkInvitee(cmd.Room, user); err != nil {
			return err
		}
		cmd.Members, cmd.MaxMembers = append(cmd.Members, user), uint64(c.cfg.RoomMembers)
	}
	return nil
}

// RoomSet changes settings of a room. Owners of the room and admins may do that.
func (c *Calls) RoomSet(ctx context.Context, id auth.Identity, in RoomSetInput) (RoomInfo, error) {
	if err := guest.Refuse(id, "change rooms"); err != nil {
		return RoomInfo{}, err
	}
	k, err := roomKeyForRole(id, in.Room)
	if err != nil {
		return RoomInfo{}, err
	}
	cmd := &command.RoomSet{Room: k, By: ActorOf(id), NoFiles: in.NoFiles}
	if reflect.DeepEqual(in, RoomSetInput{Room: in.Room}) {
		return RoomInfo{}, problem.New(problem.BadPayload,
			"There is nothing to change; give name, kind, guest, history, attributes, notify, state, "+
				"state_interval_ms, live_interval_ms, before_send, max_length, no_files or mention_all.")
	}
	if cmd.MaxLength, err = readMaxLength(in.MaxLength); err != nil {
		return RoomInfo{}, err
	}
	if cmd.Attributes, err = ReadAttributes(in.Attributes, nil); err != nil {
		return RoomInfo{}, err
	}
	if cmd.MentionAll, err = ReadMentionAll(in.MentionAll); err != nil {
		return RoomInfo{}, err
	}
	if in.Notify != nil {
		if cmd.Notify, err = readNotify(*in.Notify); err != nil {
			return RoomInfo{}, err
		}
	}
	if cmd.HideHistory, err = readHistory(in.History); err != nil {
		return RoomInfo{}, err
	}
	if in.State != nil {
		by, ok := command.ParseStateBy(*in.State)
		if !ok {
			return RoomInfo{}, problem.New(problem.BadPayload, "state must be members or operators, not %.40q.", *in.State)
		}
		cmd.StateBy = &by
	}
	for _, ms := range []*int64{in.StateInterval, in.LiveInterval} {
		if ms != nil && (*ms < 0 || *ms > MaxInterval) {
			return RoomInfo{}, problem.New(problem.BadPayload, "An interval must be between 0 and %d ms.", MaxInterval)
		}
	}
	if in.BeforeSend != nil {
		if !id.Admin && c.cfg.Before.OnlyAdminsOverride() {
			return RoomInfo{}, problem.New(problem.Forbidden,
				"Only admins may set before_send (hooks.before_send.overrides is admins); ask one.")
		}
		b, ok := command.ParseBeforeSend(*in.BeforeSend)
		if !ok {
			return RoomInfo{}, problem.New(problem.BadPayload, "before_send must be default, off, open or closed, not %.40q.", *in.BeforeSend)
		}
		cmd.BeforeSend = &b
	}
	cmd.StateMS, cmd.LiveMS = in.StateInterval, in.LiveInterval
	if in.Name != nil {
		if cmd.Name, err = c.readNewName(id, k, *in.Name); err != nil {
			return RoomInfo{}, err
		}
	}
	if in.Kind != nil {
		kind, err := readKind(*in.Kind)
		if err != nil {
			return RoomInfo{}, err
		}
		cmd.Kind = &kind
	}
	if in.Guest != nil {
		guest, err := readGuest(*in.Guest)
		if err != nil {
			return RoomInfo{}, err
		}
		cmd.Guest = &guest
		if err := c.checkGuestOf(k, cmd); err != nil {
			return RoomInfo{}, err
		}
	} else if c.opensRoom(cmd) {
		cmd.Guest = new(c.DefaultGuests())
	}
	if _, err := c.Write(ctx, cmd); err != nil {
		return RoomInfo{}, err
	}
	same := func(was int64, is *int64) bool { return is == nil || was == *is }
	err = c.Settle(ctx, func() (bool, error) {
		r, err := c.cfg.Store.Room(k)
		return r == nil || (cmd.Name == nil || r.Name == *cmd.Name) && (cmd.Kind == nil || r.Kind == *cmd.Kind) &&
			(cmd.Guest == nil || r.Guest == *cmd.Guest) && (cmd.StateBy == nil || r.StateBy == *cmd.StateBy) &&
			(cmd.BeforeSend == nil || r.BeforeSend == *cmd.BeforeSend) && haveAttributes(r.Attributes, cmd.Attributes) &&
			(cmd.Notify == nil || r.Notify == *cmd.Notify) && (cmd.MentionAll == nil || r.MentionAll == *cmd.MentionAll) &&
			(cmd.HideHistory == nil || *cmd.HideHistory == (r.HistoryFrom > 0)) &&
			(cmd.MaxLength == nil || r.MaxLength == *cmd.MaxLength) && (cmd.NoFiles == nil || r.NoFiles == *cmd.NoFiles) &&
			same(r.StateMS, cmd.StateMS) && same(r.LiveMS, cmd.LiveMS), err
	})
	if err != nil {
		return RoomInfo{}, c.StoreError(err)
	}
	return c.RoomGet(ctx, id, RoomInput{in.Room})
}

// readNewName checks and filters the next display name of a room.
func (c *Calls) readNewName(id auth.Identity, k storage.RoomKey, name string) (*string, error) {
	if err := CheckRoomName(name); err != nil {
		return nil, err
	}
	r, err := c.cfg.Store.Room(k)
	if err != nil {
		return nil, c.StoreError(err)
	}
	stored := ""
	if r != nil {
		stored = r.Name
	}
	name, err = c.FilterName(id, k.NS, name, stored)
	return &name, err
}

// RoomDelete deletes a room. Owners of the room and admins may do that.
func (c *Calls) RoomDelete(ctx context.Context, id auth.Identity, in RoomInput) (RoomDeleted, error) {
	if err := guest.Refuse(id, "delete rooms"); err != nil {
		return RoomDeleted{}, err
	}
	k, err := roomKeyForRole(id, in.Room)
	if err != nil {
		return RoomDeleted{}, err
	}
	before, err := c.cfg.Store.Room(k)
	if err != nil {
		return RoomDeleted{}, c.StoreError(err)
	}
	res, err := c.Write(ctx, &command.RoomDelete{Room: k, By: ActorOf(id)})
	if err != nil {
		return RoomDeleted{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		r, err := c.cfg.Store.Room(k)
		return r == nil || before == nil || r.Made != before.Made, err
	})
	if err == nil { // the caller may create a room of this name next
		err = c.follows.wait(ctx, c.AckWait()/2, func() (bool, error) {
			isBusy, err := c.cfg.Store.IsBeingDeleted(k)
			return !isBusy, err
		})
	}
	if err != nil {
		return RoomDeleted{}, c.StoreError(err)
	}
	return RoomDeleted{Room: in.Room, Head: res.Seq}, nil
}

func readKind(s string) (command.RoomKind, error) {
	kind, ok := command.ParseRoomKind(s)
	if !ok || kind == command.Direct {
		return 0, problem.New(problem.BadPayload, "kind must be public or private, not %.40q.", s)
	}
	return kind, nil
}

func readGuest(s string) (command.GuestAccess, error) {
	guest, ok := command.ParseGuestAccess(s)
	if !ok {
		return 0, problem.New(problem.BadPayload, "guest must be none, read or write, not %.40q.", s)
	}
	return guest, nil
}

// DefaultGuests returns the guest access of a room that becomes public without a choice.
func (c *Calls) DefaultGuests() command.GuestAccess { return cmp.Or(c.cfg.Guests, command.GuestNone) }

// opensRoom reports whether a change makes a room public that nobody has closed to guests.
func (c *Calls) opensRoom(cmd *command.RoomSet) bool {
	if cmd.Kind == nil || *cmd.Kind != command.Public {
		return false
	}
	r, _ := c.cfg.Store.Room(cmd.Room) // Apply reports a store that cannot be read.
	return r != nil && r.Kind != command.Public && r.Guest != command.GuestNone
}

// largestMaxLength is the maximum of max_length.
const largestMaxLength = 1_000_000

func readMaxLength(n *int64) (*uint32, error) {
	if n == nil {
		return nil, nil
	}
	if *n < 0 || *n > largestMaxLength {
		return nil, problem.New(problem.BadPayload, "max_length must be between 0 and %d characters.", largestMaxLength)
	}
	return new(uint32(*n)), nil
}

// checkGuestOf is guest.CheckAccess for a change of a room's settings.
func (c *Calls) checkGuestOf(k storage.RoomKey, cmd *command.RoomSet) error {
	if cmd.Kind != nil {
		return guest.CheckAccess(*cmd.Kind, *cmd.Guest)
	}
	r, err := c.cfg.Store.Room(k)
	if err != nil {
		return c.StoreError(err)
	}
	if r == nil {
		return nil // the log refuses the change
	}
	return guest.CheckAccess(r.Kind, *cmd.Guest)
}

// CheckRoomName refuses a display name that a room cannot have.
func CheckRoomName(s string) error {
	if s != "" && !text.ValidName(s, maxRoomName) {
		return problem.New(problem.BadPayload, "name must be one line of at most %d visible characters.", maxRoomName)
	}
	return nil
}

// ReadablePins returns the pins of messages that retention has not removed, and that have not expired.
func (c *Calls) ReadablePins(room *storage.Room) []uint64 {
	return slices.DeleteFunc(append([]uint64{}, room.Pinned...), func(seq uint64) bool {
		return seq < room.Head.First || c.cfg.Store.ViewOf(room).HidesChangesOf(seq)
	})
}
