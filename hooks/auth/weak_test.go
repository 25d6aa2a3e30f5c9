package auth

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

// One log line names the users with a weak hash, such as those of mosquitto_passwd.
func TestWeakHashesAreNamed(t *testing.T) {
	salt, sum := strings.Repeat("A", 16), strings.Repeat("A", 86)+"=="
	file := fmt.Sprintf("ann:$7$101$%s$%s\nbob:$7$210000$%[1]s$%[2]s\ncid:$7$101$%[1]s$%[2]s\n", salt, sum)
	var log bytes.Buffer
	if _, err := loadUsers(writeFile(t, "users", file), "chat", slog.New(slog.NewTextHandler(&log, nil))); err != nil {
		t.Fatal(err)
	}
	if text := log.String(); strings.Count(text, "madang user passwd") != 1 || !strings.Contains(text, `users="ann cid" count=2`) {
		t.Errorf("the log says\n%s", text)
	}
}
