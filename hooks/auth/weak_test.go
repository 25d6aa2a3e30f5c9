package auth

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestWeakHashesAreNamed(t *testing.T) {
	salt, sum := strings.Repeat("A", 16), strings.Repeat("A", 86)+"=="
	file := fmt.Sprintf("ann:$7$101$%s$%s\nbob:$7$210000$%[1]s$%[2]s\ncid:$7$101$%[1]s$%[2]s\n", salt, sum)
	if got := WeakUsers(writeFile(t, "users", file)); !slices.Equal(got, []string{"ann", "cid"}) {
		t.Errorf("got %q", got)
	}
}
