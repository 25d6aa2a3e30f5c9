package storage

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func childOf(parent, name string) *command.RoomPut {
	return &command.RoomPut{Room: room(name), By: byAdmin, Parent: parent}
}

func annotation(r RoomKey, seq uint64, data string) *command.Annotate {
	return &command.Annotate{Room: r, By: byAdmin, Seq: seq, Data: []byte(data)}
}

func inGuild(act command.Act, user string) *command.Moderate {
	return &command.Moderate{Room: room("guild"), By: byAdmin, Act: act, User: user}
}

// community creates a quiet room with the members u0000 and so on.
func (l *testLog) community(name string, members int) {
	l.done(&command.RoomPut{Room: room(name), By: byAdmin, IsQuiet: new(true)})
	var users []string
	for i := range members {
		users = append(users, fmt.Sprintf("u%04d", i))
	}
	for page := range slices.Chunk(users, MaxPageUsers) {
		l.done(&command.ChangeMembers{Room: room(name), By: byAdmin, Act: command.ActInvite, Users: page})
	}
}

func newGuild(t *testing.T, members int) *testLog {
	l := newTestLog(t)
	l.raise(since.Newest)
	l.community("guild", members)
	return l
}

func (l *testLog) memberOf(name, user string) command.Member {
	return noError(l.s.Member(room(name), user))
}

func drawOfCommunity(t *rapid.T, r RoomKey, user command.Actor) command.Command {
	other := rapid.SampledFrom(testRooms).Draw(t, "parent")
	return rapid.SampledFrom([]command.Command{
		&command.RoomPut{Room: r, By: byAdmin, IsQuiet: new(user.User != "a"), HideHistory: new(user.User == "b")},
		childOf(other, r.Room),
		childOf(r.Room, other),
		&command.FillChild{Room: r},
		&command.ChangeMembers{Room: r, By: byAdmin, Act: command.ActInvite, Users: testUsers},
		&command.ChangeMembers{Room: r, By: byAdmin, Act: command.ActKick, Users: testUsers[1:]},
		mentioning(say(r.Room, user.User, "all"), command.Everybody),
		annotation(r, rapid.Uint64Range(1, 3).Draw(t, "annotated"), `{"a":1}`),
	}).Draw(t, "of a community")
}

// Members change on both sides of the last copied user, and in the batch of a page.
func TestChildAgreesWithItsParentWhileItIsFilled(t *testing.T) {
	acts := []command.Act{
		command.ActInvite, command.ActKick, command.ActBan, command.ActUnban, command.ActMute, command.ActUnmute,
	}
	step := rapid.Custom(func(t *rapid.T) command.Command {
		user := rapid.SampledFrom([]string{"a", "u0001", "u0127", "u0128", "u0200", "u0299", "z"}).Draw(t, "user")
		promotion := inGuild(command.ActRole, user)
		promotion.Role = command.RoleOperator
		return rapid.SampledFrom([]command.Command{
			inGuild(rapid.SampledFrom(acts).Draw(t, "act"), user), inGuild(command.ActBan, user), promotion,
			&command.FillChild{Room: room("news")}, say("news", "u0002", "hello"),
		}).Draw(t, "command")
	})
	test := t
	rapid.Check(t, func(t *rapid.T) {
		l := newGuild(test, 300)
		defer func() { _ = l.s.Close() }()
		l.done(childOf("guild", "news"))
		for noError(l.s.IsFilling(room("news"))) {
			l.as("a", rapid.SliceOfN(step, 0, 6).Draw(t, "batch")...)
			l.verify()
			l.done(&command.FillChild{Room: room("news")})
		}
		l.carry()
		l.verify()
		if _, unread, _ := l.s.Unread(room("news"), "u0298"); unread != l.head("news").N {
			t.Errorf("a member of a late page has %d of %d messages unread", unread, l.head("news").N)
		}
	})
}

func TestVerifyFindsAChildThatDiffers(t *testing.T) {
	l := newGuild(t, 3)
	l.done(childOf("guild", "news"))
	l.carry()
	noError(0, l.s.changeOffline(func(t *tx) {
		t.setMember(t.room(room("news")), "u0001", command.Member{Role: command.RoleOperator})
	}))
	noError(0, l.s.Close())
	if _, found := faults(t, l.s.opts.FS); len(found) != 1 {
		t.Errorf("verify finds %v", found)
	}
}

