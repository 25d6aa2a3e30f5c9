package calls

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// kindsInSource says where the source names the kinds that no schema lists. Each pattern captures a name.
var kindsInSource = []struct{ kind, files, pattern string }{
	{"entry", "storage/*.go", `\bType[A-Z]\w* += "(\w+)"`},
	{"entry", "protocol/envelope/*.go", `\bType[A-Z]\w* += "(\w+)"`},
	{"system event", "storage/*.go", `\bevent: +"(\w+)"`},
	{"system event", "storage/*.go", `\.system\(.*"(\w+)"\)`},
	{"system event", "storage/*.go", `\{"event":"(\w+)"`},
	{"notice", "storage/*.go", `\bInbox[A-Z]\w* += "(\w+)"`},
	{"feed item", "storage/*.go", `\bFeed[A-Z]\w* += "(\w+)"`},
	{"webhook", "hooks/webhook/*.go", `\bType[A-Z]\w* += "([\w.]+)"`},
	{"presence event", "broker/presence/*.go", `\bEvent[A-Z]\w* += "(\w+)"`},
	{"stream event", "api/events.go", `\.event\("(\w*)"`},
}

// kinds is a set of texts such as "system event joined".
type kinds map[string]bool

func (k kinds) add(kind string, names ...string) {
	for _, name := range names {
		k[kind+" "+name] = true
	}
}

func (s *story) checkKinds() {
	known, made := s.knownKinds(), s.madeKinds()
	for _, kind := range keysOf(known) {
		if !made[kind] {
			s.t.Errorf("the story lacks the %s; add it to a chapter, and run: make story", kind)
		}
	}
	for kind := range made {
		if strings.HasPrefix(kind, "system event") && !known[kind] {
			s.t.Errorf("kindsInSource does not find the %s; add a pattern for it", kind)
		}
	}
}

func keysOf[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func (s *story) knownKinds() kinds {
	known := kinds{}
	known.add("call", slices.Concat(keysOf(s.routes), keysOf(s.rpcs))...)
	for _, o := range s.operations {
		known.add("topic to "+o.action, o.address)
	}
	schemas := field(s.texts[asyncAPI], "components", "schemas")
	entry, notice := field(schemas, "Message", "properties"), field(schemas, "told", "properties")
	known.add("entry with", keysOf(as[object](entry))...)
	delete(known, "entry with if_ver") // A node refuses it, so only stored entries have it.
	known.add("stream end", as[[]string](field(entry, "end", "enum"))...)
	known.add("notice", as[[]string](field(notice, "type", "enum"))...)
	known.add("notice event", as[[]string](field(notice, "data", "properties", "event", "enum"))...)
	for _, source := range kindsInSource {
		known.add(source.kind, s.findInSource(source.files, source.pattern)...)
	}
	return known
}

func (s *story) findInSource(files, pattern string) (names []string) {
	paths, err := filepath.Glob(root + files)
	must(s.t, err)
	expression := regexp.MustCompile(pattern)
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		source, err := os.ReadFile(path)
		must(s.t, err)
		for _, match := range expression.FindAllSubmatch(source, -1) {
			names = append(names, string(match[1]))
		}
	}
	if len(names) == 0 {
		s.t.Errorf("%s finds nothing in %s; correct kindsInSource", pattern, files)
	}
	return names
}

func (s *story) madeKinds() kinds {
	made := kinds{}
	for _, c := range s.Calls {
		made.add("call", c.Name)
	}
	for _, r := range s.Rooms {
		for _, entry := range slices.Concat(r.Entries, as[[]raw](field(r.History["timeline"], "messages"))) {
			made.add("entry", storyTextOf(entry, "type"))
			made.add("entry with", keysOf(as[object](entry))...)
			made.add("stream end", storyTextOf(entry, "end"))
			if storyTextOf(entry, "type") == "system" {
				made.add("system event", storyTextOf(entry, "data", "event"))
			}
		}
	}
	for _, p := range s.Published {
		made.add("topic to receive", s.operationOf("receive", p.Topic).address)
	}
	for _, p := range slices.Concat(s.Events, s.OtherEvents) {
		o := s.operationOf("send", p.Topic)
		made.add("topic to send", o.address)
		switch o.message {
		case "told":
			made.add("notice", storyTextOf(p.Payload, "type"))
			made.add("notice event", storyTextOf(p.Payload, "data", "event"))
		case "roomPresence":
			made.add("presence event", storyTextOf(p.Payload, "event"))
		}
	}
	for _, e := range s.EventStream {
		made.add("stream event", e.Event)
	}
	for _, event := range s.Webhooks {
		name := storyTextOf(event, "type")
		made.add("webhook", name)
		if _, word, _ := strings.Cut(name, "."); field(event, "data", "type") == nil {
			made.add("feed item", word)
		} else if field(event, "data", "data", "quiet") != nil {
			made.add("feed item", "member")
		}
	}
	return made
}
