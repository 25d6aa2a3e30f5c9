//go:build real && linux

package load

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/porttest"
)

const (
	showPath     = "/api/v1/rooms/" + liveRoom
	reportPeriod = 14 * time.Second
	countDelay   = 30 * time.Second // after the last arrival

	// browserHeaders are those of a fetch in Chromium. HTTP/2 would compress them.
	browserHeaders = "Host: chat.example.com\r\nConnection: keep-alive\r\nsec-ch-ua-platform: \"Linux\"\r\n" +
		"User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) " +
		"Chrome/156.0.0.0 Safari/537.36\r\n" +
		"Accept: */*\r\nOrigin: https://stream.example.com\r\nSec-Fetch-Site: same-site\r\nSec-Fetch-Mode: cors\r\n" +
		"Sec-Fetch-Dest: empty\r\nReferer: https://stream.example.com/\r\nAccept-Encoding: gzip, deflate, br, zstd\r\n" +
		"Accept-Language: en-US,en;q=0.9\r\n"
)

// webShow is a public room that is only used over HTTP.
type webShow struct {
	*run
	node    *crowdNode
	crowd   *arrivingCrowd
	client  *http.Client
	written atomic.Int64

	sentAt, deletedAt sync.Map // time by seq
	decoded           sync.Map // *polled by the header Madang-Read
	bytes             atomic.Int64
	isMeasuring       atomic.Bool
}

// polled is a response with the seqs of its messages.
type polled struct {
	cdn.Recent
	seqs []uint64
}

func (r *run) startWebShow() *webShow {
	n := r.startNode(r.copyStore(0), "", "auth.guest=read", "auth.backend_only=*",
		"listeners.web.trusted_proxies=127.0.0.1", "listeners.web.origins=https://stream.example.com")
	s := &webShow{run: r, node: n, crowd: r.newCrowd("viewers", "clean", n)}
	s.client = &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		TLSClientConfig: s.crowd.newPhone(0).tls, MaxIdleConnsPerHost: 1000, DisableCompression: true,
	}}
	s.send(http.MethodPut, "", s.tokenOf(-1), -1, `{"kind":"public","guest":"read"}`)
	return s
}

// tokenOf returns the token of an admin for -1.
func (s *webShow) tokenOf(user int) string {
	return (&phone{id: max(user, 0), isAdmin: user < 0}).token()
}

// send makes a request as a CDN forwards it, from the address of a viewer.
func (s *webShow) send(method, path, token string, viewer int, body string) (*http.Response, []byte) {
	scheme := "http://"
	if tlsListeners[s.via] == "listeners.web" {
		scheme = "https://"
	}
	request, _ := http.NewRequestWithContext(s.ctx, method, scheme+s.node.Web+showPath+path, strings.NewReader(body))
	request.Header = http.Header{"Origin": {"https://stream.example.com"}, "Accept-Encoding": {"gzip"}}
	request.Header.Set("X-Forwarded-For", net.IPv4(10, byte(viewer>>16), byte(viewer>>8), byte(viewer)).String())
	if method == http.MethodOptions {
		request.Header.Set("Access-Control-Request-Method", http.MethodPost)
	}
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
		request.Header.Set("Content-Type", "application/json")
	}
	response, err := s.client.Do(request)
	if err != nil {
		if s.ctx.Err() == nil {
			s.crowd.note("wrong", err.Error())
		}
		return nil, nil
	}
	defer response.Body.Close()
	content, _ := io.ReadAll(response.Body) // A cut body fails later, or only happens at the end of the run.
	if response.StatusCode/100 != 2 {
		s.crowd.note("wrong", fmt.Sprint(method, " ", response.Status, " ", field(content, "detail")))
	}
	return response, content
}

// vocabulary contains random words, which compress worse than a language.
var vocabulary = sync.OnceValue(func() (words []string) {
	for range 2000 {
		word := make([]byte, 2+rand.N(6))
		for i := range word {
			word[i] = byte('a' + rand.N(26))
		}
		words = append(words, string(word))
	}
	return words
})

func randomText() string {
	text, words := make([]string, 3+rand.N(8)), vocabulary()
	for i := range text {
		text[i] = words[rand.N(len(words))]
	}
	return strings.Join(text, " ")
}

