package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

const maxFile = 1 << 20 // bytes; a larger file is not a configuration

// assignment is one value from a source.
type assignment struct {
	key  *Key
	text string
	src  Source
}

// sections contains every inner node of the key tree: "listeners", "listeners.mqtt", ...
var sections = func() map[string]bool {
	m := make(map[string]bool)
	for _, k := range table {
		for i, r := range k.Name {
			if r == '.' {
				m[k.Name[:i]] = true
			}
		}
	}
	return m
}()

// readYAML reads all values of a file, and collects all errors in its format. It never panics.
func readYAML(name string, data []byte) *yamlReader {
	r := &yamlReader{name: name}
	if len(data) > maxFile {
		r.fail(0, "", "the file is larger than 1 MiB")
		return r
	}
	if line, msg := readMosquitto(data); line > 0 {
		r.fail(line, "", "%s", msg)
		return r
	}
	r.lines = strings.Split(string(data), "\n")
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var doc yaml.Node
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		r.isParsed = true
		return r
	case err != nil:
		r.syntax(err)
		return r
	}
	r.isParsed = true
	var more yaml.Node
	switch err := dec.Decode(&more); {
	case err == nil:
		r.fail(more.Line, "", "a second document; the file must have only one YAML document")
	case !errors.Is(err, io.EOF):
		r.syntax(err)
	}
	if len(doc.Content) == 1 {
		r.section("", doc.Content[0])
	}
	return r
}

type yamlReader struct {
	name  string
	lines []string
	found []assignment
	errs  []error

	isParsed bool // the file is YAML, although single keys may be wrong

	lists     []string // keys of the lists of mappings that the file sets
	hooks     []Webhook
	hookLines []int
	providers []PushProvider
	support   []Desk
	deskLines []int
}

// fail records an error. If the line has a known mistake, that is the cause, and replaces the message.
func (r *yamlReader) fail(line int, key, format string, args ...any) {
	if advice, _ := mistakeIn(r.line(line)); advice != "" {
		key, format, args = "", "%s", []any{advice}
	}
	src := Source{Layer: File, Name: r.name, Line: line}
	err := &Error{Source: src, Key: key, Msg: fmt.Sprintf(format, args...)}
	if n := len(r.errs); n == 0 || r.errs[n-1].Error() != err.Error() {
		r.errs = append(r.errs, err)
	}
}

// line returns a line by its number, or "" for a number outside the file.
func (r *yamlReader) line(number int) string {
	if number < 1 || number > len(r.lines) {
		return ""
	}
	return r.lines[number-1]
}

// misread returns a warning for each line that YAML accepts with another meaning than its writer probably had in mind.
func (r *yamlReader) misread() (warnings []string) {
	var indents indentation
	for i, line := range r.lines {
		advice, misread := mistakeIn(line)
		if !misread {
			advice = indents.check(i+1, withoutComment(line))
		}
		if advice != "" {
			warnings = append(warnings, fmt.Sprintf("%s:%d: %s", r.name, i+1, advice))
		}
	}
	return warnings
}

var yamlLine = regexp.MustCompile(`^yaml: (?:line (\d+): )?`)

// syntax records the cause of a syntax error. If that is no known mistake, it takes message and line from the library.
func (r *yamlReader) syntax(err error) {
	if line, advice := firstMistake(r.lines); line > 0 {
		r.fail(line, "", "%s", advice)
		return
	}
	msg, line := err.Error(), 0
	if m := yamlLine.FindStringSubmatch(msg); m != nil {
		line, _ = strconv.Atoi(m[1])
		msg = msg[len(m[0]):]
	}
	if line > 0 {
		msg += ", in this line or below"
	}
	r.fail(line, "", "not valid YAML: %s", msg)
}

