package app

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// devSecret authenticates the nodes of --dev to each other. It is public, so --dev listens on loopback only.
const devSecret = "madang --dev: known to everybody"

// openCluster opens the port for other nodes. It does nothing if the node runs without a cluster.
func (a *App) openCluster(cc *cluster.Config, o *Options) error {
	c := &a.cfg.Cluster
	if !c.HasPeers() {
		return nil
	}
	id, err := identityOf(a.cfg)
	if err != nil {
		return err
	}
	listen := a.listen
	if listen == nil {
		listen = func(bind string) (net.Listener, error) { return net.Listen("tcp", bind) }
	}
	ln, err := listen(c.Bind)
	if err != nil {
		return fmt.Errorf("cluster.bind %q: %w", c.Bind, err)
	}
	port := link.NewPort(ln, id, a.log.With("component", "cluster"))
	if o.Dial != nil {
		port.DialWith(o.Dial)
	}
	cc.Port, cc.Address, cc.Seeds = port, c.Reached(), c.Join
	cc.Invited = c.CertFile != ""
	cc.Expect, cc.Replica = c.BootstrapExpect, a.cfg.Node.Role == "replica"
	cc.SetHeartbeat(c.Heartbeat)
	return nil
}

func closePort(p *link.Port) error {
	if p == nil {
		return nil
	}
	return p.Close()
}

// identityOf returns the certificate with which a node authenticates to other nodes. An error of a file begins with its key.
func identityOf(cfg *config.Config) (id *link.Identity, err error) {
	c, name := &cfg.Cluster, nodeName(cfg)
	switch {
	case c.CertFile != "":
		return link.FromFiles(name, c.CertFile, c.KeyFile, c.CAFile)
	case c.SecretFile == "":
		return link.FromSecret(name, []byte(devSecret))
	}
	err = useSecret("cluster.secret_file", c.SecretFile, func(secret []byte) (err error) {
		id, err = link.FromSecret(name, secret)
		return err
	})
	if err == nil && c.OtherSecretFile != "" {
		err = useSecret("cluster.other_secret_file", c.OtherSecretFile, id.AcceptSecret)
	}
	return id, err
}

// useSecret reads the file of a key and passes its secret to use.
func useSecret(key, file string, use func(secret []byte) error) error {
	secret, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	if err := use(bytes.TrimSpace(secret)); err != nil {
		return fmt.Errorf("%s %s: %w", key, file, err)
	}
	return nil
}

// Promote makes a replica a voter.
func (a *App) Promote(ctx context.Context, node string) error {
	return changeProblem(a.node.Promote(ctx, node))
}

// Add lets a node join the cluster. With an address, the leader also connects to the node and gives it a member to
// join.
func (a *App) Add(ctx context.Context, node, address string) error {
	return changeProblem(a.node.Add(ctx, node, address))
}

// Remove removes a node from the cluster. Without force it refuses a running voter while another voter lacks files.
func (a *App) Remove(ctx context.Context, node string, force bool) error {
	if !force && slices.ContainsFunc(a.roster.All(), func(n nodeEntry) bool { return n.Name == node }) {
		if err := a.blobs.CheckRemoval(ctx, node); err != nil {
			return asItWas("Cannot remove %q, because %v; wait until `madang cluster status` shows no missing files, or use --force.", node, err)
		}
	}
	return changeProblem(a.node.Remove(ctx, node))
}

// Transfer hands leadership to a node, or to the best voter if node is empty.
func (a *App) Transfer(ctx context.Context, node string) error {
	for _, n := range a.roster.All() {
		if n.Name == node && (n.Draining || n.Full) {
			return asItWas("Node %q is draining or has a full disk, and would not keep leadership.", node)
		}
	}
	return changeProblem(a.node.Transfer(ctx, node))
}

// Upgrade raises the cluster to the newest level that all its nodes support. The new release may be able to apply
// the commands that an operator has skipped, so Upgrade also stops refusing their retries.
func (a *App) Upgrade(ctx context.Context) error {
	if err := a.node.Upgrade(ctx); err != nil {
		return changeProblem(err)
	}
	return changeProblem(a.allowSkipped(ctx))
}

// changeProblem turns the error of a change into a problem document for the admin.
func changeProblem(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	text = strings.ToUpper(text[:1]) + text[1:]
	switch {
	case errors.Is(err, cluster.ErrUnknown):
		return problem.New(problem.OutcomeUnknown, "The change may have been made; check `madang cluster status` before you repeat it. %s.", text)
	case errors.Is(err, cluster.ErrOtherLeader):
		return problem.New(problem.Conflict, "%s.", text)
	case errors.Is(err, cluster.ErrNotMember):
		return problem.New(problem.NotFound, "%s.", text)
	case errors.Is(err, cluster.ErrNoLeader):
		return problem.New(problem.NoQuorum, "%s.", text)
	}
	return asItWas("%s.", text)
}

// asItWas returns the problem for a refused change, and adds that the cluster is unchanged.
func asItWas(format string, args ...any) error {
	return problem.New(problem.Conflict, format+" The cluster was not changed.", args...)
}

// followUpRounds is the longest chain of follow-ups: that of a contact request can cause one for the answer.
const followUpRounds = 2

// barrier waits until this node has applied everything that any node acknowledged before, and its follow-ups. Inboxes and
// the lists of rooms, contacts and blocks change only with those.
func (a *App) barrier(ctx context.Context) error {
	if err := a.awaitLog(ctx); err != nil {
		return err
	}
	for range followUpRounds {
		if err := a.awaitFollowUp(ctx, a.store.LastOutbox()); err != nil {
			return err
		}
	}
	return nil
}

// awaitFollowUp waits until this node has applied the follow-ups up to an item of the outbox.
func (a *App) awaitFollowUp(ctx context.Context, item uint64) error {
	var watch *storage.Watcher
	for {
		if done, err := a.store.Delivered(item); done || err != nil {
			return err
		}
		if watch == nil { // look again: the follow-up may have come before the watcher
			watch = a.store.WatchFor(func(ch *storage.Changes) bool { return ch.FollowedUp || ch.Reset })
			defer watch.Close()
			continue
		}
		select {
		case <-watch.Wake():
		case <-ctx.Done():
			return problem.New(problem.NoQuorum, "The cluster has not yet updated inboxes and lists after earlier writes; try again.")
		}
	}
}

// awaitLog waits until this node has applied all acknowledged commands. It proposes a command without effect and waits for
// its result, since the log orders it behind all earlier commands.
func (a *App) awaitLog(ctx context.Context) error {
	if a.node.IsLeader() && len(a.node.Members()) == 1 {
		return nil // a single node has applied what it acknowledged
	}
	done := make(chan error, 1)
	a.commands().Propose(a.nodeUp(), func(_ command.Result, err error) { done <- err })
	if a.node.Leader() == "" {
		return problem.New(problem.NoQuorum, "")
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return problem.New(problem.NoQuorum, "")
	}
}

// RotateTokenSecret adds a secret for the cluster's tokens.
func (a *App) RotateTokenSecret(ctx context.Context) error { return a.secrets.Rotate(ctx) }

// RetireTokenSecrets revokes the tokens and links of all secrets but the newest.
func (a *App) RetireTokenSecrets(ctx context.Context) error { return a.secrets.Retire(ctx) }
