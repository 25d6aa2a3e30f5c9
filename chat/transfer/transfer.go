// Package transfer exports rooms and users as lines of JSON. It imports such a room, or the history of a room of
// another system. Package api streams the lines; export.go describes them.
package transfer

import (
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Config has the parts that a Service needs.
type Config struct {
	Calls        *calls.Calls
	Store        *storage.Store
	Barrier      func(context.Context) error // waits until this node has all acknowledged writes
	Archive      Archive                     // nil = exports have no files
	AcceptsFiles bool                        // imports may have files

	Retention func(ns string) command.Retention // nil = imports ignore it
}

// Service implements the calls of exports and imports. It is safe for concurrent use.
type Service struct {
	cfg   Config
	calls *calls.Calls
}

// New returns a service. There is nothing to close.
func New(cfg Config) *Service { return &Service{cfg: cfg, calls: cfg.Calls} }

// Rows returns the calls of exports and imports.
func (s *Service) Rows() []*rpc.Call {
	return rpc.About("export",
		rpc.Declare("room.export", "GET /rooms/{room}/export", auth.ScopeRead,
			"Export a room as lines of JSON, as an owner, an admin, an auditor or a service\n"+
				"The lines are the room, its entries in order, state, reactions, members and marks. "+
				"The last line confirms that the export is complete. It does not contain later entries.", rpc.InSuspended),
		rpc.Declare("namespaces.export", "GET /namespaces/{namespace}/export", auth.ScopeAdmin,
			"Export a namespace as lines of JSON, as the operator or its admin\n"+
				"The lines are its rules, limits and broadcasts, and the exports of its users and rooms. "+
				"The last line has the numbers of users and rooms."),
		rpc.Declare("room.import", "POST /rooms/{room}/import", auth.ScopeAdmin,
			"Create a room from an export or a history, as an admin\n"+
				"The room must be new. Entries keep their numbers, times and senders. "+
				"To continue an interrupted import, send it again from the beginning. "+
				"The history of another system can also add newer messages to its room. "+
				"The import stops before an entry that would make the retention delete something.", rpc.Conflict),
		rpc.Define("imports.list", "GET /imports", auth.ScopeAdmin,
			"List the rooms that have the history of another system, as an admin", s.Imports, rpc.Strong, rpc.NoRPC),
		rpc.Declare("user.export", "GET /users/{user}/export", auth.ScopeUsers,
			"Export the data of a user as lines of JSON, as that user, an admin or a service", rpc.InSuspended),
	)
}
