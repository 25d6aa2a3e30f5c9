package access

import (
	"slices"
	"strings"

	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file has the rights of the visitors of a support desk. A visitor reads and writes one room, and does nothing else.
// Each rule lists what is allowed, so visitors cannot use a new call or topic until it is added here.

// Names in the namespace of a support desk.
const (
	DeskRoom      = "desk"                // the private room of the operators
	DeskSettings  = "settings"            // the state key of that room that admins set
	MailRoom      = "desk.mail"           // has no members; its state says which addresses may get mail
	TalkPrefix    = command.TalkPrefix    // with an id, the room of a conversation
	VisitorPrefix = command.VisitorPrefix // with the same id, its visitor
	SupportUser   = command.SupportUser   // the owner of these rooms
)

// Desks has the namespaces that have a support desk.
type Desks []string

// Has reports whether a namespace has a desk.
func (d Desks) Has(ns string) bool { return slices.Contains(d, ns) }

// ReservesUser reports whether a user name is kept for visitors. It ignores case, so that no user can pass for a visitor.
func (d Desks) ReservesUser(ns, user string) bool {
	return d.Has(ns) && strings.HasPrefix(strings.ToLower(user), VisitorPrefix)
}

// ReservesRoom reports whether only a desk may create the room.
func (d Desks) ReservesRoom(k storage.RoomKey) bool {
	return d.Has(k.NS) && (k.Room == DeskRoom || k.Room == MailRoom || strings.HasPrefix(k.Room, TalkPrefix))
}

// CheckRecipient refuses to address a visitor outside their conversation, as an invitation or a direct message does.
func (d Desks) CheckRecipient(ns, user string) error {
	if d.ReservesUser(ns, user) {
		return problem.New(problem.Forbidden, "%s is the name of a visitor, who can be reached only in their conversation.", user)
	}
	return nil
}

// IsSettings reports whether a state key has the settings of a desk.
func (d Desks) IsSettings(k storage.RoomKey, key string) bool {
	return key == DeskSettings && k.Room == DeskRoom && d.Has(k.NS)
}

// CheckState refuses operators the settings of their desk. These name the bot, which reads what visitors write.
func (d Desks) CheckState(id identity.Identity, k storage.RoomKey, key string) error {
	if !id.Admin && d.IsSettings(k, key) {
		return problem.New(problem.Forbidden, "Only admins may change the settings of a support desk; ask one.")
	}
	return nil
}

// ConversationOf returns the room of a visitor.
func ConversationOf(visitor string) string {
	return TalkPrefix + strings.TrimPrefix(visitor, VisitorPrefix)
}

// IsClosedToVisitor reports whether id is a visitor, and the room is not their conversation.
func IsClosedToVisitor(id *identity.Identity, room string) bool {
	if !id.Visitor {
		return false
	}
	own, isTalk := strings.CutPrefix(room, TalkPrefix)
	return !isTalk || own != strings.TrimPrefix(id.User, VisitorPrefix)
}

// RefuseVisitor returns the refusal of something that visitors cannot do. what completes the sentence "Visitors cannot".
func RefuseVisitor(id identity.Identity, what string) *problem.Problem {
	return problem.New(problem.Forbidden, "Visitors cannot %s; they can only read and write in their conversation, %s.", what, ConversationOf(id.User))
}

// visitorCalls has the rpc methods and the HTTP operations of visitors. The client library needs them in one room.
var visitorCalls = []string{
	"support.get", "support.visitor", "whoami", "auth.renew", "logout",
	"home", "rooms.list", "room.get", "members", "history", "sync", "read", "state.get", "stream.get", "stream.stop",
	"files.quota", "files.upload", "files.put", "files.links", "files.download", "files.thumb", "files.get",
	"files.append",
}

// CheckVisitorCall refuses the visitor id a call that visitors do not have.
func CheckVisitorCall(id identity.Identity, call string) error {
	if !slices.Contains(visitorCalls, call) {
		return RefuseVisitor(id, "call "+call)
	}
	return nil
}

// CheckVisitorPublish returns why the visitor id may not publish to a topic, nil if they may. It refuses wills, which would
// pass the limits of visitors.
func CheckVisitorPublish(id identity.Identity, t topic.Publish, isWill bool) *problem.Problem {
	switch {
	case isWill:
		return RefuseVisitor(id, "leave a will")
	case t.Kind == topic.RPC:
		return nil
	case IsClosedToVisitor(&id, t.Room), t.Kind != topic.Send && t.Kind != topic.Read && (t.Kind != topic.Live || t.Name != "typing"):
		return RefuseVisitor(id, "publish to this topic")
	}
	return nil
}

// TypeContact is the type of the message in which a visitor leaves a mail address.
const TypeContact = command.TypeContact

// IsMailedLogin reports whether a visitor has come by the link in a mail. A mail can be forwarded, so this can be
// a stranger. Such a login must neither outlive a corrected address nor end the visitor's own.
func IsMailedLogin(id identity.Identity) bool {
	return id.Visitor && id.TokenDevice == command.MailDevice
}

// visitorTypes has the types of the messages of visitors.
var visitorTypes = []string{envelope.TypeText, TypeContact, "rating", "handover"}

// CheckVisitorMessage refuses the visitor id a message that could notify a user, or that an operator might never see.
func CheckVisitorMessage(id identity.Identity, m *envelope.Message) error {
	switch {
	case !slices.Contains(visitorTypes, m.Type):
		return problem.New(problem.Forbidden, "Visitors can send only messages of the types %s.", strings.Join(visitorTypes, ", "))
	case m.Type == TypeContact && IsMailedLogin(id):
		return problem.New(problem.Forbidden, "The link in a mail cannot change the address; use the chat on the site.")
	case len(m.Mentions) > 0, m.TTL != 0, m.CollapseKey != "", m.Thread != 0, m.IsSilent:
		return RefuseVisitor(id, "send mentions, ttl, silent, collapse_key or thread")
	}
	return nil
}

// grantVisitor is Grant for a visitor. A filter without a room covers the joined rooms, of which Access.read allows one.
func grantVisitor(id identity.Identity, f topic.Filter, r topic.Reader) *problem.Problem {
	r.Barred = topic.AreaInbox | topic.AreaPresence | topic.AreaBroadcast
	p := f.Grant(r)
	if room, named := f.Room(); p == topic.Barred || named && IsClosedToVisitor(&id, room) {
		return RefuseVisitor(id, "subscribe to this")
	}
	return p
}

// readsAsOperator reports whether a room is a conversation of a desk of which id is a member. Both rooms must be the desk's own,
// since users may have created rooms with these names before the namespace got its desk.
func (a Access) readsAsOperator(id *identity.Identity, room *storage.Room) (bool, error) {
	if !a.Desks.Has(room.Key.NS) || !strings.HasPrefix(room.Key.Room, TalkPrefix) || room.Owner != SupportUser {
		return false, nil
	}
	return a.IsOperator(room.Key.NS, id.User)
}

// IsOperator reports whether a user is a member of the room desk. A public room makes nobody an operator, since anybody can join it.
func (a Access) IsOperator(ns, user string) (bool, error) {
	if !a.Desks.Has(ns) {
		return false, nil
	}
	k := storage.RoomKey{NS: ns, Room: DeskRoom}
	desk, err := a.Rooms.Room(k)
	if err != nil || desk == nil || desk.Kind != command.Private || desk.Owner != SupportUser {
		return false, err
	}
	m, err := a.Rooms.Member(k, user)
	return m.Role != "", err
}
