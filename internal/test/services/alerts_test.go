//go:build real

package services

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// quietTime is longer than the 30 s after which a node reports a peer, takes over a notice, or reports its own crash.
const quietTime = 40 * time.Second

// mailbox is a mailpit that requires TLS and a login.
type mailbox struct {
	t   *testing.T
	api string
	set []string // arguments with which a node sends to it
}

// startMailbox starts mailpit. mode is a value of alerts.mail.tls.
func startMailbox(t *testing.T, mode string) *mailbox {
	dir, authority := t.TempDir(), certtest.New(t)
	cert, key := authority.Issue(t, filepath.Join(dir, "smtp.pem"))
	users, password := filepath.Join(dir, "users"), filepath.Join(dir, "password")
	if err := errors.Join(os.WriteFile(users, []byte("madang:letmein\n"), 0o600), os.WriteFile(password, []byte("letmein\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	smtp, b := porttest.Free(t), &mailbox{t: t, api: porttest.Free(t)}
	require := map[string]string{"starttls": "--smtp-require-starttls", "implicit": "--smtp-require-tls"}[mode]
	startServer(t, func() bool { return process.Ops(b.api).Ask("/readyz", nil) == nil }, "mailpit",
		"--listen", b.api, "--smtp", smtp, "--disable-version-check", "--smtp-disable-rdns", "--database", filepath.Join(dir, "db"),
		"--smtp-tls-cert", cert, "--smtp-tls-key", key, require, "--smtp-auth-file", users)
	for _, s := range []string{
		"server=" + smtp, "tls=" + mode, "ca_file=" + authority.File(t, dir), "user=madang", "password_file=" + password,
		"from=madang@example.com", "to=ops@example.com",
	} {
		b.set = append(b.set, "--set", "alerts.mail."+s)
	}
	return b
}

// subjects returns the subjects of all mails, the oldest first.
func (b *mailbox) subjects() (subjects []string) {
	var list struct{ Messages []struct{ Subject string } }
	if _, body := webtest.Get(b.t, "http://"+b.api+"/api/v1/messages"); json.Unmarshal([]byte(body), &list) != nil {
		b.t.Fatalf("mailpit answered %s", body)
	}
	for _, m := range slices.Backward(list.Messages) {
		subjects = append(subjects, m.Subject)
	}
	return subjects
}

// expect waits for the mails whose subjects contain want, in this order. No other mail may come before, or within quiet.
func (b *mailbox) expect(quiet time.Duration, want ...string) {
	b.t.Helper()
	sim.Eventually(b.t, fmt.Sprint("the mails arrive: ", want), func() bool { return len(b.subjects()) >= len(want) })
	for end, tick := time.After(quiet), time.Tick(time.Second); ; {
		if got := b.subjects(); !slices.EqualFunc(got, want, strings.Contains) {
			b.t.Fatalf("the mails are %q, want %q", got, want)
		}
		select {
		case <-tick:
		case <-end:
			return
		}
	}
}

// alerting is a cluster of three processes with a mailbox.
type alerting struct {
	*mailbox
	binary string
	dirs   [3]string
	ports  [3]string
	nodes  [3]*process.Node
}

func startAlerting(t *testing.T, binary string) *alerting {
	c := &alerting{mailbox: startMailbox(t, "starttls"), binary: binary}
	for i := range c.nodes {
		c.dirs[i], c.ports[i] = t.TempDir(), porttest.Free(t)
	}
	c.start(0, 1, 2)
	for _, n := range c.nodes {
		sim.Eventually(t, "the nodes hear each other", func() bool {
			_, list := webtest.Get(t, "http://"+n.Ops+"/cluster/alerts")
			return strings.Contains(list, `"silent":[]`)
		})
	}
	return c
}

func (c *alerting) start(nodes ...int) {
	for _, i := range nodes {
		c.nodes[i] = process.Launch(c.t, c.binary, c.dirs[i], slices.Concat(c.set, []string{
			"--set", fmt.Sprint("node.name=n", i+1), "--set", "cluster.bind=" + c.ports[i],
			"--set", "cluster.join=" + strings.Join(c.ports[:], ","), "--set", "cluster.bootstrap_expect=3",
		})...)
	}
	for _, i := range nodes {
		c.nodes[i].AwaitReady()
	}
}

func TestAlertMails(t *testing.T) {
	binary := process.Build(t)
	var stories sync.WaitGroup // t.Parallel would run only as many as there are cores
	defer stories.Wait()
	story := func(name string, f func(t *testing.T, c *alerting)) {
		stories.Go(func() { t.Run(name, func(t *testing.T) { f(t, startAlerting(t, binary)) }) })
	}
	story("killed leader", func(t *testing.T, c *alerting) {
		leader := -1
		sim.Eventually(t, "a node leads", func() bool {
			leader = slices.IndexFunc(c.nodes[:], func(n *process.Node) bool { return process.Ops(n.Ops).Status().Role == "leader" })
			return leader >= 0
		})
		c.nodes[leader].Kill()
		down := fmt.Sprint("node_down on n", leader+1)
		c.expect(quietTime, "[madang n1,n2,n3] firing: "+down)
		c.start(leader)
		c.expect(quietTime, "firing: "+down, "resolved: "+down)
	})
	story("lost majority", func(_ *testing.T, c *alerting) {
		c.nodes[0].Kill()
		c.nodes[1].Kill()
		c.expect(quietTime, "firing: no_leader seen by n3")
		c.start(0, 1)
		c.expect(quietTime, "firing: no_leader", "resolved: no_leader")
	})
	story("rolling restart", func(_ *testing.T, c *alerting) {
		for i := range c.nodes {
			if c.nodes[i].Stop(); i == 1 {
				c.expect(quietTime) // a slow restart
			}
			c.start(i)
		}
		c.expect(quietTime)
	})
}

func TestAlertCommandAndFailedStart(t *testing.T) {
	binary, b := process.Build(t), startMailbox(t, "implicit")
	test := func(n *process.Node) (string, error) {
		cmd := exec.CommandContext(t.Context(), binary, "alert", "test", "--server", "http://"+n.Web, "--user", "admin", "--password-stdin")
		cmd.Stdin = strings.NewReader("x\n")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	n := process.Start(t, binary, t.TempDir(), b.set...)
	if out, err := test(n); err != nil || !strings.HasPrefix(out, "mail: ok: ") || !strings.Contains(out, "queued") {
		t.Errorf("%v: %s", err, out)
	}
	for want, set := range map[string][]string{
		"535":                    append(slices.Clone(b.set), "--set", "alerts.mail.user=other"),
		"certificate":            append(slices.Clone(b.set), "--set", "alerts.mail.ca_file="+certtest.New(t).File(t, t.TempDir())),
		"set alerts.mail.server": nil,
	} {
		if out, err := test(process.Start(t, binary, t.TempDir(), set...)); err == nil || !strings.Contains(out, want) {
			t.Errorf("%v: %s; want a failure with %q", err, out, want)
		}
	}
	plain, api := porttest.Free(t), porttest.Free(t)
	startServer(t, func() bool { return process.Ops(api).Ask("/readyz", nil) == nil }, "mailpit",
		"--listen", api, "--smtp", plain, "--disable-version-check", "--smtp-disable-rdns", "--database", "db")
	withoutTLS := process.Start(t, binary, t.TempDir(), append(slices.Clone(b.set), "--set", "alerts.mail.tls=starttls", "--set", "alerts.mail.server="+plain)...)
	if out, err := test(withoutTLS); err == nil || !strings.Contains(out, "does not support STARTTLS") {
		t.Errorf("a server without TLS: %v: %s", err, out)
	}
	dir := t.TempDir()
	for range 3 { // the port is in use
		args := []string{"serve", "--dev", "--data-dir", dir, "--set", "node.name=n9", "--set", "limits.disk_reserve=0", "--set", "listeners.mqtt.bind=" + n.MQTT}
		if out, err := exec.CommandContext(t.Context(), binary, append(args, b.set...)...).CombinedOutput(); err == nil {
			t.Fatalf("the node ended without an error: %s", out)
		}
	}
	b.expect(0, "test: test on n1", "firing: node_failed on n9")
}
