package calls

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	jsonType   = "application/json"
	linesType  = "application/x-ndjson"
	binaryType = "application/octet-stream"
)

// call makes a call that must succeed, and returns its result. The first call of each name is its example.
func (s *story) call(user, name, params string, args ...any) raw {
	s.t.Helper()
	return s.record(s.send(call{Name: name, User: user, Params: fmt.Appendf(nil, params, args...)}))
}

// send makes a call over the protocol that this run prefers, if the call has it.
func (s *story) send(c call) call {
	_, hasRoute := s.routes[c.Name]
	if !hasRoute || (s.prefersMQTT && s.rpcs[c.Name] != nil && c.User != nobody) {
		return s.callOverMQTT(c)
	}
	return s.callOverHTTP(c)
}

// upload is call for a body that is not JSON.
func (s *story) upload(user, name, params, mediaType string, body []byte) raw {
	s.t.Helper()
	return s.record(s.callOverHTTP(call{Name: name, User: user, Params: raw(params), bodyType: mediaType, body: body}))
}

// refuse makes a call that must fail with that code.
func (s *story) refuse(code, user, name, params string) {
	s.t.Helper()
	c := s.callOverHTTP(call{Name: name, User: user, Params: raw(params)})
	if storyTextOf(c.Result, "code") != code {
		s.t.Errorf("%s %s returns %s, want the code %s", name, params, c.Result, code)
	}
	s.Refusals = append(s.Refusals, c)
}

func (s *story) record(c call) raw {
	s.t.Helper()
	if c.Status >= http.StatusMultipleChoices {
		s.t.Errorf("%s %s of %s is refused: %s", c.Name, c.Params, c.User, c.Result)
	}
	s.Calls = append(s.Calls, c)
	if s.routes[c.Name].method != "get" {
		s.wait(stepTime)
	}
	return c.Result
}

func (s *story) callOverHTTP(c call) call {
	response := s.request(c, http.Header{"Content-Type": {cmp.Or(c.bodyType, jsonType)}, "Accept": {jsonType}})
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	must(s.t, err)
	content = []byte(s.ids.restore(string(content)))
	c.Status = response.StatusCode
	c.MediaType, _, _ = strings.Cut(response.Header.Get("Content-Type"), ";")
	if c.MediaType == linesType {
		c.Result = raw("[" + strings.ReplaceAll(strings.TrimSpace(string(content)), "\n", ",") + "]")
	} else if strings.HasSuffix(c.MediaType, "json") {
		c.Result = content
	}
	return c
}

func (s *story) request(c call, header http.Header) *http.Response {
	r := s.routes[c.Name]
	inURL, jsonBody := r.split(raw(s.ids.replace(string(c.Params))))
	path, query := r.path, url.Values{}
	for name, value := range inURL {
		text, slot := cmp.Or(storyTextOf(value), string(value)), "{"+name+"}"
		if !strings.Contains(path, slot) {
			query.Set(name, text)
		}
		path = strings.Replace(path, slot, url.QueryEscape(text), 1) // as encodeURIComponent does
	}
	target := "http://" + s.node.At().Web + api.Base + path + "?" + query.Encode()
	body := string(c.body)
	if c.bodyType == linesType {
		body = s.ids.replace(body)
	}
	content := strings.NewReader(cmp.Or(body, string(jsonBody)))
	request, err := http.NewRequestWithContext(s.t.Context(), strings.ToUpper(r.method), target, content)
	must(s.t, err)
	request.Header = header
	if c.User != nobody {
		header.Set("Authorization", "Bearer "+s.tokens[c.User])
	}
	response, err := webtest.Client.Do(request)
	must(s.t, err)
	return response
}

// follow records the event stream of a room, which the node must end during the steps.
func (s *story) follow(user, params string, steps func()) {
	c := call{Name: "events", User: user, Params: raw(params)}
	response := s.request(c, http.Header{"Accept": {"text/event-stream"}})
	defer response.Body.Close()
	steps()
	content, err := io.ReadAll(response.Body)
	must(s.t, err)
	for block := range strings.SplitSeq(s.ids.restore(string(content)), "\n\n") {
		fields := map[string]string{}
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			fields[name] = value
		}
		if data := fields["data"]; data != "" {
			s.EventStream = append(s.EventStream, streamEvent{fields["event"], raw(data)})
		}
	}
}
