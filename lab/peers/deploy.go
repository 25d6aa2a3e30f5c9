//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// deployment contains the running processes of a broker.
type deployment struct {
	nodes []*process
	ops   []string // addresses of the nodes' ops listeners, in a cluster
	flags []string // arguments of madang bench that name the addresses and processes

	temporary string // directory that stop removes; "" = none
}

// deploy starts a broker as a row needs it, with its files in dir, which must not exist. It returns when all nodes
// accept clients. The caller must stop the deployment. After an error, no process is left.
func deploy(ctx context.Context, b *broker, w *row, dir string) (d *deployment, err error) {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	n := max(w.nodes, 1)
	ports, err := freePorts(3 * n) // for each node one for MQTT, one for WebSocket or for the other nodes, and one for ops
	if err != nil {
		return nil, err
	}
	addresses := make([]string, len(ports))
	for i, port := range ports {
		addresses[i] = fmt.Sprintf("127.0.0.1:%d", port)
	}
	d = &deployment{ops: addresses[2*n:], flags: []string{fmt.Sprintf("--port=%d", ports[0])}}
	if w.wss {
		cert := filepath.Join(dir, "cert.pem")
		if err := writeCertificate(cert); err != nil {
			return nil, err
		}
		b = b.withWSS(ports[n], cert)
		d.flags = []string{"--url=wss://" + addresses[n] + "/mqtt", "--cafile=" + cert}
	}
	for i := range n {
		node := b
		if n > 1 {
			node = b.with("--set", "node.name="+nodeName(i), "--set", "cluster.bind="+addresses[n+i],
				"--set", fmt.Sprintf("cluster.bootstrap_expect=%d", n),
				"--set", "cluster.join="+strings.Join(addresses[n:2*n], ","), "--set", "listeners.ops.bind="+d.ops[i])
		}
		p, err := launch(ctx, node, place{port: ports[i], dir: filepath.Join(dir, fmt.Sprint(i+1))})
		if err != nil {
			d.stop()
			return nil, err
		}
		d.nodes, d.flags = append(d.nodes, p), append(d.flags, fmt.Sprintf("--pid=%d", p.pid))
		if i > 0 {
			d.flags = append(d.flags, "--nodes="+addresses[i])
		}
	}
	for _, p := range d.nodes {
		if err := p.ready(ctx); err != nil {
			err = cmp.Or(d.exitError(), err) // p may have waited for a node that has ended
			d.stop()
			return nil, err
		}
	}
	if w.follower || w.leader {
		leader, err := d.leader(ctx)
		if err != nil {
			d.stop()
			return nil, err
		}
		if w.follower {
			d.flags = []string{fmt.Sprintf("--port=%d", ports[(leader+1)%n])}
			return d, nil
		}
		d.flags[0] = fmt.Sprintf("--port=%d", ports[leader])
		d.flags = slices.DeleteFunc(d.flags, func(flag string) bool { return strings.HasPrefix(flag, "--nodes=") })
	}
	return d, nil
}

func (d *deployment) stop() {
	for _, p := range d.nodes {
		p.stop()
	}
	if d.temporary != "" {
		_ = os.RemoveAll(d.temporary) // files that stay do not affect the next run
	}
}

// exitError returns an error if a node has ended.
func (d *deployment) exitError() error {
	for _, p := range d.nodes {
		if err := p.exitError(); err != nil {
			return err
		}
	}
	return nil
}

// writeCertificate writes a self-signed certificate for 127.0.0.1 and its key into one file.
func writeCertificate(file string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	now := clock.Now()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "127.0.0.1"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(1, 0, 0),
	}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(certErr, keyErr); err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	return os.WriteFile(file, append(text, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...), 0o600)
}
