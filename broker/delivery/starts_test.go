package delivery

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/clock"
)

func TestLongRoundCountsAsOverloadForASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := new(worker)
		p := &Pool{cfg: Config{Clock: clock.NewCoarse()}, workers: []*worker{new(worker), w}}
		expect := func(after time.Duration, want bool) {
			t.Helper()
			time.Sleep(after)
			p.cfg.Clock.Update()
			if got := p.CheckOverload(); got != want {
				t.Errorf("CheckOverload returns %t, want %t", got, want)
			}
		}
		expect(time.Minute, false)
		w.roundBegan.Store(p.cfg.Clock.Now())
		expect(300*time.Millisecond, false)
		expect(time.Millisecond, true)
		w.roundBegan.Store(0)
		expect(999*time.Millisecond, true)
		expect(time.Millisecond, false)
	})
}

func TestStartKeepsItsTurnWhileItsListIsRead(t *testing.T) {
	for name, end := range map[string]func(*Subscriber){
		"the read ends":     func(c *Subscriber) { c.listSync.isReading = false },
		"the client leaves": func(c *Subscriber) { c.detached = true },
	} {
		synctest.Test(t, func(t *testing.T) {
			const readTime = 100 * time.Millisecond
			admission, w, began := gate.NewAdmission(1, 0), new(worker), time.Now()
			c := &Subscriber{Conn: &transport.Conn{Start: admission.NewStart()}}
			c.listSync = &listSync{hasStarted: true, isReading: true}
			w.holdTurn(c)
			w.endTurns()
			time.AfterFunc(readTime, func() {
				end(c)
				w.endTurns()
			})
			admission.NewStart().BeginStep(nil)
			if waited := time.Since(began); waited != readTime {
				t.Errorf("%s: the next start waits for %v, want %v", name, waited, readTime)
			}
		})
	}
}
