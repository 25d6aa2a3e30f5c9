// Package tenants has the calls with which the operator creates, limits and suspends namespaces, and reads their usage.
// docs/operate/tenants.md describes them. Package shard moves and deletes namespaces.
package tenants

import (
	"cmp"
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	monthsShown = 24
	maxLimit    = 1<<53 - 1 // the largest integer that JSON clients represent exactly
)

// Service implements the calls. It is safe for concurrent use.
type Service struct {
	calls       *calls.Calls
	store       *storage.Store
	connections *peer.Question[string, int]
}

// New returns the service. connections returns this node's number of connections in a namespace.
func New(c *calls.Calls, store *storage.Store, peers *peer.Peers, connections func(ns string) int) (*Service, error) {
	question, err := peer.Define(peers, "connections", func(_ context.Context, ns string) int { return connections(ns) })
	return &Service{calls: c, store: store, connections: question}, err
}

// Rows returns the rows for the table of calls.
func (s *Service) Rows() []*rpc.Call {
	return rpc.About("namespace",
		rpc.Define("namespaces.put", "PUT /namespaces/{namespace}", auth.ScopeNamespaces,
			"Create, limit, suspend or resume a namespace, as the operator\n"+
				"What the body leaves out stays as it is. The call is idempotent.", s.put, rpc.NoRPC, rpc.Conflict),
		rpc.Define("namespaces.usage", "GET /namespaces/{namespace}/usage", auth.ScopeNamespaces,
			"Get the usage and the limits of a namespace, as the operator or its admin",
			s.usage, rpc.NoRPC, rpc.Strong, rpc.Conflict),
	)
}

// TenantSettings are the operator's settings for a namespace.
type TenantSettings struct {
	CreatedAt    int64 `json:"created_at,omitempty" doc:"when namespaces.put created it, in ms since the epoch"`
	Suspended    bool  `json:"suspended,omitempty" doc:"nobody can log in to the namespace"`
	MaxUsers     int64 `json:"max_users,omitempty" doc:"the most users; absent = no limit"`
	MaxFileBytes int64 `json:"max_file_bytes,omitempty" doc:"the most bytes of all files; absent = no limit"`
}

// SettingsOf returns the operator's settings for a namespace.
func SettingsOf(store *storage.Store, ns string) TenantSettings {
	t := store.Tenant(ns)
	return TenantSettings{
		CreatedAt: t.CreatedAt, Suspended: t.SuspendedAt != 0, MaxUsers: t.MaxUsers, MaxFileBytes: t.MaxFileBytes,
	}
}

// TenantCounts are the counters of a namespace.
type TenantCounts struct {
	Users        int64 `json:"users" doc:"users who have a profile or have logged in, without deleted ones"`
	Rooms        int64 `json:"rooms" doc:"rooms, direct ones included"`
	Messages     int64 `json:"messages" doc:"stored messages; the stub of a deleted one counts too"`
	MessageBytes int64 `json:"message_bytes" doc:"bytes of all entries in rooms, as retention counts them"`
	FileBytes    int64 `json:"file_bytes" doc:"bytes of the files and their thumbnails"`
}

// CountsOf returns the counters of a namespace, or nil until the cluster has counted the data of earlier releases.
func CountsOf(store *storage.Store, ns string) *TenantCounts {
	if store.IsCountingUsage() {
		return nil
	}
	return new(TenantCounts(store.Usage(ns)))
}

// TenantInput are the params of namespaces.put. nil leaves a setting unchanged.
type TenantInput struct {
	Namespace    string `json:"namespace" doc:"name of the namespace"`
	Suspended    *bool  `json:"suspended,omitempty" doc:"true refuses all logins and stops pushes; false resumes"`
	MaxUsers     *int64 `json:"max_users,omitempty" doc:"the most users; 0 = no limit"`
	MaxFileBytes *int64 `json:"max_file_bytes,omitempty" doc:"the most bytes of all files; 0 = no limit"`

	Rules *calls.NamespaceSetInput `json:"rules,omitempty" doc:"as in namespace.set; its admins can change them"`
}

// Tenant is the result of namespaces.put.
type Tenant struct {
	Namespace string `json:"namespace" doc:"name of the namespace"`
	Created   bool   `json:"created" doc:"this is the first namespaces.put for it"`
	TenantSettings
}

