package calls

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	updates   = "/rooms/show/recent"
	firstPage = "/rooms/show/recent/first"
)

var settings = []string{
	"limits.messages_per_second=0", "limits.address_messages_per_second=0", "listeners.web.trusted_proxies=127.0.0.1",
}

// cdnShow is a node with the public room show, whose moderator is auth0|mod.
type cdnShow struct {
	t      *testing.T
	n      *testcluster.Node
	tokens map[string]string
}

func newShow(t *testing.T, n *testcluster.Node) *cdnShow {
	s := &cdnShow{t, n, map[string]string{}}
	sim.Eventually(t, "the cluster has managed rooms", func() bool { return n.Store().Level() >= 6 })
	s.must("admin", "PUT /rooms/show", `{"kind":"public","members":[{"user":"auth0|mod","role":"operator"}]}`)
	return s
}

func onShow(t *testing.T, run func(s *cdnShow), set ...string) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		run(newShow(t, testcluster.Start(t, testcluster.Options{Memory: true, Set: append(set, settings...)})))
	})
}

func (s *cdnShow) token(user string) string {
	if s.tokens[user] == "" && user != "" {
		s.tokens[user] = chat.Login(s.t, s.n, user)
	}
	return s.tokens[user]
}

func (s *cdnShow) ask(by, line, body string, headers ...string) (status int, answer string) {
	s.t.Helper()
	status, b := webtest.Caller{Addr: s.n.At().Web, Token: s.token(by)}.Send(s.t, line, body, headers...)
	return status, string(b)
}

func (s *cdnShow) must(by, line, body string, headers ...string) string {
	s.t.Helper()
	status, answer := s.ask(by, line, body, headers...)
	if status > http.StatusCreated {
		s.t.Fatalf("%s, %s: %d %s", by, line, status, answer)
	}
	return answer
}

func (s *cdnShow) post(by, envelope string) uint64 {
	s.t.Helper()
	var posted struct{ Seq uint64 }
	if err := json.Unmarshal([]byte(s.must(by, "POST /rooms/show/messages", envelope)), &posted); err != nil {
		s.t.Fatal(err)
	}
	return posted.Seq
}

func (s *cdnShow) say(by, text string) uint64 { return s.post(by, fmt.Sprintf(`{"data":%q}`, text)) }

func (s *cdnShow) edit(by string, seq uint64, text string) {
	s.post(by, fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":%q}}`, seq, text))
}

// get returns a response with its body as it was sent.
func (s *cdnShow) get(path string, headers ...string) (*http.Response, []byte) {
	s.t.Helper()
	url := "http://" + s.n.At().Web + "/api/v1" + path
	request, _ := http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, http.NoBody)
	request.Header.Set("Accept-Encoding", "gzip")
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ": ")
		request.Header.Set(name, value)
	}
	response, err := webtest.Client.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return response, body
}

type page struct {
	cdn.Recent
	bytes int // compressed
	texts []string
}

// read waits until the node builds a new response.
func (s *cdnShow) read(path string) (p page) {
	s.t.Helper()
	sim.Sleep(s.t, 300*time.Millisecond)
	response, body := s.get(path)
	plain, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		s.t.Fatalf("%s: %s %s", path, response.Status, body)
	}
	if err := json.NewDecoder(plain).Decode(&p.Recent); err != nil {
		s.t.Fatal(err)
	}
	p.bytes = len(body)
	for _, m := range p.Messages {
		var message struct{ Data struct{ Text string } }
		if err := json.Unmarshal(m, &message); err != nil {
			s.t.Fatal(err)
		}
		p.texts = append(p.texts, message.Data.Text)
	}
	return p
}

func (s *cdnShow) expectTexts(path string, want ...string) page {
	s.t.Helper()
	p := s.read(path)
	if !slices.Equal(p.texts, want) {
		s.t.Errorf("%s has %q, want %q", path, p.texts, want)
	}
	return p
}

func isCacheable(r *http.Response) bool {
	return strings.Contains(r.Header.Get("Cache-Control"), "s-maxage=1")
}

func cdnRandomText(random *rand.Rand, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = byte('a' + random.IntN(26))
	}
	return string(text)
}

