package calls_test

import (
	"context"
	"io"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/hooks/auth"
)

// The tests inside package calls cannot import the packages that import it. This file adds those to their rig.
func init() {
	calls.NewFeatures = func(c *calls.Calls, cfg calls.Config) calls.Features {
		users := accounts.New(accounts.Config{Calls: c, Store: cfg.Store, Auth: &callstest.Tokens{}, Node: "n1"})
		rooms := transfer.New(transfer.Config{Calls: c, Store: cfg.Store})
		return calls.Features{
			Rows: append(users.Rows(), rooms.Rows()...),
			Export: func(id auth.Identity, room string, to io.Writer) error {
				e, err := rooms.ExportRoom(id, room, 0)
				if err != nil {
					return err
				}
				return e.WriteTo(context.Background(), to)
			},
			Import: func(id auth.Identity, room string, file io.Reader) error {
				_, err := rooms.ImportRoom(context.Background(), id, room, file)
				return err
			},
		}
	}
}
