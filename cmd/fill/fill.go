// Package fill writes a messenger's year into an empty store, without raft and clients. The same options give the same data.
//
// Each user has 10 direct rooms, a group of 50 and the room "all". Two thirds of the messages are direct, and one in 30 goes
// to "all". The user "hub" has a direct room with every tenth user.
package fill

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// MinUsers is the size of a group.
const MinUsers = 50

const (
	namespace     = "chat"
	year          = 365 * 24 * time.Hour
	entryCommands = 1000
	vocabulary    = 5000
)

// Options describes the data.
type Options struct {
	Node     string // name of the node that gets the store
	Users    int
	Messages int       // of each user
	End      time.Time // of the year
	Search   bool      // build the search index too
}

// User returns the name of the user with a number, from 0.
func User(i int) string { return fmt.Sprintf("user%06d", i) }

type filler struct {
	Options

	store   *storage.Store
	random  *rand.Rand
	zipf    *rand.Zipf
	words   []string
	now     time.Time
	pending [][]byte
	index   uint64 // of the last entry
	number  uint64 // of the last command
	outbox  uint64 // the last item with a FollowUp
	err     error
}

// Run fills a store, and compacts it.
func Run(ctx context.Context, s *storage.Store, o Options) error {
	f := &filler{Options: o, store: s, random: rand.New(rand.NewPCG(1, 2)), now: o.End.Add(-year)}
	f.makeWords()
	f.add(&command.RaiseLevel{Level: since.Newest})
	f.apply()
	for i := 0; i < o.Users && ctx.Err() == nil; i++ {
		f.addUser(i)
	}
	total := o.Users * o.Messages
	for n := 0; n < total && f.err == nil && ctx.Err() == nil; n++ {
		f.now = f.now.Add(year / time.Duration(total))
		f.addMessage(n%o.Users, n/o.Users)
	}
	for f.now = o.End; len(f.pending) > 0; {
		f.apply()
	}
	x := s.Indexer(!o.Search)
	defer x.Close()
	for more := true; more && f.err == nil && ctx.Err() == nil; {
		more, f.err = x.Step()
	}
	if err := cmp.Or(f.err, ctx.Err()); err != nil {
		return err
	}
	return s.Purge(ctx)
}

func (f *filler) makeWords() {
	f.zipf = rand.NewZipf(f.random, 1.1, 2, vocabulary-1)
	for range vocabulary {
		word := make([]byte, 2+f.random.IntN(7))
		for i := range word {
			word[i] = 'a' + byte(f.random.IntN(26))
		}
		f.words = append(f.words, string(word))
	}
}

func room(name string) storage.RoomKey { return storage.RoomKey{NS: namespace, Room: name} }

func groupOf(user int) string { return fmt.Sprintf("group%05d", user/MinUsers) }

func directRoom(a, b string) string { return "dm~" + min(a, b) + "~" + max(a, b) }

func (f *filler) addUser(i int) {
	by := command.Actor{User: User(i)}
	f.add(&command.SeeUsers{Users: []command.SeenUser{{Key: storage.UserKey{NS: namespace, User: by.User}}}})
	enter := func(name string, isFirst bool) {
		if isFirst {
			f.add(&command.RoomCreate{Room: room(name), By: by, Kind: command.Public, Guest: command.GuestRead})
		} else {
			f.add(&command.Join{Room: room(name), By: by})
		}
	}
	enter("all", i == 0)
	enter(groupOf(i), i%MinUsers == 0)
}

// addMessage adds the nth message of a user.
func (f *filler) addMessage(user, n int) {
	distance := 1 + n/2%5
	if n%2 == 1 {
		distance = f.Users - distance
	}
	name := directRoom(User(user), User((user+distance)%f.Users))
	switch {
	case n == 0 && user%10 == 0:
		name = directRoom(User(user), "hub")
	case (n+user)%30 == 2:
		name = "all"
	case (n+user)%3 == 2:
		name = groupOf(user)
	}
	c := &command.Append{
		Room: room(name), From: command.Actor{User: User(user)}, Device: "phone", Type: storage.TypeText, AutoCreate: command.Direct,
		CID: fmt.Sprintf("%016x%016x", f.random.Uint64(), f.random.Uint64()), // as long as those of the client library
	}
	binary.BigEndian.PutUint64(c.Hash[:], f.random.Uint64())
	binary.BigEndian.PutUint64(c.Hash[8:], f.random.Uint64())
	c.Tail = fmt.Appendf(nil, `,"cid":"%s","data":{"text":"%s`, c.CID, f.words[f.zipf.Uint64()])
	for range f.random.IntN(15) {
		c.Tail = append(append(c.Tail, ' '), f.words[f.zipf.Uint64()]...)
	}
	c.Tail = append(c.Tail, `"}`...)
	f.add(c)
}

func (f *filler) add(c command.Command) {
	if f.pending = append(f.pending, command.Encode(c)); len(f.pending) >= entryCommands {
		f.apply()
	}
}

// apply applies the pending commands as one entry, and adds their follow-ups.
func (f *filler) apply() {
	group := logentry.Group{Node: f.Node, Boot: 1, First: f.number + 1, Commands: f.pending}
	f.index, f.number, f.pending = f.index+1, f.number+uint64(len(f.pending)), nil
	if f.err != nil {
		return
	}
	results, err := f.store.Apply([]logentry.Entry{{Index: f.index, Time: f.now.UnixMilli(), Groups: []logentry.Group{group}}})
	if f.err = err; err != nil {
		return
	}
	for _, b := range results[0][0] {
		if r, err := command.DecodeResult(b); err != nil || r.Outcome != command.Done {
			f.err = cmp.Or(err, fmt.Errorf("the store refused a command: %s", r.Text()))
		}
	}
	for last := f.store.LastOutbox(); f.outbox < last; f.outbox++ {
		f.pending = append(f.pending, command.Encode(&command.FollowUp{ID: f.outbox + 1}))
	}
}
