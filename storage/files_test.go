package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// fileID returns an id that consists of one letter.
func fileID(letter string) string { return strings.Repeat(letter, 26) }

// upload returns the command for a file whose bytes are its letter.
func upload(r RoomKey, user, letter string) *command.AddFile {
	content := command.Content{Type: "text/plain", Size: 1, SHA256: sha256.Sum256([]byte(letter))}
	return &command.AddFile{Room: r, From: from(user), File: command.FileInfo{ID: fileID(letter), Name: letter, Content: content}, AutoCreate: command.Public}
}

func uploadAvatar(r RoomKey, user, letter string) *command.AddFile {
	c := upload(r, user, letter)
	c.Avatar = true
	return c
}

func avatar(r RoomKey, user, letter string) *command.SetAvatar {
	return &command.SetAvatar{Room: r, By: from(user), ID: fileID(letter), Address: "/" + letter}
}

func withFiles(a *command.Append, letters string) *command.Append {
	for _, letter := range letters {
		a.Files = append(a.Files, fileID(string(letter)))
	}
	return a
}

func newFilesLog(t *testing.T) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.raise(3)
	l.s.Clock(func() int64 { return l.now })
	return l
}

func lettersOf(files []File) (letters string) {
	for _, f := range files {
		letters += f.ID[:1]
	}
	return letters
}

// dropDueFiles does the leader's part, one file at a time, and returns the sorted letters of the files.
func (l *testLog) dropDueFiles() string {
	l.t.Helper()
	var dropped []string
	for {
		due, err := l.s.DueFiles(l.now, 1)
		if err != nil {
			l.t.Fatalf("due files: %v", err)
		}
		if len(due) == 0 {
			slices.Sort(dropped)
			return strings.Join(dropped, "")
		}
		if r := l.done(&command.DropFiles{Files: []command.FileKey{due[0].Key}}); r.Seq != 1 {
			l.t.Fatalf("%v is due, but is not dropped", due[0].Key)
		}
		dropped = append(dropped, lettersOf(due))
	}
}

// readableFiles returns the letters of the files that readers get.
func (l *testLog) readableFiles() (letters string) {
	l.t.Helper()
	if err := l.s.EachFile(func(f File) error {
		_, ok, err := l.s.File(f.Key)
		if ok {
			letters += f.ID[:1]
		}
		return err
	}); err != nil {
		l.t.Fatalf("files: %v", err)
	}
	return letters
}

func (l *testLog) expectOutcome(want command.Outcome, c command.Command) {
	l.t.Helper()
	if r := l.do(c); r.Outcome != want {
		l.t.Fatalf("%+v: %v (%s), want %v", c, r.Outcome, r.Detail, want)
	}
}

func TestMessageListsItsFiles(t *testing.T) {
	l := newFilesLog(t)
	photo := upload(room("r"), "ann", "a")
	photo.File.Name, photo.File.Width, photo.File.Height, photo.File.Duration = `"cat".jpg`, 4, 3, 1.5
	photo.File.Blurhash, photo.File.Thumb = "LP", &command.Content{Size: 1}
	l.done(photo)
	if r, _ := l.s.Room(room("r")); r != nil {
		t.Error("the upload has created the room")
	}
	message := withFiles(sayAs("r", "ann", "look", "c"), "a")
	l.done(message)
	e, _ := l.s.storedEntry(room("r"), 1)
	want := fmt.Sprintf(`,"files":[{"id":"%s","name":"\"cat\".jpg","type":"text/plain","size":1,"sha256":"%x","width":4,"height":3,`+
		`"duration":1.5,"blurhash":"LP","thumb":true}],"data":{"text":"look"}}`, fileID("a"), photo.File.SHA256)
	if !strings.HasSuffix(string(e.JSON), want) {
		t.Errorf("got %s\nwant %s", e.JSON, want)
	}
	if r := l.done(message); !r.Duplicate {
		t.Errorf("a repeat gets %+v", r)
	}
	l.done(upload(room("r"), "ann", "b"))
	l.done(upload(room("r"), "ann", "c"))
	l.done(withFiles(say("r", "ann", "more"), "cb"))
	for _, c := range []struct {
		before, from uint64
		limit        int
		want         string
	}{{0, 0, 9, "cba"}, {0, 0, 1, "cb"}, {2, 0, 9, "a"}, {0, 2, 9, "cb"}, {1, 0, 9, ""}} {
		if files, err := l.s.FilesOfRoom(room("r"), c.before, c.from, c.limit); err != nil || lettersOf(files) != c.want {
			t.Errorf("%+v: %q, %v", c, lettersOf(files), err)
		}
	}
}

