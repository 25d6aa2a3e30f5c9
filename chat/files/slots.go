package files

import (
	"sync"

	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// slots counts the unfinished uploads of this node.
type slots struct {
	mu     sync.Mutex
	all    int
	byUser map[storage.UserKey]int
}

// take counts one more upload of a user, or returns the limit that forbids it.
func (s *slots) take(user storage.UserKey, l limit.Limits) *problem.Problem {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case l.UploadsPerUser > 0 && s.byUser[user] >= l.UploadsPerUser:
		return problem.Over(problem.RateLimited, limit.UploadsPerUser,
			"A user can have %d unfinished uploads; try again when one has ended.", l.UploadsPerUser).After(retrySoon)
	case l.Uploads > 0 && s.all >= l.Uploads:
		return problem.Over(problem.RateLimited, limit.Uploads, "This node has %d unfinished uploads; try again.", s.all).After(retrySoon)
	}
	if s.byUser == nil {
		s.byUser = map[storage.UserKey]int{}
	}
	s.all++
	s.byUser[user]++
	return nil
}

func (s *slots) release(user storage.UserKey) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.all--
	if s.byUser[user]--; s.byUser[user] == 0 {
		delete(s.byUser, user)
	}
}
