//go:build real && linux

package services

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// roundTrip is the delay of a distantConn. It is long, so that the work of a busy machine hardly adds a round trip.
const roundTrip = 200 * time.Millisecond

// distantConn is a link without a limit of bandwidth. It holds the server's bytes, and delivers them once a round trip.
type distantConn struct {
	net.Conn

	late *io.PipeReader
}

func (c distantConn) Read(b []byte) (int, error) { return c.late.Read(b) }

// delay returns a distantConn. It counts each delivery in trips.
func delay(conn net.Conn, trips *atomic.Int64) net.Conn {
	late, deliver := io.Pipe()
	go func() {
		defer deliver.Close()
		for {
			var first [1]byte
			if _, err := conn.Read(first[:]); err != nil {
				return
			}
			_ = conn.SetReadDeadline(time.Now().Add(roundTrip))
			rest, _ := io.ReadAll(conn)
			_ = conn.SetReadDeadline(time.Time{})
			trips.Add(1)
			_, _ = deliver.Write(append(first[:], rest...))
		}
	}()
	return distantConn{conn, late}
}

// distantRequest makes a request on a new connection with this HTTP version. It returns the body and the round trips.
func distantRequest(t *testing.T, major int, token, method, url, body string) (string, int64) {
	t.Helper()
	var trips atomic.Int64
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, // TestInitBehindProxy checks the certificate.
		Protocols:       new(http.Protocols),
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return delay(conn, &trips), nil
		},
	}
	transport.Protocols.SetHTTP1(major == 1)
	transport.Protocols.SetHTTP2(major == 2)
	defer transport.CloseIdleConnections()
	r, _ := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	response, err := transport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusMultipleChoices || response.ProtoMajor != major {
		t.Fatalf("%s %s: %s %s %.200s (%v)", method, url, response.Proto, response.Status, got, err)
	}
	return string(got), trips.Load()
}

// countTrips returns the round trips of an upload and a download of 4 MB, with each version of HTTP.
func countTrips(t *testing.T, origin string) map[string]int64 {
	t.Helper()
	post := func(token, path, body string) (string, int64) {
		return distantRequest(t, 1, token, http.MethodPost, origin+"/api/v1"+path, body)
	}
	field := func(key, body string) string {
		return regexp.MustCompile(`"` + key + `":"([^"]+)"`).FindStringSubmatch(body)[1]
	}
	login, _ := post("", "/auth/login", `{"user":"ann","device":"page","password":"x"}`)
	token, trips := field("token", login), map[string]int64{}
	for _, major := range []int{1, 2} {
		content := strings.Repeat(fmt.Sprint(major), 4_000_000)
		file, up := distantRequest(t, major, token, http.MethodPost, origin+"/api/v1/rooms/lobby/files?name=a", content)
		id := field("id", file)
		post(token, "/rooms/lobby/messages", fmt.Sprintf(`{"data":"a file","files":[%q]}`, id))
		links, _ := post(token, "/rooms/lobby/links", fmt.Sprintf(`{"ids":[%q]}`, id))
		method, path, _ := strings.Cut(chat.LinkIn(t, links, id), " ")
		_, down := distantRequest(t, major, "", method, origin+"/api/v1"+path, "")
		trips[fmt.Sprint("upload over HTTP/", major)], trips[fmt.Sprint("download over HTTP/", major)] = up, down
	}
	return trips
}

func TestProxiesAddFewRoundTrips(t *testing.T) {
	const spare = 10 // A window of 64 KiB adds about 60.
	cert, key := certtest.New(t).Issue(t, filepath.Join(t.TempDir(), "node.pem"))
	n := testcluster.Start(t, testcluster.Options{
		Set: []string{"listeners.web.cert_file=" + cert, "listeners.web.key_file=" + key},
	})
	bare := countTrips(t, "https://"+n.Addr("web"))
	for proxy := range proxies {
		t.Run(proxy, func(t *testing.T) {
			startBehind(t, proxy)
			for transfer, got := range countTrips(t, "https://127.0.0.1") {
				t.Logf("%s: %d round trips, and %d without a proxy", transfer, got, bare[transfer])
				if got > bare[transfer]+spare {
					t.Errorf("%s: the proxy adds more than %d round trips", transfer, spare)
				}
			}
		})
	}
}
