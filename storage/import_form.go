package storage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

// The node finds names in stored JSON by their bytes. A script can give an export other spaces, escapes and orders of
// members, so an import encodes the parts that the node reads in the node's own form. Users' content stays as it is,
// and so does everything that the node wrote. RepairImports applies the same functions, so they are rules of level 8.

// NormalizeImport gives the JSON in a line of an import the form that the node writes.
func NormalizeImport(l *command.ImportLine) {
	if e := l.Entry; e != nil {
		object := normalEntry(e.Type, e.From.User, slices.Concat([]byte(objectStart), e.Tail, []byte("}")))
		e.Tail = object[len(objectStart) : len(object)-1]
	}
	if s := l.State; s != nil {
		s.Tail = normalState(slices.Concat([]byte(objectStart), s.Tail))[len(objectStart):]
	}
}

// normalEntry returns the JSON of an entry in the node's form. Only the values of its members may have another form.
func normalEntry(typ, sender string, entry []byte) []byte {
	var mentions []json.RawMessage
	if json.Unmarshal(text.Member(entry, "mentions"), &mentions) == nil && mentions != nil {
		names := make([][]byte, len(mentions))
		for i, user := range mentions {
			names[i] = normalName(user)
		}
		entry = text.WithMember(entry, "mentions", slices.Concat([]byte("["), bytes.Join(names, []byte(",")), []byte("]")))
	}
	if typ != TypeSystem && sender != command.SupportUser {
		return entry
	}
	data := jsonMembers(text.Member(entry, "data"))
	if data == nil {
		return entry
	}
	data.normalizeNames("event", "user")
	data.normalizeNames(staffFields...)
	isNoStaff := func(m jsonMember) bool { return !slices.Contains(staffFields, m.name) }
	if typ == TypeSystem {
		data.beginWith("event", "user")
	} else if i := slices.IndexFunc(data, isNoStaff); i > 0 {
		data.beginWith(data[i].name)
	}
	return text.WithMember(entry, "data", data.encode())
}

// normalState returns the JSON of a state key in the form of stateJSON.
func normalState(state []byte) []byte {
	all := jsonMembers(state)
	if all == nil {
		return state
	}
	all.normalizeNames("key")
	all.beginWith("room", "key", "ver", "seq", "ts", "from", "encoding")
	for i, m := range all {
		if m.name != "from" {
			continue
		}
		if from := jsonMembers(m.value); from != nil {
			from.normalizeNames("user")
			from.beginWith("user")
			all[i].value = from.encode()
		}
	}
	return all.encode()
}

// normalName returns a JSON string without escapes, if it is a valid name. It returns any other value unchanged.
func normalName(value []byte) []byte {
	var name string
	if value[0] != '"' || json.Unmarshal(value, &name) != nil || !command.ValidName(name) {
		return value
	}
	return []byte(`"` + name + `"`)
}

// jsonObject has the members of a JSON object in order.
type jsonObject []jsonMember

type jsonMember struct {
	name  string
	value json.RawMessage
}

// jsonMembers returns the members of an object, or nil for an empty object or any other value.
func jsonMembers(object []byte) (all jsonObject) {
	d := json.NewDecoder(bytes.NewReader(object))
	if first, err := d.Token(); err != nil || first != json.Delim('{') {
		return nil
	}
	for d.More() {
		var m jsonMember
		name, err := d.Token()
		if err != nil || d.Decode(&m.value) != nil {
			return nil
		}
		m.name, _ = name.(string)
		all = append(all, m)
	}
	return all
}

func (o jsonObject) normalizeNames(members ...string) {
	for i, m := range o {
		if slices.Contains(members, m.name) {
			o[i].value = normalName(m.value)
		}
	}
}

// beginWith moves the named members to the front. The others keep their order.
func (o jsonObject) beginWith(names ...string) {
	rank := func(m jsonMember) uint { return uint(slices.Index(names, m.name)) } // -1 becomes the highest
	slices.SortStableFunc(o, func(a, b jsonMember) int { return cmp.Compare(rank(a), rank(b)) })
}

func (o jsonObject) encode() []byte {
	b := []byte("{")
	for i, m := range o {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(append(command.AppendString(b, m.name), ':'), m.value...)
	}
	return append(b, '}')
}
