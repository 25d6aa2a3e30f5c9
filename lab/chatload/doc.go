//go:build linux

// Package chatload sends the same chat messages to servers that store history, each in its own protocol. It checks
// that each message is acknowledged, reaches each other member of its room once and whole, and is in the history.
//
//	Run -> plan     users, rooms and messages, equal in every run
//	    -> client   one connection for each user: madang.go or xmpp.go
//	    -> ledger   records what happened to each message, and finds the faults
//	    -> usage    CPU time and memory of the server's processes
//
// Only the comparison in lab/peers imports the package, so that the binary of Madang has no XMPP client.
package chatload
