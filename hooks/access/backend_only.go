package access

import (
	"slices"

	"github.com/madang-chat/madang/protocol/identity"
)

// BackendOnly lists the namespaces that are reserved for their backend. "*" stands for all.
type BackendOnly []string

// Has reports whether a namespace is reserved.
func (b BackendOnly) Has(ns string) bool { return slices.Contains(b, ns) || slices.Contains(b, "*") }

// Binds reports whether id is a user or guest of a reserved namespace, and neither an admin nor the backend.
func (b BackendOnly) Binds(id identity.Identity) bool {
	return b.Has(id.Namespace) && !id.Admin && !id.Service && id.By == ""
}
