package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/reports"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// stage is a node with the private room r. olga owns it, and walt is an operator. rita and rolf are members.
type stage struct {
	t      *testing.T
	n      *testcluster.Node
	tokens map[string]string
}

func onStage(t *testing.T, run func(s *stage), set ...string) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := &stage{t, testcluster.Start(t, testcluster.Options{Set: append(set, "auth.admins=admin,boss")}), map[string]string{}}
		s.must("olga", "POST /rooms", `{"room":"r","kind":"private","members":["walt","rita","rolf"]}`)
		s.must("olga", "POST /rooms/r/role", `{"user":"walt","role":"operator"}`)
		run(s)
	})
}

func (s *stage) ask(by, line, body string) chat.Reply {
	if s.tokens[by] == "" {
		s.tokens[by] = chat.Login(s.t, s.n, by)
	}
	return chat.Request(s.t, s.n, s.tokens[by], line, body)
}

func (s *stage) must(by, line, body string) string {
	s.t.Helper()
	r := s.ask(by, line, body)
	if r.Status > http.StatusCreated {
		s.t.Fatalf("%s, %s: %v", by, line, r)
	}
	return r.Body
}

func (s *stage) refused(status int, by, line, body string) {
	s.t.Helper()
	if r := s.ask(by, line, body); r.Status != status {
		s.t.Errorf("%s, %s: %v, want %d", by, line, r, status)
	}
}

func (s *stage) post(by, text string) uint64 {
	s.t.Helper()
	var posted struct{ Seq uint64 }
	if err := json.Unmarshal([]byte(s.must(by, "POST /rooms/r/messages", `{"data":{"text":"`+text+`"}}`)), &posted); err != nil {
		s.t.Fatal(err)
	}
	return posted.Seq
}

const (
	reportsSpam = `{"reason":"spam","text":"annoying"}`
	dismiss     = `{"action":"dismiss","note":"rita is wrong"}`
)

func report(seq uint64) string  { return fmt.Sprintf("POST /rooms/r/messages/%d/report", seq) }
func resolve(seq uint64) string { return fmt.Sprintf("POST /reports/r/%d/resolve", seq) }

// list checks which messages a list has, and returns it.
func (s *stage) list(by, query string, want ...uint64) (page reports.ReportsPage) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(s.must(by, "GET /reports?"+query, "")), &page); err != nil {
		s.t.Fatal(err)
	}
	var got []uint64
	for _, r := range page.Reports {
		got = append(got, r.Seq)
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("%s gets %v for %q, want %v", by, got, query, want)
	}
	return page
}

// contains checks whether a text has a part.
func (s *stage) contains(text, part string, want bool) {
	s.t.Helper()
	if strings.Contains(text, part) != want {
		s.t.Errorf("%q in %s: want %v", part, text, want)
	}
}

func (s *stage) deleteUser(user, mode string) {
	s.must("admin", "DELETE /users/"+user+"?mode="+mode, "")
	sim.Eventually(s.t, "the deletion is complete", func() bool {
		return strings.Contains(s.ask("admin", "GET /users/"+user, "").Body, "done_at")
	})
}

func TestWriterLearnsNothing(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, writer := range []string{"walt", "boss"} {
			seq := s.post(writer, "rude")
			audit := s.must(writer, "GET /rooms/r/audit?limit=1", "")
			s.must("rita", report(seq), reportsSpam)
			if writer == "boss" {
				s.list(writer, "")
				s.contains(s.must(writer, "GET /users/rita/export", ""), fmt.Sprintf(`"seq":%d,"text"`, seq), false)
			}
			s.list(writer, "room=r")
			s.refused(http.StatusNotFound, writer, resolve(seq), dismiss)
			s.must("olga", resolve(seq), dismiss)
			s.contains(s.must("olga", "GET /rooms/r/audit?limit=1", ""), `"action":"dismiss"`, true)
			s.contains(s.must("rita", "GET /users/rita/export", ""), fmt.Sprintf(`"seq":%d,"text"`, seq), true)
			if now := s.must(writer, "GET /rooms/r/audit?limit=1", ""); now != audit {
				s.t.Errorf("the audit log of %s has changed from %s to %s", writer, audit, now)
			}
			s.contains(s.must(writer, "GET /users/"+writer+"/export", ""), `{"report"`, false)
		}
		s.contains(s.must("boss", "GET /rooms/r/export", ""), "annoying", false)
	})
}

