package push

import (
	"time"

	"github.com/madang-chat/madang/storage"
)

// A user with many rooms gets many pushes, and each would read all these rooms.
const (
	manyRooms = 500
	badgeTTL  = time.Second
)

// Badge returns the number of unread messages and mentions that notify a user, over all rooms.
func (s *Service) Badge(ns, user string) (badge uint64, err error) {
	badge, _, err = s.sumBadge(storage.UserKey{NS: ns, User: user})
	return badge, err
}

func (s *Service) sumBadge(k storage.UserKey) (badge uint64, rooms int, err error) {
	now := s.store.Now()
	err = s.store.MarkedRooms(k.NS, k.User, func(r storage.MarkedRoom) bool {
		badge, rooms = badge+r.Badge(now), rooms+1
		return true
	})
	return badge, rooms, err
}

// recentBadge is Badge, but up to badgeTTL old for a user with many rooms.
func (s *Service) recentBadge(k storage.UserKey) uint64 {
	if badge, ok := s.badges.Load(k); ok {
		return badge.(uint64)
	}
	badge, rooms, err := s.sumBadge(k)
	if err == nil && rooms >= manyRooms {
		s.badges.Store(k, badge)
		time.AfterFunc(badgeTTL, func() { s.badges.Delete(k) })
	}
	return badge
}
