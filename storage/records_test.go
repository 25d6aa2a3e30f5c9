package storage

import (
	"bytes"
	"go/ast"
	"go/token"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The sample store has these two in every kind of record that can name them. The user's texts contain their name.
const (
	SampleUser = "zelda"
	SampleRoom = "orchard"

	sampleText = "plum" // of the user's message in that room, and of its edit and reaction
	sampleSeq  = 8      // of that message
)

// subject is the user or the room of the sample, with the duties towards it.
type subject struct {
	name   string
	owner  owner
	duties func(r *recordKind) (deletion, export duty)
	isIn   func(k string, v []byte) bool
}

var subjects = []subject{
	{
		"user", ofUser, func(r *recordKind) (duty, duty) { return r.deleteUser, r.exportUser },
		func(k string, v []byte) bool { return strings.Contains(k+string(v), SampleUser) },
	},
	{
		"room", ofRoom, func(r *recordKind) (duty, duty) { return r.deleteRoom, r.exportRoom },
		func(k string, _ []byte) bool { return strings.Contains(k, SampleRoom) },
	},
}

// keys returns the keys of the subject's records in a store, by their row.
func (s subject) keys(t *testing.T, store *Store) map[*recordKind][]string {
	t.Helper()
	found := map[*recordKind][]string{}
	for k, v := range dump(t, store) {
		if s.isIn(k, v) {
			found[kindOf([]byte(k))] = append(found[kindOf([]byte(k))], k)
		}
	}
	return found
}

func (d duty) isExcused() bool { return d.reason != "" }

func (d duty) deletes() bool { return d.run != nil || d.find != nil || d.by != "" }

func (d duty) isStated() bool { return d.deletes() || d.line != "" || d.isExcused() }

// sample returns the log of a store with a record of every kind. The outbox has items.
func sample(t *testing.T, fs vfs.FS) *testLog {
	t.Helper()
	return sampleAt(t, fs, since.Newest)
}

func sampleAt(t *testing.T, fs vfs.FS, level int) *testLog {
	t.Helper()
	l := newLog(t, openOn(t, fs))
	t.Cleanup(func() { _ = l.s.Close() }) // the test may have closed it
	l.boot("a")
	l.raise(level)
	r, user, admin := room(SampleRoom), from(SampleUser), command.Actor{User: "root", Admin: true}
	device := SessionID{NS: "chat", User: SampleUser, Client: "phone"}
	owner := command.Owner{Session: device, Epoch: 1}
	message := sayAs(SampleRoom, SampleUser, sampleText+" by "+SampleUser, "c1")
	message.Collapse, message.TTL = "k", 1000
	file, inbox := upload(r, SampleUser, "a"), command.InboxLog("chat", SampleUser)
	file.File.Name = sampleText
	plain := &command.PlainPublish{Topic: "t", Payload: []byte(SampleUser), QoS: 1, Retain: true, Origin: SampleUser + "/phone"}
	for _, c := range []command.Command{
		&command.NoteBackup{State: command.BackupState{At: 1}},
		&command.FeedHooks{Names: []string{"h"}}, &command.Secret{Name: "k", Value: []byte("v")},
		&command.PostponeDeletions{Objects: []command.Object{{NS: "chat", Name: "0a", Subject: "0b"}}},
		ruled(command.SetRules{OnForbidden: new(command.Mask)}),
		&command.PutUser{Key: someone(SampleUser), By: user, Register: true}, seen(SampleUser, SampleUser, "", 1),
		&command.RoomCreate{Room: r, By: user, Kind: command.Public}, &command.FeedDead{Hook: "h", ID: 1, Max: 9},
		say(SampleRoom, "bob", "hello"), &command.Join{Room: r, By: from("bob")},
		&command.Moderate{Room: r, By: user, Act: command.ActAnnounce, Data: []byte(`"` + SampleUser + `"`), Reason: SampleUser},
		&command.Moderate{Room: r, By: admin, Act: command.ActRole, User: SampleUser, Role: command.RoleMember},
		changeOf(r, SampleUser, TypeReaction, 1, SampleUser), counted(changeOf(r, SampleUser, TypeReaction, 1, SampleUser+"2")),
		&command.Moderate{Room: r, By: admin, Act: command.ActSlow, Seconds: 1}, replyTo(say(SampleRoom, "cat", "early"), 99), file, withFiles(message, "a"),
		upload(r, SampleUser, "b"),
		changeOf(r, SampleUser, TypeEdit, sampleSeq, sampleText), counted(changeOf(r, "bob", TypeReaction, sampleSeq, sampleText)),
		replyTo(say(SampleRoom, "bob", "re"), sampleSeq), &command.Moderate{Room: r, By: admin, Act: command.ActPin, Target: sampleSeq},
		reportOf(r, "bob", sampleSeq, SampleUser, sampleText), reportOf(r, SampleUser, 1, "bob", "hello"),
		&command.ResolveReport{Room: r, By: command.Actor{User: SampleUser, Admin: true}, Seq: 1, Action: "dismiss", Note: SampleUser},
		&command.SetState{Room: r, From: user, Key: "k", Data: []byte(`"` + SampleUser + `"`)},
		&command.SetChoices{Room: r, User: SampleUser, Notify: new(command.NotifyAll)},
		&command.Marks{Marks: []command.MarkOf{{Room: r, User: SampleUser, Read: 2}}},
		inThread(&command.Append{Room: r, From: command.Actor{User: SampleUser, Admin: true}, Type: TypeText, Tail: []byte(`,"data":{}`)}, sampleSeq),
		asStream(say(SampleRoom, "gil", "")),
		&command.ReadThread{Room: r, User: SampleUser, Thread: sampleSeq, Seq: 99},
		&command.Moderate{Room: r, By: admin, Act: command.ActMute, User: SampleUser},
		&command.Import{Room: room(SampleRoom + "2"), By: admin, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Public, Owner: SampleUser}},
			{Entry: &command.ImportEntry{Seq: 5 * sectionSeqs, Type: TypeText, From: user, Tail: []byte(`,"data":{}`)}},
		}},
		uploadAvatar(inbox, SampleUser, "c"), avatar(inbox, SampleUser, "c"), uploadAvatar(inbox, SampleUser, "d"),
		taking(device, 60), &command.Subscribe{Session: device, Epoch: 1, Positions: []command.RoomSeq{{Room: SampleRoom, Seq: 1}}},
		&command.SavePositions{Node: "a", Boot: 1, Pos: 1, Epoch: 1},
		&command.PlainSubscribe{By: owner, Add: []command.Subscription{{Filter: "$share/g/t", QoS: 1}}},
		&command.SetPush{Session: device, Provider: "fcm", Token: "t"}, &command.PutDeviceKeys{Device: device, Keys: []byte(`{}`)},
		&command.Renew{Device: device, Sum: []byte("s"), New: true, TTL: 1 << 50},
		&command.SSOLogin{Key: someone(SampleUser), Issuer: "i", Subject: "s", Token: command.ProviderToken{Value: "t"}},
		&command.PutSettings{Key: someone(SampleUser), Set: []command.Attribute{{Name: "a", Value: []byte("1")}}},
		&command.Active{Users: []command.ActiveAt{{NS: "chat", User: SampleUser, At: 1}}},
		&command.Contact{NS: "chat", User: "bob", Other: SampleUser, On: true}, &command.Contact{NS: "chat", User: SampleUser, Other: "bob", On: true},
		&command.InboxRead{NS: "chat", User: SampleUser, Seq: 1}, &command.Block{NS: "chat", User: SampleUser, Other: "dan", On: true},
		&command.Block{NS: "chat", User: "eve", Other: SampleUser, On: true}, &command.Release{Session: device, Epoch: 1}, plain,
		taking(SessionID{NS: "chat", User: SampleUser, Client: "tab"}, 60),
		ruled(command.SetRules{AcceptInvitations: new(true)}), &command.Moderate{Room: r, By: admin, Act: command.ActInvite, User: "fay"},
		&command.RoomCreate{Room: room("shed"), By: from("bob"), Kind: command.Private, Members: []string{SampleUser}},
		&command.RoomCreate{Room: room("barn"), By: user, Kind: command.Private, Members: []string{"fay"}},
		ruled(command.SetRules{AcceptInvitations: new(false)}),
		crowd(SampleRoom+"3", MaxPageUsers+1, command.Member{Role: command.RoleMember}),
		&command.RoomDelete{Room: room(SampleRoom + "3"), By: command.Actor{User: SampleUser, Admin: true}},
		&command.Claimed{Claim: command.Claim{IsContested: true}, Command: plain},
	} {
		if command.Since(command.Encode(c)) > level {
			continue
		}
		l.done(c)
		if _, isNewUser := c.(*command.PutUser); isNewUser && level >= 8 { // first, because it revokes all logins
			l.invite(SampleUser)
			l.done(redeem(SampleUser, "s"))
		}
		l.carry()
	}
	if level >= 4 {
		l.done(&command.AddKeyPackages{Device: device, Packages: []string{"1"}})
	}
	if level >= 7 {
		l.now += 2000
		l.done(&command.Moderate{Room: r, By: admin, Act: command.ActUnmute, User: SampleUser})
		l.done(&command.Moderate{Room: r, By: admin, Act: command.ActNoRepeats})
		l.done(withFingerprint(say(SampleRoom, SampleUser, "once"), 1))
		l.done(&command.Moderate{Room: r, By: admin, Act: command.ActMute, User: SampleUser})
		l.done(&command.Moderate{Room: r, By: admin, Act: command.ActClear, DeleteSeconds: 1})
		l.deleteInPages()
	}
	if level >= 6 {
		l.done(&command.Moderate{Room: r, By: admin, Act: command.ActMute, User: "cat", DeleteSeconds: 1})
	}
	if level >= 8 {
		l.done(say("loft", "bob", "hello"))
		l.done(say(SampleRoom+"4", "bob", "hello"))
		l.done(holding(room(SampleRoom+"4"), true))
		for _, former := range []command.Join{{Room: room("loft"), By: user}, {Room: r, By: from("hal")}} {
			l.done(&former)
			l.done(&command.Clear{Room: former.Room, By: former.By, Seq: 1})
			l.done(&command.Leave{Room: former.Room, By: former.By})
		}
		l.carry()
	}
	if level >= 9 {
		l.done(annotation(r, sampleSeq, `{"a":"`+sampleText+`"}`))
		l.done(mentioning(say("loft", "bob", "all"), command.Everybody))
		l.community("guild", MaxPageUsers-1)
		l.done(inGuild(command.ActInvite, SampleUser))
		l.done(childOf("guild", SampleRoom+"5"))
		l.carry()
	}
	l.done(&command.RoomCreate{Room: room("cellar"), By: user, Kind: command.Private})
	return l
}

