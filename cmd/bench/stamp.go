//go:build linux

package bench

import (
	"bytes"
	"crypto/rand"
	"fmt"
)

// stamp identifies a message. It is written as text in the payload, which no broker changes:
//
//	m#RRRRRR TTTTTTTTTTTTTTTT PPPP QQQQQQ NNNNNNNN GGGGGGGGGG   (without the blanks, hexadecimal)
//	run      due, ns          pub  room   n        message
//
// n counts the messages per publisher and room: 1, 2, 3 and so on. So a reader detects lost and reordered messages.
// message counts all messages of a run.
type stamp struct {
	due       int64
	publisher int
	room      int
	n         uint32
	message   uint64
}

const (
	markLen  = 2 + 6
	stampLen = markLen + 16 + 4 + 6 + 8 + 10

	maxPublishers = 1 << 16
	maxRooms      = 1 << 24
)

// stamper writes and finds the stamps of one run. It ignores stamps of other runs.
type stamper struct {
	mark []byte
	at   int // offset of the last stamp, where the next one usually is too
}

func newStamper() *stamper {
	var run [3]byte
	_, _ = rand.Read(run[:]) // never fails
	return &stamper{mark: fmt.Appendf(nil, "m#%x", run)}
}

// append appends a message of size bytes. size must be at least stampLen.
func (s *stamper) append(dst []byte, st stamp, size int) []byte {
	dst = append(dst, s.mark...)
	dst = appendHex(dst, uint64(st.due), 16)
	dst = appendHex(dst, uint64(st.publisher), 4)
	dst = appendHex(dst, uint64(st.room), 6)
	dst = appendHex(dst, uint64(st.n), 8)
	dst = appendHex(dst, st.message, 10)
	for range size - stampLen {
		dst = append(dst, '.')
	}
	return dst
}

// find returns the stamp in the content of a PUBLISH.
func (s *stamper) find(b []byte) (stamp, bool) {
	if len(b) < s.at+stampLen || !bytes.Equal(b[s.at:s.at+markLen], s.mark) {
		at := bytes.Index(b, s.mark)
		if at < 0 || len(b) < at+stampLen {
			return stamp{}, false
		}
		s.at = at
	}
	b = b[s.at+markLen:]
	return stamp{
		due:       int64(parseHex(b[:16])),
		publisher: int(parseHex(b[16:20])),
		room:      int(parseHex(b[20:26])),
		n:         uint32(parseHex(b[26:34])),
		message:   parseHex(b[34:44]),
	}, true
}

const digits = "0123456789abcdef"

func appendHex(dst []byte, v uint64, width int) []byte {
	for shift := 4 * (width - 1); shift >= 0; shift -= 4 {
		dst = append(dst, digits[v>>shift&15])
	}
	return dst
}

var digitOf = func() (t [256]uint8) {
	for i := range digits {
		t[digits[i]] = uint8(i)
	}
	return t
}()

// parseHex parses hexadecimal digits. Other characters count as 0.
func parseHex(b []byte) (v uint64) {
	for _, c := range b {
		v = v<<4 | uint64(digitOf[c])
	}
	return v
}
