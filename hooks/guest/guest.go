// Package guest defines what guests may do. A guest reads the public rooms that admit guests. With a token, a guest
// also sends messages, live values and cheers to the rooms that allow it. Nothing else is stored for a guest.
// Package acl decides about plain topics, and storage.Apply checks each command again.
package guest

import (
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// MayRead reports whether guests may read the room.
func MayRead(room *storage.Room) bool { return room.GuestMay() >= command.GuestRead }

// CheckWrite returns why the guest id may not write to the room, nil if it may. room is nil if it does not exist.
// A guest without a token can never write, because nobody could mute or answer such a guest.
func CheckWrite(id identity.Identity, room *storage.Room) error {
	if room == nil || room.GuestMay() != command.GuestWrite || !topic.IsGuest(id.User) {
		return problem.New(problem.GuestReadOnly, "")
	}
	if id.Method == identity.MethodGuest {
		return problem.New(problem.GuestReadOnly, "Guests need a token to write here; get one with POST /auth/guest.")
	}
	return nil
}

// CheckAccess refuses to admit guests to a room that is not public.
func CheckAccess(kind command.RoomKind, guest command.GuestAccess) error {
	if kind != command.Public && guest > command.GuestNone {
		return problem.New(problem.BadPayload,
			"guest: only public rooms admit guests, because anybody can be a guest; set kind to public, or invite users to the room.")
	}
	return nil
}

// AllowsRooms reports whether id can be a member of rooms, and create rooms by a first message. Guests cannot.
func AllowsRooms(id identity.Identity) bool { return !id.Guest }

// AllowsOwnLogs reports whether id reads an inbox and the broadcasts. Guests and visitors do not.
func AllowsOwnLogs(id identity.Identity) bool { return !id.Guest && !id.Visitor }

// AllowsSessions reports whether id may choose a client id and store a session. Guests may not.
func AllowsSessions(id identity.Identity) bool { return !id.Guest }

// AllowsPeople reports whether id can see the presence and the read marks of users. Guests cannot.
func AllowsPeople(id identity.Identity) bool { return !id.Guest }

// Refuse refuses a guest a call that needs a login. what completes the sentence "Guests cannot".
func Refuse(id identity.Identity, what string) error {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "Guests cannot %s; log in.", what)
	}
	return nil
}

// RefuseLogout refuses a guest the logout, for which a login is no remedy.
func RefuseLogout(id identity.Identity) error {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "Guests cannot log out; close the connection instead.")
	}
	return nil
}

// RefuseTopic refuses a guest a publish to a topic that no room can open for guests, or that does not exist.
func RefuseTopic(id identity.Identity) *problem.Problem {
	if id.Guest {
		return problem.New(problem.GuestReadOnly, "")
	}
	return nil
}

// barredForGuests has the topics to which guests cannot subscribe.
const barredForGuests = topic.AreaJoinedRooms | topic.AreaReceipts | topic.AreaInbox | topic.AreaPresence | topic.AreaBroadcast

// Grant decides on one filter of a guest's SUBSCRIBE. A filter that names a room is granted only if mayRead allows the
// room now, since a guest cannot join it later.
func Grant(f topic.Filter, r topic.Reader, mayRead func(storage.RoomKey) (bool, error)) *problem.Problem {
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
	may, err := mayRead(storage.RoomKey{NS: r.Namespace, Room: room})
	if err != nil {
		return problem.From(err)
	}
	if !may {
		return problem.New(problem.Forbidden, "Guests may not read room %q; log in first.", room)
	}
	return nil
}
