package identity

import "strings"

// Scope is a set of rights of a service key. A key acts as the user svc~name.
type Scope uint16

// Scopes. Each applies to the whole namespace of the key.
const (
	ScopeAdmin      Scope = 1 << iota // everything that an admin of the namespace may do
	ScopeSendAs                       // send messages, as itself and, with the header Madang-As, as any user
	ScopeUsers                        // register, change and delete users
	ScopeRooms                        // create, change and delete rooms, and their members
	ScopeModerate                     // everything that operators of rooms may do, and the forbidden words and links
	ScopeBroadcast                    // send messages to all users
	ScopeRead                         // read every room, like an auditor
	ScopeNamespaces                   // list, create, limit and suspend namespaces; only for keys of the operator
)

// ScopeNames has the name of each scope, in the order of their bits.
var ScopeNames = []string{"admin", "send_as", "users", "rooms", "moderate", "broadcast", "read", "namespaces"}

// String returns the names of the scopes, separated by commas.
func (s Scope) String() string {
	var out []string
	for i, n := range ScopeNames {
		if s&(1<<i) != 0 {
			out = append(out, n)
		}
	}
	return strings.Join(out, ",")
}

// May reports whether a service key has the scope s or admin. For users it returns true, since other rules apply to
// them.
func (id Identity) May(s Scope) bool {
	return !id.Service || id.Scopes&(s|ScopeAdmin) != 0
}