func TestCopyOutlivesEditMessageAndRoom(t *testing.T) {
	onStage(t, func(s *stage) {
		seq := s.post("walt", "rude")
		s.must("rita", report(seq), reportsSpam)
		s.must("walt", "POST /rooms/r/messages", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"kind"}}`, seq))
		s.must("rolf", report(seq), reportsSpam)
		s.must("walt", fmt.Sprint("DELETE /rooms/r/messages/", seq), "")
		s.refused(http.StatusConflict, "olga", report(seq), reportsSpam)
		s.must("olga", "DELETE /rooms/r", "")
		s.must("nina", "POST /rooms", `{"room":"r","kind":"private"}`)

		r := s.list("admin", "", seq).Reports[0]
		s.contains(string(r.Message), `"rude"`, true)
		s.contains(fmt.Sprintf("%s", r.Later), `"kind"`, true)
		s.list("nina", "room=r")
		s.refused(http.StatusNotFound, "nina", resolve(seq), dismiss)
		s.must("admin", resolve(seq), dismiss)
		s.contains(s.must("nina", "GET /rooms/r/audit", ""), "resolve", false)
	})
}

func TestHiddenHistoryHasNoReports(t *testing.T) {
	onStage(t, func(s *stage) {
		s.must("olga", "PATCH /rooms/r", `{"history":"joined"}`)
		seq := s.post("walt", "early")
		s.must("rita", report(seq), reportsSpam)
		s.must("olga", "POST /rooms/r/invite", `{"user":"nina"}`)
		s.must("olga", "POST /rooms/r/role", `{"user":"nina","role":"operator"}`)
		s.refused(http.StatusNotFound, "nina", report(seq), reportsSpam)
		s.refused(http.StatusNotFound, "nina", resolve(seq), dismiss)
		s.list("nina", "room=r")
		s.must("olga", resolve(seq), dismiss)
		s.contains(s.must("nina", "GET /rooms/r/audit", ""), "resolve", false)
	})
}

func TestDeletedUsersLeaveReports(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, writer := range []string{"walt", "rolf"} {
			s.must("rita", report(s.post(writer, "by the "+writer[:1])), reportsSpam)
		}
		s.deleteUser("walt", "erase")
		s.deleteUser("rolf", "anonymise")
		s.deleteUser("rita", "anonymise")
		body := s.must("olga", "GET /reports?room=r", "")
		for part, want := range map[string]bool{
			"walt": false, "rolf": false, "rita": false, "annoying": false, "by the w": false, "by the r": true, `"count":1`: true,
		} {
			s.contains(body, part, want)
		}
	})
}

func TestPagesLimitAndBadParams(t *testing.T) {
	onStage(t, func(s *stage) {
		first, second := s.post("walt", "1"), s.post("walt", "2")
		s.must("rita", report(second), reportsSpam)
		s.contains(s.must("rita", report(second), reportsSpam), `"changed":false`, true)
		s.contains(s.ask("rita", report(first), reportsSpam).Body, "limits.reports_per_day", true)
		sim.Sleep(s.t, 10*time.Millisecond)
		s.must("rolf", report(first), reportsSpam)
		page := s.list("olga", "room=r&limit=1", first)
		if s.list("olga", "room=r&limit=1&after="+page.Next, second).More || !page.More {
			s.t.Error("only the first page must have more")
		}
		s.refused(http.StatusForbidden, "olga", "GET /reports", "")
		s.refused(http.StatusBadRequest, "admin", "GET /reports?after=!", "")
		s.refused(http.StatusBadRequest, "olga", report(first), `{"reason":"boring"}`)
		s.refused(http.StatusBadRequest, "olga", report(first), `{"reason":"spam","text":"`+strings.Repeat("x", 513)+`"}`)
	}, "limits.reports_per_day=1")
}

func TestResolvingCarriesOutTheAction(t *testing.T) {
	onStage(t, func(s *stage) {
		reported := func(writer string) uint64 {
			seq := s.post(writer, "rude")
			s.must("rita", report(seq), reportsSpam)
			sim.Sleep(s.t, 10*time.Millisecond) // The list is sorted by time.
			return seq
		}
		first, second, third, fourth := reported("rolf"), reported("rolf"), reported("rolf"), reported("rolf")
		ofOwner := reported("olga")
		s.refused(http.StatusForbidden, "walt", resolve(ofOwner), `{"action":"ban"}`)
		s.refused(http.StatusNotFound, "walt", resolve(s.post("rita", "kind")), `{"action":"ban"}`)
		s.refused(http.StatusBadRequest, "walt", resolve(first), `{"action":"delete","seconds":5}`)
		s.list("walt", "room=r", ofOwner, fourth, third, second, first)

		s.must("walt", resolve(first), `{"action":"delete"}`)
		s.contains(s.must("rita", "GET /rooms/r/messages?view=log", ""), fmt.Sprintf(`"target":%d,`, first), true)

		s.must("walt", resolve(second), `{"action":"mute","seconds":600,"note":"a secret"}`)
		mutes := s.must("walt", "GET /rooms/r/mutes", "")
		s.contains(mutes, `"until"`, true)
		s.must("walt", resolve(third), `{"action":"mute"}`)
		s.contains(s.must("walt", "GET /rooms/r/mutes", ""), mutes, true) // The time stays.
		s.contains(s.must("rita", "GET /rooms/r/messages?view=log", ""), "a secret", false)

		s.contains(s.must("walt", resolve(fourth), `{"action":"ban"}`), `"changed":true`, true)
		s.contains(s.ask("rolf", "POST /rooms/r/messages", `{"data":"again"}`).Body, `"banned"`, true)
		s.must("walt", "POST /rooms/r/unban", `{"user":"rolf"}`)
		s.contains(s.must("walt", resolve(fourth), `{"action":"ban"}`), `"changed":false`, true)
		s.contains(s.must("walt", "GET /rooms/r/bans", ""), "rolf", false)

		s.must("olga", "DELETE /rooms/r", "")
		s.must("nina", "POST /rooms", `{"room":"r","kind":"private"}`)
		s.must("admin", resolve(ofOwner), `{"action":"ban"}`)
		s.contains(s.must("nina", "GET /rooms/r/bans", ""), "olga", false)
	})
}
