package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/cmd/slack"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

// maxImportWaits limits how often one request of an import is repeated.
const maxImportWaits = 20

// importTarget is the namespace into which an export goes.
type importTarget struct {
	client apiClient
	cmd    *cobra.Command

	users    map[string]calls.Profile
	roomIDs  map[string]string // of earlier imports, by source
	hasFiles bool

	usersLeft, fileBytesLeft *int64 // nil = no limit

	retention   transfer.ImportLimits
	sizes       map[string]transfer.RoomSize // of earlier imports, by source
	acceptsLoss bool
}

// repeat runs a request again while the node names a time to wait. Each request of an import can be repeated.
func (t *importTarget) repeat(request func() error) error {
	for waits := 0; ; waits++ {
		err := request()
		refused, ok := errors.AsType[*refusalError](err)
		if !ok || refused.retryAfter == 0 || waits == maxImportWaits {
			return err
		}
		if !clock.Sleep(t.cmd.Context(), refused.retryAfter) {
			return err
		}
	}
}

func (t *importTarget) call(method, path string, body, result any) error {
	return t.repeat(func() error { return t.client.call(t.cmd, method, path, body, result) })
}

func isRefusal(err error, code string) bool {
	refused, ok := errors.AsType[*refusalError](err)
	return ok && refused.code == code
}

// slackIDOf returns the id in Slack of an imported user. That of a merged user has a prefix.
func slackIDOf(p calls.Profile) string {
	return strings.Trim(string(p.Attributes[storage.AttributeSlackID]), `"`)
}

// load reads the limits, the users and the earlier imports.
func (t *importTarget) load(o *slack.Options) error {
	t.users, t.roomIDs = map[string]calls.Profile{}, map[string]string{}
	t.sizes = map[string]transfer.RoomSize{}
	o.KnownUserIDs, o.LastIDs = map[string]string{}, map[string]uint64{}
	for page := (transfer.ImportsPage{More: true}); page.More; {
		if err := t.call(http.MethodGet, "/imports?consistency=strong&after="+url.QueryEscape(page.Next), nil, &page); err != nil {
			return fmt.Errorf("list earlier imports: %w", err)
		}
		for _, r := range page.Rooms {
			t.roomIDs[r.Source], t.sizes[r.Source] = r.Room, r.Size
			o.LastIDs[r.Source], _ = strconv.ParseUint(r.LastID, 10, 64) // the node skips known messages too
		}
		o.MaxMessage, t.retention, t.usersLeft = page.MaxMessage, page.Retention, page.UsersLeft
	}
	for after, hasMore := "", true; hasMore; {
		var page struct {
			Users []calls.Profile `json:"users"`
			Next  string          `json:"next"`
			More  bool            `json:"more"`
		}
		if err := t.call(http.MethodGet, "/users?limit=200&after="+url.QueryEscape(after), nil, &page); err != nil {
			return fmt.Errorf("list the users: %w", err)
		}
		for _, p := range page.Users {
			t.users[p.User] = p
			id, isMerged := strings.CutPrefix(slackIDOf(p), storage.MergedPrefix)
			if isMerged || (id != "" && o.KnownUserIDs[id] == "") { // a new name in Slack makes no second user
				o.KnownUserIDs[id] = p.User
			}
		}
		after, hasMore = page.Next, page.More
	}
	o.Check = t.check
	var quota files.FileQuota
	err := t.call(http.MethodGet, "/me/files", nil, &quota)
	t.hasFiles, o.MaxFile, t.fileBytesLeft = quota.Enabled, quota.MaxSize, quota.NamespaceLeft
	return err
}

// check asks whether a name is free, and whether it or a source was deleted. load has waited for the newest writes.
func (t *importTarget) check(source, user string) (got accounts.ImportCheck, err error) {
	err = t.call(http.MethodGet, "/imports/check?"+url.Values{"source": {source}, "user": {user}}.Encode(), nil, &got)
	if isRefusal(err, "not_found") {
		err = errors.New("the node is too old to check which names are free; upgrade it, or give --server a newer node")
	}
	return got, err
}

func (t *importTarget) hasRoom(id string) (bool, error) {
	err := t.call(http.MethodGet, roomPath(id), nil, nil)
	if isRefusal(err, "not_found") {
		return false, nil
	}
	return true, err
}

// invite gets a link for a person, unless another person has their name. It can be repeated.
func (t *importTarget) invite(u *slack.User, name string, ttl int) (link accounts.PasswordLink, err error) {
	body := map[string]any{"new": true, "slack_id": u.SlackID, "name": name, "ttl": ttl}
	err = t.call(http.MethodPost, "/users/"+url.PathEscape(u.ID)+"/password-link", body, &link)
	return link, err
}

