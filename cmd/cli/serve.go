package cli

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/cgroup"
	"github.com/madang-chat/madang/internal/gcpace"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// stopTime bounds a graceful shutdown. With the last second for raft it takes less than ten; systemd's TimeoutStopSec
// is longer.
const (
	stopTime   = 8 * time.Second
	failedTime = time.Second // for a node that cannot continue and has little left to do
	stopMore   = 1500 * time.Millisecond
)

func (p Program) newServeCommand() *cobra.Command {
	f := configFlags{hooks: p.Hooks}
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run a node",
		Long:  serveHelp(),
		Args:  shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := f.load()
			if err != nil {
				return err
			}
			return withLog(c, cmd.ErrOrStderr(), func(log *slog.Logger, level *slog.LevelVar) error {
				if err := app.Check(c); err != nil {
					return err
				}
				return p.serve(cmd.Context(), &f, c, cmd.OutOrStdout(), log, level)
			})
		},
	}
	f.registerServe(cmd)
	return cmd
}

// serve runs a node until ctx ends or the node cannot continue.
func (p Program) serve(ctx context.Context, f *configFlags, c *config.Config, stdout io.Writer, log *slog.Logger, level *slog.LevelVar) error {
	ctx, cancel := context.WithCancel(ctx)
	defer memory.SetDefaultLimit()()
	defer cancel()
	hup := make(chan os.Signal, 1)
	signal.Notify(hup, syscall.SIGHUP) // before other programs can read the pid file
	defer signal.Stop(hup)
	pid, err := writePidFile(c.Node.PidFile)
	if err != nil {
		return err
	}
	defer pid.remove()
	warnRoot(c.Node.DataDir, log)
	if runtime.GOOS != "linux" {
		log.Warn("this system is for development: each connection costs more memory and time, and no disk space is reserved; "+
			"run Linux for real users", "system", runtime.GOOS)
	}
	node, err := p.startNode(c, log, cancel)
	if err != nil {
		pid.giveBack()
		return err
	}
	defer close(node.stopped)
	a := node.app
	var pacing sync.WaitGroup
	defer pacing.Wait()
	pacingCtx, stopPacing := context.WithCancel(ctx)
	defer stopPacing()
	pacing.Go(func() { gcpace.Run(pacingCtx, a.Strain) })
	announce(stdout, log, c, a)
	n := newNotifier(log)
	err = n.run(ctx, a, func() { reload(f, a, level) }, hup)
	n.stopping()
	node.err = shutDown(a, err, log)
	if errors.Is(node.err, cluster.ErrCommandFailed) {
		return shell.WithCode(node.err, shell.ExitCommand)
	}
	return node.err
}

// startNode opens and starts a node. It does not wait until the node is ready.
func (p Program) startNode(c *config.Config, log *slog.Logger, cancel context.CancelFunc) (*Node, error) {
	a, err := app.New(c, app.Options{
		Logger: log, Version: p.build().version, Hooks: p.Hooks,
		Memory: memory.OfProcess(), Cores: cgroup.Cores(os.DirFS("/")),
	})
	if err != nil {
		return nil, err
	}
	n := &Node{app: a, cancel: cancel, stopped: make(chan struct{})}
	if p.OnNode != nil {
		p.OnNode(n)
	}
	a.Start()
	for _, w := range c.Warnings() {
		log.Warn("configuration warning", "warning", w)
	}
	if risks := c.Node.AcceptRisks; len(risks) > 0 {
		log.Info("the node runs with accepted risks", "risks", strings.Join(risks, " "))
	}
	return n, nil
}

// shutDown stops a node. It returns failure, the reason why the node cannot continue, or else the error of the stop.
func shutDown(a *app.App, failure error, log *slog.Logger) error {
	if failure != nil {
		var reporting sync.WaitGroup
		defer reporting.Wait()
		reporting.Go(func() { a.ReportFailure(failure) })
		if late := stop(a, failedTime); late != nil {
			log.Warn("the node did not shut down cleanly", "err", late)
		}
		return failure
	}
	return stop(a, stopTime)
}

// stop shuts a node down and waits for it, but not much longer than polite. A write to a failed disk may never end, and
// the process must.
func stop(a *app.App, polite time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), polite)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- a.Stop(ctx) }()
	select {
	case err := <-done:
		return err
	case <-time.After(polite + stopMore):
		return errors.New("the node did not stop in time")
	}
}

// reload reads the configuration again and applies what can change at runtime. An invalid configuration changes
// nothing.
func reload(f *configFlags, a *app.App, level *slog.LevelVar) {
	_ = a.ReloadFrom(func() (*config.Config, error) { // the node logs the result
		c, err := f.loadValid()
		if err == nil {
			setLevel(level, c)
		}
		return c, err
	})
}

// setLevel sets the minimum level of the log to log.level.
func setLevel(level *slog.LevelVar, c *config.Config) {
	if err := level.UnmarshalText([]byte(c.Log.Level)); err != nil {
		level.Set(slog.LevelInfo) // not reached: the configuration has been checked
	}
}

// serveHelp returns the text of `madang serve --help`, with all configuration keys.
func serveHelp() string {
	var b strings.Builder
	b.WriteString("Run a node until SIGTERM. SIGHUP reads the configuration again.\n\n" +
		"A value comes from --set, else the environment (MADANG_LISTENERS__MQTT__BIND), else the file,\n" +
		"else the defaults of --dev, else the default.\n")
	if err := config.WriteKeys(&b); err != nil {
		return err.Error()
	}
	return b.String()
}
