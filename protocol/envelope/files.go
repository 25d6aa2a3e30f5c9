package envelope

import (
	"slices"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// fileIDs returns the ids in a JSON value. ok is false unless the value is a list of ids, which may be empty.
func fileIDs(v []byte) (ids []string, ok bool) {
	if v[0] != '[' {
		return nil, false
	}
	for e := range children(v) {
		if e.value[0] != '"' || !command.ValidFileID(unquote(e.value)) {
			return nil, false
		}
		ids = append(ids, unquote(e.value))
	}
	return ids, true
}

// listsFiles reports whether a JSON value is a list of at least one id.
// With any other value, "files" is no key of an envelope.
func listsFiles(v []byte) bool {
	ids, ok := fileIDs(v)
	return ok && len(ids) > 0
}

func (m *Message) readFiles(v []byte) *problem.Problem {
	ids, ok := fileIDs(v)
	if !ok || len(ids) > command.MaxFiles {
		return problem.New(problem.BadPayload, "files must be a list of at most %d ids that uploads have returned.", command.MaxFiles)
	}
	for i, id := range ids {
		if slices.Contains(ids[:i], id) {
			return problem.New(problem.BadPayload, "files has the id %s twice; send it once.", id)
		}
	}
	m.Files = ids
	return nil
}

// emptyData returns the data of a message that has only files.
func (m *Message) emptyData() []byte {
	if m.Type == TypeText {
		return m.text(nil)
	}
	return []byte("{}")
}
