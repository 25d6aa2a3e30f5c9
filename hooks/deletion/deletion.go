// Package deletion says which commands the hook for deletions is asked about.
package deletion

import (
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/storage/command"
)

// Of returns a command as the hook for deletions sees it. Its Kind is "" if that hook is not asked.
func Of(cmd command.Command) hooks.Deletion {
	of := func(kind string, k command.RoomKey, by command.Actor) hooks.Deletion {
		return hooks.Deletion{Kind: kind, Namespace: k.NS, Room: k.Room, User: by.User, Admin: by.Admin}
	}
	var d hooks.Deletion
	switch c := cmd.(type) {
	case *command.Append:
		if c.Type == envelope.TypeDelete {
			d = of("message", c.Room, c.From)
			d.Seq = c.Target
		}
	case *command.Moderate:
		if c.Act == command.ActClear {
			d = of("clear", c.Room, c.By)
		} else if c.DeleteSeconds > 0 {
			d = of("delete_messages", c.Room, c.By)
			d.Of = c.User
		}
	case *command.RoomDelete:
		d = of("room", c.Room, c.By)
	case *command.DeleteUser:
		if c.Mode == command.Erase && c.By.User == c.Key.User {
			d = of("erase", command.RoomKey{NS: c.Key.NS}, c.By)
		}
	}
	return d
}
