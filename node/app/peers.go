package app

import (
	"cmp"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/storage/since"
)

// These messages go between nodes without the log. Each node sends its roster entry under a key that no room has.
const (
	rosterKey  = "\x00roster"
	askDrain   = "\x00drain"
	askUndrain = "\x00undrain"
)

// handlePeers registers the handlers for messages of other nodes: those of the roster, of drains and of the broker.
func (a *App) handlePeers(*Options) error {
	peers := a.node.Peers()
	errs := []error{
		peers.HandleValues(rosterKey, peer.ValueHandler{
			Receive: func(_, slot string, data []byte) { a.roster.update(slot, data) },
			Current: func(string) []peer.Value {
				name, data := a.roster.Own()
				return []peer.Value{{Slot: name, Data: data}}
			},
		}),
		peers.HandleValues(streamsKey, peer.ValueHandler{
			Receive: func(_, _ string, data []byte) { a.streams.Receive(data) },
			Current: func(string) []peer.Value { return nil },
		}),
		peers.HandleValues(viewersKey, peer.ValueHandler{
			Receive: func(_, slot string, data []byte) { a.cdn.Receive(slot, data) },
			Current: func(string) []peer.Value { return nil },
		}),
		peers.HandleValues(backendsKey, peer.ValueHandler{Receive: a.backends.receive, Current: a.backends.current}),
		peers.HandleValues("", peer.ValueHandler{
			Receive: a.broker.ReceiveLive,
			Current: func(key string) (kept []peer.Value) {
				a.broker.OwnLive(key, func(slot string, data []byte) { kept = append(kept, peer.Value{Slot: slot, Data: data}) })
				return kept
			},
		}),
		peers.HandleQuestions(askDrain, a.answerDrain(true)),
		peers.HandleQuestions(askUndrain, a.answerDrain(false)),
		a.defineSeries(),
		a.defineRebalanceQuestion(),
		a.defineStopQuestion(),
	}
	for kind, handler := range a.broker.PeerQuestions() {
		errs = append(errs, peers.HandleQuestions(kind, handler))
	}
	return errors.Join(errs...)
}

// sendRoster sends this node's roster entry to the other nodes at regular intervals, and subscribes to theirs.
func (a *App) sendRoster() {
	peers := a.node.Peers()
	peers.Watch(rosterKey)
	t := time.NewTicker(rosterEvery)
	defer t.Stop()
	for {
		name, data := a.roster.Own()
		peers.Send(rosterKey, name, data)
		a.showProgress()
		select {
		case <-t.C:
		case <-a.ctx.Done():
			return
		}
	}
}

// rosterEntry returns the roster entry of this node.
func (a *App) rosterEntry() nodeEntry {
	c := &a.cfg.Listeners
	n := nodeEntry{
		Name: a.nodeName(), Zone: a.cfg.Node.Zone, Connections: a.broker.Connections(), Draining: a.broker.Draining(), Full: a.hasDiskTrouble(),
		Version: a.version, Level: since.Newest, IsStalled: a.node.Stalled() != nil,
	}
	a.addFigures(&n)
	n.Alerts, n.Transfers = a.alerts.Report(), a.node.Transfers()
	copies := a.blobs.Stats()
	n.FilesMissing, n.FilesLost = copies.Missing, copies.Lost
	n.Load = a.load()
	mqtt := "mqtt"
	if c.MQTT.TLS() {
		mqtt = "mqtts"
	}
	n.MQTT = a.reachedBy("mqtt", c.Advertise.MQTT, mqtt, "")
	n.MQTTS = a.reachedBy("mqtts", c.Advertise.MQTTS, "mqtts", "")
	n.WS = a.webSocketURL()
	if c.MQTT.TLS() {
		n.MQTT, n.MQTTS = "", cmp.Or(n.MQTTS, n.MQTT)
	}
	return n
}

// reachedBy returns the URL of a listener for clients, or "" if it is not open.
func (a *App) reachedBy(name, advertise, scheme, path string) string {
	at := a.Addr(name)
	switch {
	case at == "":
		return ""
	case strings.Contains(advertise, "://"):
		return advertise
	case advertise != "":
		at = advertise
	default:
		at = a.namedHost(at)
	}
	return scheme + "://" + at + path
}

// namedHost replaces an unspecified address, such as 0.0.0.0, by a name or address of this machine.
func (a *App) namedHost(at string) string {
	host, port, err := net.SplitHostPort(at)
	if err != nil {
		return at
	}
	if ip := net.ParseIP(host); ip == nil || !ip.IsUnspecified() {
		return at
	}
	if c := &a.cfg.Cluster; c.HasPeers() {
		if host, _, err := net.SplitHostPort(c.Reached()); err == nil {
			return net.JoinHostPort(host, port)
		}
	}
	if name, err := os.Hostname(); err == nil {
		return net.JoinHostPort(name, port)
	}
	return at
}

// Servers returns the nodes that accept clients: nodes in the zone first, then the least busy first.
func (a *App) Servers(zone string) []api.Server {
	out := []api.Server{}
	for _, n := range a.roster.Best(zone) {
		out = append(out, api.Server{Node: n.Name, Zone: n.Zone, MQTT: n.MQTT, MQTTS: n.MQTTS, WS: n.WS, Load: n.Load})
	}
	return out
}
