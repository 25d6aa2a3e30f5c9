package storage

import "github.com/madang-chat/madang/storage/command"

// Types of package command that most callers of the store name. They are documented there.
//
//nolint:revive // one comment for all of them
type (
	RoomKey   = command.RoomKey
	SessionID = command.SessionID
	UserKey   = command.UserKey
	Role      = command.Role
)
