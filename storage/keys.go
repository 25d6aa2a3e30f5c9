package storage

import (
	"bytes"
	"fmt"

	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// Keys sort by their fields. 00 ends a name. Client ids and collapse keys may contain it, so they are escaped. cids and
// emojis may contain it too, but only stand at the end of a key. seq, pos and numbers are 8 bytes big endian.
//
// The table in records.go has a row for each prefix, with the layout of its keys.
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
	prefixNotifyAll     = 'u'
	prefixRemoved       = 'r'
	prefixState         = 'T'
	prefixCollapse      = 'Y'
	prefixCollapseBySeq = 'Z'
	prefixAudit         = 'A'
	prefixUserRoom      = 'U'
	prefixCID           = 'D'
	prefixCIDBySeq      = 'C'
	prefixSession       = 'S'
	prefixChatSession   = 'h'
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
	prefixPushOwner     = 'o'
	prefixRenewal       = 'k'
	prefixDeviceKeys    = 'e'
	prefixUserSettings  = 's'
	prefixWebhook       = 'w'
	prefixFeed          = 'x'
	prefixRules         = 'z'
	prefixInvited       = '0'
	prefixInvitation    = '1'
	prefixDeletingRoom  = '2'
	prefixFilling       = '-'
	prefixNamingRoom    = 'I'
	prefixNamingSection = '3'
	prefixPurged        = '4'
	prefixPlacement     = '5'
	prefixStream        = '6'
	prefixKeyPackages   = '7'
	prefixDeletedSource = '8'
	prefixBackupState   = '9'
	prefixBulkDeletion  = '!'
	prefixErasedPage    = '#'
	prefixRecentTexts   = '$'
	prefixCleared       = '('
	prefixGrant         = '%'
	prefixLinkedSubject = '&'
	prefixUsage         = ')'
	prefixActiveUsers   = '*'
	prefixHold          = '+'
	prefixWaitingErase  = ','
	prefixClaim         = 'n'
	prefixPlain         = 't'
	prefixSearch        = search.Prefix
	prefixThread        = 'j'
	prefixThreadMarks   = 'l'
	prefixFile          = 'f'
	prefixFileBytes     = 'q'
	prefixFileIndex     = 'v'
	prefixReport        = 'y'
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

// roomOfKey returns the room with which a key begins.
func roomOfKey(k []byte) (RoomKey, error) {
	n := splitKey(k, 2)
	if n == nil {
		return RoomKey{}, fmt.Errorf("%w: key %q", ErrEntry, k)
	}
	return RoomKey{NS: n[0], Room: n[1]}, nil
}
