package calls

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

var update = flag.Bool("update", false, "record the story, and write the examples of the reference")

const (
	root   = "../../../"
	reader = "bob"
	nobody = ""

	// stepTime is longer than the interval of the topics that are sent at most once a second.
	stepTime = 2 * time.Second
)

func TestStory(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := play(t, false, nil)
		s.checkKinds()
		s.checkRecording()
	})
}

// The same story makes each call over MQTT that has an rpc, and checks it against the schemas of x-rpc.
func TestStoryOverMQTT(t *testing.T) {
	sim.Always(t, func(t *testing.T) { play(t, true, nil) })
}

// story is one run of the chapters.
type story struct {
	recording
	*documents
	t           *testing.T
	prefersMQTT bool
	ids         idTable // nil in the recorded story
	dir         string
	node        *testcluster.Node
	outside     *outside
	tokens      map[string]string
	connections []*connection
}

func play(t *testing.T, prefersMQTT bool, ids idTable) *story {
	s := &story{t: t, prefersMQTT: prefersMQTT, ids: ids, dir: t.TempDir(), tokens: map[string]string{}}
	s.Reader, s.Rooms, s.outside = reader, map[string]*storyRoom{}, startOutside(t)
	s.startNode("original")
	s.documents = fetchDocuments(t, s.node)
	for _, chapter := range []func(){
		s.register, s.openRooms, s.write, s.stream, s.shareFiles, s.shareValues, s.moderate, s.visitCafe,
		s.goLive, s.stopRaid, s.runCommunity, s.importRoom,
		s.invite, s.addContacts, s.useDevices, s.readRooms, s.askSupport,
		s.deleteUsers, s.failWebhook, s.inspectNode, s.restore, s.readHistories, s.endLogins, s.varyIDs,
		s.limitHistory, s.changeCluster,
	} {
		chapter()
	}
	if ids == nil {
		s.checkSchemas()
	}
	return s
}

// wait lets time pass, and records what has arrived.
func (s *story) wait(d time.Duration) {
	sim.Sleep(s.t, d)
	for _, c := range s.connections {
		s.receive(c)
	}
	for _, event := range s.outside.takeEvents() {
		s.Webhooks = append(s.Webhooks, raw(s.ids.restore(string(event))))
	}
}

func (s *story) writeFile(name, content string) string {
	path := filepath.Join(s.dir, name)
	must(s.t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type (
	object = map[string]any
	raw    = json.RawMessage
)

// encode returns a value as JSON in one line.
func encode(value any) raw {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic(err)
	}
	return bytes.TrimSpace(b.Bytes())
}

// field returns the JSON to which the keys lead, or nil.
func field(value raw, keys ...string) raw {
	for _, key := range keys {
		value = as[map[string]raw](value)[key]
	}
	return value
}

// as decodes JSON. It returns the zero value for JSON of another type.
func as[T any](value raw) (out T) {
	_ = json.Unmarshal(value, &out)
	return out
}

func storyTextOf(value raw, keys ...string) string { return as[string](field(value, keys...)) }

func seqOf(result raw) int { return as[int](field(result, "seq")) }
