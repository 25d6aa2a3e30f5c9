package shard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

// A move has one point of decision: the old cluster commits "moved" while the pause lasts. Before it, the old cluster may
// resume, and the copy serves nobody. After it, only the directory with the id of the move can become the new cluster.

const (
	pollEvery      = 250 * time.Millisecond
	catchUpTimeout = time.Minute
	// settleTime lets the old cluster commit the positions of the sessions that the pause has disconnected.
	settleTime = 2 * time.Second
	// releaseMargin is the end of the pause that is left for the decision.
	releaseMargin = 3 * time.Second
)

// ErrRefused marks the errors of Old after which the cluster has certainly changed nothing.
var ErrRefused = errors.New("the old cluster has refused")

// Old is the cluster that serves the namespace. Its methods are the routes of Calls.
type Old interface {
	List(ctx context.Context) (NamespaceStates, error) // with all that the cluster has acknowledged
	Set(ctx context.Context, in NamespaceStateInput) (NamespaceState, error)
}

// Move makes the store and the files of a cluster for one namespace, from the continuous backup of the old cluster.
type Move struct {
	Namespace string
	URLs      []string // of the new cluster
	Old       Old
	Backup    backup.Target
	// CanStart returns an error unless the new node could start now; nil = no check.
	CanStart func(context.Context) error

	Store  storage.Options // Dir must be in a directory of its own, which also gets the progress
	Files  archive.Dir
	Bucket blob.Bucket // nil = none
	Logger *slog.Logger

	progress progress
	store    *storage.Store
	files    *fileCopier
}

// Run returns nil once the old cluster has given up the namespace, and the store in m.Store.Dir serves it. After an error or
// a crash, call it again: it continues.
func (m *Move) Run(ctx context.Context) (err error) {
	if err := m.loadProgress(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.closeStore()) }()
	if m.progress.Until != 0 { // an earlier run may have made the decision
		if err := m.release(ctx); !errors.Is(err, ErrRefused) {
			return err
		}
		if err := m.forgetPause(); err != nil {
			return err
		}
	}
	if err := m.prepare(ctx); err != nil {
		return m.discardIfUseless(err)
	}
	if err := m.CheckNewNode(ctx); err != nil { // the download may have taken hours
		return err
	}
	if err = m.copyInPause(ctx); err == nil {
		err = m.release(ctx)
	}
	if err != nil {
		m.resume(ctx)
	}
	return err
}

// CheckNewNode refuses a move to a node that could not start, since no cluster would then serve the namespace.
func (m *Move) CheckNewNode(ctx context.Context) error {
	if m.CanStart == nil {
		return nil
	}
	if err := m.CanStart(ctx); err != nil {
		return fmt.Errorf("the namespace has not moved, because this node could not serve it; "+
			"correct that, and repeat this command: %w", err)
	}
	return nil
}

// prepare brings the copy close to the present, while the old cluster serves the namespace.
func (m *Move) prepare(ctx context.Context) error {
	old, err := m.checkOld(ctx)
	if err != nil {
		return err
	}
	if err := m.restore(ctx, old.Cluster); err != nil {
		return err
	}
	if err := m.openStore(); err != nil {
		return err
	}
	m.Logger.Info("copying the uploaded files")
	m.files = m.newFileCopier()
	if err := m.files.copyAll(ctx); err != nil {
		return err
	}
	if err := m.follow(ctx); err != nil { // the log of that time
		return err
	}
	if old, err = m.checkOld(ctx); err != nil {
		return err
	}
	return m.followUntil(ctx, catchUpTimeout, func() bool {
		index, _ := m.store.Applied()
		return index >= old.Applied && m.files.isComplete()
	})
}

// checkOld returns the state of the old cluster, if that can give up the namespace.
func (m *Move) checkOld(ctx context.Context) (NamespaceStates, error) {
	all, err := m.Old.List(ctx)
	if err != nil {
		return all, fmt.Errorf("ask the old cluster: %w", err)
	}
	for _, ns := range all.Namespaces {
		switch {
		case ns.Namespace != m.Namespace:
		case ns.State == Served || ns.State == Paused:
			return all, nil
		default:
			return all, fmt.Errorf("namespace %q is %s, so it cannot move from there; see `madang namespace list`",
				m.Namespace, ns.State)
		}
	}
	return all, fmt.Errorf("the old cluster has no namespace %q; see `madang namespace list`", m.Namespace)
}

// copyInPause stops the writes of the namespace, and makes the copy of all earlier ones durable.
func (m *Move) copyInPause(ctx context.Context) error {
	m.Logger.Info("pausing the namespace")
	began := clock.Now()
	pause, err := m.Old.Set(ctx, NamespaceStateInput{Namespace: m.Namespace, State: Paused, Move: m.progress.ID})
	if err != nil {
		return fmt.Errorf("pause the namespace: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, PauseLength-releaseMargin-clock.Since(began))
	defer cancel()
	if err := m.followUntil(ctx, PauseLength, func() bool {
		p := m.store.Placement(m.Namespace)
		return p.Move == m.progress.ID && p.Until == pause.Until && clock.Since(began) >= settleTime && m.files.isComplete()
	}); err != nil {
		return err
	}
	if err := m.store.Sync(); err != nil {
		return err
	}
	m.progress.Until = pause.Until
	return m.saveProgress()
}

// release asks for the decision, and then deletes all other namespaces from the copy.
func (m *Move) release(ctx context.Context) error {
	if _, err := m.Old.Set(ctx, NamespaceStateInput{
		Namespace: m.Namespace, State: Moved, Move: m.progress.ID, Until: m.progress.Until, URLs: m.URLs,
	}); err != nil {
		return fmt.Errorf("hand over the namespace: %w; repeat this command", err)
	}
	m.Logger.Info("the old cluster has handed over the namespace")
	if !m.progress.IsReleased {
		m.progress.IsReleased = true
		if err := m.saveProgress(); err != nil {
			return err
		}
	}
	if err := m.openStore(); err != nil {
		return err
	}
	return m.store.KeepOnly(m.Namespace, backup.ClusterIDName) // with that secret it would write into the old backup
}

// resume ends the pause early. The old cluster refuses that if the namespace has moved.
func (m *Move) resume(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseMargin)
	defer cancel()
	if _, err := m.Old.Set(ctx, NamespaceStateInput{Namespace: m.Namespace, State: Served, Move: m.progress.ID}); err == nil {
		m.Logger.Warn("the move is called off, and the old cluster serves the namespace again")
	}
}

// follow copies the entries and files that the backup has got since the last call.
func (m *Move) follow(ctx context.Context) error {
	if err := backup.Follow(ctx, m.Backup, m.progress.Origin, m.store); err != nil {
		return err
	}
	return m.files.copyNew(ctx)
}

// followUntil follows the backup until isDone returns true.
func (m *Move) followUntil(ctx context.Context, timeout time.Duration, isDone func() bool) error {
	for began := clock.Now(); clock.Since(began) < timeout && ctx.Err() == nil; {
		if err := m.follow(ctx); err != nil && ctx.Err() == nil {
			return err
		} else if err == nil && isDone() {
			return nil
		}
		clock.Sleep(ctx, pollEvery)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	lacks := "the newest entries of the old cluster"
	if !m.files.isComplete() {
		lacks = "some files that were uploaded in the last ten minutes"
	}
	return fmt.Errorf("the backup lacks %s; check that it is that cluster's backup.url, and madang_backup_lag_seconds; then repeat this command", lacks)
}
