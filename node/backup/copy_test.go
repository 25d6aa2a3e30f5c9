package backup_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestCopyReachesNobodyWhateverItsConfiguration(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w, pushes := newWorld(t), pushtest.NewWebPush(t)
		n := w.start("", pushes.Set()...)
		adminOf(t, n).Must(t, "POST /rooms", params{"room": "r", "members": []string{"bob"}})
		webtest.Login(t, n.At().Web, "bob", "x").Must(t, "PUT /me/devices/phone/push",
			params{"provider": "webpush", "token": pushes.Token("phone")})
		adminOf(t, n).say("a")
		sim.Eventually(t, "the original pushes", func() bool { return len(pushes.Requests()) > 0 })
		n.Stop()
		objects, pushed := w.names(""), len(pushes.Requests())
		w.config = *w.config.ForCopy()
		dir, err := w.restore(latest, "")
		w.must(err)

		outside, err := sim.Listen("127.0.0.1:0")
		w.must(err)
		defer outside.Close()
		go func() {
			if c, err := outside.Accept(); err == nil {
				t.Error("the copy has connected to a service of the original")
				_ = c.Close()
			}
		}()
		o := w.options(pushes.Set()...)
		o.Dir, o.File = dir, filepath.Join(t.TempDir(), "madang.yaml")
		w.must(os.WriteFile(o.File+".secret", []byte("whsec_"+strings.Repeat("a", 44)), 0o600))
		w.must(os.WriteFile(o.File, []byte(strings.NewReplacer("HOST", outside.Addr().String(), "FILE", o.File).Replace(`
cluster: {join: ["HOST"]}
webhooks: [{name: all, url: "http://HOST", secret_file: FILE.secret, allow_private: true}]
hooks: {before_send: {url: "http://HOST", secret_file: FILE.secret, allow_private: true}}
mail: {server: "HOST", tls: none, from: chat@example.com}
alerts: {mail: {to: [ops@example.com]}, webhook: {allow_private: true}, heartbeat_url: "http://HOST"}
`)), 0o600))
		n = testcluster.Start(t, o)
		w.must(n.HangUp())
		adminOf(t, n).say("b")
		expectStatus(t, n, adminOf(t, n).Caller, 409, "POST /cluster/alerts/test", nil)
		sim.Sleep(t, 2*time.Minute)
		n.Stop()
		if !slices.Equal(w.names(""), objects) || len(pushes.Requests()) != pushed {
			t.Errorf("the copy has written a backup or sent a push: %q, %v", w.names(""), pushes.Requests())
		}

		w.must(os.Remove(filepath.Join(dir, "raft", "copy")))
		if err := n.TryOpen(); err == nil || !strings.Contains(err.Error(), "the data are a copy") {
			t.Errorf("a start without the mark: %v", err)
		}
	})
}
