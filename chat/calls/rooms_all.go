package calls

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// busyPlace is a place in the list of all rooms: most recent entries first, then by id.
type busyPlace struct {
	recent uint64
	room   string
}

func (p busyPlace) String() string { return strconv.FormatUint(p.recent, 10) + "." + p.room }

func (p busyPlace) compare(q busyPlace) int {
	return cmp.Or(cmp.Compare(q.recent, p.recent), strings.Compare(p.room, q.room))
}

// allRooms is RoomsList with All. The rows have no text of a message, since reading one is audited.
func (c *Calls) allRooms(id auth.Identity, in RoomsListInput, limit int) (RoomsPage, error) {
	switch {
	case !id.Admin && !id.Auditor:
		return RoomsPage{}, problem.New(problem.Forbidden, "Only admins and auditors list all rooms; leave out all to get your own.")
	case in.Public || in.Sort != "" && in.Sort != sortID:
		return RoomsPage{}, problem.New(problem.BadPayload, "all cannot be combined with public, and allows only sort=id.")
	}
	from := busyPlace{recent: ^uint64(0)}
	if in.After != "" {
		count, room, found := strings.Cut(in.After, ".")
		recent, err := strconv.ParseUint(count, 10, 64)
		if !found || err != nil {
			return RoomsPage{}, problem.New(problem.BadPayload, "after must be the value of next from the previous page, not %.40q.", in.After)
		}
		from = busyPlace{recent, room}
	}
	recent := c.cfg.Store.RecentEntries(id.Namespace)
	ranked := recent
	if in.Sort == sortID {
		ranked = nil
	}
	places, next, err := c.placesAfter(id.Namespace, ranked, from, limit+1)
	if err != nil {
		return RoomsPage{}, c.StoreError(err)
	}
	page := RoomsPage{Rooms: []ListedRoom{}, Next: next}
	query, left := text.Fold(in.Query), in.Bytes()
	for i, p := range places {
		r, err := c.cfg.Store.Room(storage.RoomKey{NS: id.Namespace, Room: p.room})
		if err != nil {
			return RoomsPage{}, c.StoreError(err)
		}
		if r == nil || !strings.Contains(text.Fold(p.room), query) && !strings.Contains(text.Fold(r.Name), query) {
			continue
		}
		if left -= listedBytes(r, nil); len(page.Rooms) == limit || left < 0 && len(page.Rooms) > 0 {
			page.Next = places[i-1].String()
			break
		}
		page.Rooms = append(page.Rooms, ListedRoom{
			Room: p.room, Kind: r.Kind.String(), Name: r.Name, Members: r.Members, Head: r.Head.Seq, N: r.Head.N,
			Attributes: AttributesOf(r.Attributes), Recent: recent[p.room], Hold: r.IsOnHold(),
		})
	}
	page.More = page.Next != ""
	return page, nil
}

// placesAfter returns the rooms to look at for one page: those in ranked, then the others by id. If the former are enough, it
// reads no others. next is the place after which the list continues, "" at its end.
func (c *Calls) placesAfter(ns string, ranked map[string]uint64, from busyPlace, enough int) (places []busyPlace, next string, err error) {
	for room, recent := range ranked {
		if p := (busyPlace{recent, room}); p.compare(from) > 0 {
			places = append(places, p)
		}
	}
	slices.SortFunc(places, busyPlace.compare)
	if len(places) >= enough {
		places = places[:min(len(places), publicLook)]
		return places, places[len(places)-1].String(), nil
	}
	if from.recent > 0 {
		from = busyPlace{}
	}
	const look = 2 * maxRooms
	ids, err := c.cfg.Store.RoomIDs(ns, from.room, look)
	for _, room := range ids {
		if ranked[room] == 0 {
			places = append(places, busyPlace{room: room})
		}
	}
	if len(ids) == look {
		next = busyPlace{room: ids[look-1]}.String()
	}
	return places, next, err
}
