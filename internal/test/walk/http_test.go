package walk

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
)

const apiPrefix = "/api/v1"

// object is a JSON object. Its methods return the zero value for a missing field.
type object map[string]any

func (o object) text(name string) string {
	s, _ := o[name].(string)
	return s
}

func (o object) number(name string) uint64 {
	if n, ok := o[name].(float64); ok {
		return uint64(n)
	}
	n, _ := o[name].(uint64)
	return n
}

func (o object) child(name string) object {
	child, _ := o[name].(map[string]any)
	return child
}

func (o object) list(name string) (all []object) {
	list, _ := o[name].([]any)
	for _, v := range list {
		child, _ := v.(map[string]any)
		all = append(all, child)
	}
	return all
}

func (o object) texts(name string) (all []string) {
	list, _ := o[name].([]any)
	for _, v := range list {
		all = append(all, fmt.Sprint(v))
	}
	return all
}

func encode(v any) string {
	b, _ := json.Marshal(v) // the walk has only plain values
	return string(b)
}

func decode(body string) (o object) {
	_ = json.Unmarshal([]byte(body), &o) // nil for files and exports
	return o
}

type response struct {
	status int
	body   string
}

func (r response) isOK() bool { return r.status/100 == 2 }

func (r response) result() object { return decode(r.body) }

// placed is the value of a param that belongs in the query or in a header, whatever the method.
type placed struct {
	In    string
	Value any
}

// fillRoute puts params into the path of a route, and with inQuery the others into its query. It returns the rest.
func fillRoute(route string, params object, inQuery bool) (line string, rest object, headers [][2]string) {
	query, rest := url.Values{}, object{}
	for name, v := range params {
		p, _ := v.(placed)
		switch slot := "{" + name + "}"; {
		case p.In == "header":
			headers = append(headers, [2]string{name, fmt.Sprint(p.Value)})
		case p.In == "query":
			query.Set(name, fmt.Sprint(p.Value))
		case strings.Contains(route, slot):
			route = strings.ReplaceAll(route, slot, url.PathEscape(fmt.Sprint(v)))
		case inQuery:
			query.Set(name, fmt.Sprint(v))
		default:
			rest[name] = v
		}
	}
	return route + "?" + query.Encode(), rest, headers
}

// request makes a call such as "POST /rooms/{room}/join".
func (s scene) request(token, route string, params object) response {
	hasBody := !strings.HasPrefix(route, "GET") && !strings.HasPrefix(route, "DELETE")
	line, rest, headers := fillRoute(route, params, !hasBody)
	if !hasBody {
		return s.send(token, line, "", "", headers...)
	}
	return s.send(token, line, "application/json", encode(rest), headers...)
}

// send makes a request to the node of this step. Unlike package webtest it keeps connections open, which is faster.
func (s scene) send(token, line, contentType, body string, headers ...[2]string) response {
	method, path, _ := strings.Cut(line, " ")
	address := s.url() + apiPrefix + strings.TrimPrefix(path, apiPrefix)
	req, err := http.NewRequestWithContext(s.t.Context(), method, address, strings.NewReader(body))
	s.must(err)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if token == s.keyForAll {
		req.Header.Set("Madang-Namespace", s.ns)
	}
	if contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	for _, header := range headers {
		req.Header.Set(header[0], header[1])
	}
	req.Close = method != http.MethodGet && contentType != "application/json" // a node may leave such a body unread
	resp, err := s.client.Do(req)
	s.must(err)
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	s.must(err)
	if resp.StatusCode == http.StatusInternalServerError {
		s.violate("a node has an internal error", "%s: %s", line, content)
	}
	return response{resp.StatusCode, string(content)}
}

// asOperator makes a call that must succeed.
func (s scene) asOperator(route string, params object) object {
	s.t.Helper()
	r := s.request(s.operatorToken().secret, route, params)
	if !r.isOK() {
		s.t.Fatalf("%s: %s %v: %s", s.label, route, params, r.body)
	}
	return r.result()
}
