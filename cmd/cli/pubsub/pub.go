package pubsub

import (
	"fmt"

	"github.com/eclipse/paho.golang/paho"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// NewPubCommand returns the command pub.
func NewPubCommand() *cobra.Command {
	f := newClientFlags("connect", "publish", "disconnect", "will")
	var source payloadFlags
	var topic, cid string
	var retain, verbose bool
	cmd := &cobra.Command{
		Use:   "pub -t TOPIC (-m MESSAGE | -f FILE | -s | -l | -n)",
		Short: "Publish messages",
		Long: "Publish one message, or each line of stdin, and wait for the acknowledgements.\n" +
			"The exit code is 1 if a message is refused. The reason goes to stderr.\n" +
			"MQTT 3.1 and 3.1.1 have no negative acknowledgement, so a broker may acknowledge a message that it refuses.\n" +
			tokenHelp + "\n\n" + f.properties.help(),
		RunE: f.withFlags(func(cmd *cobra.Command) error {
			switch {
			case topic == "":
				return shell.Usagef("no topic: give -t")
			case source.count(cmd) != 1:
				return shell.Usagef("give either -m or -l, or one of -f, -s and -n")
			case source.lines && cid != "":
				return shell.Usagef("--cid names one message; it cannot be combined with -l")
			case cid != "" && f.version != mqtt5:
				return shell.Usagef("--cid needs MQTT 5; use -V 5")
			}
			if err := checkLength("-t and --cid", topic, cid); err != nil {
				return err
			}
			message, err := source.read(cmd)
			if err != nil {
				return err
			}
			ctx := cmd.Context()
			l, err := f.connect(ctx, 0, nil)
			if err != nil {
				return err
			}
			defer l.close()
			send := func(payload []byte) error {
				p := &paho.Publish{Topic: topic, QoS: f.QoS, Payload: payload, Retain: retain}
				p.InitProperties(f.properties["publish"])
				if cid != "" {
					p.Properties.User.Add("cid", cid)
				}
				return publish(cmd, l, p, verbose)
			}
			if !source.lines {
				return send(message)
			}
			return eachLine(ctx, cmd.InOrStdin(), send)
		}),
	}
	f.register(cmd)
	cmd.Flags().StringVarP(&topic, "topic", "t", "", "`topic`")
	source.register(cmd)
	cmd.Flags().BoolVarP(&retain, "retain", "r", false, "ask the broker to retain the message; with -n, delete the retained message")
	cmd.Flags().BoolVarP(&verbose, "verbose", "v", false, "print the seq of each message (QoS 1, MQTT 5)")
	cmd.Flags().StringVar(&cid, "cid", "", "`id` of the message; a repeat with the same id is stored once")
	return cmd
}

// publish sends one message and waits for its acknowledgement.
func publish(cmd *cobra.Command, l *link, p *paho.Publish, verbose bool) error {
	resp, err := l.client.Publish(l.ctx, p)
	if resp != nil && resp.ReasonCode >= 0x80 {
		text := ""
		if resp.Properties != nil {
			text = resp.Properties.ReasonString
		}
		return fmt.Errorf("refused: %s", reason(resp.ReasonCode, text))
	}
	if err != nil {
		return l.explain(err)
	}
	if verbose && resp != nil && resp.Properties != nil {
		if seq := resp.Properties.User.Get("seq"); seq != "" {
			_, err = fmt.Fprintln(cmd.OutOrStdout(), seq)
		}
	}
	return err
}