func TestUpdatesHaveTheLastTenSeconds(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		old, doomed := s.say("ann", "old"), s.say("ann", "doomed")
		last := s.say("ann@example.com", "untouched")
		sim.Sleep(s.t, 11*time.Second)
		if p := s.expectTexts(updates); p.After != last || p.bytes > 300 {
			s.t.Errorf("a quiet room has after %d and %d bytes", p.After, p.bytes)
		}
		s.edit("ann", old, "edited")
		s.must("auth0|mod", fmt.Sprint("DELETE /rooms/show/messages/", doomed), "")
		s.post("ann", `{"data":"silent","silent":true}`)
		s.post("ann", `{"data":"replaced","collapse_key":"k"}`)
		s.post("ann", `{"data":"new","collapse_key":"k","cid":"secret-cid"}`)
		s.post("ann", `{"data":"expired","ttl":1}`)
		sim.Sleep(s.t, time.Second)
		p := s.expectTexts(updates, "edited", "new")
		if !slices.Equal(p.Deleted, []uint64{doomed}) || p.After != last || p.Skipped != 0 {
			s.t.Errorf("deleted is %v, after %d and skipped %d", p.Deleted, p.After, p.Skipped)
		}
		s.expectTexts(firstPage, "edited", "untouched", "new")
	})
}

func TestFirstPageHasThePinAndTheStaff(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		rules := s.say("auth0|mod", "rules")
		for i := range 60 {
			s.say("ann", fmt.Sprint(i))
		}
		versions := []string{s.read(updates).Extras}
		expect := func(what, pin string, staff int) {
			s.t.Helper()
			sim.Sleep(s.t, 5*time.Second)
			first, next := s.read(firstPage), s.read(updates)
			if !strings.Contains(string(first.Pin), pin) || len(first.Staff) != staff || len(first.Messages) != 50 {
				s.t.Errorf("%s: the pin is %s, the staff %v", what, first.Pin, first.Staff)
			}
			if next.Pin != nil || next.Extras != first.Extras || slices.Contains(versions, next.Extras) {
				s.t.Errorf("%s: the updates have the pin %s and extras %q after %q", what, next.Pin, next.Extras, versions)
			}
			versions = append(versions, next.Extras)
		}
		s.must("auth0|mod", "POST /rooms/show/pin", fmt.Sprintf(`{"seq":%d}`, rules))
		expect("a pin", "rules", 1)
		s.edit("auth0|mod", rules, "new text")
		expect("its edit", "new text", 1)
		s.must("admin", "PUT /rooms/show", `{"kind":"public","members":[]}`)
		expect("a change of the staff", "new text", 0)
	})
}

func TestFastRoomIsSampled(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		random := rand.New(rand.NewPCG(1, 2))
		s.say("auth0|mod", "from the staff")
		s.say("auth0|mod", cdnRandomText(random, 20_000))
		var edited []uint64
		for i := range 300 {
			seq := s.say("ann", cdnRandomText(random, 40))
			if i < 100 {
				s.edit("ann", seq, "edited "+cdnRandomText(random, 200))
				edited = append(edited, seq)
			}
		}
		s.say("bob", cdnRandomText(random, 2000))
		p := s.read(updates)
		if p.bytes > 3200 || len(p.texts) < 15 || p.texts[0] != "from the staff" || p.Skipped != p.Head {
			s.t.Errorf("%d bytes have %d messages, and skipped is %d of %d", p.bytes, len(p.texts), p.Skipped, p.Head)
		}
		for _, seq := range edited {
			isSent := slices.ContainsFunc(p.Messages, func(m json.RawMessage) bool {
				return bytes.Contains(m, fmt.Appendf(nil, `"seq":%d,"n"`, seq))
			})
			if isSent == slices.Contains(p.Deleted, seq) {
				s.t.Errorf("the edited message %d must be either sent or deleted; sent: %t", seq, isSent)
			}
		}
	})
}

func TestOneWriterCannotCrowdOutTheOthers(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		random := rand.New(rand.NewPCG(1, 2))
		for _, length := range []int{600, 3000, 17_000} {
			sim.Sleep(s.t, 11*time.Second)
			var targets []uint64
			for range 50 {
				targets = append(targets, s.say("eve", "a"))
			}
			sim.Sleep(s.t, 6*time.Second)
			want := fmt.Sprint("before edits of ", length)
			s.say("ann", want)
			for _, seq := range targets {
				s.edit("eve", seq, cdnRandomText(random, length))
			}
			if !slices.Contains(s.read(updates).texts, want) {
				s.t.Errorf("the updates lack the message %q", want)
			}
		}
		for range 50 {
			s.say("eve", cdnRandomText(random, 30_000))
		}
		if !slices.Contains(s.read(firstPage).texts, "before edits of 17000") {
			s.t.Error("large messages have pushed the others off the first page")
		}
	}, "limits.bytes_per_second=0", "limits.room_bytes_per_second=0", "limits.address_bytes_per_second=0")
}

