package mqtttest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

func (s *sender) run(t testing.TB) {
	deadline := clock.Now().Add(time.Hour)
	for node := s.home; clock.Now().Before(deadline); node++ {
		s.age = s.l.now()
		c, err := TryDial(t, s.l.node(node), s.o)
		if err == nil {
			err = s.talk(c)
			for len(s.open) > 0 && c.Answered(s.pid(s.open[0].n)) { // acknowledgements that arrived before the end count
				if s.settle(c) != nil {
					break
				}
			}
			c.Cut()
		}
		if err == nil { // all messages are acknowledged, and no new ones are needed
			return
		}
		select {
		case <-time.After(loadComes):
		case <-s.l.done:
			return
		}
		if s.l.ended(s.l.stop) {
			deadline = min2(deadline, clock.Now().Add(loadSettles))
		}
	}
}

func min2(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// talk sends messages. It returns nil when all are acknowledged and the load has stopped.
func (s *sender) talk(c *Client) error {
	slices.SortFunc(s.open, func(a, b openMessage) int { return a.n - b.n }) // repeat changes their order
	for i := range s.open {
		if err := s.send(c, &s.open[i]); err != nil {
			return err
		}
	}
	for {
		stopped := s.l.ended(s.l.stop)
		for len(s.open) < s.l.o.Window && !stopped && !s.repeating() {
			s.l.mu.Lock()
			s.open = append(s.open, openMessage{n: s.made})
			s.made++
			s.l.mu.Unlock()
			if err := s.send(c, &s.open[len(s.open)-1]); err != nil {
				return err
			}
			if s.l.o.Every > 0 {
				break
			}
		}
		if len(s.open) == 0 {
			return nil
		}
		if err := s.settle(c); err != nil {
			return err
		}
		if s.l.o.Every > 0 {
			s.l.wait(s.l.stop, s.l.o.Every)
		} else if sim.IsActive() {
			s.l.wait(s.l.stop, loadTick)
		}
	}
}

// settle waits for the acknowledgement of the oldest message.
func (s *sender) settle(c *Client) error {
	m := &s.open[0]
	ack, err := c.Answer(packets.Puback, s.pid(m.n))
	if err != nil {
		return err
	}
	if s.l.o.Repeats && ack.ReasonCode == reasonQuota {
		return s.repeat(c)
	}
	if ack.ReasonCode >= 0x80 {
		err := fmt.Errorf("%s: message %d refused: %#x %s", s.user, m.n, ack.ReasonCode, ack.Properties.ReasonString)
		s.l.failed("%w", err)
		return err
	}
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	if s.l.ghost(s.age) {
		return errFrozen
	}
	s.l.acknowledged()
	s.acked = append(s.acked, m.n)
	s.open = slices.Delete(s.open, 0, 1)
	return nil
}

// reasonQuota is the MQTT 5 reason code for a full disk.
const reasonQuota = 0x97

// repeating reports whether a refused message is on its way again. New messages must not overtake it.
func (s *sender) repeating() bool {
	return slices.ContainsFunc(s.open, func(m openMessage) bool { return m.refused })
}

// repeat sends the oldest message again, after those that are already on their way.
func (s *sender) repeat(c *Client) error {
	s.l.mu.Lock()
	s.open = append(s.open[1:], openMessage{n: s.open[0].n, refused: true})
	s.l.mu.Unlock()
	s.l.wait(s.l.done, loadTick)
	return s.send(c, &s.open[len(s.open)-1])
}

func (s *sender) pid(n int) uint16 { return uint16(n%60_000) + 1 }

func (s *sender) send(c *Client, m *openMessage) error {
	body := fmt.Sprintf(`{"data":{"text":"%d"}}`, m.n)
	if s.cid {
		body = fmt.Sprintf(`{"cid":"c%d","data":{"text":"%d"}}`, m.n, m.n)
	}
	pk := Message("chat/rooms/"+s.l.o.Room+"/send", body, 1)
	pk.PacketID, pk.FixedHeader.Dup = s.pid(m.n), m.sent
	m.sent = true
	_, err := c.Send(pk)
	return err
}

func (r *follower) run(t testing.TB) {
	for node := r.home; ; node++ {
		r.age = r.l.now()
		c, err := TryDial(t, r.l.node(node), r.o)
		if err == nil {
			if !c.Connack.SessionPresent && r.l.believes(r.age) {
				r.l.failed("%s: the session is gone", r.o.User)
				return
			}
			if r.home%2 == 0 { // many libraries subscribe again, although the session has the subscription
				_ = c.SendSubscribe(r.l.filter()) // read reports the end of the connection
			}
			err = r.read(c)
			c.Cut()
		}
		r.l.mu.Lock()
		r.ended = fmt.Sprintf("connection %d: %v", node-r.home+1, err)
		r.l.mu.Unlock()
		if !r.l.wait(r.l.done, loadComes) {
			return
		}
	}
}

// read reads entries until the connection ends or becomes silent, and returns that error. It records faults in the load.
func (r *follower) read(c *Client) error {
	for next := uint64(0); !r.l.ended(r.l.done); {
		pk, err := c.TryNext()
		if err != nil {
			return fmt.Errorf("before entry %d: %w", next, err)
		}
		var e struct {
			Seq  uint64
			From struct{ User string }
			Data struct{ Text string }
		}
		if err := json.Unmarshal(pk.Payload, &e); err != nil {
			r.l.failed("%s: %s carries %q: %w", r.o.User, pk.TopicName, pk.Payload, err)
			return nil
		}
		number, err := strconv.Atoi(e.Data.Text)
		if err != nil {
			r.l.failed("%s: %s carries %q: %w", r.o.User, pk.TopicName, pk.Payload, err)
			return nil
		}
		if r.l.believes(r.age) && (next == 0 && e.Seq > r.last+1 || next != 0 && e.Seq != next) {
			r.l.failed("%s: entry %d came after %d (on the connection before: %d)", r.o.User, e.Seq, next-1, r.last)
			return nil
		}
		next = e.Seq + 1
		r.l.mu.Lock()
		switch {
		case r.l.ghost(r.age):
			r.l.mu.Unlock()
			return nil
		case e.Seq == r.last+1:
			r.last, r.got, r.came = e.Seq, append(r.got, pk.Payload), clock.Now()
			if _, err := r.order.Add(e.From.User, number); err != nil {
				r.l.fault = errors.Join(r.l.fault, fmt.Errorf("%s: entry %d: %w", r.o.User, e.Seq, err))
			}
		case !bytes.Equal(r.got[e.Seq-1], pk.Payload):
			r.l.fault = errors.Join(r.l.fault, fmt.Errorf("%s: entry %d changed from %s to %s", r.o.User, e.Seq, r.got[e.Seq-1], pk.Payload))
		}
		r.l.mu.Unlock()
		if err := c.Ack(pk.PacketID); err != nil {
			return err
		}
	}
	return nil
}
