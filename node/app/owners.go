package app

import (
	"context"

	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/storage/owner"
)

// fileOwners returns the keeper of the markers in the bucket for files, or nil without a bucket.
func (a *App) fileOwners() *owner.Keeper {
	if a.bucket == nil {
		return nil
	}
	return &owner.Keeper{
		Key: "files.s3.url", Place: a.bucket, Store: a.store, Clock: a.node, Logger: a.log.With("component", "files"),
		Presume: owner.PresumeForFiles,
	}
}

// ownerKeepers returns a keeper for each place of this node that other clusters can share.
func (a *App) ownerKeepers() (all []*owner.Keeper) {
	if k := a.fileOwners(); k != nil {
		all = append(all, k)
	}
	if a.backup.Target != nil {
		all = append(all, a.backup.Owners())
	}
	return all
}

// keepFileMarker renews the marker in the bucket for files while this node leads.
func (a *App) keepFileMarker() {
	k := a.fileOwners()
	if k == nil {
		return
	}
	select {
	case <-a.ready:
		leading.Run(a.ctx, a.node, func(ctx context.Context) { k.Run(ctx, "") })
	case <-a.ctx.Done():
	}
}
