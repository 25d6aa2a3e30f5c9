package storage

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// drawPlainLog generates a log of sessions that use plain topics. It knows their epochs, so most commands take effect.
func drawPlainLog(t *rapid.T) []logentry.Entry {
	l, level := newLog(t, nil), rapid.IntRange(2, 3).Draw(t, "level")
	entries := []logentry.Entry{l.entry(l.group("n1", &command.RaiseLevel{Level: level})), l.entry(l.group("n2", &command.NodeUp{Node: "n2", Boot: 1}))}
	epochs, epoch := map[SessionID]uint64{}, uint64(0)
	small := func(name string, most uint64) uint64 { return rapid.Uint64Range(0, most).Draw(t, name) }
	for range rapid.IntRange(20, 60).Draw(t, "commands") {
		id := SessionID{NS: "chat", User: "a", Client: fmt.Sprint(small("client", 2))}
		by := command.Owner{Session: id, Epoch: epochs[id]}
		filter := rapid.SampledFrom([]string{"$share/g/#", "$share/h/t0", "#"}).Draw(t, "filter")
		m := &command.PlainPublish{
			Topic: fmt.Sprint("t", small("topic", 2)), Payload: make([]byte, small("size", 2)), QoS: byte(small("qos", 2)),
			Retain: small("retain", 1) == 1, Expiry: uint32(small("expiry", 1)), MaxRetained: 2, MaxRetainedBytes: 71,
		}
		cmds := []command.Command{m}
		switch kind := small("kind", 12); {
		case by.Epoch == 0 || kind == 2:
			epoch++
			epochs[id] = epoch
			cmds[0] = &command.Take{Session: id, Node: "n2", Boot: 1, Clean: m.Retain, Expiry: 9 * m.Expiry, PlainWill: m}
		case kind == 1:
			cmds[0] = &command.PlainSubscribe{By: by, Add: []command.Subscription{{Filter: filter, QoS: m.QoS}}}
		case kind == 3:
			cmds[0] = &command.Release{Session: id, Epoch: by.Epoch, KeepWill: m.Retain}
		case kind == 4:
			cmds[0] = &command.PlainSubscribe{By: by, Remove: []string{filter}}
		case kind == 5:
			cmds[0] = &command.PlainSave{
				By: by, Progress: &command.PlainProgress{Next: 1}, Done: []uint64{small("done", 4)}, Unsent: small("unsent", 2),
				Denied: []uint64{small("denied", 4)}, Allowed: []string{filter}, Bind: small("bind", 4),
			}
		case kind == 6:
			cmds[0] = &command.PlainTrim{Upto: small("upto", 20), Forced: m.Retain, Expired: []string{m.Topic}}
		case kind == 7:
			cmds[0] = &command.NodeLost{Node: "n2", Boot: 1}
		case kind == 8:
			cmds[0] = &command.NodeUp{Node: "n2", Boot: 1}
		case kind == 9:
			cmds[0] = &command.PlainComplete{By: by, PacketID: 1}
		case kind == 10:
			m.By, m.PacketID, m.IsFirst = &by, 1, m.Expiry > 0
		case kind == 11:
			cmds = slices.Repeat(cmds, maxAssignments/2)
		}
		switch small("wrapped", 15) {
		case 0:
			entries = append(entries, l.entry(l.group("n1", &command.RaiseLevel{Level: 3})))
		case 1, 2:
			claim := command.Claim{Device: hashOf(id.Client), Number: small("claim", 2), Since: small("since", 2), IsContested: m.Retain}
			cmds[0] = &command.Claimed{Claim: claim, Command: cmds[0]}
		}
		switch small("leader", 11) {
		case 1:
			entries = append(entries, l.entry(l.group("n1", &command.PlainCount{})))
		case 2:
			upto := small("evicted", 12)
			evict := &command.PlainEvict{Upto: upto, Keep: []uint64{upto, small("kept", 12)}, Free: []uint64{small("freed", 6)}, Lost: []SessionID{id}}
			entries = append(entries, l.entry(l.group("n1", evict)))
		case 3:
			cmds = append(cmds, &command.PlainDrain{Group: filter})
		case 4, 5, 6:
			cmds = append(cmds, &command.PlainForgetLoss{By: command.Owner{Session: id, Epoch: epochs[id]}})
		}
		l.now += 300
		entries = append(entries, l.entry(l.group("n2", cmds...)))
	}
	return entries
}

func TestPlainApplyIsDeterministic(t *testing.T) { checkDeterministic(t, drawPlainLog) }

