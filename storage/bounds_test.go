package storage

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// bounds says what limits the work of each command. The size of a room, of a namespace or of the store must not.
var bounds = map[string]string{
	"a fixed number of records": `RoomSet Clear Decline Annotate SetChoices ReadThread Contact InboxRead SetRules
		Report Place
		SetRetention EndRetentionWait PutNamespace Hold
		ResolveReport Secret Renew PutSettings PutDeviceKeys AddKeyPackages ClaimKeyPackage EndStream DropPush AddFile SetAvatar AbandonFile PlainComplete PlainForgetLoss Compare`,
	"maxMentions, maxEdits and MaxFiles":            "Append FireWill",
	"the push tokens of a user, and sessionsPerEnd": "SSOLogin SSORefresh SSOFailure SSOEnd",
	"one record":                              "NoteBackup DeclareRetention",
	"the command inside":                      "Claimed",
	"MaxFirstMembers":                         "RoomCreate",
	"MaxPutMembers and maxRestricted":         "RoomPut",
	"MaxPageUsers":                            "RemoveMembers EndRestrictions ChangeMembers FillChild",
	"MaxChildren":                             "Join Leave Moderate",
	"inboxStep and maxInvitationsOfUser":      "FollowUp Block",
	"maxPageMessages and maxEdits":            "DeleteMessages PublishDeletions",
	"MaxRemindedRooms":                        "Remind",
	"maxTombstones":                           "SetState",
	"MaxPageRooms and MaxPageEntries":         "DeletePage ForgetUser",
	"removedBlock":                            "ExpireMessages",
	"correctionPage":                          "CorrectTime",
	"migrationPage":                           "Migrate DecideGuests RaiseLevel CountUsage",
	"migrationPage, in imported rooms":        "RepairImports",
	"the skips of the operator":               "Skip AllowSkipped",
	"usersIndexedAtOnce":                      "SetPush",
	"MaxDroppedFiles and maxDroppedReports":   "DropFiles PostponeDeletions DropReports",
	"sessionsPerEnd":                          "Logout PutUser EndDevice",
	"sessionsPerEnd and MaxPageUsers":         "DeleteUser RoomDelete ResumeDeletion",
	"the rooms in which a session lags":       "Take Drop Release Expire",
	"limits.filters_per_subscribe":            "Subscribe PlainSubscribe",
	"limits.shared_groups, and their members": "NodeUp NodeLost PlainPublish PlainSave PlainDrain",
	"scanWork":                                "PlainCount PlainEvict",
	"MaxWebhooks and their dead letters":      "FeedHooks SaveHookPositions FeedDead FeedRetry",
	"maxDroppedEvents and outboxLook":         "DropNamespace",
	"one range of keys":                       "FeedTrim PlainTrim",
	"the page that its proposer chooses":      "Trim ForgetCIDs Marks Active SavePositions SeeUsers Import ImportHistory",
}

// allCommands returns an empty command of each kind in the table.
func allCommands() []command.Command {
	all := []command.Command{new(command.Append), new(command.Claimed)} // the others are CBOR
	for kind := range 256 {
		if c, err := command.Decode([]byte{1, byte(kind), 0xa0}); err == nil {
			all = append(all, c)
		}
	}
	return all
}

func TestEveryCommandHasABound(t *testing.T) {
	listed := map[string]int{}
	for _, names := range bounds {
		for name := range strings.FieldsSeq(names) {
			listed[name]++
		}
	}
	all := allCommands()
	for _, c := range all {
		if name := reflect.TypeOf(c).Elem().Name(); listed[name] != 1 {
			t.Errorf("%s needs one row in bounds; let the leader do larger work in pages", name)
		}
	}
	if len(listed) != len(all) {
		t.Errorf("bounds has %d commands, and the log %d", len(listed), len(all))
	}
}

// Random commands meet rooms with 1,000 members, messages, cids and reactions. None is committed, so all meet the same store.
func TestCommandsWriteFewKeysInLargeRooms(t *testing.T) {
	const size = 1000
	l := newTestLog(t)
	l.raise(since.Newest)
	for _, name := range testRooms[:3] {
		l.done(crowd(name, size, command.Member{Role: command.RoleMember}))
		l.done(&command.RoomSet{Room: room(name), By: byAdmin, Kind: new(command.Public)})
		all := []command.Command{say(name, "a", "first"), &command.Join{Room: room(name), By: from("a")}}
		for i := range size {
			user := fmt.Sprint("u", i)
			all = append(all, inThread(sayAs(name, user, "answer", "c"), 1), changeOf(room(name), user, TypeReaction, 1, "x"))
		}
		l.as("a", all...)
	}
	commands := []command.Command{&command.RoomDelete{Room: room("r"), By: byAdmin}, changeOf(room("r"), "a", TypeDelete, 1, "")}
	for seed := range 1000 {
		commands = append(commands, rapid.Custom(drawCommand).Example(seed))
	}
	for _, c := range commands {
		batch := l.s.begin()
		batch.now = l.now
		batch.applyCommand(command.Encode(c))
		if keys := int(batch.batch.Count()) + len(batch.draftMarks); keys >= size/2 || batch.err != nil {
			t.Errorf("%T writes %d keys; %v", c, keys, batch.err)
		}
		batch.close()
		clear(l.s.accounts)
		clear(l.s.epochs)
	}
}

func TestCachesFollowTheMemory(t *testing.T) {
	for memory, want := range map[int64][2]int64{
		0: {32 << 20, 100_000}, 1 << 30: {32 << 20, 100_000}, 32 << 30: {1 << 30, 262_144},
		64 << 20: {4 << 20, 12_500}, 512 << 20: {16 << 20, 50_000},
	} {
		if blocks, rooms := cacheSizes(memory); [2]int64{blocks, int64(rooms)} != want {
			t.Errorf("%d bytes give %d for blocks, and %d rooms", memory, blocks, rooms)
		}
	}
}

// The record of a session has all its filters, so decoding it for each group is quadratic.
func TestGroupsDecodeASessionOnce(t *testing.T) {
	const groups = 500
	l, _ := absentGroups(t, since.Newest, groups)
	defer l.s.Close()
	if each := testing.AllocsPerRun(1, func() { l.as("n1", &command.NodeUp{Node: "n1", Boot: 1}) }) / groups; each > groups/4 {
		t.Errorf("%.0f allocations for each of %d groups", each, groups)
	}
}

func BenchmarkNodeUpWithManyGroups(b *testing.B) {
	l, _ := absentGroups(b, since.Newest, 1000)
	defer l.s.Close()
	for b.Loop() {
		l.as("n1", &command.NodeUp{Node: "n1", Boot: 1})
	}
}

func TestRelationsAreDeletedInPagesFromLevel4(t *testing.T) {
	for level, want := range map[int]int{3: 0, 4: 2} {
		l := newTestLog(t)
		l.raise(level)
		for i := range MaxPageUsers + 1 {
			l.as("a", &command.Contact{NS: "chat", User: "ann", Other: fmt.Sprint("c", i), On: true},
				&command.Block{NS: "chat", User: "ann", Other: fmt.Sprint("b", i), On: true})
		}
		l.settle()
		l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: command.Erase})
		pages := 0
		for ; noError(l.s.HasRelations(someone("ann"))) && pages <= want; pages++ {
			l.verify()
			l.done(&command.DeletePage{Key: someone("ann"), Run: 1})
		}
		l.settle()
		if l.verify(); pages != want || noError(l.s.HasRelations(someone("c99"))) {
			t.Errorf("level %d needs %d pages, want %d; the last contact has %q", level, pages, want, l.contacts("c99"))
		}
	}
}
