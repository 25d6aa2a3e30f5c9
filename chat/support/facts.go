package support

import (
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file reads from the store what plan compares.

const (
	entriesRead = 256 // newest entries of a conversation; the ticket has what earlier ones meant
	nameLength  = 64  // characters of a visitor's name in a ticket
)

// errForeignRoom is the error for a room that has the name of a conversation, but that a user has created.
var errForeignRoom = errors.New("the room does not belong to the desk")

func readStored[T any](store DeskState, k storage.RoomKey, key string) (s stored[T], err error) {
	v, err := store.State(k, key)
	if err != nil || v == nil || v.Deleted {
		return s, err
	}
	s.ver, s.by = v.Ver, fieldOf[string](v.JSON, "from", "user")
	s.at, _ = strconv.ParseInt(string(text.Member(v.JSON, "ts")), 10, 64) // the store wrote it
	readFields(text.Member(v.JSON, "data"), &s.value)
	return s, nil
}

// readTeam reads the operators and the settings of a desk.
func readTeam(store *storage.Store, ns string) (t team, err error) {
	settings, err := ReadSettings(store, ns)
	if err != nil {
		return t, err
	}
	members, err := store.Members(deskRoomOf(ns), "", math.MaxInt)
	if err != nil {
		return t, err
	}
	t = team{hours: settings.Hours, operators: map[string]string{}}
	for _, m := range members {
		name, err := activeName(store, ns, m.User)
		if err != nil {
			return t, err
		}
		if name != "" {
			t.operators[m.User] = name
		}
	}
	if _, isOperator := t.operators[settings.Bot]; !isOperator && topic.ValidUser(settings.Bot) { // an operator could read the notes
		name, err := activeName(store, ns, settings.Bot)
		if err != nil {
			return t, err
		}
		if name != "" {
			t.bot = settings.Bot
		}
	}
	t.onDuty, err = OnDuty(store, ns)
	return t, err
}

// activeName returns the display name of a user who can serve visitors, and "" for any other user.
func activeName(store DeskState, ns, user string) (string, error) {
	u, err := store.User(ns, user)
	switch {
	case err != nil || user == access.SupportUser || strings.HasPrefix(user, access.VisitorPrefix) || u != nil && u.InactiveReason() != "":
		return "", err
	case u == nil:
		return user, nil
	}
	return cmp.Or(u.Name, user), nil
}

// readConversation reads a conversation with its ticket.
func readConversation(store *storage.Store, s *situation, id string) (c *conversation, err error) {
	c = &conversation{id: id}
	if c.ticket, err = readStored[ticket](store, deskRoomOf(s.ns), ticketPrefix+id); err != nil {
		return nil, err
	}
	if c.room, err = store.Room(storage.RoomKey{NS: s.ns, Room: access.TalkPrefix + id}); err != nil {
		return nil, err
	}
	if c.room != nil {
		if c.room.Owner != access.SupportUser {
			return nil, errForeignRoom
		}
		if c.status, err = readStored[roomStatus](store, c.room.Key, statusKey); err != nil {
			return nil, err
		}
		if err := errors.Join(c.readUsers(store, s), c.readCustomer(store, s), c.readMessages(store, s), c.readAlerts(store, s)); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *conversation) readUsers(store *storage.Store, s *situation) error {
	users, err := store.RoomUsers(c.room.Key, "", math.MaxInt)
	if err != nil {
		return err
	}
	c.staff, c.isOutside = map[string]command.Member{}, true
	for _, m := range users {
		if m.User == visitorOf(c.id) {
			c.isBanned, c.isOutside = m.Banned > s.now, m.Role == ""
		} else if m.User != access.SupportUser && m.Role != "" {
			c.staff[m.User] = m.Member
		}
	}
	u, err := store.User(s.ns, visitorOf(c.id))
	if u != nil {
		c.isDeleted, c.isErased = u.Deleted != "", u.Deleted == command.Erase
		c.isOutside = c.isOutside && u.InactiveReason() == ""
	}
	var operatorErr, botErr error
	c.isOperatorDeleted, operatorErr = isDeletedUser(store, s.ns, c.status.value.Operator.ID)
	c.isBotDeleted, botErr = isDeletedUser(store, s.ns, c.ticket.value.Bot)
	return errors.Join(err, operatorErr, botErr)
}

func (c *conversation) readCustomer(store *storage.Store, s *situation) error {
	c.customer, c.customerUser = attributeOf(c.room, attributeCustomer), attributeOf(c.room, attributeCustomerUser)
	if c.customerUser == visitorOf(c.id) || !topic.ValidUser(c.customerUser) {
		return nil
	}
	u, err := store.User(s.ns, c.customerUser)
	if u != nil {
		c.customerDeleted = u.Deleted
	}
	return err
}

func (c *conversation) readMessages(store *storage.Store, s *situation) error {
	head := c.room.Head.Seq
	c.status.value.Seq = min(c.status.value.Seq, head) // the operator can write the status
	closed := c.status.value.Seq
	entries, err := store.View(c.room.Key).PageBefore(head+1, int(min(head-closed, entriesRead)), math.MaxInt)
	for _, e := range entries {
		if e.Seq <= closed || !e.Message() || e.IsSilent() {
			continue
		}
		m := messageOf(e, visitorOf(c.id), s)
		if m.isAnswer() && e.OpensStream() {
			stream, err := current.Read(store, nil, c.room.Key, e)
			if err != nil {
				return err
			}
			if stream.End() == command.StreamInterrupted || stream.IsEmptyStream() {
				m.kind = kindOther
			}
		}
		c.messages = append(c.messages, m)
	}
	return err
}

func messageOf(e *storage.Entry, visitor string, s *situation) message {
	m := message{seq: e.Seq, at: e.TS}
	switch {
	case e.User == s.bot && e.Type == typeHandover:
		m.kind = kindBotHandover
	case e.User == s.bot:
		m.kind = kindBotAnswer
	case e.User != visitor:
		m.kind = kindAnswer
	case e.Erased > 0:
	case e.Type == typeContact && fieldOf[string](e.JSON, "data", "code") != "": // It needs no answer.
	case e.Type == typeRating:
		m.kind = kindRating
		if score := fieldOf[int](e.JSON, "data", "score"); score >= 1 && score <= 5 {
			m.score = score
		}
	default:
		m.kind = kindQuestion
		if e.Type == typeHandover {
			m.kind = kindHandover
		}
		m.name = fieldOf[string](e.JSON, "from", "name") // only the token of an identified visitor has one
		if m.verified = m.name != ""; !m.verified && e.Type == typeContact {
			m.name = fieldOf[string](e.JSON, "data", "name")
		}
		m.name = text.First(m.name, nameLength)
	}
	return m
}

// fieldOf returns a field of an object in an entry. It is zero if it is missing or has another type.
func fieldOf[T any](entry []byte, object, name string) T {
	var fields map[string]T
	readFields(text.Member(entry, object), &fields)
	return fields[name]
}

func (c *conversation) readAlerts(store *storage.Store, s *situation) (err error) {
	if since := c.ticket.value.Since; since != 0 {
		if c.isAlerted, err = store.HasCID(deskRoomOf(s.ns), access.SupportUser, alertCID(c.id, since)); err == nil {
			c.isEscalated, err = store.HasCID(deskRoomOf(s.ns), access.SupportUser, escalationCID(c.id, since))
		}
	}
	return err
}
