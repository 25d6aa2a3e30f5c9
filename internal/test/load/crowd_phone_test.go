//go:build real && linux

package load

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

const connectTimeout = 30 * time.Second // MQTT.js waits so long for a CONNACK.

// phone keeps one user connected, as connection.ts, socket.ts and pulse.ts of release 0.5.0 do. Apps keep their
// library, so these rules stay when web/client changes. It also follows a node's reconnect_jitter,
// as today's libraries do.
type phone struct {
	id      int
	crowd   *arrivingCrowd
	ctx     context.Context
	leave   context.CancelFunc
	routes  []string
	tls     *tls.Config
	browser func() *http.Client
	wrap    func(net.Conn) net.Conn // It makes the phone's sockets slow or mute, and may be nil.
	isAdmin bool
	viewer  *viewer // It replaces the packets of the messenger, and may be nil.

	mu        sync.Mutex // It also guards the links.
	lastRoute string
	syncToken string
	link      *link
	rtt       time.Duration
	outbox    map[int]message
	lanes     map[string][]int // Only the first message of each room is in flight.
	packets   int
	endJitter func() // ends the pause of an idle phone
}

// These are the stages of a link on which nothing arrives.
const (
	quiet = iota
	pinged
	doubted
)

// link is one connection of a phone.
type link struct {
	*wire
	route                       string
	hasSession, hasList         bool
	isReady, isRefused          bool
	stage                       int
	stageAt, owedSince, watched time.Time
	owed                        int // The node owes so many PUBACKs.
	missing                     int // The app is current after so many further responses.
	heard, rows                 int
	rtt, jitter                 time.Duration
	pingedAt                    time.Time // of the ping that is measured
	stopSpare                   func()
	successor                   *link
	response                    chan []byte // It gets the response for ask, and is closed with the link.
}

func (p *phone) open(ctx context.Context, route string) *link {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	l, began := &link{route: route, stopSpare: func() {}}, time.Now()
	w, err := p.dial(ctx, route, func(w *wire) error {
		p.sendConnect(w)
		_, body, err := w.next()
		if err == nil && body[1] != 0 {
			return &refusal{reason: "CONNACK " + reasonOf(body[1], body[2:])}
		}
		l.jitter = reconnectJitter(body)
		l.hasSession = err == nil && body[0] == 1
		return err
	})
	if err != nil {
		p.noteFailure(err)
		return nil
	}
	l.wire, l.rtt = w, time.Since(began)/3
	return l
}

// noteFailure counts a failed connection attempt by its reason.
func (p *phone) noteFailure(err error) {
	if r, ok := errors.AsType[*refusal](err); ok {
		p.crowd.note("refused", r.reason)
		return
	}
	text := err.Error()
	p.crowd.note("failed", strings.TrimSpace(text[strings.LastIndex(text, ":")+1:]))
}

// reconnectJitter returns that user property of a CONNACK, or 0.
func reconnectJitter(connack []byte) time.Duration {
	_, value, found := bytes.Cut(connack, str("reconnect_jitter"))
	if !found {
		return 0
	}
	ms, _ := strconv.Atoi(string(value[2 : 2+binary.BigEndian.Uint16(value)]))
	return time.Duration(ms) * time.Millisecond
}

