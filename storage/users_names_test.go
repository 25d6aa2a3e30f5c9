package storage

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestNewNamesAreFoundWithoutARebuild(t *testing.T) {
	l, random := newTestLog(t), rand.New(rand.NewPCG(1, 1))
	find := func(ns string) (ids []string) {
		for after := ""; ; {
			page, err := l.s.FindUsers(ns, "1", after, 3)
			if err != nil {
				t.Fatal(err)
			}
			if ids, after = append(ids, foundIDs(page)...), page.Next; after == "" {
				return ids
			}
		}
	}
	rename := func() string {
		k := UserKey{NS: []string{"chat", "other"}[random.IntN(2)], User: fmt.Sprint("u", random.IntN(30))}
		name := fmt.Sprint("n", random.IntN(4))
		l.done(&command.PutUser{Key: k, By: byAdmin, Name: &name, Fold: name})
		return k.NS
	}
	compare := func(ns string) {
		got := find(ns)
		texts := l.s.names.texts
		l.s.names.texts = map[string]nameText{ns: {}} // reads the store
		if want := find(ns); !slices.Equal(got, want) {
			t.Fatalf("found %v, want %v", got, want)
		}
		l.s.names.texts = texts
	}
	for range 30 {
		rename()
	}
	compare("chat")
	first := l.s.names.texts["chat"]
	for range 200 {
		compare(rename())
	}
	if l.s.names.texts["chat"] != first {
		t.Error("the text was made again")
	}
	l.s.names.add(make([]indexedUser, maxAddedNames))
	compare("chat")
}
