// Package shard moves a namespace to a cluster of its own. Calls is the part of the old cluster, and Move that of the new
// one. docs/operate/scaling.md describes the procedure. Calls also lets a restored cluster take over shared objects.
package shard

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/tenants"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/owner"
)

// PauseLength is the longest time for which a move stops a namespace. If the move dies, the old cluster then serves it again.
const PauseLength = 20 * time.Second

// States of a namespace, as the API has them.
const (
	Served  = string(command.NamespaceServed)
	Paused  = string(command.NamespacePaused)
	Moved   = string(command.NamespaceMoved)
	Deleted = string(command.NamespaceDeleted)
)

// Calls shows and changes the states of namespaces, for the admins of a cluster.
type Calls struct {
	Calls   *calls.Calls
	Store   *storage.Store
	Keepers []*owner.Keeper // of the bucket for files and of the backup, if the node has them
}

// Rows returns the rows for the table of calls.
func (c *Calls) Rows() []*rpc.Call {
	return rpc.About("cluster",
		rpc.Define("cluster.namespaces", "GET /cluster/namespaces", auth.ScopeNamespaces,
			"List the namespaces of the cluster, with those that have moved or were deleted", c.list, rpc.NoRPC, rpc.Strong),
		rpc.Define("cluster.namespace.set", "PUT /cluster/namespaces/{namespace}", auth.ScopeAdmin,
			"Pause, redirect, delete or resume a namespace, for `madang namespace`", c.set, rpc.NoRPC, rpc.Conflict),
		rpc.Define("cluster.owners", "GET /cluster/owners", auth.ScopeAdmin,
			"Get which cluster may delete in the bucket for files and in the continuous backup", c.listOwners, rpc.NoRPC),
		rpc.Define("cluster.owners.take", "PUT /cluster/owners", auth.ScopeAdmin,
			"Let a restored cluster delete the files and backups of its original", c.takeOver, rpc.NoRPC, rpc.Conflict),
	)
}

// NamespaceState is a namespace as one cluster knows it.
type NamespaceState struct {
	Namespace string   `json:"namespace" doc:"name of the namespace"`
	State     string   `json:"state" enum:"served,paused,moved,deleted" doc:"whether this cluster serves it"`
	Until     int64    `json:"until,omitempty" doc:"when the pause ends, in ms since the epoch"`
	URLs      []string `json:"urls,omitempty" doc:"of the cluster to which it has moved"`
	Data      string   `json:"data" enum:"stored,deleting,deleted" doc:"whether this cluster has its records"`

	tenants.TenantSettings
	Usage *tenants.TenantCounts `json:"usage,omitempty" doc:"absent until the data of earlier releases is counted"`
}

// NamespaceStates is the list of a cluster's namespaces.
type NamespaceStates struct {
	Namespaces []NamespaceState `json:"namespaces" doc:"in byte order"`
	Applied    uint64           `json:"applied" doc:"index of the last log entry that this node has applied"`
	Cluster    string           `json:"cluster,omitempty" doc:"id of this cluster"`
}

// NamespaceStateInput is a change of a namespace's state.
type NamespaceStateInput struct {
	Namespace string   `json:"namespace,omitempty"`
	State     string   `json:"state" enum:"served,paused,moved,deleted" doc:"deleted also deletes the records of a namespace that has moved"`
	Move      string   `json:"move,omitempty" maxLength:"64" doc:"id of the move, for a pause and its end"`
	Until     int64    `json:"until,omitempty" doc:"with moved: until of the pause, which must not have ended"`
	URLs      []string `json:"urls,omitempty" maxItems:"3" doc:"with moved: the new cluster's https:// URL, and optionally mqtts:// and mqtt://"`
	Confirm   string   `json:"confirm,omitempty" doc:"the name again; needed for all but a move and the end of its pause"`
}

func checkOperator(id auth.Identity) error {
	if !id.Admin || id.Namespace != topic.DefaultNamespace {
		return problem.New(problem.Forbidden, "Only admins of the default namespace may view and change the cluster.")
	}
	return nil
}

