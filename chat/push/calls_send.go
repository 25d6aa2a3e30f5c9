package push

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Limits of push.send.
const (
	maxSendBytes   = 1500            // title, body and data together; so they fit into a request to each service
	sendsPerSecond = 1               // to one user on one node; package quota allows a burst of 4
	sendsOfCall    = 8               // requests in flight
	sendsOfNode    = 128             // for service keys, and as many for the tests of users
	sendWait       = 8 * time.Second // less than the time limit of an rpc, so that the caller gets the result
)

// PushSendInput are the params of push.send.
type PushSendInput struct {
	User  string          `json:"user" doc:"the recipient; only an API key may name another user"`
	Title string          `json:"title" doc:"first line of the notification"`
	Body  string          `json:"body,omitempty" doc:"text of the notification"`
	Data  json.RawMessage `json:"data,omitempty" doc:"any JSON for the app; at most 1,500 bytes together with title and body"`
}

// PushSent is the result of push.send.
type PushSent struct {
	User    string        `json:"user"`
	Devices []PushOutcome `json:"devices" doc:"one element for each push token of the user"`
}

// PushOutcome is what became of a push to one token.
type PushOutcome struct {
	Device   string `json:"device"`
	Provider string `json:"provider"`
	Status   string `json:"status" enum:"sent,skipped,dead,retry,suspended,failed" doc:"sent = the service accepted the push; dead = the token was removed; nothing is repeated"`
	Reason   string `json:"reason,omitempty" doc:"why it was not sent and what to do, for people"`
}

// isByService reports whether a service key makes the call, in its own name or in that of a user.
func isByService(id auth.Identity) bool { return id.Service || id.By != "" }

func (in *PushSendInput) check(id auth.Identity) error {
	if err := guest.Refuse(id, "send pushes"); err != nil {
		return err
	}
	switch {
	case !topic.ValidUser(in.User):
		return problem.New(problem.BadPayload, "user must be the id of a user, not %.80q.", in.User)
	case in.User != id.User && !isByService(id): // the table has checked the scope of a service key
		return problem.New(problem.Forbidden, "Only a service key with the scope %s may push to other users; name yourself for a test.", auth.ScopeSendAs)
	case strings.TrimSpace(in.Title) == "":
		return problem.New(problem.BadPayload, "title must not be empty, because browsers show no notification without one.")
	}
	var data bytes.Buffer
	if len(in.Data) > 0 && json.Compact(&data, in.Data) != nil {
		return problem.New(problem.BadPayload, "data must be JSON.")
	}
	if size := len(in.Title) + len(in.Body) + data.Len(); size > maxSendBytes {
		return problem.New(problem.TooLarge, "title, body and data have %d bytes; together they must have at most %d.", size, maxSendBytes)
	}
	return nil
}

// send makes one attempt for each token of a user, from this node.
func (p pushCalls) send(ctx context.Context, id auth.Identity, in PushSendInput) (PushSent, error) {
	if err := in.check(id); err != nil {
		return PushSent{}, err
	}
	ns, out := id.Namespace, PushSent{User: in.User, Devices: []PushOutcome{}}
	devices, err := p.store.PushDevices(ns, in.User)
	if err != nil {
		return PushSent{}, p.calls.StoreError(err)
	}
	if len(devices) == 0 {
		return out, nil
	}
	if err := p.spend(ns, in.User); err != nil {
		return PushSent{}, err
	}
	silence, err := p.whySilent(ns, in.User)
	if err != nil {
		return PushSent{}, p.calls.StoreError(err)
	}
	badge, err := p.Badge(ns, in.User)
	if err != nil {
		return PushSent{}, p.calls.StoreError(err)
	}
	var tokens []storage.Push
	for _, d := range devices {
		for _, t := range d.Tokens {
			tokens = append(tokens, t)
			out.Devices = append(out.Devices, PushOutcome{Device: d.Device, Provider: t.Provider, Status: provider.Skipped.String(), Reason: silence})
		}
	}
	if silence != "" {
		return out, nil
	}
	note := &provider.Note{Title: in.Title, Body: in.Body, Namespace: ns, User: in.User, Badge: int(badge), Data: in.Data, TTL: p.Settings().TTL}
	nodeSlots := p.testSlots
	if isByService(id) {
		nodeSlots = p.sendSlots
	}
	for i, a := range p.sendToAll(ctx, nodeSlots, tokens, note) {
		out.Devices[i].Status, out.Devices[i].Reason = a.Status.String(), a.Reason
	}
	return out, nil
}

// spend counts a call against the recipient's quota.
func (p pushCalls) spend(ns, user string) error {
	q := p.sendQuotas.Acquire(quota.Name{NS: ns, Name: user})
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return problem.New(problem.RateLimited, "A user gets at most %d call of push.send a second; slow down.", sendsPerSecond).After(wait)
	}
	return nil
}

// whySilent returns why a user gets no push now, or "".
func (p pushCalls) whySilent(ns, user string) (string, error) {
	u, err := p.store.User(ns, user)
	if err != nil {
		return "", err
	}
	if u != nil && u.Disabled {
		return "the user is disabled", nil
	}
	choices, err := p.ChoicesOf(ns, user)
	if err != nil || !choices.Silent(clock.Now()) {
		return "", err
	}
	return "the user has a pause or quiet hours in " + choicesSetting, nil
}

// sendToAll returns the answer for each token. It does not use the windows of the hosts, so that a test never waits behind
// the pushes of messages.
func (p pushCalls) sendToAll(ctx context.Context, nodeSlots chan struct{}, tokens []storage.Push, note *provider.Note) []provider.Answer {
	ctx, cancel := context.WithTimeout(ctx, sendWait)
	defer cancel()
	answers := make([]provider.Answer, len(tokens))
	slots := make(chan struct{}, sendsOfCall)
	var running sync.WaitGroup
	for i, t := range tokens {
		slots <- struct{}{}
		running.Go(func() {
			answers[i] = p.sendToOne(ctx, nodeSlots, t, note)
			<-slots
		})
	}
	running.Wait()
	return answers
}

func (p pushCalls) sendToOne(ctx context.Context, nodeSlots chan struct{}, t storage.Push, note *provider.Note) provider.Answer {
	if !p.mayPush(note.Namespace, note.User, &t) {
		const why = "the login that set the token is not valid, or the token was not used for 90 days; set it again"
		return provider.Answer{Status: provider.Skipped, Reason: why}
	}
	to := p.Settings().Providers.Find(note.Namespace, t.Provider)
	if to == nil {
		return provider.Answer{Status: provider.Skipped, Reason: "the provider is not configured for this namespace; see push in the configuration"}
	}
	late := provider.Answer{Status: provider.Retry, Reason: "not tried, because other requests took too long"}
	if ctx.Err() != nil {
		return late
	}
	select {
	case nodeSlots <- struct{}{}:
	case <-ctx.Done():
		return late
	}
	a := to.Send(ctx, t.Token, t.At, note)
	<-nodeSlots
	p.Count(t.Provider, a)
	if a.Status == provider.Dead {
		p.Drop(ctx, note.Namespace, note.User, t)
	}
	return a
}
