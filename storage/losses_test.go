package storage

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	hook "github.com/madang-chat/madang/hooks/deletion"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// losesNothing are the commands that remove no entry, file or state value of a room, which the random commands of
// TestHeldRoomSurvivesRandomCommands check. All others need an attempt in TestEveryLossIsChecked.
const losesNothing = `
	RoomCreate Join Leave FollowUp Take Drop Subscribe Release SavePositions Expire NodeUp ForgetCIDs Secret
	NodeLost Marks SetChoices Clear PutUser Logout Renew PutSettings SeeUsers Contact Block InboxRead Active SetPush
	DropPush EndDevice PutDeviceKeys FeedHooks SaveHookPositions FeedTrim FeedDead FeedRetry Remind Import AddFile
	PostponeDeletions PlainPublish PlainComplete PlainSubscribe PlainSave PlainTrim PlainCount PlainDrain PlainEvict
	PlainForgetLoss ReadThread SetRules Decline Report ResolveReport DropReports RemoveMembers EndRestrictions Migrate
	DecideGuests ImportHistory EndStream AddKeyPackages ClaimKeyPackage DeclareRetention SetRetention EndRetentionWait
	PutNamespace CountUsage Hold NoteBackup PublishDeletions SSOLogin SSORefresh SSOEnd SSOFailure Skip AllowSkipped
	CorrectTime RaiseLevel Compare AbandonFile ChangeMembers FillChild
	RepairImports` // It only finishes erasures from before cluster level 8, and so from before any hold.

