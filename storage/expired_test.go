package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// Expired messages cannot be edited, pinned or reacted to. Their sender can still delete them.
func TestExpiredMessagesCannotChange(t *testing.T) {
	l := newTestLog(t)
	short := say("r", "ann", "short")
	short.TTL = 10
	l.done(short)
	l.done(say("r", "ann", "long"))
	adds := func(seq uint64) map[string]command.Command {
		return map[string]command.Command{
			"pin":      &command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActPin, Target: seq},
			"edit":     &command.Append{Room: room("r"), From: from("ann"), Type: TypeEdit, Target: seq, Tail: []byte(`,"data":{"text":"x"}`)},
			"reaction": &command.Append{Room: room("r"), From: from("bob"), Type: TypeReaction, Target: seq, Emoji: "x", Tail: []byte(`,"data":{"emoji":"x"}`)},
		}
	}
	l.now += 9_999
	for name, c := range adds(1) {
		if r := l.do(c); r.Outcome != command.Done {
			t.Errorf("%s before its end: %+v", name, r)
		}
	}
	l.done(&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActUnpin, Target: 1})
	l.now++
	head, err := l.s.Room(room("r"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range adds(1) {
		if r := l.do(c); r.Outcome != command.NotFound || r.Detail == "" {
			t.Errorf("%s: %+v", name, r)
		}
	}
	if now, err := l.s.Room(room("r")); err != nil || now.Head.Seq != head.Head.Seq || len(now.Pinned) > 0 {
		t.Errorf("%+v, %v", now, err)
	}
	for name, c := range adds(2) {
		if r := l.do(c); r.Outcome != command.Done {
			t.Errorf("%s of one without a ttl: %+v", name, r)
		}
	}
	l.done(&command.Append{Room: room("r"), From: from("ann"), Type: TypeDelete, Target: 1, Tail: []byte(`,"target":1,"data":{}`)})
	checkStore(t, l.s)
}