// section reads the keys below path. An empty section is allowed, because all its lines may be commented out.
func (r *yamlReader) section(path string, n *yaml.Node) {
	if isNull(n) {
		return
	}
	if n.Kind != yaml.MappingNode {
		if path == "" {
			r.fail(n.Line, "", "not a list of `section:` and `key: value` lines")
		} else {
			r.fail(n.Line, path, "is a section with keys below it, not a value")
		}
		return
	}
	lines := make(map[string]int, len(n.Content)/2)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, val := n.Content[i], n.Content[i+1]
		if key.Kind != yaml.ScalarNode || key.Tag == "!!merge" || key.Anchor != "" || val.Anchor != "" ||
			val.Kind == yaml.AliasNode {
			r.fail(key.Line, path, "anchors, aliases and merged keys are not supported")
			continue
		}
		name := join(path, key.Value)
		if first, twice := lines[name]; twice {
			advice := "remove one of the two"
			if sections[name] || isList(name) {
				advice = "move what is below this line there"
			}
			r.fail(key.Line, name, "is already set in line %d; %s", first, advice)
			continue
		}
		lines[name] = key.Line
		switch k := byName[name]; {
		case path == "" && strings.Contains(name, "."):
			r.explainDottedKey(name, key.Line)
		case k != nil:
			r.value(k, val)
		case name == webhooksKey:
			r.webhooks(val)
		case name == providersKey:
			r.pushProviders(val)
		case name == supportKey:
			r.desks(val)
		case sections[name]:
			r.section(name, val)
		case i > 0 && isNull(n.Content[i-1]) && isKnown(join(path, n.Content[i-2].Value)+"."+key.Value):
			r.fail(key.Line, name, "unknown key; indent it more than `%s:` in line %d", n.Content[i-2].Value, n.Content[i-2].Line)
		case path != "" && isKnown(join(parentOf(path), key.Value)):
			r.fail(key.Line, name, "unknown key; for %s, indent it less", join(parentOf(path), key.Value))
		default:
			r.unknown(name, key.Line)
		}
	}
}

// join returns the name of a key in a section; "" = the top of the file.
func join(section, key string) string {
	if section == "" {
		return key
	}
	return section + "." + key
}

func parentOf(name string) string { return name[:max(strings.LastIndexByte(name, '.'), 0)] }

func isKnown(name string) bool { return byName[name] != nil || sections[name] || isList(name) }

// explainDottedKey reports how to write a dotted key in a file.
func (r *yamlReader) explainDottedKey(name string, line int) {
	if byName[name] == nil {
		r.unknown(name, line)
		return
	}
	i := strings.LastIndexByte(name, '.')
	r.fail(line, name, "in a file, write %q below the section %q", name[i+1:], strings.ReplaceAll(name[:i], ".", ": "))
}

func (r *yamlReader) unknown(name string, line int) {
	msg := "unknown key"
	if near := nearestKey(name); near != "" {
		msg += fmt.Sprintf(" (did you mean %s?)", near)
	} else if near := nearestSection(name); near != "" {
		msg += fmt.Sprintf(" (did you mean %s?)", near)
	}
	r.fail(line, name, "%s", msg)
}

func (r *yamlReader) value(k *Key, n *yaml.Node) {
	text, ok := "", false
	switch n.Kind {
	case yaml.ScalarNode:
		if isNull(n) {
			if strings.HasSuffix(strings.TrimSpace(r.line(n.Line)), " #") {
				r.fail(n.Line, k.Name, `has no value, because # begins a comment; write "#"`)
			} else {
				r.fail(n.Line, k.Name, "has no value; take the line out for the default")
			}
			return
		}
		text, ok = n.Value, true
	case yaml.SequenceNode:
		text, ok = r.list(k, n)
	default:
		r.fail(n.Line, k.Name, "is a %s, not a section", k.Kind())
	}
	if ok {
		r.found = append(r.found, assignment{k, text, Source{Layer: File, Name: r.name, Line: n.Line}})
	}
}

func (r *yamlReader) list(k *Key, n *yaml.Node) (text string, ok bool) {
	if k.Kind() != "list" {
		r.fail(n.Line, k.Name, "is a %s, not a list", k.Kind())
		return "", false
	}
	items := make([]string, len(n.Content))
	for i, c := range n.Content {
		if c.Kind != yaml.ScalarNode || isNull(c) || strings.Contains(c.Value, ",") {
			r.fail(c.Line, k.Name, "each element must be one plain text without a comma")
			return "", false
		}
		items[i] = c.Value
	}
	return strings.Join(items, ","), true
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

func sorted(s []string) []string {
	slices.Sort(s)
	return s
}
