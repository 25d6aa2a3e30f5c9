package broker

import (
	"context"
	"log/slog"
	"time"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Peers sends to other nodes what does not go through the log, at most once. Only Ask blocks.
type Peers interface {
	Watch(key string)   // this node has readers for messages under a key
	Unwatch(key string) // this node has no more readers for them
	Send(key, slot string, data []byte)
	// Ask sends a question to one node, or with node "" to all, and returns the answers that come within a moment.
	Ask(ctx context.Context, node string, question []byte) [][]byte
}

// Authenticator finds the identity of a connection. Its errors are *auth.Refusal.
type Authenticator interface {
	Authenticate(ctx context.Context, c auth.Credentials) (auth.Identity, error)
	VerifyToken(ctx context.Context, token string) (auth.Identity, error)
	// OnDevice binds an identity to a client id. The error says why the identity has ended on that device.
	OnDevice(id auth.Identity, client string) (auth.Identity, error)
	// Recheck returns the identity with its current rights. The error says why it has ended.
	Recheck(id auth.Identity) (auth.Identity, error)
}

// Calls is the part of *calls.Calls that the broker uses outside of rpc methods.
type Calls interface {
	LogCreated(k storage.RoomKey, user string) // logs a room that a message created
	delivery.Calls
}

// Limits has the configured limits, and one that follows from the memory budget.
type Limits struct {
	limit.Limits
	CrowdHandshakes int // TLS handshakes a second in a crowd, and while memory is tight; 0 = no limit
}

// Config has the parts and settings of a Broker.
type Config struct {
	Node    string
	Boot    uint64
	Version string // for $SYS
	Store   *storage.Store
	Log     command.Log
	Writers *calls.Writers // gives turns while Log is full; nil = a gate of its own
	Peers   Peers          // nil = a single node
	Members func() int     // counts the nodes of the cluster; nil = a single node
	Auth    Authenticator
	Rules   *publish.Rules
	Calls   Calls
	Table   *rpc.Table         // the rpc methods
	Streams publish.Streams    // nil = none
	Before  *beforesend.Client // the before-send hook; nil = none
	Quotas  *quota.Quotas      // what a user, or a guest's address, may send; nil = no limits
	Logins  *quota.Quotas      // how often an address may connect; nil = no limits
	// Visibility decides who gets the presence and the receipts of other users.
	Visibility presence.Visibility
	// PlainQuotas limits what a device may send to plain topics; nil = no limits.
	PlainQuotas *quota.Quotas
	// Addresses limits what all clients of an address may send together; nil = no limits.
	Addresses *quota.Quotas
	// OnCheers gets the new cheers of all rooms once a second, and must not block or change them. It may be nil.
	OnCheers func(map[storage.RoomKey]map[string]uint64)

	Backends *gate.Backends  // records the addresses of clients with an API key; nil = not recorded
	Refusals *limit.Refusals // counts refusals by limit; nil = not counted
	Ready    <-chan struct{} // closed when the node may serve
	// UserNews is called when the number of a user's online devices, over all nodes, changes. nil = not called.
	UserNews func(ns, user string, devices int)
	// Elsewhere returns a server reference (MQTT 5, 4.13) for clients of a transport, "" = none.
	Elsewhere func(transport string) string
	Limits    Limits // initial limits; see SetLimits
	Logger    *slog.Logger
	Events    *logs.Events // nil = not recorded

	LineageID func() string // for clients that ask in their CONNECT; nil = none

	PresenceGrace time.Duration // how long a device stays online after its connection broke without DISCONNECT
	LiveTTL       time.Duration
	TypingTTL     time.Duration

	CopyPerID bool // a plain message that matches several filters is sent once for each subscription identifier

	Cores   float64 // CPU limit of the node; 0 = none
	Workers int     // 0 = one for two processors
	Alone   bool    // one system call for each send, even where the kernel can batch them
}
