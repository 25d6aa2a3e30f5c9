//go:build linux

package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
)

const (
	// setupWave is the number of users that are connected at the same time during the set-up. It is small, so that
	// the set-up adds little to the memory of the broker.
	setupWave = 200

	historyPage  = 50  // entries of a page of history
	historyDepth = 500 // messages that the set-up writes to each large group if pages are read
)

// setup creates the rooms of a graph in Madang.
type setup struct {
	*crowd
	*graph
	o        *Messenger
	waiting  int   // calls and messages without an answer
	answered int64 // time of the last answer
	err      error // the first refusal
}

// run creates the rooms, joins the members and writes a first message to each room. Rooms that exist are used again.
func (s *setup) run(ctx context.Context) error {
	for from := 0; from < len(s.users); from += setupWave {
		s.say(fmt.Sprintf("set up %d of %d users", from, len(s.users)))
		var conns []*conn
		for i := from; i < min(from+setupWave, len(s.users)); i++ {
			conns = append(conns, &conn{ev: s, login: s.o.login(i, true), number: i, sub: subscription{"chat/me/reply", 0}})
		}
		if err := s.connect(ctx, conns, s.o.ConnRate); err != nil {
			return err
		}
		// The first member creates a group, so it exists before the members of this wave and later waves join.
		for _, step := range []func(c *conn, index int, room *chatRoom){s.create, s.join} {
			s.locked(func() {
				s.answered = s.tick()
				for _, c := range conns {
					for index, m := range s.users[c.number].rooms {
						step(c, index, &s.rooms[m.room])
					}
				}
			})
			if err := s.wait(ctx); err != nil {
				return fmt.Errorf("set up the rooms: %w", err)
			}
		}
		s.leave()
	}
	return nil
}

func (s *setup) create(c *conn, index int, room *chatRoom) {
	if !room.direct && int(room.members[0]) == c.number {
		s.call(c, index, "room.create", fmt.Sprintf(`{"room":%q,"kind":"public"}`, room.name))
	}
}

// join joins a group. The first member writes the first messages instead, which also creates a direct room.
func (s *setup) join(c *conn, index int, room *chatRoom) {
	if int(room.members[0]) != c.number {
		if !room.direct {
			s.call(c, index, "room.join", fmt.Sprintf(`{"room":%q}`, room.name))
		}
		return
	}
	topic, messages := room.send, 1
	if room.direct {
		topic = "chat/users/" + s.users[room.members[1]].name + "/send"
	}
	if index == largeGroup && s.o.History > 0 {
		messages = historyDepth
	}
	var packets []byte
	for i := range messages {
		packets = appendPublish(packets, c.login.version, topic, []byte("an earlier message that has eight words too"), 1, uint16(1+index+i), false)
	}
	s.waiting += messages
	c.send(packets)
}

func (s *setup) call(c *conn, id int, name, params string) {
	s.waiting++
	c.send(appendPublish(nil, c.login.version, "chat/me/rpc/"+name, fmt.Appendf(nil, `{"id":%d,"params":%s}`, id+1, params), 0, 0, false))
}

// wait waits for all answers.
func (s *setup) wait(ctx context.Context) error {
	var failed error
	err := s.until(ctx, func() bool {
		if failed = cmp.Or(s.err, s.endedWhy); failed == nil && s.now-s.answered > int64(connectPatience) {
			failed = fmt.Errorf("%d calls and messages have no answer after %v; if the broker is not Madang, use --plain", s.waiting, connectPatience)
		}
		return failed != nil || s.waiting <= 0
	})
	return cmp.Or(err, failed)
}

func (s *setup) message(c *conn, p *publication) {
	s.waiting--
	s.answered = s.now
	if s.err == nil && !bytes.Contains(p.rest, []byte(`"ok":true`)) && !bytes.Contains(p.rest, []byte(`"code":"conflict"`)) {
		s.err = fmt.Errorf("a call of %s was refused: %s", c.login.describe(), jsonOf(p))
	}
}

func (s *setup) acked(c *conn, _ uint16, code byte) {
	s.waiting--
	s.answered = s.now
	if s.err == nil && code >= 0x80 {
		s.err = fmt.Errorf("a message of %s was refused: %s", c.login.describe(), reason(code))
	}
}

// jsonOf returns the JSON object of an answer of Madang, without the properties before it.
func jsonOf(p *publication) []byte { return p.rest[max(bytes.Index(p.rest, []byte(`{"`)), 0):] }

var _ events = (*setup)(nil)