func (t *importTarget) isMissing(u *slack.User) bool {
	return u.Deleted == "" && slackIDOf(t.users[u.ID]) == ""
}

// checkLimits fails if the users or the files do not fit into the namespace.
func (t *importTarget) checkLimits(c *slack.Converter) error {
	const advice = "Nothing was imported; ask the operator to raise it"
	var places, passing int64 // A deactivated user needs a place only until the import has disabled them.
	for _, u := range c.Users {
		switch _, exists := t.users[u.ID]; {
		case !t.isMissing(u) || exists:
		case u.IsDisabled && !u.IsMerged:
			passing = 1
		default:
			places++
		}
	}
	places = max(places, passing)
	if t.usersLeft != nil && places > *t.usersLeft {
		return fmt.Errorf("the export needs %d more users, and max_users leaves %d. %s", places, *t.usersLeft, advice)
	}
	if t.fileBytesLeft != nil && c.Bytes > *t.fileBytesLeft {
		return fmt.Errorf("the files have %d bytes, and max_file_bytes leaves %d. %s, or give --skip-files",
			c.Bytes, *t.fileBytesLeft, advice)
	}
	return nil
}

// createUser adds a user who is missing. A merged user gets only the id in Slack, so that their deletion covers it.
func (t *importTarget) createUser(u *slack.User) error {
	if !t.isMissing(u) {
		return nil
	}
	attributes := map[string]string{storage.AttributeSlackID: u.SlackID}
	change := map[string]any{"attributes": attributes}
	if u.IsMerged {
		attributes[storage.AttributeSlackID] = storage.MergedPrefix + u.SlackID
	} else {
		// The invitation claims the name; nobody gets its link. An admin by auth.http may make no links.
		if _, err := t.invite(u, u.Name, 1); err != nil && !isRefusal(err, "forbidden") {
			return err
		}
		change["name"], change["disabled"] = u.Name, u.IsDisabled
	}
	var p calls.Profile
	err := t.call(http.MethodPatch, "/users/"+url.PathEscape(u.ID), change, &p)
	t.users[u.ID] = p
	return err
}

const acceptLossUsage = "import even if the retention will delete some of the history"

func importPath(room string, acceptsLoss bool) string {
	if acceptsLoss {
		return roomPath(room) + "/import?accept_loss=true"
	}
	return roomPath(room) + "/import"
}

// checkRetention fails if the retention would delete history of one of the rooms.
func (t *importTarget) checkRetention(rooms []*slack.Room) error {
	for _, r := range rooms {
		if err := r.CheckRetention(t.retention, t.sizes[r.Source]); err != nil && !t.acceptsLoss {
			return fmt.Errorf("room %s: %w. Nothing was imported; set a longer one with `madang retention set`, "+
				"or give --accept-loss", r.ID, err)
		}
	}
	return nil
}

// importRoom sends the lines of write to a room.
func (t *importTarget) importRoom(id string, write func(io.Writer) error) (got transfer.ImportedRoom, err error) {
	token, err := t.client.login(t.cmd.Context(), t.cmd)
	if err != nil {
		return got, err
	}
	err = t.repeat(func() error {
		r, w := io.Pipe()
		done := make(chan struct{})
		go func() {
			defer close(done)
			w.CloseWithError(write(w))
		}()
		defer func() { <-done }()
		defer r.Close()
		path := importPath(id, t.acceptsLoss)
		resp, err := t.client.stream(t.cmd.Context(), http.MethodPost, path, token, "application/x-ndjson", r)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&got)
	})
	return got, err
}

// writeLinks writes a password link for each person whom an import has created, and whose account nobody has used.
func (t *importTarget) writeLinks(name string, users []*slack.User) error {
	rows := [][]string{{"user", "name", "email", "link"}}
	for _, u := range users {
		if p := t.users[u.ID]; slackIDOf(p) != u.SlackID || p.Password {
			continue
		}
		if link, err := t.invite(u, "", 0); err == nil {
			rows = append(rows, []string{u.ID, u.Name, u.Email, link.URL})
		} else if isRefusal(err, "conflict") {
			fmt.Fprintf(t.cmd.OutOrStdout(), "user %s gets no link, because the account is in use, disabled or in the "+
				"configuration; `madang user recover` makes one\n", u.ID)
		} else {
			return fmt.Errorf("link for %s: %w", u.ID, err)
		}
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return cmp.Or(writeSpreadsheet(file, rows), file.Close())
}
