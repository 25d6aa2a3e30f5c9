package slack

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const maxUserName = 64 // characters

// User is a user of the workspace, a person of another workspace, or an app.
type User struct {
	SlackID, ID string
	Name, Email string
	IsActive    bool // a person who can log in to the workspace
	IsDisabled  bool // deactivated in Slack
	IsGuest     bool // Slack does not show them all public channels

	Deleted  command.DeleteMode // in Madang; such a user has no name, and storage.DeletedUser as ID
	IsMerged bool               // ID is an account that was there before this import
}

type profile struct {
	RealName    string `json:"real_name"`
	DisplayName string `json:"display_name"`
	Name        string `json:"name"`
	Email       string `json:"email"`
}

func (p *profile) shownName() string { return cmp.Or(p.RealName, p.DisplayName, p.Name) }

type listedUser struct {
	ID       string  `json:"id"`
	Name     string  `json:"name"`
	RealName string  `json:"real_name"`
	Deleted  bool    `json:"deleted"`
	IsBot    bool    `json:"is_bot"`
	Profile  profile `json:"profile"`

	IsRestricted      bool `json:"is_restricted"`
	IsUltraRestricted bool `json:"is_ultra_restricted"`
	IsStranger        bool `json:"is_stranger"`
}

func (c *Converter) readUsers() error {
	c.taken = map[string]bool{auth.TokenUser: true}
	for _, ids := range []map[string]string{c.Options.UserIDs, c.Options.KnownUserIDs} {
		for _, id := range ids {
			c.taken[strings.ToLower(id)] = true
		}
	}
	for _, list := range []string{"users.json", "org_users.json"} {
		err := eachItem(c.export, list, func(in *listedUser) error {
			switch {
			case len(c.Users) >= maxListItems:
				return fmt.Errorf("it has more than %d users", maxListItems)
			case in.ID == "" || c.users[in.ID] != nil:
				return nil
			}
			c.addUser(in.ID, in.Name)
			u := c.user(in.ID, cmp.Or(in.Profile.shownName(), in.RealName, in.Name))
			u.Email, u.IsActive = in.Profile.Email, !in.Deleted && !in.IsBot && u.Deleted == ""
			u.IsDisabled = in.Deleted
			u.IsGuest = in.IsRestricted || in.IsUltraRestricted || in.IsStranger || list == "org_users.json"
			return nil
		})
		if err != nil {
			return err
		}
	}
	return c.checkErr
}

// user returns the user with an id of Slack, and adds an unlisted user.
func (c *Converter) user(slackID, name string) *User {
	if c.users[slackID] == nil {
		c.addUser(slackID, "")
	}
	u := c.users[slackID]
	if u.Name == "" && u.Deleted == "" {
		u.Name = cleanName(name, maxUserName)
	}
	return u
}

// addUser gives a user the id of an earlier import or of the admin's choice, or else the first free one. login is their
// name in Slack, "" = unknown.
func (c *Converter) addUser(slackID, login string) {
	o := &c.Options
	known, chosen := o.KnownUserIDs[slackID], cmp.Or(o.UserIDs[slackID], o.UserIDs[login])
	u := &User{SlackID: slackID, ID: cmp.Or(chosen, known, fallbackID(slackID))}
	c.users[slackID], c.Users = u, append(c.Users, u)
	if u.ID == known {
		return
	}
	mayMerge := chosen != ""
	if name := strings.ToLower(login); chosen == "" && topic.ValidUser(name) && !topic.IsDots(name) && !c.taken[name] {
		u.ID, mayMerge = name, o.MergesUsers
	}
	wanted := u.ID
	for try := 1; !c.claimID(u, mayMerge); try++ {
		u.ID, mayMerge = fallbackID(slackID), false
		if try > 1 {
			u.ID = fallbackID(fmt.Sprint(slackID, "-", try))
		}
	}
	c.taken[u.ID] = true
	switch {
	case u.Deleted != "":
		o.Note(fmt.Sprintf("user %s was deleted here, and stays deleted; --include-deleted imports them again", slackID))
	case u.IsMerged:
		o.Note(fmt.Sprintf("user %s exists, and gets the rooms of %s", u.ID, slackID))
	case u.ID != wanted:
		o.Note(fmt.Sprintf("the name %s is taken, so %s becomes %s; for the same person, give --map %[2]s=%[1]s or "+
			"--merge-users", wanted, slackID, u.ID))
	}
}

// claimID asks the node about the id of a user. It returns false if the user needs another id.
func (c *Converter) claimID(u *User, mayMerge bool) bool {
	if c.Options.Check == nil || c.checkErr != nil {
		return true
	}
	source := storage.SlackPrefix + u.SlackID
	if c.Options.IncludesDeleted {
		source = ""
	}
	switch got, err := c.Options.Check(source, u.ID); {
	case err != nil:
		c.checkErr = err
	case got.Deleted != "" && !c.Options.IncludesDeleted:
		u.ID, u.Deleted = storage.DeletedUser, got.Deleted
	case got.IsFree:
		return mayMerge || !c.taken[u.ID]
	case mayMerge && got.Deleted == "":
		u.IsMerged = true
	default:
		return false
	}
	return true
}

// fallbackID returns the id of a user or room whose name is taken, or is not valid in Madang.
func fallbackID(slackID string) string {
	if id := "slack-" + strings.ToLower(slackID); topic.ValidUser(id) && topic.ValidRoom(id) {
		return id
	}
	return fmt.Sprintf("slack-%.8x", sha256.Sum256([]byte(slackID)))
}

// cleanName returns "" for a name without a visible character.
func cleanName(name string, limit int) string {
	if name = text.CleanName(name, limit); text.ValidName(name, limit) {
		return name
	}
	return ""
}