// write lets a new user post a message after a preflight. It returns the seq.
func (s *webShow) write(due time.Time) uint64 {
	user := int(s.written.Add(1))
	s.send(http.MethodOptions, "/messages", "", user, "")
	body := fmt.Sprintf(`{"cid":"%016x","data":{"text":%q}}`, rand.Uint64(), randomText())
	_, result := s.send(http.MethodPost, "/messages", s.tokenOf(user), user, body)
	s.crowd.recordWait("posted", due)
	return uint64(number(result, `"seq":`))
}

// inBackground returns a job that runs a function.
func inBackground(do func(due time.Time)) job {
	return func(due time.Time) <-chan struct{} {
		done := make(chan struct{})
		go func() {
			defer close(done)
			do(due)
		}()
		return done
	}
}

// decode parses each response of the node once, however many viewers get it.
func (s *webShow) decode(response *http.Response, compressed []byte) *polled {
	id := response.Header.Get("Madang-Read")
	if known, ok := s.decoded.Load(id); ok {
		return known.(*polled)
	}
	p := new(polled)
	plain, err := gzip.NewReader(bytes.NewReader(compressed))
	if err == nil {
		err = json.NewDecoder(plain).Decode(&p.Recent)
	}
	if err != nil {
		s.crowd.note("wrong", fmt.Sprint(response.Status, ": ", err))
		return nil
	}
	for _, m := range p.Messages {
		p.seqs = append(p.seqs, uint64(number(m, `"seq":`)))
	}
	p.Messages = nil
	s.decoded.Store(id, p)
	return p
}

func (s *webShow) nodeReads() float64 {
	return numberIn(s.node.fetch("/metrics"), "madang_cdn_reads_total ")
}

// startNginx runs the configuration of the manual without TLS, and returns its address.
func (s *webShow) startNginx() string {
	manual, err := os.ReadFile("docs/build/cdn.md")
	s.check(err)
	_, site, _ := strings.Cut(string(manual), "```nginx\n")
	site, _, _ = strings.Cut(site, "```")
	dir, address := s.t.TempDir(), porttest.Free(s.t)
	site = regexp.MustCompile(`(?m)^ *(ssl_certificate|server 10\.0\.0\.[23]).*$`).ReplaceAllString(site, "")
	site = strings.NewReplacer("443 ssl http2", address+" backlog=4096", "10.0.0.1:8080", s.node.Web,
		"/var/log/nginx/madang.log madang", "off", "/var/cache/nginx-madang", filepath.Join(dir, "cache")).Replace(site)
	temporary := ""
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		temporary += kind + "_temp_path " + kind + ";"
	}
	config := fmt.Sprintf("daemon off; user root; pid nginx.pid; error_log stderr crit;\n"+
		"events { worker_connections %d; }\nhttp { access_log off; %s\n%s}", s.users+1000, temporary, site)
	nginx := exec.CommandContext(s.ctx, "/usr/sbin/nginx", "-p", dir, "-c", s.writeFile(config, 0o600), "-e", "stderr")
	nginx.Stderr, nginx.Cancel = os.Stderr, func() error { return nginx.Process.Signal(syscall.SIGTERM) }
	if err := nginx.Start(); err != nil {
		s.t.Fatalf("%v; install the package nginx", err)
	}
	s.background.Go(func() { _ = nginx.Wait() })
	s.await("nginx", func() bool {
		conn, err := new(net.Dialer).DialContext(s.ctx, "tcp", address)
		return err == nil && conn.Close() == nil
	})
	return address
}

