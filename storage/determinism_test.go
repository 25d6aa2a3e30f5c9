package storage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

var (
	testRooms = []string{"r", "rr", "s", "dm~a~ab", "imported"}
	testUsers = []string{"a", "ab", "b"}
)

func drawSession(t *rapid.T) SessionID {
	return SessionID{
		NS: "chat", User: rapid.SampledFrom(testUsers).Draw(t, "session user"),
		Client: rapid.SampledFrom([]string{"", "x", "x\x00y", "x\x01"}).Draw(t, "client"),
	}
}

// drawCommand generates any command. Epochs and numbers are small, so that they often match existing ones.
func drawCommand(t *rapid.T) command.Command {
	r := room(rapid.SampledFrom(testRooms).Draw(t, "room"))
	user := command.Actor{User: rapid.SampledFrom(testUsers).Draw(t, "user"), Admin: rapid.IntRange(0, 9).Draw(t, "admin") == 0}
	small := func(name string, most uint64) uint64 { return rapid.Uint64Range(0, most).Draw(t, name) }
	id := drawSession(t)
	node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(t, "session node")
	boot := 1 + small("session boot", 2)
	epoch := small("epoch", 12)
	appendOf := func() *command.Append {
		text := fmt.Sprint(small("text", 2))
		a := say(r.Room, user.User, text)
		a.From, a.Fingerprint = user, small("fingerprint", 2)
		a.AutoCreate = command.RoomKind(small("kind", 3))
		a.GuestsRead = small("guests read", 9) == 9
		a.RoomsPerDay = int(small("per day", 3))
		a.Mentions = rapid.SliceOfN(rapid.SampledFrom(testUsers), 0, 3).Draw(t, "mentions")
		if rapid.Bool().Draw(t, "with mentions") {
			mentioning(a, a.Mentions...)
		}
		a.Collapse = rapid.SampledFrom([]string{"", "", "c", "d\x00"}).Draw(t, "collapse key")
		a.TTL = int64(max(small("ttl", 9), 7) - 7)
		if rapid.Bool().Draw(t, "in a thread") {
			inThread(a, 1+small("thread", 3))
		}
		if rapid.Bool().Draw(t, "with cid") {
			a.CID = fmt.Sprint("c", small("cid", 2))
		} else if rapid.Bool().Draw(t, "from session") {
			a.From.User, a.Device, a.Epoch, a.Dup, a.PacketID = id.User, id.Client, epoch, true, 1
		}
		return a
	}
	switch rapid.IntRange(0, 76).Draw(t, "command") {
	case 73, 74, 75, 76:
		return drawOfCommunity(t, r, user)
	case 72:
		return &command.PutNamespace{
			NS: "chat", Rules: command.SetRules{EditWindow: new(int64(small("window", 2)))},
			MaxUsers: new(int64(small("users", 2))), MaxFileBytes: new(int64(small("bytes", 2))),
		}
	case 71:
		return &command.ResumeDeletion{Key: someone(user.User), Room: r.Room}
	case 70:
		return holding(r, rapid.Bool().Draw(t, "hold"))
	case 69:
		return &command.PublishDeletions{Room: r, Page: small("page", 3)}
	case 68:
		return &command.Moderate{Room: r, By: byAdmin, Act: command.ActClear, DeleteSeconds: 60}
	case 67:
		act := rapid.SampledFrom([]command.Act{command.ActMinLevel, command.ActNoRepeats, command.ActAllowRepeats})
		return &command.Moderate{Room: r, By: byAdmin, Act: act.Draw(t, "act"), Level: int64(small("level", 1))}
	case 66:
		return &command.DeleteMessages{Room: r, Action: small("action", 6), Seqs: []uint64{3, 2, 1}, Before: small("next", 2)}
	case 65:
		return &command.Moderate{Room: r, By: byAdmin, Act: command.ActMute, User: user.User, Seconds: 1, DeleteSeconds: 60}
	case 63, 64:
		put := &command.RoomPut{Room: r, By: command.Actor{User: "svc~shop", Admin: true}, SetsMembers: true}
		for _, member := range rapid.SliceOfN(rapid.SampledFrom(testUsers), 0, 3).Draw(t, "listed members") {
			put.Members = append(put.Members, command.PutMember{
				User: member, Name: "Bea"[:small("name", 2)], Picture: "p"[:small("picture", 1)],
				Role: rapid.SampledFrom([]Role{"", command.RoleOperator}).Draw(t, "role"), IsUnread: small("unread", 1) == 1,
			})
		}
		if rapid.Bool().Draw(t, "public") {
			put.Kind, put.Slow, put.MaxLength = new(command.Public), new(int64(small("slow", 1))), new(uint32(small("most", 3)))
		}
		return put
	case 62:
		return asStream(appendOf())
	case 61:
		return &command.EndStream{Room: r, Seq: small("stream", 4), End: command.StreamStopped, Text: "so far"}
	case 60:
		return rapid.SampledFrom([]command.Command{
			crowd(r.Room, MaxPageUsers+1, command.Member{Role: command.RoleMember}), &command.EndRestrictions{Room: r, Users: testUsers},
			&command.RemoveMembers{Room: r, Users: append([]string{"u0"}, testUsers...)},
		}).Draw(t, "of many users")
	case 59:
		return drawReport(t, r, user)
	case 57:
		return &command.Clear{Room: r, By: user, Seq: small("cleared", 8)}
	case 58:
		hides := rapid.Bool().Draw(t, "hides history")
		return &command.RoomSet{Room: r, By: user, HideHistory: &hides}
	case 33, 34:
		return &command.Contact{NS: "chat", User: user.User, Other: rapid.SampledFrom(testUsers).Draw(t, "other"), On: rapid.Bool().Draw(t, "on"), Max: int(small("contacts", 2))}
	case 35:
		return &command.Block{NS: "chat", User: user.User, Other: rapid.SampledFrom(testUsers).Draw(t, "other"), On: rapid.Bool().Draw(t, "on")}
	case 36:
		return &command.InboxRead{NS: "chat", User: user.User, Seq: small("read", 8)}
	case 37:
		a := appendOf()
		a.Room = command.BroadcastLog("chat")
		a.AutoCreate = rapid.SampledFrom([]command.RoomKind{0, command.Public, command.Broadcast, command.Broadcast}).Draw(t, "may broadcast")
		return a
	case 43:
		c := new(command.Active)
		for range small("users", 3) {
			c.Users = append(c.Users, command.ActiveAt{NS: "chat", User: rapid.SampledFrom(testUsers).Draw(t, "active"), At: int64(small("at", 2000))})
		}
		return c
	case 44, 45:
		if rapid.IntRange(0, 3).Draw(t, "drops") == 0 {
			return &command.DropPush{Key: UserKey{NS: id.NS, User: id.User}, Provider: "fcm", Token: "t", At: int64(small("set at", 50))}
		}
		return &command.SetPush{
			Session: id, Provider: rapid.SampledFrom([]string{"fcm", "apns", "a", "b", "c"}).Draw(t, "provider"),
			Token: rapid.SampledFrom([]string{"", "t", "u"}).Draw(t, "token"),
		}
	case 46:
		return &command.EndDevice{Session: id}
	case 47, 48:
		return &command.FeedHooks{Names: rapid.SampledFrom([][]string{{"h"}, {"h", "i"}, {"i"}, nil}).Draw(t, "hooks"), Keep: int64(small("keep", 2)) * 1000}
	case 49:
		return &command.SaveHookPositions{Positions: []command.HookPosition{{Name: "h", Pos: small("place", 9), Error: "e"}, {Name: "i", Pos: small("other place", 9)}}}
	case 50:
		return &command.FeedTrim{Upto: small("upto", 9), MaxAge: int64(small("age", 1)) * 1000, MaxCount: small("count", 3)}
	case 51, 52:
		return &command.FeedDead{Hook: "h", ID: small("item", 9), Tries: 3, Error: "e", Max: 2}
	case 53:
		if seq := small("reminded", 9); seq > 2 {
			rooms := []command.RemindedRoom{{Room: r.Room, Message: seq, Entry: seq}}
			users := []command.Reminder{{User: user.User, Rooms: rooms}}
			return &command.Remind{NS: r.NS, Hook: "h", Users: users, IsUndo: seq == 9}
		}
		return &command.FeedRetry{Hook: "h", IDs: rapid.SampledFrom([][]uint64{nil, {1, 3}}).Draw(t, "ids")}
	case 25, 26:
		all := slices.Sorted(maps.Keys(acts))
		return &command.Moderate{
			Room: r, By: user, Act: rapid.SampledFrom(all).Draw(t, "act"), User: rapid.SampledFrom(testUsers).Draw(t, "whom"),
			Seconds: int64(small("seconds", 2)), Role: rapid.SampledFrom([]Role{command.RoleOwner, command.RoleOperator, command.RoleMember, "x"}).Draw(t, "role"),
			Target: small("target", 6), Reason: "why", Data: []byte(`{"text":"hear"}`), MaxMembers: small("members", 3),
		}
	case 27, 28, 29:
		a := appendOf()
		a.Type = rapid.SampledFrom([]string{TypeDelete, TypeEdit, TypeReaction}).Draw(t, "about")
		a.Target, a.Reason = small("target", 6), "spam"
		a.Emoji, a.Off = rapid.SampledFrom([]string{"", "x", "y", "x\ufe0f"}).Draw(t, "emoji"), rapid.Bool().Draw(t, "off")
		return a
	case 56:
		c := &command.ImportHistory{
			Room: r, By: command.Actor{User: "root", Admin: true}, Source: "other", Begin: &command.ImportRoom{Kind: command.Public},
			Head: small("head", 2), LastID: small("last id", 1), End: rapid.Bool().Draw(t, "end"),
			Members: []command.HistoryMember{{User: user.User, Role: command.RoleMember}},
		}
		if rapid.Bool().Draw(t, "has a mark") {
			c.Members[0].Read = new(small("read", 3))
		}
		for range small("messages", 2) {
			c.Messages = append(c.Messages, command.HistoryMessage{
				ID: 1, IsPinned: rapid.Bool().Draw(t, "pinned"), Reactions: []command.ImportReaction{{User: user.User, Emoji: "x"}},
				Entry: command.ImportEntry{
					TS: int64(small("ts", 3)), Type: TypeText, From: command.Actor{User: user.User}, Tail: []byte(`,"thread":1,"data":{"text":"old"}`),
				},
			})
		}
		return c
	case 54, 55:
		c := &command.Import{Room: room(rapid.SampledFrom([]string{"r", "s", "imported", "imported"}).Draw(t, "into")), File: hashOf("f"), From: 1 + small("from line", 5)}
		c.By = command.Actor{User: "root", Admin: small("by admin", 9) > 0}
		for range 1 + small("lines", 5) {
			l := command.ImportLine{Upto: hashOf(fmt.Sprint(small("upto", 9)))}
			switch small("line", 9) {
			case 0:
				l.Member = &command.ImportMember{User: user.User, Member: command.Member{Role: command.RoleMember}}
			case 1:
				l.State = &command.ImportState{Key: "k", Ver: 3, Tail: []byte(`,"key":"k","ver":3,"data":1}`)}
			case 2:
				l.Mark = &command.ImportMark{User: user.User, Read: small("mark", 9)}
			case 3:
				l.Reaction = &command.ImportReaction{Seq: small("of", 9), User: user.User, Emoji: "x"}
			case 4:
				l.End = true
			default:
				l.Entry = &command.ImportEntry{
					Seq: small("seq", 9), TS: int64(small("ts", 3)), Type: rapid.SampledFrom([]string{TypeText, TypeEdit, TypeDelete, TypeReaction}).Draw(t, "type"),
					From: command.Actor{User: user.User}, Tail: []byte(`,"data":{"text":"old"}`), Target: small("target", 6), ReplyTo: small("reply", 6), Emoji: "x",
					Off: rapid.Bool().Draw(t, "off"), Erased: small("erased", 5) == 0,
				}
			}
			c.Lines = append(c.Lines, l)
		}
		if c.From == 1 {
			c.Lines[0] = command.ImportLine{Room: &command.ImportRoom{Kind: command.Public, Pinned: []uint64{1}}}
		}
		return c
	case 31, 32:
		c := &command.SetState{Room: r, From: user, Key: rapid.SampledFrom([]string{"k", "l"}).Draw(t, "key"), MaxKeys: small("keys", 2)}
		if rapid.Bool().Draw(t, "set") {
			c.Data = []byte(`{"x":1}`)
		}
		if rapid.Bool().Draw(t, "conditional") {
			c.IfVer = new(small("version", 3))
		}
		return c
	case 30:
		if rapid.Bool().Draw(t, "choices") {
			return drawChoices(t, r, user.User)
		}
		if rapid.Bool().Draw(t, "of a thread") {
			return &command.ReadThread{Room: r, User: user.User, Thread: small("thread", 4), Seq: small("read", 8)}
		}
		return &command.Marks{Marks: []command.MarkOf{
			{Room: r, User: user.User, Read: small("read", 8), Delivered: small("delivered", 8)},
			{Room: room("s"), User: "b", Read: small("read", 8)},
		}}
	case 38, 39, 40, 41, 42:
		return drawOfUser(t, r.Room, user)
	case 0:
		return &command.RoomCreate{
			Room: r, By: user, Kind: command.RoomKind(small("kind", 3)), Guest: command.GuestAccess(small("guest", 3)),
			Members: rapid.SliceOfN(rapid.SampledFrom(testUsers), 0, 2).Draw(t, "first members"), MaxMembers: small("members", 3),
		}
	case 1:
		k := command.RoomKind(small("kind", 4))
		name := "named"
		set := []command.Attribute{{Name: "topic", Value: []byte(fmt.Sprint(k))}, {Name: "x"}}
		return &command.RoomSet{Room: r, By: user, Kind: &k, Name: &name, Attributes: set[:small("attributes", 2)]}
	case 2:
		user.Admin = true
		return &command.RoomDelete{Room: r, By: user}
	case 3, 4:
		return &command.Join{Room: r, By: user}
	case 5:
		return rapid.SampledFrom([]command.Command{&command.Leave{Room: r, By: user}, &command.Decline{Room: r, By: user}, drawRules(t)}).Draw(t, "leaving")
	case 6, 7:
		return &command.FollowUp{ID: small("item", 20)}
	case 8, 9:
		c := &command.Take{
			Session: id, Node: node, Boot: boot, Clean: rapid.IntRange(0, 3).Draw(t, "clean") == 0,
			Expiry: uint32(small("expiry", 3)), MaxSessions: int(small("most", 3)), WillDelay: uint32(small("delay", 2)),
		}
		if rapid.Bool().Draw(t, "will") {
			c.Will = appendOf()
		}
		return c
	case 10:
		return &command.Drop{Session: id}
	case 11:
		return &command.Subscribe{
			Session: id, Epoch: epoch, Add: []command.Subscription{{Filter: r.Room}}, Remove: []string{"s"},
			Positions: []command.RoomSeq{{Room: r.Room, Seq: small("seq", 5)}},
		}
	case 12:
		c := &command.Release{
			Session: id, Epoch: epoch, Pos: small("place", 9), KeepWill: rapid.Bool().Draw(t, "keep will"),
			Lag:            []command.RoomSeq{{Room: r.Room, Seq: small("seq", 5)}},
			Unacknowledged: []command.Unacknowledged{{PacketID: 1, Hash: hashOf("1"), Room: r.Room, Seq: 1, TS: 1}},
		}
		if rapid.Bool().Draw(t, "with expiry") {
			e := uint32(small("expiry", 2))
			c.Expiry = &e
		}
		return c
	case 13:
		return &command.SavePositions{
			Node: node, Boot: boot, Pos: small("pos", 9), Epoch: epoch,
			Lags: []command.LagOf{{Session: id, Epoch: epoch, Room: r.Room, Seq: small("seq", 5)}},
		}
	case 14:
		return &command.Expire{Session: id, Epoch: epoch}
	case 15:
		return &command.FireWill{Session: id, Epoch: epoch}
	case 16:
		return &command.NodeUp{Node: node, Boot: boot}
	case 17:
		return &command.NodeLost{Node: node, Boot: boot}
	case 18:
		ns, setting := r.NS, rapid.SampledFrom([]string{"", "", command.BackupSetting}).Draw(t, "setting")
		if setting != "" {
			ns = ""
		}
		switch by := (command.Actor{User: "root", Admin: true}); small("retention", 7) {
		case 0:
			return &command.Trim{Room: r, Upto: small("upto", 9), ByRule: true}
		case 1:
			rule := rapid.SampledFrom([]*command.Retention{nil, {}, {Count: 1}, {Count: 3}}).Draw(t, "rule")
			if setting != "" {
				rule = &command.Retention{Age: time.Duration(small("hours", 3)) * time.Hour}
			}
			return &command.SetRetention{NS: ns, By: by, Rule: rule, AtOnce: small("at once", 1) == 1, Setting: setting}
		case 2:
			return &command.EndRetentionWait{
				NS: ns, By: by, ID: small("id", 3), Withdraw: small("withdraw", 1) == 1, Setting: setting,
			}
		case 3:
			return &command.DeclareRetention{Settings: []command.RetentionSetting{{Name: node}}}
		}
		return &command.Trim{Room: r, Upto: small("upto", 9), MaxAge: int64(small("age", 1)), MaxCount: small("count", 3), MaxBytes: small("bytes", 300)}
	case 19:
		return &command.ForgetCIDs{Room: r, Upto: small("upto", 9), Window: int64(small("window", 1)), Keep: small("keep", 3)}
	case 20:
		if at := small("backup", 5); at > 2 {
			return &command.NoteBackup{State: command.BackupState{At: int64(at)}, IsFirst: at == 5}
		}
		return &command.Secret{Name: "k", Value: fmt.Append(nil, small("secret", 9))}
	}
	return appendOf()
}