func TestLargeDeletionAsksForTheFirstPage(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		s.say("ann", "stays")
		for range 300 {
			s.say("eve", "spam")
		}
		before := s.read(firstPage)
		s.must("auth0|mod", "POST /rooms/show/ban", `{"user":"eve","delete_messages":600}`)
		if p := s.read(updates); p.After <= before.Head {
			s.t.Errorf("%d of 300 deletions claim to cover all after %d", len(p.Deleted), p.After)
		}
		s.expectTexts(firstPage, "stays")
	})
}

func TestRowsThatGoWithoutADeletionAreDeclared(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		s.say("ann", "stays")
		s.say("zoe", "erased")
		loaded := s.read(firstPage)
		s.say("ann", "later")
		if p := s.read(updates); p.Erased > loaded.Position || p.Generation != loaded.Generation {
			s.t.Errorf("a message has changed erased or the generation: %+v", p.Recent)
		}
		s.must("admin", "DELETE /users/zoe?mode=erase", "")
		sim.Eventually(s.t, "erased passes the first page", func() bool { return s.read(updates).Erased > loaded.Position })
		if p := s.expectTexts(firstPage, "stays", "later"); p.Erased > p.Position {
			s.t.Errorf("the new first page is outdated too: %+v", p.Recent)
		}

		s.n.Restart()
		if p := s.read(updates); p.Erased <= loaded.Position || p.Generation != loaded.Generation {
			s.t.Errorf("after a restart: %+v", p.Recent)
		}
		s.must("admin", "DELETE /rooms/show", "")
		sim.Sleep(s.t, time.Second)
		s.must("admin", "PUT /rooms/show", `{"kind":"public"}`)
		if p := s.expectTexts(updates); p.Generation == loaded.Generation {
			s.t.Error("a new room has the generation of the old one")
		}
	})
}

func TestOnlyTheRoomDecidesWhatIsCached(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		s.say("ann", "hello")
		s.must("admin", "POST /rooms", `{"room":"private","kind":"private"}`)
		s.must("admin", "POST /rooms", `{"room":"closed","kind":"public","guest":"none"}`)
		admin := "Authorization: Bearer " + s.token("admin")
		_, refusal := s.get("/rooms/missing/recent")
		for _, end := range []string{"/recent", "/recent/first"} {
			_, want := s.get("/rooms/show" + end)
			for _, header := range []string{
				admin, "Authorization: nonsense", "Madang-As: ann", "Cookie: a=b", "Origin: https://other.example",
				"X-HTTP-Method-Override: DELETE", "If-None-Match: *", "Range: bytes=0-1", "Content-Encoding: br",
			} {
				response, body := s.get("/rooms/show"+end+"?limit=1&%zz&_method=DELETE", header)
				if !isCacheable(response) || !bytes.Equal(body, want) {
					s.t.Errorf("%s with %.20s: %s, %v", end, header, response.Status, response.Header)
				}
				if h := response.Header; h.Get("Access-Control-Allow-Origin") != "*" || h.Get("Vary") != "Accept-Encoding" {
					s.t.Errorf("%s with %.20s has the headers %v", end, header, h)
				}
			}
			for _, room := range []string{"private", "closed", "missing"} {
				response, body := s.get("/rooms/"+room+end, admin)
				if response.StatusCode != http.StatusNotFound || !isCacheable(response) || !bytes.Equal(body, refusal) {
					s.t.Errorf("%s%s: %s %s", room, end, response.Status, body)
				}
			}
		}
		// A cache may normalise these paths to that of the room.
		for _, room := range []string{"x%2F..%2Fshow", "/show", ".", ".."} {
			path := "/rooms/" + room + "/recent"
			if response, _ := s.get(path); isCacheable(response) {
				s.t.Errorf("%s is cacheable with %s", path, response.Status)
			}
		}
		s.must("admin", "PATCH /rooms/show", `{"guest":"none"}`)
		if _, body := s.get(updates); !bytes.Equal(body, refusal) {
			s.t.Errorf("a room without guests gives %q", body)
		}
	})
}

