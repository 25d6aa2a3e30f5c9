package app

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/alert"
)

// nodeEntry is the entry that a node sends about itself. Addresses are URLs, "" if the listener is not open.
type nodeEntry struct {
	Name        string  `json:"node"`
	Zone        string  `json:"zone,omitempty"`
	MQTT        string  `json:"mqtt,omitempty"`
	MQTTS       string  `json:"mqtts,omitempty"`
	WS          string  `json:"ws,omitempty"`
	Connections int     `json:"connections"`
	Load        float64 `json:"load"` // connections as a share of the node's limit
	Draining    bool    `json:"draining,omitempty"`
	Full        bool    `json:"full,omitempty"` // the disk is full or hangs: the node should not get clients
	Version     string  `json:"version,omitempty"`
	Level       int     `json:"level,omitempty"` // newest level that this version supports; 0 means 1

	IsStalled bool           `json:"stalled,omitempty"`   // the disk hangs
	Transfers map[string]int `json:"transfers,omitempty"` // see cluster.Node.Transfers

	FilesMissing int `json:"files_missing,omitempty"`
	FilesLost    int `json:"files_lost,omitempty"`

	StartedAt   int64   `json:"started_at,omitempty"` // 0 = the node has not reported
	Applied     uint64  `json:"applied,omitempty"`
	Lag         uint64  `json:"lag,omitempty"` // the highest Applied that the node has received, less its own
	IsBehind    bool    `json:"leaderless,omitempty"`
	UsersOnline int     `json:"users_online,omitempty"`
	CPU         float64 `json:"cpu,omitempty"`
	MemoryBytes uint64  `json:"memory_bytes,omitempty"`
	DiskFree    uint64  `json:"disk_free_bytes,omitempty"`
	DiskTotal   uint64  `json:"disk_total_bytes,omitempty"`
	StoreBytes  uint64  `json:"store_bytes,omitempty"`

	Alerts *alert.Report `json:"alerts,omitempty"`
}

const (
	// rosterEvery is the interval at which a node sends its entry.
	rosterEvery = time.Second
	// rosterFresh is how long an entry is valid.
	rosterFresh = 4 * time.Second

	fullLoad     = 0.95 // load from which a node gets no more clients
	loadSteps    = 10   // load is compared in steps of 1/loadSteps, so that clients spread over similar nodes
	mostReferred = 3    // number of nodes in a server reference
)

// roster holds the addresses and the load of the nodes in a cluster. Clients use it to choose a server, and the broker
// to redirect clients. Each node sends its entry every second, without the log. Entries expire after a few seconds, and
// no stored data depends on them. Its methods are safe for concurrent use.
type roster struct {
	self    func() nodeEntry
	onEntry func(nodeEntry) // called for each entry of another node; nil = none

	mu     sync.Mutex
	others map[string]receivedEntry
	// origins has the last web origin of each other node. It outlasts the entry: the pages of a dead node need it.
	origins map[string]string
}

type receivedEntry struct {
	node nodeEntry
	at   time.Time // of clock.Now, compared by its monotonic reading
}

// newRoster returns a roster. self returns the current entry of this node.
func newRoster(self func() nodeEntry) *roster {
	return &roster{self: self, others: map[string]receivedEntry{}, origins: map[string]string{}}
}

// Own returns the name and the encoded entry of this node.
func (r *roster) Own() (name string, data []byte) {
	n := r.self()
	data, _ = json.Marshal(n) // strings and numbers: never fails
	return n.Name, data
}

// update stores the entry of another node.
func (r *roster) update(name string, data []byte) {
	var n nodeEntry
	if json.Unmarshal(data, &n) != nil || n.Name != name {
		return // an incompatible version
	}
	if r.onEntry != nil {
		r.onEntry(n)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.others[name] = receivedEntry{n, clock.Now()}
	r.origins[name] = transport.WebOrigin(n.WS)
}

// originOf returns the last web origin of another node, or "" if none is known.
func (r *roster) originOf(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.origins[name]
}

// All returns all known nodes: this node first, the rest sorted by name.
func (r *roster) All() []nodeEntry {
	out := []nodeEntry{r.self()}
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, t := range r.others {
		if clock.Since(t.at) > rosterFresh {
			delete(r.others, name)
			continue
		}
		out = append(out, t.node)
	}
	slices.SortFunc(out[1:], func(a, b nodeEntry) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// hasOther reports whether the valid entry of another node matches.
func (r *roster) hasOther(matches func(*nodeEntry) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.others {
		if clock.Since(t.at) <= rosterFresh && matches(&t.node) {
			return true
		}
	}
	return false
}

// newestApplied returns the highest index that another node has reported as applied.
func (r *roster) newestApplied() (index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.others {
		index = max(index, t.node.Applied)
	}
	return index
}

// Best returns the nodes that accept clients: nodes in the zone first, then the least busy first. Nodes with a similar
// load come in random order. Nodes that are behind come last.
func (r *roster) Best(zone string) []nodeEntry {
	out := slices.DeleteFunc(r.All(), func(n nodeEntry) bool { return n.Draining || n.Full || n.Load >= fullLoad })
	rand.Shuffle(len(out), func(i, j int) { out[i], out[j] = out[j], out[i] })
	slices.SortStableFunc(out, func(a, b nodeEntry) int {
		if a.IsBehind != b.IsBehind {
			if a.IsBehind {
				return 1
			}
			return -1
		}
		if here := zone != "" && a.Zone == zone; zone != "" && here != (b.Zone == zone) {
			if here {
				return -1
			}
			return 1
		}
		return int(a.Load*loadSteps) - int(b.Load*loadSteps)
	})
	return out
}

// serving returns the nodes that accept clients and are not behind.
func (r *roster) serving() []nodeEntry {
	return slices.DeleteFunc(r.Best(""), func(n nodeEntry) bool { return n.IsBehind })
}

// Elsewhere returns the server reference (MQTT 5, section 4.13) for a client that has to move to another node.
// transport is that of the client: see Conn.Transport. The reference names up to three nodes, the best first. It is ""
// if no other node accepts clients.
func (r *roster) Elsewhere(transport string) string {
	me := r.self()
	others := slices.DeleteFunc(r.Best(me.Zone), func(n nodeEntry) bool { return n.Name == me.Name })
	return serverReference(others, transport)
}

// serverReference names the first nodes that offer a transport.
func serverReference(nodes []nodeEntry, transport string) string {
	var refs []string
	for _, n := range nodes {
		ref := ""
		switch transport {
		case "tcp":
			ref = strings.TrimPrefix(n.MQTT, "mqtt://")
		case "tls":
			ref = strings.TrimPrefix(n.MQTTS, "mqtts://")
		default:
			ref = n.WS
		}
		if ref != "" && len(refs) < mostReferred {
			refs = append(refs, ref)
		}
	}
	return strings.Join(refs, " ")
}
