package cli

import (
	"net"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/bench"
	"github.com/madang-chat/madang/cmd/cli/pubsub"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

type hostileFlags struct {
	benchFlags
	at string
}

func newBenchStormCommand() *cobra.Command {
	var f hostileFlags
	o := bench.Hostile{}
	cmd := &cobra.Command{
		Use: "storm", Short: "Measure how a reconnect storm affects readers", Args: shell.ExactArgs(0),
		Long: "Stored sessions lose their connections together and reconnect without back-off, while other clients read.",
		RunE: func(cmd *cobra.Command, _ []string) error { return f.hostile(cmd, &o) },
	}
	registerHostile(cmd, &f, &o)
	cmd.Flags().IntVar(&o.Sessions, "sessions", 10000, "`sessions` that reconnect")
	cmd.Flags().IntVar(&o.Turns, "turns", 1, "how `often`")
	return cmd
}

func newBenchFloodCommand() *cobra.Command {
	var f hostileFlags
	o := bench.Hostile{}
	cmd := &cobra.Command{
		Use: "flood", Short: "Measure how flooding clients affect readers", Args: shell.ExactArgs(0),
		Long: "Clients repeat one message at full speed and reconnect without back-off, while other clients read.",
		RunE: func(cmd *cobra.Command, _ []string) error { return f.hostile(cmd, &o) },
	}
	registerHostile(cmd, &f, &o)
	cmd.Flags().IntVar(&o.Floods, "floods", 1, "`clients` that flood")
	cmd.Flags().IntVar(&o.Turns, "turns", 5, "how `often` to measure, each time without and with the flood")
	cmd.Flags().StringVarP(&o.FloodTopic, "topic", "t", "", "`topic` of the flood (default: that of room bench-1)")
	cmd.Flags().StringVarP(&o.FloodMessage, "message", "m", `{"cid":"again","data":{"text":"again"}}`, "`message` of the flood")
	return cmd
}

func registerHostile(cmd *cobra.Command, f *hostileFlags, o *bench.Hostile) {
	f.register(cmd)
	fl := cmd.Flags()
	fl.IntVarP(&o.Readers, "count", "c", 50, "`readers`")
	fl.IntVar(&o.Publishers, "publishers", 10, "`publishers`")
	fl.Float64Var(&o.Rate, "rate", 200, "`messages` a second over all publishers")
	fl.IntVarP(&o.Size, "size", "s", 128, "`bytes` of a message")
	fl.DurationVarP(&o.Each, "duration", "d", 2*time.Second, "how `long` each measurement lasts")
	fl.StringVar(&f.at, "at", "", "`host:port` of another broker for the hostile clients, to measure only their load on the machine")
}

func (f *hostileFlags) hostile(cmd *cobra.Command, o *bench.Hostile) (err error) {
	if f.User == "" {
		f.User, f.Password = "bench-%i", "bench" // one user per client, since limits apply per user
	}
	if f.URL != "" || f.tls || f.ws {
		return shell.Usagef("%s measures over plain TCP: give the address with -h and -p", cmd.Name())
	}
	if flag := f.TLSFlag(); flag != "" {
		return shell.Usagef("%s asks for TLS, but %s measures over plain TCP", flag, cmd.Name())
	}
	if o.Target, err = f.broker(); err != nil {
		return err
	}
	if f.at != "" {
		host, number, err := net.SplitHostPort(f.at)
		port, bad := strconv.ParseUint(number, 10, 16)
		if err != nil || bad != nil || host == "" || port == 0 {
			return shell.Usagef("--at: %q is not host:port", f.at)
		}
		if port == pubsub.PortTLS {
			return shell.Usagef("--at %s: port %d is for TLS, and %s measures over plain TCP", f.at, pubsub.PortTLS, cmd.Name())
		}
		o.At.Host, o.At.Port = host, uint16(port)
	}
	send, read := new(topicFlags).get(f.plain)
	o.SendTopic, o.ReadTopic = room(send, 0), room(read, 0)
	o.SessionTopic = room(read, 2)
	if o.FloodTopic == "" {
		o.FloodTopic = room(send, 1)
	}
	return f.run(cmd, &o.Progress, o)
}
