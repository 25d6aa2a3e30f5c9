package cli

import (
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/logs"
)

// newLogger returns the log of a node, and its level, which a reload can change.
func newLogger(c *config.Config, w io.Writer) (*logs.Logger, *slog.LevelVar) {
	level := new(slog.LevelVar)
	setLevel(level, c)
	return logs.New(w, logs.Options{Format: c.Log.Format, Level: level, Node: app.NodeName(c)}), level
}

// withLog runs a node with its log, and writes the last lines before it returns. A JSON log and the journal get
// the error as a line.
func withLog(c *config.Config, stderr io.Writer, run func(*slog.Logger, *slog.LevelVar) error) error {
	out, hasProcess := stderr, stderr == os.Stderr
	if hasProcess {
		// Go would end the process when stdout or stderr loses its reader. Children would inherit an ignored signal.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
		out = logs.Stderr()
	}
	log, level := newLogger(c, out)
	defer log.Close()
	if hasProcess { // Libraries that use package log, such as net/http, write here too.
		slog.SetDefault(log.Logger)
	}
	err := run(log.Logger, level)
	isJSON := c.Log.Format == "json"
	if err != nil && (isJSON || out != stderr) { // After a stop of journald, stderr leads nowhere.
		log.Error("the node ends with an error", "err", err)
	}
	if err != nil && isJSON {
		return shell.Reported(err)
	}
	return err
}

// announce says where the node listens: in a JSON log as a line, since collectors read stdout too, and otherwise as a banner.
func announce(stdout io.Writer, log *slog.Logger, c *config.Config, a *app.App) {
	if c.Log.Format != "json" {
		banner(stdout, c, a)
		return
	}
	keys := []any{"version", a.Version()}
	for _, listener := range []string{"mqtt", "mqtts", "web", "ops", "cluster"} {
		if addr := a.Addr(listener); addr != "" {
			keys = append(keys, listener, addr)
		}
	}
	log.Info("the node listens", keys...)
}