func TestOneCommandChangesAtMostAPageOfRecords(t *testing.T) {
	l := newGuild(t, 0)
	for i := range MaxChildren {
		l.done(childOf("guild", fmt.Sprint("c", i)))
	}
	l.expectOutcome(command.Limit, childOf("guild", "more"))
	l.expectOutcome(command.Conflict, childOf("c0", "nested"))
	l.done(inGuild(command.ActBan, "troll"))
	add := &command.ChangeMembers{
		Room: room("guild"), By: byAdmin, Act: command.ActInvite, Users: []string{"troll", "a", "b", "c"},
	}
	first := l.done(add)
	if refused := first.Refusals(); first.Count() != 3 || len(refused) != 1 || refused[0].Name != "troll" {
		t.Errorf("the command handles %d users, and refuses %v", first.Count(), refused)
	}
	if again := l.done(add); again.Count() != 4 || l.memberOf("c49", "c").Role == "" {
		t.Errorf("the next one handles %d users", again.Count())
	}
	if r := noError(l.s.Room(room("c0"))); r.Members != 3 || r.Head.Seq != 0 || l.memberOf("c0", "troll").Banned == 0 {
		t.Errorf("a child is %+v", r)
	}
}

func TestFamilyIsNeverOneToOne(t *testing.T) {
	l := newGuild(t, 2)
	isPair := func(name string) bool { return noError(l.s.Room(room(name))).IsOneToOne() }
	l.done(childOf("guild", "news"))
	if isPair("guild") || isPair("news") {
		t.Error("a parent or its child is one-to-one")
	}
	l.expectOutcome(command.Conflict, &command.RoomDelete{Room: room("guild"), By: byAdmin})
	l.done(&command.RoomDelete{Room: room("news"), By: byAdmin})
	l.carry()
	l.verify()
	if !isPair("guild") {
		t.Error("without its last child, a room of two is not one-to-one again")
	}
}

func TestQuietMemberReadsOnlyWhatFollowsTheHead(t *testing.T) {
	l := newGuild(t, 1)
	firstVisible := func(user string) uint64 {
		return noError(l.s.Room(room("guild"))).FirstVisible(l.memberOf("guild", user), false)
	}
	l.done(say("guild", "u0000", "secret"))
	l.done(inGuild(command.ActInvite, "early"))
	l.done(&command.RoomSet{Room: room("guild"), By: byAdmin, HideHistory: new(true)})
	l.done(inGuild(command.ActInvite, "late"))
	l.beQuiet()
	if early, late := firstVisible("early"), firstVisible("late"); early != 0 || late != 2 {
		t.Errorf("the members read from %d and %d", early, late)
	}
	if mark := l.marked("guild", "late"); mark.Read != 1 || mark.N != 1 {
		t.Errorf("the mark is %+v", mark)
	}
	l.carry()
	l.wantInbox("late")
}

func TestMentionOfTheRoomWritesNothingForMembers(t *testing.T) {
	keysIn := func(members int) uint32 {
		l := newGuild(t, members)
		batch := l.s.begin()
		defer batch.close()
		message := mentioning(say("guild", "root", "all"), command.Everybody)
		message.From.Admin = true
		if r := batch.dispatch(message); r.Outcome != command.Done || len(batch.draftMarks) > 1 {
			t.Fatalf("%+v, with %d marks", r, len(batch.draftMarks))
		}
		batch.writeDraft(batch.room(room("guild")))
		return batch.batch.Count()
	}
	if small, large := keysIn(10), keysIn(20_000); small != large {
		t.Errorf("%d keys in a room of 10, and %d in one of 20,000", small, large)
	}
}

func TestRoomIsMentionedFromLevel9(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Communities - 1)
	listed := func() []roomMention { return noError(l.s.Room(room("r"))).RoomMentions }
	l.done(mentioning(say("r", "ann", "a will"), command.Everybody))
	if len(listed()) != 0 {
		t.Fatal("cluster level 8 lists a mention")
	}
	l.raise(since.Communities)
	for range maxUnreadMentions + 1 {
		l.done(mentioning(say("r", "ann", "all"), command.Everybody))
	}
	l.done(&command.Trim{Room: room("r"), Upto: 5, MaxCount: 1})
	if all := listed(); len(all) != maxUnreadMentions-3 || all[0].Seq != 6 {
		t.Fatalf("the room lists %v", all)
	}
	l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: command.Anonymise})
	l.finishDeletion(t, room("r")) // up to seq 9
	if slices.ContainsFunc(listed(), func(x roomMention) bool { return x.Seq <= 9 && x.Writer != DeletedUser }) {
		t.Errorf("after the deletion of their writer, the room lists %v", listed())
	}
}
