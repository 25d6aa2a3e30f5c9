package storage_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
)

// These tests compare the table of records with the packages that import storage. records_test.go has their checks.

func TestExportsAreAsTheTableSays(t *testing.T) {
	storage.CheckExports(t, func(s *storage.Store, subject string) []byte {
		c := transfer.New(transfer.Config{Calls: calls.New(calls.Config{Store: s}), Store: s, Archive: sampleArchive{s}})
		admin := auth.Identity{Namespace: "chat", User: "root", Admin: true}
		e, err := c.ExportUser(admin, storage.SampleUser)
		if subject == "room" {
			e, err = c.ExportRoom(admin, storage.SampleRoom, 0)
		}
		var b bytes.Buffer
		if err == nil {
			_ = e.WriteTo(t.Context(), &b) // after an error the last line is missing
		}
		return b.Bytes()
	})
}

// sampleArchive has the files of the sample. Each consists of the first letter of its id.
type sampleArchive struct{ *storage.Store }

func (sampleArchive) Open(_ context.Context, f storage.File, _ bool) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(f.ID[:1])), nil
}

func (sampleArchive) BeginImport(*command.AddFile) (transfer.FileImport, error) {
	return nil, errors.ErrUnsupported
}

// soleNode is a cluster whose only node leads, and applies each command at once.
type soleNode struct {
	leader.Cluster
	apply func(command.Command) command.Result
	stop  context.CancelFunc // is called when a deletion is complete
}

func (soleNode) IsLeader() bool { return true }

func (soleNode) LeaderChanges() <-chan struct{} { return nil }

func (soleNode) Space() <-chan struct{} { return nil }

func (n soleNode) Propose(c command.Command, done func(command.Result, error)) {
	done(n.apply(c), nil)
	if page, ok := c.(*command.DeletePage); ok && page.Done {
		n.stop()
	}
}

func TestUserIsDeletedAsTheTableSays(t *testing.T) {
	storage.CheckDeletionOfUser(t, func(s *storage.Store, apply func(command.Command) command.Result) {
		ctx, stop := context.WithTimeout(t.Context(), sim.Patience)
		defer stop()
		n := soleNode{apply: apply, stop: stop}
		(&leader.Deletions{Store: s, Log: n, Cluster: n, Logger: slog.New(slog.DiscardHandler)}).Run(ctx)
	})
}
