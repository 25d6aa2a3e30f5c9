package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// In a namespace of auth.backend_only, an app's backend decides which rooms exist and what users are called. Users know
// only the people in their rooms. It is a setting of the nodes, so it holds from the first connection of a new cluster.

// IsBackendOnly reports whether a namespace is reserved for its backend.
func (c *Calls) IsBackendOnly(ns string) bool {
	return c.cfg.BackendOnly.Has(ns)
}

// IsBoundByBackend reports whether the caller is a user of such a namespace, and neither an admin nor the backend.
func (c *Calls) IsBoundByBackend(id auth.Identity) bool {
	return c.cfg.BackendOnly.Binds(id)
}

// RefuseIfBackendOnly refuses such a user an action, such as "create rooms".
func (c *Calls) RefuseIfBackendOnly(id auth.Identity, action string) error {
	if !c.IsBoundByBackend(id) {
		return nil
	}
	return problem.New(problem.Forbidden,
		"Only the app's backend can %s in this namespace (auth.backend_only); call it with a service key.", action)
}

// MayLookUp reports whether the caller may learn that a user exists. Ids of customers are often easy to guess.
func (c *Calls) MayLookUp(id auth.Identity, user string) (bool, error) {
	if !c.IsBoundByBackend(id) || id.Auditor || id.User == user {
		return true, nil
	}
	isKnown, err := c.Visibility().ShareRoom(id.Namespace, id.User, user)
	if err != nil {
		return false, c.StoreError(err)
	}
	return isKnown, nil
}

// refuseNewDirectRoom explains why a first message creates no direct room. The log would answer not_found.
func (c *Calls) refuseNewDirectRoom(id auth.Identity, k storage.RoomKey) error {
	if !topic.IsDirect(k.Room) {
		return nil
	}
	if room, err := c.cfg.Store.Room(k); room != nil || err != nil {
		return nil
	}
	return c.RefuseIfBackendOnly(id, "begin direct rooms")
}
