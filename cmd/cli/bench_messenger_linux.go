package cli

import (
	"net"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/bench"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

const messengerHelp = `Each user has 10 direct rooms, 3 groups of 10 and one group of 100. All users subscribe at once. Then they type,
write at random times, and mark messages as delivered and read.

The run fails if a reader misses a message or gets one twice. The rooms stay, so use a node with an empty data directory.`

func newBenchMessengerCommand() *cobra.Command {
	f := benchFlags{stored: true}
	o := bench.Messenger{}
	var nodes []string
	cmd := &cobra.Command{
		Use: "messenger", Short: "Measure many users in many quiet rooms, with typing and marks", Args: shell.ExactArgs(0),
		Long: messengerHelp,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Target, err = f.broker(); err != nil {
				return err
			}
			if o.Others, err = f.others(o.Name, nodes); err != nil {
				return err
			}
			o.Plain, o.ConnRate = f.plain, f.connRate
			return f.run(cmd, &o.Progress, &o)
		},
	}
	f.register(cmd)
	fl := cmd.Flags()
	// All clients send their pings at the same time, so the keep alive is longer than a usual run.
	f.version, f.keepAlive = 5, 3600
	fl.Lookup("version").DefValue, fl.Lookup("keepalive").DefValue = "5", "3600"
	fl.StringSliceVar(&nodes, "nodes", nil, "`host:port` of further nodes; the users connect to all nodes in turn")
	fl.IntVarP(&o.Users, "count", "c", 5000, "`users`")
	fl.Float64SliceVar(&o.Rates, "rate", []float64{300}, "`messages` a second over all users; several rates, as in 300,600, run in turn")
	fl.Lookup("rate").DefValue = "300"
	fl.DurationVar(&o.UntilP99, "until-p99", 0, "stop after the first rate whose p99 is not below this `time`")
	fl.BoolVar(&f.progressLines, "progress", false, "print the progress as lines, also if standard error is not a terminal")
	fl.BoolVarP(&o.Clean, "clean", "C", false, "use clean sessions; if false, the broker keeps them (with -V 5 for an hour)")
	fl.BoolVar(&o.Changes, "changes", false, "follow the list of rooms by me/changes, as the library does, and not by head and me/rooms")
	fl.Float64Var(&o.Offline, "offline", 0, "`share` of the users that is offline, such as 0.5; stored sessions catch up at the end")
	fl.Float64Var(&o.Churn, "churn", 0, "`users` a second that leave, and resume their session at another node after 5s")
	fl.Float64Var(&o.History, "history", 0, "`pages` of history that the users read a second; not with --plain")
	fl.BoolVar(&o.Reconnect, "reconnect", false, "connect to another node when a connection is lost; a repeat then does not fail the run")
	fl.Uint64Var(&o.Seed, "seed", 1, "`number` that determines the rooms, the writers and the times")
	fl.DurationVarP(&o.Duration, "duration", "d", 20*time.Second, "how `long` to measure each rate")
	fl.DurationVar(&o.Warmup, "warmup", 5*time.Second, "warm-up `time` before the measurement; at most 2s for a further rate")
	return cmd
}

// others returns the further nodes of a broker. They have the same transport as the URL of the first node.
func (f *benchFlags) others(first string, nodes []string) (all []bench.Target, err error) {
	u, err := url.Parse(first)
	if err != nil {
		return nil, err
	}
	for _, node := range nodes {
		if host, port, err := net.SplitHostPort(node); err != nil || host == "" || port == "" {
			return nil, shell.Usagef("--nodes: %q is not host:port", node)
		}
		other := *f
		u.Host = node
		other.URL, other.tls, other.ws = u.String(), false, false
		t, err := other.broker()
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}
