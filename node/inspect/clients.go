package inspect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	maxClients = 100
	maxFilters = 20 // of one device in an answer
)

// ClientsInput are the params of Clients.
type ClientsInput struct {
	Sort  string `json:"sort,omitempty" enum:"lag,queued,received,sent,throttled,refused" doc:"the figure whose highest values come first; lag by default"`
	Query string `json:"q,omitempty" doc:"only connections whose user, device or address contains this, ignoring case"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"number of connections, 100 by default and at most"`
}

// ClientRow is one MQTT connection. Its counters begin at its CONNECT.
type ClientRow struct {
	Node        string `json:"node"`
	User        string `json:"user"`
	Device      string `json:"device"`
	Addr        string `json:"addr" doc:"address of the client"`
	Listener    string `json:"listener" doc:"the listener that accepted it"`
	Protocol    string `json:"protocol"`
	ConnectedAt int64  `json:"connected_at" doc:"when it connected, in ms since the epoch"`
	Received    uint64 `json:"received" doc:"PUBLISH packets from the client"`
	Sent        uint64 `json:"sent" doc:"PUBLISH packets to the client"`
	Refused     uint64 `json:"refused" doc:"its publishes that were refused"`
	Throttled   uint64 `json:"throttled" doc:"its packets that a rate limit delayed"`
	Queued      uint64 `json:"queued" doc:"bytes that wait for its socket"`
	Lag         uint64 `json:"lag" doc:"entries that wait because its window or socket is full"`

	Filters []string `json:"filters,omitempty" doc:"its first 20 subscriptions in chat; only with q"`
}

// ClientList has the connections with the highest values of a figure.
type ClientList struct {
	Clients []ClientRow `json:"clients" doc:"the connections, highest value first"`
	Silent  []string    `json:"silent" doc:"nodes that did not answer"`
}

type clientsQuestion struct {
	NS string `json:"ns"`
	ClientsInput
}

// scores has the figures by which clients can be sorted.
var scores = map[string]func(broker.ClientCounts) uint64{
	"lag":       func(c broker.ClientCounts) uint64 { return c.Lag },
	"queued":    func(c broker.ClientCounts) uint64 { return c.Queued },
	"received":  func(c broker.ClientCounts) uint64 { return c.Received },
	"sent":      func(c broker.ClientCounts) uint64 { return c.Sent },
	"throttled": func(c broker.ClientCounts) uint64 { return c.Throttled },
	"refused":   func(c broker.ClientCounts) uint64 { return c.Refused },
}

func (r *ClientRow) counts() broker.ClientCounts {
	return broker.ClientCounts{Received: r.Received, Sent: r.Sent, Refused: r.Refused, Throttled: r.Throttled, Lag: r.Lag, Queued: r.Queued}
}

// Clients returns the connections of the caller's namespace with the highest values of a figure, over all nodes.
func (s *Service) Clients(ctx context.Context, id auth.Identity, in ClientsInput) (out ClientList, err error) {
	if err := requireAdmin(id); err != nil {
		return out, err
	}
	if in.Limit, err = rpc.PageLimit(in.Limit, maxClients, maxClients); err != nil {
		return out, err
	}
	in.Sort = cmp.Or(in.Sort, "lag")
	score := scores[in.Sort]
	switch {
	case score == nil:
		return out, problem.New(problem.BadPayload, "sort must be lag, queued, received, sent, throttled or refused.")
	case len(in.Query) > maxName:
		return out, problem.New(problem.BadPayload, "q must have at most %d bytes.", maxName)
	}
	answers, silent := s.clients.AskAll(ctx, clientsQuestion{id.Namespace, in})
	rows := []ClientRow{}
	for _, a := range answers {
		rows = append(rows, a.Value...)
	}
	slices.SortFunc(rows, func(a, b ClientRow) int {
		return cmp.Or(cmp.Compare(score(b.counts()), score(a.counts())), strings.Compare(a.User, b.User), strings.Compare(a.Device, b.Device))
	})
	return ClientList{rows[:min(len(rows), in.Limit)], silent}, nil
}

func (s *Service) ownClients(_ context.Context, q clientsQuestion) (rows []ClientRow) {
	score := scores[q.Sort]
	if score == nil {
		return nil // a figure of a newer version
	}
	for _, c := range s.cfg.Broker().TopClients(q.NS, q.Query, score, min(max(q.Limit, 1), maxClients)) {
		n := c.Counts
		rows = append(rows, ClientRow{
			Node: c.Node, User: c.User, Device: c.Device, Addr: c.Address, Listener: c.Listener, Protocol: c.Protocol, ConnectedAt: c.Since,
			Received: n.Received, Sent: n.Sent, Refused: n.Refused, Throttled: n.Throttled, Queued: n.Queued, Lag: n.Lag,
		})
		if q.Query != "" {
			all := c.Filters()
			for _, f := range all[:min(len(all), maxFilters)] {
				rows[len(rows)-1].Filters = append(rows[len(rows)-1].Filters, text.FirstBytes(f.Filter, maxName))
			}
		}
	}
	return rows[:countFitting(rows)]
}
