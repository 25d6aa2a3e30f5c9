package logins

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// auditLog collects the audit lines of a node.
type auditLog struct {
	mu    sync.Mutex
	lines string
}

func (l *auditLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(string(p)) {
		if strings.Contains(line, "event=audit") {
			l.lines += line
		}
	}
	return len(p), nil
}

// take returns the lines since its last call.
func (l *auditLog) take() (lines string) {
	sim.Settle()
	l.mu.Lock()
	defer l.mu.Unlock()
	lines, l.lines = l.lines, ""
	return lines
}

// TestAuditFollowsTheKey makes every call of the table with a key, with and without Madang-As. Each call has its own
// managed room and user, because the log counts repeated reads.
func TestAuditFollowsTheKey(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		f, log := newFiles(t), new(auditLog)
		f.setUser("operator", "pw")
		o := f.options("log.format=text")
		o.Log = log
		n := testcluster.Start(t, o)
		changes, reads := 0, 0
		for i, row := range n.Calls().Rows() {
			if row.Path == "" || strings.HasSuffix(row.Path, "/events") || row.Path == "/trace" { // streams do not return
				continue
			}
			isChange := row.Method != http.MethodGet && row.Scope&(auth.ScopeSendAs|auth.ScopeRead) == 0
			for j, actsAsUser := range []bool{false, true} {
				name := fmt.Sprint("n", i, "-", j)
				chat.MustRequest(t, n, f.admin, "PUT /rooms/"+name, `{"members":[{"user":"`+name+`"}]}`)
				log.take()
				path := strings.NewReplacer("{room}", name, "{user}", name).Replace(row.Path)
				path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "1")
				want, body, headers := []string{"by=chat/svc~root"}, "", []string(nil)
				if actsAsUser {
					want, headers = append(want, "as=chat/"+name), []string{"Madang-As: " + name}
				}
				if row.Method != http.MethodGet && row.Method != http.MethodDelete {
					body = "{}"
				}
				r := chat.Request(t, n, f.admin, row.Method+" "+path, body, headers...)
				switch {
				case isChange && !row.Has(rpc.Strong) && !row.Has(rpc.NoLogin):
					changes++
					want = append(want, "action="+row.Name)
				case row.Scope == auth.ScopeRead && r.Status < 300 && (actsAsUser || strings.Contains(row.Path, "{room}")):
					reads++
				default:
					continue
				}
				lines := log.take()
				for _, part := range want {
					if !strings.Contains(lines, part) {
						t.Errorf("%s %v returns %d, and its audit lines have no %s: %s", row.Name, headers, r.Status, part, lines)
					}
				}
			}
		}
		if changes < 50 || reads < 20 {
			t.Errorf("only %d changes and %d reads were checked", changes, reads)
		}

		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: f.admin, ClientID: "backend"})
		c.Subscribe(chat.MsgFilter("later"))
		if lines := log.take(); !strings.Contains(lines, "by=chat/svc~root") || !strings.Contains(lines, "/later/") {
			t.Errorf("the audit lines of a subscription: %s", lines)
		}
	})
}

// TestAuditFollowsTheOperator makes every call of the table in a tenant.
func TestAuditFollowsTheOperator(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		log := new(auditLog)
		n := testcluster.Start(t, testcluster.Options{Log: log, Set: []string{"log.format=text"}})
		token, calls := chat.Login(t, n, "admin"), 0
		const inBirch = "Madang-Namespace: birch"
		for i, row := range n.Calls().Rows() {
			if row.Path == "" || !needsIdentity(t, n, row.Method, row.Path) {
				continue
			}
			name := fmt.Sprint("n", i)
			chat.MustRequest(t, n, token, "PUT /rooms/"+name, `{"members":[{"user":"`+name+`"}]}`, inBirch)
			log.take()
			path := strings.NewReplacer("{room}", name, "{user}", name).Replace(row.Path)
			path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "1")
			if strings.HasSuffix(row.Path, "{room}/events") {
				path += "?wait=0"
			}
			r := chat.Request(t, n, token, row.Method+" "+path, "", inBirch)
			lines := log.take()
			if !strings.Contains(lines, "action="+row.Name+" ") {
				t.Errorf("%s returns %d without an audit line: %s", row.Name, r.Status, lines)
			}
			for line := range strings.Lines(lines) {
				if !strings.Contains(line, "by=chat/admin ") || !strings.Contains(line, "as=birch/svc~admin") {
					t.Errorf("the line does not name the operator and the tenant: %s", line)
				}
			}
			calls++
		}
		if calls < 100 {
			t.Errorf("only %d calls were checked", calls)
		}
		chat.MustRequest(t, n, token, "GET /rooms?all=true", "", "Madang-Namespace: chat")
		if lines := log.take(); lines != "" {
			t.Errorf("a read at home is audited: %s", lines)
		}
	})
}

// needsIdentity reports whether the node identifies the caller of a route, and so refuses a malformed header.
func needsIdentity(t *testing.T, n *testcluster.Node, method, path string) bool {
	path = regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "1")
	return strings.Contains(chat.Request(t, n, "", method+" "+path, "", "Authorization: x").Body, "Bearer TOKEN")
}

func TestAuditLineHasTheRequestID(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		f, log := newFiles(t), new(auditLog)
		f.setUser("operator", "pw")
		o := f.options("log.format=text")
		o.Log = log
		n := testcluster.Start(t, o)
		longest := strings.Repeat("a", 128)
		for id, isLogged := range map[string]bool{
			"5f0c8a4e-7b1d-4c3a-9e55-0d2f6b7a8c91": true, longest: true,
			"": false, longest + "a": false, "a level=ERROR": false, `a"`: false, "a\u202e": false,
		} {
			chat.Request(t, n, f.admin, "PUT /rooms/ward", `{"members":[{"user":"ann"}]}`, "X-Request-Id: "+id)
			_, logged, hasKey := strings.Cut(log.take(), " request_id=")
			if hasKey != isLogged || (isLogged && strings.Fields(logged)[0] != id) {
				t.Errorf("%q is logged as %q", id, logged)
			}
		}
		for _, headers := range [][]string{nil, {"Madang-As: ann"}} {
			for i := range 5 {
				chat.Request(t, n, f.admin, "GET /rooms/ward/messages", "", append(headers, fmt.Sprint("X-Request-Id: r", i))...)
			}
			if lines := log.take(); strings.Count(lines, "\n") != 1 || !strings.Contains(lines, "request_id=r0") {
				t.Errorf("the lines of repeated reads with %v: %s", headers, lines)
			}
		}
	})
}
