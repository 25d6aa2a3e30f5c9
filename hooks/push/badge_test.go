package push

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

type countedRooms struct {
	ServiceStore
	rooms, reads int
}

func (*countedRooms) Now() int64 { return 0 }

func (c *countedRooms) MarkedRooms(_, _ string, f func(storage.MarkedRoom) bool) error {
	c.reads++
	for range c.rooms {
		f(storage.MarkedRoom{Room: new(storage.Room)})
	}
	return nil
}

func TestOnlyLargeBadgesAreKeptForASecond(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		for rooms, want := range map[int]int{manyRooms - 1: 3, manyRooms: 2} {
			store := &countedRooms{rooms: rooms}
			s := &Service{store: store}
			for range 3 {
				s.recentBadge(storage.UserKey{User: "hub"})
				sim.Sleep(t, 600*time.Millisecond)
			}
			if store.reads != want {
				t.Errorf("%d rooms were read %d times, want %d", rooms, store.reads, want)
			}
		}
	})
}
