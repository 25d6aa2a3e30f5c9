// Package calls implements the API calls once for HTTP and MQTT, with the same names, params, checks and results.
//
//	me/rpc/room.create ──> Serve ──────┐
//	                                   ├──> Table ──> Calls.RoomCreate ──> Log: a command, and its result
//	POST /rooms ─────────> package api ┘              Calls.RoomGet ─────> Store of this node
//
// Other packages add calls: Define makes a row from a function, and NewTable joins the rows. Such a function checks
// access with Calls.Readable, writes with Calls.Write and Calls.Settle, and sizes a page with PageLimit, PageSize and
// CountFitting. It reads the *storage.Store of its node.
//
// Every error is a *problem.Problem. A write returns when its outcome is known, or with outcome_unknown. After a
// successful write, reads on this node show the change. Reads are local, and their cost is bounded whatever the size of
// a room.
//
// A user without access to a private room gets not_member, not not_found. This does not hide that the room exists, but
// a write would reveal it anyway. The remedy also differs: ask for an invitation, or correct the name.
package calls