func TestOnlyOwnNewUploadsAreAttached(t *testing.T) {
	l, r := newFilesLog(t), room("r")
	l.done(say("r", "ann", "hi"))
	for _, c := range []command.Command{
		upload(r, "ann", "a"), upload(r, "bob", "b"), upload(room("s"), "ann", "c"), uploadAvatar(r, "ann", "d"), upload(r, "ann", "e"),
		withFiles(say("r", "ann", "x"), "e"),
	} {
		l.done(c)
	}
	for letters, want := range map[string]command.Outcome{
		"ab": command.NotFound, "c": command.NotFound, "d": command.NotFound, "z": command.NotFound, "aa": command.Conflict, "e": command.Conflict,
		"abcdefghijk": command.Limit,
	} {
		l.expectOutcome(want, withFiles(say("r", "ann", "x"), letters))
	}
	l.expectOutcome(command.Forbidden, withFiles(changeOf(r, "ann", TypeEdit, 1, "x"), "a"))
	l.expectOutcome(command.NotFound, avatar(r, "ann", "a"))
	l.expectOutcome(command.Conflict, upload(r, "ann", "a"))
	l.expectOutcome(command.Conflict, &command.AbandonFile{File: command.FileKey{Room: r, ID: fileID("e")}})
	will := taking(SessionID{NS: "chat", User: "ann", Client: "x"}, 1)
	will.Will = withFiles(say("r", "ann", "bye"), "a")
	l.expectOutcome(command.Forbidden, will)
	l.expectOutcome(command.NotFound, withFiles(say("new", "ann", "x"), "a"))
	if made, _ := l.s.Room(room("new")); made != nil {
		t.Error("a refused message has created its room")
	}
	l.now += UnattachedFileLife
	l.expectOutcome(command.NotFound, withFiles(say("r", "ann", "x"), "a"))
	if got := l.dropDueFiles(); got != "abcd" {
		t.Errorf("after a day, %q are dropped", got)
	}
}

func TestUploadNeedsRightsAndQuota(t *testing.T) {
	l, r := newFilesLog(t), room("r")
	l.done(&command.RoomCreate{Room: r, By: from("ann"), Kind: command.Private, Members: []string{"bob"}})
	l.expectOutcome(command.NotMember, upload(r, "eve", "a"))
	l.expectOutcome(command.Forbidden, uploadAvatar(r, "bob", "a"))
	l.expectOutcome(command.Forbidden, uploadAvatar(command.InboxLog("chat", "ann"), "bob", "a"))
	l.expectOutcome(command.Forbidden, upload(command.InboxLog("chat", "ann"), "ann", "a"))
	l.done(&command.Moderate{Room: r, By: from("ann"), Act: command.ActMute, User: "bob"})
	l.expectOutcome(command.Muted, upload(r, "bob", "a"))
	l.done(&command.Block{NS: "chat", User: "ann", Other: "bob", On: true})
	l.expectOutcome(command.Forbidden, upload(room("dm~ann~bob"), "bob", "a"))
	missing := upload(room("s"), "ann", "a")
	missing.AutoCreate = 0
	l.expectOutcome(command.NotFound, missing)

	first, second := upload(r, "ann", "a"), upload(r, "ann", "b")
	first.Quota, second.Quota = 2*MinFileCharge-1, 2*MinFileCharge-1
	l.done(first)
	l.expectOutcome(command.Limit, second)
	l.done(&command.AbandonFile{File: command.FileKey{Room: r, ID: fileID("a")}})
	l.done(second)
}

