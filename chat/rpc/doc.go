// Package rpc is the table of calls. One row serves a call over MQTT and HTTP, and describes it in OpenAPI.
//
//	me/rpc/room.create ──> Serve ──────┐
//	                                   ├──> Table ──> the function of the row, in a package of chat
//	POST /rooms ─────────> package api ┘
//
// Define makes a row from a function, and NewTable joins the rows. The table decodes the params, checks the scope of
// an API key, encodes the result and writes the audit line. It implements no call; README.md explains how to add one.
package rpc