// constants returns the values of the package's character constants whose names begin with a prefix.
func constants(t *testing.T, prefix string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, file := range sourceFiles(t) {
		ast.Inspect(file, func(n ast.Node) bool {
			if v, ok := n.(*ast.ValueSpec); ok && len(v.Values) == 1 && strings.HasPrefix(v.Names[0].Name, prefix) {
				if c, ok := v.Values[0].(*ast.BasicLit); ok && c.Kind == token.CHAR {
					found[v.Names[0].Name], _ = strconv.Unquote(c.Value)
				}
			}
			return true
		})
	}
	if len(found) == 0 {
		t.Fatalf("no constant begins with %s", prefix)
	}
	return found
}

func TestEveryPrefixHasARow(t *testing.T) {
	for names, first := range map[string]string{"prefix": "", "plainKind": string(prefixPlain), "feed": string(prefixFeed), "reportKind": string(prefixReport)} {
		for name, value := range constants(t, names) {
			if !slices.ContainsFunc(recordKinds, func(r recordKind) bool { return strings.HasPrefix(r.prefix, first+value) }) {
				t.Errorf("%s has no row in records.go", name)
			}
		}
	}
	if len(kindByPrefix) != len(recordKinds) {
		t.Error("two rows have the same prefix")
	}
}

