package presence

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// maxKnown limits how many users a filter on users/+/presence covers.
const maxKnown = 10_000

// Knows returns the users whose presence a user gets by the filter users/+/presence. These are the user, the mutual
// contacts, and the peers who have accepted their direct room with the user. A block removes any of them. newPeers are
// those whose room may not be in the user's list yet.
func (v Visibility) Knows(ns, user string, newPeers ...string) ([]string, error) {
	return v.circleOf(ns, user, newPeers, func(string) bool { return true }, v.Rooms.HasAccepted)
}

// KnownBy returns the users who get the presence of a user by that filter. It skips other users for whom isConnected
// is false, without reading their rooms and blocks.
func (v Visibility) KnownBy(ns, user string, isConnected func(other string) bool) ([]string, error) {
	hasAccepted := func(r *storage.Room, _ string) (bool, error) { return v.Rooms.HasAccepted(r, user) }
	return v.circleOf(ns, user, nil, isConnected, hasAccepted)
}

// circleOf returns a user, their mutual contacts, and the peers of the direct rooms that count, without blocked ones
// and those that are not wanted.
func (v Visibility) circleOf(
	ns, user string, newPeers []string, isWanted func(other string) bool,
	counts func(r *storage.Room, peer string) (bool, error),
) ([]string, error) {
	var others []string
	if v.Relations != nil {
		err := v.Relations.EachContact(ns, user, func(other string) bool {
			others = append(others, other)
			return len(others) < maxKnown
		})
		if err != nil {
			return []string{user}, err
		}
	}
	isUnwanted := func(other string) bool { return !isWanted(other) }
	others = slices.DeleteFunc(others, isUnwanted)
	peers, err := v.peersOf(ns, user)
	for _, peer := range slices.DeleteFunc(append(peers, newPeers...), isUnwanted) {
		k := storage.RoomKey{NS: ns, Room: topic.DirectRoom(user, peer)}
		isShared, failed := v.bothIn(k, func(r *storage.Room) (bool, error) { return counts(r, peer) }, user, peer)
		err = cmp.Or(err, failed)
		if isShared && peer != user {
			others = append(others, peer)
		}
	}
	slices.Sort(others)
	all := []string{user}
	for _, other := range slices.Compact(others) {
		isBlocked, failed := v.EitherBlocks(ns, user, other)
		err = cmp.Or(err, failed)
		if !isBlocked && failed == nil && len(all) < maxKnown {
			all = append(all, other)
		}
	}
	return all, err
}

// peersOf returns the other users of the direct rooms in a user's list, at most maxKnown.
func (v Visibility) peersOf(ns, user string) (peers []string, err error) {
	for after := topic.BeforeDirect; after < topic.AfterDirect && len(peers) < maxKnown; {
		page, err := v.Rooms.UserRooms(ns, user, after, max(peersPage, len(peers)))
		if err != nil || len(page) == 0 {
			return peers, err
		}
		for _, r := range page {
			if one, other, isDirect := topic.SplitDirect(r.Room); isDirect && one == user {
				peers = append(peers, other)
			} else if isDirect {
				peers = append(peers, one)
			}
		}
		after = page[len(page)-1].Room
	}
	return peers[:min(len(peers), maxKnown)], nil
}

// peersPage is how many rooms peersOf reads first; later pages double. Rooms after the direct ones are read in vain.
const peersPage = 32
