//go:build linux

package chatload

import (
	"bufio"
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var smallLoad = Load{Users: 200, Rate: 50, Warmup: time.Second, Duration: 2 * time.Second}

const (
	syncTime    = 3 * time.Millisecond // of fakeClient
	noFault     = ""
	noAck       = "not acknowledged"
	lost        = "lost"
	repeated    = "repeated"
	misdirected = "misdirected"
	cut         = "cut"
	unstored    = "not stored"
	broken      = "broken connection"
)

// fakeClient is a server in memory. It handles the last message of a run with a fault, and all others correctly.
type fakeClient struct {
	run   *run
	fault string
}

func (c *fakeClient) faultOf(m *message) string {
	if m == c.run.measured[len(c.run.measured)-1] {
		return c.fault
	}
	return noFault
}

func (*fakeClient) create(context.Context, *room) error { return nil }

func (*fakeClient) listen(context.Context) error { return nil }

func (c *fakeClient) send(m *message) error {
	readers := slices.DeleteFunc(slices.Clone(m.room.members), func(u *user) bool { return u == m.writer })
	switch c.faultOf(m) {
	case broken:
		return errors.New(broken)
	case lost:
		readers = readers[1:]
	case repeated:
		readers = append(readers, readers[0])
	case misdirected:
		stranger := slices.IndexFunc(c.run.users, func(u *user) bool { return !slices.Contains(m.room.members, u) })
		readers = append(readers, c.run.users[stranger])
	}
	c.run.readers.Go(func() {
		<-time.After(syncTime)
		for i, u := range append(readers, m.writer) {
			text := m.text
			if i == 0 && c.faultOf(m) == cut {
				text = text[:len(text)-1]
			}
			c.run.ledger.recordDelivery(u, text)
		}
		if c.faultOf(m) != noAck {
			c.run.ledger.recordAck(m)
		}
	})
	return nil
}

func (c *fakeClient) history(_ context.Context, r *room) (texts []string, err error) {
	for _, m := range r.messages {
		if c.faultOf(m) != unstored {
			texts = append(texts, m.text)
		}
	}
	return texts, nil
}

// runFake must run in a bubble of synctest.
func runFake(t *testing.T, fault string) (*Report, error) {
	dial := func(_ context.Context, r *run, _ *user) (client, error) { return &fakeClient{r, fault}, nil }
	return Run(t.Context(), Server{Protocol: Protocol{dial}, PIDs: []int{os.Getpid()}}, smallLoad)
}

func TestReportCoversOnlyMeasuredMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, err := newPlan(smallLoad)
		if err != nil {
			t.Fatal(err)
		}
		deliveries := 0
		for _, m := range p.measured {
			deliveries += len(m.room.members) - 1
		}
		r, err := runFake(t, noFault)
		if err != nil {
			t.Fatal(err)
		}
		if r.Messages != len(p.measured) || r.Delivered != deliveries || r.PSS == 0 {
			t.Errorf("%+v, want %d messages and %d deliveries", r, len(p.measured), deliveries)
		}
		if r.Latency.P50 != 3 || r.Latency.Max != 3 || r.AckLatency.P99 != 3 {
			t.Errorf("deliveries %+v, acknowledgements %+v; want %v", r.Latency, r.AckLatency, syncTime)
		}
	})
}

func TestOneFaultFailsTheRun(t *testing.T) {
	for fault, want := range map[string]string{
		noAck:       "messages not acknowledged: 1",
		lost:        "deliveries lost: 1",
		repeated:    "deliveries repeated: 1",
		misdirected: "deliveries to wrong users: 1",
		cut:         "deliveries lost: 1, deliveries with a wrong text: 1",
		unstored:    "messages not in the history: 1",
	} {
		synctest.Test(t, func(t *testing.T) {
			if r, err := runFake(t, fault); r != nil || err == nil || err.Error() != want {
				t.Errorf("%s: %+v, %v; want %s", fault, r, err, want)
			}
		})
	}
}

func TestBrokenConnectionFailsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if _, err := runFake(t, broken); err == nil || !strings.HasSuffix(err.Error(), broken) {
			t.Error(err)
		}
	})
}

func TestEqualLoadsHaveEqualMessages(t *testing.T) {
	a, errA := newPlan(smallLoad)
	b, errB := newPlan(smallLoad)
	if err := errors.Join(errA, errB); err != nil {
		t.Fatal(err)
	}
	isEqual := slices.EqualFunc(a.measured, b.measured, func(a, b *message) bool {
		return a.text == b.text && a.due == b.due && a.writer.name == b.writer.name && a.room.name == b.room.name
	})
	if n := len(a.measured); !isEqual || n < 70 || n > 130 {
		t.Errorf("%d messages, want about 100; equal: %t", n, isEqual)
	}
}

func TestImpossibleLoadsAreRefused(t *testing.T) {
	for want, l := range map[string]Load{
		"at least 11 users":        {Users: 10, Rate: 1, Duration: time.Second},
		"cannot check the history": {Users: 11, Rate: 10_000, Duration: time.Second},
	} {
		if _, err := newPlan(l); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", l, err, want)
		}
	}
}

func TestReadElement(t *testing.T) {
	elements := []string{"<r xmlns='urn:xmpp:sm:3'/>", "<message><x/><body>a &gt; b</body></message>", "<a h='1'></a>"}
	in := bufio.NewReader(strings.NewReader("<?xml version='1.0'?>" + streamHeader + strings.Join(elements, "\n") + "a>"))
	for _, want := range elements {
		if got, err := readElement(in); err != nil || string(got) != want {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
	if got, err := readElement(in); err == nil {
		t.Errorf("text outside a tag is the element %s", got)
	}
}
