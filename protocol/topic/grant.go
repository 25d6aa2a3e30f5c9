package topic

import (
	"slices"
	"strings"

	"github.com/madang-chat/madang/protocol/problem"
)

// reads is a set of readable topics that a filter can match.
type reads uint16

const (
	readsMsg reads = 1 << iota
	readsLive
	readsState
	readsRoomValue // meta, head, presence, occupancy, tally
	readsReceipts
	readsInbox
	readsPresence // of users
	readsBroadcast
	readsMe
	readsSys

	readsRoom = readsMsg | readsLive | readsState | readsRoomValue | readsReceipts
)

// form is the syntax of a readable topic after its namespace, with one check per level.
type form struct {
	reads  reads
	levels []func(string) bool
}

func is(names ...string) func(string) bool {
	return func(s string) bool {
		return slices.Contains(names, s)
	}
}

// forms has all readable topics except $SYS.
var forms = []form{
	{readsMsg, []func(string) bool{is("rooms"), IsRoom, is("msg"), ValidType}},
	{readsLive, []func(string) bool{is("rooms"), IsRoom, is("live"), ValidType, IsSender}},
	{readsState, []func(string) bool{is("rooms"), IsRoom, is("state"), ValidType}},
	{readsRoomValue, []func(string) bool{is("rooms"), IsRoom, is(Meta, Head, Presence, Occupancy, Tally, Stream)}},
	{readsReceipts, []func(string) bool{is("rooms"), IsRoom, is(Receipts)}},
	{readsInbox, []func(string) bool{is("users"), IsSender, is(Inbox)}},
	{readsPresence, []func(string) bool{is("users"), IsSender, is(Presence)}},
	{readsBroadcast, []func(string) bool{is("broadcast"), ValidType}},
	{readsMe, []func(string) bool{
		is("me"), is(MeReply, MeAck, MeError, MeSync, MeRead, MeRooms, MeSettings, MeSignal, MeThreads, MeNode),
	}},
}

// readable returns which topics a well-formed pattern can match, whoever the reader is.
func readable(pattern string) reads {
	w := walk{pattern}
	ns, _ := w.next()
	switch {
	case ns == "$SYS":
		return readsSys
	case ns == "#":
		return readsRoom | readsInbox | readsPresence | readsBroadcast | readsMe
	case ns != "+" && !ValidNamespace(ns):
		return 0
	case ns != "+" && w.rest == "me/"+MeChanges:
		return readsMe
	}
	var all reads
	for _, f := range forms {
		if f.overlaps(w) {
			all |= f.reads
		}
	}
	return all
}

// overlaps reports whether the rest of the pattern matches any topic of this form.
func (f form) overlaps(w walk) bool {
	for _, valid := range f.levels {
		want, more := w.next()
		if !more {
			return false
		}
		if want == "#" {
			return true
		}
		if want != "+" && !valid(want) {
			return false
		}
	}
	want, more := w.next()
	return !more || want == "#"
}

// Areas is a set of topics that can be barred for a reader.
type Areas uint16

// Areas of topics.
const (
	AreaReceipts    = Areas(readsReceipts)
	AreaInbox       = Areas(readsInbox)
	AreaPresence    = Areas(readsPresence) // of users
	AreaBroadcast   = Areas(readsBroadcast)
	AreaJoinedRooms = Areas(readsSys << 1) // all rooms, for a filter that names none
)

// Barred is the refusal of Grant for a reader with barred areas. The caller knows the reason, and adds it.
var Barred = problem.New(problem.Forbidden, "")

// Reader has the properties of a reader that do not change while it is connected.
type Reader struct {
	Namespace string
	User      string
	Barred    Areas // topics that the reader may never read
	Audit     bool  // admin or auditor of the namespace: may use $all/
	SYS       bool  // admin of the default namespace: may read $SYS
}

// CanMatch reports whether the filter can ever match a topic that r may read.
func (f Filter) CanMatch(r Reader) bool {
	if f.reads&readsSys != 0 {
		return r.SYS
	}
	if !f.InNamespace(r.Namespace) {
		return false
	}
	if f.All {
		return r.Audit && f.reads != 0
	}
	can := f.reads &^ reads(r.Barred)
	if f.place != "" {
		if f.place != r.User {
			can &^= readsInbox
		}
		if IsDirect(f.place) && !InDirect(f.place, r.User) {
			can &^= readsRoom
		}
	} else if r.Barred&AreaJoinedRooms != 0 {
		can &^= readsRoom
	}
	return can != 0
}

// Grant returns nil if the filter can ever match a topic that r may read, else the reason why not. It ignores what may
// change while r is connected: rooms can be created, joined and left, and the subscription delivers accordingly.
func (f Filter) Grant(r Reader) *problem.Problem {
	if f.CanMatch(r) {
		return nil
	}
	switch {
	case f.reads&readsSys != 0:
		return problem.New(problem.Forbidden, "Only admins of the default namespace read $SYS.")
	case f.All && !r.Audit:
		return problem.New(problem.Forbidden, "Only admins and auditors may use $all; subscribe without it.")
	case f.reads == 0:
		return f.unreadable()
	case !f.InNamespace(r.Namespace):
		return problem.New(problem.Forbidden, "You are in namespace %s and may read only there; subscribe to %s/rooms/{room}/#.",
			r.Namespace, r.Namespace)
	case r.Barred != 0:
		return Barred
	case f.reads&readsInbox != 0:
		return problem.New(problem.Forbidden, "You may read only your own inbox; yours is %s/users/%s/inbox.",
			r.Namespace, r.User)
	}
	return problem.New(problem.Forbidden, "Only its two users may read a direct room.")
}

// unreadable explains why a filter can match no readable topic.
func (f Filter) unreadable() *problem.Problem {
	w := walk{f.pattern}
	_, _ = w.next()
	area, _ := w.next()
	place, ok := w.next()
	switch area {
	case "rooms", "+":
		if area == "rooms" && ok && place != "+" && place != "#" && !IsRoom(place) {
			return BadRoom(place)
		}
		verb, _ := w.next()
		switch verb {
		case "send", "read", "cheer":
			return problem.New(problem.Forbidden, "You cannot subscribe to %s; messages arrive on {ns}/rooms/{room}/msg/{type}.", verb)
		}
		return problem.New(problem.NotFound, "No topic of a room matches this; subscribe to {ns}/rooms/{room}/#.")
	case "users":
		verb, _ := w.next()
		if strings.HasPrefix(verb, "send") {
			return problem.New(problem.Forbidden, "You cannot subscribe to send; messages arrive on {ns}/rooms/{room}/msg/{type}.")
		}
		return problem.New(problem.NotFound, "No topic of a user matches this; there are users/{user}/inbox and presence.")
	case "me":
		return problem.New(problem.NotFound, "No topic under me matches this; there are reply, ack, error, sync, read, rooms, changes, settings, signal and threads.")
	case "broadcast":
		return problem.New(problem.NotFound, "Broadcasts arrive on {ns}/broadcast/{type}; subscribe to {ns}/broadcast/#.")
	}
	return problem.New(problem.Unsupported,
		"Topics outside {ns}/rooms, users, me and broadcast are reserved; subscribe to {ns}/rooms/{room}/#.")
}
