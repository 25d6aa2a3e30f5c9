package cli

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
	logcommand "github.com/madang-chat/madang/storage/command"
)

// describeUndone returns a shell script that repeats the changes that a restore has undone. Its last comments name
// the time after which the restore knows no changes.
func describeUndone(r app.Restored) string {
	var out strings.Builder
	slices.SortStableFunc(r.Undone, func(a, b storage.Undone) int { return cmp.Compare(a.NS, b.NS) })
	var undone []storage.Undone
	for _, u := range r.Undone {
		if u.IsApplied {
			fmt.Fprintf(&out, "# Applied again in namespace %s: %s.\n", u.NS, describeChange(u))
		} else {
			undone = append(undone, u)
		}
	}
	if len(undone) < len(r.Undone) {
		out.WriteString("# If these changes were the accident, restore again with --readmit.\n")
	}
	for i, u := range undone {
		if i == 0 {
			out.WriteString("# The restore has undone the changes below. Repeat those that were no accident.\n")
		}
		if i == 0 || u.NS != undone[i-1].NS {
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
		return curl("DELETE", user+"?mode="+string(cmp.Or(u.Mode, logcommand.Erase)), "")
	case storage.DisabledAccount:
		return curl("PATCH", user, `{"disabled":true}`)
	case storage.ChangedPassword:
		return curl("POST", user+"/password-link", `{"reset":true}`) +
			" # no password works now; send the user this link"
	case storage.DeletedRoom:
		return curl("DELETE", room, "")
	case storage.HeldRoom:
		return curl("PUT", room+"/hold", `{}`)
	case storage.SuspendedNamespace:
		return curl("PUT", "/namespaces/"+u.NS, `{"suspended":true}`) + " # as an admin of the default namespace"
	case storage.ClosedRoom:
		return curl("PATCH", room, `{"kind":"private"}`)
	case storage.ExcludedGuests:
		return curl("PATCH", room, `{"guest":"none"}`)
	case storage.BannedMember:
		return curl("POST", room+"/ban", restrictionBody(u))
	case storage.MutedMember:
		return curl("POST", room+"/mute", restrictionBody(u))
	case storage.DemotedMember:
		return curl("POST", room+"/role", fmt.Sprintf(`{"user":%q,"role":%q}`, u.User, u.Role))
	case storage.BlockedUser:
		return "# Only the user can repeat this: " + describeChange(u) + "."
	case storage.RemovedMember:
		return curl("POST", room+"/kick", fmt.Sprintf(`{"user":%q}`, u.User))
	case storage.DeletedMessage:
		return curl("DELETE", fmt.Sprint(room, "/messages/", u.Seq), "")
	}
	return ""
}

func restrictionBody(u storage.Undone) string {
	if u.Until == logcommand.Forever {
		return fmt.Sprintf(`{"user":%q}`, u.User)
	}
	return fmt.Sprintf(`{"user":%q,"seconds":%d}`, u.User, max((u.Until-clock.UnixMilli())/1000, 1))
}

// describeChange describes a change that storage.Store.Reapply repeats.
func describeChange(u storage.Undone) string {
	return map[storage.UndoneKind]string{
		storage.DeletedAccount:     u.User + " is deleted",
		storage.DisabledAccount:    u.User + " is disabled",
		storage.BlockedUser:        u.By + " blocks " + u.User,
		storage.HeldRoom:           u.Room + " is on hold",
		storage.SuspendedNamespace: "the namespace is suspended",
		storage.ClosedRoom:         u.Room + " is private",
		storage.ExcludedGuests:     u.Room + " admits no guests",
		storage.BannedMember:       u.User + " is banned from " + u.Room,
		storage.MutedMember:        u.User + " is muted in " + u.Room,
		storage.RemovedMember:      u.User + " is removed from " + u.Room,
		storage.DemotedMember:      u.User + " has the role " + string(u.Role) + " in " + u.Room,
	}[u.Kind]
}

// revokeLinksCommand returns the command that revokes the password links and key packages in a data directory.
func revokeLinksCommand(dir string) string {
	return "# To revoke all password links and key packages, run this before you start the node:\n" +
		"madang restore --revoke-links --data-dir '" + strings.ReplaceAll(dir, "'", `'\''`) + "'\n"
}

// curl returns the command for a call. Names of users and rooms have no character that is special inside quotes.
func curl(method, path, body string) string {
	line := fmt.Sprintf(`curl -X %s "$MADANG_SERVER/api/v1%s"`, method, path)
	if body != "" {
		line += " -d '" + body + "' -H 'Content-Type: application/json'"
	}
	return line + ` -H "Authorization: Bearer $MADANG_TOKEN"`
}
