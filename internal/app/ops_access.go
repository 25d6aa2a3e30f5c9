package app

import (
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/textfile"
)

// readOpsTokens returns the tokens of listeners.ops.token_file, one for each line; nil without a file. In a file with several
// lines, those that begin with # are comments. An empty file is an error, because the listener would then need no token.
func readOpsTokens(path string) ([]string, error) {
	if path == "" {
		return nil, nil
	}
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	var tokens []string
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line != "" {
			tokens = append(tokens, line)
		}
	}
	if len(tokens) > 1 {
		tokens = slices.DeleteFunc(tokens, func(line string) bool { return strings.HasPrefix(line, "#") })
	}
	if len(tokens) == 0 {
		return nil, fmt.Errorf("%s is empty: make it with `openssl rand -hex 32`", path)
	}
	return tokens, nil
}
