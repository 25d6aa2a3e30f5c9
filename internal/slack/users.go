package slack

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/text"
)

const maxUserName = 64 // characters

// User is a user of the workspace, a person of another workspace, or an app.
type User struct {
	SlackID, ID string
	Name, Email string
	IsActive    bool // a person who can log in to the workspace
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
}

func (c *Converter) readUsers() error {
	taken := map[string]bool{auth.TokenUser: true}
	for _, ids := range []map[string]string{c.Options.UserIDs, c.Options.KnownUserIDs} {
		for _, id := range ids {
			taken[id] = true
		}
	}
	add := func(in *listedUser) error {
		switch {
		case len(c.Users) >= maxListItems:
			return fmt.Errorf("it has more than %d users", maxListItems)
		case in.ID == "" || c.users[in.ID] != nil:
			return nil
		}
		u := c.user(in.ID, cmp.Or(in.Profile.shownName(), in.RealName, in.Name))
		u.Email, u.IsActive = in.Profile.Email, !in.Deleted && !in.IsBot
		if chosen := cmp.Or(c.Options.UserIDs[in.ID], c.Options.UserIDs[in.Name], c.Options.KnownUserIDs[in.ID]); chosen != "" {
			u.ID = chosen
		} else if name := strings.ToLower(in.Name); topic.ValidUser(name) && !topic.IsDots(name) && !taken[name] {
			u.ID, taken[name] = name, true
		}
		return nil
	}
	return cmp.Or(eachItem(c.export, "users.json", add), eachItem(c.export, "org_users.json", add))
}

// user returns the user with an id of Slack, and adds an unlisted user.
func (c *Converter) user(slackID, name string) *User {
	u := c.users[slackID]
	if u == nil {
		u = &User{SlackID: slackID, ID: cmp.Or(c.Options.UserIDs[slackID], c.Options.KnownUserIDs[slackID], fallbackID(slackID))}
		c.users[slackID], c.Users = u, append(c.Users, u)
	}
	if u.Name == "" {
		u.Name = cleanName(name, maxUserName)
	}
	return u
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
