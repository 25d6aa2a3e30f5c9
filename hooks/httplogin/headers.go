package httplogin

import (
	"fmt"
	"net/http"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/madang-chat/madang/internal/textfile"
)

// readHeaders returns the fixed headers of each request. path may be empty. Errors quote nothing of the file, which has secrets.
func readHeaders(path string) (http.Header, error) {
	header := http.Header{"Accept": {"application/json"}}
	if path == "" {
		return header, nil
	}
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(string(text), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, value, _ := strings.Cut(line, ":")
		if value = strings.TrimSpace(value); value == "" || !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
			return nil, fmt.Errorf("%s:%d: the line must be a header, such as X-API-Key: 1234", path, i+1)
		}
		header.Set(name, value)
	}
	return header, nil
}
