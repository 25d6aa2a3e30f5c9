package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

// BenchmarkFindUsers searches 100,000 users for the beginning of a name, and for a text that few names contain.
func BenchmarkFindUsers(b *testing.B) {
	const users, batch = 100_000, 1000
	s := openOn(b, vfs.Default, func(o *Options) { o.Dir, o.CacheSize = b.TempDir()+"/db", 0 })
	defer func() { _ = s.Close() }()
	l := newLog(b, s)
	talk := newTalk()
	word := func() string { return talk.words[talk.r.IntN(len(talk.words))] }
	cmds := make([]command.Command, batch)
	for i := range users / batch {
		for j := range cmds {
			id, name := fmt.Sprintf("user%06d", (i*batch+j)*7919%users), word()+" "+word()
			if i+j == 0 {
				name = "김철수"
			}
			cmds[j] = &command.PutUser{Key: someone(id), By: from(id), Register: true, Name: &name, Fold: strings.ToLower(name)}
		}
		l.as("a", cmds...)
	}
	for name, q := range map[string]string{"beginning": "user01", "inside": "철수"} {
		b.Run(name, func(b *testing.B) {
			for range b.N {
				if got, err := s.FindUsers("chat", q, "", 50); err != nil || len(got.Users) == 0 {
					b.Fatalf("%+v, %v", got, err)
				}
			}
		})
	}
}
