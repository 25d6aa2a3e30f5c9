package storage

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// applies returns a function that applies commands as the next entry of node a.
func applies(cmds ...command.Command) func(l *testLog) error {
	return func(l *testLog) error {
		_, err := l.s.Apply([]logentry.Entry{l.entry(l.group("a", cmds...))})
		return err
	}
}

// record is a record that a test damages, and a function that reads it.
type record struct {
	key  []byte
	read func(l *testLog) error
}

// records returns one record of each kind that fill creates.
func records() map[string]record {
	r := room("r")
	session := func(l *testLog) error { _, err := l.s.Session(phone); return err }
	entries := func(l *testLog) error { _, err := l.s.View(r).Page(1, 9, 9, 1<<20); return err }
	return map[string]record{
		"settings":             {key(prefixRoom, "chat", "r"), func(l *testLog) error { _, err := l.s.Room(r); return err }},
		"settings, for Apply":  {key(prefixRoom, "chat", "r"), applies(say("r", "ann", "x"))},
		"settings, for a list": {key(prefixRoom, "chat", "r"), func(l *testLog) error { return l.s.RoomKeys(func(RoomKey) bool { return true }) }},
		"head":                 {key(prefixHead, "chat", "r"), func(l *testLog) error { _, err := l.s.Room(r); return err }},
		"head, for Apply":      {key(prefixHead, "chat", "r"), applies(say("r", "ann", "x"))},
		"entry":                {entryKey(r, 2), entries},
		"entry, from the end": {entryKey(r, 2), func(l *testLog) error {
			_, err := l.s.View(r).PageBefore(3, 1, 0)
			return err
		}},
		"entry, by pos":       {entryKey(r, 2), func(l *testLog) error { _, err := l.s.SeqAfter(r, 1); return err }},
		"entry, for Apply":    {entryKey(r, 2), applies(&command.Trim{Room: r, Upto: 2, MaxCount: 1})},
		"member":              {memberKey(r, "ann"), func(l *testLog) error { _, err := l.s.Member(r, "ann"); return err }},
		"member, for Apply":   {memberKey(r, "ann"), applies(&command.Leave{Room: r, By: from("ann")})},
		"member, for a list":  {memberKey(r, "ann"), func(l *testLog) error { _, err := l.s.Members(r, "", 9); return err }},
		"room of a user":      {userRoomKey("chat", "ann", "r"), func(l *testLog) error { _, err := l.s.UserRooms("chat", "ann", "", 9); return err }},
		"cid":                 {cidKey(r, "ann", "c1"), applies(sayAs("r", "ann", "1", "c1"))},
		"cid by seq":          {cidBySeqKey(r, 1), applies(&command.ForgetCIDs{Room: r, Upto: 1, Window: -1})},
		"oldest cid":          {cidBySeqKey(r, 1), func(l *testLog) error { _, _, _, err := l.s.OldestCID(r, 0); return err }},
		"session":             {sessionKey(phone), session},
		"session, for Apply":  {sessionKey(phone), applies(taking(phone, 60))},
		"session, for a list": {sessionKey(phone), func(l *testLog) error { return l.s.Sessions(func(*Session) bool { return true }) }},
		"lag":                 {lagKey(phone, "r"), session},
		"place of a boot":     {bootPositionKey("a", 1), session},
		"place, for Apply":    {bootPositionKey("a", 1), applies(&command.SavePositions{Node: "a", Boot: 1, Pos: 1, Epoch: 1})},
		"node":                {key(prefixNode, "a"), session},
		"nodes":               {key(prefixNode, "a"), func(l *testLog) error { _, err := l.s.Nodes(); return err }},
		"counts":              {appendName(key(prefixUserCounts, "chat"), "ann"), applies(taking(SessionID{NS: "chat", User: "ann"}, 60))},
		"outbox":              {outboxKey(3), func(l *testLog) error { _, err := l.s.Outbox(9); return err }},
		"outbox, for Apply":   {outboxKey(3), applies(&command.FollowUp{ID: 3})},
		"contact":             {relationKey("chat", "ann", "bob"), func(l *testLog) error { _, err := l.s.Contacts("chat", "ann", "", 9); return err }},
		"contact, of two":     {relationKey("chat", "ann", "bob"), func(l *testLog) error { _, err := l.s.MutualContacts("chat", "bob", "ann"); return err }},
		"contact, for Apply":  {relationKey("chat", "ann", "bob"), applies(&command.Contact{NS: "chat", User: "ann", Other: "bob"})},
		"block":               {blockPairKey("chat", "ann", "eve"), func(l *testLog) error { _, err := l.s.Blocked("chat", "ann", "eve"); return err }},
		"block, for Apply":    {blockPairKey("chat", "ann", "eve"), applies(say("dm~ann~eve", "eve", "x"))},
		"person":              {userSummaryKey("chat", "ann"), func(l *testLog) error { _, err := l.s.InboxMark("chat", "ann"); return err }},
		"person, for Apply":   {userSummaryKey("chat", "ann"), applies(&command.InboxRead{NS: "chat", User: "ann", Seq: 1})},
		"user":                {userKey(someone("zoe")), func(l *testLog) error { _, err := l.s.User("chat", "zoe"); return err }},
		"user, for Apply":     {userKey(someone("zoe")), applies(say("r", "zoe", "x"))},
		"user, for a search":  {userKey(someone("zoe")), func(l *testLog) error { _, err := l.s.FindUsers("chat", "z", "", 9); return err }},
		"deletion":            {userKey(someone("yan")), func(l *testLog) error { _, err := l.s.Deletions(9); return err }},
		"last activity":       {activeKey("chat", "ann"), func(l *testLog) error { _, err := l.s.LastActive("chat", "ann"); return err }},
		"push tokens":         {pushKey("chat", "ann"), func(l *testLog) error { _, err := l.s.PushDevices("chat", "ann"); return err }},
		"secret":              {appendName(key(prefixSecret), "k"), func(l *testLog) error { _, err := l.s.Secret("k"); return err }},
		"results of a group": {resultKey("a", 1), func(l *testLog) error {
			g := logentry.Group{Node: "a", Boot: 1, First: 2, Commands: [][]byte{nil}}
			_, err := l.s.Apply([]logentry.Entry{l.entry(g)})
			return err
		}},
	}
}

