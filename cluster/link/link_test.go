package link

import (
	"context"
	"crypto/tls"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/textfile"
)

const secret = "a secret of the tests"

func identity(t *testing.T, id, secret string) *Identity {
	t.Helper()
	i, err := FromSecret(id, []byte(secret))
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// serve opens a port that reports the ids of the nodes that connect.
func serve(t *testing.T, i *Identity) (p *Port, came chan string) {
	t.Helper()
	p = NewPort(sim.MustListen(t, "127.0.0.1:0"), i, slog.New(slog.DiscardHandler))
	came = make(chan string, 16)
	p.Handle("echo", func(c *Conn) {
		came <- c.Peer
		_, _ = io.Copy(c, c)
	})
	go p.Serve()
	t.Cleanup(func() { _ = p.Close() })
	return p, came
}

func TestNodesOfOneSecretKnowEachOther(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	a, came := serve(t, identity(t, "a", secret))
	b, _ := serve(t, identity(t, "b", secret))
	c, err := b.Dial(t.Context(), a.Addr().String(), "echo", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if who := <-came; who != "b" || c.Peer != "a" {
		t.Fatalf("a sees %q, b sees %q", who, c.Peer)
	}
	_, _ = c.Write([]byte("hello"))
	got := make([]byte, 5)
	if _, err := io.ReadFull(c, got); err != nil || string(got) != "hello" {
		t.Fatalf("%q %v", got, err)
	}
	_ = a.Close()
	_ = b.Close()
	if _, err := c.Read(got); err == nil {
		t.Fatal("a closed port goes on talking")
	}
}

// The files of the nodes have the same secret, but were saved by different programs.
func TestSecretsSavedByEditors(t *testing.T) {
	forms := textfile.Forms([]byte(secret))
	for _, one := range forms {
		a, came := serve(t, identity(t, "a", string(one)))
		for _, other := range forms {
			b, _ := serve(t, identity(t, "b", string(other)))
			c, err := b.Dial(t.Context(), a.Addr().String(), "echo", "a")
			if err != nil {
				t.Errorf("%q to %q: %v", other, one, err)
				continue
			}
			<-came
			_ = c.Close()
		}
	}
}

// TestAStrangerGetsNothing checks that a client that is not a node of the cluster gets no answer and reaches no
// handler.
func TestAStrangerGetsNothing(t *testing.T) {
	a, came := serve(t, identity(t, "a", secret))
	address := a.Addr().String()
	stranger, _ := serve(t, identity(t, "b", "another secret, as long"))
	if _, err := stranger.Dial(t.Context(), address, "echo", ""); err == nil || !strings.Contains(err.Error(), "cluster.secret_file") {
		t.Errorf("the error does not name the key of the configuration: %v", err)
	}
	for name, dial := range map[string]func() (net.Conn, error){
		"another secret": func() (net.Conn, error) { return stranger.Dial(t.Context(), address, "echo", "") },
		"no certificate": func() (net.Conn, error) {
			return tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"echo"}}) //nolint:gosec // a stranger
		},
		"another protocol": func() (net.Conn, error) { return a.Dial(t.Context(), address, "other", "") },
		"TLS 1.2": func() (net.Conn, error) {
			return tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12}) //nolint:gosec // a stranger
		},
		"no TLS": func() (net.Conn, error) {
			c, err := net.Dial("tcp", address)
			if err == nil {
				_, err = c.Write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"))
			}
			return c, err
		},
	} {
		c, err := dial()
		if err == nil { // in TLS 1.3 a client sees the refusal only when it reads
			_ = c.SetReadDeadline(time.Now().Add(10 * time.Second))
			var b []byte
			b, err = io.ReadAll(c)
			_ = c.Close()
			if err == nil && strings.Contains(string(b), "HTTP") {
				t.Errorf("%s: it answered %q", name, b)
			}
		}
		select {
		case who := <-came:
			t.Errorf("%s: taken for %q", name, who)
		default:
		}
	}
}

// TestSomebodyElseIsThere checks that Dial refuses a node with another id than the wanted one.
func TestSomebodyElseIsThere(t *testing.T) {
	a, _ := serve(t, identity(t, "a", secret))
	b, _ := serve(t, identity(t, "b", secret))
	if _, err := b.Dial(t.Context(), a.Addr().String(), "echo", "c"); err == nil || !strings.Contains(err.Error(), `node "a" is at`) {
		t.Fatal(err)
	}
}

// TestASilentStranger checks that silent connections are closed and do not block other nodes.
func TestASilentStranger(t *testing.T) {
	a, came := serve(t, identity(t, "a", secret))
	for range handshakes / 2 {
		c, err := net.Dial("tcp", a.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	b, _ := serve(t, identity(t, "b", secret))
	ctx, cancel := context.WithTimeout(t.Context(), handshakeTime)
	defer cancel()
	c, err := b.Dial(ctx, a.Addr().String(), "echo", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if who := <-came; who != "b" {
		t.Fatal(who)
	}
}

func TestRefusedIdentities(t *testing.T) {
	if _, err := FromSecret("a", []byte("short")); err == nil || !strings.Contains(err.Error(), "openssl rand") {
		t.Errorf("a short secret: %v", err)
	}
	none := filepath.Join(t.TempDir(), "none")
	if _, err := FromFiles("a", none, none, none); err == nil || !strings.Contains(err.Error(), "cluster.cert_file") {
		t.Errorf("no files: %v", err)
	}
}

// TestCertificatesOfOnesOwn checks that a certificate of the operator's own authority is valid for one node id only.
func TestCertificatesOfOnesOwn(t *testing.T) {
	ca, other, dir := certtest.New(t), certtest.New(t), t.TempDir()
	cert, key := ca.Issue(t, filepath.Join(dir, "a.crt"))
	otherCert, otherKey := other.Issue(t, filepath.Join(t.TempDir(), "a.crt"))
	file := ca.File(t, dir)
	i, err := FromFiles("a", cert, key, file)
	if err != nil {
		t.Fatal(err)
	}
	a, came := serve(t, i)
	b, _ := serve(t, i)
	c, err := b.Dial(t.Context(), a.Addr().String(), "echo", "a")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if who := <-came; who != "a" {
		t.Fatal(who)
	}
	if _, err := FromFiles("another", cert, key, file); err == nil || !strings.Contains(err.Error(), "common name") {
		t.Errorf("another name: %v", err)
	}
	if _, err := FromFiles("a", otherCert, otherKey, file); err == nil {
		t.Error("a certificate of another authority is taken")
	}
}
