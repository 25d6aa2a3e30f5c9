//go:build real && linux

package load

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// newBrowser returns the phone's HTTP client. With TLS its requests share one connection of HTTP/2.
func (p *phone) newBrowser() *http.Client {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) {
		c, err := p.dialTCP(ctx, addr)
		if err == nil { // The request "close" gets a second after the user has left.
			context.AfterFunc(p.ctx, func() { time.AfterFunc(time.Second, func() { c.Close() }) })
		}
		return c, err
	}
	return &http.Client{Timeout: 35 * time.Second, Transport: &http.Transport{
		ForceAttemptHTTP2: true, TLSClientConfig: p.tls, TLSHandshakeTimeout: connectTimeout, DialContext: dial,
	}}
}

// longPoll carries MQTT in HTTP requests, as web/client/src/http-socket.ts does.
type longPoll struct {
	ctx      context.Context
	end      context.CancelFunc
	client   *http.Client
	url, id  string
	unread   []byte
	received int

	mu     sync.Mutex
	unsent []byte
	sent   int
}

func openLongPoll(ctx context.Context, client *http.Client, url string) (*longPoll, error) {
	l := &longPoll{client: client, url: url}
	id, err := l.post(ctx, "open\n")
	if err != nil {
		return nil, err
	}
	l.id = string(id)
	l.ctx, l.end = context.WithCancel(context.Background())
	context.AfterFunc(l.ctx, func() { _, _ = l.post(context.Background(), l.nextBytes("close")) })
	return l, nil
}

func (l *longPoll) post(ctx context.Context, body string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, l.url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := l.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, refusalOf(response)
	}
	return io.ReadAll(response.Body)
}

// repeat makes a request until it succeeds, or until the library would give up.
func (l *longPoll) repeat(body string) ([]byte, error) {
	response, err := l.post(l.ctx, body)
	for _, ms := range []time.Duration{0, 100, 300, 900, 2000} {
		r, isRefused := errors.AsType[*refusal](err)
		isFinal := isRefused && slices.Contains([]int{400, 403, 409, 410}, r.status)
		if err == nil || isFinal || !clock.Sleep(l.ctx, ms*time.Millisecond) {
			break
		}
		response, err = l.post(l.ctx, body)
	}
	return response, err
}

func (l *longPoll) Read(p []byte) (n int, err error) {
	for len(l.unread) == 0 {
		if l.unread, err = l.repeat(fmt.Sprintf("read %s %d\n", l.id, l.received)); err != nil {
			return 0, err
		}
		l.received += len(l.unread)
	}
	n = copy(p, l.unread)
	l.unread = l.unread[n:]
	return n, nil
}

func (l *longPoll) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.unsent) == 0 {
		go l.sendAll()
	}
	l.unsent = append(l.unsent, p...)
	return len(p), nil
}

func (l *longPoll) nextBytes(verb string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return fmt.Sprintf("%s %s %d\n%s", verb, l.id, l.sent, l.unsent[:min(len(l.unsent), 32<<10)])
}

func (l *longPoll) sendAll() {
	for hasMore := true; hasMore; {
		response, err := l.repeat(l.nextBytes("send"))
		taken, badNumber := strconv.Atoi(string(response))
		if err != nil || badNumber != nil {
			l.end()
			return
		}
		l.mu.Lock()
		l.unsent, l.sent = l.unsent[taken-l.sent:], taken
		hasMore = len(l.unsent) > 0
		l.mu.Unlock()
	}
}

func (l *longPoll) Close() error {
	l.end()
	return nil
}