// A node that catches up may apply the whole life of the first shared group in one batch. It stores what the others do.
func TestGroupBeginsAndEndsInOneBatch(t *testing.T) {
	by := command.Owner{Session: SessionID{NS: "chat", User: "a", Client: "c"}, Epoch: 1}
	checkDeterministic(t, func(t *rapid.T) (entries []logentry.Entry) {
		l := newLog(t, nil)
		for _, c := range []command.Command{
			&command.RaiseLevel{Level: 2},
			&command.Take{Session: by.Session, Node: "n1", Boot: 1},
			&command.PlainSubscribe{By: by, Add: []command.Subscription{{Filter: "$share/g/t"}}},
			&command.PlainSubscribe{By: by, Remove: []string{"$share/g/t"}},
		} {
			entries = append(entries, l.entry(l.group("n1", c)))
		}
		return entries
	})
}

// Pages have the same messages whether or not the topics of their blocks are known, but known blocks are skipped.
func TestPlainPagesSkipBlocks(t *testing.T) {
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	l.raise(2)
	var want []uint64
	var cmds []command.Command
	for seq := uint64(1); seq <= 20*blockSeqs; seq++ {
		m := &command.PlainPublish{Topic: "other", QoS: byte(seq / 700 % 2)}
		if seq == blockSeqs || seq >= 3000 && seq < 3010 {
			m, want = &command.PlainPublish{Topic: "a/b/c", QoS: 1, Payload: make([]byte, plainPageBytes/4)}, append(want, seq)
		}
		cmds = append(cmds, m)
	}
	l.as("n1", cmds...)
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	s := openOn(t, fs)
	defer s.Close()
	var pages [4]int
	for i, filter := range []string{"a/+/c", "a/+/c", "+/b/#", "a/b/c/#"} {
		var got []uint64
		for from := uint64(1); from <= 20*blockSeqs; pages[i]++ {
			page, next, err := s.PlainPage(from, []string{filter})
			if err != nil || next <= from {
				t.Fatalf("from %d to %d: %v", from, next, err)
			}
			for _, m := range page {
				got = append(got, m.Seq)
			}
			from = next
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", filter, got, want)
		}
	}
	if pages[1] > pages[0]/2 {
		t.Errorf("%d pages, then %d", pages[0], pages[1])
	}
}

func TestGroupLeavesLostNode(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	var ids []SessionID
	for _, node := range []string{"n1", "n2"} {
		id := SessionID{NS: "chat", User: "a", Client: node}
		epoch := l.as(node, &command.Take{Session: id, Node: node, Boot: 1})[0].Epoch()
		l.done(&command.PlainSubscribe{By: command.Owner{Session: id, Epoch: epoch}, Add: []command.Subscription{{Filter: "$share/g/t", QoS: 1}}})
		ids = append(ids, id)
	}
	for range 4 {
		l.done(&command.PlainPublish{Topic: "t", QoS: 1})
	}
	l.done(&command.NodeLost{Node: "n2", Boot: 1})
	for i, want := range []int{4, 0} {
		if open, _, err := l.s.Assignments(ids[i]); err != nil || len(open) != want {
			t.Errorf("%s has %v, want %d messages: %v", ids[i].Client, open, want, err)
		}
	}
}

func FuzzPlainMessage(f *testing.F) {
	f.Add((&PlainMessage{Topic: "t", Payload: []byte("x"), QoS: 1, Retain: true}).appendTo(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodePlain(b)
		if err != nil {
			return
		}
		if again, err := decodePlain(m.appendTo(nil)); err != nil || !reflect.DeepEqual(m, again) {
			t.Fatalf("%+v becomes %+v: %v", m, again, err)
		}
	})
}

// BenchmarkApplyPlain measures a batch of 64 messages, with their encoding.
func BenchmarkApplyPlain(b *testing.B) {
	for qos := range byte(2) {
		b.Run(fmt.Sprint("QoS ", qos), func(b *testing.B) {
			l := newLog(b, openOn(b, vfs.NewMem()))
			defer l.s.Close()
			l.raise(2)
			cmds := slices.Repeat([]command.Command{&command.PlainPublish{Topic: "a/b", Payload: make([]byte, 128), QoS: qos, Origin: "/c"}}, 64)
			for b.Loop() {
				l.as("n1", cmds...)
			}
		})
	}
}

func TestPacketIDHasAHashFromLevel3(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	by := &command.Owner{Session: phone, Epoch: l.done(taking(phone, 60)).Epoch()}
	expect := func(payload string, isFirst, isRepeat bool) {
		t.Helper()
		c := &command.PlainPublish{Topic: "t", Payload: []byte(payload), QoS: 2, By: by, PacketID: 1, IsFirst: isFirst}
		if r := l.done(c); r.Duplicate != isRepeat {
			t.Errorf("level %d: %q is a repeat: %v", l.s.Level(), payload, r.Duplicate)
		}
	}
	expect("a", false, false)
	expect("b", false, true)
	l.raise(3)
	expect("b", false, false)
	expect("b", false, true)
	expect("b", true, false)
	expect("c", false, false)
}