// Each attempt loses something without a hold, and nothing with one. Its row says whether edit_window stops it, and as
// which kind the hook for deletions hears of it.
func TestEveryLossIsChecked(t *testing.T) {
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
	const byWindow, onlyByHold = true, false
	type attempt struct {
		isStoppedByWindow bool
		kind              string
		commands          []command.Command
	}
	try := func(isStopped bool, kind string, commands ...command.Command) attempt {
		return attempt{isStopped, kind, commands}
	}
	page := func(seq uint64) command.Command {
		return &command.DeletePage{Key: ann, Run: 1, Room: "r", Entries: []uint64{seq}}
	}
	dropFile := func(letter string) command.Command {
		return &command.DropFiles{Files: []command.FileKey{{Room: r, ID: fileID(letter)}}}
	}
	byRoot := changeOf(r, "root", TypeDelete, 1, "")
	attempts := []attempt{
		try(byWindow, "message", changeOf(r, "ann", TypeDelete, 1, "")),
		try(onlyByHold, "message", byRoot),
		try(byWindow, "", &command.Claimed{Command: changeOf(r, "ann", TypeDelete, 1, "")}), // The claim follows the hook.
		try(byWindow, "", collapse(say("r", "ann", "a newer one"))),
		try(byWindow, "", connect, &command.Release{Session: device, Epoch: 1, KeepWill: true},
			&command.FireWill{Session: device, Epoch: 1}), // The broker asks about the will itself.
		try(onlyByHold, "", &command.SetState{Room: r, From: byAdmin, Key: "k"}),
		try(onlyByHold, "", &command.SetState{Room: r, From: from("ann"), Key: "k", Data: []byte("2")}),
		try(onlyByHold, "", &command.RoomSet{Room: r, By: byAdmin, Attributes: picture}),
		try(onlyByHold, "", &command.RoomPut{Room: r, By: byAdmin, Attributes: picture}),
		try(onlyByHold, "", &command.Annotate{Room: r, By: byAdmin, Seq: 1}),
		try(onlyByHold, "", &command.SetAvatar{Room: r, By: byAdmin}),
		try(onlyByHold, "room", &command.RoomDelete{Room: r, By: byAdmin}),
		try(onlyByHold, "", &command.Trim{Room: r, Upto: 1, MaxCount: 1}),
		try(onlyByHold, "", &command.ExpireMessages{Room: r, Seqs: []uint64{expiring}}),
		try(onlyByHold, "", dropFile("b")),
		try(onlyByHold, "", &command.DeleteMessages{Room: r, Action: mute, Seqs: []uint64{mute - 1}}),
		try(onlyByHold, "delete_messages",
			&command.Moderate{Room: r, By: byAdmin, Act: command.ActBan, User: "ann", DeleteSeconds: 3600},
			&command.DeleteMessages{Room: r, Action: mute + 1, Seqs: []uint64{1}}),
		try(byWindow, "erase", &command.DeleteUser{Key: ann, By: from("ann"), Mode: command.Erase}, page(1)),
		try(onlyByHold, "", &command.DeleteUser{Key: ann, By: from("ann"), Mode: command.Anonymise}, page(1)),
		try(onlyByHold, "", erase, page(collapsing)),
		try(onlyByHold, "", erase, &command.DeletePage{Key: ann, Run: 1, Room: "r", States: []string{"k"}}),
		try(onlyByHold, "", erase,
			&command.ForgetUser{Key: ann, Run: 1, Keys: [][]byte{fileKey(command.FileKey{Room: r, ID: fileID("a")})}}),
		try(onlyByHold, "", erase, page(1), &command.ResumeDeletion{Key: ann, Room: "r"}),
		try(onlyByHold, "", &command.Place{NS: "chat", State: command.NamespaceDeleted, IsConfirmed: true},
			dropFile("a"), &command.DropNamespace{NS: "chat"}),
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
			say("r", "bob", "rude"), annotation(r, 1, `{"a":1}`),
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
		if kind := hook.Of(attempt.commands[0]).Kind; kind != attempt.kind {
			t.Errorf("the hook hears of %+v as %q, want %q", attempt.commands[0], kind, attempt.kind)
		}
		for _, rule := range []string{"no rule", "a hold", "edit_window"} {
			l, isHeld := prepare(), rule == "a hold"
			if rule == "edit_window" {
				l.done(&command.SetRules{NS: "chat", By: byAdmin, EditWindow: new(int64(60))})
			}
			isKept := isHeld || (rule == "edit_window" && attempt.isStoppedByWindow)
			l.done(holding(r, isHeld))
			before := l.records(r)
			if !isHeld { // Only a hold keeps this file past its time, so other attempts must lose something else.
				delete(before, string(fileKey(command.FileKey{Room: r, ID: fileID("b")})))
			}
			l.now += 200_000
			for _, c := range attempt.commands {
				l.do(c)
				l.now += 2000
				covered = append(covered, reflect.TypeOf(c).Elem().Name())
			}
			_, hasExpiredFile, _ := l.s.HasFile(command.FileKey{Room: r, ID: fileID("b")})
			if lost := l.lostSince(r, before); (lost == "" && hasExpiredFile) != isKept {
				t.Errorf("%+v with %s loses %q", attempt.commands[0], rule, lost)
			}
			if due := noError(l.s.DueFiles(l.now, 9)); isHeld && len(due) > 0 {
				t.Errorf("after %T, the leader would delete the bytes of %v", attempt.commands[0], due)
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

func TestEditWindowKeepsTheRecordFromLevel9(t *testing.T) {
	for _, level := range []int{8, 9} {
		l, r := newTestLog(t), room("r")
		l.raise(level)
		first, second := withFiles(say("r", "ann", "older"), "a"), say("r", "ann", "newer")
		first.Collapse, second.Collapse = "k", "k"
		for _, c := range []command.Command{
			&command.SetRules{NS: "chat", By: byAdmin, EditWindow: new(int64(60))}, upload(r, "ann", "a"), first,
			&command.RoomCreate{Room: room("quiet"), By: from("ann"), Kind: command.Public},
			&command.Join{Room: room("quiet"), By: from("bob")},
		} {
			l.done(c)
		}
		l.now += 61_000
		l.done(second)
		if _, isKept, _ := l.s.File(command.FileKey{Room: r, ID: fileID("a")}); isKept != (level == 9) {
			t.Errorf("level %d: the file of the replaced message is kept: %t", level, isKept)
		}
		l.done(say("quiet", "ann", "a new message after an old entry"))
		l.done(&command.RoomDelete{Room: room("quiet"), By: from("ann")})
		for _, c := range []command.Command{
			&command.RoomDelete{Room: r, By: from("ann")},
			&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase},
		} {
			if got := l.do(c); (got.Outcome == command.Forbidden) != (level == 9) {
				t.Errorf("level %d: %T gives %+v", level, c, got)
			}
		}
		l.verify()
	}
}
