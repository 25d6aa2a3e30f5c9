//go:build linux

package chatload

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/madang-chat/madang/cmd/bench"
)

const (
	fewestUsers = 11  // a user has direct rooms with 10 others
	historyPage = 100 // messages that one request for history returns
	textWords   = 8
)

// Password is the password of every user.
const Password = "x"

// Load describes a run. Equal loads have the same rooms, and the same messages at the same times.
type Load struct {
	Users            int
	Rate             float64 // messages a second, on average
	Warmup, Duration time.Duration
}

type user struct {
	name   string
	rooms  []*room
	client client
}

type room struct {
	name     string
	isDirect bool
	members  []*user // the first one creates the room, and the last one reads its history
	messages []*message
}

// other returns the member of a direct room that is not u.
func (r *room) other(u *user) *user {
	if r.members[0] == u {
		return r.members[1]
	}
	return r.members[0]
}

type message struct {
	room       *room
	writer     *user
	cid, text  string
	due        time.Duration // since the start of its part of the run
	isMeasured bool

	// The mutex of the ledger guards these fields.
	sent              time.Time
	isAcked, isStored bool
	hasReached        []bool // by member
}

// plan has the users, rooms and messages of a run.
type plan struct {
	users                   []*user
	rooms                   []*room
	first, warmup, measured []*message // first has one message for each room
	random                  *rand.Rand
}

// UserNames returns the users that a server must know before a run.
func (l Load) UserNames() []string { return bench.NewGraph(l.Users, newRandom()).Users }

func newRandom() *rand.Rand { return rand.New(rand.NewPCG(1, 0)) }

func newPlan(l Load) (*plan, error) {
	if l.Users < fewestUsers || l.Rate <= 0 || l.Duration <= 0 {
		return nil, fmt.Errorf("a load must have at least %d users, and a rate and a duration above 0", fewestUsers)
	}
	p := &plan{random: newRandom()}
	graph := bench.NewGraph(l.Users, p.random)
	for _, name := range graph.Users {
		p.users = append(p.users, &user{name: name})
	}
	for _, of := range graph.Rooms {
		r := &room{name: of.Name, isDirect: of.Direct}
		for _, i := range of.Members {
			u := p.users[i]
			r.members, u.rooms = append(r.members, u), append(u.rooms, r)
		}
		p.rooms, p.first = append(p.rooms, r), append(p.first, p.addMessage(r.members[0], r))
	}
	p.warmup, p.measured = p.addTraffic(graph, l.Rate, l.Warmup), p.addTraffic(graph, l.Rate, l.Duration)
	for _, m := range p.measured {
		m.isMeasured = true
	}
	for _, r := range p.rooms {
		if len(r.messages) > historyPage {
			return nil, fmt.Errorf("cannot check the history, because %s would get more than %d messages; shorten the run",
				r.name, historyPage)
		}
	}
	return p, nil
}

// addTraffic adds messages that are due at random times, and returns them. The first one is due at once.
func (p *plan) addTraffic(graph *bench.Graph, rate float64, length time.Duration) (added []*message) {
	for due := time.Duration(0); due < length; due += time.Duration(p.random.ExpFloat64() / rate * 1e9) {
		writer, room := graph.Pick(p.random)
		m := p.addMessage(p.users[writer], p.rooms[room])
		m.due, added = due, append(added, m)
	}
	return added
}

// addMessage adds a message to a room. Its text, the cid and some invented words, needs no escapes in JSON or XML.
func (p *plan) addMessage(writer *user, r *room) *message {
	cid := fmt.Sprintf("%016x", p.random.Uint64())
	m := &message{room: r, writer: writer, cid: cid, text: cid, hasReached: make([]bool, len(r.members))}
	for range textWords {
		m.text += " w" + strconv.FormatInt(int64(p.random.ExpFloat64()*3000), 36)
	}
	r.messages = append(r.messages, m)
	return m
}
