package app_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/config"
)

func overwrite(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestChangedBucketKeyNeedsNoSignal(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		bucket := s3test.Start(t)
		bucket.WriteKey(t, "REVOKED")
		n := testcluster.Start(t, testcluster.Options{Set: bucket.Settings(), Log: io.Discard})
		token := chat.Login(t, n, "ann")
		chat.MustRequest(t, n, token, "POST /rooms", `{"room":"r"}`)
		bucket.WriteKey(t, s3test.AccessKey)
		sim.Sleep(t, 30*time.Second)
		chat.Upload(t, n, token, "r", "content")
		if got := len(bucket.Files()); got != 1 {
			t.Errorf("the bucket has %d files, want 1", got)
		}
	})
}

func TestChangedCertificateNeedsNoSignal(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		dir, authority, end := t.TempDir(), certtest.New(t), sim.Start.AddDate(1, 0, 0)
		cert, key := authority.IssueBetween(t, filepath.Join(dir, "old.pem"), sim.Start, end)
		newCert, newKey := authority.IssueBetween(t, filepath.Join(dir, "new.pem"), sim.Start, end.AddDate(1, 0, 0))
		n := testcluster.Start(t, testcluster.Options{Set: []string{
			"listeners.mqtts.bind=127.0.0.1:0", "listeners.mqtts.cert_file=" + cert, "listeners.mqtts.key_file=" + key,
		}})
		for renewals, move := range [][2]string{{newCert, cert}, {newKey, key}} { // half a pair is refused
			if err := os.Rename(move[0], move[1]); err != nil {
				t.Fatal(err)
			}
			sim.Sleep(t, 30*time.Second)
			conn, err := sim.Dial(t.Context(), "tcp", n.Addr("mqtts"))
			if err != nil {
				t.Fatal(err)
			}
			client := tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
			if err := errors.Join(client.HandshakeContext(t.Context()), conn.Close()); err != nil {
				t.Fatal(err)
			}
			got, isOK := client.ConnectionState().PeerCertificates[0].NotAfter, n.Metric("madang_reload_ok")
			if !got.Equal(end.AddDate(renewals, 0, 0)) || isOK != float64(renewals) {
				t.Errorf("after a new %s the certificate ends at %v, and madang_reload_ok is %v", move[1], got, isOK)
			}
		}
	})
}

func TestFilesAreLoadedOnceWhenTheyRest(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		dir, log := t.TempDir(), new(process.Output)
		secret := func(name, letter string) string { return overwrite(t, dir+"/"+name, strings.Repeat(letter, 32)) }
		file := overwrite(t, dir+"/madang.yaml", fmt.Sprintf(
			"auth: {jwt: {hmac_secret_file: %q}}\nsupport: [{namespace: a}, {namespace: b, identity_secret_file: %q}]",
			secret("hmac", "a"), secret("desk", "b")))
		n := testcluster.Start(t, testcluster.Options{File: file, Log: log})
		expect := func(after time.Duration, loads int, isOK float64) {
			t.Helper()
			sim.Sleep(t, after)
			if strings.Count(log.String(), "changed files are loaded") != loads || n.Metric("madang_reload_ok") != isOK {
				t.Fatalf("want %d loads and madang_reload_ok %v:\n%s", loads, isOK, log)
			}
		}
		for _, letter := range []string{"c", "d", "e", "f"} {
			secret("desk", letter)
			expect(9*time.Second, 0, 1)
		}
		expect(time.Minute, 1, 1)

		overwrite(t, dir+"/hmac", "short")
		expect(30*time.Second, 1, 0)
		secret("hmac", "g")
		if err := n.HangUp(); err != nil {
			t.Fatal(err)
		}
		expect(time.Minute, 1, 1)

		if n.ReloadFrom(func() (*config.Config, error) { return nil, errors.New("line 3") }) == nil {
			t.Error("a bad configuration is accepted")
		}
		secret("hmac", "h")
		expect(30*time.Second, 2, 0) // the configuration is still bad
	})
}

func TestWebListenerOutwaitsALoadBalancer(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connections_per_address=1"}})
		ask := func() string {
			conn, err := sim.Dial(t.Context(), "tcp", n.Addr("web"))
			if err != nil {
				t.Error(err)
				return ""
			}
			defer conn.Close()
			_, _ = io.WriteString(conn, "GET /api/v1/connect HTTP/1.1\r\nHost: localhost\r\n\r\n") // a refusal closes it
			response, _ := io.ReadAll(conn)
			return string(response)
		}
		second, began := make(chan string, 1), time.Now()
		time.AfterFunc(time.Second/2, func() { second <- ask() }) // Later it would displace the idle connection.
		if got := ask(); !strings.Contains(got, http.StatusText(http.StatusOK)) {
			t.Errorf("the response is %q", got)
		}
		sim.ExpectTime(t, "the idle connection ends", began, 920*time.Second, 921*time.Second)
		if got := <-second; got != "" {
			t.Errorf("the idle connection does not count against the limit: %q", got)
		}
	})
}