func TestRowsAreComplete(t *testing.T) {
	functions := map[string]bool{"": true}
	for _, file := range sourceFiles(t) {
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok {
				functions[f.Name.Name] = true
			}
		}
	}
	l := sample(t, vfs.NewMem())
	for _, s := range subjects {
		stored := s.keys(t, l.s)
		for i := range recordKinds {
			r := &recordKinds[i]
			deletion, export := s.duties(r)
			if r.owner == 0 || r.check == nil || !functions[deletion.by] || !functions[r.endMessage.by] {
				t.Errorf("row %q lacks its owner or its check, or the method that it names", r.prefix)
			}
			if r.owner != s.owner && stored[r] == nil && !deletion.isStated() && !export.isStated() {
				continue
			}
			if !deletion.deletes() && !deletion.isExcused() {
				t.Errorf("row %q lacks the deletion of the %s: write it, or name a reason", r.prefix, s.name)
			}
			if export.line == "" && !export.isExcused() {
				t.Errorf("row %q lacks the export of the %s: write it, or name a reason", r.prefix, s.name)
			}
			if stored[r] == nil {
				t.Errorf("row %q has no record of the %s in the sample: add a command that writes one", r.prefix, s.name)
			}
		}
	}
}

// checkDeleted checks that exactly the rows with a reason still have records of a deleted subject.
func checkDeleted(t *testing.T, l *testLog, s subject) {
	t.Helper()
	l.carry()
	l.dropDueFiles()
	left := s.keys(t, l.s)
	for i := range recordKinds {
		r := &recordKinds[i]
		switch deletion, _ := s.duties(r); {
		case left[r] != nil && !deletion.isExcused():
			t.Errorf("row %q: the deletion of the %s leaves %q", r.prefix, s.name, left[r])
		case left[r] == nil && deletion.isExcused():
			t.Errorf("row %q: the deletion of the %s leaves nothing; remove the reason", r.prefix, s.name)
		}
	}
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, found := faults(t, l.s.opts.FS); found != nil {
		t.Errorf("verify: %v", found)
	}
}

