package app

import (
	"testing"

	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/limit"
)

// TestLimitsAreDocumented checks that a limit has a counter of refusals exactly if its documentation says what happens
// above the limit.
func TestLimitsAreDocumented(t *testing.T) {
	counted := map[string]bool{}
	for _, k := range limit.Keys() {
		counted[k.String()] = true
		if config.Lookup(k.String()) == nil {
			t.Errorf("%v is no key", k)
		}
	}
	for _, k := range config.Keys() {
		if k.Section() == "limits" && counted[k.Name] != (k.Over != "") {
			t.Errorf("%s: over it is %q, counted: %v", k.Name, k.Over, counted[k.Name])
		}
	}
}