// Each kind of damaged record causes an error at the next read, and is never treated as missing.
func TestDamagedRecordsAreErrors(t *testing.T) {
	for name, tc := range records() {
		for how, value := range map[string][]byte{"of a newer version": {99, 0, 0, 0, 0, 0, 0}, "cut": {1}, "empty": {}} {
			if name == "secret" && how == "cut" {
				continue // an empty secret is valid
			}
			t.Run(name+" "+how, func(t *testing.T) {
				fs := vfs.NewMem()
				l := newLog(t, openOn(t, fs))
				fill(l)
				// Reopen the store, so that reads go to disk. The damage must come after that, because Open would find
				// it first.
				if err := l.s.Close(); err != nil {
					t.Fatal(err)
				}
				l.s = openOn(t, fs)
				defer func() { _ = l.s.Close() }()
				if got, err := kv.Get(l.s.db, tc.key); got == nil || err != nil {
					t.Fatalf("there is no such record: %v", err)
				}
				if err := l.s.db.Set(tc.key, value, pebble.NoSync); err != nil {
					t.Fatal(err)
				}
				want := ErrEntry
				if how == "of a newer version" {
					want = ErrFormat
				}
				if err := tc.read(l); !errors.Is(err, want) || errors.Is(err, ErrEntry) && errors.Is(err, ErrFormat) {
					t.Fatalf("read: %v, want %v", err, want)
				}
			})
		}
	}
}

// fill creates records of all kinds.
func fill(l *testLog) {
	l.boot("a")
	for _, c := range []command.Command{
		sayAs("r", "olga", "0", "c0"), &command.Join{Room: room("r"), By: from("ann")}, sayAs("r", "ann", "1", "c1"),
		&command.FollowUp{ID: 1}, &command.FollowUp{ID: 2}, say("other", "olga", "x"), taking(phone, 60),
		&command.Subscribe{Session: phone, Epoch: 1, Positions: []command.RoomSeq{{Room: "r", Seq: 1}}},
		&command.SavePositions{Node: "a", Boot: 1, Pos: 1, Epoch: 1}, &command.Secret{Name: "k", Value: []byte("v")},
		&command.Contact{NS: "chat", User: "ann", Other: "bob", On: true}, &command.Contact{NS: "chat", User: "bob", Other: "ann", On: true},
		&command.Block{NS: "chat", User: "ann", Other: "eve", On: true},
		&command.PutUser{Key: someone("zoe"), By: from("zoe"), Register: true, Name: new("Zoe Z"), Fold: "zoe z"},
		&command.DeleteUser{Key: someone("yan"), By: from("yan"), Mode: command.Erase},
		&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "ann", At: 1}}}, &command.SetPush{Session: phone, Provider: "fcm", Token: "t"},
	} {
		l.done(c)
	}
}

