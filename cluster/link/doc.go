// Package link is the port between the nodes of a cluster. It uses TLS 1.3 with a certificate on both sides. All
// protocols share the port; ALPN selects one. The package authenticates the other node and does not interpret the
// protocols.
//
// Every certificate belongs to one node: its common name is the node's id. A client without a certificate of the
// cluster's authority fails in the handshake, before any protocol reads a byte.
package link
