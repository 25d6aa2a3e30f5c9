package app

import (
	"slices"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/reports"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/node/retention"
	"github.com/madang-chat/madang/node/shard"
	"github.com/madang-chat/madang/node/tenants"
)

// joinCalls builds the node's table of calls. Each package that has calls adds its rows here.
func (a *App) joinCalls(o *Options) (err error) {
	if err := a.openInspect(); err != nil {
		return err
	}
	a.accounts = accounts.New(accounts.Config{
		Calls: a.calls, Store: a.store, Auth: a.auth, Barrier: a.barrier, LoginPage: a.loginPage, Push: a.push,
		Node: a.nodeName(), Register: a.cfg.Auth.Register, Registers: a.quotas.registers,
		MinPasswordLength: a.cfg.Auth.MinPasswordLength,
	})
	retentions := &retention.Calls{Calls: a.calls, Store: a.store, Barrier: a.barrier, Configured: roomsRetention(a.cfg)}
	a.transfer = transfer.New(transfer.Config{
		Calls: a.calls, Store: a.store, Barrier: a.barrier, Archive: a.archive(), AcceptsFiles: a.cfg.Files.Enabled,
		Retention: retentions.Wanted,
	})
	rows := slices.Concat(a.accounts.Rows(), a.calls.Rows(), retentions.Rows(), a.transfer.Rows())
	rows = append(rows, a.visitorRows()...)
	rows = append(rows, a.push.Rows(a.calls)...)
	rows = append(rows, a.uploads.Rows()...)
	reportsPerDay := func() int { return a.limits().ReportsPerDay }
	rows = append(rows, reports.Rows(a.calls, a.store, a.streams, reportsPerDay)...)
	rows = append(rows, a.streams.Rows()...)
	rows = append(rows, a.cdn.Rows()...)
	rows = append(rows, a.inspect.Rows()...)
	rows = append(rows, (&shard.Calls{Calls: a.calls, Store: a.store, Keepers: a.ownerKeepers()}).Rows()...)
	connections := func(ns string) int { return a.broker.ConnectionsOf(ns) } // The broker is built later.
	namespaces, err := tenants.New(a.calls, a.store, a.node.Peers(), connections)
	if err != nil {
		return err
	}
	rows = append(rows, namespaces.Rows()...)
	rows = append(rows, rpc.About("auth", tenants.KeysRow(a.auth))...)
	if o.Calls != nil {
		rows = append(rows, o.Calls(a.calls, a.store)...)
	}
	a.table, err = calls.NewTable(a.calls, rows...)
	return err
}

// Calls returns the table of the calls that the node serves by HTTP and MQTT.
func (a *App) Calls() *rpc.Table { return a.table }
