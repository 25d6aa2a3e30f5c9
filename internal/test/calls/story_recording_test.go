package calls

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"

	"github.com/google/go-cmp/cmp"
)

const recordingFile = root + "testdata/story/story.json"

// recording is the content of recordingFile. The README beside that file describes the fields.
type recording struct {
	Reader      string                `json:"reader"`
	Rooms       map[string]*storyRoom `json:"rooms"`
	Events      []packet              `json:"events"`
	Calls       []call                `json:"calls"`
	Refusals    []call                `json:"refusals"`
	Published   []packet              `json:"published"`
	OtherEvents []packet              `json:"other_events"`
	EventStream []streamEvent         `json:"event_stream"`
	Webhooks    []raw                 `json:"webhooks"`
}

type storyRoom struct {
	Entries []raw          `json:"entries"`
	History map[string]raw `json:"history"`
}

type packet struct {
	Topic      string `json:"topic"`
	Payload    raw    `json:"payload"`
	IsRetained bool   `json:"retain,omitempty"`
}

type call struct {
	Name      string `json:"name"`
	User      string `json:"user"`
	Params    raw    `json:"params"`
	Status    int    `json:"status,omitempty"`
	MediaType string `json:"media_type,omitempty"`
	Result    raw    `json:"result"`

	bodyType string // media type of body
	body     []byte // request body of an upload
}

type streamEvent struct {
	Event string `json:"event"`
	Data  raw    `json:"data"`
}

var (
	// longSecret matches tokens and signed links. The recording keeps only their start.
	longSecret = regexp.MustCompile(`(eyJ[\w-]{7}|"renewal":"[^"]{10})[^"&]+`)

	// randomText matches ids of files, guests, visitors and their devices, and times.
	randomText = regexp.MustCompile(`\b([a-z2-7]{26}|[a-z2-7]{16})\b|auto-[\w-]+|\d{13}`)

	// randomField matches the fields whose values depend on chance or on the machine, or are hashes of ids.
	randomField = regexp.MustCompile(
		`"(token|renewal|url|upload|lineage|mqtt|load|generation|position|extras|staff)":("[^"]*"|[\d.e-]+|\[\d+])`)

	// measuringCall matches the calls whose values depend on the machine and on elections. Only their fields count.
	measuringCall = regexp.MustCompile(`^(cluster|clients|webhooks)`)
)

// checkRecording compares the story with its recording. -update replaces only a recording that differs.
func (s *story) checkRecording() {
	stored, err := os.ReadFile(recordingFile)
	must(s.t, err)
	played := longSecret.ReplaceAll(encode(s.recording), []byte("$1…"))
	if diff := cmp.Diff(s.factsOf(as[recording](stored)), s.factsOf(as[recording](played))); diff != "" {
		stored = played
		s.replace(recordingFile, played, diff)
	}
	s.checkExamples(as[recording](stored))
}

// replace writes a generated file with -update, and otherwise reports its difference.
func (s *story) replace(file string, content raw, diff string) {
	if !*update {
		s.t.Fatalf("%s is out of date; if the change is intended, run: make story\n%s", file, diff)
	}
	must(s.t, os.WriteFile(file, append(format(content, "\n"), '\n'), 0o644))
}

// format breaks only long lists and objects into lines, so that an entry, an event or a call has one line.
func format(value raw, newline string) []byte {
	const longestLine = 2000
	if len(value) <= longestLine {
		return value
	}
	var parts [][]byte
	inner := newline + " "
	for _, element := range as[[]raw](value) {
		parts = append(parts, format(element, inner))
	}
	for _, m := range membersOf(value) {
		parts = append(parts, fmt.Appendf(nil, "%q:%s", m.name, format(m.value, inner)))
	}
	return slices.Concat(value[:1], raw(inner), bytes.Join(parts, raw(","+inner)), raw(newline), value[len(value)-1:])
}

type member struct {
	name  string
	value raw
}

// membersOf returns the members of a JSON object in their order, and none for another value.
func membersOf(value raw) (members []member) {
	d := json.NewDecoder(bytes.NewReader(value))
	for first, _ := d.Token(); first == json.Delim('{') && d.More(); {
		name, _ := d.Token()
		m := member{name: fmt.Sprint(name)}
		if d.Decode(&m.value) != nil {
			return nil
		}
		members = append(members, m)
	}
	return members
}

// factsOf returns what is the same in each run. Entries and results count with their values. Events count with the
// names and types of their fields, since the node may join or reorder them.
func (s *story) factsOf(r recording) (facts []string) {
	add := func(value any) {
		text := randomField.ReplaceAllString(string(encode(value)), `"$1":…`)
		facts = append(facts, randomText.ReplaceAllString(text, "…"))
	}
	for _, name := range keysOf(r.Rooms) {
		for _, entry := range r.Rooms[name].Entries {
			add(entry)
		}
		add(r.Rooms[name].History)
	}
	for _, c := range slices.Concat(r.Calls, r.Refusals) {
		if measuringCall.MatchString(c.Name) {
			result := as[object](c.Result)
			if c.Name == "cluster.status" { // It lacks these fields until a job in the background has counted.
				delete(result, "users")
				delete(result, "rooms")
			}
			c.Params, c.Result = encode(keysOf(as[object](c.Params))), encode(keysOf(result))
		}
		add(c)
	}
	add(r.Published)
	add(r.EventStream)
	fields := kinds{}
	for _, p := range slices.Concat(r.Events, r.OtherEvents) {
		fields.addFields(s.operationOf("send", p.Topic).address, as[any](p.Payload))
	}
	for _, event := range r.Webhooks {
		fields.addFields(storyTextOf(event, "type"), as[any](event))
	}
	return append(facts, keysOf(fields)...)
}

// addFields adds the path and the type of each value inside a JSON value.
func (k kinds) addFields(path string, value any) {
	k.add(path, fmt.Sprintf("%T", value))
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			k.addFields(path+"[]", element)
		}
	case object:
		for name, inner := range value {
			k.addFields(path+"."+name, inner)
		}
	}
}
