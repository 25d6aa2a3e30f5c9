package logins

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestReloadReportsFaultsAndWarnings(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := &site{t: t, dir: t.TempDir()}
		secret := rand.Text() + rand.Text()
		var log process.Output
		n := testcluster.Start(t, testcluster.Options{Log: &log, Set: []string{
			"auth.jwt.hmac_secret_file=" + s.write("jwt", secret), "cluster.secret_file=" + s.write("cluster", rand.Text()),
		}})
		s.Cluster = &testcluster.Cluster{Nodes: []*testcluster.Node{n}}
		const severalLines, needsRestart = "has several lines", `takes effect with the next start" key=cluster.secret_file`
		reload := func(ok float64, want string) {
			t.Helper()
			before := len(log.String())
			if err, got := n.HangUp(), n.Metric("madang_reload_ok"); got != ok || (err == nil) != (ok == 1) {
				t.Errorf("madang_reload_ok is %v after the error %v", got, err)
			}
			text := log.String()[before:]
			for _, phrase := range []string{severalLines, needsRestart, want} {
				if strings.Contains(text, phrase) != (phrase == want) {
					t.Errorf("want only %q in the log:\n%s", want, text)
				}
			}
		}
		s.write("jwt", "short")
		reload(0, "the old one stays in use")
		s.as(0, s.jwt(secret)).Must(t, "GET /whoami", nil)
		s.write("jwt", secret+"\n"+rand.Text()+"\n")
		reload(1, severalLines)
		s.expectRefused(s.jwt(secret))
		s.write("jwt", secret)
		reload(1, "configuration reloaded")
		s.write("cluster", rand.Text())
		reload(1, needsRestart)
	})
}