// race tries the next node when the last one has failed or is late.
func (p *phone) race(ctx context.Context) *link {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p.mu.Lock()
	routes, headStart := p.routes, max(3*time.Second, 5*p.rtt)
	if i := slices.Index(routes, p.lastRoute); i > 0 {
		routes = slices.Concat(routes[i:i+1], routes[:i], routes[i+1:])
	}
	p.mu.Unlock()
	results := make(chan *link)
	try := func(route string) {
		l := p.open(ctx, route)
		select {
		case results <- l:
		case <-ctx.Done():
			if l != nil {
				l.close()
			}
		}
	}
	for running := 0; running+len(routes) > 0; {
		if len(routes) > 0 {
			go try(routes[0])
			routes, running = routes[1:], running+1
		}
		select {
		case l := <-results:
			if l != nil {
				return l
			}
			running--
		case <-time.After(headStart):
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// stay keeps the phone connected until its user leaves. It calls ready each time that the app is current.
func (p *phone) stay(ready func(*link)) {
	for failures := 0; p.ctx.Err() == nil; {
		failures++
		var jitter time.Duration
		for l := p.race(p.ctx); l != nil; l = l.successor {
			stop := context.AfterFunc(p.ctx, l.close)
			p.serve(l, ready)
			stop()
			if !l.isRefused {
				failures = 0
			}
			jitter = 0
			if l.isReady && l.stage < doubted {
				jitter = l.jitter
			}
		}
		p.pause(failures, jitter)
	}
}

// pause waits before the next attempt. An idle phone spreads its first attempt over the jitter, until its user writes.
func (p *phone) pause(failures int, jitter time.Duration) {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	longest := backoff.Pause(500*time.Millisecond, 30*time.Second, failures)
	p.mu.Lock()
	if jitter > 0 && len(p.outbox) == 0 {
		longest, p.endJitter = jitter, cancel
	}
	p.mu.Unlock()
	clock.Sleep(ctx, rand.N(longest))
}

func (p *phone) serve(l *link, ready func(*link)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.link, p.lastRoute, l.stageAt, l.watched = l, l.route, time.Now(), time.Now()
	p.begin(l)
	for !l.isRefused {
		p.mu.Unlock()
		first, body, err := l.next()
		p.mu.Lock()
		if err != nil {
			break
		}
		if l.stage == pinged && l.owed == 0 {
			l.measure(l.stageAt)
		}
		l.stopSpare()
		l.stage, l.stageAt, l.heard = quiet, time.Now(), l.heard+len(body)+2
		p.handle(l, first, body)
		if l.missing == 0 && !l.isReady && !l.isRefused {
			l.isReady = true
			p.crowd.add("online", 1)
			ready(l)
		}
	}
	if l.isReady {
		p.crowd.add("online", -1)
		p.crowd.add("ended", 1)
	}
	if l.response != nil {
		close(l.response)
	}
	l.stopSpare()
	l.close()
	p.link, p.rtt = nil, l.rtt
}

func (l *link) measure(since time.Time) { l.rtt += (min(time.Since(since), 4*time.Second) - l.rtt) / 4 }

// pulse pings after a silence, then opens a second connection, and then gives the first one up.
func (p *phone) pulse(now time.Time) {
	if !p.mu.TryLock() {
		return
	}
	defer p.mu.Unlock()
	l := p.link
	if l == nil {
		return
	}
	if !l.isReady && now.Sub(l.watched) > probePeriod {
		if l.owed == 0 && l.heard < 100 {
			p.crowd.add("silent", 1)
			l.close()
		}
		l.watched, l.heard = now, 0
	}
	silence, patience := now.Sub(l.stageAt), probePeriod
	if l.owed > 0 && l.stage < doubted {
		silence, patience = min(silence, now.Sub(l.owedSince)), max(time.Second, 2*l.rtt)
	}
	switch {
	case l.stage == quiet && silence > patience:
		l.packet(pingreq)
	case l.stage == pinged && !p.crowd.isPatient.Load() && silence > max(2*time.Second, 3*l.rtt):
		p.crowd.add("doubts", 1)
		ctx, cancel := context.WithCancel(p.ctx)
		l.stopSpare = cancel
		go p.replace(ctx, l)
	case l.stage == doubted && silence > 10*time.Second+4*l.rtt:
		p.crowd.add("given_up", 1)
		l.close()
	default:
		return
	}
	l.stage, l.stageAt = l.stage+1, time.Now()
}

const probePeriod = 15 * time.Second

func (p *phone) replace(ctx context.Context, old *link) {
	l := p.race(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if l != nil && ctx.Err() == nil {
		p.crowd.add("replaced", 1)
		old.successor, l = l, old
	}
	if l != nil {
		l.close()
	}
}
