package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// Names of the flags that several scenarios of bench share.
const (
	benchFlagNames = "host port url ssl ws cafile version username password keepalive prefix startnumber ifaddr connrate " +
		"interval pid plain json "
	roomFlagNames = "publishers qos inflight rate size send-topic read-topic duration warmup limit "
)

// TestHelp checks that the help of every command names and explains each of its flags.
func TestHelp(t *testing.T) {
	for _, tt := range []struct{ cmd, flags string }{
		{"serve", "config dev set data-dir pid-file"},
		{"config", "config dev set data-dir pid-file keys check"},
		{"user add", "config dev set file reuse-name"},
		{"user passwd", "config dev set file"},
		{"user del", "config dev set file"},
		{"user list", "config dev set file"},
		{"token create", "config dev set secret-file user ttl name level role"},
		{"room create", "server token user password-stdin cafile kind name"},
		{"room set", "server token user password-stdin cafile"},
		{"room del", "server token user password-stdin cafile"},
		{"room list", "server token user password-stdin cafile json"},
		{"pub", "host port url username pw id cafile qos topic message stdin-line verbose cid"},
		{"sub", "host port url username pw id cafile qos topic count wait verbose keep"},
		{"version", ""},
		{"bench conn", benchFlagNames + "count topic qos clean hold"},
		{"bench pub", benchFlagNames + "count topic qos inflight interval_of_msg size message retain duration warmup limit"},
		{"bench sub", benchFlagNames + "count topic qos clean duration limit"},
		{"bench room", benchFlagNames + roomFlagNames + "count stuck"},
		{"bench rooms", benchFlagNames + roomFlagNames + "rooms count"},
		{"bench offline", benchFlagNames + "count limit inflight size live rate live-time send-topic read-topic"},
	} {
		out, errOut := command(t, "", shell.ExitOK, append(strings.Fields(tt.cmd), "--help")...)
		if errOut != "" || !strings.Contains(out, "madang "+tt.cmd) {
			t.Errorf("%s --help: stderr %q, stdout:\n%s", tt.cmd, errOut, out)
		}
		for f := range strings.FieldsSeq(tt.flags) {
			line := fmt.Sprintf(`(?m)^ +(-\w, )?--%s( \S+|\[=true\|false])? {2,}\S.*$`, regexp.QuoteMeta(f))
			if !regexp.MustCompile(line).MatchString(out) {
				t.Errorf("%s --help does not explain --%s:\n%s", tt.cmd, f, out)
			}
		}
	}
}
