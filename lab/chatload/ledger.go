//go:build linux

package chatload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// ledger records what happens to each message that was sent. Its methods may be called concurrently.
type ledger struct {
	mu                              sync.Mutex
	byText                          map[string]*message
	unacked, undelivered            int
	repeated, misdirected, damaged  int
	deliveryTimes, acknowledgeTimes []time.Duration // of the measured messages
}

func (l *ledger) recordSend(m *message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.byText[m.text], m.sent = m, clock.Now()
	l.unacked++
	l.undelivered += len(m.room.members) - 1
}

func (l *ledger) recordAck(m *message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m.isAcked {
		return
	}
	m.isAcked = true
	l.unacked--
	if m.isMeasured {
		l.acknowledgeTimes = append(l.acknowledgeTimes, clock.Since(m.sent))
	}
}

// recordDelivery records that a user has received a text. If the text is an echo of the user's own message, it
// returns that message.
func (l *ledger) recordDelivery(u *user, text string) (echo *message) {
	l.mu.Lock()
	defer l.mu.Unlock()
	m := l.byText[text]
	if m == nil {
		l.damaged++
		return nil
	}
	switch slot := slices.Index(m.room.members, u); {
	case slot < 0:
		l.misdirected++
	case u == m.writer:
		return m
	case m.hasReached[slot]:
		l.repeated++
	default:
		m.hasReached[slot] = true
		l.undelivered--
		if m.isMeasured {
			l.deliveryTimes = append(l.deliveryTimes, clock.Since(m.sent))
		}
	}
	return nil
}

// recordHistory records the texts in the history of a room.
func (l *ledger) recordHistory(r *room, texts []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range r.messages {
		m.isStored = slices.Contains(texts, m.text)
	}
}

// outstanding returns the number of acknowledgements and deliveries that have not arrived.
func (l *ledger) outstanding() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.unacked + l.undelivered
}

// check returns an error that counts each kind of fault so far. The messages in stored must be in the history.
func (l *ledger) check(stored []*message) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	unstored := 0
	for _, m := range stored {
		if !m.isStored {
			unstored++
		}
	}
	var faults []string
	add := func(n int, what string) {
		if n > 0 {
			faults = append(faults, fmt.Sprintf("%s: %d", what, n))
		}
	}
	add(l.unacked, "messages not acknowledged")
	add(l.undelivered, "deliveries lost")
	add(l.repeated, "deliveries repeated")
	add(l.misdirected, "deliveries to wrong users")
	add(l.damaged, "deliveries with a wrong text")
	add(unstored, "messages not in the history")
	if faults == nil {
		return nil
	}
	return errors.New(strings.Join(faults, ", "))
}
