package api

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/problem"
)

// paced is a rig behind a server with the timeouts of a node. It has routes that take and return bytes.
type paced struct {
	*rig
	addr  string
	ended chan error // gets the outcome of each transfer
}

const pacedSize = 16 << 20

func newPaced(t *testing.T) *paced {
	sim.Only(t)
	p := &paced{rig: newRig(t), ended: make(chan error, 10)}
	add := func(pattern string, way direction, f http.HandlerFunc) {
		p.mux.HandleFunc(pattern, f)
		p.carries[pattern] = way
	}
	add("POST /api/up", upward, func(w http.ResponseWriter, r *http.Request) {
		n, err := io.Copy(io.Discard, r.Body)
		p.ended <- errors.Join(err, r.Context().Err())
		fmt.Fprint(w, n, " ", p.budgets.bodies.order.Len())
	})
	add("POST /api/refuse", upward, func(w http.ResponseWriter, _ *http.Request) {
		writeProblem(w, problem.New(problem.Forbidden, ""))
	})
	add("GET /api/down", downward, func(w http.ResponseWriter, r *http.Request) {
		d := p.budgets.beginDownload(w.(*response), r.Context().Err)
		defer d.end()
		_, err := io.CopyN(d, bytes.NewReader(make([]byte, pacedSize)), pacedSize)
		p.ended <- err
	})
	server := sim.UnstartedServer(t, p)
	server.Config.ReadTimeout, server.Config.WriteTimeout = 30*time.Second, 60*time.Second
	server.Start()
	p.addr = server.Listener.Addr().String()
	return p
}

// open sends the head of a request.
func (p *paced) open(t *testing.T, line string, length int) net.Conn {
	conn, err := sim.Dial(t.Context(), "tcp", p.addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain; charset=euc-kr\r\nContent-Length: %d\r\n\r\n", line, length)
	return conn
}

func readAnswer(t *testing.T, conn net.Conn) (status int, body string) {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b)
}

func TestUploadHasADeadlineForEachPart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		p := newPaced(t)
		const parts = 10
		conn := p.open(t, "POST /api/up", parts*uploadPart)
		for range parts {
			sim.Sleep(t, partTime-time.Second)
			conn.Write(make([]byte, uploadPart))
		}
		if _, body := readAnswer(t, conn); body != fmt.Sprint(parts*uploadPart, " 0") || <-p.ended != nil {
			t.Errorf("a slow upload: %s", body)
		}

		conn, began := p.open(t, "POST /api/up", uploadPart), time.Now()
		for range 5 {
			sim.Sleep(t, 10*time.Second)
			conn.Write([]byte("x"))
		}
		if <-p.ended == nil {
			t.Error("single bytes keep an upload alive")
		}
		sim.ExpectTime(t, "the upload ends", began, partTime, partTime+time.Second)
	})
}

// A client gets a refusal whether it reads before or after it sends the body.
func TestRefusalOfAnUploadCanBeRead(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		p := newPaced(t)
		began := time.Now()
		if status, _ := readAnswer(t, p.open(t, "POST /api/refuse", 1000)); status != http.StatusForbidden {
			t.Errorf("before the body: %d", status)
		}
		sim.ExpectTime(t, "the refusal arrives", began, 0, time.Second)

		conn := p.open(t, "POST /api/refuse", 20<<20)
		for range 20 {
			sim.Sleep(t, 5*time.Second)
			if _, err := conn.Write(make([]byte, 1<<20)); err != nil {
				t.Fatal(err)
			}
		}
		if status, body := readAnswer(t, conn); status != http.StatusForbidden || !strings.Contains(body, "forbidden") {
			t.Errorf("after the body: %d %s", status, body)
		}
	})
}

func TestDownloadHasADeadlineForEachPart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		p := newPaced(t)
		conn := p.open(t, "GET /api/down", 0)
		for range pacedSize >> 20 {
			sim.Sleep(t, partTime/2)
			if _, err := io.CopyN(io.Discard, conn, 1<<20); err != nil {
				t.Fatal(err)
			}
		}
		if err := <-p.ended; err != nil {
			t.Errorf("a slow download: %v", err)
		}

		began := time.Now()
		p.open(t, "GET /api/down", 0)
		if <-p.ended == nil {
			t.Error("a download that nobody reads is complete")
		}
		sim.ExpectTime(t, "the download ends", began, partTime, partTime+time.Second)

		p.budgets.downloads.limit = 1
		p.open(t, "GET /api/down", 0)
		sim.Settle()
		began = time.Now()
		if _, body := readAnswer(t, p.open(t, "GET /api/down", 0)); len(body) != pacedSize || <-p.ended == nil {
			t.Errorf("the newer of two downloads has %d bytes, or the older one was not cut", len(body))
		}
		sim.ExpectTime(t, "the older download ends", began, 0, time.Second)
	})
}