func (s *Service) put(ctx context.Context, id auth.Identity, in TenantInput) (Tenant, error) {
	if !auth.IsOperator(id) {
		return Tenant{}, problem.New(problem.Forbidden, "Only the operator can create, limit and suspend namespaces: "+
			"an admin of the default namespace, or an API key with the scope namespaces.")
	}
	if err := in.check(); err != nil {
		return Tenant{}, err
	}
	if in.Suspended != nil && *in.Suspended { // A mistyped name must not look like a suspended customer.
		if err := s.calls.AwaitTenant(ctx, id, in.Namespace); err != nil {
			return Tenant{}, err
		}
	}
	rules, err := cmp.Or(in.Rules, &calls.NamespaceSetInput{}).Command()
	if err != nil {
		return Tenant{}, err
	}
	res, err := s.calls.Write(ctx, &command.PutNamespace{
		NS: in.Namespace, Rules: *rules, MaxUsers: in.MaxUsers, MaxFileBytes: in.MaxFileBytes, IsSuspended: in.Suspended,
	})
	if err != nil {
		return Tenant{}, err
	}
	err = s.calls.Settle(ctx, func() (bool, error) { return s.store.Rules(in.Namespace).Ver >= res.Version(), nil })
	return Tenant{Namespace: in.Namespace, Created: res.Created, TenantSettings: SettingsOf(s.store, in.Namespace)}, err
}

func (in *TenantInput) check() error {
	isOutOfRange := func(limit *int64) bool { return limit != nil && (*limit < 0 || *limit > maxLimit) }
	switch {
	case !topic.ValidNamespace(in.Namespace):
		return problem.New(problem.BadPayload, "namespace must be 1-%d of A-Z a-z 0-9 . _ : -", topic.MaxNamespace)
	case in.Namespace == topic.DefaultNamespace:
		return problem.New(problem.Conflict, "namespace: the default namespace has the operators, so it cannot be "+
			"limited or suspended; change its rules with PATCH /namespace.")
	case isOutOfRange(in.MaxUsers):
		return problem.New(problem.BadPayload, "max_users must be 0 for no limit, or a positive number below 2^53.")
	case isOutOfRange(in.MaxFileBytes):
		return problem.New(problem.BadPayload, "max_file_bytes must be 0 for no limit, or a positive number below 2^53.")
	}
	return nil
}

// UsageInput are the params of namespaces.usage.
type UsageInput struct {
	Namespace string `json:"namespace" doc:"name of the namespace"`
}

// TenantUsage is the result of namespaces.usage.
type TenantUsage struct {
	Namespace string `json:"namespace" doc:"name of the namespace"`
	TenantCounts

	ActiveUsers []ActiveMonth `json:"active_users" doc:"the last 24 months that had active users, oldest first"`
	Connections int           `json:"connections" doc:"open MQTT connections on all nodes"`
	Silent      []string      `json:"silent,omitempty" doc:"nodes that did not answer, whose connections are missing"`

	TenantSettings
}

// ActiveMonth has the number of users who were connected in a month.
type ActiveMonth struct {
	Month string `json:"month" doc:"in UTC, such as 2027-01"`
	Users int64  `json:"users" doc:"different users who were connected over MQTT"`
}

func (s *Service) usage(ctx context.Context, id auth.Identity, in UsageInput) (TenantUsage, error) {
	ns := in.Namespace
	if err := s.calls.CheckTenantReader(id, ns); err != nil {
		return TenantUsage{}, err
	}
	counts := CountsOf(s.store, ns)
	if counts == nil {
		return TenantUsage{}, problem.New(problem.Conflict,
			"The cluster is still counting the data of earlier releases; try again in a few minutes.")
	}
	out := TenantUsage{
		Namespace: ns, TenantCounts: *counts, TenantSettings: SettingsOf(s.store, ns), ActiveUsers: []ActiveMonth{},
	}
	err := s.store.ActiveUsers(ns, storage.MonthOf(s.store.Now())-monthsShown+1, func(m storage.Month, users int64) {
		out.ActiveUsers = append(out.ActiveUsers, ActiveMonth{Month: m.String(), Users: users})
	})
	if err != nil {
		return TenantUsage{}, s.calls.StoreError(err)
	}
	answers, silent := s.connections.AskAll(ctx, ns)
	for _, a := range answers {
		out.Connections += a.Value
	}
	out.Silent = silent
	return out, nil
}
