package app

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/logs"
)

// lostAfter is how long another node sends no roster entry before this node logs it as lost.
const lostAfter = 10 * time.Second

// recordStopping records that the node begins to stop.
func (a *App) recordStopping() {
	reason := "shutdown"
	if a.dead.Load() != nil {
		reason = "error"
	}
	a.events.Record(logs.Event{Name: logs.NodeStopping, Reason: reason})
}

// recordLeaders records each change of the leader that this node sees, until it stops.
func (a *App) recordLeaders() {
	var last logs.Event
	for {
		changes := a.node.LeaderChanges()
		switch leader, term := a.node.Leader(), a.node.Term(); {
		case leader == "" && last.Peer != "":
			last.Name = logs.LeaderLost
			a.events.Record(last)
			last.Peer = ""
		case leader != "" && (leader != last.Peer || term != last.Term):
			last = logs.Event{Name: logs.LeaderElected, Peer: leader, Term: term}
			a.events.Record(last)
		}
		select {
		case <-changes:
		case <-a.ctx.Done():
			return
		}
	}
}

// memberState is what this node knows of another member.
type memberState struct {
	heard  time.Time // its last roster entry, or when this node learned of it
	isLost bool
}

// recordMembers records which members fall silent, return or are removed, until the node stops. It needs no leader.
func (a *App) recordMembers() {
	tick := time.NewTicker(rosterEvery)
	defer tick.Stop()
	var known map[string]memberState
	for {
		select {
		case <-tick.C:
		case <-a.ctx.Done():
			return
		}
		members := map[string]memberState{}
		for _, m := range a.node.Members() {
			if m.ID != a.nodeName() {
				members[m.ID] = a.inspectMember(m.ID, known[m.ID])
			}
		}
		for name := range known {
			if _, isMember := members[name]; !isMember {
				a.events.Record(logs.Event{Name: logs.NodeRemoved, Peer: name})
			}
		}
		known = members
	}
}

func (a *App) inspectMember(name string, m memberState) memberState {
	a.roster.mu.Lock()
	entry, isHeard := a.roster.others[name]
	a.roster.mu.Unlock()
	if m.heard.IsZero() {
		m.heard = clock.Now()
	}
	if isHeard && entry.at.After(m.heard) {
		m.heard = entry.at
	}
	isLost := clock.Since(m.heard) >= lostAfter
	switch {
	case isLost && !m.isLost:
		a.events.Record(logs.Event{Name: logs.NodeLost, Peer: name, Reason: "silent"})
	case !isLost && m.isLost:
		a.events.Record(logs.Event{Name: logs.NodeBack, Peer: name})
	}
	m.isLost = isLost
	return m
}

// warnOfAdvertise warns of each listener behind a proxy whose own address GET /connect passes to clients.
func (a *App) warnOfAdvertise() {
	c := &a.cfg.Listeners
	for _, l := range []struct {
		name, advertise string
		*config.Listener
	}{{"mqtt", c.Advertise.MQTT, &c.MQTT}, {"mqtts", c.Advertise.MQTTS, &c.MQTTS}, {"web", c.Advertise.Web, &c.Web.Listener}} {
		if len(l.TrustedProxies) > 0 && l.advertise == "" && a.Addr(l.name) != "" {
			a.log.Warn("a listener is behind a proxy, but GET /connect lists its own address", "listener", l.name,
				"remedy", "set listeners."+l.name+".advertise to the address of the proxy")
		}
	}
}