func TestMissingEntryIsAnError(t *testing.T) {
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	fill(l)
	if err := errors.Join(l.s.db.Delete(entryKey(room("r"), 2), nil), l.s.Close()); err != nil {
		t.Fatal(err)
	}
	l.s = openOn(t, fs)
	defer func() { _ = l.s.Close() }()
	if seq, err := l.s.SeqAfter(room("r"), 1); !errors.Is(err, ErrEntry) {
		t.Fatalf("after a hole: %d, %v", seq, err)
	}
	if err := applies(&command.Trim{Room: room("r"), Upto: 2, MaxCount: 1})(l); !errors.Is(err, ErrEntry) {
		t.Fatalf("trim: %v", err)
	}
}

func TestMissingOutboxItemIsAnError(t *testing.T) {
	l := newTestLog(t)
	fill(l)
	if err := l.s.db.Delete(outboxKey(3), pebble.NoSync); err != nil {
		t.Fatal(err)
	}
	if err := applies(&command.FollowUp{ID: 3})(l); !errors.Is(err, ErrEntry) {
		t.Fatalf("%v", err)
	}
}

func TestADamagedStoreDoesNotOpen(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(db *pebble.DB) error
		want   error
	}{
		"newer format": {func(db *pebble.DB) error {
			return db.Set([]byte(keyMetaApplied), []byte{metaVersionFloor + 1, 0}, nil)
		}, ErrFormat},
		"meta empty":     {func(db *pebble.DB) error { return db.Set([]byte(keyMetaApplied), nil, nil) }, ErrEntry},
		"meta cut":       {func(db *pebble.DB) error { return db.Set([]byte(keyMetaApplied), []byte{1, 5}, nil) }, ErrEntry},
		"meta missing":   {func(db *pebble.DB) error { return db.Delete([]byte(keyMetaApplied), nil) }, ErrEntry},
		"impossible":     {func(db *pebble.DB) error { return db.Set([]byte(keyMetaApplied), meta{FollowedUp: 1}.encode(1), nil) }, ErrEntry},
		"node damaged":   {func(db *pebble.DB) error { return db.Set(key(prefixNode, "a"), []byte{1}, nil) }, ErrEntry},
		"node key wrong": {func(db *pebble.DB) error { return db.Set([]byte{prefixNode, 'x'}, nodeState{}.encode(), nil) }, ErrEntry},
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			l := newLog(t, openOn(t, fs))
			fill(l)
			if err := errors.Join(tc.change(l.s.db), l.s.Close()); err != nil {
				t.Fatal(err)
			}
			s, err := Open(Options{Dir: "data/db", FS: fs, Logger: quiet})
			if !errors.Is(err, tc.want) {
				t.Fatalf("open: %v, %v", s, err)
			}
			if _, err := Open(Options{Dir: "data/db", FS: fs, Logger: quiet}); !errors.Is(err, tc.want) {
				t.Fatalf("opened a second time: %v", err) // the first attempt changed nothing
			}
		})
	}
}

// A truncated record in the ring of results causes an error, not a wrong result.
func TestTruncatedResultsAreAnError(t *testing.T) {
	whole := []byte{resultVersion, 1, 1, 2, 3, 'a', 'b', 'c', 1, 'd'}
	for cut := range whole {
		l := newTestLog(t)
		l.apply(l.group("a", texts(2)...))
		if err := l.s.db.Set(resultKey("a", 0), whole[:cut], pebble.NoSync); err != nil {
			t.Fatal(err)
		}
		out, err := l.s.Apply([]logentry.Entry{l.entry(logentry.Group{Node: "a", Boot: 1, First: 2, Commands: [][]byte{nil}})})
		if !errors.Is(err, ErrEntry) {
			t.Fatalf("cut to %d bytes: %q, %v", cut, out, err)
		}
	}
	l := newTestLog(t)
	l.apply(l.group("a", texts(2)...))
	if err := l.s.db.Set(resultKey("a", 0), whole, pebble.NoSync); err != nil {
		t.Fatal(err)
	}
	if got := l.apply(logentry.Group{Node: "a", Boot: 1, First: 2, Commands: [][]byte{nil}}); !bytes.Equal(got[0], []byte("d")) {
		t.Fatalf("%q", got)
	}
}
