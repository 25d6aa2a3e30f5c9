package process

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/madang-chat/madang/internal/test/webtest"
)

// Ops is the address of a node's listener for operators. The node may be down.
type Ops string

// Status is the cluster status that a node reports.
type Status struct {
	Leader, Role  string
	Term, Applied uint64
	Level         int
	Nodes         []struct {
		Node    string
		Voter   bool
		Version string
		Level   int
	}
}

var patient = &http.Client{Timeout: 2 * time.Second, Transport: webtest.Client.Transport}

// Ask reads a JSON answer, or only its status if answer is nil.
func (o Ops) Ask(path string, answer any) error {
	resp, err := patient.Get("http://" + string(o) + path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("%s: %s", path, resp.Status)
	case answer == nil:
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(answer)
}

// Status returns the cluster status. Role is "" if the node does not answer.
func (o Ops) Status() (s Status) {
	_ = o.Ask("/cluster", &s) // the zero value says that there is no answer
	return s
}

// Digest identifies the entries of a room. It is "" if the node does not answer.
func (o Ops) Digest(room string) string {
	var d struct {
		Head   uint64
		SHA256 string
	}
	if o.Ask("/digest?room="+room, &d) != nil {
		return ""
	}
	return fmt.Sprint(d.Head, " ", d.SHA256)
}
