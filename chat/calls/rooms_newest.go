package calls

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Values of RoomsListInput.Sort.
const (
	sortID     = "id"
	sortNewest = "newest"
)

// newestPlace is a place in the list of rooms that is sorted by newest message. All pages of a list use the messages up
// to one position, so each room is on one page, even while messages arrive.
type newestPlace struct {
	pos  uint64
	ts   int64 // of the room's newest message at pos
	room string
}

func (p newestPlace) String() string { return fmt.Sprintf("%d.%d.%s", p.pos, p.ts, p.room) }

func parseNewestPlace(s string) (p newestPlace, err error) {
	part := strings.SplitN(s, ".", 3)
	if len(part) == 3 {
		p.room = part[2]
		if p.pos, err = strconv.ParseUint(part[0], 10, 64); err == nil {
			p.ts, err = strconv.ParseInt(part[1], 10, 64)
		}
	}
	if len(part) != 3 || err != nil {
		return p, problem.New(problem.BadPayload, "after must be the value of next from the previous page, not %.40q.", s)
	}
	return p, nil
}

// compare orders rooms by their newest message, newest first.
func (p newestPlace) compare(q newestPlace) int {
	return cmp.Or(cmp.Compare(q.ts, p.ts), strings.Compare(p.room, q.room))
}

// newest adds the caller's rooms, those with the newest messages first.
func (l *roomLister) newest(from *newestPlace) error {
	store := l.c.cfg.Store
	pos := store.Pos()
	if from != nil {
		pos = from.pos
	}
	sum := totals{now: store.Now()}
	var places []newestPlace
	var failed error
	err := store.MarkedRooms(l.id.Namespace, l.id.User, func(r storage.MarkedRoom) bool {
		sum.add(&r)
		p := newestPlace{pos: pos, room: r.Key.Room}
		p.ts, failed = store.NewestAt(r.Room, pos)
		if from == nil || p.compare(*from) > 0 {
			places = append(places, p)
		}
		return failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return err
	}
	if from == nil {
		l.setTotals(&sum)
	}
	slices.SortFunc(places, newestPlace.compare)
	for _, p := range places {
		if more, err := l.addOwn(p.room); !more || err != nil {
			return err
		}
		l.page.Next = p.String()
	}
	return nil
}