// drawLog generates a log of two nodes with restarts, repeated groups and groups of older boots.
func drawLog(t *rapid.T) []logentry.Entry {
	var entries []logentry.Entry
	boots := map[string]uint64{"n1": 1, "n2": 1}
	last := map[string]uint64{}
	var seen []logentry.Group
	index, now := uint64(0), int64(1_000)
	for range rapid.IntRange(1, 40).Draw(t, "entries") {
		index += rapid.Uint64Range(1, 2).Draw(t, "index step")
		now += rapid.Int64Range(-500, 2_000).Draw(t, "time step")
		e := logentry.Entry{Index: index, Time: now}
		if rapid.IntRange(0, 15).Draw(t, "stands alone") == 0 {
			last["n1"]++
			c := command.Raise(rapid.IntRange(1, since.Newest).Draw(t, "level"))
			if rapid.Bool().Draw(t, "compare") {
				c = command.Encode(&command.Compare{Bytes: 1000})
			}
			if rapid.IntRange(0, 3).Draw(t, "decide guests") == 0 {
				c = command.Encode(&command.DecideGuests{Guest: command.GuestNone})
			}
			if rapid.IntRange(0, 3).Draw(t, "repair imports") == 0 {
				c = command.Encode(&command.RepairImports{})
			}
			if by := rapid.Int64Range(-20_000, 10_000).Draw(t, "correction"); by > 0 && by < now {
				now -= by
				c = command.Encode(&command.CorrectTime{By: by})
			}
			entries = append(entries, logentry.Entry{Index: index, Time: now, Groups: []logentry.Group{{
				Node: "n1", Boot: boots["n1"], First: last["n1"], Commands: [][]byte{c},
			}}})
			continue
		}
		for range rapid.IntRange(0, 3).Draw(t, "groups") {
			node := rapid.SampledFrom([]string{"n1", "n2"}).Draw(t, "node")
			switch rapid.IntRange(0, 9).Draw(t, "group kind") {
			case 0:
				boots[node]++
				last[node] = 0
			case 1, 2:
				if len(seen) > 0 {
					e.Groups = append(e.Groups, rapid.SampledFrom(seen).Draw(t, "again"))
					continue
				}
			case 3: // a gap in the numbers
				e.Groups = append(e.Groups, logentry.Group{
					Node: node, Boot: boots[node], First: last[node] + 3, Commands: [][]byte{command.Encode(drawCommand(t))},
				})
				continue
			}
			g := logentry.Group{Node: node, Boot: boots[node], First: last[node] + 1}
			for range rapid.IntRange(0, 5).Draw(t, "commands") {
				g.Commands = append(g.Commands, command.Encode(drawCondition(t, drawCommand(t))))
			}
			last[node] += uint64(len(g.Commands))
			seen = append(seen, g)
			e.Groups = append(e.Groups, g)
		}
		entries = append(entries, e)
	}
	return entries
}