// behindNginx lets viewers poll through nginx, while users write and a moderator deletes every tenth message.
func behindNginx(r *run) {
	r.via = "ws" // nginx reaches the node without TLS
	s, f := r.startWebShow(), r.figures
	address := s.startNginx()
	finishChat := r.offer(r.rate, inBackground(func(due time.Time) {
		seq := s.write(due)
		s.sentAt.Store(seq, due)
		if seq%spamEvery == 0 && clock.Sleep(r.ctx, 4*time.Second) {
			s.deletedAt.Store(seq, time.Now())
			s.send(http.MethodDelete, fmt.Sprint("/messages/", seq), s.tokenOf(-1), -1, "")
		}
	}))
	var count atomic.Uint64
	for i, p := range s.crowd.newPhones(1, r.users) {
		time.AfterFunc(r.within*time.Duration(i)/time.Duration(r.users), func() { s.watch(p, address, &count) })
	}
	r.await("all viewers", func() bool { return s.crowd.count("online") == r.users })
	r.hold("the count", min(countDelay, 3*r.within))

	began, reads, cpu, traffic := time.Now(), s.nodeReads(), s.node.cpu(), s.bytes.Load()
	s.isMeasuring.Store(true)
	r.hold("the steady state", r.phase)
	s.isMeasuring.Store(false)
	seconds := time.Since(began).Seconds()
	f["node_reads_per_s"], f["node_cpu_s_per_s"] = (s.nodeReads()-reads)/seconds, (s.node.cpu()-cpu)/seconds
	f["viewer_bytes_per_s"] = float64(s.bytes.Load()-traffic) / seconds / float64(r.users)
	f["count_to_viewers"] = float64(count.Load()) / float64(r.users)
	f["shown_per_s"] = float64(s.crowd.count("shown")) / seconds / float64((r.users+19)/20)
	f["message_p99_ms"], f["deletion_p99_ms"] = s.crowd.takeP99("shown"), s.crowd.takeP99("removed")
	f["first_pages_again"] = float64(s.crowd.count("gaps"))
	finishChat()
}

// watch polls and reports like web/client/src/live/cdn. Every twentieth viewer records delays.
func (s *webShow) watch(p *phone, address string, count *atomic.Uint64) {
	conn, err := p.dialTCP(s.ctx, address)
	if err != nil {
		s.crowd.note("wrong", err.Error())
		return
	}
	context.AfterFunc(s.ctx, func() { _ = conn.Close() })
	in := bufio.NewReader(countedConn{conn, &s.bytes})
	ask := func(method, path string) (*http.Response, []byte) {
		n, _ := fmt.Fprintf(conn, "%s %s%s HTTP/1.1\r\n%s\r\n", method, showPath, path, browserHeaders) // The read fails too.
		s.bytes.Add(int64(n))
		response, err := http.ReadResponse(in, nil)
		if err != nil {
			return nil, nil
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return response, body
	}
	id, shown := rand.Uint32(), map[uint64]bool{}
	nextReport := time.Now().Add(time.Duration(float64(10*time.Second) * float64(id) / (1 << 32)))
	var last *polled
	for path, due := "/recent/first", time.Now(); clock.Sleep(s.ctx, time.Until(due)); {
		began := time.Now()
		response, body := ask(http.MethodGet, path)
		if s.ctx.Err() != nil {
			return
		}
		if response == nil {
			s.crowd.note("wrong", "nginx has closed a connection")
			return
		}
		next := s.decode(response, body)
		switch {
		case next == nil:
			return
		case last == nil:
			s.crowd.add("online", 1)
		case next.Position < last.Position:
			next = last
		case path == "/recent" && next.After > last.Head:
			s.crowd.add("gaps", 1)
			path = "/recent/first"
			continue
		case p.id%20 == 1:
			s.recordShown(next, last.Head, shown)
		}
		last, path, due = next, "/recent", began.Add(time.Duration(next.PollMS)*time.Millisecond)
		count.Store(next.Viewers)
		if float64(id) < next.Share*(1<<32) && time.Now().After(nextReport) {
			nextReport = time.Now().Add(reportPeriod)
			ask(http.MethodPost, fmt.Sprint("/viewers/", id))
		}
	}
}

func (s *webShow) recordShown(next *polled, lastHead uint64, shown map[uint64]bool) {
	record := func(key string, times *sync.Map, seq uint64) {
		if at, ok := times.Load(seq); ok && s.isMeasuring.Load() {
			s.crowd.recordWait(key, at.(time.Time))
		}
	}
	for _, seq := range next.seqs {
		if seq > lastHead {
			shown[seq] = true
			record("shown", &s.sentAt, seq)
		}
	}
	for _, seq := range next.Deleted {
		if shown[seq] {
			delete(shown, seq)
			record("removed", &s.deletedAt, seq)
		}
	}
}
