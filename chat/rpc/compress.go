package rpc

import "slices"

// compressedCalls are the calls whose responses can be long and have no token or secret. The length of a compressed
// response can reveal a secret in it (BREACH), so a call is compressed only after it was added here.
// TestSecretsAreNotCompressed of package app checks the fields of their results.
var compressedCalls = []string{
	"blocks.list", "broadcast.list", "clients", "cluster.series", "cluster.status", "contacts.list", "events",
	"files.list", "history", "home", "inbox", "invitations.list", "members", "mod.audit", "mod.bans", "mod.mutes",
	"occupancy", "presence.list", "presence.room", "profiles", "reactions", "reports.list", "room.get",
	"room.invitations", "rooms.list", "search", "stream.get", "sync", "threads.list", "user.events", "user.search",
}

// CompressedCalls returns the names of the calls whose long responses are compressed, over HTTP and over WebSocket.
func CompressedCalls() []string { return slices.Clone(compressedCalls) }

// MayCompress reports whether a call is among CompressedCalls.
func MayCompress(name string) bool { return slices.Contains(compressedCalls, name) }
