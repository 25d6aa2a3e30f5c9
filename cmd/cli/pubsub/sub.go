package pubsub

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/eclipse/paho.golang/paho"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// NewSubCommand returns the command sub.
func NewSubCommand() *cobra.Command {
	f := newClientFlags("connect", "subscribe", "disconnect", "will")
	var style printFlags
	var topics []string
	var count int
	var wait uint
	var keep bool
	cmd := &cobra.Command{
		Use:   "sub -t TOPIC [-C COUNT] [-v | -F FORMAT]",
		Short: "Subscribe and print messages",
		Long: "Subscribe and print the payload of each message in a line, until interrupted.\n" +
			"The exit code is 1 if a subscription is refused or the connection ends. The reason goes to stderr.\n" +
			tokenHelp + "\n\n" + formatHelp + "\n\n" + f.properties.help(),
		RunE: f.withFlags(func(cmd *cobra.Command) error {
			expiry := uint32(0)
			switch {
			case len(topics) == 0:
				return shell.Usagef("no topic: give -t")
			case count < 0:
				return shell.Usagef("-C %d: the number of messages must not be negative", count)
			case keep && f.clientID == "":
				return shell.Usagef("-c needs -i: a session is kept under its client id")
			case keep:
				expiry = forever
			}
			ctx, cancel := cmd.Context(), context.CancelFunc(func() {})
			if wait > 0 {
				ctx, cancel = context.WithTimeout(ctx, time.Duration(wait)*time.Second)
			}
			defer cancel()
			if err := checkLength("-t", topics...); err != nil {
				return err
			}
			p, err := style.newPrinter(cmd, count)
			if err != nil {
				return err
			}
			l, err := f.connect(ctx, expiry, p.print)
			if err != nil {
				return err
			}
			defer l.close()
			if err := f.subscribe(l, topics); err != nil {
				return err
			}
			select {
			case err := <-p.done:
				return err
			case <-l.ctx.Done():
			}
			if ctx.Err() == nil {
				return context.Cause(l.ctx)
			}
			if errors.Is(ctx.Err(), context.DeadlineExceeded) && count > 0 {
				return fmt.Errorf("fewer than %d messages within %d s", count, wait)
			}
			return nil
		}),
	}
	f.register(cmd)
	cmd.Flags().StringArrayVarP(&topics, "topic", "t", nil, "topic `filter`; can be repeated")
	cmd.Flags().IntVarP(&count, "count", "C", 0, "end after this many messages (`number`)")
	cmd.Flags().UintVarP(&wait, "wait", "W", 0, "end after this many `seconds`")
	style.register(cmd)
	cmd.Flags().BoolVarP(&keep, "keep", "c", false, "keep the session and resume it next time (needs -i)")
	cmd.Flags().BoolVar(&keep, "disable-clean-session", false, "the same as -c")
	return cmd
}

func (f *clientFlags) subscribe(l *link, topics []string) error {
	s := &paho.Subscribe{}
	s.InitProperties(f.properties["subscribe"])
	for _, t := range topics {
		s.Subscriptions = append(s.Subscriptions, paho.SubscribeOptions{Topic: t, QoS: f.QoS})
	}
	ack, err := l.client.Subscribe(l.ctx, s)
	if ack == nil {
		return l.explain(err)
	}
	text := ""
	if ack.Properties != nil {
		text = ack.Properties.ReasonString
	}
	for i, code := range ack.Reasons {
		if code >= 0x80 && i < len(topics) {
			return fmt.Errorf("subscription to %s refused: %s", topics[i], reason(code, text))
		}
	}
	return err
}
