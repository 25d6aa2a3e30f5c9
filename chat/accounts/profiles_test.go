package accounts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Profiles that do not fit into one answer are named, so that the caller can ask again.
func TestProfilesFitIntoAnAnswer(t *testing.T) {
	r := newRig(t, Config{Register: RegisterOpen})
	var names []string
	for i := range maxProfiles {
		k := storage.UserKey{NS: "chat", User: fmt.Sprint("u", i)}
		a := command.Attribute{Name: "bio", Value: []byte(`"` + strings.Repeat("x", storage.MaxAttributeBytes-10) + `"`)}
		r.Log.Apply(&command.PutUser{Key: k, By: command.Actor{User: k.User}, Register: true, Set: []command.Attribute{a}})
		names = append(names, k.User)
	}
	seen := 0
	for len(names) > 0 {
		params, err := json.Marshal(map[string][]string{"users": names})
		if err != nil {
			t.Fatal(err)
		}
		var page Profiles
		if err := json.Unmarshal([]byte(r.Must("bob", "profiles", string(params))), &page); err != nil {
			t.Fatal(err)
		}
		if len(page.Users) == 0 || len(page.Missing) > 0 {
			t.Fatalf("%+v", page)
		}
		seen, names = seen+len(page.Users), page.Rest
	}
	if seen != maxProfiles {
		t.Errorf("%d profiles", seen)
	}
	for _, params := range []string{`{}`, `{"users":["a/b"]}`, `{"users":[` + strings.Repeat(`"a",`, maxProfiles) + `"a"]}`} {
		if _, p := r.Call("bob", "profiles", params); p == nil {
			t.Errorf("%.20s is accepted", params)
		}
	}
	if _, p := r.Call("", "profiles", `{"users":["u1"]}`); p == nil || p.Code != problem.GuestReadOnly {
		t.Errorf("a guest: %v", p)
	}
}