func TestRoomIsDeletedAsTheTableSays(t *testing.T) {
	l := sample(t, vfs.NewMem())
	l.done(holding(room(SampleRoom+"4"), false))
	for _, name := range []string{SampleRoom, SampleRoom + "2", SampleRoom + "4", SampleRoom + "5"} {
		l.done(&command.RoomDelete{Room: room(name), By: command.Actor{User: "root", Admin: true}})
	}
	l.emptyRoom(room(SampleRoom + "3"))
	checkDeleted(t, l, subjects[1])
}

// A deletion and an expiry leave a message's text only in a report, and only the records for which the table has a reason.
func TestMessageEndsAsTheTableSays(t *testing.T) {
	for i := range recordKinds {
		if r := &recordKinds[i]; r.owner == ofRoom && !r.endMessage.isStated() {
			t.Errorf("row %q lacks the end of a message: write it, or name a reason", r.prefix)
		}
	}
	r := room(SampleRoom)
	message := subject{isIn: func(k string, v []byte) bool {
		return strings.Contains(k, string(entryKey(r, sampleSeq)[1:])) || strings.Contains(k+string(v), sampleText)
	}}
	for _, end := range []command.Command{changeOf(r, "root", TypeDelete, sampleSeq, ""), &command.ExpireMessages{Room: r, Seqs: []uint64{sampleSeq}}} {
		l := sample(t, vfs.NewMem())
		if len(message.keys(t, l.s)[kindByPrefix[string(prefixReaction)]]) == 0 {
			t.Fatal("sampleSeq is not the message of the sample")
		}
		l.now += 1000_000
		l.done(end)
		stored := dump(t, l.s)
		for row, keys := range message.keys(t, l.s) {
			for _, k := range keys {
				hasText := strings.Contains(k+string(stored[k]), sampleText) && row.endMessage.reason != findsRepeats.reason // the hash of a test is its text
				isReportedCopy := row.prefix == string(prefixReport)+string(reportKindCopies)
				if hasText && !isReportedCopy || !row.endMessage.isExcused() || row.endMessage.reason == noMessage.reason {
					t.Errorf("row %q: %T leaves %q: %q", row.prefix, end, k, stored[k])
				}
			}
		}
		if now, err := l.s.Room(r); err != nil || len(now.Pinned) > 0 {
			t.Errorf("%T leaves the pin: %v", end, err)
		}
	}
}

