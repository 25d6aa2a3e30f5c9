//go:build linux

package bench

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"
)

// probeEvery is the time between the messages that are sent while the users subscribe.
const probeEvery = 20 * time.Millisecond

// openAll lets all users subscribe at once, and waits until each has its first values. The members of one small group
// subscribe earlier and get messages meanwhile. These arrive before any member goes offline.
func (r *messenger) openAll(ctx context.Context, m *MessengerReport) error {
	writer := r.online[0]
	room := r.users[writer].rooms[directRooms].room
	var others []int32
	r.locked(func() {
		r.byName = make(map[string]int32, len(r.rooms))
		for i := range r.rooms {
			r.byName[r.rooms[i].name] = int32(i)
		}
	})
	for i := range r.users {
		if r.users[i].in(room) < 0 {
			others = append(others, int32(i))
		}
	}
	if err := r.openUsers(ctx, r.rooms[room].members, func() {}); err != nil {
		return err
	}
	before, start := r.usage(), r.clock()
	due := start
	err := r.openUsers(ctx, others, func() {
		for ; due <= r.now; due += int64(probeEvery) {
			r.post(chatMessage{due: due, writer: writer, room: room, probe: true})
		}
	})
	if err != nil {
		return err
	}
	after := r.usage()
	r.locked(func() {
		r.byName = nil
		m.OpenSeconds = float64(r.opened-start) / 1e9
		m.OpenCPUPerUser = max(after.cpu-before.cpu, 0) * 1000 / float64(len(others))
	})
	return r.until(ctx, func() bool { return r.missing <= 0 || r.now-r.lastProgress > int64(r.target.giveUp) })
}

// openUsers subscribes users and waits for their first values. It calls meanwhile under mu, at least every probeEvery.
func (r *messenger) openUsers(ctx context.Context, users []int32, meanwhile func()) error {
	all, said := len(users), r.clock()
	for ctx.Err() == nil {
		var left int
		var err error
		r.locked(func() {
			r.tick()
			meanwhile()
			n := min(len(users), batch)
			for _, number := range users[:n] {
				u := &r.users[number]
				if !r.plain {
					u.heads = 1<<roomsOfUser - 1
				}
				r.unopened++
				r.subscribe(u)
				r.opened = r.now
			}
			users = users[n:]
			left, err = r.unopened+len(users), r.endedWhy
			if r.now-r.opened > int64(connectPatience) {
				err = cmp.Or(err, fmt.Errorf("no answer came for %v", connectPatience))
			}
		})
		switch {
		case err != nil:
			return fmt.Errorf("with %d of %d users subscribed: %w", all-left, all, err)
		case left == 0:
			return nil
		case r.clock()-said > int64(time.Second):
			said = r.clock()
			r.say(fmt.Sprintf("subscribed %d of %d", all-left, all))
		}
		wait := probeEvery / 10
		if len(users) > 0 {
			wait = 0
		}
		if err := r.poll(wait); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (r *messenger) subscribe(u *user) {
	var packets []byte
	all := r.filters(u)
	for i, filters := range all {
		packets = appendSubscribeAll(packets, r.o.Version, uint16(maxInFlight-i), filters, 1) // messages use the low ids
	}
	u.subacks = len(all)
	u.conn.send(packets)
}

func (r *messenger) subscribed(c *conn, suback []byte) error {
	u := &r.users[c.number]
	if len(suback) < 3 || u.subacks == 0 {
		return errMalformed
	}
	codes := suback[2:]
	if r.o.Version == version5 { // the properties have a length like the body of a packet
		_, _, size, err := cut(suback[1:])
		if err != nil || size == 0 {
			return errMalformed
		}
		codes = suback[1+size:]
	}
	for _, code := range codes {
		if code > 2 { // not a QoS
			return fmt.Errorf("subscription of %s refused: %s", c.login.describe(), reason(code))
		}
	}
	u.subacks--
	r.noteFirstValue(u)
	return nil
}

// firstHead records the head of a room while a user waits for its first values.
func (r *messenger) firstHead(u *user, topic []byte) {
	name := bytes.TrimSuffix(bytes.TrimPrefix(topic, []byte("chat/rooms/")), []byte("/head"))
	if room, ok := r.byName[string(name)]; ok {
		if i := u.in(room); i >= 0 && u.heads&(1<<i) != 0 {
			u.heads &^= 1 << i
			r.noteFirstValue(u)
		}
	}
}

func (r *messenger) noteFirstValue(u *user) {
	r.opened = r.tick()
	if u.subacks == 0 && u.heads == 0 {
		r.unopened--
	}
}
