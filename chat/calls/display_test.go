package calls

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// people adds users with names and avatars.
func (r *rig) people() *rig {
	r.t.Helper()
	for user, avatar := range map[string]string{
		"alice": `"/a.png"`, "bob": `"/b.png"`, "carol": `{"url":"/c.png"}`, "dave": `"` + strings.Repeat("x", maxAvatar+1) + `"`,
	} {
		name := strings.ToUpper(user[:1]) + user[1:]
		res := r.log.Apply(&command.PutUser{
			Key: storage.UserKey{NS: "chat", User: user}, By: command.Actor{User: user, Admin: true}, Register: true, Name: &name, Fold: user,
			Set: []command.Attribute{{Name: storage.AttributeAvatar, Value: []byte(avatar)}, {Name: storage.AttributeLevel, Value: []byte("3")}},
		})
		if res.Outcome != command.Done {
			r.t.Fatalf("%+v", res)
		}
	}
	return r
}

// Every list of users shows their names and avatars. An avatar that is not a short text is left out.
func TestListsShowNames(t *testing.T) {
	r := newRig(t, func(c *Config) {
		showAttributes(c)
		c.Relations = c.Store
	}).rooms().people()
	r.post("bob", "dm~alice~bob", "hi")
	r.must("carol", "room.join", `{"room":"pub"}`)
	r.post("carol", "pub", "hi")
	for _, who := range []string{"alice", "bob", "carol"} {
		if _, err := r.Post(context.Background(), as(who), PostInput{
			Room: "pub", ContentType: "application/json", Body: []byte(`{"type":"reaction","target":2,"data":{"emoji":"👍","on":true}}`),
		}); err != nil {
			t.Fatal(err)
		}
	}
	r.must("bob", "contacts.add", `{"user":"alice"}`)
	r.must("bob", "blocks.add", `{"user":"dave"}`)
	const (
		alice = `"user":"alice","name":"Alice","avatar":"/a.png","level":3`
		bob   = `"user":"bob","name":"Bob","avatar":"/b.png","level":3`
		carol = `"user":"carol","name":"Carol","level":3`
		dave  = `"user":"dave","name":"Dave","level":3`
	)
	for _, c := range []struct {
		method, params string
		want           []string
	}{
		{"members", `{"room":"pub"}`, []string{`{` + alice + `,"role":"owner"`, `{` + carol + `,"role":"member"`}},
		{"contacts.list", ``, []string{`{` + alice + `,"status":"pending"`}},
		{"blocks.list", ``, []string{`{` + dave + `,"ts"`}},
		{"reactions", `{"room":"pub","seq":2}`, []string{
			`[{` + alice + `,"emoji":"👍"},{` + bob + `,"emoji":"👍"},{` + carol + `,"emoji":"👍"}],"more":false`,
		}},
		{"reactions", `{"room":"pub","seq":2,"emoji":"👍\ufe0f","limit":1}`, []string{`[{` + alice + `,"emoji":"👍"}],"next"`}},
		{"room.get", `{"room":"dm~alice~bob"}`, []string{`"peer":{` + alice + `}`}},
		{"rooms.list", ``, []string{`"peer":{` + alice + `}`}},
		{"profiles", `{"users":["bob","zoe","alice"]}`, []string{
			`{"users":[{"user":"bob","name":"Bob",`, `{"user":"alice","name":"Alice","attributes":{"avatar":"/a.png","level":3}}],"missing":["zoe"]}`,
		}},
	} {
		got := r.must("bob", c.method, c.params)
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s: %s\nwant %s", c.method, got, want)
			}
		}
	}
	if got := r.must("alice", "room.get", `{"room":"dm~alice~bob"}`); !strings.Contains(got, `"peer":{`+bob+`}`) {
		t.Errorf("the peer of alice: %s", got)
	}
	if got := r.must("admin", "room.get", `{"room":"dm~alice~bob"}`); strings.Contains(got, "peer") {
		t.Errorf("the peer of an admin: %s", got)
	}
}

// Pages get smaller when names and avatars are long, and still contain every member.
func TestMembersFitIntoAnAnswer(t *testing.T) {
	r := newRig(t, showAttributes).rooms()
	const members = 600
	var all []command.Command
	for i := range members {
		k := storage.UserKey{NS: "chat", User: fmt.Sprintf("u%03d", i)}
		all = append(all,
			&command.PutUser{Key: k, By: command.Actor{User: k.User}, Register: true, Set: []command.Attribute{
				{Name: storage.AttributeAvatar, Value: []byte(`"` + strings.Repeat("x", maxAvatar) + `"`)},
			}},
			&command.Join{Room: key("pub"), By: command.Actor{User: k.User}})
	}
	r.log.ApplyAll(all)
	seen, pages := 0, 0
	for after, more := "", true; more; pages++ {
		var page MembersPage
		if err := json.Unmarshal([]byte(r.must("alice", "members", `{"room":"pub","limit":1000,"after":"`+after+`"}`)), &page); err != nil {
			t.Fatal(err)
		}
		seen, after, more = seen+len(page.Members), page.Next, page.More
	}
	if seen != members+1 || pages < 2 {
		t.Errorf("%d members on %d pages", seen, pages)
	}
}
