package broker

import "testing"

func TestEventWakesEarlyAndLateWaiters(t *testing.T) {
	var awaited, unawaited event
	early := awaited.done()
	select {
	case <-early:
		t.Fatal("done is closed before fire")
	default:
	}
	awaited.fire()
	awaited.fire()
	unawaited.fire()
	for i, ch := range []<-chan struct{}{early, awaited.done(), unawaited.done()} {
		select {
		case <-ch:
		default:
			t.Errorf("channel %d is open after fire", i)
		}
	}
}
