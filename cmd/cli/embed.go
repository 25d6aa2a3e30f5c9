package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// Node is a node that runs beside the other work of a program.
type Node struct {
	app     *app.App
	cancel  context.CancelFunc // begins the shutdown
	stopped chan struct{}
	err     error // read it after stopped is closed
}

// Start is like the command serve, without what belongs to the process: signals, pid file, banner and systemd. It
// returns when the node is ready. With a nil log it logs as serve does.
func (p Program) Start(ctx context.Context, o config.Options, log *slog.Logger) (*Node, error) {
	c, err := loadWithHooks(o, p.Hooks)
	if err != nil {
		return nil, err
	}
	if err := app.Check(c); err != nil {
		return nil, err
	}
	closeLog := func() {}
	if log == nil {
		own, _ := newLogger(c, os.Stderr)
		log, closeLog = own.Logger, own.Close
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	n, err := p.startNode(c, log, cancel)
	if err != nil {
		cancel()
		closeLog()
		return nil, err
	}
	a := n.app
	go func() {
		defer close(n.stopped)
		defer closeLog()
		defer cancel()
		var failure error
		select {
		case <-running.Done():
		case failure = <-a.Failed():
		}
		n.err = shutDown(a, failure, log)
	}()
	select {
	case <-a.Ready():
		return n, nil
	case <-n.stopped:
		return nil, n.err
	case <-ctx.Done():
		return nil, errors.Join(fmt.Errorf("the node did not become ready: %w", context.Cause(ctx)), n.Stop())
	}
}

// Addr returns the address of a listener, or "" if it is not open.
func (n *Node) Addr(listener string) string { return n.app.Addr(listener) }

// Stop shuts the node down and returns the result of Wait.
func (n *Node) Stop() error {
	n.cancel()
	return n.Wait()
}

// Wait returns when the node has stopped. The error is the failure that stopped it, or that of the shutdown.
func (n *Node) Wait() error {
	<-n.stopped
	return n.err
}

// Call makes a call with params in JSON; see app.App.Call.
func (n *Node) Call(ctx context.Context, ns, user, name string, params []byte) ([]byte, error) {
	return n.app.Call(ctx, ns, user, name, params)
}
