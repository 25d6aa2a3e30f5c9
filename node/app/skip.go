package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Skip makes a stopped node vote to skip the command of that name, such as 1234.2. The node must have failed at the
// command, or fail at it in a replay of its log.
func Skip(c *config.Config, name string) error {
	dir, log := c.Node.DataDir, filepath.Join(c.Node.DataDir, logDir)
	if _, err := os.Stat(log); err != nil {
		return fmt.Errorf("there is no data of a node in %s: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	id, err := cluster.FailedCommand(disk.OS(), log)
	if err != nil {
		return err
	}
	if id.String() != name {
		if failure := findFailingCommand(dir); failure != nil && !failure.CanSkip {
			return cluster.AdviseSkip(failure)
		} else if failure != nil {
			id = failure.ID
		}
	}
	switch {
	case id.Index == 0:
		return errors.New("no command fails on this node; run this on a node that has exited with code 70")
	case id.String() != name:
		return fmt.Errorf("the command that fails on this node is %s, not %s", id, name)
	}
	return cluster.Skip(disk.OS(), log, id)
}

// findFailingCommand applies the log of a stopped node in memory, and returns the first command that fails, or nil.
// It leaves other faults to Verify.
func findFailingCommand(dir string) *logentry.CommandError {
	_, err := rehearseLog(disk.OS(), dir, storage.Options{Dir: filepath.Join(dir, storeDir)}, func(*storage.Store) {})
	failure, _ := errors.AsType[*logentry.CommandError](err)
	return failure
}

// rehearseLog applies the log of a stopped node to its store in memory, as startup would. It then calls look
// with the store.
func rehearseLog(d disk.Disk, dir string, o storage.Options, look func(*storage.Store)) (cluster.LogReport, error) {
	log := filepath.Join(dir, logDir)
	l, err := cluster.Verify(d, log, func(error) {})
	if err != nil {
		return l, err
	}
	if l.Received != "" && exists(l.Received) {
		o.Dir = l.Received
	}
	return l, storage.Rehearse(o, func(s *storage.Store) error {
		if applied, _ := s.Applied(); l.First > max(applied, l.Mark)+1 {
			return cluster.ErrLogLost
		}
		defer look(s)
		return cluster.ApplyLog(d, log, s)
	})
}

// allowSkipped lets the cluster accept the retries of skipped commands again.
func (a *App) allowSkipped(ctx context.Context) error {
	if !a.store.RefusesRetries() {
		return nil
	}
	if _, err := command.Wait(ctx, a.proposer(), &command.AllowSkipped{}); err != nil {
		return fmt.Errorf("%w: allow the skipped commands again: %w", cluster.ErrUnknown, err)
	}
	a.log.Info("the cluster accepts the skipped commands again")
	return nil
}
