package app

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	// A round moves each client at most once. Later rounds are for clients that have ignored the server reference.
	rebalanceRounds    = 3
	rebalanceRoundTime = 30 * time.Second
	// rebalancePortions limits the pace: a node moves one such portion of its connections for each rosterEvery.
	rebalancePortions = 50
)

// Rebalance lets each node move its connections above the mean to other nodes. It does not wait for that.
func (a *App) Rebalance(ctx context.Context) error {
	if len(a.roster.serving()) < 2 {
		return asItWas("Fewer than two nodes accept clients; check `madang cluster status`.")
	}
	_, silent := a.askRebalance.AskAll(ctx, struct{}{})
	if len(silent) > 0 {
		return problem.New(problem.OutcomeUnknown,
			"These nodes do not answer, and may keep their clients: %s. Start or upgrade them, and repeat the command.",
			strings.Join(silent, ", "))
	}
	return nil
}

func (a *App) defineRebalanceQuestion() (err error) {
	a.rebalanceAsked = make(chan struct{}, 1)
	a.askRebalance, err = peer.Define(a.node.Peers(), "rebalance", func(context.Context, struct{}) struct{} {
		wakeup.Send(a.rebalanceAsked)
		return struct{}{}
	})
	return err
}

// serveRebalances runs one rebalance at a time.
func (a *App) serveRebalances() {
	for {
		select {
		case <-a.rebalanceAsked:
			for range rebalanceRounds {
				a.rebalanceRound()
			}
		case <-a.ctx.Done():
			return
		}
	}
}

// rebalanceRound moves connections for rebalanceRoundTime, or until the next request.
func (a *App) rebalanceRound() {
	movable, portion := a.broker.Movable(), a.broker.Connections()/rebalancePortions+1
	firstMean := meanConnections(a.roster.serving())
	for range rebalanceRoundTime / rosterEvery {
		if len(a.rebalanceAsked) > 0 || !clock.Sleep(a.ctx, rosterEvery) {
			return
		}
		nodes := a.roster.serving()
		share := max(firstMean, meanConnections(nodes)) // The present mean lacks the clients that are between two nodes.
		emptier := slices.DeleteFunc(nodes, func(n nodeEntry) bool { return n.Connections >= share })
		if len(emptier) == 0 {
			continue
		}
		slices.SortStableFunc(emptier, func(x, y nodeEntry) int { return x.Connections - y.Connections })
		excess := a.broker.Connections() - share
		movable.Move(min(excess, portion), func(transport string) string { return serverReference(emptier, transport) })
	}
}

// meanConnections rounds up, so that the nodes have room for all connections.
func meanConnections(nodes []nodeEntry) int {
	total := 0
	for _, n := range nodes {
		total += n.Connections
	}
	return (total + len(nodes) - 1) / max(len(nodes), 1)
}
