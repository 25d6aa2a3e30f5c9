package storage

import (
	"encoding/binary"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Session is a stored session. It does not include the progress of a live connection since its node last committed
// positions.
type Session struct {
	ID        SessionID
	Epoch     uint64
	Connected bool // owned by the current boot of a node that is up
	Node      string
	Boot      uint64
	Expiry    uint32 // seconds
	EndedAt   int64  // log time (ms) of the disconnect; 0 = connected
	Pos       uint64 // position up to which everything but Lag was delivered and acknowledged
	Lag       []command.RoomSeq
	SentUntil int64  // log time (ms) until which an earlier connection may have been sent entries after Pos, 0 = none
	SentPos   uint64 // position up to which an earlier connection may have been sent entries of Lag, 0 = Pos
	Filters   []command.Subscription
	Plain     []command.Subscription // filters on plain topics
	Backlog   uint64
	Previous  []command.Unacknowledged // publishes that the current connection may repeat; see Unacknowledged
	HasWill   bool
	WillDue   int64 // log time (ms) at which the will is published; valid with HasWill, while disconnected

	LoginDevice string // device of the token with which it was last opened, "" = none

	Login *command.Login // with which it was last opened, nil = unknown
}

// Session returns a stored session from a consistent snapshot, or nil for an unknown session.
func (s *Store) Session(id SessionID) (out *Session, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		b, err := kv.Get(r, sessionKey(id))
		if b == nil || err != nil {
			return err
		}
		if out, err = readSession(r, id, b); err != nil {
			return err
		}
		return readLags(r, out)
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// HasSession reports whether a session is stored.
func (s *Store) HasSession(id SessionID) (bool, error) {
	b, err := s.read(sessionKey(id))
	return b != nil, err
}

// Sessions calls f for each stored session, without its lags, until f returns false. f may use the store.
func (s *Store) Sessions(f func(*Session) (more bool)) error {
	return s.pagesWithRests(prefixSession, func(r pebble.Reader, k, v []byte) (func() bool, error) {
		n := splitKey(k, 2)
		if n == nil {
			return nil, fmt.Errorf("%w: session key %q", ErrEntry, k)
		}
		sess, err := readSession(r, SessionID{NS: n[0], User: n[1], Client: unescapeName(n[2])}, v)
		if err != nil {
			return nil, err
		}
		return func() bool { return f(sess) }, nil
	})
}

func readSession(r pebble.Reader, id SessionID, b []byte) (*Session, error) {
	var rec sessionRecord
	if err := decodeRecord(b, &rec); err != nil {
		return nil, fmt.Errorf("session %q of %q: %w", id.Client, id.User, err)
	}
	pos, ended := rec.Pos, rec.EndedAt
	if ended == 0 {
		var p bootPosition
		var n nodeState
		err := kv.View(r, bootPositionKey(rec.Node, rec.Boot), func(v []byte) (err error) {
			p, err = decodeBootPosition(v)
			return err
		})
		if err == nil {
			err = kv.View(r, key(prefixNode, rec.Node), func(v []byte) (err error) {
				n, err = decodeNode(v)
				return err
			})
		}
		if err != nil {
			return nil, fmt.Errorf("session %q of %q: node %q: %w", id.Client, id.User, rec.Node, err)
		}
		pos, ended = rec.position(p, n)
	}
	out := &Session{
		ID: id, Epoch: rec.Epoch, Connected: ended == 0, Node: rec.Node, Boot: rec.Boot, Expiry: rec.Expiry,
		EndedAt: ended, Pos: pos, SentUntil: rec.SentUntil, Filters: rec.Filters, Backlog: rec.Backlog, Previous: rec.Previous,
		Plain: rec.Plain, HasWill: rec.hasWill(), SentPos: rec.SentPos,
	}
	if rec.Login != nil {
		out.LoginDevice, out.Login = rec.Login.Device, rec.Login
	}
	if out.HasWill && ended != 0 {
		out.WillDue = rec.willDue(ended)
	}
	return out, nil
}

func readLags(r pebble.Reader, out *Session) error {
	prefix := lagPrefix(out.ID)
	return kv.Scan(r, prefix, nil, func(k, v []byte) (bool, error) {
		rd := readRecord(v, lagVersion)
		b := rd.Fixed(kv.NumberBytes)
		if !rd.End() {
			return false, fmt.Errorf("%w: lag of session %q of %q", rd.Fault(ErrEntry), out.ID.Client, out.ID.User)
		}
		out.Lag = append(out.Lag, command.RoomSeq{Room: string(k[len(prefix):]), Seq: binary.BigEndian.Uint64(b)})
		return true, nil
	})
}

// SessionsOf returns at most limit stored sessions of a user, without their lags.
func (s *Store) SessionsOf(ns, user string, limit int) (out []*Session, err error) {
	clients, err := s.ClientsOf(ns, user, limit)
	if err != nil {
		return nil, err
	}
	for _, client := range clients {
		sess, err := s.Session(SessionID{NS: ns, User: user, Client: client})
		if err != nil {
			return nil, err
		}
		if sess != nil { // nil: it ended after ClientsOf
			out = append(out, sess)
		}
	}
	return out, nil
}
