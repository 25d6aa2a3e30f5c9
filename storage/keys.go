package storage

import (
	"bytes"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// Keys sort by their fields. 00 ends a name. Client ids and collapse keys may contain it, so they are escaped. cids and
// emojis may contain it too, but only stand at the end of a key. seq, pos and numbers are 8 bytes big endian.
//
//	M                              meta: applied index, log time, pos, epoch, outbox (store.go)
//	N node 00                      node: boot, last number, groups, log time of the boot, lost (numbering.go)
//	G node 00 slot                 results of one group (ring of slotsPerNode)
//	B node 00 boot                 common position of the live sessions of the boot
//	R ns 00 room 00                room settings
//	H ns 00 room 00                head: seq, n, ts, first, pos, bytes
//	E ns 00 room 00 seq            entry (entry.go)
//	J ns 00 room 00 user           membership, mute and ban, as stored for the room
//	L ns 00 room 00 user           log time of the user's last message, while the room is in slow mode
//	A ns 00 room 00 pos            audit record (moderate.go)
//	F ns 00 room 00 seq            edits, reactions and replies of a message (fold.go)
//	V ns 00 room 00 seq user 00 emoji  a user's reaction to a message
//	T ns 00 room 00 key            value of a state key (state.go)
//	Y ns 00 room 00 user 00 collapse key  seq of the newest message with it (collapse.go)
//	Z ns 00 room 00 seq            sender and collapse key of that message
//	r ns 00 room 00 number         removed and expiring messages, 256 by their N (unread_removed.go)
//	W ns 00 user 00 room           read position of a member (marks.go)
//	U ns 00 user 00 room           membership in the user's list of rooms (written by FollowUp)
//	D ns 00 room 00 user 00 cid    cid -> seq, hash
//	C ns 00 room 00 seq            seq -> user, cid (to forget cids by age)
//	S ns 00 user 00 client         session
//	X ns 00 user 00 client 00 room lag of a session in a room: next entry to deliver
//	Q ns 00 user                   counts of a user: sessions, rooms made today
//	P ns 00 user                   user: name, password, attributes, logouts (users.go)
//	p ns 00 fold 00 user           finds a user by the beginning of their id or name, in lower case
//	p 00 ns 00 user                a user whose deletion is not finished
//	O id                           outbox
//	c ns 00 user 00 other          relation between two users: contact, request, block (contacts.go)
//	b ns 00 dm~a~b                 blocks between two users (blocks.go)
//	i ns 00 user                   read position of the inbox; counts of contacts and blocks (inbox.go)
//	K name                         cluster-wide secret
//	a ns 00 user                   last activity of a user (active.go)
//	d ns 00 user                   push tokens of a user's devices (devices.go)
//	k ns 00 user                   renewal secrets of a user's devices (renewals.go)
//	e ns 00 user                   published keys of a user's devices (device_keys.go)
//	s ns 00 user                   private settings of a user (user_settings.go)
//	w name                         webhook, with its position in the feed (feed.go)
//	x                              oldest and next id of the feed
//	x 'f' id                       item of the feed
//	x 'd' name 00 id               dead letter of a webhook
//	t 'h'                          counters of plain topics (plain.go)
//	t 'l' seq                      message of a plain topic
//	t 'r' topic                    retained value
//	t 's' ns 00 user 00 client 00 part  marker, progress, assignments and QoS 2 packet ids of a session (plain_session.go)
//	t 'g' group                    members of a shared group (plain_groups.go)
//	t 'q' group                    next member of the group, and the numbers in its backlog
//	t 'b' group 00 number          message that waits for a member
//	m                              chain of Apply's batches, local to each node (chain.go)
//	g ...                          search index, built by each node from the entries (package search)
//	gI ns 00 room 00               progress of an import into the room (import.go)
const (
	prefixMeta          = 'M'
	prefixNode          = 'N'
	prefixGroup         = 'G'
	prefixBootPosition  = 'B'
	prefixRoom          = 'R'
	prefixHead          = 'H'
	prefixEntry         = 'E'
	prefixMember        = 'J'
	prefixLastMessage   = 'L'
	prefixFold          = 'F'
	prefixReaction      = 'V'
	prefixMark          = 'W'
	prefixRemoved       = 'r'
	prefixState         = 'T'
	prefixCollapse      = 'Y'
	prefixCollapseBySeq = 'Z'
	prefixAudit         = 'A'
	prefixUserRoom      = 'U'
	prefixCID           = 'D'
	prefixCIDBySeq      = 'C'
	prefixSession       = 'S'
	prefixLag           = 'X'
	prefixUserCounts    = 'Q'
	prefixOutbox        = 'O'
	prefixRelation      = 'c'
	prefixBlockPair     = 'b'
	prefixUserSummary   = 'i'
	prefixSecret        = 'K'
	prefixUser          = 'P'
	prefixUserIndex     = 'p'
	prefixActive        = 'a'
	prefixPush          = 'd'
	prefixRenewal       = 'k'
	prefixDeviceKeys    = 'e'
	prefixUserSettings  = 's'
	prefixWebhook       = 'w'
	prefixFeed          = 'x'
	prefixPlain         = 't'
	prefixSearch        = search.Prefix
	prefixChain         = 'm'
	separator           = 0x00
	escape              = 0x01 // in a client id: 00 -> 01 01, 01 -> 01 02
	escapedSeparator    = 0x01
	escapedEscape       = 0x02
	keyMetaApplied      = "M"
	keyCapacity         = 96
)

// key returns a key with the given names, each followed by the separator.
func key(prefix byte, names ...string) []byte {
	k := make([]byte, 1, keyCapacity)
	k[0] = prefix
	for _, n := range names {
		k = append(append(k, n...), separator)
	}
	return k
}

// appendName appends the last name of a key, which needs no separator.
func appendName(k []byte, name string) []byte { return append(k, name...) }

func entryKey(r RoomKey, seq uint64) []byte {
	return kv.AppendNumber(key(prefixEntry, r.NS, r.Room), seq)
}

func memberKey(r RoomKey, user string) []byte {
	return appendName(key(prefixMember, r.NS, r.Room), user)
}

func lastMessageKey(r RoomKey, user string) []byte {
	return appendName(key(prefixLastMessage, r.NS, r.Room), user)
}

func auditKey(r RoomKey, pos uint64) []byte {
	return kv.AppendNumber(key(prefixAudit, r.NS, r.Room), pos)
}

func userRoomKey(ns, user, room string) []byte {
	return appendName(key(prefixUserRoom, ns, user), room)
}

func sessionKey(s SessionID) []byte {
	return appendName(key(prefixSession, s.NS, s.User), escapeName(s.Client))
}

func lagPrefix(s SessionID) []byte { return key(prefixLag, s.NS, s.User, escapeName(s.Client)) }

func lagKey(s SessionID, room string) []byte { return appendName(lagPrefix(s), room) }

// escapeName escapes the separator in a client id, which may be any UTF-8.
func escapeName(s string) string {
	clean := true
	for i := range len(s) {
		if s[i] <= escape {
			clean = false
			break
		}
	}
	if clean {
		return s
	}
	out := make([]byte, 0, len(s)+4)
	for i := range len(s) {
		switch s[i] {
		case separator:
			out = append(out, escape, escapedSeparator)
		case escape:
			out = append(out, escape, escapedEscape)
		default:
			out = append(out, s[i])
		}
	}
	return string(out)
}

// unescapeName undoes escapeName.
func unescapeName(s string) string {
	out := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		if s[i] == escape && i+1 < len(s) {
			i++
			if s[i] == escapedSeparator {
				out = append(out, separator)
			} else {
				out = append(out, escape)
			}
			continue
		}
		out = append(out, s[i])
	}
	return string(out)
}

// splitKey splits a key, without its prefix byte, into n names and the rest.
func splitKey(k []byte, n int) []string {
	names := make([]string, 0, n+1)
	k = k[1:]
	for range n {
		name, rest, ok := bytes.Cut(k, []byte{separator})
		if !ok {
			return nil
		}
		names, k = append(names, string(name)), rest
	}
	return append(names, string(k))
}
