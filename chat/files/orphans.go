package files

import (
	"sync"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// orphans are the records of failed uploads that this node has yet to abandon. If the node stops before, they are due after a
// day, like every file without a message.
type orphans struct {
	mu   sync.Mutex
	keys []command.FileKey
}

// abandon frees the quota of a failed upload as soon as the log accepts commands. The log keeps the order of a node's
// commands, so this also undoes an AddFile whose outcome is unknown.
func (s *Service) abandon(k command.FileKey) {
	o := &s.orphans
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.keys = append(o.keys, k); len(o.keys) == 1 {
		s.spawn(func() { s.abandonFrom(k) })
	}
}

// abandonFrom abandons k, which is the first of the orphans, and all that follow it.
func (s *Service) abandonFrom(k command.FileKey) {
	for more := true; more && s.ctx.Err() == nil; {
		if _, err := s.cfg.Calls.Write(s.ctx, &command.AbandonFile{File: k}); err != nil && rpc.ProblemFrom(err).Code.Retry() {
			clock.Sleep(s.ctx, retrySoon)
			continue
		}
		k, more = s.orphans.advance()
	}
}

// advance removes the first key and returns the next one.
func (o *orphans) advance() (k command.FileKey, ok bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.keys = o.keys[1:]; len(o.keys) == 0 {
		o.keys = nil
		return k, false
	}
	return o.keys[0], true
}
