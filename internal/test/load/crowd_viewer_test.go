//go:build real && linux

package load

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	liveRoom   = "show"
	liveTopics = "chat/rooms/" + liveRoom + "/"
	inLiveRoom = `{"room":"` + liveRoom + `"` // It begins the parameters of a call, and each entry.
	livePage   = 50
)

// viewer makes a phone send the packets of the live layout, as session.ts and live/view.ts do. It records what arrives
// without decoding JSON. The mutex of the phone guards it.
type viewer struct {
	*phone
	isGuest bool

	calls    map[int]string // It has the method of each open call of the layout, by its id.
	pinned   int
	isOnline bool
	shown    []int // It has the seqs of the messages, without stubs, that this connection has brought.
	isBack   bool  // An earlier connection has brought a page.

	paged      []int // It has the seqs of the messages of all first pages.
	deliveries []delivery
	deletions  []delivery // Each has the seq of its target.
	lastSeq    int
	count      int
	hasCheers  bool
	clearedAt  time.Duration // when the entry of a clear has come, from epoch; 0 = none has
	sinceClear int           // messages that have come after it
}

type delivery struct {
	seq int
	at  time.Duration // It counts from epoch.
}

var epoch = time.Now()

// begin sends the first packets of a connection.
func (v *viewer) begin(l *link) {
	v.calls, v.pinned, v.isOnline = map[int]string{}, 0, false
	v.shown, v.isBack = nil, len(v.paged) > 0
	var room []string
	for last := range strings.FieldsSeq("meta occupancy tally msg/#") {
		room = append(room, liveTopics+last)
	}
	l.missing++ // The viewer is not in before it has asked for the pinned message.
	l.subscribeAt(0, "chat/me/#")
	l.subscribeAt(0, room...)
	v.load(l, "whoami", "{}")
	v.load(l, "history", firstPage)
}

var firstPage = fmt.Sprintf(`%s,"limit":%d,"skip_deleted":true}`, inLiveRoom, livePage)

func (v *viewer) load(l *link, method, params string) { v.calls[v.call(l, method, params)] = method }

// receive takes a PUBLISH. It reports false for the response of a call that is not the layout's.
func (v *viewer) receive(l *link, topic string, body []byte) (isTaken bool) {
	switch last := strings.TrimPrefix(topic, liveTopics); last {
	case "msg/text", "msg/delete", "msg/system":
		v.recordEntry(last, body)
	case "tally":
		v.hasCheers = v.hasCheers || number(body, `"heart":`) > 0
	case "occupancy":
		v.count = number(body, `"users":`)
	case "meta":
		v.advance(l, number(body, `"pinned":[`), v.isOnline)
	case "chat/me/sync":
		if bytes.Contains(body, []byte(`"gap":true`)) {
			v.crowd.note("wrong", "the node has skipped entries")
		}
	case "chat/me/error":
		v.crowd.note("error", field(body, "code")+" "+field(body, "topic"))
	case "chat/me/reply":
		return v.handleResponse(l, body)
	}
	return true
}

func (v *viewer) recordEntry(kind string, body []byte) {
	seq, now := number(body, `"seq":`), time.Since(epoch)
	if seq <= v.lastSeq {
		v.crowd.note("wrong", "an entry came twice or out of order")
	}
	v.lastSeq = seq
	switch kind {
	case "msg/text":
		v.deliveries = append(v.deliveries, delivery{seq, now})
		v.shown = append(v.shown, seq)
		v.sinceClear++
	case "msg/system":
		if bytes.Contains(body, []byte(`"event":"cleared"`)) {
			v.clearedAt, v.sinceClear = now, 0
		}
	case "msg/delete":
		v.deletions = append(v.deletions, delivery{number(body, `"target":`), now})
	}
}

// advance loads the pinned message as soon as the viewer is online and knows its seq.
func (v *viewer) advance(l *link, pinned int, isOnline bool) {
	hasAsked := v.pinned > 0 && v.isOnline
	v.pinned, v.isOnline = pinned, isOnline
	if pinned > 0 && isOnline && !hasAsked {
		v.calls[v.call(l, "history", fmt.Sprintf(`%s,"after":%d,"limit":1}`, inLiveRoom, pinned-1))] = "pinned"
		l.missing--
	}
}

func (v *viewer) handleResponse(l *link, body []byte) (isTaken bool) {
	id := number(body, `"id":`)
	method := v.calls[id]
	delete(v.calls, id)
	switch isOK := bytes.Contains(body, []byte(`"ok":true`)); {
	case method == "" || !isOK:
		return false
	case method == "whoami":
		v.advance(l, v.pinned, true)
		if !v.isGuest {
			v.load(l, "namespace.get", "{}")
			v.load(l, "room.get", inLiveRoom+"}")
		}
	case method == "history":
		entries := bytes.Split(body, []byte(inLiveRoom))[1:]
		if v.id < v.crowd.run.users && len(entries) != livePage { // The regulars find the room almost empty.
			v.crowd.note("wrong", fmt.Sprintf("a first page has %d messages", len(entries)))
		}
		for _, entry := range entries {
			seq := number(entry, `"seq":`)
			v.paged = append(v.paged, seq)
			if !bytes.Contains(entry, []byte(`"deleted":true`)) {
				v.shown = append(v.shown, seq)
			}
		}
	case method == "pinned" && number(body, `"seq":`) != v.pinned:
		v.crowd.note("wrong", "a page lacks the pinned message")
	}
	l.missing--
	return true
}

// hasDeletions reports whether the deletions of these messages have come. After a new connection a page replaces all
// rows, so only the shown messages need one.
func (v *viewer) hasDeletions(seqs []int) bool {
	if !v.isBack {
		return len(v.deletions) >= len(seqs)
	}
	deleted := seqsOf(v.deletions)
	return v.link != nil && v.link.isReady && !slices.ContainsFunc(seqs, func(seq int) bool {
		return slices.Contains(v.shown, seq) && !slices.Contains(deleted, seq)
	})
}

// cheer sends a heart at QoS 0, unless the user is offline.
func (v *viewer) cheer() {
	v.mu.Lock()
	defer v.mu.Unlock()
	if l := v.link; l != nil && l.isReady {
		l.packet(publish, str(liveTopics+"cheer/heart"), []byte{0})
		v.crowd.add("cheers", 1)
	}
}

// number returns the natural number behind the first occurrence of a prefix, or 0.
func number(body []byte, prefix string) (n int) {
	_, rest, _ := bytes.Cut(body, []byte(prefix))
	for ; len(rest) > 0 && '0' <= rest[0] && rest[0] <= '9'; rest = rest[1:] {
		n = 10*n + int(rest[0]-'0')
	}
	return n
}
