//go:build real && linux

package load

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Each user has 12 direct rooms, 7 groups of 8 and one of 50, all with users of their own town.
const directs, rooms, largeGroup = 12, 20, 50

// strides has the distance between the members of each group. Each is prime to the size of a town.
var strides = []int{1, 3, 7, 11, 13, 17, 19, 23}

func name(user int) string { return fmt.Sprintf("user%06d", user) }

// members returns the members of the user's k-th room. All of them get the same list.
func (p *phone) members(k int) (members []int) {
	town := p.crowd.run.town
	base, place := p.id-p.id%town, p.id%town
	if k < directs {
		other := base + (2*town+1+74*k-place)%town
		return []int{min(p.id, other), max(p.id, other)}
	}
	size, stride := 8, strides[k-directs]
	if k == rooms-1 {
		size = largeGroup
	} else if town%size != 0 {
		size = 10
	}
	for place%stride != 0 {
		place += town
	}
	first := place / stride / size * size
	for j := range size {
		members = append(members, base+(first+j)*stride%town)
	}
	return members
}

func (p *phone) room(k int) string {
	m := p.members(k)
	if k < directs {
		return "dm~" + name(m[0]) + "~" + name(m[1])
	}
	return fmt.Sprintf("group-%d-%d", k, m[0])
}

func (p *phone) sendTopic(k int) string {
	if m := p.members(k); k < directs {
		return "chat/users/" + name(m[0]+m[1]-p.id) + "/send"
	}
	return "chat/rooms/" + p.room(k) + "/send"
}

// copyStore returns a new data directory with at least so many users. It fills a store if no kept one is large enough.
func (r *run) copyStore(users int) string {
	entries, err := os.ReadDir(r.dir)
	r.check(err)
	sizes := []int{0}
	for _, e := range entries {
		var size int
		if _, err := fmt.Sscanf(e.Name(), "store-%d", &size); err == nil {
			sizes = append(sizes, size)
		}
	}
	slices.Sort(sizes)
	i, _ := slices.BinarySearch(sizes, users)
	if i == len(sizes) {
		towns := (users + r.town - 1) / r.town
		sizes = append(sizes, towns*r.town)
		r.fillStore(sizes[i-1], sizes[i])
	}
	data, err := os.MkdirTemp(r.dir, "data")
	r.check(err)
	r.t.Cleanup(func() { _ = os.RemoveAll(data) })
	if users > 0 {
		r.check(os.CopyFS(data, os.DirFS(r.storePath(sizes[i]))))
	}
	return data
}

func (r *run) storePath(users int) string { return filepath.Join(r.dir, fmt.Sprint("store-", users)) }

// fillStore adds towns to a copy of a smaller store, and keeps the result.
func (r *run) fillStore(have, want int) {
	o := r.options
	o.via, o.mode, o.cores = "tcp", "clean", 0
	f := o.measure(r.t, "fill", func(r *run) {
		data := r.copyStore(have)
		n := r.startNode(data, "")
		for first := have; first < want; first += r.town {
			c := r.newCrowd("", "clean", n)
			r.during(fmt.Sprint("the rooms of ", first+r.town, " users"), func() { c.fillTown(first) })
		}
		n.Stop()
		r.nodes = nil
		r.checkCrowds()
		if !r.t.Failed() {
			r.check(os.Rename(data, r.storePath(want)))
			r.figures["users"] = float64(want)
		}
	})
	if len(f) == 0 {
		r.t.FailNow()
	}
}

// fillTown creates the rooms of a town, each with one message.
func (c *arrivingCrowd) fillTown(first int) {
	phones := c.newPhones(first, c.run.town)
	links := make([]*link, len(phones))
	each(len(phones), 100, func(i int) { links[i] = phones[i].logIn() }) // A user exists after their first login.
	each(len(phones), 100, func(i int) {
		if links[i] != nil {
			phones[i].createRooms(links[i])
		}
	})
}

// logIn opens a link that only gets the responses of calls. It returns nil if the user leaves first.
func (p *phone) logIn() *link {
	for {
		if l := p.race(p.ctx); l != nil {
			context.AfterFunc(p.ctx, l.close)
			l.subscribe("chat/me/reply")
			return l
		}
		if !clock.Sleep(p.ctx, time.Second) {
			return nil
		}
	}
}

func (p *phone) createRooms(l *link) {
	for k := directs; k < rooms; k++ {
		if m := p.members(k); m[0] == p.id {
			var names []string
			for _, user := range m[1:] {
				names = append(names, strconv.Quote(name(user)))
			}
			p.call(l, "room.create",
				fmt.Sprintf(`{"room":%q,"name":"A group","members":[%s]}`, p.room(k), strings.Join(names, ",")))
		}
	}
	p.awaitResponses(l)
	for k := range rooms {
		if p.members(k)[0] == p.id {
			l.publish(p.packetID(), p.sendTopic(k), "shall we meet at the station at seven")
		}
	}
	p.awaitResponses(l)
	l.packet(disconnect)
	p.leave()
}

func (p *phone) createPublicRoom() {
	defer p.leave()
	if l := p.logIn(); l != nil {
		p.call(l, "room.create", `{"room":"`+publicRoom+`","kind":"public","guest":"read"}`)
		p.awaitResponses(l)
		for range 20 {
			l.publish(p.packetID(), "chat/rooms/"+publicRoom+"/send", "the show begins at seven")
		}
		p.awaitResponses(l)
	}
}

func (p *phone) awaitResponses(l *link) {
	for l.missing > 0 || l.owed > 0 {
		first, body, err := l.next()
		if err != nil {
			p.crowd.note("wrong", "a connection ended while it created rooms")
			return
		}
		p.handle(l, first, body)
	}
	if p.crowd.count("rejected") > 0 {
		p.crowd.note("wrong", "the node refused a room or its first message")
	}
}