// The room r has the messages with a and b, and with c, the upload d and the avatar e. Ann has the avatar f.
func TestFilesAreDueAfterEachDeletion(t *testing.T) {
	r, inbox := room("r"), command.InboxLog("chat", "ann")
	deleteUser := func(mode command.DeleteMode) func(*testLog) {
		return func(l *testLog) {
			l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: mode})
			l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Room: "r", Entries: []uint64{1, 2}})
			if err := l.s.RecordsNaming(t.Context(), someone("ann"), func(keys [][]byte) error {
				l.done(&command.ForgetUser{Key: someone("ann"), Run: 1, Keys: keys})
				return nil
			}); err != nil {
				l.t.Fatalf("%v", err)
			}
		}
	}
	for name, c := range map[string]struct {
		do        func(*testLog)
		due, left string
		charged   int64
	}{
		"nothing": {func(*testLog) {}, "", "fabcde", 4},
		"delete":  {func(l *testLog) { l.done(changeOf(r, "ann", TypeDelete, 1, "")) }, "ab", "fcde", 2},
		"expiry":  {func(l *testLog) { l.now += 10_000 }, "c", "fabde", 3},
		"trim":    {func(l *testLog) { l.done(&command.Trim{Room: r, Upto: 1, MaxCount: 1}) }, "ab", "fcde", 2},
		"collapse": {func(l *testLog) {
			newer := say("r", "ann", "3")
			newer.Collapse = "k"
			l.done(newer)
		}, "c", "fabde", 3},
		"room": {func(l *testLog) {
			l.as("a", &command.RoomDelete{Room: r, By: from("ann")}, upload(r, "ann", "g"), withFiles(say("r", "ann", "new"), "g"))
			l.expectOutcome(command.NotFound, withFiles(say("r", "ann", "old"), "d"))
		}, "abcde", "fg", 1},
		"new avatar": {func(l *testLog) { l.as("a", uploadAvatar(r, "ann", "g"), avatar(r, "ann", "g")) }, "e", "fabcdg", 4},
		"no avatar":  {func(l *testLog) { l.done(&command.SetAvatar{Room: inbox, By: from("ann")}) }, "f", "abcde", 4},
		"attributes": {func(l *testLog) {
			set := []command.Attribute{{Name: AttributeAvatar}, {Name: AttributePicture, Value: []byte(`"x"`)}}
			l.as("a", &command.PutUser{Key: someone("ann"), By: from("ann"), Set: set}, &command.RoomSet{Room: r, By: from("ann"), Attributes: set})
		}, "ef", "abcd", 4},
		"anonymise": {deleteUser(command.Anonymise), "df", "abce", 0},
		"erase":     {deleteUser(command.Erase), "abcdf", "e", 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := newFilesLog(t)
			brief := withFiles(say("r", "ann", "2"), "c")
			brief.TTL, brief.Collapse = 10, "k"
			for _, c := range []command.Command{
				upload(r, "ann", "a"), upload(r, "ann", "b"), upload(r, "ann", "c"), upload(r, "ann", "d"), withFiles(say("r", "ann", "1"), "ab"), brief,
				uploadAvatar(r, "ann", "e"), avatar(r, "ann", "e"), uploadAvatar(inbox, "ann", "f"), avatar(inbox, "ann", "f"),
			} {
				l.done(c)
			}
			c.do(l)
			if got := l.readableFiles(); got != c.left {
				t.Errorf("readers get %q, want %q", got, c.left)
			}
			if got := l.dropDueFiles(); got != c.due {
				t.Errorf("%q are dropped, want %q", got, c.due)
			}
			if used, err := l.s.FileBytesOf("chat", "ann"); err != nil || used != c.charged*MinFileCharge {
				t.Errorf("%d bytes count, want those of %d files: %v", used, c.charged, err)
			}
			if _, ok := dump(t, l.s)[string(dueRoomKey(r))]; ok {
				t.Error("the room is still listed as due")
			}
		})
	}
}

func drawFileCommand(t *rapid.T) command.Command {
	r := room(rapid.SampledFrom([]string{"r", "r", "r", "s"}).Draw(t, "room"))
	user := rapid.SampledFrom([]string{"a", "a", "a", "b"}).Draw(t, "user")
	letter := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "file")
	seq, k := rapid.Uint64Range(1, 3).Draw(t, "seq"), command.FileKey{Room: r, ID: fileID(letter)}
	owner := rapid.SampledFrom([]RoomKey{r, command.InboxLog("chat", user)}).Draw(t, "owner")
	message := withFiles(say(r.Room, user, "x"), letter)
	message.TTL = rapid.Int64Range(0, 1).Draw(t, "ttl")
	return rapid.SampledFrom([]command.Command{
		upload(r, user, letter), message, upload(r, user, letter), message, uploadAvatar(owner, user, letter), avatar(owner, user, letter),
		&command.PostponeDeletions{Objects: []command.Object{{NS: r.NS, Name: k.ID, Subject: "0b"}}, AreDone: seq%2 == 0},
		&command.DropFiles{Files: []command.FileKey{k, {Room: owner, ID: k.ID}}}, &command.AbandonFile{File: k}, changeOf(r, user, TypeDelete, seq, ""),
		&command.Trim{Room: r, Upto: seq, MaxAge: 1}, &command.RoomDelete{Room: r, By: from(user)}, &command.ExpireMessages{Room: r, Seqs: []uint64{seq}},
		&command.DeleteUser{Key: someone("b"), By: from("b"), Mode: command.Erase}, &command.ForgetUser{Key: someone("b"), Run: 1, Keys: [][]byte{fileKey(k)}},
	}).Draw(t, "command")
}

func TestFilesAreDeterministic(t *testing.T) {
	checkDeterministic(t, func(t *rapid.T) []logentry.Entry {
		l := newLog(t, nil)
		level := rapid.SampledFrom([]int{3, 5}).Draw(t, "level")
		entries := []logentry.Entry{l.entry(l.group("a", &command.RaiseLevel{Level: level}))}
		for range 16 {
			l.now += rapid.SampledFrom([]int64{0, 1, 1, 1, 1000, UnattachedFileLife / 2}).Draw(t, "time step")
			entries = append(entries, l.entry(l.group("a", drawFileCommand(t), drawFileCommand(t))))
		}
		return entries
	})
}

func FuzzFile(f *testing.F) {
	c := upload(room("r"), "ann", "a")
	f.Add(fileKey(command.FileKey{Room: c.Room, ID: c.File.ID}), encodeRecord(fileRecord{Info: c.File, Uploader: "ann"}))
	f.Fuzz(func(t *testing.T, k, b []byte) {
		name, rec, err := decodeFile(k, b)
		if err != nil {
			return
		}
		if !bytes.Equal(fileKey(name)[1:], k[1:]) || rec.Info.Valid() && !json.Valid(rec.Info.AppendJSON(nil)) {
			t.Fatalf("key %q gives %+v with %+v", k, name, rec)
		}
	})
}
