package storage

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

// Text that the first release stored with half a surrogate pair is repaired for readers.
func TestStoredHalvesOfPairsAreRepaired(t *testing.T) {
	const half, whole = `{"text":"on my way \ud83d"}`, `{"text":"on my way \ufffd"}`
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	m := say("r", "ann", "")
	m.Tail = []byte(`,"data":` + half)
	l.done(m)
	l.done(&command.SetState{Room: room("r"), From: from("ann"), Key: "k", Data: []byte(half)})
	if err := l.s.Close(); err != nil { // so that nothing is in memory
		t.Fatal(err)
	}
	s := openOn(t, fs)
	defer func() { _ = s.Close() }()
	es, err := s.View(room("r")).Page(1, 1, 1, 1)
	if err != nil || len(es) != 1 || !bytes.HasSuffix(es[0].JSON, []byte(whole+"}")) {
		t.Errorf("%+v, %v", es, err)
	}
	v, err := s.State(room("r"), "k")
	if err != nil || !bytes.HasSuffix(v.JSON, []byte(whole+"}")) {
		t.Errorf("%+v, %v", v, err)
	}
}
