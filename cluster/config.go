package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
)

// LogEntryLimit is the largest entry that the log store can read, in bytes.
const LogEntryLimit = segment.MaxEntrySize

// Resolver looks up the names of other nodes, as *net.Resolver does.
type Resolver interface {
	LookupHost(ctx context.Context, host string) ([]string, error)
	LookupSRV(ctx context.Context, service, proto, name string) (string, []*net.SRV, error)
}

// Config configures a node. Start with DefaultConfig and change what must differ.
type Config struct {
	NodeID string       // raft server id, part of every command's number; never reuse it with an empty disk
	Dir    string       // the node's own directory, created if missing
	Logger *slog.Logger // nil: no log

	// Port is the node's port for other nodes; nil: a node without a cluster. Open takes ownership unless it fails.
	Port    *link.Port
	Address string   // host:port at which other nodes reach Port
	Seeds   []string // where to find other nodes: host:port, dns:host:port, dns+srv:name
	DNS     Resolver // for the names in Seeds; nil: net.DefaultResolver
	// Expect is the number of nodes that found a cluster together. Below 2, a fresh node with Seeds waits until a cluster
	// admits it. A fresh node without Seeds founds a cluster of its own.
	Expect  int
	Replica bool // the node never gets a vote
	// NewID returns the id of a cluster that this node founds; nil: a random one. Tests get older clusters with "".
	NewID func() string
	// Invited admits only nodes that were named with Add. It is for certificates whose authority also signs certificates
	// for other purposes.
	Invited bool
	// Protocols are further ALPN names that the port offers to members. See Node.Listener and Node.Dial.
	Protocols []string

	HeartbeatTimeout   time.Duration // time without contact to the leader after which a follower starts an election
	ElectionTimeout    time.Duration // time that a candidate waits for votes
	LeaderLeaseTimeout time.Duration // time after which a leader without contact to a majority steps down
	CommitTimeout      time.Duration // time between two appends of an idle leader

	SnapshotInterval  time.Duration // how often raft checks whether a snapshot is due (once to twice this)
	SnapshotThreshold uint64        // a snapshot is due after this many entries
	SnapshotBytes     int64         // or after this many bytes of log
	TrailingLogs      uint64        // entries that compaction keeps, for followers that lag
	KeepLogBytes      int64         // bytes that compaction keeps, in whole segments, if that is more
	LogAge            time.Duration // older entries are deleted in spite of these two; 0: no limit. See logage.go
	SegmentBytes      int           // size of a log segment

	// FreeBytes returns the disk space that the log may still take. If it is set, compaction keeps extra segments for nodes
	// that are away. The limit is a quarter of the sum of that space and the log's size, and at most MaxSegments.
	FreeBytes   func() int64
	MaxSegments int // each has a file descriptor

	MaxEntryBytes    int   // limit of the commands in one entry, and of a single command
	MaxEntryCommands int   // number of commands in one entry, those of other nodes included
	InFlight         int   // entries handed to raft without an answer yet; more with distant nodes
	PendingBytes     int64 // from here on Space makes callers wait; at twice this Propose refuses

	// DiskPatience is how long a write that raft waits for may take. After that the node takes no part in the cluster
	// until the write ends. 0 means no limit.
	DiskPatience time.Duration
	// StoreWait returns for how long the oldest file operation of the state machine has been running. nil: it has no files.
	StoreWait func() time.Duration

	Version string // of this build; other nodes see it
	// The level of a cluster says which commands its log may hold and by which rules they are applied. This build supports
	// OldestLevel to NewestLevel; 0 means 1. See level.go.
	OldestLevel, NewestLevel int
	Level                    func() int             // returns the current level of the state machine; nil: always 1
	RaiseLevel               func(level int) []byte // returns the command that raises the level
	RaiseAfter               time.Duration          // how long all members must support a newer level before it is raised
	// CorrectTime returns the command with which the state machine accepts that log time has gone back by some ms. If it
	// is nil, log time never goes back.
	CorrectTime func(by int64) []byte
	// Alone reports whether a command needs a log entry of its own; nil: none does.
	Alone func(cmd []byte) bool
	// Compare returns the command at which each node computes a checksum of its data. The leader commits one per
	// CompareEvery while the log grows. Comparisons returns the newest checksums of this node. If Compare is nil, the data
	// are not compared.
	Compare      func() ([]byte, error)
	Comparisons  func() []Comparison
	CompareEvery time.Duration

	// LastBoot returns the highest boot number of this node that the state machine knows, or 0; nil: always 0.
	LastBoot func() (uint64, error)

	// DiskFull reports whether the disk is nearly full; nil: never. While it is, the node keeps no log for nodes that lag.
	DiskFull func() bool

	Clock func() time.Time // the wall clock; nil: clock.Now
	// Monotonic returns the time since some fixed moment and never jumps; nil: use the monotonic reading of Clock.
	Monotonic func() time.Duration
	Disk      disk.Disk // nil: disk.OS
	// Preempt is called while raft builds a request or a response. A simulation pauses the goroutine there, as a
	// scheduler can. It may be nil.
	Preempt func()

	// Identity returns the id of the cluster in the state machine, or "" while it has none. It may be nil.
	Identity func() string
	// RestoredID is the id that Refound gives to a restored cluster; see identity.go.
	RestoredID string
}

// mostEntryBytes is the upper limit of Config.MaxEntryBytes.
const mostEntryBytes = 16 << 20

