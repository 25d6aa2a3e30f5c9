package shard

import (
	"context"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// Owners says which clusters may delete the objects that this cluster uses.
type Owners struct {
	Cluster   string       `json:"cluster" doc:"id of this cluster"`
	Places    []PlaceOwner `json:"places" doc:"those in the configuration of this node"`
	Postponed int          `json:"postponed" doc:"deleted files whose objects wait in the bucket"`
}

// PlaceOwner is the owner of the bucket for files, or of the continuous backup.
type PlaceOwner struct {
	Place  string `json:"place" enum:"files.s3.url,backup.url" doc:"its key in the configuration"`
	Owner  string `json:"owner" doc:"id of the cluster that may delete there"`
	Reason string `json:"reason,omitempty" doc:"why this cluster waits; absent if it is the owner"`
}

// TakeOverInput confirms a takeover.
type TakeOverInput struct {
	Confirm   string `json:"confirm,omitempty" doc:"id of this cluster, as cluster.owners returns it"`
	Namespace string `json:"namespace,omitempty" doc:"also take its files from the cluster to which it had moved"`
}

func (c *Calls) listOwners(ctx context.Context, id auth.Identity, _ struct{}) (out Owners, err error) {
	if err := checkOperator(id); err != nil {
		return out, err
	}
	self, err := c.Store.ClusterIdentity()
	if err == nil {
		err = c.Store.EachPostponed(func(command.Object) error {
			out.Postponed++
			return nil
		})
	}
	if err != nil {
		return out, c.Calls.StoreError(err)
	}
	out.Cluster, out.Places = self.ID, []PlaceOwner{}
	for _, k := range c.Keepers {
		v, err := k.Look(ctx)
		if err != nil {
			return out, problem.New(problem.NoQuorum, "Cannot read the owner of %s: %v.", k.Key, err)
		}
		reason, _ := v.Reason()
		out.Places = append(out.Places, PlaceOwner{Place: k.Key, Owner: v.Owner.Cluster, Reason: reason})
	}
	return out, nil
}

func (c *Calls) takeOver(ctx context.Context, id auth.Identity, in TakeOverInput) (Owners, error) {
	before, err := c.listOwners(ctx, id, struct{}{})
	if err == nil {
		err = c.checkTakeOver(in, before.Cluster)
	}
	if err != nil {
		return Owners{}, err
	}
	for _, k := range c.Keepers {
		if err := k.TakeOver(ctx, in.Namespace); err != nil {
			return Owners{}, problem.New(problem.NoQuorum, "Cannot take over %s: %v; repeat the call.", k.Key, err)
		}
	}
	return c.listOwners(ctx, id, struct{}{})
}

func (c *Calls) checkTakeOver(in TakeOverInput, cluster string) error {
	switch {
	case len(c.Keepers) == 0:
		return problem.New(problem.Conflict, "This node has neither files.s3.url nor backup.url; ask a node that has them.")
	case in.Confirm != cluster:
		return problem.New(problem.BadPayload, "This cluster would delete files and backups that its original needs. "+
			"If it is production, confirm with its id, %s; nothing was changed.", cluster)
	case in.Namespace == "":
	case !topic.ValidNamespace(in.Namespace):
		return problem.New(problem.BadPayload, "namespace must be the name of a namespace; see `madang namespace list`.")
	case c.Store.Placement(in.Namespace).State == command.NamespaceMoved:
		return problem.New(problem.Conflict, "Namespace %q has moved, so its files stay with its new cluster.", in.Namespace)
	}
	return nil
}
