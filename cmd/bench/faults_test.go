//go:build linux

package bench

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// forever is longer than any test, so a run that ends has another reason.
const forever = time.Hour

// room returns a run with one room, two readers and a publisher that sends 10 messages.
func room(at Target, qos byte) *Rooms {
	return &Rooms{
		Target: at, Rooms: 1, Readers: 2, Publishers: 1, QoS: qos, InFlight: 3, Size: stampLen, SendTopic: "t", ReadTopic: "t",
		Duration: forever, Limit: 10,
	}
}

// check runs a scenario that must succeed.
func check(t *testing.T, s scenario) *Report {
	t.Helper()
	r, err := s.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// faults returns the counters of errors in a report.
func faults(r *Report) string {
	var lost int64 = -1
	late, again := -1, -1
	if r.Lost != nil {
		lost = *r.Lost
	}
	if r.OutOfOrder != nil {
		late = int(*r.OutOfOrder)
	}
	if r.Repeated != nil {
		again = int(*r.Repeated)
	}
	return fmt.Sprintf("lost %d, late %d, repeated %d, refused %d, disconnected %d", lost, late, again, r.Refused, r.Disconnected)
}

// TestFaultsOfRooms checks that each kind of error of a broker is counted correctly, in both versions and at every
// QoS.
func TestFaultsOfRooms(t *testing.T) {
	for _, tt := range []struct {
		name      string
		deliver   func(to string, n int) []delivery
		delivered uint64
		want      string
	}{
		{name: "none", delivered: 20, want: "lost 0, late 0, repeated 0, refused 0, disconnected 0"},
		{
			name:      "a message is lost",
			deliver:   func(_ string, n int) []delivery { return unless(n == 4, delivery{n: n}) },
			delivered: 18, want: "lost 2, late 0, repeated 0, refused 0, disconnected 0",
		},
		{
			name:      "the last message is lost",
			deliver:   func(_ string, n int) []delivery { return unless(n == 10, delivery{n: n}) },
			delivered: 18, want: "lost 2, late 0, repeated 0, refused 0, disconnected 0",
		},
		{
			name: "a message comes twice",
			deliver: func(_ string, n int) []delivery {
				return append([]delivery{{n: n}}, unless(n != 4, delivery{n: 4, dup: true})...)
			},
			delivered: 20, want: "lost 0, late 0, repeated 2, refused 0, disconnected 0",
		},
		{
			name: "a message is lost, another comes twice and does not say so",
			deliver: func(_ string, n int) []delivery {
				return append(unless(n == 3, delivery{n: n}), unless(n != 5, delivery{n: 2})...)
			},
			delivered: 18, want: "lost 2, late 0, repeated 2, refused 0, disconnected 0",
		},
		{
			name: "two messages are swapped",
			deliver: func(_ string, n int) []delivery {
				return append(unless(n == 4, delivery{n: n}), unless(n != 5, delivery{n: 4})...)
			},
			delivered: 20, want: "lost 0, late 2, repeated 0, refused 0, disconnected 0",
		},
		{
			name: "what nobody published",
			deliver: func(_ string, n int) []delivery {
				stranger := newStamper().append(nil, stamp{publisher: 0, n: 1, message: 1}, stampLen)
				return []delivery{
					{raw: appendPublish(nil, 4, "t", []byte("hello"), 0, 0, false)},
					{raw: appendPublish(nil, 4, "t", stranger, 0, 0, false)},
					{raw: appendAck(nil, typePuback, 1)},
					{n: n},
					{raw: []byte{typePingresp << 4, 0}},
				}
			},
			delivered: 20, want: "lost 0, late 0, repeated 0, refused 0, disconnected 0",
		},
	} {
		for _, way := range []struct{ version, qos byte }{{4, 0}, {5, 0}, {4, 1}, {5, 2}} {
			t.Run(fmt.Sprintf("%s/version %d QoS %d", tt.name, way.version, way.qos), func(t *testing.T) {
				t.Parallel()
				f := &fake{deliver: tt.deliver}
				f.start(t)
				at := f.target(way.version)
				if tt.delivered < 20 {
					at = f.lossy(way.version)
				}
				r := check(t, room(at, way.qos))
				if got := faults(r); got != tt.want || r.Published != 10 || r.Delivered != tt.delivered {
					t.Errorf("%s; %d published, %d delivered; want %s; %d delivered", got, r.Published, r.Delivered, tt.want, tt.delivered)
				}
				if want := uint64(min(way.qos, 1)) * 10; r.Acked != want {
					t.Errorf("%d acknowledged, want %d", r.Acked, want)
				}
				if r.Latency == nil || (r.AckLatency == nil) != (way.qos == 0) {
					t.Errorf("latencies %v, %v", r.Latency, r.AckLatency)
				}
			})
		}
	}
}

func unless(not bool, d ...delivery) []delivery {
	if not {
		return nil
	}
	return d
}

// TestForgedStamps checks that stamps with numbers that were never sent are ignored.
func TestForgedStamps(t *testing.T) {
	f := new(fake)
	f.deliver = func(_ string, n int) []delivery {
		all := []delivery{{n: n}}
		for _, fields := range []string{
			"ffffffffffffffff ffff ffffff ffffffff ffffffffff", "8000000000000000 0000 000000 00000000 0000000000",
			"0000000000000000 0000 000001 00000001 0000000001", "0000000000000000 0001 000000 00000001 0000000001",
			"7fffffffffffffff 0000 000000 0000ffff 000001ffff",
		} {
			b := append([]byte(nil), f.payloads[n-1][:markLen]...)
			b = append(b, strings.ReplaceAll(fields, " ", "")...)
			all = append(all, delivery{raw: appendPublish(nil, 4, "t", b, 0, 0, false)})
		}
		return all
	}
	f.start(t)
	r := check(t, room(f.target(4), 1))
	if got := faults(r); got != "lost 0, late 0, repeated 0, refused 0, disconnected 0" || r.Delivered != 20 {
		t.Errorf("%s; %d delivered", got, r.Delivered)
	}
}

// TestAcknowledgements checks that unexpected acknowledgements are ignored.
func TestAcknowledgements(t *testing.T) {
	one := func(kind byte, id uint16) []byte { return appendAck(nil, kind, id) }
	const unasked = 60_000
	for _, tt := range []struct {
		name    string
		version byte
		qos     byte
		ack     func(n int, id uint16) [][]byte
		pubrel  func(id uint16) [][]byte
		acked   uint64
		want    string // expected result of a run of room
		lost    int64  // lost messages in a run of pub
		why     string
	}{
		{
			name: "PUBACK twice, and of others", version: 4, qos: 1,
			ack: func(_ int, id uint16) [][]byte {
				return [][]byte{one(typePuback, 0), one(typePuback, unasked), one(typePuback, id), one(typePuback, id)}
			},
			acked: 10, want: "lost 0, late 0, repeated 0, refused 0, disconnected 0",
		},
		{
			name: "PUBCOMP twice, and of others", version: 4, qos: 2,
			ack: func(_ int, id uint16) [][]byte { return [][]byte{one(typePubrec, id), one(typePubcomp, unasked)} },
			pubrel: func(id uint16) [][]byte {
				return [][]byte{one(typePubcomp, 0), one(typePubcomp, id), one(typePubcomp, id)}
			},
			acked: 10, want: "lost 0, late 0, repeated 0, refused 0, disconnected 0",
		},
		{
			name: "none of one", version: 5, qos: 1,
			ack: func(n int, id uint16) [][]byte {
				if n == 10 {
					return nil
				}
				return [][]byte{one(typePuback, id)}
			},
			acked: 9, want: "lost 0, late 0, repeated 0, refused 0, disconnected 0", lost: 1,
		},
		{
			name: "one is refused", version: 5, qos: 1,
			ack: func(n int, id uint16) [][]byte {
				if n == 4 {
					return [][]byte{{typePuback << 4, 3, byte(id >> 8), byte(id), 0x97}}
				}
				return [][]byte{one(typePuback, id)}
			},
			acked: 10, want: "lost 0, late 0, repeated 0, refused 1, disconnected 0",
			why: "quota exceeded, lower the rate or lift the broker's limit (0x97)",
		},
		{
			name: "all are refused", version: 5, qos: 2,
			ack: func(_ int, id uint16) [][]byte {
				return [][]byte{{typePubrec << 4, 4, byte(id >> 8), byte(id), 0x87, 0}}
			},
			acked: 10, want: "lost 0, late 0, repeated 0, refused 10, disconnected 0",
			why: "not authorized, log in as an authorized user with -u and -P (0x87)",
		},
	} {
		for _, scenario := range []string{"room", "rate", "pub"} {
			t.Run(tt.name+"/"+scenario, func(t *testing.T) {
				t.Parallel()
				f := &fake{ack: tt.ack, pubrel: tt.pubrel}
				f.start(t)
				want, at := tt.want, f.target(tt.version)
				if tt.acked < 10 {
					at = f.lossy(tt.version)
				}
				var r *Report
				switch o := room(at, tt.qos); scenario {
				case "rate":
					o.Rate = 1000
					r = check(t, o)
				case "room":
					r = check(t, o)
				case "pub":
					r = check(t, &Publish{
						Target: at, Publishers: 2, InFlight: 3, QoS: tt.qos, Message: "hello", Topic: "t", Duration: forever, Limit: 10,
					})
					want = strings.Replace(want, "lost 0, late 0, repeated 0", fmt.Sprintf("lost %d, late -1, repeated -1", tt.lost), 1)
				}
				if got := faults(r); got != want || r.Acked != tt.acked || r.RefusedWhy != tt.why {
					t.Errorf("%s, %d acknowledged, %q; want %s, %d, %q", got, r.Acked, r.RefusedWhy, want, tt.acked, tt.why)
				}
				if r.Refused > 0 && (len(r.Refusals) != 1 || r.Refusals[0].Count != r.Refused || r.Refusals[0].Why != tt.why) {
					t.Errorf("refusals by code: %+v", r.Refusals)
				}
			})
		}
	}
}

type scenario = interface {
	Run(context.Context) (*Report, error)
}
