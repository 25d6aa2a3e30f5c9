package hooks

import (
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file has the rights of guests. A guest reads the public rooms that admit guests. With a token, a guest also sends
// messages, live values and cheers to the rooms that allow it. Nothing else is stored for a guest. Package acl decides
// about plain topics, and storage.Apply checks each command again.

// GuestMayRead reports whether guests may read the room.
func GuestMayRead(room *storage.Room) bool { return room.GuestMay() >= command.GuestRead }

// CheckGuestWrite returns why the guest id may not write to the room, nil if it may. room is nil if it does not exist.
// A guest without a token can never write, because nobody could mute or answer such a guest.
func CheckGuestWrite(id identity.Identity, room *storage.Room) error {
	if room == nil || room.GuestMay() != command.GuestWrite || !topic.IsGuest(id.User) {
		return problem.New(problem.GuestReadOnly, "")
	}
	if id.Method == identity.MethodGuest {
		return problem.New(problem.GuestReadOnly, "Guests need a token to write here; get one with POST /auth/guest.")
	}
	return nil
}

// CheckGuestAccess refuses to admit guests to a room that is not public.
func CheckGuestAccess(kind command.RoomKind, guest command.GuestAccess) error {
	if kind != command.Public && guest > command.GuestNone {
		return problem.New(problem.BadPayload,
			"guest: only public rooms admit guests, because anybody can be a guest; set kind to public, or invite users to the room.")
	}
	return nil
}

// HasRooms reports whether id can be a member of rooms, and create rooms by a first message. Guests cannot.
func HasRooms(id identity.Identity) bool { return !id.Guest }

// HasOwnLogs reports whether id reads an inbox and the broadcasts. Guests and visitors do not.
func HasOwnLogs(id identity.Identity) bool { return !id.Guest && !id.Visitor }

// HasSessions reports whether id may choose a client id and store a session. Guests may not.
func HasSessions(id identity.Identity) bool { return !id.Guest }

// SeesPeople reports whether id can see the presence and the read marks of users. Guests cannot.
func SeesPeople(id identity.Identity) bool { return !id.Guest }

// RefuseGuest refuses a guest a call that needs a login. what completes the sentence "Guests cannot".
func RefuseGuest(id identity.Identity, what string) error {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "Guests cannot %s; log in.", what)
	}
	return nil
}

// RefuseGuestLogout refuses a guest the logout, for which a login is no remedy.
func RefuseGuestLogout(id identity.Identity) error {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "Guests cannot log out; close the connection instead.")
	}
	return nil
}

// RefuseGuestTopic refuses a guest a publish to a topic that no room can open for guests, or that does not exist.
func RefuseGuestTopic(id identity.Identity) *problem.Problem {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "")
	}
	return nil
}

// barredForGuests has the topics to which guests cannot subscribe.
const barredForGuests = topic.AreaJoinedRooms | topic.AreaReceipts | topic.AreaInbox | topic.AreaPresence | topic.AreaBroadcast

// grantGuest is Grant for a guest. A filter that names a room is granted only if guests may read the room now, since a
// guest cannot join it later.
func (a Access) grantGuest(id identity.Identity, f topic.Filter, r topic.Reader) *problem.Problem {
	r.Barred = barredForGuests
	switch p := f.Grant(r); {
	case p == topic.Barred && (f.JoinedRooms() || f.AllRooms()):
		return problem.New(problem.Forbidden, "Guests have no joined rooms, so the filter must name a room: %s/rooms/{room}/#.", r.Namespace)
	case p == topic.Barred:
		return problem.New(problem.Forbidden, "Guests may not read this; log in first.")
	case p != nil:
		return p
	}
	room, named := f.Room()
	if !named {
		return nil
	}
	may, err := a.MayRead(id, storage.RoomKey{NS: id.Namespace, Room: room})
	if err != nil {
		return problem.From(err)
	}
	if !may {
		return problem.New(problem.Forbidden, "Guests may not read room %q; log in first.", room)
	}
	return nil
}