// DefaultConfig returns the configuration of a node without a cluster.
func DefaultConfig(dir, nodeID string) Config {
	return Config{
		NodeID: nodeID,
		Dir:    dir,

		// A single voter has no other node to wait for and should lead as soon as it is up. Raft waits one to two heartbeat
		// timeouts before the first election. With several voters: see SetHeartbeat.
		HeartbeatTimeout:   100 * time.Millisecond,
		ElectionTimeout:    100 * time.Millisecond,
		LeaderLeaseTimeout: 50 * time.Millisecond,
		// Commits are announced at once (announce.go). This time remains for a lost announcement, and between the appends to
		// a follower that catches up while nothing is written.
		CommitTimeout: 50 * time.Millisecond,

		// A snapshot is only a sync and a mark of a few hundred bytes, so it can be frequent. It bounds the log to read at
		// the next start.
		SnapshotInterval:  10 * time.Second,
		SnapshotThreshold: 8192,
		SnapshotBytes:     256 << 20,
		// A follower that lags by less than this needs no snapshot. An entry carries many commands.
		TrailingLogs: 10240,
		KeepLogBytes: 256 << 20,
		SegmentBytes: 64 << 20,

		// Large enough that many commands share an fsync, small enough to send an entry in well under a heartbeat.
		MaxEntryBytes: 1 << 20,
		// All nodes apply an entry at the same time, and answer none of its commands before the last.
		MaxEntryCommands: 1024,
		// One entry is being synced while the next ones fill. More would only make the entries smaller.
		InFlight:     2,
		PendingBytes: 256 << 20,
		// While a write hangs, nothing is acknowledged. An election is no worse than waiting longer.
		DiskPatience: 3 * time.Second,
		// Leaves time to notice a fault of the new build while the old one can still run.
		RaiseAfter: 24 * time.Hour,
		// Finds a fault within a minute. Each comparison reads only a few MB.
		CompareEvery: 20 * time.Second,
	}
}

// SetHeartbeat sets the timeouts for a cluster of several voters. heartbeat is the time without contact to the leader after
// which a follower starts an election. An isolated leader steps down after half of that. The default is 700 ms.
func (c *Config) SetHeartbeat(heartbeat time.Duration) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = heartbeat, heartbeat, heartbeat/2
}

// minSegments returns the number of full segments that compaction never deletes.
func (c *Config) minSegments() int {
	return int((c.KeepLogBytes + int64(c.SegmentBytes) - 1) / int64(c.SegmentBytes))
}

// keptSegments returns how many of the log's full segments compaction keeps.
func (c *Config) keptSegments(full int) int {
	if c.FreeBytes == nil {
		return c.minSegments()
	}
	return max(c.minSegments(), min(c.MaxSegments, (full+int(c.FreeBytes()/int64(c.SegmentBytes)))/4))
}

// urgentTime is the time limit of calls whose answer is useless when late. A follower that takes longer for a heartbeat
// starts an election. A busy machine may take a second for a new connection.
func (c *Config) urgentTime() time.Duration { return max(2*c.HeartbeatTimeout, time.Second) }

// check sets defaults and returns an error for invalid settings.
func (c *Config) check() error {
	switch {
	case c.NodeID == "" || len(c.NodeID) > logentry.MaxNodeID:
		return fmt.Errorf("node id must have 1 to %d bytes, has %d", logentry.MaxNodeID, len(c.NodeID))
	case c.Dir == "":
		return errors.New("the node needs a directory")
	case c.MaxEntryBytes < 1 || c.MaxEntryBytes > mostEntryBytes:
		return fmt.Errorf("MaxEntryBytes must be 1 to 16 MiB, is %d", c.MaxEntryBytes)
	case c.MaxEntryCommands < 1 || c.MaxEntryCommands > logentry.MaxCommands:
		return fmt.Errorf("MaxEntryCommands must be 1 to %d, is %d", logentry.MaxCommands, c.MaxEntryCommands)
	case c.InFlight < 1 || c.InFlight > 64:
		return fmt.Errorf("InFlight must be 1 to 64, is %d", c.InFlight)
	case c.PendingBytes < 1:
		return fmt.Errorf("PendingBytes must be positive, is %d", c.PendingBytes)
	case c.Port != nil && c.Address == "":
		return errors.New("a node with a port needs the address by which others reach it")
	case c.Port == nil && (c.Expect > 1 || c.Replica || len(c.Seeds) > 0):
		return errors.New("a node of a cluster needs a Port")
	case c.SegmentBytes < 4096:
		return fmt.Errorf("SegmentBytes must be at least 4096, is %d", c.SegmentBytes)
	}
	c.checkLevels()
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.LastBoot == nil {
		c.LastBoot = func() (uint64, error) { return 0, nil }
	}
	if c.Identity == nil {
		c.Identity = func() string { return "" }
	}
	if c.Clock == nil {
		c.Clock = clock.Now
	}
	if c.Monotonic == nil {
		now, start := c.Clock, c.Clock()
		c.Monotonic = func() time.Duration { return now().Sub(start) }
	}
	if c.DNS == nil {
		c.DNS = net.DefaultResolver
	}
	if c.Disk == nil {
		c.Disk = disk.OS()
	}
	return nil
}

// raftConfig returns raft's own configuration.
func (c *Config) raftConfig() *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(c.NodeID)
	rc.Logger = newHCLogger(c.Logger, "raft")
	rc.HeartbeatTimeout = c.HeartbeatTimeout
	rc.ElectionTimeout = c.ElectionTimeout
	rc.LeaderLeaseTimeout = c.LeaderLeaseTimeout
	rc.CommitTimeout = c.CommitTimeout
	rc.SnapshotInterval = c.SnapshotInterval
	rc.SnapshotThreshold = c.SnapshotThreshold
	rc.TrailingLogs = c.TrailingLogs
	rc.BatchApplyCh = true             // raft puts the waiting entries into one append
	rc.NoSnapshotRestoreOnStart = true // the store keeps its own state
	rc.ShutdownOnRemove = false        // the process decides when it ends
	rc.NoLegacyTelemetry = true
	return rc
}