// CheckDeletionOfUser erases the user of the sample. finish does the leader's part with commands that it gives to apply.
func CheckDeletionOfUser(t *testing.T, finish func(s *Store, apply func(command.Command) command.Result)) {
	migrating, migrated := sampleAt(t, vfs.NewMem(), 3), sampleAt(t, vfs.NewMem(), 3)
	migrating.fill("long", 2*migrationPage)
	migrating.raise(4)
	migrated.migrate()
	for name, l := range map[string]*testLog{"new": sample(t, vfs.NewMem()), "migrating": migrating, "migrated": migrated} {
		t.Run(name, func(t *testing.T) {
			l.done(&command.DeleteUser{Key: someone(SampleUser), By: from(SampleUser), Mode: command.Erase})
			l.carry()
			var mu sync.Mutex
			finish(l.s, func(c command.Command) command.Result {
				mu.Lock()
				defer mu.Unlock()
				defer l.carry()
				return l.done(c)
			})
			checkDeleted(t, l, subjects[0])
		})
	}
}

// CheckExports compares the table with the exports of the sample, which export returns for "user" and "room". A row must
// name each line. The lines that a row names must change when its records are taken from the store.
func CheckExports(t *testing.T, export func(s *Store, subject string) []byte) {
	fs := vfs.NewCrashableMem()
	l := sample(t, fs)
	l.carry()
	if err := l.s.Sync(); err != nil {
		t.Fatal(err)
	}
	for _, s := range subjects {
		whole, stored := linesByName(export(l.s, s.name)), s.keys(t, l.s)
		named := map[string]bool{"madang": true, "end": true} // the first and the last line
		for i := range recordKinds {
			r := &recordKinds[i]
			_, d := s.duties(r)
			if d.line == "" {
				continue
			}
			without := linesByName(export(openWithout(t, fs, stored[r]), s.name))
			for line := range strings.FieldsSeq(d.line) {
				if named[line] = true; whole[line] == without[line] {
					t.Errorf("row %q: the lines %q in the export of the %s do not come from its records", r.prefix, line, s.name)
				}
			}
		}
		for name := range whole {
			if !named[name] {
				t.Errorf("the export of the %s has lines %q, which no row names", s.name, name)
			}
		}
		if whole["end"] == "" {
			t.Errorf("the export of the %s is incomplete", s.name)
		}
	}
}

// linesByName joins the lines of an export by their first key.
func linesByName(export []byte) map[string]string {
	lines := map[string]string{}
	for line := range bytes.Lines(export) {
		lines[strings.Split(string(line), `"`)[1]] += string(line)
	}
	return lines
}

// openWithout opens a copy of a store that lacks the keys.
func openWithout(t *testing.T, fs *vfs.MemFS, keys []string) *Store {
	t.Helper()
	s := openOn(t, fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(1, 1))}))
	t.Cleanup(func() { _ = s.Close() })
	for _, k := range keys {
		if err := s.db.Delete([]byte(k), nil); err != nil {
			t.Fatal(err)
		}
	}
	return s
}