// Values change before, between and after the pages that count them.
func TestRetainedBytesAreCountedFromLevel3(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	sizes := map[string]uint64{}
	value := func(n, size int, most uint64) *command.PlainPublish {
		return &command.PlainPublish{Topic: fmt.Sprintf("t%04d", n), Payload: make([]byte, size), Retain: true, MaxRetainedBytes: most}
	}
	set := func(n, size int) command.Command {
		c := value(n, size, 0)
		sizes[c.Topic] = uint64(min(size, 1) * (plainFieldBytes + len(c.Topic) + size))
		return c
	}
	var old []command.Command
	for n := range 2500 {
		old = append(old, set(n, 10))
	}
	l.as("a", old...)
	if h := l.s.PlainHead(); h.RetainedBytes != 0 || h.IsCounted {
		t.Fatalf("level 2 has %+v", h)
	}
	l.raise(3)
	pages := 0
	for more := true; more; pages++ {
		l.as("a", set(pages, 0), set(10+pages, 50), set(1023, 20+pages), set(2400+pages, 0), set(2450+pages, 7), set(3000+pages, 1))
		more = l.done(&command.PlainCount{}).Present
	}
	var want uint64
	for _, size := range sizes {
		want += size
	}
	if got := l.s.PlainHead().RetainedBytes; got != want || pages != 3 {
		t.Fatalf("%d bytes after %d pages, want %d", got, pages, want)
	}
	l.done(value(100, 11, want+1))
	if r := l.do(value(100, 12, want+1)); r.Limit != "limits.retained_bytes" {
		t.Errorf("one byte above the limit: %+v", r)
	}
	l.done(value(100, 11, 1))
	l.done(value(100, 0, 1))
}

// absentGroups returns a log at a level with groups whose only member is away.
func absentGroups(t fataler, level, groups int) (*testLog, command.Owner) {
	l := newLog(t, openOn(t, vfs.NewMem()))
	l.raise(level)
	join := &command.PlainSubscribe{By: command.Owner{Session: phone, Epoch: l.done(taking(phone, 60)).Epoch()}}
	for i := range groups {
		join.Add = append(join.Add, command.Subscription{Filter: fmt.Sprintf("$share/g%d/t", i), QoS: 1})
	}
	l.done(join)
	l.done(&command.Release{Session: phone, Epoch: join.By.Epoch})
	l.done(&command.PlainPublish{Topic: "t", QoS: 1})
	return l, join.By
}

func TestAbsentGroupsCostNothingFromLevel3(t *testing.T) {
	keys := func(level, groups int) uint64 {
		l, _ := absentGroups(t, level, groups)
		defer l.s.Close()
		before := l.s.stats.BatchKeys
		l.done(&command.PlainPublish{Topic: "t"})
		return l.s.stats.BatchKeys - before
	}
	if one, many := keys(2, 1), keys(2, 100); many != one+2*99 {
		t.Errorf("level 2 writes %d keys for one group and %d for 100", one, many)
	}
	if one, many := keys(3, 1), keys(3, 100); many != one {
		t.Errorf("level 3 writes %d keys for one group and %d for 100", one, many)
	}
}

// The group has a backlog from level 2, and then messages in the log, with many others between them.
func TestGroupCatchesUpInSteps(t *testing.T) {
	l, by := absentGroups(t, 2, 1)
	defer l.s.Close()
	l.raise(3)
	ours, others := &command.PlainPublish{Topic: "t"}, slices.Repeat([]command.Command{&command.PlainPublish{Topic: "u", QoS: 1}}, 2500)
	l.as("a", slices.Concat([]command.Command{ours}, others, []command.Command{ours})...)
	l.done(taking(by.Session, 60))
	for range 2 {
		due, err := l.s.DueGroups()
		if err != nil || len(due) != 1 {
			t.Fatalf("due are %v: %v", due, err)
		}
		l.done(&command.PlainDrain{Group: due[0]})
	}
	l.done(ours)
	open, _, err := l.s.Assignments(by.Session)
	var got []uint64
	for _, a := range open {
		got = append(got, a.Seq)
	}
	if want := []uint64{1, 2, 2503, 2504}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the member has %v, want %v: %v", got, want, err)
	}
}

// BenchmarkApplyAbsentGroups measures one message for 1,000 groups without a connected member.
func BenchmarkApplyAbsentGroups(b *testing.B) {
	for level := 2; level <= 3; level++ {
		b.Run(fmt.Sprint("level ", level), func(b *testing.B) {
			l, _ := absentGroups(b, level, 1000)
			defer l.s.Close()
			for b.Loop() {
				l.done(&command.PlainPublish{Topic: "t", QoS: 1})
			}
		})
	}
}
