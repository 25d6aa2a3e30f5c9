package app

import (
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/api/ops"
	"github.com/madang-chat/madang/internal/textfile"
)

// loadOpsAccess reads the tokens and the authorities of the ops listener. After an error the old ones stay in use.
func (a *App) loadOpsAccess() (err error) {
	c, access := &a.cfg.Listeners.Ops, new(ops.Access)
	if c.Bind == "" {
		return nil
	}
	if access.Tokens, err = readOpsTokens(c.TokenFile); err != nil {
		return fmt.Errorf("listeners.ops.token_file: %w", err)
	}
	if c.ClientCAFile != "" {
		if access.ClientCAs, err = textfile.Authorities(c.ClientCAFile); err != nil {
			return fmt.Errorf("listeners.ops.client_ca_file: %w", err)
		}
	}
	a.reloads.opsAccess.Store(access)
	return nil
}

// readOpsTokens returns the tokens of listeners.ops.token_file, one for each line; nil without a file. Lines that begin
// with # are comments. A single line also needs a space after the #, since a token may begin with #. A file without a token is
// an error, because the listener would then need none.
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
	hasSeveral := len(tokens) > 1
	tokens = slices.DeleteFunc(tokens, func(line string) bool {
		return hasSeveral && strings.HasPrefix(line, "#") || strings.Fields(line)[0] == "#"
	})
	if len(tokens) == 0 {
		return nil, fmt.Errorf("%s is empty: make it with `openssl rand -hex 32`", path)
	}
	return tokens, nil
}
