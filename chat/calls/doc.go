// Package calls implements the calls of rooms, members and messages, once for HTTP and MQTT. Package rpc serves them.
//
// The calls of other packages build on it: they check access with Calls.Readable, and write with Calls.Write and
// Calls.Settle. They read the *storage.Store of their node.
//
// Every error is a *problem.Problem. A write returns when its outcome is known, or with outcome_unknown. After a
// successful write, reads on this node show the change. Reads are local, and their cost is bounded whatever the size of
// a room.
//
// A user without access to a private room gets not_member, not not_found. This does not hide that the room exists, but
// a write would reveal it anyway. The remedy also differs: ask for an invitation, or correct the name.
package calls
