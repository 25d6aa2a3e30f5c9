package cluster

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
)

// A transfer of a snapshot resumes. The receiver keeps each whole file under a name with its path, size and checksum
// (partial.go). The sender asks for these names, and sends an empty file keptPrefix+name in place of an equal one. Tables
// never change, so a later checkpoint has most of them again.

const (
	askKept       = "kept"
	keptPrefix    = "kept/"
	progressEvery = 10 * time.Second
)

// keptName returns the name under which a receiver keeps a file, without the checksum.
func keptName(f streamFile) string { return fmt.Sprintf("%d-%s", f.size, url.QueryEscape(f.path)) }

func withSum(name string, sum uint32) string { return fmt.Sprintf("%08x-%s", sum, name) }

// progress counts the bytes of a transfer, and logs them.
type progress struct {
	io.Reader
	log    *slog.Logger
	total  int64
	done   atomic.Int64
	logged time.Time
}

func (p *progress) Read(b []byte) (int, error) {
	if p.logged.IsZero() || clock.Since(p.logged) >= progressEvery {
		p.logged = clock.Now()
		p.log.Info("transferring a snapshot", "percent", p.percent(), "bytes", p.total)
	}
	n, err := p.Reader.Read(b)
	p.done.Add(int64(n))
	return n, err
}

func (p *progress) percent() int { return int(min(100*p.done.Load()/max(p.total, 1), 100)) }

// Transfers returns the progress in percent of the snapshots that this node sends, by receiver.
func (n *Node) Transfers() (all map[string]int) {
	for id, p := range n.transfers.Range {
		if p := p.(*progress); p.done.Load() > 0 { // raft also tries nodes that are away
			if all == nil {
				all = map[string]int{}
			}
			all[id.(string)] = p.percent()
		}
	}
	return all
}

// hasSnapshotEntries asks a node whether its log has all entries of a snapshot. Raft does not know that if the node's answers were
// lost. The snapshot would then cost a transfer, and stop the node with errOverlap.
func (t *raftTransport) hasSnapshotEntries(id raft.ServerID, at raft.ServerAddress, s *raft.InstallSnapshotRequest) (bool, error) {
	probe := raft.AppendEntriesRequest{RPCHeader: s.RPCHeader, Term: s.Term, PrevLogEntry: s.LastLogIndex, PrevLogTerm: s.LastLogTerm}
	var answer raft.AppendEntriesResponse
	err := t.NetworkTransport.AppendEntries(id, target(id, at), &probe, &answer)
	return err == nil && answer.Success, err
}

// sendSnapshot calls send with the part of a snapshot that a node lacks.
func (n *Node) sendSnapshot(id raft.ServerID, at raft.ServerAddress, stream *streamWriter, send func(data io.Reader, size int64) error) error {
	p := &progress{Reader: stream, log: n.log.With("peer", id), total: stream.size}
	if err := stream.skip(n.ctx, n.keptBy(string(id), string(at))); err != nil {
		return err
	}
	p.done.Store(max(p.total-stream.size, 0))
	n.transfers.Store(string(id), p)
	defer n.transfers.CompareAndDelete(string(id), p)
	return send(p, stream.size)
}

// keptBy returns the names of the files that a node has kept, by keptName. Without an answer it returns those so far.
func (n *Node) keptBy(id, address string) map[string]string {
	kept := map[string]string{}
	for after := ""; ; {
		ctx, cancel := context.WithTimeout(n.ctx, levelAsk)
		r, err := n.ask(ctx, address, id, question{Ask: askKept, After: after})
		if cancel(); err != nil || len(r.Kept) == 0 || len(kept) > streamMaxFiles {
			return kept
		}
		for _, after = range r.Kept {
			_, name, _ := strings.Cut(after, "-")
			kept[name] = after
		}
	}
}

// skip leaves out the content of the files that the receiver has kept. It must be called before Read.
func (w *streamWriter) skip(ctx context.Context, kept map[string]string) error {
	for i, f := range w.files {
		if name := kept[keptName(f)]; name != "" && ctx.Err() == nil && isKeptAs(w.disk, filepath.Join(w.dir, filepath.FromSlash(f.path)), f, name) {
			w.files[i] = streamFile{path: keptPrefix + name}
		}
	}
	w.begin()
	return ctx.Err()
}

// isKeptAs reports whether the file at a path can be read, and has the checksum in a name of withSum.
func isKeptAs(d disk.Disk, path string, f streamFile, name string) bool {
	file, err := d.Open(path)
	if err != nil {
		return false
	}
	sum := crc32.New(crcTable)
	_, err = io.Copy(sum, file)
	return errors.Join(err, file.Close()) == nil && name == withSum(keptName(f), sum.Sum32())
}
