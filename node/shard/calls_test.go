package shard_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/shard"
)

func TestDeletedNamespaceIsGoneUntilItIsResumed(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		bucket := s3test.Start(t)
		w := newWorld(t, 3, testcluster.Options{Set: []string{"files.s3.url=" + bucket.URL, "files.s3.credentials_file=" + bucket.CredentialsFile}})
		ann, bob := w.login(w.old, "shop/ann"), w.login(w.old, "bob")
		upload(t, ann, "of shop", true)
		ofChat := upload(t, bob, "of chat", true)
		c := mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "shop/ann", ClientID: "c", Keep: true})
		other := mqtttest.Dial(t, w.old.At(), mqtttest.Options{User: "bob", ClientID: "c"})

		w.deleteShop()
		if reason := c.Ended(); reason != 0x87 {
			t.Errorf("the connection has ended with %#x", reason)
		}
		if answer := expectRefusal(t, ann, "GET /rooms", nil, http.StatusUnauthorized, "unauthenticated"); answer["revoked"] != true {
			t.Errorf("the refusal is %v", answer)
		}
		for _, n := range w.cluster.Nodes {
			if names, err := n.Store().Namespaces(); !slices.Equal(names, []string{"chat"}) {
				t.Errorf("%s has %q, %v", n.Name(), names, err)
			}
		}
		for name, content := range bucket.Objects() {
			if string(content) == "of shop" {
				t.Errorf("the bucket still has %s", name)
			}
		}
		other.Say("r", "still here")
		expectFile(t, bob, ofChat, "of chat")

		w.change(shard.Served)
		ann = w.login(w.old, "shop/ann")
		if say(t, ann, "anew"); !slices.Equal(texts(t, ann), []string{"anew"}) {
			t.Errorf("the room has %q", texts(t, ann))
		}
	})
}

func TestChangesOfANamespaceAreChecked(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		type params = map[string]any
		for _, user := range []string{"bob", "shop/admin"} {
			expectRefusal(t, w.login(w.old, user), "GET /cluster/namespaces", nil, http.StatusForbidden, "forbidden")
			expectRefusal(t, w.login(w.old, user), "PUT /cluster/namespaces/shop", params{"state": "deleted", "confirm": "shop"}, http.StatusForbidden, "forbidden")
		}
		for _, tt := range []struct {
			ns     string
			in     params
			status int
			code   string
		}{
			{"shop", params{"state": "deleted"}, 409, "conflict"},
			{"shop", params{"state": "deleted", "confirm": "shoq"}, 400, "bad_payload"},
			{"shoq", params{"state": "deleted", "confirm": "shoq"}, 404, "not_found"},
			{"chat", params{"state": "deleted", "confirm": "chat"}, 409, "conflict"},
			{"shop", params{"state": "paused"}, 400, "bad_payload"},
			{"shop", params{"state": "gone"}, 400, "bad_payload"},
			{"shop", params{"state": "moved", "urls": newURLs}, 409, "conflict"},
			{"shop", params{"state": "moved", "confirm": "shop"}, 400, "bad_payload"},
		} {
			expectRefusal(t, w.admin, "PUT /cluster/namespaces/"+tt.ns, tt.in, tt.status, tt.code)
		}
		say(t, w.login(w.old, "shop/ann"), "nothing has changed")

		c := mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "shop/ann"})
		w.admin.Must(t, "PUT /cluster/namespaces/shop", params{"state": "moved", "confirm": "shop", "urls": []string{"https://shop.example.com:8443"}})
		if reason := c.Ended(); reason != serverMoved || c.Reference() != "shop.example.com" {
			t.Errorf("the connection has ended with %#x and %q", reason, c.Reference())
		}
	})
}

func TestURLsOfANewCluster(t *testing.T) {
	for _, urls := range [][]string{{"http://127.0.0.1:8080"}, {"https://example.com/chat", "mqtts://[::1]:8883", "mqtt://example.com:1883"}} {
		if err := shard.CheckURLs(urls); err != nil {
			t.Errorf("%q: %v", urls, err)
		}
	}
	for _, urls := range [][]string{
		nil,
		{"example.com"},
		{"https://"},
		{"HTTPS://example.com"},
		{"https://example.com/"},
		{"https://u:p@example.com"},
		{"https://example.com?a"},
		{"mqtt://example.com"},
		{"https://a", "https://b"},
		{"https://a", "mqtt://b/c"},
	} {
		if shard.CheckURLs(urls) == nil {
			t.Errorf("%q is accepted", urls)
		}
	}
}
