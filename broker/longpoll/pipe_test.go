package longpoll

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// openPipe returns a pipe, and a channel that is closed when it is freed.
func openPipe(t *testing.T) (*pipe, chan struct{}) {
	done := make(chan struct{})
	p := newPipe(false, func() { close(done) })
	t.Cleanup(func() { _ = p.Close(); p.leave(); <-done })
	return p, done
}

func expectRead(t *testing.T, p *pipe, offset int64, want string, wantErr error) {
	t.Helper()
	if got, err := p.read(t.Context(), offset); string(got) != want || !errors.Is(err, wantErr) {
		t.Errorf("read at %d: %.20q, %v; want %.20q, %v", offset, got, err, want, wantErr)
	}
}

func TestRepeatedSendsAreTakenOnce(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, _ := openPipe(t)
		for _, c := range []struct {
			offset int64
			data   string
			taken  int64
			err    error
		}{{0, "abc", 3, nil}, {0, "abc", 3, nil}, {1, "bcde", 5, nil}, {0, "a", 5, nil}, {6, "g", 0, errOffset}} {
			if taken, err := p.send(t.Context(), c.offset, []byte(c.data), false); taken != c.taken || !errors.Is(err, c.err) {
				t.Errorf("send %q at %d: %d, %v", c.data, c.offset, taken, err)
			}
		}
		if _, err := p.send(t.Context(), 4, []byte("ef"), true); err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(p); string(got) != "abcdef" || err != nil {
			t.Errorf("the broker has read %q, %v", got, err)
		}
	})
}

func TestReadsRepeatUntilAcknowledged(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, done := openPipe(t)
		_, _ = p.Write([]byte("abc"))
		expectRead(t, p, 1, "", errOffset)
		expectRead(t, p, 0, "abc", nil)
		expectRead(t, p, 0, "abc", nil)
		_, _ = p.Write([]byte("de"))
		expectRead(t, p, 2, "cde", nil)
		expectRead(t, p, 0, "", nil) // a late copy of an earlier request
		_ = p.Close()
		sim.Sleep(t, idleTime-time.Second)
		expectRead(t, p, 3, "de", nil)
		expectRead(t, p, 5, "", errEnded)
		<-done
	})
}

func TestOnlyTheNewestReadWaits(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, _ := openPipe(t)
		began := time.Now()
		go func() {
			expectRead(t, p, 0, "", nil)
			sim.ExpectTime(t, "the first read", began, time.Second, time.Second+gatherTime)
		}()
		sim.Sleep(t, time.Second)
		expectRead(t, p, 0, "", nil)
		sim.ExpectTime(t, "the second read", began, 26*time.Second, 26*time.Second+gatherTime)
	})
}

func TestBuffersAreBounded(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, _ := openPipe(t)
		full := bytes.Repeat([]byte("x"), maxSend)
		for _, offset := range []int64{0, maxSend, maxSend} {
			if taken, err := p.send(t.Context(), offset, full, false); taken != maxSend || err != nil {
				t.Errorf("while the broker does not read, the pipe has taken %d bytes, %v", taken, err)
			}
		}
		if n, err := p.TryWrite(make([]byte, 1<<20)); n != maxUnread || err != nil {
			t.Errorf("while the client does not read, the pipe has taken %d bytes, %v", n, err)
		}
		expectRead(t, p, 0, string(make([]byte, maxResponse)), nil)
		expectRead(t, p, 10, string(make([]byte, maxResponse)), nil)
		if n, _ := p.TryWrite(make([]byte, 100)); n != 10 {
			t.Errorf("after 10 acknowledged bytes, the pipe has taken %d", n)
		}
	})
}

func TestSlowClientGetsTimeForItsResponse(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, _ := openPipe(t)
		_, _ = p.Write(make([]byte, 20_000))
		expectRead(t, p, 0, string(make([]byte, 20_000)), nil)
		began := time.Now()
		if _, err := p.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "the end of an abandoned pipe", began, 40*time.Second, 40*time.Second)
	})
}

func TestRequestsDoNotKeepAClosedPipe(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, done := openPipe(t)
		_, _ = p.Write([]byte("a"))
		_ = p.Close()
		began := time.Now()
		for range 2 {
			sim.Sleep(t, 14*time.Second)
			expectRead(t, p, 0, "a", nil)
		}
		<-done
		sim.ExpectTime(t, "the end of a closed pipe", began, idleTime, idleTime+time.Second)
	})
}

func TestReadDeadline(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		p, _ := openPipe(t)
		began := time.Now()
		_ = p.SetReadDeadline(clock.Deadline(time.Second))
		if _, err := p.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "the deadline", began, time.Second, time.Second)
	})
}

func FuzzPollRequest(f *testing.F) {
	id := newID("n:1")
	for _, seed := range []string{"open\n", "read " + id + " 7\n", "send " + id + " 0\na\nb", "close . -1\n", ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		q, err := parseRequest(body)
		if err != nil || q.verb == "open" {
			return
		}
		if q.offset < 0 || q.offset+maxSend < 0 || len(q.data) > maxSend || !bytes.HasSuffix(body, q.data) {
			t.Fatalf("%q gives %+v", body, q)
		}
		again, err := parseRequest(fmt.Appendf(nil, "%s %s %d\n%s", q.verb, q.id, q.offset, q.data))
		if err != nil || fmt.Sprint(again) != fmt.Sprint(q) {
			t.Fatalf("%+v is parsed as %+v, %v", q, again, err)
		}
	})
}

// BenchmarkDelivery measures a packet from the broker to a response, and its acknowledgement.
func BenchmarkDelivery(b *testing.B) {
	p, packet := newPipe(false, func() {}), make([]byte, 200)
	defer p.leave()
	for offset := int64(0); b.Loop(); offset += int64(len(packet)) {
		_, _ = p.TryWrite(packet)
		_, _ = p.read(b.Context(), offset)
	}
}
