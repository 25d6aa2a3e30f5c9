//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"testing"

	"go.uber.org/goleak"
)

// TestInterrupted checks that a cancelled ctx ends each scenario in each phase. All connections must be closed and
// all sessions removed.
func TestInterrupted(t *testing.T) {
	new(fake).start(t) // the runtime opens some descriptors with the first socket and keeps them
	descriptors := countDescriptors(t)
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	for _, tt := range []struct {
		name    string
		run     func(at Target) scenario
		kind    byte // type of the packet after which ctx is cancelled
		count   int
		silent  bool // the broker does not answer a CONNECT
		idle    bool // the broker delivers no messages
		reports bool // the run returns the results up to then
	}{
		{name: "conn while connecting", run: interruptedIdle, kind: typeConnect, count: 2, silent: true},
		{name: "conn while holding", run: interruptedIdle, kind: typePingreq, count: 1, reports: true},
		{name: "pub", run: interruptedPublish, kind: typePublish, count: 20},
		{name: "pub while connecting", run: interruptedPublish, kind: typeConnect, count: 1, silent: true},
		{name: "sub", run: interruptedListen, kind: typePingreq, count: 1, reports: true},
		{name: "room", run: interruptedRooms, kind: typePublish, count: 20},
		{name: "room while connecting", run: interruptedRooms, kind: typeConnect, count: 1, silent: true},
		{name: "offline while connecting", run: interruptedOffline, kind: typeConnect, count: 1, silent: true},
		{name: "offline while sessions are made", run: interruptedOffline, kind: typeSubscribe, count: 2},
		{name: "offline while messages are published", run: interruptedOffline, kind: typePublish, count: 5},
		{name: "offline while live readers are alone", run: interruptedOffline, kind: typePublish, count: 25},
		{name: "offline while sessions come back", run: interruptedReturn, kind: typeConnect, count: 3 + 1 + 2, idle: true},
	} {
		for _, streams := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/streams %v", tt.name, streams), func(t *testing.T) {
				ctx, cancel := context.WithCancelCause(t.Context())
				interrupt := errors.New("interrupted")
				count := 0
				f := &fake{saw: func(kind byte) {
					if kind == tt.kind {
						if count++; count == tt.count {
							cancel(interrupt)
						}
					}
				}}
				if tt.silent {
					f.connack = func(string) []byte { return nil }
				}
				if tt.idle {
					f.deliver = func(string, int) []delivery { return nil }
				}
				f.start(t)
				at := f.lossy(5)
				at.KeepAlive = 1
				if streams {
					at.Dial = func(ctx context.Context) (net.Conn, error) {
						return new(net.Dialer).DialContext(ctx, "tcp", f.at.String())
					}
				}
				r, err := tt.run(at).Run(ctx)
				if tt.reports != (err == nil) || (r != nil) != tt.reports || err != nil && !errors.Is(err, interrupt) {
					t.Errorf("report %v, error %v", r, err)
				}
				f.stop()
				if len(f.sessions) > 0 {
					t.Errorf("sessions %v are left", f.sessions)
				}
			})
		}
	}
	if now := countDescriptors(t); now != descriptors {
		t.Errorf("%d descriptors are open, %d before", now, descriptors)
	}
}

func interruptedIdle(at Target) scenario {
	return &Idle{Target: at, Connections: 3, Filter: "t", Clean: true, Hold: forever}
}

func interruptedPublish(at Target) scenario {
	return &Publish{Target: at, Publishers: 2, QoS: 0, Topic: "t", Duration: forever}
}

func interruptedListen(at Target) scenario {
	return &Listen{Target: at, Subscribers: 2, Filter: "t", Clean: true, Duration: forever}
}

func interruptedRooms(at Target) scenario {
	o := room(at, 1)
	o.Limit = 0
	return o
}

func interruptedOffline(at Target) scenario {
	return &Offline{
		Target: at, Sessions: 3, Messages: 20, InFlight: 2, Size: stampLen, SendTopic: "t", ReadTopic: "t",
		Live: 1, LiveRate: 1000, LiveTime: forever,
	}
}

func interruptedReturn(at Target) scenario {
	return &Offline{Target: at, Sessions: 3, Messages: 20, InFlight: 2, Size: stampLen, SendTopic: "t", ReadTopic: "t"}
}

func countDescriptors(t *testing.T) int {
	t.Helper()
	all, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(all)
}
