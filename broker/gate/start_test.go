package gate

import (
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func openAdmission(atOnce int) *Admission {
	a := NewAdmission(atOnce, 0)
	a.Open()
	return a
}

func connected(t testing.TB, a *Admission) *Start {
	t.Helper()
	s := a.NewStart()
	if err := s.BeginConnect(t.Context()); err != nil {
		t.Fatal(err)
	}
	a.EndConnect()
	return s
}

// Each start has four steps of 10 ms, with 15 ms on the network after each. In the order of arrival of the steps, the
// first start would end after three quarters of all work.
func TestOldestStartGetsTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const steps, stepTime = 4, 10 * time.Millisecond
		a, began := openAdmission(1), time.Now()
		ends := make([]time.Duration, 100)
		var running sync.WaitGroup
		for i := range ends {
			s := a.NewStart()
			running.Go(func() {
				for range steps {
					if !s.BeginStep(nil) {
						t.Errorf("start %d got no turn", i)
						return
					}
					time.Sleep(stepTime)
					s.EndStep()
					ends[i] = time.Since(began)
					time.Sleep(15 * time.Millisecond)
				}
			})
			synctest.Wait()
		}
		running.Wait()
		for i, end := range ends {
			if i > 0 && end <= ends[i-1] {
				t.Errorf("start %d ends before its predecessor", i)
			}
			if workOfTwoMore := time.Duration(i+3) * steps * stepTime; end > workOfTwoMore {
				t.Errorf("start %d ends after %v, want at most %v", i, end, workOfTwoMore)
			}
		}
	})
}

func TestHangingStepLosesItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, began := openAdmission(1), time.Now()
		hanging, next := a.NewStart(), a.NewStart()
		hanging.BeginStep(nil)
		next.BeginStep(nil)
		if waited := time.Since(began); waited != time.Second {
			t.Errorf("the next start waits for %v, want a second", waited)
		}
		hanging.EndStep()
		if a.working != 1 {
			t.Errorf("%d turns are in use, want that of the next start", a.working)
		}
		if hanging.BeginStepNow() {
			t.Error("the hanging start gets another turn")
		}
	})
}

func TestStepsOfAStartShareItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openAdmission(1)
		s := connected(t, a)
		s.BeginStep(nil)
		s.BeginStep(nil)
		s.BeginStepNow()
		for _, want := range []int{1, 1, 0} {
			s.EndStep()
			if a.working != want {
				t.Errorf("%d turns are in use, want %d", a.working, want)
			}
		}
	})
}

func TestStartEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openAdmission(1)
		busy, quiet, steps := connected(t, a), connected(t, a), 0
		for ; steps < 100 && busy.BeginStep(nil); steps++ {
			busy.EndStep()
		}
		if steps != 16 {
			t.Errorf("a start has %d steps behind its CONNECT, want 16", steps)
		}
		time.Sleep(11 * time.Second)
		if quiet.BeginStep(nil) {
			t.Error("a client still needs turns 11 s after its CONNECT")
		}
	})
}

func TestHangingConnectsHoldUpNoHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, a := range []*Admission{NewAdmission(1, 0), openAdmission(1)} {
			for range 3 {
				a.NewStart().AskToConnect(func(error) {})
			}
			began := time.Now()
			if err := a.NewStart().BeginHandshake(nil); err != nil {
				t.Error(err)
			}
			if waited := time.Since(began); waited > 0 {
				t.Errorf("the handshake waits for %v", waited)
			}
		}
	})
}

func TestNewStartsYieldToConnectedClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, begun := openAdmission(64), 0
		admitted, began := connected(t, a), time.Now()
		a.SetPace(Pace{Starts: 1})
		for range 10 {
			a.NewStart().AskToConnect(func(error) { begun++ })
		}
		admitted.BeginStep(nil)
		if waited := time.Since(began); waited > 0 {
			t.Errorf("an admitted start waits for %v", waited)
		}
		for i, want := range []int{1, 2, 4, 7, 10} {
			if begun != want {
				t.Errorf("after call %d, %d starts have begun, want %d", i+1, begun, want)
			}
			a.SetPace(Pace{Starts: i + 1})
		}
	})
}

func TestHeldBackHandshakesAreBoundedAndBlockNoOtherStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, began := NewAdmission(64, 1), time.Now()
		a.Open()
		a.SetPace(Pace{Starts: 10})
		held := make(chan error)
		go func() { held <- a.NewStart().BeginHandshake(nil) }()
		synctest.Wait()
		if err := a.NewStart().BeginHandshake(nil); !errors.Is(err, ErrFull) {
			t.Errorf("a second handshake gets %v, want %v", err, ErrFull)
		}
		connected(t, a).BeginStep(nil)
		if waited := time.Since(began); waited > 0 {
			t.Errorf("a start without TLS waits for %v", waited)
		}
		a.SetPace(FullPace())
		if err := <-held; err != nil {
			t.Error(err)
		}
	})
}

// A burst of accepted sockets fills Go's run queue. A goroutine behind them, such as the one for a ping, must run
// after a few of their handshakes.
func TestBurstOfHandshakesWaitsInTheAdmission(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const burst = 200
	a := openAdmission(64)
	var all sync.WaitGroup
	var finished atomic.Int64
	for range burst {
		all.Go(func() {
			s := a.NewStart()
			if err := s.BeginHandshake(nil); err != nil {
				t.Error(err)
				return
			}
			finished.Add(1)
			s.EndStep()
		})
	}
	all.Go(func() {
		if n := finished.Load(); n > burst/8 {
			t.Errorf("the ping waited for %d of %d handshakes", n, burst)
		}
	})
	all.Go(func() {}) // Go runs the newest goroutine first.
	all.Wait()
}

func BenchmarkHandshakeTurn(b *testing.B) {
	a := openAdmission(64)
	for b.Loop() {
		s := a.NewStart()
		if err := s.BeginHandshake(nil); err != nil {
			b.Fatal(err)
		}
		s.EndStep()
	}
}

func BenchmarkStart(b *testing.B) {
	a := openAdmission(64)
	for b.Loop() {
		s := connected(b, a)
		for range 6 {
			s.BeginStep(nil)
			s.EndStep()
		}
	}
}