// The same log gives the same bytes and answers for any batches, also with restarts and crashes between them.
func TestApplyIsDeterministic(t *testing.T) { checkDeterministic(t, drawLog) }

func checkDeterministic(t *testing.T, draw func(*rapid.T) []logentry.Entry) {
	rapid.Check(t, func(t *rapid.T) {
		entries := draw(t)
		one := openOn(t, vfs.NewMem())
		defer func() { _ = one.Close() }()
		var want []logentry.Results
		for i := range entries {
			r, err := one.Apply(entries[i : i+1])
			if err != nil {
				t.Fatalf("one by one: %v", err)
			}
			want = append(want, r[0])
		}

		fs := vfs.NewCrashableMem()
		small := func(o *Options) { o.Rooms, o.TailBytes = 1, 600 }
		s := openOn(t, fs, small)
		defer func() { _ = s.Close() }()
		for next := 0; next < len(entries); {
			n := rapid.IntRange(1, len(entries)-next).Draw(t, "batch")
			if rapid.Bool().Draw(t, "with what is applied already") {
				next = max(next-2, 0)
				n = min(n+2, len(entries)-next)
			}
			applied, _ := s.Applied()
			got, err := s.Apply(entries[next : next+n])
			if err != nil {
				t.Fatalf("in batches: %v", err)
			}
			for i := range got {
				if e := entries[next+i]; e.Index > applied && !sameAnswers(want[next+i], got[i]) {
					t.Fatalf("entry %d answers\n%q, one by one\n%q", e.Index, got[i], want[next+i])
				}
			}
			next += n
			switch rapid.IntRange(0, 5).Draw(t, "then") {
			case 0:
				if err := s.Close(); err != nil {
					t.Fatalf("close: %v", err)
				}
				s = openOn(t, fs, small)
			case 1:
				if err := s.Sync(); err != nil {
					t.Fatalf("sync: %v", err)
				}
			case 2:
				seed := rapid.Uint64().Draw(t, "crash")
				clone := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(seed, 1))})
				_ = s.Close()
				fs = clone
				s = openOn(t, fs, small)
				applied, _ := s.Applied()
				for next = 0; next < len(entries) && entries[next].Index <= applied; {
					next++
				}
			}
		}
		diffDumps(t, dump(t, one), dump(t, s))
		sums := map[uint64]uint64{}
		for _, c := range one.Comparisons() {
			if c.Complete {
				sums[c.ID] = c.Sum
			}
		}
		for _, c := range s.Comparisons() {
			if want, ok := sums[c.ID]; ok && c.Complete && want != c.Sum {
				t.Fatalf("comparison %d gives %x in batches, %x one by one", c.ID, c.Sum, want)
			}
		}
		checkStore(t, one)
		checkStore(t, s)
		if err := errors.Join(s.Sync(), s.Close()); err != nil {
			t.Fatal(err)
		}
		o := Options{Dir: "data/db", FS: fs, Logger: quiet}
		if _, err := Verify(o, func(err error) { t.Errorf("verify: %v", err) }); err != nil {
			t.Fatal(err)
		}
	})
}

func sameAnswers(a, b logentry.Results) bool {
	if len(a) != len(b) {
		return false
	}
	for g := range a {
		for c := range a[g] {
			if (a[g][c] == nil) != (b[g][c] == nil) || !bytes.Equal(a[g][c], b[g][c]) {
				return false
			}
		}
	}
	return true
}
