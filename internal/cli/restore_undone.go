package cli

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/app"
	"github.com/madang-chat/madang/internal/backup"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	logcommand "github.com/madang-chat/madang/storage/command"
)

// describeUndone returns a shell script that repeats the changes that a restore has undone. Its last comments name
// the time after which the restore knows no changes.
func describeUndone(r app.Restored) string {
	var out strings.Builder
	slices.SortStableFunc(r.Undone, func(a, b storage.Undone) int { return cmp.Compare(a.NS, b.NS) })
	for i, u := range r.Undone {
		if i == 0 {
			out.WriteString("# The restore has undone the changes below. Repeat those that were no accident.\n")
		}
		if i == 0 || u.NS != r.Undone[i-1].NS {
			fmt.Fprintf(&out, "# Namespace %s: set MADANG_SERVER, and MADANG_TOKEN of an admin.\n", u.NS)
		}
		out.WriteString(repeatCommand(u) + "\n")
	}
	return out.String() + describeUnknown(r.KnownUntil)
}

func describeUnknown(after time.Time) string {
	return "# The restore knows nothing after " + after.UTC().Format(backup.TimeLayout) + ". Repeat later logouts, " +
		"new passwords, deletions, bans and moves.\n# Links and key packages that were used later are valid again.\n"
}

func repeatCommand(u storage.Undone) string {
	user, room := "/users/"+url.PathEscape(u.User), "/rooms/"+url.PathEscape(u.Room)
	switch u.Kind {
	case storage.DeletedNamespace:
		return fmt.Sprintf("madang namespace delete --confirm=%s -- %[1]s", u.NS)
	case storage.DeletedAccount:
		return curl("DELETE", user+"?mode="+string(u.Mode), "")
	case storage.DisabledAccount:
		return curl("PATCH", user, `{"disabled":true}`)
	case storage.ChangedPassword:
		return curl("POST", user+"/password-link", `{"reset":true}`) +
			" # the old password works again; send the user this link"
	case storage.DeletedRoom:
		return curl("DELETE", room, "")
	case storage.ClosedRoom:
		return curl("PATCH", room, `{"kind":"private"}`)
	case storage.BannedMember:
		if u.Until == logcommand.Forever {
			return curl("POST", room+"/ban", fmt.Sprintf(`{"user":%q}`, u.User))
		}
		seconds := max((u.Until-clock.UnixMilli())/1000, 1)
		return curl("POST", room+"/ban", fmt.Sprintf(`{"user":%q,"seconds":%d}`, u.User, seconds))
	case storage.RemovedMember:
		return curl("POST", room+"/kick", fmt.Sprintf(`{"user":%q}`, u.User))
	case storage.DeletedMessage:
		return curl("DELETE", fmt.Sprint(room, "/messages/", u.Seq), "")
	}
	return ""
}

// curl returns the command for a call. Names of users and rooms have no character that is special inside quotes.
func curl(method, path, body string) string {
	line := fmt.Sprintf(`curl -X %s "$MADANG_SERVER/api/v1%s"`, method, path)
	if body != "" {
		line += " -d '" + body + "' -H 'Content-Type: application/json'"
	}
	return line + ` -H "Authorization: Bearer $MADANG_TOKEN"`
}