func (c *Calls) list(_ context.Context, id auth.Identity, _ struct{}) (out NamespaceStates, err error) {
	if !auth.IsOperator(id) {
		return out, problem.New(problem.Forbidden,
			"Only admins of the default namespace, and API keys with the scope namespaces, may list the namespaces.")
	}
	self, err := c.Store.ClusterIdentity()
	if err != nil {
		return out, c.Calls.StoreError(err)
	}
	out.Cluster = self.ID
	out.Applied, _ = c.Store.Applied()
	names, err := c.names()
	out.Namespaces = make([]NamespaceState, len(names))
	for i, ns := range names {
		out.Namespaces[i] = c.stateOf(ns)
	}
	return out, err
}

// names returns the namespaces that have records or a state, in byte order.
func (c *Calls) names() ([]string, error) {
	stored, err := c.Store.Namespaces()
	if err != nil {
		return nil, c.Calls.StoreError(err)
	}
	return slices.Compact(slices.Sorted(slices.Values(append(stored, c.Store.PlacedNamespaces()...)))), nil
}

func (c *Calls) stateOf(ns string) NamespaceState {
	p := c.Store.Placement(ns)
	out := NamespaceState{Namespace: ns, State: string(p.State), URLs: p.URLs, Data: "stored"}
	out.TenantSettings, out.Usage = tenants.SettingsOf(c.Store, ns), tenants.CountsOf(c.Store, ns)
	switch {
	case p.State == command.NamespacePaused:
		out.Until = p.Until
	case p.IsDropping:
		out.Data = "deleting"
	case p.IsDropped:
		out.Data = "deleted"
	}
	return out
}

func (c *Calls) set(ctx context.Context, id auth.Identity, in NamespaceStateInput) (NamespaceState, error) {
	if err := checkOperator(id); err != nil {
		return NamespaceState{}, err
	}
	if err := c.check(&in); err != nil {
		return NamespaceState{}, err
	}
	_, err := c.Calls.Write(ctx, &command.Place{
		NS: in.Namespace, State: command.NamespaceState(in.State), Move: in.Move, For: PauseLength.Milliseconds(), Until: in.Until,
		URLs: in.URLs, IsConfirmed: in.Confirm != "",
	})
	return c.stateOf(in.Namespace), err
}

func (c *Calls) check(in *NamespaceStateInput) error {
	names, err := c.names()
	switch {
	case err != nil:
		return err
	case !topic.ValidNamespace(in.Namespace), in.State != Served && !slices.Contains(names, in.Namespace):
		return problem.New(problem.NotFound, "This cluster has no namespace %.60q; see `madang namespace list`.", in.Namespace)
	case in.Namespace == topic.DefaultNamespace:
		return problem.New(problem.Conflict, "The default namespace stays in its cluster, since it has the admins, the guests and the plain topics.")
	case in.Confirm != "" && in.Confirm != in.Namespace:
		return problem.New(problem.BadPayload, "confirm must be the name of the namespace; nothing was changed.")
	case in.State == Paused && in.Move == "":
		return problem.New(problem.BadPayload, "A pause needs the id of its move; use `madang namespace move`.")
	case in.State == Moved:
		return CheckURLs(in.URLs)
	}
	return nil
}

// CheckURLs refuses addresses that clients could not follow. The first is for HTTP and WebSocket, and the others for MQTT.
func CheckURLs(urls []string) error {
	const longest = 200 // with the name of the namespace, a URL fits into the detail of a refusal
	isValid, schemes := len(urls) > 0, []string{"https", "http"}
	for _, text := range urls {
		u, err := url.Parse(text)
		isValid = isValid && err == nil && slices.Contains(schemes, u.Scheme) && strings.HasPrefix(text, u.Scheme) && u.Hostname() != "" &&
			u.User == nil && (u.Path == "" || u.Scheme[0] == 'h') && !strings.ContainsAny(text, `?# "\`) && !strings.HasSuffix(text, "/") &&
			len(text) <= longest
		schemes = []string{"mqtts", "mqtt"}
	}
	if !isValid {
		return problem.New(problem.BadPayload, "The new cluster needs a URL such as https://shop.example.com, without a slash at its end. "+
			"mqtts://HOST:PORT and mqtt://HOST:PORT may follow it.")
	}
	return nil
}
