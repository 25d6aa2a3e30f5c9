package app

import "github.com/madang-chat/madang/node/inspect"

// openInspect builds the calls with which admins examine clients and users.
func (a *App) openInspect() (err error) {
	a.inspect, err = inspect.New(inspect.Config{
		Node: a.nodeName(), Broker: a.Broker, Peers: a.node.Peers(), Events: a.events, Store: a.store, Calls: a.calls, Auth: a.auth,
	})
	return err
}
