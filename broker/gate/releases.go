package gate

import (
	"time"

	"github.com/madang-chat/madang/internal/turns"
)

const (
	releasesAtOnce = 4
	logPatience    = 10 * time.Millisecond // longest wait for the log, which may have no leader
)

// NewReleases returns the queue of ended connections.
//
// When a network fails, thousands of connections end at once. Each end is work for a worker and a command for the log,
// and would delay messages of clients that are still connected. So only a few ends are processed at a time, each until
// the log has it. The rest wait in the queue. Their sockets are already closed, so the listener does not count them any
// more.
func NewReleases() *turns.Queue { return turns.New(releasesAtOnce, logPatience) }
