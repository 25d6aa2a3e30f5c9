package storage

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func holding(r RoomKey, on bool) *command.Hold { return &command.Hold{Room: r, By: byAdmin, On: on} }

// records returns what a hold keeps of a room: its entries, state values, and the files of its messages and its avatar.
func (l *testLog) records(r RoomKey) map[string][]byte {
	kept := map[string][]byte{}
	for k, v := range dump(l.t, l.s) {
		if !strings.HasPrefix(k[1:], string(key(0, r.NS, r.Room)[1:])) {
			continue
		}
		switch k[0] {
		case prefixEntry:
			kept[k] = v
		case prefixState:
			if value := noError(decodeState(v)); value.set() {
				kept[k] = v
			}
		case prefixFile:
			name, f, _ := decodeFile([]byte(k), v)
			if _, isKept, _ := l.s.File(name); isKept && (f.Seq != 0 || f.Due == 0) {
				kept[k] = v
			}
		}
	}
	return kept
}

// lostSince returns the key of a record that has changed or is gone, or "".
func (l *testLog) lostSince(r RoomKey, before map[string][]byte) string {
	now := l.records(r)
	for k, v := range before {
		if !bytes.Equal(now[k], v) {
			return k
		}
	}
	return ""
}

// losesNothing are the commands that remove no entry, file or state value of a room, which the random commands of
// TestHeldRoomSurvivesRandomCommands check. All others need an attempt in TestNoCommandLosesARecordOfAHeldRoom.
const losesNothing = `
	RoomCreate Join Leave FollowUp Take Drop Subscribe Release SavePositions Expire NodeUp ForgetCIDs Secret
	NodeLost Marks SetChoices Clear PutUser Logout Renew PutSettings SeeUsers Contact Block InboxRead Active SetPush
	DropPush EndDevice PutDeviceKeys FeedHooks SaveHookPositions FeedTrim FeedDead FeedRetry Remind Import AddFile
	PostponeDeletions PlainPublish PlainComplete PlainSubscribe PlainSave PlainTrim PlainCount PlainDrain PlainEvict
	PlainForgetLoss ReadThread SetRules Decline Report ResolveReport DropReports RemoveMembers EndRestrictions Migrate
	DecideGuests ImportHistory EndStream AddKeyPackages ClaimKeyPackage DeclareRetention SetRetention EndRetentionWait
	PutNamespace CountUsage Hold NoteBackup PublishDeletions SSOLogin SSORefresh SSOEnd SSOFailure Skip AllowSkipped
	CorrectTime RaiseLevel Compare AbandonFile
	RepairImports` // It only finishes erasures from before cluster level 8, and so from before any hold.

