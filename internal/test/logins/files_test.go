package logins

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// uploads allows the users who may write.
func uploads(r role, h hall) bool { return r.writes(h) && !r.isGuest() }

// firstFile returns the id of a picture that the owner has sent to the room.
func firstFile(s *stage, h hall) map[string]any {
	switch {
	case h == nowhere:
		return firstFile(s, public)
	case s.files[h] == "":
		s.files[h], _ = chat.SendFile(s.t, s.Node, s.tokens[owner], string(h), chat.Picture(s.t, 2, 2))
	}
	return map[string]any{"id": s.files[h]}
}

// getLinks sends a file to the victim's room, and asks for its link by HTTP and by MQTT.
func (v *victim) getLinks() {
	id, _ := chat.SendFile(v.t, v.acting, v.admin, v.room, "a file")
	c := mqtttest.Dial(v.t, v.second.At(), mqtttest.Options{User: "-", Password: v.token, ClientID: "links"})
	defer c.Disconnect()
	c.Subscribe(v.ns + "/me/reply")
	request := fmt.Sprintf(`{"params":{"room":%q,"ids":[%q]}}`, v.room, id)
	c.Publish(mqtttest.Message(v.ns+"/me/rpc/files.links", request, 1))
	var reply struct{ Result json.RawMessage }
	v.must(json.Unmarshal(c.Next().Payload, &reply))
	answer := reply.Result
	v.links = []string{chat.Link(v.t, v.acting, v.token, v.room, id), chat.LinkIn(v.t, string(answer), id)}
}

func (v *victim) hasLinks() bool {
	byHTTP, byMQTT := chat.Request(v.t, v.second, "", v.links[0], ""), chat.Request(v.t, v.second, "", v.links[1], "")
	if byHTTP.Status != byMQTT.Status {
		v.t.Errorf("the link from HTTP returns %v, that from MQTT %v", byHTTP, byMQTT)
	}
	return byHTTP.Body == "a file"
}

// TestLinksAreForReaders checks that exactly the readers of a room get a link that works, and that it opens no other file.
func TestLinksAreForReaders(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newStage(t)
		secret := firstFile(s, private)["id"].(string)
		for _, h := range halls {
			id := firstFile(s, h)["id"].(string)
			for _, r := range cast {
				link := chat.Link(t, s.Node, s.tokens[r], string(h), id)
				if may := r.sees(h) && !r.outside(); may != (link != "") {
					t.Errorf("%s, %s: link %q", r, h, link)
				}
				if link == "" {
					continue
				}
				if got := chat.Request(t, s.Node, "", link, ""); got.Status != http.StatusOK || r.isGuest() == strings.Contains(link, "?") {
					t.Errorf("%s, %s: %s returns %d", r, h, link, got.Status)
				}
				other := strings.NewReplacer("/"+string(h)+"/", "/private/", id, secret).Replace(link)
				if got := chat.Request(t, s.Node, "", other, ""); h != private && got.Status < http.StatusUnauthorized {
					t.Errorf("%s, %s: the link opens another file", r, h)
				}
			}
		}
	})
}

func TestWhoSetsAvatars(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s, picture := newStage(t), chat.Picture(t, 2, 2)
		for _, r := range cast {
			sets := func(path string) bool {
				return chat.Request(t, s.Node, s.tokens[r], "PUT "+path+"/avatar", picture).Status == http.StatusOK
			}
			if got := sets("/users/member"); got != (r == member || administers(r, public)) {
				t.Errorf("%s sets the avatar of a user: %v", r, got)
			}
			for _, h := range halls {
				if got := sets("/rooms/" + string(h)); got != (gives(r, h) && !r.outside()) {
					t.Errorf("%s sets the picture of %s: %v", r, h, got)
				}
			}
		}
	})
}

// TestScopesOfFiles checks that a service key needs its scopes for files, also in a link and on behalf of a user.
func TestScopesOfFiles(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("ann", "x")
		sender, line1 := f.serviceKey("sender", auth.ScopeSendAs)
		reader, line2 := f.serviceKey("reader", auth.ScopeRead)
		both, line3 := f.serviceKey("both", auth.ScopeRead|auth.ScopeSendAs)
		f.write("keys", line1+line2+line3)
		n := testcluster.Start(t, f.options())
		ann := chat.Login(t, n, "ann")
		chat.MustRequest(t, n, ann, "POST /rooms", `{"room":"r"}`)
		id, _ := chat.SendFile(t, n, ann, "r", "a file")
		expect := func(want int, token, line string, headers ...string) {
			t.Helper()
			if r := chat.Request(t, n, token, line, "", headers...); r.Status != want {
				t.Errorf("%.60s %v: %v, want %d", line, headers, r, want)
			}
		}
		const asAnn = "Madang-As: ann"
		expect(201, sender, "POST /rooms/r/files", asAnn)
		expect(403, sender, "POST /rooms/r/files", "Madang-As: bob")
		expect(403, reader, "POST /rooms/r/files")
		expect(403, sender, "GET /rooms/r/files/"+id, asAnn)
		expect(403, sender, "PUT /users/ann/avatar", asAnn)
		expect(403, sender, "PUT /rooms/r/avatar", asAnn)
		expect(200, reader, "GET /rooms/r/files/"+id)
		expect(401, "", "GET /rooms/r/files/"+id)

		links := []string{chat.Link(t, n, reader, "r", id), chat.Link(t, n, both, "r", id, asAnn)}
		for _, link := range links {
			expect(200, "", link)
		}
		f.write("keys", strings.NewReplacer(" read ", " users ", ",read ", " ").Replace(line2+line3))
		f.must(n.Reload())
		for _, link := range links {
			expect(403, "", link)
		}
	})
}
