package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

const msPerYear = 365 * msPerDay

// aYearAhead runs f with a wrong clock, and corrects log time a minute later. It returns the number of pages.
func (l *testLog) aYearAhead(f func()) (pages int) {
	l.now += msPerYear
	f()
	l.raise(6)
	l.now += 60_000 - msPerYear
	for c := (&command.CorrectTime{By: msPerYear}); l.done(c).Present; c.By = 0 {
		pages++
	}
	return pages + 1
}

func TestCorrectionKeepsTheOrderOfARoom(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	var ahead int64
	l.aYearAhead(func() { ahead = l.done(say("old", "ann", "1")).TS })
	if ts := l.done(say("old", "ann", "2")).TS; ts != ahead {
		t.Errorf("ts %d follows %d", ts, ahead)
	}
	if ts := l.done(say("new", "ann", "3")).TS; ts != l.now {
		t.Errorf("ts is %d, want %d", ts, l.now)
	}
	if era := l.s.Revision().Era; era != l.now {
		t.Errorf("sync tokens of the era %d stay valid", era)
	}
}

func TestCorrectionKeepsEndingsAndAllowsFreshTokens(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	old := &command.Login{External: true, Client: "phone", Issued: l.now / 1000}
	const users = correctionPage + 2
	pages := l.aYearAhead(func() {
		for i := range users {
			l.done(&command.Logout{Key: someone(fmt.Sprint("u", i)), All: i%2 == 0, Device: "phone"})
		}
	})
	if pages != 2 {
		t.Errorf("%d pages", pages)
	}
	fresh := &command.Login{External: true, Client: "phone", Issued: l.now/1000 + 1}
	for i := range users {
		u := noError(l.s.User("chat", fmt.Sprint("u", i)))
		if u.EndedAhead <= l.now+300*msPerDay {
			t.Fatalf("user %d has lost the original time of the ending: %d", i, u.EndedAhead)
		}
		for login, want := range map[*command.Login]bool{old: true, {Client: "phone"}: true, fresh: false} {
			if u.HasEnded(login) != want {
				t.Fatalf("user %d, %+v: ended is not %v", i, login, want)
			}
		}
	}
}

func TestCorrectionRestoresLifetimes(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	phone := SessionID{NS: "chat", User: "ann", Client: "phone"}
	tablet := SessionID{NS: "chat", User: "ann", Client: "tablet"}
	beActive := func() { l.done(&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "ann", At: l.now}}}) }
	l.aYearAhead(func() {
		l.done(&command.Renew{Device: phone, New: true, Sum: []byte("sum"), TTL: msPerDay})
		for _, id := range []SessionID{phone, tablet} {
			l.as("n2", &command.Take{Session: id, Node: "n2", Boot: l.boot("n2"), Expiry: 60})
		}
		l.done(&command.Release{Session: phone, Epoch: noError(l.s.Session(phone)).Epoch})
		l.boots["n2"], l.last["n2"] = l.boot("n2")+1, 0
		l.as("n2", &command.NodeUp{Node: "n2", Boot: l.boot("n2")})
		beActive()
	})
	beActive()
	for name, got := range map[string]int64{
		"refresh token":     noError(l.s.Renewals("chat", "ann"))[0].Until - msPerDay,
		"released session":  noError(l.s.Session(phone)).EndedAt,
		"session of a boot": noError(l.s.Session(tablet)).EndedAt,
		"activity":          noError(l.s.LastActive("chat", "ann")),
	} {
		if got != l.now {
			t.Errorf("%s: counts from %d, want %d", name, got, l.now)
		}
	}
}

func TestCorrectionEndsTheWaitOfSlowMode(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	slow := act("opa", command.ActSlow, "")
	slow.By.Admin, slow.Seconds = true, 10
	l.done(say(slow.Room.Room, "opa", "1"))
	l.done(slow)
	l.aYearAhead(func() { l.done(say(slow.Room.Room, "ann", "2")) })
	l.done(say(slow.Room.Room, "ann", "3"))
	if r := l.do(say(slow.Room.Room, "ann", "4")); r.Outcome != command.SlowMode {
		t.Errorf("the next message: %+v", r)
	}
}

func TestCorrectionKeepsCreationsOfNamespaces(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	var last Placement
	recreate := func() {
		l.done(placing(command.NamespaceDeleted, true))
		l.done(&command.DropNamespace{NS: "chat"})
		l.done(placing(command.NamespaceServed, true))
		last = l.s.Placement("chat")
	}
	l.aYearAhead(recreate)
	p := l.s.Placement("chat")
	if p.Creation != last.Creation {
		t.Error("the correction has ended the broker's tokens")
	}
	if p.CreatedAt() != l.now {
		t.Errorf("tokens of an issuer work from %d on, want %d", p.CreatedAt(), l.now)
	}
	l.now += 5000
	recreate()
	if last.Creation <= p.Creation {
		t.Errorf("creation %d follows %d", last.Creation, p.Creation)
	}
	if last.CreatedAt() != l.now {
		t.Errorf("the second deletion is at %d, want %d", last.CreatedAt(), l.now)
	}
}

func TestJumpRemovesNoLoginFromLevel6(t *testing.T) {
	for level, want := range map[int]int{5: 1, 6: 2} {
		l := newTestLog(t)
		l.raise(level)
		expect := func(name string, want int) {
			device := SessionID{NS: "chat", User: "ann", Client: name}
			l.done(&command.Renew{Device: device, New: true, Sum: []byte(name), TTL: msPerDay})
			l.done(&command.Logout{Key: someone("ann"), Token: name, Keep: msPerDay})
			if got := len(noError(l.s.Renewals("chat", "ann"))); got != want {
				t.Errorf("level %d: %d refresh tokens, want %d", level, got, want)
			}
			if got := len(noError(l.s.User("chat", "ann")).Endings); got != want {
				t.Errorf("level %d: %d endings, want %d", level, got, want)
			}
		}
		expect("before", 1)
		l.now += msPerYear
		expect("after", want)
		l.now += gapGraceMs
		expect("after", 1)
	}
}
