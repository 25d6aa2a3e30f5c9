package app

import "github.com/madang-chat/madang/storage"

// namespaceLife changes when the deletion of a namespace begins, when it ends, and when the name is served again.
type namespaceLife struct {
	creation  storage.Creation
	isDropped bool
}

// forgetDeletedNamespaces removes deleted namespaces from this node's memory, until the node stops. It does so at each
// step of a deletion, since late disconnects and refused logins leave new traces. It compares placements, because a
// snapshot names no deletion.
func (a *App) forgetDeletedNamespaces() {
	watch := a.store.WatchFor(func(ch *storage.Changes) bool { return ch.Placed || ch.Reset })
	defer watch.Close()
	known := map[string]namespaceLife{}
	for {
		for _, ns := range a.store.PlacedNamespaces() {
			p := a.store.Placement(ns)
			if life := (namespaceLife{p.Creation, p.IsDropped}); life != known[ns] {
				known[ns] = life
				a.streams.ForgetNamespace(ns)
				a.broker.ForgetNamespace(ns)
				a.uploads.ForgetNamespace(ns)
				a.events.ForgetNamespace(ns)
				a.store.ForgetRecentEntries(ns)
			}
		}
		select {
		case <-watch.Wake():
		case <-a.ctx.Done():
			return
		}
	}
}