func TestNodeWithoutGuestsServesNoRoom(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		if response, _ := s.get(updates); response.StatusCode != http.StatusNotFound {
			s.t.Errorf("the status is %s", response.Status)
		}
	}, "auth.guest=off")
}

func TestCheersOfOneAddressAreLimited(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		s.read(updates)
		for range 50 {
			s.must("ann", "POST /rooms/show/cheers/heart", "", "X-Forwarded-For: 192.0.2.1")
		}
		s.must("bob", "POST /rooms/show/cheers/heart", "", "X-Forwarded-For: 192.0.2.2")
		s.must("auth0|mod", "POST /rooms/show/mute", `{"user":"eve"}`)
		for _, user := range []string{"", "eve"} {
			if status, answer := s.ask(user, "POST /rooms/show/cheers/heart", ""); status < http.StatusBadRequest {
				s.t.Errorf("%q may cheer: %s", user, answer)
			}
		}
		sim.Sleep(s.t, time.Second)
		if cheers := s.read(updates).Cheers; len(cheers) != 1 || cheers[0].Counts["heart"] != 5 {
			s.t.Errorf("the cheers are %v, want 5 hearts", cheers)
		}
		sim.Sleep(s.t, 4*time.Second)
		if cheers := s.read(updates).Cheers; len(cheers) > 0 {
			s.t.Errorf("the cheers %v stay", cheers)
		}
	})
}

func TestNodesShareReportsAndCheers(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: settings})
		leader, followers := cluster.Leader(), cluster.Followers()
		s := newShow(t, leader)
		other, cutOff := &cdnShow{t, followers[0], s.tokens}, &cdnShow{t, followers[1], s.tokens}
		mqtttest.Dial(t, cutOff.n.At(), mqtttest.Options{}).Subscribe(chat.MsgFilter("show"))
		for i := range 30 {
			from := fmt.Sprint("X-Forwarded-For: 192.0.2.", i)
			[]*cdnShow{s, other}[i%2].must("", fmt.Sprint("POST /rooms/show/viewers/", i<<27), "", from)
		}
		sim.Sleep(t, 18*time.Second)
		s.must("ann", "POST /rooms/show/cheers/heart", "")
		sim.Sleep(t, 2*time.Second)
		want := s.read(updates)
		for _, node := range []*cdnShow{s, other, cutOff} {
			if p := node.read(updates); p.Viewers != 31 || len(p.Cheers) != 1 || p.Generation != want.Generation {
				t.Errorf("%s has %+v", node.n.Name(), p.Recent)
			}
		}

		cluster.Isolate(cutOff.n)
		sim.Sleep(t, 4*time.Second)
		if response, _ := cutOff.get(updates); response.StatusCode != http.StatusServiceUnavailable || isCacheable(response) {
			t.Errorf("a node that is cut off gives %s with %v", response.Status, response.Header)
		}
		cluster.Heal()
	})
}

func TestLogNamesAProxyThatDoesNotCache(t *testing.T) {
	t.Parallel()
	for readsPerSecond, want := range map[int]bool{2: false, 25: true} {
		sim.Run(t, fmt.Sprint(readsPerSecond), func(t *testing.T) {
			sim.Only(t)
			log := new(process.Output)
			s := newShow(t, testcluster.Start(t, testcluster.Options{Set: settings, Log: log}))
			for i := range 40 {
				s.must("", fmt.Sprint("POST /rooms/show/viewers/", i<<26), "", fmt.Sprint("X-Forwarded-For: 192.0.2.", i))
			}
			for range 25 * readsPerSecond {
				s.get(updates)
				sim.Sleep(t, time.Second/time.Duration(readsPerSecond))
			}
			if got := strings.Contains(log.String(), "does not cache"); got != want {
				t.Errorf("the log warns: %t", got)
			}
		})
	}
}

// TestFirstPageKeepsAnnouncements reads as a viewer does whose outage was longer than the updates reach back.
func TestFirstPageKeepsAnnouncements(t *testing.T) {
	onShow(t, func(s *cdnShow) {
		s.must("auth0|mod", "POST /rooms/show/announce", `{"text":"The final begins"}`)
		sim.Sleep(s.t, time.Minute)
		if got, _ := json.Marshal(s.read(firstPage).Messages); !bytes.Contains(got, []byte("The final begins")) {
			t.Errorf("the first page has %s", got)
		}
	})
}
