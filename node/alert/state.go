package alert

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
)

// File holds the state of a Monitor between starts. It is apart from the store, which may be what has failed.
type File interface {
	Read() ([]byte, error) // fs.ErrNotExist before the first Write
	Write(content []byte) error
}

// state is the content of the File. Times are in milliseconds since the epoch.
type state struct {
	FirstStart int64    `json:"first_start"`
	LastBackup int64    `json:"last_backup,omitempty"`
	IsRunning  bool     `json:"running,omitempty"` // true at a start: the last run did not end on request
	Crashes    int      `json:"crashes,omitempty"` // since the node last ran for stableAfter or stopped cleanly
	Records    []Record `json:"records,omitempty"` // only in the file; see Monitor.records
}

// load reads the state. A damaged file can repeat a notice, and never keeps a node from starting.
func (m *Monitor) load(now time.Time) {
	content, err := m.cfg.File.Read()
	if err == nil {
		err = json.Unmarshal(content, &m.state)
	}
	if err != nil {
		m.state = state{FirstStart: now.UnixMilli()}
		if !errors.Is(err, fs.ErrNotExist) {
			m.cfg.Logger.Warn("cannot read which alerts were sent; some may be sent again", "err", err)
		}
	}
	for _, r := range m.state.Records {
		r.sentAt = now.Add(-max(now.Sub(time.UnixMilli(r.Version)), 0))
		m.records[r.key()] = r
	}
	m.state.Records = nil
}

// commitLocked passes a change of the state to the other nodes and to the file.
func (m *Monitor) commitLocked() {
	m.updateReportLocked()
	wakeup.Send(m.changed)
}

// keepSaving writes the state after each change until ctx ends. No other work waits for it, since the disk may hang.
func (m *Monitor) keepSaving(ctx context.Context) {
	for {
		select {
		case <-m.changed:
			if err := m.save(); err != nil {
				m.cfg.Logger.Warn("cannot store which alerts were sent; a restart may send them again", "err", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// save writes the state, unless the file has it already.
func (m *Monitor) save() error {
	written := <-m.written
	defer func() { m.written <- written }()
	m.mu.Lock()
	s := m.state
	s.Records = slices.SortedFunc(maps.Values(m.records), func(a, b Record) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Channel, b.Channel))
	})
	m.mu.Unlock()
	content, err := json.Marshal(s)
	if err != nil || bytes.Equal(content, written) {
		return err
	}
	if err := m.cfg.File.Write(content); err != nil {
		return err
	}
	written = content
	return nil
}

// saveWithin is save with a limit of time.
func (m *Monitor) saveWithin(limit time.Duration) error {
	done := make(chan error, 1)
	go func() { done <- m.save() }()
	select {
	case err := <-done:
		return err
	case <-time.After(limit):
		return errors.New("the disk does not answer")
	}
}

// RecordBackup records that this node has written a whole backup.
func (m *Monitor) RecordBackup() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.LastBackup = clock.UnixMilli()
	m.commitLocked()
}
