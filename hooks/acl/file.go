package acl

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/internal/wildcard"
)

// access is a set of rights. The empty set denies.
type access byte

const (
	deny  access = 0
	read  access = 1
	write access = 2
)

var accessNames = map[string]access{"read": read, "write": write, "readwrite": read | write, "deny": deny}

// rule is a line that begins with topic or pattern.
type rule struct {
	filter string
	access access
}

// File has the rules of an ACL file in mosquitto's format.
type File struct {
	users    map[string][]rule // "" = clients without a user name
	patterns []rule
	inChat   []string // filters of the topics below chat/ that a rule grants

	path  string
	lines []sourceLine // without comments
}

// sourceLine is a line of the file with its place, for warnings.
type sourceLine struct {
	rule // of topic and pattern

	number int
	word   string // user, topic or pattern
	user   string // of its section
}

func (f *File) hasRules() bool { return f != nil && len(f.users)+len(f.patterns) > 0 }

// Load reads an ACL file. The error names each line that is wrong.
func Load(path string) (*File, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	return parse(path, string(text))
}

func parse(path, text string) (*File, error) {
	f := &File{users: map[string][]rule{}, path: path}
	user, inChat := "", map[string]bool{}
	var errs []error
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text), "\n") {
		var err error
		var r rule
		word, rest := cutWord(line)
		switch {
		case word == "" || word[0] == '#':
			continue
		case !utf8.ValidString(line):
			err = errors.New("the line is not UTF-8, so it would match nothing; save the file as UTF-8")
		case word == "user":
			if user = rest; user == "" {
				err = errors.New("user must be followed by a name")
			}
		case word == "topic":
			r, err = parseRule(rest)
			f.users[user] = addRule(f.users[user], r)
		case word == "pattern":
			r, err = parseRule(rest)
			f.patterns = addRule(f.patterns, r)
		default:
			err = fmt.Errorf("a line must begin with user, topic, pattern or #, not with %q", word)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", path, i+1, err))
		}
		if r.access != deny && IsBelowChat(r.filter) && IsPlain(r.filter) {
			if word == "pattern" {
				inChat[withWildcards(r.filter)] = true
			} else {
				inChat[r.filter] = true
			}
		}
		f.lines = append(f.lines, sourceLine{r, i + 1, word, user})
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	f.inChat = slices.Sorted(maps.Keys(inChat))
	return f, nil
}

// addRule adds a rule. The first matching rule decides, so those that deny go in front.
func addRule(rules []rule, r rule) []rule {
	if r.access == deny {
		return append([]rule{r}, rules...)
	}
	return append(rules, r)
}

// parseRule parses "[access] filter".
func parseRule(text string) (rule, error) {
	r := rule{filter: text, access: read | write}
	word, filter := cutWord(text)
	if a, known := accessNames[word]; known {
		r = rule{filter: filter, access: a}
	} else if filter != "" {
		return r, fmt.Errorf("the access must be read, write, readwrite or deny, not %q; a filter with spaces needs one of them", word)
	}
	switch {
	case r.filter == "":
		return r, errors.New("the filter is missing; write it as in `topic read sensors/#`")
	case !wildcard.ValidFilter(r.filter) && strings.Contains(strings.ReplaceAll(r.filter, "\t", " "), " #"):
		return r, fmt.Errorf("%q is not a filter: a comment must stand on a line of its own", r.filter)
	case !wildcard.ValidFilter(r.filter):
		return r, fmt.Errorf("%q is not a filter: + and # must stand alone in their level, and # in the last one", r.filter)
	}
	return r, nil
}

// cutWord returns the first word in lower case, and the rest without spaces around it.
func cutWord(s string) (word, rest string) {
	s = strings.TrimSpace(s)
	if i := strings.IndexFunc(s, unicode.IsSpace); i >= 0 {
		s, rest = s[:i], strings.TrimSpace(s[i:])
	}
	return strings.ToLower(s), rest
}
