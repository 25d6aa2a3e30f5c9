package calls

import (
	"slices"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/envelope"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// refuseImitation refuses the id of a new user if people can take it for an existing one. Admins may assign any id,
// because a program that copies users from elsewhere cannot rename them. Existing users keep their ids.
func (c *Calls) refuseImitation(id auth.Identity, ns, user string) error {
	if id.Admin {
		return nil
	}
	if c.cfg.Auth.Imitates(ns, user) {
		return nameTaken(user)
	}
	same, err := c.cfg.Store.User(ns, user)
	if err != nil {
		return c.StoreError(err)
	}
	if same.HasAccount() {
		return nil // the log refuses it
	}
	like, err := c.cfg.Store.UserLike(ns, user)
	if err != nil {
		return c.StoreError(err)
	}
	if like != "" {
		return problem.New(problem.Conflict, "The name %s looks like %s, which is taken; choose another.", user, like)
	}
	return nil
}

func nameTaken(user string) error {
	return problem.New(problem.Conflict, "The name %s is taken, or looks like one that is taken; choose another.", user)
}

// refuseBrokerName refuses a display name with which a user could speak for the broker. Users who have such a name keep
// it, and admins may assign it.
func (c *Calls) refuseBrokerName(id auth.Identity, k storage.UserKey, name string) error {
	if id.Admin || !text.NamesBroker(name) {
		return nil
	}
	u, err := c.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return c.StoreError(err)
	}
	if u != nil && u.Name == name && !u.IsNameClaimed {
		return nil
	}
	return problem.New(problem.BadPayload, "name: %s looks like a reserved name; choose another.", name)
}

// correctMentions replaces mentions such as "Ann" by the id of the member, "ann". The hash of the message stays, so that
// a repeat is recognised.
func (c *Calls) correctMentions(cmd *command.Append, m *envelope.Message) error {
	members := make([]string, 0, len(m.Mentions))
	for _, user := range m.Mentions {
		id, err := c.memberInAnyCase(cmd.Room, user)
		if err != nil {
			return c.StoreError(err)
		}
		if !slices.Contains(members, id) {
			members = append(members, id)
		}
	}
	if !slices.Equal(members, m.Mentions) {
		corrected := *m
		corrected.Mentions = members
		cmd.Mentions, cmd.Tail = members, TailOf(&corrected)
	}
	return nil
}

// memberInAnyCase returns the only member whose id is user in another case. It returns user if that is a member, or if
// there is no such member or more than one.
func (c *Calls) memberInAnyCase(k storage.RoomKey, user string) (string, error) {
	isMember := func(user string) (bool, error) {
		m, err := c.cfg.Store.Member(k, user)
		return m.Role != "", err
	}
	if is, err := isMember(user); is || err != nil {
		return user, err
	}
	ids, err := c.cfg.Store.UsersInAnyCase(k.NS, user)
	if err != nil {
		return user, err
	}
	found := user
	for _, id := range ids {
		is, err := isMember(id)
		switch {
		case err != nil:
			return user, err
		case is && found != user:
			return user, nil
		case is:
			found = id
		}
	}
	return found, nil
}
