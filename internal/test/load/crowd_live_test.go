//go:build real && linux

package load

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	viewersPerUser  = 5 // The other viewers are guests.
	viewersPerCheer = 100
	spamEvery       = 10 // The spammer writes one of so many messages.
)

// show is a live room with the users who were there before the crowd.
type show struct {
	*run
	regulars          *arrivingCrowd
	writers           []*phone
	operator, spammer *phone
	seqs              map[string]int // It has the seq of each message by its cid.

	mu         sync.Mutex
	written    int
	lastSpam   <-chan struct{}
	isSpamOver bool
}

// live lets viewers arrive in a running room. When all are in, the operator bans a spammer and deletes their messages.
func live(r *run) {
	if r.chatters == 0 {
		r.t.Fatal("-chatters must be at least 1, because these users write the messages")
	}
	n, f := r.startNode(r.copyStore(0), "", "auth.guest=read", "auth.backend_only=*"), r.figures
	s := r.startShow(n)
	c := r.newCrowd("viewers", "live", n)
	defer func() {
		f["peak_mb"], f["viewers_in"] = n.megabytes("VmHWM"), float64(c.count("online"))
		f["connections"], f["lost_connections"] = float64(c.count("dialled")), float64(c.count("ended"))
	}()
	n.throttle()
	r.restartClock()
	cpu := n.cpu()
	audience := slices.Concat(c.arriveTogether(), s.writers, []*phone{s.operator})
	finishChat, finishCheers := r.offer(r.rate, s.write), s.startCheers(audience)

	r.await("all viewers", func() bool { return c.count("online") == r.users })
	allIn, cpuAllIn := time.Now(), n.cpu()
	f["all_in_s"], f["arrival_cpu_s"] = allIn.Sub(r.began).Seconds(), cpuAllIn-cpu
	f["start_p99_ms"] = c.takeP99("started")
	r.awaitViewers("the right count", audience, func(v *viewer) bool { return v.count == len(audience)+1 })
	f["count_right_s"] = time.Since(r.began).Seconds()

	steady, cpuSteady, generator := time.Now(), n.cpu(), r.generatorCPU()
	r.hold("the steady state", r.phase)
	seconds := time.Since(steady).Seconds()
	f["steady_cpu_s_per_s"] = (n.cpu() - cpuSteady) / seconds
	f["steady_generator_cpu_s_per_s"] = (r.generatorCPU() - generator) / seconds
	r.awaitViewers("cheers", audience, func(v *viewer) bool { return v.hasCheers })

	spam, bannedAt := s.ban()
	r.awaitViewers("the deletions", audience, func(v *viewer) bool { return v.hasDeletions(spam) })
	finishChat()
	finishCheers()
	sent := s.sentMessages()
	newest := sent[len(sent)-1].seq
	r.awaitViewers("the last message", audience, func(v *viewer) bool {
		return v.lastSeq >= newest || slices.Contains(v.paged, newest)
	})
	r.awaitViewers("the count without the spammer", audience, func(v *viewer) bool { return v.count == len(audience) })

	f["messages"], f["deletions"] = float64(len(sent)), float64(len(spam))
	s.checkViewers(audience, sent, spam)
	s.recordDelays(audience, sent, allIn, bannedAt)
}

// startShow creates the room, connects its regulars, and lets them write more than a page. The first message is pinned.
func (r *run) startShow(n *crowdNode) *show {
	s := &show{run: r, regulars: r.newCrowd("regulars", "live", n), seqs: map[string]int{}}
	backend := r.newCrowd("", "clean", n).newPhone(r.users + r.chatters + 2)
	backend.isAdmin = true
	r.during("the room", func() {
		defer backend.leave()
		if l := backend.logIn(); l != nil {
			backend.call(l, "room.put", fmt.Sprintf(
				`%s,"kind":"public","guest":"read","members":[{"user":%q,"role":"operator"}]}`, inLiveRoom, name(r.users)))
			backend.awaitResponses(l)
			l.publish(backend.packetID(), liveTopics+"send", "welcome to the show")
			backend.awaitResponses(l)
			backend.call(l, "history", inLiveRoom+"}")
			page := make(chan []byte, 1)
			l.response = page
			backend.awaitResponses(l)
			close(page)
			backend.call(l, "mod.pin", fmt.Sprintf(`%s,"seq":%d}`, inLiveRoom, number(<-page, `"seq":`)))
			backend.awaitResponses(l)
		}
	})
	if backend.crowd.count("wrong") > 0 {
		r.t.FailNow()
	}
	phones := s.regulars.arriveInOrder(r.users, r.chatters+2)
	s.operator, s.spammer, s.writers = phones[0], phones[1], phones[2:]
	r.during("a page of messages", func() {
		for range livePage {
			r.wait(s.write(time.Now()))
		}
	})
	return s
}

// write lets the spammer or a random writer send a message.
func (s *show) write(due time.Time) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.written++
	if s.written%spamEvery != 0 || s.isSpamOver {
		return s.writers[rand.N(len(s.writers))].writeTo(liveRoom, liveTopics+"send", due)
	}
	s.lastSpam = s.spammer.writeTo(liveRoom, liveTopics+"send", due)
	return s.lastSpam
}