// Each attempt loses something without a hold, and nothing with one.
func TestNoCommandLosesARecordOfAHeldRoom(t *testing.T) {
	r, ann := room("r"), someone("ann")
	const expiring, collapsing, mute = 2, 3, 5 // seqs
	device, picture := SessionID{NS: "chat", User: "ann", Client: "phone"}, []command.Attribute{{Name: AttributePicture}}
	erase := &command.DeleteUser{Key: ann, By: byAdmin, Mode: command.Erase}
	collapse := func(c *command.Append) *command.Append {
		c.Collapse = "k"
		return c
	}
	connect := taking(device, 60)
	connect.Will, connect.WillDelay = changeOf(r, "ann", TypeDelete, 1, ""), 1
	attempts := [][]command.Command{
		{changeOf(r, "ann", TypeDelete, 1, "")},
		{changeOf(r, "root", TypeDelete, 1, "")},
		{&command.Claimed{Command: changeOf(r, "ann", TypeDelete, 1, "")}},
		{collapse(say("r", "ann", "a newer one"))},
		{connect, &command.Release{Session: device, Epoch: 1, KeepWill: true}, &command.FireWill{Session: device, Epoch: 1}},
		{&command.SetState{Room: r, From: byAdmin, Key: "k"}},
		{&command.SetState{Room: r, From: from("ann"), Key: "k", Data: []byte("2")}},
		{&command.RoomSet{Room: r, By: byAdmin, Attributes: picture}},
		{&command.RoomPut{Room: r, By: byAdmin, Attributes: picture}},
		{&command.SetAvatar{Room: r, By: byAdmin}},
		{&command.RoomDelete{Room: r, By: byAdmin}},
		{&command.Trim{Room: r, Upto: 1, MaxCount: 1}},
		{&command.ExpireMessages{Room: r, Seqs: []uint64{expiring}}},
		{&command.DropFiles{Files: []command.FileKey{{Room: r, ID: fileID("b")}}}},
		{&command.DeleteMessages{Room: r, Action: mute, Seqs: []uint64{mute - 1}}},
		{
			&command.Moderate{Room: r, By: byAdmin, Act: command.ActBan, User: "ann", DeleteSeconds: 3600},
			&command.DeleteMessages{Room: r, Action: mute + 1, Seqs: []uint64{1}},
		},
		{erase, &command.DeletePage{Key: ann, Run: 1, Room: "r", Entries: []uint64{collapsing}}},
		{erase, &command.DeletePage{Key: ann, Run: 1, Room: "r", States: []string{"k"}}},
		{erase, &command.ForgetUser{Key: ann, Run: 1, Keys: [][]byte{fileKey(command.FileKey{Room: r, ID: fileID("a")})}}},
		{
			erase, &command.DeletePage{Key: ann, Run: 1, Room: "r", Entries: []uint64{1}},
			&command.ResumeDeletion{Key: ann, Room: "r"},
		},
		{
			&command.Place{NS: "chat", State: command.NamespaceDeleted, IsConfirmed: true},
			&command.DropFiles{Files: []command.FileKey{{Room: r, ID: fileID("a")}}}, &command.DropNamespace{NS: "chat"},
		},
	}
	prepare := func() *testLog {
		l := newTestLog(t)
		l.raise(since.Newest)
		l.done(&command.RoomPut{
			Room: r, By: byAdmin, SetsMembers: true,
			Members: []command.PutMember{{User: "ann", Role: command.RoleOperator}, {User: "bob"}},
		})
		withTTL, ofRoom := withFiles(say("r", "ann", "brief"), "b"), uploadAvatar(r, "root", "d")
		withTTL.TTL, ofRoom.From = 100, byAdmin
		for _, c := range []command.Command{
			upload(r, "ann", "a"), upload(r, "ann", "b"), upload(r, "ann", "c"), ofRoom,
			withFiles(say("r", "ann", "kept"), "a"), withTTL, collapse(withFiles(say("r", "ann", "older"), "c")),
			say("r", "bob", "rude"),
			&command.Moderate{Room: r, By: byAdmin, Act: command.ActMute, User: "bob", DeleteSeconds: 60},
			&command.SetState{Room: r, From: from("ann"), Key: "k", Data: []byte("1")},
			&command.SetAvatar{Room: r, By: byAdmin, ID: fileID("d"), Address: "/d"},
		} {
			l.done(c)
		}
		l.carry()
		return l
	}
	covered := strings.Fields(losesNothing)
	for _, attempt := range attempts {
		for _, isHeld := range []bool{false, true} {
			l := prepare()
			l.done(holding(r, isHeld))
			before := l.records(r)
			if !isHeld { // Only a hold keeps this file past its time, so other attempts must lose something else.
				delete(before, string(fileKey(command.FileKey{Room: r, ID: fileID("b")})))
			}
			l.now += 200_000
			for _, c := range attempt {
				l.do(c)
				l.now += 2000
				covered = append(covered, reflect.TypeOf(c).Elem().Name())
			}
			_, hasExpiredFile, _ := l.s.HasFile(command.FileKey{Room: r, ID: fileID("b")})
			if lost := l.lostSince(r, before); (lost == "" && hasExpiredFile) != isHeld {
				t.Errorf("%T with the hold %t loses %q", attempt[len(attempt)-1], isHeld, lost)
			}
			if due := noError(l.s.DueFiles(l.now, 9)); isHeld && len(due) > 0 {
				t.Errorf("after %T, the leader would delete the bytes of %v", attempt[len(attempt)-1], due)
			}
			l.verify()
		}
	}
	for _, c := range allCommands() {
		if name := reflect.TypeOf(c).Elem().Name(); !slices.Contains(covered, name) {
			t.Errorf("%s needs an attempt on a held room, or a place in losesNothing", name)
		}
	}
}

func TestHeldRoomSurvivesRandomCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t, openOn(t, vfs.NewMem()))
		defer func() { _ = l.s.Close() }()
		l.boot("a")
		l.raise(since.Newest)
		r := room("r")
		l.as("a", say("r", "a", "one"), say("r", "b", "two"),
			&command.SetState{Room: r, From: from("a"), Key: "k", Data: []byte("1")})
		l.as("a", rapid.SliceOfN(rapid.Custom(drawCommand), 0, 40).Draw(t, "before")...)
		if l.do(holding(r, true)).Outcome != command.Done {
			t.Skip("the room is gone")
		}
		before := l.records(r)
		for _, c := range rapid.SliceOfN(rapid.Custom(drawCommand), 40, 120).Draw(t, "during") {
			if _, isHold := c.(*command.Hold); !isHold {
				l.now += 500
				l.do(c)
			}
		}
		if lost := l.lostSince(r, before); lost != "" {
			t.Fatalf("the held room has lost %q", lost)
		}
	})
}
