package calls

import (
	"slices"

	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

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
