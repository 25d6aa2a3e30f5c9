package access

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// aliasPrefix begins the name under which visitors know an agent or a bot. No user can choose a name with ~.
const aliasPrefix = "agent~"

// Aliases hides the logins of a desk's staff from its visitors, because a login is often a mail address and half of a
// credential. All JSON for a visitor passes through Mask when it leaves the node, so stored entries need no change.
type Aliases struct {
	Key []byte // a secret of the namespace, so that nobody can find a login by trying names; nil = all share one alias
}

// Of returns the name under which visitors know a user. Visitors and the names of the broker stay as they are.
func (a Aliases) Of(user string) string {
	switch {
	case user == "" || strings.Contains(user, "~") || strings.HasPrefix(user, VisitorPrefix):
		return user
	case a.Key == nil:
		return aliasPrefix
	}
	mac := hmac.New(sha256.New, a.Key)
	mac.Write([]byte("alias\x00" + user))
	return aliasPrefix + hex.EncodeToString(mac.Sum(nil)[:6])
}

// RevealsLogin reports whether visitors must not get a user's display name. Some providers use the mail address as the
// name.
func RevealsLogin(name, user string) bool { return name == user || strings.Contains(name, "@") }

// Mask returns a JSON value with an alias in place of each login. It removes the device of such a user, and a name or
// an avatar that contains the login. It keeps what users have written, and any payload that is not JSON. Mask is
// idempotent.
func (a Aliases) Mask(payload []byte) []byte {
	if !json.Valid(payload) {
		return payload
	}
	return a.mask("", payload)
}

// mask is Mask for the value of the member with the given name.
func (a Aliases) mask(name string, value []byte) []byte {
	switch bytes.TrimSpace(value)[0] {
	case '{':
		return a.maskObject(name, membersOf(value))
	case '[':
		var items []json.RawMessage
		_ = json.Unmarshal(value, &items) // Mask has validated it.
		masked := make([][]byte, len(items))
		for i, item := range items {
			masked[i] = a.mask(name, item)
		}
		return slices.Concat([]byte("["), bytes.Join(masked, []byte(",")), []byte("]"))
	case '"':
		if slices.Contains(userMembers, name) {
			return quoted(a.Of(unquoted(value)))
		}
	}
	return value
}

// userMembers are the members in which the node names users.
var userMembers = []string{"user", "by", "owner", "mentions", "users", "from"}

func (a Aliases) maskObject(parent string, members []member) []byte {
	textOf := func(name string) string {
		if i := slices.IndexFunc(members, func(m member) bool { return m.name == name }); i >= 0 {
			return unquoted(members[i].value)
		}
		return ""
	}
	userMember := "user"
	if parent == "operator" { // in the status of a conversation
		userMember = "id"
	}
	user := textOf(userMember)
	isStaff := a.Of(user) != user
	isDataOfNode := textOf("type") == storage.TypeSystem || textOf("key") == "status"
	var out [][]byte
	for _, m := range members {
		value := m.value
		switch {
		case isStaff && m.name == userMember:
			value = quoted(a.Of(user))
		case isStaff && m.revealsLogin(user):
			continue
		case m.name != "meta" && m.name != "attributes" && (m.name != "data" || isDataOfNode):
			value = a.mask(m.name, value)
		}
		out = append(out, slices.Concat(quoted(m.name), []byte(":"), value))
	}
	return slices.Concat([]byte("{"), bytes.Join(out, []byte(",")), []byte("}"))
}

// member is a member of a JSON object.
type member struct {
	name  string
	value json.RawMessage
}

// revealsLogin reports whether a member beside the name of a user can give that name away.
func (m member) revealsLogin(user string) bool {
	switch m.name {
	case "device": // a client id, which apps often derive from the login
		return true
	case "name":
		return RevealsLogin(unquoted(m.value), user)
	case "avatar": // The address of an uploaded picture names its user.
		address, err := url.PathUnescape(unquoted(m.value))
		return err != nil || strings.Contains(address, user)
	}
	return false
}

// membersOf returns the members of a valid object in their order.
func membersOf(object []byte) (all []member) {
	d := json.NewDecoder(bytes.NewReader(object))
	_, err := d.Token()
	for err == nil && d.More() {
		var m member
		var name json.Token
		if name, err = d.Token(); err == nil {
			err = d.Decode(&m.value)
		}
		m.name, _ = name.(string)
		if err == nil {
			all = append(all, m)
		}
	}
	return all
}

func quoted(s string) []byte { return command.AppendString(nil, s) }

// unquoted returns a JSON string, or "" for any other value.
func unquoted(value []byte) (s string) {
	_ = json.Unmarshal(value, &s)
	return s
}
