// Package inspect has the calls with which an admin examines clients and users: connections, events, traces, rights
// and deliveries. They ask all nodes without the log, so they need no majority.
package inspect

import (
	"encoding/json"
	"errors"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Config has the parts of a node that the calls read.
type Config struct {
	Node   string
	Broker func() *broker.Broker // the broker is built after the table of calls
	Peers  *peer.Peers
	Events *logs.Events
	Store  *storage.Store
	Calls  *calls.Calls
	Auth   *auth.Chain
}

// Service implements the calls. It is safe for concurrent use.
type Service struct {
	cfg     Config
	clients *peer.Question[clientsQuestion, []ClientRow]
	events  *peer.Question[eventsQuestion, []UserEvent]
	packets *peer.Question[traceQuestion, traceAnswer]
	devices *peer.Question[deliveryQuestion, []DeviceDelivery]
	traces  recordings
}

// New makes the service and registers its questions to other nodes.
func New(cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, traces: recordings{byID: map[string]*recording{}}}
	var errs [4]error
	s.clients, errs[0] = peer.Define(cfg.Peers, "clients", s.ownClients)
	s.events, errs[1] = peer.Define(cfg.Peers, "user.events", s.ownEvents)
	s.packets, errs[2] = peer.Define(cfg.Peers, "trace", s.ownPackets)
	s.devices, errs[3] = peer.Define(cfg.Peers, "delivery", s.ownDeliveries)
	return s, errors.Join(errs[:]...)
}

// Rows returns the rows for the table of calls.
func (s *Service) Rows() []*rpc.Call {
	return rpc.About("clients",
		rpc.Define("clients", "GET /clients", auth.ScopeAdmin, "List the slowest or busiest connections of all nodes, as an admin",
			s.Clients, rpc.NoRPC),
		rpc.Define("user.events", "GET /users/{user}/events", auth.ScopeAdmin, "List the recent connections and refusals of a user, as an admin",
			s.Events, rpc.NoRPC),
		rpc.Declare("trace", "GET /trace", auth.ScopeAdmin, "Follow the MQTT packets of a user on all nodes, as an admin\n"+
			"The answer is a stream of lines of JSON, without payloads. A line with the field event is about the trace itself."),
		rpc.Define("room.access", "GET /rooms/{room}/access", auth.ScopeAdmin, "Explain whether a user may read a room and write to it, as an admin",
			s.Access, rpc.NoRPC, rpc.Strong),
		rpc.Define("message.delivery", "GET /rooms/{room}/messages/{seq}/delivery", auth.ScopeAdmin,
			"Explain whether a message has reached each device of a user, as an admin or auditor",
			s.Delivery, rpc.NoRPC, rpc.Strong),
	)
}

// maxName is the most bytes of a user's name or a search text.
const maxName = 256

func requireAdmin(id auth.Identity) error {
	if !id.Admin {
		return problem.New(problem.Forbidden, "Only admins examine clients and users.")
	}
	return nil
}

// checkUserCall checks the caller and the user of a call. The user need not be registered.
func checkUserCall(id auth.Identity, user string) error {
	if err := requireAdmin(id); err != nil {
		return err
	}
	if user == "" || len(user) > maxName {
		return problem.New(problem.BadPayload, "user must be the id of a user in your namespace.")
	}
	return nil
}

// countFitting returns how many of the items fit into an answer to another node.
func countFitting[T any](items []T) int {
	left := peer.MaxAnswer - 256 // for the other fields of the answer
	for i := range items {
		b, err := json.Marshal(&items[i])
		if left -= len(b) + 1; left < 0 || err != nil {
			return i
		}
	}
	return len(items)
}