// startCheers lets random users cheer. Guests cannot.
func (s *show) startCheers(audience []*phone) (finish func()) {
	users := slices.DeleteFunc(slices.Clone(audience), func(p *phone) bool { return p.viewer.isGuest })
	done := make(chan struct{})
	close(done)
	return s.offer(float64(max(5, s.users/viewersPerCheer)), func(time.Time) <-chan struct{} {
		users[rand.N(len(users))].viewer.cheer()
		return done
	})
}

// ban bans the spammer after their last message, and returns the seqs that must be deleted.
func (s *show) ban() (spam []int, at time.Time) {
	s.mu.Lock()
	s.isSpamOver = true
	s.mu.Unlock()
	s.during("the last spam", func() { s.wait(s.lastSpam) })
	for _, m := range s.sentMessages() {
		if m.writer == s.spammer {
			spam = append(spam, m.seq)
		}
	}
	at = time.Now()
	s.during("the ban", func() {
		s.operator.ask("mod.ban", fmt.Sprintf(`%s,"user":%q,"delete_messages":3600}`, inLiveRoom, name(s.spammer.id)))
	})
	return spam, at
}

type sentMessage struct {
	message
	seq int
}

// sentMessages returns the acknowledged messages in the order of the history. A stub has no cid, so it also runs
// before the ban.
func (s *show) sentMessages() (sent []sentMessage) {
	s.regulars.mu.Lock()
	ledger := s.regulars.ledger
	s.regulars.mu.Unlock()
	for after, hasMore := 0, true; hasMore; {
		var body []byte
		params := fmt.Sprintf(`%s,"after":%d,"limit":200}`, inLiveRoom, after)
		s.during("the history", func() { body = s.operator.ask("history", params) })
		var response struct {
			Result struct {
				More     bool
				Messages []struct {
					Seq int
					CID string
				}
			}
		}
		s.check(json.Unmarshal(body[max(0, bytes.Index(body, []byte(`{"id":`))):], &response))
		for _, m := range response.Result.Messages {
			s.seqs[m.CID], after = m.Seq, m.Seq
		}
		hasMore = response.Result.More
	}
	for _, m := range ledger {
		if s.seqs[m.cid] == 0 {
			s.t.Fatalf("the history lacks the acknowledged message %s", m.cid)
		}
		sent = append(sent, sentMessage{m, s.seqs[m.cid]})
	}
	slices.SortFunc(sent, func(a, b sentMessage) int { return a.seq - b.seq })
	return sent
}

// awaitViewers waits until each viewer has been seen in a state.
func (r *run) awaitViewers(what string, phones []*phone, isReached func(*viewer) bool) {
	r.t.Helper()
	waiting := slices.Clone(phones)
	defer func() {
		if len(waiting) > 0 {
			r.t.Errorf("%d viewers lack %s", len(waiting), what)
		}
	}()
	r.await(what, func() bool {
		waiting = slices.DeleteFunc(waiting, func(p *phone) bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			return isReached(p.viewer)
		})
		return len(waiting) == 0
	})
}

// checkViewers fails the run unless each viewer has all messages from its first page on, and the deletions of the spam.
func (s *show) checkViewers(audience []*phone, sent []sentMessage, spam []int) {
	if refused := s.written - len(sent); refused > 0 {
		s.t.Errorf("the node has refused %d messages", refused)
	}
	for _, p := range audience {
		p.mu.Lock()
		paged, delivered, deleted := slices.Clone(p.viewer.paged), seqsOf(p.viewer.deliveries), seqsOf(p.viewer.deletions)
		isBack := p.viewer.isBack
		p.mu.Unlock()
		has := slices.Sorted(slices.Values(append(paged, delivered...)))
		for _, m := range sent {
			if _, isFound := slices.BinarySearch(has, m.seq); !isFound && m.seq > has[0] {
				p.crowd.note("wrong", "a viewer lacks a message")
			}
		}
		slices.Sort(deleted)
		if !isBack && !slices.Equal(deleted, spam) {
			p.crowd.note("wrong", "a viewer's deletions differ from the spam")
		}
	}
}

func seqsOf(deliveries []delivery) (seqs []int) {
	for _, d := range deliveries {
		seqs = append(seqs, d.seq)
	}
	return seqs
}

// recordDelays records the times from send to delivery by the phase of the send, and from the ban to the last deletion.
func (s *show) recordDelays(audience []*phone, sent []sentMessage, allIn, bannedAt time.Time) {
	dues, delays := map[int]time.Time{}, map[string][]time.Duration{}
	for _, m := range sent {
		dues[m.seq] = m.due
	}
	for _, p := range audience {
		p.mu.Lock()
		for _, d := range p.viewer.deliveries {
			due, phase := dues[d.seq], "steady"
			if due.Before(s.began) {
				continue
			} else if due.Before(allIn) {
				phase = "arrival"
			}
			delays[phase] = append(delays[phase], d.at-due.Sub(epoch))
		}
		if all := p.viewer.deletions; len(all) > 0 {
			delays["ban"] = append(delays["ban"], all[len(all)-1].at-bannedAt.Sub(epoch))
		}
		p.mu.Unlock()
	}
	s.figures["deliveries"] = float64(len(delays["arrival"]) + len(delays["steady"]))
	for phase, all := range delays {
		s.figures[phase+"_p50_ms"], s.figures[phase+"_p99_ms"] = percentileMS(all, 50), percentileMS(all, 99)
	}
}
